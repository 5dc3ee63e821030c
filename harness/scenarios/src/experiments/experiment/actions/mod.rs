//! Performs one action of a test, and records its result. A failure names the action's file and line.
//!
//! - `objects`: finds the objects on the cluster that an object in the test file selects
//! - `changes`: `apply`, `patch`, `scale` and `delete`; `assertions`: `assert` and `error`
//! - `commands`: `exec` and `run`; `requests`: `http`; `attempts`: how often these are tried
//! - `lost_pods`: `evict-lost-pods` and `force-delete-lost-pods`; `renewal`: `run-renewal`

mod assertions;
mod attempts;
mod changes;
mod commands;
mod lost_pods;
mod objects;
mod renewal;
mod requests;

use super::running::RunningExperiment;
use super::settling;
use super::stage::Stage;
use crate::clients::SERVED;
use crate::experiments::schedule::Action;
use attempts::{ActionResult, Unmet};
use futures::FutureExt;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_faults::victims;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::yaml::Located;
use gauntlet_recording::{Check, Subject, check_kinds};
use std::time::Duration;

check_kinds! {
    PODS_READY = "pods-ready", "enough pods of {subject} are ready in time{during}",
        "too few pods of {subject} became ready{during}: {finding}";
    STEP_PASSES = "step-passes", "the step `{subject}` passes", "the step `{subject}` fails";
}

findings! {
    ActionFailed { file: String, line: u64, why: String } = "action-failed" => format!("{file}:{line}: {why}");
    WaitFailed { file: String, line: u64 } = "wait-failed" => format!("the step at {file}:{line} failed");
}

/// The longest description of an action.
const MAX_DESCRIPTION_LENGTH: usize = 80;

/// Performs one action, and returns whether it passed. `steady` is the steady-state check for this situation.
///
/// # Errors
/// The action could not be attempted, for example because the API does not respond.
pub(super) async fn take(
    stage: Stage<'_>,
    action: &Located<Action>,
    steady: &Check,
    steady_within: Duration,
) -> Result<bool, Error> {
    let experiment = stage.experiment;
    let ctx = experiment.ctx;
    let retry_limits = action.retry_limits();
    let description = description(action);
    let attempt = match &action.value {
        Action::Wait(time) => return Ok(tokio::time::sleep(time.0).map(|()| true).await),
        Action::AwaitReady { workload: name, within } => {
            let workload = victims::workload(ctx, name)?;
            let unmet = |snapshot: &Snapshot| Vec::from_iter(lacking(&workload, snapshot));
            let check = steady.named(PODS_READY).about(Subject::workload(name.as_str()));
            let what = format!("pods of {} to be ready", name.value);
            return Ok(remark_if_failed(experiment, action, ctx.check_until(check, &what, within.0, unmet).await));
        }
        Action::AwaitSteady => {
            let is_steady = ctx.check_rollout(steady, steady_within).await;
            if is_steady {
                experiment.fleet.await_services(SERVED).await?;
            }
            return Ok(remark_if_failed(experiment, action, is_steady));
        }
        Action::AwaitSettled => return settling::of_step(stage).boxed().await.map(|()| true),
        Action::ReleaseStarts => return ctx.check_release(ctx.deployed_release(), steady).boxed().await,
        Action::EvictLostPods => return lost_pods::evict(stage).boxed().await.map(|()| true),
        Action::ForceDeleteLostPods => return lost_pods::force_delete(stage).boxed().await.map(|()| true),
        Action::RunRenewal => return renewal::run(stage).boxed().await,
        // Taken once the clients have ended.
        Action::HelmUninstalls => return Ok(true),
        Action::Apply(change) | Action::Patch(change) | Action::Delete(change) => {
            changes::change(experiment, action, change).boxed()
        }
        Action::Scale { workload, replicas } => changes::scale(experiment, workload, *replicas).boxed(),
        Action::Assert(_) | Action::Error(_) => assertions::check(ctx, action).boxed(),
        Action::Exec(exec) => commands::exec(experiment, exec, retry_limits).boxed(),
        Action::Run(run) => commands::run(experiment, &run.command, run.expect.as_ref(), retry_limits).boxed(),
        Action::Http(http) => requests::send(ctx, http, retry_limits).boxed(),
    };
    ctx.note(format!("line {}: {description}", action.line));
    let ending: ActionResult =
        attempt.await.map_err(|error| error.doing(format!("{}:{}", experiment.file, action.line)))?;
    let failure = |Unmet(why)| ActionFailed { file: experiment.file.clone(), line: action.line, why }.into();
    let check = steady.named(STEP_PASSES).about(Subject::entry(&description));
    Ok(ctx.check_step(&check, ending.map_err(failure)))
}

/// If a wait in a user's test file has failed, adds a remark with the file and line of the step. The results of the
/// wait itself name only pods and clients. Returns `has_passed` unchanged.
pub(super) fn remark_if_failed(experiment: &RunningExperiment<'_>, action: &Located<Action>, has_passed: bool) -> bool {
    if !has_passed && !experiment.recorder.is_built_in {
        experiment.ctx.remark(WaitFailed { file: experiment.file.clone(), line: action.line });
    }
    has_passed
}

/// A short description of the action, such as `assert Deployment web`.
fn description(action: &Action) -> String {
    let objects = || action.objects().iter().map(objects::description).collect::<Vec<_>>().join(", ");
    let full_text = match action {
        Action::Apply(_) => format!("apply {}", objects()),
        Action::Patch(_) => format!("patch {}", objects()),
        Action::Delete(_) => format!("delete {}", objects()),
        Action::Assert(_) => format!("assert {}", objects()),
        Action::Error(_) => format!("error {}", objects()),
        Action::Scale { workload, replicas } => format!("scale {} to {replicas}", workload.value),
        Action::Exec(exec) => format!("exec {}", exec.command.join(" ")),
        Action::Run(run) => format!("run {}", run.command.join(" ")),
        Action::Http(http) => format!("{} {}", http.method(), http.url),
        _ => "wait".to_owned(),
    };
    // Only whole words are kept: the redactor would not recognise a part of a secret.
    let mut length = 0;
    let has_room = |word: &&str| {
        length += word.len() + 1;
        length <= MAX_DESCRIPTION_LENGTH
    };
    let words: Vec<&str> = full_text.split_whitespace().take_while(has_room).collect();
    words.join(" ") + if length > MAX_DESCRIPTION_LENGTH { " …" } else { "" }
}

/// Describes what is missing, or returns `None` if all pods of the workload's current template are ready.
pub(super) fn lacking(workload: &WorkloadRef, snapshot: &Snapshot) -> Option<String> {
    let unknown = (usize::from(workload.kind == "Pod"), 1);
    let (current, all) = workload.counts(snapshot).map_or(unknown, |(ready, all)| (ready as usize, all as usize));
    let ready = workload.pods(snapshot).filter(|pod| is_ready(pod)).count().min(current);
    (ready < all).then(|| format!("{ready} of {all} are ready"))
}
