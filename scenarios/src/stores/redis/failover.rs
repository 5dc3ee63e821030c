//! `redis.failover`: the process of a primary is killed and kept down. A replica must take over within the budget that
//! the live configuration gives, nothing that a replica acknowledged may be lost, and the old primary must come back as
//! a replica in sync.

use super::live::Nodes;
use super::topology::{self, Node, Topology};
use super::{Cluster, Sentinel, replication, sentinel, settings};
use crate::clients::checks::{self, Served};
use crate::clients::{Histories, Load};
use crate::driver::checks::{NoCli, NoFailover, NoMemberAnswered, REPLICA_TAKEOVER, TakenOver};
use crate::driver::{self, Members};
use crate::experiment::Stage;
use crate::stores::failover::{Failover, Loss, MIN_SUCCESSES, Roles};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::checks::kinds::SLOTS_SERVED;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Failover as Objective;
use gauntlet_core::contract::store::Store;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Check, Error, Finding, Info, Subject, check_kinds, findings, names};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use std::time::Duration;

check_kinds! {
    pub SHARD_SERVED = "shard-served-again", "clients of the lost shard are served again in time";
}

findings! {
    MembersAgree { agree: u32, of: u32 } = "members-agree" => format!("{agree} of {of} members agree");
}

pub struct RedisFailover;

impl Scenario for RedisFailover {
    fn info(&self) -> Info {
        Info {
            name: "redis.failover",
            summary: "a primary is killed and kept down: a replica takes over in time and nothing replicated is lost",
            needs: &[HoldContainer::NEEDS],
            needs_contract: false,
            expected: HumanDuration::from_secs(50),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = deployment.stores().filter_map(|store| {
            let name = store.name.as_str();
            let objective = deployment.failover(&store.name.value)?;
            let plan = match driver::downcast::<Cluster>(store) {
                Some(cluster) if objective.is_inferred && cluster.replicas_per_primary == 0 => return None,
                Some(cluster) => Plan::new(move |ctx| run(ctx, store, cluster, objective)),
                None => {
                    let kind = driver::downcast::<Sentinel>(store)?;
                    Plan::new(move |ctx| sentinel::run(ctx, store, kind, objective))
                }
            };
            let plan = if store.cli.is_empty() { Plan::untestable(NoCli { store: name.to_owned() }) } else { plan };
            Some(plan.about(Subject::store(name)).judges(driver::promises(store)).judges([&objective.promise]))
        });
        any_of(plans, NoFailover { store_type: "Redis" })
    }
}

async fn run(ctx: &ScenarioContext, store: &Store, cluster: &Cluster, objective: &Objective) -> Result<(), Error> {
    let members = Members::new(ctx, store)?;
    let nodes = Nodes(members);
    if !replication::check(&nodes, cluster.replicas_per_primary, &objective.promise).await {
        return Ok(());
    }
    if !store.is_inferred() {
        settings::check(&nodes).await?;
    }
    let victim = choose(ctx, &nodes).await?;
    let budget = objective.budget.for_node_timeout(nodes.node_timeout(&victim.pod).await?);
    ctx.note(format!("victim: {} (node {}), budget {}", victim.pod, victim.node.id, HumanDuration(budget)));
    let failover = Failover {
        members,
        roles: Shard { nodes, victim: &victim, budget },
        primary: &victim.pod,
        loss: Loss::Server,
        load: Load::every_ms(50),
        check: ctx.check(REPLICA_TAKEOVER, &objective.promise).about(Subject::pod(&victim.pod)),
        rejoins_within: objective.rejoin_within.0,
    };
    failover.run().await
}

/// The shard that loses its primary.
struct Shard<'a> {
    nodes: Nodes<'a>,
    victim: &'a Victim,
    budget: Duration,
}

impl Roles for Shard<'_> {
    /// The old primary's return is checked even if no successor was seen.
    async fn check_takeover(&self, stage: &Stage<'_>, check: &Check, began_us: u64) -> Result<bool, Error> {
        let successor = await_successor(stage.ctx, &self.nodes, self.victim, self.budget).await;
        stage.fleet.await_service(MIN_SUCCESSES, self.budget).await?;
        let views = settled_views(stage.ctx, &self.nodes, self.victim).await;
        check_takeover(stage.ctx, check, successor, &views, began_us / 1000 + millis(self.budget));
        Ok(true)
    }

    async fn is_replica(&self, pod: &str) -> Result<(), String> {
        self.nodes.not_in_sync(pod).await.map_or(Ok(()), Err)
    }

    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, check: &Check, window: TimeWindow) {
        let client = self.nodes.0.store.name.as_str();
        let shard = |group: &OperationGroup| matches!(group, OperationGroup::Shard(owner) if self.victim.owns(owner));
        let groups = Some(histories.groups(client, shard));
        let metric = Some(names::FAILOVER_TIME);
        let served = Served { client, groups, window, limit: self.budget, metric };
        checks::served(ctx, histories, check.named(SHARD_SERVED), served);
    }
}

/// How long a node's view of the cluster may lag behind. A promoted replica broadcasts its new role at once.
const GOSSIP_DELAY: Duration = Duration::from_secs(1);

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// The primary that will be lost.
struct Victim {
    pod: String,
    node: Node,
}

impl Victim {
    /// Whether this `host:port` is the address by which clients identify its shard.
    fn owns(&self, address: &str) -> bool {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        host == self.node.address || self.node.hostname.as_deref() == Some(host)
    }
}

async fn choose(ctx: &ScenarioContext, members: &Nodes<'_>) -> Result<Victim, Error> {
    let mut primaries: Vec<Node> = members.topology().await?.primaries().cloned().collect();
    primaries.sort_by(|a, b| a.slots.cmp(&b.slots));
    let name = |node: &Node| members.pod_of(node).unwrap_or_else(|| node.address.clone());
    let node = ctx.choose("victim", &primaries, name).ok_or_else(|| Error::harness("no primary serves slots"))?;
    Ok(Victim { pod: members.existing_pod_of(node)?, node: node.clone() })
}

/// The topology as each surviving node sees it. If most of them lack a slot, they are queried again before that counts.
async fn settled_views(ctx: &ScenarioContext, members: &Nodes<'_>, victim: &Victim) -> Vec<Topology> {
    let look = async || {
        let views = members.views(Some(&victim.pod)).await;
        if topology::all_served(&views) { Ok(views) } else { Err("most nodes see slots without a primary") }
    };
    match ctx.poll_until("all slots to be served", GOSSIP_DELAY, look).await {
        Ok(views) => views,
        Err(_) => members.views(Some(&victim.pod)).await,
    }
}

/// The victim's successor as a majority of the other nodes see it. Waits beyond the budget to detect a late takeover.
async fn await_successor(
    ctx: &ScenarioContext,
    members: &Nodes<'_>,
    victim: &Victim,
    budget: Duration,
) -> Result<String, Finding> {
    let look = async || {
        let views = members.views(Some(&victim.pod)).await;
        topology::successor(&views, &victim.node.id, &victim.node.slots)
            .ok_or("no majority of the other nodes sees a new primary")
    };
    let successor = ctx.poll_until("a replica to take over", budget * 2, look).await;
    successor.map_err(|late| late.finding(Some(budget)))
}

/// Checks the takeover while the primary is still down, so that failures can be inspected.
fn check_takeover(
    ctx: &ScenarioContext,
    check: &Check,
    successor: Result<String, Finding>,
    views: &[Topology],
    deadline_ms: u64,
) {
    if views.is_empty() {
        ctx.record(check.unknown(NoMemberAnswered));
        return;
    }
    ctx.record(match successor {
        Ok(by) => check.held(TakenOver { by }),
        Err(late) => check.broken(late).at(deadline_ms),
    });
    let small = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    let agree = small(views.iter().filter(|view| view.serves_all()).count());
    let check = check.named(SLOTS_SERVED);
    let finding = Finding::from(MembersAgree { agree, of: small(views.len()) });
    ctx.record(match topology::all_served(views) {
        true => check.held(finding),
        false => check.broken(finding).at(deadline_ms),
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shard_is_known_by_the_name_or_the_address_of_its_first_owner() {
        let line = "a 10.0.0.1:6379@1,r-1.svc master - 0 0 1 connected 0-16383";
        let victim = Victim { pod: "r-1".into(), node: Topology::parse(line).unwrap().nodes.remove(0) };
        for (address, owns) in
            [("r-1.svc:6379", true), ("10.0.0.1:6379", true), ("10.0.0.12:6379", false), ("r-2.svc:6379", false)]
        {
            assert_eq!(victim.owns(address), owns, "{address}");
        }
    }
}
