//! The top of the HTML report: every broken promise, and everything else that did not pass.

use super::anchors::anchor;
use super::document::Citation;
use super::scenario::FileView;
use crate::broken::{self, Broken};
use crate::model::{RunModel, ScenarioOutcome};
use crate::text::check::summary;
use crate::text::verdict::reasons;
use crate::timeline::offset;
use gauntlet_core::cause::Cause;
use gauntlet_core::timeline::DiagnosticsFile;
use gauntlet_core::words::{sentence, shortened};
use gauntlet_core::{CheckResult, Verdict};

/// One entry in the list of failures.
#[derive(Default)]
pub struct Failure {
    pub word: &'static str,
    pub sentence: String,
    pub detail: String,
    /// Other broken results of the same promise in the same scenario.
    pub also: Vec<String>,
    pub says: Option<String>,
    pub cited: Option<Citation>,
    pub tried: Option<String>,
    pub anchor: Option<String>,
    pub when: Option<String>,
    pub scenario: Option<String>,
    pub explained: Explained,
}

/// What is known of the cause of a broken promise.
#[derive(Default)]
pub struct Explained {
    pub lost: Option<String>,
    pub causes: Vec<Cause>,
    pub logs: Vec<LogEnd>,
}

/// The last lines of a log.
pub struct LogEnd {
    pub title: String,
    pub link: String,
    pub text: String,
}

/// The lines of a log that are shown with a failure.
const LOG_LINES: usize = 15;

/// The characters of a text at the top of the HTML report.
const FIRST_SCREEN: usize = 180;

pub fn failures(run: &RunModel) -> Vec<Failure> {
    let broken = run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Failed));
    let broken = broken.flat_map(|outcome| broken_promises(run, outcome));
    let errors = run.errors.iter().map(|error| Failure {
        word: "inconclusive",
        sentence: format!("Gauntlet could not {}", error.stage.title()),
        detail: error.message.clone(),
        tried: (!error.hints.is_empty()).then(|| error.hints.join("; ")),
        ..Failure::default()
    });
    let open = run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Inconclusive { .. }));
    let open = open.map(|outcome| Failure {
        word: "inconclusive",
        sentence: format!("{} was inconclusive", outcome.scenario),
        detail: [outcome.of_search(), reasons(&outcome.verdict, &outcome.observations)].concat().join("\n"),
        also: outcome.unconfirmed().iter().map(|line| first_screen(line)).collect(),
        tried: run
            .timeline(&outcome.scenario)
            .map(|timeline| sentence(&timeline.summary))
            .filter(|says| !says.is_empty()),
        anchor: Some(anchor(&outcome.scenario)),
        ..Failure::default()
    });
    let unjudged = run.unjudged().into_iter().map(|name| Failure {
        word: "inconclusive",
        sentence: format!("{name} has no verdict"),
        detail: "the run ended before it was judged".to_owned(),
        anchor: run.timeline(name).map(|timeline| anchor(&timeline.name)),
        ..Failure::default()
    });
    let warning = |text: String| Failure {
        word: "warning",
        sentence: sentence(text.strip_prefix("warning: ").unwrap_or(&text)),
        ..Failure::default()
    };
    broken.chain(errors).chain(open).chain(unjudged).chain(run.warnings().into_iter().map(warning)).collect()
}

fn explained(run: &RunModel, broken: &Broken<'_>) -> Explained {
    let end = |file: &DiagnosticsFile| {
        let lines: Vec<&str> = file.excerpt.lines().collect();
        let name = file.path.rsplit('/').next().unwrap_or_default();
        let whose = match file.path.contains("/gone/") {
            true => "a pod that is gone",
            false if name.ends_with(".previous.log") => "a container before its restart",
            false => "a container",
        };
        let text = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
        LogEnd { title: format!("Log of {whose}: {name}"), link: FileView::new(file).link, text }
    };
    let logs = broken.logs().into_iter().filter_map(|path| run.file(path)).map(end).collect();
    Explained {
        lost: broken.lost().map(|lost| sentence(&lost.message)),
        causes: broken.causes().into_iter().cloned().collect(),
        logs,
    }
}

fn broken_promises<'a>(run: &'a RunModel, outcome: &'a ScenarioOutcome) -> Vec<Failure> {
    let timeline = run.timeline(&outcome.scenario);
    let failure = |broken: &Broken<'_>| Failure {
        word: "failed",
        sentence: broken.sentence(),
        detail: detail(broken.lead),
        also: broken.others.iter().map(|result| also(result)).collect(),
        // Without a summary, the headline already shows the promise.
        says: broken.says.filter(|_| summary(broken.lead).is_some()).map(str::to_owned),
        cited: Some(Citation::new(run, &broken.lead.check.promise)),
        tried: timeline.map(|timeline| sentence(&timeline.summary)).filter(|says| !says.is_empty()),
        anchor: Some(anchor(&outcome.scenario)),
        // No history shows when a write was lost.
        when: broken
            .lead
            .moment
            .as_ref()
            .filter(|moment| moment.loss.is_none())
            .zip(timeline)
            .map(|(moment, timeline)| offset(moment.at_ms, timeline.zero_ms())),
        scenario: Some(outcome.scenario.clone()),
        explained: explained(run, broken),
    };
    let mut failures: Vec<Failure> = broken::broken_promises(run, outcome).iter().map(failure).collect();
    if let Some((found, first)) = outcome.observations.found.as_ref().zip(failures.first_mut()) {
        first.sentence = sentence(&found.sentence);
        first.tried = Some(found.replayed());
    }
    failures
}

/// What was expected and seen. An example gets room of its own.
fn detail(result: &CheckResult) -> String {
    let example = result.finding.values.get("example").and_then(|example| example.as_str());
    shortened(&sentence(&broken::seen(result)), FIRST_SCREEN + example.map_or(0, str::len))
}

fn also(result: &CheckResult) -> String {
    first_screen(&summary(result).unwrap_or_else(|| sentence(&broken::seen(result))))
}

/// Truncates a text for the top of the HTML report. The scenario's checks have the full text.
fn first_screen(text: &str) -> String {
    shortened(text, FIRST_SCREEN)
}
