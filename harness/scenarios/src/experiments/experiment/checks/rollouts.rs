//! The checks of rolling restarts and of bad releases.

use crate::clients::SERVED;
use crate::experiments::drain::floor::Floor;
use crate::experiments::drain::watch::Watcher;
use crate::experiments::eviction::spare_node;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use crate::experiments::fault::releases::{self, deployment_of};
use crate::experiments::schedule::Fault;
use gauntlet_checks::step::StepResult;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::rollout_history;
use gauntlet_recording::{Subject, check_kinds};

check_kinds! {
    QUORUM_DURING_ROLLOUT = "quorum-during-rollout", "a rollout leaves a quorum of {subject} ready";
    ROLLBACK_POSSIBLE = "rollback-possible", "a bad release of {subject} can be rolled back";
}

/// Checks the quorums that the contract promises during rollouts, for the workloads with these names.
pub async fn quorum_during_rollout(ctx: &ScenarioContext, hit: &[&str], moments: Moments<'_>) -> Result<(), Stop> {
    let deployment = ctx.overlay_contract();
    let quorums =
        deployment.quorums().filter(|quorum| quorum.during_rollouts && hit.contains(&quorum.workload.as_str()));
    let watcher = Watcher::new(quorums.filter_map(|quorum| Floor::from_contract(deployment, quorum)).collect());
    watcher.beside(ctx.view(), moments.recovered()).await?;
    watcher.check(ctx, QUORUM_DURING_ROLLOUT);
    Ok(())
}

pub async fn needs_no_spare_node(ctx: &ScenarioContext, moments: Moments<'_>) -> Result<(), Stop> {
    let before = ctx.view().snapshot();
    moments.recovered().await?;
    spare_node::check_rollouts(ctx, &before);
    Ok(())
}

/// Rolls back the Deployments that the step has changed, as `kubectl rollout undo` would.
pub async fn rollback_possible(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let changed: Vec<(String, String)> = match &turn.step.faults[0].fault {
        Fault::BadRelease(release) => {
            let releases = releases::with_defect(ctx, &turn.workloads()?, release.defect);
            releases.into_iter().map(|release| (release.namespace, release.deployment)).collect()
        }
        _ => {
            let migrations = releases::failing_migrations(ctx);
            let changed = migrations.iter().filter_map(|fault| deployment_of(fault.migration()));
            changed.map(|(namespace, name)| (namespace.to_owned(), name.to_owned())).collect()
        }
    };
    moments.injected().await?;
    // Let the clients collect enough responses before the rollback. The bad release fails at once, so there would
    // otherwise be so few requests that a single failure would exceed an error rate of 1 %.
    turn.experiment.fleet.await_services(2 * SERVED).await?;
    for (namespace, name) in &changed {
        let check = ctx.check(ROLLBACK_POSSIBLE, &turn.settings.promise).about(Subject::workload(name));
        let obstacle = rollout_history::roll_back(ctx.access(), namespace, name).await?;
        ctx.check_input(StepResult::new(check, obstacle));
    }
    Ok(())
}
