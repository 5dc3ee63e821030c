//! Chooses the nodes to stop: those whose loss affects the deployment most.

pub mod pods;
pub mod shards;

use gauntlet_checks::experiment::store::Layout;
use gauntlet_cluster::nodes::is_controlled;
use gauntlet_cluster::ready;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use pods::{bound_pods, is_behind, node_of};
use std::sync::Arc;

/// The group of nodes whose loss is most disruptive, or `None` if no group has a pod of the deployment. A group is
/// preferred if its loss would leave one of the `stores` unable to fail over. Groups are ranked by how many of the
/// following they take down, in this order: pods that would not come back, whole Services with several replicas, whole
/// workloads with several replicas, volumes that are promised to be bound to their node, whole stores, and pods of the
/// deployment. On a tie, the first group wins.
pub fn most_disruptive<'a>(
    ctx: &ScenarioContext,
    groups: &'a [Vec<String>],
    stores: &[Layout],
) -> Option<&'a [String]> {
    Placement::current(ctx)
        .most_disruptive_group(groups, |group| stores.iter().any(|store| store.obstacle(group).is_some()))
}

/// The node of each pod in a set; `None` for an unscheduled pod.
type Nodes = Vec<Option<String>>;

/// Where the pods of a deployment are.
#[derive(Default)]
struct Placement {
    /// Running pods that are neither restarted nor replaced.
    irreplaceable: Nodes,
    /// One entry per Service with several replicas.
    services: Vec<Nodes>,
    /// One entry per workload with several pods. This also covers workloads without a Service, such as queue workers.
    workloads: Vec<Nodes>,
    /// Pods whose volumes are bound to their node.
    bound: Nodes,
    stores: Vec<Nodes>,
    all: Nodes,
}

impl Placement {
    fn current(ctx: &ScenarioContext) -> Self {
        let snapshot = ctx.view().snapshot();
        let deployment = ctx.overlay_contract();
        let pods = || {
            ctx.workloads.iter().flat_map(|workload| workload.pods(&snapshot)).filter(|pod| !ready::is_finished(pod))
        };
        let services = ctx.endpoints.iter().filter(|endpoint| endpoint.replicas > 1);
        let serving = ctx.workloads.iter().filter(|workload| workload.is_serving());
        let members = deployment.stores().map(|store| {
            let workloads = deployment.workloads_of(store).into_iter();
            workloads.flat_map(|workload| ready::pods_of(workload, &snapshot)).collect::<Vec<_>>()
        });
        Self {
            irreplaceable: nodes_of(pods().filter(|pod| is_irreplaceable(pod))),
            services: services.map(|endpoint| nodes_of(pods().filter(|pod| is_behind(endpoint, pod)))).collect(),
            workloads: serving
                .map(|workload| nodes_of(workload.pods(&snapshot)))
                .filter(|nodes| nodes.len() > 1)
                .collect(),
            bound: nodes_of(bound_pods(deployment, &snapshot).iter().map(|(.., pod)| pod)),
            stores: members.map(|pods| nodes_of(pods.iter())).collect(),
            all: nodes_of(pods()),
        }
    }

    fn most_disruptive_group<'a>(
        &self,
        groups: &'a [Vec<String>],
        stops_store: impl Fn(&[String]) -> bool,
    ) -> Option<&'a [String]> {
        let losses = |group: &[String]| {
            let is_lost = |node: &Option<String>| node.as_ref().is_some_and(|node| group.contains(node));
            let count_wholly_lost = |pod_sets: &[Nodes]| {
                pod_sets.iter().filter(|nodes| !nodes.is_empty() && nodes.iter().all(is_lost)).count()
            };
            let lost = |pods: &Nodes| pods.iter().filter(|node| is_lost(node)).count();
            let sets = (
                count_wholly_lost(&self.services),
                count_wholly_lost(&self.workloads),
                lost(&self.bound),
                count_wholly_lost(&self.stores),
            );
            (stops_store(group), lost(&self.irreplaceable), sets, lost(&self.all))
        };
        let groups = groups.iter().map(|group| (losses(group), group.as_slice()));
        groups.filter(|((.., pods), _)| *pods > 0).rev().max_by_key(|(losses, _)| *losses).map(|(_, group)| group)
    }
}

/// Whether a pod is running, has no controller, and has the restart policy `Never`.
fn is_irreplaceable(pod: &Pod) -> bool {
    ready::phase_of(pod) == Some("Running")
        && !is_controlled(pod)
        && pod.spec.as_ref().is_some_and(|spec| spec.restart_policy.as_deref() == Some("Never"))
}

fn nodes_of<'a>(pods: impl Iterator<Item = &'a Arc<Pod>>) -> Nodes {
    pods.map(|pod| node_of(pod).cloned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_whole_service_counts_before_a_workload_a_store_and_the_number_of_pods() {
        // Each letter is one pod and names its node; `-` is an unscheduled pod.
        let nodes = |pods: &str| pods.chars().map(|node| (node != '-').then(|| node.to_string())).collect::<Nodes>();
        let groups = ["a", "b", "c"].map(|node| vec![node.to_owned()]);
        for (service, workload, store, all, expected) in [
            ("cc", "bb", "a", "aaabbcc", Some("c")),
            ("ac", "bb", "a", "aaabbc", Some("b")),
            ("c-", "bb", "a", "aaabbc-", Some("b")),
            ("ab", "ab", "c", "aabbc", Some("c")),
            ("ab", "ab", "", "abb", Some("b")),
            ("bc", "bc", "", "bc", Some("b")),
            ("", "", "", "d-", None),
        ] {
            let [services, workloads, stores] = [service, workload, store].map(|pods| vec![nodes(pods)]);
            let placement = Placement { services, workloads, stores, all: nodes(all), ..Placement::default() };
            let chosen = placement.most_disruptive_group(&groups, |_| false);
            assert_eq!(chosen.map(|group| group[0].as_str()), expected, "{service} {workload} {store} {all}");
        }
        let bound = nodes("c");
        let stores = vec![nodes("a")];
        let placement = Placement { bound, stores, all: nodes("aabc"), ..Placement::default() };
        assert_eq!(placement.most_disruptive_group(&groups, |_| false), Some(groups[2].as_slice()));
        let placement = Placement { services: vec![nodes("aa")], all: nodes("aaabbc"), ..Placement::default() };
        assert_eq!(placement.most_disruptive_group(&groups, |group| group == ["c"]), Some(groups[2].as_slice()));
        let placement = Placement { irreplaceable: nodes("b"), ..placement };
        assert_eq!(placement.most_disruptive_group(&groups, |_| false), Some(groups[1].as_slice()));
    }

    #[test]
    fn only_a_running_pod_without_controller_and_restarts_is_irreplaceable() {
        let job = |controller| {
            json!([{
                "apiVersion": "batch/v1",
                "kind": "Job",
                "name": "job",
                "uid": "1",
                "controller": controller,
            }])
        };
        for (owners, policy, phase, expected) in [
            (json!(null), "Never", "Running", true),
            (json!(null), "Never", "Succeeded", false),
            (json!(null), "Always", "Running", false),
            (job(true), "Never", "Running", false),
            (job(false), "Never", "Running", true),
        ] {
            let spec = json!({"containers": [], "restartPolicy": policy});
            let pod = json!({"metadata": {"ownerReferences": owners}, "spec": spec, "status": {"phase": phase}});
            assert_eq!(is_irreplaceable(&serde_json::from_value(pod.clone()).unwrap()), expected, "{pod}");
        }
    }
}
