//! Histories as Markdown, and as plain text for a terminal.

use super::History;
use crate::markdown::escaped;
use gauntlet_findings::terminal::printable;
use gauntlet_findings::words::plural;
use std::fmt::Write as _;

/// The verdicts, the regressions, the runs and the trends of each history.
pub fn render(histories: &[History]) -> String {
    let mut text = String::new();
    for history in histories {
        let _ = writeln!(text, "## Gauntlet: history of {}\n", escaped(&history.title()));
        regression_and_flake_lines(history)
            .iter()
            .for_each(|lines| text.push_str(&format!("- {}\n", escaped(&lines.join("; ")))));
        let numbers: String = (1..=history.runs.len()).map(|number| format!(" {number} |")).collect();
        let _ = writeln!(text, "\n| scenario |{numbers}\n|---|{}", "---|".repeat(history.runs.len()));
        for row in &history.scenarios {
            let cell = |verdict: &Option<&str>| {
                format!(" {} |", verdict.map_or("", |verdict| if verdict == "failed" { "**failed**" } else { verdict }))
            };
            let flaky = if row.is_flaky { " (flaky)" } else { "" };
            let _ = writeln!(
                text,
                "| {}{flaky} |{}",
                escaped(&row.scenario),
                row.verdicts.iter().map(cell).collect::<String>()
            );
        }
        text.push_str("\n| run | id | date | commit | changed since the run before |\n|---|---|---|---|---|\n");
        for (number, run) in (1..).zip(&history.runs) {
            let [id, commit, changes] =
                [run.id.clone(), run.commit.clone().unwrap_or_default(), run.changes.join("; ")]
                    .map(|cell| escaped(&cell));
            let _ = writeln!(text, "| {number} | {id} | {} | {commit} | {changes} |", run.date);
        }
        text.push_str(
            "\n<details><summary>Trends</summary>\n\n| scenario | metric | median before | last | change |\n\
             |---|---|---|---|---|\n",
        );
        for (row, trend) in history.scenarios.iter().flat_map(|row| row.metrics.iter().map(move |trend| (row, trend))) {
            let Some(summary) = trend.summary() else { continue };
            let _ =
                writeln!(text, "| {} | {} | {} |", escaped(&row.scenario), escaped(&trend.name), summary.join(" | "));
        }
        text.push_str("\n</details>\n\n");
    }
    text
}

/// Renders a history as plain text: a line for each scenario with one symbol per run, followed by the regressions.
pub fn plain(history: &History) -> String {
    let mut text = format!(
        "{}: {}, the oldest first (. passed, F failed, ? inconclusive, - skipped)\n",
        history.title(),
        plural(history.runs.len(), "run")
    );
    let width = history.scenarios.iter().map(|row| row.scenario.len()).max().unwrap_or(0);
    for row in &history.scenarios {
        let sign = |verdict: &Option<&str>| match *verdict {
            Some("passed") => " .",
            Some("failed") => " F",
            Some("inconclusive") => " ?",
            Some(_) => " -",
            None => "  ",
        };
        let _ = writeln!(text, "  {:width$} {}", row.scenario, row.verdicts.iter().map(sign).collect::<String>());
    }
    regression_and_flake_lines(history).iter().for_each(|lines| text.push_str(&format!("{}\n", lines.join("\n  "))));
    printable(&text)
}

/// A group of lines for each regression, followed by one line that names the flaky scenarios, if there are any.
fn regression_and_flake_lines(history: &History) -> Vec<Vec<String>> {
    let regressions = history.scenarios.iter().flat_map(|row| {
        row.regressions.iter().map(move |regression| {
            vec![history.sentence(row, regression), regression.failure.clone(), history.changed(regression)]
        })
    });
    let flaky = Some(history.flaky()).filter(|names| !names.is_empty());
    regressions
        .chain(flaky.map(|names| vec![format!("flaky, with both verdicts for the same inputs: {}", names.join(", "))]))
        .collect()
}
