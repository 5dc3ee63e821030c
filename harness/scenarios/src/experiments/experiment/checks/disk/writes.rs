//! Counts the writes that failed with an error or timed out. This module does no I/O.

use gauntlet_histories::history::History;
use serde::{Deserialize, Serialize};

#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failures {
    pub errors: usize,
    pub timeouts: usize,
    /// An example message: that of the first timeout if timeouts outnumber errors, and otherwise that of the first
    /// error.
    pub example: Option<String>,
}

impl Failures {
    /// Counts the failures among the writes that began at `since_us` or later. A write that takes longer than
    /// `error_within_us` to fail counts as timed out.
    pub fn from_history(history: &History, since_us: u64, error_within_us: u64) -> Self {
        let attempts =
            history.attempts.iter().filter(|attempt| attempt.op.is_write() && attempt.invoked.wall_us >= since_us);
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
    use gauntlet_histories::history::{Attempt, Operation, Outcome, Stamp};

    #[test]
    fn a_failed_write_got_an_error_if_it_ended_before_any_timeout() {
        let at = |ms: u64| Stamp { mono_us: ms * 1000, wall_us: ms * 1000 };
        let attempt = |(begin, end, outcome): (u64, Option<u64>, Outcome)| Attempt {
            client: "c".into(),
            process: 0,
            id: begin,
            group: None,
            op: Operation::Write { key: "k".into(), value: "v".into(), wait: None },
            invoked: at(begin),
            completed: end.map(at),
            outcome,
            reply: None,
            error: Some(begin.to_string()),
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
            Failures::from_history(&history, 10_000, 1_400_000),
            Failures { errors: 1, timeouts: 2, example: Some("12".into()) }
        );
    }
}
