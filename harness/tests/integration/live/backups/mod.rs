//! Tests that Gauntlet restores backups and checks their content, even if no contract describes them.

use crate::support::run_as_root;
use gauntlet_findings::Outcome;
use gauntlet_recording::event::{Event, Record};

const POSTGRES: &str = include_str!("postgres.yaml");

/// Runs `backup.jobs`, and asserts the exit code and the `expected` check results. Each expected result is an outcome
/// and a part of the check's message.
fn assert_ends(manifests: &[&str], code: i32, expected: &[(Outcome, &str)]) {
    let files = [("shop.yaml", &*manifests.join("---\n"))];
    let ended = run_as_root(&files, "shop.yaml --nodes 1 --ideal --events - --only backup.jobs");
    let result = |line: &str| match Record::from_line(line).unwrap().event {
        Event::Checked { result, .. } => Some((result.outcome, result.finding.message)),
        _ => None,
    };
    let found: Vec<(Outcome, String)> = ended.stdout.lines().filter_map(result).collect();
    for (outcome, text) in expected {
        assert!(
            found.iter().any(|result| result.0 == *outcome && result.1.contains(text)),
            "{text}: {found:#?}{}",
            ended.stderr
        );
    }
    assert_eq!(ended.code, code, "{found:#?}");
}

fn dumps_that_together_lack_rows_fail_and_so_does_one_that_is_cut_short() {
    let expected = [
        (Outcome::Failed, "the table shop/public.orders (1 copy) had 30 rows, and the backup has 0 rows"),
        (Outcome::Failed, "dumps/short is damaged"),
    ];
    assert_ends(&[POSTGRES, include_str!("wrong.yaml")], 1, &expected);
}

fn rows_in_parts_are_restored_after_their_definitions_and_a_report_is_no_backup() {
    let expected = [(Outcome::Passed, "compared: 2 tables, 39 rows"), (Outcome::Passed, "its files are unchanged")];
    assert_ends(&[POSTGRES, include_str!("apart.yaml")], 0, &expected);
}

fn chosen_tables_and_base_backups_are_restored_beside_an_encrypted_dump() {
    assert_ends(&[POSTGRES, include_str!("formats.yaml")], 0, &[(Outcome::Passed, "compared: 2 tables, 39 rows")]);
}

fn an_encrypted_dump_that_is_the_only_backup_is_inconclusive() {
    let encrypted = include_str!("formats.yaml").rsplit("---\n").next().unwrap().replace("encrypted", "backup");
    assert_ends(&[POSTGRES, &encrypted], 3, &[(Outcome::Inconclusive, "workload: backup")]);
}

fn a_report_fails_with_a_wrong_password_and_only_warns_without_its_table() {
    let report = include_str!("apart.yaml").rsplit("---\n").next().unwrap();
    let refused = report.replace("value: example", "value: former");
    assert_ends(&[POSTGRES, &refused], 1, &[(Outcome::Failed, "password authentication failed")]);
    let early = report.replace("TABLE orders", "TABLE invoices");
    assert_ends(&[POSTGRES, &early], 0, &[(Outcome::Warning, "does not exist")]);
}

fn a_snapshot_of_etcd_is_restored() {
    assert_ends(&[include_str!("etcd.yaml")], 0, &[(Outcome::Passed, "all of 180 keys")]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        dumps_that_together_lack_rows_fail_and_so_does_one_that_is_cut_short,
        rows_in_parts_are_restored_after_their_definitions_and_a_report_is_no_backup,
        #[slow]
        chosen_tables_and_base_backups_are_restored_beside_an_encrypted_dump,
        #[slow]
        an_encrypted_dump_that_is_the_only_backup_is_inconclusive,
        #[slow]
        a_report_fails_with_a_wrong_password_and_only_warns_without_its_table,
        #[slow]
        a_snapshot_of_etcd_is_restored,
    ]
}
