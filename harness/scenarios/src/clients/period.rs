//! A scenario divides the time in which its clients run into *periods*. Each period has a situation, such as a node
//! drain, and may have its own limits.

use gauntlet_model::Situation;
use gauntlet_model::contract::objective::Percent;
use std::time::Duration;

/// A period lasts until the next period begins, or until the load stops.
#[derive(Debug, Clone)]
pub struct Period {
    /// The start of the period, in microseconds since 1970.
    pub from_us: u64,
    pub situation: Situation,
    pub limits: Vec<StatedLimits>,
}

/// The situation during the steps of a test that have no fault. Such steps may take something down on purpose, so only
/// the limits that the test states apply.
pub const BETWEEN_FAULTS: Situation =
    Situation::unplanned("test-steps", "during the steps of the test", "after the steps of the test");

/// Like [`BETWEEN_FAULTS`], for a test that promises zero downtime.
pub const PLANNED_STEPS: Situation =
    Situation::planned("planned-test-steps", "during the steps of the test", "after the steps of the test");

/// Limits that the contract states for one period. They replace the default limits, and are strict: no fault excuses
/// exceeding them.
#[derive(Debug, Clone, PartialEq)]
pub struct StatedLimits {
    /// The name of the endpoint, store, pipeline or `records` entry to which the limits apply.
    pub subject: String,
    pub promise: String,
    pub unavailable_at_most: Option<Duration>,
    pub errors_at_most: Option<Percent>,
}

impl StatedLimits {
    /// Limits that restrict only the longest time without a success.
    pub fn unavailability(subject: &str, promise: &str, limit: Duration) -> Self {
        Self {
            subject: subject.to_owned(),
            promise: promise.to_owned(),
            unavailable_at_most: Some(limit),
            errors_at_most: None,
        }
    }
}
