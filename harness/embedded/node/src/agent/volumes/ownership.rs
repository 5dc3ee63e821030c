//! `fsGroup`: volumes belong to the pod's group (k8s.io/kubernetes/pkg/volume/volume_linux.go).

use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown};
use std::path::Path;

use crate::agent::ids;

const READ_WRITE: u32 = 0o660;
const READ_ONLY: u32 = 0o440;
const DIRECTORY: u32 = 0o2110;

/// Sets the group of a file or directory to `group`; a directory gets the setgid bit, so new entries inherit it.
///
/// The caller must make sure that no pod can change what `path` resolves to.
pub fn set_group(path: &Path, group: u32, read_only: bool) -> io::Result<()> {
    let metadata = fs::symlink_metadata(path)?;
    if metadata.gid() != group {
        lchown(path, None, Some(group)).map_err(|error| match error.kind() {
            io::ErrorKind::InvalidInput => io::Error::other(ids::missing("group", group)),
            _ => error,
        })?;
    }
    let mut mode = metadata.mode() | if read_only { READ_ONLY } else { READ_WRITE };
    if metadata.is_dir() {
        mode |= DIRECTORY;
    }
    fs::set_permissions(path, fs::Permissions::from_mode(mode & 0o7777))
}

/// Like [`set_group`], but recursive. No pod may have had access to `path` yet: it could plant symlinks there.
pub fn set_group_recursively(path: &Path, group: u32, read_only: bool) -> io::Result<()> {
    set_group(path, group, read_only)?;
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            set_group_recursively(&entry?.path(), group, read_only)?;
        }
    }
    Ok(())
}
