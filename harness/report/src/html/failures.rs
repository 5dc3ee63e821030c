//! The top of the HTML report: every failed promise, and everything else that did not pass.

use super::anchors::anchor;
use super::document::Citation;
use super::scenario::link;
use crate::failed_promise::{self, FailedPromise};
use crate::model::{RunModel, ScenarioOutcome};
use crate::text::check::summary;
use crate::text::verdict::reasons;
use crate::timeline::offset;
use gauntlet_checks::findings::Losses;
use gauntlet_findings::words::{sentence, shortened};
use gauntlet_recording::cause::Cause;
use gauntlet_recording::timeline::DiagnosticsFile;
use gauntlet_recording::{CheckResult, Verdict};

/// One entry in the list of failures.
#[derive(Default)]
pub struct Failure {
    /// The verdict, which selects the colour.
    pub word: &'static str,
    pub sentence: String,
    pub detail: String,
    /// Other failed results of the same promise in the same scenario.
    pub also: Vec<String>,
    /// The promise's text from the contract.
    pub says: Option<String>,
    pub cited: Option<Citation>,
    /// What the scenario did. If the entry is an error in Gauntlet, this holds the error's hints instead.
    pub tried: Option<String>,
    pub anchor: Option<String>,
    /// The time of the failure, relative to the first fault.
    pub when: Option<String>,
    pub scenario: Option<String>,
    pub explained: Explained,
}

/// What is known of the cause of a failed promise.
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

/// How many lines of a log are shown with a failure.
const LOG_LINES: usize = 15;

/// The maximum length, in characters, of a text at the top of the HTML report.
const MAX_SUMMARY_CHARS: usize = 180;

pub fn failures(run: &RunModel) -> Vec<Failure> {
    let failed = run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Failed));
    let failed = failed.flat_map(|outcome| failed_promises(run, outcome));
    let errors = run.errors.iter().map(|error| Failure {
        word: "inconclusive",
        sentence: format!("Gauntlet could not {}", error.stage.title()),
        detail: error.message.clone(),
        tried: (!error.hints.is_empty()).then(|| error.hints.join("; ")),
        ..Failure::default()
    });
    let inconclusive = run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Inconclusive { .. }));
    let inconclusive = inconclusive.map(|outcome| Failure {
        word: "inconclusive",
        sentence: format!("{} was inconclusive", outcome.scenario),
        detail: [outcome.of_search(), reasons(&outcome.verdict, &outcome.observations)].concat().join("\n"),
        also: outcome.unconfirmed().iter().map(|line| truncate_summary(line)).collect(),
        tried: tried(run, outcome),
        anchor: Some(anchor(&outcome.scenario)),
        ..Failure::default()
    });
    let unjudged = run.unjudged().into_iter().map(|name| Failure {
        word: "inconclusive",
        sentence: format!("{name} did not finish"),
        detail: "The run ended before this scenario had a result.".to_owned(),
        anchor: run.timeline(name).map(|timeline| anchor(&timeline.name)),
        ..Failure::default()
    });
    failed.chain(errors).chain(inconclusive).chain(unjudged).collect()
}

/// What the scenario did.
fn tried(run: &RunModel, outcome: &ScenarioOutcome) -> Option<String> {
    run.timeline(&outcome.scenario).map(|timeline| sentence(&timeline.summary)).filter(|says| !says.is_empty())
}

/// The run's warnings, each as a sentence.
pub fn warnings(run: &RunModel) -> Vec<String> {
    run.warnings().iter().map(|text| sentence(text.strip_prefix("warning: ").unwrap_or(text))).collect()
}

fn explained(run: &RunModel, failed: &FailedPromise<'_>) -> Explained {
    let log_end = |file: &DiagnosticsFile| {
        let lines: Vec<&str> = file.excerpt.lines().collect();
        let name = file.path.rsplit('/').next().unwrap_or_default();
        let log_owner = match file.path.contains("/gone/") {
            true => "a deleted pod",
            false if name.ends_with(".previous.log") => "a container before its restart",
            false => "a container",
        };
        let text = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
        LogEnd { title: format!("Log of {log_owner}: {name}"), link: link(file), text }
    };
    let logs = failed.logs().into_iter().filter_map(|path| run.file(path)).map(log_end).collect();
    Explained {
        lost: failed.lost().map(|lost| sentence(&lost.message)),
        causes: failed.causes().into_iter().cloned().collect(),
        logs,
    }
}

fn failed_promises<'a>(run: &'a RunModel, outcome: &'a ScenarioOutcome) -> Vec<Failure> {
    let timeline = run.timeline(&outcome.scenario);
    let failure = |failed: &FailedPromise<'_>| Failure {
        word: "failed",
        sentence: failed.sentence(),
        detail: detail(failed.lead),
        also: failed.others.iter().map(|result| also(result)).collect(),
        // If the result has no summary, the headline is the promise's text, so do not repeat that text.
        says: failed.says.filter(|_| summary(failed.lead).is_some()).map(str::to_owned),
        cited: Some(Citation::new(run, &failed.lead.check.promise)),
        tried: tried(run, outcome),
        anchor: Some(anchor(&outcome.scenario)),
        // Show no time for lost writes: a history does not reveal when a write was lost.
        when: failed
            .lead
            .moment
            .as_ref()
            .filter(|moment| moment.loss.is_none())
            .zip(timeline)
            .map(|(moment, timeline)| offset(moment.at_ms, timeline.zero_ms())),
        scenario: Some(outcome.scenario.clone()),
        explained: explained(run, failed),
    };
    let mut failures: Vec<Failure> = failed_promise::failed_promises(run, outcome).iter().map(failure).collect();
    if let Some((found, first)) = outcome.observations.found.as_ref().zip(failures.first_mut()) {
        first.sentence = sentence(&found.sentence);
        first.tried = Some(found.replayed());
    }
    failures
}

/// What a check expected and what it saw, truncated. An example in the finding does not count towards the length limit.
fn detail(result: &CheckResult) -> String {
    // For lost writes, leave out the finding: the headline has the numbers, and the scenario's table of checks has the
    // keys.
    if result.finding.is::<Losses>() {
        return format!("Expected: {}", result.check.title());
    }
    let example = result.finding.values.get("example").and_then(|example| example.as_str());
    shortened(&sentence(&failed_promise::seen(result)), MAX_SUMMARY_CHARS + example.map_or(0, str::len))
}

/// The line for one of a promise's other failed results, which are listed below the headline.
fn also(result: &CheckResult) -> String {
    truncate_summary(&summary(result).unwrap_or_else(|| sentence(&failed_promise::seen(result))))
}

/// Truncates a text for the top of the HTML report. The scenario's checks have the full text.
fn truncate_summary(text: &str) -> String {
    shortened(text, MAX_SUMMARY_CHARS)
}
