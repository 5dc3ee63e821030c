//! Checks of a store's primary: a replica takes over, the old primary steps down, and there are never two primaries at
//! once.

use super::{Decision, StatusCheck};
use gauntlet_findings::finding::{AsExpected, Finding, Took};
use gauntlet_findings::findings;
use gauntlet_findings::words::list;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::status::{Group, Role, Sample, Status};
use gauntlet_recording::{check_kinds, names};
use std::collections::{BTreeMap, BTreeSet};

check_kinds! {
    pub ONE_PRIMARY = "one-primary", "{subject} has one primary at a time",
        "{subject} was split between several primaries, which accept different writes{after}: {finding}";
    pub PRIMARY_REJOINS = "primary-rejoins", "the old primary rejoins as a replica in sync",
        "{subject} did not become an in-sync replica once it could start again: {finding}";
    pub PRIMARY_RETURNS = "primary-returns", "the primary of {subject} returns with its data",
        "the primary of {subject} did not return with its data: {finding}";
    pub REPLICA_TAKEOVER = "replica-takeover", "a replica takes over from the lost primary",
        "no replica took over from {subject} in time: {finding}";
}

findings! {
    pub Primaries { members: Vec<String> } = "primaries" => format!("{} at the same time", list(members));
    OnePrimaryEach { primaries: Vec<String> } = "one-primary-each" => format!("primary: {}", primaries.join(", "));
    TakenOver { by: Vec<String> } = "taken-over" => format!("{} took over", list(by));
    pub NoPrimaryLost = "no-primary-lost" => "the fault hit no primary";
    MembersAgree { agree: usize, of: usize } = "members-agree" => format!("{agree} of {of} members agree");
}

impl StatusCheck {
    pub(super) fn takeover(&self, status: &Status, groups: &[String], lost: &[String]) -> Decision {
        if groups.is_empty() {
            return Decision::failed(self.check.inconclusive(NoPrimaryLost));
        }
        let successors = |status: &Status| -> Option<Vec<String>> {
            groups.iter().map(|group| status.group(group)?.successor(lost)).collect()
        };
        let Some(by) = successors(status) else {
            let has_survivor = |group: &Group| group.members.iter().any(|member| !lost.contains(&member.pod));
            return match status.silence() {
                Some(why) if status.groups.is_empty() || status.groups.iter().any(has_survivor) => {
                    self.inconclusive(why)
                }
                _ => self.late("no other member is a primary"),
            };
        };
        // The takeover happened at an unknown time between two samples. It is proven to be late only if a sample taken
        // after the deadline still shows no new primary.
        let shows_delay = |sample: &Sample| {
            sample.asked_us > self.from_us.saturating_add(self.limit_us)
                && sample.status.silence().is_none()
                && successors(&sample.status).is_none()
        };
        Decision::met([match self.samples.iter().any(shows_delay) {
            true => {
                let took = Took { us: self.elapsed_us(), limit_us: Some(self.limit_us) };
                self.check.failed(took).at(self.deadline_ms())
            }
            false => self.check.passed(TakenOver { by }),
        }])
    }

    /// Checks that every hash slot of a Redis Cluster has a working primary that is not among the `lost` members. The
    /// members' own view is not enough: they regard a lost primary as working until their node timeout has passed.
    pub(super) fn slots_served(&self, status: &Status, lost: &[String], obstacle: Option<&str>) -> Decision {
        let Some(slots) = status.slots else { return self.inconclusive(status.silence().unwrap_or_default()) };
        if slots.is_majority() && status.groups.iter().all(|group| group.successor(lost).is_some()) {
            return Decision::met([self.check.passed(MembersAgree { agree: slots.agree, of: slots.of })]);
        }
        self.late(obstacle.unwrap_or("most members see slots without a primary"))
    }

    pub(super) fn rejoined(&self, status: &Status, pod: &str) -> Decision {
        let Some(member) = status.groups.iter().find_map(|group| group.member(pod)) else {
            return self.late(status.silence().unwrap_or(format!("the other members do not count {pod} as a replica")));
        };
        match member.problem() {
            _ if member.role == Role::Primary => self.late(format!("{pod} is a primary")),
            Some(why) => self.late(why),
            None => Decision::met([self.check.passed(AsExpected).with(self.time(names::REJOIN_TIME))]),
        }
    }

    pub(super) fn primary_answers(&self, status: &Status) -> Decision {
        if status.primaries().is_empty() { self.late("no server answers as a primary") } else { Decision::met([]) }
    }

    pub(super) fn one_primary(&self, status: &Status, throughout: bool) -> Decision {
        let members = concurrent_primaries(&self.samples);
        if throughout && !members.is_empty() {
            return Decision::failed(self.check.failed(Primaries { members }));
        }
        if let Some(members) = several_primaries(status) {
            let missing = format!("{} are all primaries", list(&members));
            return Decision::pending(missing, self.check.failed(Primaries { members }));
        }
        match status.primaries() {
            primaries if primaries.is_empty() => self.inconclusive("no member answers as a primary"),
            primaries => Decision::met([self.check.passed(OnePrimaryEach { primaries })]),
        }
    }

    pub(super) fn no_second_primary(&self, status: &Status) -> Decision {
        let hint = "let a primary refuse writes without a replica: `min-replicas-to-write` of Redis, \
                    synchronous commits of PostgreSQL";
        let finding = several_primaries(status).map(|members| Finding::from(Primaries { members }).hint(hint));
        Decision::met(finding.map(|finding| self.check.warning(finding)))
    }
}

fn several_primaries(status: &Status) -> Option<Vec<String>> {
    status.loaded().map(Group::primaries).find(|primaries| primaries.len() > 1)
}

/// Returns the servers that were certainly primaries at the same time. If a server answers as a primary in two samples
/// and has not restarted in between, it is taken to have been a primary from its first answer until the later sample
/// was requested.
fn concurrent_primaries(samples: &[Sample]) -> Vec<String> {
    let mut terms: BTreeMap<(&str, &str), TimeWindow> = BTreeMap::new();
    for sample in samples {
        let members = sample.status.loaded().flat_map(|group| &group.members);
        for primary in members.filter(|member| member.role == Role::Primary) {
            let Some(started) = &primary.started else { continue };
            let first = TimeWindow { from_us: sample.answered_us, to_us: sample.asked_us };
            terms.entry((&primary.pod, started)).or_insert(first).to_us = sample.asked_us;
        }
    }
    let overlaps = |pod: &str, own_term: &TimeWindow| {
        let mut others = terms.iter().filter(|((other, _), _)| *other != pod);
        others.any(|(_, other)| own_term.from_us.max(other.from_us) <= own_term.to_us.min(other.to_us))
    };
    let pods = terms.iter().filter(|((pod, _), term)| overlaps(pod, term)).map(|((pod, _), _)| (*pod).to_owned());
    Vec::from_iter(pods.collect::<BTreeSet<String>>())
}
