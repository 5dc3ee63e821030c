//! Asks git which files of a checkout it ignores. A clean clone does not have them, and they often hold credentials.

use crate::confinement::git;
use crate::confinement::repository::GIT;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

const CHART: &str = "Chart.yaml";
const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// Why git cannot list the ignored files of a checkout.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unknown {
    #[error("git is not installed")]
    NoGit,
    #[error("git fails: {0}")]
    Failed(String),
}

/// The ignored paths of one checkout. A directory stands for all that is below it.
pub(crate) type Ignored = Result<Arc<BTreeSet<PathBuf>>, Unknown>;

/// The ignored paths of the checkout whose top is `top`, without those of its submodules. Git is asked once.
pub(crate) fn in_checkout(top: &Path) -> Ignored {
    static ASKED: Mutex<BTreeMap<PathBuf, Ignored>> = Mutex::new(BTreeMap::new());
    let ask = || match listed_by_git(top, &top.join(GIT)).or_else(|_| listed_without_index(top)) {
        Ok(paths) => Ok(Arc::new(paths.into_iter().flat_map(without_fetched_charts).collect())),
        Err(_) if !has_rules(top) => Ok(Arc::default()),
        Err(why) => Err(why),
    };
    ASKED.lock().entry(top.to_owned()).or_insert_with(ask).clone()
}

fn listed_by_git(top: &Path, git_directory: &Path) -> Result<Vec<PathBuf>, Unknown> {
    let mut command = git::command(top);
    // With both directories named, git also answers for a checkout of another user, as is usual in a container.
    command.arg("--git-dir").arg(git_directory).arg("--work-tree").arg(top);
    let listed =
        output(command.args(["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"]))?;
    let names = listed.split(|byte| *byte == 0).filter(|name| !name.is_empty());
    // Collecting the components drops the slash with which the name of a directory ends.
    Ok(names.map(|name| top.join(OsStr::from_bytes(name)).components().collect()).collect())
}

/// The ignored paths of a checkout whose `.git` git cannot use, such as a worktree that is mounted into a container
/// without its repository. No file counts as tracked.
fn listed_without_index(top: &Path) -> Result<Vec<PathBuf>, Unknown> {
    let empty = tempfile::tempdir().map_err(|error| Unknown::Failed(error.to_string()))?;
    output(git::command(empty.path()).args(["init", "--template="]))?;
    listed_by_git(top, &empty.path().join(GIT))
}

fn output(git: &mut Command) -> Result<Vec<u8>, Unknown> {
    let output = git.output().map_err(|_| Unknown::NoGit)?;
    if !output.status.success() {
        return Err(Unknown::Failed(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    Ok(output.stdout)
}

/// Whether there is a `.gitignore` in or below a directory.
fn has_rules(directory: &Path) -> bool {
    directory.join(".gitignore").exists()
        || entries(directory).any(|path| path.is_dir() && !path.is_symlink() && has_rules(&path))
}

/// Returns the parts of an ignored path that `helm dependency build` or kustomize has not fetched. Fetched charts stay
/// readable: a clean clone would fetch the same, and this machine may be unable to.
fn without_fetched_charts(ignored: PathBuf) -> Vec<PathBuf> {
    if ignored.is_symlink() {
        return vec![ignored];
    }
    if ignored.ends_with("charts") && ignored.is_dir() {
        return entries(&ignored).filter(|entry| !is_fetched(entry)).collect();
    }
    if is_fetched(&ignored) { vec![] } else { vec![ignored] }
}

fn is_fetched(path: &Path) -> bool {
    let Some(directory) = path.parent() else { return false };
    if path.ends_with("Chart.lock") || path.ends_with("requirements.lock") {
        return directory.join(CHART).is_file();
    }
    // Kustomize unpacks a chart into `charts/NAME`, or into `charts/NAME-VERSION/NAME`. Helm unpacks none.
    let is_unpacked = || {
        KUSTOMIZATIONS.iter().any(|name| directory.with_file_name(name).is_file())
            && (path.join(CHART).is_file() || entries(path).any(|inner| inner.join(CHART).is_file()))
    };
    directory.ends_with("charts") && (path.extension().is_some_and(|extension| extension == "tgz") || is_unpacked())
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}
