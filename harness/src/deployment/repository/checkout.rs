//! The repository on disk: its root directory, remotes and files. This module never runs git.

use gauntlet_findings::Error;
use gauntlet_machine::confinement::grants::is_readable;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::gitops::checkout::outside;
use gauntlet_manifests::gitops::identity::Identity;
use gauntlet_manifests::gitops::{Checkout, Objects, declaration};
use std::path::{Path, PathBuf};

/// How many directories above the input are searched for the repository's root if there is no `.git`.
const LEVELS: usize = 4;

/// A repository's working tree.
pub struct Directory {
    /// The repository's root directory: absolute, with links resolved.
    pub top: PathBuf,
}

impl Directory {
    /// Finds the repository's root. Flux and Argo CD objects give paths relative to the root, so this picks the
    /// directory at or above `input` in which the most of these paths exist. A tie goes to the directory with `.git`,
    /// or else to the nearest.
    pub fn around(input: &Path, manifests: &[Manifest], here: &Path) -> Self {
        let mut objects = Objects::default();
        objects.add(manifests);
        let mentions = declaration::mentions(manifests, &objects);
        let start = input.ancestors().find(|ancestor| ancestor.is_dir()).unwrap_or(input);
        let rank =
            |checkout: &Self| (mentions.iter().filter(|mention| mention.fits(checkout)).count(), checkout.has_git());
        let tops = possible_tops(start, here).into_iter().filter(|top| is_readable(top));
        let directories = tops.rev().map(|top| Self { top: top.to_owned() });
        directories.max_by_key(rank).unwrap_or_else(|| Self { top: start.to_owned() })
    }

    pub fn has_git(&self) -> bool {
        self.top.join(".git").exists()
    }

    /// Identifies the repository by the URLs of its git remotes. An unreadable git configuration counts as having no
    /// remotes.
    pub fn identity(&self) -> Identity {
        // Only this function reads `.git`. The content can be trusted, since git refuses to check out a path named
        // `.git`, so no commit can have supplied it.
        let text = |file: &Path| std::fs::read_to_string(file).unwrap_or_default();
        // In a linked work tree and in a submodule, `.git` is a file that names the real git directory.
        let git_directory =
            self.top.join(text(&self.top.join(".git")).trim().strip_prefix("gitdir: ").unwrap_or(".git"));
        let configuration = text(&git_directory.join(text(&git_directory.join("commondir")).trim()).join("config"));
        let remotes = configuration.split('[').filter(|section| section.starts_with("remote "));
        let settings = remotes.flat_map(str::lines).filter_map(|line| line.split_once('='));
        Identity::from_remotes(settings.filter(|(key, _)| key.trim() == "url").map(|(_, url)| url.trim()))
    }

    /// The absolute path, with links resolved.
    ///
    /// # Errors
    /// The path does not exist, or is outside of the repository.
    pub fn resolved(&self, path: &Path) -> Result<PathBuf, Error> {
        let found = gauntlet_machine::confinement::resolve(&self.top.join(path))?;
        if found.starts_with(&self.top) { Ok(found) } else { Err(outside(path.display())) }
    }
}

impl Checkout for Directory {
    fn exists(&self, path: &Path) -> bool {
        self.top.join(path).exists()
    }

    fn may_be_above(&self, path: &Path) -> bool {
        possible_tops(&self.top, Path::new("")).iter().skip(1).any(|top| top.join(path).exists())
    }

    fn files(&self, directory: &Path) -> Result<Vec<PathBuf>, Error> {
        let found = self.resolved(directory)?;
        let files = files_below(&found, |directory| !directory.ends_with(".git"))?;
        Ok(files.iter().filter_map(|file| Some(directory.join(file.strip_prefix(&found).ok()?))).collect())
    }

    fn text(&self, file: &Path) -> Result<String, Error> {
        gauntlet_machine::confinement::text_of(&self.resolved(file)?)
    }
}

/// The files of a directory and of the subdirectories that `is_entered` accepts, sorted. Symlinks to directories are
/// not followed.
pub fn files_below(directory: &Path, is_entered: fn(&Path) -> bool) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    let mut unvisited = vec![directory.to_owned()];
    while let Some(directory) = unvisited.pop() {
        for path in gauntlet_machine::confinement::entries(&directory)? {
            if path.is_file() {
                files.push(path);
            } else if path.is_dir() && !path.is_symlink() && is_entered(&path) {
                unvisited.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}

/// Returns the possible roots of the repository: `start` and its ancestors, up to the one with `.git`. If none has
/// `.git`, the list ends at the working directory `here`, or after [`LEVELS`] levels if `here` is not an ancestor. It
/// then also stops before the home directory, the temporary directory and their ancestors.
fn possible_tops<'a>(start: &'a Path, here: &Path) -> Vec<&'a Path> {
    if let Some(level) = start.ancestors().position(|ancestor| ancestor.join(".git").exists()) {
        return start.ancestors().take(level + 1).collect();
    }
    let general = [std::env::home_dir(), Some(std::env::temp_dir())];
    let is_general = |path: &Path| {
        path.parent().is_none() || general.iter().flatten().any(|general_directory| general_directory.starts_with(path))
    };
    let levels = start.ancestors().position(|ancestor| ancestor == here).unwrap_or(LEVELS);
    start.ancestors().take(levels + 1).take_while(|ancestor| *ancestor == start || !is_general(ancestor)).collect()
}
