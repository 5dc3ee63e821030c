//! Describes when the lost writes were made, relative to a fault or to the restart of a container.

use super::suspects::{FailedCheck, pods_of};
use gauntlet_cluster::ready::statuses;
use gauntlet_findings::words::{count, plural, seconds};
use gauntlet_findings::{Finding, findings};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::workload::Workload;
use gauntlet_recording::interval::FaultInterval;
use gauntlet_recording::timeline::Loss;
use gauntlet_recording::verdict::FaultRecord;
use kube::ResourceExt;

findings! {
    LostBefore { event: String } = "lost-before" => format!("everything written before {event}");
    LostAll = "lost-all" => "everything that was written, before and after the fault";
    LostOutsideOfFaults { lost: u64 } = "lost-outside-of-faults"
        => format!("{}; the loss did not end during any fault", plural(*lost as usize, "write"));
    /// Times are relative to the injection of the fault.
    LostAround { lost: u64, of: u64, from_ms: i64, to_ms: i64, fault: String } = "lost-around" => {
        let time = |ms: i64| seconds(ms.unsigned_abs() * 1000);
        let when = match (*from_ms < 0, *to_ms < 0) {
            (true, true) => format!("from {} to {} before", time(*from_ms), time(*to_ms)),
            (true, false) => format!("from {} before to {} after", time(*from_ms), time(*to_ms)),
            (false, _) => format!("from {} to {} after", time(*from_ms), time(*to_ms)),
        };
        format!("{} of the {} writes {when} the start of the fault `{fault}`", count(*lost), count(*of))
    };
}

/// The allowed inaccuracy of a container's start time, which Kubernetes reports in whole seconds.
const TOLERANCE_MS: u64 = 2000;

/// A container that has started during the scenario.
pub(super) struct Start {
    pub pod: String,
    /// Whether the whole pod is new. If only the container is, the pod's `emptyDir` volumes have survived.
    pub is_new_pod: bool,
    at_ms: u64,
}

impl Start {
    /// Whether all writes before this container start were lost, and all writes after it survived.
    pub fn divides(&self, loss: &Loss) -> bool {
        ends_at(loss, self.at_ms) && loss.others_before + loss.others_among == 0
    }
}

/// Whether the time `at_ms` lies between the last lost write and the write that follows it.
pub(super) fn ends_at(loss: &Loss, at_ms: u64) -> bool {
    loss.to_ms <= at_ms + TOLERANCE_MS && loss.next_ms.is_none_or(|next| next + TOLERANCE_MS >= at_ms)
}

/// The containers of a workload that have started since the scenario began.
pub(super) fn starts(failed_check: &FailedCheck<'_>, workload: &Workload<'_>) -> Vec<Start> {
    let facts = failed_check.failure.facts;
    let mut starts = Vec::new();
    for pod in pods_of(workload, &facts.after) {
        let old = facts.before.iter().find(|old| old.uid() == pod.uid());
        let restarted = statuses(pod).filter(|status| {
            old.is_none_or(|old| statuses(old).all(|old_status| old_status.container_id != status.container_id))
        });
        let times = restarted.filter_map(|status| {
            Some(status.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0.as_millisecond())
        });
        starts.extend(times.map(|at| Start {
            pod: pod.name_any(),
            is_new_pod: old.is_none(),
            at_ms: at.unsigned_abs(),
        }));
    }
    starts
}

pub(super) fn lost_writes<'a>(failed_check: &FailedCheck<'a>) -> Option<&'a Loss> {
    failed_check.result.moment.as_ref()?.loss.as_ref()
}

fn span(fault: &FaultRecord) -> TimeWindow {
    let injection = TimeWindow { from_us: fault.at_ms * 1000, to_us: fault.at_ms * 1000 };
    fault.interval.as_ref().map_or(injection, FaultInterval::span)
}

fn spans_a_fault(loss: &Loss, faults: &[FaultRecord]) -> bool {
    faults.iter().any(|fault| loss.from_ms < fault.at_ms && loss.to_ms > fault.at_ms + TOLERANCE_MS)
}

/// Describes which writes were lost, in relation to a container restart or a fault. `None` if no writes were lost, or
/// if there is no restart or fault to relate the loss to.
pub(super) fn described(failed_check: &FailedCheck<'_>) -> Option<Finding> {
    let loss = lost_writes(failed_check)?;
    let starts = failed_check.workloads.iter().flat_map(|workload| starts(failed_check, workload));
    if let Some(Start { pod, is_new_pod, .. }) = starts.into_iter().find(|start| start.divides(loss)) {
        let event = if is_new_pod {
            format!("the pod {pod} was replaced")
        } else {
            format!("the container of {pod} was restarted")
        };
        return Some(LostBefore { event }.into());
    }
    let faults = &failed_check.failure.observations.faults;
    let lost_everything = loss.others_before + loss.others_among == 0;
    if lost_everything && loss.next_ms.is_none() && spans_a_fault(loss, faults) {
        return Some(LostAll.into());
    }
    let overlapping_faults = faults.iter().filter(|fault| loss.is_during(span(fault)));
    let Some(fault) = overlapping_faults.min_by_key(|fault| fault.at_ms.abs_diff(loss.to_ms)) else {
        return (!faults.is_empty()).then(|| LostOutsideOfFaults { lost: loss.count() }.into());
    };
    let is_all_before = lost_everything && loss.from_ms < fault.at_ms;
    let since_fault = |at_ms: u64| at_ms.cast_signed() - fault.at_ms.cast_signed();
    Some(match loss.next_ms {
        Some(next) if is_all_before && next >= fault.at_ms && loss.to_ms <= fault.at_ms + TOLERANCE_MS => {
            LostBefore { event: format!("the fault `{}`", fault.description) }.into()
        }
        _ => {
            let lost = loss.count();
            let from_ms = since_fault(loss.from_ms);
            let to_ms = since_fault(loss.to_ms);
            LostAround { lost, of: lost + loss.others_among as u64, from_ms, to_ms, fault: fault.description.clone() }
                .into()
        }
    })
}
