//! Checks that none of the application's data in a store has vanished or shrunk because of a fault.
//!
//! Data also shrinks without a fault: queues drain, keys expire and applications delete rows. So the store is also
//! watched before and after the experiment, and an item that shrinks at those times may shrink during the faults too.

use super::shortfall::{self, Shortfall};
use super::{Inventory, Item, Kind, Retention, summary};
use crate::{Check, CheckResult, check_kinds};
use gauntlet_findings::{Finding, findings};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub APPLICATION_DATA_KEPT = "application-data-kept", "the application's data in {subject} is still there{after}",
        "the application's data in {subject} was lost{after}: {finding}";
}

findings! {
    InventoryKept { amount: String } = "inventory-kept" => format!("compared: {amount}");
    InventoryShrunk { items: Vec<String> } = "inventory-shrunk" => items.join("; ");
    InventoryMayHaveShrunk { items: Vec<String>, why: String } = "inventory-may-have-shrunk"
        => format!("{}; this may be a loss, but {why}", items.join("; ")) => "{finding}";
    pub InventoryNotRead { why: String } = "inventory-not-read"
        => format!("the application's data could not be listed: {why}");
}

/// If an item shrinks without a fault, it may shrink this many times faster during the faults. For example, a queue
/// drains faster while its workers catch up.
const SHRINK_RATE_FACTOR: u64 = 4;

/// An inventory, and when it was taken in microseconds since 1970.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    pub at_us: u64,
    pub inventory: Inventory,
}

/// The inventories of one store from before and after an experiment.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DataKept {
    pub check: Check,
    /// The store's workload, by which the contract names it.
    pub workload: String,
    /// Patterns of the items that the contract declares as transient.
    pub transient: Vec<String>,
    /// Set if missing data may not be a defect, for example because a new release may migrate the data. A loss is then
    /// only a warning. The text gives the reason, and completes the sentence "this may be a loss, but".
    pub doubt: Option<String>,
    /// The inventories from before the first fault.
    pub before: Vec<Sample>,
    /// The inventories from after the recovery. The first one is compared with `before`. The others show what changes
    /// without a fault.
    pub after: Vec<Sample>,
}

/// The reason why an item has shrunk, as far as the inventories show it.
enum Cause {
    Application,
    /// The evidence is inconclusive, for the given reason.
    Unknown(&'static str),
    Fault,
}

impl DataKept {
    /// Compares the inventories. `None` if the application had nothing in the store that it has to keep.
    pub fn check(&self) -> Option<CheckResult> {
        let expected = shortfall::stable_items(&inventories(&self.before), &self.transient);
        if expected.iter().all(|item| item.kind == Kind::Database && item.size == 0) {
            return None;
        }
        let mut lost = Vec::new();
        let mut undecided = Vec::new();
        let mut unlisted = None;
        let mut why = self.doubt.as_deref();
        for item in &expected {
            let Some(inventory) = inventories(&self.after).into_iter().find(|inventory| inventory.covers(item)) else {
                unlisted = Some(item.title());
                continue;
            };
            let Some(shortfall) = Shortfall::new(item, inventory) else { continue };
            match self.cause(&shortfall) {
                Cause::Application => {}
                Cause::Fault if self.doubt.is_none() => lost.push(shortfall),
                Cause::Fault => undecided.push(shortfall),
                Cause::Unknown(reason) => {
                    why = why.or(Some(reason));
                    undecided.push(shortfall);
                }
            }
        }
        Some(if !lost.is_empty() {
            let items = shortfall::sentences(&mut lost, "the store now");
            self.check.failed(self.with_hint(InventoryShrunk { items }.into(), &lost))
        } else if let Some(why) = why.filter(|_| !undecided.is_empty()) {
            let items = shortfall::sentences(&mut undecided, "the store now");
            self.check.warning(self.with_hint(InventoryMayHaveShrunk { items, why: why.to_owned() }.into(), &undecided))
        } else if let Some(title) = unlisted {
            self.check.inconclusive(InventoryNotRead { why: format!("the store does not report on {title}") })
        } else {
            self.check.passed(InventoryKept { amount: summary(&expected) })
        })
    }

    fn with_hint(&self, finding: Finding, shortfalls: &[Shortfall<'_>]) -> Finding {
        let line = shortfall::contract_line(&self.workload, shortfalls, "transient");
        finding.hint(&format!("if this is a cache or a queue, declare it in the contract: {line}"))
    }

    fn cause(&self, shortfall: &Shortfall<'_>) -> Cause {
        if shortfall.is_beyond_deletion() {
            return Cause::Fault;
        }
        let item = shortfall.expected;
        let latest = self.after.last().and_then(|sample| sample.inventory.find(item));
        let deleted_since = latest.map_or(0, |latest| latest.deleted.saturating_sub(item.deleted));
        let deletions_explain_it = deleted_since >= shortfall.missing();
        let expected_shrinkage = self.usual_shrinkage(item);
        if shortfall.missing() <= expected_shrinkage || (deletions_explain_it && item.deleted > 0) {
            Cause::Application
        } else if expected_shrinkage > 0 {
            Cause::Unknown("it also shrinks without a fault, though more slowly")
        } else if deletions_explain_it {
            Cause::Unknown("the store has counted as many deletions by the application")
        } else if item.retention == Retention::MaybeConsumed || latest.is_some_and(|now| now.deleted < item.deleted) {
            Cause::Unknown("the application also deletes such entries without a fault")
        } else if shortfall.is_estimate() {
            Cause::Unknown("the size is an estimate")
        } else if latest.is_some_and(|latest| latest.size == item.size) {
            Cause::Unknown("it has returned to its earlier size since")
        } else {
            Cause::Fault
        }
    }

    /// How much the item may shrink during the faults, estimated from how fast it shrinks without a fault.
    fn usual_shrinkage(&self, item: &Item) -> u64 {
        let disturbed_us = match (self.before.last(), self.after.first()) {
            (Some(before), Some(after)) => after.at_us.saturating_sub(before.at_us),
            _ => 0,
        };
        let extrapolated = |samples: &[Sample]| {
            let watched_us = samples.last()?.at_us.saturating_sub(samples.first()?.at_us);
            let vanished_entries = shortfall::turnover(item, &inventories(samples));
            Some(vanished_entries.saturating_mul(SHRINK_RATE_FACTOR * (1 + disturbed_us / watched_us.max(1))))
        };
        extrapolated(&self.before).max(extrapolated(&self.after)).unwrap_or(0)
    }
}

fn inventories(samples: &[Sample]) -> Vec<&Inventory> {
    samples.iter().map(|sample| &sample.inventory).collect()
}
