//! Network partitions between pods, and faults on the calls of a workload.

use super::victims::{self, Victim};
use super::{Calls, CallsAre, Partition, ResolvedTargets, Site, Target, Targets};
use crate::experiments::calls;
use crate::experiments::calls::edges::Dependency;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::{Effect, Party};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::traffic::{DisturbTraffic, NetworkPartition};
use gauntlet_findings::Error;
use kube::ResourceExt;
use std::collections::BTreeSet;

fn parties(victims: &[Victim]) -> Vec<Party> {
    victims.iter().map(|victim| Party::pod(&victim.workload.namespace, victim.pod.name_any())).collect()
}

/// The workloads whose pods are added to one side of a network partition if they start during the fault. These are the
/// workloads that `side` targets with `all`, except those that also have a pod on the opposite side.
fn followed(ctx: &ScenarioContext, side: &Targets, opposite: &[Victim]) -> Result<Vec<WorkloadRef>, Error> {
    let names = side.0.iter().filter(|target| matches!(target, Target::All(_))).filter_map(Target::workload);
    let mut workloads: Vec<WorkloadRef> = names.map(|name| victims::workload(ctx, name)).collect::<Result<_, _>>()?;
    workloads.retain(|workload| opposite.iter().all(|victim| victim.workload != *workload));
    Ok(workloads)
}

pub(super) fn partition(
    ctx: &ScenarioContext,
    sides: &Partition,
    resolved: &ResolvedTargets,
) -> Result<DisturbTraffic, Error> {
    let partition = NetworkPartition::between(parties(&resolved.victims), parties(&resolved.other_side));
    Ok(partition
        .following(followed(ctx, &sides.of, &resolved.other_side)?, followed(ctx, &sides.from, &resolved.victims)?))
}

/// The workloads of the victims, plus all other workloads of their stores: the other members, and those that manage a
/// failover, such as Sentinels.
fn with_peers(ctx: &ScenarioContext, victims: &[Victim]) -> BTreeSet<WorkloadRef> {
    let is_peer = |other: &WorkloadRef, victim_workload: &WorkloadRef| {
        other.namespace == victim_workload.namespace
            && victims::store_of(ctx, victim_workload).is_some_and(|store| store.involves(&other.name))
    };
    let all = ctx.current_workloads();
    let peers = all
        .iter()
        .filter(|workload| workload.is_serving() && victims.iter().any(|victim| is_peer(workload, &victim.workload)));
    peers.chain(victims.iter().map(|victim| &victim.workload)).cloned().collect()
}

/// Partitions the victims from their peers. The peers are the store's other members and the workloads that the store
/// calls, such as the etcd that holds a primary's lease.
pub(super) async fn partition_from_peers(ctx: &ScenarioContext, victims: &[Victim]) -> Result<DisturbTraffic, Error> {
    let dependencies = calls::find(ctx).await?;
    let store_workloads = with_peers(ctx, victims);
    let outgoing = dependencies.into_iter().filter(|dependency| {
        store_workloads.contains(&dependency.caller) && !store_workloads.contains(&dependency.callee)
    });
    let callees: Vec<WorkloadRef> = outgoing.map(|dependency| dependency.callee).collect();
    let partitioned = parties(victims);
    let pods = store_workloads.iter().chain(&callees).flat_map(|workload| parties(&victims::pods(ctx, workload)));
    let peers = pods.filter(|pod| !partitioned.contains(pod)).collect();
    Ok(NetworkPartition::between(partitioned, peers).following(vec![], callees))
}

/// Partitions the victims from their clients: Gauntlet's own clients, and the pods of all other long-running workloads.
pub(super) fn partition_from_clients(site: Site<'_>) -> DisturbTraffic {
    let ctx = site.ctx;
    let victims = &site.resolved.victims;
    let peers = with_peers(ctx, victims);
    let is_other = |workload: &&WorkloadRef| workload.is_serving() && !peers.contains(*workload);
    let others: Vec<WorkloadRef> = ctx.current_workloads().iter().filter(is_other).cloned().collect();
    let own_clients = site.fleet.pods().into_iter().map(|(_, pod, namespace)| Party::pod(namespace, pod));
    let running = others.iter().flat_map(|workload| victims::pods(ctx, workload)).filter(Victim::is_running);
    let clients = own_clients.chain(parties(&running.collect::<Vec<Victim>>())).collect();
    NetworkPartition::between(parties(victims), clients).following(vec![], others)
}

pub(super) fn disturbed(ctx: &ScenarioContext, calls: &Calls) -> Result<DisturbTraffic, Error> {
    let dependency = Dependency {
        caller: victims::workload(ctx, &calls.from)?,
        callee: victims::workload(ctx, &calls.to)?,
        ports: calls.ports.iter().copied().collect(),
    };
    Ok(calls::disturbed(ctx, &dependency, effect(calls.are)))
}

fn effect(are: CallsAre) -> Effect {
    match are {
        CallsAre::Refused => Effect::Refuse,
        CallsAre::Unanswered => Effect::Partition,
        CallsAre::Reset => Effect::Reset,
        CallsAre::Delayed(delay) => Effect::Delay { ms: delay.0.as_millis() as u32 },
        CallsAre::Lossy(share) => Effect::Loss { percent: share.0.round() as u8 },
    }
}
