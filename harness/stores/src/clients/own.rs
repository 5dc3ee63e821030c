//! Builds the pod for a client program that the user has written. An init container copies the agent into the user's
//! container, where the agent starts the user's program.

use super::inferred;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::{agent_pod, apply};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::workload::{PodReference, RequiredObject, references};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::own_client::OwnClient;
use serde_json::{Value, json};

/// Where the volume with the agent is mounted.
const DIRECTORY: &str = "/.gauntlet";

/// The command that starts the agent in the user's image.
pub const AGENT: &[&str] = &["/.gauntlet/loader", "--library-path", DIRECTORY, "/.gauntlet/gauntlet", "agent"];

fn namespace<'a>(deployment: OverlayContract<'a>, client: &OwnClient) -> &'a str {
    deployment.workload(&client.workload).map_or("default", |workload| &workload.namespace.value)
}

/// The pod spec for a user's client. The pod runs as the user that the container or its image specifies.
pub fn spec(deployment: OverlayContract<'_>, client: &OwnClient, agent_image: &str) -> Value {
    let mount = json!({"name": "agent", "mountPath": DIRECTORY});
    let mut install = agent_pod::guest_container("install", agent_image);
    install["args"] = json!(["install", DIRECTORY]);
    install["volumeMounts"] = json!([mount]);
    let mut container = client.container.clone();
    container["name"] = "agent".into();
    container["command"] = json!([AGENT, &["client", "records", "--"]].concat());
    container["args"] = client.command().cloned().collect();
    container["volumeMounts"] = json!([mount, {"name": "history", "mountPath": "/history"}]);
    json!({
        "initContainers": [install],
        "containers": [container],
        "volumes": [{"name": "agent", "emptyDir": {}}, {"name": "history", "emptyDir": {}}],
        // Servers may advertise short host names to their clients, as the members of a replica set do.
        "dnsConfig": {"searches": [format!("{}.svc.cluster.local", namespace(deployment, client))]},
    })
}

/// Copies of the Secrets and ConfigMaps that the client's environment variables refer to.
///
/// # Errors
/// A required Secret or ConfigMap does not exist or cannot be read.
pub async fn settings(ctx: &LiveContext, client: &OwnClient) -> Result<Vec<Value>, Error> {
    let namespace = namespace(ctx.overlay_contract(), client);
    let spec = client.pod_spec();
    let mut copies = Vec::new();
    for PodReference { object: RequiredObject { kind, name, .. }, is_optional } in references(&spec) {
        let doing = || format!("cannot read {kind} {namespace}/{name} for the client {}", client.name.value);
        let mut copy = json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}});
        let api = apply::api_of(ctx.access(), &copy).await?.ok_or("its kind is not served").with_context(doing)?;
        match api.get_opt(name).await.with_context(doing)? {
            Some(found) => copy["data"] = found.data["data"].clone(),
            None if is_optional => continue,
            None => return Err(Error::harness(format!("{}: it does not exist", doing()))),
        }
        if !copies.contains(&copy) {
            copies.push(copy);
        }
    }
    Ok(copies)
}

/// The pods of the client's workload, to which NetworkPolicies must admit the client.
pub fn targets(ctx: &LiveContext, client: &OwnClient) -> Vec<Endpoint> {
    let all = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&all);
    let namespace = namespace(ctx.overlay_contract(), client);
    let named = manifests.workloads.iter().filter(|workload| workload.name == client.workload.value);
    let in_namespace = named.filter(|workload| workload.namespace == namespace);
    in_namespace.map(|workload| inferred::target(&manifests, workload)).collect()
}
