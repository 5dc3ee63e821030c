//! `node.loss`, `node.freeze`, `node.isolation`: the node whose loss has the most impact is stopped, frozen or
//! partitioned until the cluster detects it, then restored. They need no contract.

use super::choice::most_disruptive_with;
use super::outage::lose;
use crate::driver::placement;
use futures::future::BoxFuture;
use gauntlet_chaos::outage::{NodeOutage, Outage};
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation;
use gauntlet_core::{Error, Finding, Info, Situation};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};

/// A node kept running without a network.
const NODE_ISOLATED: Situation =
    Situation::unplanned("node-isolated", "while a node is cut off", "after a node was cut off");

/// A node was frozen, without losing state.
const NODE_FROZEN: Situation = Situation::unplanned("node-frozen", "while a node is frozen", "after a node was frozen");

/// A scenario with one kind of node outage.
pub struct NodeLoss {
    name: &'static str,
    summary: &'static str,
    outage: Outage,
    situation: Situation,
}

pub static LOSS: NodeLoss = NodeLoss {
    name: "node.loss",
    summary: "a node is stopped and comes back: Services with several replicas answer, pods are ready again",
    outage: Outage::Stop,
    situation: Situation::NodeLost,
};

pub static FREEZE: NodeLoss = NodeLoss {
    name: "node.freeze",
    summary: "a node is frozen until its pods are evicted, then resumes: they are replaced, and none is left over",
    outage: Outage::Freeze,
    situation: NODE_FROZEN,
};

pub static ISOLATION: NodeLoss = NodeLoss {
    name: "node.isolation",
    summary: "a node is cut off until its pods are evicted, then reconnected: they are replaced, and none is left over",
    outage: Outage::Disconnect,
    situation: NODE_ISOLATED,
};

impl Scenario for NodeLoss {
    fn info(&self) -> Info {
        Info {
            name: self.name,
            summary: self.summary,
            needs: &[NodeOutage::NEEDS],
            deadline: HumanDuration::from_secs(1500),
            needs_contract: false,
            // `node.loss` alone covers most of what the three find.
            takes_long: self.outage != Outage::Stop,
            expected: HumanDuration::from_secs(75),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        crate::lasting_pods::has_lasting_pods(deployment)?;
        let promises =
            if self.outage == Outage::Stop { deployment.promises_of(&[expectation::KEEPS_DATA]) } else { vec![] };
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(promises)])
    }

    fn leftover<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        Box::pin(placement::why_node_is_needed(ctx))
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        true
    }
}

impl NodeLoss {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let nodes: Vec<Vec<String>> = ctx.cluster().workers().iter().map(|node| vec![node.clone()]).collect();
        let stores = placement::all(ctx).await?;
        let node = most_disruptive_with(ctx, &nodes, &stores)
            .ok_or_else(|| Error::harness("no node that may be disturbed runs pods of the deployment"))?;
        let fails_over = async {
            for store in &stores {
                store.check_served(node, &self.situation).await;
            }
            Ok(())
        };
        lose(ctx, node, self.outage, &self.situation, fails_over).await
    }
}
