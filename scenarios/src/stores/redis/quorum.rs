//! How many nodes a Redis Cluster needs, and how many servers and Sentinels a Redis with Sentinel.

use super::live::Nodes;
use super::sentinels::Sentinels;
use super::{Cluster, Sentinel};
use crate::driver::Members;
use crate::driver::quorum::{Quorum, Quorums};
use crate::driver::redundancy::PeerStatus;
use async_trait::async_trait;

#[async_trait]
impl Quorums for Cluster {
    async fn find(&self, members: Members<'_>, _: PeerStatus<'_>) -> Result<Vec<Quorum>, String> {
        let nodes = Nodes(members);
        let view = nodes.topology().await.map_err(|error| error.message)?;
        let voters = view.nodes.iter().filter(|node| !node.is_failing).count();
        let because = "a failover takes a majority (pods are counted, not their roles)";
        let shard = self.replicas_per_primary.saturating_add(1);
        let critical = Some(shard.min(self.primaries.div_ceil(2)) as usize);
        Ok(vec![Quorum { critical, ..Quorum::from_majority(members.pods(), voters, because) }])
    }
}

#[async_trait]
impl Quorums for Sentinel {
    async fn find(&self, members: Members<'_>, _: PeerStatus<'_>) -> Result<Vec<Quorum>, String> {
        let replicas = replicas_to_write(Nodes(members)).await?;
        let because = match replicas {
            0 => "one server has to be the primary".to_owned(),
            _ => format!("its primary has a min-replicas-to-write of at least {replicas}"),
        };
        let of_data = Quorum {
            pods: members.pods(),
            needed: replicas.saturating_add(1),
            because,
            needs_budget: false,
            critical: None,
        };
        let pods = Sentinels(members).pods();
        let because = "so many Sentinels have to agree on a failover".to_owned();
        let of_sentinels =
            Quorum { needed: self.needed(pods.len()), pods, because, needs_budget: false, critical: None };
        Ok([of_sentinels, of_data].into_iter().filter(|quorum| !quorum.pods.is_empty()).collect())
    }
}

/// A lower bound where `CONFIG` is disabled: `INFO` shows only whether the setting is in effect.
async fn replicas_to_write(nodes: Nodes<'_>) -> Result<usize, String> {
    let primary = nodes.primaries().await.and_then(|mut all| all.pop()).ok_or("no server is a primary")?;
    if !nodes.query(&primary, &["INFO", "replication"]).await?.contains("min_slaves_good_slaves") {
        return Ok(0);
    }
    let Ok(value) = nodes.setting(&primary, "min-replicas-to-write").await else { return Ok(1) };
    value.parse().map_err(|_| format!("{value} is not a number of replicas"))
}
