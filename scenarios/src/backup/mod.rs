//! Scenarios for scheduled backups and their restore.
//!
//! - [`names`]: timestamped names of backup files
//! - [`take`]: takes a backup and lists its files
//! - [`restore`]: the contract's restore procedure
//! - [`dataset`]: the test dataset; [`redis`], [`nats`]: its implementations
//! - [`wipe`]: deletes all data through the store
//! - [`settling`]: waits until the data read after a restore is final
//! - [`cycle`]: one cycle of backup, data loss and restore
//! - `damaged`: restores of damaged backups, which must fail
//! - [`trip`]: the scenarios `backup.redis` and `backup.nats`
//! - [`postgres`]: the scenario `backup.postgres`
//! - [`etcd`]: the scenario `backup.etcd`
//! - [`faulty`]: the scenario `backup.faulty`

pub mod cycle;
mod damaged;
pub mod dataset;
pub mod etcd;
pub mod faulty;
pub mod names;
pub mod nats;
pub mod postgres;
pub mod redis;
pub mod restore;
pub mod settling;
pub mod take;
pub mod trip;
pub mod wipe;

pub use etcd::BackupEtcd;
pub use faulty::BackupFaulty;
pub use postgres::BackupPostgres;
pub use trip::{BackupNats, BackupRedis};
