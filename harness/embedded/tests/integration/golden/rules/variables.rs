//! Variables for values that differ from run to run: `{ns}`, `{node1}`, and the values that steps have saved.

use std::collections::BTreeMap;

use regex::{Captures, Regex};
use serde_json::Value;

/// The variables of one replay.
pub struct Variables {
    values: BTreeMap<String, String>,
    namespace: String,
    /// A pattern that matches the name of `{node1}`, if the recording refers to that node.
    node: Option<Regex>,
    name: Regex,
}

impl Variables {
    /// `node` becomes `{node1}`. Without it, node names in responses are matched by a placeholder.
    pub fn new(namespace: &str, node: Option<&str>) -> Result<Self, regex::Error> {
        let mut values = BTreeMap::from([("ns".to_owned(), namespace.to_owned())]);
        let mut pattern = None;
        if let Some(node) = node {
            values.insert("node1".to_owned(), node.to_owned());
            // Do not match the node's name inside a longer name.
            pattern = Some(Regex::new(&format!(r"(^|[^-\w.]){}($|[^-\w])", regex::escape(node)))?);
        }
        Ok(Self { values, namespace: namespace.to_owned(), node: pattern, name: Regex::new(r"\{([a-z]\w*)\}")? })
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

    /// Replaces the namespace's name with `{ns}`, and the node's name with `{node1}`.
    pub fn strip(&self, value: &Value) -> Value {
        map_texts(value, &|text| {
            let mut text = text.replace(&self.namespace, "{ns}");
            if let Some(node) = &self.node {
                // Repeat the replacement: two adjacent names share a delimiter, so one pass may miss the second name.
                while node.is_match(&text) {
                    text = node.replace_all(&text, "${1}{node1}${2}").into_owned();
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
