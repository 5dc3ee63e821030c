//! The outcome of one trial: its schedule, its result, and the symptoms in that result. Does no I/O.

use crate::clients::recovery::{CLIENT_RECOVERS, NEW_JOBS_SUCCEED, SERVICE_RECOVERS};
use crate::experiments::eviction::DRAIN_COMPLETES;
use crate::experiments::schedule::Step;
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_checks::status::REDUNDANCY_RETURNS;
use gauntlet_engine::trials::Trial;
use gauntlet_findings::Outcome;
use gauntlet_model::Situation;
use gauntlet_recording::coverage::is_untested;
use gauntlet_recording::verdict::{Claim, Reason};
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject, Verdict};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The checks that have a time limit. They can fail merely because the machine was briefly slow.
const TIME_LIMITS: [CheckKind; 6] =
    [STEADY_STATE, CLIENT_RECOVERS, SERVICE_RECOVERS, NEW_JOBS_SUCCEED, REDUNDANCY_RETURNS, DRAIN_COMPLETES];

/// A fault that loses writes is assumed to begin at most this long after the last lost write.
const LAST_WRITE_MS: u64 = 2000;

pub fn is_time_limit(check: &Check) -> bool {
    TIME_LIMITS.iter().any(|kind| check.is(*kind))
}

/// What the search itself records while it runs a trial.
#[derive(Debug, Clone, Default)]
pub struct TrialLog {
    /// The steps that were begun.
    pub steps: Vec<Step>,
    /// For each completed step, when each injection began, by the index of the fault. In microseconds since 1970.
    pub injections_us: Vec<BTreeMap<usize, u64>>,
    /// The workloads that lacked pods when the system did not recover.
    pub unready: Vec<String>,
}

/// A finished trial and its log. Faults that had no proven effect are removed from the trial's observations.
#[derive(Debug, Clone)]
pub struct TrialResult {
    pub trial: Trial,
    pub log: TrialLog,
}

/// How a symptom is handled, from the most to the least severe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SymptomSeverity {
    /// The symptom counts after a single occurrence, such as a proven data loss.
    Proven,
    /// A time limit was missed, or a check only seems to fail. The result is inconclusive unless the symptom recurs as
    /// a failure.
    Suspected,
    /// The symptom is reported without a replay: a failure without any fault, or a fault that was not healed.
    Final,
    /// The trial was inconclusive. It is ignored unless that recurs.
    Undecided,
    /// The user expects the failure. It is reported with its round, and not replayed.
    ExpectedFailure,
}

/// What went wrong, without the details that differ between replays.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Symptom {
    pub severity: SymptomSeverity,
    /// The name of a check, or a word for what else has gone wrong.
    what: String,
    subject: Option<Subject>,
}

impl Symptom {
    fn of_check(severity: SymptomSeverity, check: &Check) -> Self {
        Self { severity, what: check.id.name().to_owned(), subject: check.subject.as_ref().map(Subject::role) }
    }

    fn other(severity: SymptomSeverity, what: &str) -> Self {
        Self { severity, what: what.to_owned(), subject: None }
    }
}

impl fmt::Display for Symptom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.subject.as_ref().and_then(Subject::name).filter(|name| !name.is_empty()) {
            Some(name) => write!(f, "{} of {name}", self.what),
            None => f.write_str(&self.what),
        }
    }
}

impl TrialResult {
    pub fn new(mut trial: Trial, log: TrialLog) -> Self {
        let faults = &mut trial.observations.faults;
        let all = faults.len();
        faults.retain(|fault| fault.effect.is_shown());
        // Recompute the verdict only if there was no error, since an error may have invalidated the observations.
        if faults.len() < all && trial.verdict.errors().is_empty() {
            trial.verdict = trial.observations.judge();
        }
        Self { trial, log }
    }

    pub fn symptoms(&self) -> BTreeSet<Symptom> {
        let observations = &self.trial.observations;
        let mut symptoms: BTreeSet<Symptom> = match &self.trial.verdict {
            Verdict::Inconclusive { reasons } => reasons.iter().filter_map(of_reason).chain(self.doubtful()).collect(),
            Verdict::Failed | Verdict::Passed(_) => {
                self.failures().flat_map(|result| self.of_failure(result)).collect()
            }
            Verdict::Skipped { .. } => BTreeSet::new(),
        };
        if observations.faults.iter().any(|fault| !fault.healed.is_shown()) {
            symptoms.insert(Symptom::other(SymptomSeverity::Final, "healing"));
        }
        symptoms
    }

    /// The symptom to investigate. Lost writes come first: other symptoms, such as stale reads, mostly follow from them
    /// and need a longer schedule to reproduce.
    pub fn most_severe<'a>(&self, symptoms: impl Iterator<Item = &'a Symptom>) -> Option<&'a Symptom> {
        let loss = |symptom| self.failure(symptom)?.moment.as_ref()?.loss.as_ref();
        symptoms.min_by_key(|symptom| (symptom.severity, loss(symptom).is_none()))
    }

    /// The symptoms of failed checks in an inconclusive trial, such as a trial whose control (the same load without the
    /// fault) had errors. They count as suspected, so that they are reported even if a replay does not reproduce them.
    fn doubtful(&self) -> impl Iterator<Item = Symptom> {
        let failed = self.trial.observations.checks.iter().filter(|result| result.is_failed());
        failed
            .flat_map(|result| self.of_failure(result))
            .map(|symptom| Symptom { severity: SymptomSeverity::Suspected, ..symptom })
    }

    /// Whether the trial's verdict says something about the deployment.
    pub fn is_judged(&self) -> bool {
        self.trial.verdict == Verdict::Failed
            || self.symptoms().iter().all(|symptom| symptom.severity == SymptomSeverity::ExpectedFailure)
    }

    /// The failed checks, including expected failures.
    fn failures(&self) -> impl Iterator<Item = &CheckResult> {
        let observations = &self.trial.observations;
        let counts = |result: &CheckResult| result.is_failed() && !observations.is_in_doubt(result);
        observations.checks.iter().filter(move |result| counts(result) || result.outcome == Outcome::ExpectedFailure)
    }

    fn of_failure(&self, result: &CheckResult) -> Vec<Symptom> {
        let check = &result.check;
        let severity = match is_time_limit(check) {
            _ if result.outcome == Outcome::ExpectedFailure => SymptomSeverity::ExpectedFailure,
            _ if check.situation == Some(Situation::NoFault) || self.log.steps.is_empty() => SymptomSeverity::Final,
            true => SymptomSeverity::Suspected,
            false => SymptomSeverity::Proven,
        };
        let symptom = Symptom::of_check(severity, check);
        if !check.is(STEADY_STATE) || self.log.unready.is_empty() {
            return vec![symptom];
        }
        let of_workload = |name: &String| Symptom { subject: Some(Subject::workload(name)), ..symptom.clone() };
        self.log.unready.iter().map(of_workload).collect()
    }

    /// The failed result that has this symptom.
    pub fn failure(&self, symptom: &Symptom) -> Option<&CheckResult> {
        self.failures().find(|result| self.of_failure(result).contains(symptom))
    }

    /// The index of the step in which the symptom began, or of the earliest step that can have harmed the affected
    /// records. Defaults to the last step.
    pub fn suspect(&self, symptom: &Symptom) -> usize {
        let Some(moment) = self.failure(symptom).and_then(|result| result.moment.as_ref()) else {
            return self.log.steps.len().saturating_sub(1);
        };
        // The fault that loses writes begins after those writes, often just after the last one. So look for the step at
        // a slightly later time.
        let at_us = moment.loss.as_ref().map_or(moment.at_ms, |loss| loss.to_ms + LAST_WRITE_MS) * 1000;
        let is_before = |step: &BTreeMap<usize, u64>| step.values().any(|begin| *begin <= at_us);
        self.log.injections_us.iter().rposition(is_before).unwrap_or(0)
    }

    /// The number of faults in the trial's schedule.
    pub fn size(&self) -> usize {
        self.log.steps.iter().map(|step| step.faults.len()).sum()
    }
}

fn of_reason(reason: &Reason) -> Option<Symptom> {
    match reason {
        Reason::Undecided { check } => {
            (!is_untested(check)).then(|| Symptom::of_check(SymptomSeverity::Undecided, check))
        }
        Reason::Unproven { claim: Claim::Control, .. } => Some(Symptom::other(SymptomSeverity::Undecided, "control")),
        Reason::Error { .. } => Some(Symptom::other(SymptomSeverity::Undecided, "error")),
        _ => None,
    }
}
