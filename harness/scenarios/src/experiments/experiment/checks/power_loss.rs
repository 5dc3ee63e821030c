//! Checks that stores keep their data when all nodes with their members lose power at once. If only one member lost
//! power, the other members would still have the data that it had not synced to disk.
//!
//! The kernel eventually writes unsynced data to disk too, so a power loss may happen to lose very little. A store that
//! never syncs would then look as safe as one that does. A Gauntlet pod therefore measures how much unsynced data was
//! lost. If that is less than a store is allowed to lose, the nodes are powered off again.

use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{Client, now_us};
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use crate::experiments::fault::victims::name_in;
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::{MESSAGES_INTACT, WRITTEN_BACK, unsynced_time};
use gauntlet_checks::load::ACKNOWLEDGED_WRITES;
use gauntlet_cluster::ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::duration::micros;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::milliseconds;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::{Subject, names};
use gauntlet_stores::driver;
use gauntlet_stores::volumes::own::OwnVolumes;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::Api;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

findings! {
    DisksLostLittle { lost_us: u64, allowed_us: u64 } = "disks-lost-little" => {
        let lost = milliseconds(*lost_us);
        let allowed = milliseconds(*allowed_us);
        format!("the disks lost the last {lost} of unsynced writes, and this store may lose {allowed}")
    };
    NoDurableStoreVolumes = "no-durable-store-volumes" => "no store that has to write to disk has persistent volumes";
}

/// The margin by which lost unsynced data must exceed a store's allowance for a power loss to be conclusive.
const MARGIN: Duration = Duration::from_secs(2);

/// How many operations every client completes before a power loss.
const OPERATIONS_BEFORE_LOSS: u64 = 200;
const WRITTEN_WITHIN: Duration = Duration::from_secs(60);

/// How many client operations must succeed to show that a store is serving again.
const MIN_SUCCESSES: u64 = 30;

/// The name of the pod and the PVC that measure how much unsynced data is lost.
const UNSYNCED: &str = "unsynced";
/// The name of the file in which the measuring pod reports the loss. This module calls that file the "note".
const LOSS_NOTE: &str = "lost";

/// Time for the measuring pod's node to restart.
const REPORTED_WITHIN: Duration = Duration::from_secs(90);

/// The workloads of the stores that must persist their writes and have persistent volumes.
pub(in crate::experiments::experiment) fn workloads(
    ctx: &ScenarioContext,
) -> Result<Result<Vec<String>, Finding>, Error> {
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

pub(super) async fn synced_writes_kept(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let hit_workloads = turn.workloads()?;
    let mut stores = stores_on_disk(ctx.overlay_contract(), &ctx.view().snapshot());
    stores.retain(|store| hit_workloads.iter().any(|workload| store.store.runs_in(&workload.name)));
    if stores.is_empty() {
        ctx.record(turn.check(ACKNOWLEDGED_WRITES).inconclusive(NoDurableStoreVolumes));
        return Ok(());
    }
    let volumes = OwnVolumes::begin(ctx).await?;
    let followed = follow(turn, moments, &volumes, &stores).await;
    let removed = volumes.remove().await;
    followed.and(removed.map_err(Stop::from))
}

async fn follow(
    turn: &Turn<'_>,
    moments: Moments<'_>,
    volumes: &OwnVolumes<'_>,
    stores: &[StoreOnDisk<'_>],
) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let fleet = &turn.experiment.fleet;
    let is_store = |client: &str| stores.iter().any(|store| store.name() == client);
    watch_disk(volumes, &stores[0]).await?;
    let writing = tokio::time::sleep(writing_time(stores.iter().map(|store| store.may_lose)));
    tokio::join!(fleet.progress_of(is_store, OPERATIONS_BEFORE_LOSS, WRITTEN_WITHIN), writing).0?;
    let times = moments.healed().await?;
    let loss = read_power_loss(ctx, volumes).await?;
    ctx.note(format!("a disk lost the unsynced writes of the last {} ms", loss.lost_us / 1000));
    let loss = loss.before(times.injected_us);
    if !moments.recovered().await? {
        // The recovery check has failed, but it may have waited less for a stream's client than this check allows. Keep
        // waiting for the stores' clients.
        fleet.await_service_of(is_store, MIN_SUCCESSES, turn.settings.recovers_within).await?;
    } else if !turn.is_last_attempt() && !stores.iter().all(|store| loss.is_conclusive(store.may_lose)) {
        ctx.note("disks lost almost no unsynced data: powering off again");
        moments.ask_again();
        return Ok(());
    }
    let window = TimeWindow { from_us: times.injected_us, to_us: now_us() };
    // Extend the limit by the time that the nodes were powered off, since no client could be served then.
    let without_power = times.first_healed_us.saturating_sub(times.injected_us).div_ceil(1_000_000);
    let limit = turn.settings.recovers_within + Duration::from_secs(without_power);
    stores.iter().for_each(|store| judge(turn, store, loss, (window, limit)));
    Ok(())
}

/// A store that must persist its writes and has persistent volumes.
struct StoreOnDisk<'a> {
    store: &'a Store,
    client: Client<'a>,
    /// Writes acknowledged within this time before a power loss may be lost.
    may_lose: Duration,
    nodes: Vec<String>,
    /// Namespace and name of the PVC of one of its members.
    pvc: (String, String),
}

impl StoreOnDisk<'_> {
    fn name(&self) -> &str {
        &self.store.name.value
    }

    fn promise(&self) -> &str {
        driver::durability(self.store)
    }
}

/// The stores that have to write to disk and whose members have persistent volumes.
fn stores_on_disk<'a>(deployment: OverlayContract<'a>, snapshot: &Snapshot) -> Vec<StoreOnDisk<'a>> {
    let on_disk = |store: &'a Store| {
        let workloads = deployment.workloads_of(store).into_iter();
        let pods: Vec<Arc<Pod>> = workloads.flat_map(|workload| ready::pods_of(workload, snapshot)).collect();
        let client = Client::Store(store);
        Some(StoreOnDisk {
            store,
            client,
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

/// How long clients write before the power loss. It is long enough for the disks to lose more unsynced data than the
/// stores are allowed to lose.
fn writing_time(may_lose: impl Iterator<Item = Duration>) -> Duration {
    may_lose.filter(|time| *time < WRITTEN_BACK).max().unwrap_or_default() + MARGIN * 2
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

/// A power loss, as measured on a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct PowerLoss {
    /// Microseconds since 1970.
    at_us: u64,
    /// Unsynced writes from this long before the power loss were lost.
    lost_us: u64,
}

impl PowerLoss {
    /// Parses the note's two timestamps: the last write that reached the disk, and the power loss.
    fn parse(note: &str) -> Option<Self> {
        let (kept, at) = note.split_once(' ')?;
        let kept_us: u64 = kept.parse().ok()?;
        let at_us: u64 = at.parse().ok()?;
        Some(Self { at_us, lost_us: at_us.saturating_sub(kept_us) })
    }

    /// Counts only the writes that were lost before `injected_us`, because the judge measures a store's allowed loss
    /// from that time.
    fn before(self, injected_us: u64) -> Self {
        Self { lost_us: self.lost_us.saturating_sub(self.at_us.saturating_sub(injected_us)), ..self }
    }

    /// Whether the power loss was large enough to tell a store that never syncs from one that loses at most `may_lose`.
    fn is_conclusive(self, may_lose: Duration) -> bool {
        may_lose >= WRITTEN_BACK || self.lost_us >= micros(may_lose + MARGIN)
    }
}

/// Waits until the pod that measures the loss has restarted, and has written its note.
async fn read_power_loss(ctx: &ScenarioContext, volumes: &OwnVolumes<'_>) -> Result<PowerLoss, Error> {
    let look = async || {
        let note = volumes.read(UNSYNCED, LOSS_NOTE).await.map_err(|error| error.message)?;
        note.as_deref().and_then(PowerLoss::parse).ok_or_else(|| "its pod has not restarted".to_owned())
    };
    let reported = ctx.poll_until("a report of the disk's lost writes", REPORTED_WITHIN, look).await;
    reported.map_err(|late| Error::harness(late.to_string()))
}

/// Checks that the store's clients are served again, and that the disks lost enough unsynced data to expose a store
/// that does not sync.
fn judge(turn: &Turn<'_>, store: &StoreOnDisk<'_>, loss: PowerLoss, (window, limit): (TimeWindow, Duration)) {
    let ctx = turn.experiment.ctx;
    let client = store.name().to_owned();
    let check = ctx.check(SERVED_AFTER_FAULT, store.promise());
    let check = check.when(turn.settings.situation.clone()).about(Subject::client(&client));
    // A store that may lose as much as the kernel keeps unsynced may lose everything that its client wrote before the
    // power loss. Repeating the power loss could never be conclusive, so the check is skipped.
    let may_lose_all = store.may_lose >= WRITTEN_BACK;
    if may_lose_all || !loss.is_conclusive(store.may_lose) {
        let finding = DisksLostLittle { lost_us: loss.lost_us, allowed_us: micros(store.may_lose) };
        let check =
            check.named(if store.client.model() == Model::Messages { MESSAGES_INTACT } else { ACKNOWLEDGED_WRITES });
        ctx.record(if may_lose_all { check.skipped(finding) } else { check.inconclusive(finding) });
    }
    turn.experiment.judge_later(move |ctx, histories| {
        let metric = Some(names::LONGEST_UNAVAILABILITY);
        checks::served(ctx, histories, check, Served { client: &client, groups: None, window, limit, metric });
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000;

    #[test]
    fn a_power_loss_is_conclusive_if_disks_lose_more_than_the_store_may() {
        let loss = PowerLoss::parse("00000000000005000000 00000000000012000000").unwrap();
        assert_eq!(loss, PowerLoss { at_us: 12 * SECOND, lost_us: 7 * SECOND });
        for (synced_within, expected) in [(0, true), (1, true), (4, true), (5, false), (120, true)] {
            assert_eq!(
                loss.is_conclusive(unsynced_time(Duration::from_secs(synced_within))),
                expected,
                "{synced_within}"
            );
        }
        assert_eq!(PowerLoss::parse(""), None);
    }

    #[test]
    fn writes_after_the_injection_do_not_make_a_power_loss_conclusive() {
        let loss = PowerLoss { at_us: 12 * SECOND, lost_us: 7 * SECOND };
        assert!(!loss.before(8 * SECOND).is_conclusive(Duration::from_secs(2)));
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
        let found: Vec<(&str, u64)> = found.iter().map(|store| (store.name(), store.may_lose.as_secs())).collect();
        assert_eq!(found, [("nats", 2)]);
    }

    #[test]
    fn clients_write_long_enough_for_a_conclusive_power_loss() {
        let may_lose = [0, 2, 120].map(Duration::from_secs);
        let writing = writing_time(may_lose.into_iter());
        assert!(writing < WRITTEN_BACK);
        assert!(may_lose.iter().all(|time| PowerLoss { at_us: 0, lost_us: micros(writing) }.is_conclusive(*time)));
    }
}
