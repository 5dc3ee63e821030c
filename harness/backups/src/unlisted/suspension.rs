//! Keeps Kubernetes from starting backups by their schedules on a cluster whose pods reach real buckets.

use super::candidate::is_named_backup;
use super::script::Script;
use crate::section::Backup;
use gauntlet_cluster::{images, s3};
use gauntlet_core::contract::Deployment;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::{Error, findings, words};
use gauntlet_engine::system::System;
use gauntlet_stores::driver;
use std::collections::BTreeSet;
use std::sync::Arc;

findings! {
    SchedulesSuspended { cron_jobs: Vec<String> } = "schedules-suspended" => format!(
        "deployed as suspended, since a scheduled backup may write outside of the cluster: {}",
        words::list(cron_jobs)
    );
}

/// Programs that send files to other storage than S3.
const UPLOADERS: &[&str] = &[
    "az storage",
    "azcopy",
    "b2",
    "borg",
    "gcloud storage",
    "gsutil",
    "kopia",
    "lftp",
    "restic",
    "rsync",
    "scp",
    "sftp",
];

/// Has the CronJobs that may be backups deployed as suspended, also those of the previous release.
/// Those under `backups` are left as they are.
///
/// # Errors
/// A release does not render.
pub async fn suspend_schedules(system: &mut System) -> Result<(), Error> {
    system.suspended = backups(system).await?;
    let mut all = system.suspended.clone();
    if let Some(previous) = system.previous.as_mut().map(Arc::make_mut) {
        previous.suspended = backups(previous).await?;
        all.extend(previous.suspended.clone());
    }
    if !all.is_empty() {
        system.remarks.push(SchedulesSuspended { cron_jobs: Vec::from_iter(all) }.into());
    }
    Ok(())
}

async fn backups(system: &System) -> Result<BTreeSet<String>, Error> {
    let rendered = Manifest::rendered(&system.all_objects().await?);
    let manifests = Manifests::new(&rendered);
    let all = manifests.workloads.iter().chain(manifests.unusable.iter().map(|(it, _)| it));
    let scheduled = all.filter(|it| it.kind == "CronJob" && it.manifest.object["spec"]["suspend"] != true);
    let found = scheduled.filter(|job| system.deployment().is_some_and(|it| is_unlisted_backup(it, &manifests, job)));
    Ok(found.map(|job| job.name.to_owned()).collect())
}

fn is_unlisted_backup(deployment: Deployment<'_>, manifests: &Manifests<'_>, job: &Workload<'_>) -> bool {
    let script = Script::from_job(manifests, job);
    let settings = manifests.by_kind("ConfigMap").chain(manifests.by_kind("Secret"));
    let objects: Vec<_> = settings.chain([job.manifest]).map(|it| it.object.clone()).collect();
    let may_be_backup = images::names(&job.manifest.object).chain([job.name]).any(is_named_backup)
        || deployment.stores().any(|store| script.runs_any(driver::for_store(store).dump_commands()))
        || script.runs_any(UPLOADERS)
        || s3::may_be_used_by_cron_job(&objects);
    may_be_backup && !deployment.entries::<Backup>().any(|backup| backup.runs(job.name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_dump_an_upload_or_a_name_suggests_a_backup() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        for (name, command, expected) in [
            ("nightly", "redis-cli --rdb a", true),
            ("nightly", "aws s3 cp a s3://b", true),
            ("nightly", "tar c . | gsutil cp - gs://b", true),
            ("files-backup", "save", true),
            ("reminders", "send", false),
            ("cordum-redis-backup", "redis-cli --rdb a", false),
        ] {
            let pod = json!({"spec": {"containers": [{"name": "a", "image": "a", "command": ["sh", "-c", command]}]}});
            let spec = json!({"jobTemplate": {"spec": {"template": pod}}});
            let object = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": name}, "spec": spec});
            let rendered = Manifest::rendered(&[object]);
            let manifests = Manifests::new(&rendered);
            let job = manifests.workloads.first().unwrap_or_else(|| &manifests.unusable[0].0);
            assert_eq!(is_unlisted_backup(contract.deployment(None).unwrap(), &manifests, job), expected, "{name}");
        }
    }
}
