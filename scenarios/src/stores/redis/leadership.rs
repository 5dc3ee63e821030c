//! Which servers of a replicated Redis accept writes, and for how long they do without their replicas.

use super::live::Nodes;
use super::{Cluster, Sentinel};
use crate::driver::Members;
use crate::driver::leadership::Leadership;
use async_trait::async_trait;
use futures::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;

/// Replicas report once a second, and a primary counts them once a second.
const NOTICED_WITHIN: Duration = Duration::from_secs(2);

#[async_trait]
impl Leadership for Sentinel {
    async fn primaries(&self, members: Members<'_>) -> Vec<Vec<String>> {
        Nodes(members).primaries().await.into_iter().filter(|pods| !pods.is_empty()).collect()
    }

    /// Sentinel documentation, "Consistency under partitions".
    async fn acknowledges_alone_for(&self, members: Members<'_>, primary: &str) -> Option<Duration> {
        let nodes = Nodes(members);
        let number = async |name| nodes.setting(primary, name).await.ok()?.parse::<u64>().ok().filter(|it| *it > 0);
        number("min-replicas-to-write").await?;
        Some(Duration::from_secs(number("min-replicas-max-lag").await?) + NOTICED_WITHIN)
    }
}

#[async_trait]
impl Leadership for Cluster {
    /// A node accepts writes by its own view.
    async fn primaries(&self, members: Members<'_>) -> Vec<Vec<String>> {
        let nodes = Nodes(members);
        let pods = members.names();
        let views = join_all(pods.iter().map(|pod| nodes.views_of(std::slice::from_ref(pod)))).await;
        let mut by_first_slot: BTreeMap<(u16, u16), Vec<String>> = BTreeMap::new();
        for (pod, views) in pods.iter().zip(&views) {
            let own = views.iter().flat_map(|view| view.primaries()).find(|node| node.is_myself);
            if let Some(slots) = own.and_then(|node| node.slots.first()) {
                by_first_slot.entry(*slots).or_default().push(pod.clone());
            }
        }
        by_first_slot.into_values().collect()
    }

    /// Redis Cluster specification, "Write safety". A node suspects a peer a node timeout after its ping,
    /// which it sends at the latest half a timeout after the last answer.
    async fn acknowledges_alone_for(&self, members: Members<'_>, primary: &str) -> Option<Duration> {
        Some(Nodes(members).node_timeout(primary).await.ok()? * 3 / 2 + NOTICED_WITHIN)
    }
}
