//! Whether jobs were accepted, and reached the promised state in time.

use gauntlet_findings::Finding;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_histories::checkers::jobs::{JobsNotDone, not_done, refusal};
use gauntlet_histories::history::History;
use gauntlet_model::contract::objective::Pipeline;
use gauntlet_recording::{Check, CheckResult, Subject};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Serialize, Deserialize)]
pub struct JobsDone {
    pub check: Check,
    pub client: String,
    /// Where jobs are submitted.
    pub url: String,
    pub done_state: String,
    pub done_within: Duration,
    pub tolerated_percent: u64,
}

impl JobsDone {
    pub fn new(check: Check, pipeline: &Pipeline, tolerated_percent: u64) -> Self {
        Self {
            check: check.about(Subject::client(&pipeline.name.value)),
            client: pipeline.name.value.clone(),
            url: pipeline.submit.target().1.to_owned(),
            done_state: pipeline.done_state.clone(),
            done_within: pipeline.done_within.0,
            tolerated_percent,
        }
    }

    pub fn check(&self, history: Option<&History>) -> Option<CheckResult> {
        let refused =
            refusal(history?).map(|answer| RequestFailed { url: self.url.clone(), message: answer.to_owned() });
        let found = refused.map(Finding::from).or_else(|| not_done(history?, &self.done_state, self.done_within))?;
        (!is_tolerated(&found, self.tolerated_percent)).then(|| self.check.failed(found))
    }
}

/// Whether at most `percent` of the jobs were late or ended in a wrong state. No other finding is tolerated.
fn is_tolerated(finding: &Finding, percent: u64) -> bool {
    finding
        .read::<JobsNotDone>()
        .is_some_and(|not_done| (not_done.late + not_done.states.values().sum::<u64>()) * 100 <= not_done.of * percent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_and_failed_jobs_share_one_tolerance() {
        for (late, failed, percent, expected) in [(1, 0, 0, false), (3, 2, 5, true), (3, 3, 5, false)] {
            let finding =
                Finding::from(JobsNotDone { of: 100, states: [("failed".into(), failed)].into(), late, limit_us: 1 });
            assert_eq!(is_tolerated(&finding, percent), expected, "{late} {failed} {percent}");
        }
    }
}
