//! Decides from names and sizes whether a Job's files may be dumps, whatever their format. Does no I/O.

use gauntlet_stores::driver::restore::Files;

/// Compressing or encrypting empty input yields at most this many bytes. Even the dump of an empty store is larger.
const EMPTY_UP_TO: usize = 64;

/// A text of up to this many bytes is a status or an error message.
const MESSAGE_UP_TO: usize = 512;

/// The extensions of files that often accompany a dump but are not dumps, such as logs and checksums.
const NO_DUMPS: [&str; 9] = ["log", "err", "md5", "sha1", "sha256", "sha256sum", "sha512", "sums", "prom"];

/// Whether a file is large enough for a dump, and is neither a log nor a checksum.
pub fn may_be_dump(path: &str, bytes: &[u8]) -> bool {
    let is_message =
        bytes.len() <= MESSAGE_UP_TO && bytes.iter().all(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace());
    !is_message && bytes.len() > EMPTY_UP_TO && path.rsplit_once('.').is_none_or(|(_, end)| !NO_DUMPS.contains(&end))
}

/// Whether any of the files can be a dump.
pub fn have_content(files: &Files) -> bool {
    files.iter().any(|(path, bytes)| may_be_dump(path, bytes))
}

/// Keeps the `files` that are named like a dump in `good`. Digits are ignored, so that timestamps may differ: `a-12.gz`
/// is named like `a-9.gz`.
pub fn named_like(good: &Files, mut files: Files) -> Files {
    let without_digits = |path: &str| path.replace(|letter: char| letter.is_ascii_digit(), "");
    files.retain(|file, _| {
        good.iter().any(|(path, bytes)| may_be_dump(path, bytes) && without_digits(path) == without_digits(file))
    });
    files
}

/// The paths and sizes of the first five files.
pub fn named(files: &Files) -> Vec<String> {
    files.iter().take(5).map(|(path, bytes)| format!("{path} ({} bytes)", bytes.len())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(sizes: &[(&str, usize)]) -> Files {
        sizes.iter().map(|(path, size)| ((*path).to_owned(), vec![0; *size])).collect()
    }

    #[test]
    fn a_file_looks_like_a_dump_if_only_its_time_differs() {
        let left = files(&[("a-12.gz", 0), ("a-12.gz.part", 0), ("a.log", 0)]);
        assert_eq!(named_like(&files(&[("a-9.gz", 100), ("a.log", 100)]), left), files(&[("a-12.gz", 0)]));
    }

    #[test]
    fn neither_an_empty_archive_nor_a_log_is_a_backup() {
        assert!(have_content(&files(&[("a.sql.gz", 370), ("done", 0)])));
        assert!(!have_content(&files(&[("a.sql.gz", 20), ("a.log", 900)])));
    }
}
