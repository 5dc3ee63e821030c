//! The one-line verdict of a run, with the counts of results and of untested parts.

use crate::model::RunModel;
use crate::{coverage, scope};
use gauntlet_findings::words::plural;
use gauntlet_findings::{ExitCode, Outcome};
use gauntlet_recording::verdict::SkipReason;

/// The last line of a run's summary, such as `PASSED: 5 passed, 1 expected failure, 2 parts not tested`.
pub fn line(run: &RunModel) -> String {
    let verdict_counts = ["passed", "failed", "inconclusive", "skipped"].map(|word| {
        let suffix = if word == "passed" { run.passed_suffix() } else { "" };
        let unfinished = if word == "inconclusive" { run.unjudged().len() } else { 0 };
        let count = run.count(word) + unfinished;
        (count, format!("{count} {word}{suffix}"))
    });
    let untested = coverage::gaps(run).len();
    let over_budget = scope::skipped(run, |reason| *reason == SkipReason::OverBudget);
    let counted = |count: usize, noun: &str| (count, plural(count, noun));
    let other_counts = [
        (over_budget, format!("{over_budget} of them for --budget")),
        counted(run.checks_with(Outcome::ExpectedFailure).count(), "expected failure"),
        counted(run.warnings().len(), "warning"),
        (untested, format!("{} not tested", plural(untested, "part"))),
    ];
    let counts: Vec<String> =
        verdict_counts.into_iter().chain(other_counts).filter(|(count, _)| *count > 0).map(|(_, text)| text).collect();
    let word = if run.interrupted { "interrupted" } else { status(run) }.to_uppercase();
    format!("{word}: {}", if counts.is_empty() { "nothing was tested".to_owned() } else { counts.join(", ") })
}

/// The verdict of the whole run.
pub(crate) fn status(run: &RunModel) -> &'static str {
    match run.finished.map(|finished| finished.exit) {
        _ if run.count("failed") > 0 => "failed",
        Some(ExitCode::Passed) if run.count("passed") == 0 => "skipped",
        Some(ExitCode::Passed) => "passed",
        _ => "inconclusive",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{header, judged, model};
    use gauntlet_recording::Event;

    #[test]
    fn the_line_agrees_with_the_exit_code_and_counts_what_does_not_affect_it() {
        for (outcome, exit, expected) in [
            (Outcome::Passed, Some(ExitCode::Passed), "PASSED: 1 passed"),
            (Outcome::ExpectedFailure, Some(ExitCode::Passed), "PASSED: 1 passed, 1 expected failure"),
            (Outcome::Warning, Some(ExitCode::Passed), "PASSED: 1 passed, 1 warning"),
            (Outcome::Failed, Some(ExitCode::Failed), "FAILED: 1 failed"),
            (Outcome::Passed, Some(ExitCode::Inconclusive), "INCONCLUSIVE: 1 passed"),
            (Outcome::Passed, None, "INCONCLUSIVE: 1 passed"),
        ] {
            let end = exit.map(|exit| Event::RunFinished { exit, took_ms: 1 });
            let events = [header(&["a"]), judged("a", outcome)].into_iter().chain(end);
            assert_eq!(line(&model(events)), expected);
        }
    }
}
