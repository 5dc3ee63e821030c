//! The placeholders that stand for Secrets and CronJobs.

use crate::experiments::experiment::checks::certificates;
use crate::experiments::fault::victims::name_in;
use crate::experiments::schedule::{Fault, Step};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::workload::WorkloadKind;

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
