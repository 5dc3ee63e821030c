//! Checks the objects that Helm has rendered for a cluster, before Helm changes anything there. The user has confirmed
//! the output of `helm template`. The objects for the real cluster may differ from that, because templates can use
//! `lookup` and the cluster's capabilities.

use super::{Package, hooks};
use crate::access::{Access, MANAGER};
use crate::apply::{api_for, name_of, resolve};
use crate::ownership;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use kube::ResourceExt;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::discovery::Scope;
use serde_json::{Value, json};

const RELEASE_NAME: &str = "meta.helm.sh/release-name";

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
            if !hooks::is_hook(&object) && found.is_some_and(|found| needs_handover(&found, &chart.name)) {
                let owner = json!({"metadata": {"labels": {"app.kubernetes.io/managed-by": "Helm"},
                    "annotations": {RELEASE_NAME: chart.name, "meta.helm.sh/release-namespace": chart.namespace()}}});
                let patched = api.patch(name, &PatchParams::default(), &Patch::Merge(owner)).await;
                patched.with_context(|| format!("cannot hand {} over to Helm", name_of(&object)))?;
            }
        }
        admitted.push(object);
    }
    Ok(admitted)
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
