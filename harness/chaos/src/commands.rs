//! Saves the cluster state that documented commands may change, so that it can be restored whether or not they succeed.

use crate::disturbance::Disturbance;
use crate::mistake::Changed;
use async_trait::async_trait;
use futures::future::{join_all, try_join_all};
use gauntlet_cluster::access::Access;
use gauntlet_cluster::{Cluster, jobs, nodes};
use gauntlet_core::Error;
use gauntlet_core::contract::cause::CauseKind;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Container;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

/// Saved state: Deployment images, existing Jobs, and schedulable nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SavedState {
    deployments: Vec<Changed>,
    jobs: Vec<Value>,
    #[serde(default)]
    nodes: Vec<String>,
}

impl SavedState {
    /// Captures the current state. Jobs are given by namespace and name.
    ///
    /// # Errors
    /// An API request failed.
    pub async fn capture(
        access: &Access,
        deployments: &[&Arc<Deployment>],
        jobs: &[(&str, &str)],
        nodes: Vec<String>,
    ) -> Result<Self, Error> {
        let jobs = jobs.iter().map(async |(namespace, name)| jobs::rerunnable(access, namespace, name).await);
        let jobs = try_join_all(jobs).await?.into_iter().flatten().collect();
        Ok(Self { deployments: deployments.iter().map(|deployment| images(deployment)).collect(), jobs, nodes })
    }

    /// Restores Deployment images, recreates deleted Jobs, and uncordons the nodes.
    ///
    /// # Errors
    /// An API request failed.
    pub async fn restore(&self, access: &Access) -> Result<(), Error> {
        try_join_all(self.deployments.iter().map(|deployment| deployment.correct(access))).await?;
        for job in &self.jobs {
            let [namespace, name] = ["namespace", "name"].map(|key| job["metadata"][key].as_str().unwrap_or_default());
            if jobs::rerunnable(access, namespace, name).await?.is_none() {
                jobs::restore(access, namespace, name, job.clone()).await?;
            }
        }
        // An error for one node must not leave the others cordoned.
        join_all(self.nodes.iter().map(|node| nodes::uncordon(access, node))).await.into_iter().collect()
    }
}

/// A patch that restores the Deployment's current images.
fn images(deployment: &Deployment) -> Changed {
    let pods = deployment.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
    let images = |containers: &[Container]| -> Vec<Value> {
        containers.iter().map(|container| json!({"name": container.name, "image": container.image})).collect()
    };
    let mut spec = json!({"containers": images(pods.map_or(&[][..], |pods| pods.containers.as_slice()))});
    if let Some(first) = pods.and_then(|pods| pods.init_containers.as_ref()) {
        spec["initContainers"] = images(first).into();
    }
    Changed {
        kind: CauseKind::Deployment,
        namespace: deployment.namespace().unwrap_or_default(),
        name: deployment.name_any(),
        before: json!({"spec": {"template": {"spec": spec}}}),
        created: vec![],
        restarts: None,
    }
}

/// Documented commands were run; `before` is the state to restore.
#[derive(Debug, Serialize, Deserialize)]
pub struct CommandsRun {
    pub headings: Vec<String>,
    pub before: SavedState,
}

#[async_trait]
impl Disturbance for CommandsRun {
    fn name() -> &'static str {
        "commands"
    }

    fn description(&self) -> String {
        format!("run the documented commands of {}", self.headings.join(", "))
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.before.restore(cluster.access()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deployment_gets_its_images_back_and_nothing_else() {
        let container = json!({"name": "web", "image": "shop/web:1", "env": [{"name": "PASSWORD", "value": "secret"}]});
        let pods = json!({"containers": [container], "initContainers": [{"name": "wait", "image": "busybox"}]});
        let deployment = json!({"metadata": {"name": "web", "namespace": "shop"},
            "spec": {"selector": {}, "template": {"spec": pods}}});
        let changed = images(&serde_json::from_value(deployment).unwrap());
        let expected = json!({"containers": [{"name": "web", "image": "shop/web:1"}],
            "initContainers": [{"name": "wait", "image": "busybox"}]});
        assert_eq!(changed.before["spec"]["template"]["spec"], expected);
        assert_eq!((changed.namespace.as_str(), changed.name.as_str()), ("shop", "web"));
    }
}
