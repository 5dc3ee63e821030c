//! The checks that pods are replaced, and that they terminate gracefully.

use super::answer::{Answer, Excuse, Undecided};
use super::reader::Reader;
use super::recording::{ClusterState, Effect, InjectedFault, PodState, WorkloadState};
use crate::direct_requests::{DirectRequests, SERVES_WHILE_TERMINATING};
use crate::shutdowns::{STOPS_IN_TIME, Shutdowns};
use crate::step::StepResult;
use gauntlet_findings::{built_in_check, findings};
use gauntlet_recording::{Subject, check_kinds};

check_kinds! {
    CONTROLLERS_CATCH_UP = "controllers-catch-up", "the lost pod of {subject} is replaced{after}";
    NEW_PODS_START = "new-pods-start", "a new pod of {subject} starts{during}";
}

findings! {
    ReplacedBeforeOutage { workload: String } = "replaced-before-outage" => format!(
        "not tested whether controllers catch up once the API server is back: the deleted pod of {workload} was \
         replaced before the API server went down"
    );
    StartedAfterOutage { pods: String } = "started-after-outage"
        => format!("not tested whether these pods start under the faults, since they started only afterwards: {pods}");
    PodsLacking { pods: usize, wanted: usize } = "pods-lacking" => format!("it has {pods} of {wanted} pods");
    NoPodStarted = "no-pod-started" => "no container of a new pod has started";
}

/// The name of the client that sends requests to the addresses of single pods.
pub const DIRECT: &str = "direct";

type Judged = Result<(), Undecided>;

/// The workloads of the fault's victims, as they were before it.
fn hit<'a, 'f>(reader: &Reader<'a>, fault: &'f InjectedFault) -> impl Iterator<Item = &'a WorkloadState> + use<'a, 'f> {
    let workloads = reader.recording.state_at(fault.injected_us).workloads.iter().map(AsRef::as_ref);
    workloads.filter(|workload: &&WorkloadState| workload.pods.iter().any(|pod| fault.victims.contains(&pod.uid)))
}

/// The cluster cannot be watched during the outage, so its last state is that from just before.
pub fn controllers_catch_up(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let end = reader.recording.state_at(reader.recovery()?.at_us);
    let Some(outage) = reader.faults().find(|fault| fault.effect == Effect::ApiDown) else { return Ok(()) };
    let during = reader.recording.state_at(outage.effective_us);
    for workload in reader.faults().flat_map(|fault| hit(reader, fault)) {
        let wanted = workload.wanted.unwrap_or_default();
        if during.pods(&workload.namespace, &workload.name).iter().filter(|pod| pod.is_ready).count() >= wanted {
            answer.remark(ReplacedBeforeOutage { workload: workload.name.clone() });
            continue;
        }
        let now = end.workload(&workload.namespace, &workload.name);
        let pods = now.into_iter().flat_map(WorkloadState::staying).count();
        let wanted = now.and_then(|workload| workload.wanted).unwrap_or(wanted);
        let check = reader.check(CONTROLLERS_CATCH_UP).about(Subject::workload(&workload.name));
        answer.input(StepResult::new(check, (pods < wanted).then(|| PodsLacking { pods, wanted }.into())));
    }
    Ok(())
}

/// The workloads whose pod the fault has deleted, and in which no container of a new pod has started.
pub fn unstarted<'a>(reader: &Reader<'a>, fault: &InjectedFault, state: &ClusterState) -> Vec<&'a str> {
    hit(reader, fault).filter(|workload| waits(workload, state)).map(|workload| workload.name.as_str()).collect()
}

pub(super) fn new_pods<'a>(old: &'a WorkloadState, state: &'a ClusterState) -> impl Iterator<Item = &'a PodState> {
    state.pods(&old.namespace, &old.name).iter().filter(|pod| old.pods.iter().all(|old| old.uid != pod.uid))
}

fn waits(old: &WorkloadState, state: &ClusterState) -> bool {
    old.is_serving && !new_pods(old, state).any(|pod| pod.has_started)
}

/// A pod that starts only after the other faults have ended shows nothing about them. Drains, rollouts and actions have
/// no victims, so each workload with a new pod counts.
pub fn new_pods_start(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let end = reader.recording.state_at(reader.recovery()?.at_us);
    let healing_us = reader.faults().filter(|fault| fault.lasts).filter_map(|fault| fault.healing_us).max();
    let in_time = healing_us.map_or(end, |at_us| reader.recording.state_at(at_us));
    let mut late = Vec::new();
    let deletions = reader.faults().filter(|fault| fault.effect == Effect::Replaced);
    let deleted: Vec<&WorkloadState> = deletions.flat_map(|fault| hit(reader, fault)).collect();
    let is_deleted =
        |old: &WorkloadState| deleted.iter().any(|hit| (&hit.namespace, &hit.name) == (&old.namespace, &old.name));
    let others = reader.before().workloads.iter().map(AsRef::as_ref);
    let others = others.filter(|old| !is_deleted(old) && old.is_serving && new_pods(old, end).next().is_some());
    let replaces =
        |fault: &InjectedFault| matches!(fault.effect, Effect::Evicted | Effect::RolledOut | Effect::Upgraded);
    let has_others = reader.faults().next().is_none() || reader.faults().any(replaces);
    for workload in deleted.iter().copied().chain(others.filter(|_| has_others)) {
        let check = reader.check(NEW_PODS_START).about(Subject::workload(&workload.name));
        if waits(workload, end) {
            answer.input(StepResult::new(check, Some(NoPodStarted.into())));
        } else if waits(workload, in_time) {
            late.push(workload.name.as_str());
        } else {
            answer.input(StepResult::new(check, None));
        }
    }
    if !late.is_empty() {
        answer.remark(StartedAfterOutage { pods: late.join(", ") });
    }
    Ok(())
}

pub fn graceful_shutdown(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let terminations = reader.sampled(&reader.interval.observed.terminations, "the ends of the old pods")?;
    for direct in &terminations.direct {
        let input = DirectRequests {
            check: reader.situated(SERVES_WHILE_TERMINATING, &direct.promise).about(Subject::client(&direct.service)),
            client: DIRECT.to_owned(),
            endpoint: direct.endpoint.clone(),
            pod: direct.pod.clone(),
            begun_us: direct.begun_us,
        };
        answer.excusable(input, Excuse::Starved);
    }
    for (workload, pods) in &terminations.pods {
        let check = reader.situated(STOPS_IN_TIME, built_in_check::STOPS.id).about(Subject::workload(workload));
        answer.input(Shutdowns { check, pods: pods.clone() });
    }
    Ok(())
}
