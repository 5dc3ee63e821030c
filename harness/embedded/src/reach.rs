//! Lets a cluster run programs that only its launcher can read, such as those in the user's home.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use crate::config::Config;
use crate::error::{Doing, Result};

/// Replaces the paths of the cluster's programs with paths that the cluster can read. This is needed because the
/// cluster's root user is not the launching user on the host.
pub(crate) fn programs(config: &mut Config) -> Result<()> {
    let crate::Programs { etcd, api_server, controller_manager, scheduler, .. } = &mut config.kubernetes;
    for path in [etcd, api_server, controller_manager, scheduler].into_iter().chain(config.programs.values_mut()) {
        *path = reachable(path, &config.state_dir).doing(|| format!("give the cluster {}", path.display()))?;
    }
    Ok(())
}

/// Returns a path at which every user can execute `program`. This is the program's own path if its permissions allow
/// that, and otherwise a copy in the state directory, which later clusters reuse.
fn reachable(program: &Path, state_dir: &Path) -> io::Result<PathBuf> {
    let program = fs::canonicalize(program)?;
    let is_world_executable = |path: &Path| fs::metadata(path).is_ok_and(|found| found.mode() & 0o001 != 0);
    if program.ancestors().all(is_world_executable) {
        return Ok(program);
    }
    let original = fs::metadata(&program)?;
    let directory = state_dir.join("programs");
    fs::create_dir_all(&directory)?;
    fs::set_permissions(&directory, Permissions::from_mode(0o755))?;
    let name = format!("{}-{}-{}", program.file_name().unwrap_or_default().display(), original.len(), original.mtime());
    let copy = fs::canonicalize(&directory)?.join(name);
    let is_linked = || is_world_executable(&program) && fs::hard_link(&program, &copy).is_ok();
    if !copy.exists() && !is_linked() {
        let partial = tempfile::NamedTempFile::new_in(&directory)?.into_temp_path();
        fs::copy(&program, &partial)?;
        fs::set_permissions(&partial, Permissions::from_mode(0o755))?;
        partial.persist(&copy)?;
    }
    Ok(copy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_program_in_a_closed_directory_is_copied() {
        let [home, state] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        fs::set_permissions(&home, Permissions::from_mode(0o700)).unwrap();
        fs::write(home.path().join("etcd"), "program").unwrap();
        let copy = reachable(&home.path().join("etcd"), state.path()).unwrap();
        assert!(copy.starts_with(state.path()) && fs::read(&copy).unwrap() == b"program");
        assert!(!reachable(Path::new("/bin/sh"), state.path()).unwrap().starts_with(state.path()));
    }
}
