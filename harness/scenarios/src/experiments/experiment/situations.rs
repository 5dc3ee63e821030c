//! How results describe a step. That follows from the step's faults.

use crate::experiments::schedule::{Placeholder, Step, WorkloadSet};
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_checks::experiment::terms::{DRAINED, MEMBER_DOWN};
use gauntlet_cluster::node_loss;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::without_namespace;
use gauntlet_findings::words::list;
use gauntlet_model::Situation;

const FROZEN: Situation =
    Situation::unplanned("member-frozen", "while a member is frozen", "after a member was frozen");
const NODE_FROZEN: Situation = Situation::unplanned("node-frozen", "while a node is frozen", "after a node was frozen");
const ISOLATED: Situation =
    Situation::unplanned("node-isolated", "while a node is partitioned", "after a node was partitioned");
const ZONE_LOST: Situation = Situation::unplanned("zone-lost", "while a zone is down", "after the loss of a zone");
const WORKERS_KILLED: Situation =
    Situation::unplanned("workers-killed", "while workers are killed", "after the loss of workers");
const POWER_LOSS: Situation = Situation::unplanned("power-loss", "after a power loss", "after a power loss");

/// The situation of a step that has checks or a `placeholder`. Other steps are identified only by their number.
pub(super) fn of_step(ctx: &ScenarioContext, step: &Step, placeholder: Option<&Placeholder>) -> Option<Situation> {
    let fault = &step.faults.first()?.fault;
    let is_lone = step.faults.len() == 1 && !step.checks.is_empty();
    let nodes = named_nodes(step);
    let names =
        || list(&fault.workloads().into_iter().map(|name| without_namespace(name).to_owned()).collect::<Vec<_>>());
    Some(match (fault, placeholder) {
        (Fault::ExhaustPdbs, _) => DRAINED,
        (_, Some(Placeholder::MemberAndNode)) => MEMBER_DOWN,
        (Fault::Kill(_), Some(Placeholder::Workloads(WorkloadSet::All))) => Situation::PodsKilled,
        (Fault::Kill(_), Some(Placeholder::Workloads(WorkloadSet::EachApplication))) => Situation::described(
            "crashes",
            format!("while {} crashes", names()),
            format!("after crashes of {}", names()),
        ),
        (Fault::Crash(_) | Fault::Kill(_), Some(Placeholder::Workloads(WorkloadSet::Workers))) if is_lone => {
            WORKERS_KILLED
        }
        (Fault::StopNodeOf(_), _) if is_lone && fault.targets().all(|target| matches!(target, Target::All(_))) => {
            POWER_LOSS
        }
        (Fault::FreezeNodeOf(_), _) if is_lone && !nodes.is_empty() => NODE_FROZEN,
        (Fault::IsolateNodeOf(_), _) if is_lone && !nodes.is_empty() => ISOLATED,
        (Fault::StopNodeOf(_), _) if is_lone && is_zone(ctx, &nodes) => ZONE_LOST,
        (Fault::StopNodeOf(_), _) if is_lone && !nodes.is_empty() => Situation::NodeLost,
        (_, None) if step.checks.is_empty() && step.faults.len() > 1 => return None,
        (Fault::Reapply | Fault::Upgrade | Fault::HelmRollback, _) => fault.properties().situation?,
        (_, None) if step.checks.is_empty() => return None,
        (Fault::Calls(first), _) => first.situation_with(&Vec::from_iter(step.calls().skip(1))),
        _ => fault.properties().situation?,
    })
}

/// The nodes that a step names.
pub(super) fn named_nodes(step: &Step) -> Vec<String> {
    let targets = step.faults.iter().flat_map(|timed| timed.fault.targets());
    targets.filter_map(|target| if let Target::Node(name) = target { Some(name.clone()) } else { None }).collect()
}

/// Whether `nodes` has several nodes, and is exactly the worker nodes of one zone.
fn is_zone(ctx: &ScenarioContext, nodes: &[String]) -> bool {
    let zones = node_loss::zones(&ctx.view().snapshot(), ctx.cluster().workers());
    let zone = nodes.first().and_then(|node| zones.get(node));
    nodes.len() > 1
        && zone.is_some()
        && zones.iter().all(|(node, node_zone)| nodes.contains(node) == (Some(node_zone) == zone))
}

/// The situation of a step whose only fault is on the store of `forEach`. `pod` is its first victim.
pub(super) fn of_member(fault: &Fault, pod: String) -> Option<Situation> {
    let shape = fault.shape();
    Some(match shape.effect {
        Effect::SentinelsDown => Situation::QuorumLost,
        Effect::Down if shape.hits_majority => Situation::QuorumLost,
        Effect::Down if shape.is_on_nodes => Situation::NodeLost,
        Effect::Replaced if shape.hits_majority => Situation::PodsKilled,
        Effect::Down | Effect::Replaced => Situation::PodDown(pod),
        Effect::CutFromPeers => Situation::PartitionedFromPeers(pod),
        Effect::CutFromClients => Situation::PartitionedFromClients(pod),
        Effect::Silent if !matches!(fault, Fault::IsolateNodeOf(_)) => FROZEN,
        _ => return None,
    })
}
