//! The placeholders that stand for Secrets and CronJobs.

use crate::experiment::checks::certificates;
use crate::fault::victims::name_in;
use crate::schedule::{Fault, Step};
use gauntlet_core::contract::workload::WorkloadKind;
use gauntlet_core::{Error, Finding, findings};
use gauntlet_engine::ScenarioContext;

findings! {
    NoCronJob = "no-cron-job" => "the deployment has no CronJob";
}

/// A fault for each object that the step's fault with the placeholder can hit, or why there is none.
pub async fn faults(ctx: &ScenarioContext, step: &Step) -> Result<Result<Vec<Fault>, Finding>, Error> {
    if !step.faults_with_placeholder().any(|fault| matches!(fault, Fault::StartCronJob(_))) {
        return certificates::renewals(ctx).await;
    }
    let cron_jobs = ctx.overlay_contract().workloads().filter(|workload| workload.kind == WorkloadKind::CronJob);
    let starts: Vec<Fault> =
        cron_jobs.map(|cron_job| Fault::StartCronJob(name_in(ctx, &cron_job.namespace, &cron_job.name))).collect();
    Ok(if starts.is_empty() { Err(NoCronJob.into()) } else { Ok(starts) })
}
