//! A pod that runs the agent. A client's pod stays on the cluster, and is reused for load sessions and one-off
//! commands.

use super::client::Client;
use super::{admission, own, pods, record_hosts};
use gauntlet_cluster::access::unless_missing;
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL, CLIENT};
use gauntlet_cluster::exec::{self, ContainerRef, Output, Unanswered};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::{ownership, ready};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::contract::store::Store;
use gauntlet_model::credentials;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{Api, DeleteParams};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

const RUNNING_WITHIN: Duration = Duration::from_secs(90);

/// A running pod of the agent.
pub struct ToolPod<'a> {
    ctx: &'a LiveContext,
    namespace: String,
    name: String,
}

impl<'a> ToolPod<'a> {
    /// Returns the pod of a client, after creating the NetworkPolicies that let the client reach its target.
    ///
    /// # Errors
    /// The pod does not start.
    pub async fn client(ctx: &'a LiveContext, client: &Client<'a>) -> Result<Self, Error> {
        admission::admit(ctx, std::slice::from_ref(client), vec![]).await?;
        Self::find_or_start(ctx, client).await
    }

    /// A pod that NetworkPolicies admit to a store, but that has no credentials for it. All stores share this pod.
    ///
    /// # Errors
    /// The pod does not start.
    pub async fn without_credentials(ctx: &'a LiveContext, store: &Store) -> Result<Self, Error> {
        admission::admit(ctx, &[Client::Store(store)], vec![]).await?;
        Self::find_or_start(ctx, &Client::Services).await
    }

    /// Returns the pod of a client, and starts one unless a pod with the system's current Secrets is running.
    pub async fn find_or_start(ctx: &'a LiveContext, client: &Client<'a>) -> Result<Self, Error> {
        let mut objects = secrets(ctx, client).await?;
        objects.push(pods::pod(
            ctx.overlay_contract(),
            client,
            ctx.cluster().agent_image(),
            ctx.cluster().reserved_node(),
        ));
        let namespace = pods::add_namespace(&ctx.run, client, &mut objects);
        let pod = Self { ctx, namespace, name: pods::name(client) };
        match ctx.view().snapshot().pod(&pod.namespace, &pod.name) {
            Some(found) if ready::is_ready(found) => return Ok(pod),
            // No controller replaces this pod after an eviction.
            Some(found) if ready::is_finished(found) => pod.remove().await?,
            _ => {}
        }
        pod.start(objects).await
    }

    /// Starts an idle pod on `node`. Gauntlet makes test connections from this pod to prove that a fault took effect.
    ///
    /// # Errors
    /// The pod does not start.
    pub async fn on_node(ctx: &'a LiveContext, node: &str) -> Result<Self, Error> {
        let namespace = ownership::name(&ctx.run, &format!("{}-tool", ctx.slug));
        let name = "gauntlet-node-probe";
        let mut container = agent_pod::container("agent", ctx.cluster().agent_image());
        container["args"] = json!(["idle"]);
        let spec = json!({"automountServiceAccountToken": false, "securityContext": agent_pod::security(),
            "affinity": agent_pod::on_node(node), "containers": [container]});
        let metadata = json!({"name": name, "namespace": namespace, "labels": {AGENT_LABEL: CLIENT}});
        let objects = vec![
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}),
        ];
        Self { ctx, namespace, name: name.to_owned() }.start(objects).await
    }

    /// Deletes the pod, which would otherwise keep its node from being drained.
    pub async fn remove(&self) -> Result<(), Error> {
        let pods = Api::<Pod>::namespaced(self.ctx.access().client.clone(), &self.namespace);
        let deleted = pods.delete(&self.name, &DeleteParams::default().grace_period(0)).await;
        unless_missing(deleted).with_context(|| format!("cannot remove {}", self.name))
    }

    async fn start(self, objects: Vec<Value>) -> Result<Self, Error> {
        let Self { ctx, name, .. } = &self;
        let created =
            own_pods::create(ctx.access(), &ctx.run, objects, Namespaces::OfRun, RUNNING_WITHIN, ctx.progress()).await;
        created.map_err(|error| error.doing(format!("cannot start {name}")))?;
        ctx.wait_for_pod(&self.namespace, name, RUNNING_WITHIN).await?;
        Ok(self)
    }

    /// Runs an `agent` command once. Returns its stdout, or its stderr as the error.
    ///
    /// # Errors
    /// The command failed or timed out; it may still have taken effect.
    pub async fn exec(&self, args: &[&str], within: Duration) -> Result<String, Unanswered> {
        stdout_or_error(args, exec::exec(self.ctx.access(), self.place(), &command(args), within).await)
    }

    /// Like `exec`, but also passes `line` on stdin. Unlike arguments, stdin does not appear in the API server's audit
    /// log.
    pub async fn exec_with_line(&self, args: &[&str], line: &str, within: Duration) -> Result<String, Unanswered> {
        stdout_or_error(args, exec::exec_with_line(self.ctx.access(), self.place(), &command(args), line, within).await)
    }

    /// Like `exec`, for a read-only command that may be retried.
    pub async fn exec_read_only(&self, args: &[&str], within: Duration) -> Result<String, Unanswered> {
        stdout_or_error(args, exec::exec_read_only(self.ctx.access(), self.place(), &command(args), within).await)
    }

    /// The agent's container in this pod.
    pub fn place(&self) -> ContainerRef<'_> {
        ContainerRef { namespace: &self.namespace, pod: &self.name, container: "agent" }
    }
}

/// The Secrets that a client needs: its credentials, and copies of the system's Secrets.
async fn secrets(ctx: &LiveContext, client: &Client<'_>) -> Result<Vec<Value>, Error> {
    let mut objects = match client {
        Client::Store(store) | Client::Pinned(store, _) | Client::Proxied(store, _) => {
            let credentials = crate::credentials::current(ctx, store).await?;
            vec![pods::credentials(json!({credentials::VARIABLE: json!(credentials).to_string()}))]
        }
        Client::Records(records) => {
            let hosts = record_hosts::hosts(ctx, records).await?;
            let namespace = hosts.first().map_or("default", |host| &host.namespace);
            vec![pods::credentials(json!(record_hosts::credentials(ctx, records, namespace).await?))]
        }
        Client::Own(client) => own::settings(ctx, client).await?,
        _ => vec![],
    };
    for secret in BTreeSet::from_iter(client.secrets(ctx.overlay_contract())) {
        let api: Api<Secret> = Api::namespaced(ctx.access().client.clone(), secret.namespace);
        let doing = || format!("cannot read secret {}/{}", secret.namespace, secret.name);
        let found = api.get(secret.name).await.with_context(doing)?;
        objects.push(json!({"apiVersion": "v1", "kind": "Secret", "type": found.type_, "data": found.data,
            "metadata": {"name": secret.copy_name()}}));
    }
    Ok(objects)
}

fn command<'a>(args: &[&'a str]) -> Vec<&'a str> {
    ["/gauntlet", "agent"].iter().chain(args).copied().collect()
}

fn stdout_or_error(args: &[&str], output: Result<Output, Error>) -> Result<String, Unanswered> {
    match output {
        Ok(output) if output.success() => Ok(output.stdout),
        Ok(output) => {
            let stderr = output.stderr.trim();
            Err(Unanswered::Failed(format!("`{}` exited with {}: {stderr}", args.join(" "), output.code)))
        }
        Err(error) => Err(error.into()),
    }
}
