//! The final table of a run's verdicts, as text.

use crate::model::{RunModel, ScenarioOutcome};
use crate::promises::by_section;
use crate::repeats::{self, Repeated};
use crate::text;
use crate::text::metric::{is_negligible, with_limit};
use crate::{conclusion, coverage, exposure, promises};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::terminal::printable;
use gauntlet_core::verdict::SkipReason;
use gauntlet_core::words::{plural, shortened};
use gauntlet_core::{Metric, Verdict, names};
use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

/// Maximum line width in characters. CI logs wrap longer lines; the HTML report has the full text.
pub const WIDTH: usize = 160;

/// How many of the longest stages and phases are shown.
const LONGEST: usize = 6;

/// Number of metrics shown per scenario, closest to their limits first.
const METRICS: usize = 3;

/// Maximum number of reasons per scenario, and of lines per reason. A reason may quote a diff or a log.
const REASONS: usize = 10;
const LINES_OF_REASON: usize = 12;

/// Maximum lines to which one line of a reason is wrapped.
const OF_ONE_LINE: usize = 3;

/// Maximum lines per caveat: enough to name what ran in place of each image of a large system.
const OF_ONE_CAVEAT: usize = 10;

/// Renders the scenarios, the workloads and the report's path, and last the verdict. `colour` highlights the verdicts.
pub fn render(run: &RunModel, directory: &Path, colour: bool) -> String {
    let mut rows = String::new();
    let width = run.outcomes.iter().map(|outcome| outcome.scenario.len()).max().unwrap_or(0);
    let (skipped, run_or_tried): (Vec<&ScenarioOutcome>, Vec<&ScenarioOutcome>) =
        run.outcomes.iter().partition(|outcome| matches!(outcome.verdict, Verdict::Skipped { .. }));
    for outcome in run_or_tried {
        line(&mut rows, run, outcome, width, colour);
    }
    let mut text = reasons_of_skips(run, &skipped);
    for name in run.unjudged() {
        let _ = writeln!(text, "  {name:width$}  no verdict: the run ended early");
    }
    if run.outcomes.is_empty() {
        for error in &run.errors {
            let message = format!("could not {}: {}", error.stage.title(), error.message);
            for line in message.lines().flat_map(|line| wrapped(line, 0)) {
                let _ = writeln!(text, "{line}");
            }
        }
    }
    text.push('\n');
    text.push_str(&workloads(run));
    text.push_str(&limits_of_tests(run));
    text.push_str(&promises_by_result(run));
    for repeated in repeats::from_run(run) {
        let _ = write!(text, "{}", repetitions(&repeated));
    }
    let times: Vec<String> = run.times.totals().into_iter().take(LONGEST).map(|(what, ms)| spent(what, ms)).collect();
    if !times.is_empty() {
        let _ = writeln!(text, "time spent: {}", times.join(", "));
    }
    let seed = run.header.as_ref().map_or(String::new(), |header| format!("seed {}, ", header.seed));
    let _ = writeln!(text, "{seed}report: {}", directory.display());
    let _ = writeln!(text, "JUnit: {}", directory.join("junit.xml").display());
    let _ = writeln!(text, "\n{}", conclusion::line(run));
    notes(run) + &rows + &printable(&text)
}

/// How the deployment was run, where that differs from its manifests.
fn notes(run: &RunModel) -> String {
    let images = run.images().map(|(image, resolved)| format!("{image}: {resolved}"));
    let unexpected = run.unexpected().map(|differs| format!("note: {differs}"));
    let notes = run.caveats().into_iter().chain(images).chain(unexpected);
    let lines: Vec<String> = notes.flat_map(|note| wrapped_to(&note, 0, OF_ONE_CAVEAT)).collect();
    if lines.is_empty() { String::new() } else { lines.join("\n") + "\n\n" }
}

/// What was tested of each workload, in aligned columns.
fn workloads(run: &RunModel) -> String {
    let mut rows = coverage::rows(run);
    if rows.is_empty() {
        return String::new();
    }
    rows.insert(0, coverage::COLUMNS.map(str::to_owned));
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let line = |row: &[String; 5]| {
        let cells: String =
            row.iter().enumerate().map(|(column, cell)| format!("  {cell:0$}", width(column))).collect();
        fitting(cells.trim_end(), 0) + "\n"
    };
    rows.iter().map(line).collect::<String>() + "\n"
}

/// What a search has tried, the warnings, and the gaps.
fn limits_of_tests(run: &RunModel) -> String {
    let gaps = coverage::gaps(run).into_iter().map(|gap| format!("gap: {gap}"));
    let all = exposure::lines(run).into_iter().chain(run.warnings()).chain(gaps);
    all.flat_map(|text| wrapped_to(&text, 0, OF_ONE_CAVEAT)).map(|line| line + "\n").collect()
}

/// How many promises were judged, and the result of each.
fn promises_by_result(run: &RunModel) -> String {
    let promises = promises::judge_all(run);
    let groups = text::promise::by_result(&promises);
    let groups = groups.iter().flat_map(|group| wrapped_to(&format!("  {group}"), 0, usize::MAX));
    text::promise::headline(&promises).into_iter().chain(groups).map(|line| line + "\n").collect()
}

/// Renders every promise with its result and reason, by document section, for verbose output.
pub fn promises(run: &RunModel) -> String {
    let promises = promises::judge_all(run);
    let mut text = String::new();
    for (section, promises) in by_section(&promises) {
        let _ = writeln!(text, "{}", printable(section));
        for promise in promises {
            let why = text::promise::why(&promise.result).map_or(String::new(), |why| format!(": {why}"));
            let word = text::promise::word(&promise.result);
            let promised = promise.promised;
            let line = format!("  {word:16}  {} ({}){why}", promised.says, promised.id);
            let _ = writeln!(text, "{}", printable(&line).replace('\n', " "));
        }
    }
    text
}

fn spent(what: &str, ms: u64) -> String {
    // Whole seconds are precise enough here.
    format!("{what} {}", HumanDuration(Duration::from_secs(ms.div_ceil(1000))))
}

/// At most [`LINES_OF_REASON`] lines. If they quote a log, its end stays, since that has the cause.
fn first_lines(mut lines: Vec<String>) -> Vec<String> {
    let Some(more) = lines.len().checked_sub(LINES_OF_REASON).filter(|more| *more > 1) else { return lines };
    let log = lines.iter().take(LINES_OF_REASON / 2).position(|line| line.ends_with("its last log lines:"));
    let (from, word) = log.map_or((LINES_OF_REASON, "and"), |at| (at + 1, "after"));
    lines.splice(from..from + more, [format!("    {word} {} in the HTML report", plural(more, "more line"))]);
    lines
}

fn line(text: &mut String, run: &RunModel, outcome: &ScenarioOutcome, width: usize, colour: bool) {
    let took = HumanDuration(Duration::from_millis(outcome.took_ms)).to_string();
    let name = printable(&outcome.scenario);
    let start = |word: &str| format!("  {name:width$}  {word} {took:>7}  ");
    let word = format!("{:12}", outcome.verdict.word());
    // Colour codes have no width.
    let metrics = metrics(outcome, WIDTH.saturating_sub(start(&word).chars().count()));
    let word = if colour { format!("\x1b[{}m{word}\x1b[0m", paint(&outcome.verdict)) } else { word };
    let _ = writeln!(text, "{}", (start(&word) + &printable(&metrics)).trim_end());
    let reasons =
        outcome.reasons(run).into_iter().chain(outcome.expected_failure_reasons(run)).chain(outcome.unconfirmed());
    let mut reasons: Vec<String> = reasons.collect();
    if reasons.len() > REASONS {
        let more = reasons.split_off(REASONS).len();
        reasons.push(format!("and {more} more in the HTML report"));
    }
    let lines = |reason: &String| first_lines(reason.lines().flat_map(|line| wrapped(line, 6)).collect());
    for line in reasons.iter().flat_map(lines) {
        let _ = writeln!(text, "      {line}");
    }
    if matches!(outcome.verdict, Verdict::Failed | Verdict::Inconclusive { .. }) {
        if let Some(directory) = &outcome.diagnostics {
            let _ = writeln!(text, "      diagnostics: {directory}");
        }
        let _ = writeln!(text, "      run again: {}", continued(&outcome.rerun));
    }
}

/// Scenarios that do not apply share a line, and so do those that were skipped for the same reason.
fn reasons_of_skips(run: &RunModel, skipped: &[&ScenarioOutcome]) -> String {
    let does_not_apply = |outcome: &ScenarioOutcome| {
        matches!(outcome.verdict, Verdict::Skipped { reason: SkipReason::NotApplicable { .. } })
    };
    let count = skipped.iter().filter(|outcome| does_not_apply(outcome)).count();
    let mut reasons: Vec<(String, Vec<&str>)> = Vec::new();
    for outcome in skipped {
        let why = match does_not_apply(outcome) && count > 1 {
            true => "they do not apply; the HTML report says why".to_owned(),
            false => outcome.reasons(run).join("; "),
        };
        match reasons.iter_mut().find(|(known, _)| *known == why) {
            Some((_, scenarios)) => scenarios.push(&outcome.scenario),
            None => reasons.push((why, vec![&outcome.scenario])),
        }
    }
    let line = |(why, scenarios): &(String, Vec<&str>)| {
        fitting(&format!("  skipped ({why}): {}", scenarios.join(", ")), 0) + "\n"
    };
    reasons.iter().map(line).collect()
}

/// Truncates a text to one line at this indentation.
pub(crate) fn fitting(text: &str, indentation: usize) -> String {
    shortened(&printable(text).replace('\n', " "), WIDTH - indentation - 1)
}

/// Wraps a text at this indentation, with a hanging indent. Text beyond the line limit is truncated.
fn wrapped(text: &str, indentation: usize) -> Vec<String> {
    wrapped_to(text, indentation, OF_ONE_LINE)
}

fn wrapped_to(text: &str, indentation: usize, most_lines: usize) -> Vec<String> {
    let text = printable(text);
    let own = text.len() - text.trim_start().len();
    let mut rest = text.trim_start();
    let mut inside = own;
    let mut lines = Vec::new();
    loop {
        let room = WIDTH - indentation - inside - 1;
        let more = rest.char_indices().nth(room).map(|(at, _)| rest[..at].rfind(' ').map_or(at, |space| space + 1));
        let Some(end) = more.filter(|_| lines.len() + 1 < most_lines) else {
            lines.push(" ".repeat(inside) + &shortened(rest, room));
            return lines;
        };
        lines.push(" ".repeat(inside) + rest[..end].trim_end());
        (rest, inside) = (&rest[end..], own + 2);
    }
}

/// Wraps a command with shell line continuations.
fn continued(command: &str) -> String {
    let mut text = String::new();
    let mut room = WIDTH - "      run again: ".len();
    for word in command.split(' ') {
        if word.len() + " \\".len() > room && !text.is_empty() {
            text.push_str("\\\n          ");
            room = WIDTH - 10;
        }
        text.push_str(word);
        text.push(' ');
        room = room.saturating_sub(word.len() + 1);
    }
    text.trim_end().to_owned()
}

/// A scenario's pass rate, and each repetition's result if they differ.
fn repetitions(repeated: &Repeated) -> String {
    let mut text = format!("{}: {}\n", repeated.scenario, repeated.rate());
    if !repeated.differs {
        return text;
    }
    for repetition in &repeated.repetitions {
        let measured = repeated.metrics.iter().zip(&repetition.metrics).filter(|(_, value)| !value.is_empty());
        let measured: Vec<String> = measured.map(|(name, value)| format!("{name} {value}")).collect();
        let found = repetition
            .found
            .iter()
            .map(|found| printable(found).replace('\n', " "))
            .collect::<Vec<String>>()
            .join("; ");
        let line = format!(
            "    {:12} {:12} {:>7}  {}  {found}",
            repetition.name,
            repetition.verdict,
            repetition.took,
            measured.join(", ")
        );
        let _ = writeln!(text, "{}", shortened(line.trim_end(), WIDTH - 1));
    }
    text
}

/// The most relevant metrics that fit in `room` characters, ordered by how close each is to its limit.
fn metrics(outcome: &ScenarioOutcome, room: usize) -> String {
    let share = |metric: &Metric| match metric.id.as_str() {
        // What is tolerated comes right after what has failed.
        names::TOLERATED_OUTAGE | names::UNSYNCED_WRITES_LOST => 1.0,
        _ => metric.limit.map_or(-1.0, |limit| metric.value / limit.max(f64::MIN_POSITIVE)),
    };
    // Tiny values are shown only if they have a limit.
    let says_something = |metric: &&Metric| metric.limit.is_some() || !is_negligible(metric);
    let mut metrics: Vec<&Metric> = outcome.metrics.iter().filter(says_something).collect();
    // A share of failures leaves out the requests of tolerated outages, and would seem to deny their outage.
    if metrics.iter().any(|metric| metric.id.as_str() == names::TOLERATED_OUTAGE) {
        metrics.retain(|metric| metric.id.as_str() != names::FAILED_REQUESTS || metric.value > 0.0);
    }
    // Among metrics without a limit, the longest unavailability comes first.
    let gap = |metric: &Metric| if metric.id.as_str() == names::LONGEST_UNAVAILABILITY { metric.value } else { -1.0 };
    metrics.sort_by(|one, other| share(other).total_cmp(&share(one)).then(gap(other).total_cmp(&gap(one))));
    let mut text = String::new();
    for metric in metrics.into_iter().take(METRICS).map(with_limit) {
        let separator = if text.is_empty() { "" } else { ", " };
        if text.chars().count() + separator.len() + metric.chars().count() <= room {
            text.push_str(separator);
            text.push_str(&metric);
        }
    }
    text
}

fn paint(verdict: &Verdict) -> u8 {
    match verdict {
        Verdict::Passed(_) => 32,
        Verdict::Failed => 31,
        Verdict::Inconclusive { .. } => 33,
        Verdict::Skipped { .. } => 36,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{an_unconfirmed_promise_seems_to_fail, every_verdict};
    use crate::repeats::Repetition;
    use gauntlet_core::Subject;

    #[test]
    fn the_table_says_what_happened_why_and_how_to_see_it_again() {
        let text = render(&every_verdict(), Path::new("reports/r"), false);
        for expected in [
            "a.passed        passed          1m1s  failover time 9.1 of 12 s",
            "b.failed        failed",
            "      Failed: A replica takes over (redis.failover, guide, chapter 5)\n",
            "        expected: a replica takes over from the lost primary; seen: after 9.1 s",
            "run again: gauntlet run --seed 42 --exact --only b.failed",
            "      lost the cluster",
            "  skipped (nothing to test): d.skipped",
            "1 passed, 1 failed, 1 inconclusive, 1 skipped",
            "seed 42, report: reports/r",
            "JUnit: reports/r/junit.xml",
        ] {
            assert!(text.contains(expected), "{expected:?} is not in\n{text}");
        }
    }

    #[test]
    fn an_unconfirmed_promise_that_seems_to_fail_is_neither_passed_nor_failed() {
        let text = render(&an_unconfirmed_promise_seems_to_fail(), Path::new("r"), false);
        assert!(text.contains("  a  inconclusive"), "{text}");
        assert!(
            text.contains("      warning (promise not confirmed): a replica takes over from the lost primary"),
            "{text}"
        );
        assert!(!text.contains("passed") && !text.contains("failed"), "{text}");
        assert!(text.contains("1 of 1 promises are unconfirmed and affect no verdict"), "{text}");
    }

    #[test]
    fn repetitions_that_differ_stand_side_by_side_below_their_rate() {
        let text = render(&crate::repeats::tests::repetitions(), Path::new("r"), false);
        let rate = text.find("a: 2 of 3 passed: 67 %, between 21 and 94 % at 95 % confidence").unwrap();
        let failed = text
            .find(
                "    a#2          failed          1m1s  failover time 9.1 s  a replica takes over from \
                 the lost primary",
            )
            .unwrap();
        assert!(rate < failed, "{text}");
    }

    #[test]
    fn a_long_error_of_the_set_up_is_wrapped_and_keeps_its_lines() {
        let message = format!("{}\nhint: use another context", "refused ".repeat(40));
        let error = crate::model::StageError { stage: gauntlet_core::event::Stage::Apply, message, hints: vec![] };
        let mut run = RunModel::from_records([]);
        run.errors.push(error);
        let text = render(&run, Path::new("r"), false);
        assert!(text.lines().all(|line| line.len() <= WIDTH), "{text}");
        assert_eq!(text.matches("refused").count(), 40, "{text}");
        assert!(text.contains("\nhint: use another context\n"), "{text}");
    }

    #[test]
    fn a_long_command_is_wrapped_with_line_continuations() {
        let command = format!("gauntlet run {}", "--expect-digest 0123456789 ".repeat(20));
        let text = continued(command.trim_end());
        assert!(text.lines().count() > 2 && text.lines().all(|line| line.len() <= WIDTH), "{text}");
        assert_eq!(text.replace("\\\n          ", ""), command.trim_end());
        assert_eq!(continued("gauntlet run a"), "gauntlet run a");
    }

    #[test]
    fn a_long_reason_is_wrapped() {
        assert_eq!(wrapped("  short", 6), ["  short"]);
        let text = format!("  expected: {}the end", "a little more ".repeat(12));
        let lines = wrapped(&text, 6);
        assert!(lines.len() == 2 && lines[1].starts_with("    ") && lines[1].ends_with("the end"), "{lines:?}");
        assert_eq!(lines.join(" ").split_whitespace().collect::<String>(), text.split_whitespace().collect::<String>());
        let endless = wrapped(&"word ".repeat(500), 6);
        assert!(endless.len() == OF_ONE_LINE && endless[2].ends_with('…'), "{endless:?}");
        assert!(endless.iter().chain(&lines).all(|line| line.chars().count() + 6 <= WIDTH));
    }

    #[test]
    fn no_line_is_wider_than_a_log_shows() {
        let endless = |verdict| {
            let found = vec!["word ".repeat(100)];
            Repetition { name: "a".into(), verdict, took: "1s".into(), metrics: vec![], found }
        };
        let both = ["failed", "inconclusive"].map(endless).into();
        let repeated =
            Repeated { scenario: "a".into(), passed: 0, judged: 2, metrics: vec![], repetitions: both, differs: true };
        let text = render(&every_verdict(), Path::new("reports/r"), false) + &repetitions(&repeated);
        assert!(text.lines().all(|line| line.chars().count() <= WIDTH), "{text}");
    }

    #[test]
    fn only_metrics_that_fit_into_the_line_are_shown() {
        let mut run = every_verdict();
        let of_client = |letters: usize, value: f64| {
            let metric = Metric::seconds(names::LONGEST_UNAVAILABILITY, value).limit(12.0);
            Metric { subject: Some(Subject::client("x".repeat(letters))), ..metric }
        };
        run.outcomes[0].metrics = vec![of_client(30, 11.0), of_client(90, 10.0), of_client(4, 9.0)];
        for colour in [false, true] {
            let text = render(&run, Path::new("r"), colour);
            let line = text.lines().find(|line| line.contains("a.passed")).unwrap();
            let long = "x".repeat(30);
            let short = "xxxx";
            let expected =
                format!("longest unavailability ({long}) 11 of 12 s, longest unavailability ({short}) 9 of 12 s");
            assert!(line.ends_with(&expected), "{line}");
        }
    }

    #[test]
    fn escape_sequences_in_system_output_are_escaped() {
        assert!(!render(&every_verdict(), Path::new("r"), false).contains('\u{1b}'));
    }

    #[test]
    fn the_longest_unavailability_comes_first_among_metrics_without_a_limit() {
        let client_metric =
            |id, name: &str, value| Metric { subject: Some(Subject::client(name)), ..Metric::seconds(id, value) };
        let mut outcome = every_verdict().outcomes.remove(0);
        outcome.metrics = vec![
            client_metric(names::LATENCY_P50, "ads", 3.0),
            client_metric(names::LONGEST_UNAVAILABILITY, "ads", 0.1),
            client_metric(names::LONGEST_UNAVAILABILITY, "web", 46.0),
        ];
        assert_eq!(metrics(&outcome, 40), "longest unavailability (web) 46 s");
    }
    #[test]
    fn long_reasons_keep_their_beginning_or_the_end_of_their_log() {
        for (first, last) in
            [("failed", "and 3 more lines in the HTML report"), ("etcd died; its last log lines:", "14")]
        {
            let lines = first_lines([first.to_owned()].into_iter().chain((1..=14).map(|n| n.to_string())).collect());
            assert_eq!((lines.len(), &*lines[0], lines[LINES_OF_REASON].trim()), (LINES_OF_REASON + 1, first, last));
        }
    }
}
