//! Proposes quorums for stores whose required member count is known only from their PDB.

use super::DRAIN;
use super::row::Row;
use gauntlet_manifests::Manifests;
use gauntlet_manifests::pdb::minimum_available;
use gauntlet_manifests::stores::{self, Known};
use gauntlet_manifests::workload::Workload;

pub fn quorums(manifests: &Manifests<'_>) -> Vec<Row> {
    manifests.workloads.iter().filter_map(|workload| quorum(manifests, workload)).collect()
}

fn quorum(manifests: &Manifests<'_>, workload: &Workload<'_>) -> Option<Row> {
    let min_available = minimum_available(manifests, workload)
        .filter(|min_available| (1..workload.replicas()).contains(min_available))?;
    let is_unclear = matches!(stores::recognise(manifests, workload)?.known, Known::Unclear(_));
    let row = Row::new(workload.manifest.origin()).with("workload", workload.name).with("minReady", min_available);
    is_unclear.then(|| row.with("because", "its PDB requires this many").with("promise", DRAIN))
}
