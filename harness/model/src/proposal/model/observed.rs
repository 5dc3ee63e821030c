//! Adds entries to the model for the workloads, Ingresses and store endpoints that are in the manifests but not in the
//! contract.

use super::{Model, parse};
use crate::contract::objective::Serving;
use crate::contract::section::Section;
use crate::contract::workload::WorkloadEntry;
use crate::contract::{Contract, OverlayContract};
use crate::proposal::{inventory, startup_timeout, stores};
use gauntlet_findings::problem::Problems;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, dns};
use serde_json::{Value, json};
use std::collections::BTreeSet;

findings! {
    pub NoReplicas { workloads: Vec<String> } = "no-replicas"
        => format!("not tested, since the manifests give them no replicas: {}", workloads.join(", "));
}

pub(super) fn add(
    model: &mut Model,
    user_contract: OverlayContract<'_>,
    manifests: &Manifests<'_>,
    sections: &[Section],
) -> Result<(), Problems> {
    let inferred = parse(user_contract, entries(manifests, sections))?;
    let contract = &mut model.contract;
    contract.has_pdbs = manifests.by_kind("PodDisruptionBudget").next().is_some();
    let started = manifests.workloads.iter().filter(|workload| workload.initial_replicas() > 0);
    contract.has_autoscalers = started.flat_map(|workload| manifests.scalers(workload)).any(can_scale);
    contract.has_policies = manifests.by_kind("NetworkPolicy").any(|policy| policy.group() == "networking.k8s.io");
    if !contract.origin.limits_startup {
        contract.steady_state.within = inferred.steady_state.within;
    }
    for workload in inferred.workloads {
        add_workload(contract, user_contract, workload);
    }
    let has_ingress = |name: &str| user_contract.ingresses().any(|ingress| ingress.name.value == name);
    contract.ingresses.extend(inferred.ingresses.into_iter().filter(|ingress| !has_ingress(&ingress.name)));
    for endpoint in inferred.endpoints {
        if !user_contract.endpoints().any(|other| other.is_of_service() && other.service() == endpoint.service()) {
            contract.endpoints.push(Serving { is_inferred: true, ..endpoint });
        }
    }
    stores::remove_replaced(contract, manifests);
    model.remarks.extend(without_replicas(user_contract, manifests));
    Ok(())
}

fn entries(manifests: &Manifests<'_>, sections: &[Section]) -> Value {
    // Workloads with zero replicas have no pods to check.
    let started = manifests.workloads.iter().filter(|workload| workload.initial_replicas() > 0);
    let workloads = started.map(|workload| inventory::row(workload, manifests, true, sections).into_value());
    let ingresses = manifests.by_kind("Ingress").map(|ingress| json!({"name": ingress.name(), "routes": []}));
    json!({
        "workloads": workloads.chain(unlabelled_cron_jobs(manifests)).collect::<Value>(),
        "ingresses": ingresses.collect::<Value>(),
        "endpoints": stores::endpoints(manifests),
        "steadyState": {"within": format!("{}s", startup_timeout::steady_within(manifests))},
    })
}

fn add_workload(contract: &mut Contract, user_contract: OverlayContract<'_>, inferred: WorkloadEntry) {
    if user_contract.workload(&inferred.name).is_none() {
        contract.workloads.push(WorkloadEntry { is_unlisted: true, ..inferred });
        return;
    }
    for listed in contract.workloads.iter_mut().filter(|listed| listed.name.value == inferred.name.value) {
        listed.inferred_replicas = inferred.replicas;
    }
}

fn without_replicas(user_contract: OverlayContract<'_>, manifests: &Manifests<'_>) -> Option<Finding> {
    let idle = manifests
        .workloads
        .iter()
        .filter(|workload| workload.initial_replicas() == 0 && user_contract.workload(workload.name).is_none());
    let names: BTreeSet<String> = idle.map(|workload| workload.name.to_owned()).collect();
    (!names.is_empty()).then(|| NoReplicas { workloads: names.into_iter().collect() }.into())
}

/// Entries for CronJobs whose pods have no labels, so that their Jobs can be run. A contract entry needs labels, so
/// each gets `job-name`, with a value that selects no pod of another workload.
fn unlabelled_cron_jobs(manifests: &Manifests<'_>) -> Vec<Value> {
    let mut names: BTreeSet<&str> = manifests.workloads.iter().map(|workload| workload.name).collect();
    let mut entries = Vec::new();
    for (Workload { kind, name, namespace, .. }, _) in &manifests.unusable {
        if *kind == "CronJob" && dns::is_subdomain(name) && dns::is_label(namespace) && names.insert(*name) {
            entries.push(json!({"name": name, "kind": kind, "namespace": namespace, "labels": {"job-name": name}}));
        }
    }
    entries
}

/// Whether an autoscaler has valid bounds, and targets a workload of the manifests that has replicas.
fn can_scale(scaler: &Manifest) -> bool {
    let spec = &scaler.object["spec"];
    let min_replicas = spec["minReplicas"].as_u64().unwrap_or(1);
    scaler.kind() == "HorizontalPodAutoscaler"
        && spec["maxReplicas"].as_u64().is_some_and(|max_replicas| min_replicas <= max_replicas)
}
