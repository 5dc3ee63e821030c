//! Counts the writes that have failed, with an error or without an answer. Pure.

use serde::{Deserialize, Serialize};
use gauntlet_histories::history::History;

/// A write that fails later than this has met a timeout: those of the clients are longer. In microseconds.
const ERROR_WITHIN_US: u64 = 1_400_000;

#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failures {
    pub errors: usize,
    pub timeouts: usize,
    /// The first message of the more frequent kind.
    pub example: Option<String>,
}

impl Failures {
    /// Those of the writes that began since this time.
    pub fn from_histories<'a>(histories: impl Iterator<Item = &'a History>, since_us: u64) -> Self {
        let attempts = histories
            .flat_map(|history| &history.attempts)
            .filter(|it| it.op.is_write() && it.invoked.wall_us >= since_us);
        let failed =
            attempts.filter(|it| !it.is_ok()).filter_map(|it| Some((it.completed?.mono_us - it.invoked.mono_us, it)));
        let (errors, timeouts): (Vec<_>, Vec<_>) = failed.partition(|(took_us, _)| *took_us < ERROR_WITHIN_US);
        let frequent = if timeouts.len() > errors.len() { &timeouts } else { &errors };
        Self {
            errors: errors.len(),
            timeouts: timeouts.len(),
            example: frequent.first().and_then(|(_, it)| it.error.clone()),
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
            Failures::from_histories([&history].into_iter(), 10_000),
            Failures { errors: 1, timeouts: 2, example: Some("12".into()) }
        );
    }
}
