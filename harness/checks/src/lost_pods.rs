//! Whether a Service still sends requests to the pods of a lost node, once the cluster has detected the loss.

use crate::answers::why_late;
use crate::slowness::failed_requests;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Attempt, History, OperationGroup};
use gauntlet_recording::timeline::typical_failure;
use gauntlet_recording::{Check, CheckResult};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The percentage of requests that may fail as noise. It is low enough to detect a Service that still routes to one
/// lost pod out of six.
const FAILED_PERCENT: u64 = 15;

/// A percentage is meaningful only if one worker of the client has sent at least this many requests.
const MIN_REQUESTS: u64 = 25;

/// The requests to the Service that is the subject of the check, after the cluster has detected the loss.
#[derive(Serialize, Deserialize)]
pub struct LostPodsAvoided {
    pub check: Check,
    pub client: String,
    pub window: TimeWindow,
    /// Requests per second, unless it is the usual rate.
    pub rate: Option<u32>,
}

impl LostPodsAvoided {
    pub fn check(&self, history: Option<&History>) -> Option<CheckResult> {
        let group = Some(OperationGroup::Service(self.check.subject_name().to_owned()));
        let is_selected = |attempt: &&Attempt| attempt.group == group && self.window.contains(attempt.invoked.wall_us);
        let of_all_workers: Vec<&Attempt> = history?.attempts.iter().filter(is_selected).collect();
        let attempts = of_worst_worker(of_all_workers.iter().copied());
        let of = attempts.len() as u64;
        let failed = attempts.iter().filter(|attempt| !attempt.is_ok()).count() as u64;
        let is_too_much = is_too_much(failed, of)?;
        let finding = failed_requests(&attempts, FAILED_PERCENT);
        let median_failure = attempts.iter().filter(|attempt| !attempt.is_ok()).nth(failed as usize / 2);
        let median_failure_us = median_failure.map_or(0, |attempt| attempt.invoked.wall_us);
        let example = typical_failure(attempts.iter().copied());
        Some(match why_late(of_all_workers, self.rate).filter(|_| is_too_much) {
            Some(slowness) => self.check.inconclusive(slowness),
            None if is_too_much => self.check.failed(finding.example(example)).at(median_failure_us / 1000),
            None => self.check.passed(finding),
        })
    }
}

/// The requests of the client's worker that had the most failures. Workers are not added up: a worker that reuses its
/// connections stays with a pod that answers, and would halve the failure rate that new connections see.
fn of_worst_worker<'a>(attempts: impl Iterator<Item = &'a Attempt>) -> Vec<&'a Attempt> {
    let mut workers: BTreeMap<u32, Vec<&Attempt>> = BTreeMap::new();
    for attempt in attempts {
        workers.entry(attempt.process).or_default().push(attempt);
    }
    let failures = |attempts: &Vec<&Attempt>| attempts.iter().filter(|attempt| !attempt.is_ok()).count();
    workers.into_values().max_by_key(failures).unwrap_or_default()
}

/// Whether more requests failed than noise explains; `None` if there were too few.
fn is_too_much(failed: u64, of: u64) -> Option<bool> {
    (of >= MIN_REQUESTS).then_some(failed * 100 > of * FAILED_PERCENT)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::{Operation, Outcome, Reply};
    use gauntlet_recording::Subject;

    #[test]
    fn one_lost_pod_of_six_still_in_use_exceeds_the_limit() {
        for (failed, of, expected) in [
            (0, 300, Some(false)),
            (45, 300, Some(false)),
            (50, 300, Some(true)),
            (150, 300, Some(true)),
            (12, 24, None),
            (0, 0, None),
        ] {
            assert_eq!(is_too_much(failed, of), expected, "{failed} of {of}");
        }
    }

    #[test]
    fn timeouts_are_blamed_on_the_machine_only_if_all_workers_together_fell_behind() {
        for (every_us, reply, expected) in [
            (51_000, None, gauntlet_findings::Outcome::Failed),
            (300_000, None, gauntlet_findings::Outcome::Inconclusive),
            (300_000, Some(Reply::WrongAnswer), gauntlet_findings::Outcome::Failed),
        ] {
            let request = |index: u64| {
                let begin_us = index * every_us;
                let outcome = if index.is_multiple_of(6) { Outcome::Unknown } else { Outcome::Ok };
                let probe = Operation::HttpProbe { target: "http://web/".to_owned() };
                Attempt {
                    process: u32::from(index.is_multiple_of(2)),
                    group: Some(OperationGroup::Service("web".to_owned())),
                    ..testing::attempt(
                        probe,
                        begin_us,
                        Some(begin_us + 3_000_000),
                        outcome,
                        reply.clone().filter(|_| outcome != Outcome::Ok),
                    )
                }
            };
            let history = History { attempts: (0..300).map(request).collect(), observations: vec![] };
            let avoided = LostPodsAvoided {
                check: Check::new("node.loss", "few-requests-fail", "serves").about(Subject::client("web")),
                client: "services".to_owned(),
                window: TimeWindow { from_us: 0, to_us: u64::MAX },
                rate: None,
            };
            let result = avoided.check(Some(&history)).unwrap();
            assert_eq!(result.outcome, expected, "{every_us}");
            assert_eq!(crate::slowness::may_explain(&result), reply.is_none());
        }
    }
}
