//! `drain.quorum`: every disruption budget is used up, then every node in turn drained through the Eviction API,
//! while clients work. No eviction may take a quorum's members below its floor, evictions beyond a budget are refused,
//! and clients lose nothing.

use super::attempt;
use super::nodes::NODES_DRAINED;
use super::watch::Watcher;
use crate::clients::StatedLimits;
use crate::clients::fleet::Histories;
use crate::clients::{Fleet, Load, now_us, start_load};
use crate::eviction::{DRAIN_COMPLETES, empty_node};
use futures::future::join_all;
use gauntlet_chaos::cordon::Cordon;
use gauntlet_cluster::nodes;
use gauntlet_core::checks::CheckInput;
use gauntlet_core::checks::disruption;
use gauntlet_core::checks::input::Cuts;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Drain;
use gauntlet_core::contract::policy::{Budget, Quorum};
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::{Capability, CheckKind, Control, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_histories::checkers::TimeWindow;

check_kinds! {
    QUORUM_KEPT = "quorum-kept", "every eviction leaves a quorum of {subject} ready";
    REQUESTS_NOT_CUT = "requests-not-cut", "pods of {subject} finish in-flight requests before they terminate";
}

findings! {
    NoDrainPromised = "no-drain-promised" => "the contract promises nothing about draining nodes";
    NoQuorumToKeep = "no-quorum-to-keep" => "this overlay has no quorum to keep";
}

pub struct DrainQuorum;

impl Scenario for DrainQuorum {
    fn info(&self) -> Info {
        Info {
            name: "drain.quorum",
            summary: "every budget is used up and every node drained: no eviction breaks a quorum, \
                      and clients lose nothing",
            needs: &[Capability::DrainNodes],
            expected: HumanDuration::from_secs(150),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let drain = deployment.contract.objectives.drain.as_ref().ok_or(NoDrainPromised)?;
        deployment.quorums().next().ok_or(NoQuorumToKeep)?;
        Ok(vec![
            Plan::new(move |ctx| self.run(ctx, drain))
                .judges([&drain.promise])
                .judges(deployment.quorums().map(|quorum| &quorum.promise)),
        ])
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        true
    }
}

impl DrainQuorum {
    async fn run(&self, ctx: &ScenarioContext, drain: &Drain) -> Result<(), Error> {
        let (control, mut fleet) = start_load(ctx, Load { looks_up: true, ..Load::every_ms(50) }).await?;
        let from_us = now_us();
        let limits = drain
            .unavailable_at_most
            .iter()
            .map(|it| StatedLimits::unavailability(&it.of, &drain.promise, it.window.0));
        fleet.enter_with(NODES_DRAINED, limits.collect());
        let watcher = Watcher::new();
        let is_steady = tokio::select! {
            () = watcher.run(ctx.deployment(), ctx.view()) => false,
            is_steady = disturb(ctx, drain, &fleet, &control, &watcher) => is_steady?,
        };
        let window = TimeWindow { from_us, to_us: now_us() };
        ctx.phase(Phase::Recovery);
        let histories = fleet.finish_after_recovery(is_steady).await?;
        ctx.phase(Phase::Judge);
        for quorum in ctx.deployment().quorums() {
            check_quorum(ctx, &watcher, quorum, QUORUM_KEPT);
        }
        check_cut_requests(ctx, drain, &histories, window);
        Ok(())
    }
}

/// All disruptions: deliberate evictions, then the drains. Returns whether the system regained its steady state.
async fn disturb(
    ctx: &ScenarioContext,
    drain: &Drain,
    fleet: &Fleet<'_>,
    control: &Control,
    watcher: &Watcher,
) -> Result<bool, Error> {
    ctx.phase(Phase::Inject);
    exhaust_budgets(ctx, watcher).await?;
    for node in ctx.cluster().workers() {
        let is_steady = drain_node(ctx, drain, node, control, watcher).await?;
        if !is_steady || !fleet.check_redundancy(Some(&Situation::NodeDrained(node.clone()))).await {
            ctx.note(format!("the results up to {node} decide the verdict: no further node is drained"));
            return Ok(false);
        }
    }
    Ok(true)
}

/// Uses up every budget of the contract.
async fn exhaust_budgets(ctx: &ScenarioContext, watcher: &Watcher) -> Result<(), Error> {
    let deployment = ctx.deployment();
    for quorum in deployment.quorums() {
        let workload = &quorum.workload.value;
        if !deployment.budgets().any(|budget| budget.workload.value == *workload) {
            ctx.note(format!("{workload}: the contract promises no budget, so none is exhausted"));
        }
    }
    for batch in batches(deployment) {
        let mut attempts = Vec::new();
        for (budget, workload) in batch {
            watcher.began(Situation::PodsEvicted(workload.name.value.clone()));
            attempts.push(attempt::exhaust(ctx, budget, workload));
        }
        for evictions in join_all(attempts).await {
            ctx.check_input(CheckInput::Evictions(evictions?));
        }
    }
    Ok(())
}

/// Batches of budgets that are exhausted concurrently, in order. A budget that protects a quorum gets its own batch:
/// clients tolerate losing members of one store, not of all. The other budgets are independent.
fn batches(deployment: Deployment<'_>) -> Vec<Vec<(&Budget, &WorkloadEntry)>> {
    let mut batches = Vec::new();
    let mut others = Vec::new();
    for budget in deployment.budgets() {
        let Some(workload) = deployment.workload(&budget.workload.value) else { continue };
        let has_quorum = deployment.quorums().any(|quorum| quorum.workload.value == budget.workload.value);
        if has_quorum { batches.push(vec![(budget, workload)]) } else { others.push((budget, workload)) }
    }
    batches.extend((!others.is_empty()).then_some(others));
    batches
}

/// Drains one node and uncordons it. A drain that times out is a broken promise, not an error. Returns whether it
/// completed and the system regained its steady state.
async fn drain_node(
    ctx: &ScenarioContext,
    drain: &Drain,
    node: &str,
    control: &Control,
    watcher: &Watcher,
) -> Result<bool, Error> {
    nodes::check_drainable(ctx.access(), ctx.view(), node).await?;
    let lost_before = lost_quorum(ctx, watcher);
    let within = drain.within.0;
    let situation = Situation::NodeDrained(node.to_owned());
    watcher.began(situation.clone());
    let check = ctx.check(DRAIN_COMPLETES, drain.promise.as_str());
    let observed = ctx.with_fault(Cordon::new(node), control, async {
        let is_empty = empty_node(ctx, node, within, &check).await?;
        if let Some(lost) = lost_quorum(ctx, watcher).filter(|lost| Some(lost) != lost_before.as_ref()) {
            ctx.suspect(lost);
        }
        Ok(is_empty)
    });
    let Some(observed) = observed.await? else { return Ok(false) };
    let is_steady = ctx.check_steady_state(&check.clone().when(situation), within).await;
    Ok(observed.seen && is_steady)
}

/// Describes a quorum that an eviction has broken.
fn lost_quorum(ctx: &ScenarioContext, watcher: &Watcher) -> Option<String> {
    let lowest = watcher.seen();
    ctx.deployment().quorums().find_map(|quorum| {
        let workload = &quorum.workload.value;
        let left = lowest.after_leaving(workload).filter(|left| *left < quorum.min_ready.value)?;
        Some(format!("an eviction left {left} of {workload} ready, {} are a quorum", quorum.min_ready.value))
    })
}

/// Checks that the quorum was still ready whenever a member began terminating. `name` is that of the check.
pub(crate) fn check_quorum(ctx: &ScenarioContext, watcher: &Watcher, quorum: &Quorum, name: CheckKind) {
    let deployment = ctx.deployment();
    let workload = &quorum.workload.value;
    ctx.check_input(CheckInput::Quorum(disruption::Quorum {
        check: ctx.check(name, quorum.promise.as_str()).about(Subject::workload(workload)),
        members: deployment.workload(workload).map_or(0, |workload| deployment.replicas(workload)),
        quorum: quorum.min_ready.value,
        disruptions: watcher.disruptions(),
        seen: watcher.seen().for_workload(workload).to_vec(),
    }));
}

fn check_cut_requests(ctx: &ScenarioContext, drain: &Drain, histories: &Histories, window: TimeWindow) {
    for allowed in drain.unavailable_at_most.iter().filter(|allowed| histories.get(&allowed.of).is_some()) {
        let Some(limit) = allowed.cut_at_most else { continue };
        let client = allowed.of.value.clone();
        let check = ctx.check(REQUESTS_NOT_CUT, drain.promise.as_str()).about(Subject::client(&client));
        histories.check(ctx, CheckInput::Cuts(Cuts { check, client, window, limit }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn budgets_of_quorums_are_used_up_one_by_one_and_all_others_at_once() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let batches = batches(contract.deployment(None).unwrap());
        let name = |(_, workload): &(&Budget, &WorkloadEntry)| workload.name.value.clone();
        let names: Vec<Vec<String>> = batches.iter().map(|batch| batch.iter().map(name).collect()).collect();
        assert_eq!(names[..2], [["cordum-nats"], ["cordum-redis"]]);
        assert_eq!(names[2].len(), 5, "{names:?}");
        assert_eq!(names.len(), 3);
    }
}
