//! Applies and removes the NetworkPolicies that let Gauntlet's clients reach their targets.

use super::client::Client;
use super::{inferred, pods};
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::agent_pod::AGENT_LABEL;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::endpoint::Endpoint;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams};
use serde_json::Value;
use std::time::Duration;

/// Creates NetworkPolicies that let `clients` reach their targets and the given `endpoints`.
///
/// # Errors
/// Policies could not be read or created.
pub async fn admit(ctx: &LiveContext, clients: &[Client<'_>], mut endpoints: Vec<Endpoint>) -> Result<(), Error> {
    if clients.iter().filter_map(Client::store).any(|store| store.is_inferred() || !store.proxies.is_empty()) {
        endpoints.extend(inferred::targets(ctx.overlay_contract(), ctx.deployed_objects()));
    }
    let mut objects = pods::policies(ctx.overlay_contract(), clients);
    if !endpoints.is_empty() {
        objects.extend(pods::policies_of_services(&endpoints, &policies(ctx).await?));
    }
    let created = own_pods::create(ctx.access(), &ctx.run, objects, Namespaces::OfRun, Duration::ZERO, ctx.progress());
    created.await.map_err(|error| error.doing("cannot admit the clients"))
}

/// All NetworkPolicies of the cluster except Gauntlet's.
async fn policies(ctx: &LiveContext) -> Result<Vec<Value>, Error> {
    let api: Api<NetworkPolicy> = Api::all(ctx.access().client.clone());
    let not_from_gauntlet = ListParams::default().labels(&format!("!{}", AGENT_LABEL));
    let list = api.list(&not_from_gauntlet).await.with_context(|| "cannot list network policies")?;
    list.items.into_iter().map(|policy| serde_json::to_value(policy).with_context(|| "cannot read a policy")).collect()
}

/// Deletes the NetworkPolicies that admit Gauntlet's clients. These policies outlive the clients, and must not be
/// mistaken for the system's own.
pub async fn remove_policies(ctx: &LiveContext) -> Result<(), Error> {
    let doing = || "cannot remove the policies of earlier clients";
    let list = ListParams::default().labels(&format!("{}=clients,{RUN_LABEL}={}", AGENT_LABEL, ctx.run));
    let api: Api<NetworkPolicy> = Api::all(ctx.access().client.clone());
    for policy in api.list(&list).await.with_context(doing)?.items {
        let namespace = policy.namespace().unwrap_or_default();
        let api: Api<NetworkPolicy> = Api::namespaced(ctx.access().client.clone(), &namespace);
        api.delete(&policy.name_any(), &DeleteParams::default()).await.with_context(doing)?;
    }
    Ok(())
}
