//! Bind-mounts files of volumes at paths that no pod can change.
//!
//! The container runtime takes the source of a mount as a path. If that path leads through a volume, a pod could
//! replace a part of it with a symlink before the runtime follows it. So the kubelet opens the file first, and
//! bind-mounts it at a path that only the kubelet controls. These mounts are in the cluster's own mount namespace.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sys::stat::{SFlag, fstat};

/// The mounts of one pod.
pub struct Binds {
    directory: PathBuf,
}

impl Binds {
    /// `directory` must hold nothing else. It is created when it is needed.
    pub fn new(directory: PathBuf) -> Self {
        Self { directory }
    }

    /// Mounts a file or directory. Replaces a mount of the same name; containers that use the old one keep it.
    pub fn bind(&self, name: &str, source: &OwnedFd) -> io::Result<PathBuf> {
        let target = self.directory.join(name);
        release(&target)?;
        fs::create_dir_all(&self.directory)?;
        let is_directory = SFlag::from_bits_truncate(fstat(source)?.st_mode) & SFlag::S_IFMT == SFlag::S_IFDIR;
        if is_directory {
            fs::create_dir(&target)?
        } else {
            drop(fs::File::create_new(&target)?)
        }
        let source = format!("/proc/self/fd/{}", source.as_raw_fd());
        let none = None::<&str>;
        mount(Some(source.as_str()), &target, none, MsFlags::MS_BIND | MsFlags::MS_REC, none)?;
        Ok(target)
    }

    /// Removes all mounts. Continues after errors and returns them.
    pub fn release_all(&self) -> Vec<io::Error> {
        let entries = fs::read_dir(&self.directory).into_iter().flatten().flatten();
        let errors = entries.filter_map(|entry| release(&entry.path()).err()).collect();
        // Ignore failures to remove the directories. What remains in this pod's directory is already in `errors`, and
        // the parent may hold the directories of other pods.
        let _ = fs::remove_dir(&self.directory);
        let _ = self.directory.parent().map(fs::remove_dir);
        errors
    }
}

/// Unmounts `target`, and removes the empty file or directory that served as the mount point. Never removes
/// recursively: if the mount were still in place, that would delete a volume's data.
fn release(target: &Path) -> io::Result<()> {
    match umount2(target, MntFlags::MNT_DETACH | MntFlags::UMOUNT_NOFOLLOW) {
        // Nothing is mounted there.
        Ok(()) | Err(Errno::EINVAL | Errno::ENOENT) => {}
        Err(errno) => return Err(errno.into()),
    }
    match fs::remove_dir(target).or_else(|_| fs::remove_file(target)) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
