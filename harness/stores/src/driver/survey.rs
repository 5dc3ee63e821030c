//! Asks running servers for their roles and peers, and describes the store that a group of peers forms.

use super::members::Members;
use super::recognition::{TOO_FEW_VOTERS, consensus};
use super::{addresses, tolerance};
use crate::confirmed::Unusable;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::candidate::Redundancy;
use gauntlet_model::contract::store::{Store, StoreKind};
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::fmt::Display;
use std::sync::Arc;

findings! {
    pub StoreWithoutPvc = "store-without-pvc" => "it has no PVC, so its data is lost with its pods";
    ForeignMembers { members: usize, pods: usize } = "foreign-members"
        => format!("it has {members} members, of which only {pods} are known to be pods of the deployment");
}

/// How the servers of one protocol are asked for their roles and peers.
#[async_trait]
pub trait Survey: Sync {
    /// Asks the server in one pod of a candidate, and changes nothing.
    ///
    /// # Errors
    /// The server does not answer yet.
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered>;

    /// Whether a replica's role can be queried without credentials, and the replica has the same users as its primary.
    fn replicas_share_credentials(&self) -> bool {
        false
    }

    /// Describes the store that these servers form. At least one of the servers is a primary.
    ///
    /// # Errors
    /// The servers do not form a store that clients can use. A group of several servers is then asked again, as they
    /// may still be discovering each other.
    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable>;
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// The server accepts writes. Every member of a consensus store has this role.
    Primary,
    Replica,
    /// The server holds no data and chooses the primary, as a Sentinel does.
    Manager,
}

/// What one server reports about itself.
#[derive(Debug, Clone)]
pub struct Answer {
    pub role: Role,
    /// The addresses of the servers that this one works with, or is configured to work with.
    pub peers: Vec<String>,
    /// The addresses of the servers with which this one currently shares data; `None` if it does not report them.
    pub links: Option<Vec<String>>,
    /// Protocol-specific data for [`Survey::describe`].
    pub facts: Value,
}

/// A server that has answered.
#[derive(Clone)]
pub struct Server {
    /// The candidate store that was recognised in this server's container.
    pub store: Store,
    pub pod: Arc<Pod>,
    pub answer: Answer,
}

impl Server {
    /// # Errors
    /// The facts do not deserialize as `T`.
    pub fn facts<T: DeserializeOwned>(&self) -> Result<T, Unusable> {
        let read = T::deserialize(&self.answer.facts);
        read.map_err(|error| untestable(format!("cannot read the answer of {}: {error}", self.pod.name_any())))
    }

    /// Whether this server lists `pod` among its peers.
    pub fn names(&self, pod: &Pod, services: &[Service]) -> bool {
        self.pod.namespace() == pod.namespace()
            && self.answer.peers.iter().any(|peer| addresses::leads_to(peer, pod, services))
    }
}

/// Servers that list each other as peers.
pub struct Group<'a> {
    /// At least one, sorted by role and name.
    pub servers: Vec<&'a Server>,
    /// The Services of the servers' namespace, except those that also select other servers.
    pub services: &'a [Service],
}

/// The description of a store, as derived from its servers' answers.
pub struct Shape {
    pub kind: StoreKind,
    pub endpoints: Vec<String>,
    pub redundancy: Option<Redundancy>,
}

impl<'a> Group<'a> {
    /// The first server in sort order, normally a primary. The store is named after this server's workload.
    pub fn first(&self) -> &'a Server {
        self.servers[0]
    }

    pub fn with_role(&self, role: Role) -> Vec<&'a Server> {
        self.servers.iter().copied().filter(|server| server.answer.role == role).collect()
    }

    /// Whether the store counts as a cache, because one of its primaries has no PVC.
    pub fn is_cache(&self) -> bool {
        self.with_role(Role::Primary).iter().any(|server| server.store.is_cache())
    }

    /// `host:port` of a Service that leads to these servers and no others. Prefers a Service with a cluster IP.
    pub fn service(&self, servers: &[&Server]) -> Option<String> {
        let first = servers.first()?;
        let is_wanted = |pod: &Pod| servers.iter().any(|server| server.pod.name_any() == pod.name_any());
        let address = |service: &Service| {
            let address_of = |pod: &Pod| addresses::by_service(pod, first.store.port.value, service);
            let is_exact =
                self.servers.iter().all(|server| address_of(&server.pod).is_some() == is_wanted(&server.pod));
            Some((addresses::is_headless(service), address_of(&first.pod).filter(|_| is_exact)?))
        };
        self.services.iter().filter_map(address).min().map(|(_, address)| address)
    }

    /// The addresses of these servers. Prefers a DNS name for each pod, then one Service for all of them, then a
    /// Service for each. Empty if none of these exists.
    pub fn endpoints(&self, servers: &[&Server]) -> Vec<String> {
        let named =
            servers.iter().map(|server| addresses::by_name(&server.pod, server.store.port.value, self.services));
        let named: Option<Vec<String>> = named.collect();
        let common = || Some(vec![self.service(servers)?]);
        let separate = || servers.iter().map(|server| self.service(&[server])).collect();
        named.or_else(common).or_else(separate).unwrap_or_default()
    }

    /// A store whose clients use only its first server.
    pub fn with_one_primary(&self, kind: StoreKind) -> Shape {
        let primary = [self.first()];
        let endpoints = self.service(&primary).map_or_else(|| self.endpoints(&primary), |service| vec![service]);
        Shape { kind, endpoints, redundancy: None }
    }

    /// # Errors
    /// The servers report more `members` than the deployment has pods, so writes would reach servers outside the
    /// deployment.
    pub fn ensure_deployed(&self, members: usize) -> Result<(), Unusable> {
        let pods = self.servers.len();
        if members > pods { Err(Unusable::Untestable(ForeignMembers { members, pods }.into())) } else { Ok(()) }
    }

    /// Describes a consensus store whose servers report this number of `members`. Each endpoint begins with its pod's
    /// name.
    ///
    /// # Errors
    /// Writes would reach servers that the run has not deployed, or clients cannot tell the members apart.
    pub fn voting(&self, kind: StoreKind, members: usize) -> Result<Shape, Unusable> {
        let pods = self.servers.len();
        self.ensure_deployed(members)?;
        if pods == 1 {
            return Ok(self.with_one_primary(kind));
        }
        let pod_endpoint = |server: &&Server| {
            self.endpoints(&[server])
                .pop()
                .filter(|endpoint| endpoint.starts_with(&format!("{}.", server.pod.name_any())))
        };
        let endpoints: Option<Vec<String>> = self.servers.iter().map(pod_endpoint).collect();
        let endpoints = endpoints.filter(|_| pods >= 3).ok_or_else(|| untestable(TOO_FEW_VOTERS))?;
        Ok(Shape { kind, endpoints, redundancy: Some(consensus()) })
    }
}

pub fn untestable(why: impl Display) -> Unusable {
    Unusable::Untestable(Finding::quote(why.to_string()))
}

/// Whether the cluster may turn out to have stores that the manifests do not show, such as those that an operator
/// creates.
pub fn may_appear(deployment: OverlayContract<'_>) -> bool {
    deployment.contract.origin.has_operators
}

/// Whether the cluster may turn out to have a store with several members. `protocol` limits this to one kind of store.
pub fn may_be_replicated(deployment: OverlayContract<'_>, protocol: Option<&str>) -> bool {
    let candidates = || deployment.stores().filter(|store| store.is_inferred());
    let has_several = |protocol: &str| {
        let speaks_protocol = |store: &&Store| super::for_store(store).protocol() == protocol;
        let members = |store: &Store| u64::from(tolerance::members(deployment, store));
        let may_follow_listed = deployment.listed_stores().filter(speaks_protocol).any(|store| members(store) == 1);
        candidates().filter(speaks_protocol).map(members).sum::<u64>() + u64::from(may_follow_listed) > 1
    };
    may_appear(deployment)
        || candidates().any(|candidate| has_several(protocol.unwrap_or(super::for_store(candidate).protocol())))
}
