//! Records how many members of each quorum were still ready after each eviction.
//!
//! Evicting a member can make other members unready: for example, a replica becomes unready when it loses its primary.
//! Such a side effect does not count as breaking the quorum. The check looks only at how many members were ready at the
//! moment when a member began terminating.

use super::floor::Floor;
use crate::clients::now_us;
use gauntlet_checks::disruption::{DrainStart, Members, Quorum};
use gauntlet_cluster::ready;
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_engine::ScenarioContext;
use gauntlet_model::Situation;
use gauntlet_recording::{CheckKind, Subject};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The members of one quorum, recorded at every change.
#[derive(Debug, Clone, Default)]
struct MembershipHistory {
    moments: Vec<Members>,
    /// Uids of members that were seen terminating.
    leaving: BTreeSet<String>,
}

impl MembershipHistory {
    fn observe(&mut self, pods: &[Arc<Pod>], at_us: u64) {
        let ready = u32::try_from(pods.iter().filter(|pod| ready::is_ready(pod)).count()).unwrap_or(u32::MAX);
        let leaving = pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_some());
        let begun = leaving.filter(|pod| pod.uid().is_some_and(|uid| self.leaving.insert(uid)));
        let leaving: Vec<String> = begun.map(|pod| pod.name_any()).collect();
        if !leaving.is_empty() || self.moments.last().is_none_or(|last| last.ready != ready) {
            self.moments.push(Members { at_us, ready, leaving });
        }
    }

    /// The lowest ready count just after a member began terminating; `None` if none did.
    fn after_leaving(&self) -> Option<u32> {
        self.moments.iter().filter(|members| !members.leaving.is_empty()).map(|members| members.ready).min()
    }
}

/// Records quorum members and disruptions over time.
pub struct Watcher<'a> {
    pub floors: Vec<Floor<'a>>,
    /// The history of each floor, in the same order as `floors`.
    seen: Mutex<Vec<MembershipHistory>>,
    disruptions: Mutex<Vec<DrainStart>>,
}

impl<'a> Watcher<'a> {
    pub fn new(floors: Vec<Floor<'a>>) -> Self {
        let seen = Mutex::new(vec![MembershipHistory::default(); floors.len()]);
        Self { floors, seen, disruptions: Mutex::default() }
    }

    /// Records every change of the view until `work` has ended.
    pub async fn beside<T>(&self, view: &View, work: impl Future<Output = T>) -> T {
        let mut changes = view.changes();
        let mut work = std::pin::pin!(work);
        loop {
            changes.mark_unchanged();
            self.observe(&view.snapshot());
            tokio::select! {
                Ok(()) = changes.changed() => {}
                ended = &mut work => return ended,
            }
        }
    }

    fn observe(&self, snapshot: &Snapshot) {
        for (floor, history) in self.floors.iter().zip(self.seen().iter_mut()) {
            history.observe(&floor.pods(snapshot), now_us());
        }
    }

    /// Records that a disruption begins now.
    pub fn began(&self, what: Situation) {
        let began = DrainStart { at_us: now_us(), what };
        self.disruptions.lock().unwrap_or_else(PoisonError::into_inner).push(began);
    }

    /// Describes a quorum that was lost through an eviction, if there is one.
    pub fn lost_quorum(&self) -> Option<String> {
        self.floors.iter().zip(self.seen().iter()).find_map(|(floor, history)| {
            let left = history.after_leaving().filter(|left| *left < floor.needed)?;
            Some(format!("an eviction left {left} of {} ready, {} are a quorum", floor.name(), floor.needed))
        })
    }

    /// Checks that each quorum was still ready whenever a member began terminating.
    pub fn check(&self, ctx: &ScenarioContext, kind: CheckKind) {
        for (floor, history) in self.floors.iter().zip(self.seen().iter()) {
            ctx.check_input(Quorum {
                check: ctx.check(kind, floor.promise).about(Subject::workload(floor.name())),
                members: floor.members,
                quorum: floor.needed,
                disruptions: self.disruptions.lock().unwrap_or_else(PoisonError::into_inner).clone(),
                seen: history.moments.clone(),
            });
        }
    }

    fn seen(&self) -> MutexGuard<'_, Vec<MembershipHistory>> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// A snapshot with one pod for each letter: `r` is ready, `u` is unready and `l` is leaving.
    fn snapshot(pods: &str) -> Snapshot {
        let pod = |(n, state): (usize, char)| {
            let deleted = (state == 'l').then_some("2026-01-01T00:00:00Z");
            let ready = if state == 'u' { "False" } else { "True" };
            let pod = json!({
                "metadata": {"name": format!("n-{n}"), "uid": format!("uid-{n}"), "namespace": "cordum",
                    "labels": {"app": "nats"}, "deletionTimestamp": deleted},
                "status": {"conditions": [{"type": "Ready", "status": ready}]},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        Snapshot { pods: pods.chars().enumerate().map(pod).collect(), ..Snapshot::default() }
    }

    /// The history of these snapshots, taken a second apart: how many pods were ready, and how many began to leave.
    fn seen(moments: &[&str]) -> Vec<(u64, u32, usize)> {
        let mut seen = MembershipHistory::default();
        for (second, moment) in (0..).zip(moments) {
            seen.observe(&snapshot(moment).pods, second);
        }
        seen.moments.iter().map(|members| (members.at_us, members.ready, members.leaving.len())).collect()
    }

    #[test]
    fn a_member_begins_to_leave_once_with_what_it_left_ready() {
        assert_eq!(seen(&["rrr", "lrr", "lrr", "rrr"]), [(0, 3, 0), (1, 2, 1), (3, 3, 0)]);
        assert_eq!(seen(&["rrr", "lrr", "llr"]), [(0, 3, 0), (1, 2, 1), (2, 1, 1)]);
    }

    #[test]
    fn members_that_fail_by_themselves_leave_nothing() {
        assert_eq!(seen(&["rrr", "lrr", "lur", "rrr"]), [(0, 3, 0), (1, 2, 1), (2, 1, 0), (3, 3, 0)]);
        assert_eq!(seen(&["rrr", "rur"]), [(0, 3, 0), (1, 2, 0)]);
    }

    #[test]
    fn an_eviction_while_others_were_down_is_seen_with_them() {
        assert_eq!(seen(&["rur", "lur"]), [(0, 2, 0), (1, 1, 1)]);
    }
}
