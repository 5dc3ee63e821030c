//! Progress output: a live line per running scenario on a terminal, short plain lines in a log, and the final table.
//! `--verbose` prints events as they happen.

mod lines;
mod progress;

use crate::model::RunModel;
use crate::reporter::Reporter;
use crate::table;
use crate::text::quote::without_repeats;
use crate::wrap::LOG_WIDTH;
use gauntlet_findings::Outcome;
use gauntlet_findings::duration::micros;
use gauntlet_findings::terminal::{printable, without_commands};
use gauntlet_findings::words::shortened;
use gauntlet_recording::event::{Event, Record, RunHeader};
use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use parking_lot::Mutex;
use progress::Progress;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{ErrorKind, Write as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// How progress is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Style {
    /// Show live status lines at the bottom of the terminal.
    pub live: bool,
    pub colour: bool,
    /// Print every event, without truncation.
    pub verbose: bool,
}

/// In a log, Gauntlet prints what the run is waiting for after this many milliseconds without output. The interval
/// doubles each time, to keep the logs of long runs short.
const FIRST_SILENCE_MS: u64 = 60_000;
/// The upper limit of that interval. Some CI systems kill a job that has printed nothing for ten minutes.
const LONGEST_SILENCE_MS: u64 = 8 * 60_000;

/// The maximum length, in characters, of the line for a check that did not pass.
const CHECK_WIDTH: usize = 480;

/// Shows progress on standard error and the final table on standard output.
pub struct Terminal {
    style: Style,
    directory: PathBuf,
    /// Print the table to stderr, because stdout is used for other output.
    table_on_error: bool,
    live: Live,
    /// When the last line was printed, in milliseconds since 1970.
    last_line_ms: u64,
    /// How many milliseconds must pass without output before the next "waiting for" line is printed.
    silence_ms: u64,
    /// Messages that were already printed, and are not repeated. See [`Self::is_repeated`].
    printed_messages: BTreeSet<String>,
    /// The run's header, once received.
    header: Option<RunHeader>,
    progress: Arc<Mutex<Progress>>,
}

impl Terminal {
    /// `directory` is where the run's report will be. With `table_on_error`, the final table goes to stderr instead of
    /// stdout.
    pub fn new(style: Style, directory: PathBuf, table_on_error: bool) -> Self {
        let progress: Arc<Mutex<Progress>> = Arc::default();
        Self {
            style,
            directory,
            table_on_error,
            live: Live::new(style.live, progress.clone()),
            progress,
            last_line_ms: 0,
            silence_ms: FIRST_SILENCE_MS,
            printed_messages: BTreeSet::new(),
            header: None,
        }
    }

    /// The output line for an event, if any. Truncated unless verbose.
    fn line(&self, record: &Record) -> Option<String> {
        let event = &record.event;
        if self.style.verbose {
            let line = lines::essential(event).or_else(|| lines::progress(event));
            return line.or_else(|| lines::verbose(event, self.header.as_ref()));
        }
        let line = lines::essential(event).or_else(|| match event {
            _ if self.style.live => None,
            Event::Waiting { .. } if record.at_ms < self.last_line_ms.saturating_add(self.silence_ms) => None,
            Event::Waiting { .. } => lines::waiting(event),
            event => lines::progress(event),
        })?;
        let width = if matches!(event, Event::Checked { .. }) { CHECK_WIDTH } else { LOG_WIDTH };
        // The ellipsis takes one character.
        Some(line.lines().map(|line| shortened(&without_repeats(line), width - 1)).collect::<Vec<String>>().join("\n"))
    }

    /// Whether an earlier event printed the same message. Several scenarios may have the same remark or warning, and a
    /// search sees the same failure in each replay.
    fn is_repeated(&mut self, event: &Event) -> bool {
        let key = match event {
            Event::Remark { remark } => remark.to_string(),
            _ if self.style.verbose => return false,
            Event::Checked { result, .. } if result.outcome == Outcome::Warning => {
                format!("{}: {}", result.check.title(), result.finding)
            }
            Event::Checked { result, .. } if result.is_failed() && self.progress.lock().is_search() => {
                format!("{} {}", result.check.id.name(), result.check.subject_name())
            }
            _ => return false,
        };
        !self.printed_messages.insert(key)
    }

    /// The text to print for the next event. Waiting lines are printed only after a period without output.
    pub fn output(&mut self, record: &Record) -> Option<String> {
        if self.is_repeated(&record.event) {
            return None;
        }
        if let Event::RunStarted(header) = &record.event {
            self.header = Some(header.clone());
        }
        let mut progress = self.progress.lock();
        progress.add(record);
        let is_milestone = match record.event {
            Event::ScenarioStarted { .. } => progress.is_search(),
            Event::ScenarioFinished { .. } => !progress.is_search(),
            _ => false,
        };
        let progress_text = progress.text(record.at_ms).filter(|_| !self.style.live && is_milestone);
        drop(progress);
        let line = self.line(record)?;
        let line_with_progress = progress_text
            .map(|progress| format!("{line} ({progress})"))
            .filter(|text| text.chars().count() < LOG_WIDTH);
        let line = line_with_progress.unwrap_or(line);
        self.last_line_ms = record.at_ms;
        if matches!(record.event, Event::Waiting { .. }) {
            self.silence_ms = (2 * self.silence_ms).min(LONGEST_SILENCE_MS);
        }
        Some(printable(&line))
    }
}

impl Reporter for Terminal {
    fn event(&mut self, record: &Record, _: &RunModel) {
        if let Some((scenario, text)) = lines::live(&record.event) {
            self.live.say(scenario, &printable(&text).replace('\n', " "));
        }
        if let Some(scenario) = lines::ended(&record.event) {
            self.live.end(scenario);
        }
        if let Some(line) = self.output(record) {
            self.live.print(&line);
        }
    }

    fn finish(&mut self, run: &RunModel) -> Result<(), String> {
        self.live.clear();
        let details = if self.style.verbose { table::details(run) + "\n" } else { String::new() };
        let table = without_commands(&(details + &table::render(run, &self.directory, self.style.colour)));
        if self.table_on_error {
            eprintln!("\n{}", table.trim_end());
            return Ok(());
        }
        match writeln!(std::io::stdout(), "\n{}", table.trim_end()) {
            // The reader has closed the pipe, as `head` does.
            Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(format!("cannot write the summary: {error}")),
            _ => Ok(()),
        }
    }
}

/// The lines that are redrawn on a terminal: one for the run's progress, one for each running scenario, and one for the
/// current stage.
struct Live {
    lines: MultiProgress,
    is_shown: bool,
    run: ProgressBar,
    /// The live lines by scenario; the key `None` is the line of the current stage.
    others: BTreeMap<Option<String>, ProgressBar>,
}

impl Live {
    fn new(is_shown: bool, progress: Arc<Mutex<Progress>>) -> Self {
        let target = if is_shown { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        let lines = MultiProgress::with_draw_target(target);
        // Compute the progress text on every redraw, since minutes may pass without an event.
        let write = move |_: &ProgressState, out: &mut dyn std::fmt::Write| {
            let now_ms = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| micros(since) / 1000);
            let text = progress.lock().text(now_ms);
            let _ = out.write_str(text.as_deref().unwrap_or("preparing"));
        };
        let style = ProgressStyle::with_template("{progress:.bold} ({elapsed} so far)")
            .map(|style| style.with_key("progress", write));
        let run = Self::add(&lines, is_shown, style.ok());
        Self { lines, is_shown, run, others: BTreeMap::new() }
    }

    fn add(lines: &MultiProgress, is_shown: bool, style: Option<ProgressStyle>) -> ProgressBar {
        let line = lines.add(ProgressBar::new_spinner());
        style.into_iter().for_each(|style| line.set_style(style));
        if is_shown {
            line.enable_steady_tick(Duration::from_millis(250));
        }
        line
    }

    /// Sets the text of a scenario's live line, or of the stage's line if `scenario` is `None`. Adds the line if
    /// necessary.
    fn say(&mut self, scenario: Option<&str>, text: &str) {
        let lines = &self.lines;
        let is_shown = self.is_shown;
        let line = self.others.entry(scenario.map(str::to_owned)).or_insert_with(|| {
            Self::add(
                lines,
                is_shown,
                ProgressStyle::with_template("{spinner} {prefix:.bold}{wide_msg} {elapsed}").ok(),
            )
        });
        line.set_prefix(scenario.map_or(String::new(), |name| format!("{name}  ")));
        line.set_message(text.to_owned());
    }

    fn end(&mut self, scenario: Option<&str>) {
        if let Some(line) = self.others.remove(&scenario.map(str::to_owned)) {
            line.finish_and_clear();
            self.lines.remove(&line);
        }
    }

    /// Prints a permanent line above the live lines.
    fn print(&self, line: &str) {
        if !self.is_shown || self.lines.println(line).is_err() {
            eprintln!("{line}");
        }
    }

    fn clear(&mut self) {
        self.others.values().chain([&self.run]).for_each(ProgressBar::finish_and_clear);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{header, judged, observations};

    const LOG: Style = Style { live: false, colour: false, verbose: false };

    fn waiting(waited_ms: u64) -> Event {
        Event::Waiting {
            scenario: Some("redis.failover".into()),
            what: "the steady state".into(),
            last_seen: format!("job init not complete {}", "x".repeat(500)),
            waited_ms,
            deadline_ms: 300_000,
        }
    }

    /// The log lines for events that arrive `every_ms` apart.
    fn log(style: Style, every_ms: u64, events: &[Event]) -> Vec<String> {
        let mut terminal = Terminal::new(style, PathBuf::new(), false);
        let mut printed = Vec::new();
        for (number, event) in events.iter().enumerate() {
            let record = Record::new(1_000_000 + number as u64 * every_ms, event.clone());
            printed.extend(terminal.line(&record));
            terminal.event(&record, &RunModel::default());
        }
        printed
    }

    #[test]
    fn waiting_lines_are_logged_at_growing_intervals() {
        let waits: Vec<Event> = (0..=60).map(|minute| waiting(minute * 60_000)).collect();
        let lines = log(LOG, 60_000, &waits);
        let expected = ["0ms", "2m", "6m", "14m", "22m", "30m", "38m", "46m", "54m"];
        assert_eq!(lines.len(), expected.len(), "{lines:?}");
        for (line, after) in lines.iter().zip(expected) {
            assert!(line.contains(&format!("({after} of 5m)")), "{after}: {line}");
        }
        assert!(
            lines[0].starts_with("[redis.failover] waiting for the steady state (0ms of 5m): job init"),
            "{lines:?}"
        );
        assert!(lines.iter().all(|line| line.chars().count() <= LOG_WIDTH), "{lines:?}");
    }

    #[test]
    fn passed_checks_are_lines_for_verbose_only_and_failed_ones_always() {
        let checked = |outcome| Event::Checked { scenario: "a".into(), result: observations(outcome).checks.remove(0) };
        let events = [checked(Outcome::Passed), checked(Outcome::Failed)];
        let live = Style { live: true, ..LOG };
        for (style, expected) in [(LOG, 1), (live, 1), (Style { verbose: true, ..LOG }, 2)] {
            assert_eq!(log(style, 1, &events).len(), expected, "{style:?}");
        }
    }

    #[test]
    fn a_failed_check_has_a_line_in_each_scenario_and_a_warning_in_the_first() {
        for (outcome, start, count) in [
            (Outcome::Failed, "[a] check failed: expected that a replica takes over", 2),
            (Outcome::Warning, "[a] warning: ", 1),
        ] {
            let mut terminal = Terminal::new(LOG, PathBuf::new(), false);
            let result = observations(outcome).checks.remove(0);
            let records = ["a", "b"]
                .map(|scenario| Record::new(0, Event::Checked { scenario: scenario.into(), result: result.clone() }));
            let lines: Vec<String> = records.iter().filter_map(|record| terminal.output(record)).collect();
            assert!(lines.len() == count && lines[0].starts_with(start), "{lines:?}");
        }
    }

    #[test]
    fn live_lines_take_the_place_of_progress() {
        let events = [header(&["a"]), judged("a", Outcome::Passed)];
        assert_eq!(log(LOG, 1, &events).len(), 2);
        assert_eq!(log(Style { live: true, ..LOG }, 1, &events), ["[a] passed after 1m1s"]);
    }
}
