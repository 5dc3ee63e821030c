//! Control groups of containers, on hosts with version 1, version 2 or both.
//!
//! The runtime creates them; this module locates them, detects OOM kills, and removes them. If they cannot be written
//! (a restricted host), containers run without limits.

use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::usage::{self, Usage};

const MOUNT: &str = "/sys/fs/cgroup";

/// Timeout for freezing: a process that waits for disk I/O only freezes once the I/O completes.
const FROZEN_WITHIN: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(1);

/// The hierarchies of this host.
#[derive(Clone, Debug)]
pub struct Cgroups {
    /// One directory per hierarchy; a single one on version 2.
    roots: Vec<PathBuf>,
    /// The cluster's cgroup, absolute within each hierarchy: `/gauntlet/<cluster>`.
    parent: String,
}

impl Cgroups {
    /// `None` when the host's cgroups cannot be written.
    pub fn detect(parent: &str) -> Option<Self> {
        let mount = Path::new(MOUNT);
        let roots: Vec<PathBuf> = if mount.join("cgroup.controllers").exists() {
            vec![mount.to_owned()]
        } else {
            fs::read_dir(mount).ok()?.flatten().map(|entry| entry.path()).filter(|path| path.is_dir()).collect()
        };
        let usable = roots.iter().any(|root| fs::create_dir_all(root.join(parent.trim_start_matches('/'))).is_ok());
        usable.then(|| Self { roots, parent: format!("/{}", parent.trim_matches('/')) })
    }

    /// The absolute path of a cgroup, for `cgroupsPath` in the OCI specification.
    pub fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.parent)
    }

    fn directories(&self, name: &str) -> impl Iterator<Item = PathBuf> {
        let relative = self.path(name).trim_start_matches('/').to_owned();
        self.roots.iter().map(move |root| root.join(&relative)).filter(|path| path.is_dir())
    }

    /// Opens a cgroup's `cgroup.procs` file in each hierarchy. Writing a PID to these files moves the process into the
    /// cgroup.
    pub fn procs(&self, name: &str) -> Vec<File> {
        let files = self.directories(name).map(|directory| directory.join("cgroup.procs"));
        files.filter_map(|path| OpenOptions::new().write(true).open(path).ok()).collect()
    }

    /// Limits the total number of processes in a cgroup and its descendants. Does nothing on hosts without the `pids`
    /// controller.
    pub fn limit_processes(&self, name: &str, limit: u32) -> io::Result<()> {
        let files = self.directories(name).map(|directory| directory.join("pids.max"));
        files.filter(|file| file.exists()).try_for_each(|file| fs::write(file, limit.to_string()))
    }

    /// Whether a process of this cgroup was OOM-killed.
    pub fn was_oom_killed(&self, name: &str) -> bool {
        self.directories(name).any(|directory| {
            ["memory.events", "memory.oom_control"].iter().any(|file| {
                let text = fs::read_to_string(directory.join(file)).unwrap_or_default();
                let count = text.lines().find_map(|line| line.strip_prefix("oom_kill "));
                count.is_some_and(|count| count.trim() != "0")
            })
        })
    }

    /// The resource usage of a cgroup. `None` if it no longer exists.
    pub fn usage(&self, name: &str) -> Option<Usage> {
        usage::read_cgroup(self.directories(name))
    }

    /// Freezes every process of a cgroup; blocks until they are frozen. Frozen processes can still be killed.
    ///
    /// Requires the cgroup v2 hierarchy, which a host may have alongside v1. The v1 freezer is not used, because it
    /// blocks even SIGKILL, and would so block the shutdown of the whole cluster.
    pub fn freeze(&self, name: &str) -> io::Result<()> {
        let frozen = self
            .unified(name)
            .ok_or_else(|| io::Error::other("freezing requires cgroup v2, which this host does not have"))?;
        fs::create_dir_all(&frozen)?;
        fs::write(frozen.join("cgroup.freeze"), "1")?;
        let start = Instant::now();
        loop {
            // If the runtime uses only v1 cgroups, the processes must first be moved into the v2 cgroup. Processes that
            // are forked meanwhile are moved in the next iteration.
            let v1_directories = self.directories(name).filter(|directory| *directory != frozen);
            let outside: BTreeSet<String> = v1_directories.flat_map(|directory| members(&directory)).collect();
            let outside: Vec<String> = outside.difference(&members(&frozen)).cloned().collect();
            for pid in &outside {
                // The process may have exited already.
                let _ = fs::write(frozen.join("cgroup.procs"), pid);
            }
            let events = fs::read_to_string(frozen.join("cgroup.events"))?;
            if outside.is_empty() && events.lines().any(|line| line == "frozen 1") {
                return Ok(());
            }
            if start.elapsed() > FROZEN_WITHIN {
                return Err(io::ErrorKind::TimedOut.into());
            }
            std::thread::sleep(POLL);
        }
    }

    /// Resumes the processes of a cgroup. A cgroup that is not frozen, or missing, is not an error.
    pub fn thaw(&self, name: &str) -> io::Result<()> {
        let Some(frozen) = self.unified(name).filter(|directory| directory.is_dir()) else { return Ok(()) };
        fs::write(frozen.join("cgroup.freeze"), "0")
    }

    /// Where a cgroup is, or would be, in the hierarchy of version 2.
    fn unified(&self, name: &str) -> Option<PathBuf> {
        let root = self.roots.iter().find(|root| root.join("cgroup.controllers").exists())?;
        Some(root.join(self.path(name).trim_start_matches('/')))
    }

    /// Removes the cluster's cgroup and all below it, except those that still contain processes.
    pub fn remove_own(&self) {
        self.directories("").for_each(|directory| remove_tree(&directory));
    }

    /// Removes an empty cgroup and its now empty parents below the cluster's own. One that is still busy stays, and is
    /// removed with the cluster.
    pub fn remove(&self, name: &str) {
        for directory in self.directories(name).collect::<Vec<_>>() {
            let mut at = directory.as_path();
            for _ in Path::new(name).components() {
                if fs::remove_dir(at).is_err() {
                    break;
                }
                let Some(parent) = at.parent() else { break };
                at = parent;
            }
        }
    }
}

fn members(directory: &Path) -> BTreeSet<String> {
    let text = fs::read_to_string(directory.join("cgroup.procs")).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

fn remove_tree(directory: &Path) {
    let children = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    children.filter(|path| path.is_dir()).for_each(|path| remove_tree(&path));
    let _ = fs::remove_dir(directory);
}
