//! An inquiry investigates one symptom, such as a failed check. It replays the schedule on a fresh deployment, shrinks
//! the schedule, and replays the shrunk schedule. Does no I/O.

use super::settings::Settings;
use super::shrinker::{Candidate, Shrinker};
use super::trial_result::{Symptom, SymptomSeverity, TrialResult, is_time_limit};
use super::wording;
use crate::experiments::schedule::{self, Schedule, Step};
use gauntlet_engine::trials::Trial;
use gauntlet_findings::findings;
use gauntlet_findings::words::plural;
use gauntlet_recording::search::Found;
use gauntlet_recording::{CheckResult, Redactor, Verdict};
use std::time::Duration;

findings! {
    NotRecurring { replays: usize, undecided: usize } = "not-recurring" => match (replays, undecided) {
        (0, 0) => "the search ended before a replay".to_owned(),
        (_, 0) => format!("it did not recur in {} on a fresh deployment", plural(*replays, "replay")),
        _ => format!("it did not recur in {}, and {undecided} more were inconclusive", plural(*replays, "replay")),
    };
}

/// The maximum number of replays before a failure counts as not recurring. The shrunk schedule has the same limit.
const REPLAYS: usize = 3;

/// An inconclusive replay does not count and is repeated, up to this many times.
const MAX_UNDECIDED_REPLAYS: usize = 2;

/// A schedule to run.
#[derive(Debug, Clone)]
pub struct Replay {
    pub steps: Vec<Step>,
    /// Whether the replay needs a deployment that has not had any fault.
    pub is_fresh: bool,
}

#[derive(Debug)]
enum Stage {
    /// Replays only the step in which the symptom began. This usually confirms the symptom much faster than the whole
    /// schedule would. If the symptom does not recur, this replay is not counted.
    Guess(Vec<Step>),
    /// Replays the schedule until the symptom recurs.
    Confirm,
    /// Tries smaller schedules. `shown` counts how often the candidate has reproduced the symptom. No new candidate is
    /// tried after `until`.
    Shrink {
        candidate: Candidate,
        shown: usize,
        until: Duration,
    },
    /// Measures how reliably the smallest schedule reproduces the symptom.
    Count,
    Done,
}

/// The state of the inquiry into one symptom.
#[derive(Debug)]
pub struct Inquiry {
    pub symptom: Symptom,
    /// The smallest trial that has shown the symptom.
    pub best: TrialResult,
    faults_at_first: usize,
    /// Whether any replay has shown the symptom.
    has_recurred: bool,
    /// How often the schedule of `best` was replayed. The next field counts the replays that showed the symptom.
    replays: usize,
    shown: usize,
    undecided: usize,
    shrinker: Shrinker,
    /// Whether shrinking has begun and still has untried candidates.
    has_candidates: bool,
    stage: Stage,
}

impl Inquiry {
    pub fn new(symptom: Symptom, first: TrialResult) -> Self {
        let mut shrinker = Shrinker::default();
        let stage = match symptom.severity {
            SymptomSeverity::Final | SymptomSeverity::ExpectedFailure => Stage::Done,
            SymptomSeverity::Proven | SymptomSeverity::Suspected if first.log.steps.len() > 1 => {
                let alone = shrinker.next(&first.log.steps, first.suspect(&symptom));
                alone.map_or(Stage::Confirm, |candidate| Stage::Guess(candidate.steps))
            }
            _ => Stage::Confirm,
        };
        let faults_at_first = first.size();
        Self {
            symptom,
            best: first,
            faults_at_first,
            has_recurred: false,
            replays: 0,
            shown: 0,
            undecided: 0,
            shrinker,
            has_candidates: false,
            stage,
        }
    }

    /// What has to run next; `None` once the inquiry is over.
    pub fn replay(&self) -> Option<Replay> {
        match &self.stage {
            Stage::Guess(steps) => Some(Replay { steps: steps.clone(), is_fresh: true }),
            Stage::Confirm | Stage::Count => Some(Replay { steps: self.best.log.steps.clone(), is_fresh: true }),
            Stage::Shrink { candidate, .. } => Some(Replay { steps: candidate.steps.clone(), is_fresh: false }),
            Stage::Done => None,
        }
    }

    /// Takes the result of [`Self::replay`], and returns the trial that is no longer needed: either `trial_result` or
    /// the previous best. `now` is the time since the search began.
    pub fn learn(&mut self, trial_result: TrialResult, now: Duration, settings: Settings) -> TrialResult {
        let can_show_symptom =
            trial_result.trial.verdict == Verdict::Failed || self.symptom.severity == SymptomSeverity::Undecided;
        let shows_symptom = can_show_symptom && trial_result.symptoms().contains(&self.symptom);
        self.has_recurred |= shows_symptom;
        let is_best = match &mut self.stage {
            Stage::Shrink { candidate, shown, .. } => {
                *shown += usize::from(shows_symptom);
                if shows_symptom && *shown < candidate.required_reproductions {
                    return trial_result;
                }
                if shows_symptom {
                    self.replays = *shown;
                    self.shown = *shown;
                }
                shows_symptom
            }
            Stage::Guess(_) if !shows_symptom => false,
            _ if !shows_symptom && !trial_result.is_judged() => {
                self.undecided += 1;
                false
            }
            _ => {
                self.replays += 1;
                self.shown += usize::from(shows_symptom);
                shows_symptom
            }
        };
        let unneeded_trial = if is_best { std::mem::replace(&mut self.best, trial_result) } else { trial_result };
        self.stage = self.next_stage(now, settings);
        unneeded_trial
    }

    fn next_stage(&mut self, now: Duration, settings: Settings) -> Stage {
        // A proven symptom fails the search whatever further replays show, so none are needed once the time is up.
        let is_out_of_time = self.symptom.severity == SymptomSeverity::Proven && now >= settings.length;
        let tries = self.replays + self.undecided.saturating_sub(MAX_UNDECIDED_REPLAYS);
        let may_replay = if is_out_of_time { self.replays + self.undecided == 0 } else { tries < REPLAYS };
        let after_shrinking = if tries < REPLAYS { Stage::Count } else { Stage::Done };
        let until = match self.stage {
            _ if self.symptom.severity == SymptomSeverity::Undecided => return Stage::Done,
            Stage::Guess(_) | Stage::Confirm if !self.has_recurred && may_replay => return Stage::Confirm,
            Stage::Guess(_) | Stage::Confirm => match settings.shrink_for.filter(|_| self.has_recurred) {
                Some(limit) => now + limit,
                None => return Stage::Done,
            },
            Stage::Shrink { until, .. } => until,
            Stage::Count | Stage::Done => return after_shrinking,
        };
        let candidate = self.shrinker.next(&self.best.log.steps, self.best.suspect(&self.symptom));
        self.has_candidates = candidate.is_some();
        match candidate {
            Some(candidate) if now < until => Stage::Shrink { candidate, shown: 0, until },
            _ => after_shrinking,
        }
    }

    /// Whether the symptom counts only if it recurs, and has not recurred yet.
    pub fn is_unconfirmed(&self) -> bool {
        matches!(self.symptom.severity, SymptomSeverity::Suspected | SymptomSeverity::Undecided) && !self.has_recurred
    }

    /// Returns the best trial, prepared for the report. If faults have caused the symptom, also returns the text of the
    /// schedule file `NAME.yaml`.
    pub fn report(self, name: &str) -> (Trial, Option<String>) {
        let steps = &self.best.log.steps;
        if steps.is_empty()
            || (self.symptom.severity == SymptomSeverity::Final && self.best.failure(&self.symptom).is_some())
        {
            return (self.best.trial, None);
        }
        let found = Found {
            sentence: wording::finding(steps, self.best.failure(&self.symptom)),
            file: format!("{name}.yaml"),
            symptom: self.symptom.to_string(),
            faults: self.best.size(),
            faults_at_first: self.faults_at_first,
            replays: self.replays,
            shown: self.shown,
            is_cut_short: self.has_candidates,
        };
        let comment = format!("# {}\n", found.sentence.replace('\n', " "));
        let text = comment + &schedule::print(&Schedule::new(name, steps.to_vec()), &Redactor::default());
        let is_unconfirmed = self.is_unconfirmed();
        let mut trial = self.best.trial;
        trial.observations.found = Some(Box::new(found));
        if is_unconfirmed && trial.verdict == Verdict::Failed {
            let missed_time_limit = |result: &CheckResult| result.is_failed() && is_time_limit(&result.check);
            for result in trial.observations.checks.iter_mut().filter(|result| missed_time_limit(result)) {
                *result = result
                    .clone()
                    .inconclusive_because(NotRecurring { replays: self.replays, undecided: self.undecided });
            }
            trial.verdict = trial.observations.judge();
        }
        (trial, Some(text))
    }
}
