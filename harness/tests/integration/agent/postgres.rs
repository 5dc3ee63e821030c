//! Runs the PostgreSQL client against real servers and checks its history.

use std::process::Command;
use std::time::Duration;

use super::{AGENT, PROGRAM, assert_changes_kept, await_wrong_answer};
use gauntlet_histories::checkers::writes::{Needs, check};
use gauntlet_histories::checkers::{Conclusion, registers, transfers};
use gauntlet_recording::dataset::tables::TablesDump;
use serde_json::json;
use test_servers::postgres::Server;
use test_servers::stdout_of;

const NEEDS: Needs = Needs { plain: 100, waited: 0 };

fn killed_database_keeps_committed_writes() {
    let mut server = Server::start();
    let client = AGENT.client("postgres", &server.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    server.crash(false);
    client.await_ok(50, Duration::from_secs(30));
    let history = client.verified_history();
    let report = check(&history, NEEDS);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
    assert!(report.failed + report.unknown > 0, "no operation failed while the server was down");
    assert!(!history.attempts.iter().any(|attempt| attempt.is_wrong_answer()), "a restart only takes time");
    assert_changes_kept(&history);
    assert_eq!(registers::check(&history, 10).conclude(), Conclusion::Clean);
    assert_eq!(transfers::check(&history, 10).conclude(), Conclusion::Clean);
}

fn partial_transfer_is_detected() {
    let server = Server::start();
    let capped = "CREATE TABLE gauntlet_accounts (id int PRIMARY KEY, balance bigint NOT NULL);
        CREATE FUNCTION cap() RETURNS trigger LANGUAGE plpgsql AS
            $$ BEGIN NEW.balance := least(NEW.balance, 1000); RETURN NEW; END $$;
        CREATE TRIGGER cap BEFORE UPDATE ON gauntlet_accounts FOR EACH ROW EXECUTE FUNCTION cap()";
    run(&server, "psql", &["--no-psqlrc", "--set=ON_ERROR_STOP=1", "--command", capped]);
    let client = AGENT.client("postgres", &server.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    let history = client.verified_history();
    assert!(matches!(transfers::check(&history, 1).conclude(), Conclusion::Found(_)));
    assert_eq!(registers::check(&history, 1).conclude(), Conclusion::Clean);
}

fn reinitialized_database_is_detected() {
    let mut server = Server::start();
    let client = AGENT.client("postgres", &server.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    server.crash(true);
    let report = check(&client.verified_history(), NEEDS);
    assert!(report.plain.lost >= 100, "{report:?}");
    assert!(report.insufficient.is_empty(), "{report:?}");
}

fn a_refused_statement_or_login_is_a_wrong_answer() {
    let server = Server::start();
    let client = AGENT.client("postgres", &server.env(), json!({}));
    client.await_ok(10, Duration::from_secs(20));
    server.query("ALTER TABLE gauntlet_accounts RENAME balance TO amount");
    await_wrong_answer(&client, "balance");
    server.query(
        "ALTER ROLE CURRENT_USER NOLOGIN; COMMIT;
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = current_user AND pid <> pg_backend_pid()",
    );
    await_wrong_answer(&client, "not permitted to log in");
}

/// Runs one of PostgreSQL's programs, or the agent, against a server.
fn run(server: &Server, program: &str, arguments: &[&str]) {
    stdout_of(Command::new(program).args(arguments).envs(server.env()));
}

fn dataset_is_wiped_and_restored_unchanged() {
    let server = Server::start();
    let directory = tempfile::tempdir().unwrap();
    let dump = || -> TablesDump {
        let read = AGENT.json(&["store", "postgres", "dump"], &server.env())["tables"].take();
        serde_json::from_value(read).unwrap()
    };
    run(&server, PROGRAM, &["agent", "store", "postgres", "fill", "--cycle", "1"]);
    let before = dump();
    assert!(before.relations.len() > 3, "{before:?}");
    let path = directory.path().join("backup");
    let path = path.to_str().unwrap();
    run(&server, "pg_dump", &["--format=custom", "--file", path]);

    run(&server, PROGRAM, &["agent", "store", "postgres", "wipe"]);
    assert_eq!(dump(), TablesDump::default());
    run(&server, PROGRAM, &["agent", "store", "postgres", "probe"]);
    run(&server, "pg_restore", &["--single-transaction", "--clean", "--if-exists", "--dbname=postgres", path]);
    let differences = before.against(&dump());
    assert!(differences.is_empty(), "{differences:?}");

    run(&server, PROGRAM, &["agent", "store", "postgres", "fill", "--cycle", "2"]);
    assert!(!before.against(&dump()).is_empty(), "data of another cycle counts as the same");
}

fn disabled_wal_archiving_is_reported() {
    let server = Server::start();
    let moment = AGENT.json(&["store", "postgres", "moment", "--within-seconds", "1"], &server.env());
    assert_eq!(moment["unarchived"]["code"], "archiving-disabled");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        killed_database_keeps_committed_writes,
        reinitialized_database_is_detected,
        partial_transfer_is_detected,
        a_refused_statement_or_login_is_a_wrong_answer,
        dataset_is_wiped_and_restored_unchanged,
        disabled_wal_archiving_is_reported,
    ]
}
