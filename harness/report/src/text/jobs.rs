//! Text for jobs that failed or were late.

use super::words::{count, list, seconds};
use std::collections::BTreeMap;

/// Describes how many of `of` jobs ended in other states, and how many were `late`.
pub fn not_done(of: u64, states: &BTreeMap<String, u64>, late: u64, limit_us: u64) -> String {
    let ended = states.iter().map(|(state, jobs)| format!("{} ended as {state}", count(*jobs)));
    let late = (late > 0).then(|| format!("{} took longer than {}", count(late), seconds(limit_us)));
    format!("of {} accepted jobs, {}", count(of), list(&ended.chain(late).collect::<Vec<String>>()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_are_counted_by_state_and_lateness() {
        let denied = BTreeMap::from([("DENIED".to_owned(), 3)]);
        assert_eq!(not_done(50, &denied, 0, 30_000_000), "of 50 accepted jobs, 3 ended as DENIED");
        assert_eq!(
            not_done(50, &denied, 2, 30_000_000),
            "of 50 accepted jobs, 3 ended as DENIED and 2 took longer than 30 s"
        );
    }
}
