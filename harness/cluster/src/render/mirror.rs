//! Makes a temporary copy of the files that a kustomization reads. The copy is needed if the renderer writes files next
//! to its input.

use super::references::References;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::grants::Scratch;
use gauntlet_machine::confinement::{entries, open, resolve};
use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A temporary copy of files. The copy of `/a/b` is `ROOT/a/b`, and symlinks stay symlinks, so relative paths and the
/// load restrictor behave as they do on the original files. Dropping the mirror deletes the copy.
pub struct Mirror(Scratch);

impl Mirror {
    /// Copies the files that a kustomization refers to, including its bases and charts.
    ///
    /// # Errors
    /// A file cannot be copied, or is outside of the repository.
    pub fn new(references: &References) -> Result<Self, Error> {
        let mirror = Self(Scratch::new()?);
        for path in &references.paths {
            mirror.add(path)?;
        }
        mirror.add_trees(references.charts.iter().flat_map(|chart| chart.paths.clone()).collect())?;
        Ok(mirror)
    }

    pub fn root(&self) -> &Path {
        self.0.path()
    }

    /// Returns the path of the copy of `original`, which is an absolute path.
    pub fn path(&self, original: &Path) -> PathBuf {
        self.root().join(original.strip_prefix("/").unwrap_or(original))
    }

    /// For each entry in and below `directory` that was not copied, creates a link to the original. Without a load
    /// restrictor, kustomize then also finds files whose names Gauntlet cannot work out.
    ///
    /// # Errors
    /// The directory cannot be read, or a link cannot be created.
    pub fn link_the_rest(&self, directory: &Path) -> Result<(), Error> {
        for original in entries(directory)? {
            let copy = self.path(&original);
            match copy.symlink_metadata() {
                Ok(found) if found.is_dir() => self.link_the_rest(&original)?,
                Ok(_) => {}
                Err(_) => symlink(&original, &copy).with_context(|| format!("cannot create {}", copy.display()))?,
            }
        }
        Ok(())
    }

    fn add_trees(&self, mut pending: Vec<PathBuf>) -> Result<(), Error> {
        let mut seen = BTreeSet::new();
        while let Some(path) = pending.pop() {
            let path = self.add(&path)?;
            if path.is_dir() && seen.insert(path.clone()) {
                pending.extend(entries(&path)?.into_iter().filter(|entry| entry.exists() && !entry.ends_with(".git")));
            }
        }
        Ok(())
    }

    /// Copies a file, or creates a directory without its content. Parent directories and symlinks in `path` are
    /// recreated too. Returns `path` with its symlinks resolved.
    fn add(&self, path: &Path) -> Result<PathBuf, Error> {
        let doing = || format!("cannot copy {}", path.display());
        let resolved = resolve(path)?;
        self.add_ancestors(path).with_context(doing)?;
        if resolved.is_file() && !self.path(&resolved).exists() {
            let mut copy = fs::File::create(self.path(&resolved)).with_context(doing)?;
            io::copy(&mut open(&resolved)?, &mut copy).with_context(doing)?;
        }
        Ok(resolved)
    }

    /// Creates the directories and links that lead to a path.
    fn add_ancestors(&self, path: &Path) -> io::Result<()> {
        let mut resolved = PathBuf::new();
        for component in path.components() {
            let named = resolved.join(component);
            resolved = named.canonicalize()?;
            let copy = self.path(&resolved);
            fs::create_dir_all(copy.parent().filter(|_| !resolved.is_dir()).unwrap_or(&copy))?;
            if named.is_symlink() && !self.path(&named).is_symlink() {
                symlink(copy, self.path(&named))?;
            }
        }
        Ok(())
    }
}
