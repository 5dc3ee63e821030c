//! Compares fields of individual objects with the partial objects in the contract.

use super::matching::{Assumed, Matching, below};
use super::{Comparison, Context, effective, identity};
use gauntlet_findings::findings;
use gauntlet_manifests::admission::Answers;
use gauntlet_manifests::pod_template::spec_path;
use gauntlet_manifests::{Manifest, Manifests, list, nested};
use gauntlet_model::contract::object::ObjectFields;
use gauntlet_recording::check::{CheckResult, Subject};
use gauntlet_recording::check_kinds;
use gauntlet_recording::property::or_absent;
use serde_json::{Value, json};
use std::collections::BTreeMap;

check_kinds! {
    FIELDS = "fields", "the fields of {subject} have the promised values",
        "{subject} is not deployed as promised: {finding}";
}

findings! {
    TagUnknown = "tag-unknown" => "an image is named by its digest alone, so the manifests do not show its tag";
    NoPodsSelected { pdb: String } = "no-pods-selected"
        => format!("the PDB {pdb} has the promised fields, but selects the pods of no workload in the manifests");
    DefaultsUnknown { fields: Vec<String>, error: String } = "defaults-unknown"
        => format!("no API server was available to supply the defaults of {}: {error}", fields.join(", "));
}

/// Returns one result for each entry under the contract's `objects`. `answers` has the API server's response to each
/// manifest in `all`.
pub fn check(context: &Context<'_>, all: &[Manifest], answers: &Answers) -> Vec<CheckResult> {
    let stored = all.iter().zip(answers.iter().flatten());
    let stored: Vec<_> = stored.filter_map(|(manifest, answer)| Some((manifest, answer.as_ref().ok()?))).collect();
    let results = context.deployment.objects().filter_map(|promised| {
        let name = promised.name.as_ref().map_or(String::new(), |name| format!(" {name}"));
        let subject = Subject::object(format!("{}{name}", promised.kind.value));
        let check = context.check(FIELDS, subject, Some(&promised.promise))?;
        let holds = |assumed| compare_objects(context, promised, &stored, assumed).differences.is_empty();
        let compared = compare_objects(context, promised, &stored, Assumed::Nothing);
        Some(match answers {
            _ if compared.differences.is_empty() => match pdb_without_pods(context, promised) {
                Some(pdb) => check.skipped(NoPodsSelected { pdb }),
                None => compared.result(&check),
            },
            _ if holds(Assumed::Tags) => check.skipped(TagUnknown),
            Err(error) if holds(Assumed::Defaults) => {
                let fields = compared.differences.into_iter().map(|difference| difference.property).collect();
                check.inconclusive(DefaultsUnknown { fields, error: error.to_string() })
            }
            _ => compared.result(&check),
        })
    });
    results.collect()
}

/// The name of a promised PDB that selects no workload. Its selector may be wrong, or an operator may create its pods.
fn pdb_without_pods(context: &Context<'_>, promised: &ObjectFields) -> Option<String> {
    let selects_nothing = |manifest: &&Manifest| {
        let mut selected = context.manifests.selected(manifest.namespace(), &manifest.object["spec"]["selector"]);
        manifest.kind() == "PodDisruptionBudget" && !promised.absent && selected.next().is_none()
    };
    let found = identity::objects(context.deployment, context.manifests, promised);
    found.into_iter().find(selects_nothing).map(|pdb| pdb.name().to_owned())
}

pub fn depend_on_defaults(context: &Context<'_>) -> bool {
    context.deployment.objects().filter(|entry| context.deployment.is_promised(&entry.promise)).any(|promised| {
        let holds = |assumed| compare_objects(context, promised, &[], assumed).differences.is_empty();
        !holds(Assumed::Tags) && holds(Assumed::Defaults)
    })
}

fn compare_objects(
    context: &Context<'_>,
    promised: &ObjectFields,
    stored: &[(&Manifest, &Value)],
    assumed: Assumed,
) -> Comparison {
    let found = identity::objects(context.deployment, context.manifests, promised);
    let matching = |manifest| Matching { ordered: promised.in_order, ..Matching::new(context.manifests, manifest) };
    let mut comparison = Comparison::default();
    if promised.absent {
        let present = found.into_iter().filter(|manifest| {
            promised.has.is_null() || has_forbidden_fields(context, matching(manifest), &promised.has)
        });
        let present: Vec<&str> = present.map(Manifest::name).collect();
        comparison.expect(&promised.kind.value, present.is_empty(), "none", present.join(", "));
        return comparison;
    }
    if found.is_empty() {
        return Comparison::missing(&promised.kind.value);
    }
    for manifest in found {
        let has_promised_name = promised.name.as_deref() == Some(manifest.name());
        let place = if has_promised_name { String::new() } else { format!("{}: ", manifest.name()) };
        let mut defaulted = manifest.clone();
        if let Some((_, stored)) =
            stored.iter().find(|(applied, _)| std::ptr::eq(*applied, manifest) && applied.kind() != "Secret")
        {
            effective::add_defaults(&mut defaulted.object, stored);
        }
        let mut effective = effective::object(context, &defaulted);
        effective::add_implied(context, manifest, &mut effective);
        let mut fields = Fields { comparison: &mut comparison, place: &place };
        let if_set = set_fields(&promised.if_set, &manifest.object);
        for (expected, complete) in [(&promised.has, false), (&promised.exactly, true), (&if_set, false)] {
            let expected = with_volume_names(expected, matching(manifest));
            let matching = Matching { complete, assumed, ..matching(manifest) };
            fields.compare("", &expected, [&defaulted.object, &effective], matching);
        }
        fields.compare_variables(promised, matching(manifest));
        if !promised.lacks.is_null() {
            let has_forbidden =
                has_forbidden_fields(context, Matching::new(context.manifests, manifest), &promised.lacks);
            comparison.expect(format!("{place}forbidden fields"), !has_forbidden, "none", promised.lacks.to_string());
        }
    }
    comparison
}

/// Whether an object has forbidden fields, either as written or in its effective form. A `null` in `forbidden` matches
/// a field that is absent. In that case only the effective form is checked, because a field that is absent as written
/// may still be inherited.
fn has_forbidden_fields(context: &Context<'_>, matching: Matching<'_>, forbidden: &Value) -> bool {
    matching.matches("", forbidden, &effective::object(context, matching.manifest))
        || (!nested(forbidden).any(Value::is_null) && matching.matches("", forbidden, &matching.manifest.object))
}

/// Returns `expected` with each volume, and its mounts, renamed to the name of the manifest's volume that has the same
/// source. A volume's name only links its source to its mounts, so a different name must not count as a difference.
fn with_volume_names(expected: &Value, matching: Matching<'_>) -> Value {
    let mut expected = expected.clone();
    let found = &matching.manifest.object;
    let Some(path) = spec_path(found) else { return expected };
    let Some((pod, found)) = expected.pointer_mut(path).zip(found.pointer(path)) else { return expected };
    let mut names = Vec::new();
    for volume in effective::items(pod, "/volumes") {
        let mut source = volume.as_object().cloned().unwrap_or_default();
        let Some(name) = source.remove("name").filter(|_| !source.is_empty()) else { continue };
        let has_source = |volume: &&Value| {
            source.iter().all(|(key, value)| volume[key].is_object() && matching.matches(key, value, &volume[key]))
        };
        let Some(matching_volume) =
            list(found, "volumes").filter(has_source).min_by_key(|volume| volume["name"] != name)
        else {
            continue;
        };
        volume["name"] = matching_volume["name"].clone();
        names.push((name, &matching_volume["name"]));
    }
    for containers in ["/containers", "/initContainers"] {
        for mount in
            effective::items(pod, containers).flat_map(|container| effective::items(container, "/volumeMounts"))
        {
            if let Some((_, name)) = names.iter().find(|(promised, _)| mount["name"] == *promised) {
                mount["name"] = (*name).clone();
            }
        }
    }
    expected
}

/// Reduces `expected` to the fields that `found` sets. A list counts as one field.
fn set_fields(expected: &Value, found: &Value) -> Value {
    match expected {
        _ if found.is_null() => Value::Null,
        Value::Object(fields) => {
            fields.iter().map(|(key, value)| (key.clone(), set_fields(value, &found[key]))).collect()
        }
        _ => expected.clone(),
    }
}

/// The effective variables of a container. `None` if the object has no such container.
fn environment(manifests: &Manifests<'_>, manifest: &Manifest, container: &str) -> Option<BTreeMap<String, String>> {
    let workload = manifests.workloads.iter().find(|workload| std::ptr::eq(workload.manifest, manifest))?;
    let container = workload.all_containers().find(|candidate| candidate["name"] == container)?;
    Some(manifests.environment(workload.namespace, container))
}

struct Fields<'a> {
    comparison: &'a mut Comparison,
    /// A prefix that names the object if several are compared.
    place: &'a str,
}

impl Fields<'_> {
    /// Compares field by field, so that each difference names its field. `found` holds the value as written and the
    /// effective value. It is enough if one of them matches.
    fn compare(&mut self, path: &str, expected: &Value, found: [&Value; 2], matching: Matching<'_>) {
        let is_one_field = matching.is_selector_of_pdb(path) || matching.selects_the_same(path, expected, found[0]);
        if let Some(fields) = expected.as_object().filter(|_| !is_one_field) {
            for (key, expected) in fields {
                self.compare(&below(path, key), expected, found.map(|found| &found[key]), matching);
            }
        } else if !expected.is_null() {
            self.record(path, found.iter().any(|found| matching.matches(path, expected, found)), expected, found[0]);
        }
    }

    fn compare_variables(&mut self, promised: &ObjectFields, matching: Matching<'_>) {
        for (container, variables) in &promised.environment {
            let found = json!(environment(matching.manifests, matching.manifest, container));
            for (name, expected) in variables.iter().filter(|(_, expected)| !expected.is_null()) {
                let choices = expected.as_array().map_or(std::slice::from_ref(expected), Vec::as_slice);
                let holds = choices.iter().any(|choice| matching.matches("", choice, &found[name]));
                self.record(&format!("{container}.env.{name}"), holds, expected, &found[name]);
            }
        }
    }

    fn record(&mut self, path: &str, holds: bool, expected: &Value, found: &Value) {
        // Show the whole selector, since an extra label may be its only fault.
        let shown = if path == "spec.selector" { found.clone() } else { restrict_to_expected(expected, found) };
        let found = or_absent((!found.is_null()).then(|| format_value(&shown)));
        self.comparison.expect(format!("{}{path}", self.place), holds, format_value(expected), found);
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
fn restrict_to_expected(expected: &Value, found: &Value) -> Value {
    match (expected, found) {
        (Value::Object(fields), Value::Object(_)) => {
            fields.iter().map(|(key, expected)| (key.clone(), restrict_to_expected(expected, &found[key]))).collect()
        }
        (Value::Array(expected), Value::Array(found)) if expected.iter().all(Value::is_object) => {
            let shares_field = |expected: &Value, found: &Value| {
                expected.as_object().is_some_and(|fields| fields.keys().any(|key| !found[key].is_null()))
            };
            let reduced = |found| {
                let similar = expected.iter().find(|expected| shares_field(expected, found)).or(expected.first());
                restrict_to_expected(similar.unwrap_or(&Value::Null), found)
            };
            found.iter().map(reduced).collect()
        }
        _ => found.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matches_expected(expected: &Value, found: &Value, (complete, ordered): (bool, bool)) -> bool {
        let manifests = Manifests::new(&[]);
        let manifest = Manifest { object: Value::Null, file: String::new() };
        Matching { complete, ordered, ..Matching::new(&manifests, &manifest) }.matches("", expected, found)
    }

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
            let lists = (complete, ordered);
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
            assert_eq!(matches_expected(&set_fields(&expected, &found), &found, (false, false)), matches, "{found}");
        }
    }

    #[test]
    fn a_variable_has_the_value_of_its_last_source() {
        let map = json!({"configMapRef": {"name": "web"}});
        let secret = json!({"secretRef": {"name": "web"}});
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
            assert_eq!(json!(environment(&Manifests::new(&all), &all[0], "web"))["LOG"], expected, "{container}");
        }
    }

    #[test]
    fn difference_shows_list_elements_of_different_shapes() {
        let steps = json!([{"setWeight": 10}, {"pause": {"duration": "5m"}}]);
        assert_eq!(restrict_to_expected(&steps, &steps), steps);
    }

    #[test]
    fn difference_shows_only_the_expected_fields() {
        let found = json!([{"name": "web", "image": "web:2", "ports": []}, {"name": "log"}]);
        let restricted = restrict_to_expected(&json!([{"image": "web:1"}]), &found);
        assert_eq!(format_value(&restricted), r#"[{"image": "web:2"},{"image": null}]"#);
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
            assert_eq!(matches_expected(&expected, &object, (complete, false)), is_expected, "{expected} {complete}");
        }
    }
}
