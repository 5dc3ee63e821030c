//! Delays, drops or rate-limits a node's outgoing traffic until healed.
//!
//! A delay is proven by connections to the node's pods: they respond faster than the delay before the fault, slower
//! during it, and faster again after it. Packet loss is proven by the node's counters while connections to it are
//! attempted. The node also reports that the shaping is removed.

use crate::dialling;
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::outage::from_others;
use crate::paths::{
    AnsweredAfterHealing, ConnectionsDelayed, NoAnswerBefore, NothingDelayed, PacketsDropped, Path, connections, paths,
};
use crate::traffic::describe_effect;
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::traffic::{Counters, Effect};
use gauntlet_core::duration::micros;
use gauntlet_core::interval::Impact;
use gauntlet_core::{Capability, Error, Finding, Proof, findings};
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

findings! {
    ShapingState { node: String, is_shaped: bool } = "shaping-state"
        => format!("the traffic of {node} is {} shaped", if *is_shaped { "still" } else { "not" });
}

/// How long traffic may take to recover after healing.
const FLOWS_WITHIN: Duration = Duration::from_secs(30);

/// How many times the paths are dialled to generate traffic for the fault to affect.
const TRIES: usize = 40;

/// Delays, drops or rate-limits a node's outgoing traffic until healed.
pub struct ShapeNode {
    node: String,
    effect: Effect,
    /// The connections that responded before the fault, faster than the delay would allow.
    paths: Vec<Path>,
}

impl ShapeNode {
    pub const NEEDS: Capability = Capability::NodeNetwork;

    pub fn new(node: impl Into<String>, effect: Effect) -> Self {
        Self { node: node.into(), effect, paths: vec![] }
    }

    /// For a delay: a timeout that the node's responses meet without the delay and cannot meet with it.
    fn soon(&self) -> Option<Duration> {
        match self.effect {
            Effect::Delay { ms, jitter_ms } => Some(Duration::from_millis(ms.saturating_sub(jitter_ms).into()) * 3 / 4),
            _ => None,
        }
    }

    /// The node's counters; `None` if its traffic is not shaped.
    async fn counted(&self, fault_context: &FaultContext) -> Result<Option<Counters>, Finding> {
        let counters = async { fault_context.cluster.node_network()?.counters(&self.node).await };
        counters.await.map_err(Finding::from)
    }

    async fn counters(&self, fault_context: &FaultContext) -> Result<Counters, Finding> {
        self.counted(fault_context)
            .await?
            .ok_or_else(|| Finding::from(ShapingState { node: self.node.clone(), is_shaped: false }))
    }

    async fn is_late(&self, fault_context: &FaultContext, soon: Duration) -> Result<Finding, Finding> {
        let connections = connections(&self.paths)?;
        if let Some(path) = dialling::answered_within(fault_context, self.paths.clone(), soon).await.first() {
            return Err(path.still_answered(Some(soon)));
        }
        dialling::reconnected(fault_context, self.paths.clone(), FLOWS_WITHIN).await?;
        let counters = self.counters(fault_context).await?;
        match counters.delayed {
            0 => Err(NothingDelayed { of: counters.seen }.into()),
            packets => Ok(ConnectionsDelayed { connections, us: micros(soon), packets }.into()),
        }
    }

    async fn loses(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        let mut seen = 0;
        for _ in 0..TRIES {
            dialling::dial_all(fault_context, &self.paths, dialling::ANSWERS_WITHIN).await;
            let counters = self.counters(fault_context).await?;
            if counters.dropped > 0 {
                return Ok(PacketsDropped { dropped: counters.dropped, of: counters.seen }.into());
            }
            seen = counters.seen;
        }
        Err(PacketsDropped { dropped: 0, of: seen }.into())
    }

    async fn flows(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        let connections = connections(&self.paths)?;
        let until = Instant::now() + FLOWS_WITHIN;
        // Connections can succeed despite loss or delay, so check the node itself.
        if self.counted(fault_context).await?.is_some() {
            return Err(ShapingState { node: self.node.clone(), is_shaped: true }.into());
        }
        dialling::reconnected(fault_context, self.paths.clone(), FLOWS_WITHIN).await?;
        let Some(soon) = self.soon() else { return Ok(AnsweredAfterHealing { connections, within_us: None }.into()) };
        let are_fast = async || {
            let fast = dialling::answered_within(fault_context, self.paths.clone(), soon).await;
            match fast.len() == self.paths.len() {
                true => Ok(()),
                false => Err(format!("some connections still take longer than {} ms", soon.as_millis())),
            }
        };
        let left = until.saturating_duration_since(Instant::now());
        poll_until(&Logged, "the delay to end", left, are_fast).await?;
        Ok(AnsweredAfterHealing { connections, within_us: Some(micros(soon)) }.into())
    }
}

#[async_trait]
impl Fault for ShapeNode {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(NodeShaped { node: self.node.clone(), effect: self.effect })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        fault_context.view.complete().await;
        let snapshot = fault_context.view.snapshot();
        let found = paths(&snapshot, &from_others(&snapshot, std::slice::from_ref(&self.node), self.effect));
        let within = self.soon().unwrap_or(dialling::ANSWERS_WITHIN);
        self.paths = dialling::answered_within(fault_context, found, within).await;
        fault_context.cluster.node_network()?.shape(&self.node, self.effect).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        if self.paths.is_empty() {
            return Proof::Missing(NoAnswerBefore { within_us: self.soon().map(micros) }.into());
        }
        let shown = match self.soon() {
            Some(soon) => self.is_late(fault_context, soon).await,
            None => self.loses(fault_context).await,
        };
        shown.map_or_else(Proof::Missing, Proof::Shown)
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.flows(fault_context).await.map_or_else(Proof::Missing, Proof::Shown)
    }
}

/// The node's outgoing traffic is delayed, dropped or rate-limited.
#[derive(Debug, Serialize, Deserialize)]
pub struct NodeShaped {
    pub node: String,
    pub effect: Effect,
}

#[async_trait]
impl Disturbance for NodeShaped {
    fn name() -> &'static str {
        "shape-node"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        (*pod.spec.as_ref()?.node_name.as_ref()? == self.node).then_some(Impact::Impaired)
    }

    fn description(&self) -> String {
        describe_effect(&format!("the egress traffic of {}", self.node), self.effect)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.node_network()?.unshape(&self.node).await
    }
}
