//! Scenarios for scheduled backups and their restore.
//!
//! - [`section`]: the contract's `backups`
//! - [`names`]: timestamped names of backup files
//! - [`take`]: takes a backup and lists its files
//! - [`restore`]: the contract's restore procedure
//! - [`dataset`]: the test dataset
//! - [`wipe`]: deletes all data through the store
//! - [`settling`]: waits until the data read after a restore is final
//! - [`cycle`]: one cycle of backup, data loss and restore
//! - `damaged`: restores of damaged backups, which must fail; `outage`: a backup while the servers are down
//! - `undocumented`, `programs`: backup and restore with a store's own programs
//! - [`scenario`]: the scenario that each kind of store has; `kinds`: the list of these
//! - [`faulty`]: the scenario `backup.faulty`
//! - `unlisted`: the scenario `backup.jobs`, for CronJobs that are not under `backups`
//! - `archive`: compressed files and archives
//! - [`steps`]: runs the steps of a documented restore or migration; [`job_end`]: waits for the end of a Job

mod archive;
mod bucket;
pub mod cycle;
mod damaged;
pub mod dataset;
pub mod faulty;
pub mod job_end;
mod kinds;
pub mod names;
mod outage;
mod programs;
pub mod records;
mod restore;
pub mod scenario;
pub mod section;
pub mod settling;
pub mod steps;
pub mod take;
mod undocumented;
mod unlisted;
pub mod wipe;

pub use faulty::BackupFaulty;
pub use kinds::OF_STORES;
pub use unlisted::{BackupJobs, active_backups, suspend_schedules};

gauntlet_core::check_inputs! {
    take::Setting = "cron-job-setting", alone;
}

/// The bundled systems, with the sections that the tests of this crate read.
#[cfg(test)]
mod systems {
    pub fn load(system: &str) -> Result<gauntlet_systems::Found, gauntlet_core::Error> {
        let backups = gauntlet_core::contract::section::Section::new::<crate::section::Backup>();
        gauntlet_systems::load_only(system, &[gauntlet_stores::stores::SECTION, backups])
    }
}
