//! The anomalies that checkers find in a history (the recorded operations of clients), and the reasons why a history
//! can have too little data for a conclusion.

use super::TimeWindow;
use crate::history::{OperationGroup, Step};
use crate::item::Item;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A correctness violation in a history.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "anomaly", rename_all = "kebab-case")]
pub enum Anomaly {
    /// A write was acknowledged at `acked_us` (wall clock), but is missing afterwards. `what` names the write, and
    /// `found` is the value that was read instead.
    Lost {
        what: Item,
        acked_us: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        found: Option<Item>,
    },
    /// An item is present, although no client wrote it or the system refused the write.
    Phantom { what: Item, found: Item, refused: bool },
    /// An item is present more than once.
    Duplicate { what: Item, times: u32 },
    /// `earlier` had taken effect before `later` began, yet is ordered after it.
    Reordered { earlier: Item, later: Item },
    /// A write was acknowledged with one sequence number, but is stored under another.
    Moved { what: Item, acknowledged: u64, found: u64 },
    /// Two writes have the same revision or sequence number.
    SharedPosition { position: Item, first: Item, second: Item },
    /// A write was acknowledged while the store had no quorum.
    AckedWithoutQuorum { what: Item, at_us: u64 },
    /// A read at `at_us` returned `found`, although the write of the later version `confirmed` had been acknowledged.
    StaleRead {
        what: Item,
        confirmed: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        found: Option<u64>,
        at_us: u64,
    },
    /// A read returned `found`, after another read had returned the later version `before`.
    ReadWentBack {
        what: Item,
        before: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        found: Option<u64>,
        /// `None` if the read was of the final state.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        at_us: Option<u64>,
    },
    /// A read at `at_us` returned `found` before the write of that value began.
    ReadBeforeWrite { what: Item, found: Item, at_us: u64 },
    /// A write was missing at `at_us`, `after_us` after it was acknowledged, although it is present in the final state.
    NotVisible { what: Item, after_us: u64, at_us: u64 },
    /// A read returned a different value than the one that was written.
    WrongValue { what: Item, written: String, found: String },
    /// The total of all accounts was wrong: a transfer was partly applied.
    WrongTotal { expected: i64, total: i64, at_us: u64 },
    /// A message is in the stream, but was never delivered to its consumer.
    Undelivered { what: Item },
    /// A message was redelivered at `at_us`, although the server had confirmed the consumer's acknowledgement.
    Redelivered { what: Item, at_us: u64 },
    /// The consumer's ack floor (the sequence number up to which all messages are acknowledged) went back from `before`
    /// to `now`.
    FloorWentBack { before: u64, now: u64, at_us: u64 },
    /// A job was accepted and is known to the system, but did not finish by the deadline.
    NotEnded { what: Item, state: String },
    /// A job started again at `at_us`, either after its completion was confirmed, or during an earlier run that no
    /// fault had interrupted.
    RepeatedRun { what: Item, at_us: u64, after_end: bool },
    /// These operations on a shared record contradict each other. `at_us` is when the last of them ended, not counting
    /// reads of the final state.
    Contradiction { what: Item, kind: AnomalyKind, proof: Vec<Evidence>, at_us: u64 },
}

/// One of the operations that together show a contradiction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Evidence {
    pub step: Step,
    /// The values that the operation returned, if it is a read.
    pub found: Vec<String>,
    /// When the operation began, relative to the first operation of the proof. `None` for a read of the final state.
    pub began_us: Option<u64>,
    /// When the operation ended. `None` for a read of the final state, or if the outcome is unknown.
    pub ended_us: Option<u64>,
}

/// The anomalies of one kind that a checker has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    pub anomalies: Vec<Anomaly>,
    /// The wall-clock time at which the first operation with such an anomaly ended.
    pub first_us: Option<u64>,
}

impl Found {
    pub(super) fn add(&mut self, at_us: u64, anomaly: Anomaly) {
        self.anomalies.push(anomaly);
        self.first_us = Some(self.first_us.map_or(at_us, |first| first.min(at_us)));
    }

    /// Merges the anomalies of `self` and `other`.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        self.anomalies.extend(other.anomalies);
        Self { first_us: self.first_us.into_iter().chain(other.first_us).min(), ..self }
    }
}

/// Kinds of [`Anomaly`], to count them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnomalyKind {
    Lost,
    NotEnded,
    Duplicate,
    RepeatedRun,
    Reordered,
    AckedWithoutQuorum,
    Undelivered,
    Redelivered,
    FloorWentBack,
    StaleRead,
    LostUpdate,
    Undeleted,
    NotLinearizable,
    WrongValue,
    WrongTotal,
    Phantom,
}

impl Anomaly {
    pub fn kind(&self) -> AnomalyKind {
        match self {
            Self::Contradiction { kind, .. } => *kind,
            Self::Lost { .. } => AnomalyKind::Lost,
            Self::Phantom { .. } => AnomalyKind::Phantom,
            Self::Duplicate { .. } => AnomalyKind::Duplicate,
            Self::Reordered { .. } | Self::Moved { .. } | Self::SharedPosition { .. } => AnomalyKind::Reordered,
            Self::AckedWithoutQuorum { .. } => AnomalyKind::AckedWithoutQuorum,
            Self::StaleRead { .. } | Self::ReadWentBack { .. } | Self::NotVisible { .. } => AnomalyKind::StaleRead,
            Self::ReadBeforeWrite { .. } | Self::WrongValue { .. } => AnomalyKind::WrongValue,
            Self::WrongTotal { .. } => AnomalyKind::WrongTotal,
            Self::Undelivered { .. } => AnomalyKind::Undelivered,
            Self::Redelivered { .. } => AnomalyKind::Redelivered,
            Self::FloorWentBack { .. } => AnomalyKind::FloorWentBack,
            Self::NotEnded { .. } => AnomalyKind::NotEnded,
            Self::RepeatedRun { .. } => AnomalyKind::RepeatedRun,
        }
    }

    /// Whether this is the loss of a write that was acknowledged in one of these windows.
    pub fn is_loss_of(&self, windows: &[TimeWindow]) -> bool {
        matches!(self, Self::Lost { acked_us, .. } if windows.iter().any(|window| window.contains(*acked_us)))
    }

    /// When the anomaly occurred, in wall-clock microseconds, if the history shows it.
    pub fn at_us(&self) -> Option<u64> {
        match self {
            Self::Lost { acked_us, .. } => Some(*acked_us),
            Self::ReadWentBack { at_us, .. } => *at_us,
            Self::AckedWithoutQuorum { at_us, .. }
            | Self::ReadBeforeWrite { at_us, .. }
            | Self::Redelivered { at_us, .. }
            | Self::FloorWentBack { at_us, .. }
            | Self::StaleRead { at_us, .. }
            | Self::NotVisible { at_us, .. }
            | Self::Contradiction { at_us, .. }
            | Self::WrongTotal { at_us, .. }
            | Self::RepeatedRun { at_us, .. } => Some(*at_us),
            Self::Phantom { .. }
            | Self::Duplicate { .. }
            | Self::WrongValue { .. }
            | Self::Reordered { .. }
            | Self::Moved { .. }
            | Self::SharedPosition { .. }
            | Self::Undelivered { .. }
            | Self::NotEnded { .. } => None,
        }
    }
}

/// A summary of anomalies: counts by kind, and examples.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Anomalies {
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub counts: BTreeMap<AnomalyKind, u64>,
    /// The first few anomalies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<Anomaly>,
}

impl Anomalies {
    const EXAMPLES: usize = 3;

    pub fn new(all: &[Anomaly]) -> Self {
        let mut counts = BTreeMap::new();
        for anomaly in all {
            *counts.entry(anomaly.kind()).or_default() += 1;
        }
        Self { counts, examples: all.iter().take(Self::EXAMPLES).cloned().collect() }
    }

    pub fn total(&self) -> u64 {
        self.counts.values().sum()
    }
}

/// A shortfall is a reason why a history has too little data for a conclusion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "shortfall", rename_all = "kebab-case")]
pub enum Shortfall {
    /// The client left no history.
    NoHistory { client: String },
    /// Fewer operations of a kind were seen than are needed.
    TooFew { operations: Counted, seen: u64, needed: u64 },
    /// The final state of a store or stream was not read to its end.
    NotReadToEnd { what: Item },
    /// `count` acknowledged writes were not read back.
    NotReadBack { count: u64 },
    /// `count` records can be read but are missing from the list, so the list cannot show whether they were duplicated.
    NotListed { count: u64 },
    /// An accepted job whose state was not queried afterwards.
    NotLookedUp { job: String },
    /// Every accepted job was lost, so none can show whether it ran twice.
    NoJobLeft { accepted: u64 },
    /// A submission that was accepted without an id.
    WithoutId { submission: String },
    /// The consumer did not report its final position.
    ConsumerSilent { consumer: String },
    /// The consumer did not catch up in time.
    ConsumerBehind { consumer: String, undelivered: u64, unacknowledged: u64 },
    /// No attempt was made for `ms`, by all clients or within one group.
    Idle {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        group: Option<OperationGroup>,
        ms: u64,
    },
}

impl Shortfall {
    /// [`Self::TooFew`], if fewer operations were `seen` than are `needed`.
    pub(super) fn too_few(operations: Counted, seen: u64, needed: u64) -> Option<Self> {
        (seen < needed).then_some(Self::TooFew { operations, seen, needed })
    }
}

/// The kind of operation of which too few were seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "of", rename_all = "kebab-case")]
pub enum Counted {
    /// Successful operations, of a group or of all.
    Successes(Option<OperationGroup>),
    /// Operations that were tried at all.
    Attempts,
    Writes,
    /// Writes that a replica acknowledged too.
    ReplicatedWrites,
    /// Transactions that moved something between accounts.
    Transfers,
    /// Reads that were answered.
    Reads,
    Publishes,
    /// Publishes that were refused or got no answer.
    UnacknowledgedPublishes,
    /// Messages whose acknowledgement the server confirmed.
    Acknowledgements,
    Jobs,
    Evictions,
}

/// The result of a checker that compares reads with acknowledged writes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    /// The number of acknowledged writes or transfers, if the checker counts them.
    pub acknowledged: u64,
    /// The number of answered reads that could have shown an anomaly: reads of all accounts, or of data that was
    /// written before the read began.
    pub reads: u64,
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    /// Drops the stale reads, which lost writes would explain. Reads of a version that nobody wrote are still reported.
    pub fn tolerate_losses(&mut self) {
        self.findings.retain(|anomaly| anomaly.kind() != AnomalyKind::StaleRead);
    }

    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&self.findings, &self.insufficient)
    }
}

/// The conclusion from a checker's anomalies and shortfalls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Conclusion {
    /// Enough operations were seen, and no anomaly.
    Clean,
    /// Anomalies were found.
    Found(Vec<Anomaly>),
    /// No anomaly was found, but the history is insufficient for these reasons.
    Insufficient(Vec<Shortfall>),
}

impl Conclusion {
    /// Concludes `Found` if there is any anomaly, else `Insufficient` if there is any shortfall, else `Clean`.
    pub fn new(anomalies: &[Anomaly], insufficient: &[Shortfall]) -> Self {
        if !anomalies.is_empty() {
            Self::Found(anomalies.to_vec())
        } else if !insufficient.is_empty() {
            Self::Insufficient(insufficient.to_vec())
        } else {
            Self::Clean
        }
    }
}

/// How many acknowledged operations there were, and how many of them are lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    pub acked: u64,
    pub lost: u64,
}

impl Tally {
    /// Removes `tolerated` lost operations from both counts.
    pub(super) fn leave_out(&mut self, tolerated: u64) {
        self.acked -= tolerated;
        self.lost -= tolerated;
    }

    /// The share of acknowledged operations that were lost, from 0 to 1; `None` if nothing was acknowledged.
    pub fn share_lost(&self) -> Option<f64> {
        (self.acked > 0).then(|| self.lost as f64 / self.acked as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_anomaly_outweighs_insufficiency() {
        let anomaly = Anomaly::Duplicate { what: Item::Message { id: "a".into() }, times: 2 };
        let reason = vec![Shortfall::NotReadBack { count: 1 }];
        assert_eq!(Conclusion::new(std::slice::from_ref(&anomaly), &reason), Conclusion::Found(vec![anomaly]));
        assert_eq!(Conclusion::new(&[], &reason), Conclusion::Insufficient(reason));
        assert_eq!(Conclusion::new(&[], &[]), Conclusion::Clean);
    }

    #[test]
    fn share_of_nothing_is_unknown() {
        assert_eq!(Tally::default().share_lost(), None);
        assert_eq!(Tally { acked: 4, lost: 1 }.share_lost(), Some(0.25));
    }

    #[test]
    fn many_anomalies_are_counted_by_kind_with_the_first_as_examples() {
        let lost = |sequence: u64| Anomaly::Undelivered { what: Item::MessageAt { sequence } };
        let all: Vec<Anomaly> = (0..5).map(lost).collect();
        let anomalies = Anomalies::new(&all);
        assert_eq!((anomalies.total(), anomalies.examples.as_slice()), (5, &all[..3]));
        assert_eq!(anomalies.counts, [(AnomalyKind::Undelivered, 5)].into());
    }
}
