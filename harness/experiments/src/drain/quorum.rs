//! `drain.quorum`: every disruption budget is used up, then nodes are drained through the Eviction API while clients
//! work, one of them while a member is down. No eviction may take a quorum's members below its floor, evictions beyond
//! a budget are refused, and clients lose nothing.

use super::exhaustion::exhaust_budgets;
use super::floor::{self, QUORUM_KEPT};
use super::member_down::{self, MEMBER_DOWN, MemberDown, NoMemberWasDown};
use super::watch::Watcher;
use crate::clients::{Fleet, Histories, Load, StatedLimits, now_us};
use crate::driver::survey;
use crate::eviction::{DRAIN_COMPLETES, EMPTY_WITHIN, budgets, empty_node};
use crate::experiment::Stage;
use crate::experiment::nodes::DRAINED;
use crate::lasting_pods::has_lasting_pods;
use futures::FutureExt;
use gauntlet_chaos::cordon::Cordon;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::nodes;
use gauntlet_core::checks::CheckInput;
use gauntlet_core::checks::disruption::EVICTED_PODS_RETURN;
use gauntlet_core::checks::input::Cuts;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Drain;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::expectation::DRAINS;
use gauntlet_core::{Capability, Control, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_histories::checkers::TimeWindow;

check_kinds! {
    REQUESTS_NOT_CUT = "requests-not-cut", "pods of {subject} finish in-flight requests before they terminate";
}

findings! {
    NoQuorumToKeep = "no-quorum-to-keep" => "it has no quorum and no disruption budget";
}

pub struct DrainQuorum;

impl Scenario for DrainQuorum {
    fn info(&self) -> Info {
        Info {
            name: "drain.quorum",
            summary: "every budget is used up and nodes are drained: no eviction breaks a quorum, \
                      and clients lose nothing",
            needs: &[Capability::DrainNodes],
            needs_contract: false,
            deadline: HumanDuration::from_secs(1800),
            expected: HumanDuration::from_secs(150),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        has_lasting_pods(deployment)?;
        let has_quorum = deployment.quorums().next().is_some() || !floor::stores(deployment).is_empty();
        let has_budget = deployment.budgets().next().is_some() || deployment.contract.has_budgets;
        if !has_quorum && !has_budget {
            return Err(NoQuorumToKeep.into());
        }
        let objective = deployment.contract.objectives.drain.as_ref().filter(|it| deployment.is_promised(&it.promise));
        Ok(vec![
            Plan::new(move |ctx| run(ctx, objective))
                .judges(objective.map(|drain| &drain.promise))
                .judges(deployment.quorums().map(|quorum| &quorum.promise)),
        ])
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        survey::may_be_replicated(deployment, None)
    }

    fn further_needs(&self, deployment: Deployment<'_>) -> Vec<Capability> {
        let has_members = self.awaits_answers(deployment) || !member_down::replicated_sets(deployment).is_empty();
        Vec::from_iter(has_members.then_some(HoldContainer::NEEDS))
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        true
    }
}

async fn run(ctx: &ScenarioContext, objective: Option<&Drain>) -> Result<(), Error> {
    let Some(Stage { mut fleet, control, .. }) = Stage::start(ctx, Load::USUAL).await? else { return Ok(()) };
    let watcher = Watcher::new(floor::find(ctx, &fleet).await?);
    let drains = Drains { ctx, objective, control, watcher };
    let mut planned = TimeWindow { from_us: now_us(), to_us: now_us() };
    let is_steady = tokio::select! {
        () = drains.watcher.run(ctx.view()) => false,
        is_steady = drains.disturb(&mut fleet, &mut planned).boxed() => is_steady?,
    };
    ctx.phase(Phase::Recovery);
    let histories = fleet.finish_after_recovery(is_steady).await?;
    ctx.phase(Phase::Judge);
    drains.watcher.check(ctx, QUORUM_KEPT);
    if let Some(drain) = objective {
        check_cut_requests(ctx, drain, &histories, planned);
    }
    Ok(())
}

struct Drains<'a> {
    ctx: &'a ScenarioContext,
    objective: Option<&'a Drain>,
    control: Control,
    watcher: Watcher<'a>,
}

impl Drains<'_> {
    /// All disruptions. Returns whether the system regained its steady state. The contract's limits for clients are
    /// those of a healthy system, and so apply within `planned`, which ends before a member is down.
    async fn disturb(&self, fleet: &mut Fleet<'_>, planned: &mut TimeWindow) -> Result<bool, Error> {
        let ctx = self.ctx;
        fleet.enter_with(DRAINED, self.objective.map(stated_limits).unwrap_or_default());
        ctx.phase(Phase::Inject);
        exhaust_budgets(ctx, &self.watcher).boxed().await?;
        // Pods that have not returned from their eviction are not waited for again.
        let is_any_away = ctx.results().iter().any(|it| it.check.is(EVICTED_PODS_RETURN) && it.is_broken());
        if is_any_away && self.control.is_clean() {
            // No node is drained then. The evictions that the API has granted need no further proof.
            ctx.without_fault();
        }
        let is_steady = !is_any_away && self.drain_in_turn(fleet).boxed().await?;
        let member = match is_steady && self.watcher.lost_quorum().is_none() {
            true => MemberDown::choose(ctx, &self.watcher.floors).await?,
            false => None,
        };
        let goes_on = member.is_some() && fleet.has_recovered().await?;
        planned.to_us = now_us();
        let Some(member) = member else { return Ok(is_steady) };
        if !goes_on {
            ctx.remark(NoMemberWasDown { why: "the system has not recovered from the drains before".to_owned() });
            return Ok(is_steady);
        }
        fleet.enter(MEMBER_DOWN);
        self.drain(&member.node, Some(&member)).boxed().await
    }

    async fn drain_in_turn(&self, fleet: &Fleet<'_>) -> Result<bool, Error> {
        for node in self.nodes() {
            let is_steady = self.drain(node, None).await?
                && fleet.check_redundancy(Some(&Situation::NodeDrained(node.clone()))).await;
            if !is_steady || self.watcher.lost_quorum().is_some() {
                self.ctx.note(format!("the results up to {node} decide the verdict: no further node is drained"));
                return Ok(is_steady);
            }
        }
        Ok(true)
    }

    /// All nodes if the contract has limits for drains. Otherwise those with a member of a quorum or with a pod that
    /// its budget does not let go, or else the fullest one: `drain.nodes` has the others.
    fn nodes(&self) -> Vec<&String> {
        let snapshot = self.ctx.view().snapshot();
        let members: Vec<_> = self.watcher.floors.iter().flat_map(|floor| floor.pods(&snapshot)).collect();
        let pods_on = |node: &str| nodes::pods_to_evict(&snapshot.pods, node);
        let matters = |node: &&String| {
            self.objective.is_some()
                || pods_on(node).iter().any(|pod| members.contains(pod) || budgets::never_grant(&snapshot, pod))
        };
        let workers = self.ctx.cluster().workers();
        let chosen: Vec<&String> = workers.iter().filter(matters).collect();
        if chosen.is_empty() { Vec::from_iter(workers.iter().max_by_key(|node| pods_on(node).len())) } else { chosen }
    }

    /// Drains one node and uncordons it. A drain that times out is a broken promise, not an error. Returns whether it
    /// completed and the system regained its steady state.
    async fn drain(&self, node: &str, down: Option<&MemberDown>) -> Result<bool, Error> {
        let Self { ctx, objective, control, watcher } = self;
        nodes::check_drainable(ctx.access(), ctx.view(), node).await?;
        let lost_before = watcher.lost_quorum();
        let steady_within = objective.map_or(ctx.deployment().contract.steady_state.within, |it| it.within).0;
        // A drain that waits for a member also waits for its start.
        let usual = if down.is_some() { EMPTY_WITHIN.max(steady_within) } else { EMPTY_WITHIN };
        let within = objective.map_or(usual, |it| it.within.0);
        let drained = Situation::NodeDrained(node.to_owned());
        watcher.began(drained.clone());
        let check = ctx.check(DRAIN_COMPLETES, objective.map_or(DRAINS.id, |it| it.promise.as_str()));
        let steady = check.clone().when(if down.is_some() { MEMBER_DOWN } else { drained });
        let observed = ctx.with_fault(Cordon::new(node), control, async {
            if let Some(member) = down {
                member.begin_drain(ctx, control, within).boxed().await?;
            }
            let is_empty = empty_node(ctx, node, within, if down.is_some() { &steady } else { &check }).await?;
            if let Some(lost) = watcher.lost_quorum().filter(|lost| Some(lost) != lost_before.as_ref()) {
                ctx.suspect(lost);
            }
            Ok(is_empty)
        });
        let Some(observed) = observed.await? else { return Ok(false) };
        Ok(ctx.check_steady_state(&steady, steady_within).await && observed.seen)
    }
}

fn stated_limits(drain: &Drain) -> Vec<StatedLimits> {
    let allowed = drain.unavailable_at_most.iter();
    allowed.map(|it| StatedLimits::unavailability(&it.of, &drain.promise, it.window.0)).collect()
}

fn check_cut_requests(ctx: &ScenarioContext, drain: &Drain, histories: &Histories, window: TimeWindow) {
    for allowed in drain.unavailable_at_most.iter().filter(|allowed| histories.get(&allowed.of).is_some()) {
        let Some(limit) = allowed.cut_at_most else { continue };
        let client = allowed.of.value.clone();
        let check = ctx.check(REQUESTS_NOT_CUT, drain.promise.as_str()).about(Subject::client(&client));
        histories.check(ctx, CheckInput::Cuts(Cuts { check, client, window, limit }));
    }
}
