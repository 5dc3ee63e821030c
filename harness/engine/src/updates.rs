//! Decides which objects Flux and Argo CD delete during a rollout: objects that the new release no longer contains, and
//! objects that must be recreated because they cannot be updated.

use crate::phases::{Input, input_of};
use gauntlet_cluster::apply::name_of;
use gauntlet_manifests::list;
use serde_json::Value;

fn declaration<'a>(object: &Value, inputs: &'a [Input]) -> Option<&'a Value> {
    inputs[input_of(object, inputs)?].declaration.as_ref()
}

fn has_flux_policy(object: &Value, key: &str, value: &str) -> bool {
    let key = format!("kustomize.toolkit.fluxcd.io/{key}");
    let mut found = ["annotations", "labels"].into_iter().filter_map(|part| object["metadata"][part][&key].as_str());
    found.any(|stated| stated.eq_ignore_ascii_case(value))
}

fn has_sync_option(object: &Value, declaration: &Value, option: &str) -> bool {
    let object_options =
        object["metadata"]["annotations"]["argocd.argoproj.io/sync-options"].as_str().unwrap_or_default();
    object_options.split(',').any(|stated| stated.trim() == option)
        || list(&declaration["spec"]["syncPolicy"], "syncOptions").any(|stated| stated == option)
}

/// Whether Flux or Argo CD deletes and recreates the object if the API server refuses to update it.
pub(crate) fn is_forced(object: &Value, inputs: &[Input]) -> bool {
    declaration(object, inputs).is_some_and(|declaration| {
        declaration["spec"]["force"] == true
            || has_flux_policy(object, "force", "enabled")
            || has_sync_option(object, declaration, "Force=true")
    })
}

/// Whether an upgrade from the inputs `before` to the inputs `now` deletes the object: no input contains it any more,
/// and its application prunes. Namespaces are never deleted.
pub(crate) fn is_pruned(object: &Value, before: &[Input], now: &[Input]) -> bool {
    let Some(application) = declaration(object, before).map(name_of) else { return false };
    let prunes = |declaration: &Value| {
        (declaration["spec"]["prune"] == true || declaration["spec"]["syncPolicy"]["automated"]["prune"] == true)
            && !has_flux_policy(object, "prune", "disabled")
            && !["Prune=false", "Prune=confirm"].iter().any(|option| has_sync_option(object, declaration, option))
    };
    let mut declarations = now.iter().filter_map(|input| input.declaration.as_ref());
    object["kind"] != "Namespace"
        && input_of(object, now).is_none()
        && declarations.any(|declaration| name_of(declaration) == application && prunes(declaration))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::phases::Rules;
    use gauntlet_manifests::Manifest;
    use serde_json::json;

    #[test]
    fn the_application_and_the_object_decide_what_is_pruned_and_forced() {
        let automated = json!({"syncPolicy": {"automated": {"prune": true}}});
        for (spec, annotations, expected) in [
            (json!({}), json!({}), [false, false]),
            (json!({"prune": true, "force": true}), json!({}), [true, true]),
            (json!({"prune": true}), json!({"kustomize.toolkit.fluxcd.io/prune": "Disabled"}), [false, false]),
            (automated.clone(), json!({}), [true, false]),
            (automated, json!({"argocd.argoproj.io/sync-options": "Prune=false, Force=true"}), [false, true]),
        ] {
            let job = json!({"kind": "Job", "metadata": {"name": "seed", "annotations": annotations}});
            let [with, without] = [vec![job.clone()], vec![]].map(|objects| {
                [Input::new(&Manifest::rendered(&objects), Rules::Flux, vec![])
                    .declared_by(Some(json!({"spec": spec})))]
            });
            assert_eq!([is_pruned(&job, &with, &without), is_forced(&job, &with)], expected, "{spec} {annotations}");
            assert!(!is_pruned(&job, &with, &with) && !is_pruned(&job, &with, &[]));
        }
    }
}
