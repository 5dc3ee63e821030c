//! The fault journal: records each fault and its cluster on disk before injection, so that another process can heal it.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "entry")]
pub(crate) enum Entry {
    Begun { id: u64, cluster: String, disturbance: Value },
    Healed { id: u64 },
}

/// A disturbance that can be written to the journal and read back. Only the list in `catalog.rs` implements this trait.
/// A disturbance that is missing from that list could not be healed by another process, and so it does not compile.
#[diagnostic::on_unimplemented(note = "add `{Self}` to the list in harness/faults/src/catalog.rs")]
pub trait Listed {
    /// The kind of disturbance, in the journal and in the ids of faults.
    fn kind(&self) -> &'static str;

    /// The disturbance's kind and fields, as the journal records them.
    ///
    /// # Errors
    /// A field cannot be written as JSON.
    fn to_json(&self) -> serde_json::Result<Value>;
}

/// One run's journal.
pub struct Journal {
    path: PathBuf,
    state: Mutex<State>,
}

struct State {
    file: File,
    next_id: u64,
}

impl Journal {
    /// Creates a journal, or opens an existing one for appending. Only one process may have it open.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let doing = || format!("cannot open the fault journal {}", path.display());
        let lines = complete_lines(path)?;
        let next_id = entries(&lines).flatten().map(|entry| entry.id()).max().map_or(1, |id| id + 1);
        // Mode 0600: the journal holds whole Jobs, including any plain-text passwords in their manifests.
        let file = OpenOptions::new().create(true).append(true).mode(0o600).open(path).with_context(doing)?;
        // Cut off a truncated last line, which would make the next appended entry unreadable.
        file.set_len(lines.len() as u64).with_context(doing)?;
        Ok(Self { path: path.to_owned(), state: Mutex::new(State { file, next_id }) })
    }

    /// Records a fault before injection. The entry is on disk when this returns.
    ///
    /// # Errors
    /// The entry could not be written, so the fault must not be injected.
    pub fn begin(&self, cluster: &str, disturbance: &dyn Listed) -> Result<u64, Error> {
        let json = disturbance.to_json().with_context(|| self.cannot_write())?;
        let mut state = self.state.lock();
        let id = state.next_id;
        state.next_id += 1;
        self.write(&mut state, &Entry::Begun { id, cluster: cluster.to_owned(), disturbance: json })?;
        Ok(id)
    }

    /// Records that the fault was healed.
    ///
    /// # Errors
    /// The entry could not be written. Healing the fault again is safe.
    pub fn healed(&self, id: u64) -> Result<(), Error> {
        self.write(&mut self.state.lock(), &Entry::Healed { id })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The entry of each complete line; `None` for a damaged line.
    pub(crate) fn entries(&self) -> Result<Vec<Option<Entry>>, Error> {
        Ok(entries(&complete_lines(&self.path)?).collect())
    }

    fn cannot_write(&self) -> String {
        format!("cannot write the fault journal {}", self.path.display())
    }

    fn write(&self, state: &mut State, entry: &Entry) -> Result<(), Error> {
        let doing = || self.cannot_write();
        let line = serde_json::to_string(entry).with_context(doing)?;
        state.file.write_all(format!("{line}\n").as_bytes()).with_context(doing)?;
        state.file.sync_data().with_context(doing)
    }
}

impl Entry {
    fn id(&self) -> u64 {
        match self {
            Self::Begun { id, .. } | Self::Healed { id } => *id,
        }
    }
}

/// Reads all complete lines. If a crash has truncated the last line, that line can be ignored: a fault is injected only
/// after its entry is complete, and healing a fault twice is safe.
fn complete_lines(path: &Path) -> Result<Vec<u8>, Error> {
    let mut bytes = match std::fs::read(path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(vec![]),
        Err(error) => return Err(error).with_context(|| format!("cannot read the fault journal {}", path.display())),
    };
    let length = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
    bytes.truncate(length);
    Ok(bytes)
}

/// The entry of each line; `None` for a damaged line.
fn entries(lines: &[u8]) -> impl Iterator<Item = Option<Entry>> {
    lines.split_inclusive(|byte| *byte == b'\n').map(|line| serde_json::from_slice(line).ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn journal_is_readable_only_by_its_owner() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("journal.jsonl");
        let _journal = Journal::open(&path).unwrap();
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0);
    }
}
