//! The capabilities of a running kind cluster, implemented through Docker.

use crate::api_servers::ApiServers;
use crate::outage::Outages;
use crate::pod_metrics::PodMetrics;
use crate::{Kind, cluster_name, containers, ingress};
use async_trait::async_trait;
use gauntlet_cluster::access::Access;
use gauntlet_cluster::provider::Provider;
use gauntlet_cluster::provider::beyond_api::{ApiLifecycle, NodeLifecycle, PodLoad};
use gauntlet_cluster::remote::ClusterBackend;
use gauntlet_findings::Error;
use gauntlet_model::Capability;

/// The backend of a kind cluster.
pub(crate) struct KindBackend {
    pub provider: Kind,
    pub outages: Outages,
    pub api_servers: ApiServers,
    pub pod_metrics: PodMetrics,
}

#[async_trait]
impl ClusterBackend for KindBackend {
    fn denies(&self, capability: Capability) -> Option<String> {
        let why = "that takes a node image with a program for it, such as kind's own";
        (capability == Capability::EnforcePolicies).then(|| why.to_owned())
    }

    fn node_lifecycle(&self) -> Option<&dyn NodeLifecycle> {
        Some(&self.outages)
    }

    fn pod_load(&self) -> Option<&dyn PodLoad> {
        Some(&self.pod_metrics)
    }

    fn api_lifecycle(&self) -> Option<&dyn ApiLifecycle> {
        Some(&self.api_servers)
    }

    fn is_on_this_machine(&self) -> bool {
        true
    }

    async fn remarks(&self, id: &str) -> Vec<String> {
        match containers::ports(&self.outages.docker, &cluster_name(id)).await {
            Ok(ports) => ingress::describe(&ports).into_iter().collect(),
            Err(error) => vec![format!("cannot determine the ingress address: {error}")],
        }
    }

    async fn shutdown(&self, _: &Access, id: &str) -> Result<(), Error> {
        self.provider.discard(id).await
    }
}
