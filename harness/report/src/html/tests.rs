//! Tests of the HTML report: content, order and escaping.

use super::*;
use crate::model::tests::{finished, header, judged, observations, skipped, unconfirmed_events};
use gauntlet_findings::finding::{AsExpected, TimedOut};
use gauntlet_findings::{ExitCode, Finding, Outcome};
use gauntlet_recording::event::{Event, Phase, Record, Stage};
use gauntlet_recording::matrix::{Cell, Matrix};
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::timeline::{DiagnosticsFile, KubernetesEvent, PodObservation, PodState};
use gauntlet_recording::verdict::{FaultId, SkipReason};
use gauntlet_recording::{Observations, Seed, Verdict};

const HOSTILE: &str = "</script><script>alert(1)</script><img src=x onerror=alert(2)> & \"quoted\"";

fn page(events: Vec<Event>) -> String {
    let records: Vec<Record> = events.into_iter().enumerate().map(|(n, e)| Record::new(1_000 * n as u64, e)).collect();
    render(&RunModel::from_records(&records)).unwrap()
}

fn started(scenario: &str) -> Event {
    Event::ScenarioStarted {
        scenario: scenario.into(),
        summary: "a primary is killed".into(),
        cluster: ClusterNeed::Shared,
        seed: Seed(1),
        deadline_ms: 1,
    }
}

fn error() -> Event {
    Event::Error { stage: Stage::Cluster, message: "not root".into(), hints: vec!["use sudo".into()] }
}

/// The text between the first heading's tags.
fn headline(page: &str) -> &str {
    let start = page.find("<h1").and_then(|at| Some(at + page[at..].find('>')? + 1)).unwrap();
    &page[start..start + page[start..].find("</h1>").unwrap()]
}

/// The markup from the element with this id to the end of its section.
fn section<'a>(page: &'a str, id: &str) -> &'a str {
    let (_, rest) = page.split_once(&format!(" id=\"{id}\"")).unwrap();
    rest.split_once("</section>").unwrap().0
}

#[test]
fn the_timeline_of_a_passed_run_has_a_bar_for_each_scenario_and_marks_its_faults() {
    let passed = observations(Outcome::Passed);
    let fault = FaultId::new("drain", 1);
    let page = page(vec![
        header(&["a", "b"]),
        started("a"),
        Event::FaultInjecting { scenario: "a".into(), fault, description: "drain node-1".into() },
        finished("a", passed.judge(), passed.clone()),
        started("b"),
        finished("b", passed.judge(), passed),
    ]);
    let overview = section(&page, "overview");
    for expected in [
        r##"<li class="passed"><a href="#scenario-a">"##,
        r#"class="duration" style="left:0.00%;width:50.00%""#,
        r#"class="injected" style="left:25.00%;width:25.00%" title="drain node-1""#,
        r#"class="duration" style="left:75.00%;width:25.00%""#,
    ] {
        assert!(overview.contains(expected), "{expected} is not in {overview}");
    }
}

#[test]
fn failed_scenarios_precede_the_tables_and_passed_scenarios_follow_them() {
    let page = render(&crate::model::tests::every_verdict()).unwrap();
    let ids = ["verdict", "overview", "scenario-b.failed", "scenario-c.inconclusive", "coverage", "scenario-a.passed"];
    let places = ids.map(|id| page.find(&format!(" id=\"{id}\"")).unwrap());
    assert!(places.is_sorted(), "{places:?}");
}

#[test]
fn the_headline_states_the_runs_result() {
    for (events, expected) in [
        (vec![header(&["a"]), judged("a", Outcome::Failed)], "1 of 1 scenario failed."),
        (vec![header(&["a"]), judged("a", Outcome::Passed)], "1 scenario passed: 1 check."),
        (vec![header(&["a"]), error()], "Gauntlet could not bring up the cluster. 1 scenario was inconclusive."),
        (
            vec![header(&["a"]), finished("a", Verdict::error("lost"), Observations::default())],
            "1 scenario was inconclusive.",
        ),
        (
            vec![header(&["a"]), finished("a", skipped(), Observations::default())],
            "Nothing was tested, because every scenario was skipped.",
        ),
        (vec![header(&["a"]), Event::Interrupted], "The run was interrupted before all scenarios had finished."),
    ] {
        assert_eq!(headline(&page(events)), expected);
    }
}

/// A promise is *only configured* if Gauntlet checked its settings, but not the behaviour that they should cause. The
/// report's section on what was tested gives the number of such promises.
#[test]
fn the_headline_says_that_promises_passed_unless_all_are_only_configured() {
    for (others, expected) in
        [(0, "1 scenario passed: 1 check. Only the settings were checked."), (1, "1 scenario passed: 2 checks.")]
    {
        let Event::RunStarted(mut header) = header(&["a"]) else { panic!("no header") };
        header.promises[0].absent_program = Some("shop/web".into());
        header.stubs.insert("shop/web".into(), "a stub".into());
        header.has_real_programs = true;
        let mut seen = observations(Outcome::Passed);
        let mut other = seen.checks[0].clone();
        other.check.promise = "of a program that ran".into();
        seen.checks.extend(std::iter::repeat_n(other, others));
        let page = page(vec![Event::RunStarted(header), finished("a", seen.judge(), seen)]);
        assert_eq!(headline(&page), expected);
        assert!(
            page.contains("This run checked 0 of 1 promise of the contract; 1 more had only the settings checked.")
        );
    }
}

#[test]
fn skipped_scenarios_share_a_table_behind_those_that_ran() {
    let nothing = Observations::default;
    let stopped = Verdict::Skipped { reason: SkipReason::Stopped };
    let page = page(vec![
        header(&["a", "b", "c", "d"]),
        finished("a", skipped(), nothing()),
        judged("b", Outcome::Passed),
        finished("c", stopped, nothing()),
        finished("d", skipped(), nothing()),
    ]);
    let overview = section(&page, "overview");
    assert!(overview.contains("#scenario-b") && overview.matches("<a ").count() == 1, "{overview}");
    let (ran, rest) =
        page.split_once("<details class=\"quiet skips\"><summary>3 scenarios were skipped</summary>").unwrap();
    assert!(ran.contains("<section class=\"scenario passed\" id=\"scenario-b\""));
    let (table, _) = rest.split_once("</details>").unwrap();
    for row in [
        "<span id=\"scenario-a\">a</span>, <span id=\"scenario-d\">d</span></th><td>nothing to test</td>",
        "<span id=\"scenario-c\">c</span></th><td>the run stopped because an earlier scenario did not pass",
    ] {
        assert!(table.contains(row), "{row} is not in {table}");
    }
    assert!(!page.contains("--only a<") && page.contains("--only b<"), "only what ran has a command");
}

#[test]
fn a_skipped_scenario_that_checked_something_keeps_its_section() {
    let mut seen = observations(Outcome::Skipped);
    seen.faults.clear();
    let page = page(vec![header(&["a"]), finished("a", seen.judge(), seen)]);
    assert!(page.contains("<section class=\"scenario skipped\" id=\"scenario-a\""));
    assert!(page.contains("<summary>1 scenario was skipped</summary>"));
    assert!(page.contains("<th scope=\"row\"><a href=\"#scenario-a\">a</a></th><td>"));
    assert_eq!(page.matches("id=\"scenario-a\"").count(), 1);
}

#[test]
fn skip_reasons_are_expanded_if_nothing_ran() {
    let page = page(vec![header(&["a"]), finished("a", skipped(), Observations::default())]);
    assert!(page.contains("<details class=\"quiet skips\" open><summary>1 scenario was skipped</summary>"));
}

#[test]
fn a_run_without_confirmed_promises_says_so_and_what_was_not_run() {
    let page = page(unconfirmed_events());
    assert_eq!(headline(&page), "No check counts, because nobody has confirmed the promises.");
    for expected in [
        "; the promise is not confirmed",
        "0 of 1 check would have passed, and none counts",
        "the real program was not run",
    ] {
        assert!(page.contains(expected), "{expected} is not in the HTML report");
    }
    let coverage = section(&page, "coverage");
    assert!(coverage.contains("The real programs of these images were not run: shop/web"), "{coverage}");
}

#[test]
fn the_first_screen_says_what_failed_and_where_it_was_promised() {
    let page = page(vec![header(&["a"]), started("a"), judged("a", Outcome::Failed)]);
    let first = page.find("<p class=\"what\">Failed: A replica takes over</p>").unwrap();
    let promises = page.find("id=\"promises\"").unwrap();
    assert!(first < promises);
    let screen = &page[first..promises];
    for expected in [
        "after 9.1 s, allowed are 12 s",
        "Expected: a replica takes over from the lost primary; seen: after",
        "Source of the promise",
        "guide, chapter 5",
    ] {
        assert!(screen.contains(expected), "{expected} is not in {screen}");
    }
    assert!(
        screen.contains("What it does: A primary is killed") && screen.contains("href=\"#scenario-a\""),
        "{screen}"
    );
}

#[test]
fn every_citation_leads_to_what_the_document_says() {
    let mut seen = observations(Outcome::Passed);
    let mut other = seen.checks[0].clone();
    other.check.promise = "of no header".into();
    seen.checks.push(other);
    let page = page(vec![header(&["a"]), finished("a", seen.judge(), seen)]);
    let cited: Vec<&str> = page.split("<cite><a href=\"#").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    assert_eq!(cited.len(), 4, "the table of promises and that of checks: {cited:?}");
    for anchor in cited {
        assert!(page.contains(&format!("<div class=\"passage\" id=\"{anchor}\">")), "{anchor}");
    }
    assert_eq!(page.matches("<cite>").count(), 4, "no citation without a link");
    assert!(page.contains("Source: guide, chapter 5."));
}

#[test]
fn promises_link_the_place_in_the_document_where_its_address_is_known_and_the_contract_where_it_was_kept() {
    let at = |url: &str| {
        let Event::RunStarted(mut header) = header(&["a"]) else { panic!("no header") };
        header.document = Some(url.to_owned());
        header.promises[0].at = Some("failover".into());
        let path = "system/system.yaml".to_owned();
        let file = DiagnosticsFile { path, bytes: 1, excerpt: String::new(), truncated: false };
        let kept = Event::DiagnosticsCollected { scenario: None, file };
        page(vec![Event::RunStarted(header), kept, judged("a", Outcome::Passed)])
    };
    let page = at("https://docs.example/k8s");
    let link = "<a href=\"https://docs.example/k8s#failover\" rel=\"noopener noreferrer\">Open the source</a>";
    assert!(page.contains(link) && page.contains("<a href=\"system/system.yaml\">Open the contract (system.yaml)</a>"));
    let hostile = at("javascript:alert(1)");
    assert!(!hostile.contains("javascript:alert") && !hostile.contains("Open the source"));
}

#[test]
fn metrics_are_shown_as_measured() {
    let page = page(vec![header(&["a"]), judged("a", Outcome::Passed)]);
    assert!(page.contains("<data value=\"9.1\">9.1</data> s") && page.contains("of 12 s"));
}

#[test]
fn matrix_differences_precede_the_grid() {
    let cell = |from: &str, outcome| Cell { finding: None, ..crate::matrix::tests::cell(from, Some(outcome)) };
    let matrix = Matrix { cells: vec![cell("api", Outcome::Passed), cell("web", Outcome::Failed)] };
    let seen = Event::NetworkMatrix { scenario: "a".into(), matrix };
    let page = page(vec![header(&["a"]), started("a"), seen, judged("a", Outcome::Passed)]);
    let at = |text: &str| page.find(text).unwrap_or_else(|| panic!("{text} is not in the HTML report"));
    let difference = at("web → db <span class=\"ports\">5432/tcp</span>");
    assert!(at("1 failed") < difference && difference < at("<table class=\"grid\">"));
    assert!(page.contains("denied (Ingress Rules)") && page.contains("no policy selects the destination"));
}

#[test]
fn a_promise_that_no_client_saw_fail_is_drawn_when_it_failed() {
    let mut failed = observations(Outcome::Failed);
    let first = failed.checks.remove(0);
    let late = Finding::from(TimedOut { after_us: 1, limit_us: None, last_seen: None });
    failed.checks = vec![first.check.failed(late).at(3_250), first.check.named("found-later").failed(AsExpected)];
    let fault = FaultId::new("kill", 1);
    let fault = Event::FaultInjecting { scenario: "a".into(), fault, description: "kill".into() };
    let phase = Event::PhaseStarted { scenario: "a".into(), phase: Phase::Inject };
    let later = Event::Checked { scenario: "a".into(), result: failed.checks[1].clone() };
    let page = page(vec![header(&["a"]), started("a"), fault, phase, later, finished("a", failed.judge(), failed)]);
    let what = "timed out waiting until a replica takes over from the lost primary";
    assert!(page.contains(&format!("<h3>+1.2 s: {what}</h3>")), "the fault was at 2 s");
    assert!(!page.contains("Client ;") && !page.contains("Client operations around the failure"));
    let moments = format!(
        r#""moments":[{{"at":1250,"text":"{what} (a replica takes over from the lost primary)","exact":true}},{{"at":2000,"text":"found-later","exact":false}}]"#
    );
    assert!(page.contains(&moments), "{}", &page[page.find("\"moments\"").unwrap()..][..400]);
}

/// Output of the system under test must be escaped.
#[test]
fn system_output_is_escaped() {
    let mut failed = observations(Outcome::Failed);
    failed.checks[0] = failed.checks[0]
        .check
        .named(HOSTILE)
        .failed(Finding::quote(HOSTILE).summarized(HOSTILE))
        .at(1)
        .labelled(HOSTILE);
    failed.faults[0].description = HOSTILE.into();
    let seen = PodObservation {
        namespace: "n".into(),
        pod: HOSTILE.into(),
        node: None,
        state: PodState::Ready,
        detail: Some(HOSTILE.into()),
    };
    let kubernetes_event = KubernetesEvent {
        namespace: "n".into(),
        about: HOSTILE.into(),
        reason: HOSTILE.into(),
        message: HOSTILE.into(),
        warning: true,
        count: 2,
    };
    let file =
        DiagnosticsFile { path: format!("diagnostics/{HOSTILE}"), bytes: 1, excerpt: HOSTILE.into(), truncated: false };
    let a = || "a".to_owned();
    let page = page(vec![
        header(&["a"]),
        started("a"),
        Event::PhaseStarted { scenario: a(), phase: Phase::Inject },
        Event::FaultInjecting { scenario: a(), fault: FaultId::new(HOSTILE, 1), description: HOSTILE.into() },
        Event::PodChanged { scenario: Some(a()), seen },
        Event::KubernetesEvent { scenario: Some(a()), seen: kubernetes_event },
        Event::Note { scenario: Some(a()), text: HOSTILE.into() },
        Event::DiagnosticsCollected { scenario: Some(a()), file },
        finished("a", failed.judge(), failed),
    ]);
    assert_eq!(page.matches("</script>").count(), 3, "the data and the two scripts of the HTML report");
    assert!(!page.contains("<img") && !page.contains("alert(1)</script>"));
}

#[test]
fn the_html_report_is_self_contained() {
    let page = page(vec![header(&["a"]), error(), Event::RunFinished { exit: ExitCode::Inconclusive, took_ms: 5 }]);
    let attributes = ["src=", "href=\"http", "href=\"//", "@import", "url(http"];
    // The chart library contains its homepage's URL, but only in a comment, which none of these patterns match.
    for attribute in attributes {
        assert!(!page.contains(attribute), "{attribute}");
    }
    assert!(page.contains("default-src 'none'"));
}

#[test]
fn a_run_without_events_has_an_html_report_too() {
    assert!(render(&RunModel::default()).unwrap().contains("</html>"));
    assert!(page(vec![header(&["a", "b"])]).contains("a did not finish"));
}

#[test]
fn repetitions_of_a_scenario_have_a_rate_and_stand_side_by_side_where_they_differ() {
    let passed = observations(Outcome::Passed);
    let failed = observations(Outcome::Failed);
    let repetitions = |second: Observations| {
        page(vec![
            header(&["a", "a#2"]),
            finished("a", passed.judge(), passed.clone()),
            finished("a#2", second.judge(), second),
        ])
    };
    let differing = repetitions(failed);
    assert!(differing.contains("<strong>a</strong>: 1 of 2 passed"), "{}", headline(&differing));
    assert!(differing.contains("<a href=\"#scenario-a-2\">a#2</a>"));
    let same = repetitions(passed.clone());
    assert!(
        same.contains("2 of 2 passed: 100 %, between 34 and 100 %") && !same.contains("class=\"rows repetitions\"")
    );
}
