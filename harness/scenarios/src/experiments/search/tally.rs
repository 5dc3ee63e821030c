//! Adds up the results of a search's rounds, and computes the verdict of the whole search from them. Does no I/O.

use super::exposure;
use super::space::SearchSpace;
use super::trial_result::TrialResult;
use gauntlet_findings::Outcome;
use gauntlet_recording::search::Searched;
use gauntlet_recording::{CheckResult, Observations, Subject, Verdict, check, coverage};

/// The rounds and findings so far.
#[derive(Debug, Default)]
pub struct Tally {
    pub searched: Searched,
    /// What the rounds have observed: the healed faults, coverage, metrics, and the latest result for each check,
    /// subject and outcome. Failed and undecided results are left out, because an `Inquiry` replays those.
    seen: Observations,
    pub has_failed: bool,
}

impl Tally {
    /// Lists for each workload the faults that the search could inject, so that those never tried have a count of 0.
    pub fn add_space(&mut self, space: &SearchSpace) {
        for (workload, possible) in exposure::possible(space) {
            self.searched.exposure.entry(workload).or_default().add(&possible);
        }
    }

    /// Counts a conclusive round, and returns the number of its proven faults.
    pub fn add_round(&mut self, round: &TrialResult, space: &SearchSpace) -> usize {
        let steps = exposure::proven(round, space);
        steps.iter().for_each(|step| exposure::add(&mut self.searched.exposure, step));
        let proven: usize = steps.iter().map(Vec::len).sum();
        self.searched.rounds += 1;
        self.searched.faults += proven;
        self.searched.skipped_faults += round.size() - proven;
        let round_observations = &round.trial.observations;
        self.seen.faults.extend(round_observations.faults.iter().filter(|fault| fault.healed.is_shown()).cloned());
        self.seen.coverage = coverage::merged(self.seen.coverage.iter().chain(&round_observations.coverage));
        self.seen.metrics = check::metrics(&[], &[self.seen.metrics.as_slice(), &round_observations.metrics].concat());
        let is_undecided =
            |result: &CheckResult| result.outcome == Outcome::Inconclusive && !coverage::is_untested(&result.check);
        round_observations
            .checks
            .iter()
            .filter(|check| !check.is_failed() && !is_undecided(check))
            .for_each(|result| self.add_result(result));
        proven
    }

    /// Adds a result, replacing any earlier one with the same check, subject and outcome.
    fn add_result(&mut self, result: &CheckResult) {
        let mut result = CheckResult { moment: None, metrics: vec![], ..result.clone() };
        result.check.situation = None;
        let key = |result: &CheckResult| {
            (
                result.check.id.clone(),
                result.check.promise.clone(),
                result.check.subject.as_ref().map(Subject::role),
                result.outcome,
            )
        };
        self.seen.checks.retain(|known| key(known) != key(&result));
        self.seen.checks.push(result);
    }

    /// Records a finding: a trial that the search has decided to report, with that trial's name and verdict.
    pub fn add_finding(&mut self, name: &str, verdict: &Verdict) {
        self.searched.findings.push(name.to_owned());
        match verdict {
            Verdict::Failed => self.has_failed = true,
            Verdict::Inconclusive { .. } => self.seen.errors.push(format!("{name} is inconclusive")),
            Verdict::Passed(_) | Verdict::Skipped { .. } => {}
        }
    }

    /// The verdict of the whole search. It fails if a reported trial has failed. To pass, it needs a fault that was
    /// proven and healed, and no inconclusive finding. `error` is set if an error ended the search early.
    pub fn verdict(&self, error: Option<String>) -> (Verdict, Observations) {
        let mut observations = Observations { searched: Some(Box::new(self.searched.clone())), ..self.seen.clone() };
        if self.has_failed {
            observations.errors.clear();
        }
        observations.errors.extend(error);
        (if self.has_failed { Verdict::Failed } else { observations.judge() }, observations)
    }
}
