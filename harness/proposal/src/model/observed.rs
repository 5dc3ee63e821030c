//! Adds the workloads, Ingresses and requests of the manifests for which the contract has no entry.

use super::{Model, parse};
use crate::{inventory, startup_timeout, stores};
use gauntlet_core::contract::objective::Serving;
use gauntlet_core::contract::section::Section;
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_core::contract::{Contract, OverlayContract};
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::problem::Problems;
use gauntlet_core::{Finding, dns, findings};
use serde_json::{Value, json};
use std::collections::BTreeSet;

findings! {
    pub NoReplicas { workloads: Vec<String> } = "no-replicas"
        => format!("not tested, since the manifests give them no replicas: {}", workloads.join(", "));
}

pub(super) fn add(
    model: &mut Model,
    written: OverlayContract<'_>,
    known: &Manifests<'_>,
    sections: &[Section],
) -> Result<(), Problems> {
    let observed = parse(written, entries(known, sections))?;
    let contract = &mut model.contract;
    contract.has_pdbs = known.by_kind("PodDisruptionBudget").next().is_some();
    contract.has_autoscalers = known.by_kind("HorizontalPodAutoscaler").any(|scaler| can_scale(scaler, known));
    contract.has_policies = known.by_kind("NetworkPolicy").any(|policy| policy.group() == "networking.k8s.io");
    if !contract.origin.limits_startup {
        contract.steady_state.within = observed.steady_state.within;
    }
    for workload in observed.workloads {
        add_workload(contract, written, workload);
    }
    let has_ingress = |name: &str| written.ingresses().any(|ingress| ingress.name.value == name);
    contract.ingresses.extend(observed.ingresses.into_iter().filter(|ingress| !has_ingress(&ingress.name)));
    for endpoint in observed.endpoints {
        if !written.endpoints().any(|other| other.is_of_service() && other.service() == endpoint.service()) {
            contract.endpoints.push(Serving { is_inferred: true, ..endpoint });
        }
    }
    stores::remove_replaced(contract, known);
    model.remarks.extend(without_replicas(written, known));
    Ok(())
}

fn entries(known: &Manifests<'_>, sections: &[Section]) -> Value {
    // Workloads with zero replicas have no pods to check.
    let started = known.workloads.iter().filter(|workload| workload.initial_replicas() > 0);
    let workloads = started.map(|workload| inventory::row(workload, known, true, sections).into_value());
    let ingresses = known.by_kind("Ingress").map(|ingress| json!({"name": ingress.name(), "routes": []}));
    json!({
        "workloads": workloads.chain(unlabelled_cron_jobs(known)).collect::<Value>(),
        "ingresses": ingresses.collect::<Value>(),
        "endpoints": stores::endpoints(known),
        "steadyState": {"within": format!("{}s", startup_timeout::steady_within(known))},
    })
}

fn add_workload(contract: &mut Contract, written: OverlayContract<'_>, observed: WorkloadEntry) {
    if written.workload(&observed.name).is_none() {
        contract.workloads.push(WorkloadEntry { is_unlisted: true, ..observed });
        return;
    }
    for listed in contract.workloads.iter_mut().filter(|listed| listed.name.value == observed.name.value) {
        listed.inferred_replicas = observed.replicas;
    }
}

fn without_replicas(written: OverlayContract<'_>, known: &Manifests<'_>) -> Option<Finding> {
    let idle = known
        .workloads
        .iter()
        .filter(|workload| workload.initial_replicas() == 0 && written.workload(workload.name).is_none());
    let names: BTreeSet<String> = idle.map(|workload| workload.name.to_owned()).collect();
    (!names.is_empty()).then(|| NoReplicas { workloads: names.into_iter().collect() }.into())
}

/// Entries for CronJobs whose pods have no labels, so that their Jobs can be run.
/// The label selects no pod of another workload.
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
fn can_scale(scaler: &Manifest, manifests: &Manifests<'_>) -> bool {
    let spec = &scaler.object["spec"];
    let least = spec["minReplicas"].as_u64().unwrap_or(1);
    spec["maxReplicas"].as_u64().is_some_and(|most| least <= most)
        && manifests.workloads.iter().any(|workload| workload.initial_replicas() > 0 && workload.is_scaled_by(scaler))
}
