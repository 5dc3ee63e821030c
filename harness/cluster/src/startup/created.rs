//! Finds the objects that controllers in the system under test, such as operators, have created on a cluster.

use crate::access::{Access, MANAGER, RUN_LABEL};
use crate::agent_pod::AGENT_LABEL;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, bare_pods, custom};
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The API group and kind of the objects to look for. All of them have the version `v1`.
const KINDS: [(&str, &str); 11] = [
    ("apps", "Deployment"),
    ("apps", "StatefulSet"),
    ("apps", "DaemonSet"),
    ("apps", "ReplicaSet"),
    ("batch", "Job"),
    ("policy", "PodDisruptionBudget"),
    ("", "ReplicationController"),
    ("", "Pod"),
    ("", "Service"),
    ("", "ConfigMap"),
    ("", "PersistentVolumeClaim"),
];

/// Searches one cluster for created objects: in all namespaces if the run owns the cluster, and otherwise in those with
/// the run's label.
#[derive(Debug)]
pub struct Search {
    run: String,
    /// The UIDs of the objects that existed before the deployment.
    preexisting_uids: BTreeSet<String>,
}

impl Search {
    /// Records the objects that exist already, so that the search ignores them. Call this before anything is deployed.
    /// If the cluster `is_reused` from an earlier run, existing workloads are not ignored, because the deployment's
    /// controllers may have created them.
    pub async fn new(access: &Access, run: &str, is_reused: bool) -> Result<Self, Error> {
        let search = Self { run: run.to_owned(), preexisting_uids: BTreeSet::new() };
        let mut live = search.live(access).await?;
        live.retain(|manifest| !is_reused || Workload::started_by(manifest).is_none());
        let uids = live.iter().filter_map(|manifest| manifest.object["metadata"]["uid"].as_str());
        Ok(Self { preexisting_uids: uids.map(str::to_owned).collect(), ..search })
    }

    /// The objects that exist in addition to the `applied` ones, without their status. Bare pods are [grouped into
    /// workloads](bare_pods::as_workloads). On a dedicated cluster, the namespaces of these workloads get the run's
    /// label, so that timelines and diagnostics include them.
    pub async fn created(&self, access: &Access, applied: &[Manifest]) -> Result<Vec<Value>, Error> {
        let mut created = self.live(access).await?;
        created.retain(|manifest| custom::is_created(manifest, applied));
        let used =
            created.iter().filter_map(Workload::started_by).map(|manifest| manifest.namespace.to_owned()).collect();
        if !access.is_shared {
            self.label(access, used).await?;
        }
        Ok(bare_pods::as_workloads(created.into_iter().map(|manifest| manifest.object).collect()))
    }

    async fn label(&self, access: &Access, namespaces: BTreeSet<String>) -> Result<(), Error> {
        let api = Api::<Namespace>::all(access.client.clone());
        let label = Patch::Merge(json!({"metadata": {"labels": {RUN_LABEL: self.run}}}));
        for name in &namespaces - &self.labelled(access).await? {
            let patched = api.patch(&name, &PatchParams::default(), &label).await;
            patched.with_context(|| format!("cannot label namespace {name}"))?;
        }
        Ok(())
    }

    async fn labelled(&self, access: &Access) -> Result<BTreeSet<String>, Error> {
        let of_run = ListParams::default().labels(&format!("{RUN_LABEL}={}", self.run));
        let listed = Api::<Namespace>::all(access.client.clone()).list(&of_run).await;
        Ok(listed.with_context(|| "cannot list namespaces")?.iter().map(ResourceExt::name_any).collect())
    }

    async fn live(&self, access: &Access) -> Result<Vec<Manifest>, Error> {
        let places: Vec<Option<String>> =
            if access.is_shared { self.labelled(access).await?.into_iter().map(Some).collect() } else { vec![None] };
        let mut live = Vec::new();
        for (group, kind) in KINDS {
            let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
            for place in &places {
                let api = access.dynamic(&resource, place.as_deref());
                let listed = api.list(&ListParams::default().labels(&format!("!{AGENT_LABEL}"))).await;
                let listed = listed.with_context(|| format!("cannot list {}", resource.plural))?;
                live.extend(
                    listed
                        .iter()
                        .filter(|object| self.may_be_from_controller(object))
                        .map(|object| manifest(&resource, object)),
                );
            }
        }
        Ok(live)
    }

    /// Whether an object is new, is not being deleted, and was not applied by Gauntlet. Controllers may copy the run's
    /// label, so Gauntlet's own objects are recognised by their field manager.
    fn may_be_from_controller(&self, live: &DynamicObject) -> bool {
        let mut managers = live.managed_fields().iter().filter(|managed| managed.subresource.is_none());
        let is_applied_by_gauntlet =
            managers.any(|managed| managed.manager.as_ref().is_some_and(|name| name.starts_with(MANAGER)));
        !is_applied_by_gauntlet
            && live.metadata.deletion_timestamp.is_none()
            && !self.preexisting_uids.contains(&live.uid().unwrap_or_default())
    }
}

fn manifest(resource: &ApiResource, live: &DynamicObject) -> Manifest {
    let mut metadata = live.metadata.clone();
    metadata.managed_fields = None;
    let mut object = json!({"apiVersion": resource.api_version, "kind": resource.kind, "metadata": metadata});
    for field in ["spec", "data"].into_iter().filter(|field| live.data[field].is_object()) {
        object[field] = live.data[field].clone();
    }
    Manifest { object, file: String::new() }
}
