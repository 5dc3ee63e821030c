//! The summary at the end of a run, as text for a terminal of 80 columns, and the details that `--verbose` adds.

use crate::lists::grouped;
use crate::model::{RunModel, ScenarioOutcome};
use crate::promises::by_section;
use crate::repeats::{self, Repeated};
use crate::text::metric::{is_negligible, with_limit};
use crate::text::quote::without_repeats;
use crate::times::duration;
use crate::wrap::{self, WIDTH, prose};
use crate::{conclusion, coverage, exposure, promises, text};
use gauntlet_findings::terminal::printable;
use gauntlet_findings::words::{plural, shortened};
use gauntlet_recording::Verdict;
use gauntlet_recording::verdict::SkipReason;
use std::fmt::Write as _;
use std::path::Path;

/// How many of the longest stages and phases are shown.
const MAX_TIME_ENTRIES: usize = 6;

/// Maximum number of reasons per scenario, and of lines per reason. A reason may quote a diff or a log.
const MAX_REASONS: usize = 10;
const MAX_REASON_LINES: usize = 12;

/// Maximum characters of one line of a reason, before it is wrapped. The HTML report has the full text.
const MAX_LINE_CHARS: usize = 480;

/// Maximum characters of a note: enough to name what ran in place of each image of a large system.
const MAX_NOTE_CHARS: usize = 1600;

/// The minimum width of the `faults` column in the table of workloads.
const FAULTS_WIDTH: usize = 18;

/// Options that are left out of the printed rerun command. The `--expect-*` options only compare the rerun with this
/// run, and `--cluster embedded` is the default.
const OMITTED_OPTIONS: [&str; 3] = ["--expect-digest ", "--expect-placement ", "--cluster embedded "];

/// Renders the summary: the scenarios, the workloads, the report's path and finally the verdict. With `colour`, the
/// verdicts are highlighted.
pub fn render(run: &RunModel, directory: &Path, colour: bool) -> String {
    let seed = run.header.as_ref().map_or(String::new(), |header| format!("seed: {}\n", header.seed));
    let report = prose(&format!("report: {}", directory.join("index.html").display()), 0);
    let sections = [
        notes(run),
        scenarios(run, directory, colour) + &errors(run),
        totals(run),
        workloads(run),
        run.warnings().iter().map(|warning| note(warning, 0)).collect(),
        not_tested(run),
        seed + &report,
        prose(&conclusion::line(run), 0),
    ];
    paragraphs(sections)
}

/// Renders what `--verbose` adds: every promise, the measurements, the faults of a search, and where the time went.
pub fn details(run: &RunModel) -> String {
    let groups = text::promise::by_result(&promises::judge_all(run));
    let times: Vec<String> =
        run.times.totals().into_iter().take(MAX_TIME_ENTRIES).map(|(what, ms)| spent(what, ms)).collect();
    paragraphs([
        promises(run),
        groups.iter().map(|group| prose(group, 0)).collect(),
        run.outcomes.iter().map(measurements).collect(),
        repeats::from_run(run).iter().filter(|repeated| repeated.differs).map(repetitions).collect(),
        exposure::lines(run).iter().map(|line| prose(line, 0)).collect(),
        if times.is_empty() { String::new() } else { prose(&format!("time spent: {}", times.join(", ")), 0) },
    ])
}

fn paragraphs(sections: impl IntoIterator<Item = String>) -> String {
    sections.into_iter().filter(|section| !section.is_empty()).collect::<Vec<String>>().join("\n")
}

fn note(text: &str, indentation: usize) -> String {
    shortened(text, MAX_NOTE_CHARS).lines().map(|line| prose(&without_repeats(line), indentation)).collect()
}

/// Notes on how the run differed from the manifests, such as images that were replaced, and other caveats.
fn notes(run: &RunModel) -> String {
    let images = run.images().map(|(image, resolved)| format!("{image}: {resolved}"));
    let unexpected = run.unexpected().map(|differs| format!("note: {differs}"));
    run.caveats().into_iter().chain(images).chain(unexpected).map(|text| note(&text, 0)).collect()
}

/// A line for each scenario that ran, followed by its reasons if it did not pass. The scenarios that did not run are
/// listed last.
fn scenarios(run: &RunModel, directory: &Path, colour: bool) -> String {
    let (skipped, executed): (Vec<&ScenarioOutcome>, Vec<&ScenarioOutcome>) =
        run.outcomes.iter().partition(|outcome| matches!(outcome.verdict, Verdict::Skipped { .. }));
    let name_width = executed.iter().map(|outcome| outcome.scenario.len()).max().unwrap_or(0);
    let verdict_width = executed.iter().map(|outcome| outcome.verdict.word().len()).max().unwrap_or(0);
    let mut text = String::new();
    for outcome in executed {
        let word = format!("{:verdict_width$}", outcome.verdict.word());
        let word = if colour { format!("\x1b[{}m{word}\x1b[0m", ansi_colour(&outcome.verdict)) } else { word };
        let took = duration(outcome.took_ms);
        let _ = writeln!(text, "  {:name_width$}  {word}  {took}", printable(&outcome.scenario));
        text.push_str(&reasons(run, outcome, directory));
        text.push_str(&next_steps(outcome, directory));
    }
    text.push_str(&skipped_scenarios(run, &skipped));
    let unsupported = Vec::from_iter(crate::scope::unsupported(run)).join(",");
    if !unsupported.is_empty() {
        text.push_str(&note(&format!("to leave out what this cluster cannot run: --skip {unsupported}"), 2));
    }
    text.extend(
        run.unjudged().iter().map(|name| prose(&format!("{name:name_width$}  inconclusive: the run ended early"), 2)),
    );
    text
}

fn reasons(run: &RunModel, outcome: &ScenarioOutcome, directory: &Path) -> String {
    let mut reasons = outcome.brief_reasons(run, directory);
    reasons.extend(outcome.expected_failure_reasons(run));
    reasons.extend(outcome.unconfirmed());
    if reasons.len() > MAX_REASONS {
        let more = reasons.split_off(MAX_REASONS).len();
        reasons.push(format!("and {more} more in the HTML report"));
    }
    let lines = |reason: &String| {
        truncate_reason(reason.lines().map(|line| shortened(&without_repeats(line), MAX_LINE_CHARS)).collect())
    };
    reasons.iter().flat_map(lines).map(|line| prose(&line, 4)).collect()
}

/// For a scenario that did not pass, the path of its diagnostics and the command that runs it again.
fn next_steps(outcome: &ScenarioOutcome, directory: &Path) -> String {
    // A search that found failures needs no rerun command, since each failure is listed with its own command.
    let has_findings = outcome.observations.searched.as_ref().is_some_and(|search| !search.findings.is_empty());
    if has_findings || !matches!(outcome.verdict, Verdict::Failed | Verdict::Inconclusive { .. }) {
        return String::new();
    }
    let path = outcome.diagnostics.as_ref().map(|path| directory.join(path));
    let diagnostics = path.map_or(String::new(), |path| prose(&format!("diagnostics: {}", path.display()), 4));
    let mut arguments = wrap::arguments(&outcome.rerun);
    arguments.retain(|argument| !OMITTED_OPTIONS.iter().any(|option| format!("{argument} ").starts_with(option)));
    let advice = text::rerun::values_to_pass_again(&outcome.rerun).map(|advice| prose(&advice, 4)).unwrap_or_default();
    printable(&(diagnostics + &wrap::command("    run again: ", &arguments, 6) + &advice))
}

/// The errors of a run that ended before any scenario.
fn errors(run: &RunModel) -> String {
    let errors = run.errors.iter().filter(|_| run.outcomes.is_empty());
    errors.map(|error| note(&format!("could not {}: {}", error.stage.title(), error.message), 0)).collect()
}

/// The pass rates of repeated scenarios, the sum of a search's shards, and how many promises were checked.
fn totals(run: &RunModel) -> String {
    let rates =
        repeats::from_run(run).into_iter().map(|repeated| format!("{}: {}", repeated.scenario, repeated.rate()));
    let promise_summary = text::promise::headline(&promises::judge_all(run));
    rates.chain(exposure::of_shards(run)).chain(promise_summary).map(|line| prose(&line, 0)).collect()
}

/// The table that shows how each workload was tested. A long list of faults wraps within the last column, unless that
/// column would be too narrow.
fn workloads(run: &RunModel) -> String {
    let mut rows = coverage::rows(run);
    if rows.is_empty() {
        return String::new();
    }
    rows.insert(0, coverage::COLUMNS.map(str::to_uppercase));
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let line = |row: &[String; 5]| {
        let [cells @ .., faults] = row;
        let cells: String =
            cells.iter().enumerate().map(|(column, cell)| format!("{cell:0$}  ", width(column))).collect();
        let cells = printable(&cells);
        let faults_column = (2 + cells.chars().count()).min(WIDTH - FAULTS_WIDTH);
        wrap::hanging(&(cells + &printable(faults)), 2, faults_column)
    };
    rows.iter().map(line).chain(coverage::verified_without_writes(run).map(|text| note(&text, 2))).collect()
}

fn not_tested(run: &RunModel) -> String {
    let items: String = coverage::gaps(run).iter().map(|gap| note(&format!("- {gap}"), 2)).collect();
    if items.is_empty() { items } else { format!("not tested:\n{items}") }
}

/// Every promise with its result and reason, by document section.
fn promises(run: &RunModel) -> String {
    let promises = promises::judge_all(run);
    let mut text = String::new();
    for (section, promises) in by_section(&promises) {
        let _ = writeln!(text, "{}", printable(section));
        for promise in promises {
            let why = promise.result.why.as_ref().map_or(String::new(), |why| format!(": {why}"));
            let word = promise.result.status.word();
            let promised = promise.promised;
            let line = format!("{word:16}  {} ({}){why}", promised.says, promised.id);
            text += &wrap::hanging(&printable(&line).replace('\n', " "), 2, 20);
        }
    }
    text
}

fn spent(what: &str, ms: u64) -> String {
    // Whole seconds are precise enough here.
    format!("{what} {}", duration(ms.div_ceil(1000).saturating_mul(1000)))
}

/// Truncates a reason to [`MAX_REASON_LINES`] lines. The end of a quoted log is kept, since it usually shows the cause.
fn truncate_reason(mut lines: Vec<String>) -> Vec<String> {
    let Some(excess) = lines.len().checked_sub(MAX_REASON_LINES).filter(|excess| *excess > 1) else { return lines };
    let log_heading = lines.iter().take(MAX_REASON_LINES / 2).position(|line| line.ends_with("its last log lines:"));
    let (from, word) = log_heading.map_or((MAX_REASON_LINES, "and"), |at| (at + 1, "after"));
    lines.splice(from..from + excess, [format!("    {word} {} in the HTML report", plural(excess, "more line"))]);
    lines
}

/// Lists the skipped scenarios by reason. Scenarios that do not apply to the deployment share one line.
fn skipped_scenarios(run: &RunModel, skipped: &[&ScenarioOutcome]) -> String {
    let does_not_apply = |outcome: &ScenarioOutcome| {
        matches!(outcome.verdict, Verdict::Skipped { reason: SkipReason::NotApplicable { .. } })
    };
    let count = skipped.iter().filter(|outcome| does_not_apply(outcome)).count();
    let why = |outcome: &ScenarioOutcome| match does_not_apply(outcome) && count > 1 {
        true => "they do not apply to this deployment; the HTML report says why".to_owned(),
        false => outcome.reasons(run).join("; "),
    };
    let reasons = grouped(skipped.iter().map(|outcome| (why(outcome), outcome.scenario.as_str())));
    reasons.iter().map(|(why, scenarios)| note(&format!("skipped {}: {why}", scenarios.join(", ")), 2)).collect()
}

/// Each repetition of a scenario, with its measurements and what it found.
fn repetitions(repeated: &Repeated) -> String {
    let mut text = String::new();
    for repetition in &repeated.repetitions {
        let measured = repeated.metrics.iter().zip(&repetition.metrics).filter(|(_, value)| !value.is_empty());
        let measured: Vec<String> = measured.map(|(name, value)| format!("{name} {value}")).collect();
        let line = format!("{}  {}  {}  {}", repetition.name, repetition.verdict, repetition.took, measured.join(", "));
        text.push_str(&prose(&line, 0));
        text.extend(repetition.found.iter().map(|found| prose(&shortened(found, MAX_LINE_CHARS), 4)));
    }
    text
}

/// A scenario's measurements, one on each line. Tiny values are shown only if they have a limit.
fn measurements(outcome: &ScenarioOutcome) -> String {
    let metrics = outcome.metrics.iter().filter(|metric| metric.limit.is_some() || !is_negligible(metric));
    let lines: String = metrics.map(|metric| prose(&with_limit(metric), 2)).collect();
    if lines.is_empty() { lines } else { prose(&format!("measured in {}:", outcome.scenario), 0) + &lines }
}

fn ansi_colour(verdict: &Verdict) -> u8 {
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
    use crate::model::tests::{an_unconfirmed_promise_seems_to_fail, every_verdict, words};

    #[test]
    fn the_summary_says_what_happened_why_and_how_to_see_it_again() {
        let text = render(&every_verdict(), Path::new("reports/r"), false);
        for expected in [
            "  a.passed        passed        1m1s\n  b.failed        failed        1m1s\n",
            "\n    - expected: a replica takes over from the lost primary; seen: after 9.1 s",
            "\n      promise: redis.failover\n",
            "\n    run again: gauntlet run --seed 42 --exact --only b.failed\n",
            "\n    lost the cluster\n",
            "\n  skipped d.skipped: nothing to test\n",
            "\nseed: 42\nreport: reports/r/index.html\n",
        ] {
            assert!(text.contains(expected), "{expected:?} is not in\n{text}");
        }
        assert!(text.ends_with("\n\nFAILED: 1 passed, 1 failed, 1 inconclusive, 1 skipped\n"), "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= WIDTH), "{text}");
    }

    #[test]
    fn only_a_single_word_is_wider_than_the_summary() {
        let text = render(&every_verdict(), Path::new(&"/directory".repeat(10)), false);
        let fits = |line: &str| line.chars().count() <= WIDTH || !line.trim().contains(' ');
        assert!(text.lines().all(fits), "{text}");
    }

    #[test]
    fn measurements_are_details() {
        let run = every_verdict();
        assert!(!render(&run, Path::new("r"), false).contains("failover time"));
        assert!(details(&run).contains("measured in a.passed:\n  failover time 9.1 of 12 s\n"));
    }

    #[test]
    fn the_command_has_only_what_repeats_the_failure() {
        let mut outcome = every_verdict().outcomes.remove(1);
        outcome.rerun = "gauntlet run a --cluster embedded --expect-digest a=1 --expect-placement 3.1 --seed 7".into();
        assert_eq!(next_steps(&outcome, Path::new("r")), "    run again: gauntlet run a --seed 7\n");
        outcome.rerun = "gauntlet run a --cluster kind".into();
        assert_eq!(next_steps(&outcome, Path::new("r")), "    run again: gauntlet run a --cluster kind\n");
    }

    #[test]
    fn an_unconfirmed_promise_that_seems_to_fail_is_neither_passed_nor_failed() {
        let text = words(&render(&an_unconfirmed_promise_seems_to_fail(), Path::new("r"), false));
        assert!(text.contains(" a inconclusive"), "{text}");
        assert!(text.contains("warning: a replica takes over from the lost primary"), "{text}");
        assert!(!text.contains("passed") && !text.contains("failed"), "{text}");
        assert!(text.contains("1 of 1 promises are unconfirmed and affect no verdict"), "{text}");
    }

    #[test]
    fn the_summary_has_the_pass_rate_and_the_details_have_each_repetition() {
        let run = crate::repeats::tests::repetitions();
        let text = render(&run, Path::new("r"), false);
        assert!(text.contains("a: 2 of 3 passed: 67 %, between 21 and 94 % at 95 % confidence"), "{text}");
        let text = words(&details(&run));
        assert!(text.contains("a#2 failed 1m1s failover time 9.1 s a replica takes over"), "{text}");
    }

    #[test]
    fn a_long_error_of_the_set_up_is_wrapped_and_keeps_its_lines() {
        let message = format!("{}\nhint: use another context", "refused ".repeat(40));
        let error = crate::model::StageError { stage: gauntlet_recording::event::Stage::Apply, message, hints: vec![] };
        let mut run = RunModel::from_records([]);
        run.errors.push(error);
        let text = render(&run, Path::new("r"), false);
        assert!(text.lines().all(|line| line.len() <= WIDTH), "{text}");
        assert_eq!(text.matches("refused").count(), 40, "{text}");
        assert!(text.contains("\nhint: use another context\n"), "{text}");
    }

    #[test]
    fn escape_sequences_in_system_output_are_escaped() {
        assert!(!render(&every_verdict(), Path::new("r"), false).contains('\u{1b}'));
    }

    #[test]
    fn long_reasons_keep_their_beginning_or_the_end_of_their_log() {
        for (first, last) in
            [("failed", "and 3 more lines in the HTML report"), ("etcd died; its last log lines:", "14")]
        {
            let lines =
                truncate_reason([first.to_owned()].into_iter().chain((1..=14).map(|n| n.to_string())).collect());
            assert_eq!((lines.len(), &*lines[0], lines[MAX_REASON_LINES].trim()), (MAX_REASON_LINES + 1, first, last));
        }
    }
}
