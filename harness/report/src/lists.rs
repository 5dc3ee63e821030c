//! Removes repetitions from lists and groups their items, in the order of first appearance.

pub fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    grouped(items.map(|item| (item, ()))).into_iter().map(|(item, _)| item).collect()
}

/// Each distinct key with its values.
pub fn grouped<K: PartialEq, V>(entries: impl Iterator<Item = (K, V)>) -> Vec<(K, Vec<V>)> {
    let mut groups: Vec<(K, Vec<V>)> = Vec::new();
    for (key, value) in entries {
        match groups.iter_mut().find(|(known, _)| *known == key) {
            Some((_, values)) => values.push(value),
            None => groups.push((key, vec![value])),
        }
    }
    groups
}
