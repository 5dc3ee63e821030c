//! The dump of a key-value store: each key with its type, a digest of its value, and its expiry time.

use super::{Change, Difference, Property};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The prefix of the test dataset's keys, which only Gauntlet writes.
pub const OWN: &str = "gauntlet-kept:";

/// How far a key's expiry time may move without counting as changed. A key is copied between servers with its remaining
/// TTL, so the time that the copy takes shifts the expiry.
const EXPIRY_MAY_MOVE_MS: u64 = 5_000;

/// The keys of a store at one moment. Times are taken from the server's clock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeysDump {
    /// Milliseconds since 1970 when reading began.
    pub taken_ms: u64,
    pub keys: BTreeMap<String, Key>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Key {
    /// The shard that owned the key's slot.
    pub shard: String,
    pub kind: String,
    /// Digest of the value, in a canonical order for unordered types.
    pub digest: String,
    /// Milliseconds since 1970.
    pub expires_ms: Option<u64>,
}

impl KeysDump {
    /// The keys that begin with `prefix`.
    pub fn within(&self, prefix: &str) -> Self {
        let keys = self.keys.iter().filter(|(key, _)| key.starts_with(prefix));
        Self { taken_ms: self.taken_ms, keys: keys.map(|(key, value)| (key.clone(), value.clone())).collect() }
    }

    /// The size of the dump, as text.
    pub fn summary(&self) -> String {
        let shards: Vec<String> = self
            .kinds_by_shard()
            .iter()
            .map(|(shard, kinds)| format!("{} on {shard}", kinds.values().sum::<usize>()))
            .collect();
        format!("{} keys ({})", self.keys.len(), shards.join(", "))
    }

    /// How many keys of each type every shard holds.
    pub fn kinds_by_shard(&self) -> BTreeMap<&str, BTreeMap<&str, usize>> {
        let mut shards: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
        for key in self.keys.values() {
            *shards.entry(&key.shard).or_default().entry(&key.kind).or_default() += 1;
        }
        shards
    }

    /// Returns the keys that are missing or changed in `now`, and the new keys that have the prefix `own`. A key whose
    /// expiry time has passed is a difference only if it still exists.
    pub fn against(&self, now: &Self, own: &str) -> Vec<Difference> {
        let mut differences = Vec::new();
        for (key, before) in &self.keys {
            let shard = &before.shard;
            match (now.keys.get(key), before.expires_ms) {
                (None, Some(at)) if at <= now.taken_ms + EXPIRY_MAY_MOVE_MS => {}
                (None, _) => differences.push(Difference::for_key(shard, key, Change::Gone)),
                (Some(_), Some(at)) if at + EXPIRY_MAY_MOVE_MS < now.taken_ms => {
                    differences.push(Difference::for_key(shard, key, Change::Outlived));
                }
                (Some(after), _) => {
                    differences.extend(changed(before, after).map(|change| Difference::for_key(shard, key, change)));
                }
            }
        }
        let added = now.keys.iter().filter(|(key, _)| key.starts_with(own) && !self.keys.contains_key(*key));
        differences.extend(added.map(|(key, after)| Difference::for_key(&after.shard, key, Change::New)));
        differences
    }
}

fn changed(before: &Key, after: &Key) -> Option<Change> {
    if before.kind != after.kind {
        return Some(Change::changed(Property::Type, &before.kind, &after.kind));
    }
    if before.digest != after.digest {
        return Some(Change::Other { property: Property::Value });
    }
    match (before.expires_ms, after.expires_ms) {
        (None, None) => None,
        (Some(was), Some(is)) if was.abs_diff(is) <= EXPIRY_MAY_MOVE_MS => None,
        (Some(was), Some(is)) => Some(Change::ExpiryMoved { ms: is.abs_diff(was) }),
        (Some(_), None) => Some(Change::changed(Property::Expiry, "set", "none")),
        (None, Some(_)) => Some(Change::changed(Property::Expiry, "none", "set")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(kind: &str, digest: &str, expires_ms: Option<u64>) -> Key {
        Key { shard: "a:1".into(), kind: kind.into(), digest: digest.into(), expires_ms }
    }

    fn dump(taken_ms: u64, keys: &[(&str, Key)]) -> KeysDump {
        KeysDump { taken_ms, keys: keys.iter().map(|(name, key)| ((*name).to_owned(), key.clone())).collect() }
    }

    #[test]
    fn type_value_and_expiry_all_count() {
        let before = dump(0, &[("k", key("hash", "d", Some(100_000)))]);
        for (after, differs) in [
            (key("hash", "d", Some(100_000)), false),
            (key("hash", "d", Some(103_000)), false),
            (key("hash", "d", Some(110_000)), true),
            (key("hash", "d", None), true),
            (key("hash", "e", Some(100_000)), true),
            (key("set", "d", Some(100_000)), true),
        ] {
            let found = before.against(&dump(1_000, &[("k", after.clone())]), "");
            assert_eq!(!found.is_empty(), differs, "{after:?}: {found:?}");
        }
    }

    #[test]
    fn key_must_be_gone_exactly_when_expired() {
        let before = dump(0, &[("brief", key("string", "d", Some(20_000)))]);
        let gone = |at| !before.against(&dump(at, &[]), "").is_empty();
        assert!(gone(1_000));
        assert!(!gone(30_000));
        let back = |at| !before.against(&dump(at, &[("brief", key("string", "d", Some(20_000)))]), "").is_empty();
        assert!(!back(1_000));
        assert!(back(30_000));
    }

    #[test]
    fn only_new_keys_with_the_dataset_prefix_are_differences() {
        let now = dump(1, &[("own:1", key("string", "d", None)), ("other", key("string", "d", None))]);
        assert_eq!(dump(0, &[]).against(&now, "own:"), [Difference::for_key("a:1", "own:1", Change::New)]);
    }

    #[test]
    fn differences_are_counted_by_shard() {
        let before = dump(0, &[("a", key("string", "d", None)), ("b", key("string", "d", None))]);
        let compared = crate::dataset::Compared::Keys { before, now: dump(1, &[]), own: String::new() }.compare();
        assert_eq!((compared.missing, compared.changed, compared.total), (2, 0, 2));
        assert_eq!(compared.places, [("a:1".to_owned(), 2)].into());
    }
}
