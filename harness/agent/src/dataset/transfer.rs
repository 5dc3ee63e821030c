//! Moves files between a pod and the harness, as a compressed `tar` archive that is encoded as one line of Base64.

use std::fs::Metadata;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

use crate::output;

/// The size limit of an archive, since both sender and receiver keep it in memory.
const MAX_BYTES: u64 = 256 << 20;

/// Prints the files below a directory that were created or modified at or after `since`, a Unix time in seconds. The
/// output is an archive in Base64.
pub fn pack(directory: &Path, since: u64) -> Result<()> {
    output::line(packed(directory, UNIX_EPOCH + Duration::from_secs(since))?)
}

/// Reads an archive from the first line of stdin, and extracts its files into a directory.
pub fn unpack(directory: &Path) -> Result<()> {
    let mut line = String::new();
    std::io::stdin().read_line(&mut line).context("the archive could not be received")?;
    unpack_line(&line, directory)
}

fn unpack_line(line: &str, directory: &Path) -> Result<()> {
    let bytes = STANDARD.decode(line.trim()).context("the archive is not in Base64")?;
    let unpacked = tar::Archive::new(GzDecoder::new(bytes.as_slice())).unpack(directory);
    unpacked.with_context(|| format!("{} could not be written", directory.display()))
}

fn packed(directory: &Path, since: SystemTime) -> Result<String> {
    let mut files = files_below(directory)?;
    // Do not use a file's ctime, since the kubelet updates it at each mount if the pod sets `fsGroup`.
    files.retain(|(_, metadata)| {
        [metadata.modified(), metadata.created()].into_iter().flatten().any(|time| time >= since)
    });
    let size: u64 = files.iter().map(|(_, metadata)| metadata.len()).sum();
    ensure!(size <= MAX_BYTES, "the new files have more than {} MiB", MAX_BYTES >> 20);
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, metadata) in files {
        // A running server may share the volume, and change or remove its files at any time.
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            read => read.with_context(|| format!("{} could not be read", path.display()))?,
        };
        let mut header = tar::Header::new_gnu();
        header.set_metadata(&metadata);
        header.set_size(bytes.len() as u64);
        archive.append_data(&mut header, path.strip_prefix(directory)?, bytes.as_slice())?;
    }
    Ok(STANDARD.encode(archive.into_inner()?.finish()?))
}

/// Lists the files below a directory, without links and without `lost+found`, which only root can list.
fn files_below(directory: &Path) -> Result<Vec<(PathBuf, Metadata)>> {
    let unreadable = || format!("{} could not be read", directory.display());
    let mut files = Vec::new();
    for entry in std::fs::read_dir(directory).with_context(unreadable)? {
        let entry = entry.with_context(unreadable)?;
        let metadata = entry.metadata().with_context(unreadable)?;
        if metadata.is_file() {
            files.push((entry.path(), metadata));
        } else if metadata.is_dir() && entry.file_name() != "lost+found" {
            files.extend(files_below(&entry.path())?);
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_since_the_given_time_arrive() {
        let source = tempfile::tempdir().unwrap();
        std::fs::create_dir(source.path().join("a")).unwrap();
        std::fs::write(source.path().join("a/b"), "123").unwrap();
        for (since, expected) in [(UNIX_EPOCH, Some("123")), (SystemTime::now() + Duration::from_secs(9), None)] {
            let target = tempfile::tempdir().unwrap();
            unpack_line(&packed(source.path(), since).unwrap(), target.path()).unwrap();
            assert_eq!(std::fs::read_to_string(target.path().join("a/b")).ok().as_deref(), expected);
        }
    }
}
