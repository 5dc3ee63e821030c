//! A running cluster that is reached through a kubeconfig. The kubeconfig and kind providers both use this
//! implementation. The cluster's capabilities come from the Kubernetes API, from node agents if the user allows them,
//! and from the provider's [`ClusterBackend`].
//!
//! - [`nodes`]: which of the cluster's nodes may be disturbed
//! - [`discovery`]: the cluster's features

pub mod discovery;
pub mod nodes;

use crate::access::Access;
use crate::node_agent::NodeAgents;
use crate::provider::beyond_api::{ApiLifecycle, Containers, NodeLifecycle, PodLoad, Traffic};
use crate::provider::{Cluster, Diagnostics, unsupported};
use async_trait::async_trait;
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use nodes::Nodes;
use std::collections::{BTreeMap, BTreeSet};

/// The provider-specific part of a cluster, including its shutdown.
#[async_trait]
pub trait ClusterBackend: Send + Sync {
    /// Why a capability is unavailable, such as missing permissions; `None` if the backend knows of no obstacle.
    fn denies(&self, _capability: Capability) -> Option<String> {
        None
    }

    /// As [`Cluster::node_lifecycle`], if the backend controls the nodes.
    fn node_lifecycle(&self) -> Option<&dyn NodeLifecycle> {
        None
    }

    /// As [`Cluster::pod_load`], if the backend provides the pods' metrics.
    fn pod_load(&self) -> Option<&dyn PodLoad> {
        None
    }

    /// As [`Cluster::api_lifecycle`], if the backend controls the API servers.
    fn api_lifecycle(&self) -> Option<&dyn ApiLifecycle> {
        None
    }

    /// Whether the cluster's nodes run on this machine.
    fn is_on_this_machine(&self) -> bool {
        false
    }

    /// As [`Cluster::remarks`].
    async fn remarks(&self, _id: &str) -> Vec<String> {
        vec![]
    }

    /// The command that deletes the cluster, or Gauntlet's objects on it.
    fn ended_by(&self, id: &str) -> String {
        format!("gauntlet cluster down {id}")
    }

    async fn shutdown(&self, access: &Access, id: &str) -> Result<(), Error>;
}

pub struct RemoteCluster {
    pub id: String,
    pub access: Access,
    pub nodes: Nodes,
    pub agent_image: String,
    /// Nodes may be cordoned and drained.
    pub may_drain: bool,
    pub agents: Option<NodeAgents>,
    pub backend: Box<dyn ClusterBackend>,
    /// The cluster's discovered features.
    pub found: BTreeMap<String, String>,
}

#[async_trait]
impl Cluster for RemoteCluster {
    fn id(&self) -> &str {
        &self.id
    }

    fn access(&self) -> &Access {
        &self.access
    }

    fn capabilities(&self) -> BTreeSet<Capability> {
        // Without a reserved node, a drain would evict the clients too.
        let can_drain = self.may_drain && self.nodes.quiet.is_some();
        let has_node_agents = self.agents.is_some();
        let has = [
            (Capability::DrainNodes, can_drain),
            (Capability::CrashContainer, has_node_agents),
            (Capability::ShapeNetwork, has_node_agents),
            (Capability::StopNode, self.backend.node_lifecycle().is_some()),
            (Capability::StopApi, self.backend.api_lifecycle().is_some()),
            (Capability::LoadPods, self.backend.pod_load().is_some()),
            (Capability::EnterPods, true),
            (Capability::RestoreData, true),
            (Capability::MakeVolumes, true),
            (Capability::MeasureProcessors, self.backend.is_on_this_machine()),
        ];
        let has = has.into_iter().filter(|(capability, has)| *has && self.backend.denies(*capability).is_none());
        has.map(|(capability, _)| capability).collect()
    }

    fn missing_reason(&self, capability: Capability) -> Option<String> {
        let no_agents_reason = "it has no node agents; they require --allow-node-faults";
        if let Some(why) = self.backend.denies(capability) {
            return Some(why);
        }
        match capability {
            Capability::DrainNodes if !self.may_drain => {
                Some("nodes may not be drained without --allow-node-faults".to_owned())
            }
            Capability::DrainNodes => Some(self.nodes.too_few()),
            Capability::CrashContainer | Capability::ShapeNetwork => Some(no_agents_reason.to_owned()),
            Capability::StopNode => Some("this provider cannot stop nodes".to_owned()),
            Capability::LoseUnsynced => Some("its nodes keep unsynced writes when they are stopped".to_owned()),
            Capability::DelayTraffic => Some("node agents cannot delay traffic".to_owned()),
            Capability::StressContainer => Some("node agents cannot join the cgroups of containers".to_owned()),
            Capability::FillVolumes => Some("its volumes may share a disk with their node".to_owned()),
            Capability::DivertHosts => Some("its pods reach real hosts".to_owned()),
            Capability::MapImages => Some("its stubs have images of their own".to_owned()),
            Capability::StopApi => Some("this provider cannot stop and restart the API server".to_owned()),
            Capability::LoadPods => Some("this provider cannot simulate CPU load on pods".to_owned()),
            Capability::MeasureProcessors => Some("its nodes may run on other machines".to_owned()),
            Capability::EnforcePolicies | Capability::EnterPods | Capability::RestoreData | Capability::MakeVolumes => {
                None
            }
        }
    }

    fn found(&self) -> BTreeMap<String, String> {
        self.found.clone()
    }

    fn workers(&self) -> &[String] {
        &self.nodes.workers
    }

    fn reserved_node(&self) -> Option<&str> {
        self.nodes.quiet.as_deref()
    }

    fn agent_image(&self) -> &str {
        &self.agent_image
    }

    fn containers(&self) -> Result<&dyn Containers, Error> {
        self.agents
            .as_ref()
            .map(|agents| agents as &dyn Containers)
            .ok_or_else(|| unsupported(Capability::CrashContainer))
    }

    fn traffic(&self) -> Result<&dyn Traffic, Error> {
        self.agents.as_ref().map(|agents| agents as &dyn Traffic).ok_or_else(|| unsupported(Capability::ShapeNetwork))
    }

    fn node_lifecycle(&self) -> Result<&dyn NodeLifecycle, Error> {
        self.backend.node_lifecycle().ok_or_else(|| unsupported(Capability::StopNode))
    }

    fn pod_load(&self) -> Result<&dyn PodLoad, Error> {
        self.backend.pod_load().ok_or_else(|| unsupported(Capability::LoadPods))
    }

    fn api_lifecycle(&self) -> Result<&dyn ApiLifecycle, Error> {
        self.backend.api_lifecycle().ok_or_else(|| unsupported(Capability::StopApi))
    }

    async fn remarks(&self) -> Vec<String> {
        self.backend.remarks(&self.id).await
    }

    async fn diagnostics(&self) -> Diagnostics {
        let network_rules = match &self.agents {
            Some(agents) => Some(Ok(agents.networks().await)),
            None => None,
        };
        Diagnostics { network_rules, log: None }
    }

    fn ended_by(&self) -> String {
        self.backend.ended_by(&self.id)
    }

    async fn shutdown(&self) -> Result<(), Error> {
        self.backend.shutdown(&self.access, &self.id).await
    }
}
