//! The entries of a step's `meanwhile`.

use super::stage::Stage;
use crate::fault::victims;
use crate::schedule::Action;
use gauntlet_clients::SERVED;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::user_test::When;
use gauntlet_core::{Check, Error, Situation, Subject, check_kinds};
use std::time::Duration;

check_kinds! {
    PODS_READY = "pods-ready", "enough pods of {subject} are ready in time{during}",
        "too few pods of {subject} became ready{during}: {finding}";
}

/// `steady` is the step's check of the steady state. Returns `false` if that is broken.
pub(super) async fn take(
    stage: &Stage<'_>,
    action: &Action,
    steady: &Check,
    steady_within: Duration,
) -> Result<bool, Error> {
    let ctx = stage.ctx;
    match action {
        Action::Wait(time) => tokio::time::sleep(time.0).await,
        Action::Test(name) => {
            let test = ctx.deployment().tests().find(|test| test.name.value == name.value);
            let test = test.ok_or_else(|| Error::input(format!("this overlay has no test {}", name.value)))?;
            ctx.run_test(test, When::During, steady.situation.clone().unwrap_or(Situation::NoFault)).await?;
        }
        Action::AwaitReady { workload: name, within } => {
            let workload = victims::workload(ctx, name)?;
            let unmet = |snapshot: &Snapshot| Vec::from_iter(lacking(&workload, snapshot));
            let check = steady.named(PODS_READY).about(Subject::workload(name.as_str()));
            ctx.check_until(check, &format!("pods of {} to be ready", name.value), within.0, unmet).await;
        }
        Action::AwaitSteady => {
            if !ctx.check_rollout(steady, steady_within).await {
                return Ok(false);
            }
            stage.fleet.await_services(SERVED).await?;
        }
    }
    Ok(true)
}

/// Says so unless all pods of the workload's current template are ready.
pub(super) fn lacking(workload: &WorkloadRef, snapshot: &Snapshot) -> Option<String> {
    let unknown = (usize::from(workload.kind == "Pod"), 1);
    let (current, all) = workload.counts(snapshot).map_or(unknown, |(ready, all)| (ready as usize, all as usize));
    let ready = workload.pods(snapshot).filter(|pod| is_ready(pod)).count().min(current);
    (ready < all).then(|| format!("{ready} of {all} are ready"))
}
