//! Label selectors, both as strings in API requests (`app=web`) and as objects in manifests (`matchLabels`).

mod index;
mod label;
mod parser;
mod requirement;

pub use index::{LabelIndex, SelectorIndex};
pub use label::LabelSelector;

use serde::Serialize;
use serde_json::Value;
use std::borrow::Borrow;
use std::collections::BTreeMap;

/// A map from label keys to values.
pub type Labels = BTreeMap<String, String>;

/// Whether the label selector of a manifest matches these labels. A missing selector counts as empty, and matches all
/// labels.
pub fn selects<S: Borrow<str> + Ord>(selector: &Value, labels: &BTreeMap<S, S>) -> bool {
    LabelSelector::from_manifest(selector).is_some_and(|parsed| parsed.matches(labels))
}

/// As [`selects`], for a selector that is a Rust struct instead of JSON.
pub fn matches(selector: &impl Serialize, labels: &Labels) -> bool {
    serde_json::to_value(selector).is_ok_and(|selector| selects(&selector, labels))
}

/// Whether the selector of a Service matches these labels. Unlike an empty label selector, an empty selector of a
/// Service matches nothing.
pub fn service_selects<S: Borrow<str> + Ord>(selector: &Value, labels: &BTreeMap<S, S>) -> bool {
    LabelSelector::from_service(selector).is_some_and(|parsed| parsed.matches(labels))
}

/// Whether `labels` include all of `wanted`.
pub fn carries<S: Ord>(labels: &BTreeMap<S, S>, wanted: &BTreeMap<S, S>) -> bool {
    wanted.iter().all(|(key, value)| labels.get(key) == Some(value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn selectors_of_manifests_match_by_labels_and_expressions() {
        let labels = BTreeMap::from([("app", "web")]);
        let expression =
            |key, operator| json!({"matchExpressions": [{"key": key, "operator": operator, "values": ["web"]}]});
        for (selector, expected) in [
            (json!(null), true),
            (json!({"matchLabels": {"app": "web"}}), true),
            (json!({"matchLabels": {"app": "web", "tier": "front"}}), false),
            (json!({"matchLabels": {"app": 1}}), false),
            (expression("app", "In"), true),
            (expression("app", "NotIn"), false),
            (expression("tier", "NotIn"), true),
            (expression("tier", "Exists"), false),
            (expression("tier", "DoesNotExist"), true),
            (expression("app", "Like"), false),
        ] {
            assert_eq!(selects(&selector, &labels), expected, "{selector}");
        }
        assert!(service_selects(&json!({"app": "web"}), &labels));
        assert!(!service_selects(&json!({}), &labels));
    }
}
