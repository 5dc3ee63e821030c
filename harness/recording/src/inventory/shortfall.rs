//! Finds *shortfalls*: items that are missing or too small in one inventory, such as that of a restored backup,
//! compared with other inventories of the same store. Also measures how much an item shrinks without a fault.

use super::row_sample::Lacking;
use super::{Inventory, Item, Kind, Retention};
use gauntlet_findings::words::count;

/// The maximum number of items that one message names.
const MAX_NAMED_ITEMS: usize = 5;

/// The items that all of the inventories have, each with its smallest size and position. Caches and the items that
/// match one of the `declared` patterns are left out.
pub(super) fn stable_items(inventories: &[&Inventory], declared: &[String]) -> Vec<Item> {
    let Some((last, earlier)) = inventories.split_last() else { return vec![] };
    let smallest = |item: &Item| {
        earlier.iter().try_fold(item.clone(), |minimum, inventory| {
            let other = inventory.find(item)?;
            Some(Item {
                size: minimum.size.min(other.size),
                position: minimum.position.min(other.position),
                is_estimate: minimum.is_estimate || other.is_estimate,
                ..minimum
            })
        })
    };
    let wanted = last.items.iter().filter(|item| item.retention != Retention::Cache && !item.is_among(declared));
    wanted.filter_map(smallest).collect()
}

/// How many entries of the item disappeared between consecutive inventories.
pub(super) fn turnover(item: &Item, inventories: &[&Inventory]) -> u64 {
    let covering = inventories.iter().filter(|inventory| inventory.covers(item));
    let states: Vec<Option<&Item>> = covering.map(|inventory| inventory.find(item)).collect();
    let gone = |pair: &[Option<&Item>]| match (pair[0], pair[1]) {
        (Some(earlier), Some(later)) => {
            earlier.size.saturating_sub(later.size).max(later.deleted.saturating_sub(earlier.deleted))
        }
        (Some(earlier), None) => earlier.size,
        (None, _) => 0,
    };
    states.windows(2).map(gone).fold(0, u64::saturating_add)
}

/// An item that is missing from an inventory, or smaller than expected.
pub(super) struct Shortfall<'a> {
    pub expected: &'a Item,
    pub found: Option<&'a Item>,
    /// Set if the table has the expected size, and only the sample of its rows shows that some are missing.
    pub sampled: Option<Lacking>,
}

impl<'a> Shortfall<'a> {
    /// Compares `expected` with the same item in `inventory`. Returns `None` if there is no shortfall.
    pub fn new(expected: &'a Item, inventory: &'a Inventory) -> Option<Self> {
        let shortfall = Self { expected, found: inventory.find(expected), sampled: None };
        let has_size = expected.kind != Kind::Database && expected.retention != Retention::Consumed;
        // An estimate shows only a large difference.
        let allowed = if shortfall.is_estimate() { expected.size / 2 } else { 0 };
        (shortfall.is_beyond_deletion() || (has_size && shortfall.missing() > allowed)).then_some(shortfall)
    }

    /// The number of entries that are missing.
    pub fn missing(&self) -> u64 {
        self.expected.size.saturating_sub(self.found.map_or(0, |found| found.size))
    }

    pub fn is_estimate(&self) -> bool {
        self.expected.is_estimate || self.found.is_some_and(|found| found.is_estimate)
    }

    /// Whether no deletion of entries can explain the shortfall: the item itself is gone, or its position has gone
    /// back.
    pub fn is_beyond_deletion(&self) -> bool {
        match self.found {
            None => !self.expected.kind.is_group(),
            Some(found) => found.position.is_some() && found.position < self.expected.position,
        }
    }

    /// Describes the shortfall, as in `the table shop/public.orders had 1,990 rows, and the backup has 10 rows`.
    fn sentence(&self, holder: &str) -> String {
        let Self { expected, found, sampled } = self;
        let copies = match expected.copies {
            Some(1) => " (1 copy)".to_owned(),
            Some(copies) => format!(" ({copies} copies)"),
            None => String::new(),
        };
        let had = format!("{}{copies} had {}", expected.title(), expected.amount());
        if let Some(Lacking { missing, of }) = sampled {
            return format!("{had}, and {holder} has newer rows but lacks {missing} in a sample of {of} of those");
        }
        match (found, expected.position.zip(found.and_then(|found| found.position))) {
            (Some(_), Some((before, now))) if self.missing() == 0 => {
                format!("{had} up to the sequence {}, and in {holder} it ends at {}", count(before), count(now))
            }
            (Some(found), _) => format!("{had}, and {holder} has {}", found.amount()),
            (None, _) if expected.kind.is_group() => format!("{had}, and {holder} has 0"),
            (None, _) => format!("{had}, and {holder} does not have it"),
        }
    }
}

/// Returns a sentence for each of the largest shortfalls. `holder` names the place that lacks the data, such as
/// `the backup`.
pub(super) fn sentences(shortfalls: &mut [Shortfall<'_>], holder: &str) -> Vec<String> {
    let is_counter = |item: &Item| matches!(item.kind, Kind::Sequence | Kind::Consumer);
    shortfalls.sort_by_key(|shortfall| (is_counter(shortfall.expected), std::cmp::Reverse(shortfall.missing())));
    let mut sentences: Vec<String> = shortfalls.iter().take(MAX_NAMED_ITEMS).map(|gap| gap.sentence(holder)).collect();
    if shortfalls.len() > MAX_NAMED_ITEMS {
        sentences.push(format!("and {} more", shortfalls.len() - MAX_NAMED_ITEMS));
    }
    sentences
}

/// Builds a `data:` line that the user can add to the contract. The line declares the first few of these items with
/// `is: <declaration>`.
pub(super) fn contract_line(workload: &str, shortfalls: &[Shortfall<'_>], declaration: &str) -> String {
    let entry = |shortfall: &Shortfall<'_>| {
        let name = shortfall.expected.path().replace('\'', "''");
        format!("{{workload: {workload}, name: '{name}', is: {declaration}}}")
    };
    format!("data: [{}]", shortfalls.iter().take(MAX_NAMED_ITEMS).map(entry).collect::<Vec<_>>().join(", "))
}
