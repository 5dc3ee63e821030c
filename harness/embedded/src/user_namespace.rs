//! The user namespace of a cluster that root starts: root in a pod, or a process that escapes from one, is unprivileged
//! on the host.
//!
//! The supervisor first does everything that needs the machine's root, and then enters the namespace. By then, it has
//! made the namespace's root the owner of the cluster's directory and cgroups. [`crate::rootless`] creates the user
//! namespaces for clusters of ordinary users.

use std::fs::{self, File};
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};
use nix::sys::stat::{Mode, SFlag, mknod};
use nix::unistd::{Gid, Uid, geteuid, setgroups, setresgid, setresuid};

use crate::cgroups;
use crate::config::{Config, Paths, clusters_in};
use crate::error::{Doing, Error, Result};

/// The host id of a cluster's root. Pod ids are mapped from there on: the upper half of all ids, which systemd's list
/// of ranges (<https://systemd.io/UIDS-GIDS>) leaves unassigned.
pub(crate) const FIRST: u32 = 1 << 31;
const ID_COUNT: u32 = u32::MAX - FIRST;

/// The program's name in the state directory, where the cluster can reach it.
const PROGRAM: &str = "program";

/// Whether this module should create a user namespace for a cluster. That is the case if the host's root starts the
/// cluster, and host access is not allowed.
///
/// Root in a container's user namespace is already unprivileged, and has no other ids to map.
pub(crate) fn is_wanted(host_access: bool) -> bool {
    let map = fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
    geteuid().is_root() && !host_access && has_all_ids(&map)
}

/// Checks that root may create namespaces and mounts here. In an unprivileged container, it may not.
#[allow(unsafe_code)]
pub(crate) fn check(host_access: bool) -> Result<()> {
    let user = if is_wanted(host_access) { CloneFlags::CLONE_NEWUSER } else { CloneFlags::empty() };
    let isolate = move || {
        let none = None::<&str>;
        unshare(CloneFlags::CLONE_NEWNS)?;
        mount(none, "/", none, MsFlags::MS_SLAVE | MsFlags::MS_REC, none)?;
        Ok(unshare(user)?)
    };
    let mut trial = Command::new("/bin/sh");
    // SAFETY: between fork and exec the closure makes three system calls, and neither allocates nor locks.
    unsafe { trial.pre_exec(isolate) };
    trial.args(["-c", ":"]).output().map(drop).map_err(|error| forbidden_error(error.to_string()))
}

fn forbidden_error(reason: String) -> Error {
    Error::UserNamespaceForbidden { reason, is_root: true, has_apparmor: false }
}

fn has_all_ids(uid_map: &str) -> bool {
    uid_map.split_whitespace().eq(["0", "0", "4294967295"])
}

/// Moves this process, which must have one thread, into a new user namespace as its root. Returns this program's path
/// in that namespace, and updates `config` to use that path.
pub(crate) fn enter(config: &mut Config, paths: &Paths) -> Result<PathBuf> {
    give_directories(config, paths)?;
    cgroups::delegate(paths, FIRST)?;
    let current_exe_path = std::env::current_exe().doing(|| "find this program")?;
    let program = mount_files(&current_exe_path, &config.state_dir)?;
    // Ignore errors: only delay faults need the device, and they report if it is unusable.
    let _ = give_tun_device(paths.directory());
    become_cluster_root()?;
    config.use_program(&current_exe_path, &program);
    Ok(program)
}

/// Enters a new user namespace with the ids that all clusters of root have.
pub(crate) fn become_cluster_root() -> Result<()> {
    let map = format!("0 {FIRST} {ID_COUNT}\n");
    become_root(&[map.clone(), map])
}

/// Makes the cluster's root the owner of the cluster's directory and of its parent, since the cluster removes its
/// directory itself. The state directory only needs to be searchable.
fn give_directories(config: &Config, paths: &Paths) -> Result<()> {
    let what = || format!("let the cluster into {}", config.state_dir.display());
    let mut permissions = fs::metadata(&config.state_dir).doing(what)?.permissions();
    if permissions.mode() & 0o001 == 0 {
        permissions.set_mode(permissions.mode() | 0o010);
        chown(&config.state_dir, None, Some(FIRST)).doing(what)?;
        fs::set_permissions(&config.state_dir, permissions).doing(what)?;
    }
    for directory in [&clusters_in(&config.state_dir), paths.directory()] {
        chown(directory, Some(FIRST), Some(FIRST)).doing(|| format!("give {} to the cluster", directory.display()))?;
    }
    Ok(())
}

/// Makes the state directory and this program reachable for the cluster, even if they are below a directory that only
/// root can enter. The program is bind-mounted into the state directory, and its new path is returned. Only this
/// process and its children see the mounts.
fn mount_files(current_exe_path: &Path, state_dir: &Path) -> Result<PathBuf> {
    let what = || "mount the cluster's files";
    let none = None::<&str>;
    let state_dir = fs::canonicalize(state_dir).doing(what)?;
    let program = state_dir.join(PROGRAM);
    File::options().create(true).append(true).open(&program).doing(what)?;
    unshare(CloneFlags::CLONE_NEWNS).doing(what)?;
    mount(none, "/", none, MsFlags::MS_SLAVE | MsFlags::MS_REC, none).doing(what)?;
    mount(Some(current_exe_path), &program, none, MsFlags::MS_BIND, none).doing(what)?;
    let above = state_dir.ancestors().skip(1);
    // If the cluster may not enter a parent directory, cover that parent with a tmpfs, and mount the state directory at
    // its usual path inside.
    if let Some(closed) = above.filter(|directory| is_closed_to_others(directory)).last() {
        let real_state_dir = File::open(&state_dir).doing(what)?;
        mount(Some("tmpfs"), closed, Some("tmpfs"), MsFlags::empty(), Some("mode=755")).doing(what)?;
        fs::create_dir_all(&state_dir).doing(what)?;
        let real_state_dir = format!("/proc/self/fd/{}", real_state_dir.as_raw_fd());
        mount(Some(&*real_state_dir), &state_dir, none, MsFlags::MS_BIND | MsFlags::MS_REC, none).doing(what)?;
    }
    Ok(program)
}

/// Gives the cluster access to `/dev/net/tun`, which faults that delay packets need. Most machines let all users open
/// that device. Where only root may, a device file that the cluster owns is mounted over it, in the cluster's mount
/// namespace only.
fn give_tun_device(directory: &Path) -> std::io::Result<()> {
    const DEVICE: &str = "/dev/net/tun";
    let found = fs::metadata(DEVICE)?;
    let private_device = directory.join("tun");
    let none = None::<&str>;
    if found.permissions().mode() & 0o006 != 0o006 {
        mknod(&private_device, SFlag::S_IFCHR, Mode::S_IRUSR | Mode::S_IWUSR, found.rdev())?;
        chown(&private_device, Some(FIRST), Some(FIRST))?;
        mount(Some(&private_device), DEVICE, none, MsFlags::MS_BIND, none)?;
    }
    Ok(())
}

fn is_closed_to_others(directory: &Path) -> bool {
    fs::metadata(directory).is_ok_and(|found| found.permissions().mode() & 0o001 == 0)
}

/// Enters a new user namespace, as its root. It has the users and groups of these maps, see user_namespaces(7).
/// This process must have one thread.
pub(crate) fn become_root([users, groups]: &[String; 2]) -> Result<()> {
    let what = || "create a user namespace";
    // Only a process outside of the namespace may write which ids it has.
    let id = std::process::id();
    // The kernel requires a map to arrive in a single write, which `cat` ensures.
    let script =
        format!("read go && cat >/proc/{id}/uid_map <<U && cat >/proc/{id}/gid_map <<G\n{users}U\n{groups}G\n");
    let mut writer = Command::new("sh");
    writer.args(["-c", &script]).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut writer = writer.spawn().doing(what)?;
    unshare(CloneFlags::CLONE_NEWUSER).map_err(|errno| forbidden_error(errno.to_string()))?;
    if let Some(mut input) = writer.stdin.take() {
        input.write_all(b"go\n").doing(what)?;
    }
    let output = writer.wait_with_output().doing(what)?;
    if !output.status.success() {
        return Err(forbidden_error(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    let user = Uid::from_raw(0);
    let group = Gid::from_raw(0);
    setgroups(&[]).and_then(|()| setresgid(group, group, group)).and_then(|()| setresuid(user, user, user)).doing(what)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_machines_root_has_ids_to_give() {
        assert!(has_all_ids("         0          0 4294967295\n"));
        assert!(!has_all_ids("         0     100000      65536\n"));
        assert!(!has_all_ids(""));
    }
}
