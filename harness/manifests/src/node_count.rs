//! Computes how many nodes a deployment needs. It needs more than the default if its pods must run on separate nodes,
//! or if they request more CPU or memory than the default nodes have.

use super::room;
use super::selector::selects;
use super::workload::Workload;
use super::{Manifest, Manifests, list};
use serde_json::Value;

/// The default number of nodes. It is enough for most deployments, and lets a three-member quorum survive the loss of
/// one node.
pub const MIN_NODES: u64 = 3;

/// The largest number of nodes that a run creates. Manifests that need more are sized for a whole production cluster.
const MAX_NODES: u64 = 16;

pub const HOSTNAME: &str = "kubernetes.io/hostname";
pub const ZONE: &str = "topology.kubernetes.io/zone";

/// A workload whose pods cannot share nodes or zones, so that one more pod would fit only on the spare node that
/// [`nodes_needed`] adds.
#[derive(Clone, Copy)]
pub struct NeedsSpareNode<'a> {
    pub workload: Workload<'a>,
    /// The number of nodes or zones that the pods occupy.
    pub places: u64,
    pub is_by_zone: bool,
    /// Whether the constraint also applies between old and new pods during a rollout, so that a surge pod cannot run
    /// next to an old pod.
    pub excludes_next_revision: bool,
}

/// The number of nodes on which all pods can be scheduled, even while one node is drained.
pub fn nodes_needed(objects: &[Value]) -> u8 {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let with_spare = nodes_taken(&manifests).saturating_add(1);
    let needed = movable(&manifests).map(nodes_for_spread).fold(with_spare, u64::max);
    u8::try_from(needed.clamp(MIN_NODES, MAX_NODES)).unwrap_or(u8::MAX)
}

/// The number of nodes on which a workload's `DoNotSchedule` spread constraints leave at most one pod pending during a
/// drain. A drained node counts as an empty domain, and so does its zone, which has no other node here. Each of the
/// other nodes then takes only `maxSkew` pods.
fn nodes_for_spread(workload: &Workload<'_>) -> u64 {
    let mut needed = 0;
    for constraint in list(workload.spec(), "topologySpreadConstraints") {
        let is_binding = constraint["whenUnsatisfiable"] == "DoNotSchedule"
            && [HOSTNAME, ZONE].contains(&constraint["topologyKey"].as_str().unwrap_or_default())
            && selects(&constraint["labelSelector"], &workload.labels());
        if !is_binding {
            continue;
        }
        needed = needed.max(constraint["minDomains"].as_u64().unwrap_or_default());
        if constraint["nodeTaintsPolicy"] != "Honor" {
            let skew = constraint["maxSkew"].as_u64().unwrap_or_default().max(1);
            needed = needed.max(workload.initial_replicas().saturating_sub(1).div_ceil(skew).saturating_add(1));
        }
    }
    needed
}

/// Returns the workloads that have no room for another pod. Either their pods cannot share a node and occupy every node
/// except the spare one, or they cannot share a zone and occupy at least three zones, which is all that a region
/// usually has.
pub fn cramped<'a>(manifests: &Manifests<'a>) -> Vec<NeedsSpareNode<'a>> {
    let nodes = nodes_taken(manifests).max(MIN_NODES);
    let fills = |cramped: &NeedsSpareNode<'a>| cramped.places >= if cramped.is_by_zone { MIN_NODES } else { nodes };
    let strictest = |workload| {
        exclusions(manifests, workload)
            .into_iter()
            .filter(fills)
            .max_by_key(|exclusion| exclusion.excludes_next_revision)
    };
    movable(manifests).filter_map(strictest).collect()
}

fn nodes_taken(manifests: &Manifests<'_>) -> u64 {
    let exclusive_counts =
        movable(manifests).flat_map(|workload| exclusions(manifests, workload)).map(|exclusion| exclusion.places);
    // If the requests fit on the default number of nodes, no node is added for them, even if evicted pods then have no
    // room during a drain.
    let filled = Some(room::nodes_filled(movable(manifests))).filter(|filled| *filled > MIN_NODES);
    exclusive_counts.chain(filled).max().unwrap_or_default()
}

/// The workloads whose pods can move between nodes. DaemonSets are excluded, since they have one pod on every node.
fn movable<'m, 'a>(manifests: &'m Manifests<'a>) -> impl Iterator<Item = &'m Workload<'a>> {
    manifests.workloads.iter().filter(|workload| workload.is_serving() && workload.kind != "DaemonSet")
}

/// One entry for each required anti-affinity rule and each host port that keeps a workload's pods on separate nodes.
/// Rules about zones count too, because each node is its own zone on the clusters that a run creates.
pub fn exclusions<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Vec<NeedsSpareNode<'a>> {
    let rules = &workload.spec()["affinity"]["podAntiAffinity"];
    let rules = list(rules, "requiredDuringSchedulingIgnoredDuringExecution").filter(|rule| {
        let topology = rule["topologyKey"].as_str().unwrap_or_default();
        [HOSTNAME, ZONE].contains(&topology) && selects(&rule["labelSelector"], &workload.labels())
    });
    let by_rules = rules.map(|rule| NeedsSpareNode {
        workload: *workload,
        places: workload.initial_replicas(),
        is_by_zone: rule["topologyKey"] == ZONE,
        excludes_next_revision: !list(rule, "matchLabelKeys").any(|key| key == "pod-template-hash"),
    });
    let by_ports = host_ports(workload).map(|port| {
        let users = movable(manifests).filter(|other| host_ports(other).any(|used| used == port));
        let places = users.map(Workload::initial_replicas).fold(0, u64::saturating_add);
        NeedsSpareNode { workload: *workload, places, is_by_zone: false, excludes_next_revision: true }
    });
    by_rules.chain(by_ports).collect()
}

/// The host ports of a workload's pods. Two pods with the same host port cannot share a node.
fn host_ports<'a>(workload: &Workload<'a>) -> impl Iterator<Item = u64> + use<'a> {
    let key = if workload.spec()["hostNetwork"] == true { "containerPort" } else { "hostPort" };
    workload.containers().flat_map(|container| list(container, "ports")).filter_map(move |port| port[key].as_u64())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn workload(name: &str, kind: &str, replicas: u32, pod: Value) -> Value {
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": pod});
        json!({"kind": kind, "metadata": {"name": name}, "spec": {"replicas": replicas, "template": template}})
    }

    #[test]
    fn anti_affinity_needs_one_node_per_pod_plus_a_spare() {
        let set = |replicas: u32, app: &str, key: &str| {
            let rule = json!({"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}});
            let affinity = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [rule]}});
            workload("db", "StatefulSet", replicas, json!({"affinity": affinity, "containers": []}))
        };
        for (object, nodes) in [
            (set(5, "db", "kubernetes.io/hostname"), 6),
            (set(4, "db", "topology.kubernetes.io/zone"), 5),
            (set(5, "other", "kubernetes.io/hostname"), 3),
            (set(1, "db", "kubernetes.io/hostname"), 3),
            (set(99, "db", "kubernetes.io/hostname"), 16),
            (json!({"kind": "ConfigMap", "metadata": {"name": "c"}}), 3),
        ] {
            assert_eq!(nodes_needed(std::slice::from_ref(&object)), nodes, "{object}");
        }
    }

    #[test]
    fn a_strict_spread_needs_room_for_the_pods_of_a_drained_node() {
        for (replicas, key, value, nodes) in [
            (3, "maxSkew", json!(1), 3),
            (6, "maxSkew", json!(1), 6),
            (6, "maxSkew", json!(2), 4),
            (5, "topologyKey", json!(HOSTNAME), 5),
            (3, "minDomains", json!(5), 5),
            (6, "nodeTaintsPolicy", json!("Honor"), 3),
            (6, "whenUnsatisfiable", json!("ScheduleAnyway"), 3),
        ] {
            let mut constraint = json!({"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule",
                "labelSelector": {"matchLabels": {"app": "web"}}});
            constraint[key] = value;
            let object = workload("web", "Deployment", replicas, json!({"topologySpreadConstraints": [constraint]}));
            assert_eq!(nodes_needed(&[object]), nodes, "{replicas}: {constraint}");
        }
    }

    #[test]
    fn pods_with_the_same_host_port_need_separate_nodes() {
        let workload = |name: &str, kind: &str, replicas: u32, port: Value| {
            let spec = json!({"hostNetwork": port.get("hostPort").is_none(), "containers": [{"ports": [port]}]});
            workload(name, kind, replicas, spec)
        };
        let objects = [
            workload("a", "Deployment", 3, json!({"hostPort": 9000, "containerPort": 1})),
            workload("b", "StatefulSet", 2, json!({"containerPort": 9000})),
            workload("c", "DaemonSet", 1, json!({"hostPort": 9000, "containerPort": 2})),
            workload("d", "Deployment", 4, json!({"hostPort": 80, "containerPort": 1})),
        ];
        assert_eq!(nodes_needed(&objects), 6);
    }

    #[test]
    fn large_requests_need_more_nodes() {
        for (replicas, cpu, nodes) in [(6, "3", 3), (12, "3", 7), (100, "10m", 3), (12, "32", 3)] {
            let pod = json!({"containers": [{"resources": {"requests": {"cpu": cpu}}}]});
            let object = workload("web", "Deployment", replicas, pod);
            assert_eq!(nodes_needed(&[object]), nodes, "{replicas} of {cpu}");
        }
    }
}
