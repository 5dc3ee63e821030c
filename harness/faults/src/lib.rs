//! Faults: how each is injected, proven and healed.
//!
//! - [`disturbance`]: what a fault does, as data with which another process can heal it; `catalog`: the list of them
//! - [`journal`]: the fault journal, written before injection; [`open_faults`]: reading it, and healing what is left
//! - [`fault`]: injecting, proving and healing
//! - [`crash`], [`drain`], [`outage`], [`api_outage`], [`traffic`], [`volumes`], [`deny`], [`truncate`], [`replace`],
//!   [`release`], [`upgrade`], [`load`], [`database_migration`], [`full_volume`], [`renewal`], [`pause`],
//!   [`member_files`], [`cron_job`], [`stress`], [`skew`]: the faults
//! - [`followed`]: repeats the injection of `stress` and `skew`, so that they also hit new processes
//! - [`wipe`]: describes the deletion of a store's data, which the backup scenarios inject themselves
//! - [`rollout_history`]: the revisions that Deployments can roll back to
//! - `paths`, `dialling`, `successors`: the connections used to prove network faults

pub mod api_outage;
mod catalog;
pub mod crash;
pub mod cron_job;
pub mod database_migration;
pub mod deny;
mod dialling;
pub mod disturbance;
pub mod drain;
pub mod fault;
pub mod followed;
pub mod full_volume;
pub mod journal;
pub mod load;
pub mod member_files;
pub mod open_faults;
pub mod outage;
pub mod paths;
pub mod pause;
pub mod release;
pub mod renewal;
pub mod replace;
pub mod rollout_history;
pub mod skew;
pub mod stress;
mod successors;
pub mod test_changes;
pub mod traffic;
pub mod truncate;
pub mod upgrade;
pub mod volumes;
pub mod wipe;

pub use disturbance::Disturbance;
pub use fault::{Fault, Injected, inject};
pub use journal::Journal;
