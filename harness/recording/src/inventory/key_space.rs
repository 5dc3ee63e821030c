//! Groups the keys of Redis and etcd into *key spaces* by their first word: for example, `cart:17` and `cart:18` belong
//! to `cart:*`. The rest of a key never reaches a report, since it may be a session id or a user's name.

use super::{Inventory, Item, Kind, Retention};
use std::collections::BTreeMap;

/// The key space of all keys that do not begin with a word.
pub const OTHER_KEYS: &str = "(other keys)";

/// With more key spaces than this, the first words are probably data rather than names, so all key spaces are merged
/// into one.
const MAX_KEY_SPACES: usize = 200;

/// The prefix that names the key space of a key, with its separator: `cart:` for `cart:17`. A key that is a single
/// word is its own prefix. `None` if the key does not begin with a word.
pub fn prefix(key: &str) -> Option<&str> {
    let rest = key.trim_start_matches(['/', '{']);
    let word = &rest[..rest.find(|letter: char| !letter.is_ascii_alphabetic()).unwrap_or(rest.len())];
    let end = key.len() - rest.len() + word.len();
    let may_be_id = word.bytes().all(|letter| letter.is_ascii_hexdigit());
    let prefix = match key.as_bytes().get(end) {
        Some(b':' | b'/' | b'}') => &key[..=end],
        Some(b'-' | b'_' | b'.' | b'|') if !may_be_id => &key[..=end],
        None if !may_be_id => key,
        _ => return None,
    };
    (1..=24).contains(&word.len()).then_some(prefix)
}

/// Whether Gauntlet's clients or its test dataset have written the key.
pub fn is_of_gauntlet(key: &str) -> bool {
    key.contains("gauntlet")
}

/// The key spaces of one database, while its keys are being counted.
#[derive(Debug, Default)]
pub struct KeySpaces {
    /// The key spaces by prefix. Keys without a prefix are under the empty string.
    spaces: BTreeMap<String, BTreeMap<Kind, Item>>,
    is_merged: bool,
}

impl KeySpaces {
    /// The item that this key belongs to. The caller increases the item's size.
    pub fn item(&mut self, key: &str, kind: Kind) -> &mut Item {
        if self.spaces.len() > MAX_KEY_SPACES {
            self.merge();
        }
        let prefix = prefix(key).filter(|_| !self.is_merged).unwrap_or_default();
        let retention = if kind == Kind::ExpiringKeys { Retention::Cache } else { Retention::Permanent };
        let kinds = self.spaces.entry(prefix.to_owned()).or_default();
        kinds.entry(kind).or_insert_with(|| Item { kind, retention, ..Item::default() })
    }

    fn merge(&mut self) {
        self.is_merged = true;
        for item in std::mem::take(&mut self.spaces).into_values().flat_map(BTreeMap::into_values) {
            let all = self.item("", item.kind);
            all.size += item.size;
            all.is_estimate |= item.is_estimate;
            all.retention = all.retention.max(item.retention);
        }
    }

    /// Adds the key spaces to an inventory, as items of this database.
    pub fn add_to(self, inventory: &mut Inventory, database: &str) {
        for (prefix, kinds) in self.spaces {
            let name = match prefix.chars().last() {
                None => OTHER_KEYS.to_owned(),
                Some(last) if last.is_ascii_alphabetic() => prefix,
                Some(_) => format!("{prefix}*"),
            };
            let named = |item: Item| Item { parent: database.to_owned(), name: name.clone(), ..item };
            inventory.items.extend(kinds.into_values().map(named));
        }
        if self.is_merged {
            inventory.unlisted.insert(database.to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leading_word_names_a_key_space() {
        for (key, expected) in [
            ("cart:17:items", Some("cart:")),
            ("feed:1", Some("feed:")),
            ("/registry/pods/web", Some("/registry/")),
            ("{user}:7", Some("{user}")),
            ("order-17", Some("order-")),
            ("jobs", Some("jobs")),
            ("alice@example.com:cart", None),
            ("abcdefab-1234-5678", None),
            ("x9Tq2:session", None),
            ("größe:1", None),
            ("", None),
        ] {
            assert_eq!(prefix(key), expected, "{key}");
        }
    }

    #[test]
    fn too_many_key_spaces_are_counted_as_one() {
        let mut spaces = KeySpaces::default();
        for first in 'g'..='z' {
            for second in 'g'..='z' {
                spaces.item(&format!("{first}{second}:1"), Kind::Keys).size += 1;
            }
        }
        let mut inventory = Inventory::default();
        spaces.add_to(&mut inventory, "db0");
        assert_eq!(inventory.items, [Item::new(Kind::Keys, "db0", OTHER_KEYS, 400)]);
        assert!(!inventory.covers(&Item::new(Kind::Keys, "db0", "gg:*", 1)));
    }
}
