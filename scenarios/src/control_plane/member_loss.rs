//! `control-plane.member-loss`: the control plane is killed on the node of its etcd leader, and the API must accept
//! writes again in time. Then it is killed on enough nodes to lose the quorum, and no write may be acknowledged. The
//! deployment's Services must answer throughout, no container may restart, and no acknowledged write may be lost.

use super::api_client::{self, ApiClient};
use super::members::Members;
use super::restarts::Restarts;
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{ClientsStalled, Histories, now_us, start_probes};
use gauntlet_chaos::control_plane::ControlPlaneOutage;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::checks::load::WRITES_NEED_QUORUM;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::ControlPlane;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::{Control, Error, Finding, Info, Proof, Situation, Subject, findings, names};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use std::sync::OnceLock;
use std::time::Duration;

/// The control plane was down on the node of its etcd leader.
const CONTROL_PLANE_LEADER_LOST: Situation = Situation::unplanned(
    "control-plane-leader-lost",
    "while a control plane node is down",
    "after the loss of a control plane node",
);

findings! {
    NoControlPlanePromised = "no-control-plane-promised"
        => "this overlay promises nothing about the cluster's control plane";
}

/// Acknowledged writes that show that the API works.
const MIN_SUCCESSES: u64 = 50;

/// Four times as long as the client needs for them.
const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(45);

/// Duration of the quorum loss: a parameter of the fault, not a timeout. Leaders give up their lease after 15 s,
/// liveness probes fail after 30 s by default, and the leases of nodes count as expired after 50 s.
const WITHOUT_QUORUM_FOR: Duration = Duration::from_secs(60);

pub struct ControlPlaneMemberLoss;

impl Scenario for ControlPlaneMemberLoss {
    fn info(&self) -> Info {
        Info {
            name: "control-plane.member-loss",
            summary: "the cluster's etcd loses its leader, then its quorum: the API accepts writes, then none, \
                      and Services answer",
            needs: &[ControlPlaneOutage::NEEDS],
            deadline: HumanDuration::from_secs(1500),
            expected: HumanDuration::from_secs(180),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let objective = deployment.control_plane().ok_or(NoControlPlanePromised)?;
        Ok(vec![Plan::new(move |ctx| self.run(ctx, objective)).judges([&objective.promise])])
    }
}

impl ControlPlaneMemberLoss {
    async fn run(&self, ctx: &ScenarioContext, objective: &ControlPlane) -> Result<(), Error> {
        let others = OnceLock::new();
        let Some((ctx, control, mut fleet)) = start_probes(ctx, &others).await? else { return Ok(()) };
        let members = Members::new(ctx, objective.promise.as_str())?;
        let client = ApiClient::start(ctx).await?;
        let control = match client.await_writes(ctx, MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await
            && client.counts().1 == 0
        {
            true => control,
            false => Proof::Missing(ClientsStalled { operations: MIN_SUCCESSES, is_after_backup: false }.into()).into(),
        };
        let restarts = Restarts::from_now(ctx).await?;
        // The leader is determined last, so that it has no time to change before it is killed.
        let Some(leader) = members.check_agreement().await else { return fleet.finish().await.map(drop) };
        let victims = victims(members.control_plane.nodes(), &leader, ctx.cluster().reserved_node());
        move_leader(&members, &leader, &victims[0]).await?;

        let mut loss = Loss { ctx, objective, members, restarts, client, control };
        fleet.enter(CONTROL_PLANE_LEADER_LOST);
        let mut windows = Vec::from_iter(loss.lose_leader(&victims[0]).await?);
        // A member that does not come back would be one more that is down.
        if windows.last().is_some_and(|window| window.is_whole) {
            fleet.enter(Situation::QuorumLost);
            windows.extend(loss.lose_quorum(victims).await?);
        }
        let written = loss.client.finish(ctx, objective.promise.as_str()).await?;
        ctx.phase(Phase::Judge);
        check_budgets(ctx, objective, &written, &windows);
        let Some(last) = windows.last().filter(|last| last.is_whole) else {
            // Without the API, the history of the requests cannot be fetched.
            return Ok(());
        };
        let check = ctx.check(STEADY_STATE, objective.promise.as_str()).when(last.situation.clone());
        let is_steady = ctx.check_steady_state(&check, ctx.deployment().contract.steady_state.within.0).await;
        fleet.finish_after_recovery(is_steady).await.map(drop)
    }
}

/// The fewest nodes without which there is no quorum, the leader's first. Clients run on the `reserved` node, which is
/// spared: if the leader is there, it has to move to the first.
fn victims(nodes: &[String], leader: &str, reserved: Option<&str>) -> Vec<String> {
    let mut victims: Vec<String> = nodes.iter().filter(|node| Some(node.as_str()) != reserved).cloned().collect();
    victims.sort_by_key(|node| node != leader);
    victims.truncate(nodes.len().div_ceil(2));
    victims
}

/// Makes the member on `node` the leader, so that its loss forces an election.
async fn move_leader(members: &Members<'_>, leader: &str, node: &str) -> Result<(), Error> {
    if leader == node {
        return Ok(());
    }
    let member = members.control_plane.member(node).await?;
    let member = member.ok_or_else(|| Error::harness(format!("etcd does not run on {node}")))?;
    members.control_plane.move_leader(leader, member.id).await?;
    match members.await_leader().await.map_err(|late| Error::harness(late.to_string()))? {
        now if now == node => Ok(()),
        now => Err(Error::harness(format!("the etcd leader was moved to {node}, but is on {now}"))),
    }
}

/// What one fault and the recovery from it are judged by. Times are in microseconds since the Unix epoch.
struct Window {
    situation: Situation,

    /// The API had to accept writes, with no pause longer than `within`.
    served: TimeWindow,
    within: Duration,
    /// The time without a quorum.
    unserved: Option<TimeWindow>,
    /// Whether the control plane came back.
    is_whole: bool,
}

/// A control plane that loses members, and the client that sees it.
struct Loss<'a> {
    ctx: &'a ScenarioContext,
    objective: &'a ControlPlane,
    members: Members<'a>,
    restarts: Restarts,
    client: ApiClient,
    /// Both clients without a fault.
    control: Control,
}

impl Loss<'_> {
    /// Keeps the leader's node down until the API accepts writes without it. `None` if the fault had no effect.
    async fn lose_leader(&mut self, node: &str) -> Result<Option<Window>, Error> {
        let ctx = self.ctx;
        let within = self.objective.resumes_within.0;
        let situation = CONTROL_PLANE_LEADER_LOST;
        // The history shows a shortfall.
        let observe = async { Ok(self.client.await_writes(ctx, MIN_SUCCESSES, within + MIN_SUCCESSES_WITHIN).await) };
        let fault = ControlPlaneOutage::new(vec![node.to_owned()]);
        let Some(observed) = ctx.with_fault(fault, &self.control, observe).await? else { return Ok(None) };
        let is_whole = self.check_return(&situation).await;
        let served = TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us };
        Ok(Some(Window { situation, served, within, unserved: None, is_whole }))
    }

    /// Keeps these nodes down for [`WITHOUT_QUORUM_FOR`]. `None` if the fault had no effect.
    async fn lose_quorum(&mut self, nodes: Vec<String>) -> Result<Option<Window>, Error> {
        let ctx = self.ctx;
        let within = self.objective.whole_within.0;
        let situation = Situation::QuorumLost;
        let observe = async {
            tokio::time::sleep(WITHOUT_QUORUM_FOR).await;
            Ok(())
        };
        let fault = ControlPlaneOutage::new(nodes);
        let Some(observed) = ctx.with_fault(fault, &self.control, observe).await? else { return Ok(None) };
        let is_whole = self.check_return(&situation).await;
        self.client.await_writes(ctx, MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await;
        let since = |from_us| TimeWindow { from_us, to_us: now_us() };
        let unserved = Some(TimeWindow { from_us: observed.effective_us, to_us: observed.observed_us });
        let served = since(observed.observed_us);
        Ok(Some(Window { situation, served, within, unserved, is_whole }))
    }

    /// Checks that the control plane is whole again, and returns whether it is. Only then are restarts visible.
    async fn check_return(&mut self, situation: &Situation) -> bool {
        let is_whole = self.members.check_return(situation, self.objective.whole_within.0).await;
        if is_whole {
            self.restarts.check(self.ctx, self.objective.promise.as_str(), situation).await;
        }
        is_whole
    }
}

/// Checks that the API accepted writes again in time, and none without a quorum.
fn check_budgets(ctx: &ScenarioContext, objective: &ControlPlane, written: &Histories, windows: &[Window]) {
    let client = api_client::NAME;
    let check = |name| ctx.check(name, objective.promise.as_str()).about(Subject::client(client));
    for Window { situation, served, within, unserved, .. } in windows {
        let metric = Some(names::LONGEST_UNAVAILABILITY);
        let served = Served { client, groups: None, window: *served, limit: *within, metric };
        checks::served(ctx, written, check(SERVED_AFTER_FAULT).when(situation.clone()), served);
        if let Some(unserved) = *unserved {
            let check = check(WRITES_NEED_QUORUM).when(situation.clone());
            checks::needs_quorum(ctx, written, client, check, (unserved, OperationGroup::writes("etcd")));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_leader_is_lost_first_and_the_node_of_the_clients_never() {
        for (nodes, leader, reserved, expected) in [
            ("abc", "c", Some("a"), "cb"),
            ("abc", "a", Some("a"), "bc"),
            ("abc", "b", None, "ba"),
            // Three of four members are a quorum, and three of five.
            ("abcd", "d", Some("a"), "db"),
            ("abcde", "d", Some("a"), "dbc"),
        ] {
            let nodes: Vec<String> = nodes.chars().map(String::from).collect();
            assert_eq!(victims(&nodes, leader, reserved).concat(), expected, "{nodes:?} led by {leader}");
        }
    }
}
