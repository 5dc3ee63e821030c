//! The drain of a node. The fault cordons the node and healing uncordons it; in between, the scenario evicts the pods.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::{Cluster, nodes};
use gauntlet_findings::{Error, findings};
use gauntlet_recording::Proof;
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

findings! {
    Unschedulable { node: String, is_set: bool } = "unschedulable" => format!("{node} has unschedulable={is_set}");
}

/// Keeps a node cordoned while the scenario drains it.
pub struct Drain {
    node: String,
}

impl Drain {
    pub fn new(node: impl Into<String>) -> Self {
        Self { node: node.into() }
    }

    async fn prove_cordon_state(&self, fault_context: &FaultContext, should_be_cordoned: bool) -> Proof {
        let node = &self.node;
        match nodes::is_cordoned(fault_context.cluster.access(), node).await {
            Ok(is_set) if is_set == should_be_cordoned => {
                Proof::Shown(Unschedulable { node: node.clone(), is_set }.into())
            }
            Ok(is_set) => Proof::Missing(Unschedulable { node: node.clone(), is_set }.into()),
            Err(error) => Proof::Missing(error.into()),
        }
    }
}

#[async_trait]
impl Fault for Drain {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(NodeDrained { node: self.node.clone() })
    }

    async fn check(&self, fault_context: &FaultContext) -> Result<(), Error> {
        if nodes::is_cordoned(fault_context.cluster.access(), &self.node).await? {
            return Err(Error::harness(format!("{} is already cordoned, and not by Gauntlet", self.node)));
        }
        Ok(())
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        nodes::cordon(fault_context.cluster.access(), &self.node).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.prove_cordon_state(fault_context, true).await
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.prove_cordon_state(fault_context, false).await
    }
}

/// The node is being drained, and takes no new pods.
#[derive(Debug, Serialize, Deserialize)]
pub struct NodeDrained {
    pub node: String,
}

#[async_trait]
impl Disturbance for NodeDrained {
    fn name() -> &'static str {
        "drain"
    }

    fn description(&self) -> String {
        format!("drain {}", self.node)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        nodes::uncordon(cluster.access(), &self.node).await
    }

    fn may_end(&self, _: &Pod) -> bool {
        false
    }

    fn may_stop(&self, _: &str, pod: &Pod) -> bool {
        pod.spec.as_ref().and_then(|spec| spec.node_name.as_ref()) == Some(&self.node)
    }
}
