//! Label selectors, and the labels that they match.

use super::list;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// An equality-based label selector: a pod must have all the labels.
pub type Labels = BTreeMap<String, String>;

/// Whether a label selector matches these labels.
pub fn selects(selector: &Value, labels: &BTreeMap<&str, &str>) -> bool {
    has_all(&selector["matchLabels"], labels)
        && list(selector, "matchExpressions").all(|expression| holds(expression, labels))
}

/// As [`selects`], for the `LabelSelector` and the labels of typed objects.
pub fn matches(selector: &impl Serialize, labels: &Labels) -> bool {
    let labels = labels.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
    serde_json::to_value(selector).is_ok_and(|selector| selects(&selector, &labels))
}

/// Whether the selector of a Service matches these labels. An empty one matches none, unlike a label selector.
pub fn service_selects(selector: &Value, labels: &BTreeMap<&str, &str>) -> bool {
    selector.as_object().is_some_and(|wanted| !wanted.is_empty()) && has_all(selector, labels)
}

/// Whether `labels` include all of `wanted`.
pub fn carries(labels: &Labels, wanted: &Labels) -> bool {
    wanted.iter().all(|(key, value)| labels.get(key) == Some(value))
}

fn has_all(wanted: &Value, labels: &BTreeMap<&str, &str>) -> bool {
    wanted.as_object().into_iter().flatten().all(|(key, value)| labels.get(key.as_str()).copied() == value.as_str())
}

/// Whether labels satisfy one selector expression.
fn holds(expression: &Value, labels: &BTreeMap<&str, &str>) -> bool {
    let value = expression["key"].as_str().and_then(|key| labels.get(key));
    let among = || list(expression, "values").any(|wanted| wanted.as_str() == value.copied());
    match expression["operator"].as_str() {
        Some("In") => value.is_some() && among(),
        Some("NotIn") => value.is_none() || !among(),
        Some("Exists") => value.is_some(),
        Some("DoesNotExist") => value.is_none(),
        _ => false,
    }
}
