//! The checks of a store's members: their roles, their settings, and whether they keep running.

use super::waits::{IN_SYNC_WITHIN, expect};
use super::{Hit, Loss, Watched};
use crate::experiment::answer::{Answer, Undecided};
use crate::experiment::facts::{Election, StoreFacts};
use crate::experiment::reader::Reader;
use crate::restarts::{Running, SURVIVORS_KEEP_RUNNING, Survivors};
use crate::status::{
    COMMITS_CONFIRMED, Condition, MEMBERS_AGREE, MEMBERS_CATCH_UP, ONE_PRIMARY, PRIMARY_REJOINS, PRIMARY_RETURNS,
    REPLICA_TAKEOVER, REPLICAS_CURRENT, REPLICAS_IN_SYNC, SENTINEL_QUORUM, STREAM_REPLICAS, StatusCheck,
};
use gauntlet_findings::built_in_check::HAS_ONE_PRIMARY;
use gauntlet_findings::findings;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::Holds;
use gauntlet_recording::{CheckKind, Subject};
use std::time::Duration;

findings! {
    NoManager { store: String } = "no-manager"
        => format!("not tested: a failover of {store}, since Gauntlet found nothing that promotes a replica");
    NoSuccessor { primary: String, store: String } = "no-successor"
        => format!("no other member of {store} took over from {primary}, so the fault tested no change of the primary");
    NoApplicationStream { store: String } = "no-application-stream" => format!(
        "not tested: the replicas of the application's streams, since {store} has none in the account of the client"
    );
}

type Judged = Result<(), Undecided>;

impl Watched<'_> {
    /// A condition that must be met in time after the recovery.
    fn at_end(&self, kind: CheckKind, condition: Condition) -> Result<StatusCheck, Undecided> {
        Ok(expect(self.check(kind), condition, self.reader.recovery()?.at_us, IN_SYNC_WITHIN))
    }

    /// The fault, if it keeps members away from the others.
    fn absence(&self) -> Option<&Hit<'_>> {
        self.hit.as_ref().filter(|hit| matches!(hit.loss, Loss::Member | Loss::Freeze | Loss::FromPeers))
    }

    fn entry(&self) -> Option<&Store> {
        self.reader.facts.deployment.stores().find(|store| store.name.value == self.store.name)
    }

    /// The containers of the members that the fault does not kill, before the fault and at this time.
    pub fn survivors(&self, at_us: u64) -> Survivors {
        let killed = match &self.hit {
            Some(hit) if matches!(hit.loss, Loss::Member | Loss::Quorum | Loss::Replacement) => &hit.lost[..],
            _ => &[],
        };
        let running = |at_us: u64| -> Running {
            let members = self.store.members(self.reader.recording.state_at(at_us));
            let left = members.filter(|(pod, ..)| !killed.contains(&pod.name));
            left.filter_map(|(pod, _, server)| Some((pod.name.clone(), pod.containers.get(server)?.clone()))).collect()
        };
        let before = running(self.reader.interval.began_us);
        let mut after = running(at_us);
        after.retain(|pod, _| before.contains_key(pod));
        Survivors { check: self.check(SURVIVORS_KEEP_RUNNING), before, after, at_us }
    }

    /// The wait before the first fault until the clients' writes have arrived at all replicas.
    pub(super) fn first_replication(&self) -> Option<StatusCheck> {
        let first = self.reader.recording.samples(&self.store.name).first()?;
        self.awaited(expect(self.check(REPLICAS_IN_SYNC), Condition::WritesArrive, first.asked_us, IN_SYNC_WITHIN)).ok()
    }
}

pub fn replica_takeover(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, StoreFacts::fails_over) {
        let Some(hit) = watched.absence() else {
            answer.result(watched.check(REPLICA_TAKEOVER).inconclusive(crate::status::NoPrimaryLost));
            continue;
        };
        let takeover = watched.takeover(hit)?;
        let slots = watched.slots_after_takeover(hit, takeover.ended_us())?;
        takeover.judge(answer);
        slots.into_iter().for_each(|slots| slots.judge(answer));
    }
    Ok(())
}

/// Judges nothing unless another member has taken over.
pub fn primary_rejoins(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, StoreFacts::fails_over) {
        let Some(hit) = watched.absence() else { continue };
        if hit.without_primary().is_empty() || !watched.takeover(hit)?.is_met() {
            continue;
        }
        let primaries = hit.before.iter().flat_map(|status| status.primaries());
        for pod in primaries.filter(|pod| hit.victims.contains(pod)) {
            let check = watched.check(PRIMARY_REJOINS).about(Subject::pod(&pod));
            let expected = expect(check, Condition::Rejoined(pod), reader.healed_us(), watched.store.rejoins_within);
            watched.require(expected, answer)?;
        }
    }
    Ok(())
}

/// After a partition or a freeze, two primaries are tolerated for a while, because the old primary cannot know at once
/// that it was replaced. If no setting makes it refuse writes meanwhile, that is a warning.
pub fn one_primary(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, StoreFacts::has_primary) {
        let expected = match watched.absence() {
            Some(hit) if hit.loss == Loss::Member => {
                let expected = watched.at_end(ONE_PRIMARY, Condition::OnePrimary { throughout: true })?;
                let earlier = watched.samples_since(hit.fault.effective_us);
                let samples = earlier.filter(|sample| sample.asked_us < expected.from_us).cloned().collect();
                StatusCheck { samples, ..expected }
            }
            Some(hit) => {
                judge_second_primary(&watched, hit, answer)?;
                let condition = Condition::OnePrimary { throughout: false };
                expect(watched.check(ONE_PRIMARY), condition, reader.healed_us(), IN_SYNC_WITHIN)
            }
            None => watched.at_end(ONE_PRIMARY, Condition::OnePrimary { throughout: false })?,
        };
        watched.require(expected, answer)?;
    }
    Ok(())
}

fn judge_second_primary(watched: &Watched<'_>, hit: &Hit<'_>, answer: &mut Answer) -> Judged {
    if !watched.takeover(hit)?.is_met() {
        answer.remark(NoSuccessor { primary: hit.victims.join(", "), store: watched.store.name.clone() });
    }
    let in_effect = hit.fault.in_effect();
    let last = watched.samples_since(in_effect.from_us).filter(|sample| sample.answered_us <= in_effect.to_us).last();
    if let Some(sample) = last
        && hit.loss == Loss::FromPeers
        && watched.store.surveyed.settings.acknowledges_alone_for.is_none()
    {
        let expected = expect(watched.check(ONE_PRIMARY), Condition::NoSecondPrimary, sample.asked_us, Duration::ZERO);
        answer.input(StatusCheck { samples: vec![sample.clone()], ..expected });
    }
    Ok(())
}

/// If the recovery has failed, the time that it took counts against the wait.
pub fn stores_have_one_primary(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let recovery = reader.recovery()?;
    let spent_us = if recovery.has_recovered { 0 } else { recovery.at_us - reader.healed_us() };
    let within = IN_SYNC_WITHIN.saturating_sub(Duration::from_micros(spent_us));
    let is_subject = |store: &&StoreFacts| reader.facts.subject.as_ref().is_none_or(|name| *name == store.name);
    for store in reader.facts.stores.iter().filter(is_subject).filter(|store| store.has_primary()) {
        let check = reader.situated(ONE_PRIMARY, HAS_ONE_PRIMARY.id).about(Subject::store(&store.name));
        let expected = expect(check, Condition::OnePrimary { throughout: false }, recovery.at_us, within);
        Watched::new(reader, store).require(expected, answer)?;
    }
    Ok(())
}

/// Waits until the old pod is gone and the store has a primary, which may be a pod with another name.
pub fn primary_answers(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, |store| store.election == Some(Election::None)) {
        let Some(hit) = &watched.hit else { continue };
        answer.remark(NoManager { store: watched.store.name.clone() });
        let old_pods = |state: &_| {
            let pods = watched.store.members(state).filter(|(pod, ..)| hit.fault.victims.contains(&pod.uid));
            pods.filter(|_| hit.loss == Loss::Replacement).map(|(pod, ..)| format!("{} exists", pod.name)).collect()
        };
        let gone = reader.awaited(watched.check(PRIMARY_RETURNS), reader.healed_us(), old_pods)?;
        let from_us = gone.seen.last().map_or(gone.from_us, |last| last.at_us);
        let expected = expect(gone.check, Condition::PrimaryAnswers, from_us, reader.steady_within());
        watched.require(expected, answer)?;
    }
    Ok(())
}

pub fn replicas_in_sync(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    if reader.recovery()?.has_recovered {
        for watched in Watched::all(reader, StoreFacts::has_primary) {
            watched.require(watched.at_end(REPLICAS_IN_SYNC, Condition::WritesArrive)?, answer)?;
        }
    }
    Ok(())
}

pub fn sentinel_quorum(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, |store| store.election == Some(Election::BySentinels)) {
        let condition =
            if reader.faults().count() == 0 { Condition::SentinelsToSpare } else { Condition::SentinelsAgree };
        if let Some(hit) = watched.hit.as_ref().filter(|hit| hit.loss == Loss::Sentinels) {
            watched.sentinels_without_quorum(hit)?.judge(answer);
        }
        let expected =
            expect(watched.check(SENTINEL_QUORUM), condition, reader.healed_us(), watched.sentinels_within());
        watched.require(expected, answer)?;
    }
    Ok(())
}

pub fn members_agree(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, StoreFacts::votes) {
        watched.require(watched.at_end(MEMBERS_AGREE, Condition::MembersAgree)?, answer)?;
    }
    Ok(())
}

/// Without a quorum, the time to catch up begins once the store may serve again.
pub fn members_catch_up(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, StoreFacts::votes) {
        let store = watched.store;
        let has_streams = store.surveyed.groups.iter().any(|group| group.holds == Holds::TestStream);
        let check = watched.check(if has_streams { REPLICAS_CURRENT } else { MEMBERS_CATCH_UP });
        let within = store.rejoins_within + if watched.lacks_quorum() { store.budget.restore } else { Duration::ZERO };
        // A pod that is replaced may still run when its fault is over.
        let from_us =
            if watched.loss() == Some(Loss::Replacement) { reader.recovery()?.at_us } else { reader.healed_us() };
        watched.require(expect(check, Condition::CaughtUp, from_us, within), answer)?;
    }
    Ok(())
}

/// Without a quorum, a probe may restart a member even after the fault has ended.
pub fn survivors_keep_running(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, |_| true) {
        let at_us = match &watched.hit {
            Some(hit) if hit.fault.lasts && !watched.lacks_quorum() => hit.fault.in_effect().to_us,
            _ => reader.recovery()?.at_us,
        };
        answer.input(watched.survivors(at_us));
    }
    Ok(())
}

/// The wait counts from when Kubernetes has noticed a lost node, since clients are sent to its pods until then.
pub fn slots_served(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, |store| store.is_sharded(reader.facts)) {
        let Some(hit) = watched.hit.as_ref().filter(|hit| !hit.silent().is_empty()) else { continue };
        let from_us = reader.recording.noticed_us(hit.fault).unwrap_or(hit.fault.effective_us);
        watched.slots_without(hit, from_us)?.into_iter().for_each(|slots| slots.judge(answer));
    }
    Ok(())
}

/// A wrong setting fails its check, but does not prevent the faults.
pub fn commits_confirmed(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let allows_no_loss = |store: &StoreFacts| {
        let objective = reader.facts.deployment.failover(&store.name);
        objective.is_some_and(|objective| !objective.is_inferred && objective.plain_loss_percent == 0.0)
    };
    let can_confirm = |store: &StoreFacts| store.has_primary() && store.surveyed.settings.confirmation.is_some();
    for watched in Watched::all(reader, |store| can_confirm(store) && allows_no_loss(store)) {
        answer.input(watched.awaited(watched.at_end(COMMITS_CONFIRMED, Condition::CommitsConfirmed)?)?);
    }
    Ok(())
}

pub fn settings_as_promised(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for watched in Watched::all(reader, |store| store.has_primary() && !store.settings.is_empty()) {
        let expected = watched.at_end(REPLICAS_IN_SYNC, Condition::Values(watched.store.settings.clone()))?;
        answer.input(watched.awaited(expected)?);
    }
    Ok(())
}

pub fn stream_replicas(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let has_streams = |store: &StoreFacts| store.surveyed.groups.iter().any(|group| group.holds == Holds::Nothing);
    for watched in Watched::all(reader, |store| store.votes() && has_streams(store)) {
        let Some(entry) = watched.entry() else { continue };
        let promise = entry.durability().map_or(watched.store.promise.as_str(), |promise| promise.as_str());
        let check = reader.check_for(STREAM_REPLICAS, promise).about(Subject::store(&watched.store.name));
        let promised = watched.store.streams.clone();
        let condition = Condition::StreamReplicas { promised, warns: entry.is_inferred() };
        let sampled = watched.awaited(expect(check, condition, reader.recovery()?.at_us, IN_SYNC_WITHIN))?;
        if entry.is_inferred() && sampled.decide().results.is_empty() {
            answer.remark(NoApplicationStream { store: watched.store.name.clone() });
        }
        answer.input(sampled);
    }
    Ok(())
}
