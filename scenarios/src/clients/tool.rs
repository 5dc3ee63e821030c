//! A harness pod that reaches a store as its clients do, and runs one-off commands against it.

use super::client::{Client, Load, Placement};
use super::fleet::prerequisites;
use super::pods;
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL, CLIENT};
use gauntlet_cluster::exec::{self, ContainerRef, Output};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{ownership, ready};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

const RUNNING_WITHIN: Duration = Duration::from_secs(90);

/// A harness pod for one-off commands.
pub struct ToolPod<'a> {
    ctx: &'a ScenarioContext,
    namespace: String,
    name: String,
}

impl<'a> ToolPod<'a> {
    /// Starts a pod that can reach the client's target.
    ///
    /// # Errors
    /// The pod does not start.
    pub async fn client(ctx: &'a ScenarioContext, client: &Client<'a>) -> Result<Self, Error> {
        Self::client_beside(ctx, client, "tool").await
    }

    /// Like [`ToolPod::client`]; `part` distinguishes the pod from others of the scenario.
    ///
    /// # Errors
    /// As [`ToolPod::client`].
    pub async fn client_beside(ctx: &'a ScenarioContext, client: &Client<'a>, part: &str) -> Result<Self, Error> {
        let node = ctx.cluster().reserved_node().map(str::to_owned);
        let load = Load::every_ms(0);
        let image = ctx.cluster().agent_image().to_owned();
        let fleet = format!("{}-{part}", ctx.slug());
        let run = ctx.run.clone();
        let placement = Placement {
            run,
            fleet,
            node,
            image,
            load,
            seed: ctx.seed,
            settled_within: None,
            addresses: BTreeMap::new(),
            tokens: super::fleet::valid_tokens(ctx).await?,
        };
        let mut objects = pods::policies(ctx.deployment(), std::slice::from_ref(client));
        objects.push(pods::namespace(&placement));
        objects.extend(prerequisites(ctx, std::slice::from_ref(client), &placement).await?);
        objects.push(pods::pod(ctx.deployment(), client, &placement));
        Self::start(ctx, placement.namespace(), placement.pod_name(client), objects).await
    }

    /// Starts a pod on this node that only exists, for connections that prove a fault.
    ///
    /// # Errors
    /// The pod does not start.
    pub async fn on_node(ctx: &'a ScenarioContext, node: &str) -> Result<Self, Error> {
        let namespace = ownership::name(&ctx.run, &format!("{}-tool", ctx.slug()));
        let name = "gauntlet-witness";
        let mut container = agent_pod::container("agent", ctx.cluster().agent_image());
        container["args"] = json!(["idle"]);
        let spec = json!({"automountServiceAccountToken": false, "securityContext": agent_pod::security(),
            "affinity": agent_pod::on_node(node), "containers": [container]});
        let metadata = json!({"name": name, "namespace": namespace, "labels": {AGENT_LABEL: CLIENT}});
        let objects = vec![
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}),
        ];
        Self::start(ctx, namespace, name.to_owned(), objects).await
    }

    /// Deletes the pod, which would otherwise keep its node from being drained.
    ///
    /// # Errors
    /// The API refuses.
    pub async fn remove(self) -> Result<(), Error> {
        let pods = Api::<Pod>::namespaced(self.ctx.access().client.clone(), &self.namespace);
        let deleted = pods.delete(&self.name, &DeleteParams::default().grace_period(0)).await;
        deleted.map(drop).with_context(|| format!("cannot remove {}", self.name))
    }

    async fn start(
        ctx: &'a ScenarioContext,
        namespace: String,
        name: String,
        objects: Vec<Value>,
    ) -> Result<Self, Error> {
        let created =
            own_pods::create(ctx.access(), &ctx.run, objects, Namespaces::OfRun, RUNNING_WITHIN, ctx.progress()).await;
        created.map_err(|error| error.doing(format!("cannot start {name}")))?;
        let up = |snapshot: &Snapshot| {
            let is_it = |pod: &Pod| pod.name_any() == name && pod.namespace().as_ref() == Some(&namespace);
            let pod = snapshot.pods.iter().find(|pod| is_it(pod)).ok_or("it does not exist")?;
            if ready::is_ready(pod) { Ok(()) } else { Err(ready::pod_problem(pod).unwrap_or_default()) }
        };
        ctx.view().until(&format!("{name} to run"), RUNNING_WITHIN, ctx.progress(), up).await?;
        Ok(Self { ctx, namespace, name })
    }

    /// Runs an `agent` command once. Returns its stdout, or its stderr as the error.
    ///
    /// # Errors
    /// The command failed or timed out; it may still have taken effect.
    pub async fn exec(&self, words: &[&str], within: Duration) -> Result<String, String> {
        printed(words, exec::exec(self.ctx.access(), self.place(), &command(words), within).await)
    }

    /// Like `exec`, for a read-only command that may be retried.
    ///
    /// # Errors
    /// The command failed or timed out.
    pub async fn exec_read_only(&self, words: &[&str], within: Duration) -> Result<String, String> {
        printed(words, exec::exec_read_only(self.ctx.access(), self.place(), &command(words), within).await)
    }

    fn place(&self) -> ContainerRef<'_> {
        ContainerRef { namespace: &self.namespace, pod: &self.name, container: "agent" }
    }
}

fn command<'a>(words: &[&'a str]) -> Vec<&'a str> {
    ["/gauntlet", "agent"].iter().chain(words).copied().collect()
}

fn printed(words: &[&str], output: Result<Output, Error>) -> Result<String, String> {
    match output {
        Ok(output) if output.success() => Ok(output.stdout),
        Ok(output) => {
            let stderr = output.stderr.trim();
            Err(format!("`{}` exited with {}: {stderr}", words.join(" "), output.code))
        }
        Err(error) => Err(error.message),
    }
}
