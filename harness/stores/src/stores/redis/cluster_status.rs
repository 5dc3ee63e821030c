//! Builds the status of a Redis Cluster. Each node has its own view of the cluster. The shards are taken from the view
//! that most nodes share, but whether a node accepts writes is taken from that node's own view.

use super::Cluster;
use super::live::{self, NOTICED_WITHIN, Nodes};
use super::topology::{self, Node, Topology};
use crate::driver::replicated::{Budget, Detail, Election, Question, Replicated};
use crate::driver::tolerance::FAILS_OVER_WITHIN;
use crate::driver::{Driver, Members};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::{Agreement, Group, Health, Holds, Member, Quorum, Role, Settings, Status};
use std::collections::BTreeMap;
use std::time::Duration;

const NODE_TIMEOUT: &str = "cluster-node-timeout";

#[async_trait]
impl Replicated for Cluster {
    fn election(&self, _: OverlayContract<'_>, _: &Store) -> Election {
        Election::ByPrimaries
    }

    async fn status(&self, question: Question<'_>) -> Status {
        let pods = question.members.names();
        let answers = join_all(pods.iter().map(|pod| ask(question, pod))).await;
        let size = self.replicas_per_primary as usize + 1;
        let mut status = from_answers(&answers, size, |node| question.members.pod_at(&node.address));
        match question.detail {
            Detail::Full if status.error.is_none() => {
                status.settings = live_settings(self, question.members, status.primaries().first()).await;
                status.quorums = vec![quorum(self, pods, &answers)];
            }
            Detail::Values => status.settings.values = promised_values(self, question.members).await,
            Detail::Full | Detail::Members => {}
        }
        status
    }

    fn budget(&self, deployment: OverlayContract<'_>, store: &Store, settings: &Settings) -> Budget {
        let timeout = settings.detects_after.unwrap_or(Duration::from_millis(self.node_timeout_ms));
        let stated = deployment.failover(&store.name).map(|objective| objective.budget.for_node_timeout(timeout));
        Budget::of_failover(stated.unwrap_or(FAILS_OVER_WITHIN))
    }

    fn needs_cli(&self) -> bool {
        true
    }
}

async fn promised_values(cluster: &Cluster, members: Members<'_>) -> BTreeMap<String, BTreeMap<String, String>> {
    let settings = cluster.settings(members.ctx.overlay_contract(), members.store);
    let names: Vec<&str> = settings.iter().map(|setting| setting.name).collect();
    let pods = members.names();
    let mut values = BTreeMap::new();
    for name in names {
        let ask = async |pod: &String| Some((pod.clone(), Nodes(members).setting(pod, name).await?));
        values.insert(name.to_owned(), join_all(pods.iter().map(ask)).await.into_iter().flatten().collect());
    }
    values
}

/// Reads the node timeout from a primary. This is skipped for an inferred cluster, since the timeout was already
/// read when the store was confirmed (unless `CONFIG` is disabled).
async fn live_settings(cluster: &Cluster, members: Members<'_>, primary: Option<&String>) -> Settings {
    let live = match primary.filter(|_| !members.store.is_inferred()) {
        Some(pod) => Nodes(members).setting(pod, NODE_TIMEOUT).await,
        None => None,
    };
    let timeout = Duration::from_millis(live.and_then(|ms| ms.parse().ok()).unwrap_or(cluster.node_timeout_ms));
    // See "Write safety" in the Redis Cluster specification. A node pings a peer at most half a node timeout after
    // its last answer, and suspects the peer one node timeout after that ping.
    let acknowledges_alone_for = Some(timeout * 3 / 2 + NOTICED_WITHIN);
    Settings { detects_after: Some(timeout), acknowledges_alone_for, ..Settings::default() }
}

fn quorum(cluster: &Cluster, pods: Vec<String>, answers: &[Answer]) -> Quorum {
    let views = views(answers);
    let nodes = topology::majority_view(&views).into_iter().flat_map(|view| &view.nodes);
    let voters = nodes.filter(|node| !node.is_failing).count();
    let because = "a failover takes a majority (pods are counted, not their roles)";
    let shard = cluster.replicas_per_primary.saturating_add(1);
    let critical = Some(shard.min(cluster.primaries.div_ceil(2)) as usize);
    Quorum { critical, ..Quorum::from_majority(pods, voters, because) }
}

/// What one node says of itself and of the cluster.
struct Answer {
    member: Member,
    view: Option<Topology>,
}

impl Answer {
    /// The first of the slots for which the node accepts writes.
    fn first_slot(&self) -> Option<u16> {
        let myself = self.view.as_ref()?.primaries().find(|node| node.is_myself)?;
        myself.slots.first().map(|(from, _)| *from)
    }
}

async fn ask(question: Question<'_>, pod: &str) -> Answer {
    let nodes = Nodes(question.members);
    match question.unless_lost(pod, nodes.view(pod)).await {
        Ok(view) => Answer { member: live::member(pod, &nodes.replication(pod).await), view: Some(view) },
        Err(why) => Answer { member: Member::silent(pod, why.to_string()), view: None },
    }
}

fn views(answers: &[Answer]) -> Vec<Topology> {
    answers.iter().filter_map(|answer| answer.view.clone()).collect()
}

/// Builds the status from the nodes' answers. `size` is the number of members that each shard should have.
fn from_answers(answers: &[Answer], size: usize, pod_of: impl Fn(&Node) -> Option<String>) -> Status {
    let views = views(answers);
    let Some(view) = topology::majority_view(&views) else {
        return Status::unknown(answers.iter().find_map(|answer| answer.member.problem()).unwrap_or_default());
    };
    let mut primaries: Vec<&Node> = view.primaries().collect();
    primaries.sort_by_key(|primary| &primary.slots);
    let shard = |primary: &Node| {
        // A shard is identified by its first slot, which stays the same in a failover.
        let slot = primary.slots.first().map_or(0, |(from, _)| *from);
        let elected = topology::elected(&views, &primary.slots).and_then(|id| pod_of(view.node(&id)?));
        let hosts = std::iter::once(primary.address.clone()).chain(primary.hostname.clone()).collect();
        let nodes = view.nodes.iter().filter(|node| *node == primary || node.primary.as_ref() == Some(&primary.id));
        let members = members_of_shard(slot, nodes, answers, &pod_of);
        Group {
            name: format!("the shard of slot {slot}"),
            holds: Holds::Shard { elected, hosts },
            members,
            size,
            problem: None,
        }
    };
    let agree = views.iter().filter(|view| view.serves_all()).count();
    Status {
        groups: primaries.into_iter().map(shard).collect(),
        slots: Some(Agreement { agree, of: views.len() }),
        ..Status::default()
    }
}

/// The members of a shard: the `nodes` that the majority view assigns to it, plus any node that believes it owns the
/// shard's slots. A failing node without a pod is a leftover entry for a node that was replaced.
fn members_of_shard<'a>(
    slot: u16,
    nodes: impl Iterator<Item = &'a Node>,
    answers: &[Answer],
    pod_of: impl Fn(&Node) -> Option<String>,
) -> Vec<Member> {
    let mut members = Vec::new();
    let mut pods = Vec::new();
    for node in nodes {
        match pod_of(node) {
            Some(pod) => pods.push(pod),
            None if node.is_failing => {}
            None => members.push(Member::silent(&node.address, "no pod has this address")),
        }
    }
    for answer in answers {
        let member = answer.member.clone();
        if answer.first_slot() == Some(slot) || (pods.contains(&member.pod) && member.role == Role::Replica) {
            members.push(member);
        } else if pods.contains(&member.pod) {
            let health = Health::Detached("it is a primary without the slots of its shard".to_owned());
            members.push(Member { role: Role::Replica, health, ..member });
        }
    }
    members
}

#[cfg(test)]
mod tests {
    use super::*;

    const BEFORE: &str = "a a:1@2 master - 0 0 1 connected 0-16383\nb b:1@2 slave a 0 0 1 connected\n";
    const AFTER: &str = "a a:1@2 master,fail - 0 0 1 connected\nb b:1@2 master - 0 0 2 connected 0-16383\n";

    /// Builds a node's answer. `name` serves as the node's id, address and pod name.
    fn answer(name: &str, role: Role, view: &str) -> Answer {
        let view = view.replace(&format!("{name}:1@2 "), &format!("{name}:1@2 myself,"));
        Answer { member: Member::new(name, role), view: Topology::parse(&view).ok() }
    }

    fn status(answers: &[Answer]) -> Status {
        from_answers(answers, 2, |node| Some(node.address.clone()).filter(|pod| pod != "gone"))
    }

    #[test]
    fn only_a_replica_that_follows_is_a_copy_of_its_shard() {
        for (role, expected) in [(Role::Replica, 2), (Role::Primary, 1)] {
            let status = status(&[answer("a", Role::Primary, BEFORE), answer("b", role, BEFORE)]);
            assert_eq!(status.copies(), [("the shard of slot 0".to_owned(), expected)].into(), "{role:?}");
        }
    }

    #[test]
    fn a_primary_that_is_partitioned_remains_one_beside_its_elected_successor() {
        let others = [answer("b", Role::Primary, AFTER), answer("c", Role::Primary, AFTER)];
        let status = status(&[answer("a", Role::Primary, BEFORE)].into_iter().chain(others).collect::<Vec<_>>());
        assert_eq!(status.primaries(), ["a", "b"]);
        assert_eq!(status.groups[0].successor(&[]).as_deref(), Some("b"));
    }

    #[test]
    fn a_replica_without_a_pod_is_silent_unless_it_has_failed() {
        for (flags, expected) in [("slave", 2), ("slave,fail", 1)] {
            let view = format!("a a:1@2 master - 0 0 1 connected 0-16383\nb gone:1@2 {flags} a 0 0 1 connected\n");
            let status = status(&[answer("a", Role::Primary, &view)]);
            assert_eq!((status.groups[0].members.len(), status.copies()["the shard of slot 0"]), (expected, 1));
        }
    }
}
