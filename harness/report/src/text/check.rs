//! Text for the result of a check: its outcome, a summary of its failure, and the moment at which it failed.

use gauntlet_checks::findings::{HistoryChecked, Losses};
use gauntlet_checks::startup::NotStarted;
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::TimedOut;
use gauntlet_recording::CheckResult;
use gauntlet_recording::event::RunHeader;

/// The reason that reports give if the user has not yet confirmed a promise in the contract. A check of such a promise
/// cannot fail: it gives a warning or is skipped.
pub const NOT_CONFIRMED: &str = "the promise is not confirmed";

/// The label of a result's outcome.
pub fn word(result: &CheckResult) -> &'static str {
    match result.outcome {
        Outcome::Passed => "passed",
        Outcome::Failed => "failed",
        Outcome::Warning => "warning",
        Outcome::Inconclusive => "inconclusive",
        Outcome::ExpectedFailure => "expected failure",
        Outcome::Skipped => "skipped",
    }
}

/// The result's finding as text. A caveat is appended if the promise is unconfirmed, or if the check passed but
/// verified only settings because the real program did not run. The second caveat needs the run's `header`.
pub fn observed(header: Option<&RunHeader>, result: &CheckResult) -> String {
    let finding = &result.finding;
    match header.and_then(|header| header.absent_program(result)) {
        _ if result.is_unconfirmed() => format!("{finding}; {NOT_CONFIRMED}"),
        Some(program) if result.outcome == Outcome::Passed => format!("{finding}; {}", only_settings(program)),
        _ => finding.to_string(),
    }
}

/// Says that `program`, which enforces a promise, did not run.
pub fn only_settings(program: &str) -> String {
    format!("only the settings were checked, because {program} did not run")
}

/// Summarizes a failed check in one sentence, for readers who know neither the check nor the scenario.
/// `None` if the promise's own text is clearer.
pub fn summary(result: &CheckResult) -> Option<String> {
    let not_started = result.finding.read::<NotStarted>().map(|not_started| not_started.summary(&result.check));
    match (result.seen_outcome(), result.outcome) {
        (Outcome::Failed | Outcome::Warning, _) => result.failure().or(not_started),
        // A startup failure is reported even if it might have been transient.
        (_, Outcome::Inconclusive) => not_started,
        _ => None,
    }
}

/// Whether the finding's first line only repeats the [`summary`] with examples of the affected keys or records. The
/// terminal omits such a line; the HTML report and the JUnit file show it.
pub fn lists_examples(result: &CheckResult) -> bool {
    result.finding.is::<Losses>() || result.finding.is::<HistoryChecked>()
}

/// Describes the moment at which the promise failed.
pub fn moment(result: &CheckResult) -> String {
    match result.moment.as_ref().and_then(|moment| moment.label.clone()) {
        Some(label) => label,
        None if result.finding.is::<TimedOut>() => format!("timed out waiting until {}", result.check.title()),
        None => format!("no longer true: {}", result.check.title()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::kinds::{STEADY_STATE, WORKLOAD_STARTS};
    use gauntlet_checks::startup::StartupCause;
    use gauntlet_findings::Finding;
    use gauntlet_model::Situation;
    use gauntlet_recording::{Check, Subject};

    #[test]
    fn a_summary_is_that_of_the_finding_or_else_that_of_the_check() {
        let check = Check::new("s", STEADY_STATE, "p").when(Situation::NodeDrained("n2".into()));
        let finding = Finding::quote("db is down\nweb waits");
        let of_check = "the system did not return to its steady state after the drain of n2: db is down; web waits";
        for (result, expected) in [
            (check.failed(finding.clone()), Some(of_check)),
            (
                check.failed(finding.clone().summarized("{subject} broke{during}")),
                Some("the system broke during the drain of n2"),
            ),
            (check.named("other").failed(finding.clone()), None),
            (check.passed(finding), None),
        ] {
            assert_eq!(summary(&result).as_deref(), expected);
        }
    }

    #[test]
    fn a_workload_that_does_not_start_is_summarized_also_if_the_outcome_is_inconclusive() {
        let check = Check::new("s", WORKLOAD_STARTS, "p").about(Subject::workload("web"));
        let result = check.inconclusive(StartupCause::MissingObject { object: "ConfigMap a".into() });
        assert_eq!(summary(&result).as_deref(), Some("web does not start: ConfigMap a does not exist"));
    }
}
