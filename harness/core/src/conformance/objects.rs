//! Compares fields of individual objects with the partial objects in the contract.

use super::{Comparison, Context};
use crate::check::{CheckResult, Subject};
use crate::check_kinds;
use crate::contract::object::ObjectFields;
use crate::manifests::quantity;
use crate::manifests::{Manifest, Manifests};
use crate::pattern;
use crate::property::or_absent;
use serde_json::{Value, json};
use std::collections::BTreeMap;

check_kinds! {
    FIELDS = "fields", "fields of {subject} as promised", "{subject} is not deployed as promised: {finding}";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let results = context.deployment.objects().filter_map(|promised| {
        let name = promised.name.as_ref().map_or(String::new(), |name| format!(" {name}"));
        let subject = Subject::object(format!("{}{name}", promised.kind.value));
        context.result(FIELDS, subject, Some(&promised.promise), of_objects(context, promised))
    });
    results.collect()
}

fn of_objects(context: &Context<'_>, promised: &ObjectFields) -> Comparison {
    let is_meant = |it: &&Manifest| promised.means(it.kind(), it.namespace(), it.name());
    let found: Vec<&Manifest> = context.manifests.of_kind(&promised.kind.value).filter(is_meant).collect();
    let some = Lists { complete: false, ordered: promised.in_order };
    if promised.absent {
        let is_it =
            |manifest: &&&Manifest| promised.has.is_null() || matches_expected(&promised.has, &manifest.object, some);
        let there = found.iter().filter(is_it);
        let there: Vec<&str> = there.map(|manifest| manifest.name()).collect();
        let mut comparison = Comparison::default();
        comparison.expect(&promised.kind.value, there.is_empty(), "none", there.join(", "));
        return comparison;
    }
    if found.is_empty() {
        return Comparison::missing(&promised.kind.value);
    }
    let mut comparison = Comparison::default();
    for manifest in found {
        let place = if promised.name.is_none() { format!("{}: ", manifest.name()) } else { String::new() };
        let mut fields = Fields { comparison: &mut comparison, place: &place };
        fields.compare("", &promised.has, &manifest.object, some);
        fields.compare("", &promised.exactly, &manifest.object, Lists { complete: true, ..some });
        fields.compare("", &set_fields(&promised.if_set, &manifest.object), &manifest.object, some);
        for (container, variables) in &promised.environment {
            let found = json!(environment(context.manifests, manifest, container));
            fields.compare(&format!("{container}.env"), &json!(variables), &found, some);
        }
        if !promised.lacks.is_null() {
            let expected = promised.lacks.to_string();
            let is_there = matches_expected(&promised.lacks, &manifest.object, Lists::default());
            comparison.expect(format!("{place}forbidden fields"), !is_there, "none", expected);
        }
    }
    comparison
}

/// Reduces `expected` to the fields that `found` sets. A list counts as one field.
fn set_fields(expected: &Value, found: &Value) -> Value {
    match expected {
        _ if found.is_null() => Value::Null,
        Value::Object(fields) => fields.iter().map(|(key, it)| (key.clone(), set_fields(it, &found[key]))).collect(),
        _ => expected.clone(),
    }
}

/// The effective variables of a container. `None` if the object has no such container.
fn environment(manifests: &Manifests<'_>, manifest: &Manifest, container: &str) -> Option<BTreeMap<String, String>> {
    let workload = manifests.workloads.iter().find(|workload| std::ptr::eq(workload.manifest, manifest))?;
    let container = workload.all_containers().find(|it| it["name"] == container)?;
    Some(manifests.environment(workload.namespace, container))
}

/// How lists are compared.
#[derive(Debug, Clone, Copy, Default)]
struct Lists {
    /// They must have no other elements than the expected ones.
    complete: bool,
    /// The expected elements must appear in the same order.
    ordered: bool,
}

impl Lists {
    fn matches(self, expected: &[Value], found: &[Value]) -> bool {
        let fits = |wanted: usize, item: usize| matches_expected(&expected[wanted], &found[item], self);
        if self.complete && !(expected.len() == found.len() && can_be_paired(found.len(), &fits)) {
            return false;
        }
        let mut rest = found.iter();
        expected.iter().all(|expected| {
            let is_it = |found| matches_expected(expected, found, self);
            if self.ordered { rest.any(is_it) } else { found.iter().any(is_it) }
        })
    }
}

/// Whether each of `count` expected items fits a found item of its own: a bipartite matching, by augmenting paths.
fn can_be_paired(count: usize, fits: &dyn Fn(usize, usize) -> bool) -> bool {
    fn assign(
        wanted: usize,
        fits: &dyn Fn(usize, usize) -> bool,
        owners: &mut [Option<usize>],
        tried: &mut [bool],
    ) -> bool {
        let free = (0..owners.len()).find(|&item| {
            fits(wanted, item)
                && !std::mem::replace(&mut tried[item], true)
                && owners[item].is_none_or(|owner| assign(owner, fits, owners, tried))
        });
        free.inspect(|&item| owners[item] = Some(wanted)).is_some()
    }
    let mut owners = vec![None; count];
    (0..count).all(|wanted| assign(wanted, fits, &mut owners, &mut vec![false; count]))
}

struct Fields<'a> {
    comparison: &'a mut Comparison,
    /// A prefix that names the object if several are compared.
    place: &'a str,
}

impl Fields<'_> {
    /// Compares field by field, so that a difference names its field.
    fn compare(&mut self, path: &str, expected: &Value, found: &Value, lists: Lists) {
        if let Some(fields) = expected.as_object() {
            for (key, expected) in fields {
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                self.compare(&path, expected, &found[key], lists);
            }
        } else if !expected.is_null() {
            let holds = matches_expected(expected, found, lists);
            let found = or_absent((!found.is_null()).then(|| format_value(&part(expected, found))));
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
            let shares_field = |expected: &Value, found: &Value| {
                expected.as_object().is_some_and(|fields| fields.keys().any(|key| !found[key].is_null()))
            };
            let reduced = |found| {
                let similar = expected.iter().find(|expected| shares_field(expected, found)).or(expected.first());
                part(similar.unwrap_or(&Value::Null), found)
            };
            found.iter().map(reduced).collect()
        }
        _ => found.clone(),
    }
}

/// Whether a value is as expected.
fn matches_expected(expected: &Value, found: &Value, lists: Lists) -> bool {
    match (expected, found) {
        (Value::Object(fields), _) => {
            fields.iter().all(|(key, expected)| matches_expected(expected, &found[key], lists))
        }
        (Value::Array(expected), Value::Array(found)) => lists.matches(expected, found),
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

    #[test]
    fn lists_are_compared_for_completeness_and_order_on_request() {
        for (expected, found, complete, ordered, matches) in [
            (json!([1, 2]), json!([2, 3, 1]), false, false, true),
            (json!([1, 2]), json!([2, 3, 1]), false, true, false),
            (json!([1, 2]), json!([1, 3, 2]), false, true, true),
            (json!([1, 2]), json!([1, 3, 2]), true, true, false),
            (json!([1, 1]), json!([1, 2]), true, false, false),
            (json!([1, 1, 2]), json!([1, 2, 2]), true, true, false),
            (json!([1, 1, 2]), json!([1, 1, 2]), true, true, true),
            (json!([1, 1, 2]), json!([1, 2, 2]), true, false, false),
            (json!(["a*", "ab"]), json!(["ab", "ac"]), true, false, true),
        ] {
            let lists = Lists { complete, ordered };
            assert_eq!(matches_expected(&expected, &found, lists), matches, "{expected} {found} {lists:?}");
        }
    }

    #[test]
    fn optional_fields_are_compared_only_where_they_are_set() {
        let expected = json!({"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "25%"}});
        for (found, matches) in [
            (json!({}), true),
            (json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 3}}), true),
            (json!({"type": "Recreate"}), false),
            (json!({"rollingUpdate": {"maxUnavailable": 2}}), false),
        ] {
            assert_eq!(matches_expected(&set_fields(&expected, &found), &found, Lists::default()), matches, "{found}");
        }
    }

    #[test]
    fn a_variable_has_the_value_of_its_last_source() {
        let (map, secret) = (json!({"configMapRef": {"name": "web"}}), json!({"secretRef": {"name": "web"}}));
        for (container, expected) in [
            (json!({"name": "web", "envFrom": [map]}), json!("json")),
            (json!({"name": "web", "envFrom": [map], "env": [{"name": "LOG", "value": "text"}]}), json!("text")),
            (json!({"name": "web", "envFrom": [secret, map]}), json!("json")),
            (json!({"name": "web", "envFrom": [map, secret]}), json!(null)),
            (json!({"name": "web"}), json!(null)),
            (json!({"name": "sidecar", "envFrom": [map]}), json!(null)),
        ] {
            let metadata = json!({"name": "web", "namespace": "shop"});
            let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
            let all = Manifest::rendered(&[
                json!({"kind": "Deployment", "metadata": metadata, "spec": {"template": template}}),
                json!({"kind": "ConfigMap", "metadata": metadata, "data": {"LOG": "json"}}),
                json!({"kind": "Secret", "metadata": metadata, "stringData": {"LOG": "text"}}),
            ]);
            assert_eq!(json!(environment(&Manifests::of(&all), &all[0], "web"))["LOG"], expected, "{container}");
        }
    }

    #[test]
    fn difference_shows_list_elements_of_different_shapes() {
        let steps = json!([{"setWeight": 10}, {"pause": {"duration": "5m"}}]);
        assert_eq!(part(&steps, &steps), steps);
    }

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
            assert_eq!(
                matches_expected(&expected, &object, Lists { complete, ordered: false }),
                is_expected,
                "{expected} {complete}"
            );
        }
    }
}
