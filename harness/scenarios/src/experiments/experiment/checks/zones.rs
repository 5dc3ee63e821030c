//! Finds the zones of nodes and pods, for the checks that pods and quorums are spread over them.

use crate::experiments::placement::pods::node_of;
use gauntlet_checks::zones::{QUORUM_IN_OTHER_ZONES, SPREAD_OVER_ZONES, ZoneQuorum, ZoneSpread};
use gauntlet_cluster::node_loss::{ZONE, zones};
use gauntlet_cluster::ready::{is_finished, pods_of};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, built_in_check, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::Subject;
use k8s_openapi::api::core::v1::Pod;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

findings! {
    pub TooFewZones = "too-few-zones" => "the cluster needs at least two zones, one of them with several nodes";
    NoZoneSpreadWorkload = "no-zone-spread-workload" => "no workload with several pods asks to be spread over zones";
}

/// The nodes of each zone that can be lost. If there is no such zone, the scenario is skipped.
pub(in crate::experiments::experiment) fn groups_or_skip(ctx: &ScenarioContext) -> Option<Vec<Vec<String>>> {
    let groups = groups(&zones(&ctx.view().snapshot(), ctx.cluster().workers()));
    if groups.is_none() {
        ctx.inapplicable(TooFewZones);
    }
    groups
}

/// Returns `false` if the cluster has no zones, or nothing is meant to be spread over them.
pub(super) async fn spread_over_zones(ctx: &ScenarioContext) -> Result<bool, Error> {
    ctx.view().complete().await;
    let snapshot = ctx.view().snapshot();
    let workers = ctx.cluster().workers();
    if workers.is_empty() {
        return Err(Error::harness("there is no node that may be disturbed"));
    }
    if groups_or_skip(ctx).is_none() {
        return Ok(false);
    }
    let zones = zones(&snapshot, workers);
    let spreads = spreads(&ctx.workloads, &snapshot, &zones);
    if spreads.is_empty() && !is_promised(ctx.overlay_contract()) {
        ctx.inapplicable(NoZoneSpreadWorkload);
        return Ok(false);
    }
    for (workload, spread) in spreads {
        let check = ctx.check(SPREAD_OVER_ZONES, built_in_check::SPREADS.id);
        let check = check.about(Subject::workload(&workload));
        ctx.check_input(ZoneSpread { check, only_zone: spread.err() });
    }
    check_quorums(ctx, &snapshot, &zones);
    Ok(true)
}

/// Whether the contract promises in this overlay that pods are spread over zones, whatever the manifests ask for.
fn is_promised(deployment: OverlayContract<'_>) -> bool {
    deployment.expects(&built_in_check::SPREADS) || deployment.quorums().any(|quorum| quorum.after_zone_loss)
}

/// Checks the quorums that the contract promises after the loss of a zone. Only one zone is stopped, but the placement
/// of the pods shows for every zone whether a quorum would remain. Readiness is not required: the pods' dependencies
/// may be lost with the zone.
fn check_quorums(ctx: &ScenarioContext, snapshot: &Snapshot, zones: &BTreeMap<String, String>) {
    let deployment = ctx.overlay_contract();
    for promised in deployment.quorums().filter(|quorum| quorum.after_zone_loss) {
        let name = &promised.workload.value;
        let quorum = promised.min_ready.value;
        let all = deployment.workload(name).map(|workload| pods_of(workload, snapshot)).unwrap_or_default();
        let staying = all.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_finished(pod));
        let nodes = staying.filter_map(|pod| node_of(pod)).cloned().collect();
        let check = ctx.check(QUORUM_IN_OTHER_ZONES, promised.promise.as_str()).about(Subject::workload(name));
        ctx.check_input(ZoneQuorum { check, quorum, nodes, zones: zones.clone() });
    }
}

/// Groups the nodes by zone, and leaves out zones with a single node. Returns `None` if no group remains, or if the
/// cluster has only one zone.
fn groups(zones: &BTreeMap<String, String>) -> Option<Vec<Vec<String>>> {
    let mut groups = BTreeMap::<&String, Vec<String>>::new();
    for (node, zone) in zones {
        groups.entry(zone).or_default().push(node.clone());
    }
    let has_others = groups.len() > 1;
    let groups: Vec<Vec<String>> = groups.into_values().filter(|nodes| nodes.len() > 1).collect();
    (has_others && !groups.is_empty()).then_some(groups)
}

/// The workloads with several pods that request zone spreading, each with `Err(zone)` if all its pods are in one zone.
fn spreads(
    workloads: &[WorkloadRef],
    snapshot: &Snapshot,
    zones: &BTreeMap<String, String>,
) -> Vec<(String, Result<(), String>)> {
    let spread = |workload: &WorkloadRef| {
        let pods: Vec<&Arc<Pod>> = workload.pods(snapshot).collect();
        let wants_spread = pods.len() > 1 && pods.iter().any(|pod| wants_zones(pod));
        let node = |pod: &&Arc<Pod>| zones.get(pod.spec.as_ref()?.node_name.as_ref()?);
        let used_zones: BTreeSet<&String> = pods.iter().filter_map(node).collect();
        wants_spread.then(|| match used_zones.first() {
            Some(zone) if used_zones.len() == 1 => (workload.name.clone(), Err((*zone).clone())),
            _ => (workload.name.clone(), Ok(())),
        })
    };
    workloads.iter().filter_map(spread).collect()
}

/// Whether a pod requires or prefers spreading over zones.
fn wants_zones(pod: &Pod) -> bool {
    let Some(spec) = &pod.spec else { return false };
    let mut constraints = spec.topology_spread_constraints.iter().flatten();
    let pod_anti_affinity = spec.affinity.as_ref().and_then(|affinity| affinity.pod_anti_affinity.as_ref());
    let required = pod_anti_affinity
        .iter()
        .flat_map(|anti_affinity| anti_affinity.required_during_scheduling_ignored_during_execution.iter().flatten());
    let preferred = pod_anti_affinity
        .iter()
        .flat_map(|anti_affinity| anti_affinity.preferred_during_scheduling_ignored_during_execution.iter().flatten());
    let mut terms = required.chain(preferred.map(|weighted| &weighted.pod_affinity_term));
    constraints.any(|constraint| constraint.topology_key == ZONE) || terms.any(|term| term.topology_key == ZONE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn zones_of(nodes: &[(&str, &str)]) -> BTreeMap<String, String> {
        nodes.iter().map(|(node, zone)| ((*node).to_owned(), (*zone).to_owned())).collect()
    }

    #[test]
    fn only_zones_of_several_nodes_are_lost_and_only_where_there_are_others() {
        for (nodes, expected) in [
            (&[("a", "1"), ("b", "1"), ("c", "2")][..], Some(vec![vec!["a", "b"]])),
            (&[("a", "1"), ("b", "1"), ("c", "2"), ("d", "2")], Some(vec![vec!["a", "b"], vec!["c", "d"]])),
            (&[("a", "1"), ("b", "1")], None),
            (&[("a", "1"), ("b", "2")], None),
            (&[], None),
        ] {
            let expected = expected
                .map(|all| all.into_iter().map(|names| names.into_iter().map(str::to_owned).collect()).collect());
            assert_eq!(groups(&zones_of(nodes)), expected, "{nodes:?}");
        }
    }

    #[test]
    fn workloads_that_request_zone_spreading_must_span_zones() {
        let constraint = json!({"topologySpreadConstraints": [
            {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "ScheduleAnyway"}]});
        let term = json!({"weight": 1, "podAffinityTerm": {"topologyKey": ZONE}});
        let affinity =
            json!({"affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}}});
        let hosts = json!({"topologySpreadConstraints": [
            {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule"}]});
        let zones = zones_of(&[("a", "1"), ("b", "1"), ("c", "2")]);
        for (spec, nodes, expected) in [
            (&constraint, &["a", "c"][..], Some(Ok(()))),
            (&constraint, &["a", "b"], Some(Err("1".to_owned()))),
            (&affinity, &["a", "b"], Some(Err("1".to_owned()))),
            (&constraint, &["a"], None),
            (&hosts, &["a", "b"], None),
        ] {
            let pod = |node: &&str| -> Arc<Pod> {
                let mut spec: Value = spec.clone();
                (spec["nodeName"], spec["containers"]) = ((*node).into(), json!([]));
                let owner = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u"});
                let metadata = json!({"namespace": "ns", "name": node, "ownerReferences": [owner]});
                Arc::new(serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap())
            };
            let snapshot = Snapshot { pods: nodes.iter().map(pod).collect(), ..Snapshot::default() };
            let found = spreads(&[WorkloadRef::new("StatefulSet", "ns", "db")], &snapshot, &zones);
            assert_eq!(found.into_iter().next().map(|(_, spread)| spread), expected, "{spec} {nodes:?}");
        }
    }
}
