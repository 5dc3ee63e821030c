//! Text that all reports share. The messages of findings are not here: each finding defines its own.
//!
//! - [`check`]: the outcome of a check, and how and when it failed
//! - [`verdict`]: reasons for a scenario's verdict, and the results of baselines without the fault
//! - [`metric`]: names of metrics
//! - [`promise`]: results of promises, and why some were not checked
//! - [`quote`]: removes repetitions from quoted server messages
//! - [`rerun`]: the values that a command to run again lacks
//! - [`resolved_image`]: whether the real image ran, or what replaced it
//! - [`action`]: what Gauntlet did apart from faults

pub mod action;
pub mod check;
pub mod metric;
pub mod promise;
pub mod quote;
pub mod rerun;
pub mod resolved_image;
pub mod verdict;
