//! Checks that every accepted job completes exactly once.

use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_findings::words::{count, list, seconds};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall, Tally};
use crate::history::{Dump, History, Observation, Operation, Outcome, Reply};
use crate::item::Item;
use gauntlet_findings::Finding;

findings! {
    #[derive(Deserialize)]
    pub JobsNotDone { of: u64, states: BTreeMap<String, u64>, late: u64, limit_us: u64 } = "jobs-not-done" => {
        let ended = states.iter().map(|(state, jobs)| format!("{} ended as {state}", count(*jobs)));
        let late = (*late > 0).then(|| format!("{} took longer than {}", count(*late), seconds(*limit_us)));
        format!("of {} accepted jobs, {}", count(*of), list(&ended.chain(late).collect::<Vec<String>>()))
    };
}

/// The result of checking the submitted jobs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// Accepted jobs. A job is lost if the system has no record of it afterwards.
    pub accepted: Tally,
    /// Submissions that may have created a job, but whose job id the client never received.
    pub unknown: u64,
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&self.findings, &self.insufficient)
    }

    /// The conclusion from only the jobs that were lost or never finished.
    pub fn conclude_losses(&self) -> Conclusion {
        let losses: Vec<Anomaly> = self.findings.iter().filter(|found| is_loss(found)).cloned().collect();
        Conclusion::new(&losses, &self.insufficient)
    }

    /// Returns the conclusion from the anomalies other than losses: a job that completed twice or was executed again
    /// needlessly, an id that two submissions received, or more jobs than submissions. If all jobs were lost, no job is
    /// left to show such an anomaly, so the history is insufficient.
    pub fn conclude_duplicates(&self) -> Conclusion {
        let duplicates: Vec<Anomaly> = self.findings.iter().filter(|found| !is_loss(found)).cloned().collect();
        let mut insufficient = self.insufficient.clone();
        if insufficient.is_empty() && self.accepted.lost == self.accepted.acked {
            insufficient.push(Shortfall::NoJobLeft { accepted: self.accepted.acked });
        }
        Conclusion::new(&duplicates, &insufficient)
    }
}

fn is_loss(anomaly: &Anomaly) -> bool {
    matches!(anomaly, Anomaly::Lost { .. } | Anomaly::NotEnded { .. })
}

/// A job's final known state. A later observation replaces an earlier one, but the completion count never decreases.
#[derive(Default)]
struct FinalJobState<'a> {
    state: Option<&'a str>,
    terminal: bool,
    /// How many times the job completed.
    ends: u32,
    /// When the job first completed.
    ended_us: Option<u64>,
}

/// Checks every submitted job. The history is insufficient if fewer than `min_accepted` jobs were accepted.
pub fn check(history: &History, min_accepted: u64) -> Report {
    let mut report = Report::default();
    let accepted = report.accept(history);
    let ends = ends(history);
    for (job, acked_us) in &accepted {
        match ends.get(job) {
            Some(end) => report.judge(job, *acked_us, end),
            None => report.insufficient.push(Shortfall::NotLookedUp { job: (*job).to_owned() }),
        }
    }
    report.judge_unacknowledged(&accepted, &ends);
    if !history.is_complete(&Dump::Jobs) {
        report.insufficient.push(Shortfall::NotReadToEnd { what: Item::JobList });
    }
    report.insufficient.extend(Shortfall::too_few(Counted::Jobs, report.accepted.acked, min_accepted));
    report
}

/// Returns the error of the last refused submission, if more than half of the submissions were refused. Submissions
/// before the first accepted one are ignored, because a NetworkPolicy may not have allowed the traffic of the client's
/// new pod yet.
pub fn refusal(history: &History) -> Option<&str> {
    let first = history.attempts.iter().position(|attempt| attempt.is_ok()).unwrap_or(0);
    let ended = || history.attempts[first..].iter().filter(|attempt| attempt.completed.is_some());
    let refused = || ended().filter(|attempt| attempt.outcome.is_without_effect());
    refused().next_back().filter(|_| refused().count() * 2 > ended().count())?.error.as_deref()
}

/// Returns a finding if any accepted job ended in a state other than `done_state`, or took longer than `within` from
/// its acceptance to its end. The time limit is checked only if the system reports when each execution of a job ended.
/// Jobs that have not ended are ignored here, because [`check`] reports them.
pub fn not_done(history: &History, done_state: &str, within: Duration) -> Option<Finding> {
    let accepted = Report::default().accept(history);
    let limit_us = micros(within);
    let mut states = BTreeMap::<String, u64>::new();
    let mut late = 0;
    for (job, end) in ends(history).iter().filter(|(_, end)| end.terminal) {
        let Some(acked_us) = accepted.get(job) else { continue };
        let Some(state) = end.state else { continue };
        if !state.eq_ignore_ascii_case(done_state) {
            *states.entry(state.to_owned()).or_default() += 1;
        } else if end.ended_us.is_some_and(|ended_us| ended_us.saturating_sub(*acked_us) > limit_us) {
            late += 1;
        }
    }
    (late > 0 || !states.is_empty()).then_some(Finding::from(JobsNotDone {
        of: accepted.len() as u64,
        states,
        late,
        limit_us,
    }))
}

/// Checks the last `sample_size` accepted jobs. Returns a finding with their states if no job was accepted, or if more
/// than `may_fail_percent` of them are not in `done_state`.
/// A job whose state the client never queried may or may not be done. If the limit is exceeded only when such jobs
/// count as not done, the finding is a [`Shortfall`] instead. In the list of states, a job without a state appears as
/// `unknown`.
pub fn last_not_done(history: &History, done_state: &str, sample_size: u64, may_fail_percent: u64) -> Option<Finding> {
    let mut accepted: Vec<(&str, u64)> = Report::default().accept(history).into_iter().collect();
    accepted.sort_by_key(|(_, acked_us)| Reverse(*acked_us));
    accepted.truncate(usize::try_from(sample_size).unwrap_or(usize::MAX));
    let ends = ends(history);
    let mut states = BTreeMap::<String, u64>::new();
    let last_states = accepted.iter().map(|(job, _)| ends.get(job).and_then(|end| end.state).unwrap_or("unknown"));
    for state in last_states.filter(|state| !state.eq_ignore_ascii_case(done_state)) {
        *states.entry(state.to_owned()).or_default() += 1;
    }
    let of = accepted.len() as u64;
    let is_too_many = |jobs: u64| of == 0 || jobs * 100 > of * may_fail_percent;
    let not_looked_up: Vec<&str> = accepted.iter().map(|(job, _)| *job).filter(|job| !ends.contains_key(job)).collect();
    let not_done: u64 = states.values().sum();
    if is_too_many(not_done.saturating_sub(not_looked_up.len() as u64)) {
        return Some(Finding::from(JobsNotDone { of, states, late: 0, limit_us: 0 }));
    }
    let job = not_looked_up.first().filter(|_| is_too_many(not_done))?;
    Some(Finding::from(Shortfall::NotLookedUp { job: (*job).to_owned() }))
}

/// Returns, for each finished job, the wall-clock time at which it was accepted and its final state.
pub fn final_states(history: &History) -> Vec<(u64, &str)> {
    let accepted = Report::default().accept(history);
    let ended = ends(history).into_iter().filter(|(_, end)| end.terminal);
    ended.filter_map(|(job, end)| Some((*accepted.get(job)?, end.state?))).collect()
}

/// The final known state of each job, by job id.
fn ends(history: &History) -> BTreeMap<&str, FinalJobState<'_>> {
    let mut by_job: BTreeMap<&str, FinalJobState<'_>> = BTreeMap::new();
    for observation in &history.observations {
        if let Observation::JobState { job, state, terminal, ends, runs } = observation {
            let end = by_job.entry(job).or_default();
            end.state = state.as_deref();
            end.terminal = *terminal;
            end.ends = end.ends.max(*ends);
            end.ended_us = runs.iter().filter_map(|run| run.ended_us).min();
        }
    }
    by_job
}

impl Report {
    /// Counts submissions and returns the accepted ids with their acceptance time. An id that the system gave to two
    /// submissions is reported as a duplicate.
    fn accept<'a>(&mut self, history: &'a History) -> BTreeMap<&'a str, u64> {
        let mut accepted = BTreeMap::new();
        let mut submissions_by_job_id: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for attempt in &history.attempts {
            let Operation::JobSubmit { name } = &attempt.op else { continue };
            match (attempt.outcome, &attempt.reply) {
                (Outcome::Ok, Some(Reply::JobSubmit { job })) => {
                    accepted.entry(job.as_str()).or_insert(attempt.completed.unwrap_or_default().wall_us);
                    submissions_by_job_id.entry(job).or_default().insert(name);
                }
                (Outcome::Ok, _) => {
                    self.unknown += 1;
                    self.insufficient.push(Shortfall::WithoutId { submission: name.clone() });
                }
                (Outcome::Refused | Outcome::Failed, _) => {}
                (Outcome::Unknown, _) => self.unknown += 1,
            }
        }
        self.accepted.acked = accepted.len() as u64;
        for (job, names) in submissions_by_job_id.iter().filter(|(_, names)| names.len() > 1) {
            let what = Item::SharedJobId { id: (*job).to_owned() };
            self.findings.push(Anomaly::Duplicate { what, times: names.len() as u32 });
        }
        accepted
    }

    fn judge(&mut self, job: &str, acked_us: u64, end: &FinalJobState<'_>) {
        let what = Item::Job { id: job.to_owned() };
        match end.state {
            None => {
                self.accepted.lost += 1;
                self.findings.push(Anomaly::Lost { what, acked_us, found: None });
            }
            Some(state) if !end.terminal => {
                self.findings.push(Anomaly::NotEnded { what, state: state.to_owned() });
            }
            Some(_) => {}
        }
        if end.ends > 1 {
            self.findings.push(Anomaly::Duplicate { what: Item::JobEnd { id: job.to_owned() }, times: end.ends });
        }
    }

    /// Checks the jobs whose id no client received. Each submission with an unknown outcome can explain one such job.
    /// If there are more such jobs than such submissions, the jobs are reported as phantoms: jobs that no client
    /// submitted.
    fn judge_unacknowledged(&mut self, accepted: &BTreeMap<&str, u64>, ends: &BTreeMap<&str, FinalJobState<'_>>) {
        let unacknowledged: Vec<_> =
            ends.iter().filter(|(job, end)| !accepted.contains_key(*job) && end.state.is_some()).collect();
        if unacknowledged.len() as u64 > self.unknown {
            let ids = unacknowledged.iter().map(|(job, _)| (**job).to_owned()).collect();
            let what = Item::JobList;
            let found = Item::Jobs { ids };
            self.findings.push(Anomaly::Phantom { what, found, refused: false });
        }
        for (job, end) in unacknowledged {
            if end.ends > 1 {
                self.findings
                    .push(Anomaly::Duplicate { what: Item::JobEnd { id: (*job).to_owned() }, times: end.ends });
            }
        }
    }
}

#[cfg(test)]
#[path = "jobs_tests.rs"]
mod tests;
