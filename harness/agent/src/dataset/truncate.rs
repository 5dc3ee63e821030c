//! Damages a file, usually by truncating it to half its size, and repairs it later from a saved copy of the original.

use std::fs;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use gauntlet_recording::dataset::damage::Damage;
use serde_json::json;

use super::bytes;
use crate::output;

/// Damages the file at `path` below `root`, or the largest file if `path` is a directory. Idempotent.
pub fn truncate(root: &Path, path: &Path, damage: Damage) -> Result<()> {
    let file = largest(root, path)?;
    let saved_copy = saved_copy(root, &file);
    if !saved_copy.exists() {
        // Copy, then rename, so that a partial copy is never mistaken for the original.
        let part = saved_copy.with_extension("part");
        copy(&file, &part).with_context(|| format!("{} cannot be backed up", file.display()))?;
        fs::rename(&part, &saved_copy).with_context(|| format!("{} cannot be backed up", file.display()))?;
    }
    let original = fs::metadata(&saved_copy).context("the size of the saved copy cannot be read")?.len();
    ensure!(original > 1, "{} has {original} bytes: too small to damage", file.display());
    let damaged = match damage {
        Damage::Half => shorten(&file, original / 2),
        Damage::Empty => shorten(&file, 0),
        Damage::LastByte => change_last_byte(&saved_copy, &file),
    };
    let remaining_bytes = damaged.with_context(|| format!("{} cannot be damaged", file.display()))?;
    output::line(json!({"file": file, "whole": original, "left": remaining_bytes}))
}

/// Truncates the file to `bytes`, and returns that size.
fn shorten(file: &Path, bytes: u64) -> io::Result<u64> {
    fs::File::options().write(true).open(file)?.set_len(bytes)?;
    Ok(bytes)
}

/// Sets the last byte of `file` to the bitwise inverse of the last byte of `original`. Returns the file size.
fn change_last_byte(original: &Path, file: &Path) -> io::Result<u64> {
    let mut original = fs::File::open(original)?;
    let mut last = [0];
    let at = original.seek(SeekFrom::End(-1))?;
    original.read_exact(&mut last)?;
    let mut file = fs::File::options().write(true).open(file)?;
    file.seek(SeekFrom::Start(at))?;
    file.write_all(&[!last[0]])?;
    Ok(at + 1)
}

/// Restores a damaged file from its saved copy. Does nothing if the file was not damaged.
pub fn restore(root: &Path, path: &Path) -> Result<()> {
    let file = largest(root, path)?;
    let saved_copy = saved_copy(root, &file);
    let mended = saved_copy.exists();
    if mended {
        // Overwrite in place, to keep the file's owner and mode.
        copy(&saved_copy, &file).with_context(|| format!("{} cannot be repaired", file.display()))?;
        fs::remove_file(&saved_copy).with_context(|| format!("{} cannot be removed", saved_copy.display()))?;
    }
    output::line(json!({"file": file, "mended": mended}))
}

/// Prints the size and digest of the file that `truncate` would damage.
pub fn digest(root: &Path, path: &Path) -> Result<()> {
    let file = largest(root, path)?;
    let bytes = fs::read(&file).with_context(|| format!("{} could not be read", file.display()))?;
    output::line(json!({"file": file, "size": bytes.len(), "digest": bytes::digest([&bytes])}))
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let mut from = fs::File::open(from)?;
    let mut to = fs::File::create(to)?;
    io::copy(&mut from, &mut to)?;
    to.sync_all()
}

/// Returns `path` if it is a file, or the largest file in it if it is a directory. A damaged file counts with its
/// original size, so that the same file is chosen after it was truncated.
fn largest(root: &Path, path: &Path) -> Result<PathBuf> {
    let path = root.join(path);
    let unreadable = || format!("{} could not be read", path.display());
    if !path.is_dir() {
        ensure!(path.is_file(), "there is no {}", path.display());
        return Ok(path);
    }
    let mut found: Vec<(u64, PathBuf)> = Vec::new();
    for entry in fs::read_dir(&path).with_context(unreadable)? {
        let file = entry.with_context(unreadable)?.path();
        if file.is_file() {
            let original = Some(saved_copy(root, &file)).filter(|saved_copy| saved_copy.exists());
            let size = fs::metadata(original.as_ref().unwrap_or(&file)).with_context(unreadable)?.len();
            found.push((size, file));
        }
    }
    found.sort();
    found.pop().map(|(_, file)| file).with_context(|| format!("{} holds no file", path.display()))
}

/// Returns the path at which the undamaged copy of `file` is saved: at the root of the volume, under a name that no
/// backup uses.
fn saved_copy(root: &Path, file: &Path) -> PathBuf {
    let relative_name = file.strip_prefix(root).unwrap_or(file).to_string_lossy().replace('/', "_");
    root.join(format!(".gauntlet-whole-{relative_name}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_file_is_truncated_and_mended_to_the_byte() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        let path = Path::new("n-1/A.snapshot");
        let directory = root.join(path);
        fs::create_dir_all(&directory).unwrap();
        fs::write(directory.join("small"), "abcdef").unwrap();
        fs::write(directory.join("large"), "0123456789").unwrap();
        for _ in 0..2 {
            truncate(root, path, Damage::Half).unwrap();
            assert_eq!(fs::read_to_string(directory.join("large")).unwrap(), "01234");
        }
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 2, "nothing is left among the files of the backup");
        for _ in 0..2 {
            restore(root, path).unwrap();
            assert_eq!(fs::read_to_string(directory.join("large")).unwrap(), "0123456789");
        }
        assert_eq!(fs::read_dir(root).unwrap().count(), 1);
    }

    #[test]
    fn a_file_can_also_be_emptied_or_get_another_last_byte() {
        for (damage, expected) in [(Damage::Empty, &b""[..]), (Damage::LastByte, &[b'0', b'1', !b'2'])] {
            let root = tempfile::tempdir().unwrap();
            let root = root.path();
            let path = Path::new("a");
            fs::write(root.join(path), "012").unwrap();
            for _ in 0..2 {
                truncate(root, path, damage).unwrap();
                assert_eq!(fs::read(root.join(path)).unwrap(), expected);
            }
            restore(root, path).unwrap();
            assert_eq!(fs::read(root.join(path)).unwrap(), b"012");
        }
    }

    #[test]
    fn missing_file_cannot_be_damaged() {
        let root = tempfile::tempdir().unwrap();
        assert!(truncate(root.path(), Path::new("absent"), Damage::Half).is_err());
        assert!(truncate(root.path(), Path::new(""), Damage::Half).unwrap_err().to_string().contains("holds no file"));
    }
}
