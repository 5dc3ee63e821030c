//! PodDisruptionBudgets that block drains, or that let a store lose its quorum.

use super::{Lint, Problem, Siblings};
use gauntlet_findings::built_in_check::{BuiltInCheck, DRAINS, SERVES};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::stores::{Known, program, quorum, recognise};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, pdb};
use serde_json::Value;

findings! {
    NoEviction { pods: u64 } = "no-eviction"
        => format!("it never lets any of its {pods} pods be evicted, which blocks node drains");
    NoEvictionAtMinimum { pods: u64 } = "no-eviction-at-minimum" => format!(
            "it lets no pod be evicted once an autoscaler has scaled down to {pods}, which then blocks node drains"
        );
    TwoPdbs { workload: String, other: String } = "two-pdbs"
        => format!("it and {other} both select pods of {workload}, and pods with two PDBs cannot be evicted");
    UncountedPods { workload: String } = "uncounted-pods"
        => format!(
            "it selects pods of {workload} too, which has no replica count: evictions are blocked unless minAvailable \
             is an integer"
        );
    NoQuorum { workload: String, leaving: u64, replicas: u64, because: String } = "no-quorum"
        => format!("it allows evicting {leaving} of {replicas} pods of {workload}, but {because}");
}

impl<'a> Lint<'a, '_> {
    pub(super) fn pdb(&self, pdb: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let namespace = pdb.namespace();
        let spec = &pdb.object["spec"];
        if spec["selector"].is_object() && self.selected(namespace, &spec["selector"]).is_empty() {
            return self.selects_none(pdb, &spec["selector"]).into_iter().collect();
        }
        let workloads: Vec<&Workload<'a>> = self.manifests.selected(namespace, &spec["selector"]).collect();
        // If an autoscaler can scale to zero, a blocked drain completes once it does.
        let never_scales_to_zero = workloads.iter().all(|workload| workload.scaled_from != Some(0));
        // Count only pods that a drain evicts, which excludes those of DaemonSets. `min_replicas` is their number after
        // every autoscaler has scaled down to its minimum.
        let evicted = workloads.iter().filter(|workload| is_evicted(workload) && never_scales_to_zero);
        let (replicas, min_replicas) = evicted.fold((0, 0), |(total, min_replicas), workload| {
            (
                total + workload.replicas(),
                min_replicas + workload.scaled_from.unwrap_or_else(|| workload.stated_replicas()),
            )
        });
        let mut found = Vec::new();
        for workload in workloads.iter().filter(|workload| workload.is_serving()) {
            let finding = without_quorum(self, workload, &workloads);
            found.extend(finding.map(|finding| (SERVES, Problem::new(workload.name, finding))));
        }
        if replicas > 0 && allows_no_eviction(spec, replicas) {
            found.push((DRAINS, Problem::new("", NoEviction { pods: replicas })));
        } else if min_replicas > 0 && allows_no_eviction(spec, min_replicas) {
            found.push((DRAINS, Problem::new("", NoEvictionAtMinimum { pods: min_replicas })));
        }
        found.extend(uncounted(spec, &workloads).map(|problem| (DRAINS, problem)));
        let labels: Vec<_> = workloads.iter().map(|workload| workload.labels()).collect();
        let sharing = self.manifests.selecting("PodDisruptionBudget", namespace, &labels).into_iter();
        let others = sharing.take_while(|other| !std::ptr::eq(*other, pdb));
        for other in others {
            let shares = |workload: &&Workload<'a>| workload.is_selected(&other.object["spec"]["selector"]);
            if let Some(shared) = workloads.iter().copied().filter(shares).min_by_key(|workload| !is_evicted(workload))
            {
                let workload = shared.name.to_owned();
                let other = other.name().to_owned();
                let problem = Problem::new(other.clone(), TwoPdbs { workload, other });
                found.push((DRAINS, problem.error_if(shared.kind != "DaemonSet" && shared.initial_replicas() > 0)));
            }
        }
        found
    }
}

/// Whether drains evict pods of a workload.
fn is_evicted(workload: &Workload<'_>) -> bool {
    workload.is_serving() && workload.kind != "DaemonSet" && workload.initial_replicas() > 0
}

/// Reports a PDB that blocks all evictions because Kubernetes cannot compute its expected pod count. `maxUnavailable`
/// and percentages are relative to the desired replicas, which DaemonSets, Jobs and CronJobs lack. Jobs with a TTL and
/// Helm hooks are exempt, because their pods do not remain.
fn uncounted(spec: &Value, workloads: &[&Workload<'_>]) -> Option<Problem> {
    const LIMITS: [&str; 2] = ["/spec/ttlSecondsAfterFinished", "/spec/jobTemplate/spec/ttlSecondsAfterFinished"];
    let has_no_replica_count = |workload: &&&Workload<'_>| {
        ["DaemonSet", "Job", "CronJob"].contains(&workload.kind)
            && LIMITS.iter().all(|limit| workload.manifest.object.pointer(limit).is_none())
            && workload.manifest.object["metadata"]["annotations"]["helm.sh/hook"].is_null()
    };
    let uncounted_workload = workloads.iter().find(has_no_replica_count)?;
    let is_percentage = spec["minAvailable"].as_str().is_some_and(|min_available| min_available.ends_with('%'));
    ((is_percentage || !spec["maxUnavailable"].is_null()) && workloads.iter().any(|workload| is_evicted(workload)))
        .then(|| {
            let workload = format!("{} {}", uncounted_workload.kind, uncounted_workload.name);
            Problem::new(workload.clone(), UncountedPods { workload })
        })
}

/// Whether a PDB allows no eviction at this replica count.
fn allows_no_eviction(spec: &Value, replicas: u64) -> bool {
    let pods = |value: &Value| pdb::pods(value, replicas).or_else(|| value.as_str()?.parse().ok());
    pods(&spec["minAvailable"]).is_some_and(|min_available| min_available >= replicas)
        || pods(&spec["maxUnavailable"]) == Some(0)
}

/// Returns a finding if the workload is a known store, and its PDBs allow so many evictions that it loses its quorum.
/// The pods of other `selected` workloads that run the same kind of store count as members too, unless both workloads
/// have at least three replicas and so may be separate clusters.
fn without_quorum<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>, selected: &[&Workload<'a>]) -> Option<Finding> {
    let manifests = lint.manifests;
    let voter =
        lint.servers.iter().find(|server| server.runs_in(workload) && server.needs.siblings == Siblings::Voting);
    let (known, name) = match recognise(manifests, workload) {
        Some(found) if matches!(found.known, Known::Unclear(_)) => return None,
        Some(found) if found.known != Known::Redis || voter.is_none() => (found.known, program(found.container)),
        _ => (Known::Voting, voter?.needs.program),
    };
    let runs_same_store = |other: &Workload<'a>| {
        recognise(manifests, other).is_some_and(|server| server.known == known && program(server.container) == name)
    };
    let other_members = selected.iter().filter(|other| {
        other.name != workload.name && runs_same_store(other) && other.replicas().min(workload.replicas()) < 3
    });
    let other_members = other_members.map(|other| other.replicas()).fold(0, u64::saturating_add);
    let replicas = workload.replicas();
    let members = replicas.saturating_add(other_members);
    let (min_members, quorum_size, because) = quorum(&known, members, name);
    let min_available = pdb::minimum_available(manifests, workload)?;
    if members < min_members || min_available.saturating_add(other_members) >= quorum_size {
        return None;
    }
    let workload = workload.name.to_owned();
    Some(Finding::from(NoQuorum { workload, leaving: replicas - min_available, replicas, because }))
}
