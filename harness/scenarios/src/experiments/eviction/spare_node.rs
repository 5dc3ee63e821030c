//! Warns of rollouts and drains that have completed only because Gauntlet gave the cluster a spare node, which is also
//! a spare zone.

use super::pdbs::{allowance, selects};
use gauntlet_checks::experiment::releases::NEEDS_NO_SPARE_NODE;
use gauntlet_cluster::nodes::pods_to_evict;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::built_in_check::DRAINS;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::node_count::{self, NeedsSpareNode};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_recording::Subject;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

findings! {
    RolledOutOnSpare { places: String } = "rolled-out-on-spare" => format!(
        "the rollout completed only because Gauntlet added a node: with {places} a new pod cannot be scheduled, and \
         maxUnavailable lets no old pod stop first"
    );
    DrainedOntoSpare { places: String, pdb: String } = "drained-onto-spare" => format!(
        "the drain completed only because Gauntlet added a node: with {places} an evicted pod cannot be scheduled, \
         and the PDB {pdb} then blocks the next eviction"
    );
    PendingWithoutSpare { workload: String, places: String } = "pending-without-spare" => format!(
        "evicted pods of {workload} had a spare node that Gauntlet added: with {places} they are pending until the \
         drained node is back"
    );
}

const HINT: &str = "if your cluster has more nodes and zones, state their number with --nodes";

/// The workloads that have completed a rollout since `before` only with the spare node, each with that finding.
pub(crate) fn rollouts(ctx: &ScenarioContext, before: &Snapshot) -> Vec<(String, Finding)> {
    let mut found = Vec::new();
    let now = ctx.view().snapshot();
    let manifests = Manifest::rendered(ctx.deployed_objects());
    for cramped in with_spare(ctx, &Manifests::new(&manifests)).iter().filter(|cramped| rollout_needs_spare(cramped)) {
        let workload = WorkloadRef::from(cramped.workload);
        let has_new_pod = workload.pods(&now).any(|new| workload.pods(before).all(|old| old.uid() != new.uid()));
        if has_new_pod && workload.shortfall(&now).is_none() {
            found.push((workload.name, Finding::from(RolledOutOnSpare { places: places(cramped) }).hint(HINT)));
        }
    }
    found
}

/// Reports the workloads whose evicted pods needed the spare node during a completed drain of `node`. `before` is the
/// state of the cluster when the drain began.
pub(super) fn check_drain(ctx: &ScenarioContext, node: &str, before: &Snapshot) {
    let evicted = pods_to_evict(&before.pods, node);
    let evicted_of = |cramped: &NeedsSpareNode<'_>| {
        WorkloadRef::from(cramped.workload).pods(before).find(|pod| evicted.contains(pod)).cloned()
    };
    let manifests = Manifest::rendered(ctx.deployed_objects());
    let all = with_spare(ctx, &Manifests::new(&manifests));
    let unplaced: Vec<Arc<Pod>> = all.iter().filter_map(evicted_of).collect();
    for cramped in &all {
        let Some(pod) = evicted_of(cramped) else { continue };
        let stuck = before.pdbs.iter().filter(|pdb| selects(pdb, &pod)).find(|pdb| {
            let count = |pods: &[Arc<Pod>]| pods.iter().filter(|pod| selects(pdb, pod)).count();
            drain_needs_spare(allowance(pdb), count(&evicted), count(&unplaced))
        });
        let workload = cramped.workload.name.to_owned();
        let places = places(cramped);
        let check = ctx.check(NEEDS_NO_SPARE_NODE, DRAINS.id).about(Subject::workload(&workload));
        match stuck.map(|pdb| pdb.name_any()) {
            Some(pdb) => ctx.record(check.warning(Finding::from(DrainedOntoSpare { places, pdb }).hint(HINT))),
            None => ctx.remark(PendingWithoutSpare { workload, places }),
        }
    }
}

/// The workloads that have room for an extra pod only because Gauntlet gave the cluster a spare node. This module calls
/// such a workload "cramped".
fn with_spare<'a>(ctx: &ScenarioContext, manifests: &Manifests<'a>) -> Vec<NeedsSpareNode<'a>> {
    if ctx.has_given_nodes || ctx.overlay_contract().overlay.nodes.is_some() || ctx.access().is_shared {
        return vec![];
    }
    let node_total = ctx.cluster().workers().len() as u64;
    node_count::cramped(manifests).into_iter().filter(|cramped| cramped.places < node_total).collect()
}

fn places(cramped: &NeedsSpareNode<'_>) -> String {
    plural(cramped.places as usize, if cramped.is_by_zone { "zone" } else { "node" })
}

/// Whether a new pod has to be ready before an old one goes. Kubernetes rounds a percentage in `maxUnavailable` down,
/// but allows one unavailable pod if `maxSurge` is also zero.
fn rollout_needs_spare(cramped: &NeedsSpareNode<'_>) -> bool {
    let workload = cramped.workload;
    let strategy = &workload.manifest.object["spec"]["strategy"];
    let hundredths_of_pods = |key: &str| {
        let amount = &strategy["rollingUpdate"][key];
        let percent: u64 = amount.as_str().and_then(|text| text.strip_suffix('%')?.parse().ok()).unwrap_or(25);
        amount.as_u64().map_or(percent.saturating_mul(workload.initial_replicas()), |pods| pods.saturating_mul(100))
    };
    let surges_first = hundredths_of_pods("maxUnavailable") < 100 && hundredths_of_pods("maxSurge") > 0;
    workload.kind == "Deployment" && strategy["type"] != "Recreate" && surges_first && cramped.excludes_next_revision
}

/// Whether evicted pods that cannot be scheduled elsewhere would use up their PDB before the last pod has left the
/// node.
fn drain_needs_spare(allowed: usize, evicted: usize, unplaced: usize) -> bool {
    allowed > 0 && evicted > allowed && unplaced >= allowed
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn deployment(name: &str, replicas: u32, mut rule: Value, strategy: &Value) -> Value {
        rule["labelSelector"] = json!({"matchLabels": {"app": name}});
        let affinity = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [rule]}});
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": {"affinity": affinity, "containers": []}});
        let spec = json!({"replicas": replicas, "strategy": strategy, "template": template});
        json!({"kind": "Deployment", "metadata": {"name": name}, "spec": spec})
    }

    #[test]
    fn a_rollout_needs_the_spare_node_if_it_surges_first_and_all_places_are_taken() {
        let host = json!({"topologyKey": "kubernetes.io/hostname"});
        let zone = json!({"topologyKey": "topology.kubernetes.io/zone"});
        let of_revision = json!({"topologyKey": "kubernetes.io/hostname", "matchLabelKeys": ["pod-template-hash"]});
        let recreate = json!({"type": "Recreate"});
        for (replicas, rule, strategy, of_other, expected) in [
            (3, &host, json!({}), 1, true),
            (2, &host, json!({}), 1, false),
            (4, &host, json!({}), 1, false),
            (4, &host, json!({"rollingUpdate": {"maxUnavailable": 0}}), 1, true),
            (3, &host, json!({"rollingUpdate": {"maxUnavailable": "34%"}}), 1, false),
            (3, &host, json!({"rollingUpdate": {"maxSurge": 0}}), 1, false),
            (3, &host, recreate.clone(), 1, false),
            (3, &of_revision, json!({}), 1, false),
            (3, &host, json!({}), 5, false),
            (3, &zone, json!({}), 5, true),
        ] {
            let other = deployment("other", of_other, host.clone(), &recreate);
            let manifests = Manifest::rendered(&[deployment("web", replicas, rule.clone(), &strategy), other]);
            let found = node_count::cramped(&Manifests::new(&manifests)).iter().any(rollout_needs_spare);
            assert_eq!(found, expected, "{replicas} {rule} {strategy} beside {of_other}");
        }
    }

    #[test]
    fn a_drain_needs_it_only_if_it_has_to_wait_for_a_pod_without_a_place() {
        for (allowed, evicted, unplaced, expected) in [(1, 1, 1, false), (1, 2, 2, true), (2, 3, 1, false)] {
            assert_eq!(drain_needs_spare(allowed, evicted, unplaced), expected, "{allowed} {evicted} {unplaced}");
        }
    }
}
