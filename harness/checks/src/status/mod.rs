//! The checks of a store's [status](gauntlet_recording::status). While Gauntlet waits for a [`Condition`], it samples
//! the status repeatedly. The samples determine both when the wait can end and the results of the check.
//!
//! - `replicas`: replicas are in sync, and catch up
//! - `primaries`: a replica takes over, and there is one primary at a time
//! - `sentinels`: the Sentinels can agree on a failover
//! - `settings`: the servers run with the promised settings

mod primaries;
mod replicas;
mod sentinels;
mod settings;
#[cfg(test)]
mod tests;

pub use primaries::{NoPrimaryLost, ONE_PRIMARY, PRIMARY_REJOINS, PRIMARY_RETURNS, REPLICA_TAKEOVER};
pub use replicas::{MEMBERS_AGREE, MEMBERS_CATCH_UP, REDUNDANCY_RETURNS, REPLICAS_CURRENT, REPLICAS_IN_SYNC};
pub use sentinels::SENTINEL_QUORUM;
pub use settings::{COMMITS_CONFIRMED, PromisedValue, STREAM_REPLICAS, is_met_by};

use gauntlet_findings::finding::{Finding, TimedOut};
use gauntlet_findings::findings;
use gauntlet_recording::check::{Check, CheckResult, Metric};
use gauntlet_recording::status::{Sample, Status};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

findings! {
    pub StatusUnknown { why: String } = "status-unknown" => format!("its status could not be read: {why}");
}

/// One wait for a condition of a store. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StatusCheck {
    pub check: Check,
    pub condition: Condition,
    /// When the wait began, in microseconds since 1970.
    pub from_us: u64,
    pub limit_us: u64,
    pub samples: Vec<Sample>,
}

/// What is expected of a store. Members are named by their pods.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Condition {
    /// Each group has one primary, which all other members follow. A result is reported only if the check fails.
    Replicating,
    /// Like `Replicating`, and each replica has all the writes that its primary had in the previous sample.
    WritesArrive,
    /// The members that vote form one cluster, and all have the current data.
    MembersAgree,
    /// Like `MembersAgree`, but after a fault.
    CaughtUp,
    /// Each of these groups is back to its full strength in at least one sample. The map gives, for each group, the
    /// number of members that were in sync before the fault.
    Copies(BTreeMap<String, usize>),
    /// Each of these groups gets a primary that is not one of the lost members.
    Takeover { groups: Vec<String>, lost: Vec<String> },
    /// Every shard has a primary that is not one of the lost members. `obstacle` is set if Gauntlet knew before the
    /// fault why a takeover may fail. A failed result then quotes it.
    SlotsServed { lost: Vec<String>, obstacle: Option<String> },
    /// This member is a replica in sync.
    Rejoined(String),
    /// A member responds as a primary. A result is reported only if the check fails.
    PrimaryAnswers,
    /// No group has several primaries in the last sample or, if `throughout` is set, in any sample.
    OnePrimary { throughout: bool },
    /// No group has several primaries. A result is reported only if one has, and that result is a warning.
    NoSecondPrimary,
    /// All Sentinels know the primary, its replicas and each other, and a failover is still possible if one Sentinel is
    /// lost.
    SentinelsToSpare,
    /// No Sentinel has a quorum. A result is reported only if the check fails.
    SentinelsWithoutQuorum,
    /// All Sentinels know the primary, its replicas and each other.
    SentinelsAgree,
    /// Commits wait for a replica.
    CommitsConfirmed,
    /// Every server runs with these values.
    Values(Vec<PromisedValue>),
    /// The `promised` streams have as many replicas as the stream of Gauntlet's client. If `warns` is set, any other
    /// stream of the application with fewer than three replicas gets a warning.
    StreamReplicas { promised: Vec<String>, warns: bool },
}

/// The decision that the samples taken so far allow: whether the wait can end, and with which results.
#[derive(Debug, Clone, PartialEq)]
pub struct Decision {
    pub state: State,
    /// The results if no further sample is taken.
    pub results: Vec<CheckResult>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    Met,
    /// A later sample may meet the condition. The string says what is missing.
    Pending(String),
    /// No later sample can meet the condition.
    Failed,
}

impl Decision {
    fn met(results: impl IntoIterator<Item = CheckResult>) -> Self {
        Self { state: State::Met, results: results.into_iter().collect() }
    }

    fn pending(missing: impl Into<String>, result: CheckResult) -> Self {
        Self { state: State::Pending(missing.into()), results: vec![result] }
    }

    fn failed(result: CheckResult) -> Self {
        Self { state: State::Failed, results: vec![result] }
    }
}

impl StatusCheck {
    pub(super) fn check(&self) -> Vec<CheckResult> {
        self.decide().results
    }

    pub fn decide(&self) -> Decision {
        let Some(Sample { status, .. }) = self.samples.last() else { return self.inconclusive("no sample was taken") };
        match &self.condition {
            Condition::Replicating => self.replicating(status),
            Condition::WritesArrive => self.writes_arrive(status),
            Condition::MembersAgree => self.members_agree(status),
            Condition::CaughtUp => self.caught_up(status),
            Condition::Copies(before) => self.copies_return(status, before),
            Condition::Takeover { groups, lost } => self.takeover(status, groups, lost),
            Condition::SlotsServed { lost, obstacle } => self.slots_served(status, lost, obstacle.as_deref()),
            Condition::Rejoined(pod) => self.rejoined(status, pod),
            Condition::PrimaryAnswers => self.primary_answers(status),
            Condition::OnePrimary { throughout } => self.one_primary(status, *throughout),
            Condition::NoSecondPrimary => self.no_second_primary(status),
            Condition::SentinelsToSpare => self.sentinels_to_spare(status),
            Condition::SentinelsWithoutQuorum => self.sentinels_without_quorum(status),
            Condition::SentinelsAgree => self.sentinels_agree(status),
            Condition::CommitsConfirmed => self.commits_confirmed(status),
            Condition::Values(promised) => Decision::met(promised.iter().filter_map(|value| value.judge(status))),
            Condition::StreamReplicas { promised, warns } => self.stream_replicas(status, promised, *warns),
        }
    }

    /// The status of the sample before the last.
    fn previous(&self) -> Option<&Status> {
        self.samples.iter().rev().nth(1).map(|sample| &sample.status)
    }

    fn elapsed_us(&self) -> u64 {
        self.samples.last().map_or(0, |sample| sample.answered_us.saturating_sub(self.from_us))
    }

    /// Builds a metric of the time that the wait has taken, with the wait's time limit.
    fn time(&self, metric: &str) -> Metric {
        Metric::seconds(metric, self.elapsed_us() as f64 / 1e6).limit(self.limit_us as f64 / 1e6)
    }

    /// A pending decision that fails the check if the wait ends now. `missing` says what is not yet true.
    fn late(&self, missing: impl Into<String>) -> Decision {
        let missing = missing.into();
        let after_us = self.elapsed_us();
        let limit_us = Some(self.limit_us).filter(|limit_us| after_us > limit_us + limit_us / 2);
        let finding = Finding::from(TimedOut { after_us, limit_us, last_seen: Some(missing.clone()) });
        Decision::pending(missing, self.check.failed(finding).at(self.deadline_ms()))
    }

    /// A pending decision that makes the check inconclusive if the wait ends now.
    fn inconclusive(&self, why: impl Into<String>) -> Decision {
        let why = why.into();
        Decision::pending(why.clone(), self.check.inconclusive(StatusUnknown { why }))
    }

    fn deadline_ms(&self) -> u64 {
        self.from_us.saturating_add(self.limit_us.min(self.elapsed_us())) / 1000
    }
}
