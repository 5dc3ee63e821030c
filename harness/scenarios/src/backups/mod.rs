//! Scenarios for scheduled backups and their restore.
//!
//! - `procedure`: the test procedure that all backup scenarios share
//! - [`comparison`]: compares restored data with the store that was backed up
//! - `observed`: the scenario `backup.jobs`, for CronJobs of which the contract says nothing; `archive`: compressed
//!   files and archives; `bucket`: S3
//! - `documented`: tests a backup that is listed under the contract's `backups`; [`section`]: the format of that list;
//!   [`scenario`], `kinds`: the scenario that runs this test for each kind of store
//! - [`take`]: runs the Job of a documented backup and lists its files; [`names`]: the timestamps in their names
//! - [`settling`]: waits until restored data is final
//! - `damaged`: restores from damaged files, which must fail
//! - `incomplete`: a Job that cannot save everything, which must fail
//! - [`steps`]: runs the steps of a documented restore; [`job_end`]: waits for the end of a Job

mod archive;
mod bucket;
pub mod comparison;
mod damaged;
mod documented;
mod incomplete;
pub mod job_end;
mod kinds;
pub mod names;
mod observed;
mod procedure;
pub mod records;
pub mod scenario;
pub mod section;
pub mod settling;
pub mod steps;
pub mod take;

pub use kinds::OF_STORES;
pub use observed::{BackupJobs, active_backups, suspend_schedules};
