//! Checks that a backup is complete. The store is listed before and after the backup is taken, and whatever appears in
//! both inventories must be in the backup.

use super::row_sample::{Lacking, RowSample};
use super::shortfall::{self, Shortfall};
use super::{Inventory, Item, Kind, Retention, summary};
use crate::{Check, CheckResult, check_kinds};
use gauntlet_findings::{Finding, Outcome, findings, words};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub BACKUP_COMPLETE = "backup-complete", "the backup of {subject} has all of the application's data",
        "the backup of {subject} is incomplete: {finding}";
}

findings! {
    InventoryBackedUp { amount: String, added: u64 } = "inventory-backed-up" => match added {
        0 => format!("compared: {amount}"),
        _ => format!(
            "compared: {amount}; {} further rows were added during the Jobs, and could hide as many missing ones",
            words::count(*added)
        ),
    };
    SourceEmpty = "source-empty"
        => "the application had no data to back up, so only Gauntlet's own rows, keys or messages were tested";
    InventoryNotBackedUp { items: Vec<String> } = "inventory-not-backed-up" => items.join("; ");
    InventoryMaybeNotBackedUp { items: Vec<String>, why: String } = "inventory-maybe-not-backed-up"
        => format!("{}; the backup may be incomplete, but {why}", items.join("; ")) => "{finding}";
}

/// Whether the store has another backup besides the ones that were restored. That backup may contain the items that the
/// restored ones lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OtherBackup {
    None,
    /// The other backup is an entry of the contract's `backups`, and is tested separately.
    Documented,
    /// A backup Job has left files that Gauntlet cannot restore, such as an encrypted dump.
    Unreadable,
}

/// The inventories of a store from before and after a backup, and the inventory of the restored backup.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BackupComplete {
    pub check: Check,
    /// The store's workload, by which the contract names it.
    pub workload: String,
    /// Patterns of the items that the contract excludes from backups.
    pub excluded: Vec<String>,
    pub other_backup: OtherBackup,
    /// The inventories of the store before and after the backup Jobs.
    pub source: Vec<Inventory>,
    /// The combined inventory of all restored backups.
    pub restored: Inventory,
    /// Later inventories of the store, which show which items shrink without any fault.
    pub later: Vec<Inventory>,
}

impl BackupComplete {
    pub fn check(&self) -> CheckResult {
        let expected = self.expected();
        let covered = expected.iter().filter(|item| self.restored.covers(item));
        let shortfalls = covered.filter_map(|item| Shortfall::new(item, &self.restored));
        let is_certain = |shortfall: &Shortfall<'_>| {
            self.other_backup == OtherBackup::None && shortfall.expected.retention != Retention::MaybeConsumed
        };
        let mut unexplained: Vec<_> =
            shortfalls.filter(|shortfall| !self.is_explained_by_deletions(shortfall)).collect();
        unexplained.extend(expected.iter().filter_map(|table| self.hidden_shortfall(table)));
        let (mut missing, mut undecided): (Vec<_>, Vec<_>) = unexplained.into_iter().partition(is_certain);
        if !missing.is_empty() {
            let items = shortfall::sentences(&mut missing, "the backup");
            self.check.failed(self.with_hint(InventoryNotBackedUp { items }.into(), &missing))
        } else if !undecided.is_empty() {
            let (outcome, why) = match self.other_backup {
                OtherBackup::None => (Outcome::Warning, "the application deletes such entries"),
                OtherBackup::Documented => (Outcome::Warning, "the contract lists a further backup of the store"),
                OtherBackup::Unreadable => (Outcome::Inconclusive, "a Job has left files that Gauntlet cannot restore"),
            };
            let items = shortfall::sentences(&mut undecided, "the backup");
            let finding = InventoryMaybeNotBackedUp { items, why: why.to_owned() };
            self.check.with_outcome(outcome, self.with_hint(finding.into(), &undecided))
        } else if expected.is_empty() {
            self.check.passed(SourceEmpty)
        } else {
            self.check.passed(self.compared(&expected))
        }
    }

    /// Samples the rows that the table had both before and after the backup, and counts how many of them the backup
    /// lacks. Returns `None` unless the table grew during the backup without any deletions, and the restored table has
    /// at least its earlier size.
    fn sampled(&self, table: &Item) -> Option<Lacking> {
        let before = self.source.first()?.find(table)?;
        let after = self.source.last()?.find(table)?;
        let restored = self.restored.find(table)?;
        let has_only_grown =
            restored.size >= before.size && after.size > before.size && after.deleted == before.deleted;
        has_only_grown.then(|| restored.sample.lacking(&before.sample, &after.sample))?
    }

    /// A shortfall that only the row sample shows: new rows can bring a table to its expected size although the backup
    /// lacks old rows.
    fn hidden_shortfall<'a>(&'a self, table: &'a Item) -> Option<Shortfall<'a>> {
        let sampled = Some(self.sampled(table).filter(|rows| rows.missing > 0)?);
        Some(Shortfall { expected: table, found: self.restored.find(table), sampled })
    }

    /// Drops the row samples of tables that have not grown. For those tables, comparing sizes is enough.
    pub fn keep_needed_samples(&mut self) {
        let expected = self.expected();
        let needed: Vec<String> = expected.iter().filter(|item| self.sampled(item).is_some()).map(Item::path).collect();
        let items = self.source.iter_mut().chain([&mut self.restored]).flat_map(|inventory| &mut inventory.items);
        items.filter(|item| !needed.contains(&item.path())).for_each(|item| item.sample = RowSample::default());
    }

    /// Builds the finding of a passed check: how much of the expected data the backup has, and how many rows it has
    /// beyond that.
    fn compared(&self, expected: &[Item]) -> InventoryBackedUp {
        let restored = |item: &Item| self.restored.find(item).map_or(0, |found| found.size);
        let items: Vec<Item> =
            expected.iter().map(|item| Item { size: item.size.min(restored(item)), ..item.clone() }).collect();
        // Extra rows are counted because they could hide as many missing ones. That concerns only tables: a dump can
        // filter rows, whereas snapshots of keys and streams are always complete.
        let tables = expected.iter().filter(|item| item.kind == Kind::Table && !item.is_estimate);
        let tables = tables.filter(|table| self.sampled(table).is_none());
        let added = tables.map(|table| restored(table).saturating_sub(table.size)).sum();
        InventoryBackedUp { amount: summary(&items), added }
    }

    /// The items that the backup must have. A database is only checked through its tables, because a dump does not
    /// create an empty database.
    fn expected(&self) -> Vec<Item> {
        let mut items = shortfall::stable_items(&Vec::from_iter(&self.source), &self.excluded);
        items.retain(|item| item.kind != Kind::Database);
        items
    }

    /// Whether the application may have deleted the missing entries while the backup was taken or restored.
    fn is_explained_by_deletions(&self, shortfall: &Shortfall<'_>) -> bool {
        let item = shortfall.expected;
        let series = [&self.source, &self.later];
        let turnover: u64 = series.iter().map(|series| shortfall::turnover(item, &Vec::from_iter(*series))).sum();
        !shortfall.is_beyond_deletion() && (item.position.is_some() || shortfall.missing() <= turnover)
    }

    fn with_hint(&self, finding: Finding, shortfalls: &[Shortfall<'_>]) -> Finding {
        let line = shortfall::contract_line(&self.workload, shortfalls, "not-backed-up");
        finding.hint(&format!("if this is left out on purpose, declare it in the contract: {line}"))
    }
}
