//! Finds a [`Release`] of programs. It looks in the directory that the user names, then in the cache, then among the
//! installed programs, and finally fetches the release from one of its sources.

use crate::programs::machine::{installed, search_path};
use crate::programs::notice::notice;
use crate::programs::release::{NotFetched, Source};
use crate::programs::source::upstream;
use crate::programs::{Release, lock, releases, version};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The variable that names a directory with programs. They can be directly in it, or in subdirectories named as in the
/// cache, such as `kubernetes-1.34.3`.
const DIRECTORY_VARIABLE: &str = "GAUNTLET_PROGRAMS";

/// The environment variable that overrides the default cache directory.
const CACHE_VARIABLE: &str = "GAUNTLET_CACHE_DIR";

/// Root's cache, which all users read.
const SYSTEM_CACHE: &str = "/var/cache/gauntlet";

const NO_INSTALL: &str = "--no-install forbids to fetch it";

/// The interval between progress messages during a download.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The paths of a release's programs, by name.
pub type Found = BTreeMap<&'static str, PathBuf>;

/// The places in which to look for programs. By default, they come from the environment.
pub struct Finder {
    /// The directory that [`DIRECTORY_VARIABLE`] names.
    named: Option<PathBuf>,
    cache: PathBuf,
    /// A further cache that is only read.
    shared: Option<PathBuf>,
    search_path: Vec<PathBuf>,
}

impl Default for Finder {
    fn default() -> Self {
        let directory = |name| std::path::absolute(std::env::var_os(name)?).ok();
        let user_cache = directory("XDG_CACHE_HOME").or_else(|| Some(directory("HOME")?.join(".cache")));
        let user_cache = user_cache.filter(|_| !nix::unistd::geteuid().is_root()).map(|cache| cache.join("gauntlet"));
        let configured_cache = directory(CACHE_VARIABLE);
        Self {
            named: directory(DIRECTORY_VARIABLE),
            shared: configured_cache.is_none().then(|| SYSTEM_CACHE.into()),
            cache: configured_cache.or(user_cache).unwrap_or_else(|| SYSTEM_CACHE.into()),
            search_path: search_path(),
        }
    }
}

impl Finder {
    /// Ignores the programs that are installed on the machine.
    pub fn without_machine(self) -> Self {
        Self { search_path: vec![], ..self }
    }

    /// Finds the release, and fetches it first if it is missing and `no_install` is false.
    ///
    /// # Errors
    /// The release is unavailable. The error says why each source failed, what to download, and where to put it. Its
    /// exit code is that of invalid input, unless a source was only slow or busy.
    pub async fn ensure(&self, release: &Release, no_install: bool) -> Result<Found, Error> {
        if let Some(found) = self.locate(release).await {
            return Ok(found);
        }
        if no_install {
            return Err(self.missing_error(release, &[NO_INSTALL.to_owned()]));
        }
        let _lock = self.lock(release).await.map_err(|error| {
            self.missing_error(release, &[error.message])
                .hint(format!("or name a cache that can be written in {CACHE_VARIABLE}"))
        })?;
        let mut failures = Vec::new();
        let mut is_transient = false;
        for source in &release.sources {
            // Another process may have fetched it meanwhile.
            if self.locate(release).await.is_some() {
                break;
            }
            let failure = match source.unavailable() {
                Some(why) => Some(why),
                None => self.fetch(release, source.as_ref()).await.err().map(|error| {
                    is_transient |= error.is_transient;
                    error.message
                }),
            };
            failures.extend(failure.map(|why| format!("from {}: {why}", source.name())));
        }
        self.locate(release).await.ok_or_else(|| match self.missing_error(release, &failures) {
            error if is_transient => {
                let again = format!("try again later; without a network, set {}=never", upstream::VARIABLE);
                error.hints.into_iter().fold(Error::harness(error.message).hint(again), Error::hint)
            }
            error => error,
        })
    }

    /// Why the release is neither on this machine nor likely to be fetched; `None` if it can be had.
    pub(crate) async fn obstacle(&self, release: &Release, no_install: bool) -> Option<String> {
        if self.locate(release).await.is_some() {
            return None;
        }
        if no_install {
            return Some(NO_INSTALL.to_owned());
        }
        let mut obstacles = Vec::new();
        for source in &release.sources {
            obstacles.push(source.obstacle().await?);
        }
        Some(obstacles.join("; "))
    }

    /// Returns the paths of the release's programs if this machine already has them. Fetches nothing.
    pub async fn locate(&self, release: &Release) -> Option<Found> {
        for (directory, is_checked) in self.directories(release) {
            let found: Found = release.programs.iter().map(|program| (*program, directory.join(program))).collect();
            if found.values().all(|path| path.is_file()) && (is_checked || is_release(release, &directory).await) {
                return Some(found);
            }
        }
        None
    }

    /// The directories that may have a release, each with whether the version of its programs has been verified.
    fn directories(&self, release: &Release) -> Vec<(PathBuf, bool)> {
        let named = self.named.iter().flat_map(|named| [named.join(release.directory()), named.clone()]);
        let caches =
            std::iter::once(&self.cache).chain(&self.shared).map(|cache| (cache.join(release.directory()), true));
        let installed = self.search_path.iter().map(|directory| (directory.clone(), false));
        named.map(|directory| (directory, false)).chain(caches).chain(installed).collect()
    }

    async fn lock(&self, release: &Release) -> Result<fs::File, Error> {
        fs::create_dir_all(&self.cache).with_context(|| format!("cannot create {}", self.cache.display()))?;
        lock::exclusive(&self.cache.join(format!("{}.lock", release.directory()))).await
    }

    /// Fetches the release into its cache directory, which appears only once it is complete. The caller must hold the
    /// release's lock.
    async fn fetch(&self, release: &Release, source: &dyn Source) -> Result<(), NotFetched> {
        let what = format!("{} {} from {}", release.name, release.version, source.name());
        notice(format!("fetching {what}; --no-install turns this off"));
        let directory = self.cache.join(release.directory());
        let partial = self.cache.join(release.directory() + ".partial");
        let doing = || format!("cannot write {}", directory.display());
        // A killed process may have left either directory behind.
        for old in [&directory, &partial].into_iter().filter(|old| old.exists()) {
            fs::remove_dir_all(old).with_context(doing)?;
        }
        fs::create_dir(&partial).with_context(doing)?;
        let fetched = async {
            with_progress(&what, &partial, source.fetch(release, &partial)).await?;
            if self.locate(release).await.is_some() {
                return Ok(());
            }
            for path in release.programs.iter().map(|program| partial.join(program)).chain([partial.clone()]) {
                let readable = fs::set_permissions(&path, Permissions::from_mode(0o755));
                readable.with_context(|| format!("it has no {}", path.file_name().unwrap_or_default().display()))?;
            }
            if !is_release(release, &partial).await {
                return Err(Error::harness("its program does not run here, or has another version").into());
            }
            Ok(fs::rename(&partial, &directory).with_context(doing)?)
        };
        let fetched = fetched.await;
        // If this removal fails, the next attempt removes the leftovers.
        let _ = fs::remove_dir_all(&partial);
        fetched
    }

    fn missing_error(&self, release: &Release, failures: &[String]) -> Error {
        let Release { name, version, programs, sources, .. } = release;
        let urls: Vec<String> = sources.iter().flat_map(|source| source.urls()).collect();
        let download_hint = match urls.is_empty() {
            true => "install micromamba, which fetches it from conda-forge; or build it".to_owned(),
            false => format!("download {}", urls.join(" ")),
        };
        let directory = self.named.as_ref().unwrap_or(&self.cache).join(release.directory());
        Error::input(format!("this machine lacks {name} {version}:\n  {}", failures.join("\n  ")))
            .hint(download_hint)
            .hint(format!("put {}, unpacked and executable, into {}", programs.join(", "), directory.display()))
            .hint(format!("{DIRECTORY_VARIABLE} names a further directory with programs"))
    }
}

/// Whether the programs in a directory run and have the right version. The programs of a release share one version, so
/// only the first program is tested.
async fn is_release(release: &Release, directory: &Path) -> bool {
    let Some(program) = release.programs.first() else { return false };
    version::reported(&directory.join(program)).await.is_some_and(|reported| release.is_met_by(&reported))
}

/// Awaits `work`, and periodically prints the elapsed time and the size of the files in `directory`.
async fn with_progress<T>(what: &str, directory: &Path, work: impl Future<Output = T>) -> T {
    let started = Instant::now();
    let mut work = std::pin::pin!(work);
    loop {
        if let Ok(done) = tokio::time::timeout(PROGRESS_INTERVAL, &mut work).await {
            return done;
        }
        let files = fs::read_dir(directory).into_iter().flatten().flatten().filter_map(|entry| entry.metadata().ok());
        let megabytes = files.map(|file| file.len()).sum::<u64>() / 1_000_000;
        let arrived = if megabytes > 0 { format!(", {megabytes} MB") } else { String::new() };
        notice(format!("still fetching {what}: {} s{arrived}", started.elapsed().as_secs()));
    }
}

/// Returns the path of an installed program, without checking its version. For one of the [tools](releases::tools), the
/// directory in `GAUNTLET_PROGRAMS` and the cache are searched first.
pub fn find(name: &str) -> Option<PathBuf> {
    let tools = releases::tools();
    let Some(release) = tools.iter().find(|release| release.programs.contains(&name)) else { return installed(name) };
    let directories = Finder::default().directories(release);
    directories.into_iter().map(|(directory, _)| directory.join(name)).find(|program| program.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::programs::source::upstream::tests::serving;
    use std::sync::atomic::Ordering;

    const PROGRAM: &[u8] = b"#!/bin/sh\necho tool 1.2.3\n";

    fn release(sources: Vec<Box<dyn Source>>) -> Release {
        Release { name: "tool", version: "1.2.3".to_owned(), programs: &["tool"], oldest: None, sources }
    }

    fn finder(root: &Path) -> Finder {
        Finder { named: Some(root.join("named")), cache: root.join("cache"), shared: None, search_path: vec![] }
    }

    fn archive() -> Vec<u8> {
        let mut archive = tar::Builder::new(flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast()));
        let mut header = tar::Header::new_gnu();
        header.set_size(PROGRAM.len() as u64);
        archive.append_data(&mut header, "tool-1.2.3/tool", PROGRAM).unwrap();
        archive.into_inner().unwrap().finish().unwrap()
    }

    /// These cases run in sequence as one test. In parallel, one case could fork while another writes a program, and
    /// executing that program would then fail with `ETXTBSY`.
    #[tokio::test]
    async fn releases_are_fetched_once_and_only_if_they_are_genuine() {
        for (file, content) in [("tool-linux", PROGRAM.to_vec()), ("tool.tar.gz", archive())] {
            two_runs_at_once_download_once(file, content).await;
        }
        a_wrong_checksum_leaves_nothing_and_says_what_to_download().await;
        the_named_directory_comes_first_if_it_has_the_version().await;
        a_busy_site_is_asked_again_and_is_never_invalid_input().await;
        whether_a_release_can_be_had_is_known_without_a_download().await;
    }

    async fn whether_a_release_can_be_had_is_known_without_a_download() {
        for (pause, no_install, can_be_had) in [(None, false, true), (None, true, false), (Some(3600), false, false)] {
            let root = tempfile::tempdir().unwrap();
            let (upstream, downloads) = serving(pause, "tool-linux", PROGRAM.to_vec(), PROGRAM).await;
            let obstacle = finder(root.path()).obstacle(&release(vec![upstream]), no_install).await;
            assert_eq!((obstacle.is_none(), downloads.load(Ordering::Relaxed)), (can_be_had, 0), "{obstacle:?}");
        }
    }

    async fn a_busy_site_is_asked_again_and_is_never_invalid_input() {
        for (pause, expected) in [(0, None), (3600, Some(gauntlet_findings::ExitCode::Inconclusive))] {
            let root = tempfile::tempdir().unwrap();
            let (upstream, _) = serving(Some(pause), "tool-linux", PROGRAM.to_vec(), PROGRAM).await;
            let found = finder(root.path()).ensure(&release(vec![upstream]), false).await;
            assert_eq!(found.as_ref().err().map(Error::exit_code), expected, "{found:?}");
        }
    }

    async fn two_runs_at_once_download_once(file: &str, content: Vec<u8>) {
        let root = tempfile::tempdir().unwrap();
        let (broken, _) = serving(None, file, vec![], &content).await;
        let (upstream, downloads) = serving(None, file, content.clone(), &content).await;
        let finder = finder(root.path());
        let release = release(vec![broken, upstream]);
        let (first, second) = tokio::join!(finder.ensure(&release, false), finder.ensure(&release, false));
        assert_eq!(fs::read(&first.unwrap()["tool"]).unwrap(), PROGRAM);
        assert_eq!((second.is_ok(), downloads.load(Ordering::Relaxed)), (true, 1));
    }

    async fn a_wrong_checksum_leaves_nothing_and_says_what_to_download() {
        let root = tempfile::tempdir().unwrap();
        let (upstream, _) = serving(None, "tool-linux", PROGRAM.to_vec(), b"another program").await;
        let error = finder(root.path()).ensure(&release(vec![upstream]), false).await.unwrap_err();
        assert!(error.message.contains("from upstream: tool-linux has the SHA-256"), "{error}");
        assert_eq!(error.hints[0], "download https://upstream.example/tool-linux");
        assert!(error.hints[1].ends_with("named/tool-1.2.3"), "{:?}", error.hints);
        assert_eq!(fs::read_dir(root.path().join("cache")).unwrap().count(), 1, "only the lock");
    }

    async fn the_named_directory_comes_first_if_it_has_the_version() {
        for (version, expected) in [("1.2.3", "named/tool"), ("1.2.4", "cache/tool-1.2.3/tool")] {
            let root = tempfile::tempdir().unwrap();
            for path in ["named/tool", "cache/tool-1.2.3/tool"].map(|path| root.path().join(path)) {
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(&path, format!("#!/bin/sh\necho {version}\n")).unwrap();
                fs::set_permissions(&path, Permissions::from_mode(0o755)).unwrap();
            }
            let found = finder(root.path()).ensure(&release(vec![]), true).await.unwrap();
            assert_eq!(found["tool"], root.path().join(expected));
        }
    }
}
