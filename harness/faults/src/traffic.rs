//! Disturbs the traffic between some *parties* (pods, workloads, nodes or addresses) until healed.
//!
//! A partition is proven by trying connections between its parties. Each connection must get a response before the
//! partition, no response during it, and a response again afterwards. The fault's packet counters must also show
//! dropped packets. A fault that refuses connections is proven in the same way, except that the connections must be
//! refused during it. Faults that only degrade traffic are proven by their packet counters.

use crate::disturbance::{FaultContext, Proven, recorded};
use crate::paths::{
    AnsweredAfterHealing, Connections, ConnectionsDelayed, NothingDelayed, PacketsDropped, Path, connections, describe,
    paths, unanswered,
};
use crate::successors::{current_paths, is_any_deleted, new_pods};
use crate::victims::Victim;
use crate::{Disturbance, dialling};
use async_trait::async_trait;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::{Counters, DialOutcome, Effect, Party, TrafficFault, identity};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::count;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    ConnectionsPartitioned { connections: Connections, dropped: u64 } = "connections-partitioned"
        => format!("{}; packets dropped: {}", unanswered(connections), count(*dropped));
    ConnectionsRejected { connections: Connections, are_refused: bool, rejected: u64 } = "connections-rejected" => {
        let answer = if *are_refused { "refused" } else { "reset" };
        format!("{} are {answer}; packets rejected: {}", describe(connections), count(*rejected))
    };
}

/// How long traffic may take to recover after healing.
const FLOWS_WITHIN: Duration = Duration::from_secs(30);

/// How long to wait for a new pod to run, if a pod at one end of the traffic was deleted.
const REPLACED_WITHIN: Duration = Duration::from_secs(120);

const BOTH_SIDES: &str = "pods to run on both sides of the traffic fault";

/// How many times a path is dialled to generate traffic for the fault to affect.
const MAX_DIALS: usize = 40;

/// A partition, a refusal, a reset, a loss or a delay.
#[derive(Serialize, Deserialize)]
pub struct DisturbTraffic {
    id: String,
    fault: TrafficFault,
    /// The parties whose connections prove the fault, if they differ from the fault's own parties.
    #[serde(skip)]
    probe_parties: Option<(Vec<Party>, Party)>,
    /// Two lists of workloads: those whose new pods join the `from` side, and those whose new pods join the `to` side.
    #[serde(skip)]
    followed: (Vec<WorkloadRef>, Vec<WorkloadRef>),
    /// The connections that got a response before the fault, and the state of the cluster then.
    #[serde(skip)]
    before: OnceLock<(Vec<Path>, Snapshot)>,
}

impl DisturbTraffic {
    pub fn new(fault: TrafficFault) -> Self {
        Self {
            id: format!("traffic-{:016x}", rand::random::<u64>()),
            fault,
            probe_parties: None,
            before: OnceLock::new(),
            followed: (vec![], vec![]),
        }
    }

    /// Drops all traffic between the parties, in both directions.
    pub fn partition(from: Vec<Party>, to: Vec<Party>) -> Self {
        Self::new(TrafficFault { from, to, both_ways: true, ports: vec![], effect: Effect::Partition })
    }

    /// Proves the fault with connections between these parties. Use this when the fault's own parties are address
    /// blocks.
    #[must_use]
    pub fn proven_between(self, from: Vec<Party>, to: Party) -> Self {
        Self { probe_parties: Some((from, to)), ..self }
    }

    /// Adds the pods that these workloads start during the fault to the `from` or `to` side, unless the other side
    /// already names them.
    #[must_use]
    pub fn following(self, from: Vec<WorkloadRef>, to: Vec<WorkloadRef>) -> Self {
        Self { followed: (from, to), ..self }
    }

    fn with_new_pods(&self, snapshot: &Snapshot) -> TrafficFault {
        let (from, to) = &self.followed;
        let mut fault = self.fault.clone();
        fault.from.extend(from.iter().map(|workload| new_pods(workload, &self.fault.to, snapshot)));
        fault.to.extend(to.iter().map(|workload| new_pods(workload, &self.fault.from, snapshot)));
        fault
    }

    /// Returns a copy of the fault that describes which connections are tried to prove it. For refusals and resets,
    /// connections are tried only from the `from` side, even if the fault applies in both directions.
    fn probed(&self) -> TrafficFault {
        let both_ways = self.fault.both_ways && !matches!(self.fault.effect, Effect::Refuse | Effect::Reset);
        match self.probe_parties.clone() {
            Some((from, to)) => TrafficFault { from, to: vec![to], both_ways: false, ..self.fault.clone() },
            None => TrafficFault { both_ways, ..self.fault.clone() },
        }
    }

    async fn effect(&self, ctx: &FaultContext, paths: &[Path]) -> Proven {
        let connections = connections(paths)?;
        match self.fault.effect {
            Effect::Partition => {
                dialling::silent(ctx, paths).await?;
                Ok(ConnectionsPartitioned { connections, dropped: self.counters_with_drops(ctx).await?.dropped }.into())
            }
            Effect::Refuse | Effect::Reset => {
                let are_refused = self.fault.effect == Effect::Refuse;
                if are_refused {
                    dialling::refused(ctx, paths).await?;
                }
                let rejected = self.dial_until_dropped(ctx, paths).await?.dropped;
                Ok(ConnectionsRejected { connections, are_refused, rejected }.into())
            }
            Effect::Loss { .. } => {
                let Counters { dropped, seen, .. } = self.dial_until_dropped(ctx, paths).await?;
                Ok(PacketsDropped { dropped, of: seen }.into())
            }
            Effect::Delay { ms } => {
                let shortest = Duration::from_millis(ms.into());
                let packets = self.delays(ctx, paths, shortest).await?;
                Ok(ConnectionsDelayed { connections, us: micros(shortest), packets }.into())
            }
        }
    }

    /// Waits until pods run at both ends of some path.
    async fn current_paths(&self, ctx: &FaultContext) -> Result<Vec<Path>, Finding> {
        let (paths, before) = recorded(&self.before)?;
        let find_paths = |now: &Snapshot| at_least_one(current_paths(paths, before, now));
        Ok(ctx.watch(BOTH_SIDES, REPLACED_WITHIN, find_paths).await?)
    }

    /// Generates traffic until packets are dropped.
    async fn dial_until_dropped(&self, ctx: &FaultContext, paths: &[Path]) -> Result<Counters, Finding> {
        for _ in 0..MAX_DIALS {
            dialling::dial_all(ctx, paths, dialling::ANSWERS_WITHIN).await;
            if let Ok(counters) = self.counters_with_drops(ctx).await {
                return Ok(counters);
            }
        }
        self.counters_with_drops(ctx).await
    }

    /// Checks that the delay is in effect: no path may respond in much less time than the `delay`. The time is measured
    /// in the source pod. Returns the number of delayed packets.
    async fn delays(&self, ctx: &FaultContext, paths: &[Path], delay: Duration) -> Result<u64, Finding> {
        let within = delay.min(dialling::SILENT_FOR) * 3 / 4;
        for (path, outcome) in paths.iter().zip(dialling::dial_all(ctx, paths, within).await) {
            if outcome? != DialOutcome::Timeout {
                return Err(path.still_answered(Some(within)));
            }
        }
        // A packet counts as delayed only once it is released. For a long delay, do not wait for that, and count the
        // packets that the fault has seen instead.
        let is_short = delay < dialling::ANSWERS_WITHIN;
        if is_short {
            dialling::dial_all(ctx, paths, dialling::ANSWERS_WITHIN).await;
        }
        let counters = self.counters(ctx).await?;
        match if is_short { counters.delayed } else { counters.seen } {
            0 => Err(NothingDelayed { of: counters.seen }.into()),
            delayed => Ok(delayed),
        }
    }

    async fn counters(&self, ctx: &FaultContext) -> Result<Counters, Finding> {
        let counters = async { ctx.cluster.traffic()?.counters(&self.id).await };
        counters.await.map_err(Finding::from)
    }

    /// The counters, or an error if no packet was dropped.
    async fn counters_with_drops(&self, ctx: &FaultContext) -> Result<Counters, Finding> {
        let counters = self.counters(ctx).await?;
        match counters.dropped {
            0 => Err(PacketsDropped { dropped: 0, of: counters.seen }.into()),
            _ => Ok(counters),
        }
    }
}

fn at_least_one(paths: Vec<Path>) -> Result<Vec<Path>, NotYet> {
    if paths.is_empty() { Err(not_yet!("one side has no running pod with a port")) } else { Ok(paths) }
}

#[async_trait]
impl Disturbance for DisturbTraffic {
    fn description(&self) -> String {
        let TrafficFault { from, to, both_ways, ports, effect } = &self.fault;
        let from = parties(from);
        let to = parties(to);
        let ends = if *both_ways { format!("between {from} and {to}") } else { format!("from {from} to {to}") };
        describe_effect(&format!("{ends}{}", on_ports(ports)), *effect)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        ctx.view.complete().await;
        let fault = self.with_new_pods(&ctx.view.snapshot());
        let probed = self.probed();
        // Another fault may have just deleted a pod at one end of the traffic. If no new pod starts, the proof reports
        // that no connection got a response.
        let find_paths = |now: &Snapshot| at_least_one(paths(now, &probed));
        let _ = ctx.watch(BOTH_SIDES, FLOWS_WITHIN, find_paths).await;
        let before = ctx.view.snapshot();
        let answered = dialling::answered(ctx, paths(&before, &probed)).await;
        self.before.get_or_init(|| (answered, before));
        ctx.cluster.traffic()?.disturb(&self.id, &fault).await
    }

    /// Proves the fault's effect. If the proof fails and one of its pods was deleted meanwhile, for example by another
    /// fault, the proof is repeated once with the current pods.
    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let (paths, before) = recorded(&self.before)?;
        let first = self.effect(ctx, paths).await;
        if first.is_ok() || !is_any_deleted(paths, before, &ctx.view.snapshot()) {
            return first;
        }
        self.effect(ctx, &self.current_paths(ctx).await?).await
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.traffic()?.restore(&self.id).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let (paths, before) = recorded(&self.before)?;
        connections(paths)?;
        self.current_paths(ctx).await?;
        let current = |now: &Snapshot| at_least_one(current_paths(paths, before, now));
        let answered = dialling::all_answered(ctx, &current, FLOWS_WITHIN).await?;
        Ok(AnsweredAfterHealing { connections: connections(&answered)? }.into())
    }

    /// Only the pods on the `from` side count as affected by the fault.
    fn impact(&self, pod: &Pod) -> Option<Impact> {
        let includes = |party: &Party| match party {
            Party::Pod { .. } | Party::Workload { .. } => party.names(&identity(pod)),
            Party::Node { name } => pod.spec.as_ref().is_some_and(|spec| spec.node_name.as_ref() == Some(name)),
            // Gauntlet uses an address on the `from` side only in faults that apply to the pods of all nodes, so every
            // pod matches.
            Party::Address { .. } => true,
        };
        let is_partition = self.fault.ports.is_empty() && self.fault.effect == Effect::Partition;
        self.fault.from.iter().any(includes).then_some(if is_partition {
            Impact::Partitioned
        } else {
            Impact::Impaired
        })
    }
}

/// Describes the effect, as in `refuse the traffic from a to b`. In this example, `ends` is `from a to b`.
fn describe_effect(ends: &str, effect: Effect) -> String {
    let traffic = format!("the traffic {ends}");
    match effect {
        Effect::Partition => format!("partition the network {ends}"),
        Effect::Refuse => format!("refuse {traffic}"),
        Effect::Reset => format!("reset the connections of {traffic}"),
        Effect::Loss { percent } => format!("drop {percent} % of {traffic}"),
        Effect::Delay { ms } => format!("delay {traffic} by {ms} ms"),
    }
}

fn parties(parties: &[Party]) -> String {
    parties.iter().map(Party::to_string).collect::<Vec<_>>().join(", ")
}

fn on_ports(ports: &[u16]) -> String {
    match ports {
        [] => String::new(),
        [port] => format!(" on port {port}"),
        _ => format!(" on ports {}", ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")),
    }
}

/// The pods of these victims.
pub(crate) fn pods_of(victims: &[Victim]) -> Vec<Party> {
    victims.iter().map(|victim| Party::pod(&victim.workload.namespace, victim.pod.name_any())).collect()
}
