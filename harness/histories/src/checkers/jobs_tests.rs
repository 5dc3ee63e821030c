//! Tests of the job checker on small histories.

use super::*;
use crate::checkers::sentences::Insufficient;
use crate::checkers::testing::{history, job, submit};

fn judge(attempts: Vec<crate::history::Attempt>, jobs: Vec<Observation>) -> Report {
    check(&history(attempts, jobs, Dump::Jobs), 0)
}

#[test]
fn accepted_and_ended_once_is_clean() {
    let report = judge(vec![submit("n", "1", 0, Outcome::Ok)], vec![job("1", Some("SUCCEEDED"), true, 1)]);
    assert_eq!(report.conclude(), Conclusion::Clean);
    assert_eq!(report.accepted, Tally { acked: 1, lost: 0 });
}

#[test]
fn job_that_the_system_does_not_know_is_lost() {
    let report = judge(vec![submit("n", "1", 0, Outcome::Ok)], vec![job("1", None, false, 0)]);
    assert_eq!(report.accepted, Tally { acked: 1, lost: 1 });
    assert!(matches!(&report.findings[..], [Anomaly::Lost { .. }]));
}

#[test]
fn job_that_never_ended_is_found() {
    let report = judge(vec![submit("n", "1", 0, Outcome::Ok)], vec![job("1", Some("RUNNING"), false, 0)]);
    assert!(matches!(&report.findings[..], [Anomaly::NotEnded { state, .. }] if state == "RUNNING"));
}

#[test]
fn double_completion_is_found_even_for_unacknowledged_job() {
    let known = judge(vec![submit("n", "1", 0, Outcome::Ok)], vec![job("1", Some("SUCCEEDED"), true, 2)]);
    let unknown = judge(vec![submit("n", "1", 0, Outcome::Unknown)], vec![job("1", Some("SUCCEEDED"), true, 2)]);
    for report in [known, unknown] {
        assert!(matches!(&report.findings[..], [Anomaly::Duplicate { times: 2, .. }]), "{report:?}");
    }
}

#[test]
fn job_of_an_unknown_submission_is_no_phantom_but_one_more_is() {
    let unknown = || vec![submit("n", "", 0, Outcome::Unknown)];
    assert_eq!(judge(unknown(), vec![job("1", Some("SUCCEEDED"), true, 1)]).conclude(), Conclusion::Clean);
    let two = vec![job("1", Some("SUCCEEDED"), true, 1), job("2", Some("SUCCEEDED"), true, 1)];
    assert!(matches!(&judge(unknown(), two).findings[..], [Anomaly::Phantom { .. }]));
}

#[test]
fn one_id_for_two_submissions_is_a_duplicate() {
    let submissions = vec![submit("n", "1", 0, Outcome::Ok), submit("m", "1", 10, Outcome::Ok)];
    let report = judge(submissions, vec![job("1", Some("SUCCEEDED"), true, 1)]);
    assert!(matches!(&report.findings[..], [Anomaly::Duplicate { times: 2, .. }]));
}

#[test]
fn refused_submission_needs_no_job() {
    assert_eq!(judge(vec![submit("n", "", 0, Outcome::Failed)], vec![]).conclude(), Conclusion::Clean);
}

#[test]
fn job_not_looked_up_is_insufficient() {
    assert!(matches!(judge(vec![submit("n", "1", 0, Outcome::Ok)], vec![]).conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn too_few_accepted_jobs_are_insufficient() {
    let report = check(&history(vec![], vec![], Dump::Jobs), 1);
    assert!(matches!(report.conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn a_job_is_done_only_in_the_promised_state_and_time() {
    use crate::history::JobRun;
    let not_done_with = |states: &[(&str, u64)], late| {
        let states = states.iter().map(|(state, count)| ((*state).to_owned(), *count)).collect();
        Some(Finding::from(JobsNotDone { of: 1, states, late, limit_us: 30_000_000 }))
    };
    for (state, terminal, took_s, expected) in [
        ("SUCCEEDED", true, None, None),
        ("SUCCEEDED", true, Some(29), None),
        ("SUCCEEDED", true, Some(31), not_done_with(&[], 1)),
        ("DENIED", true, None, not_done_with(&[("DENIED", 1)], 0)),
        ("RUNNING", false, None, None),
    ] {
        let submitted = submit("n", "1", 0, Outcome::Ok);
        let acked_us = submitted.completed.unwrap_or_default().wall_us;
        let run = |s: u64| JobRun { began_us: acked_us, ended_us: Some(acked_us + s * 1_000_000), given_back_us: None };
        let state = Some(state.to_owned());
        let runs = took_s.map(run).into_iter().collect();
        let seen = Observation::JobState { job: "1".into(), state, terminal, ends: 1, runs };
        let history = history(vec![submitted], vec![seen], Dump::Jobs);
        assert_eq!(not_done(&history, "succeeded", Duration::from_secs(30)), expected, "{took_s:?}");
    }
}

#[test]
fn only_the_allowed_share_of_the_last_jobs_may_fail() {
    let done = Some("DONE");
    let failed = Some("FAILED");
    let lost = None;
    for (states, holds) in [
        (&[failed, failed, failed, done, done, done][..], true),
        (&[done, done, failed], false),
        (&[done, done, done, failed, failed], false),
        (&[done, lost, lost], false),
        (&[done, failed], false),
        (&[], false),
    ] {
        let jobs = states.iter().zip(0..).map(|(state, at)| {
            let id = format!("job-{at}");
            (submit(&id, &id, at, Outcome::Ok), job(&id, *state, true, 1))
        });
        let (submitted, seen) = jobs.unzip();
        assert_eq!(last_not_done(&history(submitted, seen, Dump::Jobs), "done", 4, 25).is_none(), holds, "{states:?}");
    }
}

#[test]
fn a_last_job_that_was_not_looked_up_has_not_failed() {
    for (state_of_other, is_open) in [("done", true), ("failed", false)] {
        let seen = vec![job("b", Some(state_of_other), true, 1)];
        let submitted = vec![submit("a", "a", 0, Outcome::Ok), submit("b", "b", 1, Outcome::Ok)];
        let finding = last_not_done(&history(submitted, seen, Dump::Jobs), "done", 4, 25).unwrap();
        assert_eq!(finding.is::<Insufficient>(), is_open, "{state_of_other}");
    }
}

#[test]
fn a_refusal_counts_only_where_most_jobs_were_refused() {
    use Outcome::{Failed, Ok, Unknown};
    let admitted_late = [[Failed; 30].as_slice(), &[Ok; 20]].concat();
    for (outcomes, expected) in [
        (&[Failed, Failed][..], Some("403")),
        (&[Ok, Failed, Failed], Some("403")),
        (&[Ok, Failed], None),
        (&[Unknown, Failed], None),
        (&admitted_late, None),
        (&[], None),
    ] {
        let attempt = |outcome: &Outcome| crate::history::Attempt {
            error: Some("403".to_owned()),
            ..submit("n", "", 0, *outcome)
        };
        assert_eq!(
            refusal(&history(outcomes.iter().map(attempt).collect(), vec![], Dump::Jobs)),
            expected,
            "{outcomes:?}"
        );
    }
}
