//! Finds kind clusters that exist in Docker but have no record on this machine. If such a cluster belongs to a dead run
//! of this machine, it is *adopted*: it gets a record, so that the cleanup deletes it. Any other cluster may belong to
//! another user, and is adopted only with `--yes`.

use gauntlet_engine::directory::RunRecord;
use gauntlet_engine::retained;
use gauntlet_findings::Error;
use gauntlet_provider_kind::Kind;

/// Records the clusters that may be deleted, and returns a remark for each of the others.
///
/// # Errors
/// Docker or the records cannot be queried, or a record cannot be written.
pub async fn adopt(kind: &Kind, yes: bool) -> Result<Vec<String>, Error> {
    let mut remarks = Vec::new();
    for id in kind.lost().await? {
        let known = Known {
            is_run_alive: belongs_to_any(&id, &RunRecord::alive(&kind.state_dir)?),
            is_run_dead: belongs_to_any(&id, &dead_runs(kind)?),
            is_kept: retained::why(&kind.state_dir, &id).is_some(),
        };
        match action(known, yes) {
            OrphanAction::Adopt => kind.adopt(&id)?,
            OrphanAction::Warn => remarks.push(format!(
                "found an unrecorded kind cluster: {id}; if it is unused, `gauntlet clean --cluster kind \
                 --yes` deletes it"
            )),
            OrphanAction::Ignore => {}
        }
    }
    Ok(remarks)
}

fn dead_runs(kind: &Kind) -> Result<Vec<String>, Error> {
    Ok(RunRecord::dead(&kind.state_dir)?.iter().flatten().map(|record| record.run().to_owned()).collect())
}

fn belongs_to_any(id: &str, runs: &[String]) -> bool {
    runs.iter().any(|run| id.strip_prefix(run.as_str()).is_some_and(|rest| rest.starts_with('-')))
}

/// What this machine's records say about the run that created an orphaned cluster.
#[derive(Debug, Clone, Copy)]
struct Known {
    /// The cluster's run is still alive.
    is_run_alive: bool,
    /// The cluster's run has died.
    is_run_dead: bool,
    is_kept: bool,
}

#[derive(Debug, PartialEq, Eq)]
enum OrphanAction {
    Adopt,
    Warn,
    Ignore,
}

fn action(known: Known, yes: bool) -> OrphanAction {
    match known {
        Known { is_run_alive: true, .. } | Known { is_kept: true, .. } => OrphanAction::Ignore,
        Known { is_run_dead: true, .. } => OrphanAction::Adopt,
        _ if yes => OrphanAction::Adopt,
        _ => OrphanAction::Warn,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orphaned_clusters_of_unknown_runs_need_yes() {
        for (is_run_alive, is_run_dead, is_kept, without, with) in [
            (false, false, false, OrphanAction::Warn, OrphanAction::Adopt),
            (false, true, false, OrphanAction::Adopt, OrphanAction::Adopt),
            (true, false, false, OrphanAction::Ignore, OrphanAction::Ignore),
            (false, true, true, OrphanAction::Ignore, OrphanAction::Ignore),
            (false, false, true, OrphanAction::Ignore, OrphanAction::Ignore),
        ] {
            let known = Known { is_run_alive, is_run_dead, is_kept };
            assert_eq!((action(known, false), action(known, true)), (without, with), "{known:?}");
        }
    }

    #[test]
    fn a_cluster_is_of_the_run_whose_id_it_begins_with() {
        let runs = ["r1".to_owned()];
        assert!(belongs_to_any("r1-1-1", &runs));
        assert!(!belongs_to_any("r10-1-1", &runs) && !belongs_to_any("r1", &runs));
    }
}
