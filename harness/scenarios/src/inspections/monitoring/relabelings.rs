//! Converts the `relabelings` and `metricRelabelings` of ServiceMonitors and PodMonitors into rules for Prometheus, and
//! finds invalid rules that the Prometheus Operator would reject. Pure.

use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::list;
use regex::{Captures, Regex};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::LazyLock;

findings! {
    MonitorRejected { endpoint: usize, field: String, rule: usize, cause: InvalidRelabeling } = "monitor-rejected"
        => format!("the Prometheus Operator rejects the monitor: endpoint {endpoint}, {field}[{rule}]: {cause}");
}

/// Labels that the operator sets for every monitor.
const STANDARD: [&str; 6] = ["job", "namespace", "service", "pod", "container", "endpoint"];

/// The parts of a pattern that Go and the `regex` crate may read differently: quoted text, escapes,
/// character classes and opening braces.
static DIALECT: LazyLock<Regex> = LazyLock::new(|| {
    let parts = [
        r"\\Q.*?(?:\\E|$)",
        r"\\[pPx]\{[^}]*\}",
        r"\\.",
        r"\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]",
        // A count with a leading zero is literal text.
        r"\{(?:(?:0|[1-9]\d*)(?:,(?:0|[1-9]\d*)?)?\})?",
    ];
    Regex::new(&parts.join("|")).expect("a valid pattern")
});

/// A label name in which `$1`, `$name` or `${name}` may refer to groups of the rule's regex.
static TEMPLATE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(?:[A-Za-z_]|\$[[:word:]]+|\$\{[[:word:]]+\})(?:\$?[[:word:]]|\$\{[[:word:]]+\})*$")
        .expect("a valid pattern")
});

/// Matches a repetition operator, such as `*` or `{2,5}`. The group `nested` captures a second operator that follows
/// directly, as in `a*+`. A single `?` after an operator is not nested: it makes the operator lazy.
static REPETITION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:[*+?]|\{(?<min>\d+)(?:,(?<max>\d+)?)?\})\??(?<nested>[*+?{])?").expect("a valid pattern")
});

/// The largest count of a repetition in Go.
const MAX_REPEAT: u32 = 1000;

/// The rules of one endpoint of a monitor.
#[derive(Debug, Default)]
pub struct Rules {
    /// Prometheus's `relabel_configs`.
    pub target_rules: Vec<Value>,
    /// Prometheus's `metric_relabel_configs`.
    pub sample_rules: Vec<Value>,
    pub left_out: Vec<LeftOut>,
}

/// A rule that is not applied, since it reads a label whose value is unknown.
#[derive(Debug)]
pub struct LeftOut {
    pub label: String,
    pub changes: Changes,
}

/// What a rule may change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changes {
    /// Which targets are scraped.
    Targets,
    /// The URL of a target.
    Url,
    /// Which samples are kept.
    Samples,
    /// This label.
    Label(String),
    /// Labels whose names depend on the unknown label.
    UnknownLabels,
}

/// Prefixes of the labels that a real Prometheus may give this monitor's targets, but that the `discovery` module does
/// not produce. Any other label that `discovery` does not produce is empty in a real Prometheus too.
fn not_modelled(monitor: &Value) -> Vec<&'static str> {
    let attached = &monitor["spec"]["attachMetadata"];
    let families = [
        ("__meta_kubernetes_node_", attached["node"] == true),
        ("__meta_kubernetes_namespace_", attached["namespace"] == true),
        ("__meta_kubernetes_endpointslice_", monitor["kind"] == "ServiceMonitor"),
    ];
    families.into_iter().filter_map(|(prefix, may_be_set)| may_be_set.then_some(prefix)).collect()
}

/// Converts the relabeling rules of an endpoint. A rule is left out if it reads a label that `discovery` does not
/// produce, or a label that an earlier left-out rule would have written.
pub fn rules(monitor: &Value, endpoint: &Value) -> Rules {
    let mut rules = Rules::default();
    let not_modelled = not_modelled(monitor);
    let mut written = BTreeSet::<&str>::new();
    let mut is_mapped = false;
    // A `labelmap` rule that was left out may have written any label except the internal and the standard labels.
    let may_be_mapped = |label: &str| !label.starts_with("__") && !STANDARD.contains(&label);
    for rule in list(endpoint, "relabelings") {
        let is_unknown = |label: &&str| {
            let is_written = written.contains(*label) || (is_mapped && may_be_mapped(label));
            is_written || not_modelled.iter().any(|prefix| label.contains(prefix))
        };
        let Some(label) = inputs(rule).into_iter().find(is_unknown) else {
            rules.target_rules.push(relabel_config(rule));
            continue;
        };
        rules.left_out.push(LeftOut { label: label.to_owned(), changes: changes(rule) });
        written.extend(output(rule));
        is_mapped |= action(rule) == "labelmap";
    }
    for rule in list(endpoint, "metricRelabelings") {
        let is_unknown = |label: &&str| written.contains(*label) || (is_mapped && may_be_mapped(label));
        let Some(label) = inputs(rule).into_iter().find(is_unknown) else {
            rules.sample_rules.push(relabel_config(rule));
            continue;
        };
        let changes = if is_filter(rule) { Changes::Samples } else { changed_labels(rule) };
        rules.left_out.push(LeftOut { label: label.to_owned(), changes });
        written.extend(output(rule));
    }
    rules
}

/// The rules of a monitor that are not applied.
pub fn left_out(monitor: &Value) -> Vec<LeftOut> {
    endpoints(monitor).flat_map(|endpoint| rules(monitor, endpoint).left_out).collect()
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

fn changes(rule: &Value) -> Changes {
    let is_of_url = |label: &str| {
        matches!(label, "__address__" | "__scheme__" | "__metrics_path__") || label.starts_with("__param_")
    };
    match output(rule) {
        _ if is_filter(rule) => Changes::Targets,
        Some(label) if is_of_url(label) => Changes::Url,
        _ => changed_labels(rule),
    }
}

fn changed_labels(rule: &Value) -> Changes {
    let label = output(rule).filter(|label| is_label_name(label));
    label.map_or(Changes::UnknownLabels, |label| Changes::Label(label.to_owned()))
}

/// Converts the operator's `RelabelConfig` to Prometheus's field names. Empty fields are omitted,
/// so that their defaults apply; only `separator` and `replacement` may be empty.
fn relabel_config(rule: &Value) -> Value {
    let is_set = |(name, value): &(&String, &Value)| match value {
        Value::Null => false,
        Value::String(text) => !text.is_empty() || matches!(name.as_str(), "separator" | "replacement"),
        Value::Array(labels) => !labels.is_empty(),
        _ => true,
    };
    let field = |(name, value): (&String, &Value)| match name.as_str() {
        "sourceLabels" => ("source_labels".to_owned(), value.clone()),
        "targetLabel" => ("target_label".to_owned(), value.clone()),
        _ => (name.clone(), value.clone()),
    };
    rule.as_object().into_iter().flatten().filter(is_set).map(field).collect()
}

/// A finding for the monitor's first invalid rule, if it has one. The operator rejects such a monitor as a whole, so
/// none of its endpoints is scraped.
pub fn rejection(monitor: &Value) -> Option<Finding> {
    endpoints(monitor).enumerate().find_map(|(number, endpoint)| {
        ["relabelings", "metricRelabelings"].into_iter().find_map(|field| {
            let (rule, cause) =
                list(endpoint, field).enumerate().find_map(|(index, rule)| Some((index, invalid(rule)?)))?;
            Some(Finding::from(MonitorRejected { endpoint: number, field: field.to_owned(), rule, cause }))
        })
    })
}

/// Why a rule is invalid for Prometheus 2.
fn invalid(rule: &Value) -> Option<InvalidRelabeling> {
    if let Some(regex) = text(rule, "regex")
        && let Some(cause) = invalid_regex(regex)
    {
        return Some(InvalidRelabeling::Regex { regex: regex.to_owned(), cause });
    }
    let action = action(rule);
    let target = text(rule, "targetLabel");
    let differs = |field: &str, default: &str| rule[field].as_str().is_some_and(|value| value != default);
    let has_modulus = rule["modulus"].as_u64().is_some_and(|modulus| modulus > 0);
    let has_options = has_modulus || differs("separator", ";") || differs("replacement", "$1");
    let has_labels = target.is_some() || list(rule, "sourceLabels").next().is_some();
    let has_regex = text(rule, "regex").is_some_and(|regex| regex != "(.*)");
    let is_template = |name: &str| TEMPLATE.is_match(name);
    let needs = |field: &str| InvalidRelabeling::NeedsField { action: action.clone(), field: field.to_owned() };
    let takes_only = |fields: &[&str]| InvalidRelabeling::OnlyFields {
        action: action.clone(),
        fields: fields.iter().copied().map(str::to_owned).collect(),
    };
    Some(match action.as_str() {
        "replace" if !target.is_some_and(is_template) => needs("targetLabel"),
        "hashmod" | "lowercase" | "uppercase" | "keepequal" | "dropequal" if !target.is_some_and(is_label_name) => {
            needs("targetLabel")
        }
        "hashmod" if !has_modulus => needs("modulus"),
        "lowercase" | "uppercase" if differs("replacement", "$1") => {
            InvalidRelabeling::ForbiddenField { action: action.clone(), field: "replacement".to_owned() }
        }
        "keepequal" | "dropequal" if has_options || has_regex => takes_only(&["sourceLabels", "targetLabel"]),
        "labeldrop" | "labelkeep" if has_options || has_labels => takes_only(&["regex"]),
        "labelmap" if !rule["replacement"].as_str().is_none_or(is_template) => needs("replacement"),
        "replace" | "keep" | "drop" | "keepequal" | "dropequal" | "hashmod" | "lowercase" | "uppercase"
        | "labelmap" | "labeldrop" | "labelkeep" => return None,
        _ => InvalidRelabeling::UnknownAction { action: action.clone() },
    })
}

fn is_label_name(name: &str) -> bool {
    name.starts_with(|c: char| !c.is_ascii_digit()) && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Why Go would fail to compile a pattern. The check uses the `regex` crate, so syntax that only Go may accept is first
/// replaced by a literal, and is not checked.
fn invalid_regex(pattern: &str) -> Option<InvalidRegex> {
    let common = DIALECT.replace_all(pattern, |found: &Captures<'_>| {
        let part = &found[0];
        let is_common = match part.strip_prefix('[') {
            Some(class) => !class.contains(['[', '\\']) && !class.contains("--"),
            None => part != "{" && !["\\Q", "\\p{", "\\P{", "\\0"].iter().any(|start| part.starts_with(start)),
        };
        if is_common { part.to_owned() } else { "x".to_owned() }
    });
    if let Some(cause) = invalid_repetition(pattern) {
        return Some(cause);
    }
    let Err(regex::Error::Syntax(message)) = Regex::new(&format!("^(?:{common})$")) else { return None };
    let why = message.lines().last().unwrap_or_default().trim_start_matches("error: ");
    Some(InvalidRegex::Syntax { message: why.to_owned() })
}

/// Why Go rejects a repetition that the `regex` crate accepts.
fn invalid_repetition(pattern: &str) -> Option<InvalidRegex> {
    let operators = DIALECT.replace_all(pattern, |found: &Captures<'_>| {
        let is_count = found[0].starts_with('{') && found[0].ends_with('}');
        if is_count { found[0].to_owned() } else { "x".to_owned() }
    });
    REPETITION.captures_iter(&operators).find_map(|found| {
        let mut counts = ["min", "max"].into_iter().filter_map(|name| found.name(name));
        if counts.any(|count| !count.as_str().parse::<u32>().is_ok_and(|count| count <= MAX_REPEAT)) {
            return Some(InvalidRegex::RepeatCount { max: MAX_REPEAT });
        }
        found.name("nested").map(|_| InvalidRegex::NestedRepetition)
    })
}

/// Why a relabeling is invalid for Prometheus 2. Actions are in lower case, and fields have the operator's names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum InvalidRelabeling {
    #[error("the regex `{regex}` is invalid: {cause}")]
    Regex { regex: String, cause: InvalidRegex },
    #[error("the action `{action}` does not exist")]
    UnknownAction { action: String },
    #[error("the action `{action}` needs a valid `{field}`")]
    NeedsField { action: String, field: String },
    #[error("the action `{action}` takes no `{field}`")]
    ForbiddenField { action: String, field: String },
    #[error("the action `{action}` takes only `{}`", .fields.join("` and `"))]
    OnlyFields { action: String, fields: Vec<String> },
}

/// Why Go does not compile a regex.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum InvalidRegex {
    #[error("a repeat count is above {max}")]
    RepeatCount { max: u32 },
    #[error("invalid nested repetition operator")]
    NestedRepetition,
    /// A syntax error, with the parser's message.
    #[error("{message}")]
    Syntax { message: String },
}

#[cfg(test)]
mod tests {
    use super::Changes::{Label, Samples, Targets, UnknownLabels, Url};
    use super::*;
    use serde_json::json;

    #[test]
    fn rules_that_depend_on_labels_that_are_not_modelled_are_left_out() {
        let keep = |label: &str| json!({"sourceLabels": [label], "action": "Keep", "regex": "a"});
        let copy = |to: &str| json!({"sourceLabels": ["__meta_kubernetes_node_name"], "targetLabel": to});
        let map = json!({"action": "labelmap", "regex": "__meta_kubernetes_node_label_(.+)"});
        let monitor = json!({"kind": "ServiceMonitor", "spec": {"attachMetadata": {"node": true, "namespace": true}}});
        for (relabelings, applied, expected) in [
            (json!([keep("__meta_kubernetes_namespace"), keep("__meta_kubernetes_pod_node_name")]), 2, vec![]),
            (json!([keep("__meta_kubernetes_namespace_label_team"), keep("container")]), 1, vec![Targets]),
            (json!([keep("__meta_kubernetes_endpointslice_port_name")]), 0, vec![Targets]),
            (json!([copy("__address__")]), 0, vec![Url]),
            (json!([keep("node"), copy("node"), keep("node")]), 1, vec![Label("node".to_owned()), Targets]),
            (json!([map, keep("zone"), keep("container")]), 1, vec![UnknownLabels, Targets]),
        ] {
            let found = rules(&monitor, &json!({"relabelings": relabelings}));
            let left_out: Vec<Changes> = found.left_out.iter().map(|rule| rule.changes.clone()).collect();
            assert_eq!((found.target_rules.len(), left_out), (applied, expected), "{relabelings}");
        }
        for first in [copy("node"), map] {
            let endpoint = json!({"relabelings": [first], "metricRelabelings": [keep("node"), keep("__name__")]});
            let found = rules(&monitor, &endpoint);
            assert_eq!((found.sample_rules.len(), found.left_out.len()), (1, 2), "{first}");
            assert_eq!(found.left_out[1].changes, Samples);
        }
    }

    #[test]
    fn rules_on_labels_that_the_monitor_never_gets_are_applied() {
        for family in ["node_label_pool", "namespace_label_team", "endpointslice_port_name"] {
            let keep = json!({"sourceLabels": [format!("__meta_kubernetes_{family}")], "action": "keep", "regex": "a"});
            let found = rules(&json!({"kind": "PodMonitor"}), &json!({"relabelings": [keep]}));
            assert_eq!((found.target_rules.len(), found.left_out.len()), (1, 0), "{family}");
        }
    }

    #[test]
    fn empty_fields_are_omitted_except_replacement_and_separator() {
        let rule = json!({"regex": "", "action": "", "sourceLabels": [], "targetLabel": "a", "replacement": ""});
        assert_eq!(relabel_config(&rule), json!({"target_label": "a", "replacement": ""}));
    }

    #[test]
    fn an_invalid_rule_is_named_with_the_reason() {
        let needs = |action: &str, field: &str| {
            Some(InvalidRelabeling::NeedsField { action: action.to_owned(), field: field.to_owned() })
        };
        let regex =
            |regex: &str, cause: InvalidRegex| Some(InvalidRelabeling::Regex { regex: regex.to_owned(), cause });
        for (rule, expected) in [
            (json!({"targetLabel": "${1}_a", "regex": ""}), None),
            (json!({"action": "LabelDrop", "regex": "a", "replacement": "$1"}), None),
            (
                json!({"action": "drop", "regex": "(a"}),
                regex("(a", InvalidRegex::Syntax { message: "unclosed group".into() }),
            ),
            (json!({"action": "drop", "regex": "a*+"}), regex("a*+", InvalidRegex::NestedRepetition)),
            (json!({"action": "drop", "regex": "a{1001}"}), regex("a{1001}", InvalidRegex::RepeatCount { max: 1000 })),
            (json!({"sourceLabels": ["a"]}), needs("replace", "targetLabel")),
            (json!({"targetLabel": "a-b"}), needs("replace", "targetLabel")),
            (json!({"targetLabel": "a-$1"}), needs("replace", "targetLabel")),
            (json!({"action": "hashmod", "targetLabel": "a"}), needs("hashmod", "modulus")),
            (
                json!({"action": "lowercase", "targetLabel": "a", "replacement": "b"}),
                Some(InvalidRelabeling::ForbiddenField { action: "lowercase".into(), field: "replacement".into() }),
            ),
            (
                json!({"action": "labeldrop", "sourceLabels": ["a"]}),
                Some(InvalidRelabeling::OnlyFields { action: "labeldrop".into(), fields: vec!["regex".into()] }),
            ),
            (json!({"action": "remove"}), Some(InvalidRelabeling::UnknownAction { action: "remove".into() })),
        ] {
            for field in ["relabelings", "metricRelabelings"] {
                let found = rejection(&json!({"spec": {"endpoints": [{}, {field: [rule]}]}}));
                let rejected =
                    |cause| Finding::from(MonitorRejected { endpoint: 1, field: field.to_owned(), rule: 0, cause });
                assert_eq!(found, expected.clone().map(rejected), "{rule}");
            }
        }
    }

    #[test]
    fn patterns_are_valid_as_in_go() {
        for valid in ["go_.*", r"([^:]+)(?::\d+)?;(\d{2,5})", r"[\w-.]+", "/users/{id}", r"\Q(\E", "[[]", r"\{a"] {
            assert_eq!(invalid_regex(valid), None, "{valid}");
        }
        for valid in ["a*?b??", "a{1000}", r"\*+[+]*", "(?i)a+(?:b*)+", "a+{id}", "[[:^alnum:]*+]", "a+{01}"] {
            assert_eq!(invalid_regex(valid), None, "{valid}");
        }
        for invalid in [
            "a*+",
            "a+??",
            "a{2}{3}",
            "a{1001}",
            "a{1,1001}",
            "*",
            "(a",
            "[a",
            "[z-a]",
            "(?!go_).*",
            r"(a)\1",
            "a{3,2}",
        ] {
            assert!(invalid_regex(invalid).is_some(), "{invalid}");
        }
    }
}
