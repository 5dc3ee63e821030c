//! Samples the clients' histories, the restarts of containers, the answers to evictions, and the files of pods.

use super::{Cue, Moment};
use crate::experiments::calls::probes;
use crate::experiments::eviction::pdbs::allowed;
use crate::experiments::placement::pods::node_of;
use gauntlet_checks::experiment::calls::SAMPLE_LENGTH;
use gauntlet_checks::experiment::recording::{Caller, EvictionAnswer, EvictionSample, Listing};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::images;
use gauntlet_cluster::nodes::{self, Eviction};
use gauntlet_cluster::ready::{is_finished, is_ready, pods_of};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding};
use gauntlet_manifests::list;
use gauntlet_model::contract::object::Disruption;
use gauntlet_recording::Subject;
use gauntlet_stores::confirmed::Unusable;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Value, json};
use std::sync::Arc;

/// Before the first fault, the clients run for the length of one sample of requests, as a baseline under the same load.
pub(super) async fn histories(cue: Cue<'_>) -> Result<(), Error> {
    if cue.stage.read(|reader| reader.recording.faults.is_empty()) {
        tokio::time::sleep(SAMPLE_LENGTH).await;
    }
    cue.reach(Moment::Recovered).await;
    let sample = async || {
        let read_us = now_us();
        let histories = cue.stage.experiment.fleet.peek().await?;
        let histories = histories.into_iter().map(|(client, history)| (client.to_owned(), history)).collect();
        cue.stage.observe(|observed| observed.histories = Some((read_us, histories)));
        Ok(())
    };
    cue.repeat(sample).await
}

pub(super) async fn restarts(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let workloads: Vec<_> = ctx.workloads.iter().filter(|workload| workload.is_serving()).collect();
    let began_us = cue.stage.read(|reader| reader.interval.began_us);
    let snapshot = ctx.view().snapshot();
    let before = probes::exits(ctx, &workloads).await?;
    if cue.reach(Moment::Recovered).await {
        let exits = before.into_iter().zip(probes::exits(ctx, &workloads).await?);
        let callers = workloads.iter().zip(exits).map(|(workload, (before, after))| Caller {
            namespace: workload.namespace.clone(),
            name: workload.name.clone(),
            tolerated: probes::tolerated(workload, &snapshot, began_us),
            before,
            after,
        });
        cue.stage.observe(|observed| observed.callers = Some(callers.collect()));
    }
    Ok(())
}

/// While nodes are lost, asks in a dry run for the eviction of a pod that a promised PDB has to protect.
pub(super) async fn evictions(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let sample = async || {
        let lost = cue.stage.lost_nodes();
        let pdbs: Vec<_> = ctx.overlay_contract().pdbs().filter(|_| !lost.is_empty()).collect();
        for pdb in pdbs {
            let Some(pod) = protected(&pods_of(pdb.workload, &ctx.view().snapshot()), &lost, pdb.allows) else {
                continue;
            };
            let answer = match nodes::evict_in_dry_run(ctx.access(), &pdb.workload.namespace, &pod).await {
                Ok(Eviction::Refused { .. }) => EvictionAnswer::Refused,
                Ok(Eviction::Granted) => EvictionAnswer::Granted,
                _ => EvictionAnswer::None,
            };
            let sample = EvictionSample { at_us: now_us(), workload: pdb.workload.name.value.clone(), pod, answer };
            cue.stage.observe(|observed| observed.evictions.push(sample));
        }
        Ok(())
    };
    cue.repeat(sample).await
}

/// Lists the files before the faults and after the recovery.
pub(super) async fn files(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let mut all = listings(ctx).await;
    if cue.reach(Moment::Recovered).await {
        all.extend(listings(ctx).await);
        cue.stage.observe(|observed| observed.files = Some(all));
    }
    Ok(())
}

/// The files of the ready containers with PVCs whose storage Gauntlet's clients cannot test, as their nodes see them.
async fn listings(ctx: &ScenarioContext) -> Vec<Listing> {
    let snapshot = ctx.view().snapshot();
    let workloads = ctx.workloads.iter().filter(|workload| workload.is_serving() && !has_driver(ctx, &workload.name));
    let pods: Vec<_> = workloads
        .flat_map(|workload| workload.pods(&snapshot).filter(|pod| is_ready(pod)).map(move |pod| (workload, pod)))
        .collect();
    let mut listings = Vec::new();
    for (workload, pod) in pods {
        let spec = json!(pod.spec);
        for container in list(&spec, "containers") {
            let pvcs: Vec<String> = pvc_paths(&spec, container).into_iter().map(str::to_owned).collect();
            if pvcs.is_empty() || images::is_substitute(container, &ctx.overlay_contract().contract.images) {
                continue;
            }
            let name = container["name"].as_str().unwrap_or_default();
            let files = ctx.cluster().files(&workload.namespace, &pod.name_any(), name).await.map_err(Finding::from);
            listings.push(Listing { workload: workload.name.clone(), pvcs, files });
        }
    }
    listings
}

/// Whether the workload belongs to a store that Gauntlet has a driver for. A store that cannot be tested counts too,
/// unless it is listed as expected to be untested.
fn has_driver(ctx: &ScenarioContext, workload: &str) -> bool {
    let untestable = ctx.unusable_stores().iter().filter(|(store, why)| {
        matches!(why, Unusable::Untestable(_)) && !ctx.is_expected_untested(Subject::store(&store.name.value))
    });
    ctx.overlay_contract().stores().chain(untestable.map(|(store, _)| store)).any(|store| store.involves(workload))
}

/// Where a container of this pod may write to PVCs.
fn pvc_paths<'a>(pod: &Value, container: &'a Value) -> Vec<&'a str> {
    let is_writable = |pvc: &Value| pvc.is_object() && pvc["readOnly"] != true;
    let is_pvc = |name: &Value| {
        list(pod, "volumes").any(|volume| volume["name"] == *name && is_writable(&volume["persistentVolumeClaim"]))
    };
    let mounts = list(container, "volumeMounts").filter(|mount| mount["readOnly"] != true && is_pvc(&mount["name"]));
    mounts.filter_map(|mount| mount["mountPath"].as_str()).collect()
}

/// A ready pod outside of the lost nodes, if the promised PDB allows no further eviction.
fn protected(pods: &[Arc<Pod>], lost: &[String], allows: Disruption) -> Option<String> {
    let wanted: Vec<_> =
        pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_finished(pod)).collect();
    let is_left = |pod: &Pod| is_ready(pod) && node_of(pod).is_some_and(|node| !lost.contains(node));
    let left: Vec<_> = wanted.iter().filter(|pod| is_left(pod)).collect();
    let [all, missing] = [wanted.len(), wanted.len() - left.len()].map(|pods| u32::try_from(pods).unwrap_or(u32::MAX));
    left.first().filter(|_| missing >= allowed(allows, all)).map(|pod| pod.name_any())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pod_is_protected_once_the_lost_ones_use_up_the_pdb() {
        let pod = |node: &&str| {
            let pod = json!({"metadata": {"name": node}, "spec": {"nodeName": node, "containers": []},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        for (nodes, allows, expected) in [
            (&["lost", "a", "b"][..], Disruption::MinAvailable(2), Some("a")),
            (&["lost", "a", "b"], Disruption::MaxUnavailable(1), Some("a")),
            (&["lost", "a", "b"], Disruption::MinAvailable(1), None),
            (&["lost", "a", "b", "c"], Disruption::MinAvailable(2), None),
            (&["a", "b"], Disruption::MaxUnavailable(1), None),
            (&["lost"], Disruption::MinAvailable(1), None),
        ] {
            let pods: Vec<Arc<Pod>> = nodes.iter().map(pod).collect();
            assert_eq!(protected(&pods, &["lost".to_owned()], allows).as_deref(), expected, "{nodes:?} {allows:?}");
        }
    }
}
