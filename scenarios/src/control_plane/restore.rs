//! `control-plane.restore`: a snapshot of the cluster's etcd is saved, objects change, and then all members lose their
//! data and are restored. The API must have the objects of the snapshot again, and the deployment must work.
//!
//! One of the changes replaces a pod of the deployment. Its node has to go back to the pod in the snapshot,
//! which it does only if its watches notice the restore.

use super::config_maps::{ConfigMaps, Stored};
use super::members::Members;
use crate::api::replaceable;
use crate::backup::cycle::{DATA_RESTORED, is_restored};
use crate::clients::start_probes;
use gauntlet_chaos::control_plane::{ControlPlaneOutage, LoseControlPlaneData};
use gauntlet_chaos::replace::{KillPods, PodId};
use gauntlet_cluster::ready;
use gauntlet_cluster::startup::unmet_conditions;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checks::input::Read;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::revisions::{RevisedKey, RevisionsDump};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, Finding, Info, Situation, digest, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    NoControlPlaneRestorePromised = "no-control-plane-restore-promised"
        => "this overlay promises no restore of the cluster's control plane";
}

/// ConfigMaps in the snapshot. Afterwards a third of them is deleted, a third changed, and as many are added.
const KEYS: u32 = 30;

const READ_WITHIN: Duration = Duration::from_secs(60);

pub struct ControlPlaneRestore;

/// The promise of the restore, and the time that it may take.
fn objective(deployment: Deployment<'_>) -> Result<(&str, Duration), Finding> {
    let found =
        deployment.control_plane().and_then(|it| Some((it.restore_promise.as_ref()?.as_str(), it.whole_within.0)));
    found.ok_or(Finding::from(NoControlPlaneRestorePromised))
}

impl Scenario for ControlPlaneRestore {
    fn info(&self) -> Info {
        Info {
            name: "control-plane.restore",
            summary: "the cluster's etcd is lost and restored from a snapshot: objects are as they were, \
                      and the deployment works",
            needs: &[ControlPlaneOutage::NEEDS],
            deadline: HumanDuration::from_secs(1500),
            expected: HumanDuration::from_secs(240),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let (promise, within) = objective(deployment)?;
        Ok(vec![Plan::new(move |ctx| self.run(ctx, promise, within)).judges([promise])])
    }
}

impl ControlPlaneRestore {
    async fn run(&self, ctx: &ScenarioContext, promise: &str, within: Duration) -> Result<(), Error> {
        let others = OnceLock::new();
        let Some((ctx, control, fleet)) = start_probes(ctx, &others).await? else { return Ok(()) };
        let members = Members::new(ctx, promise)?;
        if members.check_agreement().await.is_none() {
            return fleet.finish().await.map(drop);
        }
        let config_maps = ConfigMaps::create(ctx).await?;
        let before = fill(&config_maps).await?;
        members.control_plane.save_snapshot().await?;
        change(&config_maps).await?;
        let replaced = replace_pod(ctx).await?;

        let situation = Situation::DataDeleted;
        let restored = ctx.with_fault(LoseControlPlaneData, &control, async { Ok(()) }).await?;
        if restored.is_none() || !members.check_return(&situation, within).await {
            return Ok(());
        }
        let read = match ctx.poll_until("the API to list what was written", READ_WITHIN, || config_maps.read()).await {
            Ok(now) => Read::Compared(Compared::Revisions { before, now: dump(now) }),
            Err(late) => Read::Unreadable { message: late.last_seen },
        };
        is_restored(ctx, members.check(DATA_RESTORED, &situation), read);
        let workloads = ctx.long_running_workloads();
        let unmet = |snapshot: &Snapshot| {
            let mut unmet = unmet_conditions(&workloads, snapshot, ready::now());
            let stale = replaced.iter().filter(|(pod, containers)| containers_of(pod, snapshot) == *containers);
            unmet.extend(stale.map(|(pod, _)| format!("{} was not started again by its node", pod.name)));
            unmet
        };
        let check = ctx.check(STEADY_STATE, promise).when(situation);
        let within = ctx.deployment().contract.steady_state.within.0;
        let is_steady = ctx.check_until(check, "the steady state", within, unmet).await;
        fleet.finish_after_recovery(is_steady).await?;
        config_maps.remove(ctx).await
    }
}

fn name(number: u32) -> String {
    format!("key-{number}")
}

/// Writes the data for the snapshot, and returns it as the API has it.
async fn fill(config_maps: &ConfigMaps) -> Result<RevisionsDump, Error> {
    for name in (0..KEYS).map(name) {
        config_maps.put(&name, "in the snapshot").await.with_context(|| format!("cannot create ConfigMap {name}"))?;
    }
    match config_maps.read().await.map_err(Error::harness)? {
        written if written.len() == KEYS as usize => Ok(dump(written)),
        written => Err(Error::harness(format!("the API has {} of {KEYS} ConfigMaps just written", written.len()))),
    }
}

/// Makes the data differ from the snapshot in every way, so that members that kept their data would be noticed.
async fn change(config_maps: &ConfigMaps) -> Result<(), Error> {
    let third = KEYS / 3;
    for name in (0..2 * third).map(name) {
        config_maps.delete(&name).await.with_context(|| format!("cannot delete ConfigMap {name}"))?;
    }
    for name in (0..third).chain(KEYS..KEYS + third).map(name) {
        config_maps
            .put(&name, "after the snapshot")
            .await
            .with_context(|| format!("cannot create ConfigMap {name}"))?;
    }
    Ok(())
}

/// The API shows only the revision of the last write.
fn dump(stored: BTreeMap<String, Stored>) -> RevisionsDump {
    let key = |(value, modified): Stored| RevisedKey {
        digest: digest::hash_bytes(value.as_bytes()),
        created: 0,
        modified,
        version: 0,
    };
    RevisionsDump { keys: stored.into_iter().map(|(name, stored)| (name, key(stored))).collect() }
}

/// Deletes a pod of a Deployment that has several, and waits for its replacement. Returns it with the ids of its
/// containers; `None` if there is no such pod.
async fn replace_pod(ctx: &ScenarioContext) -> Result<Option<(PodId, Vec<String>)>, Error> {
    let snapshot = ctx.view().snapshot();
    let candidates = replaceable(&ctx.workloads, &snapshot);
    let Some((_, pod)) = ctx.choose("replaced", &candidates, |(_, pod)| pod.name.clone()) else {
        ctx.note("no Deployment has several pods, so none is replaced: whether nodes notice the restore is not tested");
        return Ok(None);
    };
    let steady = ctx.steady_state(ctx.deployment().contract.steady_state.within.0);
    match ctx.with_preparation(KillPods::new(vec![pod.clone()]), steady).await?.is_shown() {
        true => Ok(Some((pod.clone(), containers_of(pod, &snapshot)))),
        false => Err(Error::harness(format!("{} was deleted after the snapshot, and is still there", pod.name))),
    }
}

/// The ids of a pod's containers; none if the pod is gone.
fn containers_of(id: &PodId, snapshot: &Snapshot) -> Vec<String> {
    let pods = snapshot.pods.iter().filter(|pod| PodId::from_pod(pod) == *id);
    let statuses = pods.filter_map(|pod| pod.status.as_ref()?.container_statuses.as_ref()).flatten();
    statuses.filter_map(|status| status.container_id.clone()).collect()
}
