//! The checks that a step names for the loss of nodes. The nodes stay down until the cluster has detected their loss.
//!
//! - `lost_pod_routing`: whether clients are still routed to lost pods after the cluster has detected the loss
//! - `pdbs`: whether PDBs protect the pods that are left
//! - `volumes`: whether volumes that are bound to a lost node keep their pods from the others
//! - `replacement`: whether the lost pods are replaced, and none is left over

mod lost_pod_routing;
mod pdbs;
mod replacement;
mod volumes;

use super::moments::{Moments, Stop};
use super::running::RunningExperiment;
use super::unjudged::noted;
use crate::experiments::schedule::{Fault, Loss, Step, StepCheck, Target};
use futures::future::join_all;
use gauntlet_cluster::node_loss;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use gauntlet_recording::{Check, CheckKind};
use gauntlet_stores::driver::placement::{self, Placement};
use lost_pod_routing::AfterNotice;
use replacement::{NONE_LEFT_OVER, REPLACED_ELSEWHERE, left_over, replace_elsewhere};
use std::time::Duration;

const FROZEN: Situation = Situation::unplanned("node-frozen", "while a node is frozen", "after a node was frozen");
const ISOLATED: Situation =
    Situation::unplanned("node-isolated", "while a node is partitioned", "after a node was partitioned");
const ZONE_LOST: Situation = Situation::unplanned("zone-lost", "while a zone is down", "after the loss of a zone");

/// How long the cluster may take to mark a node unreachable: its controller waits 40 s or 50 s for a heartbeat
/// (`--node-monitor-grace-period`), and checks every 5 s.
const NOTICED_WITHIN: Duration = Duration::from_secs(90);

/// The checks of one step.
pub(super) struct NodeChecks<'a> {
    ctx: &'a ScenarioContext,
    /// The id of the promise that pods are replaced.
    promise: &'a str,
    checks: Vec<StepCheck>,
    nodes: Vec<String>,
    pub situation: Situation,
    /// The stores that have to fail over, as they were before the fault.
    placements: Vec<Placement<'a>>,
}

/// The nodes that a step names.
pub(super) fn named_in(step: &Step) -> Vec<String> {
    let targets = step.faults.iter().flat_map(|timed| timed.fault.targets());
    targets.filter_map(|target| if let Target::Node(name) = target { Some(name.clone()) } else { None }).collect()
}

impl<'a> NodeChecks<'a> {
    /// `None` unless the step has checks of lost nodes.
    pub async fn new(ctx: &'a ScenarioContext, promise: &'a str, step: &Step) -> Result<Option<Self>, Error> {
        if step.checks.iter().all(|check| check.faults().is_some()) || !step.loss().is_some_and(Loss::is_of_nodes) {
            return Ok(None);
        }
        let placements = if step.has(StepCheck::SlotsServed) { placement::all(ctx).await? } else { vec![] };
        let nodes = named_in(step);
        let situation = match step.faults.first().map(|timed| &timed.fault) {
            Some(Fault::FreezeNodeOf(_)) => FROZEN,
            Some(Fault::IsolateNodeOf(_)) => ISOLATED,
            _ if is_zone(ctx, &nodes) => ZONE_LOST,
            _ => Situation::NodeLost,
        };
        let checks = step.checks.iter().map(|check| check.value).collect();
        Ok(Some(Self { ctx, promise, checks, nodes, situation, placements }))
    }

    fn check(&self, kind: CheckKind) -> Check {
        self.ctx.check(kind, self.promise).when(self.situation.clone())
    }

    fn within(&self) -> Duration {
        self.ctx.overlay_contract().contract.steady_state.within.0
    }

    /// Keeps the nodes down until the checks are decided. The checks that delete pods run last.
    pub async fn follow(self, experiment: &RunningExperiment<'_>, moments: Moments<'_>) -> Result<(), Stop> {
        let Self { ctx, nodes, situation, checks, .. } = &self;
        moments.injected().await?;
        await_noticed(ctx, nodes).await?;
        if checks.contains(&StepCheck::SlotsServed) {
            let waits: Vec<_> = self.placements.iter().map(|store| store.check_served(nodes, situation)).collect();
            noted(ctx, StepCheck::SlotsServed, join_all(waits)).await;
        }
        if checks.contains(&StepCheck::PdbProtectsRest) {
            noted(ctx, StepCheck::PdbProtectsRest, pdbs::check_used_up(ctx, nodes, situation)).await?;
        }
        if checks.contains(&StepCheck::LostPodsAvoided) {
            let after_notice = AfterNotice::observe(ctx, &experiment.fleet, nodes).await;
            let situation = situation.clone();
            experiment.judge_later(move |ctx, histories| after_notice.check(ctx, histories, &situation));
        }
        if checks.contains(&StepCheck::VolumesStayBound) {
            noted(ctx, StepCheck::VolumesStayBound, volumes::check_bound(ctx, nodes, situation)).await?;
        }
        if checks.contains(&StepCheck::ReplacedElsewhere) {
            replace_elsewhere(ctx, nodes, self.check(REPLACED_ELSEWHERE), self.within()).await?;
        }
        if moments.recovered().await? && checks.contains(&StepCheck::NoneLeftOver) {
            let unmet = |snapshot: &Snapshot| left_over(&ctx.workloads, snapshot);
            ctx.check_until(self.check(NONE_LEFT_OVER), "evicted pods to terminate", self.within(), unmet).await;
        }
        Ok(())
    }
}

/// Whether `nodes` has several nodes, and is exactly the worker nodes of one zone.
fn is_zone(ctx: &ScenarioContext, nodes: &[String]) -> bool {
    let zones = node_loss::zones(&ctx.view().snapshot(), ctx.cluster().workers());
    let zone = nodes.first().and_then(|node| zones.get(node));
    nodes.len() > 1
        && zone.is_some()
        && zones.iter().all(|(node, node_zone)| nodes.contains(node) == (Some(node_zone) == zone))
}

async fn await_noticed(ctx: &ScenarioContext, nodes: &[String]) -> Result<(), Error> {
    let what = format!("{} to be marked unreachable", nodes.join(" and "));
    let is_noticed = |snapshot: &Snapshot| match nodes.iter().find(|node| !node_loss::is_noticed(snapshot, node)) {
        Some(node) => Err(format!("{node} is not")),
        None => Ok(()),
    };
    ctx.view().until(&what, NOTICED_WITHIN, ctx.progress(), is_noticed).await
}
