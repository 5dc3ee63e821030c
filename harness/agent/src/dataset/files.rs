//! Lists the contents of a folder.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::output;

/// Prints every entry below a folder: its relative path, whether it is a folder, and its size.
/// A folder's size is the total of its files.
pub fn list(folder: &Path) -> Result<()> {
    let mut entries = Vec::new();
    walk(folder, "", &mut entries)?;
    output::line(Value::Array(entries))
}

fn walk(folder: &Path, below: &str, entries: &mut Vec<Value>) -> Result<u64> {
    let unreadable = || format!("{} could not be read", folder.display());
    let mut total = 0;
    for entry in std::fs::read_dir(folder).with_context(unreadable)? {
        let entry = entry.with_context(unreadable)?;
        let path = format!("{below}{}", entry.file_name().to_string_lossy());
        // It belongs to the file system, and only root can list it.
        if path == "lost+found" {
            continue;
        }
        let metadata = entry.metadata().with_context(unreadable)?;
        let is_folder = metadata.is_dir();
        let size = if is_folder { walk(&entry.path(), &format!("{path}/"), entries)? } else { metadata.len() };
        total += size;
        entries.push(json!({"path": path, "folder": is_folder, "size": size}));
    }
    Ok(total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folder_size_is_the_total_of_its_files() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("a")).unwrap();
        std::fs::write(folder.path().join("a/b"), "123").unwrap();
        let mut entries = Vec::new();
        walk(folder.path(), "", &mut entries).unwrap();
        assert!(entries.contains(&json!({"path": "a/b", "folder": false, "size": 3})));
        assert!(entries.contains(&json!({"path": "a", "folder": true, "size": 3})));
    }
}
