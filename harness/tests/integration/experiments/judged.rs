//! The result of one scenario, and what tests expect of it.

use gauntlet_recording::{Observations, Verdict};
use gauntlet_report::text;
use gauntlet_systems::Mutant;
use live_test::Failed;
use std::fmt;
use std::path::PathBuf;

pub struct Judged {
    pub scenario: String,
    pub verdict: Verdict,
    pub observations: Observations,
    /// The directory of the run.
    pub report: PathBuf,
}

impl Judged {
    /// Fails unless `is_met` is true. The error shows `expectation` and the scenario's whole result.
    pub fn expect(&self, is_met: bool, expectation: &str) -> Result<(), Failed> {
        if is_met { Ok(()) } else { Err(format!("expected {expectation}, got {self}").into()) }
    }

    pub fn expect_pass(&self) -> Result<(), Failed> {
        self.expect(matches!(self.verdict, Verdict::Passed(_)), "a pass")
    }

    /// Expects that the scenario failed, and that the check which should detect this mutant is among the failed checks.
    pub fn expect_detection(&self, mutant: &Mutant) -> Result<(), Failed> {
        let mut failed = self.observations.checks.iter().filter(|result| result.is_failed());
        let is_detected = self.verdict == Verdict::Failed && failed.any(|result| mutant.is_noticed_by(&result.check));
        self.expect(is_detected, &format!("a failure of {}", mutant.check.as_ref().unwrap_or(&mutant.scenario)))
    }
}

/// The verdict, its reasons, and every check, one on each line.
impl fmt::Display for Judged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} {}", self.scenario, self.verdict.word())?;
        for reason in text::verdict::reasons(&self.verdict, &self.observations) {
            writeln!(f, "  {reason}")?;
        }
        writeln!(f, "checks:")?;
        for result in &self.observations.checks {
            let check = &result.check;
            writeln!(f, "  {} {}: {} ({})", text::check::word(result), check.id, check.title(), result.finding)?;
        }
        write!(f, "report: {}", self.report.display())
    }
}
