//! Which PDBs select and block which pods.

use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::built_in_check::DRAINS;
use gauntlet_manifests::selector::matches;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::object::Disruption;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::ResourceExt;
use std::sync::Arc;

/// How many evictions a PDB allows when all `replicas` are ready.
pub fn allowed(allows: Disruption, replicas: u32) -> u32 {
    match allows {
        Disruption::MinAvailable(min) => replicas.saturating_sub(min),
        Disruption::MaxUnavailable(max) => max.min(replicas),
    }
}

/// Whether a PDB selects the pod. A PDB without a selector selects no pods. A PDB with an empty selector selects all
/// pods in its namespace.
pub fn selects(pdb: &PodDisruptionBudget, pod: &Pod) -> bool {
    let selector = pdb.spec.as_ref().and_then(|spec| spec.selector.as_ref());
    pdb.namespace() == pod.namespace() && selector.is_some_and(|selector| matches(selector, pod.labels()))
}

/// The name of a PDB that permanently blocks the eviction of one of these pods.
pub fn blocking(snapshot: &Snapshot, pods: &[Arc<Pod>]) -> Option<String> {
    let selects_one = |pdb: &&Arc<PodDisruptionBudget>| {
        pods.iter().any(|pod| pod.metadata.deletion_timestamp.is_none() && selects(pdb, pod))
    };
    snapshot.pdbs.iter().filter(selects_one).find(|pdb| allows_none(pdb)).map(|pdb| pdb.name_any())
}

/// The names of the PDBs that forbid every drain, according to the lint rules for the manifests.
pub fn forbidding(manifests: &[Manifest]) -> Vec<&str> {
    let errors = gauntlet_model::lint::errors(&Manifests::new(manifests)).into_iter();
    errors.filter(|error| error.breaks == DRAINS).map(|error| error.manifest.name()).collect()
}

/// Whether one of the [`forbidding`] PDBs blocks one of these pods as the manifests predict, so that waiting cannot
/// help.
pub fn is_forbidden(snapshot: &Snapshot, pods: &[Arc<Pod>], forbidding: &[&str]) -> bool {
    pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none()).any(|pod| {
        let pdbs: Vec<_> = snapshot.pdbs.iter().filter(|pdb| selects(pdb, pod)).collect();
        pdbs.iter().any(|pdb| forbidding.contains(&pdb.name_any().as_str()) && (pdbs.len() > 1 || allows_none(pdb)))
    })
}

/// Whether the pod's eviction is refused however many pods are ready. That is always so if two PDBs select the pod.
pub fn never_grant(snapshot: &Snapshot, pod: &Pod) -> bool {
    let pdbs: Vec<_> = snapshot.pdbs.iter().filter(|pdb| selects(pdb, pod)).collect();
    pdbs.len() > 1 || pdbs.iter().any(|pdb| allowance(pdb) == 0)
}

/// How many evictions a PDB allows while all of its pods are ready.
pub fn allowance(pdb: &PodDisruptionBudget) -> usize {
    let spare =
        pdb.status.as_ref().map_or(0, |status| status.expected_pods.unwrap_or(0) - status.desired_healthy.unwrap_or(0));
    usize::try_from(spare).unwrap_or(0)
}

/// Whether a PDB allows no eviction although all of its pods are ready. Returns `false` while some pods are not ready,
/// because the PDB may allow evictions once they are.
fn allows_none(pdb: &PodDisruptionBudget) -> bool {
    pdb.status.as_ref().is_some_and(|status| {
        let [expected, healthy, desired] =
            [status.expected_pods, status.current_healthy, status.desired_healthy].map(Option::unwrap_or_default);
        expected > 0 && healthy >= expected && desired >= healthy
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn pdbs_select_pods_by_labels_and_by_expressions() {
        let pod = json!({"metadata": {"namespace": "shop", "labels": {"app": "web", "tier": "front"}}});
        let pod: Pod = serde_json::from_value(pod).unwrap();
        let any_of =
            |values: &[&str]| json!({"matchExpressions": [{"key": "app", "operator": "In", "values": values}]});
        for (namespace, selector, expected) in [
            ("shop", json!({"matchLabels": {"app": "web"}}), true),
            ("shop", json!({"matchLabels": {"app": "db"}}), false),
            ("other", json!({"matchLabels": {"app": "web"}}), false),
            ("shop", any_of(&["db", "web"]), true),
            ("shop", any_of(&["db"]), false),
            ("shop", json!({"matchExpressions": [{"key": "tier", "operator": "DoesNotExist"}]}), false),
            ("shop", json!({}), true),
            ("shop", json!(null), false),
        ] {
            let pdb = json!({"metadata": {"namespace": namespace}, "spec": {"selector": selector}});
            let pdb: PodDisruptionBudget = serde_json::from_value(pdb).unwrap();
            assert_eq!(selects(&pdb, &pod), expected, "{namespace} {selector}");
        }
    }

    #[test]
    fn a_pdb_blocks_only_where_it_lacks_no_pod() {
        let pods = [Arc::new(from_value(json!({"metadata": {"labels": {"app": "web"}}})).unwrap())];
        for (app, [expected, healthy, desired], blocks) in [
            ("web", [3, 3, 3], true),
            ("web", [1, 1, 2], true),
            ("web", [3, 3, 2], false),
            ("web", [3, 2, 2], false),
            ("web", [0, 0, 0], false),
            ("db", [3, 3, 3], false),
        ] {
            let status = json!({"expectedPods": expected, "currentHealthy": healthy, "desiredHealthy": desired});
            let pdb = json!({
                "metadata": {"name": "b"},
                "spec": {"selector": {"matchLabels": {"app": app}}},
                "status": status,
            });
            let snapshot = Snapshot { pdbs: vec![Arc::new(from_value(pdb).unwrap())], ..Snapshot::default() };
            assert_eq!(blocking(&snapshot, &pods).is_some(), blocks, "{app} {status}");
        }
    }
}
