//! The names of early schema 3, each with its current name. A name that has no successor is not listed: it stays in
//! the run as it is.

pub type Table = &'static [(&'static str, &'static str)];

/// The current name.
pub fn renamed(table: Table, name: &str) -> &str {
    table.iter().find(|(old, _)| *old == name).map_or(name, |(_, new)| new)
}

/// `unconfirmed` is missing, because its successor depends on the result.
pub const OUTCOMES: Table = &[
    ("held", "passed"),
    ("broken", "failed"),
    ("unknown", "inconclusive"),
    ("not-judged", "skipped"),
    ("accepted", "expected-failure"),
];

pub const CHECKS: Table = &[
    ("claim-used", "pvc-used"),
    ("budget-protects-rest", "pdb-protects-rest"),
    ("budget-limits-evictions", "pdb-limits-evictions"),
    ("requests-not-cut", "requests-not-interrupted"),
];

pub const BUILT_IN_CHECKS: Table = &[
    ("kubernetes.uses-claims", "kubernetes.uses-pvcs"),
    ("kubernetes.is-not-warned-of", "kubernetes.no-warning-events"),
    ("kubernetes.ingresses-lead-in", "kubernetes.ingress-routes-work"),
    ("kubernetes.ingresses-do-as-set", "kubernetes.ingress-settings-apply"),
    ("kubernetes.refers-to-what-exists", "kubernetes.references-resolve"),
    ("kubernetes.policies-hold", "kubernetes.network-policies-enforced"),
    ("kubernetes.outlasts-dependencies", "kubernetes.survives-dependency-outage"),
    ("kubernetes.outlasts-dns", "kubernetes.survives-dns-outage"),
    ("store.outlasts-full-volume", "store.survives-full-volume"),
];

pub const REMOVED_BUILT_IN_CHECKS: [&str; 2] = ["kubernetes.completes-migrations", "postgresql.restores-dumps"];

pub const METRICS: Table = &[("excused-outage", "tolerated-outage")];

pub const CAPABILITIES: Table = &[("hold-container", "crash-container")];

pub const REMOVED_CAPABILITIES: [&str; 3] = ["stop-control-plane", "node-network", "review-access"];

/// The kinds of faults, as the engine records them.
pub const FAULTS: Table = &[("hold-container", "crash-container"), ("cordon", "drain"), ("cut-file", "truncate-file")];

/// The faults of experiments, which a search counts.
pub const FAULTS_OF_EXPERIMENTS: Table = &[
    ("hold", "crash"),
    ("hold-sidecar", "crash-sidecar"),
    ("cut", "partition"),
    ("cut-from-peers", "partition-from-peers"),
    ("cut-from-clients", "partition-from-clients"),
];

pub const SITUATIONS: Table =
    &[("cut-off-from-peers", "partitioned-from-peers"), ("cut-off-from-clients", "partitioned-from-clients")];

pub const FINDINGS: Table = &[
    ("all-excused", "all-tolerated"),
    ("budget-ignores-roles", "pdb-ignores-roles"),
    ("budget-not-used-up", "pdb-not-used-up"),
    ("budget-used-up", "pdb-used-up"),
    ("bystander-exited", "untargeted-pod-exited"),
    ("claim-held-in-update", "pvc-held-in-update"),
    ("claim-not-mounted", "pvc-not-mounted"),
    ("claim-not-used", "pvc-not-used"),
    ("claim-of-replicas", "pvc-of-replicas"),
    ("claim-unused", "pvc-unused"),
    ("claim-used", "pvc-used"),
    ("claims-gone", "pvcs-gone"),
    ("connections-cut", "connections-partitioned"),
    ("cut-requests", "interrupted-requests"),
    ("dump-by-stand-in", "dump-by-stub"),
    ("excused", "external-cause"),
    ("excused-outage", "tolerated-outage"),
    ("failed-beside-stand-in", "failed-beside-stub"),
    ("failed-jobs-excused", "failed-jobs-tolerated"),
    ("folder-shared", "directory-shared"),
    ("folder-shared-in-update", "directory-shared-in-update"),
    ("hidden-by-stand-ins", "hidden-by-stubs"),
    ("job-with-stand-in", "job-with-stub"),
    ("metric-of-stand-in", "metric-of-stub"),
    ("mistake-in", "lint-finding-in"),
    ("no-budget-for-quorum", "no-pdb-for-quorum"),
    ("no-claims", "no-pvcs"),
    ("no-connection-claimed", "no-connection-predicted"),
    ("no-login", "no-credentials"),
    ("nothing-to-accept", "expected-finding-absent"),
    ("selects-bystander", "selects-unrelated-workload"),
    ("shared-claim", "shared-pvc"),
    ("store-without-claim", "store-without-pvc"),
    ("two-budgets", "two-pdbs"),
    ("unread-accepted", "unread-expected"),
];

/// The values of findings: the old name, the new name, and the current codes of the findings that have the value.
pub const VALUES: [(&str, &str, &[&str]); 10] = [
    ("accepted", "expected_because", &["not-tested"]),
    ("budget", "pdb", &["drained-onto-spare", "no-eviction-allowed", "pdb-ignores-roles", "pdb-not-used-up"]),
    ("claim", "pvc", &["pvc-held-in-update", "pvc-not-mounted", "pvc-of-replicas", "shared-pvc"]),
    ("claims", "pvcs", &["pvcs-gone"]),
    ("cut", "interrupted", &["interrupted-requests"]),
    (
        "folder",
        "directory",
        &["data-goes-with-pod", "data-on-no-volume", "directory-shared", "directory-shared-in-update", "pvc-unused"],
    ),
    ("invented", "generated", &["not-started"]),
    ("mistake", "finding", &["lint-finding-in", "unchecked", "unless-overlay", "unless-setting"]),
    ("mistakes", "findings", &["in-manifests"]),
    ("not_judged", "skipped", &["reached"]),
];

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::built_in_check;

    #[test]
    fn every_built_in_check_has_a_successor_that_exists() {
        for (_, new) in BUILT_IN_CHECKS {
            assert!(built_in_check::ALL.iter().any(|check| check.id == *new), "{new}");
        }
    }
}
