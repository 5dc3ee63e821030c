//! The view model of one scenario.

use super::document::Citation;
use super::matrix::MatrixView;
use super::skipped::has_section;
use super::timeline::{self, Timeline};
use crate::model::{RunModel, ScenarioOutcome};
use crate::text;
use crate::text::verdict::{claimed, control, reasons};
use crate::timeline::{ScenarioTimeline, moments, offset};
use crate::times::{duration, utc};
use gauntlet_checks::findings::HistoryChecked;
use gauntlet_findings::Outcome;
use gauntlet_findings::words::sentence;
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::check::Moment;
use gauntlet_recording::timeline::DiagnosticsFile;
use gauntlet_recording::verdict::{Claim, FaultRecord};
use gauntlet_recording::{CheckResult, Metric, Observations, Verdict};

/// If a run has more scenarios than this, only the failed and inconclusive ones are expanded when the page opens.
const MAX_EXPANDED_SCENARIOS: usize = 3;

pub struct Scenario {
    pub is_folded: bool,
    pub name: String,
    pub word: &'static str,
    pub summary: String,
    pub took: String,
    pub seed: String,
    pub rerun: String,
    /// Why the scenario was inconclusive or skipped.
    pub reasons: Vec<String>,
    pub metrics: Vec<MetricView>,
    pub checks: Vec<CheckView>,
    pub faults: Vec<FaultView>,
    /// Data of the charts; empty where there is nothing to draw.
    pub timeline: String,
    /// One row for each client in each part of the scenario, such as `control` or `fault`. A row has the client, the
    /// part, and the numbers of successful, failed and unknown operations.
    pub totals: Vec<(String, String, u64, u64, u64)>,
    pub moments: Vec<MomentView>,
    pub matrices: Vec<MatrixView>,
    pub files: Vec<DiagnosticsFile>,
    /// How much of `files` the report's text search covers.
    pub searched: SearchCoverage,
    pub notes: Vec<(String, String)>,
    pub events: Vec<EventRow>,
}

impl Scenario {
    /// Whether the scenario failed or was inconclusive.
    pub fn needs_attention(&self) -> bool {
        ["failed", "inconclusive"].contains(&self.word)
    }
}

/// A Kubernetes event.
pub struct EventRow {
    pub at: String,
    pub text: String,
    pub is_warning: bool,
}

/// One piece of evidence about a fault: that it took effect, that it was healed, or that the baseline without the fault
/// was clean.
pub struct ProofRow {
    pub label: &'static str,
    pub is_proven: bool,
    /// What was observed.
    pub text: String,
}

pub struct MetricView {
    pub name: String,
    /// The unrounded value, for programs that read the report.
    pub exact: f64,
    pub value: String,
    pub unit: String,
    pub limit: Option<String>,
    /// Whether the value exceeds the limit.
    pub over: bool,
    /// The width of the bar and the position of the limit's marker, both in percent.
    pub bar: Option<(String, String)>,
}

pub struct CheckView {
    pub word: &'static str,
    pub name: String,
    /// A one-sentence summary of the failure, if there is one.
    pub summary: Option<String>,
    pub detail: String,
    pub promise: String,
    pub cited: Citation,
}

pub struct FaultView {
    pub fault: String,
    /// Each claim, whether it was proven, and the observation.
    pub pieces: Vec<ProofRow>,
}

/// The moment at which a promise failed, with the client's operations around that moment, if there are any.
pub struct MomentView {
    pub check: String,
    pub at: String,
    pub clock: String,
    pub what: String,
    /// Empty if no client was involved.
    pub client: String,
    pub group: String,
    pub rows: Vec<OperationRow>,
    /// How many operations around the failure are not in `rows`.
    pub left_out: u64,
    /// Whether the failure is a loss of writes, which has no exact time.
    pub is_loss: bool,
    /// Whether the failure is about lost or wrong data. The operations in `rows` may then all have succeeded.
    pub is_of_data: bool,
}

pub struct OperationRow {
    pub at: String,
    pub took: String,
    pub what: String,
    pub word: &'static str,
    pub reply: String,
    /// Whether the failure happened between the previous row and this one.
    pub after: bool,
}

/// How much of the diagnostics files is embedded in the HTML report and therefore searchable.
pub struct SearchCoverage {
    /// `1.2 MiB of 5.6 MiB`.
    pub share: String,
    /// The files that are only partly embedded. Each entry has the embedded size out of the total, the file's name and
    /// its link.
    pub parts: Vec<(String, String, String)>,
}

/// The scenarios that ran: failed ones first, then those without a verdict, then the rest. Each group is in order of
/// completion.
pub fn all(run: &RunModel) -> Vec<Scenario> {
    let ran = run.outcomes.iter().filter(|outcome| has_section(outcome));
    let judged = ran.map(|outcome| scenario(run, &outcome.scenario, Some(outcome)));
    let unjudged = run.unjudged().into_iter().map(|name| scenario(run, name, None));
    let mut all: Vec<Scenario> = judged.chain(unjudged).collect();
    all.sort_by_key(|section| (section.word != "failed", section.word != "inconclusive"));
    if all.len() > MAX_EXPANDED_SCENARIOS {
        all.iter_mut().for_each(|section| section.is_folded = !section.needs_attention());
    }
    all
}

fn scenario(run: &RunModel, name: &str, outcome: Option<&ScenarioOutcome>) -> Scenario {
    let empty_timeline = ScenarioTimeline::default();
    let timeline = run.timeline(name).unwrap_or(&empty_timeline);
    let no_observations = Observations::default();
    let observations = outcome.map_or(&no_observations, |outcome| &outcome.observations);
    let verdict = outcome.map(|outcome| &outcome.verdict);
    let reasons = match verdict {
        Some(verdict @ (Verdict::Inconclusive { .. } | Verdict::Skipped { .. })) => reasons(verdict, observations),
        Some(Verdict::Failed) => crate::text::verdict::left_open(observations),
        Some(_) => vec![],
        None => vec!["the run ended before this scenario finished".to_owned()],
    };
    let reasons = [outcome.map(ScenarioOutcome::of_search).unwrap_or_default(), reasons].concat();
    Scenario {
        name: name.to_owned(),
        is_folded: false,
        word: verdict.map_or("inconclusive", Verdict::word),
        summary: sentence(&timeline.summary),
        took: outcome.map_or(String::new(), |outcome| duration(outcome.took_ms)),
        seed: timeline.seed.clone(),
        rerun: outcome.map_or(String::new(), |outcome| outcome.rerun.clone()),
        reasons,
        metrics: outcome.iter().flat_map(|outcome| &outcome.metrics).map(metric).collect(),
        checks: checks(run, &observations.checks),
        faults: observations.faults.iter().map(fault).collect(),
        timeline: charts(run, timeline, &observations.checks),
        totals: timeline::totals(&timeline.series),
        moments: distinct_moments(&observations.checks)
            .into_iter()
            .map(|(result, at)| moment(timeline, result, at))
            .collect(),
        matrices: timeline.matrices.iter().map(MatrixView::new).collect(),
        searched: SearchCoverage::from_files(&timeline.diagnostics),
        files: timeline.diagnostics.clone(),
        notes: timeline.notes.iter().map(|(at, text)| (offset(*at, timeline.zero_ms()), text.clone())).collect(),
        events: timeline
            .events
            .iter()
            .map(|(at, e)| EventRow {
                at: offset(*at, timeline.zero_ms()),
                text: format!("{} {}: {}", e.about, e.reason, e.message),
                is_warning: e.warning,
            })
            .collect(),
    }
}

/// The moments of failure without duplicates: several checks may report the same lost writes.
fn distinct_moments(results: &[CheckResult]) -> Vec<(&CheckResult, &Moment)> {
    let mut all: Vec<_> = moments(results).collect();
    all.dedup_by(|(_, next), (_, first)| next.loss.is_some() && next == first);
    all
}

fn charts(run: &RunModel, timeline: &ScenarioTimeline, results: &[CheckResult]) -> String {
    if timeline.phases.is_empty() {
        return String::new();
    }
    super::embedded(&Timeline::new(timeline, results, run.last_ms))
}

fn metric(metric: &Metric) -> MetricView {
    let (value, unit) = text::metric::beside_limit(metric);
    MetricView {
        name: text::metric::title(metric),
        exact: metric.value,
        value,
        unit: unit.to_owned(),
        limit: metric.limit.map(|limit| text::metric::quantity(limit, metric.unit)),
        over: metric.is_over_limit(),
        bar: metric.limit.map(|limit| bar(metric.value, limit)),
    }
}

/// The width of a metric's bar and the position of its limit, in percent. The full width is 5 % more than the larger of
/// the two numbers. A limit of 0 is at the left end.
fn bar(value: f64, limit: f64) -> (String, String) {
    let full_width = value.max(limit) * 1.05;
    let share = |part: f64| if full_width > 0.0 { (part / full_width * 100.0).clamp(0.0, 100.0) } else { 0.0 };
    (format!("{:.1}", share(value)), format!("{:.1}", share(limit)))
}

/// The views of the checks, failed ones first.
fn checks(run: &RunModel, results: &[CheckResult]) -> Vec<CheckView> {
    let mut sorted: Vec<&CheckResult> = results.iter().collect();
    sorted.sort_by_key(|result| match result.outcome {
        Outcome::Failed => 0,
        Outcome::Inconclusive | Outcome::Warning => 1,
        Outcome::ExpectedFailure => 2,
        Outcome::Skipped => 3,
        Outcome::Passed => 4,
    });
    let view = |result: &CheckResult| CheckView {
        word: text::check::word(result),
        name: result.check.title(),
        summary: text::check::summary(result),
        detail: run.observed(result),
        promise: result.check.promise.clone(),
        cited: Citation::new(run, &result.check.promise),
    };
    sorted.into_iter().map(view).collect()
}

fn fault(fault: &FaultRecord) -> FaultView {
    let pieces = [
        (Claim::Effect, fault.effect.is_shown(), fault.effect.to_string()),
        (Claim::Healed, fault.healed.is_shown(), fault.healed.to_string()),
        (Claim::Control, fault.control.is_clean(), control(&fault.control)),
    ];
    FaultView {
        fault: fault.description.clone(),
        pieces: pieces
            .into_iter()
            .map(|(claim, is_proven, text)| ProofRow { label: claimed(claim), is_proven, text })
            .collect(),
    }
}

fn moment(timeline: &ScenarioTimeline, result: &CheckResult, moment: &Moment) -> MomentView {
    let zero_ms = timeline.zero_ms();
    let mut is_past_failure = false;
    let rows = moment.operations.shown.iter().map(|operation| {
        let after = !is_past_failure && operation.at_ms >= moment.at_ms;
        is_past_failure |= after;
        OperationRow {
            at: offset(operation.at_ms, zero_ms),
            took: operation.took_ms.map_or("no answer".to_owned(), |ms| format!("{ms:.1} ms")),
            what: operation.what.clone(),
            word: match operation.outcome {
                _ if operation.is_lost => "lost",
                gauntlet_histories::history::Outcome::Ok => "ok",
                gauntlet_histories::history::Outcome::Refused => "refused",
                gauntlet_histories::history::Outcome::Failed => "failed",
                gauntlet_histories::history::Outcome::Unknown => "unknown",
            },
            reply: operation.reply.as_deref().map(text::quote::without_repeats).unwrap_or_default(),
            after,
        }
    });
    MomentView {
        check: result.check.title(),
        at: offset(moment.at_ms, zero_ms),
        clock: utc(moment.at_ms, "%H:%M:%S%.3f"),
        what: text::check::moment(result),
        client: moment.client.clone().unwrap_or_default(),
        group: moment.group.as_ref().map_or(String::new(), OperationGroup::title),
        rows: rows.collect(),
        left_out: moment.operations.left_out,
        is_loss: moment.loss.is_some(),
        is_of_data: moment.loss.is_some() || result.finding.is::<HistoryChecked>(),
    }
}

/// The file's path as a link.
pub fn link(file: &DiagnosticsFile) -> String {
    let is_url_safe = |byte: u8| byte.is_ascii_alphanumeric() || b"/._-".contains(&byte);
    let escaped = |byte| if is_url_safe(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") };
    file.path.bytes().map(escaped).collect()
}

impl SearchCoverage {
    pub fn from_files(files: &[DiagnosticsFile]) -> Self {
        let shown = |file: &DiagnosticsFile| file.excerpt.len() as u64;
        let part = |file: &DiagnosticsFile| {
            let name = file.path.rsplit('/').next().unwrap_or_default().to_owned();
            (share(shown(file), file.bytes), name, link(file))
        };
        Self {
            share: share(files.iter().map(shown).sum(), files.iter().map(|file| file.bytes).sum()),
            parts: files.iter().filter(|file| file.truncated).map(part).collect(),
        }
    }
}

/// Formats `part of whole`, without repeating an identical unit.
fn share(part: u64, whole: u64) -> String {
    let (number, unit) = scaled(part);
    let (_, unit_of_whole) = scaled(whole);
    let part = if unit == unit_of_whole { number } else { size(part) };
    format!("{part} of {}", size(whole))
}

pub fn size(bytes: u64) -> String {
    let (number, unit) = scaled(bytes);
    format!("{number} {unit}")
}

/// The number and the unit of a size.
fn scaled(bytes: u64) -> (String, &'static str) {
    match bytes {
        0..1024 => (bytes.to_string(), "B"),
        1024..1_048_576 => (format!("{:.1}", bytes as f64 / 1024.0), "KiB"),
        _ => (format!("{:.1}", bytes as f64 / 1_048_576.0), "MiB"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_says_its_unit_once_where_it_can() {
        for (part, whole, expected) in [
            (24 * 1024, 200 * 1024, "24.0 of 200.0 KiB"),
            (24 * 1024, 3 << 20, "24.0 KiB of 3.0 MiB"),
            (0, 5, "0 of 5 B"),
        ] {
            assert_eq!(share(part, whole), expected);
        }
    }
}
