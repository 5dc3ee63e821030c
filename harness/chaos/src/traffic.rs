//! Disturbs the traffic between some parties until healed.
//!
//! A cut is proven by connections between its parties: each responds before the cut, none responds during it while
//! packets are dropped, and each responds again afterwards. A refusal is proven in the same way.
//! Faults that only degrade traffic are proven by their counters.

use crate::dialling;
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::paths::{
    AnsweredAfterHealing, Connections, ConnectionsDelayed, NothingDelayed, PacketsDropped, Path, connections, describe,
    paths, unanswered,
};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::traffic::{Counters, DialOutcome, Effect, Party, TrafficFault};
use gauntlet_core::duration::micros;
use gauntlet_core::interval::Impact;
use gauntlet_core::words::count;
use gauntlet_core::{Capability, Error, Finding, Proof, findings};
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    ConnectionsCut { connections: Connections, dropped: u64 } = "connections-cut"
        => format!("{}; packets dropped: {}", unanswered(connections), count(*dropped));
    ConnectionsRejected { connections: Connections, are_refused: bool, rejected: u64 } = "connections-rejected" => {
        let answer = if *are_refused { "refused" } else { "reset" };
        format!("{} are {answer}; packets rejected: {}", describe(connections), count(*rejected))
    };
}

/// How long traffic may take to recover after healing.
const FLOWS_WITHIN: Duration = Duration::from_secs(30);

/// How many times a path is dialled to generate traffic for the fault to affect.
const TRIES: usize = 40;

/// A cut, a refusal, a reset, a loss, a limited rate or a delay.
pub struct DisturbTraffic {
    id: String,
    fault: TrafficFault,
    /// The parties whose connections prove it, if not its own.
    witnesses: Option<(Vec<Party>, Party)>,
    /// The connections that were answered before.
    paths: Vec<Path>,
}

/// A cut between `from` and `to`; see [`TrafficFault`] for what its parts mean.
pub struct CutTraffic;

impl CutTraffic {
    pub const NEEDS: Capability = Capability::ShapeNetwork;

    /// All traffic, both ways.
    pub fn between(from: Vec<Party>, to: Vec<Party>) -> DisturbTraffic {
        DisturbTraffic::new(TrafficFault { from, to, both_ways: true, ports: vec![], effect: Effect::Cut })
    }

    /// All traffic from `from` to `to`.
    pub fn one_way(from: Vec<Party>, to: Vec<Party>) -> DisturbTraffic {
        DisturbTraffic::new(TrafficFault { from, to, both_ways: false, ports: vec![], effect: Effect::Cut })
    }
}

impl DisturbTraffic {
    pub const NEEDS: Capability = Capability::ShapeNetwork;

    pub fn new(fault: TrafficFault) -> Self {
        Self { id: format!("traffic-{:016x}", rand::random::<u64>()), fault, witnesses: None, paths: vec![] }
    }

    /// Restricts the fault to connections on these ports.
    #[must_use]
    pub fn on_ports(mut self, ports: impl IntoIterator<Item = u16>) -> Self {
        self.fault.ports.extend(ports);
        self
    }

    /// Proves the fault by connections between these parties, where its own are blocks of addresses.
    #[must_use]
    pub fn proven_between(self, from: Vec<Party>, to: Party) -> Self {
        Self { witnesses: Some((from, to)), ..self }
    }

    /// The fault between the parties that prove it. Rejections are proven from the side of the clients.
    fn witnessed(&self) -> TrafficFault {
        let both_ways = self.fault.both_ways && !matches!(self.fault.effect, Effect::Refuse | Effect::Reset);
        match self.witnesses.clone() {
            Some((from, to)) => TrafficFault { from, to: vec![to], both_ways: false, ..self.fault.clone() },
            None => TrafficFault { both_ways, ..self.fault.clone() },
        }
    }

    async fn effect(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        let connections = connections(&self.paths)?;
        match self.fault.effect {
            Effect::Cut => {
                dialling::silent(fault_context, &self.paths).await?;
                Ok(ConnectionsCut { connections, dropped: self.dropping(fault_context).await?.dropped }.into())
            }
            Effect::Refuse | Effect::Reset => {
                let are_refused = self.fault.effect == Effect::Refuse;
                if are_refused {
                    dialling::refused(fault_context, &self.paths).await?;
                }
                let rejected = self.degrades(fault_context).await?.dropped;
                Ok(ConnectionsRejected { connections, are_refused, rejected }.into())
            }
            Effect::Loss { .. } | Effect::Rate { .. } => {
                let Counters { dropped, seen, .. } = self.degrades(fault_context).await?;
                Ok(PacketsDropped { dropped, of: seen }.into())
            }
            Effect::Delay { ms, jitter_ms } => {
                let shortest = Duration::from_millis(ms.saturating_sub(jitter_ms).into());
                let packets = self.delays(fault_context, shortest).await?;
                Ok(ConnectionsDelayed { connections, us: micros(shortest), packets }.into())
            }
        }
    }

    async fn flows(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        let connections = connections(&self.paths)?;
        dialling::reconnected(fault_context, self.paths.clone(), FLOWS_WITHIN).await?;
        Ok(AnsweredAfterHealing { connections, within_us: None }.into())
    }

    /// Generates traffic until packets are dropped.
    async fn degrades(&self, fault_context: &FaultContext) -> Result<Counters, Finding> {
        for _ in 0..TRIES {
            dialling::dial_all(fault_context, &self.paths, dialling::ANSWERS_WITHIN).await;
            if let Ok(counters) = self.dropping(fault_context).await {
                return Ok(counters);
            }
        }
        self.dropping(fault_context).await
    }

    /// Checks that no connection is answered in much less than the delay, as measured in its pod.
    /// Returns the number of delayed packets.
    async fn delays(&self, fault_context: &FaultContext, shortest: Duration) -> Result<u64, Finding> {
        let within = shortest.min(dialling::SILENT_FOR) * 3 / 4;
        for (path, seen) in self.paths.iter().zip(dialling::dial_all(fault_context, &self.paths, within).await) {
            if seen? != DialOutcome::Timeout {
                return Err(path.still_answered(Some(within)));
            }
        }
        // Packets count as delayed once they are released, which is not awaited for a long delay.
        let is_short = shortest < dialling::ANSWERS_WITHIN;
        if is_short {
            dialling::dial_all(fault_context, &self.paths, dialling::ANSWERS_WITHIN).await;
        }
        let counters = self.counters(fault_context).await?;
        match if is_short { counters.delayed } else { counters.seen } {
            0 => Err(NothingDelayed { of: counters.seen }.into()),
            delayed => Ok(delayed),
        }
    }

    async fn counters(&self, fault_context: &FaultContext) -> Result<Counters, Finding> {
        let counters = async { fault_context.cluster.traffic()?.counters(&self.id).await };
        counters.await.map_err(Finding::from)
    }

    /// The counters, or an error if no packet was dropped.
    async fn dropping(&self, fault_context: &FaultContext) -> Result<Counters, Finding> {
        let counters = self.counters(fault_context).await?;
        match counters.dropped {
            0 => Err(PacketsDropped { dropped: 0, of: counters.seen }.into()),
            _ => Ok(counters),
        }
    }
}

#[async_trait]
impl Fault for DisturbTraffic {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(TrafficDisturbed { id: self.id.clone(), fault: self.fault.clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        fault_context.view.complete().await;
        let paths = paths(&fault_context.view.snapshot(), &self.witnessed());
        self.paths = dialling::answered(fault_context, paths).await;
        fault_context.cluster.traffic()?.disturb(&self.id, &self.fault).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.effect(fault_context).await.map_or_else(Proof::Missing, Proof::Shown)
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.flows(fault_context).await.map_or_else(Proof::Missing, Proof::Shown)
    }
}

/// Some or all traffic between the parties is dropped.
#[derive(Debug, Serialize, Deserialize)]
pub struct TrafficDisturbed {
    pub id: String,
    pub fault: TrafficFault,
}

#[async_trait]
impl Disturbance for TrafficDisturbed {
    fn name() -> &'static str {
        "traffic"
    }

    /// The sources are its targets.
    fn impact(&self, pod: &Pod) -> Option<Impact> {
        let includes = |party: &Party| match party {
            Party::Pod { namespace, name } => {
                pod.metadata.namespace.as_ref() == Some(namespace) && pod.metadata.name.as_ref() == Some(name)
            }
            Party::Node { name } => pod.spec.as_ref().is_some_and(|spec| spec.node_name.as_ref() == Some(name)),
            // Sources are given by address only to cover the pods of all nodes.
            Party::Address { .. } => true,
        };
        let is_cut = self.fault.ports.is_empty() && self.fault.effect == Effect::Cut;
        self.fault.from.iter().any(includes).then_some(if is_cut { Impact::Partitioned } else { Impact::Impaired })
    }

    fn description(&self) -> String {
        let TrafficFault { from, to, both_ways, ports, effect } = &self.fault;
        let from = parties(from);
        let to = parties(to);
        let ends = if *both_ways { format!("between {from} and {to}") } else { format!("from {from} to {to}") };
        describe_effect(&format!("the traffic {ends}{}", on_ports(ports)), *effect)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.traffic()?.restore(&self.id).await
    }
}

/// What the effect does to the traffic, as in `cut the traffic from a to b`.
pub(crate) fn describe_effect(traffic: &str, effect: Effect) -> String {
    match effect {
        Effect::Cut => format!("cut {traffic}"),
        Effect::Refuse => format!("refuse {traffic}"),
        Effect::Reset => format!("reset the connections of {traffic}"),
        Effect::Loss { percent } => format!("drop {percent} % of {traffic}"),
        Effect::Rate { kilobytes_per_second } => format!("limit {traffic} to {kilobytes_per_second} kB/s"),
        Effect::Delay { ms, jitter_ms: 0 } => format!("delay {traffic} by {ms} ms"),
        Effect::Delay { ms, jitter_ms } => format!("delay {traffic} by {ms} ± {jitter_ms} ms"),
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
