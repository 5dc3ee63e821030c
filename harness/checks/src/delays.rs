//! Whether requests end while calls are delayed, and whether their speed returns afterwards.

use crate::samples::Sample;
use gauntlet_findings::duration::micros;
use gauntlet_findings::finding::TimedOut;
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, findings};
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::time::Duration;

check_kinds! {
    pub REQUESTS_END = "requests-end", "every request to {subject} ends{during}",
        "requests to {subject} do not end{during}: {finding}";
    pub SPEED_RETURNS = "speed-returns", "latency and error rate return to the baseline{after}",
        "latency and errors did not return to the baseline{after}: {finding}";
}

findings! {
    NoRequests = "no-requests-to-compare" => "no request was sent before the first fault, so there is no baseline";
    Unanswered { unanswered: usize, of: usize, longest_us: u64, within_us: u64 } = "unanswered-requests"
        => match unanswered {
            0 => format!("the longest of {of} took {}", seconds(*longest_us)),
            _ => format!(
                "{unanswered} of {of} got no response within {}, so the call has no timeout or a longer one",
                seconds(*within_us)
            ),
        };
}

/// The time for queues to drain once the pods are ready.
pub const RETURNS_WITHIN: Duration = Duration::from_secs(60);

/// The samples from before the first fault, and the last samples. `after` is the time from the recovery until the last
/// samples were taken.
#[derive(Serialize, Deserialize)]
pub struct Speeds {
    pub check: Check,
    pub control: Vec<(OperationGroup, Sample)>,
    pub last: Option<Vec<(OperationGroup, Sample)>>,
    pub after: Duration,
}

impl Speeds {
    pub fn difference_from_control(&self) -> Option<String> {
        let Some(last) = &self.last else { return Some("the sample is not complete".to_owned()) };
        last.iter().find_map(|(group, now)| {
            let (_, control) =
                self.control.iter().find(|(control_group, control)| control_group == group && !now.is_like(control))?;
            Some(format!("{}: {now}; before the fault {control}", group.title()))
        })
    }

    pub fn check(&self) -> CheckResult {
        match self.difference_from_control() {
            None if self.control.iter().all(|(_, sample)| sample.times.is_empty()) => self.check.skipped(NoRequests),
            None => self.check.passed(Finding::took(self.after, Some(RETURNS_WITHIN))),
            last_seen => self.check.failed(TimedOut { after_us: micros(self.after), limit_us: None, last_seen }),
        }
    }
}

/// The requests of one group from the injection of a delay until its healing.
#[derive(Serialize, Deserialize)]
pub struct DelayedRequests {
    pub check: Check,
    pub sample: Sample,
    /// Whether any request began while the delay was in effect. If none did, the check cannot pass. This happens to
    /// reads: a client reads only after a write, so it sends no reads while all of its writes are delayed.
    pub has_met_delay: bool,
    pub within_us: u64,
}

impl DelayedRequests {
    pub fn check(&self) -> Option<CheckResult> {
        let times = &self.sample.times;
        let unanswered = times.iter().filter(|us| **us >= self.within_us).count();
        let finding = Unanswered { unanswered, of: times.len(), longest_us: *times.last()?, within_us: self.within_us };
        if unanswered > 0 {
            Some(self.check.failed(finding))
        } else {
            self.has_met_delay.then(|| self.check.passed(finding))
        }
    }
}
