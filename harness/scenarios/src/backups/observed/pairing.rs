//! Matches each restored database with its original, and combines all restored copies of a store. Pure.
//!
//! A dump does not always say which database it comes from. So Gauntlet writes a different test dataset to each
//! database of each store, and recognises a dump by the test data in it. A dump of selected tables has no test data,
//! and is recognised by the names and sizes of its tables.

use gauntlet_recording::dataset::keys::{self, KeysDump};
use gauntlet_recording::dataset::streams::{self, StreamsDump};
use gauntlet_recording::dataset::tables::{Relation, TablesDump};
use gauntlet_recording::dataset::{Compared, Snapshot};
use gauntlet_recording::inventory::{Inventory, Item, Kind};
use gauntlet_stores::driver::restore::Contents;
use std::collections::{BTreeMap, BTreeSet};

/// One database of a server.
#[derive(Debug, Clone)]
struct Database {
    name: String,
    dataset: Snapshot,
    items: Vec<Item>,
}

/// How much a restored database resembles a database of the live store. Values are compared field by field, so the
/// first field matters most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Similarity {
    /// The [`overlap`] of the test datasets.
    by_dataset: usize,
    has_same_name: bool,
    /// How many items, such as tables, have the same name. Those that also have the same size count twice.
    by_items: usize,
}

/// Where a restored dump comes from, relative to one store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// The dump has no tables, keys or streams. For example, it may contain only user accounts.
    Empty,
    /// The dump's data is in no store, as far as Gauntlet's credentials can see.
    Unseen,
    OtherStore,
    ThisStore,
}

/// The restored copies of the databases of one store, keyed by the name of the original database.
#[derive(Debug, Default)]
pub struct Copies {
    databases: BTreeMap<String, Vec<Database>>,
    /// The union of `Inventory::unlisted` over the restored dumps.
    unlisted: BTreeSet<String>,
}

fn databases(contents: &Contents) -> Vec<Database> {
    let database = |(name, dataset): (&String, &Snapshot)| {
        let items = contents.inventory.items.iter().filter(|item| item.kind != Kind::Database);
        let items = items.filter(|item| name.is_empty() || item.parent == *name).cloned().collect();
        Database { name: name.clone(), dataset: dataset.clone(), items }
    };
    contents.datasets.iter().map(database).collect()
}

/// Counts the keys, streams or tables that are in both datasets. Those that also have the same content count twice.
fn overlap(first: &Snapshot, second: &Snapshot) -> usize {
    fn shared<T>(first: &BTreeMap<String, T>, second: &BTreeMap<String, T>, is_same: fn(&T, &T) -> bool) -> usize {
        first.iter().filter_map(|(name, entry)| Some(1 + usize::from(is_same(entry, second.get(name)?)))).sum()
    }
    match (first, second) {
        (Snapshot::Keys(a), Snapshot::Keys(b)) => shared(&a.keys, &b.keys, |a, b| a.digest == b.digest),
        (Snapshot::Revisions(a), Snapshot::Revisions(b)) => shared(&a.keys, &b.keys, PartialEq::eq),
        (Snapshot::Streams(a), Snapshot::Streams(b)) => shared(&a.streams, &b.streams, PartialEq::eq),
        (Snapshot::Tables(a), Snapshot::Tables(b)) => shared(&a.relations, &b.relations, PartialEq::eq),
        _ => 0,
    }
}

impl Database {
    fn is_empty(&self) -> bool {
        self.items.is_empty() && overlap(&self.dataset, &self.dataset) == 0
    }

    /// How similar this database is to `source`. `None` if they have nothing in common.
    fn resemblance(&self, source: &Self) -> Option<Similarity> {
        let sizes: BTreeMap<_, _> = source.items.iter().map(|item| ((item.kind, &item.name), item.size)).collect();
        let score = |item: &Item| Some(1 + usize::from(*sizes.get(&(item.kind, &item.name))? == item.size));
        let by_items = self.items.iter().filter_map(score).sum();
        let by_dataset = overlap(&self.dataset, &source.dataset);
        (by_dataset + by_items > 0).then_some(Similarity {
            by_dataset,
            has_same_name: self.name == source.name,
            by_items,
        })
    }
}

/// Whether a restored dump has tables, and none of them has a row.
pub fn has_only_definitions(contents: &Contents) -> bool {
    let of_dataset = contents.datasets.values().flat_map(|dataset| match dataset {
        Snapshot::Tables(dump) => dump.relations.values().map(Relation::rows).collect(),
        _ => vec![],
    });
    let tables = contents.inventory.items.iter().filter(|item| item.kind == Kind::Table);
    of_dataset.chain(tables.map(|table| table.size)).max() == Some(0)
}

impl Copies {
    /// Adds each database of a `restored` dump as a copy of the most similar database in `source`. A database is
    /// skipped if it is more similar to a database of one of the `others`, which are the other stores. Returns where
    /// the dump comes from.
    pub fn add(&mut self, restored: &Contents, source: &Contents, others: &[&Contents]) -> Origin {
        let originals = databases(source);
        let foreign: Vec<Database> = others.iter().copied().flat_map(databases).collect();
        let mut origin = Origin::Empty;
        for copy in databases(restored).into_iter().filter(|copy| !copy.is_empty()) {
            // If two databases look the same, prefer the one that has no copy yet.
            let rank = |database: &Database| Some((copy.resemblance(database)?, !self.has(&database.name)));
            let closest = originals.iter().filter_map(|database| Some((rank(database)?, &database.name))).max();
            let elsewhere = foreign.iter().filter_map(|database| copy.resemblance(database)).max();
            origin = origin.max(match closest {
                Some(((resemblance, _), name)) if Some(resemblance) >= elsewhere => {
                    self.unlisted.extend(restored.inventory.unlisted.iter().cloned());
                    self.databases.entry(name.clone()).or_default().push(copy);
                    Origin::ThisStore
                }
                _ if elsewhere.is_some() => Origin::OtherStore,
                _ => Origin::Unseen,
            });
        }
        origin
    }

    /// Whether there is a copy of this database.
    pub fn has(&self, database: &str) -> bool {
        self.databases.contains_key(database)
    }

    pub fn names(&self) -> Vec<String> {
        self.databases.keys().cloned().collect()
    }

    /// Combines the inventories of all copies. Copies of the same shard hold the same data, so only the largest size of
    /// each item counts. The sizes from different shards are added up.
    pub fn inventory(&self) -> Inventory {
        let mut all: BTreeMap<(Kind, String), Item> = BTreeMap::new();
        for (name, copies) in &self.databases {
            for item in shards(copies).into_iter().flat_map(|shard| largest_items(name, &shard)) {
                let size = item.size;
                all.entry((item.kind, item.path())).and_modify(|known| known.size += size).or_insert(item);
            }
        }
        Inventory { items: all.into_values().collect(), unlisted: self.unlisted.clone(), extensions: vec![] }
    }

    /// Pairs the test data that the copies should contain with the test data that they do contain. Returns `None` if
    /// they contain no test data, as with a dump of selected tables.
    pub fn dataset(&self, before: &Contents, after: &Contents) -> Option<Compared> {
        let (name, expected) = before.datasets.first_key_value()?;
        match (expected.clone(), after.datasets.get(name), self.merged(name, expected)) {
            (Snapshot::Tables(_), ..) => self.tables(before),
            (Snapshot::Keys(before), Some(Snapshot::Keys(after)), Some(Snapshot::Keys(now))) => {
                keys(before, after, now)
            }
            (Snapshot::Streams(before), Some(Snapshot::Streams(after)), Some(Snapshot::Streams(now))) => {
                streams(before, after, now)
            }
            (before, _, now) => before.pair_with(now?),
        }
    }

    /// Merges the test data in all copies of a database. Where copies differ, the one most similar to `source` wins,
    /// because a Job may also have copied an older dump.
    fn merged(&self, name: &str, source: &Snapshot) -> Option<Snapshot> {
        let mut copies: Vec<Snapshot> = self.databases.get(name)?.iter().map(|copy| copy.dataset.clone()).collect();
        copies.sort_by_key(|copy| overlap(copy, source));
        copies.into_iter().reduce(|all, copy| match (all, copy) {
            (Snapshot::Keys(mut all), Snapshot::Keys(copy)) => {
                all.keys.extend(copy.keys);
                Snapshot::Keys(all)
            }
            (Snapshot::Streams(mut all), Snapshot::Streams(copy)) => {
                all.streams.extend(copy.streams);
                Snapshot::Streams(all)
            }
            (Snapshot::Tables(mut all), Snapshot::Tables(mut copy)) => {
                copy.relations.retain(|name, table| table.rows() > 0 || !all.relations.contains_key(name));
                all.relations.extend(copy.relations);
                Snapshot::Tables(all)
            }
            (_, copy) => copy,
        })
    }

    /// Pairs the restored test tables with their originals. Test tables that the dump lacks are ignored, since a Job
    /// that dumps a fixed list of tables cannot know Gauntlet's tables. Test tables that were restored without rows are
    /// ignored too, but only if the application's own tables have rows with which the backup can be checked instead.
    fn tables(&self, source: &Contents) -> Option<Compared> {
        let has_rows = source.inventory.items.iter().any(|item| item.kind == Kind::Table && item.size > 0);
        let mut before = TablesDump::default();
        let mut now = TablesDump::default();
        for (database, dataset) in &source.datasets {
            let (Snapshot::Tables(written), Some(Snapshot::Tables(saved))) = (dataset, self.merged(database, dataset))
            else {
                continue;
            };
            for (name, table) in saved.relations.into_iter().filter(|(_, table)| table.rows() > 0 || !has_rows) {
                let Some(original) = written.relations.get(&name) else { continue };
                let path = format!("{database}/{name}");
                before.relations.insert(path.clone(), Relation { schema: database.clone(), ..original.clone() });
                now.relations.insert(path, table);
            }
        }
        (!before.relations.is_empty()).then_some(Compared::Tables { before, now })
    }
}

/// Groups the copies of a database by shard. Copies from a Redis Cluster belong to the same shard if they share a key
/// of the test dataset.
fn shards(copies: &[Database]) -> Vec<Vec<&Database>> {
    let mut shards: Vec<Vec<&Database>> = Vec::new();
    for copy in copies {
        let is_sharded = matches!(copy.dataset, Snapshot::Keys(_)) && overlap(&copy.dataset, &copy.dataset) > 0;
        match shards.iter_mut().find(|shard| !is_sharded || overlap(&shard[0].dataset, &copy.dataset) > 0) {
            Some(shard) => shard.push(copy),
            None => shards.push(vec![copy]),
        }
    }
    shards
}

/// Returns the largest version of each item, such as a table, in the `copies`. If copies hold different parts of one
/// table, their sizes are added. A restored database may have another name than its original, so each item gets the
/// original's name, `database`, as its parent.
fn largest_items(database: &str, copies: &[&Database]) -> Vec<Item> {
    let mut items: Vec<Item> = copies.iter().flat_map(|copy| copy.items.clone()).collect();
    if !database.is_empty() {
        items.iter_mut().for_each(|item| database.clone_into(&mut item.parent));
    }
    items.sort_by_key(|item| (item.position, item.size));
    let mut by_name: BTreeMap<(Kind, String), Item> = BTreeMap::new();
    for item in items.into_iter().rev() {
        let add_part = |largest: &mut Item| {
            if let Some(sample) = largest.sample.joined(&item.sample) {
                largest.sample = sample;
                largest.size += item.size;
            }
        };
        by_name.entry((item.kind, item.path())).and_modify(add_part).or_insert_with(|| item.clone());
    }
    by_name.into_values().collect()
}

/// Pairs the keys `before` the backup with the restored keys (`now`). Leaves out keys that expire, and keys that the
/// store no longer had `after` the Job.
fn keys(mut before: KeysDump, after: &KeysDump, mut now: KeysDump) -> Option<Compared> {
    before.keys.retain(|name, key| key.expires_ms.is_none() && after.keys.contains_key(name));
    now.keys.retain(|name, _| before.keys.contains_key(name));
    (!before.keys.is_empty()).then(|| Compared::Keys { before, now, own: keys::OWN.to_owned() })
}

/// Pairs the streams `before` the backup with the restored streams (`now`). Leaves out streams that were not saved, and
/// messages that the store no longer had `after` the Job.
fn streams(mut before: StreamsDump, after: &StreamsDump, now: StreamsDump) -> Option<Compared> {
    before.streams.retain(|name, stream: &mut streams::Stream| {
        let Some(later) = after.streams.get(name) else { return false };
        stream.messages.retain(|sequence, message| later.messages.get(sequence) == Some(message));
        // Some backups deliberately omit all consumers, so compare consumers only if the restored stream has any. The
        // comparison of inventories covers the application's own consumers.
        let saved = now.streams.get(name).filter(|saved| !saved.consumers.is_empty());
        stream.consumers.retain(|name, consumer| saved.is_some() && later.consumers.get(name) == Some(consumer));
        now.streams.contains_key(name)
    });
    (before.messages() > 0).then_some(Compared::Streams { before, now })
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::dataset::tables;

    /// Builds a server's contents from words such as `shop/orders=5`. Tables named `own` belong to the test dataset,
    /// and their row count represents their content.
    fn server(text: &str) -> Contents {
        let mut contents = Contents::default();
        for (path, rows) in text.split(' ').filter_map(|word| word.split_once('=')) {
            let (database, table) = path.split_once('/').unwrap();
            let count = rows.parse().unwrap();
            let dataset = contents.datasets.entry(database.to_owned());
            let Snapshot::Tables(dump) = dataset.or_insert(Snapshot::Tables(TablesDump::default())) else { panic!() };
            if table == "own" {
                let contents = tables::Contents::Rows { count, digest: String::new() };
                let relation = Relation { schema: String::new(), definition: String::new(), contents };
                dump.relations.insert(table.to_owned(), relation);
            } else {
                contents.inventory.items.push(Item::new(Kind::Table, database, table, count));
            }
        }
        contents
    }

    fn sizes(copies: &Copies) -> String {
        let items = copies.inventory().items;
        items.iter().map(|item| format!("{}={}", item.path(), item.size)).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_dump_is_known_by_its_test_data_or_else_by_its_tables() {
        let source = server("eu/own=7 eu/orders=5 us/own=8 us/orders=5 us/users=2");
        for (dumps, expected, is_dataset_same) in [
            (&["x/own=8 x/orders=5"][..], "us/orders=5", Some(true)),
            (&["x/own=7 x/orders=0", "x/own=7 x/orders=4"], "eu/orders=4", Some(true)),
            (&["x/users=2"], "us/users=2", None),
            (&["x/orders=5", "x/orders=5"], "eu/orders=5 us/orders=5", None),
            (&["x/own=0 x/users=0", "x/users=2"], "us/users=2", None),
            (&["eu/own=3 eu/orders=5"], "eu/orders=5", Some(false)),
        ] {
            let mut copies = Copies::default();
            for dump in dumps {
                assert_eq!(copies.add(&server(dump), &source, &[]), Origin::ThisStore, "{dump}");
            }
            assert_eq!(sizes(&copies), expected, "{dumps:?}");
            let compared = copies.dataset(&source, &source);
            assert_eq!(compared.map(|compared| compared.compare().is_same()), is_dataset_same, "{dumps:?}");
        }
    }

    #[test]
    fn a_dump_of_another_store_is_no_copy() {
        let source = server("shop/own=7 shop/orders=5");
        let other = server("shop/own=9 shop/orders=5");
        for (dump, expected) in
            [("x/own=9 x/orders=5", Origin::OtherStore), ("x/hidden=1", Origin::Unseen), ("", Origin::Empty)]
        {
            assert_eq!(Copies::default().add(&server(dump), &source, &[&other]), expected, "{dump}");
        }
    }

    #[test]
    fn shards_add_up_and_two_copies_of_one_shard_do_not() {
        let redis = |own_keys: &str, size| {
            let key = keys::Key { shard: String::new(), kind: String::new(), digest: String::new(), expires_ms: None };
            let keys = own_keys.split(' ').map(|name| (name.to_owned(), key.clone())).collect();
            Contents {
                datasets: [(String::new(), Snapshot::Keys(KeysDump { taken_ms: 0, keys }))].into(),
                inventory: Inventory { items: vec![Item::new(Kind::Keys, "db0", "a:*", size)], ..Inventory::default() },
            }
        };
        let source = redis("a b", 9);
        for (second, expected, is_whole) in [(redis("b", 5), "db0/a:*=9", true), (redis("a", 4), "db0/a:*=4", false)] {
            let mut copies = Copies::default();
            copies.add(&redis("a", 4), &source, &[]);
            copies.add(&second, &source, &[]);
            assert_eq!(sizes(&copies), expected);
            assert_eq!(copies.dataset(&source, &source).unwrap().compare().is_same(), is_whole);
        }
    }
}
