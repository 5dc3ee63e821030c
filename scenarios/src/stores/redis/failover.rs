//! `redis.failover`: the process of a primary is killed and kept down. A replica must take over within the budget that
//! the live configuration gives, nothing that a replica acknowledged may be lost, and the old primary must come back as
//! a replica in sync.

use super::live::Nodes;
use super::topology::{self, Node, Topology};
use super::{Cluster, Sentinel, Single, quorum_loss, replication, sentinel, settings};
use crate::clients::checks::{self, Served};
use crate::clients::{Histories, Load};
use crate::driver::checks::{NoCli, NoFailover, NoMemberAnswered, REPLICA_TAKEOVER, TakenOver};
use crate::driver::{self, Members, survey};
use crate::experiment::Stage;
use crate::stores::failover::{Failover, Loss, MIN_SUCCESSES, Roles};
use crate::stores::{detached, replicas, unmanaged};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::checks::kinds::SLOTS_SERVED;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Failover as Objective;
use gauntlet_core::contract::store::Store;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Check, Error, Finding, Info, Subject, check_kinds, expectation, findings, names};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use std::time::Duration;

check_kinds! {
    pub SHARD_SERVED = "shard-served-again", "clients of the lost shard are served again in time";
}

findings! {
    MembersAgree { agree: u32, of: u32 } = "members-agree" => format!("{agree} of {of} members agree");
    LonePrimaries { store: String } = "lone-primaries"
        => format!("{store} has primaries without a replica, whose keys are away whenever their pod is");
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
        let failovers = deployment.stores().flat_map(|store| plans(deployment, store));
        any_of(failovers.chain(detached::plans(deployment, "redis")), NoFailover { store_type: "Redis" })
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        survey::may_be_replicated(deployment, Some("redis"))
    }
}

fn plans<'a>(deployment: Deployment<'a>, store: &'a Store) -> Vec<Plan<'a>> {
    let name = store.name.as_str();
    let about = |plan: Plan<'a>| plan.about(Subject::store(name)).judges(driver::promises(store));
    let Some(objective) = deployment.failover(name) else { return Vec::from_iter(without_failover(store).map(about)) };
    let plans = match (driver::downcast::<Cluster>(store), driver::downcast::<Sentinel>(store)) {
        (None, None) => vec![],
        (Some(cluster), _) if objective.is_inferred && cluster.replicas_per_primary == 0 => vec![],
        _ if store.cli.is_empty() => vec![Plan::untestable(NoCli { store: name.to_owned() })],
        (Some(cluster), _) => vec![Plan::new(move |ctx| run(ctx, store, cluster, objective))],
        // The failover also shows that the Sentinels work again.
        (_, Some(kind)) => vec![
            Plan::new(move |ctx| quorum_loss::run(ctx, store, objective.promise.as_str())),
            Plan::new(move |ctx| sentinel::run(ctx, store, kind, objective)),
        ],
    };
    plans.into_iter().map(|plan| about(plan).judges([&objective.promise])).collect()
}

/// For several servers whose answers show that none takes over from another.
fn without_failover(store: &Store) -> Option<Plan<'_>> {
    let single = driver::downcast::<Single>(store);
    if single.is_some_and(|it| it.has_replicas(store)) {
        let run = move |ctx| async move { unmanaged::run(&Nodes(Members::new(ctx, store)?)).await };
        return Some(Plan::new(run).judges([driver::durability(store)]));
    }
    let has_shards = driver::downcast::<Cluster>(store).is_some_and(|it| it.primaries > 1 && store.is_inferred());
    (has_shards || single?.is_sharded).then(|| Plan::new(move |ctx| warn_of_lone_primaries(ctx, store)))
}

async fn warn_of_lone_primaries(ctx: &ScenarioContext, store: &Store) -> Result<(), Error> {
    let finding = Finding::from(LonePrimaries { store: store.name.value.clone() });
    ctx.record(replicas::check(Members::new(ctx, store)?, expectation::SERVES.id).warning(finding.clone()));
    ctx.inapplicable(finding);
    Ok(())
}

/// Returns whether a write to each primary arrives at its replicas.
async fn prove_writes(nodes: &Nodes<'_>, promise: &str) -> Result<bool, Error> {
    let view = nodes.topology().await?;
    let check = replicas::check(nodes.0, promise);
    for primary in Vec::from_iter(view.primaries()) {
        let is_its = |node: &&Node| !node.is_failing && node.primary.as_ref() == Some(&primary.id);
        let own: Vec<String> = view.nodes.iter().filter(is_its).filter_map(|node| nodes.pod_of(node)).collect();
        let pod = nodes.existing_pod_of(primary)?;
        if !own.is_empty() && replicas::prove_write(nodes, &pod, &own, &check).await.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn run(ctx: &ScenarioContext, store: &Store, cluster: &Cluster, objective: &Objective) -> Result<(), Error> {
    let members = Members::new(ctx, store)?;
    let nodes = Nodes(members);
    if !replication::check(&nodes, cluster.replicas_per_primary, &objective.promise).await
        || !prove_writes(&nodes, &objective.promise).await?
    {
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
        load: Load::USUAL,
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
        stage.fleet.await_writers(MIN_SUCCESSES, self.budget).await?;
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
