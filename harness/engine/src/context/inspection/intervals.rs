//! Records faults as time intervals. Each fault declares which pods it targets. Graceful shutdowns and the recovery of
//! each workload are observed on the cluster.

use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_faults::Disturbance;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::interval::{FaultInterval, Impact, Target, workload_key};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};

/// The end time of a window that is still open.
pub(super) const OPEN: u64 = u64::MAX;

/// The faults of a scenario, and their observed effects on workloads.
#[derive(Debug, Default)]
pub(crate) struct Intervals {
    /// The faults, in the order of the scenario's fault records. A target's window ends when its fault is healed.
    faults: Vec<FaultInterval>,
    /// For each fault, the names of the pods that it may shut down gracefully.
    stoppable: Vec<BTreeSet<String>>,
    /// For each workload, the pods that have been ready at some time and are not terminating, as a map from uid to
    /// name.
    members: BTreeMap<String, BTreeMap<String, String>>,
    /// The pods of `members` that have begun to terminate.
    stops: Vec<Target>,
    /// A timeline of which workloads lacked ready pods. It gets a new entry, with the time, whenever that changes.
    shortages: Vec<(u64, Shortage)>,
}

#[derive(Debug, Default, PartialEq)]
struct Shortage {
    /// The workloads with fewer ready pods than replicas.
    workloads: BTreeSet<String>,
    /// Whether one of these workloads has no ready pod at all. Then no workload counts as recovered, because a fault in
    /// one workload may have sent the pods of another into back-off.
    is_any_down: bool,
}

/// Whether the pod is not terminating.
fn is_staying(pod: &Pod) -> bool {
    pod.metadata.deletion_timestamp.is_none()
}

/// The target for these `pods` of a workload.
fn target(workload: &WorkloadRef, snapshot: &Snapshot, mut pods: Vec<String>, impact: Impact, at_us: u64) -> Target {
    pods.sort();
    let others = workload.pods(snapshot).filter(|pod| !pods.contains(&pod.name_any()));
    let replicas = workload.counts(snapshot).map(|(_, wanted)| wanted.unsigned_abs() as usize);
    Target {
        namespace: workload.namespace.clone(),
        workload: workload.name.clone(),
        replicas: replicas.unwrap_or_else(|| workload.pods(snapshot).count()),
        remaining: others.filter(|pod| is_staying(pod) && is_ready(pod)).count(),
        spans_failure_domains: false,
        pods,
        impact,
        window: TimeWindow { from_us: at_us, to_us: OPEN },
    }
}

impl Intervals {
    /// Records a new snapshot of the cluster.
    pub fn observe(&mut self, workloads: &[WorkloadRef], snapshot: &Snapshot, at_us: u64) {
        let mut shortage = Shortage::default();
        for workload in workloads.iter().filter(|workload| workload.is_serving()) {
            let key = workload_key(&workload.namespace, &workload.name);
            let members = self.members.entry(key.clone()).or_default();
            let mut stopped = std::mem::take(members);
            for pod in workload.pods(snapshot).filter(|pod| is_staying(pod)) {
                let uid = pod.uid().unwrap_or_default();
                if stopped.remove(&uid).is_some() || is_ready(pod) {
                    members.insert(uid, pod.name_any());
                }
            }
            let state = target(workload, snapshot, vec![], Impact::Stopped, at_us);
            self.stops.extend(stopped.into_values().map(|pod| Target { pods: vec![pod], ..state.clone() }));
            if state.remaining < state.replicas {
                shortage.workloads.insert(key);
                shortage.is_any_down |= state.remaining == 0;
            }
        }
        if self.shortages.last().is_none_or(|(_, last)| *last != shortage) {
            self.shortages.push((at_us, shortage));
        }
    }

    /// Adds a fault that is about to be injected.
    pub fn begin(&mut self, fault: &dyn Disturbance, workloads: &[WorkloadRef], snapshot: &Snapshot, at_us: u64) {
        let mut targets = Vec::new();
        let mut stoppable = BTreeSet::new();
        for workload in workloads.iter().filter(|workload| workload.is_serving()) {
            let mut hit: BTreeMap<Impact, Vec<String>> = BTreeMap::new();
            for pod in workload.pods(snapshot).filter(|pod| is_staying(pod)) {
                stoppable.extend(fault.may_stop(&workload.name, pod).then(|| pod.name_any()));
                if let Some(impact) = fault.impact(pod) {
                    hit.entry(impact).or_default().push(pod.name_any());
                }
            }
            targets.extend(hit.into_iter().map(|(impact, pods)| target(workload, snapshot, pods, impact, at_us)));
        }
        for target in &mut targets {
            target.spans_failure_domains = fault.spans_failure_domains(snapshot);
        }
        let window = TimeWindow { from_us: at_us, to_us: OPEN };
        self.stoppable.push(stoppable);
        self.faults.push(FaultInterval { kind: fault.kind().to_owned(), window, effective_us: at_us, targets });
    }

    /// Records the time at which Gauntlet stopped waiting for the fault with this `index` to take effect.
    pub fn set_effective(&mut self, index: usize, at_us: u64) {
        self.faults[index].effective_us = at_us;
    }

    /// Notes when the fault with this index was healed.
    pub fn set_healed(&mut self, index: usize, healing: TimeWindow) {
        let fault = &mut self.faults[index];
        fault.window.to_us = healing.from_us;
        fault.targets.iter_mut().for_each(|target| target.window.to_us = healing.to_us);
    }

    /// Returns the index of the fault that caused a pod to stop. Normally this is the last fault that began before the
    /// stop. An earlier fault that was still active is chosen if it can stop this pod and the last one cannot: for
    /// example, a rollout that overlaps the drain of another node.
    fn cause_of(&self, stop: &Target) -> Option<usize> {
        let last = self.faults.iter().rposition(|fault| fault.window.from_us <= stop.window.from_us)?;
        let is_cause = |index: &usize| {
            self.faults[*index].window.to_us > self.faults[last].window.from_us
                && stop.pods.iter().all(|pod| self.stoppable[*index].contains(pod))
        };
        (0..=last).rfind(is_cause).or(Some(last))
    }

    /// The intervals as known at `now_us`. A pod that stopped before any fault is attributed to the first fault.
    pub(super) fn until(&self, now_us: u64) -> Vec<FaultInterval> {
        let mut faults = self.faults.clone();
        for fault in &mut faults {
            fault.window.to_us = fault.window.to_us.min(now_us);
            for target in &mut fault.targets {
                target.window.to_us = self.last_return(target, fault.effective_us).min(now_us);
            }
        }
        for stop in self.stops.iter().filter(|stop| !self.is_forced(stop)) {
            let window = TimeWindow { to_us: self.first_return(stop).min(now_us), ..stop.window };
            if let Some(fault) = faults.get_mut(self.cause_of(stop).unwrap_or(0)) {
                fault.targets.push(Target { window, ..stop.clone() });
            }
        }
        faults
    }

    /// The time windows in which a fault can explain why a container of the workload `key` exits. A window lasts while
    /// the fault is active. If the fault hit another workload, the window lasts until that workload has recovered.
    pub(super) fn hindrances(&self, key: &str) -> Vec<TimeWindow> {
        let untargeted = self.faults.iter().filter(|fault| fault.targets.is_empty() && fault.window.to_us != OPEN);
        let mut windows: Vec<TimeWindow> = untargeted.map(|fault| fault.window).collect();
        let hits = self.faults.iter().flat_map(|fault| fault.targets.iter().map(|target| (target, fault.effective_us)));
        for (target, effective_us) in hits.chain(self.stops.iter().map(|stop| (stop, stop.window.from_us))) {
            let over_us = if target.impact.is_replacement() { effective_us } else { target.window.to_us };
            let back_us = self.complete_again(&target.key(), over_us).filter(|_| target.key() != key);
            windows.push(TimeWindow { to_us: back_us.unwrap_or(over_us), ..target.window });
        }
        windows
    }

    /// The first time at or after `from_us` at which all pods of the workload were ready.
    fn complete_again(&self, key: &str, from_us: u64) -> Option<u64> {
        let current = self.shortages.iter().rposition(|(at_us, _)| *at_us <= from_us)?;
        let (at_us, _) = self.shortages[current..].iter().find(|(_, shortage)| !shortage.workloads.contains(key))?;
        Some(from_us.max(*at_us))
    }

    /// Whether a fault had already killed the pod, so that its deletion was not a graceful shutdown.
    fn is_forced(&self, stop: &Target) -> bool {
        let targets = self.faults.iter().flat_map(|fault| &fault.targets);
        let mut ended = targets.filter(|target| target.impact.is_absence() || target.impact == Impact::Killed);
        ended.any(|target| {
            target.key() == stop.key()
                && target.window.contains(stop.window.from_us)
                && stop.pods.iter().all(|pod| target.pods.contains(pod))
        })
    }

    /// Returns, in chronological order, the windows in which the target's workload had fewer ready pods than replicas,
    /// or any workload had no ready pod at all.
    fn absences(&self, target: &Target) -> impl Iterator<Item = TimeWindow> {
        let key = target.key();
        let ends = self.shortages.iter().skip(1).map(|(at_us, _)| *at_us).chain([OPEN]);
        self.shortages.iter().zip(ends).filter_map(move |((from_us, shortage), to_us)| {
            let is_absent = shortage.is_any_down || shortage.workloads.contains(&key);
            is_absent.then_some(TimeWindow { from_us: *from_us, to_us })
        })
    }

    /// Returns the time at which the workload first recovered after one of its pods had stopped.
    fn first_return(&self, stop: &Target) -> u64 {
        let extend = |end_us, absence: TimeWindow| if absence.contains(end_us) { absence.to_us } else { end_us };
        self.absences(stop).fold(stop.window.from_us, extend)
    }

    /// Returns the time of the target's last recovery before the next fault. The first recovery is not used because it
    /// may be false: when a node comes back, its pods can still be marked ready although they are not running.
    fn last_return(&self, target: &Target, effective_us: u64) -> u64 {
        let healed_us = target.window.to_us;
        let earliest_us = if target.impact.is_replacement() { effective_us } else { healed_us };
        let next_us = self.faults.iter().map(|fault| fault.window.from_us).find(|from_us| *from_us > earliest_us);
        let extend = |end_us: u64, absence: TimeWindow| {
            let is_caused_by_fault = absence.from_us < next_us.unwrap_or(OPEN) || absence.contains(end_us);
            if is_caused_by_fault { end_us.max(absence.to_us) } else { end_us }
        };
        self.absences(target).fold(earliest_us, extend)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_faults::kinds::crash::CrashContainer;
    use gauntlet_faults::kinds::drain::Cordon;
    use gauntlet_faults::kinds::kill::KillPods;
    use gauntlet_faults::kinds::restart::RollingRestart;
    use gauntlet_faults::pods::ContainerId;
    use gauntlet_faults::pods::PodId;
    use serde_json::json;
    use std::sync::Arc;

    fn workloads() -> [WorkloadRef; 1] {
        [WorkloadRef::new("StatefulSet", "shop", "db")]
    }

    /// A snapshot in which `db` has a single pod with this UID.
    fn snapshot(uid: &str, is_ready: bool) -> Snapshot {
        let owner = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "set"});
        let pod = json!({"metadata": {"name": "db-0", "namespace": "shop", "uid": uid, "ownerReferences": [owner]},
            "status": {"conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }}]}});
        Snapshot { pods: vec![Arc::new(serde_json::from_value(pod).unwrap())], ..Snapshot::default() }
    }

    /// The targets of a fault that lasts from time 10 to 50, given these later states of the pod.
    fn targets(fault: impl Disturbance, states: &[(u64, &str, bool)]) -> Vec<(Impact, u64, u64)> {
        let mut intervals = Intervals::default();
        intervals.observe(&workloads(), &snapshot("old", true), 0);
        intervals.begin(&fault, &workloads(), &snapshot("old", true), 10);
        intervals.set_healed(0, TimeWindow { from_us: 50, to_us: 51 });
        for (at_us, uid, is_ready) in states {
            intervals.observe(&workloads(), &snapshot(uid, *is_ready), *at_us);
        }
        let targets = intervals.until(100).remove(0).targets.into_iter();
        targets.map(|target| (target.impact, target.window.from_us, target.window.to_us)).collect()
    }

    #[test]
    fn an_evicted_pod_is_a_target_until_its_successor_is_ready() {
        assert_eq!(targets(Cordon::new("a"), &[]), []);
        assert_eq!(targets(Cordon::new("a"), &[(20, "new", false), (30, "new", true)]), [(Impact::Stopped, 20, 30)]);
        assert_eq!(targets(Cordon::new("a"), &[(20, "new", false)]), [(Impact::Stopped, 20, 100)]);
    }

    #[test]
    fn a_stop_belongs_to_its_rollout_and_not_to_a_fault_beside_it() {
        for (healed_us, expected) in [(50, [1, 0]), (15, [0, 1])] {
            let before = snapshot("old", true);
            let mut intervals = Intervals::default();
            intervals.observe(&workloads(), &before, 0);
            intervals.begin(&RollingRestart::new(workloads().into()), &workloads(), &before, 10);
            intervals.begin(&Cordon::new("other"), &workloads(), &before, 20);
            intervals.set_healed(0, TimeWindow { from_us: healed_us, to_us: healed_us });
            intervals.observe(&workloads(), &snapshot("new", true), 30);
            let targets: Vec<usize> = intervals.until(100).iter().map(|fault| fault.targets.len()).collect();
            assert_eq!(targets, expected, "{healed_us}");
        }
    }

    #[test]
    fn a_killed_pod_was_not_shut_down_gracefully() {
        let kill = KillPods::new(vec![PodId::from_pod(&snapshot("old", true).pods[0])]);
        assert_eq!(targets(kill, &[(11, "new", false), (30, "new", true)]), [(Impact::Killed, 10, 30)]);
    }

    #[test]
    fn a_pod_that_counts_as_ready_has_not_returned_before_the_healing() {
        let crash = || CrashContainer::new(ContainerId::new("shop", "db-0", "main"));
        assert_eq!(targets(crash(), &[]), [(Impact::KeptDown, 10, 51)]);
        assert_eq!(targets(crash(), &[(55, "old", false), (70, "old", true)]), [(Impact::KeptDown, 10, 70)]);
    }
}
