//! Draining nodes without losing a quorum.
//!
//! - [`watch`]: how many members were ready at every moment, and why they went
//! - [`attempt`]: one eviction that must be refused, one that must be granted
//! - [`budgets`]: which disruption budgets select and block which pods
//! - [`quorum`]: the scenario about quorums
//! - [`nodes`]: the scenario for every deployment

pub mod attempt;
pub mod budgets;
pub mod nodes;
pub mod quorum;
pub mod watch;

pub use nodes::DrainNodes;
pub use quorum::DrainQuorum;

use crate::workload::now_us;
use gauntlet_cluster::nodes::{Emptied, empty, left_on};
use gauntlet_core::checks::CheckInput;
use gauntlet_core::checks::disruption::{Drain, DrainResult};
use gauntlet_core::{Check, Error, Subject, check_kinds};
use gauntlet_engine::ScenarioContext;
use std::time::Duration;

check_kinds! {
    DRAIN_COMPLETES = "drain-completes", "draining {subject} completes", "{subject} cannot be drained: {finding}";
}

/// Evicts the pods of a cordoned node. Records and returns whether it was empty in time.
async fn empty_node(ctx: &ScenarioContext, node: &str, within: Duration, check: &Check) -> Result<bool, Error> {
    let from_us = now_us();
    let result = match empty(ctx.access(), ctx.view(), node, within, ctx.progress()).await? {
        Emptied::Empty(drained) => DrainResult::Empty { evicted: drained.evicted.len(), refusals: drained.refusals },
        Emptied::Late { left } => {
            let snapshot = ctx.view().snapshot();
            let mut pods = left_on(&snapshot.pods, node);
            // A budget with an absolute number does not count pods that have not been created yet.
            let incomplete = || ctx.workloads.iter().filter(|workload| workload.shortfall(&snapshot).is_some());
            pods.retain(|pod| !incomplete().any(|workload| workload.pods(&snapshot).any(|own| own == pod)));
            let blocking = budgets::blocking(&snapshot, &pods);
            blocking.map_or(DrainResult::NotEmpty { left }, |budget| DrainResult::Blocked { budget })
        }
    };
    let is_empty = matches!(result, DrainResult::Empty { .. });
    let (check, limit_us) = (check.clone().about(Subject::Node(node.to_owned())), within.as_micros() as u64);
    ctx.check_input(CheckInput::Drain(Drain { check, limit_us, from_us, to_us: now_us(), result }));
    Ok(is_empty)
}
