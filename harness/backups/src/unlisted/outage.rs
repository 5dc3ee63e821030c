//! Runs the Job while all servers of its stores are down. It must not report success.

use super::candidate::Evidence;
use super::round::Taken;
use super::trial::{DumpSucceeded, Trial};
use super::{files, volumes};
use crate::damaged::INCOMPLETE_BACKUP_REPORTED;
use crate::faulty::checks::incomplete;
use crate::job_end::await_end;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::jobs::Ended;
use gauntlet_cluster::ready;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::manifests::list;
use gauntlet_core::{Check, CheckResult, Control, Error, Finding, Situation, findings, words};
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::restore::Files;
use kube::ResourceExt;
use serde_json::json;
use std::time::Duration;

findings! {
    DumpJobFailed { message: String } = "dump-job-failed" => format!("the job failed ({message})");
    PartialDumpLeft { cron_job: String, files: Vec<String> } = "partial-dump-left"
        => format!(
            "a job of {cron_job} failed, but left {} under the name of a backup\n\
             hint: write to another name, and rename the complete file",
            words::list(files)
        )
        => "{finding}";
    MayDumpElsewhere = "may-dump-elsewhere"
        => "the job succeeded, but it names no Service of the store and may have saved another one";
}

/// How much longer than without a fault the job may take to give up.
const GIVES_UP_WITHIN: Duration = Duration::from_secs(90);

const HIDDEN_FAILURE: &str =
    "a shell reports only the result of its last command, also in a pipe: begin the script with `set -euo pipefail`";

/// `good` is the control.
pub async fn back_up_without_servers(trial: &Trial<'_>, good: &Taken) -> Result<(), Error> {
    let ctx = trial.ctx;
    let stores = trial.members()?;
    if !needs_servers(trial, good, &stores) {
        ctx.note(format!("{} is not tried while servers are down: it may not need them", trial.name()));
        return Ok(());
    }
    let check = trial.check(INCOMPLETE_BACKUP_REPORTED).when(Situation::PodDown(trial.candidate.saves()));
    let observe = async {
        let job = trial.start("outage", 1).await?;
        ctx.record(match await_end(ctx, trial.namespace(), &job, good.took + GIVES_UP_WITHIN).await {
            Ok(ended) if ended.succeeded => judge_success(trial, good, &check, &ended, trial.written(&job).await),
            Ok(ended) => match trial.written(&job).await.map(|all| files::named_like(&good.files, all)) {
                Ok(left) if !left.is_empty() => {
                    check.warning(PartialDumpLeft { cron_job: trial.name(), files: files::named(&left) })
                }
                // The control has reported files that cannot be read.
                _ => check.held(DumpJobFailed { message: ended.why }),
            },
            // It may be waiting for the store, and may still report success.
            Err(late) => check.not_judged(late),
        });
        trial.delete(&job).await
    };
    let control = Control::Clean { finding: DumpSucceeded { cron_job: trial.name() }.into() };
    let holds = stores.iter().flat_map(holds).collect();
    if ctx.with_faults(holds, &control, observe).await?.is_some() {
        ctx.check_steady_state(&check.named(STEADY_STATE), ctx.deployment().contract.steady_state.within.0).await;
    }
    Ok(())
}

/// A job that copies the files of a server can do so while that is down.
fn needs_servers(trial: &Trial<'_>, good: &Taken, stores: &[Members<'_>]) -> bool {
    let job = json!(trial.cron_job.spec.job_template.spec);
    let mut volumes = list(&job["template"]["spec"], "volumes");
    let has_files = volumes.any(|volume| stores.iter().any(|members| volumes::is_mounted_by(members, volume)));
    trial.candidate.evidence == Evidence::Program || (good.is_restored && trial.candidate.names_stores && !has_files)
}

fn holds(members: &Members<'_>) -> Vec<HoldContainer> {
    let names = members.pods().into_iter().filter(|pod| ready::is_ready(pod)).map(|pod| pod.name_any());
    names.map(|pod| HoldContainer::new(members.namespace(), &pod, members.container(&pod))).collect()
}

/// Whether the job is known to save the store that is down. A Secret may hide which one it names.
fn saves_store(names_stores: bool, good: &Taken, written: Option<&Files>) -> bool {
    let has_empty_dump = written.is_some_and(|it| !it.is_empty() && !files::have_content(it));
    names_stores || good.is_restored || has_empty_dump
}

fn judge_success(
    trial: &Trial<'_>,
    good: &Taken,
    check: &Check,
    ended: &Ended,
    written: Result<Files, Finding>,
) -> CheckResult {
    if !saves_store(trial.candidate.names_stores, good, written.as_ref().ok()) {
        return check.warning(MayDumpElsewhere);
    }
    let left = written.map(|it| files::named(&it).into_iter().collect()).map_err(|why| why.message);
    let result = incomplete(check, Some(ended), left, GIVES_UP_WITHIN);
    let summary = format!("the backup job {} reports success{{during}}", trial.name());
    CheckResult { finding: result.finding.hint(HIDDEN_FAILURE).summarized(summary), ..result }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_whose_dump_had_the_data_of_a_store_saves_it_without_naming_it() {
        for is_restored in [true, false] {
            let good = Taken { files: Files::new(), took: Duration::ZERO, is_restored };
            assert_eq!(saves_store(false, &good, Some(&Files::new())), is_restored);
        }
    }
}
