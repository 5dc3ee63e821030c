//! `drain-node-of` and `exhaust-pdbs`: evict pods. A drain cordons its nodes, and healing uncordons them; in between,
//! the runner evicts the pods and judges how that goes.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Site, Work, targets_in};
use crate::target::Targets;
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::nodes::{self, check_drainable};
use gauntlet_cluster::ready::node_of;
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use k8s_openapi::api::core::v1::Pod;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

findings! {
    Unschedulable { node: String, is_set: bool } = "unschedulable" => format!("{node} has unschedulable={is_set}");
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct DrainNodeOf(pub Targets);

#[async_trait]
impl Kind for DrainNodeOf {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Nodes).has(Effect::Evicted).needs(Capability::DrainNodes)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let nodes = &site.chosen.nodes;
        for node in nodes {
            check_drainable(site.ctx.access(), site.ctx.view(), node).await?;
        }
        Ok(Injection::of(nodes.iter().map(Cordon::new)).then(Work::Evictions(nodes.clone())))
    }
}

pub struct ExhaustPdbs;

#[async_trait]
impl Kind for ExhaustPdbs {
    fn properties(&self) -> Properties {
        Properties::new(Hits::Other).has(Effect::Evicted).at_once().needs(Capability::DrainNodes)
    }

    async fn prepare(&self, _: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::default().then(Work::Exhaustion))
    }
}

/// Keeps a node cordoned while the scenario drains it.
#[derive(Debug, Serialize, Deserialize)]
pub struct Cordon {
    node: String,
}

impl Cordon {
    pub fn new(node: impl Into<String>) -> Self {
        Self { node: node.into() }
    }

    async fn prove_cordon_state(&self, ctx: &FaultContext, should_be_cordoned: bool) -> Proven {
        let is_set = nodes::is_cordoned(ctx.cluster.access(), &self.node).await?;
        let seen = Unschedulable { node: self.node.clone(), is_set }.into();
        if is_set == should_be_cordoned { Ok(seen) } else { Err(seen) }
    }
}

#[async_trait]
impl Disturbance for Cordon {
    fn description(&self) -> String {
        format!("drain {}", self.node)
    }

    async fn check(&self, ctx: &FaultContext) -> Result<(), Error> {
        if nodes::is_cordoned(ctx.cluster.access(), &self.node).await? {
            return Err(Error::harness(format!("{} is already cordoned, and not by Gauntlet", self.node)));
        }
        Ok(())
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        nodes::cordon(ctx.cluster.access(), &self.node).await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        self.prove_cordon_state(ctx, true).await
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        nodes::uncordon(cluster.access(), &self.node).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        self.prove_cordon_state(ctx, false).await
    }

    fn may_end(&self, _: &Pod) -> bool {
        false
    }

    fn may_stop(&self, _: &str, pod: &Pod) -> bool {
        node_of(pod) == Some(&self.node)
    }
}
