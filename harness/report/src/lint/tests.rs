//! Tests that the output formats and the exit code of `lint` agree.

use super::*;
use gauntlet_findings::Finding;
use gauntlet_findings::built_in_check::REFERS;

fn report() -> Report {
    let found = Located {
        breaks: REFERS,
        file: "deploy/web.yaml".into(),
        line: 7,
        object: "Service shop/web".into(),
        problem: Problem::new("", Finding::quote("it selects no pods")),
        ids: vec!["id".into()],
        applications: vec!["shop".into()],
        expected_because: None,
    };
    let applications = vec![Summary { name: "shop".into(), objects: Some(2) }];
    Report { applications, found: vec![found], ..Report::default() }
}

#[test]
fn a_finding_is_reported_with_its_file_and_line() {
    assert!(report().lines()[0].starts_with("deploy/web.yaml:7: Service shop/web: it selects no pods ["));
}

#[test]
fn a_warning_is_shown_everywhere_and_fails_only_when_strict() {
    for is_strict in [false, true] {
        let mut report = Report { is_strict, ..report() };
        report.found[0].problem.is_warning = true;
        assert!(report.lines()[0].starts_with("deploy/web.yaml:7: warning: Service"));
        assert_eq!(report.json()["findings"][0]["severity"], "warning");
        assert_eq!(report.json()["findings"][0]["fails"], is_strict);
        let xml = report.junit().unwrap();
        assert_eq!((xml.contains("<failure"), xml.contains("selects no pods")), (is_strict, true), "{xml}");
    }
}

#[test]
fn junit_has_a_failure_for_each_object_and_is_never_empty() {
    let xml = report().junit().unwrap();
    assert!(xml.contains("failures=\"1\"") && xml.contains("Service shop/web"), "{xml}");
    assert!(xml.contains("https://kubernetes.io/docs/"), "{xml}");
    assert!(Report { found: vec![], ..report() }.junit().unwrap().contains("tests=\"1\""));
}

#[test]
fn an_expected_finding_stays_visible_with_its_reason() {
    let mut report = report();
    report.found[0].expected_because = Some("spare".into());
    assert_eq!(report.exit_code(), ExitCode::Passed);
    assert_eq!(report.lines()[1], "2 objects, 1 finding expected");
    assert!(report.junit().unwrap().contains("expected failure (spare)"));
}

#[test]
fn a_gap_is_shown_everywhere_and_is_never_no_findings() {
    for (kind, code, element) in [
        (GapKind::NotRead, ExitCode::Inconclusive, "<error"),
        (GapKind::Setting { affects_all: true }, ExitCode::Inconclusive, "<error"),
        (GapKind::Setting { affects_all: false }, ExitCode::Passed, "<skipped"),
    ] {
        let gap = Gap { kind, application: "db".into(), file: "db.yaml".into(), line: 1, error: Error::harness("why") };
        let mut report = Report { gaps: vec![gap], ..report() };
        assert_eq!(report.exit_code(), ExitCode::Failed);
        report.found.clear();
        assert_eq!(report.exit_code(), code);
        assert!(!report.lines().concat().contains("no findings"));
        assert!(report.junit().unwrap().contains(element));
    }
}
