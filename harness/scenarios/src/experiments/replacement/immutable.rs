//! Names the immutable fields for which the API refuses an update. The API's own message names only a whole structure
//! or, for a StatefulSet, the fields that may change.

use super::changes::changed_fields;
use gauntlet_checks::kinds::MANIFESTS_ACCEPTED;
use gauntlet_cluster::apply::{self, Refusal, name_of};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::startup::NotAccepted;
use gauntlet_findings::Error;
use gauntlet_findings::words::{is, list};
use gauntlet_manifests::sync;
use gauntlet_model::Situation;
use gauntlet_recording::Check;
use serde_json::Value;
use std::collections::BTreeMap;

/// Phrases that identify a refusal to change an immutable field. The API has no specific error code for that.
const WORDINGS: [&str; 4] = ["immutable", "may not change", "cannot change", "updates to "];

/// For these kinds, the API's refusal names the whole `spec`. The listed fields are mutable, so they cannot be the
/// cause.
const MUTABLE: [(&str, &[&str]); 2] = [
    (
        "StatefulSet",
        &[
            "spec.minReadySeconds",
            "spec.ordinals",
            "spec.persistentVolumeClaimRetentionPolicy",
            "spec.replicas",
            "spec.revisionHistoryLimit",
            "spec.template",
            "spec.updateStrategy",
        ],
    ),
    ("PersistentVolumeClaim", &["spec.resources.requests", "spec.volumeAttributesClassName"]),
];

/// The immutable fields in which the two releases of the object differ, followed by the API's message. `None` for other
/// refusals.
pub fn explained(refusal: &Refusal, before: &[Value], after: &[Value]) -> Option<String> {
    let [old, new] = [before, after].map(|objects| objects.iter().find(|object| name_of(object) == refusal.object));
    let fields = refused_fields(&refusal.message, old?, new?);
    let named = list(&fields);
    let are = is(fields.len() as u64);
    (!fields.is_empty()).then(|| format!("the release changes {named}, which {are} immutable ({})", refusal.message))
}

fn refused_fields(message: &str, old: &Value, new: &Value) -> Vec<String> {
    if !WORDINGS.iter().any(|wording| message.contains(wording)) {
        return vec![];
    }
    let is_within = |field: &str, outer: &str| {
        field.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    };
    let fields_in_message = || message.split(' ').filter_map(|word| word.trim_start_matches('[').strip_suffix(':'));
    let mutable = || MUTABLE.iter().filter(|(kind, _)| new["kind"] == *kind).flat_map(|(_, fields)| fields.iter());
    let mut fields = changed_fields("", &comparable(old), &comparable(new));
    fields.retain(|field| {
        fields_in_message().any(|outer| is_within(field, outer)) && !mutable().any(|outer| is_within(field, outer))
    });
    fields
}

/// The object without irrelevant differences: the run's label, and StatefulSet defaults that are spelled out.
fn comparable(object: &Value) -> Value {
    let mut object = object.clone();
    apply::label(&mut object, "");
    let clear = |object: &mut Value, field: &str, default: &str| {
        if let Some(value) = object.pointer_mut(field).filter(|value| **value == default) {
            *value = Value::Null;
        }
    };
    clear(&mut object, "/spec/podManagementPolicy", "OrderedReady");
    for pvc in object.pointer_mut("/spec/volumeClaimTemplates").and_then(Value::as_array_mut).into_iter().flatten() {
        clear(pvc, "/apiVersion", "v1");
        clear(pvc, "/kind", "PersistentVolumeClaim");
        clear(pvc, "/spec/volumeMode", "Filesystem");
    }
    object
}

/// Prepares the next release, and returns whether the API would accept all of it.
pub async fn release_accepted(ctx: &ScenarioContext, promise: &str) -> Result<bool, Error> {
    let release = ctx.next_release()?;
    ctx.prepare_release(release).await?;
    let refusals = ctx.release_refusals(release).await?;
    let described = |refusal: Refusal| {
        let message = explained(&refusal, ctx.deployed_objects(), &release.objects);
        (refusal.object, message.unwrap_or(refusal.message))
    };
    let messages: BTreeMap<String, String> = refusals.into_iter().map(described).collect();
    if messages.is_empty() {
        return Ok(true);
    }
    ctx.without_fault();
    let check = ctx.check(MANIFESTS_ACCEPTED, promise).when(Situation::Upgraded);
    Ok(ctx.check_step(&check, Err(NotAccepted { messages }.into())))
}

/// Reports which immutable fields keep a release from being rolled out. Helm's own error only repeats the API server's
/// message, which does not name the changed fields.
pub async fn report(ctx: &ScenarioContext, check: &Check, previous: &[Value]) -> Result<(), Error> {
    let release = ctx.next_release()?;
    let updated = release.objects.iter().filter(|object| !sync::is_hook(object));
    let updated: Vec<Value> = updated.cloned().collect();
    let refusals = apply::refusals(ctx.access(), &ctx.run, updated).await?;
    let described = |refusal: &Refusal| Some((refusal.object.clone(), explained(refusal, previous, &release.objects)?));
    let messages: BTreeMap<String, String> = refusals.iter().filter_map(described).collect();
    if !messages.is_empty() {
        ctx.check_step(check, Err(NotAccepted { messages }.into()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_changes_that_the_refusal_is_about_are_named() {
        let spec = |version: &str| {
            let metadata = json!({"metadata": {"labels": {"chart": version}}});
            json!({"replicas": version, "template": metadata, "volumeClaimTemplates": [metadata]})
        };
        for (kind, message, expected) in [
            (
                "StatefulSet",
                "is invalid: spec: Forbidden: updates to statefulset spec for fields other than \
                 'replicas' are forbidden",
                &["spec.volumeClaimTemplates[0].metadata.labels.chart"][..],
            ),
            (
                "Job",
                "is invalid: [spec.template: Invalid value: {}: field is immutable]",
                &["spec.template.metadata.labels.chart"],
            ),
            ("Deployment", "is invalid: spec.replicas: Invalid value: -1", &[]),
        ] {
            let [old, mut new] = ["1", "2"].map(|version| json!({"kind": kind, "spec": spec(version)}));
            new["spec"]["podManagementPolicy"] = "OrderedReady".into();
            assert_eq!(refused_fields(message, &old, &new), expected);
        }
    }
}
