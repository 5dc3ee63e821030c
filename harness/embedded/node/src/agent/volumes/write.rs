//! Writes the files of a volume atomically: a reader sees all old files or all new ones.
//!
//! Files live in a directory of their own; `..data` is a link to it, and every file in the volume is a link through
//! `..data`. Replacing that one link replaces all files at once (k8s.io/kubernetes/pkg/volume/util/atomic_writer.go).
//!
//! Containers mount the volume read-only, but a privileged container can remount it and plant symlinks. So files are
//! written to a staging directory that no pod sees, and then moved into the volume. No symlink in the volume is ever
//! followed.

use std::fs;
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use super::ownership;
use super::payload::Payload;

const DATA: &str = "..data";
const NEW_DATA: &str = "..data_tmp";

/// Replaces the files of the volume at `root` with `payload`. `generation` is 1 for the first write, and increases by
/// one with each update. `staging` is an unused path on the same file system.
pub fn write(root: &Path, staging: &Path, payload: &Payload, generation: u64, group: Option<u32>) -> io::Result<()> {
    remove(staging)?;
    fs::create_dir_all(staging)?;
    for (path, file) in payload {
        let target = staging.join(path);
        if let Some(parent) = target.parent() {
            fs::create_dir_all(parent)?;
        }
        fs::write(&target, &file.contents)?;
        fs::set_permissions(&target, fs::Permissions::from_mode(file.mode))?;
    }
    fs::create_dir_all(root)?;
    if let Some(group) = group {
        ownership::set_group_recursively(staging, group, true)?;
        ownership::set_group(root, group, true)?;
    }
    let directory = format!("..{generation}");
    remove(&root.join(&directory))?;
    fs::rename(staging, root.join(&directory))?;
    remove(&root.join(NEW_DATA))?;
    symlink(&directory, root.join(NEW_DATA))?;
    fs::rename(root.join(NEW_DATA), root.join(DATA))?;
    link_names(root, payload)?;
    remove(&root.join(format!("..{}", generation - 1)))
}

/// Creates a symlink through `..data` for each top-level name in the payload, and removes the symlinks of names that
/// are no longer in it.
fn link_names(root: &Path, payload: &Payload) -> io::Result<()> {
    let top = |path: &str| path.split('/').next().unwrap_or(path).to_owned();
    for name in payload.keys().map(|path| top(path)) {
        if fs::symlink_metadata(root.join(&name)).is_err() {
            symlink(Path::new(DATA).join(&name), root.join(&name))?;
        }
    }
    for entry in fs::read_dir(root)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // Remove only symlinks: a directory here is the mount point of another volume.
        let is_link = entry.file_type()?.is_symlink();
        if is_link && !name.starts_with("..") && !payload.keys().any(|path| top(path) == name) {
            remove(&root.join(&name))?;
        }
    }
    Ok(())
}

/// Removes `path` if it exists. Symlinks are not followed.
fn remove(path: &Path) -> io::Result<()> {
    let removed = match fs::symlink_metadata(path) {
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) => Err(error),
    };
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::payload::File;
    use super::*;

    fn payload(files: &[(&str, &str)]) -> Payload {
        let file = |text: &str| File { contents: text.into(), mode: 0o640 };
        files.iter().map(|(path, text)| ((*path).to_owned(), file(text))).collect()
    }

    fn write(directory: &Path, files: &[(&str, &str)], generation: u64) {
        super::write(&directory.join("v"), &directory.join("aside"), &payload(files), generation, None).unwrap();
    }

    #[test]
    fn an_update_replaces_all_files_at_once_and_leaves_no_old_ones() {
        let dir = tempfile::tempdir().unwrap();
        let volume = dir.path().join("v");
        write(dir.path(), &[("a", "1"), ("sub/b", "2")], 1);
        assert_eq!(fs::read_to_string(volume.join("sub/b")).unwrap(), "2");
        assert_eq!(fs::metadata(volume.join("a")).unwrap().permissions().mode() & 0o777, 0o640);
        write(dir.path(), &[("a", "3")], 2);
        assert_eq!(fs::read_to_string(volume.join("a")).unwrap(), "3");
        assert!(!volume.join("sub").exists() && !volume.join("..1").exists());
        assert!(!dir.path().join("aside").exists());
    }

    #[test]
    fn an_empty_volume_is_a_directory() {
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), &[], 1);
        assert!(dir.path().join("v").is_dir());
    }

    #[test]
    fn links_in_the_volume_are_not_followed() {
        let dir = tempfile::tempdir().unwrap();
        let volume = dir.path().join("v");
        let outside = dir.path().join("outside");
        fs::create_dir(&outside).unwrap();
        fs::write(outside.join("a"), "precious").unwrap();
        write(dir.path(), &[("a", "1")], 1);
        for generation in 2..5 {
            // Every path that the next update writes or removes is a symlink out of the volume.
            for name in
                ["..data", "..data_tmp", "a", "stale", &format!("..{generation}"), &format!("..{}", generation - 1)]
            {
                remove(&volume.join(name)).unwrap();
                symlink(&outside, volume.join(name)).unwrap();
            }
            write(dir.path(), &[("a", "2")], generation);
            let left: Vec<_> = fs::read_dir(&outside).unwrap().map(|entry| entry.unwrap().file_name()).collect();
            assert_eq!(left, ["a"]);
            assert_eq!(fs::read_to_string(outside.join("a")).unwrap(), "precious");
        }
    }
}
