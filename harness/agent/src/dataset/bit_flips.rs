//! Flips one bit in each of a set of files that a server may be using, and restores those bits later.

use super::{bytes, files};
use crate::output;
use anyhow::{Context, Result};
use gauntlet_recording::Seed;
use gauntlet_recording::dataset::damage::BitFlip;
use glob::{MatchOptions, Pattern};
use serde_json::json;
use std::cmp::Reverse;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// If more files match, only this many of the most recently changed files are damaged.
const MAX_FILES: usize = 16;

/// The number of bytes before the damaged byte that are hashed together with it. If the hash differs later, the server
/// has overwritten that part of the file since the flip.
const COMPARED_BYTES: u64 = 64;

const BLOCK: u64 = 1 << 16;

/// Flips a bit in each file whose path ends with a match of `path_pattern`, and prints the [`BitFlip`]s.
pub fn flip(root: &Path, path_pattern: &str, seed: Seed) -> Result<()> {
    output::line(json!(flipped(root, path_pattern, seed)?))
}

/// Restores the bits in the JSON list `flips`, except where the file was overwritten since. Prints the restored flips.
pub fn restore(root: &Path, flips: &str) -> Result<()> {
    output::line(json!(restored(root, serde_json::from_str(flips).context("these are no flipped bits")?)?))
}

fn flipped(root: &Path, path_pattern: &str, seed: Seed) -> Result<Vec<BitFlip>> {
    let pattern =
        Pattern::new(&format!("**/{path_pattern}")).with_context(|| format!("`{path_pattern}` is no pattern"))?;
    let options = MatchOptions { require_literal_separator: true, ..MatchOptions::new() };
    let mut paths: Vec<String> = files::entries(root)?.into_iter().map(|entry| entry.path).collect();
    paths.retain(|path| pattern.matches_with(path, options));
    paths.sort_by_cached_key(|path| {
        Reverse(fs::metadata(root.join(path)).and_then(|metadata| metadata.modified()).ok())
    });
    let mut flips = Vec::new();
    for path in paths {
        if flips.len() < MAX_FILES {
            flips.extend(flip_in(root, &path, seed).with_context(|| format!("{path} cannot be damaged"))?);
        }
    }
    Ok(flips)
}

/// Flips one bit in the file, at an offset that the seed chooses. Returns `None` if the file is gone, is empty or
/// contains only zeros.
fn flip_in(root: &Path, path: &str, seed: Seed) -> io::Result<Option<BitFlip>> {
    let Some(file) = open(&root.join(path))? else { return Ok(None) };
    let Some(last) = last_data(&file)? else { return Ok(None) };
    let offset = u64::from(seed.within(path, 0..=u32::try_from(last).unwrap_or(u32::MAX)));
    let before = digest(&file, offset)?;
    toggle(&file, offset)?;
    let after = digest(&file, offset)?;
    Ok((after != before).then(|| BitFlip { file: path.to_owned(), offset, digest: after }))
}

fn restored(root: &Path, flips: Vec<BitFlip>) -> Result<Vec<BitFlip>> {
    let mut restored = Vec::new();
    for flip in flips {
        if restore_in(root, &flip).with_context(|| format!("{} cannot be repaired", flip.file))? {
            restored.push(flip);
        }
    }
    Ok(restored)
}

fn restore_in(root: &Path, flip: &BitFlip) -> io::Result<bool> {
    let Some(file) = open(&root.join(&flip.file))? else { return Ok(false) };
    let is_unchanged = file.metadata()?.len() > flip.offset && digest(&file, flip.offset)? == flip.digest;
    if is_unchanged {
        toggle(&file, flip.offset)?;
    }
    Ok(is_unchanged)
}

/// Opens a file for reading and writing. Returns `None` if the path is not a regular file.
fn open(path: &Path) -> io::Result<Option<File>> {
    let opened = fs::symlink_metadata(path)
        .and_then(|metadata| metadata.is_file().then(|| File::options().read(true).write(true).open(path)).transpose());
    match opened {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other,
    }
}

/// The offset of the last byte that is not zero. Logs are often preallocated with zeros, and damage there would go
/// unnoticed.
fn last_data(file: &File) -> io::Result<Option<u64>> {
    let zeros = vec![0; BLOCK as usize];
    for block in (0..file.metadata()?.len().div_ceil(BLOCK)).rev() {
        let mut bytes = zeros.clone();
        file.read_at(&mut bytes, block * BLOCK)?;
        if bytes != zeros {
            return Ok(bytes.iter().rposition(|byte| *byte != 0).map(|index| block * BLOCK + index as u64));
        }
    }
    Ok(None)
}

fn toggle(file: &File, offset: u64) -> io::Result<()> {
    let mut byte = [0];
    file.read_exact_at(&mut byte, offset)?;
    file.write_all_at(&[byte[0] ^ 1], offset)?;
    file.sync_data()
}

fn digest(file: &File, offset: u64) -> io::Result<String> {
    let from = offset.saturating_sub(COMPARED_BYTES);
    let mut bytes = vec![0; (offset - from + 1) as usize];
    file.read_exact_at(&mut bytes, from)?;
    Ok(bytes::digest([bytes]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn volume(files: &[(&str, &[u8])]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for (path, content) in files {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
        root
    }

    #[test]
    fn only_files_with_data_whose_path_ends_as_the_pattern_are_damaged() {
        let files: [(&str, &[u8]); 4] =
            [("1.blk", b"top"), ("a/msgs/1.blk", b"text"), ("a/msgs/2.blk", &[0; 9]), ("a/msgs/index", b"text")];
        for (named, expected) in
            [("*.blk", &["1.blk", "a/msgs/1.blk"][..]), ("msgs/*.blk", &["a/msgs/1.blk"]), ("a", &[]), ("*.wal", &[])]
        {
            let flips = flipped(volume(&files).path(), named, Seed(1)).unwrap();
            let mut damaged: Vec<String> = flips.into_iter().map(|flip| flip.file).collect();
            damaged.sort();
            assert_eq!(damaged, expected, "{named}");
        }
    }

    #[test]
    fn one_bit_before_the_allocated_rest_differs_and_is_put_back_once_although_the_file_has_grown() {
        let log = [&b"entries"[..], &vec![0; 200_000]].concat();
        let root = volume(&[("log", &log)]);
        let path = root.path().join("log");
        let flips = flipped(root.path(), "log", Seed(1)).unwrap();
        let damaged = fs::read(&path).unwrap();
        assert_eq!(log.iter().zip(&damaged).map(|(old, new)| (old ^ new).count_ones()).sum::<u32>(), 1);
        assert!(flips[0].offset < 7);
        fs::write(&path, [&damaged[..], b"more"].concat()).unwrap();
        assert_eq!([0, 1].map(|_| restored(root.path(), flips.clone()).unwrap().len()), [1, 0]);
        assert_eq!(fs::read(&path).unwrap(), [&log[..], b"more"].concat());
    }

    #[test]
    fn a_file_that_was_written_again_is_left_as_it_is() {
        let root = volume(&[("log", b"entries")]);
        let flips = flipped(root.path(), "log", Seed(1)).unwrap();
        for content in ["", "entries", "written anew"] {
            fs::write(root.path().join("log"), content).unwrap();
            assert!(restored(root.path(), flips.clone()).unwrap().is_empty(), "{content}");
        }
    }
}
