//! Scenarios that replace pods: `release.restart` restarts all workloads, `release.rollback` rolls out and rolls back a
//! release that does not start, `release.upgrade` rolls the deployment out over the previous release, `pod.kill`
//! deletes a pod of each workload. Every deployment is expected to survive these, so they need no contract. Two do need
//! one: `release.migrate` runs the documented steps from one overlay to another, and `release.migration` kills a
//! release's database migration. `release.canary` follows the steps of an Argo Rollout.
//! `release.helm` runs Helm's commands on a chart.
//! `release.reapply` applies the same release again, and needs no contract.

mod canary;
mod changes;
mod claims;
mod configuration;
mod database_migration;
mod helm;
mod immutable;
mod kill;
mod migrate;
mod moved_data;
mod new_client;
mod reapply;
mod restart;
mod rollback;
mod stale;
mod termination;
mod upgrade;

pub use canary::ReleaseCanary;
pub use database_migration::ReleaseMigration;
pub use helm::ReleaseHelm;
pub use kill::PodKill;
pub use migrate::{ReleaseMigrate, overlay_before};
pub(crate) use new_client::DATA_KEPT;
pub use reapply::ReleaseReapply;
pub use restart::ReleaseRestart;
pub use rollback::ReleaseRollback;
pub(crate) use stale::StaleSettings;
pub(crate) use termination::FailedWhileTerminating;
pub use upgrade::ReleaseUpgrade;

use crate::drain::quorum::check_quorum;
use crate::drain::watch::Watcher;
use crate::experiment::{Experiment, Faults, Observed, SERVED, SERVED_WITHIN, Stage};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::expectation::Expectation;
use gauntlet_core::{Error, Situation, check_kinds};
use gauntlet_engine::ScenarioContext;
use kube::ResourceExt;
use termination::GONE_WITHIN;

check_kinds! {
    QUORUM_DURING_ROLLOUT = "quorum-during-rollout", "a rollout leaves a quorum of {subject} ready";
}

/// Runs a rollout of these workloads, and checks the quorums that the contract promises for them during rollouts.
async fn keeping_quorums(
    ctx: &ScenarioContext,
    workloads: &[String],
    rollout: impl Future<Output = Result<(), Error>>,
) -> Result<(), Error> {
    let watcher = Watcher::new();
    tokio::select! {
        () = watcher.run(ctx.deployment(), ctx.view()) => {}
        done = rollout => done?,
    }
    for quorum in ctx.deployment().quorums() {
        if quorum.during_rollouts && workloads.contains(&quorum.workload.value) {
            check_quorum(ctx, &watcher, quorum, QUORUM_DURING_ROLLOUT);
        }
    }
    Ok(())
}

/// A fault that replaces pods, and the expectations under it. The limit of unavailability only covers the time for
/// clients to switch to other pods.
struct Replacement {
    steps: Vec<Faults>,
    situation: Situation,
    /// The expectation that new pods become ready.
    completes: Expectation,
}

impl Experiment for Replacement {
    /// Whether all pods are ready again.
    type Seen = bool;

    async fn prepare(&mut self, _: &Stage<'_>) -> Result<usize, Error> {
        Ok(self.steps.len())
    }

    /// The old pods of the step before end first, so that this one excuses nothing of theirs.
    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        let ctx = on.ctx;
        let are_gone = |snapshot: &Snapshot| {
            let mut pods = ctx.workloads.iter().flat_map(|workload| workload.pods(snapshot));
            let terminating = pods.find(|pod| pod.metadata.deletion_timestamp.is_some());
            terminating.map_or(Ok(()), |pod| Err(format!("{} is terminating", pod.name_any())))
        };
        if step > 0
            && let Err(late) = ctx.view().wait_for("old pods to end", GONE_WITHIN, ctx.progress(), are_gone).await
        {
            ctx.note(late.to_string());
        }
        Ok(std::mem::take(&mut self.steps[step]))
    }

    async fn observe(&mut self, on: &Stage<'_>, _: usize) -> Result<bool, Error> {
        let check = on.ctx.check(STEADY_STATE, self.completes.id).when(self.situation.clone());
        let is_steady = on.ctx.check_rollout(&check, on.ctx.deployment().contract.steady_state.within.0).await;
        if is_steady {
            on.await_service().await?;
        }
        Ok(is_steady)
    }

    async fn recover(&mut self, _: &mut Stage<'_>, _: usize, observed: &Observed<bool>) -> Result<bool, Error> {
        Ok(observed.seen)
    }

    fn situation(&self, _: usize) -> Situation {
        self.situation.clone()
    }
}
