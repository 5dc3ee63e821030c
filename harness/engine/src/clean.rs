//! Cleans up after dead runs, which are runs whose process is gone. Deletes their clusters, and heals their faults in
//! the clusters that remain.

use crate::directory::RunRecord;
use crate::retained;
use gauntlet_cluster::Provider;
use gauntlet_faults::Journal;
use gauntlet_faults::open_faults::{Open, ReadableJournal, heal_listed, readable};
use gauntlet_findings::Error;
use std::collections::BTreeSet;
use std::path::Path;

/// The outcome of a cleanup.
#[derive(Debug, Default)]
pub struct Cleaned {
    pub done: Vec<String>,
    pub errors: Vec<Error>,
    /// Dead runs of other providers, which must be cleaned with those providers.
    pub elsewhere: Vec<String>,
    /// Messages about leftovers that need a user's decision.
    pub remarks: Vec<String>,
}

/// Deletes the clusters of dead runs unless they are retained, heals the faults of dead runs in clusters that still
/// exist, and removes the run records. Faults in a deleted cluster count as healed. Continues after errors. The record
/// of a run is not removed if the run's fault journal has damaged lines.
pub async fn clean(state_dir: &Path, provider: &dyn Provider) -> Cleaned {
    let mut cleaned = Cleaned::default();
    let records = match RunRecord::dead(state_dir) {
        Ok(records) => records,
        Err(error) => {
            cleaned.errors.push(error);
            return cleaned;
        }
    };
    for record in records {
        let record = match record {
            Ok(record) => record,
            Err(error) => {
                cleaned.errors.push(error);
                continue;
            }
        };
        if record.provider() != provider.key() {
            cleaned.elsewhere.push(format!("run {} used {}", record.run(), record.provider()));
            continue;
        }
        if record.keeps() {
            keep_clusters(state_dir, record.run(), provider, &mut cleaned);
        } else {
            delete_clusters(state_dir, provider, |id| retained::is_of(id, record.run()), &mut cleaned).await;
        }
        let closed = heal_and_close(record, provider, &mut cleaned).await;
        cleaned.errors.extend(closed.err());
    }
    cleaned
}

/// Deletes the clusters that belong to no live run and are not retained. Call this only for providers whose clusters
/// are all created by runs.
pub async fn end_orphans(state_dir: &Path, provider: &dyn Provider, cleaned: &mut Cleaned) {
    match RunRecord::alive(state_dir) {
        Ok(alive) => {
            let is_orphan = |id: &str| !alive.iter().any(|run| retained::is_of(id, run));
            delete_clusters(state_dir, provider, is_orphan, cleaned).await;
        }
        Err(error) => cleaned.errors.push(error),
    }
}

/// Marks the clusters of a run as retained, because the run was killed before it could do that itself.
fn keep_clusters(state_dir: &Path, run: &str, provider: &dyn Provider, cleaned: &mut Cleaned) {
    let ids = match provider.ids() {
        Ok(ids) => ids,
        Err(error) => return cleaned.errors.push(error),
    };
    for id in ids.iter().filter(|id| retained::is_of(id, run) && retained::why(state_dir, id).is_none()) {
        let why = format!("kept by run {run}, which was killed: --keep was given");
        cleaned.errors.extend(retained::note(state_dir, id, &why).err());
    }
}

/// Deletes the selected clusters that are not retained.
async fn delete_clusters(
    state_dir: &Path,
    provider: &dyn Provider,
    is_selected: impl Fn(&str) -> bool,
    cleaned: &mut Cleaned,
) {
    let ids = match provider.ids() {
        Ok(ids) => ids,
        Err(error) => return cleaned.errors.push(error),
    };
    for id in ids.into_iter().filter(|id| is_selected(id) && retained::why(state_dir, id).is_none()) {
        match provider.discard(&id).await {
            Ok(()) => cleaned.done.push(format!("removed cluster {id} of a dead run")),
            Err(error) => cleaned.errors.push(error),
        }
    }
}

async fn heal_and_close(record: RunRecord, provider: &dyn Provider, cleaned: &mut Cleaned) -> Result<(), Error> {
    let journal = record.journal()?;
    let ReadableJournal { open, damaged } = readable(&journal)?;
    let is_intact = damaged.is_empty();
    cleaned.errors.extend(damaged);
    heal(&journal, &open, provider, cleaned).await?;
    if is_intact { record.close() } else { Ok(()) }
}

async fn heal(journal: &Journal, open: &[Open], provider: &dyn Provider, cleaned: &mut Cleaned) -> Result<(), Error> {
    let clusters: BTreeSet<&str> = open.iter().map(|open| open.cluster.as_str()).collect();
    for id in clusters {
        if open.iter().any(|open| open.cluster == id && open.disturbance.stops_control_plane()) {
            provider.restore_control_plane(id).await?;
        }
        match provider.find(id).await? {
            Some(cluster) => {
                let errors = heal_listed(journal, open, cluster.as_ref()).await;
                if errors.is_empty() {
                    cleaned.done.push(format!("healed the faults of a dead run in cluster {id}"));
                }
                cleaned.errors.extend(errors);
            }
            None => {
                for open in open.iter().filter(|open| open.cluster == id) {
                    journal.healed(open.id)?;
                }
            }
        }
    }
    Ok(())
}
