//! Finds the samples of a store's status that decide a condition. The end of a fault waits for the same conditions
//! that the checks judge.

use super::{Hit, Layout, Loss, Watched};
use crate::experiment::answer::{Answer, Undecided};
use crate::experiment::reader::EndedEarly;
use crate::kinds::SLOTS_SERVED;
use crate::status::{Condition, REPLICA_TAKEOVER, SENTINEL_QUORUM, State, StatusCheck};
use gauntlet_findings::duration::micros;
use gauntlet_recording::status::Sample;
use gauntlet_recording::{Check, CheckKind};
use std::time::Duration;

/// How long replicas may take to be in sync. This covers the first sync of a small dataset, and the time that a
/// failover manager needs to turn a second primary into a replica.
pub const IN_SYNC_WITHIN: Duration = Duration::from_secs(60);

/// How long the members of a sharded store may take to learn that a replica was promoted. The promoted member
/// broadcasts this at once.
const GOSSIP_DELAY: Duration = Duration::from_secs(3);

/// What has ended a fault may show only in the next sample, so samples count for this long after the healing began.
const SEEN_LATE_US: u64 = 3_000_000;

/// A wait for a condition while a fault is in place.
pub struct UnderFault {
    pub sampled: StatusCheck,
    /// The length of the fault, if it ended before the condition was decided or late.
    cut_short: Option<Duration>,
}

impl UnderFault {
    pub fn is_met(&self) -> bool {
        self.sampled.decide().state == State::Met
    }

    /// When the last sample was answered.
    pub fn ended_us(&self) -> u64 {
        self.sampled.samples.last().map_or(self.sampled.from_us, |sample| sample.answered_us)
    }

    pub(super) fn judge(self, answer: &mut Answer) {
        match self.cut_short {
            Some(length) => answer.result(self.sampled.check.inconclusive(EndedEarly { us: micros(length) })),
            None => answer.input(self.sampled),
        }
    }
}

pub(super) fn expect(check: Check, condition: Condition, from_us: u64, within: Duration) -> StatusCheck {
    StatusCheck { check, condition, from_us, limit_us: micros(within), samples: vec![] }
}

/// Adds samples to `expected` until its condition is decided, or a sample was answered at `until_us` or later.
fn decided<'a>(
    expected: &mut StatusCheck,
    samples: impl Iterator<Item = &'a Sample>,
    until_us: u64,
) -> Result<(), Undecided> {
    let mut missing = "a sample".to_owned();
    for sample in samples {
        expected.samples.push(sample.clone());
        match expected.decide().state {
            State::Pending(what) if sample.answered_us < until_us => missing = what,
            _ => return Ok(()),
        }
    }
    Err(Undecided::Lacks(format!("evidence that {}: {missing}", expected.check.title())))
}

impl Watched<'_> {
    pub(super) fn samples_since(&self, from_us: u64) -> impl Iterator<Item = &Sample> {
        self.reader.recording.samples(&self.store.name).iter().filter(move |sample| sample.asked_us >= from_us)
    }

    /// The samples that decide a condition, or show that it was not met in time.
    pub(super) fn awaited(&self, mut expected: StatusCheck) -> Result<StatusCheck, Undecided> {
        let StatusCheck { from_us, limit_us, .. } = expected;
        decided(&mut expected, self.samples_since(from_us), from_us + limit_us)?;
        Ok(expected)
    }

    /// Judges a condition, and ends the experiment unless it was met.
    pub(super) fn require(&self, expected: StatusCheck, answer: &mut Answer) -> Result<(), Undecided> {
        let sampled = self.awaited(expected)?;
        answer.require(sampled.decide().state == State::Met);
        answer.input(sampled);
        Ok(())
    }

    /// As [`Self::awaited`], for a condition that has to be met before the healing, within `timeout` of `since_us`.
    fn under_fault(
        &self,
        hit: &Hit<'_>,
        mut expected: StatusCheck,
        since_us: u64,
        timeout: Duration,
    ) -> Result<UnderFault, Undecided> {
        let healing_us = hit.fault.in_effect().to_us;
        let until_us = (since_us + micros(timeout)).min(healing_us.saturating_add(SEEN_LATE_US));
        decided(&mut expected, self.samples_since(since_us), until_us)?;
        let is_open = matches!(expected.decide().state, State::Pending(_));
        let ended_early = is_open && healing_us < expected.from_us + expected.limit_us;
        Ok(UnderFault { sampled: expected, cut_short: ended_early.then(|| hit.fault.length()) })
    }

    /// The wait until the groups that have lost their primary have another one. It exceeds the time limit, to tell a
    /// late takeover from none at all.
    ///
    /// # Errors
    /// The samples so far do not decide it.
    pub fn takeover(&self, hit: &Hit<'_>) -> Result<UnderFault, Undecided> {
        let condition = Condition::Takeover { groups: hit.without_primary(), lost: hit.lost.clone() };
        let within = self.store.budget.resume;
        let check = self.check(REPLICA_TAKEOVER).about(hit.subject());
        let timeout = if hit.loss == Loss::Member { within * 2 } else { (within * 2).max(IN_SYNC_WITHIN) };
        self.under_fault(hit, expect(check, condition, hit.fault.injected_us, within), hit.fault.effective_us, timeout)
    }

    /// After a takeover at `from_us`, the wait until every slot is served. `None` unless the store has slots.
    ///
    /// # Errors
    /// The samples so far do not decide it.
    pub fn slots_after_takeover(&self, hit: &Hit<'_>, from_us: u64) -> Result<Option<UnderFault>, Undecided> {
        if hit.before.is_none_or(|status| status.slots.is_none()) {
            return Ok(None);
        }
        let condition = Condition::SlotsServed { lost: hit.lost.clone(), obstacle: None };
        let expected = expect(self.check(SLOTS_SERVED).about(hit.subject()), condition, from_us, GOSSIP_DELAY);
        self.under_fault(hit, expected, from_us, GOSSIP_DELAY).map(Some)
    }

    /// The wait, from `from_us`, until the members that are left serve all slots. `None` if no primary is lost.
    ///
    /// # Errors
    /// The samples so far do not decide it.
    pub fn slots_without(&self, hit: &Hit<'_>, from_us: u64) -> Result<Option<UnderFault>, Undecided> {
        let Some(before) = hit.before.filter(|_| !hit.without_primary().is_empty()) else { return Ok(None) };
        let members = self.store.members(self.reader.recording.state_at(hit.fault.injected_us));
        let nodes = members.filter_map(|(pod, ..)| Some((pod.name.clone(), pod.node.clone()?))).collect();
        let obstacle = Layout { status: before.clone(), nodes }.obstacle(&hit.fault.nodes);
        let failure = Some("{subject} did not fail over{during}: {finding}");
        let kind = CheckKind { title: "all slots of {subject} are served{during}", failure, ..SLOTS_SERVED };
        let promise = self.reader.check_for(kind, &self.store.failover_promise).promise;
        let check = Check { promise, ..self.check(kind) };
        let within = self.store.budget.resume;
        let expected = expect(check, Condition::SlotsServed { lost: hit.lost.clone(), obstacle }, from_us, within);
        self.under_fault(hit, expected, from_us, within).map(Some)
    }

    /// The wait until no Sentinel has a quorum.
    ///
    /// # Errors
    /// The samples so far do not decide it.
    pub fn sentinels_without_quorum(&self, hit: &Hit<'_>) -> Result<UnderFault, Undecided> {
        let from_us = hit.fault.effective_us;
        let within = self.sentinels_within();
        let expected = expect(self.check(SENTINEL_QUORUM), Condition::SentinelsWithoutQuorum, from_us, within);
        self.under_fault(hit, expected, from_us, within)
    }

    /// How long the store's Sentinels may take to notice a change and act on it.
    pub(super) fn sentinels_within(&self) -> Duration {
        self.store.surveyed.settings.detects_after.unwrap_or_default().saturating_add(IN_SYNC_WITHIN)
    }
}
