//! Picks one representative request from many failed ones.

use super::around::what;
use gauntlet_histories::history::{Attempt, Operation};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Finds the most frequent kind of error, and describes the first request that failed with it. Returns `None` if no
/// request has an error.
pub fn typical_failure<'a>(attempts: impl IntoIterator<Item = &'a Attempt>) -> Option<String> {
    let mut by_kind: BTreeMap<Vec<&str>, Vec<&Attempt>> = BTreeMap::new();
    for attempt in attempts.into_iter().filter(|attempt| !attempt.is_ok()) {
        if let Some(error) = &attempt.error {
            by_kind.entry(kind(error)).or_default().push(attempt);
        }
    }
    let first = by_kind.values().max_by_key(|same_kind| (same_kind.len(), Reverse(same_kind[0].invoked.wall_us)))?[0];
    let error = first.error.clone()?;
    Some(match first.op {
        // Errors of requests from a contract's templates already begin with the request's method and URL.
        Operation::WriteRecord { .. } | Operation::ReadRecord { .. } | Operation::JobSubmit { .. } => error,
        Operation::Shared { .. } if begins_with_request(&error) => error,
        _ => format!("{}: {error}", what(&first.op)),
    })
}

/// Whether an error begins with an HTTP method. This distinguishes shared records behind an HTTP API from those in a
/// store.
fn begins_with_request(error: &str) -> bool {
    ["GET ", "POST ", "PUT ", "PATCH ", "DELETE "].iter().any(|method| error.starts_with(method))
}

/// Reduces an error to the words that identify its kind. Words with digits, such as ids, addresses and times, are
/// dropped, except for numbers that may be an HTTP status.
fn kind(error: &str) -> Vec<&str> {
    let is_status =
        |word: &str| word.trim_end_matches([',', ':']).parse().is_ok_and(|status: u16| (100..600).contains(&status));
    let has_digit = |word: &str| word.contains(|letter: char| letter.is_ascii_digit());
    error.split_whitespace().filter(|word| is_status(word) || !has_digit(word)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing::attempt;
    use gauntlet_histories::history::{Outcome, Step};

    #[test]
    fn errors_that_differ_only_in_ids_are_of_one_kind() {
        let probe = Operation::HttpProbe { target: "http://web/".into() };
        let read = Operation::ReadRecord { value: "v".into() };
        let delete = Operation::Shared { record: "k".into(), step: Step::Delete };
        for (op, errors, expected) in [
            (&probe, &[][..], None),
            (&probe, &["status 502", "status 503", "status 503"], Some("GET http://web/: status 503")),
            (&read, &["GET /a1 timed out", "GET /b2 got 500", "GET /c3 got 500"], Some("GET /b2 got 500")),
            (&delete, &["DELETE /k got 500"], Some("DELETE /k got 500")),
            (&delete, &["timed out"], Some("delete (key: k): timed out")),
        ] {
            let failed = attempt(op.clone(), 0, Some(1), Outcome::Failed, None);
            let with_error = |error: &&str| Attempt { error: Some((*error).into()), ..failed.clone() };
            let attempts: Vec<Attempt> = errors.iter().map(with_error).collect();
            assert_eq!(typical_failure(&attempts).as_deref(), expected);
        }
    }
}
