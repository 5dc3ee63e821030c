//! The events of one scenario, in order.

use gauntlet_recording::check::Moment;
use gauntlet_recording::event::{Event, Phase};
use gauntlet_recording::matrix::Matrix;
use gauntlet_recording::timeline::{Action, DiagnosticsFile, KubernetesEvent, PodObservation, Series};
use gauntlet_recording::verdict::FaultId;
use gauntlet_recording::{Check, CheckResult};
use std::collections::BTreeMap;

/// A value with its time, in milliseconds since the Unix epoch.
pub type At<T> = (u64, T);

#[derive(Debug, Default, PartialEq)]
pub struct ScenarioTimeline {
    pub name: String,
    pub summary: String,
    pub seed: String,
    pub from_ms: u64,
    pub to_ms: Option<u64>,
    pub phases: Vec<At<Phase>>,
    pub faults: Vec<FaultWindow>,
    pub series: Vec<Series>,
    pub pods: BTreeMap<(String, String), Vec<At<PodObservation>>>,
    pub events: Vec<At<KubernetesEvent>>,
    pub actions: Vec<At<Action>>,
    pub notes: Vec<At<String>>,
    /// When the result of each check was recorded.
    pub recorded: Vec<At<Check>>,
    pub diagnostics: Vec<DiagnosticsFile>,
    pub matrices: Vec<Matrix>,
}

#[derive(Debug, PartialEq)]
pub struct FaultWindow {
    pub id: FaultId,
    pub description: String,
    pub from_ms: u64,
    /// When the fault was removed.
    pub to_ms: Option<u64>,
    /// When the healing was proven. The proof may have to wait until other faults have ended.
    pub healed_ms: Option<u64>,
}

impl FaultWindow {
    /// When the fault ended. A fault that was never healed lasts until the end of its scenario.
    pub fn end_ms(&self, scenario_end_ms: u64) -> u64 {
        self.to_ms.or(self.healed_ms).unwrap_or(scenario_end_ms)
    }
}

impl ScenarioTimeline {
    pub(crate) fn add(&mut self, at: u64, event: &Event) {
        if self.from_ms == 0 {
            self.from_ms = at;
        }
        match event {
            Event::ScenarioStarted { summary, seed, .. } => {
                self.from_ms = at;
                self.summary.clone_from(summary);
                self.seed = seed.to_string();
            }
            Event::PhaseStarted { phase, .. } => self.phases.push((at, *phase)),
            Event::FaultInjecting { fault, description, .. } => {
                let id = fault.clone();
                let description = description.clone();
                self.faults.push(FaultWindow { id, description, from_ms: at, to_ms: None, healed_ms: None });
            }
            Event::FaultHealed { fault, .. } => {
                if let Some(window) = self.faults.iter_mut().find(|window| window.id == *fault) {
                    window.healed_ms = Some(at);
                }
            }
            Event::Checked { result, .. } => self.recorded.push((at, result.check.clone())),
            Event::ClientSeries { series, .. } => self.series.push(series.clone()),
            Event::PodChanged { seen, .. } => {
                self.pods.entry((seen.namespace.clone(), seen.pod.clone())).or_default().push((at, seen.clone()));
            }
            Event::KubernetesEvent { seen, .. } => self.events.push((at, seen.clone())),
            Event::Action { action, .. } => self.actions.push((at, action.clone())),
            Event::Note { text, .. } => self.notes.push((at, text.clone())),
            Event::NetworkMatrix { matrix, .. } => self.matrices.push(matrix.clone()),
            Event::DiagnosticsCollected { file, .. } => self.diagnostics.push(file.clone()),
            Event::TrialFinished { .. } => self.to_ms = Some(at),
            Event::ScenarioFinished { observations, .. } => {
                // Do not overwrite an end time from `TrialFinished`. `gauntlet search` reports the outcome of a trial
                // long after that trial has ended.
                self.to_ms.get_or_insert(at);
                for window in &mut self.faults {
                    let record =
                        observations.faults.iter().find(|fault| fault.id == window.id && fault.healed.is_shown());
                    window.to_ms = record.and_then(|record| record.healing_ms);
                }
            }
            _ => {}
        }
    }

    /// The origin of relative times: the first fault, or else the start of the scenario.
    pub fn zero_ms(&self) -> u64 {
        self.faults.first().map_or(self.from_ms, |fault| fault.from_ms)
    }

    /// When the result of this check was recorded.
    pub fn recorded_ms(&self, check: &Check) -> Option<u64> {
        self.recorded.iter().find(|(_, recorded)| recorded == check).map(|(at, _)| *at)
    }
}

/// The moments at which promises failed. Unconfirmed promises do not count.
pub fn moments(results: &[CheckResult]) -> impl Iterator<Item = (&CheckResult, &Moment)> {
    results.iter().filter(|result| result.is_failed()).filter_map(|result| Some((result, result.moment.as_ref()?)))
}

/// The milliseconds since `zero_ms`; negative before it.
pub fn since(at_ms: u64, zero_ms: u64) -> i64 {
    i64::try_from(at_ms).unwrap_or(i64::MAX) - i64::try_from(zero_ms).unwrap_or(0)
}

/// Formats the offset from `zero_ms` in seconds.
pub fn offset(at_ms: u64, zero_ms: u64) -> String {
    let sign = if at_ms < zero_ms { '−' } else { '+' };
    format!("{sign}{:.1} s", at_ms.abs_diff(zero_ms) as f64 / 1000.0)
}
