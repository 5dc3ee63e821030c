//! Decides whether a sharded store can fail over without some nodes.
//!
//! Anti-affinity spreads pods without knowing their roles, and `redis-cli --cluster create` assigns roles by address.
//! So a primary may share a node with its replica, or with most other primaries.

use gauntlet_recording::status::{Group, Status};
use std::collections::BTreeMap;

/// The roles and the nodes of a store's members.
pub struct Layout {
    pub status: Status,
    /// The node of each member, by pod name.
    pub nodes: BTreeMap<String, String>,
}

impl Layout {
    /// Why no replica can take over if these nodes are lost: a primary has no replica on another node, or the remaining
    /// primaries lack the majority to elect one.
    pub fn obstacle(&self, nodes: &[String]) -> Option<String> {
        let is_lost = |pod: &str| self.nodes.get(pod).is_some_and(|node| nodes.contains(node));
        let nodes = nodes.join(" and ");
        let loses_primary = |group: &&Group| group.primary().is_some_and(|primary| is_lost(&primary.pod));
        let affected: Vec<&Group> = self.status.groups.iter().filter(loses_primary).collect();
        if let Some(alone) = affected.iter().find(|group| group.replicas().all(|replica| is_lost(&replica.pod))) {
            let pod = &alone.primary()?.pod;
            return Some(format!("the primary {pod} ran on {nodes}, and has no replica on another node"));
        }
        let shards = self.status.groups.len();
        (shards > 1 && affected.len() * 2 >= shards).then(|| {
            format!("{} of {shards} primaries ran on {nodes}, and a failover needs the votes of most", affected.len())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::status::{Member, Role};

    /// Members 0 to 2 are primaries, and 3 to 5 their replicas in that order. `nodes` has one letter for each member's
    /// node.
    fn layout(nodes: &str) -> Layout {
        let member =
            |number: usize| Member::new(&format!("r-{number}"), if number < 3 { Role::Primary } else { Role::Replica });
        let shard = |first: usize| Group::of_everything((first..nodes.len()).step_by(3).map(member).collect());
        let status = Status { groups: (0..3).map(shard).collect(), ..Status::default() };
        let nodes = nodes.chars().enumerate().map(|(number, node)| (format!("r-{number}"), node.to_string()));
        Layout { status, nodes: nodes.collect() }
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
            assert_eq!(layout(nodes).obstacle(&[lost.to_owned()]).as_deref(), expected, "{nodes} without {lost}");
        }
    }
}
