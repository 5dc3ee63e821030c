//! Finds what operators have created for a deployment's custom resources.

use crate::access::Access;
use crate::apply::{self, name_of};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::{Manifest, custom};
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

/// The kinds that are looked for: group and kind, all in `v1`.
const KINDS: [(&str, &str); 9] = [
    ("apps", "Deployment"),
    ("apps", "StatefulSet"),
    ("apps", "DaemonSet"),
    ("batch", "Job"),
    ("policy", "PodDisruptionBudget"),
    ("", "Pod"),
    ("", "Service"),
    ("", "ConfigMap"),
    ("", "PersistentVolumeClaim"),
];

/// How long a ready operator may take to create the first object for a resource.
const BEGINS_WITHIN: Duration = Duration::from_secs(30);

/// Operators do not say when they are done. They count as done once they have created nothing for so long.
const QUIET_FOR: Duration = Duration::from_secs(3);

/// The interval between lists. Nine watches would cost more for these few seconds.
const INTERVAL: Duration = Duration::from_millis(500);

/// What operators have made of the custom resources.
#[derive(Debug, Clone, Default)]
pub struct Created {
    /// As the API has them, without their status.
    pub objects: Vec<Value>,
    /// The custom resources for which nothing was created, as `Kind namespace/name`, and whether each has a status.
    pub unserved: Vec<(String, bool)>,
}

/// The search on one cluster.
pub struct Operators<'a> {
    pub access: &'a Access,
    /// All objects that were applied.
    pub manifests: &'a [Manifest],
    /// The custom resources among them that operators are expected to act upon.
    pub resources: Vec<&'a Manifest>,
    pub namespaces: Vec<&'a str>,
}

impl Operators<'_> {
    /// Waits until the operators are quiet, and until each resource has an object or time has passed since `begun`.
    ///
    /// # Errors
    /// An API request failed.
    pub async fn await_created(&self, begun: Instant) -> Result<Created, Error> {
        let mut count = 0;
        let mut since = Instant::now();
        let started = Instant::now();
        loop {
            let created = self.created().await?;
            if created.len() != count {
                (count, since) = (created.len(), Instant::now());
            }
            let is_unserved = |resource: &&&Manifest| !created.iter().any(|it| custom::is_for(it, resource));
            let unserved: Vec<&&Manifest> = self.resources.iter().filter(is_unserved).collect();
            let is_quiet = since.elapsed() >= QUIET_FOR || started.elapsed() >= BEGINS_WITHIN;
            if is_quiet && (unserved.is_empty() || begun.elapsed() >= BEGINS_WITHIN) {
                let mut found = Created::default();
                for resource in unserved {
                    found.unserved.push((name_of(&resource.object), self.has_status(resource).await?));
                }
                return Ok(Created { objects: created.into_iter().map(|it| it.object).collect(), ..found });
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    async fn created(&self) -> Result<Vec<Manifest>, Error> {
        // On a shared cluster, objects in other namespaces are not the run's.
        let places: Vec<Option<&str>> =
            if self.access.is_shared { self.namespaces.iter().copied().map(Some).collect() } else { vec![None] };
        let mut created = Vec::new();
        for ((group, kind), place) in
            KINDS.into_iter().flat_map(|kind| places.iter().map(move |place| (kind, place))).collect::<Vec<_>>()
        {
            let client = self.access.client.clone();
            let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
            let api: Api<DynamicObject> = match place {
                Some(namespace) => Api::namespaced_with(client, namespace, &resource),
                None => Api::all_with(client, &resource),
            };
            for live in
                api.list(&ListParams::default()).await.with_context(|| format!("cannot list {}", resource.plural))?
            {
                let metadata = json!({"name": live.metadata.name, "namespace": live.metadata.namespace,
                    "labels": live.metadata.labels, "ownerReferences": live.metadata.owner_references});
                let object = json!({
                    "apiVersion": resource.api_version,
                    "kind": kind,
                    "metadata": metadata,
                    "spec": live.data["spec"],
                });
                let live = Manifest { object, file: String::new() };
                created.extend(custom::is_created(&live, self.manifests, &self.namespaces).then_some(live));
            }
        }
        Ok(created)
    }

    async fn has_status(&self, resource: &Manifest) -> Result<bool, Error> {
        let Some(api) = apply::api_of(self.access, &resource.object).await? else { return Ok(false) };
        let live =
            api.get_opt(resource.name()).await.with_context(|| format!("cannot read {}", name_of(&resource.object)))?;
        Ok(live.is_some_and(|live| live.data["status"].as_object().is_some_and(|status| !status.is_empty())))
    }
}
