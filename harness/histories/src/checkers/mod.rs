//! Pure checkers over a [`History`](crate::history::History): they find lost, duplicated and reordered data, phantoms
//! (data that no client wrote, or whose write was refused), and unavailability.
//!
//! Most checkers compare two things:
//!
//! - [`nats`]: acknowledged publishes against the messages in the stream; publishes acknowledged without quorum.
//! - [`nats_consumer`]: deliveries to a durable consumer against its acknowledgements.
//! - [`jobs`]: accepted jobs against their final states; [`job_runs`]: unnecessary reruns of a job.
//! - [`writes`]: acknowledged writes against the values read back.
//! - [`records`]: records that an HTTP API acknowledged against what it returns and lists.
//! - [`earlier_records`]: records of earlier sessions against what the API returns in the end.
//! - [`shared`]: updates and deletes of records against later reads; linearizability.
//! - [`revisions`]: writes to etcd against the revisions in which they were read.
//! - [`registers`]: PostgreSQL reads against earlier acknowledged writes; [`transfers`]: the sum of all accounts.
//! - [`availability`]: the longest time without a success, overall and per group.
//! - [`dns`]: whether stale DNS caused that unavailability.
//! - [`latency`]: request latencies.
//!
//! Three rules apply to all checkers. An operation with unknown outcome may or may not have taken effect. A history
//! with too little data is `Insufficient`, never clean. An anomaly counts even if the rest of the history is
//! insufficient.

mod anomaly;
pub mod availability;
pub mod dns;
pub mod earlier_records;
pub mod job_runs;
pub mod jobs;
pub mod latency;
pub mod nats;
pub mod nats_consumer;
mod order;
pub mod records;
pub mod registers;
pub mod revisions;
pub mod sentences;
pub mod shared;
pub mod testing;
pub mod transfers;
pub mod writes;

#[cfg(test)]
mod model_tests;

pub use anomaly::{Anomalies, Anomaly, AnomalyKind, Conclusion, Counted, Evidence, Found, Report, Shortfall, Tally};

use serde::{Deserialize, Serialize};

/// A wall-clock interval, in microseconds since 1970, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct TimeWindow {
    pub from_us: u64,
    pub to_us: u64,
}

impl TimeWindow {
    pub fn overlaps(self, other: Self) -> bool {
        self.from_us <= other.to_us && other.from_us <= self.to_us
    }

    pub fn length_us(self) -> u64 {
        self.to_us.saturating_sub(self.from_us)
    }

    /// Extends the window by `before_us` at the start and by `after_us` at the end.
    #[must_use]
    pub fn widened(self, before_us: u64, after_us: u64) -> Self {
        Self { from_us: self.from_us.saturating_sub(before_us), to_us: self.to_us.saturating_add(after_us) }
    }

    /// The parts of this window that overlap none of the `others`, in order.
    pub fn without(self, others: &[Self]) -> Vec<Self> {
        let cut = |part: Self, other: &Self| {
            let before = Self { to_us: part.to_us.min(other.from_us), ..part };
            let after = Self { from_us: part.from_us.max(other.to_us), ..part };
            [before, after].into_iter().filter(|rest| rest.length_us() > 0)
        };
        others.iter().fold(vec![self], |parts, other| parts.into_iter().flat_map(|part| cut(part, other)).collect())
    }

    pub fn contains(self, at_us: u64) -> bool {
        (self.from_us..=self.to_us).contains(&at_us)
    }
}
