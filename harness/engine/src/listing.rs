//! Computes digests of a system's files, so that a rerun can verify that the files have not changed.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::digest;
use std::collections::BTreeMap;
use std::path::Path;

/// The directory of mutants (copies of the deployment with a deliberate defect), which the listing leaves out. If a run
/// uses a mutant, the digest of the rendered manifests identifies that mutant.
const MUTANTS: &str = "mutants";

/// Lists the files in a system's directory with their digests, in the format of `sha256sum`. Hidden files, mutants,
/// files that git ignores and the report directories of earlier runs are left out.
pub fn checksums(system: &Path) -> Result<String, Error> {
    let mut files = BTreeMap::new();
    if system.as_os_str().is_empty() {
        // A deployment without a contract has no directory: the digest of the rendered manifests suffices.
        return Ok(digest::listing(&files));
    }
    let system = system.canonicalize().with_context(|| format!("cannot read {}", system.display()))?;
    collect(&system, "", &mut files)?;
    Ok(digest::listing(&files))
}

fn collect(directory: &Path, within: &str, files: &mut BTreeMap<String, String>) -> Result<(), Error> {
    let doing = || format!("cannot read {}", directory.display());
    for entry in std::fs::read_dir(directory).with_context(doing)? {
        let entry = entry.with_context(doing)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let path = entry.path();
        let relative = format!("{within}{name}");
        if name.starts_with('.') || relative == MUTANTS || gauntlet_machine::confinement::grants::is_ignored(&path) {
            continue;
        }
        let kind = entry.file_type().with_context(doing)?;
        if kind.is_dir() {
            if !path.join("events.jsonl").exists() {
                collect(&path, &format!("{relative}/"), files)?;
            }
        } else if kind.is_symlink()
            && !gauntlet_machine::confinement::resolve(&path).is_ok_and(|target| target.is_file())
        {
            // A symlink is not followed if it points to a directory, is dangling, or leads out of the repository. Any
            // manifests behind the symlink are covered by the digest of the rendered manifests.
            let target = std::fs::read_link(&path).with_context(|| format!("cannot read {}", path.display()))?;
            files.insert(relative, digest::hash_bytes(target.to_string_lossy().as_bytes()));
        } else if path.is_file() {
            let bytes = std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
            files.insert(relative, digest::hash_bytes(&bytes));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn files_count_wherever_they_are_and_runs_mutants_and_hidden_files_do_not() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        for name in ["deploy/production", "mutants/a", "reports/r1", ".git"] {
            fs::create_dir_all(at(name)).unwrap();
        }
        fs::write(at("system.yaml"), "a").unwrap();
        fs::write(at("deploy/production/kustomization.yaml"), "b").unwrap();
        std::os::unix::fs::symlink("nowhere", at("link")).unwrap();
        let before = checksums(directory.path()).unwrap();
        let names: Vec<&str> = before.lines().filter_map(|line| line.split("  ").nth(1)).collect();
        assert_eq!(names, ["deploy/production/kustomization.yaml", "link", "system.yaml"]);
        for name in ["mutants/a/kustomization.yaml", "reports/r1/events.jsonl", "reports/r1/index.html", ".git/HEAD"] {
            fs::write(at(name), "c").unwrap();
        }
        assert_eq!(checksums(directory.path()).unwrap(), before);
        fs::write(at("deploy/production/kustomization.yaml"), "c").unwrap();
        assert_ne!(checksums(directory.path()).unwrap(), before);
    }

    #[test]
    fn a_directory_that_is_not_there_is_named() {
        let error = checksums(Path::new("/no/such/system")).unwrap_err();
        assert!(error.message.contains("/no/such/system"), "{error}");
    }
}
