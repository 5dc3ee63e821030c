//! The table of skipped scenarios, grouped by reason.

use crate::lists::grouped;
use crate::model::{RunModel, ScenarioOutcome};
use gauntlet_findings::words::{plural, was};
use gauntlet_recording::Verdict;

/// A reason, and the scenarios that were skipped for it.
pub type SkippedGroup<'a> = (String, Vec<&'a ScenarioOutcome>);

/// Whether the scenario gets its own section: it was not skipped, or it recorded checks or faults.
pub fn has_section(outcome: &ScenarioOutcome) -> bool {
    let observations = &outcome.observations;
    !is_skipped(outcome) || !observations.checks.is_empty() || !observations.faults.is_empty()
}

/// The heading with the number of skipped scenarios, and their groups. `None` if none was skipped.
pub fn skipped(run: &RunModel) -> Option<(String, Vec<SkippedGroup<'_>>)> {
    let skipped = || run.outcomes.iter().filter(|outcome| is_skipped(outcome));
    let groups = grouped(skipped().map(|outcome| (outcome.reasons(run).join("; "), outcome)));
    let count = skipped().count();
    (count > 0).then(|| (format!("{} {} skipped", plural(count, "scenario"), was(count as u64)), groups))
}

fn is_skipped(outcome: &ScenarioOutcome) -> bool {
    matches!(outcome.verdict, Verdict::Skipped { .. })
}
