//! `dns.outage`: names do not resolve, and a pod of each workload is replaced meanwhile.
//! Everything must recover by itself, and no store may be left with two primaries.

use super::calls;
use crate::clients::tool::ToolPod;
use crate::driver::{Members, leadership};
use crate::experiment::{self, Experiment, Faults, Observed, Stage};
use gauntlet_chaos::replace::{KillPods, PodId};
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::expectation::{HAS_ONE_PRIMARY, OUTLASTS_DNS};
use gauntlet_core::{Capability, Error, Finding, Info, Situation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeSet;
use std::time::Duration;

const DNS_AWAY: Situation =
    Situation::unplanned("dns-away", "while names do not resolve", "after names did not resolve");

findings! {
    NoPodStarts = "no-pod-starts"
        => "not tested: pods that start while names do not resolve, since this cluster's DNS has other users";
    StartedAfterOutage { pods: String } = "started-after-outage"
        => format!("not tested whether these start while names do not resolve, since they started too late: {pods}");
}

const PORT: u16 = 53;

/// How long names do not resolve once the new pods have started: longer than resolvers and clients commonly cache them.
const AWAY_FOR: Duration = Duration::from_secs(30);
const START_WITHIN: Duration = Duration::from_secs(60);

pub struct DnsOutage;

impl Scenario for DnsOutage {
    fn info(&self) -> Info {
        Info {
            name: "dns.outage",
            summary: "names do not resolve, also for new pods: everything recovers by itself, \
                      and no store has two primaries",
            needs: &[DisturbTraffic::NEEDS],
            needs_contract: false,
            takes_long: true,
            is_optional: true,
            expected: HumanDuration::from_secs(80),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let run = async |ctx| {
            let witness = start_probe_pod(ctx).await?;
            experiment::run(ctx, DnsAway::default()).await?;
            remove(witness).await
        };
        Ok(vec![Plan::new(run).judges(calls::promises(deployment, OUTLASTS_DNS))])
    }
}

/// Whether all pods on the worker nodes belong to the run, as on the clusters whose nodes it may stop.
fn owns_nodes(ctx: &ScenarioContext) -> bool {
    ctx.cluster().capabilities().contains(&Capability::StopNode)
}

/// Starts the pod whose connections prove [`unresolved`]. Those of the system may be replaced,
/// or kept from DNS over TCP by a policy.
///
/// # Errors
/// It does not start.
pub async fn start_probe_pod(ctx: &ScenarioContext) -> Result<Option<ToolPod<'_>>, Error> {
    match ctx.cluster().workers().first().filter(|_| owns_nodes(ctx)) {
        Some(node) => ToolPod::on_node(ctx, node).await.map(Some),
        None => Ok(None),
    }
}

/// # Errors
/// As [`ToolPod::remove`].
pub async fn remove(witness: Option<ToolPod<'_>>) -> Result<(), Error> {
    futures::future::try_join_all(witness.map(ToolPod::remove)).await.map(drop)
}

/// The fault that refuses the system's queries, as a Service without endpoints does. Where the run owns the nodes,
/// it also holds for pods that start later. It needs a [`start_probe_pod`].
///
/// # Errors
/// The cluster has no Service `kube-dns`.
pub async fn unresolved(ctx: &ScenarioContext) -> Result<DisturbTraffic, Error> {
    let client = &ctx.access().client;
    let doing = || "cannot find the cluster's DNS";
    let service =
        Api::<Service>::namespaced(client.clone(), "kube-system").get("kube-dns").await.with_context(doing)?;
    let address = Party::address(service.spec.and_then(|spec| spec.cluster_ip).unwrap_or_default());
    let refused = |from, to| {
        DisturbTraffic::new(TrafficFault { from, to, both_ways: false, ports: vec![PORT], effect: Effect::Refuse })
    };
    let workers = ctx.cluster().workers();
    let anywhere = vec![Party::address("0.0.0.0/0")];
    if !owns_nodes(ctx) {
        let pods: Vec<Party> = ctx.workloads.iter().flat_map(|workload| calls::parties(ctx, workload)).collect();
        return Ok(refused(pods.clone(), anywhere).proven_between(pods, address));
    }
    let nodes: Vec<Party> = workers.iter().map(Party::node).collect();
    let of_dns = ListParams::default().labels("k8s-app=kube-dns");
    let servers = Api::<Pod>::namespaced(client.clone(), "kube-system").list(&of_dns).await.with_context(doing)?;
    if servers.items.is_empty() {
        return Ok(refused(nodes.clone(), anywhere).proven_between(nodes, address));
    }
    // Rules in the pods of DNS hold for a new pod from its first query.
    let snapshot = ctx.view().snapshot();
    let of_workers = snapshot.nodes.iter().filter(|node| workers.contains(&node.name_any()));
    let blocks = of_workers.filter_map(|node| node.spec.as_ref()?.pod_cidr.clone()).map(Party::address).collect();
    let servers = servers.iter().map(|pod| Party::pod("kube-system", pod.name_any())).collect();
    Ok(refused(blocks, servers).proven_between(nodes, address))
}

#[derive(Default)]
struct DnsAway {
    /// The workloads that lose a pod, and the uids of all pods before that.
    losing: Vec<WorkloadRef>,
    old: BTreeSet<String>,
}

impl DnsAway {
    /// One pod of each workload. Of a store it is a replica, which may take itself for the first member.
    async fn victims(&mut self, ctx: &ScenarioContext) -> Result<Vec<PodId>, Error> {
        let mut primaries = Vec::new();
        for (store, leadership) in leadership::stores(ctx.deployment()) {
            primaries.extend(leadership.primaries(Members::new(ctx, store)?).await.concat());
        }
        let snapshot = ctx.view().snapshot();
        let mut victims = Vec::new();
        self.old = snapshot.pods.iter().filter_map(|pod| pod.uid()).collect();
        // A pod without a controller is not replaced.
        for workload in ctx.workloads.iter().filter(|it| it.is_serving() && it.kind != "Pod") {
            let pods = workload.pods(&snapshot).filter(|pod| is_ready(pod) && !primaries.contains(&pod.name_any()));
            let pods = Vec::from_iter(pods.map(|pod| PodId::from_pod(pod)).collect::<BTreeSet<_>>());
            if let Some(victim) = ctx.seed.choose(&workload.name, &pods) {
                victims.push(victim.clone());
                self.losing.push(workload.clone());
            }
        }
        Ok(victims)
    }

    /// Checks that each workload that lost a pod has a new one in which a container has begun to run.
    fn have_started(&self, snapshot: &Snapshot) -> Result<(), String> {
        let has_started = |pod: &Pod| {
            let lists = pod.status.iter().flat_map(|it| [&it.init_container_statuses, &it.container_statuses]);
            pod.uid().is_some_and(|uid| !self.old.contains(&uid))
                && lists.flatten().flatten().any(|it| it.container_id.is_some())
        };
        let waiting = self.losing.iter().filter(|workload| !workload.pods(snapshot).any(|pod| has_started(pod)));
        let waiting: Vec<&str> = waiting.map(|workload| workload.name.as_str()).collect();
        if waiting.is_empty() { Ok(()) } else { Err(waiting.join(", ")) }
    }
}

impl Experiment for DnsAway {
    type Seen = ();

    async fn faults(&mut self, on: &Stage<'_>, _: usize) -> Result<Faults, Error> {
        let mut faults = experiment::faults([unresolved(on.ctx).await?]);
        if owns_nodes(on.ctx) {
            faults.push(Box::new(KillPods::new(self.victims(on.ctx).await?)));
        } else {
            on.ctx.remark(NoPodStarts);
        }
        Ok(faults)
    }

    fn situation(&self, _: usize) -> Situation {
        DNS_AWAY
    }

    async fn observe(&mut self, on: &Stage<'_>, _: usize) -> Result<(), Error> {
        let started =
            on.ctx.view().wait_for("new pods to start", START_WITHIN, on.ctx.progress(), |it| self.have_started(it));
        if let Err(late) = started.await {
            on.ctx.remark(StartedAfterOutage { pods: late.last_seen });
        }
        tokio::time::sleep(AWAY_FOR).await;
        Ok(())
    }

    async fn recover(&mut self, on: &mut Stage<'_>, _: usize, _: &Observed<()>) -> Result<bool, Error> {
        let ctx = on.ctx;
        // The back-off of a pod that exits grows with the outage.
        let within = ctx.deployment().contract.steady_state.within.0 + AWAY_FOR;
        let check = ctx.check("dns", OUTLASTS_DNS.id).when(DNS_AWAY);
        let mut is_whole = ctx.check_steady_state(&check, within).await;
        for (store, leadership) in leadership::stores(ctx.deployment()) {
            let check = ctx.check("dns", HAS_ONE_PRIMARY.id).when(DNS_AWAY);
            is_whole &= leadership::check_one_primary(Members::new(ctx, store)?, leadership, &check).await.is_some();
        }
        Ok(is_whole)
    }
}
