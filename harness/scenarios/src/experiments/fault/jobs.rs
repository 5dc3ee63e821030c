//! The start of a Job from a CronJob.

use super::{Injection, Work, victims};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::cron_job::StartCronJob;
use gauntlet_findings::Error;

pub(super) fn started(ctx: &ScenarioContext, cron_job: &str) -> Result<Injection, Error> {
    let WorkloadRef { namespace, name, .. } = victims::workload(ctx, cron_job)?;
    let start = StartCronJob::new(namespace.clone(), name, ctx.run.clone());
    let work = Work::Job { namespace, name: start.job() };
    Ok(Injection::of([start]).then(work))
}
