//! Maps a node's processes to containers.
//!
//! Cgroup names cannot be used for this, because they depend on the container runtime. Instead, this module reads a
//! process's `mountinfo`. With every runtime, the kubelet mounts a termination log into each container from
//! `…/pods/UID/containers/NAME/…`, and that path names the pod and the container.

use std::collections::HashMap;
use std::path::Path;
use std::time::{Duration, Instant};

use gauntlet_recording::node_agent::Container;
use nix::sys::signal::Signal;

/// A process of a container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Process {
    pub pid: i32,
    pub container: Container,
    /// The state from `/proc/PID/stat`: `T` is stopped, `Z` is a zombie. A process in state `D` with a pending SIGSTOP
    /// is also reported as `T`, since it cannot run either. That happens while it waits for a child after `vfork`.
    pub state: char,
}

impl Process {
    pub fn is_stopped(&self) -> bool {
        self.state == 'T'
    }

    pub fn is_dead(&self) -> bool {
        matches!(self.state, 'Z' | 'X')
    }
}

/// All processes of containers.
pub fn all(proc: &Path) -> Vec<Process> {
    let owner = pids(proc).filter_map(|pid| owner(proc, pid));
    let of_container = |owner| if let Owner::Container(process) = owner { Some(process) } else { None };
    owner.filter_map(of_container).collect()
}

/// How long a new process that belongs to no container is inspected again, in case it still enters one.
const ENTERS_CONTAINER_WITHIN: Duration = Duration::from_secs(10);

/// Finds new container processes cheaply, by never inspecting a process again once it is classified. On a node with
/// many processes and mounts, a full scan takes longer than a program's startup.
#[derive(Default)]
pub struct Newcomers {
    /// Maps each PID to the time at which it was first seen. The value becomes `None` once the process is classified.
    first_seen: HashMap<i32, Option<Instant>>,
}

impl Newcomers {
    /// Makes later scans ignore the processes that exist now. Processes that a scan has seen, but not yet classified,
    /// are still watched.
    pub fn mark_known(&mut self, proc: &Path) {
        for pid in pids(proc) {
            self.first_seen.entry(pid).or_insert(None);
        }
    }

    /// Returns new container processes, each only once.
    pub fn scan(&mut self, proc: &Path) -> Vec<Process> {
        let now = Instant::now();
        let previous_scan = std::mem::take(&mut self.first_seen);
        let mut found = Vec::new();
        for pid in pids(proc) {
            let Some(seen_at) = previous_scan.get(&pid).copied().unwrap_or(Some(now)) else {
                self.first_seen.insert(pid, None);
                continue;
            };
            let unclassified_since = match owner(proc, pid) {
                None => continue,
                Some(Owner::Container(process)) => {
                    found.push(process);
                    None
                }
                Some(Owner::Runtime) => Some(now),
                Some(Owner::Node) => (now.duration_since(seen_at) < ENTERS_CONTAINER_WITHIN).then_some(seen_at),
            };
            self.first_seen.insert(pid, unclassified_since);
        }
        found
    }
}

fn pids(proc: &Path) -> impl Iterator<Item = i32> + use<> {
    let entries = std::fs::read_dir(proc).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// The owner of a process.
enum Owner {
    Container(Process),
    /// The runtime's setup process, which becomes a container process or exits.
    Runtime,
    Node,
}

/// Finds out whether a process belongs to a container, the container runtime or the node. Returns `None` if the process
/// has exited.
fn owner(proc: &Path, pid: i32) -> Option<Owner> {
    let directory = proc.join(pid.to_string());
    let (name, state) = name_and_state(&std::fs::read_to_string(directory.join("stat")).ok()?)?;
    if is_runtime(&name) {
        return Some(Owner::Runtime);
    }
    let waits_to_stop =
        || std::fs::read_to_string(directory.join("status")).is_ok_and(|status| has_pending_stop(&status));
    let state = if state == 'D' && waits_to_stop() { 'T' } else { state };
    let container = container_of(&std::fs::read_to_string(directory.join("mountinfo")).ok()?);
    Some(container.map_or(Owner::Node, |container| Owner::Container(Process { pid, container, state })))
}

/// Whether SIGSTOP was sent and has not yet reached the process. `ShdPnd:` is a mask of the pending signals, whose
/// lowest bit stands for signal 1.
fn has_pending_stop(status: &str) -> bool {
    let mask = status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("ShdPnd:")?.trim(), 16).ok());
    mask.is_some_and(|mask| mask & (1 << (Signal::SIGSTOP as i32 - 1)) != 0)
}

/// Whether a process is the one that the container was started with.
pub fn is_first_of_its_container(proc: &Path, pid: i32) -> bool {
    let status = std::fs::read_to_string(proc.join(pid.to_string()).join("status"));
    status.is_ok_and(|status| is_first_in_its_namespace(&status))
}

/// Whether a process has PID 1 in its own PID namespace. The line `NSpid:` of its `status` lists its PID in each
/// namespace, with the innermost last.
fn is_first_in_its_namespace(status: &str) -> bool {
    let numbers = status.lines().find_map(|line| line.strip_prefix("NSpid:"));
    numbers.is_some_and(|numbers| numbers.split_whitespace().next_back() == Some("1"))
}

/// Whether this is the name of a container runtime's setup process. Such a process is already inside the container, but
/// stopping it would block the container's start.
fn is_runtime(name: &str) -> bool {
    ["runc", "crun", "youki"].iter().any(|runtime| name.starts_with(runtime))
}

/// Parses a `stat` file, which begins with `PID (NAME) STATE`. The name may contain any character, even parentheses.
fn name_and_state(stat: &str) -> Option<(String, char)> {
    let (before, after) = stat.rsplit_once(')')?;
    let (_, name) = before.split_once('(')?;
    Some((name.to_owned(), after.trim_start().chars().next()?))
}

/// Returns the container whose termination log appears in this `mountinfo`.
fn container_of(mountinfo: &str) -> Option<Container> {
    // Each line has the fields ID PARENT MAJOR:MINOR ROOT MOUNTPOINT …
    let roots = mountinfo.lines().filter_map(|line| line.split(' ').nth(3));
    roots.filter_map(container_in).next()
}

fn container_in(path: &str) -> Option<Container> {
    let (_, rest) = path.split_once("/pods/")?;
    let mut parts = rest.split('/');
    let pod = parts.next()?;
    let directory = parts.next()?;
    let container = parts.next()?;
    let is_log = directory == "containers" && parts.next().is_some() && parts.next().is_none();
    (is_log && !pod.is_empty()).then(|| Container { pod: pod.to_owned(), container: container.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_container_is_known_by_its_termination_log() {
        let of =
            |root: &str| container_of(&format!("22 1 0:5 / /proc rw\n30 22 8:1 {root} /dev/x rw - ext4 /dev/sda rw"));
        let expected = Some(Container { pod: "uid-1".into(), container: "redis".into() });
        assert_eq!(of("/var/lib/kubelet/pods/uid-1/containers/redis/0a1b"), expected);
        assert_eq!(of("/docker/volumes/v/_data/lib/kubelet/pods/uid-1/containers/redis/0a1b"), expected);
        // These are not termination logs: the kubelet's pod directory, a volume, and other directories.
        assert_eq!(of("/var/lib/kubelet/pods"), None);
        assert_eq!(of("/var/lib/kubelet/pods/uid-1/volumes/kubernetes.io~empty-dir/data"), None);
        assert_eq!(of("/pods/uid-1/containers/redis"), None);
        assert_eq!(of("/"), None);
    }

    #[test]
    fn a_newcomer_is_found_once_when_it_runs_its_program() {
        let proc = tempfile::tempdir().unwrap();
        let shows = |pid: i32, name: &str, root: &str| {
            let directory = proc.path().join(pid.to_string());
            std::fs::create_dir_all(&directory).unwrap();
            let mounts = format!("22 1 8:1 {root} /dev/x rw - ext4 /dev/sda rw");
            std::fs::write(directory.join("mountinfo"), mounts).unwrap();
            std::fs::write(directory.join("stat"), format!("{pid} ({name}) S 1")).unwrap();
        };
        let seen = |newcomers: &mut Newcomers| -> Vec<i32> {
            newcomers.scan(proc.path()).iter().map(|process| process.pid).collect()
        };
        let none = Vec::<i32>::new();
        let redis = "/var/lib/kubelet/pods/u/containers/redis/0a";
        let mut newcomers = Newcomers::default();
        shows(1, "redis-server", redis);
        newcomers.mark_known(proc.path());
        assert_eq!(seen(&mut newcomers), none, "it was there before");
        shows(2, "containerd-shim", "/");
        shows(3, "runc:[2:INIT]", redis);
        assert_eq!(seen(&mut newcomers), none, "none runs its program yet");
        // Crashing another container calls `mark_known` again. That must not hide the unclassified processes 2 and 3.
        newcomers.mark_known(proc.path());
        shows(2, "sh", redis);
        shows(3, "redis-server", redis);
        let mut found = seen(&mut newcomers);
        found.sort_unstable();
        assert_eq!(found, [2, 3]);
        assert_eq!(seen(&mut newcomers), none, "each is found once");
        assert_eq!(all(proc.path()).len(), 3);
    }

    #[test]
    fn first_process_has_pid_1_in_its_namespace() {
        for (status, is_first) in [
            ("Name:\tredis-server\nNSpid:\t10732\t1\nState:\tT (stopped)\n", true),
            ("Name:\tsh\nNSpid:\t10867\t31\n", false),
            ("Name:\tsh\n", false),
        ] {
            assert_eq!(is_first_in_its_namespace(status), is_first, "{status}");
        }
    }

    #[test]
    fn pending_sigstop_is_detected() {
        for (status, expected) in [
            ("State:\tD (disk sleep)\nSigPnd:\t0000000000000000\nShdPnd:\t0000000000040000\n", true),
            ("State:\tD (disk sleep)\nSigPnd:\t0000000000040000\nShdPnd:\t0000000000000100\n", false),
            ("State:\tD (disk sleep)\n", false),
        ] {
            assert_eq!(has_pending_stop(status), expected, "{status}");
        }
    }

    #[test]
    fn names_with_parentheses_do_not_hide_the_state() {
        assert_eq!(name_and_state("7 (a) b) T 1 7"), Some(("a) b".into(), 'T')));
        assert_eq!(name_and_state("7 (runc:[2:INIT]) S 1"), Some(("runc:[2:INIT]".into(), 'S')));
        assert_eq!(name_and_state("nonsense"), None);
        assert!(is_runtime("runc:[2:INIT]"));
        assert!(!is_runtime("redis-server"));
    }
}
