//! Compares fields of individual objects with the partial objects in the contract.

use super::{Comparison, Context, quantity};
use crate::check::{CheckResult, Subject};
use crate::contract::object::ObjectFields;
use crate::finding::PropertyValue;
use crate::manifests::Manifest;
use crate::names;
use crate::pattern;
use serde_json::Value;

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let results = context.deployment.objects().filter_map(|promised| {
        let name = promised.name.as_ref().map_or(String::new(), |name| format!(" {name}"));
        let subject = Subject::object(format!("{}{name}", promised.kind.value));
        context.result(names::FIELDS, subject, Some(&promised.promise), of_objects(context, promised))
    });
    results.collect()
}

fn of_objects(context: &Context<'_>, promised: &ObjectFields) -> Comparison {
    let is_meant = |manifest: &&Manifest| {
        promised.name.as_deref().is_none_or(|name| manifest.name() == name)
            && promised.namespace.as_ref().is_none_or(|namespace| manifest.namespace() == namespace.value)
    };
    let found: Vec<&Manifest> = context.manifests.of_kind(&promised.kind.value).filter(is_meant).collect();
    if promised.absent {
        let is_it =
            |manifest: &&&Manifest| promised.has.is_null() || matches_expected(&promised.has, &manifest.object, false);
        let there = found.iter().filter(is_it);
        let there: Vec<&str> = there.map(|manifest| manifest.name()).collect();
        let mut comparison = Comparison::default();
        comparison.expect(&promised.kind.value, there.is_empty(), PropertyValue::Empty, there.join(", "));
        return comparison;
    }
    if found.is_empty() {
        return Comparison::missing(&promised.kind.value);
    }
    let mut comparison = Comparison::default();
    for manifest in found {
        let place = if promised.name.is_none() { format!("{}: ", manifest.name()) } else { String::new() };
        let mut fields = Fields { comparison: &mut comparison, place: &place };
        fields.compare("", &promised.has, &manifest.object, false);
        fields.compare("", &promised.exactly, &manifest.object, true);
        if !promised.lacks.is_null() {
            let expected = promised.lacks.to_string();
            let is_there = matches_expected(&promised.lacks, &manifest.object, false);
            comparison.expect(format!("{place}forbidden fields"), !is_there, PropertyValue::Empty, expected);
        }
    }
    comparison
}

struct Fields<'a> {
    comparison: &'a mut Comparison,
    /// A prefix that names the object if several are compared.
    place: &'a str,
}

impl Fields<'_> {
    /// Compares field by field, so that a difference names its field.
    fn compare(&mut self, path: &str, expected: &Value, found: &Value, complete: bool) {
        if let Some(fields) = expected.as_object() {
            for (key, expected) in fields {
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                self.compare(&path, expected, &found[key], complete);
            }
        } else if !expected.is_null() {
            let holds = matches_expected(expected, found, complete);
            let found = PropertyValue::or_absent((!found.is_null()).then(|| format_value(&part(expected, found))));
            self.comparison.expect(format!("{}{path}", self.place), holds, format_value(expected), found);
        }
    }
}

/// Formats a value with spaces, so that reports can truncate it between words.
fn format_value(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string().replace(",\"", ", \"").replace("\":", "\": "),
    }
}

/// Reduces `found` to the fields that `expected` has.
fn part(expected: &Value, found: &Value) -> Value {
    match (expected, found) {
        (Value::Object(fields), Value::Object(_)) => {
            fields.iter().map(|(key, expected)| (key.clone(), part(expected, &found[key]))).collect()
        }
        (Value::Array(expected), Value::Array(found)) if expected.iter().all(Value::is_object) => {
            let first = expected.first().unwrap_or(&Value::Null);
            found.iter().map(|found| part(first, found)).collect()
        }
        _ => found.clone(),
    }
}

/// Whether a value is as expected. With `complete`, lists must have no extra elements.
fn matches_expected(expected: &Value, found: &Value, complete: bool) -> bool {
    match (expected, found) {
        (Value::Object(fields), _) => {
            fields.iter().all(|(key, expected)| matches_expected(expected, &found[key], complete))
        }
        (Value::Array(expected), Value::Array(found)) => {
            let is_there = |expected| found.iter().any(|found| matches_expected(expected, found, complete));
            (!complete || expected.len() == found.len()) && expected.iter().all(is_there)
        }
        (Value::String(wanted), Value::String(text)) if wanted.len() > 1 && wanted.contains('*') => {
            pattern::matches(wanted, text)
        }
        (Value::Array(_), _) | (_, Value::Array(_) | Value::Object(_)) => false,
        (expected, found) => expected == found || quantity::is_same(&format_value(expected), &format_value(found)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn difference_shows_only_the_expected_fields() {
        let found = json!([{"name": "web", "image": "web:2", "ports": []}, {"name": "log"}]);
        let part = part(&json!([{"image": "web:1"}]), &found);
        assert_eq!(format_value(&part), r#"[{"image": "web:2"},{"image": null}]"#);
    }

    #[test]
    fn partial_object_is_matched_structurally() {
        let object = json!({"data": {"LEVEL": "info", "TIMEOUT": "30"}, "verbs": ["get", "list"], "image": "web:v1.2",
            "limits": {"memory": "1Gi"}, "containers": [{"name": "a", "ports": [{"port": 80}]}, {"name": "b"}]});
        for (expected, complete, is_expected) in [
            (json!({"data": {"LEVEL": "info"}}), false, true),
            (json!({"data": {"LEVEL": "debug"}}), false, false),
            (json!({"data": {"OTHER": "info"}}), false, false),
            (json!({"data": {"TIMEOUT": 30}}), false, true),
            (json!({"verbs": ["get"]}), false, true),
            (json!({"verbs": ["get"]}), true, false),
            (json!({"verbs": ["list", "get"]}), true, true),
            (json!({"verbs": ["*"]}), false, false),
            (json!({"image": "web:v*"}), false, true),
            (json!({"image": "*:latest"}), false, false),
            (json!({"limits": {"memory": "1024Mi"}}), false, true),
            (json!({"containers": [{"name": "a", "ports": [{"port": 80}]}]}), false, true),
            (json!({"containers": [{"name": "b", "ports": [{"port": 80}]}]}), false, false),
        ] {
            assert_eq!(matches_expected(&expected, &object, complete), is_expected, "{expected} {complete}");
        }
    }
}
