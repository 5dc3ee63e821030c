//! Chooses the members that the fault of a step hits. This happens before the fault begins, because results are named
//! after those members.

use crate::experiments::experiment::roles::VictimSearch;
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::fault::victims::Victim;
use crate::experiments::schedule::{Fault, Loss, Step, Target};
use gauntlet_findings::{Error, findings};
use gauntlet_model::Situation;
use gauntlet_recording::status::Status;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::placement::Layout;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use kube::ResourceExt;

findings! {
    StepLeftOut { fault: String, store: String, why: String } = "step-left-out"
        => format!("not tested: `{fault}` of a member of {store}, since {why}");
}

const FROZEN: Situation =
    Situation::unplanned("member-frozen", "while a member is frozen", "after a member was frozen");

/// What a step is about to do to a store.
pub struct TargetMembers {
    pub loss: Loss,
    pub situation: Situation,
    /// The pods that the target stands for.
    pub victims: Vec<String>,
    /// The members that the fault takes down: the victims or, for a fault on nodes, all members on the victims' nodes.
    pub lost: Vec<String>,
    /// The uids of the victims.
    pub uids: Vec<String>,
    /// The status of the store before the fault.
    pub before: Status,
}

impl TargetMembers {
    /// Chooses the members. Returns `None` if the fault cannot be injected on this cluster; if the step `is_first`, the
    /// experiment is then skipped.
    ///
    /// # Errors
    /// No pod has the role of the target.
    pub async fn take(
        experiment: &RunningExperiment<'_>,
        members: Members<'_>,
        (number, step): (usize, &Step),
        is_first: bool,
        promise: &str,
    ) -> Result<Option<Self>, Error> {
        let ctx = members.ctx;
        let fault = &step.faults[0].fault;
        let (Some(loss), Some(target)) = (step.loss(), fault.targets().next()) else { return Ok(None) };
        let before = Question::new(members).through(&experiment.fleet).status().await;
        let layout = Layout::new(members, before.clone());
        let eligible = match eligible(members, fault, &before, &layout) {
            Ok(eligible) => eligible,
            Err(why) => {
                let finding = StepLeftOut { fault: fault.key(), store: members.store.name.value.clone(), why };
                if is_first {
                    ctx.cannot_run(promise, finding)
                } else {
                    ctx.remark(finding)
                }
                return Ok(None);
            }
        };
        let is_free = |victim: &Victim| eligible.as_ref().is_none_or(|pods| pods.contains(&victim.pod.name_any()));
        let search = VictimSearch {
            experiment,
            seed: ctx.seed.derive(&format!("victim {number}")),
            earlier: vec![],
            is_free: &is_free,
        };
        let within = ctx.overlay_contract().contract.steady_state.within.0;
        let found = ctx.poll_until("the target of the fault", within, || search.find(target)).await;
        let found = found.map_err(|late| Error::harness(late.to_string()))?;
        let victims: Vec<String> = found.iter().map(|victim| victim.pod.name_any()).collect();
        let nodes: Vec<String> = found.iter().filter_map(Victim::node).cloned().collect();
        let lost = match loss {
            Loss::Sentinels => vec![],
            _ if fault.nodes().is_some() => layout.pods_on(&nodes),
            _ => victims.clone(),
        };
        let uids = found.iter().filter_map(|victim| victim.pod.uid()).collect();
        Ok(Some(Self { loss, situation: situation(fault, loss, &victims), victims, lost, uids, before }))
    }

    /// The members whose containers the fault kills.
    pub fn killed(&self) -> &[String] {
        if matches!(self.loss, Loss::Member | Loss::Quorum | Loss::Replacement) { &self.lost } else { &[] }
    }

    /// The members that cannot answer while the fault lasts.
    pub fn silent(&self) -> &[String] {
        if matches!(self.loss, Loss::Member | Loss::Quorum | Loss::Freeze) { &self.lost } else { &[] }
    }
}

/// The primaries whose node the fault may take down; `None` for another kind of fault or target. In a sharded store, an
/// earlier step may have put most primaries on one node, and the store could not fail over after losing that node.
/// Primaries on such a node are returned only if there are no others.
///
/// # Errors
/// Why the fault cannot be injected.
fn eligible(
    members: Members<'_>,
    fault: &Fault,
    status: &Status,
    layout: &Layout,
) -> Result<Option<Vec<String>>, String> {
    let ctx = members.ctx;
    if let Some(capability) = fault.needs().filter(|needed| !ctx.cluster().capabilities().contains(needed)) {
        return Err(format!("this cluster lacks `{capability}`"));
    }
    let mut primaries = status.primaries();
    if primaries.is_empty() || !fault.nodes().is_some_and(|targets| matches!(targets.0[..], [Target::Primary(_)])) {
        return Ok(None);
    }
    primaries.retain(|pod| members.is_on_worker(pod));
    if primaries.is_empty() {
        return Err("its primary runs on a node that must not be disturbed".to_owned());
    }
    let has_shards = replicated::election(ctx.overlay_contract(), members.store) == Some(Election::ByPrimaries);
    let is_replaceable = |pod: &&String| has_shards && layout.obstacle(members.node_of(pod).as_slice()).is_none();
    let replaceable: Vec<String> = primaries.iter().filter(is_replaceable).cloned().collect();
    Ok(Some(if replaceable.is_empty() { primaries } else { replaceable }))
}

fn situation(fault: &Fault, loss: Loss, victims: &[String]) -> Situation {
    let pod = victims.first().cloned().unwrap_or_default();
    match loss {
        Loss::Member if fault.nodes().is_some() => Situation::NodeLost,
        Loss::StoppedNodes | Loss::SilentNodes => Situation::NodeLost,
        Loss::Replacement if fault.targets().any(|target| matches!(target, Target::All(_) | Target::Majority(_))) => {
            Situation::PodsKilled
        }
        Loss::Member | Loss::Replacement => Situation::PodDown(pod),
        Loss::Quorum | Loss::Sentinels => Situation::QuorumLost,
        Loss::FromPeers => Situation::PartitionedFromPeers(pod),
        Loss::FromClients => Situation::PartitionedFromClients(pod),
        Loss::Freeze => FROZEN,
    }
}
