//! A temporary copy of what a kustomization reads, for a renderer that writes beside its input.

use super::files::{check_inside, repository_root, scratch};
use super::references::References;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};
use tempfile::TempDir;

/// Each file is at its absolute path below the root, and links stay links. So relative paths and the load restrictor
/// have the same effect as on the original. It is deleted when this is dropped.
pub struct Mirror {
    root: PathBuf,
    _scratch: TempDir,
}

impl Mirror {
    /// # Errors
    /// No temporary folder can be created.
    pub fn new() -> Result<Self, Error> {
        let folder = scratch()?;
        let doing = || format!("cannot use {}", folder.path().display());
        let root = folder.path().canonicalize().with_context(doing)?;
        fs::create_dir(root.join(".git")).with_context(doing)?;
        Ok(Self { root, _scratch: folder })
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Where the copy of an absolute path is.
    pub fn path(&self, original: &Path) -> PathBuf {
        self.root.join(original.strip_prefix("/").unwrap_or(original))
    }

    /// Copies a kustomization with its bases and charts.
    ///
    /// # Errors
    /// A file cannot be copied, or a chart or its values are outside of the repository.
    pub fn add_kustomization(&self, folder: &Path) -> Result<(), Error> {
        self.add_references(References::from_folder(folder))
    }

    /// Copies what a kustomization names.
    ///
    /// # Errors
    /// As [`Self::add_kustomization`].
    pub fn add_references(&self, References { paths, charts, .. }: References) -> Result<(), Error> {
        for path in &paths {
            self.add(path).with_context(|| format!("cannot copy {}", path.display()))?;
        }
        charts.into_iter().try_for_each(|chart| self.add_trees(&repository_root(&chart.root), chart.paths))
    }

    fn add_trees(&self, repository: &Path, mut open: Vec<PathBuf>) -> Result<(), Error> {
        let mut seen = BTreeSet::new();
        while let Some(path) = open.pop() {
            let doing = || format!("cannot copy {}", path.display());
            check_inside(repository, &path)?;
            let path = self.add(&path).with_context(doing)?;
            if path.is_dir() && seen.insert(path.clone()) {
                for entry in fs::read_dir(&path).with_context(doing)? {
                    let entry = entry.with_context(doing)?.path();
                    open.extend(Some(entry).filter(|it| it.exists() && !it.ends_with(".git")));
                }
            }
        }
        Ok(())
    }

    /// Copies a file or creates a folder, with the links on the way to it. Returns its resolved path.
    fn add(&self, path: &Path) -> io::Result<PathBuf> {
        let mut resolved = PathBuf::new();
        for component in path.components() {
            let named = resolved.join(component);
            resolved = named.canonicalize()?;
            let copy = self.path(&resolved);
            fs::create_dir_all(copy.parent().filter(|_| !resolved.is_dir()).unwrap_or(&copy))?;
            if resolved.is_file() && !copy.exists() {
                io::copy(&mut fs::File::open(&resolved)?, &mut fs::File::create(&copy)?)?;
            }
            if named.is_symlink() && !self.path(&named).is_symlink() {
                std::os::unix::fs::symlink(copy, self.path(&named))?;
            }
        }
        Ok(resolved)
    }
}
