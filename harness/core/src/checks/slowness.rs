//! Marks the failures that no busy machine can cause, so that an overloaded machine does not make them inconclusive.

use crate::check::CheckResult;
use crate::finding::Finding;
use gauntlet_histories::history::Attempt;

/// The value of a finding that is set if a busy machine cannot have caused the failure.
const NOT_SLOWNESS: &str = "is_not_slowness";

/// Marks the finding if `is_ruled_out`.
pub fn ruled_out_if(is_ruled_out: bool, mut finding: Finding) -> Finding {
    if is_ruled_out {
        finding.values.insert(NOT_SLOWNESS.to_owned(), true.into());
    }
    finding
}

/// Whether a busy machine may explain the failure.
pub fn may_explain(result: &CheckResult) -> bool {
    !result.finding.values.contains_key(NOT_SLOWNESS)
}

/// Whether an HTTP status refuses a request for a reason that has nothing to do with time, as 404 and 401 do.
pub(crate) fn is_wrong_status(status: u16) -> bool {
    (400..500).contains(&status) && ![408, 429].contains(&status)
}

/// Whether a request has failed with such a status.
pub fn is_wrong_answer(attempt: &Attempt) -> bool {
    let status = attempt.error.as_ref().and_then(|error| error.strip_prefix("status ")?.get(..3)?.parse().ok());
    status.is_some_and(is_wrong_status)
}

/// The longest time for which these requests, in the order in which they were sent, got nothing but wrong answers.
pub(super) fn longest_wrong_answers_us(attempts: &[&Attempt]) -> u64 {
    let runs = attempts.split(|attempt| !is_wrong_answer(attempt));
    let length_us = |run: &[&Attempt]| Some(run.last()?.invoked.wall_us.saturating_sub(run.first()?.invoked.wall_us));
    runs.filter_map(length_us).max().unwrap_or(0)
}
