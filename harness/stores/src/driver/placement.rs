//! Determines on which nodes the members of a sharded store run, and whether the store can fail over if a node is lost.
//!
//! Anti-affinity spreads pods without knowing their roles, and `redis-cli --cluster create` assigns roles by address.
//! So a primary may share a node with its replica, or with most other primaries.

use super::members::Members;
use super::replicated::{self, Election, Question};
use super::watch::expect;
use gauntlet_checks::kinds::SLOTS_SERVED;
use gauntlet_checks::status::Condition;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use gauntlet_recording::CheckKind;
use gauntlet_recording::status::{Group, Status};
use std::collections::BTreeMap;
use std::time::Duration;

/// With fewer nodes, some node always hosts a majority of the primaries.
const MIN_NODES: usize = 3;

/// Where the members of a sharded store run before a fault. In such a store, the remaining primaries elect the
/// successor of a failed primary.
pub struct Placement<'a> {
    members: Members<'a>,
    /// The time that a failover may take.
    budget: Duration,
    layout: Layout,
}

/// The placement of each sharded store. If a store's replicas are not in sync, records that as a check result and
/// leaves the store out.
///
/// # Errors
/// A sharded store has no workload.
pub async fn all(ctx: &InspectionContext) -> Result<Vec<Placement<'_>>, Error> {
    let deployment = ctx.overlay_contract();
    let mut placements = Vec::new();
    let has_nodes = ctx.cluster().workers().len() >= MIN_NODES;
    for store in replicated::stores(deployment, |election| has_nodes && election == Election::ByPrimaries) {
        let members = Members::new(ctx, store)?;
        let question = Question::new(members);
        let Some(replication) = replicated::of(deployment, store) else { continue };
        if deployment.failover(&store.name).is_some()
            && question.is_replicating(replicated::promise(deployment, store)).await
        {
            let status = question.in_full().status().await;
            let budget = replication.budget(deployment, store, &status.settings).resume;
            placements.push(Placement { members, budget, layout: Layout::new(members, status) });
        }
    }
    Ok(placements)
}

/// Returns a message if there is a node whose loss would leave a sharded store unable to fail over. Earlier failovers
/// may have moved the store's primaries onto that node.
pub async fn why_node_is_needed(ctx: &InspectionContext) -> Option<String> {
    let stores = match all(ctx).await {
        Ok(stores) => stores,
        Err(error) => return Some(error.message),
    };
    let is_needed = |node: &&String| stores.iter().any(|store| !store.can_fail_over(std::slice::from_ref(node)));
    let node = ctx.cluster().workers().iter().find(is_needed)?;
    Some(format!("a store cannot fail over without {node}, which earlier faults may have caused"))
}

impl Placement<'_> {
    /// Whether replicas can take over from the primaries on these nodes.
    pub fn can_fail_over(&self, nodes: &[String]) -> bool {
        self.layout.obstacle(nodes).is_none()
    }

    /// Checks that the members on the remaining nodes serve all shards within the time allowed for a failover. Records
    /// nothing if the lost nodes had no primary.
    pub async fn check_served(&self, nodes: &[String], situation: &Situation) {
        let lost = self.layout.pods_on(nodes);
        if !self.layout.status.primaries().iter().any(|primary| lost.contains(primary)) {
            return;
        }
        let failure = Some("{subject} did not fail over{during}: {finding}");
        let kind = CheckKind { title: "all slots of {subject} are served{during}", failure, ..SLOTS_SERVED };
        let question = Question::new(self.members).without(&lost);
        let promise = replicated::promise(self.members.ctx.overlay_contract(), self.members.store);
        let condition = Condition::SlotsServed { lost: lost.clone(), obstacle: self.layout.obstacle(nodes) };
        question.judge(expect(question.check(kind, promise).when(situation.clone()), condition, self.budget)).await;
    }
}

/// The roles and the nodes of a store's members.
pub struct Layout {
    status: Status,
    /// The node of each member, by pod name.
    nodes: BTreeMap<String, String>,
}

impl Layout {
    pub fn new(members: Members<'_>, status: Status) -> Self {
        let nodes = members.names().into_iter().filter_map(|pod| Some((pod.clone(), members.node_of(&pod)?)));
        Self { status, nodes: nodes.collect() }
    }

    pub fn pods_on(&self, nodes: &[String]) -> Vec<String> {
        self.nodes.iter().filter(|(_, node)| nodes.contains(node)).map(|(pod, _)| pod.clone()).collect()
    }

    /// Why no replica can take over if these nodes are lost: a primary has no replica on another node, or the remaining
    /// primaries lack the majority to elect one.
    pub fn obstacle(&self, nodes: &[String]) -> Option<String> {
        let lost = self.pods_on(nodes);
        let nodes = nodes.join(" and ");
        let loses_primary = |group: &&Group| group.primary().is_some_and(|primary| lost.contains(&primary.pod));
        let affected: Vec<&Group> = self.status.groups.iter().filter(loses_primary).collect();
        if let Some(alone) = affected.iter().find(|group| group.replicas().all(|replica| lost.contains(&replica.pod))) {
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
