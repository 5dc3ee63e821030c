//! The pods, nodes and workloads that the targets of a fault stand for when it begins.

use super::victims::{self, Victim};
use super::{Fault, Target};
use crate::clients::Fleet;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::replace::PodId;
use gauntlet_findings::Error;
use std::collections::BTreeSet;

/// The inputs for preparing a fault: the scenario's context, the clients and the resolved targets.
#[derive(Clone, Copy)]
pub struct Site<'a> {
    pub ctx: &'a ScenarioContext,
    /// The clients of the experiment.
    pub fleet: &'a Fleet<'a>,
    pub resolved: &'a ResolvedTargets,
}

/// What the targets of a fault stand for.
#[derive(Clone)]
pub struct ResolvedTargets {
    pub victims: Vec<Victim>,
    /// The pods from which a network partition separates the victims.
    pub(super) other_side: Vec<Victim>,
    pub nodes: Vec<String>,
    pub(super) workloads: Vec<WorkloadRef>,
}

impl ResolvedTargets {
    /// # Errors
    /// The overlay lacks a workload, or a node may not be disturbed.
    pub fn new(
        ctx: &ScenarioContext,
        fault: &Fault,
        victims: Vec<Victim>,
        other_side: Vec<Victim>,
    ) -> Result<Self, Error> {
        let named =
            fault.targets().filter_map(|target| if let Target::Node(name) = target { Some(name) } else { None });
        let nodes = named.chain(victims.iter().filter_map(Victim::node)).filter(|_| fault.nodes().is_some());
        let nodes = Vec::from_iter(nodes.cloned().collect::<BTreeSet<String>>());
        let workers = ctx.cluster().workers();
        if let Some(node) = nodes.iter().find(|node| !workers.contains(node)) {
            let hint = format!("the nodes that may are {}", workers.join(", "));
            return Err(Error::harness(format!("{node} is no node that may be disturbed")).hint(hint));
        }
        let workloads =
            fault.workloads().into_iter().map(|name| victims::workload(ctx, name)).collect::<Result<_, _>>()?;
        Ok(Self { victims, other_side, nodes, workloads })
    }

    pub(super) fn pods(&self) -> Vec<PodId> {
        self.victims.iter().map(|victim| PodId::from_pod(&victim.pod)).collect()
    }
}
