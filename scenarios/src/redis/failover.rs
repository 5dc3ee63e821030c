//! `redis.failover`: the process of a primary is killed and kept down. A replica must take over within the budget that
//! the live configuration gives, nothing that a replica acknowledged may be lost, and the old primary must come back as
//! a replica in sync.

use super::live::Members;
use super::replication;
use super::settings;
use super::topology::{self, Node, Topology};
use crate::members::{NoCli, NoFailover, NoMemberAnswered, PRIMARY_REJOINS, REPLICA_TAKEOVER, TakenOver};
use crate::untested::{Tested, record_other_stores};
use crate::workload::checks::{self, Allowance, Served};
use crate::workload::{Load, now_us, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::kinds::SLOTS_SERVED;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Failover as Objective;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::history::OperationGroup;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Check, Error, Finding, Info, Metric, Situation, Subject, check_kinds, findings, names};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::time::{Duration, Instant};

check_kinds! {
    pub SHARD_SERVED_AGAIN = "shard-served-again", "clients of the lost shard are served again in time";
}

findings! {
    MembersAgree { agree: u32, of: u32 } = "members-agree" => format!("{agree} of {of} members agree");
}

pub struct Failover;

/// Successes of every client that show that it is served again.
const AT_WORK: u64 = 50;

/// The first cluster with a failover objective, preferring one that can be tested.
pub(super) fn subject(deployment: Deployment<'_>) -> Option<(&Store, &Objective)> {
    let clusters = deployment.stores().filter(|store| matches!(store.kind, StoreKind::RedisCluster { .. }));
    let promised = clusters.filter_map(|store| Some((store, deployment.failover(&store.name.value)?)));
    promised.min_by_key(|(store, _)| store.cli.is_empty())
}

impl Scenario for Failover {
    fn info(&self) -> Info {
        Info {
            name: "redis.failover",
            summary: "a primary is killed and kept down: a replica takes over in time and nothing replicated is lost",
            needs: &[HoldContainer::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        match subject(deployment) {
            None => Err(NoFailover { store_type: "Redis Cluster" }.into()),
            Some((store, _)) if store.cli.is_empty() => Err(NoCli { store: store.name.value.clone() }.into()),
            Some(_) => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let (store, objective) = subject(ctx.deployment()).ok_or_else(|| Error::harness("no Redis Cluster"))?;
        record_other_stores(ctx, store, Tested::Failover);
        let members = Members::of(ctx, store)?;
        if !replication::check(ctx).await? {
            return Ok(());
        }
        settings::check(ctx, &members, store).await?;
        let victim = choose(ctx, &members).await?;
        let budget = objective.budget.for_node_timeout(members.node_timeout(&victim.pod).await?);
        ctx.note(format!("victim: {} (node {}), budget {}", victim.pod, victim.node.id, HumanDuration(budget)));
        let check = ctx.check(REPLICA_TAKEOVER, objective.promise.as_str()).about(Subject::pod(&victim.pod));
        let (control, fleet) = start_load(ctx, Load::every_ms(50)).await?;

        let began_us = now_us();
        let fault = HoldContainer::new(&members.workload.namespace.value, &victim.pod, members.container());
        let observed = ctx.with_fault(fault, &control, async {
            let successor = await_successor(ctx, &members, &victim, budget).await;
            // Wait until clients of every shard are served again or the budget has expired.
            fleet.await_service(AT_WORK, budget).await?;
            let views = settled_views(ctx, &members, &victim).await;
            check_takeover(ctx, &check, successor, &views, began_us / 1000 + millis(budget));
            Ok(())
        });
        let Some(observed) = observed.await? else { return Ok(()) };
        let is_steady = check_return(ctx, &members, &victim, &check, objective.rejoin_within.0).await;
        let histories = fleet.finish_after_recovery(is_steady).await?;

        ctx.phase(Phase::Judge);
        let shard = |group: &OperationGroup| matches!(group, OperationGroup::Shard(owner) if victim.owns(owner));
        let served = Served {
            client: &store.name.value,
            groups: Some(histories.groups(&store.name.value, shard)),
            window: TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us },
            limit: budget,
            metric: Some(names::FAILOVER_TIME),
        };
        checks::served(ctx, &histories, check.named(SHARD_SERVED_AGAIN), served);
        let allowance =
            Allowance { plain_percent: objective.plain_loss_percent, replicated: objective.replicated_loss };
        checks::acknowledged_data(ctx, &histories, allowance, objective.promise.as_str());
        Ok(())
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

async fn choose(ctx: &ScenarioContext, members: &Members<'_>) -> Result<Victim, Error> {
    let mut primaries: Vec<Node> = members.topology().await?.primaries().cloned().collect();
    primaries.sort_by(|a, b| a.slots.cmp(&b.slots));
    let name = |node: &Node| members.pod_of(node).unwrap_or_else(|| node.address.clone());
    let node = ctx.choose("victim", &primaries, name).ok_or_else(|| Error::harness("no primary serves slots"))?;
    Ok(Victim { pod: members.existing_pod_of(node)?, node: node.clone() })
}

/// The topology as each surviving node sees it. If most of them lack a slot, they are queried again before that counts.
async fn settled_views(ctx: &ScenarioContext, members: &Members<'_>, victim: &Victim) -> Vec<Topology> {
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
    members: &Members<'_>,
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
    let (check, finding) = (check.named(SLOTS_SERVED), Finding::from(MembersAgree { agree, of: small(views.len()) }));
    ctx.record(match topology::all_served(views) {
        true => check.held(finding),
        false => check.broken(finding).at(deadline_ms),
    });
}

/// Checks that the old primary rejoins as a replica in sync, and that the steady state returns. Returns the latter.
async fn check_return(
    ctx: &ScenarioContext,
    members: &Members<'_>,
    victim: &Victim,
    check: &Check,
    within: Duration,
) -> bool {
    let started = Instant::now();
    let look = async || members.not_in_sync(&victim.pod).await.map_or(Ok(()), Err);
    let rejoined = ctx.poll_until(&format!("{} to be a replica in sync", victim.pod), within, look).await;
    let check = check.named(PRIMARY_REJOINS);
    ctx.record(match rejoined {
        Ok(()) => {
            let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
            check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
        }
        Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
    });
    let down = Situation::PodDown(victim.pod.clone());
    ctx.check_steady_state(&Check { subject: None, ..check }.when(down), within).await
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
