//! Names the steps of a file in results, and runs the checks that they list.

use super::nodes::{self, NodeChecks};
use super::observer::{Observer, Record, Terms, Times};
use super::stage::Stage;
use super::store::StoreChecks;
use super::turns;
use crate::driver::placement::{self, Placement};
use crate::schedule::{BUSIEST_NODE, Fault, Loss, Step, StepCheck, Target};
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
    /// The targets of the remaining turns of the current written step.
    pub waiting: Vec<Target>,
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

    /// Replaces the placeholder of a step. Its targets are found when its first turn begins. Returns `false` if there
    /// are fewer of them than turns.
    async fn aim(&mut self, stage: &Stage<'_>, turn: usize, stores: &[Placement<'_>]) -> Result<bool, Error> {
        let (index, step) = &self.turns[turn];
        let Some(placeholder) = step.placeholder() else { return Ok(true) };
        if turn == 0 || self.turns[turn - 1].0 != *index {
            self.waiting = turns::targets(stage, placeholder, stores).await?;
        }
        if self.waiting.is_empty() {
            return Ok(false);
        }
        self.turns[turn].1 = turns::aimed_at(step, self.waiting.remove(0));
        Ok(true)
    }
}

/// Whether it matters on which nodes the primaries of a store are.
fn depends_on_placement(step: &Step) -> bool {
    let is_busiest = matches!(step.placeholder(), Some(Target::Node(name)) if name == BUSIEST_NODE);
    is_busiest || step.checks.iter().any(|check| check.value == StepCheck::SlotsServed)
}

/// The node, if the step only drains one that it names.
fn drained_node(step: &Step) -> Option<String> {
    let is_drain = matches!(&step.faults[..], [only] if matches!(only.fault, Fault::DrainNodeOf(_)));
    <[String; 1]>::try_from(nodes::named_in(step)).ok().filter(|_| is_drain).map(|[node]| node)
}

#[async_trait]
impl Observer for Written<'_> {
    async fn before(&mut self, stage: &Stage<'_>, turn: usize, terms: &mut Terms) -> Result<bool, Error> {
        let placements =
            if depends_on_placement(&self.turns[turn].1) { placement::all(self.ctx).await? } else { vec![] };
        if !self.aim(stage, turn, &placements).await? {
            return Ok(false);
        }
        let (index, step) = self.turns[turn].clone();
        terms.reduced = Some(step.clone());
        if let Some(checks) = self.of_store(turn) {
            return checks.before(stage, (turn, &step), terms).await;
        }
        terms.recovers_from = drained_node(&step).map(Situation::NodeDrained);
        terms.situation = if is_on_nodes(&step) {
            let checks = NodeChecks::new(self.ctx, self.promise, &step, placements);
            let situation = checks.situation.clone();
            self.nodes.push(checks);
            situation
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
