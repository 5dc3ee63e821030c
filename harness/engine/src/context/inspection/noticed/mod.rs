//! Background checks that run in every scenario. They look for:
//! - OOM-killed containers, at any time
//! - container exits, unready or replaced pods and repeated warnings, before the first fault
//! - container exits in pods that a fault does not target, during that fault
//!
//! This module also tracks the number of serving pods of each Service, and the addresses of pods.

mod addresses;
mod pods;
mod serving;
mod untargeted_pods;
mod warnings;

use crate::containers::terminated;
use crate::context::InspectionContext;
use crate::killed;
use addresses::PodAddresses;
use gauntlet_checks::findings::NoLongerReady;
use gauntlet_checks::kinds::STAYS_READY;
use gauntlet_cluster::ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::words::list;
use gauntlet_findings::{Finding, built_in_check, findings};
use gauntlet_model::Situation;
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject, check_kinds};
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use parking_lot::Mutex;
use pods::ReadyPods;
use serving::ServingPods;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use warnings::{Repeated, Warnings};

check_kinds! {
    ENOUGH_MEMORY = "enough-memory", "no container of {subject} is OOM-killed{during}";
    NO_REPEATED_WARNINGS = "no-repeated-warnings", "{subject} has no repeated Warning events";
    PODS_STAY = "pods-stay", "pods of {subject} are not replaced";
}

findings! {
    RepeatedWarnings { messages: BTreeMap<String, String> } = "repeated-warnings"
        => gauntlet_findings::words::lines(messages)
        => "{finding}";
    ContainerEnded { pod: String, exit_code: i32, reason: Option<String> } = "container-ended" => match reason {
        Some(reason) => format!("a container of {pod} was killed: {reason}"),
        None => format!("a container of {pod} exited with code {exit_code}"),
    };
    PodsReplaced { pods: Vec<String> } = "pods-replaced" => format!("new pods replaced {}", list(pods));
    LimitsNotEnforced = "limits-not-enforced" => "memory limits are not enforced: the cluster has no writable cgroup";
}

/// The termination reason of a container killed by its memory limit or by its node running out of memory.
const OUT_OF_MEMORY: &str = "OOMKilled";

/// The observations that background checks collect while a scenario runs.
#[derive(Clone, Default)]
pub(crate) struct Noticed {
    /// The time at which the scenario first found the system in its steady state.
    pub begun: Timestamp,
    /// Each workload's pods that were ready at `begun`.
    pub ready_pods: Arc<[ReadyPods]>,
    pub warnings: Arc<Mutex<Warnings>>,
    pub serving_pods: Arc<Mutex<ServingPods>>,
    pub pod_addresses: Arc<Mutex<PodAddresses>>,
}

impl InspectionContext {
    /// Records the steady state that later checks compare against.
    pub(crate) fn begin(&mut self) {
        let snapshot = self.view().snapshot();
        let ready_pods = |workload| ReadyPods::from_snapshot(workload, &snapshot);
        self.noticed.begun = ready::now();
        self.noticed.ready_pods = self.workloads.iter().map(ready_pods).collect();
    }

    /// Records a result for each workload with a container that was OOM-killed since the scenario began, unless a fault
    /// was meant to cause that.
    pub(crate) fn check_memory(&self) {
        let snapshot = self.view().snapshot();
        let disturbances = self.faults.injected.lock().clone();
        let is_unintended = |pod: &Pod, end: &ContainerStateTerminated| {
            is_oom_killed(pod, end) && !disturbances.iter().any(|disturbance| disturbance.exceeds_memory_limit(pod))
        };
        for workload in self.workloads.iter() {
            let Some(ended) = first_end(workload, &snapshot, self.noticed.begun, is_unintended) else { continue };
            let check = self.check(ENOUGH_MEMORY, built_in_check::HAS_MEMORY.id);
            let result = check.about(Subject::workload(&workload.name)).failed(ended.finding(Some(OUT_OF_MEMORY)));
            let pod = workload.pods(&snapshot).find(|pod| pod.name_any() == ended.pod);
            self.record(ended.dated(killed::explained(result, pod.and_then(|pod| killed::cause(pod, None, &[])))));
        }
    }

    /// Records the OOM and repeated-warning checks as passed if they found nothing. Call this only in scenarios that
    /// have observed the system long enough; in other scenarios these checks are recorded only when they fail.
    pub fn confirm_unremarkable(&self) {
        let snapshot = self.view().snapshot();
        let lacks_memory = |workload| first_end(workload, &snapshot, self.noticed.begun, is_oom_killed).is_some();
        for (name, expected, holds) in [
            (ENOUGH_MEMORY, built_in_check::HAS_MEMORY, !self.workloads.iter().any(lacks_memory)),
            (NO_REPEATED_WARNINGS, built_in_check::NO_WARNING_EVENTS, self.repeated_warnings(&snapshot).is_empty()),
        ] {
            let check = self.check(name, expected.id).when(Situation::NoFault);
            if name == ENOUGH_MEMORY && !self.cluster().enforces_limits() {
                self.record(check.skipped(LimitsNotEnforced));
            } else if holds {
                self.record(check.passed(AsExpected));
            }
        }
    }

    /// Records unexpected changes since the scenario began, provided that the system has not been disturbed. Changes
    /// caused only by an overloaded machine fail no check.
    pub(crate) async fn check_undisturbed(&self) {
        if self.faults.is_disturbed.load(Ordering::Relaxed) {
            return;
        }
        let has_readiness_result =
            self.observe(|observations| observations.checks.iter().any(|result| result.check.is(STAYS_READY)));
        let snapshot = self.view().snapshot();
        let mut changes = self.repeated_warnings(&snapshot);
        for (workload, ready) in
            self.workloads.iter().zip(self.noticed.ready_pods.iter()).filter(|(workload, _)| workload.is_serving())
        {
            changes.extend(self.moved(workload, ready, &snapshot));
            if !has_readiness_result {
                changes.extend(self.not_kept_ready(workload, ready, &snapshot));
            }
        }
        for Change { result, namespace, pods } in changes {
            self.record(self.unless_overloaded(result, &namespace, &pods).await);
        }
    }

    /// A failed result if pods of the workload were replaced although nothing disturbed them.
    fn moved(&self, workload: &WorkloadRef, ready: &ReadyPods, snapshot: &Snapshot) -> Option<Change> {
        let pods = ready.moved(workload, snapshot);
        let check = self.undisturbed(PODS_STAY, built_in_check::STAYS_READY.id, Subject::workload(&workload.name));
        let result = (!pods.is_empty()).then(|| check.failed(PodsReplaced { pods }))?;
        // Leave `pods` empty: probes that time out on an overloaded machine cannot explain a replaced pod.
        Some(Change { result, namespace: workload.namespace.clone(), pods: BTreeSet::new() })
    }

    /// A failed result if a container of the workload has exited, or one of its pods has lost readiness.
    fn not_kept_ready(&self, workload: &WorkloadRef, ready: &ReadyPods, snapshot: &Snapshot) -> Option<Change> {
        let check = self.undisturbed(STAYS_READY, built_in_check::STAYS_READY.id, Subject::workload(&workload.name));
        let unready = ready.unready(workload, snapshot);
        let ended = first_end(workload, snapshot, self.noticed.begun, |pod, _| ready.has_restarted(pod));
        let result = match &ended {
            Some(ended) => ended.dated(check.failed(ended.finding(None))),
            None if unready.is_empty() => return None,
            None => {
                let pods = unready.iter().map(|pod| ready::named_with_end(pod)).collect();
                check.failed(NoLongerReady { pods })
            }
        };
        let pods = unready.iter().map(|pod| pod.name_any()).chain(ended.map(|ended| ended.pod)).collect();
        Some(Change { result, namespace: workload.namespace.clone(), pods })
    }

    fn repeated_warnings(&self, snapshot: &Snapshot) -> Vec<Change> {
        let Noticed { begun, warnings, .. } = &self.noticed;
        let warnings = warnings.lock();
        let repeated = warnings.repeated(&self.workloads, snapshot, *begun).into_iter();
        let change = |(about, repeated): (String, Repeated)| {
            let Repeated { namespace, messages, pods, is_of_others, is_of_workload } = repeated;
            let about = if is_of_workload { Subject::workload(about) } else { Subject::object(about) };
            let check = self.undisturbed(NO_REPEATED_WARNINGS, built_in_check::NO_WARNING_EVENTS.id, about);
            let pods = if is_of_others { BTreeSet::new() } else { pods };
            Change { result: check.failed(RepeatedWarnings { messages }), namespace, pods }
        };
        repeated.map(change).collect()
    }

    fn undisturbed(&self, name: CheckKind, promise: &str, about: Subject) -> Check {
        self.check(name, promise).when(Situation::NoFault).about(about)
    }
}

/// An unexpected change in the undisturbed system.
struct Change {
    result: CheckResult,
    namespace: String,
    /// The affected pods, if probes that timed out on an overloaded machine could explain the change. Otherwise empty.
    pods: BTreeSet<String>,
}

/// A container termination.
#[derive(Debug, PartialEq, Eq)]
struct Ended {
    pod: String,
    exit_code: i32,
    at: Timestamp,
}

impl Ended {
    fn finding(&self, reason: Option<&str>) -> Finding {
        Finding::from(ContainerEnded {
            pod: self.pod.clone(),
            exit_code: self.exit_code,
            reason: reason.map(str::to_owned),
        })
    }

    fn dated(&self, result: CheckResult) -> CheckResult {
        result.at(u64::try_from(self.at.as_millisecond()).unwrap_or(0))
    }
}

/// The workload's first container termination since `since` that `is_relevant` accepts. Kubernetes timestamps have a
/// resolution of one second.
fn first_end(
    workload: &WorkloadRef,
    snapshot: &Snapshot,
    since: Timestamp,
    is_relevant: impl Fn(&Pod, &ContainerStateTerminated) -> bool,
) -> Option<Ended> {
    let ended = |pod: &Pod, end: &ContainerStateTerminated| {
        let at = end.finished_at.as_ref()?.0;
        (at >= since && is_relevant(pod, end)).then(|| Ended { pod: pod.name_any(), exit_code: end.exit_code, at })
    };
    let pods = workload.pods(snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none());
    let ends = pods.flat_map(|pod| terminated(pod).into_iter().filter_map(|end| ended(pod, end)).collect::<Vec<_>>());
    ends.min_by_key(|ended| ended.at)
}

fn is_oom_killed(_: &Pod, end: &ContainerStateTerminated) -> bool {
    end.reason.as_deref() == Some(OUT_OF_MEMORY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_container_that_has_ended_is_found_in_either_state() {
        let ended = |reason: &str| {
            json!({
                "terminated": {"exitCode": 137, "reason": reason, "finishedAt": "2026-01-01T00:00:10Z"},
            })
        };
        for (state, last, since, for_memory, at_all) in [
            (ended("OOMKilled"), json!({}), "2026-01-01T00:00:00Z", true, true),
            (json!({"running": {}}), ended("OOMKilled"), "2026-01-01T00:00:00Z", true, true),
            (json!({"running": {}}), ended("OOMKilled"), "2026-01-01T00:00:11Z", false, false),
            (json!({"running": {}}), ended("Error"), "2026-01-01T00:00:00Z", false, true),
        ] {
            let status = json!({"name": "main", "image": "i", "imageID": "", "ready": true, "restartCount": 1,
                "state": state, "lastState": last});
            let pod =
                json!({"metadata": {"name": "web", "namespace": "shop"}, "status": {"containerStatuses": [status]}});
            let snapshot =
                Snapshot { pods: vec![Arc::new(serde_json::from_value(pod).unwrap())], ..Snapshot::default() };
            let found = |counts: fn(&Pod, &ContainerStateTerminated) -> bool| {
                first_end(&WorkloadRef::new("Pod", "shop", "web"), &snapshot, since.parse().unwrap(), counts).is_some()
            };
            assert_eq!((found(is_oom_killed), found(|_, _| true)), (for_memory, at_all), "{state} {last} {since}");
        }
    }
}
