//! Changes fields of one object to simulate a mistake in its manifest. Healing restores the original values.
//!
//! - `patch`: applying and reverting strategic merge patches
//! - `secret`: mistakes in Secrets, whose values must stay out of the journal

mod patch;
mod secret;

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::access::{Access, error_message, unless_missing};
use gauntlet_cluster::{Cluster, apply, jobs};
use gauntlet_core::contract::cause::{Cause, CauseKind};
use gauntlet_core::{Error, Proof, findings};
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use k8s_openapi::api::networking::v1::{Ingress, NetworkPolicy};
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams};
use patch::{merged, values};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

findings! {
    FieldsChanged = "fields-changed" => "the object's fields have changed";
    FieldsRestored = "fields-restored" => "the object's fields are restored";
    FieldsUnexpected { are_as_before: bool } = "fields-unexpected"
        => if *are_as_before { "the object's fields have not changed" } else { "the object's fields are not restored" };
}

/// An object with the values that its changed fields had before.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Changed {
    pub kind: CauseKind,
    pub namespace: String,
    pub name: String,
    /// The strategic merge patch that reverts the mistake. For a Job, the whole Job as it was before it ran. Null for a
    /// Secret, which stores its original values itself.
    pub before: Value,
    /// Objects that are created with the mistake and deleted when it is healed.
    #[serde(default)]
    pub created: Vec<Value>,
    /// The workload that is restarted to pick up the mistake, and again to pick up the correction.
    #[serde(default)]
    pub restarts: Option<Restarted>,
}

/// A workload of the same namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Restarted {
    /// `Deployment`, `DaemonSet` or `Job`.
    pub kind: String,
    pub name: String,
    /// The whole Job as it was before it ran, for recreating it. Set by [`Mistake::new`].
    #[serde(default)]
    pub job: Option<Box<Value>>,
}

impl Restarted {
    pub fn new(kind: String, name: String) -> Self {
        Self { kind, name, job: None }
    }
}

impl Changed {
    /// Restores the original field values. A deleted object is skipped.
    ///
    /// # Errors
    /// An API request failed.
    pub async fn correct(&self, access: &Access) -> Result<(), Error> {
        if self.kind == CauseKind::Job {
            jobs::restore(access, &self.namespace, &self.name, self.before.clone()).await?;
        } else {
            unless_missing(self.revert(access).await).map_err(|error| self.error("correct", &error))?;
        }
        apply::delete(access, &self.created).await?;
        // A deleted workload needs no restart.
        self.restart(access).await.map(drop)
    }

    /// Restarts the workload; a Job is recreated. Returns whether the workload exists.
    async fn restart(&self, access: &Access) -> Result<bool, Error> {
        let Some(Restarted { kind, name, job }) = &self.restarts else { return Ok(true) };
        let client = access.client.clone();
        let namespace = &self.namespace;
        let restarted = match kind.as_str() {
            "Job" => {
                let Some(job) = job else { return Ok(false) };
                return jobs::restore(access, namespace, name, Value::clone(job)).await.map(|()| true);
            }
            "Deployment" => Api::<Deployment>::namespaced(client, namespace).restart(name).await.map(drop),
            "DaemonSet" => Api::<DaemonSet>::namespaced(client, namespace).restart(name).await.map(drop),
            _ => return Err(Error::input(format!("cannot restart the {kind} {namespace}/{name}: it keeps its pods"))),
        };
        match restarted {
            Ok(()) => Ok(true),
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(false),
            Err(error) => {
                Err(Error::harness(format!("cannot restart {kind} {namespace}/{name}: {}", error_message(&error))))
            }
        }
    }

    async fn revert(&self, access: &Access) -> Result<(), kube::Error> {
        if self.kind == CauseKind::Secret {
            let data = secret::with_values_back(&self.read(access).await?["data"]);
            return self.patch(access, &json!({"data": data})).await;
        }
        self.patch(access, &self.before).await
    }

    async fn patch(&self, access: &Access, patch: &Value) -> Result<(), kube::Error> {
        self.api(access).patch(&self.name, &PatchParams::default(), &Patch::Strategic(patch)).await.map(drop)
    }

    async fn read(&self, access: &Access) -> Result<Value, kube::Error> {
        self.api(access).get(&self.name).await.map(|object| json!(object))
    }

    /// The object's current values of the fields that `patch` sets.
    async fn values(&self, access: &Access, patch: &Value) -> Result<Value, Error> {
        let object = self.read(access).await.map_err(|error| self.error("read", &error))?;
        Ok(values(patch, &object))
    }

    fn api(&self, access: &Access) -> Api<DynamicObject> {
        let kind = match self.kind {
            CauseKind::Deployment => ApiResource::erase::<Deployment>(&()),
            CauseKind::StatefulSet => ApiResource::erase::<StatefulSet>(&()),
            CauseKind::DaemonSet => ApiResource::erase::<DaemonSet>(&()),
            CauseKind::Job => ApiResource::erase::<Job>(&()),
            CauseKind::Service => ApiResource::erase::<Service>(&()),
            CauseKind::ConfigMap => ApiResource::erase::<ConfigMap>(&()),
            CauseKind::Secret => ApiResource::erase::<Secret>(&()),
            CauseKind::Ingress => ApiResource::erase::<Ingress>(&()),
            CauseKind::NetworkPolicy => ApiResource::erase::<NetworkPolicy>(&()),
            CauseKind::HorizontalPodAutoscaler => ApiResource::erase::<HorizontalPodAutoscaler>(&()),
        };
        Api::namespaced_with(access.client.clone(), &self.namespace, &kind)
    }

    fn error(&self, doing: &str, error: &kube::Error) -> Error {
        let Self { kind, namespace, name, .. } = self;
        Error::harness(format!("cannot {doing} {} {namespace}/{name}: {}", kind.as_str(), error_message(error)))
    }
}

/// A mistake in an object.
pub struct Mistake {
    run: String,
    /// The wrong fields and their values.
    wrong: Value,
    /// The patch sent to the API server.
    patch: Value,
    /// The original values of those fields.
    before: Value,
    changed: Changed,
}

impl Mistake {
    /// Builds the mistake that a contract describes and records the object's current values. `restarts` is the workload
    /// that must restart to pick it up. Objects created with the mistake get the run label.
    ///
    /// # Errors
    /// The object cannot be read, or lacks a field that the mistake changes.
    pub async fn new(access: &Access, run: &str, cause: &Cause, restarts: Option<Restarted>) -> Result<Self, Error> {
        let namespace = cause.namespace.value.clone();
        let name = cause.name.value.clone();
        let mut created = cause.creates.clone();
        // The label keeps healing from deleting another owner's object of the same name.
        created.iter_mut().for_each(|object| apply::label(object, run));
        let mut changed = Changed { kind: cause.kind, namespace, name, before: Value::Null, created, restarts };
        let object = changed.read(access).await.map_err(|error| changed.error("read", &error))?;
        if let Some(restarted) = changed.restarts.as_mut().filter(|it| it.kind == "Job") {
            // Healing may run after the Job was deleted and before it was recreated.
            restarted.job = jobs::rerunnable(access, &changed.namespace, &restarted.name).await?.map(Box::new);
        }
        let wrong = cause.patch();
        let before = values(&wrong, &object);
        let mut patch = wrong.clone();
        match cause.kind {
            CauseKind::Secret => patch["data"] = secret::with_values_kept(&cause.data, &object["data"])?,
            CauseKind::Job => {
                let job = jobs::rerunnable(access, &changed.namespace, &changed.name).await?;
                changed.before = job.unwrap_or_default();
                patch = merged(&changed.before, &wrong);
            }
            _ => changed.before = before.clone(),
        }
        Ok(Self { run: run.to_owned(), wrong, patch, before, changed })
    }
}

#[async_trait]
impl Fault for Mistake {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(MistakeMade { changed: self.changed.clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let access = fault_context.cluster.access();
        let changed = &self.changed;
        if !changed.created.is_empty() {
            apply::apply(access, &self.run, changed.created.clone()).await?;
        }
        if changed.kind == CauseKind::Job {
            jobs::replace(access, &changed.namespace, &changed.name, self.patch.clone()).await?;
        } else {
            changed.patch(access, &self.patch).await.map_err(|error| changed.error("change", &error))?;
        }
        match changed.restart(access).await? {
            true => Ok(()),
            false => Err(Error::harness("the workload to restart does not exist")),
        }
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        match self.changed.values(fault_context.cluster.access(), &self.wrong).await {
            Ok(now) if now != self.before => Proof::Shown(FieldsChanged.into()),
            Ok(_) => Proof::Missing(FieldsUnexpected { are_as_before: true }.into()),
            Err(error) => Proof::Missing(error.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        match self.changed.values(fault_context.cluster.access(), &self.wrong).await {
            Ok(now) if now == self.before => Proof::Shown(FieldsRestored.into()),
            Ok(_) => Proof::Missing(FieldsUnexpected { are_as_before: false }.into()),
            Err(error) => Proof::Missing(error.into()),
        }
    }
}

/// Fields of an object have wrong values.
#[derive(Debug, Serialize, Deserialize)]
pub struct MistakeMade {
    pub changed: Changed,
}

#[async_trait]
impl Disturbance for MistakeMade {
    fn name() -> &'static str {
        "mistake"
    }

    fn description(&self) -> String {
        let Changed { kind, namespace, name, .. } = &self.changed;
        format!("give fields of {} {namespace}/{name} wrong values", kind.as_str())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.changed.correct(cluster.access()).await
    }
}
