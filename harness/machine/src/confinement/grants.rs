//! Keeps the list of *granted* paths, which this process may read as input and may let a renderer read.
//!
//! Only two kinds of paths are granted: paths that the user has named, and temporary directories that Gauntlet has
//! filled. **Never grant a path that was read from a repository.** A grant never covers a `.git` below the granted
//! path, and the grant of a repository does not cover the files that git ignores.

use crate::confinement::ignored;
use crate::confinement::repository::{GIT, enclosing_root, repository_of, repository_of_symlink};
use crate::confinement::withheld::{Withheld, announce};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use parking_lot::Mutex;
use rustix::fs::{Mode, OFlags};
use std::collections::BTreeSet;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::{fs, io};
use tempfile::TempDir;

static GRANTS: Mutex<Vec<Arc<Grant>>> = Mutex::new(Vec::new());

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Extent {
    /// What a clean clone would have, and uncommitted work.
    WithoutIgnored,
    Whole,
}

struct Grant {
    /// The granted path, with symlinks resolved.
    path: PathBuf,
    extent: Extent,
    /// The paths below it that the grant does not cover. They are searched only once, since a repository can be large.
    hidden: OnceLock<BTreeSet<PathBuf>>,
}

impl Grant {
    fn new(path: PathBuf, extent: Extent) -> Self {
        Self { path, extent, hidden: OnceLock::new() }
    }

    fn check(&self, resolved: &Path) -> Result<(), Withheld> {
        if !is_beneath(resolved, &self.path) {
            return Err(Withheld::Outside);
        }
        if self.extent == Extent::Whole {
            return Ok(());
        }
        let mut ancestors: Vec<&Path> = resolved.ancestors().take_while(|path| path.starts_with(&self.path)).collect();
        ancestors.reverse();
        for checkout in ancestors.iter().filter(|path| path.join(GIT).exists()) {
            let unknown = |why| Withheld::Unknown { checkout: checkout.to_path_buf(), why };
            let ignored = ignored::in_checkout(checkout).map_err(unknown)?;
            if let Some(outermost) = ancestors.iter().find(|path| ignored.contains(**path)) {
                return Err(Withheld::Ignored(outermost.to_path_buf()));
            }
        }
        Ok(())
    }
}

fn grant(path: PathBuf, extent: Extent) {
    let mut grants = GRANTS.lock();
    if !grants.iter().any(|known| known.path == path && known.extent == extent) {
        grants.push(Arc::new(Grant::new(path, extent)));
    }
}

/// Grants [the repository](repository_of) that contains a deployment which the user has named. If the path does not
/// exist, nothing is granted, and the error is reported later, when the path is read.
///
/// If git ignores the named path, as it does the output of a build, the ignored file or directory is granted too.
pub fn allow_repository(named_path: &Path) {
    let Some(repository) = repository_of(named_path) else { return };
    grant(repository, Extent::WithoutIgnored);
    // The user has not named what a symlink of the repository leads to.
    let is_named_directly = repository_of_symlink(named_path).is_none();
    if let Ok(target) = Target::new(named_path)
        && let Err(Withheld::Ignored(ignored)) = check(&target.path)
        && is_named_directly
    {
        grant(ignored, Extent::Whole);
    }
}

/// Grants the repository that contains the working directory, if there is one. This is used if the manifests come from
/// standard input.
pub fn allow_working_directory() {
    let enclosing_repository = || enclosing_root(&std::env::current_dir().ok()?);
    if let Some(repository) = repository_of_symlink(Path::new(".")).or_else(enclosing_repository) {
        grant(repository, Extent::WithoutIgnored);
    }
}

/// Grants one file, pipe or directory that the user has named, such as a values file, even if git ignores it. If the
/// path goes through a symlink in a repository, it is granted only if that repository may read the link's target.
pub fn allow_path(named_path: &Path) {
    let Ok(target) = Target::new(named_path) else { return };
    let covers_target = |repository| Grant::new(repository, Extent::WithoutIgnored).check(&target.path).is_ok();
    if repository_of_symlink(named_path).is_none_or(covers_target) {
        grant(target.path, Extent::Whole);
    }
}

/// Checks that it is safe to write to an output path that the user has named.
///
/// # Errors
/// The path goes through a symlink in a repository that leads out of that repository, into `.git`, or nowhere.
pub fn check_output(named_path: &Path) -> Result<(), Error> {
    let Some(repository) = repository_of_symlink(named_path) else { return Ok(()) };
    let named_path = &Path::new(".").join(named_path);
    let existing = named_path.ancestors().find(|path| path.symlink_metadata().is_ok());
    if existing.and_then(|path| path.canonicalize().ok()).is_some_and(|target| is_beneath(&target, &repository)) {
        return Ok(());
    }
    Err(Error::input(format!("cannot write {}: a link leads from there out of the repository", named_path.display()))
        .hint("remove the link, or name its target"))
}

/// Whether a path may be read. Its symlinks must already be resolved.
pub fn is_readable(resolved: &Path) -> bool {
    check(resolved).is_ok()
}

/// Whether a path is withheld because git ignores it. The symlinks of its directory must already be resolved.
pub fn is_ignored(path: &Path) -> bool {
    matches!(check(path), Err(Withheld::Ignored(_)))
}

/// Checks that a grant covers a path whose symlinks are resolved.
pub(crate) fn check(resolved: &Path) -> Result<(), Withheld> {
    let grants = GRANTS.lock().clone();
    let mut reason = Withheld::Outside;
    for grant in grants {
        match grant.check(resolved) {
            Ok(()) => return Ok(()),
            Err(Withheld::Outside) => {}
            Err(closer) => reason = closer,
        }
    }
    Err(reason)
}

fn is_beneath(path: &Path, top: &Path) -> bool {
    path.strip_prefix(top).is_ok_and(|below| below.iter().all(|name| !name.eq_ignore_ascii_case(GIT)))
}

/// The file to which the kernel resolved a path. It is kept open, so that changing a symlink later has no effect.
pub(crate) struct Target {
    handle: OwnedFd,
    /// The file's path, with symlinks resolved. The path of a pipe is not absolute.
    pub path: PathBuf,
}

impl Target {
    pub fn new(path: &Path) -> io::Result<Self> {
        let handle = rustix::fs::open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?;
        let path = fs::read_link(format!("/proc/self/fd/{}", handle.as_raw_fd()))?;
        Ok(Self { handle, path })
    }

    /// Returns a path in `/proc/self/fd` that opens exactly this file, even if a symlink in the original path has
    /// changed.
    pub fn handle(&self) -> PathBuf {
        format!("/proc/self/fd/{}", self.handle.as_raw_fd()).into()
    }
}

/// Returns the granted paths, and a list of files and subdirectories that covers the same paths except for what is
/// withheld. The second list is needed because Landlock cannot deny a part of a directory that it allows.
pub(crate) fn paths_and_trees() -> (Vec<PathBuf>, Vec<PathBuf>) {
    let all: Vec<Arc<Grant>> = GRANTS.lock().iter().filter(|grant| grant.path.is_absolute()).cloned().collect();
    let trees = all
        .iter()
        .flat_map(|grant| trees(&grant.path, grant.hidden.get_or_init(|| hidden_in(&grant.path, grant.extent))));
    // Leave out symlinks, since a Landlock rule for a symlink would allow its target.
    let trees = trees.filter(|path| !path.is_symlink()).collect();
    (all.iter().map(|grant| grant.path.clone()).collect(), trees)
}

/// The fewest files, symlinks and subdirectories that together cover the readable parts of a directory, whose symlinks
/// must be resolved. The user is told about the parts that git ignores.
pub fn readable_trees(directory: &Path) -> Vec<PathBuf> {
    let mut hidden = BTreeSet::new();
    let mut unvisited = vec![directory.to_owned()];
    let temporary = std::env::temp_dir().canonicalize().ok();
    while let Some(directory) = unvisited.pop() {
        for entry in listed(&directory) {
            let path = entry.path();
            match check(&path) {
                Ok(()) if Some(&path) != temporary.as_ref() => {
                    if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                        unvisited.push(path);
                    }
                }
                // The user has allowed a part of an ignored directory.
                Err(Withheld::Ignored(_)) if has_grant_below(&path) => unvisited.push(path),
                Err(Withheld::Ignored(_)) => {
                    announce(&path);
                    hidden.insert(path);
                }
                _ => drop(hidden.insert(path)),
            }
        }
    }
    trees(directory, &hidden)
}

/// Whether a path below this directory has a grant of its own.
pub(crate) fn has_grant_below(directory: &Path) -> bool {
    GRANTS.lock().iter().any(|grant| grant.extent == Extent::Whole && is_beneath(&grant.path, directory))
}

fn trees(path: &Path, hidden: &BTreeSet<PathBuf>) -> Vec<PathBuf> {
    // Paths are ordered by their components, so those below a directory follow it at once.
    match hidden.range(path.to_owned()..).next() {
        Some(next) if next == path => vec![],
        Some(next) if next.starts_with(path) => listed(path).flat_map(|entry| trees(&entry.path(), hidden)).collect(),
        _ => vec![path.to_owned()],
    }
}

/// Returns the paths below `top` that a grant does not cover. These are all `.git` entries, what git ignores unless the
/// grant is whole, and the system's temporary directory if it is below `top`, since it holds the files of other
/// programs.
fn hidden_in(top: &Path, extent: Extent) -> BTreeSet<PathBuf> {
    let mut hidden = BTreeSet::from_iter(std::env::temp_dir().canonicalize().ok().filter(|path| path != top));
    let mut unvisited = vec![top.to_owned()];
    while let Some(directory) = unvisited.pop() {
        if extent == Extent::WithoutIgnored && directory.join(GIT).exists() {
            match ignored::in_checkout(&directory) {
                Ok(ignored) => hidden.extend(ignored.iter().cloned()),
                Err(_) => drop(hidden.insert(directory.clone())),
            }
        }
        if hidden.contains(&directory) {
            continue;
        }
        for entry in listed(&directory) {
            if entry.file_name().eq_ignore_ascii_case(GIT) {
                hidden.insert(entry.path());
            } else if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                unvisited.push(entry.path());
            }
        }
    }
    hidden
}

/// The entries of a directory. Empty for a file, and for an unreadable directory, which the renderer reports later.
fn listed(directory: &Path) -> impl Iterator<Item = fs::DirEntry> {
    fs::read_dir(directory).into_iter().flatten().flatten()
}

/// A temporary directory that may be read as input, like a repository, until it is dropped.
pub struct Scratch {
    path: PathBuf,
    _directory: TempDir,
}

impl Scratch {
    /// # Errors
    /// No temporary directory can be created.
    pub fn new() -> Result<Self, Error> {
        let (directory, path) = private_directory()?;
        grant(path.clone(), Extent::Whole);
        Ok(Self { path, _directory: directory })
    }

    /// The directory's path, with symlinks resolved.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        GRANTS.lock().retain(|grant| !grant.path.starts_with(&self.path));
    }
}

/// A temporary directory that only this user can read, and its path with links resolved.
pub(crate) fn private_directory() -> Result<(TempDir, PathBuf), Error> {
    let doing = || format!("cannot create a directory in {}", std::env::temp_dir().display());
    let private = fs::Permissions::from_mode(0o700);
    let directory = tempfile::Builder::new().prefix("gauntlet-").permissions(private).tempdir().with_context(doing)?;
    let path = directory.path().canonicalize().with_context(doing)?;
    Ok((directory, path))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    /// Creates a checkout `shop` that contains a nested checkout and symlinks, and a directory `private` next to it.
    fn place() -> (TempDir, PathBuf) {
        let (place, root) = private_directory().unwrap();
        for file in ["shop/.git/config", "shop/web/web.yaml", "shop/tools/.git/config", "shop/tools/a", "private"] {
            fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
            fs::write(root.join(file), "").unwrap();
        }
        for (link, target) in [("inner", "web"), ("outer", "../private"), ("git", ".git"), ("dangling", "../new")] {
            symlink(target, root.join("shop").join(link)).unwrap();
        }
        (place, root)
    }

    #[test]
    fn a_renderer_gets_no_git_directory_and_no_target_of_a_link() {
        let (_place, root) = place();
        allow_repository(&root.join("shop/web"));
        let (_, trees) = paths_and_trees();
        let own: BTreeSet<&Path> = trees.iter().filter_map(|tree| tree.strip_prefix(&root).ok()).collect();
        assert_eq!(own, ["shop/tools/a", "shop/web"].map(Path::new).into());
    }

    #[test]
    fn a_named_link_of_a_repository_allows_nothing_outside() {
        let (_place, root) = place();
        allow_path(&root.join("shop/outer"));
        allow_repository(&root.join("shop/outer"));
        assert!(!is_readable(&root.join("private")));
        allow_path(&root.join("private"));
        assert!(is_readable(&root.join("private")));
    }

    #[test]
    fn output_follows_no_link_out_of_a_repository() {
        let (_place, root) = place();
        for (named, expected) in [
            ("shop/new/junit.xml", true),
            ("shop/inner/junit.xml", true),
            ("private", true),
            ("shop/outer", false),
            ("shop/git/config", false),
            ("shop/dangling", false),
            ("shop/dangling/run", false),
        ] {
            assert_eq!(check_output(&root.join(named)).is_ok(), expected, "{named}");
        }
    }
}
