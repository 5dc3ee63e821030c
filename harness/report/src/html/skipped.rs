//! The table of skipped scenarios, grouped by reason.

use super::anchors::anchor;
use crate::model::{RunModel, ScenarioOutcome};
use gauntlet_findings::words::{plural, was};
use gauntlet_recording::Verdict;

/// Scenarios that were skipped for the same reason.
pub struct SkippedGroup {
    pub reason: String,
    pub scenarios: Vec<SkippedScenario>,
}

pub struct SkippedScenario {
    pub name: String,
    pub anchor: String,
    /// Whether `anchor` belongs to the scenario's section, rather than to its name in the table.
    pub has_section: bool,
}

/// Whether the scenario gets its own section: it was not skipped, or it recorded checks or faults.
pub fn has_section(outcome: &ScenarioOutcome) -> bool {
    let observations = &outcome.observations;
    !is_skipped(outcome) || !observations.checks.is_empty() || !observations.faults.is_empty()
}

/// The heading with the number of skipped scenarios, and their groups. `None` if none was skipped.
pub fn skipped(run: &RunModel) -> Option<(String, Vec<SkippedGroup>)> {
    let mut groups: Vec<SkippedGroup> = Vec::new();
    for outcome in run.outcomes.iter().filter(|outcome| is_skipped(outcome)) {
        let reason = outcome.reasons(run).join("; ");
        let name = outcome.scenario.clone();
        let scenario = SkippedScenario { anchor: anchor(&name), name, has_section: has_section(outcome) };
        match groups.iter_mut().find(|group| group.reason == reason) {
            Some(group) => group.scenarios.push(scenario),
            None => groups.push(SkippedGroup { reason, scenarios: vec![scenario] }),
        }
    }
    let count: usize = groups.iter().map(|group| group.scenarios.len()).sum();
    (count > 0).then(|| (format!("{} {} skipped", plural(count, "scenario"), was(count as u64)), groups))
}

fn is_skipped(outcome: &ScenarioOutcome) -> bool {
    matches!(outcome.verdict, Verdict::Skipped { .. })
}
