//! A provider whose clusters accept faults but ignore them. Containers, nodes and the API server keep running, and the
//! network is not partitioned. NetworkPolicies are not stored, no node can be drained, and no data or volume is lost.

use super::unenforced;
use async_trait::async_trait;
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::provider::beyond_api::{
    ApiLifecycle, Containers, NodeLifecycle, PodLoad, ProcessRequest, ProcessState, Traffic, Volumes,
};
use gauntlet_cluster::provider::{ClusterSpec, Diagnostics};
use gauntlet_cluster::traffic::{Counters, DialOutcome, OutsideHost, TrafficFault};
use gauntlet_cluster::{Access, Cluster, Provider};
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use gauntlet_model::contract::workload::Image;
use gauntlet_provider_embedded::Embedded;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

#[derive(Default)]
pub struct Ineffective {
    pub real: Embedded,
    /// Capabilities that this provider's clusters do not report.
    pub without: BTreeSet<Capability>,
    /// Whether pod deletions and workload restarts are ignored too.
    pub pods_stay: bool,
    /// Whether the clusters report no worker nodes. A scenario then has no node to drain.
    pub has_no_workers: bool,
}

struct IneffectiveCluster {
    real: Box<dyn Cluster>,
    access: Access,
    without: BTreeSet<Capability>,
    has_no_workers: bool,
}

#[async_trait]
impl Provider for Ineffective {
    fn name(&self) -> &'static str {
        "ineffective"
    }

    fn pulls_images(&self) -> bool {
        self.real.pulls_images()
    }

    fn adapt(&self, objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
        self.real.adapt(objects, images)
    }

    async fn check(&self) -> Result<(), Error> {
        self.real.check().await
    }

    async fn launch(&self, wanted: ClusterSpec) -> Result<Box<dyn Cluster>, Error> {
        let cluster = self.real.launch(wanted).await?;
        let access = unenforced::access(cluster.access(), self.pods_stay).await?;
        Ok(Box::new(IneffectiveCluster {
            real: cluster,
            access,
            without: self.without.clone(),
            has_no_workers: self.has_no_workers,
        }))
    }

    fn ids(&self) -> Result<Vec<String>, Error> {
        self.real.ids()
    }

    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error> {
        self.real.find(id).await
    }

    async fn discard(&self, id: &str) -> Result<(), Error> {
        self.real.discard(id).await
    }
}

#[async_trait]
impl Cluster for IneffectiveCluster {
    fn id(&self) -> &str {
        self.real.id()
    }

    fn access(&self) -> &Access {
        &self.access
    }

    fn capabilities(&self) -> BTreeSet<Capability> {
        self.real.capabilities().difference(&self.without).copied().collect()
    }

    async fn flush_dns_cache(&self) -> Result<(), Error> {
        self.real.flush_dns_cache().await
    }

    fn workers(&self) -> &[String] {
        if self.has_no_workers { &[] } else { self.real.workers() }
    }

    fn reserved_node(&self) -> Option<&str> {
        self.real.reserved_node()
    }

    fn containers(&self) -> Result<&dyn Containers, Error> {
        Ok(self)
    }

    fn traffic(&self) -> Result<&dyn Traffic, Error> {
        Ok(self)
    }

    fn node_lifecycle(&self) -> Result<&dyn NodeLifecycle, Error> {
        Ok(self)
    }

    fn api_lifecycle(&self) -> Result<&dyn ApiLifecycle, Error> {
        Ok(self)
    }

    fn volumes(&self) -> Result<&dyn Volumes, Error> {
        Ok(self)
    }

    fn pod_load(&self) -> Result<&dyn PodLoad, Error> {
        Ok(self)
    }

    fn outside_hosts(&self) -> &[OutsideHost] {
        self.real.outside_hosts()
    }

    async fn diagnostics(&self) -> Diagnostics {
        self.real.diagnostics().await
    }

    async fn shutdown(&self) -> Result<(), Error> {
        self.real.shutdown().await
    }
}

#[async_trait]
impl Containers for IneffectiveCluster {
    async fn crash(&self, _: &str, _: &str, _: &str) -> Result<(), Error> {
        Ok(())
    }

    async fn kill(&self, _: &str, _: &str, _: &str, _: Duration) -> Result<usize, Error> {
        Ok(0)
    }

    async fn process(&self, _: ProcessRequest<ContainerRef<'_>>) -> Result<ProcessState, Error> {
        Ok(ProcessState::Running)
    }

    async fn release(&self, _: &str, _: &str, _: &str) -> Result<(), Error> {
        Ok(())
    }
}

#[async_trait]
impl Volumes for IneffectiveCluster {
    async fn fill(&self, _: &str, _: bool) -> Result<(), Error> {
        Ok(())
    }

    async fn room(&self, volume: &str) -> Result<u64, Error> {
        self.real.volumes()?.room(volume).await
    }
}

#[async_trait]
impl Traffic for IneffectiveCluster {
    async fn disturb(&self, _: &str, _: &TrafficFault) -> Result<(), Error> {
        Ok(())
    }

    async fn restore(&self, _: &str) -> Result<(), Error> {
        Ok(())
    }

    async fn counters(&self, _: &str) -> Result<Counters, Error> {
        Ok(Counters::default())
    }

    async fn dial(&self, namespace: &str, pod: &str, to: SocketAddr, within: Duration) -> Result<DialOutcome, Error> {
        self.real.traffic()?.dial(namespace, pod, to, within).await
    }
}

#[async_trait]
impl PodLoad for IneffectiveCluster {
    async fn load(&self, _: &str, _: &str, _: &BTreeMap<String, String>, _: u32, _: Option<u32>) -> Result<(), Error> {
        Ok(())
    }

    async fn unload(&self, _: &str) -> Result<(), Error> {
        Ok(())
    }
}

#[async_trait]
impl ApiLifecycle for IneffectiveCluster {
    async fn stop_scheduler(&self) -> Result<(), Error> {
        Ok(())
    }

    async fn stop_api(&self) -> Result<(), Error> {
        Ok(())
    }

    async fn start_api(&self) -> Result<(), Error> {
        Ok(())
    }
}

#[async_trait]
impl NodeLifecycle for IneffectiveCluster {
    async fn stop(&self, _: &str) -> Result<(), Error> {
        Ok(())
    }

    async fn freeze(&self, _: &str) -> Result<(), Error> {
        Ok(())
    }

    async fn disconnect(&self, _: &str) -> Result<(), Error> {
        Ok(())
    }

    async fn bring_back(&self, _: &str) -> Result<(), Error> {
        Ok(())
    }
}
