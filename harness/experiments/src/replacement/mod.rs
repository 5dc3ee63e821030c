//! Scenarios that replace pods: `release.restart` restarts all workloads, `release.rollback` rolls out and rolls back a
//! release that does not start, `release.upgrade` rolls the deployment out over the previous release, `pod.kill`
//! deletes a pod of each workload. Every deployment is expected to survive these, so they need no contract.
//! `release.migrate` needs one: it runs the documented steps from one overlay to another.
//! `release.helm` runs Helm's commands on a chart.
//! `release.reapply` applies the same release again, and needs no contract.

mod batches;
mod changes;
mod claims;
mod configuration;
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

pub use helm::ReleaseHelm;
pub use kill::PodKill;
pub use migrate::{ReleaseMigrate, overlay_before};
pub use new_client::DATA_KEPT;
pub use reapply::ReleaseReapply;
pub use restart::ReleaseRestart;
pub(crate) use restart::rolls;
pub use rollback::ReleaseRollback;
pub use stale::StaleSettings;
pub use termination::FailedWhileTerminating;
pub use upgrade::ReleaseUpgrade;

use crate::drain::floor::Floor;
use crate::drain::watch::Watcher;
use gauntlet_core::{Error, check_kinds};
use gauntlet_engine::ScenarioContext;

check_kinds! {
    QUORUM_DURING_ROLLOUT = "quorum-during-rollout", "a rollout leaves a quorum of {subject} ready";
}

/// Runs a rollout of these workloads, and checks the quorums that the contract promises for them during rollouts.
async fn keeping_quorums(
    ctx: &ScenarioContext,
    workloads: &[String],
    rollout: impl Future<Output = Result<(), Error>>,
) -> Result<(), Error> {
    let deployment = ctx.deployment();
    let quorums = deployment.quorums().filter(|it| it.during_rollouts && workloads.contains(&it.workload.value));
    let watcher = Watcher::new(quorums.filter_map(|quorum| Floor::from_contract(deployment, quorum)).collect());
    tokio::select! {
        () = watcher.run(ctx.view()) => {}
        done = rollout => done?,
    }
    watcher.check(ctx, QUORUM_DURING_ROLLOUT);
    Ok(())
}
