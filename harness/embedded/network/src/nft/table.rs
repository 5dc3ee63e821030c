//! Tables as data, so that an update loads only the difference and its cost does not grow with the table.
//!
//! Each transaction starts a new generation of the kernel's ruleset. A packet that is still traversing the old
//! generation does not find the objects that the transaction has removed. Rules are therefore never changed in place:
//! chains and interval sets are named after their content, so different content gets a new name. In other sets and in
//! maps, only the elements change.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::{replace_table, set};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    name: &'static str,
    sets: BTreeMap<String, Set>,
    /// Rules by chain.
    chains: BTreeMap<String, Vec<String>>,
    /// The base chains, attached to hooks. They never change.
    hooks: String,
}

/// An nftables set or map. In a set, the values of `elements` are empty.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Set {
    is_map: bool,
    kind: &'static str,
    elements: BTreeMap<String, String>,
}

impl Table {
    pub fn new(name: &'static str, hooks: String) -> Self {
        Self { name, sets: BTreeMap::new(), chains: BTreeMap::new(), hooks }
    }

    /// Adds a set. `kind` is the nftables type of the elements, optionally followed by flags.
    pub fn set(&mut self, name: impl Into<String>, kind: &'static str, elements: impl IntoIterator<Item = String>) {
        let elements = elements.into_iter().map(|element| (element, String::new())).collect();
        self.sets.insert(name.into(), Set { is_map: false, kind, elements });
    }

    /// Like [`Table::set`], but adds a map. If a key occurs several times, its last value is used.
    pub fn map(
        &mut self,
        name: impl Into<String>,
        kind: &'static str,
        elements: impl IntoIterator<Item = (String, String)>,
    ) {
        self.sets.insert(name.into(), Set { is_map: true, kind, elements: elements.into_iter().collect() });
    }

    /// Adds a set of ranges; returns its name.
    pub fn ranges(&mut self, prefix: &str, elements: impl IntoIterator<Item = String>) -> String {
        let elements: Vec<String> = elements.into_iter().collect();
        let name = format!("{prefix}-{}", digest(&elements));
        self.set(name.clone(), "ipv4_addr\n\t\tflags interval", elements);
        name
    }

    /// Adds a chain; returns its name.
    pub fn chain(&mut self, prefix: &str, rules: Vec<String>) -> String {
        let name = format!("{prefix}-{}", digest(&rules));
        self.chains.insert(name.clone(), rules);
        name
    }

    /// Renders the whole table, which replaces an existing one when loaded.
    pub fn render(&self) -> String {
        let mut text = replace_table(self.name);
        self.sets.iter().for_each(|(name, set)| set.declare(&mut text, name));
        self.chains.iter().for_each(|(name, rules)| chain(&mut text, name, rules));
        text.push_str(&self.hooks);
        text.push_str("}\n");
        text
    }

    /// The commands that turn this table into `next`, in one transaction; empty if they are equal.
    pub fn update(&self, next: &Self) -> String {
        let table = self.name;
        let mut added = String::new();
        for (name, set) in next.sets.iter().filter(|(name, _)| !self.sets.contains_key(*name)) {
            set.declare(&mut added, name);
        }
        for (name, rules) in next.chains.iter().filter(|(name, _)| !self.chains.contains_key(*name)) {
            chain(&mut added, name, rules);
        }
        let mut text = String::new();
        if !added.is_empty() {
            let _ = write!(text, "table ip {table} {{\n{added}}}\n");
        }
        for (name, before) in &self.sets {
            let Some(after) = next.sets.get(name) else { continue };
            let mut change = |verb: &str, elements: Vec<String>| {
                if !elements.is_empty() {
                    let _ = writeln!(text, "{verb} element ip {table} {name} {{ {} }}", elements.join(", "));
                }
            };
            change("delete", before.missing_in(after).map(|(key, _)| key.clone()).collect());
            change("add", after.missing_in(before).map(|element| after.element(element)).collect());
        }
        for name in self.chains.keys().filter(|name| !next.chains.contains_key(*name)) {
            let _ = writeln!(text, "delete chain ip {table} {name}");
        }
        for name in self.sets.keys().filter(|name| !next.sets.contains_key(*name)) {
            let _ = writeln!(text, "delete set ip {table} {name}");
        }
        text
    }
}

impl Set {
    fn declare(&self, text: &mut String, name: &str) {
        let word = if self.is_map { "map" } else { "set" };
        set(text, &format!("{word} {name}"), self.kind, self.elements.iter().map(|element| self.element(element)));
    }

    fn element(&self, (key, value): (&String, &String)) -> String {
        if self.is_map { format!("{key} : {value}") } else { key.clone() }
    }

    fn missing_in<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (&'a String, &'a String)> {
        self.elements.iter().filter(|(key, value)| other.elements.get(*key) != Some(value))
    }
}

fn chain(text: &mut String, name: &str, rules: &[String]) {
    let _ = writeln!(text, "\tchain {name} {{");
    for rule in rules {
        let _ = writeln!(text, "\t\t{rule}");
    }
    text.push_str("\t}\n");
}

/// Hashes the lines with FNV-1a, for use in the name of a chain or a set.
fn digest(lines: &[String]) -> String {
    let bytes = lines.iter().flat_map(|line| line.bytes().chain([0]));
    let hash =
        bytes.fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3));
    format!("{hash:016x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A map with these elements, and a chain with this rule.
    fn table(elements: &[(&str, &str)], rule: &str) -> Table {
        let mut table = Table::new("t", String::new());
        table.map("m", "a : b", elements.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())));
        table.chain("c", vec![rule.to_owned()]);
        table
    }

    #[test]
    fn an_update_names_only_what_differs() {
        let before = table(&[("kept", "1"), ("changed", "1"), ("gone", "1")], "accept");
        assert_eq!(before.update(&before), "");
        let after = table(&[("kept", "1"), ("changed", "2"), ("new", "1")], "accept");
        let expected = "delete element ip t m { changed, gone }\nadd element ip t m { changed : 2, new : 1 }\n";
        assert_eq!(before.update(&after), expected);
    }

    #[test]
    fn a_chain_with_other_rules_is_another_chain() {
        let before = table(&[], "accept");
        let after = table(&[], "drop");
        let name = |table: &Table| table.chains.keys().next().cloned().unwrap();
        let expected = format!(
            "table ip t {{\n\tchain {} {{\n\t\tdrop\n\t}}\n}}\ndelete chain ip t {}\n",
            name(&after),
            name(&before)
        );
        assert_eq!(before.update(&after), expected);
    }
}
