//! Checks that a liveness probe does not restart a workload when one of its dependencies is down. The outage lasts
//! longer than the workload's probes tolerate.
//!
//! - `restarts`: how long probes tolerate a failure, and which containers they had killed

mod restarts;

use crate::experiments::calls::edges::Dependency;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::step_settings;
use crate::experiments::experiment::turn::Turn;
use crate::experiments::fault::victims;
use crate::experiments::schedule::{Calls, CallsAre, without_namespace};
use gauntlet_checks::callers::{
    Exits, KilledForDependency, LONGEST_OUTAGE, NOT_RESTARTED, Restarts, ended, has_error_status,
};
use gauntlet_cluster::ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::seconds;
use gauntlet_recording::Subject;
use std::time::Duration;

/// The shortest outage outlasts common timeouts, and is long enough for every pooled connection to be used.
const SHORTEST_OUTAGE: Duration = Duration::from_secs(10);

/// How long to wait at most for stalled connections to resume, after an outage that dropped their packets.
const RESUME_WITHIN: Duration = Duration::from_secs(30);

/// The calling workload, as it was before the outage of its calls.
struct Caller<'a> {
    calls: &'a Calls,
    workload: WorkloadRef,
    /// How long the caller's probes tolerate a failure.
    tolerated: Duration,
    restarts: Exits,
}

pub async fn caller_not_restarted(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let mut callers = Vec::new();
    for calls in turn.step.calls() {
        let workload = victims::workload(ctx, &calls.from)?;
        let tolerated = workload.pods(&ctx.view().snapshot()).map(|pod| restarts::tolerance(pod, ready::now())).max();
        let restarts = restarts::history(ctx, &workload).await?;
        callers.push(Caller { calls, workload, tolerated: tolerated.unwrap_or_default(), restarts });
    }
    let length =
        callers.iter().map(|caller| caller.tolerated).max().unwrap_or_default().clamp(SHORTEST_OUTAGE, LONGEST_OUTAGE);
    ctx.note(format!("the outage lasts {}", seconds(micros(length))));
    moments.injected().await?;
    tokio::time::sleep(length).await;
    moments.healed().await?;
    // TCP doubles its retransmission interval, so after an outage of 10 s a stalled connection may need another 10 s to
    // resume. Wait that long to see how the caller handles late responses. The wait is a fixed time, because nothing
    // signals that the last response has arrived.
    if turn.step.calls().any(|calls| matches!(calls.are, CallsAre::Unanswered)) {
        tokio::time::sleep(length.min(RESUME_WITHIN)).await;
    }
    // Wait for the recovery before counting restarts: the liveness probe may restart a stuck caller even after the
    // outage has ended.
    moments.recovered().await?;
    for caller in &callers {
        judge(turn, caller, length).await?;
    }
    Ok(())
}

async fn judge(turn: &Turn<'_>, caller: &Caller<'_>, length: Duration) -> Result<(), Error> {
    let ctx = turn.experiment.ctx;
    let mut check = turn.check(NOT_RESTARTED).about(Subject::workload(&caller.workload.name));
    check.situation = step_settings::of_calls(&[caller.calls]);
    let input = Restarts {
        check,
        dependency: without_namespace(&caller.calls.to).to_owned(),
        before: caller.restarts.clone(),
        after: restarts::history(ctx, &caller.workload).await?,
        length,
        tolerated: caller.tolerated,
    };
    let [killed, _] = ended(&input.before, &input.after);
    let pods = killed.iter().filter_map(|container| Some(container.split_once('/')?.0.to_owned())).collect();
    for result in ctx.judge(&Default::default(), &input).results {
        let is_certain = !result.is_failed() || has_error_status(&input.before, &input.after);
        ctx.record(if is_certain {
            result
        } else {
            ctx.unless_overloaded(result, &caller.workload.namespace, &pods).await
        });
    }
    Ok(())
}

/// Whether a liveness probe restarted the caller during an earlier outage of this dependency.
pub fn was_restarted(ctx: &ScenarioContext, dependency: &Dependency) -> bool {
    let of_caller = ctx.results().into_iter().filter(|result| result.check.subject_name() == dependency.caller.name);
    let mut kills = of_caller.filter_map(|result| result.finding.read::<KilledForDependency>());
    kills.any(|killed| killed.dependency == dependency.callee.name)
}
