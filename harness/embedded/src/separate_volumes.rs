//! Persistent volumes that are file systems of their own, so that one can be full while the machine's disk is not.
//!
//! They are in memory (`tmpfs`), since a user namespace may mount no other file system that has a size.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sys::statvfs::statvfs;

/// The size of a volume that is not full. Only what is written takes memory.
const SIZE: &str = "size=50%";

/// How often to try to shrink a volume. Shrinking fails if the content has grown since it was measured.
const ATTEMPTS: usize = 1000;

/// Gives a new volume its file system.
pub(crate) fn create(directory: &Path) -> io::Result<()> {
    Ok(mount(Some("tmpfs"), directory, Some("tmpfs"), MsFlags::empty(), Some(format!("{SIZE},mode=777").as_str()))?)
}

/// Removes a volume's file system with all its content.
pub(crate) fn remove(directory: &Path) -> io::Result<()> {
    match umount2(directory, MntFlags::MNT_DETACH) {
        // An earlier attempt has unmounted the file system.
        Ok(()) | Err(Errno::EINVAL) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// The directory of the PersistentVolume with this name.
pub(crate) fn find(root: &Path, volume: &str) -> io::Result<PathBuf> {
    let is_of_volume = |entry: &fs::DirEntry| entry.file_name().to_string_lossy().split('_').next() == Some(volume);
    let found = fs::read_dir(root)?.flatten().find(is_of_volume);
    found.map(|entry| entry.path()).ok_or_else(|| io::Error::other("this cluster has not provisioned it"))
}

/// Makes a volume full by shrinking it to the size of its content. An empty volume keeps one page, since tmpfs treats a
/// size of 0 as unlimited.
pub(crate) fn fill(directory: &Path) -> io::Result<()> {
    let shrink = |_| {
        let usage = statvfs(directory)?;
        resize(directory, &format!("nr_blocks={}", (usage.blocks() - usage.blocks_free()).max(1)))
    };
    Ok((0..ATTEMPTS).map(shrink).find(|shrunk| *shrunk != Err(Errno::EINVAL)).unwrap_or(Err(Errno::EINVAL))?)
}

/// Gives a volume its size back.
pub(crate) fn free(directory: &Path) -> io::Result<()> {
    Ok(resize(directory, SIZE)?)
}

fn resize(directory: &Path, size: &str) -> Result<(), Errno> {
    mount(None::<&str>, directory, None::<&str>, MsFlags::MS_REMOUNT, Some(size))
}

/// The bytes that can still be written to a volume.
pub(crate) fn room(directory: &Path) -> io::Result<u64> {
    let usage = statvfs(directory)?;
    Ok(usage.blocks_available() * usage.fragment_size())
}
