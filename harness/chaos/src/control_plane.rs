//! Faults of the cluster's own control plane: it is killed on some of its nodes, or on all of them together with the
//! data of its etcd.
//!
//! The proofs ask the nodes' container runtimes whether etcd runs, since the Kubernetes API may be down. Whether the
//! members then form a working cluster again is for the scenario to judge.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::provider::beyond_api::ControlPlane;
use gauntlet_core::interval::Impact;
use gauntlet_core::words::list;
use gauntlet_core::{Capability, Error, Finding, Proof, findings};
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    ControlPlaneMembers { nodes: Vec<String>, are_running: bool } = "control-plane-members"
        => format!("etcd {} on {}", if *are_running { "runs" } else { "does not run" }, list(nodes));
    ControlPlaneDataGone { members: usize } = "control-plane-data-gone"
        => format!("none of the {members} etcd members runs or has data");
}

/// A kubelet that starts has its static pods running within seconds.
const STARTED_WITHIN: Duration = Duration::from_secs(120);

/// Kills the control plane on some of its nodes, and keeps it down until healed.
pub struct ControlPlaneOutage {
    nodes: Vec<String>,
}

impl ControlPlaneOutage {
    pub const NEEDS: Capability = Capability::StopControlPlane;

    pub fn new(nodes: Vec<String>) -> Self {
        Self { nodes }
    }
}

#[async_trait]
impl Fault for ControlPlaneOutage {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(ControlPlaneKilled { nodes: self.nodes.clone() })
    }

    async fn check(&self, fault_context: &FaultContext) -> Result<(), Error> {
        all_run(fault_context.cluster.control_plane()?, &self.nodes).await
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let control_plane = fault_context.cluster.control_plane()?;
        for node in &self.nodes {
            control_plane.kill(node).await?;
        }
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let stopped = async {
            none_runs(fault_context.cluster.control_plane()?, &self.nodes).await?;
            Ok(ControlPlaneMembers { nodes: self.nodes.clone(), are_running: false }.into())
        };
        stopped.await.map_or_else(Proof::Missing, Proof::Shown)
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        await_start(fault_context, &self.nodes).await
    }
}

/// Kills the whole control plane and deletes the data of its etcd. Healing restores the snapshot, which must have been
/// saved before.
pub struct LoseControlPlaneData;

#[async_trait]
impl Fault for LoseControlPlaneData {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(ControlPlaneDataLost {})
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        fault_context.cluster.control_plane()?.delete_data().await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let gone = async {
            let control_plane = fault_context.cluster.control_plane()?;
            none_runs(control_plane, control_plane.nodes()).await?;
            for node in control_plane.nodes() {
                if control_plane.has_data(node).await? {
                    return Err(Error::harness(format!("etcd on {node} still has its data")).into());
                }
            }
            Ok(ControlPlaneDataGone { members: control_plane.nodes().len() }.into())
        };
        gone.await.map_or_else(Proof::Missing, Proof::Shown)
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        match fault_context.cluster.control_plane() {
            Ok(control_plane) => await_start(fault_context, control_plane.nodes()).await,
            Err(error) => Proof::Missing(error.into()),
        }
    }
}

async fn all_run(control_plane: &dyn ControlPlane, nodes: &[String]) -> Result<(), Error> {
    for node in nodes {
        control_plane.member(node).await?.ok_or_else(|| Error::harness(format!("etcd does not run on {node}")))?;
    }
    Ok(())
}

async fn none_runs(control_plane: &dyn ControlPlane, nodes: &[String]) -> Result<(), Finding> {
    for node in nodes {
        if control_plane.member(node).await?.is_some() {
            return Err(ControlPlaneMembers { nodes: vec![node.clone()], are_running: true }.into());
        }
    }
    Ok(())
}

async fn await_start(fault_context: &FaultContext, nodes: &[String]) -> Proof {
    let look = async || all_run(fault_context.cluster.control_plane()?, nodes).await;
    match poll_until(fault_context.progress.as_ref(), "etcd to start", STARTED_WITHIN, look).await {
        Ok(()) => Proof::Shown(ControlPlaneMembers { nodes: nodes.to_vec(), are_running: true }.into()),
        Err(late) => Proof::Missing(late.into()),
    }
}

/// The control plane is killed on these nodes, and kept from starting.
#[derive(Debug, Serialize, Deserialize)]
pub struct ControlPlaneKilled {
    pub nodes: Vec<String>,
}

#[async_trait]
impl Disturbance for ControlPlaneKilled {
    fn name() -> &'static str {
        "control-plane-outage"
    }

    fn description(&self) -> String {
        format!("kill etcd and the control plane on {}", self.nodes.join(" and "))
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let control_plane = cluster.control_plane()?;
        join_all(self.nodes.iter().map(|node| control_plane.start(node))).await.into_iter().collect()
    }

    fn stops_control_plane(&self) -> bool {
        true
    }
}

/// The control plane is killed on all its nodes, and the data of its etcd is deleted. Healing restores the snapshot.
#[derive(Debug, Serialize, Deserialize)]
pub struct ControlPlaneDataLost {}

#[async_trait]
impl Disturbance for ControlPlaneDataLost {
    fn name() -> &'static str {
        "lose-control-plane-data"
    }

    /// Pods and endpoints return to an earlier state.
    fn impact(&self, _: &Pod) -> Option<Impact> {
        Some(Impact::Impaired)
    }

    fn description(&self) -> String {
        "kill the whole control plane and delete the data of its etcd".to_owned()
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.control_plane()?.restore().await
    }

    fn stops_control_plane(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_cluster::provider::beyond_api::EtcdMember;

    /// etcd runs on the node `up`, not on `down`, and other nodes do not answer.
    struct Fixed;

    #[async_trait]
    impl ControlPlane for Fixed {
        fn nodes(&self) -> &[String] {
            &[]
        }
        async fn member(&self, node: &str) -> Result<Option<EtcdMember>, Error> {
            match node {
                "up" => Ok(Some(EtcdMember { cluster: 1, id: 1, leader: 1, revision: 1 })),
                "down" => Ok(None),
                _ => Err(Error::harness("no answer")),
            }
        }
        async fn move_leader(&self, _: &str, _: u64) -> Result<(), Error> {
            Ok(())
        }
        async fn kill(&self, _: &str) -> Result<(), Error> {
            Ok(())
        }
        async fn start(&self, _: &str) -> Result<(), Error> {
            Ok(())
        }
        async fn save_snapshot(&self) -> Result<(), Error> {
            Ok(())
        }
        async fn delete_data(&self) -> Result<(), Error> {
            Ok(())
        }
        async fn has_data(&self, _: &str) -> Result<bool, Error> {
            Ok(true)
        }
        async fn restore(&self) -> Result<(), Error> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn a_member_that_does_not_answer_proves_neither_an_outage_nor_its_end() {
        for (nodes, is_out, is_back) in [
            (["down", "down"], true, false),
            (["up", "up"], false, true),
            (["down", "up"], false, false),
            (["down", "silent"], false, false),
            (["up", "silent"], false, false),
        ] {
            let nodes = nodes.map(str::to_owned);
            let proven = (none_runs(&Fixed, &nodes).await.is_ok(), all_run(&Fixed, &nodes).await.is_ok());
            assert_eq!(proven, (is_out, is_back), "{nodes:?}");
        }
    }
}
