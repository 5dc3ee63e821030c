//! Adds up the time that a run spent in each phase of its scenarios, and in each stage of the run, such as bringing up
//! the cluster. Also formats times for all reports.

use chrono::DateTime;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_recording::event::{Event, Phase, Record, Stage};
use std::collections::BTreeMap;
use std::time::Duration;

/// Every phase, in execution order.
pub const PHASES: [Phase; 7] =
    [Phase::SteadyState, Phase::Control, Phase::Inject, Phase::Observe, Phase::Heal, Phase::Recovery, Phase::Judge];

/// Durations in milliseconds. Concurrent work on several clusters is summed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Times {
    scenarios: BTreeMap<String, BTreeMap<Phase, u64>>,
    stages: BTreeMap<Stage, u64>,
    /// Phases that have not ended, and when they began.
    current_phases: BTreeMap<String, (Phase, u64)>,
}

impl Times {
    pub fn add(&mut self, record: &Record) {
        match &record.event {
            Event::PhaseStarted { scenario, phase } => {
                self.close(scenario, record.at_ms);
                self.current_phases.insert(scenario.clone(), (*phase, record.at_ms));
            }
            Event::ScenarioFinished { scenario, .. }
            | Event::TrialFinished { scenario, .. }
            | Event::ScenarioPostponed { scenario } => self.close(scenario, record.at_ms),
            Event::StageFinished { stage, took_ms } => *self.stages.entry(*stage).or_default() += took_ms,
            _ => {}
        }
    }

    fn close(&mut self, scenario: &str, at_ms: u64) {
        let Some((phase, began_ms)) = self.current_phases.remove(scenario) else { return };
        let phases = self.scenarios.entry(scenario.to_owned()).or_default();
        *phases.entry(phase).or_default() += at_ms.saturating_sub(began_ms);
    }

    /// Total time that a scenario spent in a phase; `None` if it never entered it.
    pub fn in_phase(&self, scenario: &str, phase: Phase) -> Option<u64> {
        self.scenarios.get(scenario)?.get(&phase).copied()
    }

    /// Phases and stages with their total time, longest first.
    pub fn totals(&self) -> Vec<(&'static str, u64)> {
        let phase_totals = PHASES.iter().map(|phase| {
            let took = self.scenarios.values().filter_map(|phases| phases.get(phase)).sum();
            (phase.title(), took)
        });
        let stage_totals = self.stages.iter().map(|(stage, took)| (stage.title(), *took));
        let mut all: Vec<(&str, u64)> = phase_totals.chain(stage_totals).filter(|(_, took)| *took > 0).collect();
        all.sort_by_key(|(_, took)| std::cmp::Reverse(*took));
        all
    }
}

/// Formats milliseconds, as in `1m30s`.
pub fn duration(ms: u64) -> String {
    HumanDuration(Duration::from_millis(ms)).to_string()
}

/// Formats a Unix time in milliseconds by a `strftime` pattern, followed by ` UTC`.
pub fn utc(at_ms: u64, pattern: &str) -> String {
    let at = i64::try_from(at_ms).ok().and_then(DateTime::from_timestamp_millis);
    at.map(|at| format!("{} UTC", at.format(pattern))).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn phase(at_ms: u64, scenario: &str, phase: Phase) -> Record {
        Record::new(at_ms, Event::PhaseStarted { scenario: scenario.into(), phase })
    }

    #[test]
    fn a_phase_lasts_until_the_next_of_its_scenario_and_adds_up_when_it_comes_again() {
        let mut times = Times::default();
        let records = [
            phase(1_000, "a", Phase::Inject),
            phase(1_500, "b", Phase::Control),
            phase(3_000, "a", Phase::Observe),
            phase(4_000, "a", Phase::Inject),
            phase(4_500, "a", Phase::Judge),
            Record::new(9_000, Event::StageFinished { stage: Stage::Cluster, took_ms: 700 }),
        ];
        records.iter().for_each(|record| times.add(record));
        assert_eq!(times.in_phase("a", Phase::Inject), Some(2_500));
        assert_eq!(times.in_phase("a", Phase::Heal), None);
        assert_eq!(times.in_phase("b", Phase::Control), None, "it has not ended");
        let expected = [("inject", 2_500), ("observe", 1_000), ("bring up the cluster", 700)];
        assert_eq!(times.totals(), expected);
    }
}
