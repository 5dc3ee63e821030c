//! Chooses the victims of a step's faults.

use super::roles::VictimSearch;
use super::running::RunningExperiment;
use crate::experiments::placement::shards;
use crate::experiments::schedule::Step;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::kind::Chosen;
use gauntlet_faults::target::{Target, Targets};
use gauntlet_faults::victims::{self, Victim};
use gauntlet_findings::Error;
use gauntlet_model::proposal::flow;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use kube::ResourceExt;
use parking_lot::Mutex;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The victims of one turn. Faults are known by their index in the step.
pub struct Selection<'a> {
    pub experiment: &'a RunningExperiment<'a>,
    pub step: &'a Step,
    /// How many turns came before this one.
    pub number: usize,
    resolved: Mutex<BTreeMap<usize, Chosen>>,
    healed: Mutex<BTreeSet<usize>>,
}

impl<'a> Selection<'a> {
    pub fn new(experiment: &'a RunningExperiment<'a>, step: &'a Step, number: usize) -> Self {
        Self { experiment, step, number, resolved: Mutex::default(), healed: Mutex::default() }
    }

    /// What the fault's targets stand for. They are chosen at the first call.
    ///
    /// # Errors
    /// No pod has had the role of a target in time.
    pub(super) async fn resolve(&self, index: usize) -> Result<Chosen, Error> {
        if let Some(resolved) = self.resolved.lock().get(&index) {
            return Ok(resolved.clone());
        }
        let fault = &self.step.faults[index].fault;
        if matches!(fault, Fault::Calls(_)) {
            // Proving that this fault is in effect needs a pod at each end of the connection.
            for name in fault.workloads() {
                self.find(index, &Target::One(name.to_owned()).into(), &[]).await?;
            }
        }
        let victims = match fault.pods() {
            Some(targets) => self.find(index, targets, &[]).await?,
            None => vec![],
        };
        let other_side = match fault.kind().other_side() {
            Some(targets) => self.find(index, targets, &victims).await?,
            None => vec![],
        };
        let resolved = chosen(self.experiment.ctx, fault, victims, other_side)?;
        self.resolved.lock().insert(index, resolved.clone());
        Ok(resolved)
    }

    /// The pods that were chosen for a fault.
    pub(super) fn victims(&self, index: usize) -> Vec<Victim> {
        self.resolved.lock().get(&index).map(|resolved| resolved.victims.clone()).unwrap_or_default()
    }

    /// Notes that a fault is healed, so that later faults may hit its victims.
    pub(super) fn release(&self, index: usize) {
        self.healed.lock().insert(index);
    }

    pub(super) fn is_released(&self, index: usize) -> bool {
        self.healed.lock().contains(&index)
    }

    /// Finds the pods for each target. This may have to wait, because an earlier fault may have taken down the only
    /// matching pod.
    async fn find(&self, index: usize, targets: &Targets, taken: &[Victim]) -> Result<Vec<Victim>, Error> {
        let ctx = self.experiment.ctx;
        let mut found: Vec<Victim> = Vec::new();
        for target in &targets.0 {
            let written = flow(&json!(target));
            let earlier = if let Target::SamePod(id) = target { self.step.position(id) } else { None };
            let preferred = self.replaceable(index, target).await?;
            let is_free = |victim: &Victim| {
                self.can_hit(index, victim)
                    && (preferred.is_empty() || preferred.contains(&victim.pod.name_any()))
                    && taken.iter().chain(&found).all(|other| other.pod.uid() != victim.pod.uid())
            };
            let search = VictimSearch {
                experiment: self.experiment,
                seed: ctx.seed.derive(&format!("{} {index} {written}", self.number)),
                earlier: earlier.map(|other| self.victims(other)).unwrap_or_default(),
                is_free: &is_free,
            };
            let within = ctx.overlay_contract().contract.steady_state.within.0;
            let more = ctx.poll_until(&format!("the target {written}"), within, || search.find(target)).await;
            found.extend(more.map_err(|late| Error::harness(late.to_string()))?);
        }
        Ok(found)
    }

    /// For the node of a sharded store's primary, the primaries without whose node the store can fail over. An earlier
    /// step may have put most primaries on one node.
    async fn replaceable(&self, index: usize, target: &Target) -> Result<Vec<String>, Error> {
        let ctx = self.experiment.ctx;
        let (Target::Primary(name), 0, Some(_)) = (target, index, self.step.faults[index].fault.nodes()) else {
            return Ok(vec![]);
        };
        let store = victims::store_of(ctx, &victims::workload(ctx, name)?);
        let is_sharded =
            |store: &&_| replicated::election(ctx.overlay_contract(), store) == Some(Election::ByPrimaries);
        let Some(store) = store.filter(is_sharded) else { return Ok(vec![]) };
        let members = Members::new(ctx, store)?;
        let layout = shards::layout(members, Question::new(members).status().await);
        let mut primaries = layout.status.primaries();
        primaries.retain(|pod| members.is_on_worker(pod) && layout.obstacle(members.node_of(pod).as_slice()).is_none());
        Ok(primaries)
    }

    /// Whether the fault can hit this pod. No conflicting fault may be active on the pod or its node. A crash or a
    /// pause needs a running container, and a fault on nodes needs a node that Gauntlet may disturb.
    fn can_hit(&self, index: usize, victim: &Victim) -> bool {
        let is_on = |nodes: &[String]| victim.node().is_some_and(|node| nodes.contains(node));
        let this_fault = &self.step.faults[index].fault;
        let is_taken = self.resolved.lock().iter().any(|(other, resolved)| {
            let fault = &self.step.faults[*other].fault;
            let is_hit = resolved.victims.iter().any(|chosen| chosen.pod.uid() == victim.pod.uid());
            let conflicts =
                (fault.is_node_outage() && is_on(&resolved.nodes)) || (fault.excludes(this_fault) && is_hit);
            conflicts && !self.is_released(*other)
        });
        let has_process = victim.is_running() || !this_fault.suspends();
        !is_taken && has_process && (this_fault.nodes().is_none() || is_on(self.experiment.ctx.cluster().workers()))
    }
}

/// Adds the nodes and the workloads of a fault to its victims.
fn chosen(
    ctx: &ScenarioContext,
    fault: &Fault,
    victims: Vec<Victim>,
    other_side: Vec<Victim>,
) -> Result<Chosen, Error> {
    let mut nodes = BTreeSet::new();
    if let Some(targets) = fault.nodes() {
        let named = targets.0.iter().filter(|target| matches!(target, Target::Node(_)));
        nodes.extend(named.map(|node| node.name().to_owned()));
        nodes.extend(victims.iter().filter_map(Victim::node).cloned());
    }
    let workers = ctx.cluster().workers();
    if let Some(node) = nodes.iter().find(|node| !workers.contains(node)) {
        let hint = format!("the nodes that may are {}", workers.join(", "));
        return Err(Error::harness(format!("{node} is no node that may be disturbed")).hint(hint));
    }
    let workloads = fault.workloads().into_iter().map(|name| victims::workload(ctx, name)).collect::<Result<_, _>>()?;
    Ok(Chosen { victims, other_side, nodes: Vec::from_iter(nodes), workloads })
}
