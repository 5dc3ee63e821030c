//! Reports the fault coverage of a *search*: a run that injects random faults in order to find failures. For each
//! workload, shows which kinds of fault and which pairs of faults were injected, and which were not.

use crate::model::RunModel;
use gauntlet_recording::search::{Exposure, Searched};
use std::collections::{BTreeMap, BTreeSet};

/// A table of the fault pairs that were injected into one workload.
pub struct Grid {
    pub workload: String,
    /// The workload's summary line, as in [`lines`].
    pub summary: String,
    /// The column headings: the kinds of the second fault of a pair.
    pub columns: Vec<String>,
    pub rows: Vec<GridRow>,
}

/// One kind of fault on the workload.
pub struct GridRow {
    pub kind: String,
    pub count: usize,
    /// How often this fault overlapped with the fault of each column; `None` if the search never combines these two
    /// faults.
    pub pairs: Vec<Option<usize>>,
}

/// The faults of each workload, summed over all shards. Empty unless the run is a search.
fn summed(run: &RunModel) -> BTreeMap<&str, Exposure> {
    let mut all: BTreeMap<&str, Exposure> = BTreeMap::new();
    for (workload, exposure) in run.searches().flat_map(|searched| &searched.exposure) {
        all.entry(workload).or_default().add(exposure);
    }
    all
}

/// One sentence with the numbers of faults, rounds and failures, summed over all shards. `None` unless the run is a
/// search.
pub fn total(run: &RunModel) -> Option<String> {
    let sum = |count: fn(&Searched) -> usize| run.searches().map(count).sum();
    // `findings` has the names of the failures that a search found. If several shards found the same failure, merging
    // keeps only one shard's outcome for it. So count only the names that still have an outcome.
    let findings = run.searches().flat_map(|search| &search.findings).filter(|name| run.outcome(name).is_some());
    let total = Searched {
        rounds: sum(|exposure| exposure.rounds),
        undecided_rounds: sum(|exposure| exposure.undecided_rounds),
        faults: sum(|exposure| exposure.faults),
        skipped_faults: sum(|exposure| exposure.skipped_faults),
        findings: findings.cloned().collect(),
        exposure: BTreeMap::new(),
    };
    run.is_search().then(|| total.sentence())
}

/// The [`total`] of a search that has several shards.
pub fn of_shards(run: &RunModel) -> Option<String> {
    total(run).filter(|_| run.searches().count() > 1).map(|total| format!("all shards: {total}"))
}

/// One line for each workload. For example, `db met hold (2), kill (1) and 3 of 40 pairs; not pause` means that the
/// search injected `hold` into `db` twice, `kill` once and `pause` never, and tried 3 of 40 pairs of faults.
pub fn lines(run: &RunModel) -> Vec<String> {
    summed(run).into_iter().map(|(workload, exposure)| format!("{workload} {}", summary(&exposure))).collect()
}

fn summary(exposure: &Exposure) -> String {
    let (injected, not_injected): (Vec<_>, Vec<_>) = exposure.kinds.iter().partition(|(_, count)| **count > 0);
    let injected: Vec<String> = injected.into_iter().map(|(kind, count)| format!("{kind} ({count})")).collect();
    let not_injected: Vec<&str> = not_injected.into_iter().map(|(kind, _)| kind.as_str()).collect();
    let pairs = || exposure.pairs.values().flat_map(BTreeMap::values);
    let pairs = format!("{} of {} pairs", pairs().filter(|count| **count > 0).count(), pairs().count());
    match (injected.is_empty(), not_injected.is_empty()) {
        (true, _) => "met no fault".to_owned(),
        (false, true) => format!("met {} and {pairs}", injected.join(", ")),
        (false, false) => format!("met {} and {pairs}; not {}", injected.join(", "), not_injected.join(", ")),
    }
}

pub fn grids(run: &RunModel) -> Vec<Grid> {
    summed(run).into_iter().map(|(workload, exposure)| grid(workload, &exposure)).collect()
}

fn grid(workload: &str, exposure: &Exposure) -> Grid {
    let columns: BTreeSet<&String> = exposure.pairs.values().flat_map(BTreeMap::keys).collect();
    let row = |(kind, count): (&String, &usize)| {
        let pairs = columns.iter().map(|other| exposure.pairs.get(kind)?.get(*other).copied()).collect();
        GridRow { kind: kind.clone(), count: *count, pairs }
    };
    Grid {
        workload: workload.to_owned(),
        summary: summary(exposure),
        rows: exposure.kinds.iter().map(row).collect(),
        columns: columns.into_iter().cloned().collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::searches_with_one_finding;

    #[test]
    fn shards_are_summed_with_each_finding_once() {
        let expected = "all shards: 14 proven faults in 4 rounds, 1 finding: search.trial-3";
        assert_eq!(of_shards(&searches_with_one_finding()).unwrap(), expected);
    }

    #[test]
    fn what_a_workload_has_not_met_is_named_and_differs_from_what_it_cannot_meet() {
        let counts = |counts: &[(&str, usize)]| counts.iter().map(|(kind, n)| ((*kind).to_owned(), *n)).collect();
        let exposure = Exposure {
            kinds: counts(&[("crash", 2), ("kill", 0)]),
            pairs: [("crash", counts(&[("crash", 0), ("kill", 1)])), ("kill", counts(&[("crash", 0)]))]
                .map(|(kind, pairs)| (kind.to_owned(), pairs))
                .into(),
        };
        let grid = grid("db", &exposure);
        assert_eq!(grid.summary, "met crash (2) and 1 of 3 pairs; not kill");
        let pairs: Vec<_> = grid.rows.into_iter().map(|row| row.pairs).collect();
        assert_eq!(pairs, [[Some(0), Some(1)], [Some(0), None]]);
    }
}
