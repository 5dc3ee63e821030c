//! Dumps of a store's contents, which hold digests instead of values. A backup test writes a *test dataset* to the
//! store, and compares a dump from before the data is lost with a dump from after the restore.
//!
//! - [`keys`]: keys with type, value and expiry
//! - [`streams`]: messages and consumers of streams
//! - [`tables`]: tables and sequences of a database
//! - [`revisions`]: keys with their revisions
//! - [`damage`]: damage to files

pub mod comparison;
pub mod damage;
pub mod keys;
pub mod revisions;
pub mod streams;
pub mod tables;

use comparison::{DatasetComparison, DatasetItems};
use gauntlet_histories::item::Item;
use keys::KeysDump;
use revisions::RevisionsDump;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use streams::StreamsDump;
use tables::TablesDump;

/// A store's contents, as the agent prints them. Each kind of store uses the data model that fits it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Snapshot {
    Keys(KeysDump),
    Streams(StreamsDump),
    Tables(TablesDump),
    Revisions(RevisionsDump),
}

impl Snapshot {
    /// The size of the snapshot, as text.
    pub fn summary(&self) -> String {
        match self {
            Self::Keys(dump) => dump.summary(),
            Self::Streams(dump) => dump.summary(),
            Self::Tables(dump) => dump.summary(),
            Self::Revisions(dump) => dump.summary(),
        }
    }

    /// Whether the snapshot has none of the test dataset. The system may have written data of its own.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Keys(dump) => dump.keys.is_empty(),
            Self::Streams(dump) => dump.dataset_len() == 0 && dump.consumers() == 0,
            Self::Tables(dump) => dump.relations.is_empty(),
            Self::Revisions(dump) => dump.keys.is_empty(),
        }
    }

    /// Pairs this snapshot with the later snapshot `now`. Returns `None` if the two have different data models.
    pub fn pair_with(&self, now: Self) -> Option<Compared> {
        Some(match (self.clone(), now) {
            (Self::Keys(before), Self::Keys(now)) => Compared::Keys { before, now, own: keys::OWN.to_owned() },
            (Self::Streams(before), Self::Streams(now)) => Compared::Streams { before, now },
            (Self::Tables(before), Self::Tables(now)) => Compared::Tables { before, now },
            (Self::Revisions(before), Self::Revisions(now)) => Compared::Revisions { before, now },
            _ => return None,
        })
    }
}

/// A store's earlier and current contents. The enum is externally tagged, because serde cannot read numeric map keys
/// inside an internally tagged enum.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Compared {
    Keys {
        before: KeysDump,
        now: KeysDump,
        /// The prefix of keys that only Gauntlet writes.
        own: String,
    },
    Streams {
        before: StreamsDump,
        now: StreamsDump,
    },
    Tables {
        before: TablesDump,
        now: TablesDump,
    },
    Revisions {
        before: RevisionsDump,
        now: RevisionsDump,
    },
}

impl Compared {
    pub fn compare(&self) -> DatasetComparison {
        const EXAMPLES: usize = 3;
        let (items, total, differences) = match self {
            Self::Keys { before, now, own } => (DatasetItems::Keys, before.keys.len(), before.against(now, own)),
            Self::Streams { before, now } => {
                let total = before.streams.len() + before.messages() + before.consumers();
                (DatasetItems::MessagesAndConsumers, total, before.against(now))
            }
            Self::Revisions { before, now } => (DatasetItems::Keys, before.keys.len(), before.against(now)),
            Self::Tables { before, now } => {
                (DatasetItems::TablesAndSequences, before.relations.len(), before.against(now))
            }
        };
        let mut missing = 0;
        let mut changed = 0;
        let mut added = 0;
        let mut counted = BTreeSet::new();
        let mut places = BTreeMap::new();
        for difference in &differences {
            // Count a stream once, even if several of its properties differ.
            if !counted.insert((&difference.place, &difference.what)) {
                continue;
            }
            *places.entry(difference.place.clone()).or_default() += 1;
            match difference.change {
                Change::Gone => missing += 1,
                Change::New => added += 1,
                _ => changed += 1,
            }
        }
        let examples = differences.into_iter().take(EXAMPLES).collect();
        DatasetComparison { items, total, missing, changed, added, places, examples }
    }
}

/// One item that differs between two dumps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// A key, a relation, a stream, a message or a consumer.
    pub what: Item,
    /// Where the item was before: a shard, a stream or a schema.
    pub place: String,
    pub change: Change,
}

impl Difference {
    fn new(place: &str, what: Item, change: Change) -> Self {
        Self { what, place: place.to_owned(), change }
    }

    fn for_key(place: &str, key: &str, change: Change) -> Self {
        Self::new(place, Item::Key { key: key.to_owned() }, change)
    }

    fn for_relation(place: &str, name: &str, change: Change) -> Self {
        Self::new(place, Item::Relation { name: name.to_owned() }, change)
    }
}

/// How an item differs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Change {
    Gone,
    /// The item exists now, but did not before.
    New,
    /// The item still exists although its TTL has expired.
    Outlived,
    /// A property has changed from `before` to `now`.
    Changed {
        property: Property,
        before: String,
        now: String,
    },
    /// A property has changed, but its values are not shown, for example because only their digests are known.
    Other {
        property: Property,
    },
    /// The item's expiry time moved by this many milliseconds.
    ExpiryMoved {
        ms: u64,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum Property {
    Type,
    Value,
    Expiry,
    #[strum(to_string = "number of replicas")]
    Replicas,
    #[strum(to_string = "list of subjects")]
    Subjects,
    Subject,
    #[strum(to_string = "header or payload")]
    Payload,
    Configuration,
    #[strum(to_string = "number of acknowledged messages")]
    Acknowledged,
    #[strum(to_string = "number of delivered messages")]
    Delivered,
    #[strum(to_string = "number of pending acknowledgements")]
    PendingAcks,
    Definition,
    #[strum(to_string = "number of rows")]
    Rows,
    Content,
    #[strum(to_string = "last value")]
    Position,
    Revision,
}

impl Change {
    fn changed(property: Property, before: impl ToString, now: impl ToString) -> Self {
        Self::Changed { property, before: before.to_string(), now: now.to_string() }
    }
}

#[cfg(test)]
mod tests {
    use super::keys::Key;
    use super::revisions::RevisedKey;
    use super::streams::{Message, Stream};
    use super::tables::{Contents, Relation};
    use super::*;

    /// Each name with the digest of its value.
    type Items = &'static [(&'static str, &'static str)];

    fn map<T>(items: Items, item: impl Fn(String) -> T) -> BTreeMap<String, T> {
        items.iter().map(|(name, digest)| ((*name).to_owned(), item((*digest).to_owned()))).collect()
    }

    /// Builds the same comparison for three data models: revisions, keys and tables. All three count differences in the
    /// same way.
    fn compared(before: Items, now: Items) -> [Compared; 3] {
        let etcd = |items| RevisionsDump {
            keys: map(items, |digest| RevisedKey { digest, created: 1, modified: 1, version: 1 }),
        };
        let redis = |items| {
            let key = |digest| Key { shard: "a".into(), kind: "string".into(), digest, expires_ms: None };
            KeysDump { taken_ms: 0, keys: map(items, key) }
        };
        let postgres = |items| {
            let relation = |digest| Relation {
                schema: "s".into(),
                definition: "d".into(),
                contents: Contents::Rows { count: 1, digest },
            };
            TablesDump { relations: map(items, relation) }
        };
        [
            Compared::Revisions { before: etcd(before), now: etcd(now) },
            Compared::Keys { before: redis(before), now: redis(now), own: String::new() },
            Compared::Tables { before: postgres(before), now: postgres(now) },
        ]
    }

    #[test]
    fn total_includes_missing_and_changed_but_not_new_items() {
        let before: Items = &[("cycle-2/a", "1"), ("cycle-2/b", "1"), ("often", "2")];
        for (now, expected) in [
            (before, (0, 0, 0)),
            (&[], (3, 0, 0)),
            // The restored backup is from the previous backup cycle.
            (&[("cycle-1/a", "1"), ("cycle-1/b", "1"), ("often", "1")], (2, 1, 2)),
            (&[("cycle-2/a", "1"), ("cycle-2/b", "1"), ("often", "2"), ("other", "1")], (0, 0, 1)),
        ] {
            for compared in compared(before, now) {
                let found = compared.compare();
                assert_eq!((found.missing, found.changed, found.added), expected, "{compared:?}");
                assert_eq!((found.total, found.is_same()), (3, expected == (0, 0, 0)), "{compared:?}");
            }
        }
    }

    #[test]
    fn lost_stream_includes_its_messages_and_changed_stream_counts_once() {
        let message = || Message { subject: "s.a".into(), digest: "d".into(), in_dataset: true };
        let stream = Stream {
            replicas: 3,
            subjects: vec!["s.>".into()],
            messages: [(1, message()), (2, message())].into(),
            consumers: BTreeMap::new(),
        };
        let other = Stream { replicas: 1, subjects: vec![], ..stream.clone() };
        let dump = |stream: &Stream| StreamsDump { streams: [("S".to_owned(), stream.clone())].into() };
        for (now, expected) in [(StreamsDump::default(), (3, 0)), (dump(&other), (0, 1)), (dump(&stream), (0, 0))] {
            let found = Compared::Streams { before: dump(&stream), now }.compare();
            assert_eq!((found.missing, found.changed, found.total), (expected.0, expected.1, 3));
        }
    }
}
