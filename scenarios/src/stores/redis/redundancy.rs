//! Counts the servers of a replicated Redis that have the current data.

use super::live::Nodes;
use super::topology::{Node, Topology};
use super::{Cluster, OnePrimary};
use crate::driver::Members;
use crate::driver::redundancy::{ALL_DATA, Copies, PeerStatus, Redundancy};
use async_trait::async_trait;
use futures::future::join_all;

#[async_trait]
impl Redundancy for Cluster {
    async fn copies(&self, members: Members<'_>, _: PeerStatus<'_>) -> Result<Copies, String> {
        let nodes = Nodes(members);
        let view = nodes.topology().await.map_err(|error| error.message)?;
        let replicas = view.nodes.iter().filter(|node| !node.is_primary).filter_map(|node| nodes.pod_of(node));
        let synced = in_sync(nodes, replicas.collect()).await;
        Ok(by_shard(&view, |node| nodes.pod_of(node).is_some_and(|pod| synced.contains(&pod))))
    }
}

#[async_trait]
impl Redundancy for OnePrimary {
    async fn copies(&self, members: Members<'_>, _: PeerStatus<'_>) -> Result<Copies, String> {
        let nodes = Nodes(members);
        let primaries = nodes.primaries().await.ok_or("no server reports its role")?;
        Ok([(ALL_DATA.to_owned(), primaries.len().min(1) + in_sync(nodes, members.names()).await.len())].into())
    }
}

/// Those of the pods that are replicas in sync.
async fn in_sync(nodes: Nodes<'_>, pods: Vec<String>) -> Vec<String> {
    let problems = join_all(pods.iter().map(|pod| nodes.not_in_sync(pod))).await;
    pods.into_iter().zip(problems).filter(|(_, problem)| problem.is_none()).map(|(pod, _)| pod).collect()
}

/// A shard is known by its first slot, which outlasts a failover.
fn by_shard(view: &Topology, is_in_sync: impl Fn(&Node) -> bool) -> Copies {
    let healthy = || view.nodes.iter().filter(|node| !node.is_failing);
    let shard = |primary: &Node| {
        let (slot, _) = primary.slots.first()?;
        let replicas = healthy().filter(|node| node.primary.as_ref() == Some(&primary.id) && is_in_sync(node));
        Some((format!("the shard of slot {slot}"), 1 + replicas.count()))
    };
    healthy().filter_map(shard).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_replica_in_sync_is_a_copy_of_its_shard() {
        for (role, is_in_sync, expected) in [("slave a", true, 2), ("slave a", false, 1), ("master -", true, 1)] {
            let text = format!("a 10.0.0.1:1@2 master - 0 0 1 connected 0-9\nb 10.0.0.2:1@2 {role} 0 0 1 connected");
            let copies = by_shard(&Topology::parse(&text).unwrap(), |_| is_in_sync);
            assert_eq!(copies, [("the shard of slot 0".to_owned(), expected)].into(), "{role}");
        }
    }
}
