//! Backups that no contract describes are restored, and judged by what they hold.

use crate::support::Place;
use gauntlet_core::Outcome;
use gauntlet_core::event::{Event, Record};

const POSTGRES: &str = include_str!("postgres.yaml");

/// Each of the `expected` results is an outcome and a part of its message.
fn assert_ends(manifests: &[&str], code: i32, expected: &[(Outcome, &str)]) {
    live_test::require_root();
    let place = Place::new();
    std::fs::write(place.path("shop.yaml"), manifests.join("---\n")).unwrap();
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

fn a_dump_without_rows_or_of_another_database_or_cut_short_fails() {
    let expected = [
        (Outcome::Broken, "number of rows is 0"),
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

fn a_snapshot_of_etcd_is_restored() {
    assert_ends(&[include_str!("etcd.yaml")], 0, &[(Outcome::Held, "all of 180 keys")]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_dump_without_rows_or_of_another_database_or_cut_short_fails,
        #[slow]
        chosen_tables_and_base_backups_are_restored_and_an_encrypted_dump_is_inconclusive,
        #[slow]
        a_snapshot_of_etcd_is_restored,
    ]
}
