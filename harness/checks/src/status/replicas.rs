//! Checks that replicas have their primary's data. Pod readiness does not show this, since a probe may only test that
//! the server responds.

use super::primaries::{ONE_PRIMARY, Primaries};
use super::{Decision, State, StatusCheck};
use gauntlet_findings::finding::{AsExpected, OtherValue};
use gauntlet_findings::findings;
use gauntlet_findings::words::{list, plural};
use gauntlet_recording::certificate_names::{NAMES_COVERED, NamesNotCovered};
use gauntlet_recording::status::{Agreement, Group, Health, Holds, Member, Status};
use gauntlet_recording::{Subject, check_kinds, names};
use std::collections::BTreeMap;

check_kinds! {
    pub MEMBERS_AGREE = "members-agree", "all members of {subject} form one cluster with one leader";
    pub MEMBERS_CATCH_UP = "members-catch-up", "all members of {subject} have caught up{after}";
    pub REDUNDANCY_RETURNS = "redundancy-returns", "{subject} has as many members in sync as before{after}",
        "{subject} has fewer members in sync than before{after}: {finding}";
    pub REPLICAS_CURRENT = "replicas-current", "all replicas of all streams are current again{after}",
        "not every replica of every stream was current{after}: {finding}";
    pub REPLICAS_IN_SYNC = "replicas-in-sync", "every replica is in sync with its primary";
    REPLICAS_PER_PRIMARY = "replicas-per-primary", "every primary has as many replicas as promised",
        "the primary {subject} has too few replicas: {finding}";
}

findings! {
    InSync { copies: BTreeMap<String, usize> } = "in-sync" => {
        let each = copies.iter().map(|(group, count)| format!("{group} is on {}", plural(*count, "member")));
        each.collect::<Vec<_>>().join(", ")
    };
    WritesArrived { primaries: Vec<String>, replicas: Vec<String> } = "writes-arrived"
        => format!("the writes to {} have arrived at {}", list(primaries), list(replicas));
}

impl StatusCheck {
    pub(super) fn replicating(&self, status: &Status) -> Decision {
        let replicas = || status.groups.iter().flat_map(Group::replicas);
        if let Some(members) = status.groups.iter().map(Group::primaries).find(|primaries| primaries.len() > 1) {
            let missing = format!("{} are all primaries", list(&members));
            return Decision::pending(missing, self.check.named(ONE_PRIMARY).failed(Primaries { members }));
        }
        if let Some(why) = replicas().filter(|member| !member.is_silent()).find_map(Member::problem) {
            return self.late(why);
        }
        if let Some(why) = replicas().find_map(Member::problem).or(status.error.clone()).or(status.silence()) {
            return self.inconclusive(why);
        }
        status.groups.iter().find_map(|group| self.incomplete(group)).unwrap_or(Decision::met([]))
    }

    /// A pending decision if the group has no primary or too few replicas.
    fn incomplete(&self, group: &Group) -> Option<Decision> {
        let Some(primary) = group.primary() else { return Some(self.late(format!("{} has no primary", group.name))) };
        let expected = group.size.saturating_sub(1);
        let found = group.replicas().count();
        let check = self.check.named(REPLICAS_PER_PRIMARY).about(Subject::pod(&primary.pod));
        let result = check.failed(OtherValue { expected: expected.to_string(), found: found.to_string() });
        (found < expected)
            .then(|| Decision::pending(format!("{} has {}", primary.pod, plural(found, "replica")), result))
    }

    pub(super) fn writes_arrive(&self, status: &Status) -> Decision {
        let decision = self.replicating(status);
        if decision.state != State::Met {
            return decision;
        }
        let mut replicas = Vec::new();
        for group in &status.groups {
            if let Some(member) = group.members.iter().find(|member| member.position.is_none()) {
                return self.inconclusive(format!("{} does not report its position", member.pod));
            }
            if let Some(decision) = self.lacking_writes(group) {
                return decision;
            }
            replicas.extend(group.replicas().map(|member| member.pod.clone()));
        }
        Decision::met([self.check.passed(WritesArrived { primaries: status.primaries(), replicas })])
    }

    /// A pending decision if a replica has not reached the position that the primary had in the previous sample. The
    /// previous sample is used because clients go on writing, so replicas rarely reach the primary's current position.
    fn lacking_writes(&self, group: &Group) -> Option<Decision> {
        group.primary()?.position.as_ref()?;
        let earlier = self.previous().and_then(|status| status.group(&group.name)?.primary());
        let Some((primary, written)) = earlier.and_then(|primary| Some((primary, primary.position.as_ref()?))) else {
            return Some(self.inconclusive("the position of the primary was read only once"));
        };
        let has_reached_write =
            |member: &&Member| member.position.as_ref().is_some_and(|position| position.has_reached(written));
        let behind = group.replicas().find(|member| !has_reached_write(member))?;
        Some(self.late(format!("{} has not received the writes to {}", behind.pod, primary.pod)))
    }

    pub(super) fn members_agree(&self, status: &Status) -> Decision {
        if !status.certificates.is_empty() {
            let finding = NamesNotCovered { certificates: status.certificates.clone() };
            return Decision::failed(self.check.named(NAMES_COVERED).failed(finding));
        }
        if let Some(why) = &status.error {
            return self.inconclusive(why);
        }
        match status.groups.iter().find_map(|group| Some((&group.holds, self.behind(group)?))) {
            None => Decision::met([self.check.passed(AsExpected)]),
            Some((Holds::Everything | Holds::Nothing, decision)) => decision,
            // An application may still be creating its streams or keeping them busy, so a lagging replica is not a
            // failure.
            Some((_, Decision { state: State::Pending(why), .. })) => self.inconclusive(why),
            Some((_, decision)) => decision,
        }
    }

    pub(super) fn caught_up(&self, status: &Status) -> Decision {
        if let Some(why) = status.error.clone().filter(|_| status.groups.is_empty()) {
            return self.inconclusive(why);
        }
        let metric = if self.check.is(REPLICAS_CURRENT) { names::REPLICAS_CURRENT_TIME } else { names::REJOIN_TIME };
        let behind = status.groups.iter().find_map(|group| self.behind(group));
        behind.unwrap_or_else(|| Decision::met([self.check.passed(AsExpected).with(self.time(metric))]))
    }

    /// A pending decision, with the reason, if a member of this consensus group lacks the current data.
    fn behind(&self, group: &Group) -> Option<Decision> {
        let lagging = group.members.iter().find(|member| !self.has_caught_up(&group.name, &member.pod));
        let lagging = lagging.map(|member| format!("{}: {} has not caught up", group.name, member.pod));
        match group.shortfall().or(lagging) {
            Some(missing) => Some(self.late(missing)),
            None => self.lacking_writes(group),
        }
    }

    /// Whether the member was in sync in some sample, and either in sync or `Lagging` in every later sample. The
    /// members need not be in sync in the same sample, because that rarely happens under load.
    fn has_caught_up(&self, group: &str, pod: &str) -> bool {
        let members = self.samples.iter().rev().map(|sample| sample.status.group(group)?.member(pod));
        let mut healths = members.map(|member| member.map(|member| &member.health));
        healths.find(|health| *health != Some(&Health::Lagging)) == Some(Some(&Health::InSync))
    }

    pub(super) fn copies_return(&self, status: &Status, before: &BTreeMap<String, usize>) -> Decision {
        let copies = |status: &Status, group: &str| status.copies().get(group).copied().unwrap_or(0);
        let has_returned = |group: &str, count: usize| {
            let mut statuses = self.samples.iter().map(|sample| &sample.status);
            statuses.any(|status| copies(status, group) >= count || is_renamed(status, before, group))
        };
        let lacking = before.iter().filter(|(group, count)| !has_returned(group, **count));
        let lacking =
            lacking.map(|(group, count)| format!("{group} is on {} of {count} members", copies(status, group)));
        let lacking: Vec<String> = lacking.collect();
        if lacking.is_empty() {
            return Decision::met([self.check.passed(InSync { copies: before.clone() })]);
        }
        self.late(status.silence().unwrap_or(lacking.join(", ")))
    }
}

/// Whether `group` seems to be missing only because it was renamed. A shard is named after its first slot, so moving
/// slots may rename it. A rename is assumed if every slot is still served, and there is a new shard with enough members
/// in sync for each missing group.
fn is_renamed(status: &Status, before: &BTreeMap<String, usize>, group: &str) -> bool {
    let now = status.copies();
    let missing = before.keys().filter(|name| !now.contains_key(*name));
    let shards = status.groups.iter().filter(|shard| matches!(shard.holds, Holds::Shard { .. }));
    let new = shards.filter(|shard| !before.contains_key(&shard.name) && now[&shard.name] >= before[group]);
    let serves_all_slots = status.slots.is_some_and(Agreement::is_majority);
    serves_all_slots && !now.contains_key(group) && new.count() >= missing.count()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::status::{Group, Member, Role};

    #[test]
    fn a_shard_whose_slots_have_moved_counts_under_its_new_name() {
        let before = [("slot 0".to_owned(), 2), ("slot 9".to_owned(), 2)].into();
        for (shards, expected) in [
            (&[("slot 0", 2), ("slot 1", 2)][..], true),
            (&[("slot 0", 2), ("slot 1", 1)], false),
            (&[("slot 0", 2)], false),
            (&[("slot 1", 2)], false),
            (&[("slot 1", 2), ("slot 9", 1)], false),
        ] {
            let shard = |(name, size): &(&str, usize)| Group {
                name: (*name).to_owned(),
                holds: Holds::Shard { elected: None, hosts: vec![] },
                members: [Member::new("a", Role::Primary), Member::new("b", Role::Replica)][..*size].to_vec(),
                ..Group::default()
            };
            let slots = Some(Agreement { agree: 4, of: 4 });
            let status = Status { groups: shards.iter().map(shard).collect(), slots, ..Status::default() };
            assert_eq!(is_renamed(&status, &before, "slot 9"), expected, "{shards:?}");
            let with_lost_slots = Status { slots: Some(Agreement { agree: 0, of: 4 }), ..status };
            assert!(!is_renamed(&with_lost_slots, &before, "slot 9"), "{shards:?}");
        }
    }
}
