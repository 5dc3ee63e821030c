//! Stops, freezes, disconnects and brings back nodes, and drops their traffic meanwhile.
//!
//! A powered-off or frozen machine sends nothing: no reset, no refusal. Embedded nodes share the host's kernel, which
//! would still close the connections of dead processes and accept connections for frozen ones. A node's traffic is
//! therefore dropped before the node is stopped or frozen, and is restored only after the node is back. Traffic between
//! the pods of a disconnected node still flows.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use async_trait::async_trait;
use embedded_network::{ClusterNetwork, NodeIndex};
use embedded_node::agent::NodeAgent;
use embedded_node::agent::load::Load;
use embedded_node::agent::power::Phase;
use embedded_node::runtime::written::WrittenFile;
use embedded_processes::stress::{StressRequest, StressState};
use embedded_processes::{ProcessRequest, ProcessState};
use embedded_traffic::{Effect, Party, TrafficFault};

use crate::admin::{ContainerId, Kill, NodeFaults};
use crate::separate_volumes;

/// The faults of a cluster's nodes.
pub(crate) struct Faults {
    pub agent: NodeAgent,
    pub network: ClusterNetwork,
    pub indices: HashMap<String, NodeIndex>,
    /// The directory of the persistent volumes, if each is a separate file system.
    pub volumes: Option<PathBuf>,
}

#[async_trait]
impl NodeFaults for Faults {
    async fn crash(&self, target: &ContainerId) -> Result<(), String> {
        self.agent.crash(&target.namespace, &target.pod, &target.container).await
    }

    async fn release(&self, target: &ContainerId) {
        self.agent.release(&target.namespace, &target.pod, &target.container).await;
    }

    async fn kill(&self, kill: &Kill) -> Result<usize, String> {
        self.agent.kill(&kill.namespace, &kill.pod, &kill.uid, kill.down_for).await
    }

    fn process(&self, request: &ProcessRequest<ContainerId>) -> Result<ProcessState, String> {
        let ContainerId { namespace, pod, container } = &request.container;
        self.agent.process(namespace, pod, container, request.process.as_deref(), request.action)
    }

    async fn stress(&self, request: &StressRequest<ContainerId>) -> Result<StressState, String> {
        let ContainerId { namespace, pod, container } = &request.container;
        self.agent.stress(namespace, pod, container, request.stress, request.is_on).await
    }

    async fn stop_node(&self, node: &str) -> Result<(), String> {
        self.silence(node).await?;
        self.agent.stop_node(node).await
    }

    async fn freeze_node(&self, node: &str) -> Result<(), String> {
        let index = self.silence(node).await?;
        let frozen = self.agent.freeze_node(node).await;
        if frozen.is_err() && self.agent.power(node)?.phase() == Phase::On {
            // The first error is the one to report.
            let _ = self.network.restore(&silence(index)).await;
        }
        frozen
    }

    async fn disconnect_node(&self, node: &str) -> Result<(), String> {
        // Disconnect the kubelet first: this fails if the node is not running, and then the traffic is left unchanged.
        self.agent.disconnect_node(node).await?;
        let index = self.index(node)?;
        let others = self.indices.keys().filter(|other| *other != node).map(Party::node);
        let others = others.chain(everywhere_but(index).map(Party::address)).collect();
        let partition = self.partition(node, others).await;
        if partition.is_err() {
            // The first error is the one to report.
            let _ = self.agent.return_node(node).await;
        }
        partition.map(drop)
    }

    async fn return_node(&self, node: &str) -> Result<(), String> {
        let index = self.index(node)?;
        let returned = self.agent.return_node(node).await;
        let restored = self.network.restore(&silence(index)).await.map_err(|error| error.to_string());
        returned.and(restored)
    }

    fn fill_volume(&self, volume: &str, is_full: bool) -> Result<(), String> {
        let change = if is_full { separate_volumes::fill } else { separate_volumes::free };
        change(&self.directory(volume)?).map_err(|error| error.to_string())
    }

    async fn written(&self, target: &ContainerId) -> Result<Vec<WrittenFile>, String> {
        self.agent.written(&target.namespace, &target.pod, &target.container).await.map_err(|error| error.to_string())
    }

    async fn sync_disks(&self) {
        self.agent.sync_disks().await;
    }

    fn volume_room(&self, volume: &str) -> Result<u64, String> {
        separate_volumes::room(&self.directory(volume)?).map_err(|error| error.to_string())
    }

    fn load(&self, id: &str, load: Load) {
        self.agent.load(id, load);
    }

    fn unload(&self, id: &str) {
        self.agent.remove_load(id);
    }
}

impl Faults {
    fn directory(&self, volume: &str) -> Result<PathBuf, String> {
        let root = self.volumes.as_ref().ok_or("the volumes of this cluster share the machine's disk")?;
        separate_volumes::find(root, volume).map_err(|error| error.to_string())
    }

    fn index(&self, node: &str) -> Result<NodeIndex, String> {
        self.indices.get(node).copied().ok_or_else(|| format!("there is no node {node:?}"))
    }

    /// Drops all that a node and its pods send and receive.
    async fn silence(&self, node: &str) -> Result<NodeIndex, String> {
        // In a fault, even `0.0.0.0/0` does not match the addresses of nodes, so list the nodes too.
        let nodes = self.indices.keys().map(Party::node);
        self.partition(node, nodes.chain([Party::address("0.0.0.0/0")]).collect()).await
    }

    /// Drops all traffic between a node, including its pods, and `others`.
    async fn partition(&self, node: &str, others: Vec<Party>) -> Result<NodeIndex, String> {
        let index = self.index(node)?;
        let fault = TrafficFault {
            from: vec![Party::node(node)],
            to: others,
            both_ways: true,
            ports: Vec::new(),
            effect: Effect::Partition,
        };
        self.network.disturb(&silence(index), fault).await.map_err(|error| error.to_string())?;
        Ok(index)
    }
}

/// Returns CIDR blocks that together cover every address outside the node's pod CIDR. There is one block for each
/// prefix length from 1 to 24: the pod CIDR cut to that length, with its last bit flipped.
fn everywhere_but(node: NodeIndex) -> impl Iterator<Item = String> {
    let pods = u32::from(node.pod_address(0));
    (1..=24).map(move |length| {
        let block = (pods ^ (1 << (32 - length))) >> (32 - length) << (32 - length);
        format!("{}/{length}", Ipv4Addr::from(block))
    })
}

/// The name of the network fault that isolates a node while it is off, frozen or disconnected.
fn silence(node: NodeIndex) -> String {
    format!("silence-of-node-{}", node.get())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everywhere_is_all_but_the_pods_of_the_node() {
        let blocks: Vec<String> = everywhere_but(NodeIndex::new(2).unwrap()).collect();
        let holds = |address: [u8; 4]| {
            let is_in = |block: &&String| {
                let (base, length) = block.split_once('/').unwrap();
                let base: Ipv4Addr = base.parse().unwrap();
                let length: u32 = length.parse().unwrap();
                (u32::from(base) ^ u32::from(Ipv4Addr::from(address))) >> (32 - length) == 0
            };
            blocks.iter().filter(is_in).count()
        };
        for (address, expected) in [
            ([10, 244, 2, 0], 0),
            ([10, 244, 2, 255], 0),
            ([10, 244, 3, 0], 1),
            ([10, 244, 1, 255], 1),
            ([10, 244, 0, 10], 1),
            ([10, 200, 0, 254], 1),
            ([0, 0, 0, 0], 1),
            ([255, 255, 255, 255], 1),
        ] {
            assert_eq!(holds(address), expected, "{address:?}");
        }
    }
}
