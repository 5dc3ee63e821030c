//! Asks a server for its role and peers through the agent, for stores whose images may contain no command-line client.

use crate::clients::Client;
use crate::clients::tool::ToolPod;
use crate::driver::survey::{Answer, Role};
use crate::driver::{self, Members, addresses};
use gauntlet_cluster::exec::Unanswered;
use gauntlet_model::contract::store::Store;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::Deserialize;
use serde_json::Value;
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(30);

/// What the agent's `describe` prints.
#[derive(Deserialize)]
struct Described {
    /// The error, if the connection ended without an answer. The other fields are then empty.
    closed: Option<String>,
    #[serde(default)]
    is_replica: bool,
    #[serde(default)]
    is_manager: bool,
    #[serde(default)]
    peers: Vec<String>,
    #[serde(flatten)]
    facts: Value,
}

/// Why the agent's `describe` command got no answer from a server.
pub(super) struct NoAnswer {
    /// Whether the connection was refused or closed, without an error in the store's protocol.
    pub is_closed: bool,
    pub why: Unanswered,
}

impl From<Unanswered> for NoAnswer {
    fn from(why: Unanswered) -> Self {
        Self { is_closed: false, why }
    }
}

/// The address of the server in this pod. Prefers the pod's DNS name, since the certificate may cover only the name.
pub(super) fn address(members: Members<'_>, pod: &Pod) -> Option<String> {
    let store = members.store;
    let named = store.endpoints.iter().find(|endpoint| members.pod_at(endpoint) == Some(pod.name_any()));
    let named = named.filter(|_| !store.kind.is_indirect);
    named.map(|endpoint| endpoint.value.clone()).or_else(|| addresses::by_ip(pod, store.port.value))
}

/// Queries the server in this pod.
pub(super) async fn by_agent(members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered> {
    let store = members.store;
    let address = address(members, pod).ok_or_else(|| Unanswered::NotRun("it has no address".to_owned()))?;
    let tool = ToolPod::client(members.ctx, &Client::Store(store)).await?;
    let Described { is_replica, is_manager, peers, facts, .. } =
        describe(&tool, store, &address).await.map_err(|failure| failure.why)?;
    let role = match (is_manager, is_replica) {
        (true, _) => Role::Manager,
        (_, true) => Role::Replica,
        _ => Role::Primary,
    };
    Ok(Answer { role, links: Some(peers.clone()), peers, facts })
}

/// A unique id of the server that answers at this address; `None` if the server reports none.
pub(super) async fn server_id(tool: &ToolPod<'_>, store: &Store, address: &str) -> Result<Option<String>, NoAnswer> {
    let described = describe(tool, store, address).await?;
    Ok(described.facts["server_id"].as_str().map(str::to_owned))
}

async fn describe(tool: &ToolPod<'_>, store: &Store, address: &str) -> Result<Described, NoAnswer> {
    let words = ["store", driver::for_store(store).protocol(), "describe", address];
    let printed = tool.exec_read_only(&words, ANSWERS_WITHIN).await?;
    let described: Described = serde_json::from_str(&printed)
        .map_err(|error| Unanswered::Unexpected(format!("cannot read its answer: {error}")))?;
    match described.closed {
        Some(message) => Err(NoAnswer { is_closed: true, why: Unanswered::Failed(message) }),
        None => Ok(described),
    }
}
