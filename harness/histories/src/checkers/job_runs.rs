//! Detects jobs that run more often than necessary, even if they complete only once: a second run repeats side effects.
//!
//! A run that a fault interrupted has to be repeated. Without a fault, a job may run again only after the previous run
//! has given it back to the queue. A job must never run again after its completion was confirmed.

use super::{Anomaly, TimeWindow};
use crate::history::{History, JobRun, Observation};
use crate::item::Item;
use gauntlet_findings::Outcome;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How long after its recorded end time a run may still be storing its completion, if the store is recovering from a
/// fault. A worker reads the clock before it stores the completion, so other workers learn of the completion later.
const COMPLETION_STORED_WITHIN_US: u64 = 2_000_000;

/// One anomaly per job that was rerun unnecessarily. Empty for systems that do not report runs.
///
/// `faults` are the wall-clock windows in which faults may have interrupted runs. `None` means that the windows are
/// unknown. Then any run may have been interrupted, so only reruns after a confirmed completion are reported.
pub fn check(history: &History, faults: Option<&[TimeWindow]>) -> Vec<Anomaly> {
    let mut by_job: BTreeMap<&str, &[JobRun]> = BTreeMap::new();
    for observation in &history.observations {
        if let Observation::JobState { job, runs, .. } = observation {
            by_job.insert(job, runs);
        }
    }
    by_job.into_iter().filter_map(|(job, runs)| first_unnecessary_rerun(job, runs, faults)).collect()
}

/// A job's first unnecessary rerun.
fn first_unnecessary_rerun(job: &str, runs: &[JobRun], faults: Option<&[TimeWindow]>) -> Option<Anomaly> {
    let mut runs = runs.to_vec();
    runs.sort_unstable();
    let as_unnecessary_rerun = |(index, run_to_check): (usize, &JobRun)| {
        let at_us = run_to_check.began_us;
        let rerun = |after_end| Anomaly::RepeatedRun { what: Item::Job { id: job.to_owned() }, at_us, after_end };
        let earlier_runs = &runs[..index];
        if earlier_runs.iter().any(|run| was_completion_known(run, run_to_check, faults.unwrap_or_default())) {
            return Some(rerun(true));
        }
        let still_holds_job = |run: &JobRun| run.given_back_us.is_none_or(|given_back_us| given_back_us > at_us);
        // A fault between the start of the earlier run and the start of this run may have ended the earlier run.
        let was_interrupted = |run: &JobRun| {
            faults.is_none_or(|faults| faults.iter().any(|fault| fault.from_us <= at_us && run.began_us <= fault.to_us))
        };
        earlier_runs.iter().any(|run| still_holds_job(run) && !was_interrupted(run)).then(|| rerun(false))
    };
    runs.iter().enumerate().find_map(as_unnecessary_rerun)
}

/// Whether the worker of `later_run` must have known that `earlier_run` had completed the job. If a fault delays a run,
/// the job is redelivered, and the later run may begin while the earlier run is still storing its completion. That
/// overlap is allowed, unless the later run completes the job too.
fn was_completion_known(earlier_run: &JobRun, later_run: &JobRun, faults: &[TimeWindow]) -> bool {
    let Some(ended_us) = earlier_run.ended_us else { return false };
    let overlaps_fault = faults.iter().any(|fault| fault.from_us <= ended_us && earlier_run.began_us <= fault.to_us);
    let delay_us = if overlaps_fault && later_run.ended_us.is_none() { COMPLETION_STORED_WITHIN_US } else { 0 };
    ended_us.saturating_add(delay_us) < later_run.began_us
}

/// Counts the jobs that a fault interrupted, by what happened to them afterwards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterruptedJobs {
    /// Jobs that ran again and finished.
    pub repeated: u64,
    /// Jobs that did not run again, and whose final state reports a failure.
    pub failed: u64,
    /// Jobs that did not run again, but whose final state reports success: the rest of their work was skipped.
    pub skipped: u64,
    /// Jobs without a final state.
    pub unfinished: u64,
}

impl InterruptedJobs {
    /// Counts the interrupted jobs of a history, where `done_state` is the state of a successful job. Returns whether
    /// the system reports runs.
    pub fn add_history(&mut self, history: &History, faults: &[TimeWindow], done_state: &str) -> bool {
        // For each job: its last state, whether that state is final, and its runs.
        let mut by_job: BTreeMap<&str, (&str, bool, &[JobRun])> = BTreeMap::new();
        for observation in &history.observations {
            if let Observation::JobState { job, state: Some(state), terminal, runs, .. } = observation {
                by_job.insert(job.as_str(), (state.as_str(), *terminal, runs.as_slice()));
            }
        }
        for &(state, is_terminal, runs) in by_job.values() {
            let Some(ran_again) = ran_again_after_interruption(runs, faults) else { continue };
            match (is_terminal, ran_again) {
                (false, _) => self.unfinished += 1,
                (true, true) => self.repeated += 1,
                (true, false) if state.eq_ignore_ascii_case(done_state) => self.skipped += 1,
                (true, false) => self.failed += 1,
            }
        }
        by_job.values().any(|(_, _, runs)| !runs.is_empty())
    }

    /// Passes if some interrupted job ran again, and no job was skipped or is unfinished. The other jobs may have
    /// failed: a job can time out while the workers are down, or when a second kill hits its new worker, and the
    /// history shows neither. If all interrupted jobs failed, the outcome is a failure. Unfinished jobs only make this
    /// outcome inconclusive, since [`jobs`](super::jobs) reports them as anomalies.
    pub fn outcome(&self) -> Outcome {
        if self.skipped > 0 {
            Outcome::Failed
        } else if self.unfinished > 0 {
            Outcome::Inconclusive
        } else if self.repeated > 0 {
            Outcome::Passed
        } else if self.failed > 0 {
            Outcome::Failed
        } else {
            Outcome::Inconclusive
        }
    }
}

/// Whether a job ran again after a fault interrupted it; `None` if no fault interrupted it. A run counts as interrupted
/// if it neither completed the job nor gave it back, and a fault was active between its start and the start of the next
/// run, if there is one.
fn ran_again_after_interruption(runs: &[JobRun], faults: &[TimeWindow]) -> Option<bool> {
    let mut runs = runs.to_vec();
    runs.sort_unstable();
    let ran_again_if_interrupted = |(index, run): (usize, &JobRun)| {
        let next = runs.get(index + 1);
        let was_left_unfinished =
            run.given_back_us.is_none() && runs[..=index].iter().all(|earlier| earlier.ended_us.is_none());
        let may_have_interrupted =
            |fault: &TimeWindow| run.began_us <= fault.to_us && next.is_none_or(|next| fault.from_us <= next.began_us);
        (was_left_unfinished && faults.iter().any(may_have_interrupted)).then_some(next.is_some())
    };
    runs.iter().enumerate().find_map(ran_again_if_interrupted)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::testing::history;
    use crate::history::Dump;

    fn interrupted(began_us: u64) -> JobRun {
        JobRun { began_us, ..JobRun::default() }
    }

    fn ended(began_us: u64, ended_us: u64) -> JobRun {
        JobRun { ended_us: Some(ended_us), ..interrupted(began_us) }
    }

    fn given_back(began_us: u64, given_back_us: u64) -> JobRun {
        JobRun { given_back_us: Some(given_back_us), ..interrupted(began_us) }
    }

    /// Checks a job that completed once, with a fault from 100 to 200.
    fn judge(runs: &[JobRun], knows_faults: bool) -> Option<(u64, bool)> {
        let runs = runs.to_vec();
        let state = Some("SUCCEEDED".into());
        let seen = Observation::JobState { job: "1".into(), state, terminal: true, ends: 1, runs };
        let faults = [TimeWindow { from_us: 100, to_us: 200 }];
        let found = check(&history(vec![], vec![seen], Dump::Jobs), knows_faults.then_some(faults.as_slice()));
        let rerun = |found: &Anomaly| match found {
            Anomaly::RepeatedRun { at_us, after_end, .. } => (*at_us, *after_end),
            other => panic!("{other:?}"),
        };
        found.first().map(rerun)
    }

    #[test]
    fn rerun_is_allowed_only_after_interruption_or_release() {
        for (runs, expected) in [
            (vec![], None),
            (vec![ended(10, 20)], None),
            // Two concurrent runs, of which one reports completion.
            (vec![ended(10, 20), interrupted(11)], Some((11, false))),
            (vec![interrupted(10), ended(10, 20)], Some((10, false))),
            // Interrupted by the fault, and repeated during it, or later.
            (vec![interrupted(90), ended(150, 160)], None),
            (vec![interrupted(90), ended(300, 310)], None),
            (vec![interrupted(90), ended(300, 310), interrupted(301)], Some((301, false))),
            // No fault interrupted the first run.
            (vec![interrupted(10), ended(50, 60)], Some((50, false))),
            (vec![interrupted(210), ended(250, 260)], Some((250, false))),
            (vec![given_back(10, 20), ended(21, 30)], None),
            (vec![given_back(10, 20), ended(15, 30)], Some((15, false))),
            // Delayed by the fault, so another worker took the job, but it still completed.
            (vec![ended(90, 400), interrupted(300)], None),
            // As above, but the other worker began while the completion was still being stored.
            (vec![ended(90, 400), interrupted(350_000)], None),
            // A run after completion is not tolerated, even during a fault.
            (vec![ended(90, 400), interrupted(3_000_000)], Some((3_000_000, true))),
            (vec![ended(90, 400), ended(500, 600)], Some((500, true))),
            (vec![ended(210, 220), interrupted(221)], Some((221, true))),
            (vec![ended(90, 95), interrupted(300)], Some((300, true))),
        ] {
            assert_eq!(judge(&runs, true), expected, "{runs:?}");
        }
    }

    #[test]
    fn only_a_repeated_interrupted_run_proves_that_runs_are_repeated() {
        let faults = [TimeWindow { from_us: 100, to_us: 200 }];
        for (state, runs, outcome) in [
            ("SUCCEEDED", vec![interrupted(90), ended(300, 310)], Outcome::Passed),
            ("SUCCEEDED", vec![interrupted(90)], Outcome::Failed),
            ("FAILED", vec![interrupted(90)], Outcome::Failed),
            ("RUNNING", vec![interrupted(90)], Outcome::Inconclusive),
            // The fault interrupted none of these.
            ("SUCCEEDED", vec![], Outcome::Inconclusive),
            ("SUCCEEDED", vec![ended(90, 110)], Outcome::Inconclusive),
            ("SUCCEEDED", vec![ended(90, 160), interrupted(150)], Outcome::Inconclusive),
            ("SUCCEEDED", vec![given_back(90, 110), ended(300, 310)], Outcome::Inconclusive),
            ("SUCCEEDED", vec![interrupted(10), ended(50, 60)], Outcome::Inconclusive),
            ("SUCCEEDED", vec![interrupted(210), ended(250, 260)], Outcome::Inconclusive),
        ] {
            let terminal = state != "RUNNING";
            let state = Some(state.to_owned());
            let seen = Observation::JobState { job: "1".into(), state, terminal, ends: 1, runs: runs.clone() };
            let mut jobs = InterruptedJobs::default();
            let has_runs = jobs.add_history(&history(vec![], vec![seen], Dump::Jobs), &faults, "succeeded");
            assert_eq!((jobs.outcome(), has_runs), (outcome, !runs.is_empty()), "{runs:?}");
        }
        assert_eq!(InterruptedJobs { repeated: 1, failed: 1, ..InterruptedJobs::default() }.outcome(), Outcome::Passed);
    }

    #[test]
    fn without_fault_windows_only_runs_after_completion_count() {
        assert_eq!(judge(&[ended(10, 20), interrupted(11)], false), None);
        assert_eq!(judge(&[ended(10, 20), interrupted(30)], false), Some((30, true)));
    }
}
