//! Labels the nodes of a cluster that a run has created, so that the scheduler spreads pods as on a managed cluster.
//!
//! A managed cluster has every node in a zone, and shows no control plane node. The scheduler counts a tainted node as
//! an empty domain of a topology spread constraint, unless the node lacks the constraint's label. With `maxSkew: 1` and
//! `DoNotSchedule`, a control plane node with that label would allow only one pod in each of the other domains.
//!
//! Rules: kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints.

use crate::access::{Access, error_message};
use crate::remote::nodes::CONTROL_PLANE;
use futures::future::try_join_all;
use gauntlet_findings::Error;
use gauntlet_manifests::node_count::{HOSTNAME, ZONE};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list};
use k8s_openapi::api::core::v1::Node;
use kube::ResourceExt;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The number of nodes in each of the [`Zones::Shared`].
pub const NODES_PER_ZONE: usize = 2;

/// How the workers are divided into zones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Zones {
    /// Each worker is a zone of its own, unless the cluster has zones already.
    OfOneNode,
    /// `zone-1`, `zone-2` and so on, each with [`NODES_PER_ZONE`] workers.
    Shared,
}

/// Puts the `workers` into zones, and takes the control plane nodes out of all topology spreads. `objects` are the
/// manifests that will be deployed.
pub async fn arrange(access: &Access, workers: &[String], zones: Zones, objects: &[Value]) -> Result<(), Error> {
    let api: Api<Node> = Api::all(access.client.clone());
    let nodes = crate::nodes::list(access).await?;
    let manifests = Manifest::rendered(objects);
    let keeps_control_plane = Manifests::new(&manifests).workloads.iter().any(needs_control_plane_labels);
    let changes = changed_labels(&nodes, workers, zones, keeps_control_plane);
    let patches = changes.iter().map(async |(node, labels)| {
        let patch = Patch::Merge(json!({"metadata": {"labels": labels}}));
        let labelled = api.patch(node, &PatchParams::default(), &patch).await;
        labelled.map_err(|error| Error::harness(format!("cannot label the node {node}: {}", error_message(&error))))
    });
    try_join_all(patches).await.map(drop)
}

/// The labels to set on each node; `null` removes a label.
fn changed_labels(
    nodes: &[Node],
    workers: &[String],
    zones: Zones,
    keeps_control_plane: bool,
) -> BTreeMap<String, Value> {
    let is_worker = |node: &Node| workers.contains(&node.name_any());
    let has_zones = nodes.iter().any(|node| is_worker(node) && node.labels().contains_key(ZONE));
    let mut changes = BTreeMap::new();
    for (index, worker) in workers.iter().enumerate() {
        let zone = match zones {
            Zones::Shared => format!("zone-{}", index / NODES_PER_ZONE + 1),
            Zones::OfOneNode if has_zones => continue,
            Zones::OfOneNode => worker.clone(),
        };
        changes.insert(worker.clone(), json!({ZONE: zone}));
    }
    for node in nodes {
        let repels_pods =
            node.spec.iter().flat_map(|spec| spec.taints.iter().flatten()).any(|taint| taint.key == CONTROL_PLANE);
        if repels_pods && !keeps_control_plane {
            changes.insert(node.name_any(), json!({HOSTNAME: null, ZONE: null}));
        }
    }
    changes
}

/// Whether a workload's pods may run on a control plane node, and then need its hostname label: because they ask for
/// such a node and are spread, or because that label binds a local volume to its node.
fn needs_control_plane_labels(workload: &Workload<'_>) -> bool {
    let spec = workload.spec();
    let tolerates = list(spec, "tolerations").any(|toleration| {
        let key = toleration["key"].as_str().unwrap_or_default();
        (key.is_empty() || key == CONTROL_PLANE) && toleration["effect"] != "NoExecute"
    });
    let asks = !spec["nodeSelector"][CONTROL_PLANE].is_null()
        || spec["affinity"]["nodeAffinity"].to_string().contains(CONTROL_PLANE);
    let is_spread = list(spec, "topologySpreadConstraints").next().is_some();
    let has_claims = list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some()
        || list(spec, "volumes")
            .any(|volume| volume["persistentVolumeClaim"].is_object() || volume["ephemeral"].is_object());
    tolerates && ((asks && is_spread) || has_claims)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workers_are_in_zones_and_the_control_plane_is_in_no_domain() {
        let workers = ["a", "b", "c"].map(str::to_owned);
        let hidden = json!({HOSTNAME: null, ZONE: null});
        let in_zones = |[a, b, c]: [&str; 3]| json!({"a": {ZONE: a}, "b": {ZONE: b}, "c": {ZONE: c}, "z": hidden});
        for (labels, zones, keeps_control_plane, expected) in [
            (json!({}), Zones::OfOneNode, false, in_zones(["a", "b", "c"])),
            (json!({ZONE: "own"}), Zones::OfOneNode, false, json!({"z": hidden})),
            (json!({ZONE: "own"}), Zones::OfOneNode, true, json!({})),
            (json!({ZONE: "own"}), Zones::Shared, false, in_zones(["zone-1", "zone-1", "zone-2"])),
        ] {
            let mut nodes =
                workers.iter().map(|name| json!({"metadata": {"name": name, "labels": labels}})).collect::<Vec<_>>();
            let taint = json!({"key": CONTROL_PLANE, "effect": "NoSchedule"});
            nodes.push(json!({"metadata": {"name": "z"}, "spec": {"taints": [taint]}}));
            let nodes: Vec<Node> = serde_json::from_value(nodes.into()).unwrap();
            assert_eq!(
                json!(changed_labels(&nodes, &workers, zones, keeps_control_plane)),
                expected,
                "{labels} {zones:?}"
            );
        }
    }

    #[test]
    fn only_pods_that_may_run_on_the_control_plane_keep_its_labels() {
        let any = json!([{"operator": "Exists"}]);
        let claim = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
        let spread = json!([{"topologyKey": HOSTNAME}]);
        let selector = json!({CONTROL_PLANE: ""});
        for (spec, expected) in [
            (json!({"volumes": claim, "topologySpreadConstraints": spread}), false),
            (json!({"tolerations": [{"key": "gpu", "operator": "Exists"}], "volumes": claim}), false),
            (json!({"tolerations": any, "topologySpreadConstraints": spread}), false),
            (json!({"tolerations": any, "volumes": claim}), true),
            (json!({"tolerations": any, "nodeSelector": selector, "topologySpreadConstraints": spread}), true),
        ] {
            let object = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
                "spec": {"template": {"spec": spec}}});
            let manifests = Manifest::rendered(&[object]);
            let workload = Workload::from_manifest(&manifests[0]).unwrap();
            assert_eq!(needs_control_plane_labels(&workload), expected, "{spec}");
        }
    }
}
