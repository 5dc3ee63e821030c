//! `partition`, `partition-from-peers` and `partition-from-clients`: drop all packets between two sets of pods. The
//! module [`traffic`](crate::traffic) injects, proves and heals that, as for all faults of the network.

use crate::kind::{Chosen, Hits, Injection, Kind, NoReadyWorkload, Properties, Reach, Site, some, targets_in};
use crate::target::{Target, Targets};
use crate::traffic::{DisturbTraffic, pods_of};
use crate::victims::{self, Victim, ready_workloads, refers_to};
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The two sides of a partition.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "PartitionSides")]
pub struct Partition {
    /// The pods that are partitioned.
    pub of: Targets,
    /// The pods that the partitioned pods cannot reach. No pod is on both sides.
    pub from: Targets,
}

impl Partition {
    /// The workload that all pods on both sides belong to, if there is one. Such a workload needs more than one pod.
    pub fn only_workload(&self) -> Option<&str> {
        let targets = || self.of.0.iter().chain(&self.from.0);
        targets().find_map(Target::workload).filter(|name| targets().all(|target| target.is_within(name)))
    }
}

#[async_trait]
impl Kind for Partition {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).needs(Capability::ShapeNetwork)
    }

    fn other_side(&self) -> Option<&Targets> {
        Some(&self.from)
    }

    fn problem(&self) -> Option<&'static str> {
        let is_fixed = |target: &Target| matches!(target, Target::All(_) | Target::Pod(_) | Target::SamePod(_));
        let is_taken = |target: &Target| {
            let of_whole = |side: &Target| matches!(side, Target::All(name) if target.workload() == Some(name));
            (is_fixed(target) && self.of.0.contains(target))
                || (target.may_be_whole() && self.of.0.iter().any(of_whole))
        };
        if self.from.0.iter().all(is_taken) { Some("both sides of the partition have the same pods") } else { None }
    }

    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        let mut workloads = ready_workloads(ctx);
        for name in self.from.0.iter().filter_map(Target::workload) {
            workloads.retain(|workload| !refers_to(name, &workload.namespace, &workload.name));
        }
        Ok(some(workloads, NoReadyWorkload))
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let Chosen { victims, other_side, .. } = site.chosen;
        let partition = DisturbTraffic::partition(pods_of(victims), pods_of(other_side));
        Ok(Injection::of([
            partition.following(followed(site.ctx, &self.of, other_side)?, followed(site.ctx, &self.from, victims)?)
        ]))
    }
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct PartitionFromPeers(pub Targets);

#[async_trait]
impl Kind for PartitionFromPeers {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).has(Effect::CutFromPeers).needs(Capability::ShapeNetwork)
    }

    /// The peers are the store's other members and the workloads that the store calls, such as the etcd that holds a
    /// primary's lease.
    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let store = with_peers(site.ctx, &site.chosen.victims);
        let mut callees = site.runner.callees(&store).await?;
        callees.retain(|callee| !store.contains(callee));
        let partitioned = pods_of(&site.chosen.victims);
        let pods = store.iter().chain(&callees).flat_map(|workload| pods_of(&victims::pods(site.ctx, workload)));
        let peers = pods.filter(|pod| !partitioned.contains(pod)).collect();
        Ok(Injection::of([DisturbTraffic::partition(partitioned, peers).following(vec![], callees)]))
    }
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct PartitionFromClients(pub Targets);

#[async_trait]
impl Kind for PartitionFromClients {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).has(Effect::CutFromClients).needs(Capability::ShapeNetwork)
    }

    /// The clients are Gauntlet's own, and the pods of all other long-running workloads.
    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let ctx = site.ctx;
        let victims = &site.chosen.victims;
        let peers = with_peers(ctx, victims);
        let is_other = |workload: &&WorkloadRef| workload.is_serving() && !peers.contains(*workload);
        let others: Vec<WorkloadRef> = ctx.current_workloads().iter().filter(is_other).cloned().collect();
        let own_clients = site.runner.clients().into_iter();
        let running = others.iter().flat_map(|workload| victims::pods(ctx, workload)).filter(Victim::is_running);
        let clients = own_clients.chain(pods_of(&running.collect::<Vec<Victim>>())).collect();
        Ok(Injection::of([DisturbTraffic::partition(pods_of(victims), clients).following(vec![], others)]))
    }
}

/// The workloads whose pods are added to one side of a network partition if they start during the fault. These are the
/// workloads that `side` targets with `all`, except those that also have a pod on the opposite side.
fn followed(ctx: &LiveContext, side: &Targets, opposite: &[Victim]) -> Result<Vec<WorkloadRef>, Error> {
    let names = side.0.iter().filter(|target| matches!(target, Target::All(_))).filter_map(Target::workload);
    let mut workloads: Vec<WorkloadRef> = names.map(|name| victims::workload(ctx, name)).collect::<Result<_, _>>()?;
    workloads.retain(|workload| opposite.iter().all(|victim| victim.workload != *workload));
    Ok(workloads)
}

/// The workloads of the victims, plus all other workloads of their stores: the other members, and those that manage a
/// failover, such as Sentinels.
fn with_peers(ctx: &LiveContext, victims: &[Victim]) -> BTreeSet<WorkloadRef> {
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
