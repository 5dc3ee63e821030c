//! `bad-release`: rolls out Deployments with one of four defects. Three of them keep the new pods from starting. With
//! the fourth, the pods start and replace the old ones before the release has to be rolled back.
//!
//! Healing restores the changed fields directly, so it works even if the Deployment keeps no revision history. To roll
//! back as `kubectl rollout undo` does, use [`rollout_history::roll_back`].

use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Reach, Site, some, targets_in};
use crate::target::Targets;
use crate::{Disturbance, rollout_history};
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::access::{Access, error_message, unless_missing};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Situation;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;
use kube::api::{Api, Patch, PatchParams};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

findings! {
    NoRollingDeployment = "no-rolling-deployment" => "no Deployment keeps old pods while a release starts";
    ReleaseRefused { message: String } = "release-refused" => format!("the API refuses the bad release: {message}");
    ReleaseCannotStart { deployments: usize } = "release-cannot-start"
        => format!("new pods of {} cannot start", plural(*deployments, "Deployment"));
    ReleaseRolledOut { deployments: usize } = "release-rolled-out"
        => format!("new pods of {} have taken over", plural(*deployments, "Deployment"));
    pub ReleaseGone = "release-gone" => "no pod of the release is left";
}

/// Timeout for controllers to create the release's pods and for nodes to try to start them. Also applies to the
/// rollback.
const SHOWS_WITHIN: Duration = Duration::from_secs(60);

/// Timeout for a rollout whose pods do start, one after the other.
const ROLLED_OUT_WITHIN: Duration = Duration::from_secs(300);

/// An image that no node can pull: names under `invalid` never resolve (RFC 6761).
const MISSING_IMAGE: &str = "gauntlet.invalid/release-without-an-image:1";

/// A program that no image has.
const MISSING_PROGRAM: &str = "/gauntlet-release-without-a-program";

/// A ConfigMap that does not exist.
const MISSING_CONFIG_MAP: &str = "gauntlet-release-without-settings";

/// The environment variable that distinguishes releases of the same program.
const VARIABLE: &str = "GAUNTLET_RELEASE";

/// Timeout for a rollout or rollback of a release with this defect.
fn shows_within(defect: Defect) -> Duration {
    if defect == Defect::Unnoticed { ROLLED_OUT_WITHIN } else { SHOWS_WITHIN }
}

pub(super) const RELEASE_FAILED: Situation =
    Situation::planned("release-failed", "while bad releases are rolled out", "after the rollback of a bad release");

/// A release that has to be rolled back.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BadRelease {
    /// The Deployments.
    pub of: Targets,
    /// What the new pods lack: their `image`, `program` or `settings`. With `unnoticed`, the pods start normally.
    #[schemars(with = "String")]
    pub defect: Defect,
}

#[async_trait]
impl Kind for BadRelease {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Workloads).has(Effect::BadRelease).during(RELEASE_FAILED)
    }

    /// The Deployments that keep their old pods during a release. A Deployment that an operator owns is left out, since
    /// the operator would undo the release.
    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        let mut released = Vec::new();
        for deployment in &ctx.view().snapshot().deployments {
            let workload =
                WorkloadRef::new("Deployment", deployment.namespace().unwrap_or_default(), deployment.name_any());
            if !ctx.workloads.contains(&workload) || !deployment.owner_references().is_empty() {
                continue;
            }
            if keeps_old_pods(deployment) {
                released.push(workload);
            } else {
                ctx.progress().note(&format!(
                    "Deployment {} is left as it is: a release of it stops its only pod",
                    workload.name
                ));
            }
        }
        if self.defect == Defect::Image {
            for release in with_defect(ctx, &released, Defect::Image) {
                if let Some(message) = release.refusal(ctx.access()).await? {
                    return Ok(Err(ReleaseRefused { message }.into()));
                }
            }
        }
        Ok(some(released, NoRollingDeployment))
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let releases = with_defect(site.ctx, &site.chosen.workloads, self.defect);
        if releases.is_empty() {
            return Ok(Injection::default());
        }
        let rolled_back =
            releases.iter().map(|release| (release.namespace.clone(), release.deployment.clone())).collect();
        Ok(Injection { rolled_back, ..Injection::of([FailingRelease { releases }]) })
    }
}

pub(super) fn deployment(ctx: &LiveContext, namespace: &str, name: &str) -> Option<Arc<Deployment>> {
    let mut deployments = ctx.view().snapshot().deployments.into_iter();
    deployments.find(|deployment| deployment.name_any() == name && deployment.namespace().as_deref() == Some(namespace))
}

/// The releases with this defect, for the Deployments among the workloads.
fn with_defect(ctx: &LiveContext, workloads: &[WorkloadRef], defect: Defect) -> Vec<Release> {
    let deployments = workloads.iter().filter_map(|workload| deployment(ctx, &workload.namespace, &workload.name));
    deployments.filter_map(|deployment| Release::from_deployment(&deployment, defect)).collect()
}

/// Whether the old pods are expected to keep serving while a new release starts. This is not expected of a single
/// replica with the `Recreate` strategy, since two pods usually cannot share its volume. A Deployment that an operator
/// owns is also excluded, since the operator would revert the release.
pub(super) fn keeps_old_pods(deployment: &Deployment) -> bool {
    let Some(spec) = &deployment.spec else { return false };
    let recreates = spec.strategy.as_ref().is_some_and(|strategy| strategy.type_.as_deref() == Some("Recreate"));
    let replicas = spec.replicas.unwrap_or(1);
    let is_rolled = spec.paused != Some(true) && deployment.owner_references().is_empty();
    is_rolled && replicas > 0 && (replicas > 1 || !recreates)
}

/// A bad release of one Deployment. The release changes only the Deployment's first container.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Release {
    pub namespace: String,
    pub deployment: String,
    pub container: String,
    /// The container's original image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// The container's original command; `None` if it uses the image's entrypoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Vec<String>>,
    #[serde(default)]
    pub defect: Defect,
}

impl Release {
    /// A release based on the Deployment's current spec; `None` if it has no containers.
    pub fn from_deployment(deployment: &Deployment, defect: Defect) -> Option<Self> {
        let container = deployment.spec.as_ref()?.template.spec.as_ref()?.containers.first()?;
        Some(Self {
            namespace: deployment.namespace()?,
            deployment: deployment.name_any(),
            container: container.name.clone(),
            image: container.image.clone(),
            command: container.command.clone(),
            defect,
        })
    }

    /// Restores the changed fields. Does nothing if the Deployment was rolled back or deleted.
    pub async fn restore(&self, access: &Access) -> Result<(), Error> {
        let before = match self.defect {
            Defect::Image => json!({"image": self.image}),
            Defect::Program => json!({"command": self.command}),
            Defect::Settings | Defect::Unnoticed => json!({"env": [{"name": VARIABLE, "$patch": "delete"}]}),
        };
        let restored = unless_missing(self.patch(access, before, &PatchParams::default()).await);
        restored.map_err(|error| self.error("revert the release of", &error))
    }

    /// Dry-runs the release, and returns the API's message if the release is refused. For example, an admission policy
    /// may allow images only from certain registries.
    ///
    /// # Errors
    /// An API request failed for another reason.
    pub async fn refusal(&self, access: &Access) -> Result<Option<String>, Error> {
        match self.patch(access, self.change(), &PatchParams::default().dry_run()).await {
            Ok(()) => Ok(None),
            Err(kube::Error::Api(status)) if [400, 403, 422].contains(&status.code) => Ok(Some(status.message)),
            Err(error) => Err(self.error("try a release of", &error)),
        }
    }

    async fn roll_out(&self, access: &Access) -> Result<(), Error> {
        self.patch(access, self.change(), &PatchParams::default()).await.map_err(|error| self.error("release", &error))
    }

    /// The fields of the container that give it the defect.
    fn change(&self) -> Value {
        let missing_source = json!({"configMapKeyRef": {"name": MISSING_CONFIG_MAP, "key": "setting"}});
        match self.defect {
            Defect::Image => json!({"image": MISSING_IMAGE}),
            Defect::Program => json!({"command": [MISSING_PROGRAM]}),
            Defect::Settings => json!({"env": [{"name": VARIABLE, "valueFrom": missing_source}]}),
            Defect::Unnoticed => json!({"env": [{"name": VARIABLE, "value": "bad"}]}),
        }
    }

    /// Changes fields of the container.
    async fn patch(&self, access: &Access, mut container: Value, params: &PatchParams) -> Result<(), kube::Error> {
        container["name"] = self.container.as_str().into();
        let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}});
        let api: Api<Deployment> = Api::namespaced(access.client.clone(), &self.namespace);
        api.patch(&self.deployment, params, &Patch::Strategic(patch)).await.map(drop)
    }

    fn error(&self, doing: &str, error: &kube::Error) -> Error {
        Error::harness(format!("cannot {doing} {}/{}: {}", self.namespace, self.deployment, error_message(error)))
    }

    fn workload(&self) -> WorkloadRef {
        WorkloadRef::new("Deployment", &self.namespace, &self.deployment)
    }

    /// Whether a pod belongs to the release.
    fn includes_pod(&self, pod: &Pod) -> bool {
        let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
        containers.any(|container| match self.defect {
            Defect::Image => container.image.as_deref() == Some(MISSING_IMAGE),
            Defect::Program => container.command.as_ref().is_some_and(|command| *command == [MISSING_PROGRAM]),
            Defect::Settings | Defect::Unnoticed => {
                container.env.iter().flatten().any(|variable| variable.name == VARIABLE)
            }
        })
    }

    /// Checks that the rollout has gone as far as it can. Depending on the defect, either a new pod has failed to
    /// start, or all pods run the new release.
    fn is_rolled_out(&self, snapshot: &Snapshot) -> Result<(), NotYet> {
        if self.defect == Defect::Unnoticed {
            return self.has_taken_over(snapshot);
        }
        let workload = self.workload();
        let mut pods = workload.pods(snapshot).filter(|pod| self.includes_pod(pod));
        match pods.any(|pod| cannot_run(pod, &self.container)) || self.has_replica_failure(snapshot) {
            true => Ok(()),
            false => Err(not_yet!("no pod of {} has failed to start yet", self.deployment)),
        }
    }

    /// Checks that all pods belong to the release and are ready, and that the controller has deleted the ReplicaSets
    /// beyond `revisionHistoryLimit`.
    fn has_taken_over(&self, snapshot: &Snapshot) -> Result<(), NotYet> {
        let deployment = self.find_deployment(snapshot).ok_or_else(|| not_yet!("{} is gone", self.deployment))?;
        let workload = self.workload();
        let pods: Vec<&Arc<Pod>> = workload.pods(snapshot).collect();
        let wanted = deployment.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
        let ready_new_pods = pods.iter().filter(|pod| self.includes_pod(pod) && is_ready(pod)).count();
        if ready_new_pods < pods.len() || ready_new_pods < usize::try_from(wanted).unwrap_or(0) {
            return Err(not_yet!("{ready_new_pods} of {wanted} pods of {} run the release", self.deployment));
        }
        match rollout_history::is_trimmed(deployment, snapshot.replica_sets.iter().map(AsRef::as_ref)) {
            true => Ok(()),
            false => Err(not_yet!("{} still has more revisions than it keeps", self.deployment)),
        }
    }

    fn find_deployment<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a Deployment> {
        gauntlet_cluster::ready::find(&snapshot.deployments, (&self.namespace, &self.deployment)).map(AsRef::as_ref)
    }

    /// Whether the API rejects new pods of the Deployment: an exhausted quota also stops a release.
    fn has_replica_failure(&self, snapshot: &Snapshot) -> bool {
        let status = self.find_deployment(snapshot).and_then(|workload| workload.status.as_ref());
        let conditions = status.iter().flat_map(|status| status.conditions.iter().flatten());
        conditions.into_iter().any(|condition| condition.type_ == "ReplicaFailure" && condition.status == "True")
    }
}

/// Whether the container failed to start, or the pod is unschedulable.
fn cannot_run(pod: &Pod, container: &str) -> bool {
    let Some(status) = &pod.status else { return false };
    let unscheduled = status
        .conditions
        .iter()
        .flatten()
        .any(|condition| condition.type_ == "PodScheduled" && condition.reason.as_deref() == Some("Unschedulable"));
    let statuses = status.container_statuses.iter().flatten();
    unscheduled || statuses.into_iter().any(|status| status.name == container && has_failed(status))
}

/// Whether the container has terminated, or is waiting because of an error. Waiting for a normal start, as with
/// `ContainerCreating`, does not count.
fn has_failed(status: &ContainerStatus) -> bool {
    let Some(state) = &status.state else { return false };
    let reason = state.waiting.as_ref().and_then(|waiting| waiting.reason.as_deref());
    state.terminated.is_some()
        || reason.is_some_and(|reason| !["ContainerCreating", "PodInitializing"].contains(&reason))
}

/// A release of several Deployments at once, all with the same defect.
#[derive(Debug, Serialize, Deserialize)]
pub struct FailingRelease {
    releases: Vec<Release>,
}

impl FailingRelease {
    fn defect(&self) -> Defect {
        self.releases.first().map(|release| release.defect).unwrap_or_default()
    }
}

#[async_trait]
impl Disturbance for FailingRelease {
    fn description(&self) -> String {
        let deployments: Vec<&str> = self.releases.iter().map(|release| release.deployment.as_str()).collect();
        let what = match self.defect() {
            Defect::Image => "whose image cannot be pulled",
            Defect::Program => "without a program",
            Defect::Settings => "without its settings",
            Defect::Unnoticed => "that starts but is faulty",
        };
        format!("roll out a release of {} {what}", deployments.join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let access = ctx.cluster.access();
        try_join_all(self.releases.iter().map(|release| release.roll_out(access))).await.map(drop)
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let deployments = self.releases.len();
        let (what, shown) = match self.defect() {
            Defect::Image | Defect::Program | Defect::Settings => {
                ("pods of the release to fail", Finding::from(ReleaseCannotStart { deployments }))
            }
            Defect::Unnoticed => ("pods of the release to take over", Finding::from(ReleaseRolledOut { deployments })),
        };
        let is_out = |snapshot: &Snapshot| self.releases.iter().try_for_each(|release| release.is_rolled_out(snapshot));
        ctx.prove(what, shows_within(self.defect()), is_out, shown).await
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        try_join_all(self.releases.iter().map(|release| release.restore(cluster.access()))).await.map(drop)
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let gone = |snapshot: &Snapshot| {
            let left = self.releases.iter().find(|release| snapshot.pods.iter().any(|pod| release.includes_pod(pod)));
            left.map_or(Ok(()), |release| Err(not_yet!("{} still has pods of the release", release.deployment)))
        };

        ctx.prove("pods of the release to be deleted", shows_within(self.defect()), gone, ReleaseGone).await
    }
}

/// What is wrong with a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Defect {
    /// The image cannot be pulled.
    Image,
    /// The container's command does not exist.
    #[default]
    Program,
    /// The container reads a variable from a ConfigMap that does not exist.
    Settings,
    /// The pods start, and the defect shows only after they have replaced the old ones.
    Unnoticed,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_has_failed_once_its_container_was_tried_or_no_node_takes_it() {
        let waiting = |reason: &str| json!({"waiting": {"reason": reason}});
        for (state, conditions, expected) in [
            (waiting("ContainerCreating"), json!([]), false),
            (waiting("PodInitializing"), json!([]), false),
            (waiting("CrashLoopBackOff"), json!([]), true),
            (waiting("ImagePullBackOff"), json!([]), true),
            (waiting("CreateContainerError"), json!([]), true),
            (json!({"terminated": {"exitCode": 128}}), json!([]), true),
            (json!({"running": {}}), json!([]), false),
            (json!({}), json!([{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]), true),
        ] {
            let status: Value = json!({"name": "web", "image": "i", "imageID": "", "ready": false, "restartCount": 0,
                "state": state});
            let pod = json!({"status": {"conditions": conditions, "containerStatuses": [status]}});
            assert_eq!(cannot_run(&serde_json::from_value(pod).unwrap(), "web"), expected, "{state}");
        }
    }

    #[test]
    fn a_release_that_starts_is_out_once_no_other_pod_is_left() {
        let deployment = json!({
            "metadata": {"name": "web", "namespace": "shop"},
            "spec": {"replicas": 1, "selector": {}, "template": {"spec": {"containers": [{"name": "web"}]}}},
        });
        let deployment: Deployment = serde_json::from_value(deployment).unwrap();
        let release = Release::from_deployment(&deployment, Defect::Unnoticed).unwrap();
        let pod = |variable: &str, ready: &str| {
            let owner =
                json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "uid": "u", "controller": true});
            let pod = json!({"metadata": {"name": "web-1-a", "namespace": "shop", "labels": {"pod-template-hash": "1"},
                "ownerReferences": [owner]}, "spec": {"containers": [{"name": "web", "env": [{"name": variable}]}]},
                "status": {"conditions": [{"type": "Ready", "status": ready}]}});
            Arc::new(serde_json::from_value::<Pod>(pod).unwrap())
        };
        for (pods, expected) in [
            (vec![pod("OTHER", "True")], false),
            (vec![pod(VARIABLE, "False")], false),
            (vec![pod(VARIABLE, "True"), pod("OTHER", "True")], false),
            (vec![pod(VARIABLE, "True")], true),
        ] {
            let snapshot = Snapshot { pods, deployments: vec![Arc::new(deployment.clone())], ..Snapshot::default() };
            assert_eq!(release.is_rolled_out(&snapshot).is_ok(), expected);
        }
    }

    #[test]
    fn a_release_knows_what_its_deployment_ran_before() {
        let container = json!({"name": "web", "image": "web:1", "command": ["/web"]});
        let deployment = json!({"metadata": {"name": "web", "namespace": "shop"}, "spec": {"selector": {},
            "template": {"spec": {"containers": [container, {"name": "sidecar"}]}}}});
        let release = Release::from_deployment(&serde_json::from_value(deployment).unwrap(), Defect::Program).unwrap();
        assert_eq!(release.image.as_deref(), Some("web:1"));
        assert_eq!((release.container.as_str(), release.command), ("web", Some(vec!["/web".to_owned()])));
    }

    #[test]
    fn single_replica_with_recreate_is_skipped() {
        for (replicas, strategy, paused, expected) in [
            (1, "RollingUpdate", false, true),
            (1, "Recreate", false, false),
            // With several replicas, one is expected to stay available, even with `Recreate`.
            (3, "Recreate", false, true),
            (3, "RollingUpdate", true, false),
            (0, "RollingUpdate", false, false),
        ] {
            let spec = json!({"replicas": replicas, "strategy": {"type": strategy}, "paused": paused, "selector": {},
                "template": {}});
            let deployment = serde_json::from_value(json!({"spec": spec})).unwrap();
            assert_eq!(keeps_old_pods(&deployment), expected, "{replicas} {strategy} {paused}");
        }
    }
}
