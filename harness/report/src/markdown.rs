//! The verdicts as Markdown for CI job summaries: failed promises first, then a table.

use crate::failed_promise::{self, FailedPromise};
use crate::model::{RunModel, ScenarioOutcome};
use crate::promises::by_section;
use crate::reporter::Reporter;
use crate::times::duration;
use crate::{conclusion, coverage, exposure, promises, repeats, scope, text};
use gauntlet_findings::terminal::{printable, without_controls};
use gauntlet_recording::{Metric, Verdict};
use std::fmt::Write as _;
use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::path::PathBuf;

/// Appends to a file when the run finishes, since CI systems collect the summaries of several steps in one file.
pub struct Writer {
    path: PathBuf,
    file: File,
}

impl Writer {
    /// # Errors
    /// The file cannot be opened for writing. This is checked before the run starts.
    pub fn open(path: PathBuf) -> Result<Self, String> {
        let file = OpenOptions::new().create(true).append(true).open(&path);
        let file = file.map_err(|error| format!("cannot write {}: {error}", path.display()))?;
        Ok(Self { path, file })
    }

    /// # Errors
    /// The file cannot be written.
    pub fn append(&mut self, text: &str) -> Result<(), String> {
        self.file.write_all(text.as_bytes()).map_err(|error| format!("cannot write {}: {error}", self.path.display()))
    }
}

impl Reporter for Writer {
    fn finish(&mut self, run: &RunModel) -> Result<(), String> {
        self.append(&render(run))
    }
}

/// Renders the Markdown summary.
pub fn render(run: &RunModel) -> String {
    let mut text = String::new();
    let header = run.header.as_ref();
    let title_suffix = header.map_or(String::new(), |h| {
        format!(": {} {} on {}", escaped(&h.system), escaped(&h.overlay), escaped(&h.provider))
    });
    let _ = writeln!(text, "## Gauntlet{title_suffix}\n\n**{}**\n", escaped(&conclusion::line(run)));
    // Skip the system and the overlay, which the heading already names.
    let tested: Vec<String> =
        scope::tested(run).into_iter().skip(2).map(|(name, value)| format!("{name}: {}", escaped(&value))).collect();
    if !tested.is_empty() {
        let _ = writeln!(text, "{}\n", tested.join(" · "));
    }
    for outcome in &run.outcomes {
        let non_failing_lines = outcome.expected_failures(run).into_iter().chain(outcome.unconfirmed());
        let non_failing_lines = non_failing_lines.map(|line| escaped(&line));
        let search_lines = outcome.of_search().into_iter().map(|line| escaped(&line));
        for reason in search_lines.chain(reasons(run, outcome)).chain(non_failing_lines) {
            let _ = writeln!(text, "- **{}** {}: {reason}", escaped(&outcome.scenario), outcome.verdict.word());
        }
    }
    for error in &run.errors {
        let hints: String = error.hints.iter().map(|hint| format!(" Hint: {}", escaped(hint))).collect();
        let _ = writeln!(text, "- Gauntlet could not {}: {}.{hints}", error.stage.title(), escaped(&error.message));
    }
    for difference in run.unexpected() {
        let _ = writeln!(text, "- Note: {}.", escaped(difference));
    }
    text.push_str("\n| scenario | verdict | took | metrics |\n|---|---|---|---|\n");
    for outcome in &run.outcomes {
        let took = duration(outcome.took_ms);
        let name = escaped(&outcome.scenario);
        let _ = writeln!(text, "| {name} | {} | {took} | {} |", outcome.verdict.word(), metrics(outcome));
    }
    for name in run.unjudged() {
        let _ = writeln!(text, "| {} | inconclusive | | the run ended early |", escaped(name));
    }
    text.push_str(&workloads(run));
    for repeated in repeats::from_run(run) {
        let _ = writeln!(text, "\n**{}**: {}", escaped(&repeated.scenario), repeated.rate());
    }
    let not_passed =
        run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Failed | Verdict::Inconclusive { .. }));
    for outcome in not_passed {
        let command = printable(&outcome.rerun.replace("```", ""));
        let _ = writeln!(text, "\nRerun {}:\n```\n{command}\n```", escaped(&outcome.scenario));
        text.extend(text::rerun::values_to_pass_again(&outcome.rerun).map(|advice| format!("{}\n", escaped(&advice))));
    }
    text.push_str(&times(run));
    text.push_str(&promises(run));
    text.push_str(&notes(run));
    if let Some(header) = header {
        let _ = writeln!(text, "\nRun `{}`, seed {}.", header.run, header.seed);
    }
    text
}

/// The table of promises and their results, grouped by document section.
fn promises(run: &RunModel) -> String {
    let promises = promises::judge_all(run);
    let Some(headline) = text::promise::headline(&promises) else { return String::new() };
    let mut rows = String::new();
    for (section, promises) in by_section(&promises) {
        let _ = writeln!(rows, "| **{}** | | |", escaped(section));
        for promise in promises {
            let why = promise.result.why.as_deref().unwrap_or_default();
            let says = escaped(&promise.promised.says);
            let id = escaped(&promise.promised.id);
            let _ = writeln!(rows, "| {says} ({id}) | {} | {} |", promise.result.status.word(), escaped(why));
        }
    }
    let headline = escaped(&headline);
    format!("\n<details><summary>{headline}</summary>\n\n| promise | | why |\n|---|---|---|\n{rows}\n</details>\n")
}

fn times(run: &RunModel) -> String {
    let all = run.times.totals();
    if all.is_empty() {
        return String::new();
    }
    let rows: String = all.iter().map(|(what, ms)| format!("| {what} | {} |\n", duration(*ms))).collect();
    format!(
        "\n<details><summary>Where the time went</summary>\n\n| on all clusters together | took |\n|---|---|\n\
         {rows}\n</details>\n"
    )
}

/// The table that shows how each workload was tested, followed by the warnings and the things that were not tested.
fn workloads(run: &RunModel) -> String {
    let row = |cells: [String; 5]| format!("| {} |\n", cells.map(|cell| escaped(&cell)).join(" | "));
    let mut text: String = coverage::rows(run).into_iter().map(row).collect();
    if !text.is_empty() {
        text = format!("\n| {} |\n|---|---|---|---|---|\n{text}", coverage::COLUMNS.join(" | "));
    }
    let gaps = coverage::gaps(run).into_iter().map(|gap| format!("not tested: {gap}"));
    let searched = exposure::of_shards(run).into_iter().chain(exposure::lines(run));
    text + "\n" + &items(searched.chain(run.warnings()).chain(gaps))
}

fn notes(run: &RunModel) -> String {
    let images = run.images().map(|(image, resolved)| format!("{image}: {resolved}"));
    let notes = items(run.caveats().into_iter().chain(images));
    if notes.is_empty() {
        return notes;
    }
    format!("\n<details><summary>Notes on this run</summary>\n\n{notes}\n</details>\n")
}

fn items(texts: impl Iterator<Item = String>) -> String {
    texts.map(|text| format!("- {}\n", escaped(&text))).collect()
}

/// The reasons why a scenario did not pass, one line each.
fn reasons(run: &RunModel, outcome: &ScenarioOutcome) -> Vec<String> {
    match &outcome.verdict {
        Verdict::Passed(_) => vec![],
        Verdict::Failed => {
            let lines =
                |failed: &FailedPromise<'_>| failed.lines().iter().map(|line| escaped(line.trim())).collect::<Vec<_>>();
            let unresolved = outcome.unresolved().map(|reason| escaped(&reason));
            failed_promise::failed_promises(run, outcome)
                .iter()
                .map(|failed| lines(failed).join("\n  <br>"))
                .chain(unresolved)
                .collect()
        }
        other => {
            let reasons = text::verdict::reasons(other, &outcome.observations);
            reasons.iter().map(|reason| escaped(reason)).collect()
        }
    }
}

fn metrics(outcome: &ScenarioOutcome) -> String {
    let line = |metric: &Metric| {
        let text = escaped(&text::metric::with_limit(metric));
        if metric.is_over_limit() { format!("**{text}**") } else { text }
    };
    outcome.metrics.iter().map(line).collect::<Vec<String>>().join("<br>")
}

/// Escapes Markdown and HTML syntax and joins the text into one line.
pub(crate) fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in without_controls(text).chars() {
        match letter {
            '\n' | '\t' => out.push(' '),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '&' => out.push_str("&amp;"),
            // A backslash does not keep `@name` from notifying a person, but a space of zero width does.
            '@' if !out.ends_with(char::is_alphanumeric) => out.push_str("@&#8203;"),
            '|' | '*' | '_' | '`' | '[' | ']' | '\\' | '#' | '!' | '~' | '$' => {
                out.push('\\');
                out.push(letter);
            }
            letter => out.push(letter),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{every_verdict, header, model};
    use gauntlet_recording::event::{Event, Stage};

    #[test]
    fn failed_promises_precede_the_table() {
        let text = render(&every_verdict());
        let failed = text.find("- **b.failed** failed: Failed: A replica takes over").unwrap();
        assert!(failed < text.find("| scenario |").unwrap(), "{text}");
        for expected in [
            "## Gauntlet: shop production on embedded",
            "**FAILED: 1 passed, 1 failed, 1 inconclusive, 1 skipped**",
            "| a.passed | passed | 1m1s | failover time 9.1 of 12 s |",
            "- **c.inconclusive** inconclusive: lost the cluster",
            "gauntlet run --seed 42 --exact --only b.failed",
        ] {
            assert!(text.contains(expected), "{expected} is not in\n{text}");
        }
    }

    #[test]
    fn system_output_is_escaped() {
        let text = render(&every_verdict());
        assert!(text.contains("&lt;&amp;&gt;") && !text.contains('\u{1b}'), "{text}");
        assert_eq!(escaped("a|b\n`c` <img>"), "a\\|b \\`c\\` &lt;img&gt;");
        assert_eq!(escaped("@ops web@sha256 ~$\u{202e}"), r"@&#8203;ops web@sha256 \~\$\\u202e");
    }

    #[test]
    fn a_run_that_died_in_its_set_up_says_so() {
        let error = Event::Error { stage: Stage::Cluster, message: "not root".into(), hints: vec!["sudo".into()] };
        let text = render(&model([header(&["a"]), error]));
        assert!(text.contains("could not bring up the cluster: not root. Hint: sudo"), "{text}");
        assert!(text.contains("| a | inconclusive |"), "{text}");
    }

    #[test]
    fn existing_file_content_is_preserved() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("run.md");
        std::fs::write(&path, "before\n").unwrap();
        Writer::open(path.clone()).unwrap().finish(&RunModel::default()).unwrap();
        assert!(std::fs::read_to_string(path).unwrap().starts_with("before\n## Gauntlet"));
    }
}
