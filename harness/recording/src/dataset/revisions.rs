//! The dump of a store with revisions, such as etcd: each key with a digest of its value and with its revisions.

use super::{Change, Difference, Property};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The key prefix of the test dataset. Only Gauntlet writes these keys.
pub const OWN: &str = "gauntlet-kept/";

/// The test dataset's keys, by name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevisionsDump {
    pub keys: BTreeMap<String, RevisedKey>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevisedKey {
    /// Digest of the value.
    pub digest: String,
    /// The revision at which the key was created.
    pub created: u64,
    /// The revision at which the key was last modified.
    pub modified: u64,
    /// The number of writes since the key was created.
    pub version: u64,
}

impl RevisionsDump {
    /// Returns the keys that are missing, changed or new in `now`. A different revision counts as a change, because
    /// clients resume their watches from revisions, so a backup must preserve them.
    pub fn against(&self, now: &Self) -> Vec<Difference> {
        let mut differences = Vec::new();
        for (name, before) in &self.keys {
            let change = match now.keys.get(name) {
                None => Some(Change::Gone),
                Some(after) => before.changed(after),
            };
            differences.extend(change.map(|change| Difference::for_key(OWN, name, change)));
        }
        let new = now.keys.keys().filter(|name| !self.keys.contains_key(*name));
        differences.extend(new.map(|name| Difference::for_key(OWN, name, Change::New)));
        differences
    }

    /// The size of the dump, as text.
    pub fn summary(&self) -> String {
        let revision = self.keys.values().map(|key| key.modified).max().unwrap_or_default();
        format!("{} keys, the last of revision {revision}", self.keys.len())
    }
}

impl RevisedKey {
    fn changed(&self, now: &Self) -> Option<Change> {
        if self.digest != now.digest {
            return Some(Change::Other { property: Property::Value });
        }
        let revisions = [(self.modified, now.modified), (self.created, now.created)];
        let moved = revisions.into_iter().find(|(before, now)| before != now);
        let moved = moved.map(|(before, now)| Change::changed(Property::Revision, before, now));
        moved.or_else(|| (self.version != now.version).then_some(Change::Other { property: Property::Revision }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_values_revisions_and_new_keys_are_differences() {
        let key = |digest: &str, created, modified, version| {
            let key = RevisedKey { digest: digest.into(), created, modified, version };
            RevisionsDump { keys: [("a".to_owned(), key)].into() }
        };
        let before = key("d", 2, 5, 3);
        let revision = |before: u64, now: u64| Change::changed(Property::Revision, before, now);
        for (now, expected) in [
            (key("d", 2, 5, 3), None),
            (key("e", 2, 5, 3), Some(Change::Other { property: Property::Value })),
            (key("d", 2, 9, 3), Some(revision(5, 9))),
            (key("d", 4, 5, 3), Some(revision(2, 4))),
            (key("d", 2, 5, 1), Some(Change::Other { property: Property::Revision })),
            (RevisionsDump::default(), Some(Change::Gone)),
        ] {
            let found: Vec<Change> = before.against(&now).into_iter().map(|difference| difference.change).collect();
            assert_eq!(found, expected.into_iter().collect::<Vec<_>>(), "{now:?}");
        }
        assert_eq!(RevisionsDump::default().against(&before), [Difference::for_key(OWN, "a", Change::New)]);
    }
}
