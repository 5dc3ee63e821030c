//! Runs a short-lived helper pod. The pod is in a namespace of the deployment, because it needs the PVCs and image pull
//! secrets there.

use gauntlet_cluster::agent_pod::{self, AGENT_LABEL};
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, DeleteParams};
use serde_json::{Value, json};
use std::time::Duration;

/// The timeout for the pod's start, and for each command in it.
pub const WITHIN: Duration = Duration::from_secs(120);

pub const AGENT: &str = "agent";

pub struct OwnPod<'a> {
    pub ctx: &'a LiveContext,
    namespace: &'a str,
    name: String,
}

/// A container with enough resources to run a small server or to hold an archive.
pub fn container(name: &str, image: &str, mounts: &Value) -> Value {
    let mut container = agent_pod::container(name, image);
    container["resources"] =
        json!({"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "1", "memory": "512Mi"}});
    container["volumeMounts"] = mounts.clone();
    container
}

pub fn idle_agent(ctx: &LiveContext, mounts: &Value) -> Value {
    let mut agent = container(AGENT, ctx.cluster().agent_image(), mounts);
    agent["args"] = json!(["idle"]);
    agent["resources"]["limits"]["cpu"] = json!("500m");
    agent
}

impl<'a> OwnPod<'a> {
    pub fn new(ctx: &'a LiveContext, namespace: &'a str) -> Self {
        Self { ctx, namespace, name: format!("gauntlet-backup-{:x}", gauntlet_cluster::clock::now_us()) }
    }

    pub fn place<'b>(&'b self, container: &'b str) -> ContainerRef<'b> {
        ContainerRef { namespace: self.namespace, pod: &self.name, container }
    }

    /// Starts the pod, does the work, and deletes the pod in any case.
    pub async fn during<T>(&self, mut spec: Value, work: impl Future<Output = T>) -> Result<T, Error> {
        let Self { ctx, namespace, name } = self;
        spec["automountServiceAccountToken"] = json!(false);
        spec["enableServiceLinks"] = json!(false);
        spec["terminationGracePeriodSeconds"] = json!(1);
        let metadata = json!({"name": name, "namespace": namespace, "labels": {AGENT_LABEL: "backup"}});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec});
        own_pods::create(ctx.access(), &ctx.run, vec![pod], Namespaces::OfRun, WITHIN, ctx.progress()).await?;
        let done = match ctx.wait_for_pod(namespace, name, WITHIN).await {
            Ok(()) => Ok(work.await),
            Err(error) => Err(error),
        };
        let pods = Api::<Pod>::namespaced(ctx.access().client.clone(), namespace);
        pods.delete(name, &DeleteParams::default()).await.with_context(|| format!("cannot remove {name}"))?;
        done
    }
}
