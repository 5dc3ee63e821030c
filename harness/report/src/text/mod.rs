//! Text that all reports share. The messages of findings are not here: each finding defines its own.
//!
//! - [`check`]: outcomes, summaries and moments of checks
//! - [`verdict`]: reasons for a scenario's verdict; controls
//! - [`metric`]: names of metrics
//! - [`promise`]: results of promises, and why some were not checked
//! - [`quote`]: messages of servers
//! - [`resolved_image`]: what ran for an image
//! - [`action`]: what Gauntlet did apart from faults

pub mod action;
pub mod check;
pub mod metric;
pub mod promise;
pub mod quote;
pub mod resolved_image;
pub mod verdict;
