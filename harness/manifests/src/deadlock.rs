//! Finds pods that need an object which is applied only after those pods are ready, such as a Secret in a later Argo CD
//! sync wave. In that case the first installation never finishes.

use super::pod_template::service_account;
use super::workload::Workload;
use super::{Manifest, Manifests, secret_source, sync};
use std::collections::BTreeSet;

pub struct Deadlock<'a> {
    pub workload: Workload<'a>,
    /// The object that the pods need, such as `Secret db`.
    pub object: String,
    /// The manifests that define that object or generate it, as a SealedSecret generates a Secret.
    pub definitions: Vec<&'a Manifest>,
}

/// Returns a deadlock for each object in `later` that a workload in `earlier` needs in order to start.
pub fn between<'a>(earlier: &'a [Manifest], later: &'a [Manifest]) -> Vec<Deadlock<'a>> {
    let sources = secret_source::sources(&Manifests::new(later));
    let mut found = Vec::new();
    for workload in earlier.iter().filter_map(Workload::started_by).filter(|workload| workload.initial_replicas() > 0) {
        let account =
            Some(("ServiceAccount", service_account(workload.spec()))).filter(|(_, account)| *account != "default");
        for (kind, name) in
            BTreeSet::from_iter(workload.needs().iter().map(|need| (need.kind, need.name)).chain(account))
        {
            let wanted = [kind, workload.namespace, name];
            let plain =
                later.iter().filter(|manifest| [manifest.kind(), manifest.namespace(), manifest.name()] == wanted);
            let secret_sources = sources
                .iter()
                .filter(|source| ["Secret", source.namespace, source.name] == wanted)
                .map(|source| source.manifest);
            let definitions: Vec<&Manifest> = plain.chain(secret_sources).collect();
            if !definitions.is_empty() {
                found.push(Deadlock { workload, object: format!("{kind} {name}"), definitions });
            }
        }
    }
    found
}

/// The deadlocks among the objects of one Argo CD sync. A Secret that the sync never applies does not count, since such
/// a Secret is usually created by hand.
pub fn in_waves(manifests: &[Manifest]) -> Vec<Deadlock<'_>> {
    let first_step = |manifest: &Manifest| sync::steps(&manifest.object).pop_first();
    let mut found = between(manifests, manifests);
    found.retain(|Deadlock { workload, definitions, .. }| {
        let Some(workload_step) = first_step(workload.manifest) else { return false };
        definitions
            .iter()
            .all(|definition| first_step(definition).map_or(definition.kind() != "Secret", |step| step > workload_step))
    });
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_hook_can_use_only_what_comes_no_later() {
        let metadata = |hook: &str| json!({"name": "db", "annotations": {"argocd.argoproj.io/hook": hook}});
        for (version, kind, hook, expected) in [
            ("v1", "ConfigMap", "PreSync", 0),
            ("v1", "ConfigMap", "Sync", 1),
            ("v1", "ConfigMap", "Skip", 1),
            ("v1", "Secret", "Skip", 0),
            ("bitnami.com/v1alpha1", "SealedSecret", "Sync", 1),
        ] {
            let container = json!({"envFrom": [{"configMapRef": {"name": "db"}}, {"secretRef": {"name": "db"}}]});
            let pod = json!({"kind": "Pod", "metadata": metadata("PreSync"), "spec": {"containers": [container]}});
            let needed = json!({"apiVersion": version, "kind": kind, "metadata": metadata(hook)});
            assert_eq!(in_waves(&Manifest::rendered(&[pod, needed])).len(), expected, "{kind} {hook}");
        }
    }
}
