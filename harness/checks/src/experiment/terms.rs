//! The terms of a step: how results describe it, and which limits apply.

use gauntlet_model::Situation;
use gauntlet_model::contract::objective::Percent;
use std::time::Duration;

pub const DRAINED: Situation =
    Situation::planned("nodes-drained", "while nodes are drained", "while nodes are drained");
pub const MEMBER_DOWN: Situation = Situation::unplanned(
    "drained-with-member-down",
    "during a drain that began with a member down",
    "after a drain that began with a member down",
);

/// The default unavailability limit of a Service if the contract sets none. No default limit is shorter.
pub const SHORTEST_LIMIT: Duration = Duration::from_secs(5);

/// The usual timeout of `kubectl drain` during an upgrade.
pub const EMPTY_WITHIN: Duration = Duration::from_secs(120);

#[derive(Debug, Clone)]
pub struct Terms {
    /// The id of the promise that the system recovers.
    pub promise: String,
    /// The situation with which the step's results are labelled, such as a node drain.
    pub situation: Situation,
    pub recovers_within: Duration,
    pub drains_within: Duration,
    /// Limits in place of the judge's defaults.
    pub limits: Vec<StatedLimits>,
}

impl Terms {
    /// The default terms. `steady_within` is the contract's time for the steady state to return.
    pub fn new(promise: &str, situation: Situation, steady_within: Duration) -> Self {
        // A drain that is blocked by a member that is down must also wait for that member to start again.
        let drains_within = if situation == MEMBER_DOWN { EMPTY_WITHIN.max(steady_within) } else { EMPTY_WITHIN };
        Self { promise: promise.to_owned(), situation, recovers_within: steady_within, drains_within, limits: vec![] }
    }
}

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
