//! Scenarios that replace pods: `release.restart` restarts all workloads, `release.rollback` rolls out and rolls back a
//! release that does not start, `release.upgrade` rolls the deployment out over the previous release, `pod.kill`
//! deletes a pod of each workload. Every deployment is expected to survive these, so they need no contract. Two do need
//! one: `release.migrate` runs the documented steps from one overlay to another, and `release.migration` kills a
//! release's database migration. `release.canary` follows the steps of an Argo Rollout.

mod canary;
mod database_migration;
mod kill;
mod migrate;
mod moved_data;
mod restart;
mod rollback;
mod upgrade;

pub use canary::ReleaseCanary;
pub use database_migration::ReleaseMigration;
pub use kill::PodKill;
pub use migrate::{ReleaseMigrate, overlay_before};
pub use restart::ReleaseRestart;
pub use rollback::ReleaseRollback;
pub use upgrade::ReleaseUpgrade;

use crate::drain::quorum::check_quorum;
use crate::drain::watch::Watcher;
use crate::workload::{Writers, checks, start_asking};
use gauntlet_chaos::Fault;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::expectation::Expectation;
use gauntlet_core::{Error, Finding, Situation, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use std::sync::OnceLock;
use std::time::Duration;

check_kinds! {
    QUORUM_DURING_ROLLOUT = "quorum-during-rollout", "a rollout leaves a quorum of {subject} ready";
}

findings! {
    NoServingWorkload = "no-serving-workload" => "it only has jobs";
}

/// Responses from each Service that show that it is available again. More would dilute the share of failed requests.
const SERVED: u64 = 50;

const SERVED_WITHIN: Duration = Duration::from_secs(30);

/// Checks that the deployment has long-running pods.
///
/// # Errors
/// There are none.
pub(crate) fn has_lasting_pods(deployment: Deployment<'_>) -> Result<(), Finding> {
    let mut workloads = deployment.workloads();
    workloads.any(|workload| workload.kind.is_serving()).then_some(()).ok_or(Finding::from(NoServingWorkload))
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

/// A fault that replaces pods, and the expectations under it.
struct Replacement<F> {
    fault: F,
    situation: Situation,
    /// The expectation that new pods become ready.
    completes: Expectation,
    /// How long a Service with several pods may be unavailable.
    limit: Duration,
}

impl<F: Fault> Replacement<F> {
    /// Sends requests to every Service and writes to every store, first without the fault, then under it until all pods
    /// are ready again.
    async fn run(self, ctx: &ScenarioContext) -> Result<(), Error> {
        let others = OnceLock::new();
        let Some((ctx, control, fleet)) = start_asking(ctx, &others).await? else { return Ok(()) };
        let (control, writers) = Writers::start(ctx, &others, control).await?;
        let check = ctx.check(STEADY_STATE, self.completes.id).when(self.situation.clone());
        let observe = async {
            let is_steady = ctx.check_rollout(&check, ctx.deployment().contract.steady_state.within.0).await;
            if is_steady {
                fleet.await_service(SERVED, SERVED_WITHIN).await?;
            }
            Ok(is_steady)
        };
        let observed = ctx.with_fault(self.fault, &control, observe).await?;
        let histories = fleet.finish_after_recovery(observed.as_ref().is_some_and(|it| it.seen)).await?;
        if let Some(observed) = &observed {
            let window = TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us };
            checks::services_served(ctx, &histories, &self.situation, window, self.limit);
        }
        Writers::conclude(writers, observed.map(|observed| observed.seen)).await
    }
}
