//! Delays, loses or limits what a node sends until healed.
//!
//! The proof of a delay is made of connections to the node's pods: what was answered sooner than the delay lets it be is
//! answered later, and afterwards soon again. What loses packets is proven by the node's own count of them, while
//! connections to it are tried; that it is gone, by the node as well.

use crate::dialling;
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::outage::from_others;
use crate::paths::{Path, connections, paths};
use async_trait::async_trait;
use gauntlet_cluster::traffic::{Counters, Effect};
use gauntlet_core::duration::micros;
use gauntlet_core::{Capability, Error, Observed, Proof};
use std::time::Duration;
use tokio::time::Instant;

/// How long after the healing traffic may take to flow as it did.
const FLOWS_WITHIN: Duration = Duration::from_secs(30);

/// How many times the paths are tried to make traffic that a fault may show itself on.
const TRIES: usize = 40;

/// Delays, loses or limits what a node sends, until healed.
pub struct ShapeNode {
    node: String,
    effect: Effect,
    /// The connections that were answered before, sooner than a delay would let them be.
    paths: Vec<Path>,
}

impl ShapeNode {
    pub const NEEDS: Capability = Capability::NodeNetwork;

    pub fn new(node: impl Into<String>, effect: Effect) -> Self {
        Self { node: node.into(), effect, paths: vec![] }
    }

    /// For a delay: in this time an answer of the node comes without it, and cannot come with it.
    fn soon(&self) -> Option<Duration> {
        match self.effect {
            Effect::Delay { ms, jitter_ms } => Some(Duration::from_millis(ms.saturating_sub(jitter_ms).into()) * 3 / 4),
            Effect::Cut | Effect::Loss { .. } | Effect::Rate { .. } => None,
        }
    }

    /// As the node counts; `None` where nothing shapes what it sends.
    async fn counted(&self, fault_context: &FaultContext) -> Result<Option<Counters>, String> {
        let counters = async { fault_context.cluster.node_network()?.counters(&self.node).await };
        counters.await.map_err(|trouble| trouble.message)
    }

    async fn counters(&self, fault_context: &FaultContext) -> Result<Counters, String> {
        self.counted(fault_context).await?.ok_or_else(|| format!("nothing shapes what {} sends", self.node))
    }

    async fn is_late(&self, fault_context: &FaultContext, soon: Duration) -> Result<Observed, String> {
        let connections = connections(&self.paths)?;
        if let Some(path) = dialling::answered_within(fault_context, self.paths.clone(), soon).await.first() {
            return Err(format!("{path} is still answered within {} ms", soon.as_millis()));
        }
        dialling::reconnected(fault_context, self.paths.clone(), FLOWS_WITHIN).await?;
        let counters = self.counters(fault_context).await?;
        match counters.delayed {
            0 => Err(format!("{} has delayed nothing", self.node)),
            packets => Ok(Observed::Delayed { connections, us: micros(soon), packets }),
        }
    }

    async fn loses(&self, fault_context: &FaultContext) -> Result<Observed, String> {
        let mut seen = 0;
        for _ in 0..TRIES {
            dialling::dial_all(fault_context, &self.paths, dialling::ANSWERS_WITHIN).await;
            let counters = self.counters(fault_context).await?;
            if counters.dropped > 0 {
                return Ok(Observed::PacketsDropped { dropped: counters.dropped, of: counters.seen });
            }
            seen = counters.seen;
        }
        Err(format!("of {seen} packets of {} none was lost", self.node))
    }

    async fn flows(&self, fault_context: &FaultContext) -> Result<Observed, String> {
        let connections = connections(&self.paths)?;
        let until = Instant::now() + FLOWS_WITHIN;
        // Some connections are answered through a loss as well, or slowly.
        if self.counted(fault_context).await?.is_some() {
            return Err(format!("what {} sends is still shaped", self.node));
        }
        dialling::reconnected(fault_context, self.paths.clone(), FLOWS_WITHIN).await?;
        let Some(soon) = self.soon() else { return Ok(Observed::Answered { connections, within_us: None }) };
        while dialling::answered_within(fault_context, self.paths.clone(), soon).await.len() < self.paths.len() {
            if Instant::now() >= until {
                return Err(format!("not all are answered within {} ms again", soon.as_millis()));
            }
        }
        Ok(Observed::Answered { connections, within_us: Some(micros(soon)) })
    }
}

#[async_trait]
impl Fault for ShapeNode {
    fn disturbance(&self) -> Disturbance {
        Disturbance::ShapeNode { node: self.node.clone(), effect: self.effect }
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
            let why = "no pod of the node answered another node's soon before, so nothing later shows anything";
            return Proof::Missing(why.to_owned());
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
