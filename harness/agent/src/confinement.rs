//! `agent confinement`: reads the security settings of a container, from a second container that shares its PID
//! namespace.
//!
//! No privileges are needed: `status`, `cmdline` and `mountinfo` in `/proc` are world-readable.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail};
use gauntlet_recording::confinement::{Confinement, Process};

/// Processes by PID, each with its parent's PID. The parent's PID is 0 if the parent is outside the PID namespace.
type Processes = BTreeMap<u32, (u32, Process)>;

/// Where Kubernetes mounts the token of a service account, below `/run` or `/var/run`.
const TOKEN: &str = "/secrets/kubernetes.io/serviceaccount";

/// Reads the confinement from `proc`, which is `/proc` except in tests.
///
/// # Errors
/// Only this container's own processes are visible, or the kernel does not report a required field.
pub fn read(proc: &Path) -> Result<Confinement> {
    ensure_shared(proc)?;
    let mountinfo = fs::read_to_string(proc.join("1/mountinfo")).context("the mounts cannot be read")?;
    let processes = init_and_descendants(&processes(proc)?);
    if processes.is_empty() {
        bail!("the first process has exited");
    }
    let has_read_only_root = has_read_only_root(&mountinfo).context("no root file system is mounted")?;
    let token = mounts(&mountinfo).map(|mount| mount.path).find(|path| path.ends_with(TOKEN)).map(str::to_owned);
    Ok(Confinement { processes, has_read_only_root, token, attempts: None })
}

/// Fails unless this container shares the PID namespace of another container, so that PID 1 belongs to that container.
pub(crate) fn ensure_shared(proc: &Path) -> Result<()> {
    let init_command = fs::read(proc.join("1/cmdline")).context("the first process cannot be read")?;
    if is_idle(&init_command) {
        bail!("the container runtime does not show the processes of the other container");
    }
    Ok(())
}

/// Whether a command line is that of `agent idle`, the main process of the agent's own container. That process is PID 1
/// only if the PID namespace is not shared.
fn is_idle(command: &[u8]) -> bool {
    let mut arguments = command.split(|byte| *byte == 0);
    arguments.any(|argument| argument == b"idle") && arguments.any(|argument| argument.starts_with(b"--seconds="))
}

fn processes(proc: &Path) -> Result<Processes> {
    let mut processes = Processes::new();
    for entry in fs::read_dir(proc).context("the processes cannot be listed")? {
        let Some(id) = entry?.file_name().to_str().and_then(|name| name.parse().ok()) else { continue };
        // A process may exit at any time.
        let Ok(status) = fs::read_to_string(proc.join(format!("{id}/status"))) else { continue };
        let process =
            process(id, &status).with_context(|| format!("the status of process {id} lacks a required field"))?;
        processes.insert(id, process);
    }
    Ok(processes)
}

/// PID 1 and its descendants. Excludes processes started from outside, such as this program.
fn init_and_descendants(processes: &Processes) -> Vec<Process> {
    let descends = |id: u32| {
        // Bounded by the number of processes, since PID reuse during the scan could create a cycle.
        let ancestors = std::iter::successors(Some(id), |id| processes.get(id).map(|(parent, _)| *parent));
        ancestors.take(processes.len() + 1).any(|id| id == 1)
    };
    processes.iter().filter(|(id, _)| descends(**id)).map(|(_, (_, process))| process.clone()).collect()
}

/// Parses a `status` file into the parent's PID and the process. `None` if a field is missing.
fn process(id: u32, status: &str) -> Option<(u32, Process)> {
    let field = |name: &str| {
        let mut lines = status.lines();
        lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).map(str::trim)
    };
    let ids = |name: &str| -> Option<Vec<u32>> { field(name)?.split_whitespace().map(|id| id.parse().ok()).collect() };
    let sets = ["CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"];
    let capabilities = sets.iter().try_fold(0, |all, set| Some(all | u64::from_str_radix(field(set)?, 16).ok()?))?;
    let process = Process {
        id,
        name: field("Name")?.to_owned(),
        users: ids("Uid")?,
        groups: ids("Gid")?,
        capabilities,
        no_new_privileges: field("NoNewPrivs")? == "1",
        filters_system_calls: field("Seccomp")? == "2",
    };
    Some((field("PPid")?.parse().ok()?, process))
}

/// A line of `mountinfo`.
struct MountPoint<'a> {
    path: &'a str,
    /// Whether the mount options or the superblock options say read-only.
    is_read_only: bool,
}

fn mounts(mountinfo: &str) -> impl Iterator<Item = MountPoint<'_>> {
    mountinfo.lines().filter_map(|line| {
        let (mount, file_system) = line.split_once(" - ")?;
        let mut fields = mount.split(' ').skip(4);
        let path = fields.next()?;
        let options = fields.next()?;
        let superblock_options = file_system.rsplit(' ').next()?;
        Some(MountPoint {
            path,
            is_read_only: options.split(',').chain(superblock_options.split(',')).any(|option| option == "ro"),
        })
    })
}

/// Whether the root file system is read-only. Only the last mount on `/` counts, since it hides the earlier ones.
fn has_read_only_root(mountinfo: &str) -> Option<bool> {
    mounts(mountinfo).filter(|mount| mount.path == "/").map(|mount| mount.is_read_only).last()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(name: &str, parent: u32, bounding: &str) -> String {
        format!(
            "Name:\t{name}\nPid:\t9\nPPid:\t{parent}\nUid:\t999\t999\t0\t999\nGid:\t998\t998\t998\t998\n\
             CapInh:\t0000000000000000\nCapPrm:\t0000000000000000\nCapEff:\t0000000000000000\nCapBnd:\t{bounding}\n\
             CapAmb:\t0000000000000000\nNoNewPrivs:\t1\nSeccomp:\t2\nSeccomp_filters:\t1\n"
        )
    }

    /// A fake `/proc`: a target container with two processes, plus this program.
    fn proc(first: &str, mounts: &str) -> tempfile::TempDir {
        let proc = tempfile::tempdir().unwrap();
        for (id, name, parent) in [(1, "server", 0), (8, "idle", 0), (12, "worker", 1), (20, "agent", 0)] {
            let directory = proc.path().join(id.to_string());
            fs::create_dir(&directory).unwrap();
            fs::write(directory.join("status"), status(name, parent, "0000000000002000")).unwrap();
        }
        fs::create_dir(proc.path().join("sys")).unwrap();
        fs::write(proc.path().join("1/cmdline"), first).unwrap();
        fs::write(proc.path().join("1/mountinfo"), mounts).unwrap();
        proc
    }

    const MOUNTS: &str = "22 28 0:21 / / ro,relatime master:1 - overlay overlay rw,lowerdir=/a\n\
        23 22 0:22 / /run/secrets/kubernetes.io/serviceaccount ro,relatime - tmpfs tmpfs rw\n";

    #[test]
    fn only_the_processes_of_the_other_container_are_read() {
        let found = read(proc("server\0--port=1\0", MOUNTS).path()).unwrap();
        let names: Vec<(u32, &str)> =
            found.processes.iter().map(|process| (process.id, process.name.as_str())).collect();
        assert_eq!(names, [(1, "server"), (12, "worker")]);
        let first = &found.processes[0];
        assert_eq!((&first.users[..], &first.groups[..]), (&[999, 999, 0, 999][..], &[998; 4][..]));
        assert_eq!(first.capabilities, 1 << 13);
        assert!(first.no_new_privileges && first.filters_system_calls && found.has_read_only_root);
        assert_eq!(found.token.as_deref(), Some("/run/secrets/kubernetes.io/serviceaccount"));
    }

    #[test]
    fn unshared_pid_namespace_is_an_error() {
        let error = read(proc("/gauntlet\0agent\0idle\0--seconds=9\0", MOUNTS).path()).unwrap_err();
        assert!(error.to_string().contains("does not show the processes"), "{error}");
    }

    #[test]
    fn status_with_a_missing_field_is_rejected() {
        let complete = status("server", 0, "0");
        assert!(process(1, &complete).is_some());
        for field in ["Uid", "CapBnd", "NoNewPrivs", "Seccomp"] {
            assert_eq!(process(1, &complete.replace(&format!("{field}:"), "Other:")), None, "{field}");
        }
    }

    #[test]
    fn last_mount_on_root_wins() {
        for (mounts, expected) in [
            ("1 0 0:1 / / rw - overlay overlay rw", Some(false)),
            ("1 0 0:1 / / rw - overlay overlay ro", Some(true)),
            ("1 0 0:1 / / ro - overlay overlay rw\n2 1 0:2 / / rw - tmpfs tmpfs rw", Some(false)),
            ("1 0 0:1 / /data ro - overlay overlay rw", None),
        ] {
            assert_eq!(has_read_only_root(mounts), expected, "{mounts}");
        }
    }
}
