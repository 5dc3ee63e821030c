//! A scenario divides the time in which its clients run into *periods*. Each period has a situation, such as a node
//! drain, and may have its own limits.

pub use gauntlet_checks::experiment::terms::StatedLimits;
use gauntlet_model::Situation;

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
