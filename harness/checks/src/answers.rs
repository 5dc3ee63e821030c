//! Checks that a Service responds when there is no fault, and distinguishes an overloaded machine from a failing
//! Service.

use super::recovery::FAILED_WITHOUT_FAULT_PERCENT;
use super::slowness::failed_requests;
use gauntlet_findings::duration::micros;
use gauntlet_findings::finding::{AsExpected, Finding, RequestFailed};
use gauntlet_findings::words::milliseconds;
use gauntlet_findings::{Outcome, findings};
use gauntlet_histories::checkers::Shortfall;
use gauntlet_histories::history::{Attempt, History, OperationGroup, Reply};
use gauntlet_model::contract::objective::CLIENTS_WAIT;
use gauntlet_recording::check::{Check, CheckResult};
use gauntlet_recording::timeline::typical_failure;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

findings! {
    BusyMachine { every_us: u64, intended_us: u64 } = "busy-machine" => {
        let every = milliseconds(*every_us);
        let intended = milliseconds(*intended_us);
        format!(
            "the machine was too busy for a reliable result: the client sent a request every {every} instead of \
             every {intended}"
        )
    };
    OnlyServerErrors { endpoint: String, statuses: BTreeSet<u16> } = "only-server-errors" => {
        let statuses = Vec::from_iter(statuses.iter().map(u16::to_string)).join(" or ");
        format!("{endpoint} answers every request with {statuses}, although there is no fault")
    };
}

/// The pause between the requests of one worker. Each Service gets two workers that send ten requests a second each,
/// which is enough to detect a 1% failure rate.
pub const PAUSE_OF_REQUESTS_MS: u64 = 100;

/// The rate of both workers together.
pub const REQUESTS_PER_SECOND: u32 = 2 * 1000 / PAUSE_OF_REQUESTS_MS as u32;

/// Only the last requests decide whether a Service responds, and this is their number. During earlier requests, a
/// program without a readiness probe may still have been starting.
const JUDGED_REQUESTS: usize = 50;

/// Checks that one endpoint responds, based on the last requests that a client sent to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answers {
    pub check: Check,
    pub client: String,
    /// The name of the endpoint.
    pub endpoint: String,
    pub url: String,
    /// The request rate, if the contract sets one.
    pub requests_per_second: Option<u32>,
    /// The result to report instead of a pass if the client reaches the Service only through a NetworkPolicy that
    /// Gauntlet added.
    pub closed: Option<(Outcome, Finding)>,
}

impl Answers {
    /// The last requests that have completed. The client may still be running, and requests in flight have neither
    /// succeeded nor failed.
    fn last_requests<'h>(&self, history: Option<&'h History>) -> Vec<&'h Attempt> {
        let group = OperationGroup::Service(self.endpoint.clone());
        let attempts = history.into_iter().flat_map(|history| history.attempts.iter().rev());
        let ended = attempts.filter(|attempt| attempt.completed.is_some() && attempt.group.as_ref() == Some(&group));
        ended.take(JUDGED_REQUESTS).collect()
    }

    /// Whether enough of the last requests succeeded that the failed ones can be treated as noise.
    pub fn is_answered(&self, history: Option<&History>) -> bool {
        let requests = self.last_requests(history);
        let failed = failures(&requests);
        let all = requests.len() as u64;
        failed < all && failed * 100 <= all * FAILED_WITHOUT_FAULT_PERCENT
    }

    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let check = &self.check;
        let requests = self.last_requests(history);
        if self.is_answered(history) {
            // A server error counts as an answer, since the contract does not require the requested URL to work. But a
            // Service that returns only server errors has not been seen to work, so the check cannot pass.
            if let Some(statuses) = only_server_failures(requests.iter().map(|attempt| attempt.reply.as_ref())) {
                let finding = Finding::from(OnlyServerErrors { endpoint: self.endpoint.clone(), statuses });
                return check.inconclusive(finding.hint("name a URL that must work: --get URL"));
            }
            let (outcome, finding) = self.closed.clone().unwrap_or((Outcome::Passed, AsExpected.into()));
            return check.with_outcome(outcome, finding);
        }
        let failed = failures(&requests);
        let of = requests.len() as u64;
        if let Some(slowness) = why_late(requests.clone(), self.requests_per_second) {
            check.inconclusive(slowness)
        } else if failed < of {
            check.failed(failed_requests(&requests, FAILED_WITHOUT_FAULT_PERCENT).example(typical_failure(requests)))
        } else if let Some(message) = requests.iter().find_map(|attempt| attempt.error.clone()) {
            check.failed(RequestFailed { url: self.url.clone(), message })
        } else {
            check.inconclusive(Shortfall::NoHistory { client: self.endpoint.clone() })
        }
    }
}

/// Returns the HTTP statuses of the replies if all of them are server failures, such as 503. Requests without a
/// status are ignored.
fn only_server_failures<'h>(replies: impl Iterator<Item = Option<&'h Reply>>) -> Option<BTreeSet<u16>> {
    let statuses: BTreeSet<u16> = replies
        .flatten()
        .filter(|reply| **reply != Reply::WrongAnswer)
        .map(Reply::server_failure)
        .collect::<Option<_>>()?;
    (!statuses.is_empty()).then_some(statuses)
}

fn failures(requests: &[&Attempt]) -> u64 {
    requests.iter().filter(|attempt| !attempt.is_ok()).count() as u64
}

/// Minimum number of requests to compute a request rate.
const MIN_REQUESTS: usize = 10;

/// The machine counts as too busy if the time between a client's requests is more than this many times the intended
/// time.
const MAX_SLOWDOWN: u64 = 2;

/// A request that failed after at least this time may have failed because the machine was busy. A busy machine does not
/// explain a quicker failure, such as a refused connection.
pub const LATE_US: u64 = 1_000_000;

/// Returns the finding for an inconclusive result if a busy machine explains all failed requests: each of them waited
/// for at least [`LATE_US`] and got no wrong answer, and the client fell behind its request rate.
pub fn why_late(attempts: Vec<&Attempt>, requests_per_second: Option<u32>) -> Option<Finding> {
    let took = |attempt: &Attempt| Some(attempt.completed?.mono_us.saturating_sub(attempt.invoked.mono_us));
    let failed: Vec<&Attempt> = attempts.iter().copied().filter(|attempt| !attempt.is_ok()).collect();
    let all_waited =
        failed.iter().all(|attempt| !attempt.is_wrong_answer() && took(attempt).is_none_or(|us| us >= LATE_US));
    let begun_us: Vec<u64> = attempts.iter().map(|attempt| attempt.invoked.mono_us).collect();
    let failed_us = failed.iter().map(|attempt| attempt.invoked.mono_us);
    all_waited.then(|| slowness(&begun_us, failed_us, requests_per_second))?
}

/// Returns a `BusyMachine` finding if the client fell behind its request rate, either over all requests or in the
/// seconds after each failed request. A client that falls behind was starved of CPU, and so were the servers.
/// `begun_us` holds the start times of all requests, and `failed_us` those of the failed requests.
fn slowness(
    begun_us: &[u64],
    failed_us: impl Iterator<Item = u64>,
    requests_per_second: Option<u32>,
) -> Option<Finding> {
    // The client is never expected to exceed its default rate, even if the contract sets a higher one: it cannot keep
    // up such a rate while requests hang.
    let rate = requests_per_second.filter(|rate| (1..REQUESTS_PER_SECOND).contains(rate));
    let intended_us = 1_000_000 / u64::from(rate.unwrap_or(REQUESTS_PER_SECOND));
    let last_us = *begun_us.iter().max()?;
    let interval_us = |from_us: u64, to_us: u64| {
        let requests = begun_us.iter().filter(|at_us| (from_us..to_us).contains(at_us)).count();
        (to_us - from_us) / requests.max(1) as u64
    };
    let overall_us = interval_us(*begun_us.iter().min()?, last_us);
    let in_flight_us = failed_us.map(|at_us| interval_us(at_us, last_us.min(at_us + micros(CLIENTS_WAIT.0)))).min()?;
    let every_us = overall_us.max(in_flight_us);
    let is_slow = begun_us.len() >= MIN_REQUESTS && every_us > intended_us * MAX_SLOWDOWN;
    is_slow.then(|| BusyMachine { every_us, intended_us }.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_only_reports_failures_has_not_served() {
        for (answers, expected) in [
            (vec![Some(500)], Some(vec![500])),
            (vec![Some(503), Some(502), Some(503)], Some(vec![502, 503])),
            (vec![Some(504), None], Some(vec![504])),
            (vec![Some(500), Some(200)], None),
            (vec![Some(404)], None),
            (vec![Some(501)], None),
            (vec![Some(505)], None),
            (vec![None], None),
        ] {
            let replies = Vec::from_iter(answers.iter().map(|answer| answer.map(|status| Reply::HttpProbe { status })));
            let found = only_server_failures(replies.iter().map(Option::as_ref));
            assert_eq!(found, expected.map(BTreeSet::from_iter), "{answers:?}");
        }
    }

    #[test]
    fn a_lagging_client_does_not_excuse_wrong_answers() {
        use gauntlet_histories::checkers::testing;
        use gauntlet_histories::history::{self, Operation};
        for (reply, expected) in [(None, Outcome::Inconclusive), (Some(Reply::WrongAnswer), Outcome::Failed)] {
            let request = |index: u64| {
                let probe = Operation::HttpProbe { target: "http://web/".to_owned() };
                let begin_us = index * 300_000;
                let mut attempt =
                    testing::attempt(probe, begin_us, Some(begin_us + LATE_US), history::Outcome::Ok, None);
                attempt.group = Some(OperationGroup::Service("web".to_owned()));
                if index.is_multiple_of(2) {
                    attempt.outcome = history::Outcome::Failed;
                    attempt.reply.clone_from(&reply);
                }
                attempt
            };
            let history = History { attempts: (0..50).map(request).collect(), observations: vec![] };
            let answers = Answers {
                check: Check::new("s", "c", "p"),
                client: "c".to_owned(),
                endpoint: "web".to_owned(),
                url: "http://web/".to_owned(),
                requests_per_second: None,
                closed: None,
            };
            let result = answers.check(Some(&history));
            assert_eq!(result.outcome, expected);
            assert_eq!(super::super::slowness::may_explain(&result), reply.is_none());
        }
    }

    #[test]
    fn lagging_client_indicates_a_busy_machine() {
        for (rate, every_ms, requests, is_slow) in [
            (None, 50, 50, false),
            (None, 90, 50, false),
            (None, 300, 50, true),
            (None, 300, 5, false),
            (Some(5), 300, 50, false),
            (Some(5), 600, 50, true),
            (Some(100), 50, 50, false),
        ] {
            let times: Vec<u64> = (0..requests).map(|request| request * every_ms * 1000).collect();
            let found = slowness(&times, [0].into_iter(), rate);
            assert_eq!(found.is_some(), is_slow, "{every_ms} ms, {requests} requests");
        }
    }

    #[test]
    fn a_stall_of_the_client_explains_only_the_requests_that_were_in_flight() {
        let is_sent = |ms: &u64| !(10_000..16_000).contains(ms) || ms.is_multiple_of(500);
        let times: Vec<u64> = (0..40_000).step_by(50).filter(is_sent).map(|ms| ms * 1000).collect();
        for (failed_ms, is_explained) in [([9_900, 12_000], true), ([12_000, 30_000], false), ([39_950; 2], false)] {
            let found = slowness(&times, failed_ms.into_iter().map(|ms| ms * 1000), None);
            assert_eq!(found.is_some(), is_explained, "{failed_ms:?}");
        }
    }
}
