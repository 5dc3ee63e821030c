//! Writes the diagnostics files, redacted and limited in size, and keeps a list of what could not be collected.

use gauntlet_recording::Redactor;
use parking_lot::Mutex;
use serde_json::Value;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::time::Duration;

const NO_ROOM: &str = "there is no room for them";

/// Size and time limits for collecting diagnostics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bounds {
    /// Maximum bytes per file.
    pub file: usize,
    /// Maximum bytes in total.
    pub all: usize,
    pub within: Duration,
}

impl Bounds {
    /// Limits for a total size of `all` bytes.
    pub fn from_total_bytes(all: usize) -> Self {
        Self { file: (all / 16).max(64 * 1024).min(all), all, within: Duration::from_secs(90) }
    }
}

/// Which end of a text to keep when it is truncated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    Beginning,
    End,
}

/// A part of the diagnostics that could not be collected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Missing {
    pub what: String,
    pub why: String,
}

impl Missing {
    pub fn new(what: impl Display, why: impl Display) -> Self {
        Self { what: what.to_string(), why: why.to_string() }
    }
}

impl Display for Missing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.what, self.why)
    }
}

/// Writes diagnostics files. Safe for concurrent use.
pub struct Sink<'a> {
    directory: PathBuf,
    redactor: &'a Redactor,
    file: usize,
    all: usize,
    bytes_left: Mutex<usize>,
    missing: Mutex<Vec<Missing>>,
}

impl<'a> Sink<'a> {
    /// # Errors
    /// The directory cannot be created.
    pub fn new(directory: &Path, redactor: &'a Redactor, bounds: Bounds) -> Result<Self, Missing> {
        let created =
            ["objects", "logs", "stores", "network"].map(|part| std::fs::create_dir_all(directory.join(part)));
        created
            .into_iter()
            .collect::<Result<(), _>>()
            .map_err(|error| Missing::new(format!("cannot create {}", directory.display()), error))?;
        let bytes_left = Mutex::new(bounds.all);
        let missing = Mutex::new(vec![]);
        Ok(Self { directory: directory.to_owned(), redactor, file: bounds.file, all: bounds.all, bytes_left, missing })
    }

    /// Records an item that could not be collected.
    pub fn missing(&self, what: impl Display, why: impl Display) {
        self.missing.lock().push(Missing::new(what, why));
    }

    /// Writes a text, or as much of it as there is room for.
    pub fn text(&self, name: &str, text: &str, keep: Keep) {
        // Redact before truncating: a partial secret would not be recognised.
        let text = self.redactor.text(text);
        let kept = truncate(&text, self.room(), keep);
        self.record_written(name, kept.len(), text.len());
        self.write(name, kept);
    }

    /// Writes objects as a JSON list, as many as there is room for.
    pub fn objects(&self, name: &str, objects: &[Value]) {
        let room = self.room();
        let mut text = String::from("[");
        let mut left_out = 0;
        for object in objects {
            let object = self.redactor.object(object.clone());
            let object = serde_json::to_string_pretty(&object).unwrap_or_else(|_| "null".to_owned());
            if left_out > 0 || text.len() + object.len() + 4 > room {
                left_out += 1;
                continue;
            }
            text.push_str(if text.len() > 1 { ",\n" } else { "\n" });
            text.push_str(&object);
        }
        text.push_str("\n]\n");
        if left_out > 0 {
            self.missing(format!("{left_out} of {} in {name}", objects.len()), NO_ROOM);
        }
        self.record_written(name, text.len(), text.len());
        self.write(name, &text);
    }

    /// How many bytes the next file may have.
    fn room(&self) -> usize {
        self.file.min(*self.bytes_left.lock())
    }

    /// Subtracts the kept bytes from the remaining budget, and records any truncated part of the file as missing.
    fn record_written(&self, name: &str, kept_bytes: usize, total_bytes: usize) {
        let mut bytes_left = self.bytes_left.lock();
        *bytes_left = bytes_left.saturating_sub(kept_bytes);
        if kept_bytes < total_bytes {
            self.missing(format!("{} of {total_bytes} bytes of {name}", total_bytes - kept_bytes), NO_ROOM);
        }
    }

    fn write(&self, name: &str, text: &str) {
        let file = self.directory.join(name);
        if !text.is_empty()
            && let Err(error) = std::fs::write(&file, text)
        {
            self.missing(format!("cannot write {}", file.display()), error);
        }
    }

    /// Writes the list of missing items to `missing.txt`, removes empty directories, and returns a summary of the
    /// collection.
    pub fn finish(self) -> Collected {
        let bytes = self.all - self.bytes_left.into_inner().min(self.all);
        let missing = self.missing.into_inner();
        let redacted =
            |missing: &Missing| Missing::new(self.redactor.text(&missing.what), self.redactor.text(&missing.why));
        let missing: Vec<Missing> = missing.iter().map(redacted).collect();
        for part in ["objects", "logs", "stores", "network"] {
            // `remove_dir` fails on a directory that has files, so only empty directories are removed.
            let _ = std::fs::remove_dir(self.directory.join(part));
        }
        if !missing.is_empty() {
            let lines: String = missing.iter().map(|missing| format!("{missing}\n")).collect();
            let _ = std::fs::write(self.directory.join("missing.txt"), lines);
        }
        Collected { missing, bytes }
    }
}

/// The result of collecting diagnostics.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Collected {
    /// The items that could not be collected.
    pub missing: Vec<Missing>,
    /// The bytes written.
    pub bytes: usize,
}

/// Truncates a text to the whole lines that fit in `room` bytes.
pub(super) fn truncate(text: &str, room: usize, keep: Keep) -> &str {
    if text.len() <= room {
        return text;
    }
    match keep {
        Keep::Beginning => {
            let end = (0..=room).rev().find(|end| text.is_char_boundary(*end)).unwrap_or(0);
            text[..end].rfind('\n').map_or("", |line| &text[..=line])
        }
        Keep::End => {
            let from = text.len() - room;
            let start = (from..=text.len()).find(|start| text.is_char_boundary(*start)).unwrap_or(text.len());
            text[start..].find('\n').map_or("", |line| &text[start + line + 1..])
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn bounds(file: usize, all: usize) -> Bounds {
        Bounds { file, all, within: Duration::from_secs(1) }
    }

    #[test]
    fn a_text_is_truncated_at_the_end_that_matters_less() {
        let text = "eins\nzwei\ndreißig\n";
        for (room, keep, kept) in [
            (100, Keep::Beginning, text),
            (11, Keep::Beginning, "eins\nzwei\n"),
            (3, Keep::Beginning, ""),
            (12, Keep::End, "dreißig\n"),
            (4, Keep::End, ""),
        ] {
            assert_eq!(truncate(text, room, keep), kept, "{room} {keep:?}");
        }
    }

    #[test]
    fn total_size_is_limited_and_omissions_are_reported() {
        let directory = tempfile::tempdir().unwrap();
        let redactor = Redactor::default();
        let sink = Sink::new(directory.path(), &redactor, bounds(4_000, 10_000)).unwrap();
        for n in 0..5 {
            sink.text(&format!("logs/{n}.log"), &"a line\n".repeat(1_000), Keep::End);
        }
        let objects: Vec<Value> = (0..1_000).map(|n| json!({"metadata": {"name": n.to_string()}})).collect();
        sink.objects("objects/a.json", &objects);
        let Collected { missing, bytes } = sink.finish();
        let size = |part: &str| -> u64 {
            let files = std::fs::read_dir(directory.path().join(part)).into_iter().flatten().flatten();
            files.map(|file| file.metadata().unwrap().len()).sum()
        };
        assert!(size("logs") + size("objects") < 10_100, "{} {}", size("logs"), size("objects"));
        assert_eq!(bytes as u64, size("logs") + size("objects"));
        assert!(missing.iter().any(|missing| missing.what.contains("bytes of logs/4.log")), "{missing:?}");
        assert!(missing.iter().any(|missing| missing.what.contains("in objects/a.json")), "{missing:?}");
        assert!(!directory.path().join("stores").exists(), "nothing is in it");
        assert_eq!(
            std::fs::read_to_string(directory.path().join("missing.txt")).unwrap().lines().count(),
            missing.len()
        );
    }

    #[test]
    fn objects_that_fit_are_a_list_again() {
        let directory = tempfile::tempdir().unwrap();
        let redactor = Redactor::default();
        let sink = Sink::new(directory.path(), &redactor, bounds(200, 1_000)).unwrap();
        let objects: Vec<Value> = (0..50).map(|n| json!({"metadata": {"name": format!("object-{n}")}})).collect();
        sink.objects("objects/a.json", &objects);
        let text = std::fs::read_to_string(directory.path().join("objects/a.json")).unwrap();
        let read: Vec<Value> = serde_json::from_str(&text).unwrap();
        assert!(!read.is_empty() && read.len() < 50 && read[0] == objects[0], "{text}");
    }
}
