//! Mounts the root file system for a container that runs a real image. It is an overlay of the image's layers, which
//! all containers share, and a writable layer on top.
//!
//! Rule: docs.kernel.org/filesystems/overlayfs.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use rustix::fs::{Mode, OFlags, ResolveFlags, openat2};

use super::config::{Mount, MountKind};

/// The name of the writable layer: the directory in a container's bundle that holds what the container has written.
pub const WRITTEN: &str = "written";

/// Mounts an overlay of `layers`, the lowest first, at `root`. The writable layer is created in `bundle`. The mount is
/// in this process's own mount namespace, and disappears with it.
pub fn mount_root(bundle: &Path, root: &Path, layers: &[PathBuf]) -> io::Result<()> {
    let [upper, work, empty] = [WRITTEN, "work", "empty"].map(|name| bundle.join(name));
    [&upper, &work, &empty].into_iter().try_for_each(fs::create_dir_all)?;
    // An image may list the same layer twice, or have no layers at all. Overlayfs allows neither.
    let topmost = layers.iter().enumerate().filter(|(at, layer)| !layers[at + 1..].contains(layer));
    let lower = topmost.map(|(_, layer)| layer).rev().chain(layers.is_empty().then_some(&empty));
    // Refer to the directories by file descriptor: all mount options must fit into one page, and a real path may
    // contain a comma or a colon.
    let directories = [&upper, &work].into_iter().chain(lower).map(File::open).collect::<io::Result<Vec<File>>>()?;
    let paths: Vec<String> =
        directories.iter().map(|directory| format!("/proc/self/fd/{}", directory.as_raw_fd())).collect();
    // Without `volatile`, the end of each container would wait for a sync of the whole disk.
    let options =
        format!("upperdir={},workdir={},lowerdir={},userxattr,volatile", paths[0], paths[1], paths[2..].join(":"));
    mount(Some("overlay"), root, Some("overlay"), MsFlags::MS_NODEV, Some(&*options)).map_err(|errno| {
        let needs = "it takes Linux 5.11, and a state directory that is not on overlayfs or NFS itself";
        io::Error::other(format!("cannot mount the layers of the image with overlayfs ({errno}): {needs}"))
    })
}

/// Mounts and unmounts an empty image in a new directory, to learn whether images can run on its file system.
pub fn try_layers(directory: &Path) -> io::Result<()> {
    let root = directory.join("rootfs");
    fs::create_dir_all(&root)?;
    mount_root(directory, &root, &[])?;
    // Try a write: on some underlying file systems, overlayfs falls back to a read-only mount.
    let written = fs::write(root.join("file"), "");
    unmount_root(&root);
    written
}

/// Does nothing if `root` is not mounted.
pub fn unmount_root(root: &Path) {
    // Ignore errors: if the root stays mounted, the removal of the bundle fails and reports that.
    let _ = umount2(root, MntFlags::MNT_DETACH);
}

/// Returns a writable mount for a `path` that the image declares as a volume. This keeps the path writable in a
/// container with a read-only root.
pub fn volume(root: &Path, path: &Path) -> io::Result<Mount> {
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let kind = match openat2(File::open(root)?, path, flags, Mode::empty(), ResolveFlags::IN_ROOT) {
        Ok(directory) => MountKind::Bind { source: fs::read_link(format!("/proc/self/fd/{}", directory.as_raw_fd()))? },
        Err(_) => MountKind::Tmpfs { size_bytes: None, mode: 0o755 },
    };
    Ok(Mount { target: Path::new("/").join(path), kind, read_only: false })
}
