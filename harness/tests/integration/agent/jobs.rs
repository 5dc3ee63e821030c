//! Tests the job queue stubs with workers that are killed.

use super::{AGENT, PROGRAM};
use gauntlet_cluster::clock::now_us;
use gauntlet_histories::checkers::jobs::{Report, check};
use gauntlet_histories::checkers::{Anomaly, Conclusion, TimeWindow, job_runs};
use serde_json::json;
use std::time::Duration;
use test_servers::postgres::Server;
use test_servers::{Process, free_port, strings, wait_until};

/// Kills and restarts one worker while another keeps running, and returns the checkers' report.
fn after_a_loss(worker: &[(&str, &str)]) -> Report {
    let database = Server::start();
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let url = format!("postgresql://postgres@127.0.0.1:{}/postgres", database.port);
    let settings = [&[("DATABASE_URL", url.as_str()), ("DRAIN_MS", "0")][..], worker].concat();
    let env: Vec<(String, String)> = settings.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    let start = |name: &str, args: &[&str]| Process::start(name, directory.path(), PROGRAM, &strings(args), &env);
    let _api = start("api", &["agent", "listener", &port.to_string(), "--accepts-jobs", "DATABASE_URL"]);
    let does_jobs = ["agent", "listener", "--does-jobs", "DATABASE_URL"];
    let _other = start("other", &does_jobs);
    let mut lost = start("lost", &does_jobs);
    let client =
        AGENT.client("pipeline", &[], json!({"pipeline": pipeline(port), "pause_ms": 20, "verify_timeout_ms": 20_000}));
    client.await_ok(100, Duration::from_secs(20));
    let from_us = now_us();
    lost.kill();
    let _successor = start("successor", &does_jobs);
    let loss = TimeWindow { from_us, to_us: now_us() };
    client.await_ok(100, Duration::from_secs(20));
    let history = client.verified_history();
    let mut report = check(&history, 100);
    report.findings.extend(job_runs::check(&history, Some(&[loss])));
    report
}

fn jobs_of_a_killed_worker_are_done_by_others() {
    let report = after_a_loss(&[("JOB_VISIBILITY_MS", "11000")]);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

/// At this job duration two workers cannot keep up, so both are busy whenever one is killed.
const BUSY: (&str, &str) = ("JOB_DURATION_MS", "2000");

fn jobs_that_were_confirmed_before_the_work_are_found_lost() {
    let report = after_a_loss(&[("JOB_CONFIRM_FIRST", "true"), BUSY]);
    assert!(matches!(report.conclude(), Conclusion::Found(_)), "{report:?}");
}

/// With 500 ms jobs, the other workers are always busy. The large batch makes the restarted worker claim their jobs
/// too. With the default batch size, it might claim only the jobs of the killed worker.
fn jobs_that_a_starting_worker_takes_from_others_are_found_done_twice() {
    let report = after_a_loss(&[("JOB_RESET_AT_START", "true"), ("JOB_DURATION_MS", "500"), ("JOB_BATCH", "256")]);
    assert!(matches!(report.conclude(), Conclusion::Found(_)), "{report:?}");
}

fn jobs_that_are_run_twice_and_end_once_are_found() {
    let report = after_a_loss(&[("JOB_RUN_TWICE", "true")]);
    let is_run_again = |anomaly: &Anomaly| matches!(anomaly, Anomaly::RepeatedRun { after_end: false, .. });
    assert!(!report.findings.is_empty() && report.findings.iter().all(is_run_again), "{report:?}");
}

/// An idle worker must not recreate the tables, since a restore fails if its tables already exist.
fn deleted_tables_come_back_with_a_new_job_and_not_by_an_idle_worker() {
    let database = Server::start();
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let env = [("DATABASE_URL".to_owned(), format!("postgresql://postgres@127.0.0.1:{}/postgres", database.port))];
    let both =
        ["agent", "listener", &port.to_string(), "--accepts-jobs", "DATABASE_URL", "--does-jobs", "DATABASE_URL"];
    let _program = Process::start("program", directory.path(), PROGRAM, &strings(&both), &env);
    let do_jobs = |client: &str| {
        let settings =
            json!({"client": client, "pipeline": pipeline(port), "pause_ms": 20, "verify_timeout_ms": 20_000});
        let client = AGENT.client("pipeline", &[], settings);
        client.await_ok(20, Duration::from_secs(20));
        assert_eq!(check(&client.verified_history(), 20).conclude(), Conclusion::Clean);
    };
    do_jobs("before");

    database.query("DROP TABLE gauntlet_jobs, gauntlet_runs");
    wait_until("the worker looks for jobs again and again", Duration::from_secs(20), || {
        let looks = database.log().matches("\"gauntlet_jobs\" does not exist").count();
        if looks >= 3 { Ok(()) } else { Err(format!("{looks} times")) }
    });
    assert_eq!(database.query("SELECT to_regclass('gauntlet_jobs')"), "");

    do_jobs("after");
}

/// The pipeline settings for a listener on this port.
fn pipeline(port: u16) -> serde_json::Value {
    let jobs = format!("http://127.0.0.1:{port}/api/v1/jobs");
    let submit = json!({"post": jobs, "headers": {"Idempotency-Key": "{value}"}, "id": "/id"});
    json!({"submit": submit, "status": {"get": format!("{jobs}/{{id}}"), "value": "/state"}})
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        jobs_of_a_killed_worker_are_done_by_others,
        jobs_that_were_confirmed_before_the_work_are_found_lost,
        jobs_that_a_starting_worker_takes_from_others_are_found_done_twice,
        jobs_that_are_run_twice_and_end_once_are_found,
        deleted_tables_come_back_with_a_new_job_and_not_by_an_idle_worker,
    ]
}
