//! Variables for values that differ from run to run: `{ns}`, `{node1}`, and the values that steps have saved.

use std::collections::BTreeMap;

use regex::{Captures, Regex};
use serde_json::Value;

/// The variables of one replay.
pub struct Variables {
    values: BTreeMap<String, String>,
    namespace: String,
    /// For each node, a pattern that matches its name, and its variable. Empty unless the recording refers to specific
    /// nodes.
    nodes: Vec<(Regex, String)>,
    name: Regex,
}

impl Variables {
    /// `nodes` become `{node1}`, `{node2}` and so on. Set `pin_nodes` if the recording's requests refer to specific
    /// nodes. Otherwise, node names in responses are matched by a placeholder.
    pub fn new(namespace: &str, nodes: &[String], pin_nodes: bool) -> Result<Self, regex::Error> {
        let mut values = BTreeMap::from([("ns".to_owned(), namespace.to_owned())]);
        let mut pinned = Vec::new();
        for (node, number) in nodes.iter().zip(1..) {
            values.insert(format!("node{number}"), node.clone());
            if pin_nodes {
                // Do not match a node's name inside a longer name.
                let pattern = format!(r"(^|[^-\w.]){}($|[^-\w])", regex::escape(node));
                pinned.push((Regex::new(&pattern)?, format!("{{node{number}}}")));
            }
        }
        Ok(Self { values, namespace: namespace.to_owned(), nodes: pinned, name: Regex::new(r"\{([a-z]\w*)\}")? })
    }

    pub fn save(&mut self, name: &str, value: String) {
        self.values.insert(name.to_owned(), value);
    }

    /// Replaces each `{name}` in the text with the variable's value. Unknown names are left unchanged.
    pub fn fill(&self, text: &str) -> String {
        let value = |found: &Captures<'_>| self.values.get(&found[1]).cloned().unwrap_or_else(|| found[0].to_owned());
        self.name.replace_all(text, value).into_owned()
    }

    pub fn fill_value(&self, value: &Value) -> Value {
        map_texts(value, &|text| self.fill(text))
    }

    /// Replaces the namespace's name with `{ns}`. If the recording refers to specific nodes, also replaces their names
    /// with `{node1}`, `{node2}` and so on.
    pub fn strip(&self, value: &Value) -> Value {
        map_texts(value, &|text| {
            let mut text = text.replace(&self.namespace, "{ns}");
            for (node, variable) in &self.nodes {
                // Repeat the replacement: two adjacent names share a delimiter, so one pass may miss the second name.
                while node.is_match(&text) {
                    text = node.replace_all(&text, format!("${{1}}{variable}${{2}}").as_str()).into_owned();
                }
            }
            text
        })
    }
}

/// Applies `change` to every string in a value, including the keys.
fn map_texts(value: &Value, change: &dyn Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => change(text).into(),
        Value::Array(items) => items.iter().map(|item| map_texts(item, change)).collect(),
        Value::Object(map) => map.iter().map(|(key, item)| (change(key), map_texts(item, change))).collect(),
        other => other.clone(),
    }
}
