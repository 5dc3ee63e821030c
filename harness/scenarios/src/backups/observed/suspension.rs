//! Suspends CronJobs on a cluster whose pods can reach real buckets, because a scheduled Job could overwrite or prune
//! real backups there. Gauntlet cannot tell whether a CronJob is a backup without running it, so CronJobs that do not
//! look like backups are suspended too.

use crate::backups::section::Backup;
use gauntlet_engine::system::System;
use gauntlet_findings::{Error, findings, words};
use gauntlet_model::contract::OverlayContract;
use std::collections::BTreeSet;
use std::sync::Arc;

findings! {
    SchedulesSuspended { cron_jobs: Vec<String> } = "schedules-suspended" => format!(
        "deployed as suspended, since a scheduled Job may write outside of the cluster: {}",
        words::list(cron_jobs)
    );
}

/// Records in `system` that its CronJobs, and those of the previous release, must be deployed as suspended. CronJobs
/// listed under the contract's `backups` are left out.
///
/// # Errors
/// A release does not render.
pub async fn suspend_schedules(system: &mut System) -> Result<(), Error> {
    system.suspended = scheduled(system).await?;
    let mut all = system.suspended.clone();
    if let Some(previous) = system.previous.as_mut().map(Arc::make_mut) {
        previous.suspended = scheduled(previous).await?;
        all.extend(previous.suspended.clone());
    }
    if !all.is_empty() {
        system.remarks.push(SchedulesSuspended { cron_jobs: Vec::from_iter(all) }.into());
    }
    Ok(())
}

async fn scheduled(system: &System) -> Result<BTreeSet<String>, Error> {
    let objects = system.all_objects().await?;
    let cron_jobs = objects.iter().filter(|object| object["kind"] == "CronJob" && object["spec"]["suspend"] != true);
    let names = cron_jobs.filter_map(|cron_job| cron_job["metadata"]["name"].as_str());
    let backups: Vec<&Backup> = system.overlay_contract().into_iter().flat_map(OverlayContract::entries).collect();
    Ok(names.filter(|name| !backups.iter().any(|backup| backup.runs(name))).map(str::to_owned).collect())
}
