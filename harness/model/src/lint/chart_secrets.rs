//! Finds Secrets that a chart names after its release but does not render. Secrets that users supply are not reported:
//! their names appear in the chart's values.

use super::causes::Cause;
use super::creators::Wanted;
use super::{Lint, LintFinding, Problem};
use gauntlet_findings::built_in_check::STARTS;
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, Manifests, is_of_kubernetes};
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    SecretNotRendered { name: String } = "secret-not-rendered"
        => format!("its pods need Secret {name}, which the chart does not render and its values do not mention");
}

/// Warnings about the manifests of a chart, which were rendered for this release with these values and defaults.
pub fn unrendered_secrets<'a>(manifests: &'a [Manifest], release: &str, values: &Value) -> Vec<LintFinding<'a>> {
    let manifests = Manifests::new(manifests);
    // A chart that renders no Secret at all expects its users to supply them.
    if manifests.by_kind("Secret").next().is_none() {
        return vec![];
    }
    let lint = Lint::new(&manifests);
    let mut found = Vec::new();
    for workload in &manifests.workloads {
        let is_supplied = |name: &str| {
            manifests.has("Secret", workload.namespace, name)
                || names_secret(values, name, false)
                || manifests.all.iter().any(|manifest| may_request_secret(manifest, name))
                || lint.creator(Wanted::named("Secret", workload.namespace, name)).is_some()
        };
        let needed = workload.needs().into_iter().filter(|need| need.kind == "Secret").map(|need| need.name);
        for name in needed.filter(|name| name.starts_with(release) && !is_supplied(name)).collect::<BTreeSet<_>>() {
            let problem = Problem::warning(name, SecretNotRendered { name: name.to_owned() })
                .caused_by(Cause::Missing(format!("Secret {name}")));
            found.push(LintFinding { breaks: STARTS, manifest: workload.manifest, problem });
        }
    }
    found
}

/// Whether an object may ask a controller for the Secret, as a Certificate or an annotated Service does.
fn may_request_secret(manifest: &Manifest, name: &str) -> bool {
    match is_of_kubernetes(manifest.group()) && manifest.kind() != "Ingress" {
        true => names_secret(&manifest.object["metadata"]["annotations"], name, false),
        false => names_secret(&manifest.object, name, manifest.kind().contains("Secret")),
    }
}

/// Whether `value` has the Secret's name under a key that refers to Secrets, such as `existingSecret`. A template with
/// the same ending, such as `{{ .Release.Name }}-auth`, also counts as the name. `is_under_secret_key` is whether
/// `value` itself is already under such a key.
fn names_secret(value: &Value, name: &str, is_under_secret_key: bool) -> bool {
    let is_secret_key = |key: &str| ["secret", "exist"].iter().any(|word| key.to_lowercase().contains(word));
    match value {
        Value::Object(fields) => {
            fields.iter().any(|(key, child)| names_secret(child, name, is_under_secret_key || is_secret_key(key)))
        }
        Value::Array(items) => items.iter().any(|item| names_secret(item, name, is_under_secret_key)),
        Value::String(text) if is_under_secret_key => {
            text == name || text.rsplit_once("}}").is_some_and(|(_, end)| !end.is_empty() && name.ends_with(end))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::workload;
    use serde_json::json;

    #[test]
    fn a_secret_is_missed_only_if_the_chart_has_made_up_its_name() {
        for (name, values, expected) in [
            ("shop-db", json!({"database": "shop-db"}), 1),
            ("shop-db", json!({"db": {"existingSecret": "shop-db"}}), 0),
            ("shop-db", json!({"secret": {"name": "{{ .Release.Name }}-db"}}), 0),
            ("cloud-account", json!({}), 0),
            ("shop-tls", json!({}), 0),
            ("shop", json!({}), 0),
        ] {
            let manifests = Manifest::rendered(&[
                workload("Deployment", "web", json!({"volumes": [{"secret": {"secretName": name}}]})),
                json!({"kind": "Secret", "metadata": {"name": "shop"}}),
                json!({"kind": "Ingress", "metadata": {"name": "web"}, "spec": {"tls": [{"secretName": "shop-tls"}]}}),
            ]);
            assert_eq!(unrendered_secrets(&manifests, "shop", &values).len(), expected, "{name} {values}");
        }
    }
}
