//! Scheduled backups, and the steps that restore them.

use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml::Located;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::reference::{OverlayFilter, Ref};
use gauntlet_model::contract::section::{Entry, SectionEntry};
use gauntlet_model::contract::store::{RestoreStep, Store, five_minutes};
use gauntlet_stores::driver;
use serde::Deserialize;

/// A scheduled backup and its restore procedure.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Backup {
    /// The name in reports.
    pub name: Located<String>,
    /// The entry of `stores` that is backed up.
    pub store: Ref,
    /// The workload, a CronJob, that takes the backup.
    pub workload: Ref,
    /// The schedule that the CronJob must have, in the notation of cron.
    pub schedule: String,
    /// The PersistentVolumeClaim that the backup is written to.
    pub pvc: String,
    /// Paths of the files that one backup run writes, relative to the PVC: `{time}` stands for the time in UTC as
    /// `YYYYMMDDTHHMMSSZ`, `{stream}` for each of the store's streams in turn.
    pub files: String,
    /// A backup can still be restored after a newer one was taken. Only for point-in-time recovery.
    #[serde(default)]
    pub retains_older: bool,
    /// The restore steps, in order.
    pub restore: Vec<RestoreStep>,
    /// The time limit for the backup and for each restore step.
    #[serde(default = "five_minutes")]
    pub within: HumanDuration,
    /// The id of the promise that checks of the backup count for.
    #[serde(default)]
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// The placeholder for the target time of a point-in-time recovery.
const MOMENT: &str = "{until}";

impl Backup {
    /// Whether this CronJob takes the backup or restores it.
    pub fn runs(&self, cron_job: &str) -> bool {
        let restores = |step: &RestoreStep| matches!(step, RestoreStep::RunJob { from, .. } if from == cron_job);
        self.workload.value == cron_job || self.restore.iter().any(restores)
    }

    /// Whether the restore is a point-in-time recovery, which requires the store to archive its write-ahead log.
    pub fn is_to_moment(&self) -> bool {
        self.restore.iter().any(|step| match step {
            RestoreStep::RunJob { env, .. } => env.values().any(|value| value.contains(MOMENT)),
            _ => false,
        })
    }

    /// A copy whose restore recovers to this time, such as `2026-02-13 12:00:00.123456+00`.
    #[must_use]
    pub fn to_moment(&self, moment: &str) -> Self {
        let mut backup = self.clone();
        for step in &mut backup.restore {
            if let RestoreStep::RunJob { env, .. } = step {
                env.values_mut().for_each(|value| *value = value.replace(MOMENT, moment));
            }
        }
        backup
    }
}

impl SectionEntry for Backup {
    const KEY: &'static str = "backups";
    const DESCRIPTION: &'static str = "Scheduled backups, and the steps that restore them.";
}

impl Entry for Backup {
    fn promise(&self) -> Option<&Ref> {
        self.promise.as_ref()
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        let contract = validation.contract;
        validation.not_empty(&self.name);
        validation.store(&self.store);
        validation.workload(&self.workload);
        if !self.files.contains("{time}") {
            validation.add(&self.name, "files must contain {time}, which distinguishes backups");
        }
        let can_recover = |store: &Store| {
            store.name.value == self.store.value && driver::for_store(store).test_data().recovers_to_moment()
        };
        if self.is_to_moment() && !contract.stores.iter().any(can_recover) {
            validation.add(&self.name, "this kind of store has no point-in-time recovery ({until})");
        }
        for name in contract.missing_workloads(&self.restore) {
            validation.add(&self.name, format!("its restore needs the workload `{name}`, which does not exist"));
        }
        if self.retains_older && !self.is_to_moment() {
            validation.add(&self.name, "`retainsOlder` needs a restore step with `{until}`");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;

    #[test]
    fn only_a_restore_with_until_promises_point_in_time_recovery() {
        let mut backup = systems::load("cordum").unwrap().contract.entries::<Backup>()[0].clone();
        assert!(!backup.is_to_moment());
        let recover = |moment: &str| RestoreStep::RunJob {
            from: "restore".into(),
            env: [("UNTIL".to_owned(), moment.to_owned())].into(),
        };
        backup.restore = vec![recover("{until}")];
        assert!(backup.is_to_moment());
        let restore = backup.to_moment("2026-02-13 12:00:00+00").restore;
        assert_eq!(restore, [recover("2026-02-13 12:00:00+00")]);
    }
}
