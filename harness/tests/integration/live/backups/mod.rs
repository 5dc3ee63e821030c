//! Backups that no contract describes are restored, and judged by what they hold.

use crate::support::Place;
use gauntlet_core::Outcome;
use gauntlet_core::event::{Event, Record};

const POSTGRES: &str = include_str!("postgres.yaml");

/// Each of the `expected` results is an outcome and a part of its message.
fn assert_ends(manifests: &[&str], code: i32, expected: &[(Outcome, &str)]) {
    live_test::require_root();
    let place = Place::with_files(&[("shop.yaml", &manifests.join("---\n"))]);
    let ended =
        place.gauntlet(&["run", "shop.yaml", "--nodes", "1", "--ideal", "--events", "-", "--only", "backup.jobs"]);
    let result = |line: &str| match Record::from_line(line).unwrap().event {
        Event::Checked { result, .. } => Some((result.outcome, result.finding.message)),
        _ => None,
    };
    let found: Vec<(Outcome, String)> = ended.stdout.lines().filter_map(result).collect();
    for (outcome, text) in expected {
        assert!(found.iter().any(|it| it.0 == *outcome && it.1.contains(text)), "{text}: {found:#?}{}", ended.stderr);
    }
    assert_eq!(ended.code, code, "{found:#?}");
}

fn a_dump_of_another_database_or_cut_short_fails_and_one_without_rows_beside_them_warns() {
    let expected = [
        (Outcome::Warning, "the dump of without-rows has none of the data"),
        (Outcome::Broken, "dumps the database postgres, but the application uses shop"),
        (Outcome::Broken, "dumps/short is damaged"),
    ];
    assert_ends(&[POSTGRES, include_str!("wrong.yaml")], 1, &expected);
}

fn chosen_tables_and_base_backups_are_restored_and_an_encrypted_dump_is_inconclusive() {
    let expected = [
        (Outcome::Held, "all of 1 tables"),
        (Outcome::NotJudged, "leaves out the table shop.public.visits"),
        (Outcome::Held, "all of 10 tables"),
        (Outcome::Unknown, "workload: encrypted"),
    ];
    assert_ends(&[POSTGRES, include_str!("formats.yaml")], 3, &expected);
}

fn two_cron_jobs_that_both_save_only_users_fail() {
    let first = include_str!("wrong.yaml").split("---\n").next().unwrap();
    let of_users = first.replace("pg_dump --schema-only shop", "pg_dumpall --globals-only");
    let [daily, weekly] = ["daily", "weekly"].map(|name| of_users.replace("without-rows", name));
    assert_ends(&[POSTGRES, &daily, &weekly], 1, &[(Outcome::Broken, "all leave out the database shop")]);
}

fn a_snapshot_of_etcd_is_restored() {
    assert_ends(&[include_str!("etcd.yaml")], 0, &[(Outcome::Held, "all of 180 keys")]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_dump_of_another_database_or_cut_short_fails_and_one_without_rows_beside_them_warns,
        #[slow]
        chosen_tables_and_base_backups_are_restored_and_an_encrypted_dump_is_inconclusive,
        #[slow]
        two_cron_jobs_that_both_save_only_users_fail,
        #[slow]
        a_snapshot_of_etcd_is_restored,
    ]
}
