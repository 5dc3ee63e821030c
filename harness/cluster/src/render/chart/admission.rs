//! Checks the objects that Helm has rendered for a cluster, before Helm changes anything there. The user has confirmed
//! the output of `helm template`. The objects for the real cluster may differ from that, because templates can use
//! `lookup` and the cluster's capabilities.

use super::{Package, hooks};
use crate::access::{Access, MANAGER};
use crate::apply::{api_for, name_of, resolve};
use crate::ownership;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::ResourceExt;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::discovery::Scope;
use serde_json::{Map, Value, json};

const RELEASE_NAME: &str = "meta.helm.sh/release-name";

/// Helm's name as a manager of fields.
const HELM: &str = "helm";

/// The manager that the API server records for Gauntlet's patches, which name none.
const UNNAMED: &str = "unknown";

/// Returns the objects that Helm may create. CRDs that other users of the cluster have installed are left out. Objects
/// that Gauntlet created earlier are annotated as part of the Helm release.
///
/// # Errors
/// On a shared cluster, an object belongs to another owner or is outside the run's namespaces. Or a cluster-scoped
/// object was not among those that the user confirmed.
pub(super) async fn admitted(
    access: &Access,
    run: &str,
    chart: &Package,
    objects: Vec<Value>,
) -> Result<Vec<Value>, Error> {
    let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
    let mut admitted = Vec::new();
    for object in objects {
        let doing = || format!("cannot look for {}", name_of(&object));
        let refused = |why: &str| Error::input(format!("the chart {} has {}, {why}", chart.name, name_of(&object)));
        let kind = resolve(&kinds, &object).ok();
        let is_namespaced = kind.as_ref().is_some_and(|(_, capabilities)| capabilities.scope == Scope::Namespaced);
        let namespace = object["metadata"]["namespace"].as_str().unwrap_or(chart.namespace());
        if access.is_shared
            && is_namespaced
            && !ownership::is_owned_by_run(access, run, namespace).await.with_context(doing)?
        {
            return Err(refused("whose namespace is not this run's"));
        }
        let is_confirmed =
            chart.objects.iter().chain(&chart.later_hooks).any(|rendered| name_of(rendered) == name_of(&object));
        if access.is_shared && !is_namespaced && !is_confirmed {
            return Err(refused("which was not confirmed, since `helm template` does not show it")
                .hint("turn it off in the values, or use a cluster of the run's own"));
        }
        if let Some((resource, _)) = &kind
            && let Some(name) = object["metadata"]["name"].as_str()
        {
            let api = api_for(access, resource, is_namespaced.then_some(namespace), is_namespaced);
            let found = api.get_opt(name).await.with_context(doing)?;
            if let Some(found) = &found
                && !ownership::may_change(access, run, found).await.with_context(doing)?
            {
                if object["kind"] == "CustomResourceDefinition" {
                    continue;
                }
                return Err(refused("which exists already and is not this run's"));
            }
            if !hooks::is_hook(&object)
                && let Some(patch) = found.and_then(|found| handover(&found, chart))
            {
                let patched = api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await;
                patched.with_context(|| format!("cannot hand {} over to Helm", name_of(&object)))?;
            }
        }
        admitted.push(object);
    }
    Ok(admitted)
}

/// The patch that removes what Gauntlet itself has put between Helm and an existing object, if there is anything.
fn handover(found: &DynamicObject, chart: &Package) -> Option<Value> {
    let mut metadata = Map::new();
    if needs_handover(found, &chart.name) {
        let release = json!({RELEASE_NAME: chart.name, "meta.helm.sh/release-namespace": chart.namespace()});
        metadata.insert("labels".to_owned(), json!({"app.kubernetes.io/managed-by": "Helm"}));
        metadata.insert("annotations".to_owned(), release);
    }
    let managers = without_own_managers(found.managed_fields());
    if managers != found.managed_fields() {
        metadata.insert("managedFields".to_owned(), json!(managers));
    }
    (!metadata.is_empty()).then(|| json!({"metadata": metadata}))
}

/// The managers of an object's fields, without Gauntlet. Server-side apply reports a conflict for a field that another
/// manager has set, and a field that a fault has changed must not cause one. What Gauntlet has applied becomes Helm's.
fn without_own_managers(entries: &[ManagedFieldsEntry]) -> Vec<ManagedFieldsEntry> {
    let is_of = |entry: &ManagedFieldsEntry, manager: &str| entry.manager.as_deref() == Some(manager);
    let has_helm = entries.iter().any(|entry| is_of(entry, HELM));
    let mut kept = Vec::new();
    for entry in entries {
        if is_of(entry, MANAGER) && entry.operation.as_deref() == Some("Apply") && !has_helm {
            kept.push(ManagedFieldsEntry { manager: Some(HELM.to_owned()), ..entry.clone() });
        } else if !is_of(entry, MANAGER) && !is_of(entry, UNNAMED) {
            kept.push(entry.clone());
        }
    }
    kept
}

/// Whether an existing object has to be annotated as part of this release, so that Helm does not refuse it. This is
/// needed if Gauntlet applied the object itself, or if the object belongs to a release of another name. The name can
/// differ because Gauntlet names releases after their charts.
fn needs_handover(found: &DynamicObject, release: &str) -> bool {
    match found.annotations().get(RELEASE_NAME) {
        Some(owner) => owner != release,
        None => found.managed_fields().iter().any(|fields| fields.manager.as_deref() == Some(MANAGER)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_managers_that_production_has_can_conflict_with_helm() {
        let entries = |names: &[&str]| -> Vec<ManagedFieldsEntry> {
            let entry = |name: &&str| ManagedFieldsEntry {
                manager: Some((*name).to_owned()),
                operation: Some("Apply".to_owned()),
                ..ManagedFieldsEntry::default()
            };
            names.iter().map(entry).collect()
        };
        for (before, after) in [
            (&[HELM, UNNAMED, "kube-controller-manager"][..], &[HELM, "kube-controller-manager"][..]),
            (&[MANAGER], &[HELM]),
            (&[MANAGER, HELM], &[HELM]),
        ] {
            assert_eq!(without_own_managers(&entries(before)), entries(after));
        }
    }
}
