//! Tests which causes the logs of common runtimes and the answers of probes leave open.

use super::*;

const NOT_FOUND: &str = "Liveness probe failed: HTTP probe failed with statuscode: 404";
const REFUSED: &str = "Liveness probe failed: Get \"http://10.0.0.4:80/\": dial tcp: connect: connection refused";

fn lines(log: &str) -> Vec<String> {
    log.lines().map(str::to_owned).collect()
}

fn exited(log: &str) -> Symptoms {
    Symptoms::new(&lines(log), End::Exited(Some(1)))
}

#[test]
fn the_error_with_which_a_log_ends_decides() {
    for (log, expected) in [
        ("", Symptom::Silent),
        ("reading the token\nconnection pool created", Symptom::Silent),
        ("WARN cache: connection refused", Symptom::Silent),
        ("Traceback:\n  File \"auth.py\", line 1\n    import jwt\nImportError: no name jwt", Symptom::Broken),
        (
            "Error: Cannot find module 'pino'\nRequire stack:\n- /app/token.js\n    at errorAt (a.js:1)\n  code: \
             'MODULE_NOT_FOUND'\n}\n\nNode.js v22.1.0",
            Symptom::Broken,
        ),
        (
            "ERROR:  syntax error at or near \"TABEL\"\nLINE 1: ALTER TABEL tokens\n   ^\nmigration 7 failed",
            Symptom::Broken,
        ),
        ("ERROR:  column \"password\" of relation \"users\" already exists\nexit status 3", Symptom::Schema),
        ("open /run/app.pid: read-only file system\n[7] Worker exiting", Symptom::Forbidden),
        ("mkdir /cache: read-only file system\nlistening", Symptom::Other),
        ("mkdir /cache: read-only file system\nfatal: the price list is empty", Symptom::Other),
        ("mkdir /cache: read-only file system\nfatal: lookup db: no such host", Symptom::Unreachable),
        ("ImportError: no plugins\nstarting\nthe licence was rejected", Symptom::Rejected),
        ("FATAL: password authentication failed\nerror: the shop could not be opened", Symptom::Rejected),
        ("SyntaxError: Unexpected token 'f', \"f3\" is not valid JSON", Symptom::Rejected),
        (
            "panic: runtime error: invalid memory address or nil pointer dereference\n\ngoroutine 1 [running]:\n\
             errors.parseToken(0x1)\n\t/src/a.go:4 +0x1",
            Symptom::Other,
        ),
        (
            "java.sql.SQLException: pool\n\tat a.B(B.java:1)\nCaused by: java.io.IOException: timed out",
            Symptom::Waiting,
        ),
    ] {
        assert_eq!(exited(log).symptom, expected, "{log}");
    }
    assert_eq!(Symptoms::new(&[], End::Exited(Some(139))).symptom, Symptom::Other);
}

#[test]
fn slowness_explains_only_what_waits() {
    for (log, end, expected) in [
        ("", End::Exited(Some(1)), true),
        ("error: context deadline exceeded", End::Exited(Some(1)), true),
        ("dial tcp 10.0.0.2:5432: connection refused", End::Exited(Some(1)), true),
        ("ERROR 1146 (42S02): Table 'shop.carts' doesn't exist", End::Exited(Some(1)), false),
        ("fatal: the price list is empty", End::Exited(Some(1)), false),
        ("", End::OutOfMemory, false),
        ("error: no favicon", End::Running(Some(REFUSED)), true),
        ("", End::Running(Some(NOT_FOUND)), false),
        ("error: connection refused\nlistening", End::Running(Some(NOT_FOUND)), false),
    ] {
        assert_eq!(Symptoms::new(&lines(log), end).may_be_slowness(), expected, "{log} {end:?}");
    }
}

#[test]
fn a_value_explains_an_error_that_is_about_it_and_a_failure_without_an_error() {
    for (log, expected) in [
        ("", true),
        ("error: STRIPE_ACCOUNT is no account", true),
        ("error: stripe says no", true),
        ("error: REDACTED is no account", true),
        ("panic: crypto/aes: invalid key size 64", true),
        ("error: expected 16 bytes, got 64", true),
        ("could not connect to the database", true),
        ("sh: /vault/env: line 1: f3a9: not found", true),
        ("open /vault/env: permission denied", false),
        ("ModuleNotFoundError: No module named 'stripe'", false),
        ("KeyError: 'REGION'", false),
        ("panic: runtime error: index out of range [3]", false),
        ("ERROR: relation \"tokens\" does not exist", false),
        ("dial tcp 127.0.0.1:5433: connection refused", false),
    ] {
        assert_eq!(exited(log).may_be_wrong_value(&["STRIPE_ACCOUNT", "/vault"]), expected, "{log}");
    }
}

#[test]
fn a_wrong_probe_is_a_defect_unless_the_log_says_that_the_application_lacks_something() {
    for (log, is_defect) in [("", true), ("error: no file /health", true), ("SEVERE: login failed for shop", false)] {
        let symptoms = Symptoms::new(&lines(log), End::Running(Some(NOT_FOUND)));
        assert_eq!(symptoms.defect().is_some(), is_defect, "{log}");
        assert_eq!(symptoms.may_be_wrong_value(&[]), !is_defect, "{log}");
    }
}

#[test]
fn the_answers_of_probes_are_told_apart() {
    for (output, expected) in [
        ("HTTP probe failed with statuscode: 404", Answer::WrongRequest),
        ("HTTP probe failed with statuscode: 401", Answer::Denied),
        ("HTTP probe failed with statuscode: 500", Answer::Unhealthy),
        ("HTTP probe failed with statuscode: 503", Answer::NotYet),
        ("wget: server returned error: HTTP/1.1 404 Not Found", Answer::WrongRequest),
        ("curl: (22) The requested URL returned error: 405", Answer::WrongRequest),
        ("sh: 1: healthcheck: not found", Answer::WrongRequest),
        ("Get \"http://10.0.0.4:80/auth/ping\": context deadline exceeded", Answer::NotYet),
        ("Get \"http://10.0.0.4:80/\": EOF", Answer::NotYet),
        ("command timed out: \"check --password x\" timed out after 1s", Answer::NotYet),
        ("dial tcp 10.0.0.4:404: connect: connection refused", Answer::NotYet),
        ("NOAUTH Authentication required", Answer::Denied),
        ("", Answer::Unhealthy),
    ] {
        assert_eq!(Answer::from_message(&format!("Startup probe failed: {output}")), expected, "{output}");
    }
}

#[test]
fn the_reason_for_an_exit_is_the_last_error_or_else_the_last_line() {
    for (log, expected) in [
        ("error: retrying\nFATAL: no table\nLINE 1", "FATAL: no table\nLINE 1"),
        ("WARNING: error in a setting\nbad directive", "bad directive"),
        ("starting\ntar: invalid option -- q\nusage: tar", "tar: invalid option -- q\nusage: tar"),
        ("Error: no table\n    at onError (a.js:1)", "Error: no table\n    at onError (a.js:1)"),
        ("starting\nstopped\n ", "stopped\n "),
        ("", ""),
    ] {
        assert_eq!(exit_reason(&lines(log)).join("\n"), expected, "{log}");
    }
}
