//! Lists the contents of a directory.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result};
use serde::Serialize;

/// A file or a directory.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// Relative to the listed directory.
    pub path: String,
    directory: bool,
    /// The size in bytes. For a directory, this is the total size of the files below it.
    size: u64,
}

/// Every entry below a directory, except those that a running program removes meanwhile.
pub fn entries(directory: &Path) -> Result<Vec<Entry>> {
    let mut entries = Vec::new();
    walk(directory, "", &mut entries).with_context(|| format!("{} could not be read", directory.display()))?;
    Ok(entries)
}

/// Adds the entries below `directory` to `entries`, and returns their total size.
fn walk(directory: &Path, path_prefix: &str, entries: &mut Vec<Entry>) -> std::io::Result<u64> {
    let mut total = 0;
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        let path = format!("{path_prefix}{}", entry.file_name().to_string_lossy());
        // This directory belongs to the file system, and only root can list it.
        if path == "lost+found" {
            continue;
        }
        let measured = entry.metadata().and_then(|metadata| match metadata.is_dir() {
            true => Ok((true, walk(&entry.path(), &format!("{path}/"), entries)?)),
            false => Ok((false, metadata.len())),
        });
        let (directory, size) = match measured {
            Ok(measured) => measured,
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) => return Err(std::io::Error::new(error.kind(), format!("{path}: {error}"))),
        };
        total += size;
        entries.push(Entry { path, directory, size });
    }
    Ok(total)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn directory_size_is_the_total_of_its_files() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("a")).unwrap();
        std::fs::write(directory.path().join("a/b"), "123").unwrap();
        let expected =
            json!([{"path": "a/b", "directory": false, "size": 3}, {"path": "a", "directory": true, "size": 3}]);
        assert_eq!(json!(entries(directory.path()).unwrap()), expected);
    }
}
