//! Read access to the files of a repository, and path resolution that rejects paths outside the repository.

use crate::yaml;
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::path::{Component, Path, PathBuf};

/// Read access to a repository. All paths are relative to its root, which is the empty path.
pub trait Checkout: Sync {
    fn exists(&self, path: &Path) -> bool;

    /// Whether the repository's root was guessed, and the path exists in a directory above that root.
    fn may_be_above(&self, path: &Path) -> bool;

    /// The files in and below a directory, sorted.
    ///
    /// # Errors
    /// The directory cannot be read, or a link leads out of the repository.
    fn files(&self, directory: &Path) -> Result<Vec<PathBuf>, Error>;

    /// # Errors
    /// As [`Self::files`].
    fn text(&self, file: &Path) -> Result<String, Error>;

    /// The file that makes a directory a kustomization.
    fn kustomization(&self, directory: &Path) -> Option<PathBuf> {
        let files = ["kustomization.yaml", "kustomization.yml", "Kustomization"].map(|name| directory.join(name));
        files.into_iter().find(|file| self.exists(file))
    }

    /// The mapping in a YAML file.
    ///
    /// # Errors
    /// The file cannot be read, or is not a YAML mapping.
    fn mapping(&self, file: &Path) -> Result<Value, Error> {
        mapping(&file.display().to_string(), &self.text(file)?)
    }
}

/// Parses YAML text as a mapping. Empty text gives an empty mapping. `name` identifies the text in error messages.
pub(crate) fn mapping(name: &str, text: &str) -> Result<Value, Error> {
    let documents = yaml::parse_all(name, text).map_err(|problem| Error::input(problem.to_string()))?;
    let first = documents.into_iter().next().unwrap_or_else(|| json!({}));
    if first.is_object() { Ok(first) } else { Err(Error::input(format!("{name} is not a YAML mapping"))) }
}

/// Resolves a path written in `directory` to a path from the repository's root. A leading slash means the root.
pub(crate) fn inside(directory: &Path, path: &str) -> Result<PathBuf, Error> {
    let mut joined = directory.to_owned();
    for component in Path::new(path).components() {
        match component {
            Component::Normal(name) => joined.push(name),
            Component::CurDir => {}
            Component::ParentDir if joined.pop() => {}
            Component::ParentDir => return Err(outside(path)),
            Component::RootDir | Component::Prefix(_) => joined.clear(),
        }
    }
    Ok(joined)
}

/// The error for a path that leaves the repository.
pub fn outside(path: impl std::fmt::Display) -> Error {
    Error::input(format!("the path {path} leads outside of the repository"))
        .hint("move the files into the repository; without .git, run Gauntlet at its top")
}

pub(crate) fn existing(checkout: &dyn Checkout, path: PathBuf) -> Result<PathBuf, Error> {
    if checkout.exists(&path) {
        return Ok(path);
    }
    Err(Error::input(format!("the path {} does not exist in the repository", path.display()))
        .hint("correct the path, or add its files"))
}

pub fn has_extension(file: &Path, extensions: &[&str]) -> bool {
    file.extension().is_some_and(|actual| extensions.iter().any(|extension| actual == *extension))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_stay_inside() {
        for (path, expected) in
            [("./b/", Some("a/b")), ("..", Some("")), ("/etc", Some("etc")), ("../../a", None), ("/../a", None)]
        {
            assert_eq!(inside(Path::new("a"), path).ok(), expected.map(PathBuf::from), "{path}");
        }
    }
}
