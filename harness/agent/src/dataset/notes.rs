//! Reads a small text file that an agent has left on a volume, such as the result of `agent unsynced`.

use std::path::Path;

use anyhow::{Context, Result};

use crate::output;

/// Prints the text of a file.
pub fn print(directory: &Path, name: &str) -> Result<()> {
    let path = directory.join(name);
    output::line(std::fs::read_to_string(&path).with_context(|| format!("{} could not be read", path.display()))?)
}
