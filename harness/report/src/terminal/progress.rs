//! Counts the finished scenarios, and estimates how long the others will take. This module does no I/O.

use gauntlet_findings::words::plural;
use gauntlet_recording::Verdict;
use gauntlet_recording::event::{Event, Record};
use gauntlet_recording::search::Status;
use std::collections::BTreeMap;

/// The progress of the scenarios that apply. Times are in milliseconds.
#[derive(Debug, Default)]
pub struct Progress {
    started_ms: u64,
    /// The expected time of each scenario without a verdict, and when it began.
    pending: BTreeMap<String, (u64, Option<u64>)>,
    done: usize,
    /// The total expected time of the finished scenarios.
    done_ms: u64,
    /// The latest status of `gauntlet search`, and the time at which that status was reported.
    search: Option<(Status, u64)>,
}

impl Progress {
    pub fn add(&mut self, record: &Record) {
        match &record.event {
            Event::RunStarted(header) => {
                self.started_ms = record.at_ms;
                self.pending = header.expected_ms.iter().map(|(name, ms)| (name.clone(), (*ms, None))).collect();
            }
            Event::ScenarioStarted { scenario, .. } => self.begin(scenario, Some(record.at_ms)),
            Event::SearchAdvanced { status, .. } => self.search = Some((*status, record.at_ms)),
            Event::ScenarioPostponed { scenario } => self.begin(scenario, None),
            Event::ScenarioFinished { scenario, verdict, .. } => {
                let expected = self.pending.remove(scenario).filter(|_| !matches!(verdict, Verdict::Skipped { .. }));
                self.done += usize::from(expected.is_some());
                self.done_ms += expected.map_or(0, |(ms, _)| ms);
            }
            _ => {}
        }
    }

    fn begin(&mut self, scenario: &str, at_ms: Option<u64>) {
        if let Some((_, began)) = self.pending.get_mut(scenario) {
            *began = at_ms;
        }
    }

    pub fn is_search(&self) -> bool {
        self.search.is_some()
    }

    /// `3 of 12 done, about 9m left`; `None` if no scenario applies.
    pub fn text(&self, now_ms: u64) -> Option<String> {
        if let Some((status, at_ms)) = self.search {
            return Some(of_search(status, now_ms.saturating_sub(at_ms)));
        }
        let all = self.done + self.pending.len();
        let left = match self.left_ms(now_ms) {
            _ if self.pending.is_empty() => String::new(),
            ..50_000 => ", less than a minute left".to_owned(),
            ms => format!(", about {}m left", (ms + 30_000) / 60_000),
        };
        (all > 0).then(|| format!("{} of {all} done{left}", self.done))
    }

    /// Estimates the remaining time from the run's *pace*: the elapsed time compared with the expected time of the work
    /// done so far. The pace has little weight at first, since the startup of the first cluster distorts it. The
    /// estimate is at least the time of the longest remaining scenario.
    fn left_ms(&self, now_ms: u64) -> u64 {
        // Added to both the elapsed and the completed time, so that the pace starts near 1.
        const PRIOR_MS: f64 = 120_000.0;
        // An overdue scenario is assumed to be 90 % done.
        let spent = |(expected, began): &(u64, Option<u64>)| {
            began.map_or(0, |at| now_ms.saturating_sub(at).min(expected * 9 / 10))
        };
        let remaining_times = || self.pending.values().map(|pending| pending.0 - spent(pending));
        let completed_ms = self.done_ms + self.pending.values().map(spent).sum::<u64>();
        let pace = (now_ms.saturating_sub(self.started_ms) as f64 + PRIOR_MS) / (completed_ms as f64 + PRIOR_MS);
        ((remaining_times().sum::<u64>() as f64 * pace) as u64).max(remaining_times().max().unwrap_or(0))
    }
}

/// Formats the progress of `gauntlet search`, such as `7m05s left, 41 proven faults, 1 finding`. `age_ms` is the time
/// since `status` was reported.
fn of_search(status: Status, age_ms: u64) -> String {
    let left = match status.left_ms.saturating_sub(age_ms) / 1000 {
        0 => "no time left for rounds".to_owned(),
        seconds => format!("{}m{:02}s left", seconds / 60, seconds % 60),
    };
    format!("{left}, {}, {}", plural(status.faults, "proven fault"), plural(status.findings, "finding"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{finished, header, judged, skipped};
    use gauntlet_findings::Outcome;
    use gauntlet_recording::Observations;

    #[test]
    fn only_scenarios_that_run_are_counted_and_the_time_left_follows_the_pace() {
        let Event::RunStarted(mut header) = header(&["a", "b", "c", "never"]) else { unreachable!("a header") };
        header.expected_ms = ["a", "b", "c"].map(|name| (name.to_owned(), 600_000)).into();
        let mut progress = Progress::default();
        progress.add(&Record::new(0, Event::RunStarted(header)));
        assert_eq!(progress.text(0).unwrap(), "0 of 3 done, about 30m left");
        progress.add(&Record::new(0, finished("c", skipped(), Observations::default())));
        progress.add(&Record::new(0, judged("a", Outcome::Passed)));
        assert_eq!(progress.text(1_320_000).unwrap(), "1 of 2 done, about 20m left");
        assert_eq!(progress.text(60_000).unwrap(), "1 of 2 done, about 10m left");
    }
}
