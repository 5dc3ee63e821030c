//! Evicts the pods of a PDB on purpose. The API must grant the evictions that the PDB allows, and refuse one more.

use crate::experiments::eviction::pdbs::{allowed, selects};
use gauntlet_checks::disruption::{self, Evictions, Late};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::nodes::{self, Eviction};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{not_yet, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::object::Pdb;
use gauntlet_model::contract::reference::Ref;
use gauntlet_model::contract::workload::WorkloadEntry;
use gauntlet_recording::Subject;
use gauntlet_recording::timeline::Action;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

/// How long the pods of a PDB may take to be ready again after the evictions. The contract's steady-state timeout
/// applies instead if it is longer.
const READY_AGAIN_WITHIN: Duration = Duration::from_secs(120);

/// How long the controller may take to count the pods of a PDB.
const COUNTED_WITHIN: Duration = Duration::from_secs(30);

/// How long to retry while the API server is throttling.
const THROTTLING_TIMEOUT: Duration = Duration::from_secs(60);

/// Evicts pods of a PDB's workload one after the other, without waiting for replacements. Stops when the API refuses an
/// eviction, or has granted one more than the contract allows. Then waits until all pods are ready again.
///
/// # Errors
/// The pods were not all ready and counted by the PDB at the start, or the API neither granted nor refused an eviction.
pub async fn exhaust(ctx: &ScenarioContext, pdb: Pdb<'_>) -> Result<Evictions, Error> {
    let workload = pdb.workload;
    let replicas = ctx.overlay_contract().replicas(workload);
    let what = format!("all pods of {} to be ready, and its PDB to count them", workload.name.value);
    let counted = |snapshot: &Snapshot| {
        all_ready(workload, replicas, snapshot).and_then(|()| all_counted(workload, replicas, snapshot))
    };
    ctx.view().until(&what, READY_AGAIN_WITHIN, ctx.progress(), counted).await?;
    let snapshot = ctx.view().snapshot();
    let others = also_counted(workload, &snapshot);
    // If the PDB counts pods that should not exist, blame the promise that those pods violate, and not the PDB.
    let promise =
        others.iter().find_map(|pod| broken_by(pod, ctx.overlay_contract(), &snapshot)).unwrap_or(pdb.promise);
    let mut requested = Vec::new();
    let mut evicted = Vec::new();
    let mut pods = ready::pods_of(workload, &ctx.view().snapshot());
    pods.retain(|pod| ready::is_ready(pod));
    // Evict in descending order of names, the order in which a StatefulSet controller takes pods down.
    pods.sort_by_key(|pod| std::cmp::Reverse(pod.name_any()));
    // An autoscaler may have added pods, and a `minAvailable` PDB allows evicting those too.
    let ready_count = u32::try_from(pods.len()).unwrap_or(u32::MAX);
    let limit = allowed(pdb.allows, ready_count);
    if limit >= ready_count {
        ctx.note(format!("{}: the PDB allows evicting all pods, so no refusal is tested", workload.name.value));
    }
    for pod in pods.iter().take(usize::try_from(limit + 1).unwrap_or(usize::MAX)) {
        let Some(eviction) = evict(ctx, pod, requested.is_empty()).await? else { continue };
        let is_refused = eviction.refused.is_some();
        evicted.extend((!is_refused).then(|| pod.clone()));
        requested.push(eviction);
        if is_refused {
            break;
        }
    }
    let not_back = await_return(ctx, &workload.name.value, &evicted, |now| all_ready(workload, replicas, now)).await;
    Ok(Evictions {
        check: ctx.check("evictions", promise.as_str()).about(Subject::workload(&workload.name.value)),
        replicas: ready_count,
        limit,
        requested,
        other_pods: others.iter().map(|pod| pod.name_any()).collect(),
        not_back,
    })
}

/// Waits until the `evicted` pods are gone and `are_ready` holds. Returns `None` if that happened in time.
pub(super) async fn await_return(
    ctx: &ScenarioContext,
    name: &str,
    evicted: &[Arc<Pod>],
    are_ready: impl Fn(&Snapshot) -> Result<(), NotYet> + Send + Sync,
) -> Option<Late> {
    let what = format!("all pods of {name} to be ready again");
    let back = |snapshot: &Snapshot| {
        // The watch lags behind the API, so an evicted pod may still look ready for a moment.
        let is_still_ready = |pod: &Pod| evicted.iter().any(|other| other.uid() == pod.uid()) && ready::is_ready(pod);
        match snapshot.pods.iter().find(|pod| is_still_ready(pod)) {
            Some(pod) => Err(not_yet!("{} has not left yet", pod.name_any())),
            None => are_ready(snapshot),
        }
    };
    let within = READY_AGAIN_WITHIN.max(ctx.overlay_contract().contract.steady_state.within.0);
    let late = ctx.view().wait_for(&what, within, ctx.progress(), back).await.err()?;
    Some(Late { at_us: now_us(), after_us: micros(late.after), last_seen: late.last_seen.to_string() })
}

/// Waits until the PDBs of these pods count exactly the ready pods as healthy.
///
/// # Errors
/// The wait timed out. The error says what a PDB counts instead.
pub(super) async fn await_count(ctx: &ScenarioContext, pods: &[Arc<Pod>]) -> Result<(), NotYet> {
    let counted = |snapshot: &Snapshot| {
        for pdb in snapshot.pdbs.iter().filter(|pdb| pods.iter().any(|pod| selects(pdb, pod))) {
            let ready = snapshot.pods.iter().filter(|pod| selects(pdb, pod) && ready::is_ready(pod)).count();
            let healthy = pdb.status.as_ref().and_then(|status| status.current_healthy).unwrap_or(0);
            if usize::try_from(healthy) != Ok(ready) {
                return Err(not_yet!("the PDB {} counts {healthy} pods, while {ready} are ready", pdb.name_any()));
            }
        }
        Ok(())
    };
    let waited = ctx.view().wait_for("PDBs to count their pods", COUNTED_WITHIN, ctx.progress(), counted).await;
    waited.map_err(|late| late.last_seen)
}

/// Requests an eviction; `None` if the pod is gone. With `may_wait`, the request is retried while the API server is
/// throttling. Callers allow that only for the first eviction, because pods that are already evicted would come back
/// during the wait.
///
/// # Errors
/// The API server kept throttling the request.
pub(super) async fn evict(
    ctx: &ScenarioContext,
    pod: &Pod,
    may_wait: bool,
) -> Result<Option<disruption::Eviction>, Error> {
    let namespace = &pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let answered = |refused: Option<String>| {
        ctx.action(&Action::Eviction { namespace: namespace.clone(), pod: name.clone(), granted: refused.is_none() });
        Ok(Some(disruption::Eviction { at_us: now_us(), pod: name.clone(), refused }))
    };
    let deadline = tokio::time::Instant::now() + if may_wait { THROTTLING_TIMEOUT } else { Duration::ZERO };
    loop {
        let retry_after = match nodes::evict(ctx.access(), namespace, &name).await? {
            Eviction::Granted => return answered(None),
            Eviction::Refused { why } => return answered(Some(why)),
            Eviction::Gone => return Ok(None),
            Eviction::Busy { again: retry_after } => retry_after,
        };
        if tokio::time::Instant::now() + retry_after > deadline {
            return Err(Error::harness(format!("the API server was too busy to evict {namespace}/{name}"))
                .hint("run again when the cluster is less busy"));
        }
        tokio::time::sleep(retry_after).await;
    }
}

fn all_ready(workload: &WorkloadEntry, replicas: u32, snapshot: &Snapshot) -> Result<(), NotYet> {
    let ready = ready::pods_of(workload, snapshot).iter().filter(|pod| ready::is_ready(pod)).count();
    if ready >= replicas as usize { Ok(()) } else { Err(not_yet!("{ready}/{replicas} ready")) }
}

/// Checks that each PDB that selects the workload has an up-to-date status, and counts at least `replicas` pods as
/// healthy.
fn all_counted(workload: &WorkloadEntry, replicas: u32, snapshot: &Snapshot) -> Result<(), NotYet> {
    let pods = ready::pods_of(workload, snapshot);
    for pdb in snapshot.pdbs.iter().filter(|pdb| pods.iter().any(|pod| selects(pdb, pod))) {
        let status = pdb.status.as_ref();
        let observed = status.and_then(|status| status.observed_generation);
        let healthy = status.and_then(|status| status.current_healthy).unwrap_or(0);
        if observed != pdb.metadata.generation || u32::try_from(healthy).unwrap_or(0) < replicas {
            return Err(not_yet!("PDB {} counts {healthy} of {replicas} as healthy", pdb.name_any()));
        }
    }
    Ok(())
}

/// Ready pods of other workloads that this workload's PDBs also count.
fn also_counted(workload: &WorkloadEntry, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
    let own_pods = ready::pods_of(workload, snapshot);
    let pdbs = || snapshot.pdbs.iter().filter(|pdb| own_pods.iter().any(|pod| selects(pdb, pod)));
    let others = snapshot.pods.iter().filter(|pod| ready::is_ready(pod) && !own_pods.contains(pod));
    others.filter(|pod| pdbs().any(|pdb| selects(pdb, pod))).cloned().collect()
}

/// The promise that a pod violates just by existing, because the contract lists its workload only for other overlays.
fn broken_by<'a>(pod: &Arc<Pod>, deployment: OverlayContract<'a>, snapshot: &Snapshot) -> Option<&'a Ref> {
    let owns_pod = |workload: &&WorkloadEntry| ready::pods_of(workload, snapshot).contains(pod);
    if deployment.listed_workloads().any(|workload| owns_pod(&workload)) {
        return None;
    }
    let mut promises =
        deployment.contract.workloads.iter().filter(owns_pod).filter_map(|workload| workload.promise.as_ref());
    promises.find(|promise| deployment.promises().any(|known| known.id.value == promise.value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::contract::object::Disruption;
    use serde_json::json;

    #[test]
    fn pdbs_allow_what_is_above_their_floor() {
        assert_eq!(allowed(Disruption::MinAvailable(4), 6), 2);
        assert_eq!(allowed(Disruption::MaxUnavailable(1), 2), 1);
        assert_eq!(allowed(Disruption::MinAvailable(3), 2), 0);
    }

    #[test]
    fn a_pod_of_another_overlay_that_a_pdb_counts_breaks_the_inventory() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let nats = deployment.workload("cordum-nats").unwrap();
        let labels = json!({"app": "nats", "pod-template-hash": "5d9"});
        let pod = |name: &str, kind: &str, owner: &str| {
            let owner = json!({"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": owner, "controller": true});
            let metadata = json!({"name": name, "namespace": "cordum", "labels": labels, "ownerReferences": [owner]});
            let status = json!({"conditions": [{"type": "Ready", "status": "True"}]});
            Arc::new(serde_json::from_value(json!({"metadata": metadata, "status": status})).unwrap())
        };
        let pdb = json!({"metadata": {"namespace": "cordum"}, "spec": {"selector": {"matchLabels": nats.labels}}});
        let mut snapshot = Snapshot {
            pods: vec![pod("cordum-nats-0", "StatefulSet", "cordum-nats")],
            pdbs: vec![Arc::new(serde_json::from_value(pdb).unwrap())],
            ..Snapshot::default()
        };
        assert_eq!(also_counted(nats, &snapshot), []);
        assert!(broken_by(&snapshot.pods[0], deployment, &snapshot).is_none());
        snapshot.pods.push(pod("nats-5d9-x", "ReplicaSet", "nats-5d9"));
        assert_eq!(also_counted(nats, &snapshot), snapshot.pods[1..]);
        assert_eq!(
            broken_by(&snapshot.pods[1], deployment, &snapshot).map(|promise| promise.as_str()),
            Some("inventory")
        );
    }
}
