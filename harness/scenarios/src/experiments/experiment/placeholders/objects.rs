//! The placeholders that stand for Secrets and CronJobs.

use crate::experiments::certificate::servers;
use crate::experiments::schedule::Step;
use gauntlet_checks::experiment::releases::NoCertificateServed;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::renew_certificate::RenewCertificate;
use gauntlet_faults::kinds::start_cron_job::StartCronJob;
use gauntlet_faults::victims::name_in;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::workload::WorkloadKind;
use std::collections::BTreeSet;

findings! {
    NoCronJob = "no-cron-job" => "the deployment has no CronJob";
}

/// A fault for each object that the step's fault with the placeholder can hit, or why there is none.
pub async fn faults(ctx: &ScenarioContext, step: &Step) -> Result<Result<Vec<Fault>, Finding>, Error> {
    if !step.faults_with_placeholder().any(|fault| matches!(fault, Fault::StartCronJob(_))) {
        return renewals(ctx).await;
    }
    let cron_jobs = ctx.overlay_contract().workloads().filter(|workload| workload.kind == WorkloadKind::CronJob);
    let starts: Vec<Fault> =
        cron_jobs.map(|cron_job| StartCronJob(name_in(ctx, &cron_job.namespace, &cron_job.name)).into()).collect();
    Ok(if starts.is_empty() { Err(NoCronJob.into()) } else { Ok(starts) })
}

/// One renewal fault for each mutable Secret that holds a certificate which some port presents.
async fn renewals(ctx: &ScenarioContext) -> Result<Result<Vec<Fault>, Finding>, Error> {
    let files = servers::find(ctx).await?.into_iter().map(|server| server.file);
    let names: BTreeSet<String> = files.filter(|file| !file.is_immutable).map(|file| file.secret).collect();
    Ok(match names.is_empty() {
        true => Err(NoCertificateServed.into()),
        false => Ok(names.into_iter().map(|name| RenewCertificate(name).into()).collect()),
    })
}
