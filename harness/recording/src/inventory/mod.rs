//! The *inventory* of a store: a list of the application's tables, key spaces, streams and other *items*, with their
//! sizes but without their contents. Gauntlet's own test data is left out. Every kind of store reports in this form, so
//! all stores share the same checks.
//!
//! - [`key_space`]: how keys are grouped into items
//! - [`row_sample`]: which rows a table has, without their values
//! - `shortfall`: how an item differs between inventories
//! - [`kept`]: checks that the data survives an experiment; [`backed_up`]: checks that a backup has all the data

pub mod backed_up;
pub mod kept;
pub mod key_space;
pub mod row_sample;
mod shortfall;
#[cfg(test)]
mod tests;

use gauntlet_findings::words::{count, plural};
use row_sample::RowSample;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What the application has in one store at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Inventory {
    pub items: Vec<Item>,
    /// The databases and streams that exist, but whose items could not be listed one by one.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unlisted: BTreeSet<String>,
    /// The libraries that the server has loaded. A server that restores the data needs them too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub extensions: Vec<String>,
}

/// A part of the application's data, such as a table, a key space or a stream.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Item {
    pub kind: Kind,
    /// The database or the stream that the item belongs to; empty if there is none.
    pub parent: String,
    pub name: String,
    /// The size, in the unit of the item's [`Kind`].
    pub size: u64,
    /// Whether the size comes from statistics or from a sample.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_estimate: bool,
    /// The number of servers that hold the item, if the store reports that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<u64>,
    pub retention: Retention,
    /// How many entries were ever added, if the store counts them. A deletion never lowers it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<u64>,
    /// How many entries the store has counted as deleted. A restart of the server may reset the count.
    pub deleted: u64,
    /// A sample of the rows. Only tables have one, and only if it was requested.
    #[serde(skip_serializing_if = "RowSample::is_empty")]
    pub sample: RowSample,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// A database. The size is the number of its tables.
    Database,
    /// A table. The size is the number of its rows.
    #[default]
    Table,
    /// A sequence. The size is its last value.
    Sequence,
    /// All large objects of a database. The size is their number.
    LargeObjects,
    /// The keys of a key space that have a single value and do not expire. The size is their number.
    Keys,
    /// The lists, hashes, sets and streams of a key space that do not expire. The size is the sum of their lengths.
    Collections,
    /// The keys of a key space that have a TTL or a lease. The size is their number.
    ExpiringKeys,
    /// A stream. The size is the number of its messages.
    Stream,
    /// A key-value or object store. Its size is in entries.
    Bucket,
    /// A durable consumer. Its size is the sequence number up to which it has acknowledged all messages.
    Consumer,
}

/// What the configuration of an item says about how long it keeps its entries.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Retention {
    /// Entries stay until the application deletes them.
    #[default]
    Permanent,
    /// The application may be using the item as a queue. For example, Redis reports that the application has popped
    /// elements from lists, but not from which lists.
    MaybeConsumed,
    /// The item shrinks by design, as a work queue does. The item itself must still exist.
    Consumed,
    /// The whole item may be lost, for example an unlogged table.
    Cache,
}

impl Inventory {
    /// Finds the item that has the same kind and path as `wanted`.
    pub fn find(&self, wanted: &Item) -> Option<&Item> {
        let is_same = |item: &&Item| item.kind == wanted.kind && item.name == wanted.name;
        self.items.iter().filter(is_same).find(|item| item.parent == wanted.parent)
    }

    /// Whether this inventory can tell if the store has the item. It cannot if the item's database or stream could not
    /// be listed.
    pub fn covers(&self, item: &Item) -> bool {
        let is_own_parent = item.parent.is_empty() && !item.kind.is_group();
        self.find(item).is_some() || !self.unlisted.contains(if is_own_parent { &item.name } else { &item.parent })
    }
}

impl Item {
    /// A permanent item with an exact size.
    pub fn new(kind: Kind, parent: &str, name: &str, size: u64) -> Self {
        Self { kind, parent: parent.to_owned(), name: name.to_owned(), size, ..Self::default() }
    }

    /// The item's name in reports and in the contract, such as `shop/public.orders`.
    pub fn path(&self) -> String {
        if self.parent.is_empty() { self.name.clone() } else { format!("{}/{}", self.parent, self.name) }
    }

    /// Whether one of the patterns matches the item's path or its parent.
    pub fn is_among(&self, patterns: &[String]) -> bool {
        let names = [self.path(), self.parent.clone()];
        let mut names = names.iter().filter(|name| !name.is_empty());
        names.any(|name| patterns.iter().any(|pattern| gauntlet_manifests::pattern::matches(pattern, name)))
    }

    /// The item's description in messages, such as `the table shop/public.orders`.
    fn title(&self) -> String {
        let noun = match self.kind {
            Kind::Database => "the database",
            Kind::Table => "the table",
            Kind::Sequence => "the sequence",
            Kind::LargeObjects => return format!("the database {}", self.parent),
            Kind::Keys | Kind::Collections | Kind::ExpiringKeys => "the key space",
            Kind::Stream => "the stream",
            Kind::Bucket => "the bucket",
            Kind::Consumer => "the consumer",
        };
        format!("{noun} {}", self.path())
    }

    /// The item's size in words, such as `1,990 rows`.
    fn amount(&self) -> String {
        let about = if self.is_estimate { "about " } else { "" };
        format!("{about}{}", self.kind.amount(self.size))
    }
}

impl Kind {
    fn amount(self, size: u64) -> String {
        let unit = match self {
            Self::Sequence => return format!("the value {}", count(size)),
            Self::Consumer => return format!("the position {}", count(size)),
            Self::Collections | Self::Bucket if size != 1 => return format!("{} entries", count(size)),
            Self::Collections | Self::Bucket => "entry",
            Self::Database => "table",
            Self::Table => "row",
            Self::LargeObjects => "large object",
            Self::Keys | Self::ExpiringKeys => "key",
            Self::Stream => "message",
        };
        plural(size as usize, unit)
    }

    /// Whether an item of this kind exists only through its entries, as a key space does. Such an item disappears from
    /// the inventory when it is empty, unlike a table.
    fn is_group(self) -> bool {
        matches!(self, Self::LargeObjects | Self::Keys | Self::Collections | Self::ExpiringKeys)
    }
}

/// Summarizes how much the items hold, as in `3 tables, 2,204 rows, 1 sequence`.
pub fn summary(items: &[Item]) -> String {
    let mut by_kind: BTreeMap<Kind, Vec<&Item>> = BTreeMap::new();
    for item in items {
        by_kind.entry(item.kind).or_default().push(item);
    }
    let of_kind = |(kind, items): (Kind, Vec<&Item>)| {
        let size = items.iter().map(|item| item.size).fold(0, u64::saturating_add);
        let is_estimate = items.iter().any(|item| item.is_estimate);
        let total = Item { kind, size, is_estimate, ..Item::default() }.amount();
        let number = |noun: &str| plural(items.len(), noun);
        match kind {
            Kind::Database => number("database"),
            Kind::Sequence => number("sequence"),
            Kind::Consumer => number("consumer"),
            Kind::Table => format!("{}, {total}", number("table")),
            Kind::Stream => format!("{}, {total}", number("stream")),
            Kind::Bucket => format!("{}, {total}", number("bucket")),
            Kind::Collections => format!("{total} of collections"),
            Kind::LargeObjects | Kind::Keys | Kind::ExpiringKeys => total,
        }
    };
    by_kind.into_iter().map(of_kind).collect::<Vec<_>>().join(", ")
}
