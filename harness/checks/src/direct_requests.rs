//! Judges the requests that were sent directly to a pod around the time when it began to terminate.

use crate::answers::why_late;
use gauntlet_findings::{Finding, findings};
use gauntlet_histories::history::{Attempt, History, OperationGroup, Outcome};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub SERVES_WHILE_TERMINATING = "serves-while-terminating",
        "a terminating pod of {subject} answers every request that Services may still send it";
}

findings! {
    AnsweredWhileTerminating { pod: String, requests: usize } = "answered-while-terminating"
        => format!("{pod} answered the {requests} requests that were in flight or arrived in the first second of its \
                    termination");
    pub FailedWhileTerminating { pod: String, was_refused: bool, error: String } = "failed-while-terminating"
        => format!("requests to {pod} failed: it {} ({error})", failure(*was_refused))
        => format!("requests to {{subject}} fail whenever a pod is replaced: the pod {}", failure(*was_refused));
    NoDirectAnswers { pod: String } = "no-direct-answers"
        => format!("{pod} did not answer requests to its own address up to its termination");
}

/// How long Services may send new connections to a terminating pod, even on a small and idle cluster:
/// kube-proxy updates its rules at most once a second.
const ROUTED_FOR_US: u64 = 1_000_000;

/// How much sooner than Gauntlet a node may learn of the termination.
const SEEN_LATE_US: u64 = 1_000_000;

fn failure(was_refused: bool) -> &'static str {
    match was_refused {
        true => "refused connections in the first second of its termination, while Services still send them",
        false => "did not finish a request that it had, or got in the first second of its termination",
    }
}

/// The rate of direct requests: what one of two replicas would get through its Service.
pub const REQUESTS_PER_SECOND: u32 = 10;

/// The requests that were sent directly to one pod, at `endpoint`. The pod began to terminate at `begun_us`.
#[derive(Serialize, Deserialize)]
pub struct DirectRequests {
    pub check: Check,
    pub client: String,
    pub endpoint: String,
    pub pod: String,
    pub begun_us: u64,
}

impl DirectRequests {
    pub fn check(&self, history: Option<&History>) -> CheckResult {
        let group = Some(OperationGroup::Service(self.endpoint.clone()));
        let all = history.into_iter().flat_map(|history| &history.attempts);
        let attempts: Vec<&Attempt> = all.filter(|attempt| attempt.group == group).collect();
        let result = judge(&self.check, &self.pod, &attempts, self.begun_us);
        match why_late(attempts, Some(REQUESTS_PER_SECOND)).filter(|_| result.is_failed()) {
            Some(slowness) => result.inconclusive_because(slowness),
            None => result,
        }
    }
}

/// Checks that the pod kept serving after its termination began. A failed request counts only if the pod was serving
/// earlier, that is, if the last request that ended well before `begun_us` succeeded.
fn judge(check: &Check, pod: &str, attempts: &[&Attempt], begun_us: u64) -> CheckResult {
    let ended_before = |attempt: &Attempt, us: u64| attempt.completed.is_some_and(|at| at.wall_us < us);
    let routed = attempts.iter().copied().filter(|attempt| attempt.invoked.wall_us < begun_us + ROUTED_FOR_US);
    let (control, late): (Vec<&Attempt>, Vec<&Attempt>) =
        routed.partition(|attempt| ended_before(attempt, begun_us.saturating_sub(SEEN_LATE_US)));
    let pod = pod.to_owned();
    let requests = late.iter().filter(|attempt| !ended_before(attempt, begun_us)).count();
    let is_controlled = control.last().is_some_and(|attempt| attempt.is_ok());
    match late.iter().find(|attempt| !attempt.is_ok()) {
        Some(failed) if is_controlled => {
            let was_refused = failed.outcome == Outcome::Refused;
            let error = failed.error.clone().unwrap_or_default();
            let finding = Finding::from(FailedWhileTerminating { pod, was_refused, error });
            check.failed(finding).at(failed.invoked.wall_us.max(begun_us) / 1000)
        }
        None if requests > 0 => check.passed(AnsweredWhileTerminating { pod, requests }),
        _ => check.skipped(NoDirectAnswers { pod }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome::{Failed, Passed, Skipped};
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::Operation;

    fn attempt((from_ms, to_ms, outcome): (u64, u64, Outcome)) -> Attempt {
        testing::attempt(
            Operation::Connect { target: String::new() },
            from_ms * 1000,
            Some(to_ms * 1000),
            outcome,
            None,
        )
    }

    #[test]
    fn a_pod_must_answer_what_it_has_and_what_it_gets_in_the_first_second() {
        let ok = |ms| (ms, ms, Outcome::Ok);
        let refused = |ms| (ms, ms, Outcome::Refused);
        for (why, requests, expected) in [
            ("it pauses", vec![ok(1000), ok(5900), refused(6100)], Passed),
            ("it exits at once", vec![ok(1000), refused(5100)], Failed),
            ("its node was quicker than the watch", vec![ok(1000), refused(4900)], Failed),
            ("it interrupts a slow request", vec![ok(1000), (5500, 7000, Outcome::Unknown)], Failed),
            ("it never answered", vec![refused(1000), refused(5100)], Skipped),
            ("the client had stopped", vec![ok(1000)], Skipped),
        ] {
            let attempts: Vec<Attempt> = requests.into_iter().map(attempt).collect();
            let result = judge(&Check::new("s", "c", "p"), "web", &attempts.iter().collect::<Vec<_>>(), 5_000_000);
            assert_eq!(result.outcome, expected, "{why}");
        }
    }
}
