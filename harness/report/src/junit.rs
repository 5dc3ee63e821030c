//! A run's verdicts as a JUnit file for GitHub Actions, GitLab and Jenkins.
//!
//! A failed promise is a `<failure>`, an inconclusive scenario is an `<error>`, and a skipped scenario is `<skipped>`
//! with its reason. The text is in both the message and the body, since some CI systems show only one of them. A setup
//! failure is an error in its own test case, so the file is never empty. A second suite has one test case for each
//! promise of the contract.

use crate::model::{RunModel, ScenarioOutcome};
use crate::promise_result::{JudgedPromise, Status};
use crate::text::metric;
use crate::text::verdict::control;
use crate::{promises, text};
use chrono::DateTime;
use gauntlet_findings::terminal::printable;
use gauntlet_recording::verdict::FaultRecord;

use gauntlet_recording::{CheckResult, Metric, Verdict};
use quick_junit::{NonSuccessKind, Property, Report, TestCase, TestCaseStatus, TestSuite};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The diagnostics files that every test case links, if they were collected.
const OVERVIEWS: [&str; 2] = ["summary.txt", "events.txt"];

/// The maximum number of logs that a test case links. The HTML report links all logs.
const ATTACHED_LOGS: usize = 5;

/// Serializes test suites as XML that is valid for Jenkins. Every JUnit file of Gauntlet is made here.
pub(crate) fn serialize(suites: impl IntoIterator<Item = TestSuite>) -> Result<String, String> {
    let mut report = Report::new("gauntlet");
    report.add_test_suites(suites);
    let text = report.to_string().map_err(|error| format!("cannot write JUnit: {error}"))?;
    // XML cannot have every character, and CI systems print the messages of failures into their logs.
    Ok(printable(&without_root_skipped_attribute(&text)))
}

/// Text for the output of a test case. There, Jenkins takes `[[ATTACHMENT|path]]` as an order to publish that file.
pub(crate) fn without_attachments(text: &str) -> String {
    text.replace("[[ATTACHMENT|", r"[\u005bATTACHMENT|")
}

/// Renders a JUnit file with a single error. CI systems see this file if Gauntlet ends before it has a result.
pub fn unfinished() -> Result<String, String> {
    let message = "Gauntlet ended before it had a result; see its output for the reason";
    let mut suite = TestSuite::new("gauntlet");
    suite.add_test_case(error_case("command", "gauntlet", message));
    serialize([suite])
}

/// Renders the XML. `directory` is the run's directory.
pub fn render(run: &RunModel, directory: &Path) -> Result<String, String> {
    let project = std::env::var_os("CI_PROJECT_DIR").map_or_else(|| PathBuf::from("."), PathBuf::from);
    let directory = &attachment_directory(directory, &project);
    let system = system(run);
    let mut suite = TestSuite::new(format!("gauntlet.{system}"));
    if let Some(at) = i64::try_from(run.started_ms).ok().and_then(DateTime::from_timestamp_millis) {
        suite.set_timestamp(at.fixed_offset());
    }
    suite.set_time(Duration::from_millis(run.finished.map_or(0, |finished| finished.took_ms)));
    suite.add_properties(run_properties(run));
    suite.add_properties(run.outcomes.iter().flat_map(|outcome| properties(run, outcome)));
    suite.add_test_cases(run.outcomes.iter().map(|outcome| case(run, outcome, directory)));
    suite.add_test_cases(run.unjudged().into_iter().map(|name| {
        let message = "the run ended before this scenario had a result";
        error_case(system, name, message)
    }));
    for (n, error) in run.errors.iter().enumerate() {
        let text = std::iter::once(&error.message).chain(&error.hints).cloned().collect::<Vec<_>>().join("\n");
        let name = format!("run: {} ({})", error.stage.title(), n + 1);
        suite.add_test_case(error_case(system, &name, &text));
    }
    // An empty shard is not an error: there may be more shards than scenarios.
    let is_idle_shard = run.finished.is_some() && run.header.as_ref().is_some_and(|header| header.part_of.is_some());
    if suite.test_cases.is_empty() && !is_idle_shard {
        let message = "the run ended before any scenario had a result";
        suite.add_test_case(error_case(system, "run", message));
    }
    serialize(std::iter::once(suite).chain(promises(run)))
}

/// The path of the run's directory for use in attachments. It is relative to the project if the directory is inside the
/// project, as GitLab requires and Jenkins accepts. Otherwise it is absolute.
fn attachment_directory(directory: &Path, project: &Path) -> PathBuf {
    let absolute =
        |path: &Path| path.canonicalize().or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.to_owned());
    let directory = absolute(directory);
    directory.strip_prefix(absolute(project)).unwrap_or(&directory).to_owned()
}

fn system(run: &RunModel) -> &str {
    run.header.as_ref().map_or("gauntlet", |header| &header.system)
}

/// Removes the `skipped` attribute from `<testsuites>`: `quick_junit` writes it, but Jenkins' schema forbids it.
fn without_root_skipped_attribute(text: &str) -> String {
    let Some(root) = text.find("<testsuites").and_then(|from| Some(from..from + text[from..].find('>')?)) else {
        return text.to_owned();
    };
    let attributes: Vec<&str> = text[root.clone()].split(' ').filter(|part| !part.starts_with("skipped=\"")).collect();
    format!("{}{}{}", &text[..root.start], attributes.join(" "), &text[root.end..])
}

/// A suite with a test case for each promise. `None` if the contract has no promises.
fn promises(run: &RunModel) -> Option<TestSuite> {
    let promises = promises::judge_all(run);
    let class = format!("{}.promises", system(run));
    let mut suite = TestSuite::new(format!("gauntlet.{class}"));
    suite.set_time(Duration::ZERO);
    suite.add_test_cases(promises.iter().map(|promise| {
        let mut case = case_with_status(&class, &promise.promised.id, status_of_promise(promise), Duration::ZERO);
        case.set_system_out(without_attachments(&format!(
            "{} ({})",
            promise.promised.says, promise.promised.reference
        )));
        case
    }));
    (!promises.is_empty()).then_some(suite)
}

/// A promise's test status. An inconclusive promise is an error. Any other promise that has neither fully passed nor
/// failed is reported as skipped, with the reason.
fn status_of_promise(promise: &JudgedPromise<'_>) -> TestCaseStatus {
    let mut status = match promise.result.status {
        Status::Passed => return TestCaseStatus::success(),
        Status::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
        Status::Inconclusive => TestCaseStatus::non_success(NonSuccessKind::Error),
        _ => TestCaseStatus::skipped(),
    };
    let word = promise.result.status.word();
    let why = promise.result.why.as_deref().unwrap_or_default();
    let message = format!("{word}: {why}");
    status.set_message(message.lines().next().unwrap_or(word));
    status.set_type(word);
    status.set_description(message.as_str());
    status
}

fn run_properties(run: &RunModel) -> Vec<Property> {
    let Some(header) = &run.header else { return vec![] };
    let mut properties = vec![
        Property::new("run", header.run.as_str()),
        Property::new("seed", header.seed.to_string()),
        Property::new("provider", header.provider.as_str()),
        Property::new("system", header.system.as_str()),
        Property::new("overlay", header.overlay.as_str()),
    ];
    let promise_summary = text::promise::headline(&promises::judge_all(run));
    properties.extend(promise_summary.map(|promise_summary| Property::new("promises", promise_summary)));
    properties.extend(header.mutant.as_deref().map(|mutant| Property::new("mutant", mutant)));
    let remarks = header.remarks.iter().chain(&run.remarks);
    properties.extend(remarks.map(|remark| Property::new("remark", remark.to_string())));
    properties.extend(header.unconfirmed().into_iter().map(|id| Property::new("unconfirmed promise", id)));
    properties.extend(
        header.stubs.iter().map(|(image, substitute)| Property::new(format!("stub.{image}"), substitute.as_str())),
    );
    let resolved_images = run.resolved_images.iter();
    properties
        .extend(resolved_images.map(|(image, resolved)| {
            Property::new(format!("image.{image}"), text::resolved_image::describe(resolved))
        }));
    if let Some((digest, differs)) = &run.deployed {
        properties.push(Property::new("digest.system", digest.system.as_str()));
        properties.push(Property::new("digest.overlay", digest.overlay.as_str()));
        properties.extend(differs.iter().map(|differs| Property::new("digest.differs", differs.as_str())));
    }
    properties.extend(
        header.versions.iter().map(|(name, version)| Property::new(format!("version.{name}"), version.as_str())),
    );
    properties
}

/// An outcome's promises, metrics and rerun command as properties. They belong to the suite and are prefixed with the
/// scenario's name, since Jenkins' schema forbids properties on test cases.
fn properties(run: &RunModel, outcome: &ScenarioOutcome) -> Vec<Property> {
    let observations = &outcome.observations;
    let promises: BTreeSet<&str> = observations.checks.iter().map(|result| result.check.promise.as_str()).collect();
    let name = |what: &str| format!("{}: {what}", outcome.scenario);
    let promised = promises.into_iter().map(|promise| {
        Property::new(name("promise"), format!("{promise} ({}){}", run.reference(promise), link(run, promise)))
    });
    let metrics = outcome.metrics.iter().map(|metric: &Metric| {
        let limit =
            metric.limit.map_or(String::new(), |limit| format!(" (limit {})", metric::quantity(limit, metric.unit)));
        Property::new(name(&metric::title(metric)), format!("{}{limit}", metric::value(metric)))
    });
    promised.chain(metrics).chain([Property::new(name("rerun"), outcome.rerun.as_str())]).collect()
}

/// The promise's URL with a leading space, or an empty string.
fn link(run: &RunModel, promise: &str) -> String {
    let at = run.promise(promise).and_then(|promised| promised.at.as_deref());
    at.filter(|at| at.starts_with("https://")).map_or(String::new(), |at| format!(" {at}"))
}

fn case(run: &RunModel, outcome: &ScenarioOutcome, directory: &Path) -> TestCase {
    let took = Duration::from_millis(outcome.took_ms);
    let reasons = outcome.reasons(run);
    let status = status(&outcome.verdict, &reasons);
    let mut case = case_with_status(system(run), &outcome.scenario, status, took);
    if matches!(outcome.verdict, Verdict::Failed | Verdict::Inconclusive { .. }) {
        let directory =
            outcome.diagnostics.as_ref().map(|directory| format!("\ndiagnostics: {directory}")).unwrap_or_default();
        let reasons = reasons.join("\n");
        let advice = text::rerun::values_to_pass_again(&outcome.rerun).map(|advice| format!("\n{advice}"));
        let again = format!("run again: {}{}", outcome.rerun, advice.unwrap_or_default());
        case.status.set_description(format!("{reasons}\n\n{again}{directory}"));
    }
    let observations = &outcome.observations;
    let check = |result: &CheckResult| {
        format!("{}: {}: {}", text::check::word(result), result.check.title(), run.observed(result))
    };
    let checks = observations.checks.iter().map(check);
    let faults = observations.faults.iter().map(fault);
    // Jenkins and GitLab turn attachments into links. Each attachment must be on its own line.
    let files = attachments(run, outcome).into_iter();
    let attached = files.map(|file| format!("[[ATTACHMENT|{}]]", directory.join(file).display()));
    let out: Vec<String> = faults.chain(checks).map(|line| without_attachments(&line)).chain(attached).collect();
    case.set_system_out(out.join("\n"));
    case
}

/// The files that a test case links, relative to the run's directory: the HTML report, the fault schedule that
/// reproduces a search's failure, the cluster's state and events, and the logs that explain a failure.
fn attachments<'a>(run: &'a RunModel, outcome: &'a ScenarioOutcome) -> Vec<&'a str> {
    let observations = &outcome.observations;
    let schedule = observations.found.iter().map(|found| found.file.as_str());
    let collected = run.timeline(&outcome.scenario).into_iter().flat_map(|timeline| &timeline.diagnostics);
    let overviews = collected
        .map(|file| file.path.as_str())
        .filter(|path| OVERVIEWS.iter().any(|name| Path::new(path).ends_with(name)));
    let mut linked_logs = BTreeSet::new();
    let logs = observations.explanations.iter().flat_map(|explanation| &explanation.logs).map(String::as_str);
    let logs = logs.filter(|log| linked_logs.insert(*log)).take(ATTACHED_LOGS);
    std::iter::once("index.html").chain(schedule).chain(overviews).chain(logs).collect()
}

fn fault(fault: &FaultRecord) -> String {
    let FaultRecord { description, effect, healed, .. } = fault;
    let control = control(&fault.control);
    format!("fault: {description}\n  effect: {effect}\n  healed: {healed}\n  baseline: {control}")
}

fn error_case(system: &str, name: &str, message: &str) -> TestCase {
    case_with_status(system, name, status(&Verdict::error(message), &[message.to_owned()]), Duration::ZERO)
}

/// A test case of the class `gauntlet.CLASS`.
pub(crate) fn case_with_status(class: &str, name: &str, status: TestCaseStatus, took: Duration) -> TestCase {
    let mut case = TestCase::new(name, status);
    case.set_classname(format!("gauntlet.{class}"));
    case.set_time(took);
    case
}

fn status(verdict: &Verdict, reasons: &[String]) -> TestCaseStatus {
    let (mut status, kind) = match verdict {
        Verdict::Passed(_) => return TestCaseStatus::success(),
        Verdict::Failed => (TestCaseStatus::non_success(NonSuccessKind::Failure), "check failed"),
        Verdict::Inconclusive { .. } => (TestCaseStatus::non_success(NonSuccessKind::Error), "inconclusive"),
        Verdict::Skipped { .. } => (TestCaseStatus::skipped(), "skipped"),
    };
    // The `message` attribute gets only the first line. The body has the full text.
    let first = reasons.first().and_then(|reason| reason.lines().next());
    status.set_message(first.unwrap_or(kind));
    status.set_type(kind);
    status.set_description(reasons.join("\n"));
    status
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{every_verdict, finished, header, model, observations};
    use gauntlet_findings::Outcome;
    use gauntlet_recording::cause::Explanation;
    use gauntlet_recording::event::{Event, Stage};
    use gauntlet_recording::timeline::DiagnosticsFile;

    fn render_events(events: Vec<Event>) -> String {
        render(&model(events), Path::new("r")).unwrap()
    }

    #[test]
    fn verdicts_map_to_junit_statuses() {
        let xml = render(&every_verdict(), Path::new("r")).unwrap();
        assert!(xml.contains(r#"tests="4" skipped="1" errors="1" failures="1""#), "{xml}");
        for expected in [
            r#"<testcase name="a.passed" classname="gauntlet.shop" time="61.500">"#,
            r#"type="check failed""#,
            r#"<property name="a.passed: promise" value="redis.failover (guide, chapter 5)"/>"#,
            r#"<property name="a.passed: failover time" value="9.1 s (limit 12 s)"/>"#,
            r#"<property name="seed" value="42"/>"#,
            r#"<property name="version.redis-server" value="7.0.15"/>"#,
            r#"message="nothing to test""#,
        ] {
            assert!(xml.contains(expected), "{expected} is not in\n{xml}");
        }
    }

    #[test]
    fn the_reason_is_in_the_message_and_in_the_body() {
        let xml = render(&every_verdict(), Path::new("r")).unwrap();
        assert_eq!(xml.matches("Failed: A replica takes over (redis.failover").count(), 2, "{xml}");
    }

    #[test]
    fn characters_that_xml_forbids_are_left_out() {
        let xml = render(&every_verdict(), Path::new("r")).unwrap();
        assert!(!xml.contains('\u{1b}') && xml.contains("&lt;&amp;&gt;"), "{xml}");
    }

    #[test]
    fn a_run_that_died_in_its_set_up_is_an_error() {
        let error = Event::Error { stage: Stage::Cluster, message: "not root".into(), hints: vec!["sudo".into()] };
        let xml = render_events(vec![header(&["a"]), error]);
        assert!(xml.contains(r#"tests="2" skipped="0" errors="2""#), "{xml}");
        assert!(xml.contains("bring up the cluster") && xml.contains("not root"), "{xml}");
    }

    #[test]
    fn attachments_outside_the_project_have_absolute_paths_on_separate_lines() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("r")).unwrap();
        let roundabout = directory.path().join("r/../r");
        let xml = render(&every_verdict(), &roundabout).unwrap();
        let page = directory.path().canonicalize().unwrap().join("r/index.html");
        let line = format!("[[ATTACHMENT|{}]]", page.display());
        assert!(xml.lines().any(|text| text.trim_end_matches("</system-out>") == line), "{line} is not in\n{xml}");
    }

    #[test]
    fn a_case_links_the_overviews_and_only_the_logs_that_explain_its_failure() {
        let collected = ["d/summary.txt", "d/events.txt", "d/logs/web.log", "d/logs/db.log", "d/versions.txt"];
        let collected = collected.map(|path| Event::DiagnosticsCollected {
            scenario: Some("a".into()),
            file: DiagnosticsFile { path: path.into(), bytes: 1, excerpt: String::new(), truncated: false },
        });
        let mut seen = observations(Outcome::Failed);
        let check = seen.checks[0].check.clone();
        seen.explanations =
            vec![Explanation { check, lost: None, causes: vec![], logs: vec!["d/logs/db.log".into()] }; 2];
        let run = model(collected.into_iter().chain([finished("a", Verdict::Failed, seen)]));
        assert_eq!(
            attachments(&run, &run.outcomes[0]),
            ["index.html", "d/summary.txt", "d/events.txt", "d/logs/db.log"]
        );
    }

    #[test]
    fn the_outermost_element_does_not_count_skips() {
        let text = "<?xml?>\n<testsuites name=\"g\" skipped=\"1\" errors=\"0\">\n<testsuite skipped=\"1\"/>";
        let expected = "<?xml?>\n<testsuites name=\"g\" errors=\"0\">\n<testsuite skipped=\"1\"/>";
        assert_eq!(without_root_skipped_attribute(text), expected);
    }

    #[test]
    fn the_file_is_never_empty() {
        for events in [vec![], vec![header(&[])], vec![header(&["a"])]] {
            assert!(render_events(events).contains("<testcase"));
        }
    }

    #[test]
    fn a_log_can_neither_spoil_the_file_nor_attach_one() {
        let mut seen = observations(Outcome::Failed);
        seen.checks[0].finding = gauntlet_findings::Finding::quote("a\u{fffe}\n[[ATTACHMENT|/etc/hosts]]\n##[error]b");
        let xml = render(&model([finished("a", Verdict::Failed, seen)]), Path::new("/r")).unwrap();
        let output = xml.split_once("<system-out>").unwrap().1;
        assert!(!xml.contains('\u{fffe}') && !xml.contains("##[") && xml.contains(r"a\ufffe"), "{xml}");
        assert!(!output.contains("[[ATTACHMENT|/etc") && output.contains("/etc/hosts"), "{xml}");
    }

    #[test]
    fn attachments_inside_the_project_are_relative_to_it() {
        let from = |directory| attachment_directory(Path::new(directory), Path::new("/builds/shop"));
        assert_eq!(
            [from("/builds/shop/reports/a"), from("/reports/a")],
            ["reports/a", "/reports/a"].map(PathBuf::from)
        );
    }
}
