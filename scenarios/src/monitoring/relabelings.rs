//! The `relabelings` and `metricRelabelings` of monitors, as rules for Prometheus. Pure.

use gauntlet_core::manifests::list;
use serde_json::Value;
use std::collections::BTreeSet;

/// Prefixes of the labels of service discovery that `discovery` does not model.
const NOT_MODELLED: [&str; 3] =
    ["__meta_kubernetes_node_", "__meta_kubernetes_namespace_", "__meta_kubernetes_endpointslice_"];

/// Labels that the operator sets for every monitor.
const STANDARD: [&str; 6] = ["job", "namespace", "service", "pod", "container", "endpoint"];

/// The rules of one endpoint of a monitor.
#[derive(Debug, Default)]
pub struct Rules {
    /// Prometheus's `relabel_configs`.
    pub of_targets: Vec<Value>,
    /// Prometheus's `metric_relabel_configs`.
    pub of_samples: Vec<Value>,
    pub left_out: Vec<LeftOut>,
}

/// A rule that is not applied, since it reads a label whose value is unknown.
#[derive(Debug)]
pub struct LeftOut {
    pub label: String,
    /// Whether it may drop a target or change its URL.
    pub changes_scrape: bool,
}

/// Converts the rules of an endpoint. Leaves out those that read a label that is not modelled, and those that read what
/// such a rule writes.
pub fn rules(endpoint: &Value) -> Rules {
    let mut rules = Rules::default();
    let (mut written, mut is_mapped) = (BTreeSet::<&str>::new(), false);
    for rule in list(endpoint, "relabelings") {
        let is_unknown = |label: &&str| {
            // A `labelmap` that was left out may have written any other label.
            let may_be_mapped = is_mapped && !label.starts_with("__") && !STANDARD.contains(label);
            may_be_mapped || written.contains(*label) || NOT_MODELLED.iter().any(|prefix| label.contains(prefix))
        };
        let Some(label) = inputs(rule).into_iter().find(is_unknown) else {
            rules.of_targets.push(relabel_config(rule));
            continue;
        };
        rules.left_out.push(LeftOut { label: label.to_owned(), changes_scrape: changes_scrape(rule) });
        written.extend(output(rule));
        is_mapped |= action(rule) == "labelmap";
    }
    for rule in list(endpoint, "metricRelabelings") {
        let Some(label) = inputs(rule).into_iter().find(|label| written.contains(*label)) else {
            rules.of_samples.push(relabel_config(rule));
            continue;
        };
        rules.left_out.push(LeftOut { label: label.to_owned(), changes_scrape: false });
        written.extend(output(rule));
    }
    rules
}

/// The rules of a monitor that are not applied.
pub fn left_out(monitor: &Value) -> Vec<LeftOut> {
    endpoints(monitor).flat_map(|endpoint| rules(endpoint).left_out).collect()
}

fn endpoints(monitor: &Value) -> impl Iterator<Item = &Value> {
    list(&monitor["spec"], "endpoints").chain(list(&monitor["spec"], "podMetricsEndpoints"))
}

fn text<'a>(rule: &'a Value, field: &str) -> Option<&'a str> {
    rule[field].as_str().filter(|text| !text.is_empty())
}

fn action(rule: &Value) -> String {
    text(rule, "action").unwrap_or("replace").to_lowercase()
}

/// The labels that a rule reads; for `labelmap`, the pattern of their names.
fn inputs(rule: &Value) -> Vec<&str> {
    let other = match action(rule).as_str() {
        "labelmap" => text(rule, "regex"),
        "keepequal" | "dropequal" => text(rule, "targetLabel"),
        _ => None,
    };
    list(rule, "sourceLabels").filter_map(Value::as_str).chain(other).collect()
}

/// The label that a rule writes.
fn output(rule: &Value) -> Option<&str> {
    text(rule, "targetLabel").filter(|_| !is_filter(rule))
}

fn is_filter(rule: &Value) -> bool {
    matches!(action(rule).as_str(), "keep" | "drop" | "keepequal" | "dropequal")
}

fn changes_scrape(rule: &Value) -> bool {
    let is_of_url = |label: &str| {
        matches!(label, "__address__" | "__scheme__" | "__metrics_path__") || label.starts_with("__param_")
    };
    is_filter(rule) || output(rule).is_some_and(is_of_url)
}

/// Converts the operator's `RelabelConfig` to Prometheus's field names.
fn relabel_config(rule: &Value) -> Value {
    let field = |(name, value): (&String, &Value)| match name.as_str() {
        "sourceLabels" => ("source_labels".to_owned(), value.clone()),
        "targetLabel" => ("target_label".to_owned(), value.clone()),
        _ => (name.clone(), value.clone()),
    };
    rule.as_object().into_iter().flatten().map(field).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn rules_that_depend_on_labels_that_are_not_modelled_are_left_out() {
        let keep = |label: &str| json!({"sourceLabels": [label], "action": "Keep", "regex": "a"});
        let copy = |to: &str| json!({"sourceLabels": ["__meta_kubernetes_node_name"], "targetLabel": to});
        let map = json!({"action": "labelmap", "regex": "__meta_kubernetes_node_label_(.+)"});
        // For each rule that is left out, whether it changes the scrape.
        for (relabelings, applied, expected) in [
            (json!([keep("__meta_kubernetes_namespace"), keep("__meta_kubernetes_pod_node_name")]), 2, vec![]),
            (json!([keep("__meta_kubernetes_namespace_label_team"), keep("container")]), 1, vec![true]),
            (json!([keep("__meta_kubernetes_endpointslice_port_name")]), 0, vec![true]),
            (json!([copy("__address__")]), 0, vec![true]),
            (json!([keep("node"), copy("node"), keep("node")]), 1, vec![false, true]),
            (json!([map, keep("zone"), keep("container")]), 1, vec![false, true]),
        ] {
            let found = rules(&json!({"relabelings": relabelings}));
            let left_out: Vec<bool> = found.left_out.iter().map(|rule| rule.changes_scrape).collect();
            assert_eq!((found.of_targets.len(), left_out), (applied, expected), "{relabelings}");
        }
        let found = rules(&json!({"relabelings": [copy("node")], "metricRelabelings": [keep("node"), keep("le")]}));
        assert_eq!((found.of_samples.len(), found.left_out.len()), (1, 2));
    }
}
