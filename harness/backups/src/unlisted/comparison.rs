//! Pairs what was restored with what a store held, while the application went on writing. Pure.

use super::databases::has_tables;
use gauntlet_core::dataset::keys::{self, KeysDump};
use gauntlet_core::dataset::streams::{self, StreamsDump};
use gauntlet_core::dataset::tables::{self, Relation, TablesDump};
use gauntlet_core::dataset::{Compared, Snapshot};
use gauntlet_stores::driver::restore::Contents;
use std::collections::{BTreeMap, BTreeSet};

/// A store around a backup.
pub struct Origin {
    pub before: Contents,
    pub after: Contents,
    /// The databases that the application uses.
    pub used: Vec<String>,
    /// Whether other CronJobs may save the databases, shards and streams that this one leaves out.
    pub has_siblings: bool,
    /// Whether the job may have asked for tables without their rows.
    pub may_omit_rows: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Pairing {
    Paired {
        compared: Compared,
        left_out: Vec<String>,
    },
    /// Only these databases were saved, and the application uses none of them.
    OtherDatabases(Vec<String>),
    /// The dumps have nothing in them.
    Nothing,
    /// They are of data that Gauntlet cannot read in the store.
    Unrelated,
    /// What they are of was empty in the store too.
    Vacuous,
}

/// How many names two snapshots share. Those with the same content count twice.
fn resemblance(a: &Snapshot, b: &Snapshot) -> usize {
    fn shared<T>(a: &BTreeMap<String, T>, b: &BTreeMap<String, T>, is_same: fn(&T, &T) -> bool) -> usize {
        a.iter().filter_map(|(name, it)| Some(1 + usize::from(is_same(it, b.get(name)?)))).sum()
    }
    match (a, b) {
        (Snapshot::Keys(a), Snapshot::Keys(b)) => shared(&a.keys, &b.keys, |a, b| a.digest == b.digest),
        (Snapshot::Revisions(a), Snapshot::Revisions(b)) => shared(&a.keys, &b.keys, PartialEq::eq),
        (Snapshot::Streams(a), Snapshot::Streams(b)) => shared(&a.streams, &b.streams, PartialEq::eq),
        (Snapshot::Tables(a), Snapshot::Tables(b)) => {
            shared(&a.relations, &b.relations, |a, b| a.contents == b.contents)
        }
        _ => 0,
    }
}

impl Origin {
    /// The database that a restored one most resembles, and how much.
    pub fn closest(&self, restored: &Snapshot) -> Option<(usize, &String)> {
        let all = self.before.iter().map(|(name, held)| (resemblance(held, restored), name));
        all.filter(|(score, _)| *score > 0).max_by_key(|(score, name)| (*score, self.used.contains(name)))
    }

    pub fn pair(&self, restored: &[Snapshot]) -> Pairing {
        let mut saved = Contents::new();
        for (name, part) in restored.iter().filter_map(|it| Some((self.closest(it)?.1, it))) {
            merge(saved.entry(name.clone()).or_insert_with(|| part.clone()), part.clone());
        }
        let is_wanted =
            |name: &String| self.used.contains(name) || (self.has_siblings && has_tables(&self.before[name]));
        if saved.is_empty() {
            return match restored.iter().any(|it| resemblance(it, it) > 0) {
                true => Pairing::Unrelated,
                false if self.used.iter().all(|it| self.before[it].is_empty() && !has_tables(&self.before[it])) => {
                    Pairing::Vacuous
                }
                false => Pairing::Nothing,
            };
        }
        if self.has_siblings && self.may_omit_rows && saved.values().all(has_only_definitions) {
            return Pairing::Nothing;
        }
        if !saved.keys().any(is_wanted) {
            return Pairing::OtherDatabases(saved.into_keys().collect());
        }
        let unsaved = self.before.iter().filter(|(name, _)| !saved.contains_key(*name));
        let unsaved = unsaved.filter(|(name, held)| self.used.contains(name) || has_tables(held));
        let mut left_out: Vec<String> = unsaved.map(|(name, _)| database_part(name)).collect();
        let compared = match [&self.before, &self.after, &saved].map(|it| joined(it, &saved)) {
            [Snapshot::Keys(before), Snapshot::Keys(after), Snapshot::Keys(now)] => {
                self.keys(before, &after, now, &mut left_out)
            }
            [Snapshot::Streams(before), Snapshot::Streams(after), Snapshot::Streams(now)] => {
                self.streams(before, &after, now, &mut left_out)
            }
            [Snapshot::Tables(before), Snapshot::Tables(after), Snapshot::Tables(now)] => {
                self.tables(before, &after, now, &mut left_out)
            }
            [before, _, now] => before.pair_with(now),
        };
        compared.map_or(Pairing::Vacuous, |compared| Pairing::Paired { compared, left_out })
    }

    /// Keys that expire or were evicted are not compared.
    fn keys(
        &self,
        mut before: KeysDump,
        after: &KeysDump,
        mut now: KeysDump,
        left_out: &mut Vec<String>,
    ) -> Option<Compared> {
        before.keys.retain(|name, key| key.expires_ms.is_none() && after.keys.contains_key(name));
        now.keys.retain(|name, _| before.keys.contains_key(name));
        if self.has_siblings {
            let saved: BTreeSet<String> = now.keys.keys().map(|name| before.keys[name].shard.clone()).collect();
            let others = before.kinds_by_shard().into_keys().filter(|shard| !saved.contains(*shard));
            left_out.extend(others.map(|shard| format!("the shard of {shard}")));
            before.keys.retain(|_, key| saved.contains(&key.shard));
        }
        (!before.keys.is_empty()).then(|| Compared::Keys { before, now, own: keys::OWN.to_owned() })
    }

    /// A job that names its streams cannot know Gauntlet's own.
    fn streams(
        &self,
        mut before: StreamsDump,
        after: &StreamsDump,
        now: StreamsDump,
        left_out: &mut Vec<String>,
    ) -> Option<Compared> {
        before.streams.retain(|name, stream| {
            let Some(later) = after.streams.get(name) else { return false };
            stream.messages.retain(|sequence, it| later.messages.get(sequence) == Some(it));
            stream.consumers.retain(|name, it| later.consumers.get(name) == Some(it));
            let is_excused = !now.streams.contains_key(name) && (self.has_siblings || name == streams::OWN);
            left_out.extend((is_excused && name != streams::OWN).then(|| format!("the stream {name}")));
            !is_excused
        });
        (before.messages() > 0 || !before.against(&now).is_empty()).then_some(Compared::Streams { before, now })
    }

    /// Leaving out tables, or their rows, is a choice as long as some of the application's are saved.
    fn tables(
        &self,
        mut before: TablesDump,
        after: &TablesDump,
        now: TablesDump,
        left_out: &mut Vec<String>,
    ) -> Option<Compared> {
        let saved = || now.relations.values().filter(|it| !it.in_dataset);
        let chooses_tables = self.has_siblings || saved().next().is_some();
        let chooses_rows = self.may_omit_rows && saved().any(|it| rows(it) > 0);
        before.relations.retain(|name, table| {
            let Some(later) = after.relations.get(name) else { return false };
            let is_unchanged = later == table;
            let omission = match now.relations.get(name).map(rows) {
                restored if table.in_dataset => return restored.is_some(),
                None if chooses_tables => format!("the table {name}"),
                Some(0) if chooses_rows && rows(table) > 0 => format!("the rows of {name}"),
                // It may have been empty at that moment.
                Some(0) if !is_unchanged && rows(later) <= rows(table) => return false,
                restored => {
                    // Only the dataset's tables are compared exactly.
                    table.in_dataset = is_unchanged && restored < Some(rows(table));
                    return true;
                }
            };
            left_out.push(omission);
            false
        });
        before.relations.values().any(|it| rows(it) > 0).then_some(Compared::Tables { before, now })
    }
}

/// How a database is named among what a dump leaves out.
pub fn database_part(name: &str) -> String {
    format!("the database {name}")
}

/// Whether a dump has some of the dataset, which is new for each backup.
pub fn shows_age(compared: &Compared) -> bool {
    !matches!(compared, Compared::Tables { now, .. } if now.dataset_len() == 0)
}

fn has_only_definitions(database: &Snapshot) -> bool {
    matches!(database, Snapshot::Tables(dump) if dump.relations.values().all(|table| rows(table) == 0))
}

fn rows(table: &Relation) -> u64 {
    match table.contents {
        tables::Contents::Rows { count, .. } => count,
        tables::Contents::Sequence { .. } => 0,
    }
}

/// Adds another dump of the same database: a further shard or table, or the rows beside a dump of definitions.
fn merge(all: &mut Snapshot, part: Snapshot) {
    match (all, part) {
        (Snapshot::Keys(all), Snapshot::Keys(part)) => all.keys.extend(part.keys),
        (Snapshot::Tables(all), Snapshot::Tables(mut part)) => {
            part.relations.retain(|name, it| rows(it) > 0 || !all.relations.contains_key(name));
            all.relations.extend(part.relations);
        }
        (all, part) => *all = part,
    }
}

/// The databases that are among those `saved`, as one.
fn joined(contents: &Contents, saved: &Contents) -> Snapshot {
    let mut all = TablesDump::default();
    for (database, held) in contents.iter().filter(|(name, _)| saved.contains_key(*name)) {
        let Snapshot::Tables(dump) = held else { return held.clone() };
        for (name, table) in &dump.relations {
            all.relations.insert(format!("{database}.{name}"), Relation { schema: database.clone(), ..table.clone() });
        }
    }
    Snapshot::Tables(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From `name=number` words.
    fn items<T>(text: &str, item: impl Fn(&str, u64) -> T) -> BTreeMap<String, T> {
        let pairs = text.split(' ').filter_map(|word| word.split_once('='));
        pairs.map(|(name, number)| (name.to_owned(), item(name, number.parse().unwrap()))).collect()
    }

    fn database(text: &str) -> Snapshot {
        let relations = items(text, |name, count| Relation {
            schema: String::new(),
            in_dataset: name == "own",
            definition: String::new(),
            contents: tables::Contents::Rows { count, digest: String::new() },
        });
        Snapshot::Tables(TablesDump { relations })
    }

    fn outcome(origin: &Origin, restored: &[Snapshot]) -> String {
        match origin.pair(restored) {
            Pairing::Paired { compared, left_out } if compared.compare().is_same() => left_out.join(", "),
            Pairing::Paired { .. } => "differs".to_owned(),
            other => format!("{other:?}"),
        }
    }

    fn unnamed(before: Snapshot, after: Snapshot, has_siblings: bool) -> Origin {
        let only = |it| [(String::new(), it)].into();
        Origin {
            before: only(before),
            after: only(after),
            used: vec![String::new()],
            has_siblings,
            may_omit_rows: false,
        }
    }

    #[test]
    fn chosen_tables_are_judged_and_the_rest_is_named() {
        let server = |shop| [("shop".to_owned(), database(shop)), ("postgres".to_owned(), database("own=8"))].into();
        let origin = Origin {
            before: server("own=7 still=5 busy=3 void=0"),
            after: server("own=7 still=5 busy=9 void=0"),
            used: vec!["shop".to_owned()],
            has_siblings: false,
            may_omit_rows: true,
        };
        for (restored, expected) in [
            ("own=7 still=5 busy=4 void=0", ""),
            ("own=7 still=5 busy=0 void=0", "the rows of shop.busy"),
            ("still=5 void=0", "the table shop.busy"),
            ("own=6 still=5 busy=4 void=0", "differs"),
            ("own=7 still=2 busy=4 void=0", "differs"),
            ("own=7 still=0 busy=0 void=0", "differs"),
            ("own=7", "differs"),
            ("busy=0", "differs"),
            ("void=0", "Vacuous"),
            ("own=8", r#"OtherDatabases(["postgres"])"#),
            ("hidden=1", "Unrelated"),
            ("", "Nothing"),
        ] {
            assert_eq!(outcome(&origin, &[database(restored)]), expected, "{restored}");
        }
        let beside_another = Origin { has_siblings: true, ..origin };
        assert_eq!(outcome(&beside_another, &[database("own=0 still=0")]), "Nothing");
        let unasked = Origin { may_omit_rows: false, ..beside_another };
        assert_eq!(outcome(&unasked, &[database("own=7 still=5 busy=0 void=0")]), "differs");
    }

    #[test]
    fn every_shard_is_needed_unless_another_cron_job_may_save_it() {
        let key = |_: &str, shard: u64| keys::Key {
            shard: shard.to_string(),
            kind: String::new(),
            digest: String::new(),
            expires_ms: None,
        };
        let server = |text: &str| Snapshot::Keys(KeysDump { taken_ms: 0, keys: items(text, key) });
        let origin = |has_siblings| unnamed(server("a=1 b=2 evicted=2"), server("a=1 b=2"), has_siblings);
        assert_eq!(outcome(&origin(false), &[server("a=0"), server("b=0")]), "");
        assert_eq!(outcome(&origin(false), &[server("a=0")]), "differs");
        assert_eq!(outcome(&origin(true), &[server("a=0")]), "the shard of 2");
    }

    #[test]
    fn every_stream_of_the_application_is_needed_with_the_messages_that_stayed() {
        let message = streams::Message { subject: String::new(), digest: String::new(), in_dataset: false };
        let stream = |_: &str, first: u64| streams::Stream {
            messages: (first..9).map(|sequence| (sequence, message.clone())).collect(),
            ..streams::Stream::default()
        };
        let server = |text: &str| Snapshot::Streams(StreamsDump { streams: items(text, stream) });
        let origin = unnamed(server("GAUNTLET_KEPT=1 A=1 B=1"), server("GAUNTLET_KEPT=1 A=4 B=1"), false);
        for (restored, expected) in [("A=3 B=1", ""), ("A=5 B=1", "differs"), ("A=1", "differs")] {
            assert_eq!(outcome(&origin, &[server(restored)]), expected, "{restored}");
        }
    }
}
