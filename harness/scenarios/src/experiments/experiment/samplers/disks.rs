//! Measures how much unsynced data a power loss has cost. One of Gauntlet's pods keeps writing, without ever syncing,
//! to a disk like that of a store.

use super::{Cue, Moment};
use gauntlet_checks::experiment::disks::{NoDurableStoreVolumes, writing_time};
use gauntlet_checks::experiment::recording::{self, PowerLoss};
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::unsynced_time;
use gauntlet_checks::load::ACKNOWLEDGED_WRITES;
use gauntlet_cluster::ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::victims::name_in;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_stores::driver;
use gauntlet_stores::volumes::own::OwnVolumes;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::Api;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// How many operations every client completes before a power loss.
const OPERATIONS_BEFORE_LOSS: u64 = 200;
const WRITTEN_WITHIN: Duration = Duration::from_secs(60);

/// The name of the pod and the PVC that measure how much unsynced data is lost.
const UNSYNCED: &str = "unsynced";
/// The name of the file in which the measuring pod reports the loss. This module calls that file the "note".
const LOSS_NOTE: &str = "lost";

/// Time for the measuring pod's node to restart.
const REPORTED_WITHIN: Duration = Duration::from_secs(90);

/// The workloads of the stores that must persist their writes and have persistent volumes.
pub fn workloads(ctx: &ScenarioContext) -> Result<Result<Vec<String>, Finding>, Error> {
    let stores = stores_on_disk(ctx.overlay_contract(), &ctx.view().snapshot());
    record_absent_volumes(ctx);
    if let Some(node) =
        stores.iter().flat_map(|store| &store.nodes).find(|node| !ctx.cluster().workers().contains(node))
    {
        return Err(Error::harness(format!("{node} has a member of a store and may not be disturbed")));
    }
    let names = stores.iter().flat_map(|store| store.store.workloads().map(|name| name_in(ctx, &store.pvc.0, name)));
    let names = Vec::from_iter(names.collect::<BTreeSet<String>>());
    Ok(if names.is_empty() { Err(NoDurableStoreVolumes.into()) } else { Ok(names) })
}

pub(super) async fn follow(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let mut stores = stores_on_disk(ctx.overlay_contract(), &ctx.view().snapshot());
    stores.retain(|store| cue.targets.iter().any(|workload| store.store.runs_in(workload)));
    if stores.is_empty() {
        return Ok(());
    }
    let recorded = stores.iter().map(|StoreOnDisk { store, may_lose, .. }| recording::StoreOnDisk {
        name: store.name.value.clone(),
        promise: driver::durability(store).to_owned(),
        has_messages: driver::for_store(store).model() == Model::Messages,
        may_lose: *may_lose,
    });
    cue.stage.observe(|observed| observed.stores_on_disk = recorded.collect());
    let volumes = OwnVolumes::begin(ctx).await?;
    let measured = measure(&cue, &volumes, &stores).await;
    volumes.remove().await?;
    let loss = measured?;
    cue.stage.observe(|observed| observed.power_loss = loss);
    Ok(())
}

async fn measure(
    cue: &Cue<'_>,
    volumes: &OwnVolumes<'_>,
    stores: &[StoreOnDisk<'_>],
) -> Result<Option<PowerLoss>, Error> {
    let experiment = cue.stage.experiment;
    let is_store = |client: &str| stores.iter().any(|store| store.store.name.value == client);
    watch_disk(volumes, &stores[0]).await?;
    let writing = tokio::time::sleep(writing_time(stores.iter().map(|store| store.may_lose)));
    tokio::join!(experiment.fleet.progress_of(is_store, OPERATIONS_BEFORE_LOSS, WRITTEN_WITHIN), writing).0?;
    if !cue.reach(Moment::Healed).await {
        return Ok(None);
    }
    let loss = read_power_loss(experiment.ctx, volumes).await?;
    experiment.ctx.note(format!("a disk lost the unsynced writes of the last {} ms", loss.lost_us / 1000));
    Ok(Some(loss))
}

/// A store that must persist its writes and has persistent volumes.
struct StoreOnDisk<'a> {
    store: &'a Store,
    /// Writes acknowledged within this time before a power loss may be lost.
    may_lose: Duration,
    nodes: Vec<String>,
    /// Namespace and name of the PVC of one of its members.
    pvc: (String, String),
}

/// The stores that have to write to disk and whose members have persistent volumes.
fn stores_on_disk<'a>(deployment: OverlayContract<'a>, snapshot: &Snapshot) -> Vec<StoreOnDisk<'a>> {
    let on_disk = |store: &'a Store| {
        let workloads = deployment.workloads_of(store).into_iter();
        let pods: Vec<Arc<Pod>> = workloads.flat_map(|workload| ready::pods_of(workload, snapshot)).collect();
        Some(StoreOnDisk {
            store,
            may_lose: unsynced_time(driver::for_store(store).synced_within()?),
            nodes: pods.iter().filter_map(|pod| pod.spec.as_ref()?.node_name.clone()).collect(),
            pvc: pods.iter().find_map(pvc_of)?,
        })
    };
    deployment.stores().filter_map(on_disk).collect()
}

/// Records a failed check for each store that promises to keep its data on disk, but whose pods have no persistent
/// volume.
fn record_absent_volumes(ctx: &ScenarioContext) {
    let deployment = ctx.overlay_contract();
    let snapshot = ctx.view().snapshot();
    for store in deployment.stores().filter(|store| driver::for_store(store).synced_within().is_some()) {
        let Some((promise, workload)) = store.durability().zip(deployment.workload(&store.workload.value)) else {
            continue;
        };
        let pods = ready::pods_of(workload, &snapshot);
        let mut volumes = pods.iter().flat_map(|pod| pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten()));
        if !pods.is_empty()
            && volumes.all(|volume| volume.persistent_volume_claim.is_none() && volume.host_path.is_none())
        {
            let check = ctx.check(ACKNOWLEDGED_WRITES, promise.as_str()).about(Subject::store(&store.name.value));
            ctx.record_absent(check, NoDurableStoreVolumes);
        }
    }
}

fn pvc_of(pod: &Arc<Pod>) -> Option<(String, String)> {
    let mut volumes = pod.spec.as_ref()?.volumes.iter().flatten();
    let pvc = volumes.find_map(|volume| volume.persistent_volume_claim.as_ref())?;
    Some((pod.metadata.namespace.clone()?, pvc.claim_name.clone()))
}

/// Starts the pod that measures data loss on a disk like the store's, on the node of one of its members.
async fn watch_disk(volumes: &OwnVolumes<'_>, store: &StoreOnDisk<'_>) -> Result<(), Error> {
    let (namespace, name) = &store.pvc;
    let pvcs: Api<PersistentVolumeClaim> = Api::namespaced(volumes.ctx.access().client.clone(), namespace);
    let store_pvc = pvcs.get(name).await.with_context(|| format!("cannot get the PVC {namespace}/{name}"))?;
    let node = store.nodes.first().ok_or_else(|| Error::harness("no member of the store has a node"))?;
    volumes.pvc(UNSYNCED, &store_pvc).await?;
    volumes.unsynced(UNSYNCED, UNSYNCED, node).await?;
    volumes.runs(UNSYNCED).await.map_err(|late| Error::harness(late.to_string()))
}

/// Parses the note's two timestamps: the last write that reached the disk, and the power loss.
fn parse(note: &str) -> Option<PowerLoss> {
    let (kept, at) = note.split_once(' ')?;
    let kept_us: u64 = kept.parse().ok()?;
    let at_us: u64 = at.parse().ok()?;
    Some(PowerLoss { at_us, lost_us: at_us.saturating_sub(kept_us) })
}

/// Waits until the pod that measures the loss has restarted, and has written its note.
async fn read_power_loss(ctx: &ScenarioContext, volumes: &OwnVolumes<'_>) -> Result<PowerLoss, Error> {
    let look = async || {
        let note = volumes.read(UNSYNCED, LOSS_NOTE).await.map_err(|error| error.message)?;
        note.as_deref().and_then(parse).ok_or_else(|| "its pod has not restarted".to_owned())
    };
    let reported = ctx.poll_until("a report of the disk's lost writes", REPORTED_WITHIN, look).await;
    reported.map_err(|late| Error::harness(late.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_note_has_the_last_kept_write_and_the_power_loss() {
        assert_eq!(
            parse("00000000000005000000 00000000000012000000"),
            Some(PowerLoss { at_us: 12_000_000, lost_us: 7_000_000 })
        );
        assert_eq!(parse(""), None);
    }

    #[test]
    fn stores_without_a_volume_have_no_disk_that_could_lose_anything() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let pod = |name: &str, app: &str, owner: &str, volumes: serde_json::Value| -> Arc<Pod> {
            let owner = serde_json::json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": owner, "uid": "u"});
            let pod = serde_json::json!({
                "metadata": {"namespace": "cordum", "name": name, "labels": {"app": app}, "ownerReferences": [owner]},
                "spec": {"nodeName": "node-1", "containers": [], "volumes": volumes},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let pvc = serde_json::json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data-cordum-nats-0"}}]);
        let empty = serde_json::json!([{"name": "data", "emptyDir": {}}]);
        let pods = vec![
            pod("cordum-nats-0", "nats", "cordum-nats", pvc),
            pod("cordum-redis-0", "redis", "cordum-redis", empty),
        ];
        let snapshot = Snapshot { pods, ..Snapshot::default() };
        let found = stores_on_disk(deployment, &snapshot);
        let found: Vec<(&str, u64)> =
            found.iter().map(|store| (store.store.name.as_str(), store.may_lose.as_secs())).collect();
        assert_eq!(found, [("nats", 2)]);
    }
}
