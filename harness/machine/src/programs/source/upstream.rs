//! The releases of a program's upstream project, each checked against the checksum that is published beside it.

use crate::programs::Release;
use crate::programs::notice::notice;
use crate::programs::release::{NotFetched, Source};
use async_trait::async_trait;
use embedded_transfer::{Client, Failure, body};
use futures::TryStreamExt;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use reqwest::header::HeaderMap;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io::{Seek, Write};
use std::path::Path;
use std::time::Duration;

/// How long a site may take to show that it has a release.
const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// The environment variable that controls upstream downloads. The value `never` turns them off. Any other value is the
/// URL of a mirror, which serves `https://HOST/PATH` at `MIRROR/HOST/PATH`.
pub const VARIABLE: &str = "GAUNTLET_DOWNLOADS";

/// The upstream downloads of a release: either one `.tar.gz` with all programs, or one file for each program, in the
/// order of [`Release::programs`].
pub struct Upstream {
    downloads: Vec<Download>,
    /// The value of [`VARIABLE`].
    mirror: Option<String>,
}

pub struct Download {
    pub url: String,
    /// The URL of a text with the file's SHA-256. The text is either the bare digest or a list as `sha256sum` prints
    /// it.
    pub checksums: String,
}

impl Upstream {
    pub fn new(downloads: impl IntoIterator<Item = Download>) -> Box<Self> {
        let mirror = std::env::var(VARIABLE).ok().filter(|value| !value.is_empty());
        Box::new(Self { downloads: downloads.into_iter().collect(), mirror })
    }

    /// Requests `url` once, without retries. The request goes to the mirror if one is configured.
    async fn get(&self, client: &Client, url: &str, headers: HeaderMap) -> Result<reqwest::Response, Failure> {
        let mirrored = self.mirror.as_ref().map(|mirror| url.replacen("https:/", mirror.trim_end_matches('/'), 1));
        let response = client.get(mirrored.as_deref().unwrap_or(url), |request| request.headers(headers)).await?;
        if response.status().is_success() { Ok(response) } else { Err(Failure::from_status(&response)) }
    }

    /// Downloads into `file`, and verifies the checksum.
    async fn download(&self, Download { url, checksums }: &Download, file: &mut File) -> Result<(), NotFetched> {
        let name = url.rsplit('/').next().unwrap_or_default();
        let client = Client::new(vec![], notice).map_err(failed(url))?;
        let read = || async { body(self.get(&client, checksums, HeaderMap::new()).await?).await };
        let published = client.repeat(checksums, read).await.map_err(failed(checksums))?;
        let published = String::from_utf8_lossy(&published);
        let expected = checksum(&published, name);
        let expected = expected.ok_or_else(|| Error::harness(format!("{checksums} has no SHA-256 of {name}")))?;
        let mut chunks = Box::pin(client.clone().download(url.clone(), |headers| self.get(&client, url, headers)));
        let mut digest = Sha256::new();
        while let Some(chunk) = chunks.try_next().await.map_err(failed(url))? {
            digest.update(&chunk);
            file.write_all(&chunk).with_context(|| format!("cannot save {name}"))?;
        }
        let found: String = digest.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
        if found.eq_ignore_ascii_case(expected) {
            return Ok(());
        }
        Err(Error::harness(format!("{name} has the SHA-256 {found}, but {expected} is published")).into())
    }
}

#[async_trait]
impl Source for Upstream {
    fn name(&self) -> String {
        "upstream".to_owned()
    }

    fn unavailable(&self) -> Option<String> {
        (self.mirror.as_deref() == Some("never")).then(|| format!("{VARIABLE} is never"))
    }

    async fn obstacle(&self) -> Option<String> {
        if let Some(why) = self.unavailable() {
            return Some(why);
        }
        let url = &self.downloads.first()?.checksums;
        let asked = async {
            let client = Client::new(vec![], notice).map_err(failed(url))?;
            self.get(&client, url, HeaderMap::new()).await.map_err(failed(url))
        };
        match tokio::time::timeout(ANSWERS_WITHIN, asked).await {
            Ok(answer) => answer.err().map(|refused| refused.message),
            Err(_) => Some(format!("{url} does not answer")),
        }
    }

    async fn fetch(&self, release: &Release, directory: &Path) -> Result<(), NotFetched> {
        for (download, program) in self.downloads.iter().zip(release.programs) {
            let doing = || format!("cannot unpack {}", download.url);
            let mut file = tempfile::NamedTempFile::new_in(directory).with_context(doing)?;
            self.download(download, file.as_file_mut()).await?;
            if download.url.ends_with(".tar.gz") {
                unpack(file.as_file_mut(), release.programs, directory).with_context(doing)?;
            } else {
                file.persist(directory.join(program)).with_context(doing)?;
            }
        }
        Ok(())
    }

    fn urls(&self) -> Vec<String> {
        self.downloads.iter().map(|download| download.url.clone()).collect()
    }
}

/// Converts a download failure, for `map_err`. The mirror's URL is left out, since it may contain a password.
fn failed(url: &str) -> impl Fn(Failure) -> NotFetched {
    move |why| NotFetched { message: format!("cannot download {url}: {why}"), is_transient: why.is_transient() }
}

/// Finds the SHA-256 of the file `name` in the text of a checksum file.
fn checksum<'a>(published: &'a str, name: &str) -> Option<&'a str> {
    published.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        let sum = words.next().filter(|sum| sum.len() == 64)?;
        words.next().is_none_or(|file| file.rsplit(['/', '*']).next() == Some(name)).then_some(sum)
    })
}

/// Takes the `programs` out of an archive, wherever they are in it.
fn unpack(archive: &mut File, programs: &[&str], directory: &Path) -> std::io::Result<()> {
    archive.rewind()?;
    for entry in tar::Archive::new(flate2::read::GzDecoder::new(archive)).entries()? {
        let mut entry = entry?;
        let name = entry.path()?.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if entry.header().entry_type().is_file() && programs.contains(&name.as_str()) {
            std::io::copy(&mut entry, &mut File::create(directory.join(name))?)?;
        }
    }
    Ok(())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    /// A loopback mirror that serves `content` as the upstream release `file`, and publishes the checksum of `signed`.
    /// Also returns a counter of downloads.
    ///
    /// If `pause` is given, the mirror answers the first, third, fifth request and so on by asking the client to retry
    /// after that many seconds.
    pub async fn serving(
        pause: Option<u32>,
        file: &str,
        content: Vec<u8>,
        signed: &[u8],
    ) -> (Box<Upstream>, Arc<AtomicUsize>) {
        let requests = Arc::new(AtomicUsize::new(0));
        let limit = move |request: axum::extract::Request| {
            let pause = pause.filter(|_| requests.fetch_add(1, Ordering::Relaxed).is_multiple_of(2));
            let refusal = pause.map(|pause| (reqwest::StatusCode::TOO_MANY_REQUESTS, [("retry-after", pause)]));
            std::future::ready(refusal.map_or(Ok(request), Err))
        };
        let sum: String = Sha256::digest(signed).iter().map(|byte| format!("{byte:02x}")).collect();
        let sums = format!("{sum}  {file}\n");
        let downloads = Arc::new(AtomicUsize::new(0));
        let count = downloads.clone();
        let download = async move || {
            count.fetch_add(1, Ordering::Relaxed);
            content
        };
        let router = axum::Router::new()
            .route(&format!("/upstream.example/{file}"), axum::routing::get(download))
            .route("/upstream.example/SUMS", axum::routing::get(async move || sums))
            .layer(axum::middleware::map_request(limit));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mirror = Some(format!("http://{}/", listener.local_addr().unwrap()));
        tokio::spawn(async { axum::serve(listener, router).await });
        let [url, checksums] = [file, "SUMS"].map(|name| format!("https://upstream.example/{name}"));
        (Box::new(Upstream { downloads: vec![Download { url, checksums }], mirror }), downloads)
    }

    #[test]
    fn a_checksum_stands_alone_or_beside_the_name_of_its_file() {
        let [a, b] = ["a", "b"].map(|digit| digit.repeat(64));
        for (published, expected) in [
            (a.clone(), Some(&a)),
            (format!("{a}  tool.sbom\n{b}  tool\n"), Some(&b)),
            (format!("Hash: SHA512\n\n{a}  /build/bin/tool\n"), Some(&a)),
            (format!("{a} *tool"), Some(&a)),
            (format!("{a}  other-tool"), None),
            ("<html>".to_owned(), None),
        ] {
            assert_eq!(checksum(&published, "tool"), expected.map(String::as_str), "{published}");
        }
    }
}
