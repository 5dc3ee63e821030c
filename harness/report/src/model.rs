//! The model of a run. It is built once from the events, and every report is rendered from it.

use crate::text;
use crate::timeline::{At, ScenarioTimeline};
use crate::times::Times;
use gauntlet_checks::expected_failure;
use gauntlet_findings::words::plural;
use gauntlet_findings::{ExitCode, Finding, Outcome};
use gauntlet_manifests::digest::Digest;
use gauntlet_manifests::resolved_image::{ResolvedImage, ResolvedImages};
use gauntlet_model::connections::{Graph, failed};
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_recording::contents::Contents;
use gauntlet_recording::event::{Event, Promised, Record, RunHeader, Stage};
use gauntlet_recording::search::Searched;
use gauntlet_recording::timeline::DiagnosticsFile;
use gauntlet_recording::{CheckResult, Metric, Observations, Verdict};
use std::collections::{BTreeMap, BTreeSet};

/// The state of a run according to its events so far.
#[derive(Debug, Default, PartialEq)]
pub struct RunModel {
    pub header: Option<RunHeader>,
    pub started_ms: u64,
    pub last_ms: u64,
    /// The deployment's digest, and its differences from the expected digest.
    pub deployed: Option<(Digest, Vec<String>)>,
    /// The digests of the deployed objects, and how many containers ran their real image.
    pub contents: Option<Contents>,
    /// Says for each image what Gauntlet found to run: the real image, a packaged program, or nothing. Images that a
    /// stub replaces are not listed.
    pub resolved_images: ResolvedImages,
    pub kubernetes: Option<String>,
    pub nodes: Vec<String>,
    /// Features detected on, or missing from, an existing cluster.
    pub found: BTreeMap<String, String>,
    /// Each stage with its detail and duration, in order. Unfinished stages have no duration.
    pub stages: Vec<(Stage, String, Option<u64>)>,
    /// The graph of connections between workloads, over all clusters of the run.
    pub connections: Graph,
    /// Remarks in addition to those in the header.
    pub remarks: Vec<Finding>,
    /// Notes and diagnostics that belong to no scenario.
    pub notes: Vec<At<String>>,
    pub diagnostics: Vec<DiagnosticsFile>,
    /// The scenarios' timelines, in the order in which the scenarios began.
    pub timelines: Vec<ScenarioTimeline>,
    /// The scenarios' outcomes, in the order in which the scenarios ended.
    pub outcomes: Vec<ScenarioOutcome>,
    pub errors: Vec<StageError>,
    pub interrupted: bool,
    pub finished: Option<Finished>,
    pub times: Times,
}

/// A scenario's verdict and observations.
#[derive(Debug, Clone, PartialEq)]
pub struct ScenarioOutcome {
    pub scenario: String,
    pub verdict: Verdict,
    pub observations: Observations,
    /// One metric per id and subject.
    pub metrics: Vec<Metric>,
    pub took_ms: u64,
    pub rerun: String,
    /// Directory of the diagnostics, relative to the run's directory.
    pub diagnostics: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StageError {
    pub stage: Stage,
    pub message: String,
    pub hints: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Finished {
    pub exit: ExitCode,
    pub took_ms: u64,
}

impl RunModel {
    /// Builds the model from a run's records.
    pub fn from_records<'a>(records: impl IntoIterator<Item = &'a Record>) -> Self {
        let mut run = Self::default();
        records.into_iter().for_each(|record| run.add(record));
        run
    }

    pub fn add(&mut self, record: &Record) {
        let at = record.at_ms;
        self.last_ms = self.last_ms.max(at);
        self.times.add(record);
        match &record.event {
            Event::RunStarted(header) => {
                self.header = Some(header.clone());
                self.started_ms = at;
            }
            Event::DeploymentDigest { digest, differs } => self.deployed = Some((digest.clone(), differs.clone())),
            Event::Connections { graph } => self.connections.add(graph.edges().iter().cloned()),
            Event::Contents(contents) => self.contents = Some(contents.clone()),
            Event::ScenarioPostponed { scenario } | Event::TrialDiscarded { scenario } => {
                self.timelines.retain(|timeline| timeline.name != *scenario);
            }
            Event::Placement { .. } | Event::SearchAdvanced { .. } => {}
            Event::Images { images } => self.resolved_images.extend(images.clone()),
            // Several scenarios may emit the same remark.
            Event::Remark { remark } if self.remarks.contains(remark) => {}
            Event::Remark { remark } => self.remarks.push(remark.clone()),
            Event::ClusterReady { kubernetes, nodes, found, .. } => {
                self.found.clone_from(found);
                match &mut self.kubernetes {
                    Some(versions) if versions.split(", ").any(|version| version == kubernetes) => {}
                    Some(versions) => *versions = format!("{versions}, {kubernetes}"),
                    None => self.kubernetes = Some(kubernetes.clone()),
                }
                self.nodes.clone_from(nodes);
            }
            Event::StageStarted { stage, detail } => self.stages.push((*stage, detail.clone(), None)),
            Event::StageFinished { stage, took_ms } => {
                let unfinished =
                    self.stages.iter_mut().rev().find(|(started, _, took)| started == stage && took.is_none());
                if let Some((_, _, took)) = unfinished {
                    *took = Some(*took_ms);
                }
            }
            Event::Note { scenario: None, text } => self.notes.push((at, text.clone())),
            Event::Action { scenario: None, action } => self.notes.push((at, text::action::action(action))),
            Event::DiagnosticsCollected { scenario: None, file } => self.diagnostics.push(file.clone()),
            Event::Error { stage, message, hints } => {
                self.errors.push(StageError { stage: *stage, message: message.clone(), hints: hints.clone() });
            }
            Event::Interrupted => self.interrupted = true,
            Event::RunFinished { exit, took_ms } => {
                self.finished = Some(Finished { exit: *exit, took_ms: *took_ms });
            }
            Event::Note { scenario: Some(scenario), .. }
            | Event::Action { scenario: Some(scenario), .. }
            | Event::PodChanged { scenario: Some(scenario), .. }
            | Event::KubernetesEvent { scenario: Some(scenario), .. }
            | Event::DiagnosticsCollected { scenario: Some(scenario), .. }
            | Event::ScenarioStarted { scenario, .. }
            | Event::TrialFinished { scenario, .. }
            | Event::PhaseStarted { scenario, .. }
            | Event::FaultInjecting { scenario, .. }
            | Event::FaultProven { scenario, .. }
            | Event::FaultHealed { scenario, .. }
            | Event::Checked { scenario, .. }
            | Event::ClientSeries { scenario, .. }
            | Event::NetworkMatrix { scenario, .. } => self.timeline_mut(scenario).add(at, &record.event),
            Event::ScenarioFinished { scenario, verdict, observations, took_ms, rerun, diagnostics } => {
                self.timeline_mut(scenario).add(at, &record.event);
                self.outcomes.push(ScenarioOutcome {
                    scenario: scenario.clone(),
                    verdict: verdict.clone(),
                    observations: observations.clone(),
                    metrics: observations.all_metrics(),
                    took_ms: *took_ms,
                    rerun: rerun.clone(),
                    diagnostics: diagnostics.clone(),
                });
            }
            // These events are not stored: metrics are taken from the scenario's outcome, and `Waiting` is only for
            // live progress output.
            Event::Measured { .. }
            | Event::Waiting { .. }
            | Event::PodChanged { scenario: None, .. }
            | Event::KubernetesEvent { scenario: None, .. } => {}
        }
    }

    /// The scenario's timeline, if it started.
    pub fn timeline(&self, scenario: &str) -> Option<&ScenarioTimeline> {
        self.timelines.iter().find(|timeline| timeline.name == scenario)
    }

    fn timeline_mut(&mut self, scenario: &str) -> &mut ScenarioTimeline {
        let at = self.timelines.iter().position(|timeline| timeline.name == scenario).unwrap_or_else(|| {
            self.timelines.push(ScenarioTimeline { name: scenario.to_owned(), ..ScenarioTimeline::default() });
            self.timelines.len() - 1
        });
        &mut self.timelines[at]
    }

    pub fn outcome(&self, scenario: &str) -> Option<&ScenarioOutcome> {
        self.outcomes.iter().find(|outcome| outcome.scenario == scenario)
    }

    /// The results of all scenarios.
    pub fn checks(&self) -> impl Iterator<Item = &CheckResult> {
        self.outcomes.iter().flat_map(|outcome| &outcome.observations.checks)
    }

    pub fn checks_with(&self, wanted: Outcome) -> impl Iterator<Item = &CheckResult> {
        self.checks().filter(move |result| result.outcome == wanted)
    }

    /// The promise with this id.
    pub fn promise(&self, id: &str) -> Option<&Promised> {
        self.header.iter().flat_map(|header| &header.promises).find(|promised| promised.id == id)
    }

    /// The promise's document reference; empty if unknown.
    pub fn reference(&self, promise: &str) -> &str {
        self.promise(promise).map_or("", |promised| &promised.reference)
    }

    /// Differences between the expected and the actual deployment digest.
    pub fn unexpected(&self) -> impl Iterator<Item = &str> {
        self.deployed.iter().flat_map(|(_, differs)| differs).map(String::as_str)
    }

    /// The rerun command for the whole run.
    pub fn rerun(&self) -> Option<String> {
        let rerun = &self.header.as_ref()?.rerun;
        Some(self.deployed.as_ref().map_or(rerun.clone(), |(digest, _)| format!("{rerun} {}", digest.option())))
    }

    /// Planned scenarios without a recorded verdict, because the run was killed.
    pub fn unjudged(&self) -> Vec<&str> {
        let planned = self.header.iter().flat_map(|header| &header.scenarios);
        planned.map(String::as_str).filter(|name| self.outcome(name).is_none()).collect()
    }

    /// The result's finding as text, with any caveat, such as that the promise is unconfirmed. For an expected failure,
    /// the text ends with the reason why it is expected.
    pub fn observed(&self, result: &CheckResult) -> String {
        let why_expected = self.why_expected(result).map_or(String::new(), |why| format!("; {why}"));
        text::check::observed(self.header.as_ref(), result) + &why_expected
    }

    /// Caveats for the whole report, such as unconfirmed promises and programs that did not run.
    pub fn caveats(&self) -> Vec<String> {
        let Some(header) = &self.header else { return vec![] };
        let unconfirmed = header.unconfirmed();
        let promise_count = header.contract_promises().count();
        let mut caveats = Vec::new();
        if !self.outcomes.is_empty() && self.count("skipped") == self.outcomes.len() {
            caveats.push("nothing was tested: every scenario was skipped".to_owned());
        }
        if let Some(mutant) = &header.mutant {
            let overlay = &header.overlay;
            caveats.push(format!("a mutant of {overlay} was deployed, broken on purpose: {mutant}"));
        }
        if !unconfirmed.is_empty() {
            let ids = unconfirmed.join(", ");
            caveats.push(format!(
                "{} of {promise_count} promises are unconfirmed and affect no verdict: {ids}",
                unconfirmed.len()
            ));
        }
        let ids = header.expected_failures.iter().filter(|entry| self.passed_unexpectedly(entry)).map(scope);
        let ids: Vec<String> = ids.collect();
        if !ids.is_empty() {
            caveats.push(format!("expected to fail, but passed in this run: {}", ids.join(", ")));
        }
        caveats.extend(header.remarks.iter().chain(&self.remarks).map(ToString::to_string));
        // Once a scenario has run, the table of workloads shows the stubs and packaged programs instead.
        if self.has_cluster() && self.outcomes.iter().all(|outcome| outcome.observations.coverage.is_empty()) {
            caveats.extend(self.substitutes(header));
        }
        caveats
    }

    /// Describes each image that no stub replaces: its digest and source, the packaged program that ran in its place,
    /// or why it could not run.
    pub fn images(&self) -> impl Iterator<Item = (&str, String)> {
        // Leave out a packaged program if the contract asked for it, since that needs no explanation.
        let listed = self
            .resolved_images
            .iter()
            .filter(|(_, resolved)| !matches!(resolved, ResolvedImage::Packaged { because: None, .. }));
        listed.map(|(name, resolved)| (name.as_str(), text::resolved_image::describe(resolved)))
    }

    /// Whether a cluster was started. Without a cluster, neither real programs nor stubs have run.
    pub fn has_cluster(&self) -> bool {
        self.kubernetes.is_some()
    }

    /// What ran in place of the deployment's images.
    fn substitutes(&self, header: &RunHeader) -> Vec<String> {
        let mut caveats = Vec::new();
        if header.is_of_manifests_only() {
            let images: Vec<String> = header.stubs.keys().cloned().collect();
            caveats.push(format!("stubs ran for these images: {}", images.join(", ")));
        } else if !header.stubs.is_empty() {
            let list: Vec<String> =
                header.stubs.iter().map(|(image, substitute)| format!("{image}: {substitute}")).collect();
            caveats.push(format!("the real programs of these images were not run: {}", list.join("; ")));
        }
        // `images` describes the other packaged programs.
        let requested = |(image, resolved): (&String, &ResolvedImage)| match resolved {
            ResolvedImage::Packaged { because: None, version: Some(version) } => Some(format!("{version} for {image}")),
            ResolvedImage::Packaged { because: None, version: None } => Some(image.clone()),
            _ => None,
        };
        let packaged: Vec<String> = self.resolved_images.iter().filter_map(requested).collect();
        if !packaged.is_empty() {
            caveats.push(format!(
                "packaged programs of this machine ran in place of these images: {}",
                packaged.join("; ")
            ));
        }
        caveats
    }

    /// The distinct warnings of all scenarios, each with its promise. If a call between workloads is already reported
    /// as a failure, it is not repeated as a warning.
    pub fn warnings(&self) -> BTreeSet<String> {
        let line = |result: &CheckResult| match result.failure().filter(|_| !result.is_unconfirmed()) {
            Some(failure) => format!("warning: {failure} ({})", result.check.promise),
            None => describe_result(result),
        };
        let failures: Vec<&Finding> = self.checks_with(Outcome::Failed).map(|result| &result.finding).collect();
        let shown = |result: &CheckResult| {
            let finding = failed::without_failed_calls(&result.finding, &failures)?;
            Some(line(&CheckResult { finding, ..result.clone() }))
        };
        self.checks_with(Outcome::Warning).filter_map(shown).collect()
    }

    /// Why a failure is expected. `None` for every other result.
    pub fn why_expected(&self, result: &CheckResult) -> Option<String> {
        Some(format!("expected to fail: {}", self.reason_for_expecting(result)?))
    }

    /// The user's reason for expecting this failure, with its link. `None` unless the result is an expected failure.
    fn reason_for_expecting(&self, result: &CheckResult) -> Option<String> {
        let mut entries = self.header.iter().flat_map(|header| &header.expected_failures);
        let entry = entries.find(|entry| expected_failure::matches(entry, result));
        entry.filter(|_| result.outcome == Outcome::ExpectedFailure).map(text::promise::why_expected)
    }

    /// Whether the checks that this entry expects to fail have run, and have all passed. Always false for a failure
    /// that is marked as intermittent.
    fn passed_unexpectedly(&self, entry: &ExpectedFailure) -> bool {
        let mut checks = self.checks().filter(|result| expected_failure::covers(entry, &result.check)).peekable();
        !entry.is_intermittent() && checks.peek().is_some() && checks.all(|result| result.outcome == Outcome::Passed)
    }

    /// The text that follows the word "passed": ` (manifests only)` if none of the deployment's own programs ran, and
    /// otherwise nothing.
    pub fn passed_suffix(&self) -> &'static str {
        let is_of_manifests_only = self.header.as_ref().is_some_and(RunHeader::is_of_manifests_only);
        if is_of_manifests_only { " (manifests only)" } else { "" }
    }

    /// Looks up a diagnostics file by its path, which is relative to the run's directory.
    pub fn file(&self, path: &str) -> Option<&DiagnosticsFile> {
        self.timelines
            .iter()
            .flat_map(|timeline| &timeline.diagnostics)
            .chain(&self.diagnostics)
            .find(|file| file.path == path)
    }

    /// The number of outcomes with this verdict. A search has one outcome for itself and one more for each failure that
    /// it found, so counting both would report one failure too many. A search that found failures is therefore left
    /// out, unless the count would then be zero.
    pub fn count(&self, word: &str) -> usize {
        let all = || self.outcomes.iter().filter(|outcome| outcome.verdict.word() == word);
        let has_findings =
            |outcome: &ScenarioOutcome| outcome.observations.searched.iter().any(|search| !search.findings.is_empty());
        match all().filter(|outcome| !has_findings(outcome)).count() {
            0 => all().count(),
            count => count,
        }
    }

    /// The statistics of a search, with one entry for each shard. Empty for other runs.
    pub fn searches(&self) -> impl Iterator<Item = &Searched> {
        self.outcomes.iter().filter_map(|outcome| outcome.observations.searched.as_deref())
    }

    pub fn is_search(&self) -> bool {
        self.searches().next().is_some()
    }
}

/// Names an expected failure: its promise, followed by the check and the subject if the entry is limited to them.
fn scope(entry: &ExpectedFailure) -> String {
    let limits: Vec<&str> = [&entry.check, &entry.subject].into_iter().flatten().map(String::as_str).collect();
    if limits.is_empty() { entry.promise.clone() } else { format!("{} ({})", entry.promise, limits.join(" of ")) }
}

impl ScenarioOutcome {
    /// Failures that are expected, each with the reason.
    pub fn expected_failures(&self, run: &RunModel) -> Vec<String> {
        let checks = self.observations.checks.iter();
        checks
            .filter_map(|result| Some(format!("{}\n  {}", describe_result(result), run.why_expected(result)?)))
            .collect()
    }

    /// Summarizes the expected failures, grouped by promise and reason. Each group has two lines: the first gives the
    /// promise and the reason, and the second says what was seen in the group's first failure.
    pub fn expected_failure_reasons(&self, run: &RunModel) -> Vec<String> {
        let mut first_failures: BTreeMap<(&str, String), &CheckResult> = BTreeMap::new();
        for result in &self.observations.checks {
            if let Some(reason) = run.reason_for_expecting(result) {
                first_failures.entry((result.check.promise.as_str(), reason)).or_insert(result);
            }
        }
        let lines = |((promise, reason), result): ((&str, String), &CheckResult)| {
            let seen = result.failure().unwrap_or_else(|| result.finding.message.lines().take(1).collect());
            format!("expected failure ({promise}): {reason}\n  seen: {seen}")
        };
        first_failures.into_iter().map(lines).collect()
    }

    /// Describes the checks that are marked as skipped because nobody has confirmed their promise. Checks that would
    /// have passed are counted in one line, and every other check gets its own line. Checks that would have failed are
    /// reported among the run's warnings instead.
    pub fn unconfirmed(&self) -> Vec<String> {
        let is_skipped = |result: &&CheckResult| result.is_unconfirmed() && result.outcome == Outcome::Skipped;
        let checks = self.observations.checks.iter().filter(is_skipped);
        let (passed, others): (Vec<&CheckResult>, Vec<&CheckResult>) =
            checks.partition(|result| result.seen_outcome() == Outcome::Passed);
        let mut lines: Vec<String> = others.into_iter().map(describe_result).collect();
        if !passed.is_empty() {
            let checks = plural(passed.len(), "check");
            lines.push(format!("skipped: {checks} would have passed, but {}", text::check::NOT_CONFIRMED));
        }
        lines
    }
}

/// Describes a result that does not affect the verdict.
fn describe_result(result: &CheckResult) -> String {
    let word = text::check::word(result);
    let title = result.check.title();
    format!("{word}: {title} ({}): {}", result.check.promise, text::check::observed(None, result))
}

#[cfg(test)]
#[path = "model_tests.rs"]
pub(crate) mod tests;
