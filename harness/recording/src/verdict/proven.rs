//! Decides which failed checks count as proven failures. If a fault lacks one of its proofs, for example because it was
//! not shown to be healed, later failures are in doubt, but earlier ones still count.
//!
//! Client histories are checked only at the end of a scenario. To tell earlier from later, this module therefore uses
//! the time at which a failure happened, if that is known, instead of the time at which its result was recorded.

use super::{FaultRecord, Observations};
use crate::check::CheckResult;
use gauntlet_model::Situation;

impl Observations {
    pub(super) fn is_proven_failure(&self, result: &CheckResult) -> bool {
        let has_cause = self.faults.first().is_some_and(|first| first.effect.is_shown() && first.control.is_clean());
        result.is_failed() && (has_cause || self.without_fault || is_without_fault(result)) && !self.is_in_doubt(result)
    }

    /// Whether this result may have failed because of a fault that lacks a proof.
    pub fn is_in_doubt(&self, result: &CheckResult) -> bool {
        !is_without_fault(result) && self.faults.iter().any(|fault| casts_doubt(fault, result))
    }
}

fn is_without_fault(result: &CheckResult) -> bool {
    result.check.situation == Some(Situation::NoFault)
}

fn casts_doubt(fault: &FaultRecord, result: &CheckResult) -> bool {
    let moment = result.moment.as_ref();
    let happened_ms = moment.map(|moment| moment.at_ms).or(result.recorded_ms);
    // For a lost write, `moment` is the time of the write, but the loss is detected only by the final read. A fault
    // that is still active may hide data from that read. A loss is therefore dated by the time at which its result was
    // recorded.
    let detected_ms = if moment.is_some_and(|moment| moment.loss.is_some()) { result.recorded_ms } else { happened_ms };
    let is_at_or_before = |at_ms: Option<u64>, limit_ms: u64| at_ms.is_some_and(|at_ms| at_ms <= limit_ms);
    let has_effect = fault.effect.is_shown() || is_at_or_before(happened_ms, fault.at_ms);
    // If the control was not clean, the clients had errors even without the fault, so any failure in their history is
    // in doubt. Only a result that was already recorded before the fault still counts.
    let has_control = fault.control.is_clean() || is_at_or_before(result.recorded_ms, fault.at_ms);
    let is_healed = fault.healed.is_shown() || is_at_or_before(detected_ms, fault.healing_ms.unwrap_or(u64::MAX));
    !(has_effect && has_control && is_healed)
}
