//! Checks that the data that a client wrote is still there and unchanged, except for losses that the faults make
//! tolerable.

use super::tolerance::{LossWindows, Tolerance};
use super::{Hit, Judgement, SETTLES_WITHIN_US, hits};
use crate::input::{Allowance, Consumer, Jobs, Messages, Model, Records, Revisions, Transactions, Writes};
use crate::load::{NO_UNKNOWN_VALUES, READS_CURRENT, changed_keys};
use gauntlet_findings::Outcome;
use gauntlet_findings::duration::micros;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::shared::Consistency;
use gauntlet_histories::history::History;
use gauntlet_recording::interval::{FaultInterval, Impact, Target};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

check_kinds! {
    CONSUMER_RESUMES = "consumer-resumes", "the consumer resumes where it left off";
    pub MESSAGES_INTACT = "messages-intact", "messages acknowledged by {subject} are stored exactly once and in order";
    REVISIONS_KEPT = "revisions-kept", "every member of {subject} has each write at the acknowledged revision";
}

/// A client that writes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Writer {
    /// The check from which the results take their promise and subject.
    pub check: Check,
    pub client: String,
    pub data: Data,
}

/// The kind of data that a client writes. An application must not lose acknowledged data, even if its stores are
/// allowed to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Data {
    Store(Box<StoreData>),
    Jobs,
    Records {
        has_list: bool,
        /// Records become visible after a delay, which a fault may prolong.
        is_delayed: bool,
        #[serde(default)]
        is_linearizable: bool,
    },
}

/// Describes a store, and what Gauntlet's client writes to it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StoreData {
    /// The store's workload, as `NAMESPACE/NAME`.
    pub workload: String,
    /// All workloads of the store, in the same form, if the store has several.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub members: BTreeSet<String>,
    pub model: Model,
    pub tolerance: Tolerance,
    /// Whether the client asks replicas to confirm some of its writes.
    pub confirms_by_replica: bool,
    /// The stream to which the client publishes messages, if it publishes any.
    pub stream: String,
    pub consumer: Option<DurableConsumer>,
}

/// A durable JetStream consumer of the stream. The consumer's state is replicated, but the member that leads it
/// confirms an acknowledgement before the other members have received it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DurableConsumer {
    pub name: String,
    /// The time that an acknowledgement may take to reach the other members. If the leader is lost sooner, the
    /// acknowledgement may be lost too.
    pub replicated_within: Duration,
    /// How long a leader keeps acting as the leader after it has lost its quorum.
    pub leads_alone_for: Duration,
}

impl Writer {
    pub(super) fn check(&self, judgement: &Judgement, history: Option<&History>) -> Vec<CheckResult> {
        let check = self.check.clone();
        let client = self.client.clone();
        match &self.data {
            Data::Store(store) if store.model == Model::Deliveries => {
                vec![super::deliveries::check(&check, judgement, history)]
            }
            Data::Store(store) => store.check(self, &hits(&judgement.faults, &store.workload, &store.members), history),
            Data::Jobs => Jobs { check, client, faults: interruptions(judgement) }.check(history),
            &Data::Records { has_list, is_delayed, is_linearizable } => {
                let only_final_state = is_delayed && !judgement.faults.is_empty();
                let situations = judgement.situations.clone();
                Records { check, client, has_list, only_final_state, is_linearizable, situations }.check(history)
            }
        }
    }
}

/// Returns the windows in which faults may have interrupted running jobs. Returns `None`, which means unknown, if no
/// fault was injected while the clients ran: a fault from before the clients started may still have interrupted jobs.
fn interruptions(judgement: &Judgement) -> Option<Vec<TimeWindow>> {
    let is_called = |target: &Target| judgement.workloads.values().any(|role| role.calls.contains(&target.key()));
    let targets = judgement.faults.iter().flat_map(|fault| &fault.targets);
    // Most faults can interrupt jobs until the target has settled. A worker that is kept down is the exception: it
    // loses its running jobs at once, and can affect later jobs only if another workload calls it.
    let lingering = targets.filter(|target| target.impact != Impact::KeptDown || is_called(target));
    let lingering = lingering.map(|target| target.window.widened(0, SETTLES_WITHIN_US));
    let windows: Vec<TimeWindow> = judgement.faults.iter().map(|fault| fault.window).chain(lingering).collect();
    (!windows.is_empty()).then_some(windows)
}

/// Adds a result of the check `READS_CURRENT` to `results`. Both the reads of registers and the reads of overwritten or
/// deleted keys produce such a result, and only the worse of the two is kept.
fn add_reads(results: &mut Vec<CheckResult>, new: CheckResult) {
    let severity = |result: &CheckResult| (result.is_failed(), result.outcome != Outcome::Passed);
    match results.iter_mut().find(|result| result.check.is(READS_CURRENT)) {
        Some(existing) if severity(existing) < severity(&new) => *existing = new,
        Some(_) => {}
        None => results.push(new),
    }
}

impl StoreData {
    /// Whether these faults may destroy all of the store's data, in which case durability is not checked.
    pub fn may_lose_all(&self, faults: &[FaultInterval]) -> bool {
        self.tolerance.may_lose_all_in(faults, &self.workload, &self.members)
    }

    fn check(&self, writer: &Writer, hits: &[Hit<'_>], history: Option<&History>) -> Vec<CheckResult> {
        match (self.model, self.tolerance.loss_windows(hits)) {
            // A stream that has lost all its data restarts its sequence numbers, so its messages cannot be checked.
            (Model::Messages, None) => vec![],
            (Model::Messages, Some(windows)) => self.messages(writer, hits, windows, history),
            (_, Some(windows)) => self.writes(writer, windows, history),
            (_, None) => {
                let results = self.writes(writer, LossWindows::default(), history).into_iter();
                results.filter(|result| result.check.is(NO_UNKNOWN_VALUES) && result.is_failed()).collect()
            }
        }
    }

    fn writes(&self, writer: &Writer, windows: LossWindows, history: Option<&History>) -> Vec<CheckResult> {
        let client = writer.client.clone();
        let share = self.tolerance.share.as_ref();
        let mut check = writer.check.clone();
        if let Some(share) = share.filter(|_| windows.unsynced.is_empty()) {
            check.promise.clone_from(&share.promise);
        }
        let tolerated = [windows.tolerated.as_slice(), &windows.unsynced].concat();
        let may_lose = !tolerated.is_empty();
        let writes = Writes {
            check: check.clone(),
            client: client.clone(),
            has_replicas: self.confirms_by_replica,
            allowance: share.map_or(Allowance::ONLY_UNCONFIRMED, |share| share.allowance),
            allowance_windows: windows.tolerated,
            tolerated: windows.unsynced,
        };
        let mut results = writes.check(history);
        // A lost write can also undo an overwrite or a delete. If a loss is already reported, skip the check of
        // overwritten and deleted keys, which would report the same loss again.
        let history_without_loss = history.filter(|_| !results.iter().any(CheckResult::is_failed));
        // A store with revisions promises that its operations are linearizable (etcd, "API guarantees").
        let is_ordered = matches!(self.model, Model::Revisions) && !may_lose;
        let consistency = if is_ordered { Consistency::Linearizable } else { Consistency::Current };
        let changed_keys_result =
            history_without_loss.and_then(|history| changed_keys(&check, &client, history, consistency, &tolerated));
        match self.model {
            Model::Revisions => results.push(Revisions { check: check.named(REVISIONS_KEPT), client }.check(history)),
            Model::Transactions => results.extend(Transactions { check, client, may_lose }.check(history)),
            _ => {}
        }
        if let Some(result) = changed_keys_result {
            add_reads(&mut results, result);
        }
        results
    }

    fn messages(
        &self,
        writer: &Writer,
        hits: &[Hit<'_>],
        windows: LossWindows,
        history: Option<&History>,
    ) -> Vec<CheckResult> {
        // If unsynced messages may be lost, so may the consumer's position.
        let consumer = self.consumer.as_ref().filter(|_| windows.unsynced.is_empty());
        let messages = Messages {
            check: writer.check.named(MESSAGES_INTACT),
            client: writer.client.clone(),
            stream: self.stream.clone(),
            tolerated: windows.unsynced,
        };
        let consumer = consumer.map(|consumer| Consumer {
            check: writer.check.named(CONSUMER_RESUMES),
            client: writer.client.clone(),
            stream: self.stream.clone(),
            consumer: consumer.name.clone(),
            tolerated: hits.iter().map(|hit| self.unreplicated_acknowledgements(consumer, hit)).collect(),
        });
        std::iter::once(messages.check(history)).chain(consumer.map(|consumer| consumer.check(history))).collect()
    }

    /// The window in which the consumer's leader may have confirmed acknowledgements that no other member received.
    fn unreplicated_acknowledgements(&self, consumer: &DurableConsumer, hit: &Hit<'_>) -> TimeWindow {
        let Target { impact, window, .. } = *hit.target;
        let spare = self.tolerance.replicas.map_or(0, |replicas| replicas.failover.spare);
        let is_alone = impact == Impact::Partitioned || hit.lost > spare;
        let alone_us = if is_alone { micros(consumer.leads_alone_for) } else { 0 };
        let to_us = if impact.is_replacement() { window.to_us } else { hit.fault.effective_us };
        TimeWindow { to_us, ..window }.widened(micros(consumer.replicated_within), alone_us)
    }
}
