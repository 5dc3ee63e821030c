//! The capabilities of a running kind cluster, implemented through Docker.

use crate::api_servers::ApiServers;
use crate::pod_metrics::PodMetrics;
use crate::{Kind, cluster_name, ingress, outage};
use async_trait::async_trait;
use gauntlet_cluster::access::Access;
use gauntlet_cluster::provider::Provider;
use gauntlet_cluster::provider::beyond_api::{ApiLifecycle, NodeLifecycle, PodLoad};
use gauntlet_cluster::remote::ClusterBackend;
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use std::path::PathBuf;

/// The backend of a kind cluster.
pub(crate) struct KindBackend {
    pub provider: Kind,
    pub docker: PathBuf,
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
        Some(self)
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
        match ingress::remark(&self.docker, &cluster_name(id)).await {
            Ok(remark) => remark.into_iter().collect(),
            Err(error) => vec![format!("cannot determine the ingress address: {error}")],
        }
    }

    async fn shutdown(&self, _: &Access, id: &str) -> Result<(), Error> {
        self.provider.discard(id).await
    }
}

#[async_trait]
impl NodeLifecycle for KindBackend {
    async fn stop(&self, node: &str) -> Result<(), Error> {
        outage::stop(&self.docker, node).await
    }

    async fn freeze(&self, node: &str) -> Result<(), Error> {
        outage::freeze(&self.docker, node).await
    }

    async fn disconnect(&self, node: &str) -> Result<(), Error> {
        outage::disconnect(&self.docker, node).await
    }

    async fn bring_back(&self, node: &str) -> Result<(), Error> {
        outage::restore(&self.docker, node).await
    }
}
