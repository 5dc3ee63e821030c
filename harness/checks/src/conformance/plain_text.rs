//! Finds plain-text secrets in environment variables, arguments and ConfigMaps, where any reader of the manifests can
//! see them. Results name the location, never the value.

use super::{Comparison, Context};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, arguments, list};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::prerequisites::SecretValue;
use gauntlet_recording::check::{CheckResult, Subject};
use gauntlet_recording::check_kinds;
use gauntlet_recording::redact::plain;
use std::collections::BTreeSet;

check_kinds! {
    SECRET_VALUES = "secret-values", "{subject} keeps secret values in Secrets, as promised",
        "{subject} is not deployed as promised: {finding}";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let promise = context.deployment.contract.prerequisites.promise.as_ref();
    let keys = keys(context.deployment);
    let is_key = |name: &str| keys.contains(name);
    let pods = context.manifests.all.iter().filter_map(|manifest| {
        let workload = Workload::from_manifest(manifest).or_else(|| Workload::from_pod(manifest))?;
        Some((Subject::workload(workload.name), check_pods(&workload, &is_key)))
    });
    let maps = context.manifests.by_kind("ConfigMap");
    let maps = maps.map(|map| (Subject::object(format!("ConfigMap {}", map.name())), check_entries(map, &is_key)));
    let compared = pods.chain(maps).filter(|(_, comparison)| !comparison.properties.is_empty());
    compared.filter_map(|(subject, comparison)| context.result(SECRET_VALUES, subject, promise, comparison)).collect()
}

/// Keys of the contract's Secrets, except those with literal, non-secret values.
fn keys(deployment: OverlayContract<'_>) -> BTreeSet<&str> {
    let values = deployment.secrets().flat_map(|secret| &secret.values);
    let secret = values.filter(|(_, value)| !matches!(value, SecretValue::Literal(_)));
    secret.map(|(key, _)| key.as_str()).collect()
}

fn check_pods(workload: &Workload<'_>, is_key: plain::IsKey<'_>) -> Comparison {
    let mut comparison = Comparison::default();
    for container in workload.all_containers() {
        for variable in list(container, "env") {
            let Some(name) = variable["name"].as_str() else { continue };
            let Some(value) = variable["value"].as_str() else { continue };
            expect_no_secret(&mut comparison, format!("variable {name}"), plain::is_in_variable(name, value, is_key));
        }
        let argv: Vec<&str> = arguments(container).collect();
        if !argv.is_empty() {
            let place = format!("arguments of {}", container["name"].as_str().unwrap_or_default());
            expect_no_secret(&mut comparison, place, plain::is_in_arguments(&argv, is_key));
        }
    }
    comparison
}

fn check_entries(map: &Manifest, is_key: plain::IsKey<'_>) -> Comparison {
    let mut comparison = Comparison::default();
    for (key, value) in map.object["data"].as_object().into_iter().flatten() {
        let Some(text) = value.as_str() else { continue };
        let is_variable = !text.trim_end().contains('\n');
        let is_exposed = (is_variable && plain::is_in_variable(key, text, is_key)) || plain::is_in_text(text, is_key);
        expect_no_secret(&mut comparison, format!("entry {key}"), is_exposed);
    }
    comparison
}

fn expect_no_secret(comparison: &mut Comparison, place: String, is_exposed: bool) {
    comparison.expect(place, !is_exposed, "a reference to a Secret", "in plain text");
}
