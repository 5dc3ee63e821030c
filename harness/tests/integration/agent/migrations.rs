//! Tests the migration stand-in when a run is killed in the middle of a step.

use std::path::Path;
use std::time::Duration;

use super::PROGRAM;
use gauntlet_core::database_migration::{HALF_DONE, PAUSE_MS, RELEASE};
use test_servers::postgres::Server;
use test_servers::{Process, require, strings, wait_until};

fn migrate(name: &str, folder: &Path, database: &Server, settings: &[(&str, &str)]) -> Process {
    let url = format!("postgresql://postgres@127.0.0.1:{}/postgres", database.port);
    let all = [&[("DATABASE_URL", url.as_str()), (RELEASE, "second-1")][..], settings].concat();
    let env: Vec<(String, String)> = all.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    Process::start(name, folder, PROGRAM, &strings(&["listener", "--ends", "--migrates", "DATABASE_URL"]), &env)
}

/// The exit code and the log of a run after one that was killed in the middle of a step.
fn after_a_kill(settings: &[(&str, &str)]) -> (Option<i32>, String) {
    require(&["pg_ctlcluster"]);
    let database = Server::start();
    let folder = tempfile::tempdir().unwrap();
    let mut killed = migrate("killed", folder.path(), &database, &[settings, &[(PAUSE_MS, "60000")]].concat());
    wait_until("the migration is half done", Duration::from_secs(20), || {
        let log = killed.log();
        if log.contains(HALF_DONE) { Ok(()) } else { Err(log) }
    });
    killed.kill();
    let mut another = migrate("another", folder.path(), &database, settings);
    (another.exit_code(), another.log())
}

fn another_run_completes_what_a_killed_one_has_begun() {
    let (code, log) = after_a_kill(&[]);
    assert_eq!(code, Some(0), "{log}");
    // The first steps were applied by the killed run.
    assert!(!log.contains("step 2 of") && log.contains("step 3 of") && log.contains("step 5 of"), "{log}");
}

fn half_applied_step_fails_the_next_run() {
    let (code, log) = after_a_kill(&[("MIGRATION_WITHOUT_TRANSACTION", "true")]);
    assert!(code.is_some_and(|code| code != 0) && log.contains("already exists"), "{log}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![another_run_completes_what_a_killed_one_has_begun, half_applied_step_fails_the_next_run]
}
