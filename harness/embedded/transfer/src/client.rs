//! Sends requests, and repeats those that may succeed a moment later.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::Stream;
use reqwest::header::{HeaderMap, HeaderValue, RANGE};
use reqwest::redirect::{Action, Attempt, Policy};
use reqwest::{Certificate, Proxy, RequestBuilder, Response, StatusCode};

use crate::attempts;
use crate::failure::{Failure, Kind};
use crate::proxies::Proxies;

/// The timeout for name resolution, connecting and TLS. It allows for lost DNS packets, each of which costs five
/// seconds.
const CONNECTED_WITHIN: Duration = Duration::from_secs(15);

/// How long a server may be silent. A mirror may fetch a whole file before it answers.
const SILENT_AT_MOST: Duration = Duration::from_secs(60);

/// The largest [`body`] in bytes, which is containerd's limit for manifests.
const LARGEST_BODY: usize = 4 << 20;

/// Shows a line to the user.
pub type Notify = fn(String);

/// A client for one site, and for the servers that the site refers to.
#[derive(Clone)]
pub struct Client {
    http: reqwest::Client,
    proxies: Proxies,
    notify: Notify,
    /// Whether the site has ever answered. If so, the machine has a network, and an unreachable server is treated as a
    /// temporary failure.
    was_reached: Arc<AtomicBool>,
}

/// Rejects redirects from HTTPS to HTTP. A manifest can name any registry, which could otherwise redirect to plain HTTP
/// servers in this machine's network.
fn follow_redirect(attempt: Attempt<'_>) -> Action {
    if attempt.url().scheme() == "http" && attempt.previous().iter().any(|url| url.scheme() == "https") {
        return attempt.error("it redirects from HTTPS to HTTP");
    }
    Policy::default().redirect(attempt)
}

impl Client {
    /// Creates a client that trusts the system's certificate authorities, which it reads now, and `authorities`.
    ///
    /// # Errors
    /// One of `authorities` is invalid.
    pub fn new(authorities: Vec<Certificate>, notify: Notify) -> Result<Self, Failure> {
        // Fails only if a provider is installed already.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let proxies = Proxies::from_environment();
        let builder = || {
            let proxies = proxies.clone();
            reqwest::Client::builder()
                .proxy(Proxy::custom(move |url| Some(proxies.for_url(url.as_str())?.to_string())))
                .user_agent(concat!("gauntlet/", env!("CARGO_PKG_VERSION")))
                .redirect(Policy::custom(follow_redirect))
                .connect_timeout(CONNECTED_WITHIN)
                .read_timeout(SILENT_AT_MOST)
        };
        let http = builder().tls_certs_merge(authorities.clone()).build();
        // A system without authorities can still use plain HTTP.
        let http = http.or_else(|_| builder().tls_certs_only(authorities).build());
        let http = http.map_err(|error| Failure::from_error(error, Duration::ZERO))?;
        Ok(Self { http, proxies, notify, was_reached: Arc::default() })
    }

    /// Sends a GET request once. `complete` can add to the request, for example headers.
    ///
    /// # Errors
    /// There is no response, or its status asks for a retry. Other statuses are left to the caller.
    pub async fn get(
        &self,
        url: &str,
        complete: impl FnOnce(RequestBuilder) -> RequestBuilder,
    ) -> Result<Response, Failure> {
        let started = Instant::now();
        let sent = complete(self.http.get(url)).send().await;
        let response = sent.map_err(|error| self.in_context(url, Failure::from_error(error, started.elapsed())))?;
        self.was_reached.store(true, Ordering::Relaxed);
        let failure = Failure::from_status(&response);
        if failure.is_transient() { Err(failure) } else { Ok(response) }
    }

    fn in_context(&self, url: &str, mut failure: Failure) -> Failure {
        let was_reached = self.was_reached.fetch_or(matches!(failure.kind, Kind::Disturbed(_)), Ordering::Relaxed);
        if was_reached && failure.kind == Kind::Unreachable {
            failure.kind = Kind::Disturbed(None);
        }
        if let Some(proxy) = self.proxies.for_url(url) {
            failure.message += &format!(", through the proxy {}", proxy.host().unwrap_or_default());
        }
        failure
    }

    /// Calls `attempt` until it succeeds or no retry is left. The user is told about retries in messages that begin
    /// with `what`.
    ///
    /// # Errors
    /// The error of the last attempt.
    pub async fn repeat<T, F>(&self, what: &str, attempt: impl Fn() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let mut failures = Vec::new();
        loop {
            match attempt().await {
                Ok(done) => return Ok(done),
                Err(failure) => self.pause(what, &mut failures, failure).await?,
            }
        }
    }

    /// Downloads a file, and resumes where it stopped after an interruption. `request` must send one request with the
    /// headers that it is given, such as `Range`. The caller must check a digest, since the parts may come from several
    /// responses.
    pub fn download<R, F>(self, what: String, request: R) -> impl Stream<Item = Result<Bytes, Failure>>
    where
        R: Fn(HeaderMap) -> F,
        F: Future<Output = Result<Response, Failure>>,
    {
        let download = Download { request, response: None, delivered: 0, repeated: 0 };
        futures::stream::try_unfold((download, Vec::new()), move |(mut download, mut failures)| {
            let client = self.clone();
            let what = what.clone();
            async move {
                loop {
                    match download.next().await {
                        Ok(piece) => return Ok(piece.map(|piece| (piece, (download, failures)))),
                        Err(failure) => client.pause(&what, &mut failures, failure).await?,
                    }
                }
            }
        })
    }

    /// Sleeps until the next attempt is due. Returns `failure` as an error if no attempt is left.
    async fn pause(&self, what: &str, failures: &mut Vec<Kind>, mut failure: Failure) -> Result<(), Failure> {
        failures.push(failure.kind);
        let Some(pause) = attempts::pause(failures) else {
            if let Kind::Disturbed(Some(asked)) = failure.kind {
                failure.message += &format!(", and it asks to wait {} s", asked.as_secs());
            }
            if failure.is_transient() && failures.len() > 1 {
                failure.message += &format!(" ({} attempts)", failures.len());
            }
            return Err(failure);
        };
        if failure.is_transient() {
            (self.notify)(format!("{what}: {failure}; trying again in {:.1} s", pause.as_secs_f32()));
        }
        tokio::time::sleep(pause).await;
        Ok(())
    }
}

struct Download<R> {
    request: R,
    response: Option<Response>,
    /// How many bytes have been delivered so far.
    delivered: usize,
    /// How many of the response's next bytes were already delivered, and must be skipped. If the server ignores
    /// `Range`, its response repeats all of them.
    repeated: usize,
}

impl<R: Fn(HeaderMap) -> F, F: Future<Output = Result<Response, Failure>>> Download<R> {
    async fn next(&mut self) -> Result<Option<Bytes>, Failure> {
        let mut response = match self.response.take() {
            Some(response) => response,
            None => self.request_rest().await?,
        };
        let Some(piece) = next_piece(&mut response).await? else { return Ok(None) };
        let known = self.repeated.min(piece.len());
        self.repeated -= known;
        self.delivered += piece.len() - known;
        self.response = Some(response);
        Ok(Some(piece.slice(known..)))
    }

    async fn request_rest(&mut self) -> Result<Response, Failure> {
        // Request the last delivered byte again, since an empty range would be refused.
        let from = self.delivered.checked_sub(1);
        let range = from.and_then(|from| HeaderValue::try_from(format!("bytes={from}-")).ok());
        let response = (self.request)(range.map(|range| (RANGE, range)).into_iter().collect()).await?;
        self.repeated = match response.status() {
            StatusCode::OK => self.delivered,
            StatusCode::PARTIAL_CONTENT => self.delivered.min(1),
            _ => return Err(Failure::from_status(&response)),
        };
        Ok(response)
    }
}

async fn next_piece(response: &mut Response) -> Result<Option<Bytes>, Failure> {
    response.chunk().await.map_err(|error| match Failure::from_error(error, Duration::ZERO) {
        failure if failure.is_transient() => failure,
        failure => Failure { kind: Kind::Disturbed(None), ..failure },
    })
}

/// The whole body of a small response.
///
/// # Errors
/// The body breaks off, takes more than a minute, or is larger than 4 MiB.
pub async fn body(mut response: Response) -> Result<Vec<u8>, Failure> {
    let read = async {
        let mut body = Vec::new();
        while let Some(piece) = next_piece(&mut response).await? {
            body.extend(piece);
            if body.len() > LARGEST_BODY {
                return Err(Failure::permanent(format!("the answer is larger than {LARGEST_BODY} bytes")));
            }
        }
        Ok(body)
    };
    let late = |_| Failure { kind: Kind::Silent, message: "no whole answer in time".to_owned() };
    tokio::time::timeout(SILENT_AT_MOST, read).await.map_err(late)?
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::TryStreamExt;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    const WHOLE: &str = "200 OK\r\ncontent-length: 6\r\n\r\nabcdef";
    const HALF: &str = "200 OK\r\ncontent-length: 6\r\n\r\nabc";

    async fn download(url: String) -> Result<Vec<u8>, Kind> {
        let client = Client::new(vec![], drop).unwrap();
        let pieces =
            client.clone().download(String::new(), |headers| client.get(&url, |request| request.headers(headers)));
        pieces.map_ok(Vec::from).try_concat().await.map_err(|failure| failure.kind)
    }

    /// The URL of a server that gives these answers in turn.
    fn answering(answers: Vec<&'static str>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for (answer, mut client) in answers.into_iter().zip(listener.incoming().flatten()) {
                BufReader::new(&client).lines().map_while(Result::ok).find(String::is_empty);
                write!(client, "HTTP/1.0 {answer}").unwrap();
            }
        });
        url
    }

    #[tokio::test]
    async fn a_download_survives_what_is_transient_and_nothing_else() {
        let hour = Kind::Disturbed(Some(Duration::from_secs(3600)));
        for (answers, failure) in [
            (vec!["503 Busy\r\n\r\n", WHOLE], None),
            (vec!["", WHOLE], None),
            (vec![HALF, WHOLE], None),
            (vec![HALF, "206 Rest\r\n\r\ncdef"], None),
            (vec!["404 Absent\r\n\r\n", WHOLE], Some(Kind::Permanent)),
            (vec!["429 Later\r\nretry-after: 3600\r\n\r\n", WHOLE], Some(hour)),
        ] {
            let expected = failure.map_or(Ok(b"abcdef".to_vec()), Err);
            assert_eq!(download(answering(answers.clone())).await, expected, "{answers:?}");
        }
    }

    #[tokio::test]
    async fn a_refused_connection_means_no_network_only_until_the_site_has_answered() {
        let client = Client::new(vec![], drop).unwrap();
        let refused = async || client.get("http://127.0.0.1:1/", |request| request).await.unwrap_err().kind;
        assert_eq!(refused().await, Kind::Unreachable);
        client.get(&answering(vec![WHOLE]), |request| request).await.unwrap();
        assert_eq!(refused().await, Kind::Disturbed(None));
    }

    #[tokio::test]
    async fn a_silent_server_is_not_taken_for_a_missing_network() {
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("https://{}/", silent.local_addr().unwrap());
        let client = Client::new(vec![], drop).unwrap();
        let failure = client.get(&url, |request| request.timeout(Duration::from_millis(50))).await.unwrap_err();
        assert_eq!(failure.kind, Kind::Silent);
    }
}
