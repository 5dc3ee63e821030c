//! Marker files, used to determine whether pods share a volume.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result};

use crate::output;

/// Writes a text to a file and fsyncs it.
pub fn write(folder: &Path, name: &str, text: &str) -> Result<()> {
    let path = folder.join(name);
    let written = File::create(&path).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.sync_all()
    });
    written.with_context(|| format!("{} could not be written", path.display()))
}

/// Prints the text of a file.
pub fn print(folder: &Path, name: &str) -> Result<()> {
    output::line(read(folder, name)?)
}

fn read(folder: &Path, name: &str) -> Result<String> {
    let path = folder.join(name);
    std::fs::read_to_string(&path).with_context(|| format!("{} could not be read", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn note_is_read_back_and_missing_note_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), "a", "one").unwrap();
        assert_eq!(read(folder.path(), "a").unwrap(), "one");
        assert!(read(folder.path(), "b").is_err());
    }
}
