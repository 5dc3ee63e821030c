//! Marks the failures that no busy machine can cause, so that an overloaded machine does not make them inconclusive.

use super::findings::FailedRequests;
use gauntlet_findings::finding::Finding;
use gauntlet_histories::history::Attempt;
use gauntlet_recording::check::CheckResult;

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

/// The finding that counts the failed ones among these requests. It is marked if wrong answers alone exceed the limit.
pub fn failed_requests(attempts: &[&Attempt], limit_percent: u64) -> Finding {
    let of = attempts.len() as u64;
    let failed = attempts.iter().filter(|attempt| !attempt.is_ok()).count() as u64;
    let wrong = attempts.iter().filter(|attempt| attempt.is_wrong_answer()).count() as u64;
    let finding = FailedRequests { failed, of, limit_percent: limit_percent as f64, in_short_bursts: false };
    ruled_out_if(wrong * 100 > of * limit_percent, finding.into())
}

/// The longest time for which these requests, in the order in which they were sent, got nothing but wrong answers.
pub(super) fn longest_wrong_answers_us(attempts: &[&Attempt]) -> u64 {
    let runs = attempts.split(|attempt| !attempt.is_wrong_answer());
    let length_us = |run: &[&Attempt]| Some(run.last()?.invoked.wall_us.saturating_sub(run.first()?.invoked.wall_us));
    runs.filter_map(length_us).max().unwrap_or(0)
}
