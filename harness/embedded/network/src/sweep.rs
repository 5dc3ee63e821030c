//! Removes what a cluster's network left on the host: the file that its namespace is mounted on.
//!
//! Interfaces, routes, rules and sockets live in the namespaces, which vanish when nothing refers to them any more:
//! the caller must terminate the processes first.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use crate::error::{Doing, Error};
use crate::netns;

/// Unmounts and removes every namespace file in `directory`, and the directory; continues after errors and returns them
/// all. Succeeds if the directory does not exist.
pub fn sweep(directory: &Path) -> Vec<Error> {
    let mut errors = Vec::new();
    let entries = match fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return errors,
        Err(error) => return vec![Error { doing: format!("list {}", directory.display()), source: error }],
    };
    for entry in entries {
        let removed = entry.doing(|| format!("list {}", directory.display())).and_then(|e| netns::remove(&e.path()));
        errors.extend(removed.err());
    }
    errors.extend(fs::remove_dir(directory).doing(|| format!("remove {}", directory.display())).err());
    errors
}
