//! Runs clusters for users other than root. All processes of such a cluster run in a user namespace.
//!
//! Root in the namespace is the first of the user's subordinate ids (`/etc/subuid`). It owns neither the system's files
//! nor the user's, so a process that escapes from a container can access neither. `unshare` of util-linux creates the
//! namespace, with the help of `newuidmap`.
//!
//! The user and the cluster share the state directory. The directory belongs to the user, its subdirectory `clusters`
//! belongs to the cluster's root, and other users cannot enter it. This program is copied there, since its original
//! path may be readable only by the user.

use std::fs::{self, Permissions};
use std::io::{BufRead, BufReader};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use embedded_node::programs::find_program;
use parking_lot::Mutex;

use crate::config::Config;
use crate::error::{Doing, Error, Result};
use crate::inheritance::clear_environment;
use crate::protocol::{CLEAN, Report, SUBCOMMAND};

/// The sysctl that says whether only programs with an AppArmor profile may use user namespaces, as on Ubuntu since
/// 24.04.
const APPARMOR_RESTRICTS: &str = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";

/// Whether this process's clusters need a user namespace. An ordinary user can create the other kinds of namespaces
/// only inside a user namespace.
pub(crate) fn is_needed() -> bool {
    !nix::unistd::geteuid().is_root()
}

/// Whether this user may have user namespaces with subordinate ids.
pub(crate) fn check() -> Result<()> {
    if find_program("newuidmap").is_none() {
        return Err(Error::MissingProgram { program: "newuidmap".into(), package: "uidmap".into() });
    }
    run_checked(&mut within(Path::new("true"))).map_err(|stderr| {
        let without_subordinate_ids = run_checked(unshare().args(["--", "true"]));
        let has_apparmor = fs::read_to_string(APPARMOR_RESTRICTS).is_ok_and(|text| text.trim() == "1");
        namespace_error(stderr, without_subordinate_ids, has_apparmor)
    })
}

/// Explains why this user cannot run a cluster. `stderr` is from the failed attempt to create a user namespace with
/// subordinate ids, and `without_subordinate_ids` is the result of a second attempt without them.
fn namespace_error(stderr: String, without_subordinate_ids: Result<(), String>, has_apparmor: bool) -> Error {
    let forbidden = |reason| Error::UserNamespaceForbidden { reason, is_root: false, has_apparmor };
    match without_subordinate_ids {
        Err(reason) => forbidden(reason),
        // AppArmor lets any user create a namespace, but denies its capabilities.
        Ok(()) if stderr.contains("not permitted") || stderr.contains("Permission denied") => forbidden(stderr),
        Ok(()) => Error::NoUserNamespace { reason: stderr },
    }
}

/// Reads a file from inside a user namespace; `None` if none can be created.
pub(crate) fn read(file: &str) -> Option<String> {
    let output = within(Path::new("cat")).arg(file).stdin(Stdio::null()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Returns the command that starts the cluster's supervisor in a user namespace. Also changes `config` to use a copy of
/// this program that can be read from inside that namespace.
pub(crate) fn supervisor(config: &mut Config) -> Result<Command> {
    check()?;
    let program = prepare(&config.state_dir)?;
    config.use_program(&own_program()?, &program);
    config.rootless = true;
    Ok(within(&program))
}

/// Runs [`crate::clean::clean`] as the cluster's root user, who owns the files that a dead cluster left.
pub(crate) fn clean(state_dir: &Path, id: &str) -> Result<()> {
    let program = prepare(state_dir)?;
    let mut cleaner = within(&program);
    cleaner.args([SUBCOMMAND, CLEAN, id]).arg(state_dir).stdin(Stdio::null()).stderr(Stdio::null());
    let output = cleaner.output().doing(|| format!("clean cluster {id}"))?;
    let reports = BufReader::new(&*output.stdout).lines().map_while(std::io::Result::ok);
    match reports.filter_map(|line| serde_json::from_str(&line).ok()).last() {
        Some(Report::Ended) => Ok(()),
        Some(Report::Failed(error)) => Err(error),
        _ => Err(Error::failed(format!("clean cluster {id}"), format!("the cleaner exited with {}", output.status))),
    }
}

/// A command that runs a program as root of a new user namespace. `unshare` execs the program, so the PID stays the
/// same.
pub(crate) fn within(program: &Path) -> Command {
    let mut command = unshare();
    command.args(["--map-auto", "--setuid", "0", "--setgid", "0", "--"]).arg(program);
    command
}

/// The `unshare` command, which creates a user namespace. It runs without the user's locale, because its error messages
/// are parsed.
fn unshare() -> Command {
    let mut command = Command::new("unshare");
    clear_environment(&mut command).arg("--user");
    command
}

/// Prepares the state directory for use by both the user and the cluster's root. Returns this program's copy in it.
pub(crate) fn prepare(state_dir: &Path) -> Result<PathBuf> {
    let unusable = |reason: String| Error::StateDir { path: state_dir.to_owned(), reason };
    let io = |error: std::io::Error| unusable(error.to_string());
    fs::create_dir_all(state_dir).map_err(io)?;
    // Check the owner: the default directory has a predictable name in a world-writable directory, so another user
    // could have created it.
    let found = fs::symlink_metadata(state_dir).map_err(io)?;
    if !found.is_dir() || found.uid() != nix::unistd::geteuid().as_raw() {
        return Err(unusable("it is not a directory owned by this user".into()));
    }
    with_both_roots("mkdir -p -m 755 clusters && chown 1:1 clusters && chgrp 1 . && chmod 710 .", state_dir)
        .map_err(unusable)?;
    let program = fs::canonicalize(state_dir).map_err(io)?.join("program");
    copy(&own_program()?, &program).map_err(io)?;
    let mut reach = within(Path::new("test"));
    run_checked(reach.arg("-x").arg(&program))
        .map_err(|_| unusable("a parent directory is not accessible to other users, including the cluster's".into()))?;
    Ok(program)
}

/// Creates a directory that only the clusters' root may enter.
pub(crate) fn give(directory: &Path) -> Result<()> {
    let parent = directory.parent().unwrap_or(directory);
    let name = directory.file_name().unwrap_or_default().display();
    let given = with_both_roots(&format!("mkdir -p -m 700 {name} && chown 1:1 {name}"), parent);
    given.map_err(|reason| Error::StateDir { path: directory.to_owned(), reason })
}

/// Runs a script in a user namespace in which the user has id 0 and the clusters' root has id 1. The script can
/// therefore change the owner of files from one to the other.
fn with_both_roots(script: &str, directory: &Path) -> Result<(), String> {
    run_checked(unshare().args(["--map-root-user", "--map-auto", "--", "sh", "-c", script]).current_dir(directory))
}

fn own_program() -> Result<PathBuf> {
    std::env::current_exe().doing(|| "find this program")
}

/// Copies a program, unless the copy has the same size and is not older. Running processes keep the previous copy.
fn copy(program: &Path, to: &Path) -> std::io::Result<()> {
    // The clusters of one run start concurrently, and would write to the same temporary file.
    static COPY_LOCK: Mutex<()> = Mutex::new(());
    let _guard = COPY_LOCK.lock();
    let original = fs::metadata(program)?;
    let is_copy = |copy: fs::Metadata| copy.len() == original.len() && copy.mtime() >= original.mtime();
    if fs::metadata(to).is_ok_and(is_copy) {
        return Ok(());
    }
    let partial = to.with_extension(std::process::id().to_string());
    fs::copy(program, &partial)?;
    fs::set_permissions(&partial, Permissions::from_mode(0o755))?;
    fs::rename(&partial, to)
}

/// Runs a command to completion; the error is its stderr.
fn run_checked(command: &mut Command) -> Result<(), String> {
    let stderr_of = |output: Output| String::from_utf8_lossy(&output.stderr).trim().to_owned();
    match command.stdin(Stdio::null()).output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(stderr_of(output)),
        Err(error) => Err(format!("unshare: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subordinate_ids_are_advised_only_where_they_help() {
        let ids = "unshare: no line matching user \"me\" in /etc/subuid: Success";
        let denied = "unshare failed: Operation not permitted";
        let full = "unshare failed: No space left on device";
        let mapped = "newuidmap: write to uid_map failed: Operation not permitted";
        for (stderr, without_subordinate_ids, has_apparmor, advice) in [
            (ids, Ok(()), false, "usermod --add-subuids"),
            (ids, Ok(()), true, "usermod --add-subuids"),
            ("unshare: unrecognized option '--map-auto'", Ok(()), false, "util-linux 2.38"),
            (ids, Err(denied), false, "run it as root"),
            (denied, Err(denied), false, "run it as root"),
            (mapped, Ok(()), true, "AppArmor profile"),
            (full, Err(full), false, "sysctl user.max_user_namespaces"),
        ] {
            let remedy =
                namespace_error(stderr.to_owned(), without_subordinate_ids.map_err(str::to_owned), has_apparmor)
                    .remedy()
                    .unwrap();
            assert!(remedy.contains(advice), "{stderr}: {remedy}");
            assert_eq!(remedy.contains("usermod"), advice.contains("usermod"), "{stderr}: {remedy}");
        }
    }

    #[test]
    fn a_program_is_copied_again_once_it_has_changed() {
        let directory = tempfile::tempdir().unwrap();
        let program = directory.path().join("gauntlet");
        let to = directory.path().join("program");
        fs::write(&program, "one").unwrap();
        copy(&program, &to).unwrap();
        assert_eq!(fs::metadata(&to).unwrap().mode() & 0o777, 0o755);
        let first = fs::metadata(&to).unwrap().ino();
        copy(&program, &to).unwrap();
        assert_eq!(fs::metadata(&to).unwrap().ino(), first);
        fs::write(&program, "three").unwrap();
        copy(&program, &to).unwrap();
        assert_eq!(fs::read_to_string(&to).unwrap(), "three");
    }
}
