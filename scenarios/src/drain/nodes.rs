//! `drain.nodes`: every node in turn is drained while clients send requests to every Service and write to every store.
//! It needs no contract.

use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Capability, Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};

/// Nodes were drained one after the other.
pub(super) const NODES_DRAINED: Situation =
    Situation::planned("nodes-drained", "while nodes are drained", "while nodes are drained");

pub struct DrainNodes;

impl Scenario for DrainNodes {
    fn info(&self) -> Info {
        Info {
            name: "drain.nodes",
            summary: "every node is drained in turn: drains complete, Services with several replicas answer",
            needs: &[Capability::DrainNodes],
            deadline: HumanDuration::from_secs(1800),
            needs_contract: false,
            expected: HumanDuration::from_secs(55),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        crate::lasting_pods::has_lasting_pods(deployment)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(deployment.promises_of(&[expectation::DRAINS]))])
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        true
    }
}

impl DrainNodes {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let nodes = ctx.cluster().workers();
        let drain = |node: &String| Step::new([Fault::DrainNodeOf(Target::Node(node.clone()).into())]);
        let experiment = Experiment::new(expectation::DRAINS.id, NODES_DRAINED, nodes.iter().map(drain));
        experiment.run(ctx, &mut Drains(nodes)).await
    }
}

/// The nodes, one for each step. Evictions are graceful and other pods remain, so Services have the default limit.
struct Drains<'a>(&'a [String]);

#[async_trait]
impl Observer for Drains<'_> {
    async fn before(&mut self, _: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        terms.recovers_from = Some(Situation::NodeDrained(self.0[step].clone()));
        Ok(true)
    }

    async fn after(&mut self, stage: &Stage<'_>, step: usize, has_recovered: bool) -> Result<bool, Error> {
        if !has_recovered {
            stage
                .ctx
                .note(format!("the results up to {} decide the verdict: no further node is drained", self.0[step]));
        }
        Ok(has_recovered)
    }
}
