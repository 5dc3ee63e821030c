//! The history of many runs, as a table with a row for each scenario and a column for each run. These types are also
//! serialized as the JSON output. This module does no I/O.
//!
//! - `changes`: finds the inputs that differ between two runs
//! - [`markdown`], [`html`]: render a history for people

mod changes;
pub mod html;
pub mod markdown;
#[cfg(test)]
mod tests;

use crate::model::{RunModel, ScenarioOutcome};
use crate::{scope, text};
use changes::Inputs;
use gauntlet_recording::verdict::SkipReason;
use gauntlet_recording::{Metric, Unit, Verdict};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The runs of one overlay (a variant of the system's manifests) on one kind of cluster.
#[derive(Debug, Serialize)]
pub struct History {
    pub system: String,
    pub overlay: String,
    pub provider: String,
    /// The runs, oldest first. Each list in a [`Row`] has one entry per run.
    pub runs: Vec<Run>,
    /// One row per scenario. Scenarios that are still failing come first, followed by scenarios that failed earlier.
    pub scenarios: Vec<Row>,
}

#[derive(Debug, Serialize)]
pub struct Run {
    pub id: String,
    pub date: String,
    /// The path of the run's HTML report, relative to the history's report, if the file still exists.
    pub page: Option<String>,
    pub commit: Option<String>,
    /// What differs from the run before.
    pub changes: Vec<String>,
}

#[derive(Debug, Serialize)]
pub struct Row {
    pub scenario: String,
    /// The verdict in each run; `None` if the run did not include the scenario. If a run repeated the scenario, this is
    /// the worst verdict.
    pub verdicts: Vec<Option<&'static str>>,
    pub regressions: Vec<Regression>,
    /// Whether the scenario has both passed and failed with the same manifests, contract, options, images and versions.
    pub is_flaky: bool,
    /// The scenario's metrics, beginning with its duration.
    pub metrics: Vec<Trend>,
}

/// Consecutive failures of a scenario, without a pass in between. Runs are named by their ids.
#[derive(Debug, Serialize)]
pub struct Regression {
    pub first_bad: String,
    /// The last run in which the scenario passed; `None` if it never passed before.
    pub last_good: Option<String>,
    /// What differs between the last good run and the first bad run.
    pub changes: Vec<String>,
    pub failure: String,
    /// The first run in which the scenario passed again; `None` if it has not passed since.
    pub next_good: Option<String>,
}

#[derive(Debug, Serialize)]
pub struct Trend {
    pub name: String,
    pub unit: Unit,
    /// The value in each run; `None` if it was not measured. If a run repeated the scenario, this is the largest value.
    pub values: Vec<Option<f64>>,
}

/// A run, and the link to its HTML report.
pub type Recorded = (RunModel, Option<String>);

/// Builds one history for each system, overlay and provider. A history shows at most `last` runs, the most recent ones.
/// A regression may still name an older run as its first bad run.
pub fn from_runs(mut runs: Vec<Recorded>, last: usize) -> Vec<History> {
    runs.sort_by_key(|(run, _)| run.started_ms);
    let mut groups: BTreeMap<[String; 3], Vec<Recorded>> = BTreeMap::new();
    let mut ids = BTreeSet::new();
    for recorded in runs {
        // Skip duplicate ids, since a run's directory may have been copied.
        let Some(header) = recorded.0.header.as_ref().filter(|header| ids.insert(header.run.clone())) else { continue };
        groups
            .entry([header.system.clone(), header.overlay.clone(), header.provider.clone()])
            .or_default()
            .push(recorded);
    }
    groups.into_iter().map(|(key, runs)| history(key, &runs, runs.len().saturating_sub(last))).collect()
}

fn history([system, overlay, provider]: [String; 3], runs: &[Recorded], first_shown: usize) -> History {
    let inputs: Vec<Inputs<'_>> = runs.iter().map(|(run, _)| Inputs::from_run(run)).collect();
    let column = |(index, (run, page)): (usize, &Recorded)| Run {
        id: id(run),
        date: scope::date(run.started_ms),
        page: page.clone(),
        commit: inputs[index].commit.clone(),
        changes: index.checked_sub(1).map(|before| inputs[before].changes(&inputs[index])).unwrap_or_default(),
    };
    let applies = |outcome: &&ScenarioOutcome| {
        !matches!(outcome.verdict, Verdict::Skipped { reason: SkipReason::NotApplicable { .. } })
    };
    let names: BTreeSet<&str> =
        runs[first_shown..].iter().flat_map(|(run, _)| &run.outcomes).filter(applies).map(name).collect();
    let mut scenarios: Vec<Row> = names.into_iter().map(|scenario| row(scenario, runs, &inputs, first_shown)).collect();
    scenarios.sort_by_key(|row| {
        (row.regressions.iter().all(|regression| regression.next_good.is_some()), row.regressions.is_empty())
    });
    History {
        system,
        overlay,
        provider,
        runs: runs.iter().enumerate().skip(first_shown).map(column).collect(),
        scenarios,
    }
}

fn id(run: &RunModel) -> String {
    run.header.as_ref().map(|header| header.run.to_string()).unwrap_or_default()
}

/// The name of a scenario without its repetition number, such as `#2`.
fn name(outcome: &ScenarioOutcome) -> &str {
    outcome.scenario.split('#').next().unwrap_or_default()
}

fn row(scenario: &str, runs: &[Recorded], inputs: &[Inputs<'_>], first_shown: usize) -> Row {
    let cells: Vec<Vec<&ScenarioOutcome>> =
        runs.iter().map(|(run, _)| run.outcomes.iter().filter(|outcome| name(outcome) == scenario).collect()).collect();
    let has_verdict = |index: usize, word: &str| cells[index].iter().any(|outcome| outcome.verdict.word() == word);
    let worst_verdict =
        |index| ["failed", "inconclusive", "passed", "skipped"].into_iter().find(|word| has_verdict(index, word));
    let runs_with = |word| (first_shown..runs.len()).filter(move |index| has_verdict(*index, word));
    let is_flaky = runs_with("failed").any(|bad| runs_with("passed").any(|good| inputs[good].is_same(&inputs[bad])));
    let mut regressions: Vec<Regression> = Vec::new();
    let mut last_good: Option<usize> = None;
    for (index, (run, _)) in runs.iter().enumerate() {
        let ongoing = regressions.last_mut().filter(|regression| regression.next_good.is_none());
        match (worst_verdict(index), ongoing) {
            (Some("passed"), ongoing) => {
                ongoing.into_iter().for_each(|regression| regression.next_good = Some(id(run)));
                last_good = Some(index);
            }
            (Some("failed"), None) => regressions.push(Regression {
                first_bad: id(run),
                last_good: last_good.map(|good| id(&runs[good].0)),
                changes: last_good.map(|good| inputs[good].changes(&inputs[index])).unwrap_or_default(),
                failure: cells[index]
                    .iter()
                    .find(|outcome| outcome.verdict == Verdict::Failed)
                    .and_then(|outcome| outcome.reasons(run).into_iter().next())
                    .unwrap_or_default(),
                next_good: None,
            }),
            _ => {}
        }
    }
    let is_shown = |good: &String| runs[first_shown..].iter().any(|(run, _)| id(run) == *good);
    regressions.retain(|regression| regression.next_good.as_ref().is_none_or(is_shown));
    Row {
        scenario: scenario.to_owned(),
        verdicts: (first_shown..runs.len()).map(worst_verdict).collect(),
        regressions,
        is_flaky,
        metrics: trends(&cells[first_shown..]),
    }
}

/// The trend of each metric of one scenario. `cells` has the scenario's outcomes in each run. Skipped and inconclusive
/// outcomes are ignored.
fn trends(cells: &[Vec<&ScenarioOutcome>]) -> Vec<Trend> {
    let mut trends: Vec<Trend> = Vec::new();
    for (run_index, outcomes) in cells.iter().enumerate() {
        for outcome in outcomes.iter().filter(|outcome| matches!(outcome.verdict, Verdict::Passed(_) | Verdict::Failed))
        {
            let duration = Metric::seconds("duration", outcome.took_ms as f64 / 1000.0);
            // Ignore the duration of a failed scenario, which may have ended early.
            let ran_to_end = outcome.took_ms > 0 && outcome.verdict != Verdict::Failed;
            for metric in std::iter::once(&duration).filter(|_| ran_to_end).chain(&outcome.metrics) {
                let name = text::metric::title(metric);
                let trend_index = trends.iter().position(|trend| trend.name == name).unwrap_or_else(|| {
                    trends.push(Trend { name, unit: metric.unit, values: vec![None; cells.len()] });
                    trends.len() - 1
                });
                let value = &mut trends[trend_index].values[run_index];
                *value = Some(value.map_or(metric.value, |other| other.max(metric.value)));
            }
        }
    }
    trends
}

impl History {
    pub fn title(&self) -> String {
        let overlay = if self.overlay == self.system { String::new() } else { format!(" {}", self.overlay) };
        format!("{}{overlay} on {}", self.system, self.provider)
    }

    /// Names a run for the reader by its column and its id, such as `run 3 (20260301-021700-ab12)`.
    pub fn named(&self, id: &str) -> String {
        let at = self.runs.iter().position(|run| run.id == id);
        at.map_or_else(|| format!("the earlier run {id}"), |at| format!("run {} ({id})", at + 1))
    }

    /// One sentence about a regression of a scenario.
    pub fn sentence(&self, row: &Row, regression: &Regression) -> String {
        let scenario = &row.scenario;
        let bad = self.named(&regression.first_bad);
        let end = regression
            .next_good
            .as_ref()
            .map_or(" and has not passed since".to_owned(), |id| format!(" and passed again in {}", self.named(id)));
        format!("{scenario} first failed in {bad}{end}")
    }

    /// Says in one line which inputs changed between the last good run and the first bad run of a regression.
    pub fn changed(&self, regression: &Regression) -> String {
        match (&regression.last_good, regression.changes.is_empty()) {
            (None, _) => "it has passed in no earlier run".to_owned(),
            (Some(good), true) => format!("no recorded input has changed since {}", self.named(good)),
            (Some(good), false) => format!("changed since {}: {}", self.named(good), regression.changes.join("; ")),
        }
    }

    /// The names of the flaky scenarios.
    pub fn flaky(&self) -> Vec<&str> {
        self.scenarios.iter().filter(|row| row.is_flaky).map(|row| row.scenario.as_str()).collect()
    }
}

impl Trend {
    /// The median of the earlier values, the last value, and the change in percent. `None` if there are fewer than two
    /// values, if the last run has no value, or if all values are zero.
    pub fn summary(&self) -> Option<[String; 3]> {
        let mut earlier: Vec<f64> = self.values.iter().flatten().copied().collect();
        self.values.last()?.as_ref()?;
        let last = earlier.pop().filter(|last| *last != 0.0 || earlier.iter().any(|value| *value != 0.0))?;
        earlier.sort_by(f64::total_cmp);
        let median = (earlier.get(earlier.len() / 2)? + earlier[(earlier.len() - 1) / 2]) / 2.0;
        let change = if median > 0.0 { format!("{:+.0} %", (last / median - 1.0) * 100.0) } else { String::new() };
        Some([text::metric::quantity(median, self.unit), text::metric::quantity(last, self.unit), change])
    }
}
