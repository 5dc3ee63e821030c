//! The checks that evictions and rollouts keep quorums, and that drains keep to their objective.
//!
//! Evicting a member can make others unready: for example, a replica that loses its primary. That does not break the
//! quorum. Only the number of ready members at the moment when a member begins to terminate counts.

use super::answer::{Answer, Undecided};
use super::facts::{Facts, Floor};
use super::reader::Reader;
use super::recording::{ClusterState, Effect, PodState, Recording};
use super::terms::{DRAINED, MEMBER_DOWN, StatedLimits, Terms};
use crate::disruption::{Members, Quorum};
use crate::input::Interruptions;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::Drain;
use gauntlet_recording::{CheckKind, Subject, check_kinds};
use std::collections::BTreeSet;

check_kinds! {
    pub QUORUM_KEPT = "quorum-kept", "every eviction leaves a quorum of {subject} ready";
    QUORUM_DURING_ROLLOUT = "quorum-during-rollout", "a rollout leaves a quorum of {subject} ready";
    REQUESTS_NOT_INTERRUPTED = "requests-not-interrupted",
        "pods of {subject} finish in-flight requests before they terminate";
}

type Judged = Result<(), Undecided>;

/// The floor's members at every change.
fn membership(floor: &Floor, states: &[ClusterState]) -> Vec<Members> {
    let mut moments: Vec<Members> = Vec::new();
    let mut left = BTreeSet::new();
    for state in states {
        let pods: Vec<&PodState> =
            floor.workloads.iter().flat_map(|(namespace, name)| state.pods(namespace, name)).collect();
        let ready = u32::try_from(pods.iter().filter(|pod| pod.is_ready).count()).unwrap_or(u32::MAX);
        let begun = pods.iter().filter(|pod| pod.is_terminating && left.insert(&pod.uid));
        let leaving: Vec<String> = begun.map(|pod| pod.name.clone()).collect();
        if !leaving.is_empty() || moments.last().is_none_or(|last| last.ready != ready) {
            moments.push(Members { at_us: state.at_us, ready, leaving });
        }
    }
    moments
}

/// Describes a quorum that an eviction has broken, if there is one.
pub fn lost_quorum(facts: &Facts<'_>, recording: &Recording) -> Option<String> {
    facts.quorums.iter().find_map(|floor| {
        let moments = membership(floor, &recording.cluster).into_iter();
        let left = moments.filter(|members| !members.leaving.is_empty()).map(|members| members.ready).min()?;
        (left < floor.needed)
            .then(|| format!("an eviction left {left} of {} ready, {} are a quorum", floor.name(), floor.needed))
    })
}

fn quorum(reader: &Reader<'_>, kind: CheckKind, floor: &Floor) -> Quorum {
    let began_us = reader.interval.began_us;
    Quorum {
        check: reader.check_for(kind, &floor.promise).about(Subject::workload(floor.name())),
        members: floor.members,
        quorum: floor.needed,
        disruptions: reader.recording.drains.iter().filter(|drain| drain.at_us >= began_us).cloned().collect(),
        seen: membership(floor, reader.recording.states_since(began_us)),
    }
}

pub fn quorum_kept(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.recovery()?;
    reader.facts.quorums.iter().for_each(|floor| answer.input(quorum(reader, QUORUM_KEPT, floor)));
    Ok(())
}

/// Judges the workloads that the faults name. An upgrade names all.
pub fn quorum_during_rollout(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.recovery()?;
    let deployment = reader.facts.deployment;
    for promised in deployment.quorums().filter(|quorum| quorum.during_rollouts) {
        let name = &promised.workload.value;
        let is_hit = reader.faults().any(|fault| fault.effect == Effect::Upgraded || fault.workloads.contains(name));
        let Some(workload) = deployment.workload(name).filter(|_| is_hit) else { continue };
        let floor = Floor {
            workloads: vec![(workload.namespace.value.clone(), name.clone())],
            members: deployment.replicas(workload),
            needed: promised.min_ready.value,
            promise: promised.promise.value.clone(),
        };
        answer.input(Quorum { disruptions: vec![], ..quorum(reader, QUORUM_DURING_ROLLOUT, &floor) });
    }
    Ok(())
}

/// What the contract promises of drains in this overlay.
pub fn objective(deployment: OverlayContract<'_>) -> Option<&Drain> {
    deployment.contract.objectives.drain.as_ref().filter(|drain| deployment.is_promised(&drain.promise))
}

/// Applies the contract's objective to a drain. Its limits for clients assume a healthy system, so they are not applied
/// to a drain that begins with a member down.
pub fn keeps_to_objective(facts: &Facts<'_>, terms: &mut Terms) {
    let Some(objective) = objective(facts.deployment) else { return };
    if terms.situation == DRAINED {
        let allowed = objective.unavailable_at_most.iter();
        terms
            .limits
            .extend(allowed.map(|limit| StatedLimits::unavailability(&limit.of, &objective.promise, limit.window.0)));
    } else if terms.situation != MEMBER_DOWN {
        return;
    }
    terms.promise.clone_from(&objective.promise);
    terms.recovers_within = objective.within.0;
    terms.drains_within = objective.within.0;
}

/// Judges the first series of drains.
pub fn requests_not_interrupted(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let histories = reader.histories()?;
    let Some(drain) = objective(reader.facts.deployment) else { return Ok(()) };
    let span = reader.interval.began_us..=reader.recovery()?.at_us;
    let within = reader.recording.intervals.iter().filter(|interval| span.contains(&interval.began_us));
    let mut steps = within.skip_while(|interval| interval.terms.situation != DRAINED).peekable();
    let Some(from_us) = steps.peek().map(|first| first.began_us) else { return Ok(()) };
    let to_us = steps.find(|interval| interval.terms.situation != DRAINED).map_or(*span.end(), |next| next.began_us);
    for allowed in drain.unavailable_at_most.iter().filter(|allowed| histories(&allowed.of).is_some()) {
        let Some(limit) = allowed.interrupted_at_most else { continue };
        let client = allowed.of.value.clone();
        let check = reader.check_for(REQUESTS_NOT_INTERRUPTED, drain.promise.as_str()).about(Subject::client(&client));
        answer.input(Interruptions { check, client, window: TimeWindow { from_us, to_us }, limit });
    }
    Ok(())
}
