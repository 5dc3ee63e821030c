//! A cluster's state directory: its lock, and the files that other processes read.

use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

pub use embedded_traffic::OutsideHost;
use nix::errno::Errno;
use nix::fcntl::{Flock, FlockArg};
use serde::{Deserialize, Serialize};

use crate::config::{Paths, check_id, clusters_in};
use crate::error::{Doing, Error, Result};

/// How to reach a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterInfo {
    pub id: String,
    /// The URL of the API server.
    pub server: String,
    pub kubeconfig: PathBuf,
    pub admin_socket: PathBuf,
    pub nodes: Vec<String>,
    /// The PID of the cluster's server on the host.
    pub pid: i32,
    /// Whether the limits of containers on CPU, memory and processes are enforced.
    pub enforces_limits: bool,
    /// Simulated hosts outside of the cluster. Pods can reach them unless a NetworkPolicy forbids it.
    pub outside: Vec<OutsideHost>,
}

/// A cluster as the state directory shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterState {
    pub id: String,
    pub status: ClusterStatus,
    /// The log of the cluster's server.
    pub log: PathBuf,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterStatus {
    /// A process holds the cluster's lock. The connection details are set once the cluster is ready.
    Running(Option<ClusterInfo>),
    /// The cluster's processes died without cleaning up: `clean` removes what they left.
    Dead,
    /// The cluster belongs to another user, so its status cannot be read.
    Hidden,
}

/// The exclusive lock on a cluster's directory, held until this is dropped or its process dies.
pub(crate) struct Claim {
    _lock: Flock<File>,
}

impl Claim {
    /// Creates the directory if it is missing and locks it; [`Error::Running`] if another process holds the lock.
    ///
    /// Every user who could read a file with the mode `file_mode` may enter the directory: 0o644 gives it the mode
    /// 0o755.
    pub fn take(id: &str, paths: &Paths, file_mode: u32) -> Result<Self> {
        loop {
            let mut builder = fs::DirBuilder::new();
            builder.recursive(true).mode(file_mode | (file_mode & 0o444) >> 2);
            builder.create(paths.directory()).map_err(|error| state_dir_error(paths, &error))?;
            match Self::try_take(id, paths)? {
                Some(claim) => return Ok(claim),
                // The previous holder removed the directory: create it again.
                None => continue,
            }
        }
    }

    /// Locks an existing directory. `None` if it is gone, [`Error::Running`] if another process holds the lock.
    pub fn try_take(id: &str, paths: &Paths) -> Result<Option<Self>> {
        let path = paths.lock();
        let file = match OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(&path) {
            Ok(file) => file,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(state_dir_error(paths, &error)),
        };
        let lock = match Flock::lock(file, FlockArg::LockExclusiveNonblock) {
            Ok(lock) => lock,
            Err((_, Errno::EWOULDBLOCK)) => return Err(Error::Running { id: id.to_owned() }),
            Err((_, errno)) => return Err(Error::failed(format!("lock {}", path.display()), errno)),
        };
        // The file may have been removed, with everything else, between opening and locking it.
        let same = |held: &File| {
            let held = held.metadata().ok()?;
            let named = fs::metadata(&path).ok()?;
            Some((held.dev(), held.ino()) == (named.dev(), named.ino()))
        };
        Ok((same(&lock) == Some(true)).then_some(Self { _lock: lock }))
    }
}

fn state_dir_error(paths: &Paths, error: &std::io::Error) -> Error {
    Error::StateDir { path: paths.directory().to_owned(), reason: error.to_string() }
}

/// All clusters that the state directory knows, by id.
pub fn list(state_dir: &Path) -> Result<Vec<ClusterState>> {
    let directory = clusters_in(state_dir);
    let entries = match fs::read_dir(&directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error).doing(|| format!("list {}", directory.display())),
    };
    let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let mut ids: Vec<String> = names.filter(|name| check_id(name).is_ok()).collect();
    ids.sort_unstable();
    // Read the file twice. The kernel returns it in pieces, and skips a line if an earlier lock is released between two
    // pieces.
    let read = || fs::read_to_string("/proc/locks").doing(|| "read /proc/locks");
    let locks = read()? + &read()?;
    Ok(ids.into_iter().map(|id| state_of(state_dir, id, &locks)).collect())
}

fn state_of(state_dir: &Path, id: String, locks: &str) -> ClusterState {
    let paths = Paths::new(state_dir, &id);
    let lock = fs::metadata(paths.lock());
    if lock.as_ref().is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
        return ClusterState { id, log: paths.log(), status: ClusterStatus::Hidden };
    }
    if !lock.is_ok_and(|file| is_locked(file.ino(), locks)) {
        return ClusterState { id, log: paths.log(), status: ClusterStatus::Dead };
    }
    let info = fs::read(paths.info()).ok().and_then(|text| serde_json::from_slice(&text).ok());
    ClusterState { id, log: paths.log(), status: ClusterStatus::Running(info) }
}

/// Whether `locks`, the text of `/proc/locks`, lists a lock on this inode. Testing the lock by taking it could make a
/// concurrent launch fail.
fn is_locked(inode: u64, locks: &str) -> bool {
    let suffix = format!(":{inode}");
    locks.lines().any(|line| line.contains("FLOCK") && line.split_whitespace().any(|word| word.ends_with(&suffix)))
}

/// Writes a file atomically with these permissions.
pub(crate) fn write_whole(path: &Path, mode: u32, text: &str) -> Result<()> {
    let partial = path.with_extension("partial");
    let write = || {
        let mut file = OpenOptions::new().create(true).truncate(true).write(true).mode(mode).open(&partial)?;
        file.write_all(text.as_bytes())?;
        fs::rename(&partial, path)
    };
    write().doing(|| format!("write {}", path.display()))
}

/// The last lines of a log, each truncated to a length that can be read.
pub(crate) fn last_words(log: &Path) -> Vec<String> {
    const LINES: usize = 12;
    const CHARACTERS: usize = 300;
    let text = fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let mut last: Vec<String> =
        text.lines().rev().take(LINES).map(|line| line.chars().take(CHARACTERS).collect()).collect();
    last.reverse();
    last
}

/// How a process ended, worded to follow the process's name: `exited with code 1`.
pub(crate) fn how_ended(status: ExitStatus) -> String {
    match status.signal() {
        Some(signal) => format!("was killed by signal {signal}"),
        None => format!("exited with code {}", status.code().unwrap_or_default()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(directory: &tempfile::TempDir) -> Paths {
        Paths::new(directory.path(), "a")
    }

    #[test]
    fn one_cluster_has_one_holder() {
        let directory = tempfile::tempdir().unwrap();
        let paths = paths(&directory);
        let claim = Claim::take("a", &paths, 0o600).unwrap();
        assert_eq!(Claim::take("a", &paths, 0o600).err(), Some(Error::Running { id: "a".into() }));
        drop(claim);
        assert!(Claim::take("a", &paths, 0o600).is_ok());
    }

    #[test]
    fn a_removed_directory_is_not_held_by_its_old_lock() {
        let directory = tempfile::tempdir().unwrap();
        let paths = paths(&directory);
        let old = Claim::take("a", &paths, 0o600).unwrap();
        fs::remove_dir_all(paths.directory()).unwrap();
        assert!(Claim::try_take("a", &paths).unwrap().is_none());
        assert!(Claim::take("a", &paths, 0o600).is_ok());
        drop(old);
    }

    #[test]
    fn clusters_are_listed_as_running_or_dead() {
        let directory = tempfile::tempdir().unwrap();
        let held = Claim::take("held", &Paths::new(directory.path(), "held"), 0o600).unwrap();
        drop(Claim::take("dead", &Paths::new(directory.path(), "dead"), 0o600).unwrap());
        let listed = list(directory.path()).unwrap();
        let status = |id: &str| listed.iter().find(|cluster| cluster.id == id).map(|cluster| cluster.status.clone());
        assert_eq!(status("held"), Some(ClusterStatus::Running(None)));
        assert_eq!(status("dead"), Some(ClusterStatus::Dead));
        assert_eq!(listed.len(), 2);
        drop(held);
    }

    #[test]
    fn no_state_directory_means_no_clusters() {
        assert_eq!(list(Path::new("/nonexistent/gauntlet")), Ok(Vec::new()));
    }
}
