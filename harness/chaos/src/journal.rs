//! The fault journal: records each fault and its cluster on disk before injection, so that another process can heal it.

use crate::disturbance::Disturbance;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// A disturbance that was begun and not yet healed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Open {
    pub id: u64,
    pub cluster: String,
    pub disturbance: Disturbance,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "entry")]
enum Entry {
    Begun { id: u64, cluster: String, disturbance: Box<Disturbance> },
    Healed { id: u64 },
}

/// What can be read of a journal.
#[derive(Debug)]
pub struct Readable {
    /// The faults that are not yet healed, latest first, which is the order in which to heal them.
    pub open: Vec<Open>,
    /// One error for each line that is not an entry. Such a line may stand for an open fault.
    pub damaged: Vec<Error>,
}

/// One run's journal.
pub struct Journal {
    path: PathBuf,
    state: Mutex<State>,
}

struct State {
    file: File,
    next: u64,
}

impl Journal {
    /// Creates a journal, or opens an existing one for appending. Only one process may have it open.
    ///
    /// # Errors
    /// The file cannot be opened.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let doing = || format!("cannot open the fault journal {}", path.display());
        let lines = complete_lines(path)?;
        let next = entries(&lines).flatten().map(|entry| entry.id()).max().map_or(1, |id| id + 1);
        // Mode 0600: the journal holds whole Jobs, including any plain-text passwords in their manifests.
        let file = OpenOptions::new().create(true).append(true).mode(0o600).open(path).with_context(doing)?;
        // An entry that is appended to a truncated line could not be read.
        file.set_len(lines.len() as u64).with_context(doing)?;
        Ok(Self { path: path.to_owned(), state: Mutex::new(State { file, next }) })
    }

    /// Records a fault before injection. The entry is on disk when this returns.
    ///
    /// # Errors
    /// The entry could not be written, so the fault must not be injected.
    pub fn begin(&self, cluster: &str, disturbance: &Disturbance) -> Result<u64, Error> {
        let mut state = self.lock();
        let id = state.next;
        state.next += 1;
        self.write(
            &mut state,
            &Entry::Begun { id, cluster: cluster.to_owned(), disturbance: Box::new(disturbance.clone()) },
        )?;
        Ok(id)
    }

    /// Records that the fault was healed.
    ///
    /// # Errors
    /// The entry could not be written. Healing the fault again is safe.
    pub fn healed(&self, id: u64) -> Result<(), Error> {
        self.write(&mut self.lock(), &Entry::Healed { id })
    }

    /// The faults that are not yet healed, latest first, which is the order in which to heal them.
    ///
    /// # Errors
    /// The file cannot be read or is damaged.
    pub fn still_open(&self) -> Result<Vec<Open>, Error> {
        let Readable { open, damaged } = self.readable()?;
        damaged.into_iter().next().map_or(Ok(open), Err)
    }

    /// Like [`Self::still_open`], but continues past damaged lines.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn readable(&self) -> Result<Readable, Error> {
        let lines = complete_lines(&self.path)?;
        let (mut open, mut damaged) = (BTreeMap::new(), Vec::new());
        for (index, entry) in entries(&lines).enumerate() {
            match entry {
                Some(Entry::Begun { id, cluster, disturbance }) => {
                    open.insert(id, Open { id, cluster, disturbance: *disturbance });
                }
                Some(Entry::Healed { id }) => {
                    open.remove(&id);
                }
                None => damaged.push(damaged_line(&self.path, index + 1)),
            }
        }
        Ok(Readable { open: open.into_values().rev().collect(), damaged })
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn write(&self, state: &mut State, entry: &Entry) -> Result<(), Error> {
        let doing = || format!("cannot write the fault journal {}", self.path.display());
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

/// Reads all complete lines. A last line truncated by a crash was never acted on.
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
    lines.split_inclusive(|byte| *byte == b'\n').map(|line| {
        let line = std::str::from_utf8(line).ok()?;
        serde_json::from_str::<Entry>(line).ok().or_else(|| from_earlier_form(line))
    })
}

/// Quotes neither the line nor the parser's message, since they may contain passwords.
fn damaged_line(path: &Path, number: usize) -> Error {
    let path = path.display();
    Error::harness(format!("line {number} of the fault journal {path} is damaged, or from another version of Gauntlet"))
        .hint("if the line names a fault in a cluster that still exists, heal that fault by hand")
        .hint("then delete the line and run `gauntlet clean`")
}

/// Reads a traffic fault as earlier builds wrote it, so that their dead runs are still cleaned up.
fn from_earlier_form(line: &str) -> Option<Entry> {
    let mut entry: Value = serde_json::from_str(line).ok()?;
    if let Some(fault) = entry.pointer_mut("/disturbance/fault").and_then(Value::as_object_mut) {
        let both_ways = fault.remove("both-ways")?;
        fault.insert("both_ways".to_owned(), both_ways);
    }
    for field in ["effect", "fault/effect", "fault/from", "fault/to"] {
        if let Some(value) = entry.pointer_mut(&format!("/disturbance/{field}")) {
            *value = with_kind(value)?;
        }
    }
    serde_json::from_value(entry).ok()
}

/// Converts an effect or parties of the earlier form: `{"node": "a"}` becomes `{"kind": "node", "name": "a"}`.
fn with_kind(earlier: &Value) -> Option<Value> {
    let (kind, content) = match earlier {
        Value::Array(parties) => return parties.iter().map(with_kind).collect::<Option<Vec<_>>>().map(Value::Array),
        Value::String(kind) => return Some(json!({"kind": kind})),
        other => other.as_object()?.iter().next()?,
    };
    match kind.as_str() {
        "node" => Some(json!({"kind": kind, "name": content})),
        "address" => Some(json!({"kind": kind, "address": content})),
        _ => {
            let fields = content.as_object()?.iter().map(|(name, value)| (name.replace('-', "_"), value.clone()));
            let mut fields: Map<String, Value> = fields.collect();
            fields.insert("kind".to_owned(), json!(kind));
            Some(Value::Object(fields))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
    use std::os::unix::fs::PermissionsExt;

    fn cordon(node: &str) -> Disturbance {
        Disturbance::Cordon { node: node.into() }
    }

    #[test]
    fn open_faults_are_listed_latest_first_after_reopening() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        let journal = Journal::open(&path).unwrap();
        let ids: Vec<u64> = ["a", "b", "c"].iter().map(|node| journal.begin("k", &cordon(node)).unwrap()).collect();
        journal.healed(ids[1]).unwrap();
        drop(journal);
        let open = Journal::open(&path).unwrap().still_open().unwrap();
        let left: Vec<Disturbance> = open.into_iter().map(|open| open.disturbance).collect();
        assert_eq!(left, [cordon("c"), cordon("a")]);
    }

    #[test]
    fn traffic_faults_of_earlier_builds_are_still_read() {
        let fault = TrafficFault {
            from: vec![Party::pod("a", "b"), Party::node("n")],
            to: vec![Party::address("10.0.0.1")],
            both_ways: true,
            ports: vec![80],
            effect: Effect::Cut,
        };
        for (earlier, expected) in [
            (
                json!({"disturbance": "traffic", "id": "t", "fault": {
                    "from": [{"pod": {"namespace": "a", "name": "b"}}, {"node": "n"}],
                    "to": [{"address": "10.0.0.1"}], "both-ways": true, "ports": [80], "effect": "cut"}}),
                Disturbance::Traffic { id: "t".into(), fault },
            ),
            (
                json!({"disturbance": "shape-node", "node": "n", "effect": {"delay": {"ms": 9, "jitter-ms": 1}}}),
                Disturbance::ShapeNode { node: "n".into(), effect: Effect::Delay { ms: 9, jitter_ms: 1 } },
            ),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("journal.jsonl");
            let entry = json!({"entry": "begun", "id": 1, "cluster": "k", "disturbance": earlier});
            std::fs::write(&path, format!("{entry}\n")).unwrap();
            let open = Journal::open(&path).unwrap().still_open().unwrap();
            assert_eq!(open, [Open { id: 1, cluster: "k".into(), disturbance: expected }]);
        }
    }

    #[test]
    fn journal_is_readable_only_by_its_owner() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        let _journal = Journal::open(&path).unwrap();
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0);
    }

    #[test]
    fn a_line_cut_off_by_a_crash_is_left_out() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        Journal::open(&path).unwrap().begin("k", &cordon("a")).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("{text}{}", &text[..20])).unwrap();
        assert_eq!(Journal::open(&path).unwrap().still_open().unwrap().len(), 1);
    }

    #[test]
    fn an_entry_after_a_truncated_line_is_readable() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        let id = Journal::open(&path).unwrap().begin("k", &cordon("a")).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("{text}{}", &text[..20])).unwrap();
        let journal = Journal::open(&path).unwrap();
        journal.healed(id).unwrap();
        assert!(journal.still_open().unwrap().is_empty());
    }

    #[test]
    fn a_damaged_line_is_named_and_the_others_are_read() {
        for line in [&b"{\"entry\": \"hunter2\"}\n"[..], &b"\xff\n"[..]] {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("journal.jsonl");
            Journal::open(&path).unwrap().begin("k", &cordon("a")).unwrap();
            OpenOptions::new().append(true).open(&path).unwrap().write_all(line).unwrap();
            let journal = Journal::open(&path).unwrap();
            journal.begin("k", &cordon("b")).unwrap();
            let Readable { open, damaged } = journal.readable().unwrap();
            assert_eq!(open.len(), 2);
            assert_eq!(damaged, [damaged_line(&path, 2)]);
            assert_eq!(journal.still_open(), Err(damaged_line(&path, 2)));
        }
    }
}
