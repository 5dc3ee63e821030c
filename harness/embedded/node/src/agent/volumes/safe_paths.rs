//! Safely resolves paths below directories that pods can write to.
//!
//! A pod may put a symlink anywhere in its volumes, and replace it at any moment. The kernel therefore resolves such a
//! path in one step, in which symlinks cannot lead out of the directory (`openat2`). The resulting file is then used
//! only through its descriptor, never through its path.

use std::io;
use std::os::fd::OwnedFd;
use std::path::{Component, Path, PathBuf};

use nix::errno::Errno;
use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use nix::sys::stat::{Mode, fchmod, mkdirat};

/// The maximum number of attempts to resolve a path. `openat2` fails with `EAGAIN` if it detects a concurrent rename.
const ATTEMPTS: u32 = 100;

/// Where links in a path may lead.
#[derive(Clone, Copy, Debug)]
pub enum Links {
    /// A path that contains a symlink is refused.
    Refused,
    /// Symlinks may lead to anything below the directory. A symlink that leads out of it is refused.
    Beneath,
    /// Symlinks are resolved as if the directory were the root of the file system.
    InRoot,
}

impl Links {
    fn flags(self) -> ResolveFlag {
        match self {
            Self::Refused => ResolveFlag::RESOLVE_BENEATH | ResolveFlag::RESOLVE_NO_SYMLINKS,
            Self::Beneath => ResolveFlag::RESOLVE_BENEATH | ResolveFlag::RESOLVE_NO_MAGICLINKS,
            Self::InRoot => ResolveFlag::RESOLVE_IN_ROOT | ResolveFlag::RESOLVE_NO_MAGICLINKS,
        }
    }
}

/// Opens a directory. Symlinks are followed, so the caller must make sure that no pod can change `path`.
pub fn directory(path: &Path) -> io::Result<OwnedFd> {
    Ok(nix::fcntl::open(path, OFlag::O_PATH | OFlag::O_DIRECTORY | OFlag::O_CLOEXEC, Mode::empty())?)
}

/// Opens `path` below `directory`, to be mounted or inspected.
pub fn find(directory: &OwnedFd, path: &Path, links: Links) -> io::Result<OwnedFd> {
    Ok(open(directory, path, links, OpenHow::new().flags(OFlag::O_PATH | OFlag::O_CLOEXEC))?)
}

/// As [`find`], but creates missing directories with these permissions.
pub fn find_or_make(directory: &OwnedFd, path: &Path, links: Links, mode: Mode) -> io::Result<OwnedFd> {
    let mut found = directory.try_clone()?;
    let mut prefix = PathBuf::new();
    for part in path.components() {
        let name = match part {
            Component::Normal(name) => name,
            Component::ParentDir => return Err(Errno::EXDEV.into()),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => continue,
        };
        prefix.push(name);
        found = match find(directory, &prefix, links) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => make(&found, Path::new(name), mode)?,
            other => other?,
        };
    }
    Ok(found)
}

fn make(parent: &OwnedFd, name: &Path, mode: Mode) -> io::Result<OwnedFd> {
    mkdirat(parent, name, mode)?;
    let flags = OFlag::O_RDONLY | OFlag::O_DIRECTORY | OFlag::O_CLOEXEC;
    let made = open(parent, name, Links::Refused, OpenHow::new().flags(flags))?;
    // The umask may have removed permissions.
    fchmod(&made, mode)?;
    Ok(made)
}

/// Creates an empty file in a directory that must exist.
pub fn make_file(directory: &OwnedFd, path: &Path, links: Links) -> io::Result<OwnedFd> {
    let name = path.file_name().ok_or(io::ErrorKind::IsADirectory)?;
    let parent = find(directory, path.parent().unwrap_or(Path::new("")), links)?;
    let flags = OFlag::O_CREAT | OFlag::O_EXCL | OFlag::O_WRONLY | OFlag::O_CLOEXEC;
    let how = OpenHow::new().flags(flags).mode(Mode::from_bits_truncate(0o644));
    Ok(open(&parent, Path::new(name), Links::Refused, how)?)
}

fn open(directory: &OwnedFd, path: &Path, links: Links, how: OpenHow) -> nix::Result<OwnedFd> {
    let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
    let how = how.resolve(links.flags());
    for _ in 1..ATTEMPTS {
        match openat2(directory, path, how) {
            Err(Errno::EAGAIN | Errno::EINTR) => {}
            opened => return opened,
        }
    }
    openat2(directory, path, how)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};

    const MODE: Mode = Mode::from_bits_truncate(0o775);

    #[test]
    fn links_lead_as_far_as_they_may() {
        let outside = tempfile::tempdir().unwrap();
        let dir = tempfile::tempdir().unwrap();
        let root = directory(dir.path()).unwrap();
        fs::create_dir_all(dir.path().join("etc/real")).unwrap();
        symlink("etc/real", dir.path().join("inside")).unwrap();
        symlink(outside.path(), dir.path().join("outside")).unwrap();
        symlink("/etc", dir.path().join("absolute")).unwrap();
        let works = |path: &str, links| find(&root, Path::new(path), links).is_ok();
        assert_eq!([Links::Refused, Links::Beneath, Links::InRoot].map(|l| works("inside", l)), [false, true, true]);
        assert_eq!([Links::Refused, Links::Beneath, Links::InRoot].map(|l| works("outside", l)), [false; 3]);
        // With `InRoot`, the symlink to `/etc` leads to the directory's own `etc`.
        assert_eq!([Links::Beneath, Links::InRoot].map(|l| works("absolute/real", l)), [false, true]);
    }

    #[test]
    fn nothing_is_made_outside() {
        let outside = tempfile::tempdir().unwrap();
        let dir = tempfile::tempdir().unwrap();
        let root = directory(dir.path()).unwrap();
        symlink(outside.path(), dir.path().join("out")).unwrap();
        for (path, links) in [("out/a/b", Links::Beneath), ("out/a/b", Links::InRoot), ("../a", Links::Beneath)] {
            assert!(find_or_make(&root, Path::new(path), links, MODE).is_err(), "{path} {links:?}");
        }
        assert!(make_file(&root, Path::new("out/a"), Links::InRoot).is_err());
        assert_eq!(fs::read_dir(outside.path()).unwrap().count(), 0);
    }

    #[test]
    fn missing_directories_are_created_with_the_given_mode() {
        let dir = tempfile::tempdir().unwrap();
        let root = directory(dir.path()).unwrap();
        find_or_make(&root, Path::new("a/./b"), Links::Beneath, MODE).unwrap();
        make_file(&root, Path::new("a/b/file"), Links::Beneath).unwrap();
        assert!(dir.path().join("a/b/file").is_file());
        assert_eq!(fs::metadata(dir.path().join("a/b")).unwrap().permissions().mode() & 0o7777, 0o775);
    }
}
