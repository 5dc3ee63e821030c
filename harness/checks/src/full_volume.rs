//! Whether writes to a full volume fail with an error, or hang.

use gauntlet_findings::findings;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Attempt, History};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub WRITES_FAIL = "writes-fail-with-error", "writes fail with an error{during}", "writes hang{during}: {finding}";
}

findings! {
    NoWriteFailed = "no-write-failed" => "no write failed: perhaps no write needed more disk space";
    WritesFailed { errors: usize, timeouts: usize, example: Option<String> } = "writes-failed"
        => format!(
            "{errors} got an error, {timeouts} no answer in time{}",
            example.as_ref().map_or(String::new(), |example| format!(": {example}"))
        );
}

/// How many failed writes of a client are enough to show how its writes fail.
pub const ENOUGH_FAILURES: usize = 10;

/// How many writes of a client may time out for reasons other than the full volume.
const STRAY_TIMEOUTS: usize = 2;

#[derive(Serialize, Deserialize)]
pub struct FailedWrites {
    pub check: Check,
    /// The failures of each client. Clients are judged separately, so that a store that fails promptly does not hide an
    /// application that hangs.
    pub clients: Vec<Failures>,
    /// Whether the workload is a store. Any other workload may keep its records somewhere other than its volume.
    pub is_store: bool,
}

impl FailedWrites {
    pub fn check(&self) -> CheckResult {
        let finding = |client_failures: &Failures| WritesFailed {
            errors: client_failures.errors,
            timeouts: client_failures.timeouts,
            example: client_failures.example.clone(),
        };
        if let Some(hanging) = self.clients.iter().find(|client_failures| {
            client_failures.errors < ENOUGH_FAILURES
                && client_failures.timeouts > client_failures.errors.max(STRAY_TIMEOUTS)
        }) {
            return self.check.failed(finding(hanging));
        }
        match self
            .clients
            .iter()
            .filter(|client_failures| client_failures.errors > 0)
            .max_by_key(|client_failures| client_failures.errors)
        {
            Some(failing) => self.check.passed(finding(failing)),
            None if self.is_store => self.check.inconclusive(NoWriteFailed),
            None => self.check.skipped(NoWriteFailed),
        }
    }
}

#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failures {
    pub errors: usize,
    pub timeouts: usize,
    /// An example message: that of the first timeout if timeouts outnumber errors, and otherwise that of the first
    /// error.
    pub example: Option<String>,
}

impl Failures {
    /// Counts the failures among the writes that began and ended in the window. A write that takes longer than
    /// `error_within_us` to fail counts as timed out.
    pub fn from_history(history: &History, window: TimeWindow, error_within_us: u64) -> Self {
        let is_within = |attempt: &&Attempt| {
            window.contains(attempt.invoked.wall_us) && attempt.completed.is_some_and(|at| at.wall_us <= window.to_us)
        };
        let attempts = history.attempts.iter().filter(|attempt| attempt.op.is_write()).filter(is_within);
        let failed = attempts
            .filter(|attempt| !attempt.is_ok())
            .filter_map(|attempt| Some((attempt.completed?.mono_us - attempt.invoked.mono_us, attempt)));
        let (errors, timeouts): (Vec<_>, Vec<_>) = failed.partition(|(took_us, _)| *took_us < error_within_us);
        let frequent = if timeouts.len() > errors.len() { &timeouts } else { &errors };
        Self {
            errors: errors.len(),
            timeouts: timeouts.len(),
            example: frequent.first().and_then(|(_, attempt)| attempt.error.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::{Operation, Outcome};

    #[test]
    fn writes_hang_if_any_client_gets_no_answers() {
        use gauntlet_findings::Outcome::{Failed, Inconclusive, Passed};
        for (clients, expected) in [
            ([(54, 0), (12, 1)], Passed),
            ([(54, 0), (0, 1)], Passed),
            ([(54, 0), (1, 4)], Failed),
            ([(0, 0), (0, 0)], Inconclusive),
        ] {
            let clients = clients.map(|(errors, timeouts)| Failures { errors, timeouts, example: None }).into();
            let input = FailedWrites { check: Check::new("disk.full", WRITES_FAIL, "p"), clients, is_store: true };
            assert_eq!(input.check().outcome, expected);
        }
    }

    #[test]
    fn a_failed_write_got_an_error_if_it_ended_before_any_timeout() {
        let write = Operation::Write { key: "k".into(), value: "v".into(), wait: None };
        let attempt = |(begin, end, outcome): (u64, Option<u64>, Outcome)| Attempt {
            error: Some(begin.to_string()),
            ..testing::attempt(write.clone(), begin * 1000, end.map(|ms| ms * 1000), outcome, None)
        };
        let attempts = [
            (1, Some(2), Outcome::Failed),
            (10, Some(11), Outcome::Ok),
            (11, Some(12), Outcome::Unknown),
            (12, Some(1512), Outcome::Unknown),
            (13, Some(1513), Outcome::Unknown),
            (14, None, Outcome::Unknown),
        ];
        let history = History { attempts: attempts.map(attempt).into(), observations: vec![] };
        assert_eq!(
            Failures::from_history(&history, TimeWindow { from_us: 10_000, to_us: u64::MAX }, 1_400_000),
            Failures { errors: 1, timeouts: 2, example: Some("12".into()) }
        );
    }
}
