//! Names the steps of a file in results, and runs the checks that they list.

use super::nodes::{self, NodeChecks};
use super::observer::{Observer, Record, Terms, Times};
use super::stage::Stage;
use super::store::StoreChecks;
use crate::driver::placement::{self, Placement};
use crate::schedule::{Fault, Loss, Step, StepCheck};
use async_trait::async_trait;
use gauntlet_core::{Error, Situation};
use gauntlet_engine::ScenarioContext;

pub(super) struct Written<'a> {
    pub ctx: &'a ScenarioContext,
    /// The name of the experiment.
    pub name: &'a str,
    pub promise: &'a str,
    /// The steps to take, each with the index of the written one.
    pub turns: Vec<(usize, Step)>,
    /// `None` without `forEach`.
    pub store: Option<StoreChecks<'a>>,
    /// As they were before the first step.
    pub placements: Vec<Placement<'a>>,
    /// One for each step on nodes that has begun.
    pub nodes: Vec<NodeChecks<'a>>,
}

/// Whether the step has checks of a store.
pub(super) fn is_on_store(step: &Step) -> bool {
    !step.checks.is_empty() && !is_on_nodes(step)
}

fn is_on_nodes(step: &Step) -> bool {
    !step.checks.is_empty() && step.loss().is_some_and(Loss::is_of_nodes)
}

impl<'a> Written<'a> {
    fn of_store(&mut self, turn: usize) -> Option<&mut StoreChecks<'a>> {
        self.store.as_mut().filter(|_| is_on_store(&self.turns[turn].1))
    }

    fn of_nodes(&mut self, turn: usize) -> Option<&mut NodeChecks<'a>> {
        self.nodes.last_mut().filter(|_| is_on_nodes(&self.turns[turn].1))
    }

    /// An earlier step may have moved primaries.
    async fn begin_on_nodes(&mut self, turn: usize, step: &Step) -> Result<Situation, Error> {
        let is_stale = turn > 0 && step.checks.iter().any(|check| check.value == StepCheck::SlotsServed);
        let placements = if is_stale { placement::all(self.ctx).await? } else { std::mem::take(&mut self.placements) };
        let checks = NodeChecks::new(self.ctx, self.promise, step, placements);
        let situation = checks.situation.clone();
        self.nodes.push(checks);
        Ok(situation)
    }
}

/// The node, if the step only drains one that it names.
fn drained_node(step: &Step) -> Option<String> {
    let is_drain = matches!(&step.faults[..], [only] if matches!(only.fault, Fault::DrainNodeOf(_)));
    <[String; 1]>::try_from(nodes::named_in(step)).ok().filter(|_| is_drain).map(|[node]| node)
}

#[async_trait]
impl Observer for Written<'_> {
    async fn before(&mut self, stage: &Stage<'_>, turn: usize, terms: &mut Terms) -> Result<bool, Error> {
        let (index, step) = self.turns[turn].clone();
        if let Some(checks) = self.of_store(turn) {
            return checks.before(stage, (turn, &step), terms).await;
        }
        terms.recovers_from = drained_node(&step).map(Situation::NodeDrained);
        terms.situation = if is_on_nodes(&step) {
            self.begin_on_nodes(turn, &step).await?
        } else if terms.recovers_from.is_some() {
            nodes::DRAINED
        } else {
            let place = format!("step {} of the experiment {}", index + 1, self.name);
            Situation::described("experiment-step", format!("during {place}"), format!("after {place}"))
        };
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, turn: usize) -> Result<bool, Error> {
        if let Some(checks) = self.of_store(turn) {
            checks.during(stage).await?;
        }
        if let Some(checks) = self.of_nodes(turn) {
            checks.during(stage).await?;
        }
        Ok(true)
    }

    async fn healed(&mut self, stage: &mut Stage<'_>, turn: usize, times: Times) -> Result<bool, Error> {
        let Some(checks) = self.of_store(turn) else { return Ok(true) };
        checks.healed(stage, times).await
    }

    async fn after(&mut self, stage: &Stage<'_>, turn: usize, has_recovered: bool) -> Result<bool, Error> {
        if let Some(checks) = self.of_nodes(turn).filter(|_| has_recovered) {
            checks.after().await;
        }
        let Some(checks) = self.of_store(turn) else { return Ok(has_recovered) };
        Ok(checks.after(stage, has_recovered).await)
    }

    fn add_checks(&self, _: &ScenarioContext, record: &Record) {
        self.store.iter().for_each(|checks| checks.check_histories(&record.histories));
        self.nodes.iter().for_each(|checks| checks.check_histories(&record.histories));
    }
}
