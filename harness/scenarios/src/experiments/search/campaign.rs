//! Drives a search as a series of *trials*. A trial is either a *round* of new random steps or a replay of earlier
//! steps. Rounds run while time remains. Each new *symptom*, such as a failed check, opens an *inquiry*, which replays
//! and shrinks the steps that caused it. Does no I/O.

use super::generator::Generator;
use super::inquiry::{Inquiry, Replay};
use super::settings::Settings;
use super::space::SearchSpace;
use super::tally::Tally;
use super::trial_result::{Symptom, SymptomSeverity, TrialResult};
use crate::experiments::schedule::Step;
use gauntlet_engine::trials::Decision;
use gauntlet_findings::duration::micros;
use gauntlet_recording::search::Status;
use gauntlet_recording::shard::Shard;
use gauntlet_recording::{Observations, Seed, Verdict};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

/// The search gives up after this many rounds in a row in which no fault had a proven effect.
const MAX_ROUNDS_WITHOUT_FAULT: usize = 3;

/// What a trial does.
#[derive(Debug, Clone)]
pub enum Task {
    /// The trial draws new steps. Rounds are counted from 1.
    Round(usize),
    /// The trial is a replay for the inquiry into this symptom.
    Replay(Symptom, Replay),
}

/// Identifies the cause of a finding: for each of its faults, the kind of fault and the workloads that it hits.
type Cause = BTreeSet<(String, Vec<String>)>;

/// The state of a search. All times count from the start of the search.
#[derive(Debug, Default)]
pub struct Campaign {
    settings: Settings,
    generator: Generator,
    /// The search space of the latest round.
    space: SearchSpace,
    rounds: usize,
    /// The number of rounds since the last conclusive round with a proven fault.
    rounds_without_fault: usize,
    /// The open inquiries. The first one is in progress.
    inquiries: VecDeque<Inquiry>,
    /// The symptoms of the findings that were already reported.
    known: BTreeSet<Symptom>,
    /// The severity and the cause of each finding so far.
    causes: Vec<(SymptomSeverity, Cause)>,
    /// Suspected symptoms that did not recur. They are reported at the end, unless another schedule confirms them.
    unconfirmed: Vec<Inquiry>,
    tally: Tally,
}

impl Campaign {
    pub fn new(settings: Settings) -> Self {
        Self { settings, ..Self::default() }
    }

    /// What the next trial does; `None` if the search is over.
    pub fn task(&self, now: Duration) -> Option<Task> {
        if self.settings.shrink_for.is_none() && self.tally.has_failed {
            return None;
        }
        if let Some(inquiry) = self.inquiries.front() {
            return Some(Task::Replay(inquiry.symptom.clone(), inquiry.replay()?));
        }
        let has_time = self.rounds == 0 || now < self.settings.length;
        (has_time && self.rounds_without_fault < MAX_ROUNDS_WITHOUT_FAULT).then_some(Task::Round(self.rounds + 1))
    }

    pub fn status(&self, now: Duration) -> Status {
        let unconfirmed = self.unconfirmed.iter().filter(|inquiry| !self.known.contains(&inquiry.symptom));
        let open = self
            .inquiries
            .iter()
            .chain(unconfirmed)
            .filter(|inquiry| inquiry.symptom.severity != SymptomSeverity::Undecided);
        Status {
            left_ms: micros(self.settings.length.saturating_sub(now)) / 1000,
            faults: self.tally.searched.faults,
            findings: self.tally.searched.findings.len() + open.count(),
        }
    }

    /// Generates the random steps for the current round.
    pub fn draw(&mut self, space: SearchSpace, seed: Seed) -> Vec<Step> {
        self.tally.add_space(&space);
        self.space = space;
        self.generator.round(&self.space, seed.derive(&format!("round {}", self.rounds + 1)))
    }

    /// Takes the result of the latest [`Self::task`].
    pub fn learn(&mut self, trial_result: TrialResult, now: Duration) -> Vec<Decision> {
        let is_undecided =
            self.inquiries.front().is_some_and(|inquiry| inquiry.symptom.severity == SymptomSeverity::Undecided);
        if is_undecided && trial_result.is_judged() {
            // This trial replayed an inconclusive round and got a clear result, so count it instead of that round.
            self.count(&trial_result);
        }
        let mut decisions = Vec::from_iter(match self.inquiries.front_mut() {
            Some(inquiry) => {
                let unneeded_trial = inquiry.learn(trial_result, now, self.settings);
                self.inquire(unneeded_trial)
            }
            None => self.learn_from_round(trial_result),
        });
        while let Some(inquiry) = self.inquiries.front()
            && (inquiry.replay().is_none() || self.known.contains(&inquiry.symptom))
        {
            decisions.extend(self.inquiries.pop_front().and_then(|inquiry| self.close(inquiry)));
        }
        decisions
    }

    fn learn_from_round(&mut self, round: TrialResult) -> Option<Decision> {
        self.rounds += 1;
        self.rounds_without_fault += 1;
        if round.is_judged() {
            self.count(&round);
        } else {
            self.tally.searched.undecided_rounds += 1;
        }
        self.inquire(round)
    }

    fn count(&mut self, round: &TrialResult) {
        if self.tally.add_round(round, &self.space) > 0 {
            self.rounds_without_fault = 0;
        }
    }

    /// Opens an inquiry if the trial has a new symptom. A symptom that appears together with the symptom of an open
    /// inquiry is assumed to have the same cause.
    fn inquire(&mut self, trial_result: TrialResult) -> Option<Decision> {
        let mut symptoms = trial_result.symptoms();
        // If the replay of a failure is inconclusive, it has only failed to reproduce that failure. Do not treat this
        // as a new symptom.
        let is_of_failure =
            self.inquiries.front().is_some_and(|inquiry| inquiry.symptom.severity != SymptomSeverity::Undecided);
        symptoms.retain(|symptom| !(is_of_failure && symptom.severity == SymptomSeverity::Undecided));
        let has_open_inquiry = self.inquiries.iter().any(|inquiry| symptoms.contains(&inquiry.symptom));
        match trial_result.most_severe(symptoms.difference(&self.known)).filter(|_| !has_open_inquiry) {
            Some(symptom) => self.inquiries.push_back(Inquiry::new(symptom.clone(), trial_result)),
            None => return Some(Decision::Discard(trial_result.trial.name)),
        }
        None
    }

    /// Decides what to do with a finished inquiry. Returns `None` if the decision is postponed.
    fn close(&mut self, inquiry: Inquiry) -> Option<Decision> {
        let is_first = self.unconfirmed.iter().all(|earlier| earlier.symptom != inquiry.symptom);
        if inquiry.is_unconfirmed() && inquiry.symptom.severity == SymptomSeverity::Suspected && is_first {
            self.unconfirmed.push(inquiry);
            return None;
        }
        let is_new_finding = !inquiry.is_unconfirmed() && self.is_new_finding(&inquiry);
        Some(self.decide(inquiry, is_new_finding))
    }

    fn decide(&mut self, inquiry: Inquiry, is_new_finding: bool) -> Decision {
        if !is_new_finding {
            return Decision::Discard(inquiry.best.trial.name);
        }
        let (trial, schedule) = inquiry.report(&self.file_name());
        self.tally.add_finding(&trial.name, &trial.verdict);
        Decision::Report { trial: Box::new(trial), schedule }
    }

    /// Whether the inquiry has found something that no earlier inquiry has. If so, the finding is remembered.
    fn is_new_finding(&mut self, inquiry: &Inquiry) -> bool {
        let severity = inquiry.symptom.severity;
        if self.known.contains(&inquiry.symptom) {
            return false;
        }
        self.known.extend(inquiry.best.symptoms());
        let cause = cause(&inquiry.best.log.steps);
        let is_explained = self.causes.iter().any(|(earlier, known)| *earlier <= severity && *known == cause);
        self.causes.push((severity, cause));
        !is_explained
    }

    /// The name of the next finding's file. The shards of one search give their files different numbers.
    fn file_name(&self) -> String {
        let Shard { number, of } = self.settings.shard.unwrap_or(Shard { number: 1, of: 1 });
        format!("found-{}", self.tally.searched.findings.len() * of + number)
    }

    /// Ends the search: reports what the open inquiries have found so far, and computes the verdict. `error` is set if
    /// an error ended the search early.
    pub fn conclude(&mut self, error: Option<String>) -> (Vec<Decision>, Verdict, Observations) {
        let mut decisions = Vec::new();
        for inquiry in std::mem::take(&mut self.inquiries) {
            decisions.extend(self.close(inquiry));
        }
        for inquiry in std::mem::take(&mut self.unconfirmed) {
            let is_new_finding = self.is_new_finding(&inquiry);
            decisions.push(self.decide(inquiry, is_new_finding));
        }
        let has_given_up = self.rounds_without_fault >= MAX_ROUNDS_WITHOUT_FAULT;
        let give_up_reason =
            has_given_up.then(|| format!("{MAX_ROUNDS_WITHOUT_FAULT} rounds in a row had no fault that counts"));
        let (verdict, observations) = self.tally.verdict(error.or(give_up_reason));
        (decisions, verdict, observations)
    }
}

fn cause(steps: &[Step]) -> Cause {
    let faults = steps.iter().flat_map(|step| &step.faults).map(|timed| &timed.fault);
    faults.map(|fault| (fault.key(), fault.workloads().into_iter().map(str::to_owned).collect())).collect()
}
