//! The view model of a whole run, from which the template renders the HTML report.

use super::anchors::anchor;
use super::assets;
use super::document::{Citation, Passage, contract, passages};
use super::failures::{Failure, failures, warnings};
use super::graph::Drawing;
use super::inline_code::inline_code;
use super::overview::Overview;
use super::promises::{Section, sections};
use super::scenario::{self, Scenario, SearchCoverage, link, size};
use super::skipped::{SkippedGroup, has_section, skipped};
use crate::exposure::{self, Grid};
use crate::model::{RunModel, ScenarioOutcome};
use crate::repeats::{self, Repeated};
use crate::times::{PHASES, duration, utc};
use crate::{coverage, promises, scope, text};
use askama::Template;
use gauntlet_findings::words::{plural, sentence, was};
use gauntlet_findings::{ExitCode, Outcome};
use gauntlet_recording::event::{Promised, RunHeader};
use gauntlet_recording::timeline::DiagnosticsFile;
use gauntlet_recording::verdict::Reason;
use gauntlet_recording::{CheckResult, Verdict};

/// What each of [`coverage::COLUMNS`] shows.
const COLUMN_HINTS: [&str; coverage::COLUMNS.len()] = [
    "",
    "whether the original ran, or a packaged program or a stub replaced it",
    "what the test clients sent to it",
    "whether it kept what was written",
    "what Gauntlet did to it",
];

#[derive(Template)]
#[template(path = "report.html")]
pub struct HtmlReport<'a> {
    run: String,
    /// The overall verdict, which determines the colour.
    word: &'static str,
    headline: String,
    /// How many promises were checked.
    judged: Option<String>,
    tested: Vec<(&'static str, String)>,
    /// The most important limitation of the verdict.
    limit: Option<String>,
    /// The number of entries with each verdict, for the report's filter.
    filters: Vec<(&'static str, usize)>,
    /// Caveats that apply to all verdicts, such as promises that are unconfirmed, or stubs that replaced real programs.
    caveats: Vec<String>,
    overview: Option<Overview>,
    failures: Vec<Failure>,
    warnings: Vec<String>,
    /// What was tested of each workload.
    workloads: Vec<[String; 5]>,
    /// The name and the explanation of each column of `workloads`.
    workload_columns: Vec<(&'static str, &'static str)>,
    gaps: Vec<String>,
    /// The totals of a search, and the faults that it injected into each workload.
    search: Option<String>,
    exposure: Vec<Grid>,
    /// The result of each promise, by document section.
    sections: Vec<Section>,
    /// Each promise or built-in check that has no row in `sections`, with its citation.
    not_looked_at: Vec<(&'a Promised, Citation)>,
    /// The document's passage for each promise.
    passages: Vec<Passage>,
    /// The path of the contract, relative to the run's directory, if the run saved the contract.
    contract: Option<&'static str>,
    /// The failed and inconclusive scenarios, which directly follow the list of failures.
    needing_attention: Vec<Scenario>,
    other_scenarios: Vec<Scenario>,
    /// The heading with the number of skipped scenarios, and these scenarios grouped by reason.
    skipped: Option<(String, Vec<SkippedGroup<'a>>)>,
    graph: Option<Drawing>,
    facts: Vec<(String, String)>,
    stages: Vec<(String, String, String)>,
    phases: Vec<&'static str>,
    times: Vec<TimesRow>,
    repeats: Vec<Repeated>,
    notes: Vec<String>,
    setup_files: &'a [DiagnosticsFile],
    setup_searched: SearchCoverage,
}

/// A scenario's duration per phase and in total.
struct TimesRow {
    name: String,
    phases: Vec<String>,
    took: String,
}

impl<'a> HtmlReport<'a> {
    pub fn new(run: &'a RunModel) -> Self {
        let header = run.header.as_ref();
        let name = header.map_or("run".to_owned(), |header| header.run.to_string());
        let (word, headline) = headline(run);
        let scenarios = scenario::all(run);
        let overview = Overview::new(run, &scenarios);
        let (needing_attention, other_scenarios) = scenarios.into_iter().partition(Scenario::needs_attention);
        let sections = sections(run);
        let has_row = |id: &str| sections.iter().flat_map(|section| &section.promises).any(|row| row.id == id);
        let promised = header.iter().flat_map(|header| &header.promises).filter(|promised| !has_row(&promised.id));
        let not_looked_at = promised.map(|promised| (promised, Citation::new(run, &promised.id))).collect();
        Self {
            word,
            headline,
            judged: text::promise::headline(&promises::judge_all(run)),
            tested: scope::tested(run),
            limit: run.unexpected().next().map(str::to_owned).or_else(|| scope::main_limit(run)),
            filters: filters(run),
            caveats: caveats(run),
            overview,
            failures: failures(run),
            warnings: warnings(run),
            workloads: coverage::rows(run),
            workload_columns: coverage::COLUMNS.into_iter().zip(COLUMN_HINTS).collect(),
            gaps: coverage::gaps(run),
            search: exposure::total(run),
            exposure: exposure::grids(run),
            not_looked_at,
            sections,
            needing_attention,
            other_scenarios,
            skipped: skipped(run),
            graph: Drawing::from_graph(&run.connections),
            facts: facts(run),
            stages: run.stages.iter().map(stage).collect(),
            phases: PHASES.iter().map(|phase| phase.title()).collect(),
            repeats: repeats::from_run(run),
            times: run.outcomes.iter().map(|outcome| times(run, outcome)).collect(),
            notes: run.notes.iter().map(|(_, text)| text.clone()).collect(),
            contract: contract(run.diagnostics.iter().map(|file| file.path.as_str())),
            passages: passages(run),
            setup_searched: SearchCoverage::from_files(&run.diagnostics),
            setup_files: &run.diagnostics,
            run: name,
        }
    }
}

fn stage((stage, detail, took): &(gauntlet_recording::event::Stage, String, Option<u64>)) -> (String, String, String) {
    let took = took.map_or("did not finish".to_owned(), duration);
    (stage.title().to_owned(), detail.clone(), took)
}

fn times(run: &RunModel, outcome: &ScenarioOutcome) -> TimesRow {
    let spent = |phase| run.times.in_phase(&outcome.scenario, phase).map_or("–".to_owned(), duration);
    TimesRow {
        name: outcome.scenario.clone(),
        phases: PHASES.into_iter().map(spent).collect(),
        took: duration(outcome.took_ms),
    }
}

fn caveats(run: &RunModel) -> Vec<String> {
    let run_caveats = run.caveats();
    let notes = run_caveats.iter().map(String::as_str);
    // The first difference from the expected digest is already shown as `limit`, so skip it here.
    run.unexpected().skip(1).chain(notes).map(sentence).collect()
}

fn filters(run: &RunModel) -> Vec<(&'static str, usize)> {
    let inconclusive_count = run.count("inconclusive") + run.unjudged().len() + run.errors.len();
    let counts = [
        ("failed", run.count("failed")),
        ("inconclusive", inconclusive_count),
        ("warning", run.warnings().len()),
        ("passed", run.count("passed")),
    ];
    counts.into_iter().filter(|(_, count)| *count > 0).collect()
}

/// The result of the run, as a word and as a sentence.
fn headline(run: &RunModel) -> (&'static str, String) {
    let failed = run.count("failed");
    if failed > 0 && run.is_search() {
        return ("failed", format!("The search found {}.", plural(failed, "failure")));
    }
    if failed > 0 {
        return ("failed", format!("{failed} of {} failed.", plural(scope::applicable_count(run), "scenario")));
    }
    if run.interrupted {
        return ("inconclusive", "The run was interrupted before all scenarios had finished.".to_owned());
    }
    if run.errors.is_empty() && is_unconfirmed(run) {
        return ("inconclusive", "No check counts, because nobody has confirmed the promises.".to_owned());
    }
    let inconclusive = run.count("inconclusive") + run.unjudged().len();
    if run.outcomes.is_empty() || inconclusive > 0 || !run.errors.is_empty() {
        let error = run.errors.first().map(|error| format!("Gauntlet could not {}.", error.stage.title()));
        let scenarios = (inconclusive > 0).then(|| scenarios_were(inconclusive, "inconclusive"));
        return ("inconclusive", error.into_iter().chain(scenarios).collect::<Vec<String>>().join(" "));
    }
    if run.count("passed") == 0 {
        let is_allowed = run.finished.is_some_and(|finished| finished.exit == ExitCode::Passed);
        let word = if is_allowed { "skipped" } else { "inconclusive" };
        return (word, "Nothing was tested, because every scenario was skipped.".to_owned());
    }
    ("passed", passed_headline(run))
}

/// For example `3 scenarios passed: 12 checks, 1 warning. 1 scenario was skipped.`
fn passed_headline(run: &RunModel) -> String {
    let passing: Vec<&CheckResult> = run.checks_with(Outcome::Passed).collect();
    let expected_failures = run.checks_with(Outcome::ExpectedFailure).count();
    let counts = [
        (passing.len(), "check"),
        (expected_failures, "expected failure"),
        (run.warnings().len(), "warning"),
        (coverage::gaps(run).len(), "untested part"),
    ];
    let counts: Vec<String> =
        counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, noun)| plural(count, noun)).collect();
    let scenarios = plural(run.count("passed"), "scenario");
    let is_of_manifests_only = run.header.as_ref().is_some_and(RunHeader::is_of_manifests_only);
    let limit = if is_of_manifests_only {
        " The run tested the manifests only."
    } else if is_only_configured(run, &passing) {
        " Only the settings were checked."
    } else {
        ""
    };
    let not_applicable = run.outcomes.len() - scope::applicable_count(run);
    let skipped = match run.count("skipped") - not_applicable {
        0 => String::new(),
        count => format!(" {}", scenarios_were(count, "skipped")),
    };
    format!("{scenarios} passed: {}.{limit}{skipped}", counts.join(", "))
}

fn scenarios_were(count: usize, state: &str) -> String {
    format!("{} {} {state}.", plural(count, "scenario"), was(count as u64))
}

/// Whether every passed check verified only settings, because the program that enforces these settings did not run. If
/// this is true of only some promises, the report's section on what was tested gives their number instead.
fn is_only_configured(run: &RunModel, passing: &[&CheckResult]) -> bool {
    let Some(header) = &run.header else { return false };
    !passing.is_empty() && passing.iter().all(|result| header.absent_program(result).is_some())
}

/// Whether the run is inconclusive only because nobody has confirmed the promises that it checked. Checks of
/// unconfirmed promises do not affect a verdict.
fn is_unconfirmed(run: &RunModel) -> bool {
    let mut judged =
        run.outcomes.iter().filter(|outcome| !matches!(outcome.verdict, Verdict::Skipped { .. })).peekable();
    let has_nothing_confirmed =
        |verdict: &Verdict| *verdict == Verdict::Inconclusive { reasons: vec![Reason::NothingConfirmed] };
    judged.peek().is_some() && judged.all(|outcome| has_nothing_confirmed(&outcome.verdict))
}

fn facts(run: &RunModel) -> Vec<(String, String)> {
    let mut facts: Vec<(String, String)> = Vec::new();
    let mut fact = |name: &str, value: String| facts.push((name.to_owned(), value));
    if let Some(header) = &run.header {
        fact("system", format!("{}, overlay {}", header.system, header.overlay));
        if let Some(mutant) = &header.mutant {
            fact("mutant", format!("{mutant}: a deliberately broken variant of the overlay"));
        }
        fact("cluster", cluster(run, &header.provider));
        for (what, found) in &run.found {
            fact(what, found.clone());
        }
        fact("started", utc(run.started_ms, "%Y-%m-%d %H:%M:%S"));
        fact("took", run.finished.map_or("never finished".to_owned(), |f| duration(f.took_ms)));
        fact("seed", header.seed.to_string());
        for (image, substitute) in header.stubs.iter().filter(|_| run.has_cluster()) {
            fact(&format!("in place of {image}"), format!("{substitute}; the real program was not run"));
        }
        for (image, resolved) in &run.resolved_images {
            fact(image, text::resolved_image::describe(resolved));
        }
        if !header.unconfirmed().is_empty() {
            fact("unconfirmed", format!("{}: these affect no verdict", header.unconfirmed().join(", ")));
        }
        for (name, version) in &header.versions {
            fact(name, version.clone());
        }
        if let Some((digest, _)) = &run.deployed {
            fact("digest of the system", digest.system.clone());
            fact("digest of the overlay", digest.overlay.clone());
        }
        fact("run again", run.rerun().unwrap_or_default());
        let advice = text::rerun::values_to_pass_again(&run.rerun().unwrap_or_default());
        advice.into_iter().for_each(|advice| fact("withheld", advice));
    }
    facts
}

fn cluster(run: &RunModel, provider: &str) -> String {
    let kubernetes = run.kubernetes.as_ref().map_or(String::new(), |version| format!(", Kubernetes {version}"));
    let nodes = if run.nodes.is_empty() { String::new() } else { format!(", {}", plural(run.nodes.len(), "node")) };
    format!("{provider}{kubernetes}{nodes}")
}
