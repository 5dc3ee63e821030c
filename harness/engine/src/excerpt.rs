//! Excerpts of diagnostics files. They are embedded in the run's events, so that a report can be read without the run's
//! directory. Dumps of Kubernetes objects get no excerpt, because HTML reports are shared and redaction can miss a
//! secret in a manifest.

use gauntlet_recording::timeline::DiagnosticsFile;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// The excerpt limit for one file, in bytes.
const FILE_LIMIT: u64 = 24 * 1024;

/// The excerpt limit for an important file (see [`is_important`]), in bytes. Important files are served first, and
/// together get at most half of [`TOTAL_LIMIT`]. The rest of the total then goes to all files, up to [`FILE_LIMIT`]
/// each.
const IMPORTANT_FILE_LIMIT: u64 = 128 * 1024;

/// The total excerpt limit for one scenario.
const TOTAL_LIMIT: u64 = 1536 * 1024;

/// The files below `directory` (relative to `run`) that are not yet in `known`, sorted by name. Adds them to `known`.
/// An unreadable file is listed without an excerpt.
pub(crate) fn files(run: &Path, directory: &Path, known: &mut BTreeSet<String>) -> Vec<DiagnosticsFile> {
    let sized = |path: PathBuf| {
        let bytes = run.join(&path).metadata().map_or(0, |metadata| metadata.len());
        (path, bytes)
    };
    let new_files = below(run, directory).into_iter().filter(|path| known.insert(path.display().to_string()));
    let files: Vec<(PathBuf, u64)> = new_files.map(sized).collect();
    let shares = shares(&files);
    let with_excerpt = |((path, bytes), share): ((PathBuf, u64), u64)| {
        let excerpt = excerpt(&run.join(&path), bytes, share);
        let truncated = excerpt.is_err() || bytes > share;
        DiagnosticsFile { path: path.display().to_string(), bytes, excerpt: excerpt.unwrap_or_default(), truncated }
    };
    files.into_iter().zip(shares).map(with_excerpt).collect()
}

/// The excerpt size of each file. Important files are allotted first.
fn shares(files: &[(PathBuf, u64)]) -> Vec<u64> {
    let mut shares = vec![0; files.len()];
    let mut remaining = TOTAL_LIMIT - TOTAL_LIMIT / 2;
    for (share, (_, bytes)) in shares.iter_mut().zip(files).filter(|(_, (path, _))| is_important(path)) {
        *share = (*bytes).min(IMPORTANT_FILE_LIMIT).min(remaining);
        remaining -= *share;
    }
    remaining += TOTAL_LIMIT / 2;
    for (share, (_, bytes)) in shares.iter_mut().zip(files).filter(|(_, (path, _))| !has_objects(path)) {
        let more = (*bytes).min(FILE_LIMIT).saturating_sub(*share).min(remaining);
        *share += more;
        remaining -= more;
    }
    shares
}

/// Whether the file is the summary, a store's status, or the list of events.
fn is_important(path: &Path) -> bool {
    let name = path.file_name().map(|name| name.to_string_lossy()).unwrap_or_default();
    is_in(path, "stores") || name == "summary.txt" || name == "events.txt"
}

fn has_objects(path: &Path) -> bool {
    is_in(path, "objects") || path.ends_with("objects.json")
}

fn is_in(path: &Path, directory: &str) -> bool {
    path.parent().is_some_and(|parent| parent.ends_with(directory))
}

fn below(run: &Path, directory: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(run.join(directory)) else { return vec![] };
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| directory.join(entry.file_name())).collect();
    paths.sort();
    paths.into_iter().flat_map(|path| if run.join(&path).is_dir() { below(run, &path) } else { vec![path] }).collect()
}

/// Reads up to `limit` bytes: the last lines of a log, or the first lines of any other file.
fn excerpt(path: &Path, bytes: u64, limit: u64) -> std::io::Result<String> {
    let mut file = File::open(path)?;
    let is_log = path.extension().is_some_and(|extension| extension == "log");
    if is_log && bytes > limit {
        file.seek(SeekFrom::End(-i64::try_from(limit).unwrap_or(0)))?;
    }
    let mut read = Vec::new();
    file.take(limit).read_to_end(&mut read)?;
    let text = String::from_utf8_lossy(&read).into_owned();
    if bytes <= limit {
        return Ok(text);
    }
    // Drop the line that was cut off, since a partial line would mislead.
    let whole = if is_log {
        text.split_once('\n').map_or("", |(_, rest)| rest)
    } else {
        text.rsplit_once('\n').map_or("", |(start, _)| start)
    };
    Ok(whole.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_shows_its_end_and_other_files_their_beginning() {
        let run = tempfile::tempdir().unwrap();
        let directory = run.path().join("diagnostics/a/logs");
        std::fs::create_dir_all(&directory).unwrap();
        let lines: String = (0..10_000).map(|n| format!("line {n}\n")).collect();
        for name in ["a.log", "b.json", "c.txt"] {
            std::fs::write(directory.join(name), if name == "c.txt" { "short" } else { &lines }).unwrap();
        }
        let files = files(run.path(), Path::new("diagnostics/a"), &mut BTreeSet::new());
        let paths: Vec<&str> = files.iter().map(|file| file.path.as_str()).collect();
        assert_eq!(paths, ["diagnostics/a/logs/a.log", "diagnostics/a/logs/b.json", "diagnostics/a/logs/c.txt"]);
        assert!(
            files[0].truncated && files[0].excerpt.ends_with("line 9999\n") && files[0].excerpt.starts_with("line ")
        );
        assert!(files[1].truncated && files[1].excerpt.starts_with("line 0\n") && files[1].excerpt.len() <= 24 * 1024);
        assert_eq!((files[2].excerpt.as_str(), files[2].truncated, files[2].bytes), ("short", false, 5));
    }

    #[test]
    fn files_in_subdirectories_are_reported_once() {
        let run = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(run.path().join("e/during")).unwrap();
        std::fs::write(run.path().join("e/during/a.txt"), "a").unwrap();
        let mut known = BTreeSet::new();
        assert_eq!(files(run.path(), Path::new("e/during"), &mut known).len(), 1);
        std::fs::write(run.path().join("e/b.txt"), "b").unwrap();
        let later = files(run.path(), Path::new("e"), &mut known);
        let paths: Vec<&str> = later.iter().map(|file| file.path.as_str()).collect();
        assert_eq!(paths, ["e/b.txt"]);
    }

    #[test]
    fn all_excerpts_together_are_bounded() {
        let run = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(run.path().join("e")).unwrap();
        let line = "x".repeat(63) + "\n";
        for n in 0..100 {
            std::fs::write(run.path().join(format!("e/{n:03}.log")), line.repeat(1024)).unwrap();
        }
        let files = files(run.path(), Path::new("e"), &mut BTreeSet::new());
        assert_eq!(files.len(), 100);
        assert!(files.iter().map(|file| file.excerpt.len() as u64).sum::<u64>() <= TOTAL_LIMIT);
    }
    #[test]
    fn important_files_get_larger_excerpts_up_to_half_of_the_total() {
        const KIB: u64 = 1024;
        let sizes = |files: &[(&str, u64)]| -> Vec<u64> {
            let files: Vec<(PathBuf, u64)> = files.iter().map(|(path, kib)| (path.into(), kib * KIB)).collect();
            shares(&files).into_iter().map(|share| share / KIB).collect()
        };
        let few = [
            ("e/logs/a.log", 200),
            ("e/events.txt", 100),
            ("e/stores/nats.txt", 200),
            ("e/versions.txt", 30),
            ("e/stores/redis.txt", 60),
            ("e/summary.txt", 3),
        ];
        assert_eq!(sizes(&few), [24, 100, 128, 24, 60, 3]);
        let many: Vec<(String, u64)> = (0..20).map(|n| (format!("e/stores/{n:03}.txt"), 500)).collect();
        let many: Vec<(&str, u64)> = many.iter().map(|(path, kib)| (path.as_str(), *kib)).collect();
        let all: Vec<(&str, u64)> = many.iter().copied().chain([("z/a.log", 500)]).collect();
        let given = sizes(&all);
        assert_eq!(given[..7], [128, 128, 128, 128, 128, 128, 24], "half of 1536 is left to the others");
        assert_eq!(given.last(), Some(&24));
        assert!(given.iter().sum::<u64>() <= TOTAL_LIMIT / KIB, "{given:?}");
    }

    #[test]
    fn whole_objects_are_listed_without_an_excerpt() {
        let run = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(run.path().join("e/objects")).unwrap();
        for name in ["e/objects.json", "e/objects/shop.pods.json"] {
            std::fs::write(run.path().join(name), "[]\n").unwrap();
        }
        let files = files(run.path(), Path::new("e"), &mut BTreeSet::new());
        let shown: Vec<_> = files.iter().map(|file| (file.excerpt.as_str(), file.truncated, file.bytes)).collect();
        assert_eq!(shown, [("", true, 3); 2]);
    }
}
