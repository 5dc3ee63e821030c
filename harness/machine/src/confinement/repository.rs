//! Finds the repository that contains a path given on the command line.

use std::path::{Path, PathBuf};

/// The name of git's directory. It must stay unreadable, because in CI it contains the access token of the checkout.
pub(crate) const GIT: &str = ".git";

/// The root of the repository that contains a path, with symlinks resolved. `None` if the path does not exist.
///
/// The root is the git checkout that contains the path. Without a checkout, it is the working directory if that
/// contains the path, and otherwise the path's own directory. The home directory or the temporary directory is the root
/// only if `named` is that directory itself.
///
/// A symlink inside a repository is untrusted even if the user names it, since a pull request can replace a directory
/// such as `deploy` with a symlink to anywhere. So the result is the repository that contains the symlink, not the
/// repository of its target.
pub fn repository_of(named: &Path) -> Option<PathBuf> {
    if let Some(repository) = repository_of_symlink(named) {
        return Some(repository);
    }
    let path = named.canonicalize().ok()?;
    let parent_directory =
        || path.parent().filter(|directory| path.is_file() && !is_general(directory)).map(Path::to_owned);
    enclosing_root(&path).or_else(parent_directory).or(Some(path))
}

/// Walks along a path to the first symlink that is inside a repository, and returns that repository.
pub(crate) fn repository_of_symlink(named: &Path) -> Option<PathBuf> {
    let mut resolved_so_far = PathBuf::new();
    for component in logical_directory()?.join(named).components() {
        let next = resolved_so_far.join(component);
        if next.is_symlink()
            && let Some(top) = enclosing_root(&resolved_so_far)
        {
            return Some(top);
        }
        resolved_so_far = next.canonicalize().ok()?;
    }
    None
}

/// The working directory as the shell sees it, which may contain symlinks.
fn logical_directory() -> Option<PathBuf> {
    let real = std::env::current_dir().ok()?;
    let is_same =
        |entered: &PathBuf| entered.is_absolute() && entered.canonicalize().is_ok_and(|target| target == real);
    std::env::var_os("PWD").map(PathBuf::from).filter(is_same).or(Some(real))
}

/// The checkout or the working directory that contains `path`. The symlinks in `path` must be resolved.
pub(crate) fn enclosing_root(path: &Path) -> Option<PathBuf> {
    let checkout = checkout_of(path).map(with_superprojects).filter(|top| !general_directories().contains(top));
    let working_directory = || {
        std::env::current_dir()
            .ok()
            .filter(|working_directory| path.starts_with(working_directory) && !is_general(working_directory))
    };
    checkout.or_else(working_directory)
}

/// The nearest directory at or above a path that has a `.git`.
pub fn checkout_of(path: &Path) -> Option<PathBuf> {
    path.canonicalize().ok()?.ancestors().find(|directory| directory.join(GIT).exists()).map(Path::to_owned)
}

/// The outermost checkout that contains `checkout` as a submodule, or else `checkout` itself. A submodule counts as
/// part of its superproject, because the superproject's commit decides the submodule's content.
fn with_superprojects(checkout: PathBuf) -> PathBuf {
    let is_submodule = std::fs::read_to_string(checkout.join(GIT)).is_ok_and(|text| text.contains("/modules/"));
    checkout.parent().filter(|_| is_submodule).and_then(checkout_of).map_or(checkout, with_superprojects)
}

/// Whether a directory is or contains a general-purpose one: the home directory, the temporary directory or `/`.
fn is_general(directory: &Path) -> bool {
    general_directories().iter().any(|general| general.starts_with(directory))
}

fn general_directories() -> Vec<PathBuf> {
    let directories = std::env::home_dir().into_iter().chain([std::env::temp_dir(), "/tmp".into(), "/".into()]);
    directories.filter_map(|directory| directory.canonicalize().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_path_belongs_to_its_checkout_and_a_link_to_the_checkout_that_has_the_link() {
        let place = tempfile::tempdir().unwrap();
        let root = place.path().canonicalize().unwrap();
        for directory in ["shop/.git", "shop/deploy/live", "other/.git", "other/deploy", "plain/deploy", "shop/sub"] {
            std::fs::create_dir_all(root.join(directory)).unwrap();
        }
        std::fs::write(root.join("shop/sub/.git"), "gitdir: ../.git/modules/sub").unwrap();
        symlink("../other", root.join("shop/planted")).unwrap();
        symlink("shop", root.join("shortcut")).unwrap();
        for (named, expected) in [
            ("shop/deploy/live", "shop"),
            ("shop/../other/deploy", "other"),
            ("shop/planted/deploy", "shop"),
            ("shop/sub", "shop"),
            ("shortcut/deploy", "shop"),
            ("plain/deploy", "plain/deploy"),
        ] {
            assert_eq!(repository_of(&root.join(named)), Some(root.join(expected)), "{named}");
        }
    }

    #[test]
    fn a_file_in_the_temporary_directory_has_no_neighbours() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert_eq!(repository_of(file.path()), file.path().canonicalize().ok());
    }
}
