//! The timeline of the whole run: one bar for each scenario, with its faults and failures.

use super::scenario::Scenario;
use crate::model::RunModel;
use crate::timeline::{FaultWindow, ScenarioTimeline, moments};
use crate::times::duration;
use gauntlet_findings::words::plural;

/// The possible distances between two labels on the time axis, in seconds. A very long run uses a multiple of the
/// largest distance.
const STEPS: [u64; 12] = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600];

/// The maximum number of labels on the time axis. More would overlap on a phone.
const MAX_LABELS: u64 = 6;

pub struct Overview {
    /// In the order of the scenarios' sections, so that failed scenarios come first.
    pub rows: Vec<Row>,
    /// The labels of the time axis.
    pub labels: Vec<Mark>,
}

pub struct Row {
    pub name: String,
    pub word: &'static str,
    pub bar: Mark,
    pub faults: Vec<Mark>,
    /// The moments at which checks failed.
    pub failures: Vec<Mark>,
    /// The description of the first fault, followed by the number of other faults.
    pub caption: String,
}

/// A moment or a period on the time axis.
pub struct Mark {
    /// The position, as CSS.
    pub style: String,
    pub text: String,
}

impl Overview {
    /// `None` if no scenario has started.
    pub fn new(run: &RunModel, scenarios: &[Scenario]) -> Option<Self> {
        let started: Vec<(&Scenario, &ScenarioTimeline)> =
            scenarios.iter().filter_map(|scenario| Some((scenario, run.timeline(&scenario.name)?))).collect();
        let from_ms = started.iter().map(|(_, timeline)| timeline.from_ms).min()?;
        let to_ms = started.iter().map(|(_, timeline)| timeline.to_ms.unwrap_or(run.last_ms)).max()?;
        let axis = Axis { from_ms, length_ms: to_ms.saturating_sub(from_ms).max(1) };
        let rows = started.iter().map(|(scenario, timeline)| row(run, scenario, timeline, &axis)).collect();
        Some(Self { rows, labels: axis.labels() })
    }
}

fn row(run: &RunModel, scenario: &Scenario, timeline: &ScenarioTimeline, axis: &Axis) -> Row {
    let end_ms = timeline.to_ms.unwrap_or(run.last_ms);
    let fault = |fault: &FaultWindow| axis.period(fault.from_ms, fault.end_ms(end_ms), fault.description.clone());
    let checks = run.outcome(&scenario.name).map(|outcome| outcome.observations.checks.as_slice()).unwrap_or_default();
    let failures = moments(checks).map(|(result, moment)| axis.moment(moment.at_ms, result.check.title()));
    let took = duration(end_ms.saturating_sub(timeline.from_ms));
    Row {
        name: scenario.name.clone(),
        word: scenario.word,
        bar: axis.period(timeline.from_ms, end_ms, format!("{}, took {took}", scenario.word)),
        faults: timeline.faults.iter().map(fault).collect(),
        failures: failures.collect(),
        caption: caption(&timeline.faults),
    }
}

fn caption(faults: &[FaultWindow]) -> String {
    match faults {
        [] => "no fault".to_owned(),
        [only] => only.description.clone(),
        [first, others @ ..] => format!("{}, and {}", first.description, plural(others.len(), "more fault")),
    }
}

/// The time from the start of the first scenario to the end of the last one.
struct Axis {
    from_ms: u64,
    length_ms: u64,
}

impl Axis {
    fn percent(&self, at_ms: u64) -> f64 {
        (at_ms.saturating_sub(self.from_ms) as f64 * 100.0 / self.length_ms as f64).min(100.0)
    }

    fn moment(&self, at_ms: u64, text: String) -> Mark {
        Mark { style: format!("left:{:.2}%", self.percent(at_ms)), text }
    }

    fn period(&self, from_ms: u64, to_ms: u64, text: String) -> Mark {
        let left = self.percent(from_ms);
        let width = (self.percent(to_ms) - left).max(0.0);
        Mark { style: format!("left:{left:.2}%;width:{width:.2}%"), text }
    }

    fn labels(&self) -> Vec<Mark> {
        let step_ms = step_ms(self.length_ms);
        // A label in the last tenth of the axis would run into the heading of the next column.
        let labelled_ms = self.length_ms - self.length_ms / 10;
        let offsets = (0..labelled_ms.div_ceil(step_ms)).map(|index| index * step_ms);
        let text = |offset_ms: u64| if offset_ms == 0 { "0s".to_owned() } else { duration(offset_ms) };
        offsets.map(|offset_ms| self.moment(self.from_ms + offset_ms, text(offset_ms))).collect()
    }
}

/// The distance between two labels: the shortest round duration that puts at most [`MAX_LABELS`] labels on an axis of
/// this length.
fn step_ms(length_ms: u64) -> u64 {
    let min_step = length_ms.div_ceil(MAX_LABELS * 1000);
    let largest_step = STEPS[STEPS.len() - 1];
    STEPS.into_iter().find(|step| *step >= min_step).unwrap_or_else(|| min_step.next_multiple_of(largest_step)) * 1000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_a_round_time_apart() {
        for (length_ms, seconds) in [(1, 1), (6_000, 1), (6_001, 2), (186_000, 60), (8 * 3_600_000, 7200)] {
            assert_eq!(step_ms(length_ms), seconds * 1000, "{length_ms}");
        }
    }

    #[test]
    fn no_label_is_at_the_very_end_of_the_axis() {
        let last = |length_ms| Axis { from_ms: 0, length_ms }.labels().pop().unwrap().text;
        assert_eq!([last(15_400), last(18_000)], ["10s", "15s"]);
    }

    #[test]
    fn a_period_stays_within_the_axis() {
        let axis = Axis { from_ms: 1_000, length_ms: 4_000 };
        for (from_ms, to_ms, expected) in [
            (2_000, 4_000, "left:25.00%;width:50.00%"),
            (0, 9_000, "left:0.00%;width:100.00%"),
            (3_000, 2_000, "left:50.00%;width:0.00%"),
        ] {
            assert_eq!(axis.period(from_ms, to_ms, String::new()).style, expected);
        }
    }
}
