//! Tests of the checks on inventories.

use super::backed_up::{BACKUP_COMPLETE, BackupComplete, OtherBackup};
use super::kept::{APPLICATION_DATA_KEPT, DataKept, Sample};
use super::*;
use crate::Check;
use Outcome::{Failed, Inconclusive, Passed, Warning};
use gauntlet_findings::Outcome;

fn table(rows: u64) -> Item {
    Item::new(Kind::Table, "shop", "orders", rows)
}

/// A table with a sample, whose rows have these hashes.
fn rows(hashes: std::ops::Range<i64>) -> Item {
    Item { sample: RowSample(hashes.clone().collect()), ..table(hashes.count() as u64) }
}

fn after_deletions(rows: u64, deleted: u64) -> Item {
    Item { deleted, ..table(rows) }
}

fn keys(number: u64) -> Item {
    Item::new(Kind::Keys, "db0", "cart:*", number)
}

fn queue(messages: u64, last: u64) -> Item {
    Item { position: Some(last), retention: Retention::Consumed, ..Item::new(Kind::Stream, "", "JOBS", messages) }
}

/// An item that is not the one under test.
fn other() -> Item {
    Item::new(Kind::Table, "shop", "countries", 10)
}

/// One inventory for each item.
fn series(items: &[Item]) -> Vec<Inventory> {
    items.iter().map(|item| Inventory { items: vec![item.clone()], ..Inventory::default() }).collect()
}

/// Builds the input of an experiment, with one inventory for each item in `before` and `after`. The inventories are
/// five seconds apart, and the faults last a minute.
fn experiment(before: &[Item], after: &[Item]) -> DataKept {
    let samples = |items: &[Item], from: u64| {
        let times = (from..).step_by(5).map(|seconds| seconds * 1_000_000);
        series(items).into_iter().zip(times).map(|(inventory, at_us)| Sample { at_us, inventory }).collect()
    };
    DataKept {
        check: Check::new("pod.kill", APPLICATION_DATA_KEPT, "p"),
        workload: "db".to_owned(),
        transient: vec![],
        doubt: None,
        before: samples(before, 0),
        after: samples(after, 65),
    }
}

fn backup(source: &[Item], restored: &Item) -> BackupComplete {
    BackupComplete {
        check: Check::new("backup.jobs", BACKUP_COMPLETE, "p"),
        workload: "db".to_owned(),
        excluded: vec![],
        other_backup: OtherBackup::None,
        source: series(source),
        restored: series(std::slice::from_ref(restored)).remove(0),
        later: vec![],
    }
}

#[test]
fn what_shrinks_only_through_the_fault_is_lost() {
    let estimate = |rows| Item { is_estimate: true, ..table(rows) };
    let popped = |number| Item { retention: Retention::MaybeConsumed, ..keys(number) };
    for (case, before, after, expected) in [
        ("unchanged", [table(20), table(20)], vec![table(20)], Passed),
        ("one row fewer", [table(20), table(20)], vec![table(19), table(19)], Failed),
        ("table gone", [table(20), table(19)], vec![other()], Failed),
        ("key space gone", [keys(20), keys(20)], vec![other()], Failed),
        ("lost while it grows", [table(20), table(30)], vec![table(2), table(40)], Failed),
        ("only the last writes", [table(20), table(30)], vec![table(25)], Passed),
        ("drains", [keys(100), keys(95)], vec![other()], Passed),
        ("is seen to drain later", [keys(100), keys(100)], vec![keys(90), keys(89)], Passed),
        ("drains too slowly", [table(9000), table(8999)], vec![table(0)], Warning),
        ("deleted as before", [after_deletions(9, 5), after_deletions(9, 5)], vec![after_deletions(2, 12)], Passed),
        ("deleted only now", [table(9), table(9)], vec![after_deletions(2, 7)], Warning),
        ("more than was deleted", [after_deletions(9, 5), after_deletions(9, 5)], vec![after_deletions(2, 5)], Failed),
        ("count was reset", [after_deletions(9, 5), after_deletions(9, 5)], vec![table(2)], Warning),
        ("some list is consumed", [popped(9), popped(9)], vec![other()], Warning),
        ("a lock comes back", [keys(1), keys(1)], vec![other(), keys(1)], Warning),
        ("estimate varies", [estimate(900), estimate(900)], vec![estimate(800)], Passed),
        ("estimate collapses", [estimate(900), estimate(900)], vec![estimate(0)], Warning),
        ("work queue is consumed", [queue(9, 9), queue(9, 9)], vec![queue(0, 9)], Passed),
        ("work queue starts anew", [queue(9, 9), queue(0, 9)], vec![queue(0, 0)], Failed),
    ] {
        assert_eq!(experiment(&before, &after).check().map(|result| result.outcome), Some(expected), "{case}");
    }
}

#[test]
fn a_loss_has_both_sizes_and_the_line_of_the_contract_that_allows_it() {
    let lost = experiment(&[table(1990), table(1990)], &[table(10)]);
    let expected = "the table shop/orders had 1,990 rows, and the store now has 10 rows\n\
        hint: if this is a cache or a queue, declare it in the contract: \
        data: [{workload: db, name: 'shop/orders', is: transient}]";
    assert_eq!(lost.check().unwrap().finding.message, expected);
    for pattern in ["shop/orders", "shop", "*/ord*"] {
        assert_eq!(DataKept { transient: vec![pattern.to_owned()], ..lost.clone() }.check(), None, "{pattern}");
    }
    let doubted = DataKept { doubt: Some("a release may migrate it".to_owned()), ..lost };
    assert_eq!(doubted.check().unwrap().outcome, Warning);
}

#[test]
fn neither_a_cache_nor_an_item_that_was_just_created_is_compared() {
    let cache = Item { retention: Retention::Cache, ..table(5) };
    assert_eq!(experiment(&[cache.clone(), cache], &[other()]).check(), None);
    assert_eq!(experiment(&[other(), table(5)], &[other()]).check(), None);
}

#[test]
fn a_stream_on_which_the_store_does_not_report_is_neither_kept_nor_lost() {
    let mut silent = experiment(&[queue(9, 9), queue(9, 9)], &[other()]);
    silent.after[0].inventory.unlisted.insert("JOBS".to_owned());
    assert_eq!(silent.check().unwrap().outcome, Inconclusive);
}

#[test]
fn a_backup_needs_what_the_store_had_before_and_after_it() {
    for (case, source, restored, expected) in [
        ("whole", [table(20), table(20)], table(20), Passed),
        ("one row short", [table(20), table(20)], table(19), Failed),
        ("empty table left out", [table(0), table(0)], other(), Failed),
        ("taken while it grew", [table(20), table(30)], table(20), Passed),
        ("too little while it grew", [table(20), table(30)], table(10), Failed),
        ("taken while it was busy", [after_deletions(5, 0), after_deletions(5, 9)], table(0), Passed),
        ("too little while it was busy", [after_deletions(900, 0), after_deletions(900, 9)], table(0), Failed),
        ("has its old rows", [rows(0..20), rows(0..30)], rows(0..25), Passed),
        ("new rows hide old ones", [rows(0..20), rows(0..30)], rows(2..25), Failed),
        ("created meanwhile", [other(), table(5)], other(), Passed),
        ("only the settings of a stream", [queue(9, 9), queue(9, 9)], queue(0, 0), Failed),
    ] {
        assert_eq!(backup(&source, &restored).check().outcome, expected, "{case}");
    }
}

#[test]
fn what_a_backup_lacks_may_be_in_another_one() {
    for (other_backup, expected) in [(OtherBackup::Documented, Warning), (OtherBackup::Unreadable, Inconclusive)] {
        let partial = BackupComplete { other_backup, ..backup(&[table(9), table(9)], &other()) };
        assert_eq!(partial.check().outcome, expected);
    }
}

#[test]
fn a_complete_backup_says_how_much_was_compared() {
    let whole = backup(&[table(2204), table(2204)], &table(2204));
    assert_eq!(whole.check().finding.message, "compared: 1 table, 2,204 rows");
    let grown = backup(&[table(20), table(30)], &table(25)).check().finding.message;
    assert!(grown.starts_with("compared: 1 table, 20 rows; 5 further rows were added"), "{grown}");
    let excluded = BackupComplete { excluded: vec!["shop".to_owned()], ..backup(&[table(9), table(9)], &other()) };
    assert!(excluded.check().finding.message.contains("only Gauntlet's own rows"));
}
