//! A scenario that consists of trials, each planned with what the earlier ones have shown, as a search does.
//!
//! A trial runs as any scenario, but its verdict goes to the scenario's [`Trials`] and not to the run. Only the trials
//! that are reported get a place in the reports, and the files of the others are removed.

use gauntlet_core::search::Status;
use gauntlet_core::{FaultRecord, Observations, Verdict};

/// Plans the trials of a scenario, one at a time. What a trial does is the scenario's [plan](crate::Scenario::plan).
pub trait Trials: Sync {
    /// Makes the next trial the current one, and returns the progress so far. `None` ends the scenario.
    fn advance(&self) -> Option<Status>;

    /// What the current trial does, in one sentence.
    fn purpose(&self) -> String;

    /// Takes the result of the current trial.
    fn learn(&self, trial: Trial) -> Vec<Decision>;

    /// Decides on the trials that are still kept, and judges the scenario as a whole.
    /// `error` is why it has ended early, if it has.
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

/// What becomes of a trial. Until that is decided, it is kept.
#[derive(Debug)]
pub enum Decision {
    /// The trial with this name leaves no trace but its events.
    Discard(String),
    /// The trial is a result of the run. `schedule` is the text of the file that its observations name.
    Report { trial: Box<Trial>, schedule: Option<String> },
}

/// A trial is judged without the faults that had no proven effect and are proven to be gone, so that those do not cost
/// its deployment.
pub(crate) fn may_have_left_trace(fault: &FaultRecord) -> bool {
    fault.effect.is_shown() || !fault.healed.is_shown()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::verdict::FaultId;
    use gauntlet_core::{Finding, Proof};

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
