//! The top of the page: every broken promise, and everything else that did not pass.

use super::anchors::anchor;
use super::document::Citation;
use crate::broken::{self, Broken};
use crate::model::{RunModel, ScenarioOutcome};
use crate::text::check::summary;
use crate::text::verdict::reasons;
use crate::timeline::offset;
use gauntlet_core::words::{sentence, shortened};
use gauntlet_core::{CheckResult, Verdict};

/// One entry in the list of failures.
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
}

pub fn failures(run: &RunModel) -> Vec<Failure> {
    let broken = run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Failed));
    let broken = broken.flat_map(|outcome| broken_promises(run, outcome));
    let errors = run.errors.iter().map(|error| Failure {
        word: "inconclusive",
        sentence: format!("Gauntlet could not {}", error.stage.title()),
        detail: error.message.clone(),
        also: vec![],
        says: None,
        cited: None,
        tried: (!error.hints.is_empty()).then(|| error.hints.join("; ")),
        anchor: None,
        when: None,
    });
    let open = run.outcomes.iter().filter(|o| matches!(o.verdict, Verdict::Inconclusive { .. }));
    let open = open.map(|outcome| Failure {
        word: "inconclusive",
        sentence: format!("{} was inconclusive", outcome.scenario),
        detail: reasons(&outcome.verdict, &outcome.observations).join("\n"),
        also: outcome.unconfirmed().iter().map(|line| first_screen(line)).collect(),
        says: None,
        cited: None,
        tried: run
            .timeline(&outcome.scenario)
            .map(|timeline| sentence(&timeline.summary))
            .filter(|says| !says.is_empty()),
        anchor: Some(anchor(&outcome.scenario)),
        when: None,
    });
    let unjudged = run.unjudged().into_iter().map(|name| Failure {
        word: "inconclusive",
        sentence: format!("{name} has no verdict"),
        detail: "the run ended before it was judged".to_owned(),
        also: vec![],
        says: None,
        cited: None,
        tried: None,
        anchor: run.timeline(name).map(|timeline| anchor(&timeline.name)),
        when: None,
    });
    broken.chain(errors).chain(open).chain(unjudged).collect()
}

fn broken_promises<'a>(run: &'a RunModel, outcome: &'a ScenarioOutcome) -> Vec<Failure> {
    let timeline = run.timeline(&outcome.scenario);
    let failure = |broken: &Broken<'_>| Failure {
        word: "failed",
        sentence: broken.sentence(),
        detail: first_screen(&sentence(&broken::seen(broken.lead))),
        also: broken.others.iter().map(|result| also(result)).collect(),
        // Without a summary, the headline already shows the promise.
        says: broken.says.filter(|_| summary(broken.lead).is_some()).map(str::to_owned),
        cited: Some(Citation::of(run, &broken.lead.check.promise)),
        tried: timeline.map(|timeline| sentence(&timeline.summary)).filter(|says| !says.is_empty()),
        anchor: Some(anchor(&outcome.scenario)),
        when: broken
            .lead
            .moment
            .as_ref()
            .zip(timeline)
            .map(|(moment, timeline)| offset(moment.at_ms, timeline.zero_ms())),
    };
    broken::of(run, outcome).iter().map(failure).collect()
}

fn also(result: &CheckResult) -> String {
    first_screen(&summary(result).unwrap_or_else(|| sentence(&broken::seen(result))))
}

/// Truncates a text for the top of the page. The scenario's checks have the full text.
fn first_screen(text: &str) -> String {
    shortened(text, 180)
}
