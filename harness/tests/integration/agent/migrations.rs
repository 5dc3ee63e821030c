//! Tests the migration stub when a run fails in the middle of a step.

use std::path::Path;

use super::PROGRAM;
use gauntlet_recording::database_migration::{FAILED_HALFWAY, FAILS, RELEASE};
use test_servers::postgres::Server;
use test_servers::{Process, strings};

fn migrate(name: &str, directory: &Path, database: &Server, settings: &[(&str, &str)]) -> Process {
    let url = format!("postgresql://postgres@127.0.0.1:{}/postgres", database.port);
    let all = [&[("DATABASE_URL", url.as_str()), (RELEASE, "second-1")][..], settings].concat();
    let env: Vec<(String, String)> = all.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    Process::start(
        name,
        directory,
        PROGRAM,
        &strings(&["agent", "listener", "--ends", "--migrates", "DATABASE_URL"]),
        &env,
    )
}

fn another_run_completes_what_a_failed_one_has_begun() {
    let database = Server::start();
    let directory = tempfile::tempdir().unwrap();
    let mut failed = migrate("failed", directory.path(), &database, &[(FAILS, "yes")]);
    let code = failed.exit_code();
    assert_eq!(code, Some(FAILED_HALFWAY.into()), "{}", failed.log());
    let mut another = migrate("another", directory.path(), &database, &[]);
    let code = another.exit_code();
    let log = another.log();
    assert_eq!(code, Some(0), "{log}");
    // The first steps were applied by the failed run.
    assert!(!log.contains("step 2 of") && log.contains("step 3 of") && log.contains("step 5 of"), "{log}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![another_run_completes_what_a_failed_one_has_begun]
}
