//! On which Kubernetes nodes the members of a Redis Cluster run, and whether it fails over when one of them is lost.
//!
//! Anti-affinity spreads pods without knowing their roles, and `redis-cli --cluster create` assigns roles by address.
//! So a primary may share a node with its replica, or with most other primaries.

use super::live::Nodes;
use super::replication;
use super::topology::{Node, Topology};
use crate::clients::now_us;
use crate::driver;
use crate::driver::checks::NoMemberAnswered;
use async_trait::async_trait;
use gauntlet_core::checks::kinds::SLOTS_SERVED;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, CheckKind, Error, Situation, Subject};
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::time::Duration;

/// On fewer nodes, one has most primaries wherever they are placed.
const MIN_NODES: usize = 3;

/// A Redis Cluster for which the contract promises a failover, as it was before a fault.
pub struct PlacedCluster<'a> {
    members: Nodes<'a>,
    check: Check,
    /// The time that a failover may take.
    budget: Duration,
    placement: Placement,
}

impl<'a> PlacedCluster<'a> {
    /// `None` if there are too few nodes, or its replicas are not in sync. The last is recorded as a result.
    ///
    /// # Errors
    /// No member answers, or a primary announces an address that no pod has.
    pub async fn find(members: Nodes<'a>, replicas_per_primary: u32) -> Result<Option<Self>, Error> {
        let ctx = members.0.ctx;
        let store = members.0.store;
        let Some(objective) = ctx.deployment().failover(&store.name.value) else { return Ok(None) };
        if ctx.cluster().workers().len() < MIN_NODES
            || !replication::check(&members, replicas_per_primary, &objective.promise).await
        {
            return Ok(None);
        }
        let topology = members.topology().await?;
        let mut budget = Duration::ZERO;
        for primary in topology.primaries() {
            let timeout = members.node_timeout(&members.existing_pod_of(primary)?).await?;
            budget = budget.max(objective.budget.for_node_timeout(timeout));
        }
        let places = members.0.pods().into_iter().filter_map(|pod| {
            let place = Place { pod: pod.name_any(), node: pod.spec.as_ref()?.node_name.clone()? };
            Some((pod.status.as_ref()?.pod_ip.clone()?, place))
        });
        let placement = Placement { topology, places: places.collect() };
        let failure = Some("{subject} did not fail over{during}: {finding}");
        let kind = CheckKind { title: "all slots of {subject} are served{during}", failure, ..SLOTS_SERVED };
        let check = ctx.check(kind, objective.promise.as_str()).about(Subject::store(&store.name.value));
        Ok(Some(Self { members, check, budget, placement }))
    }
}

#[async_trait]
impl driver::replication::Placement for PlacedCluster<'_> {
    fn can_fail_over(&self, lost: &[String]) -> bool {
        self.placement.obstacle(lost).is_none()
    }

    /// `redis.failover` judges how long a failover takes. Records nothing if the lost nodes had no primary.
    async fn check_served(&self, lost: &[String], situation: &Situation) {
        let ctx = self.members.0.ctx;
        let placement = &self.placement;
        if !placement.topology.primaries().any(|primary| placement.is_lost(primary, lost)) {
            return;
        }
        let remaining = placement.places.values().filter(|place| !lost.contains(&place.node));
        let remaining: Vec<String> = remaining.map(|place| place.pod.clone()).collect();
        let why = placement.obstacle(lost).unwrap_or_else(|| "most members see no new primary".to_owned());
        let views = async || self.members.views_of(&remaining).await;
        let look = async || if placement.has_failed_over(&views().await, lost) { Ok(()) } else { Err(why.clone()) };
        let check = self.check.clone().when(situation.clone());
        ctx.record(match ctx.poll_until("all slots to be served", self.budget, look).await {
            Ok(()) => check.held(AsExpected),
            Err(_) if !remaining.is_empty() && views().await.is_empty() => check.unknown(NoMemberAnswered),
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
    }
}

struct Place {
    pod: String,
    node: String,
}

struct Placement {
    topology: Topology,
    /// By the address of the pod.
    places: BTreeMap<String, Place>,
}

impl Placement {
    fn is_lost(&self, member: &Node, lost: &[String]) -> bool {
        self.places.get(&member.address).is_some_and(|place| lost.contains(&place.node))
    }

    /// Whether most of `views` see every slot served, and none by a member on a lost node: a member counts as healthy
    /// until its `cluster-node-timeout` has passed.
    fn has_failed_over(&self, views: &[Topology], lost: &[String]) -> bool {
        let is_done = |view: &&Topology| view.serves_all() && !view.primaries().any(|it| self.is_lost(it, lost));
        views.iter().filter(is_done).count() * 2 > views.len()
    }

    /// Why no replica can take over if these nodes are lost: a primary has none elsewhere, or the remaining primaries
    /// are not the majority that elects it.
    fn obstacle(&self, lost: &[String]) -> Option<String> {
        let all = self.topology.primaries().count();
        let nodes = lost.join(" and ");
        let gone: Vec<&Node> = self.topology.primaries().filter(|primary| self.is_lost(primary, lost)).collect();
        let has_successor = |primary: &Node| {
            let mut replicas = self.topology.nodes.iter().filter(|it| it.primary.as_ref() == Some(&primary.id));
            replicas.any(|replica| !self.is_lost(replica, lost))
        };
        if let Some(alone) = gone.iter().find(|primary| !has_successor(primary)) {
            let pod = &self.places.get(&alone.address)?.pod;
            return Some(format!("the primary {pod} ran on {nodes}, and has no replica on another node"));
        }
        (!gone.is_empty() && gone.len() * 2 >= all).then(|| {
            format!("{} of {all} primaries ran on {nodes}, and a failover needs the votes of most", gone.len())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Members 0 to 2 are primaries, and 3 to 5 their replicas in that order. A letter for each is its node.
    fn placement(nodes: &str) -> Placement {
        let line = |i: usize| match i {
            0..3 => format!("id{i} 10.0.0.{i}:6379@16379 master - 0 0 1 connected {i}\n"),
            _ => format!("id{i} 10.0.0.{i}:6379@16379 slave id{} 0 0 1 connected\n", i - 3),
        };
        let place =
            |(i, node): (usize, char)| (format!("10.0.0.{i}"), Place { pod: format!("r-{i}"), node: node.into() });
        let topology = Topology::parse(&(0..nodes.len()).map(line).collect::<String>()).unwrap();
        Placement { topology, places: nodes.chars().enumerate().map(place).collect() }
    }

    #[test]
    fn a_failover_needs_a_replica_and_most_primaries_on_other_nodes() {
        let alone = "the primary r-2 ran on c, and has no replica on another node";
        for (nodes, lost, expected) in [
            ("abcbca", "c", None),
            ("abcbac", "a", None),
            ("abcbac", "c", Some(alone)),
            ("abcbc", "c", Some(alone)),
            ("aacbcb", "a", Some("2 of 3 primaries ran on a, and a failover needs the votes of most")),
            ("aacbcb", "b", None),
            ("abcbca", "d", None),
        ] {
            assert_eq!(placement(nodes).obstacle(&[lost.to_owned()]).as_deref(), expected, "{nodes} without {lost}");
        }
    }

    #[test]
    fn a_lost_primary_that_still_counts_as_healthy_has_not_been_replaced() {
        for (owner, flags, expected) in [(0, "master", false), (0, "master,fail", false), (3, "master", true)] {
            let view = Topology::parse(&format!("id 10.0.0.{owner}:6379@16379 {flags} - 0 0 1 connected 0-16383"));
            let found = placement("abcbca").has_failed_over(&[view.unwrap()], &["a".to_owned()]);
            assert_eq!(found, expected, "{owner} {flags}");
        }
        assert!(!placement("abcbca").has_failed_over(&[], &["a".to_owned()]));
    }
}
