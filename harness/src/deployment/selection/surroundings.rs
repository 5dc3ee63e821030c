//! Finds objects that affect the deployed pods, but belong to applications of the same cluster that the run does not
//! deploy. Without these objects, a test could pass although the real Namespace would refuse a pod, or a policy would
//! block it.

use crate::deployment::repository::Application;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::selector::service_selects;
use gauntlet_manifests::workload::Workload;

pub fn objects(all: &[Application], chosen: &[usize]) -> Vec<Manifest> {
    let chosen_manifest = || chosen.iter().flat_map(|at| all[*at].manifests());
    let mut found = Vec::new();
    for (_, other) in
        all.iter().enumerate().filter(|(at, application)| !chosen.contains(at) && application.overlays.is_empty())
    {
        let siblings = chosen
            .iter()
            .map(|at| &all[*at])
            .filter(|application| application.cluster == other.cluster || application.suppliers.contains(&other.name))
            .flat_map(Application::manifests);
        let workloads = Vec::from_iter(
            siblings.filter_map(|manifest| Workload::from_manifest(manifest).or(Workload::from_pod(manifest))),
        );
        let affecting =
            other.manifests().iter().filter(|manifest| workloads.iter().any(|pods| affects(manifest, pods)));
        let is_new = |manifest: &&Manifest| {
            manifest.kind() == "Namespace"
                || !chosen_manifest().any(|chosen_manifest| super::is_same(chosen_manifest, manifest))
        };
        found.extend(affecting.filter(is_new).cloned());
    }
    found
}

fn affects(manifest: &Manifest, workload: &Workload<'_>) -> bool {
    let spec = &manifest.object["spec"];
    match manifest.kind() {
        "Namespace" => manifest.name() == workload.namespace && manifest.object["metadata"]["labels"].is_object(),
        _ if manifest.namespace() != workload.namespace => false,
        "LimitRange" | "ResourceQuota" => true,
        "NetworkPolicy" => spec["podSelector"].is_null() || workload.is_selected(&spec["podSelector"]),
        "PodDisruptionBudget" => workload.is_selected(&spec["selector"]),
        "Service" => service_selects(&spec["selector"], &workload.labels()),
        "HorizontalPodAutoscaler" => workload.is_scaled_by(manifest),
        _ => false,
    }
}
