//! `drain.nodes`: every node in turn is drained while clients send requests to every Service and write to every store.
//! It needs no contract.

use super::{DRAIN_COMPLETES, empty_node};
use crate::experiment::{self, Experiment, Faults, Observed, Stage};
use gauntlet_chaos::cordon::Cordon;
use gauntlet_cluster::nodes;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Capability, Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use std::time::Duration;

/// Nodes were drained one after the other.
pub(super) const NODES_DRAINED: Situation =
    Situation::planned("nodes-drained", "while nodes are drained", "while nodes are drained");

/// Drain timeout: the usual one for `kubectl drain` during an upgrade.
const EMPTY_WITHIN: Duration = Duration::from_secs(120);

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
            fails_often: true,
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
        experiment::run(ctx, Drains(ctx.cluster().workers())).await
    }
}

/// The nodes, one for each step. Evictions are graceful and other pods remain, so Services have the default limit.
struct Drains<'a>(&'a [String]);

impl Experiment for Drains<'_> {
    /// Whether the node was empty in time.
    type Seen = bool;

    async fn prepare(&mut self, _: &Stage<'_>) -> Result<usize, Error> {
        Ok(self.0.len())
    }

    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        nodes::check_drainable(on.ctx.access(), on.ctx.view(), &self.0[step]).await?;
        Ok(experiment::faults([Cordon::new(&self.0[step])]))
    }

    async fn observe(&mut self, on: &Stage<'_>, step: usize) -> Result<bool, Error> {
        empty_node(on.ctx, &self.0[step], EMPTY_WITHIN, &on.ctx.check(DRAIN_COMPLETES, expectation::DRAINS.id)).await
    }

    async fn recover(&mut self, on: &mut Stage<'_>, step: usize, observed: &Observed<bool>) -> Result<bool, Error> {
        let node = &self.0[step];
        let situation = Situation::NodeDrained(node.clone());
        let mut goes_on = on.check_steady_state(expectation::DRAINS.id, situation.clone()).await && observed.seen;
        if let Some(writers) = on.writers.as_ref().filter(|_| goes_on) {
            goes_on = writers.check_redundancy(Some(&situation)).await;
        }
        if !goes_on {
            on.ctx.note(format!("the results up to {node} decide the verdict: no further node is drained"));
        }
        Ok(goes_on)
    }

    fn situation(&self, _: usize) -> Situation {
        NODES_DRAINED
    }
}
