//! The kinds of faults. A file has the keys of a kind, and how it is injected, proven and healed. Kinds that differ
//! only in a parameter share a file. [`Fault`](crate::Fault) lists them all.

pub mod api_outage;
pub mod bad_release;
pub mod calls;
pub mod crash;
pub mod damage_files;
pub mod dns_outage;
pub mod drain;
pub mod fail_migrations;
pub mod fill_volumes;
pub mod kill;
pub mod load;
pub mod node_outage;
pub mod partition;
pub mod pause;
pub mod release;
pub mod renew_certificate;
pub mod restart;
pub mod skew_clock;
pub mod start_cron_job;
pub mod stop;
pub mod stress;
