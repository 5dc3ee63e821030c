//! `drain.nodes`: every node in turn is drained while clients send requests to every Service and write to every store.
//! It needs no contract.

use super::{DRAIN_COMPLETES, empty_node};
use crate::workload::{Writers, checks, now_us, start_asking};
use gauntlet_chaos::cordon::Cordon;
use gauntlet_cluster::nodes;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Control, Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::sync::OnceLock;
use std::time::Duration;

/// Drain timeout: the usual one for `kubectl drain` during an upgrade.
const EMPTY_WITHIN: Duration = Duration::from_secs(120);

/// Allowed unavailability of a Service with several pods: evictions are graceful, and other pods remain.
const LIMIT: Duration = checks::SHORTEST_LIMIT;

pub struct DrainNodes;

impl Scenario for DrainNodes {
    fn info(&self) -> Info {
        Info {
            name: "drain.nodes",
            summary: "every node is drained in turn: drains complete, Services with several replicas answer",
            needs: &[Capability::DrainNodes],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1800),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        crate::replacement::has_lasting_pods(deployment)
    }

    fn needs_contract(&self) -> bool {
        false
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        true
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let others = OnceLock::new();
        let Some((ctx, control, fleet)) = start_asking(ctx, &others).await? else { return Ok(()) };
        let (control, writers) = Writers::start(ctx, &others, control).await?;
        let from_us = now_us();
        let mut is_steady = true;
        for node in ctx.cluster().workers() {
            is_steady = drain(ctx, node, &control).await?;
            if !is_steady {
                ctx.note(format!("the results up to {node} decide the verdict: no further node is drained"));
                break;
            }
        }
        let window = TimeWindow { from_us, to_us: now_us() };
        let histories = fleet.finish_after_recovery(is_steady).await?;
        checks::services_served(ctx, &histories, &Situation::NodesDrained, window, LIMIT);
        Writers::conclude(writers, Some(is_steady)).await
    }
}

/// Drains one node and brings it back. Whether it was empty in time, and all pods were ready again.
async fn drain(ctx: &ScenarioContext, node: &str, control: &Control) -> Result<bool, Error> {
    nodes::check_drainable(ctx.access(), ctx.view(), node).await?;
    let check = ctx.check(DRAIN_COMPLETES, expectation::DRAINS.id);
    let empty = empty_node(ctx, node, EMPTY_WITHIN, &check);
    let Some(observed) = ctx.with_fault(Cordon::new(node), control, empty).await? else { return Ok(false) };
    let check = check.when(Situation::NodeDrained(node.to_owned()));
    let is_steady = ctx.check_steady_state(&check, ctx.deployment().contract.steady_state.within.0).await;
    Ok(observed.seen && is_steady)
}
