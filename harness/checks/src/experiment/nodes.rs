//! The checks of lost nodes: whether clients avoid their pods, and what becomes of those pods.

use super::answer::{Answer, Undecided};
use super::facts::SERVICES;
use super::reader::{EndedEarly, Reader};
use super::recording::{
    ClusterState, EvictionAnswer, EvictionSample, InjectedFault, PodState, Recording, WorkloadState,
};
use crate::judge::FEW_REQUESTS_FAIL;
use crate::lost_pods::LostPodsAvoided;
use crate::pdbs::{self, FurtherEviction, PDB_PROTECTS_REST};
use crate::volumes::Scheduled;
use gauntlet_findings::duration::micros;
use gauntlet_findings::{Finding, built_in_check};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::selector;
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject, check_kinds};
use std::time::Duration;

check_kinds! {
    NONE_LEFT_OVER = "none-left-over", "all evicted pods terminate{after}",
        "evicted pods did not terminate{after}: {finding}";
    REPLACED_ELSEWHERE = "replaced-elsewhere", "evicted pods are replaced on other nodes{during}",
        "not all evicted pods were replaced on other nodes: {finding}";
}

/// The shortest time in which a cluster detects a lost node. A Service whose objective allows it to be unavailable for
/// this long is not checked, because it may legitimately still be down.
const NOTICED_AFTER: Duration = Duration::from_secs(40);

/// Time for the loss of a node to reach endpoints and PDBs, and for requests in flight to time out.
pub const PROPAGATION: Duration = Duration::from_secs(5);

type Judged = Result<(), Undecided>;

impl Recording {
    /// When Kubernetes had marked all nodes of the fault as unreachable; `None` if it did not before the healing.
    pub fn noticed_us(&self, fault: &InjectedFault) -> Option<u64> {
        let mut states = self.states_since(fault.injected_us).iter();
        let noticed = states.find(|state| fault.nodes.iter().all(|node| state.unreachable.contains(node)))?;
        (fault.is_node_outage() && noticed.at_us <= fault.in_place().to_us).then_some(noticed.at_us)
    }

    /// The time in which the whole cluster knows of the loss; `None` if the fault ended before.
    fn after_notice(&self, fault: &InjectedFault) -> Option<TimeWindow> {
        let window = TimeWindow { from_us: self.noticed_us(fault)? + micros(PROPAGATION), ..fault.in_place() };
        (window.from_us <= window.to_us).then_some(window)
    }
}

fn outages<'a>(reader: &Reader<'a>) -> impl Iterator<Item = &'a InjectedFault> + use<'a> {
    reader.faults().filter(|fault| fault.is_node_outage())
}

fn ended_early(check: &Check, fault: &InjectedFault) -> CheckResult {
    check.inconclusive(EndedEarly { us: micros(fault.length()) })
}

fn behind<'a>(service: &'a Endpoint, state: &'a ClusterState) -> impl Iterator<Item = &'a PodState> {
    let workloads = state.workloads.iter().filter(|workload| workload.namespace == service.namespace);
    workloads.flat_map(|workload| &workload.pods).filter(|pod| selector::carries(&pod.labels, &service.labels))
}

/// The Services with pods on these nodes, and ready ones elsewhere.
pub fn spread<'a>(services: &'a [Endpoint], state: &ClusterState, nodes: &[String]) -> Vec<&'a Endpoint> {
    let is_spread = |service: &&Endpoint| {
        service.replicas > 1
            && behind(service, state).any(|pod| pod.is_on(nodes))
            && behind(service, state).any(|pod| !pod.is_on(nodes) && pod.is_ready)
    };
    services.iter().filter(is_spread).collect()
}

/// Until the cluster has detected the loss, some requests must fail. Afterwards Services exclude the lost pods, unless
/// they publish not-ready addresses. Only Services that had a ready pod throughout are judged.
pub fn lost_pods_avoided(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.clients_ended()?;
    for fault in outages(reader) {
        for service in spread(&reader.facts.services, reader.recording.state_at(fault.injected_us), &fault.nodes) {
            let objective = reader.facts.deployment.serving(service);
            if objective
                .and_then(|objective| objective.unavailable_at_most)
                .is_some_and(|limit| limit.0 >= NOTICED_AFTER)
            {
                continue;
            }
            let promise = objective.and_then(|objective| objective.promise.as_ref());
            let promise = promise.map_or(built_in_check::SERVES.id, |promise| promise.as_str());
            let check = reader.situated(FEW_REQUESTS_FAIL, promise).about(Subject::client(&service.name));
            let Some(window) = reader.recording.after_notice(fault) else {
                answer.result(ended_early(&check, fault));
                continue;
            };
            let mut states =
                reader.recording.states_since(window.from_us).iter().take_while(|state| state.at_us <= window.to_us);
            if states.all(|state| behind(service, state).any(|pod| pod.is_ready && !pod.is_on(&fault.nodes))) {
                let rate = service.requests_per_second;
                answer.input(LostPodsAvoided { check, client: SERVICES.to_owned(), window, rate });
            }
        }
    }
    Ok(())
}

pub fn pdb_protects_rest(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let Some(fault) = outages(reader).next() else { return Ok(()) };
    for pdb in reader.facts.deployment.pdbs() {
        let name = pdb.workload.name.as_str();
        let check = reader.situated(PDB_PROTECTS_REST, pdb.promise.as_str()).about(Subject::workload(name));
        let Some(window) = reader.recording.after_notice(fault) else {
            answer.result(ended_early(&check, fault));
            continue;
        };
        let all = reader.interval.observed.evictions.iter();
        let samples: Vec<&EvictionSample> =
            all.filter(|sample| sample.workload == name && sample.at_us <= window.to_us).collect();
        let Some(last) = samples.last() else { continue };
        let not_refused = Finding::quote(format!("the eviction of {} is not refused", last.pod));
        let outcome = match last.answer {
            _ if samples.iter().any(|sample| sample.answer == EvictionAnswer::Refused) => pdbs::Answer::Refused,
            EvictionAnswer::Granted => pdbs::Answer::Granted(not_refused),
            _ => pdbs::Answer::None(not_refused),
        };
        answer.input(FurtherEviction { check, answer: outcome });
    }
    Ok(())
}

pub fn volumes_stay_bound(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let title = "the volume {subject} keeps its pod from other nodes{during}";
    let kind = CheckKind { title, ..crate::volumes::VOLUMES_BOUND_TO_NODE };
    for forced in &reader.interval.observed.forced {
        let check = reader.situated(kind, &forced.promise).about(Subject::object(&forced.pvc));
        answer.input(Scheduled { check, decision: forced.decision.clone() });
    }
    Ok(())
}

pub fn replaced_elsewhere(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let Some(evicted_us) = reader.interval.observed.evicted_us else { return Ok(()) };
    let lost: Vec<String> = outages(reader).flat_map(|fault| fault.nodes.clone()).collect();
    let before = reader.recording.state_at(evicted_us);
    let healing_us = outages(reader).filter_map(|fault| fault.healing_us).min().unwrap_or(u64::MAX);
    // Until the first eviction shows, the old pods still count as staying, though not as placed.
    let unmet = |state: &ClusterState| unplaced(before, reader.recording.state_at(state.at_us.min(healing_us)), &lost);
    answer.input(reader.awaited(reader.check(REPLACED_ELSEWHERE), evicted_us, unmet)?);
    Ok(())
}

/// The Deployments with too few pods scheduled on nodes other than `lost`. StatefulSets wait for their old pods to
/// terminate, and volumes may be bound to their node. Readiness is not required, since dependencies may be lost too.
pub fn unplaced(before: &ClusterState, now: &ClusterState, lost: &[String]) -> Vec<String> {
    let can_move = |workload: &WorkloadState| {
        workload.kind == "Deployment" && workload.pods.iter().all(|pod| !pod.is_on(lost) || pod.can_move)
    };
    let lacks = |workload: &WorkloadState| {
        let (placed, waiting): (Vec<_>, Vec<_>) =
            workload.staying().partition(|pod| pod.node.is_some() && !pod.is_on(lost));
        let wanted = workload.wanted?;
        let why =
            waiting.first().and_then(|pod| pod.problem.as_ref()).map(|why| format!(" ({why})")).unwrap_or_default();
        (placed.len() < wanted).then(|| format!("{} of {wanted} pods of {}{why}", placed.len(), workload.name))
    };
    let movable = before.workloads.iter().filter(|workload| can_move(workload));
    movable.filter_map(|workload| lacks(now.workload(&workload.namespace, &workload.name)?)).collect()
}

pub fn none_left_over(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let recovery = reader.recovery()?;
    if recovery.has_recovered {
        answer.input(reader.awaited(reader.check(NONE_LEFT_OVER), recovery.at_us, left_over)?);
    }
    Ok(())
}

/// Pods that should have terminated, and workloads with more pods than desired.
fn left_over(state: &ClusterState) -> Vec<String> {
    let of_workload = |workload: &WorkloadState| {
        // A pod whose containers have exited may still be waiting for its deletion to finish.
        if let Some(pod) = workload.pods.iter().find(|pod| pod.is_terminating) {
            return Some(format!("{} is still terminating", pod.name));
        }
        let wanted = workload.wanted?;
        let count = workload.staying().count();
        let is_counted = matches!(workload.kind.as_str(), "Deployment" | "StatefulSet");
        (is_counted && count > wanted).then(|| format!("{} has {count} pods instead of {wanted}", workload.name))
    };
    state.workloads.iter().filter_map(|workload| of_workload(workload)).collect()
}
