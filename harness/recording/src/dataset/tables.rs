//! Tables and sequences of a database, with digests of their rows.

use super::{Change, Difference, Property};
use gauntlet_findings::finding::Finding;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The name of the schema that holds the test dataset. The dataset also has one table outside of that schema, with this
/// same name. Only Gauntlet uses the name.
pub const OWN: &str = "gauntlet_kept";

/// The relations of the test dataset by schema-qualified name, as written in SQL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TablesDump {
    pub relations: BTreeMap<String, Relation>,
}

/// A table, a materialized view or a sequence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Relation {
    pub schema: String,
    /// Digest of its owner, columns, constraints and indexes.
    pub definition: String,
    pub contents: Contents,
}

/// What a relation holds: the rows of a table or view, or the position of a sequence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Contents {
    /// The digest covers all rows, in a canonical order.
    Rows { count: u64, digest: String },
    /// The sequence's last value, negated for a descending sequence, and whether that value was handed out.
    Sequence { last: i64, is_used: bool },
}

/// A target for point-in-time recovery.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryMoment {
    /// The time by the server's clock, in the format of `recovery_target_time`.
    pub time: String,
    /// Why the write-ahead log up to that time is not archived; `None` if it is.
    pub unarchived: Option<Finding>,
}

impl TablesDump {
    /// Returns the relations that are missing, changed or new in `now`. A sequence that has advanced does not count as
    /// changed, because sequences skip values after a crash.
    pub fn against(&self, now: &Self) -> Vec<Difference> {
        let mut differences = Vec::new();
        for (name, before) in &self.relations {
            let change = match now.relations.get(name) {
                None => Some(Change::Gone),
                Some(after) => before.changed(after),
            };
            differences.extend(change.map(|change| Difference::for_relation(&before.schema, name, change)));
        }
        let added = now.relations.iter().filter(|(name, _)| !self.relations.contains_key(*name));
        differences.extend(added.map(|(name, relation)| Difference::for_relation(&relation.schema, name, Change::New)));
        differences
    }

    /// The size of the dump, as text.
    pub fn summary(&self) -> String {
        let rows: u64 = self.relations.values().map(Relation::rows).sum();
        format!("{rows} rows in {} tables and sequences", self.relations.len())
    }
}

impl Relation {
    /// The number of rows; zero for a sequence.
    pub fn rows(&self) -> u64 {
        match self.contents {
            Contents::Rows { count, .. } => count,
            Contents::Sequence { .. } => 0,
        }
    }

    fn changed(&self, now: &Self) -> Option<Change> {
        match (&self.contents, &now.contents) {
            (Contents::Rows { count, .. }, Contents::Rows { count: counted, .. }) if count != counted => {
                Some(Change::changed(Property::Rows, count, counted))
            }
            (Contents::Rows { digest, .. }, Contents::Rows { digest: found, .. }) if digest != found => {
                Some(Change::Other { property: Property::Content })
            }
            (Contents::Sequence { last, is_used }, Contents::Sequence { last: at, is_used: used })
                if (at, used) < (last, is_used) =>
            {
                Some(Change::changed(Property::Position, last, at))
            }
            (Contents::Rows { .. }, Contents::Sequence { .. }) | (Contents::Sequence { .. }, Contents::Rows { .. }) => {
                Some(Change::Other { property: Property::Type })
            }
            _ if self.definition != now.definition => Some(Change::Other { property: Property::Definition }),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(count: u64, digest: &str) -> Contents {
        Contents::Rows { count, digest: digest.into() }
    }

    fn at(last: i64, is_used: bool) -> Contents {
        Contents::Sequence { last, is_used }
    }

    fn dump(name: &str, definition: &str, contents: Contents) -> TablesDump {
        let relation = Relation { schema: "s".to_owned(), definition: definition.to_owned(), contents };
        TablesDump { relations: [(name.to_owned(), relation)].into() }
    }

    #[test]
    fn rows_definitions_and_sequences_count_and_a_sequence_may_go_on() {
        for (before, after, expected) in [
            (("d", rows(2, "a")), ("d", rows(2, "a")), None),
            (("d", rows(2, "a")), ("d", rows(1, "b")), Some(Change::changed(Property::Rows, 2, 1))),
            (("d", rows(2, "a")), ("d", rows(2, "b")), Some(Change::Other { property: Property::Content })),
            (("d", rows(2, "a")), ("e", rows(2, "a")), Some(Change::Other { property: Property::Definition })),
            (("d", rows(2, "a")), ("d", at(1, true)), Some(Change::Other { property: Property::Type })),
            (("d", at(7, true)), ("d", at(7, true)), None),
            (("d", at(7, true)), ("d", at(39, true)), None),
            (("d", at(7, true)), ("d", at(1, false)), Some(Change::changed(Property::Position, 7, 1))),
            (("d", at(1, true)), ("d", at(1, false)), Some(Change::changed(Property::Position, 1, 1))),
        ] {
            let dumped = |(definition, contents): &(&str, Contents)| dump("s.t", definition, contents.clone());
            let found = dumped(&before).against(&dumped(&after));
            let found: Vec<Change> = found.into_iter().map(|difference| difference.change).collect();
            assert_eq!(found, expected.into_iter().collect::<Vec<_>>(), "{before:?} {after:?}");
        }
    }

    #[test]
    fn missing_tables_and_new_dataset_tables_are_differences() {
        let before = dump("s.a", "d", rows(1, "a"));
        let now = dump("s.own", "d", rows(1, "a"));
        let expected =
            [Difference::for_relation("s", "s.a", Change::Gone), Difference::for_relation("s", "s.own", Change::New)];
        assert_eq!(before.against(&now), expected);
    }
}
