//! Scenarios that consist of trials, such as a search. Each trial is planned from the results of the earlier ones.
//!
//! A trial runs like any scenario, but its verdict goes to the scenario's [`Trials`] and not to the run. The scenario
//! decides which trials appear in the reports; the files of the other trials are removed.

use gauntlet_recording::search::Status;
use gauntlet_recording::{FaultRecord, Observations, Verdict};

/// Plans the trials of a scenario, one at a time. What a trial does is the scenario's [plan](crate::Scenario::plan).
pub trait Trials: Sync {
    /// Makes the next trial the current one, and returns the progress so far. `None` ends the scenario.
    fn advance(&self) -> Option<Status>;

    /// What the current trial does, in one sentence.
    fn purpose(&self) -> String;

    /// Takes the result of the current trial.
    fn learn(&self, trial: Trial) -> Vec<Decision>;

    /// Decides which of the remaining trials are reported, and returns the verdict of the whole scenario. `error` is
    /// set if the scenario ended early.
    fn conclude(&self, error: Option<String>) -> (Vec<Decision>, Verdict, Observations);
}

/// A trial that has ended.
#[derive(Debug, Clone)]
pub struct Trial {
    pub name: String,
    pub verdict: Verdict,
    pub observations: Observations,
    pub took_ms: u64,
    /// Directory of the diagnostics, relative to the run's directory.
    pub diagnostics: Option<String>,
}

/// Whether a trial is reported or discarded. Its files are kept until the scenario decides.
#[derive(Debug)]
pub enum Decision {
    /// Removes the files of the trial with this name. Only its events remain.
    Discard(String),
    /// Reports the trial as a result of the run. `schedule` is the content of the schedule file that the trial's
    /// observations refer to.
    Report { trial: Box<Trial>, schedule: Option<String> },
}

/// Whether a fault may have affected the system. A trial ignores a fault that had no proven effect and is proven to be
/// healed, so that such a fault does not force a new deployment.
pub(crate) fn may_have_left_trace(fault: &FaultRecord) -> bool {
    fault.effect.is_shown() || !fault.healed.is_shown()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Finding;
    use gauntlet_recording::Proof;
    use gauntlet_recording::verdict::FaultId;

    #[test]
    fn a_fault_without_effect_is_forgotten_only_if_it_is_gone() {
        let proof = |is_shown| if is_shown { Proof::Shown(Finding::quote("seen")) } else { Proof::unchecked() };
        for (effect, healed, expected) in [(true, true, true), (false, false, true), (false, true, false)] {
            let fault = FaultRecord::new(FaultId::new("crash", 1), "crash a", proof(true).into());
            let fault = FaultRecord { effect: proof(effect), healed: proof(healed), ..fault };
            assert_eq!(may_have_left_trace(&fault), expected, "{fault:?}");
        }
    }
}
