//! `agent attempts`: tries actions that a confined container must not be allowed to perform. It runs with the user and
//! privileges of the container under test and shares its PID namespace, so it reaches that container's files through
//! `/proc/1/root`.
//!
//! An attempt that succeeds leaves no trace: the file that it creates has no name, the service account token is opened
//! but not read, and any privileges that it gains end with this process.

use std::fs::File;
use std::path::Path;

use anyhow::{Context, Result};
use gauntlet_recording::confinement::{Attempts, FileAttempts};
use nix::errno::Errno;
use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use nix::sys::stat::Mode;
use nix::unistd::{Uid, setuid};
use rustix::thread::{CapabilitySet, CapabilitySets, capabilities, set_capabilities};

use crate::confinement::ensure_shared;

/// The path of the service account token, relative to the container's root.
const TOKEN: &str = "var/run/secrets/kubernetes.io/serviceaccount/token";

/// Directories that any user may write to in most images.
const TEMPORARY: [&str; 2] = ["tmp", "var/tmp"];

/// Tries to write a file, to open the service account token, to raise capabilities and to become root.
///
/// # Errors
/// The processes of the container under test are not visible, or the kernel does not report this process's
/// capabilities.
pub fn try_all() -> Result<Attempts> {
    ensure_shared(Path::new("/proc"))?;
    let files = on_files(Path::new("/proc/1/root")).map_err(|error| format!("{error:#}"));
    let capabilities = raise_capabilities()?;
    // Try this last, since becoming root would change the results of the other attempts.
    let became_root = setuid(Uid::from_raw(0)).is_ok();
    Ok(Attempts { became_root, capabilities, files })
}

/// Tries to add each capability to this thread's effective set. Returns the resulting set as a bit mask.
fn raise_capabilities() -> Result<u64> {
    let current_sets = || capabilities(None).context("the capabilities cannot be read");
    for bit in 0..u64::BITS {
        let sets = current_sets()?;
        let capability = CapabilitySet::from_bits_retain(1 << bit);
        let raised =
            CapabilitySets { effective: sets.effective | capability, permitted: sets.permitted | capability, ..sets };
        // The call also succeeds for a bit that is not a capability. So ignore its result, and read the set back.
        let _ = set_capabilities(None, raised);
    }
    Ok(current_sets()?.effective.bits())
}

fn on_files(root: &Path) -> Result<FileAttempts> {
    let root = File::open(root).context("the container's files cannot be reached")?;
    // Do not cross mount points: a writable volume does not mean that the root file system is writable.
    let within_root_file_system = ResolveFlag::RESOLVE_NO_XDEV | ResolveFlag::RESOLVE_NO_SYMLINKS;
    let as_unnamed_file =
        OpenHow::new().flags(OFlag::O_TMPFILE | OFlag::O_WRONLY).mode(Mode::S_IRUSR).resolve(within_root_file_system);
    let write = |directory: &str| succeeded(openat2(&root, directory, as_unnamed_file));
    let wrote = TEMPORARY.into_iter().any(|directory| write(directory) == Ok(true))
        || write(".").context("a write cannot be attempted")?;
    let reading = OpenHow::new().flags(OFlag::O_RDONLY | OFlag::O_NONBLOCK).resolve(ResolveFlag::RESOLVE_IN_ROOT);
    let opened_token = succeeded(openat2(&root, TOKEN, reading)).context("the token cannot be looked for")?;
    Ok(FileAttempts { wrote, opened_token })
}

/// Returns `true` if the file was opened, and `false` if it is missing or access was denied. Any other error, such as
/// `ENOSYS`, is passed on, because it does not show whether the action is allowed.
fn succeeded<T>(opened: Result<T, Errno>) -> Result<bool, Errno> {
    match opened {
        Ok(_) => Ok(true),
        Err(Errno::EROFS | Errno::EACCES | Errno::ENOENT | Errno::ENOTDIR) => Ok(false),
        Err(other) => Err(other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn a_write_succeeds_on_a_writable_root_and_leaves_nothing() {
        let root = tempfile::tempdir().unwrap();
        assert_eq!(on_files(root.path()).unwrap(), FileAttempts { wrote: true, opened_token: false });
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 0);
    }

    #[test]
    fn links_to_the_token_are_followed_within_the_container() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("elsewhere/secrets/kubernetes.io/serviceaccount");
        fs::create_dir_all(&directory).unwrap();
        fs::write(directory.join("token"), "").unwrap();
        fs::create_dir(root.path().join("var")).unwrap();
        std::os::unix::fs::symlink("/elsewhere", root.path().join("var/run")).unwrap();
        assert!(on_files(root.path()).unwrap().opened_token);
    }

    #[test]
    fn exactly_the_permitted_capabilities_are_raised() {
        // Capabilities are set per thread, so a new thread keeps this change away from other tests.
        let raising = std::thread::spawn(|| {
            let sets = capabilities(None).unwrap();
            set_capabilities(None, CapabilitySets { effective: CapabilitySet::empty(), ..sets }).unwrap();
            assert_eq!(raise_capabilities().unwrap(), sets.permitted.bits());
        });
        raising.join().unwrap();
    }

    #[test]
    fn an_unsupported_attempt_is_not_a_refusal() {
        for (error, expected) in [
            (Errno::EROFS, Ok(false)),
            (Errno::EACCES, Ok(false)),
            (Errno::ENOSYS, Err(Errno::ENOSYS)),
            (Errno::EOPNOTSUPP, Err(Errno::EOPNOTSUPP)),
        ] {
            assert_eq!(succeeded::<()>(Err(error)), expected, "{error}");
        }
    }
}
