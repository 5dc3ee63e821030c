//! Reads from a journal which faults are not yet healed, and heals them without the scenario that injected them.

use crate::journal::{Entry, Journal};
use crate::{Disturbance, catalog};
use gauntlet_cluster::Cluster;
use gauntlet_findings::Error;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// A disturbance that was begun and not yet healed.
#[derive(Clone)]
pub struct Open {
    pub id: u64,
    pub cluster: String,
    pub disturbance: Arc<dyn Disturbance>,
}

/// The contents of a journal in which some lines may be damaged.
pub struct ReadableJournal {
    /// The faults that are not yet healed, latest first, which is the order in which to heal them.
    pub open: Vec<Open>,
    /// One error for each line that cannot be parsed. Such a line may have recorded a fault that is still open.
    pub damaged: Vec<Error>,
}

/// The faults that are not yet healed, latest first, which is the order in which to heal them.
///
/// # Errors
/// The file cannot be read or is damaged.
pub fn still_open(journal: &Journal) -> Result<Vec<Open>, Error> {
    let ReadableJournal { open, damaged } = readable(journal)?;
    damaged.into_iter().next().map_or(Ok(open), Err)
}

/// Like [`still_open`], but continues past damaged lines.
pub fn readable(journal: &Journal) -> Result<ReadableJournal, Error> {
    let mut open = BTreeMap::new();
    let mut damaged = Vec::new();
    for (index, entry) in journal.entries()?.into_iter().enumerate() {
        match entry {
            Some(Entry::Begun { id, cluster, disturbance }) => match catalog::from_json(&disturbance) {
                Some(disturbance) => {
                    open.insert(id, Open { id, cluster, disturbance });
                }
                None => damaged.push(damaged_line(journal.path(), index + 1)),
            },
            Some(Entry::Healed { id }) => {
                open.remove(&id);
            }
            None => damaged.push(damaged_line(journal.path(), index + 1)),
        }
    }
    Ok(ReadableJournal { open: open.into_values().rev().collect(), damaged })
}

/// Heals all of one cluster's open faults in the journal, continuing past errors.
pub async fn heal_all(journal: &Journal, cluster: &dyn Cluster) -> Vec<Error> {
    match still_open(journal) {
        Ok(open) => heal_listed(journal, &open, cluster).await,
        Err(error) => vec![error],
    }
}

/// Heals the `listed` faults that belong to this cluster, continuing past errors.
pub async fn heal_listed(journal: &Journal, listed: &[Open], cluster: &dyn Cluster) -> Vec<Error> {
    let mut errors = Vec::new();
    for open in listed.iter().filter(|open| open.cluster == cluster.id()) {
        let healed = match open.disturbance.heal_abandoned(cluster).await {
            Ok(()) => journal.healed(open.id),
            Err(error) => Err(error.doing(format!("cannot heal `{}`", open.disturbance))),
        };
        errors.extend(healed.err());
    }
    errors
}

/// The error for a damaged line. The error quotes neither the line nor the parser's message, since they may contain
/// passwords.
fn damaged_line(path: &Path, number: usize) -> Error {
    let path = path.display();
    Error::harness(format!("line {number} of the fault journal {path} is damaged, or from another version of Gauntlet"))
        .hint("if the line names a fault in a cluster that still exists, heal that fault by hand")
        .hint("then delete the line and run `gauntlet clean`")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::drain::Cordon;
    use std::fs::OpenOptions;
    use std::io::Write;

    fn drain(node: &str) -> Cordon {
        Cordon::new(node)
    }

    #[test]
    fn open_faults_are_listed_latest_first_after_reopening() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("journal.jsonl");
        let journal = Journal::open(&path).unwrap();
        let ids: Vec<u64> = ["a", "b", "c"].iter().map(|node| journal.begin("k", &drain(node)).unwrap()).collect();
        journal.healed(ids[1]).unwrap();
        drop(journal);
        let open = still_open(&Journal::open(&path).unwrap()).unwrap();
        let left: Vec<String> = open.iter().map(|open| open.disturbance.description()).collect();
        assert_eq!(left, ["drain c", "drain a"]);
    }

    #[test]
    fn a_line_truncated_by_a_crash_is_left_out() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("journal.jsonl");
        Journal::open(&path).unwrap().begin("k", &drain("a")).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("{text}{}", &text[..20])).unwrap();
        assert_eq!(still_open(&Journal::open(&path).unwrap()).unwrap().len(), 1);
    }

    #[test]
    fn an_entry_after_a_truncated_line_is_readable() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("journal.jsonl");
        let id = Journal::open(&path).unwrap().begin("k", &drain("a")).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("{text}{}", &text[..20])).unwrap();
        let journal = Journal::open(&path).unwrap();
        journal.healed(id).unwrap();
        assert!(still_open(&journal).unwrap().is_empty());
    }

    #[test]
    fn a_damaged_line_is_named_and_the_others_are_read() {
        let unknown = b"{\"entry\": \"begun\", \"id\": 2, \"cluster\": \"k\", \"disturbance\": {}}\n";
        for line in [&b"{\"entry\": \"hunter2\"}\n"[..], &b"\xff\n"[..], unknown] {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("journal.jsonl");
            Journal::open(&path).unwrap().begin("k", &drain("a")).unwrap();
            OpenOptions::new().append(true).open(&path).unwrap().write_all(line).unwrap();
            let journal = Journal::open(&path).unwrap();
            journal.begin("k", &drain("b")).unwrap();
            let ReadableJournal { open, damaged } = readable(&journal).unwrap();
            assert_eq!(open.len(), 2);
            assert_eq!(damaged, [damaged_line(&path, 2)]);
            assert_eq!(still_open(&journal).err(), Some(damaged_line(&path, 2)));
        }
    }
}
