//! Measures a volume's capacity, and lists its contents at shutdown.

use std::fs;
use std::io::{ErrorKind, Write};
use std::path::Path;

use anyhow::{Context, Result, bail};
use serde_json::json;

use super::files;
use crate::lifecycle;
use crate::output;

/// Bytes per write: one page, the allocation unit of memory-backed volumes.
const PIECE: usize = 4096;

/// Writes until the volume is full or `at_most` bytes are written, then removes the file. Prints the byte count and the
/// write error.
pub fn measure(folder: &Path, at_most: u64) -> Result<()> {
    let path = folder.join(".gauntlet-room");
    let measured = fill(&path, at_most);
    fs::remove_file(&path).with_context(|| format!("{} cannot be removed", path.display()))?;
    let (fits, refusal) = measured?;
    output::line(json!({"fits": fits, "refusal": refusal}))
}

fn fill(path: &Path, at_most: u64) -> Result<(u64, Option<String>)> {
    let mut file = fs::File::create(path).with_context(|| format!("{} cannot be created", path.display()))?;
    let mut fits = 0;
    while fits < at_most {
        match file.write(&[1; PIECE]) {
            Ok(written) => fits += written as u64,
            Err(error) if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) => {
                return Ok((fits, Some(error.to_string())));
            }
            Err(error) => bail!("the write failed, but not because the volume is full: {error}"),
        }
    }
    Ok((fits, None))
}

/// Waits for SIGTERM, then lists the folder.
pub async fn watch(folder: &Path) -> Result<()> {
    lifecycle::shutdown_on_signal()?.cancelled().await;
    files::list(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measuring_stops_at_the_limit_and_leaves_no_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("x");
        assert_eq!(fill(&path, 3 * 4096).unwrap(), (3 * 4096, None));
        fs::remove_file(path).unwrap();
        measure(folder.path(), 4096).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }

    #[test]
    fn full_device_reports_its_write_error() {
        let (fits, refusal) = fill(Path::new("/dev/full"), 8192).unwrap();
        assert_eq!(fits, 0);
        assert!(refusal.unwrap().contains("No space left"));
    }
}
