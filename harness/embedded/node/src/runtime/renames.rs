//! Finds the file that a process is about to rename over an existing file.
//!
//! File systems write such a file to the disk before it takes the other one's place, so that either the old or the new
//! content survives a power loss. ext4 does this by default (`auto_da_alloc`). Programs that replace files without a
//! sync rely on that.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use nix::libc::{AT_FDCWD, PATH_MAX};

/// Attempts to resolve a path; concurrent renames make the kernel fail the lookup with `EAGAIN`.
const ATTEMPTS: u32 = 100;

/// A path argument of another process's system call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Name {
    /// The descriptor of the directory from which a relative path is resolved.
    directory: u32,
    /// The address of the path string in the memory of the process.
    text: u64,
}

impl Name {
    /// A path relative to the process's working directory.
    #[cfg(target_arch = "x86_64")]
    pub fn plain(text: u64) -> Self {
        Self { directory: AT_FDCWD.cast_unsigned(), text }
    }

    /// A path relative to the descriptor `directory`, as in `renameat`. Both values are raw arguments of the system
    /// call. The kernel uses only the low 32 bits of `directory`.
    pub fn at(directory: u64, text: u64) -> Self {
        Self { directory: directory as u32, text }
    }
}

/// Opens the regular file at `from`, if renaming it would replace something at `to`.
///
/// # Errors
/// The memory or the files of the process cannot be read, or it has exited.
pub fn replacing(process: u32, [from, to]: [Name; 2]) -> io::Result<Option<File>> {
    let find = |name| Ok::<_, io::Error>(located(process, name)?.and_then(|(root, path)| find_in(&root, &path)));
    let replaced = find(to)?;
    let found = find(from)?;
    let Some(found) = replaced.and(found) else { return Ok(None) };
    let place = format!("/proc/self/fd/{}", found.as_raw_fd());
    // Opening anything else may block or have side effects.
    if fs::metadata(&place)?.is_file() { File::open(place).map(Some) } else { Ok(None) }
}

/// Returns the root directory of the process, and the path that `name` refers to within that root. Open the path with
/// [`find_in`], which keeps symlinks from leading to the host's files.
///
/// # Errors
/// As [`replacing`].
pub fn located(process: u32, name: Name) -> io::Result<Option<(File, PathBuf)>> {
    let memory = File::open(format!("/proc/{process}/mem"))?;
    let root = File::open(format!("/proc/{process}/root"))?;
    let Some(path) = path_in(&memory, name.text) else { return Ok(None) };
    let begins_at = match name.directory.cast_signed() {
        // For an absolute path the kernel ignores the descriptor, which may be invalid.
        _ if path.is_absolute() => return Ok(Some((root, path))),
        AT_FDCWD => format!("/proc/{process}/cwd"),
        descriptor => format!("/proc/{process}/fd/{descriptor}"),
    };
    Ok(Some((root, fs::read_link(begins_at)?.join(path))))
}

/// Reads the NUL-terminated path at the address `at`. Returns `None` if there is no valid path, in which case the
/// kernel rejects the system call too.
fn path_in(memory: &File, at: u64) -> Option<PathBuf> {
    let mut bytes = vec![0; usize::try_from(PATH_MAX).ok()?];
    let count = memory.read_at(&mut bytes, at).ok()?;
    let text = bytes[..count].split(|byte| *byte == 0).next().filter(|text| text.len() < count)?;
    (!text.is_empty()).then(|| PathBuf::from(OsStr::from_bytes(text)))
}

/// Opens a path below `root` with `O_PATH`; a trailing symlink is not followed.
pub fn find_in(root: &File, path: &Path) -> Option<OwnedFd> {
    let resolve = ResolveFlag::RESOLVE_IN_ROOT | ResolveFlag::RESOLVE_NO_MAGICLINKS;
    let flags = OFlag::O_PATH | OFlag::O_NOFOLLOW | OFlag::O_CLOEXEC;
    let look = || openat2(root, path, OpenHow::new().flags(flags).resolve(resolve));
    (0..ATTEMPTS).map(|_| look()).find(|found| !matches!(found, Err(Errno::EAGAIN | Errno::EINTR)))?.ok()
}

#[cfg(test)]
mod tests {
    use std::ffi::CString;
    use std::os::unix::fs::symlink;

    use super::*;

    /// A directory with the files `new` and `inner/old`, and a link to the former.
    fn files() -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("inner")).unwrap();
        fs::write(dir.path().join("new"), "new").unwrap();
        fs::write(dir.path().join("inner/old"), "old").unwrap();
        symlink("new", dir.path().join("link")).unwrap();
        dir
    }

    /// The content of the file that is found if this process renames one path to the other.
    fn found(directory: i32, paths: [PathBuf; 2]) -> Option<String> {
        let texts = paths.map(|path| CString::new(path.as_os_str().as_bytes()).unwrap());
        let names = texts.each_ref().map(|text| Name::at(u64::from(directory.cast_unsigned()), text.as_ptr() as u64));
        replacing(std::process::id(), names).unwrap().map(|file| io::read_to_string(file).unwrap())
    }

    #[test]
    fn only_regular_files_that_replace_something_are_found() {
        let dir = files();
        for (names, expected) in [
            (["new", "inner/old"], Some("new")),
            (["new", "link"], Some("new")),
            (["new", "none"], None),
            (["link", "inner/old"], None),
            (["none", "inner/old"], None),
        ] {
            assert_eq!(found(AT_FDCWD, names.map(|name| dir.path().join(name))).as_deref(), expected, "{names:?}");
        }
    }

    #[test]
    fn an_absolute_path_needs_no_directory() {
        let dir = files();
        assert_eq!(found(-1, ["new", "inner/old"].map(|name| dir.path().join(name))).unwrap(), "new");
    }

    #[test]
    fn a_relative_path_begins_at_its_directory() {
        let dir = files();
        let inner = File::open(dir.path().join("inner")).unwrap();
        assert_eq!(found(inner.as_raw_fd(), ["../new", "old"].map(PathBuf::from)).unwrap(), "new");
    }
}
