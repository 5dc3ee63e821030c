//! Handles volumes that an image declares (`VOLUME`) below the mount path of a pod's volume, such as `/db/data` below
//! `/db`. As with containerd, the image's volume hides that part of the pod's volume, and is deleted with the
//! container.

use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use super::config::{ContainerConfig, Mount, MountKind};
use super::overlay;

/// The container's mounts, plus one for each `declared` volume that lies below a writable mount. Each added volume
/// starts as a copy of its directory in `root`.
pub fn mounts(config: &ContainerConfig, declared: &[PathBuf], bundle: &Path, root: &Path) -> io::Result<Vec<Mount>> {
    let mut mounts = config.mounts.clone();
    for (number, path) in declared.iter().enumerate() {
        let Some(above) = covered(&mounts, path) else { continue };
        let copy = bundle.join(format!("volume-{number}"));
        if let MountKind::Bind { source } = overlay::volume(root, path)?.kind {
            let copied = Command::new("cp").arg("-aT").arg(source).arg(&copy).output()?;
            if !copied.status.success() {
                let why = String::from_utf8_lossy(&copied.stderr);
                return Err(io::Error::other(format!("cannot copy the image's volume {}: {why}", path.display())));
            }
        } else {
            fs::create_dir_all(&copy)?;
            chown(&copy, Some(config.user.uid), None)?;
        }
        mounts.insert(
            above + 1,
            Mount { target: path.clone(), kind: MountKind::Bind { source: copy }, read_only: false },
        );
    }
    Ok(mounts)
}

/// The index of the writable mount that contains `path`. `None` if there is no such mount, or if the pod mounts a
/// volume at exactly this path.
fn covered(mounts: &[Mount], path: &Path) -> Option<usize> {
    let last = mounts.iter().rposition(|mount| path.starts_with(&mount.target))?;
    (!mounts[last].read_only && mounts.iter().all(|mount| mount.target != path)).then_some(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_declared_volume_hides_only_a_part_of_a_mount_above_it() {
        for (target, expected) in [("/db", Some(0)), ("/db/data/", None), ("/db/data/base", None), ("/d", None)] {
            let mount = Mount { target: target.into(), kind: MountKind::Bind { source: "/".into() }, read_only: false };
            assert_eq!(covered(&[mount], Path::new("/db/data")), expected, "{target}");
        }
    }
}
