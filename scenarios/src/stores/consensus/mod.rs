//! Members of a store that votes are lost or cut off, one loss after the other.
//! With a quorum, clients must be served again in time; without one, nothing may be acknowledged.
//! No other member may restart, and all must catch up afterwards.

mod survivors;

pub use survivors::LOST_QUORUM;

use crate::clients::client::SERVICES;
use crate::clients::{Client, Histories, Load, now_us};
use crate::driver::Members;
use crate::driver::checks::SURVIVORS_KEEP_RUNNING;
use crate::experiment::victims::name_of_store;
use crate::experiment::{Experiment, Observer, Record, Stage, Terms, Times};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_core::checks::REFUSALS_NEEDED;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Check, CheckKind, Error, Situation};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use std::time::Duration;
use survivors::Survivors;

/// What a kind of store knows of its voting members.
pub trait Voters: Send + Sync {
    fn limits(&self) -> Limits;

    /// A check under the promise of the limits.
    fn check(&self, ctx: &ScenarioContext, kind: CheckKind) -> Check;

    /// Checks that the members are one healthy cluster, and returns the pod of its leader.
    /// `None` if a result says that they are not.
    fn leader(&self, stage: &Stage<'_>) -> impl Future<Output = Result<Option<String>, Error>> + Send;

    /// Checks that all members catch up, and returns whether they do.
    fn check_return(&self, stage: &Stage<'_>, situation: &Situation) -> impl Future<Output = bool> + Send;

    /// Checks the budgets of elections, and that nothing was acknowledged without a quorum.
    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, windows: &[Window]);
}

#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Clients are served again this long after a member was lost.
    pub resume: Duration,
    /// Clients are served again this long after the quorum is restored.
    pub restore: Duration,
    /// The steady state returns this long after all members have caught up.
    pub steady: Duration,
    /// How long to wait for clients beyond the limit, so that one that is late is noticed.
    pub margin: Duration,
    /// Successes of every client that show that it is served.
    pub successes: u64,
}

/// One step, with the names of pods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Loss {
    /// The member is killed, and kept down until clients are served without it.
    Member(String),
    /// The members are kept down for longer than the others' probes tolerate.
    Quorum(Vec<String>),
    /// The member is cut off from its peers, not from its clients, for longer than its probes tolerate.
    FromPeers(String),
    /// The member is cut off from everything but its peers, until the clients of the others are served.
    FromClients(String),
}

impl Loss {
    /// The fewest members without which there is no quorum, chosen by the seed.
    pub fn quorum(members: Members<'_>) -> Self {
        let pods = members.names();
        Self::Quorum(shuffled(members.ctx, vec![], &pods, pods.len().div_ceil(2)))
    }

    /// Every member in turn: the leader first, then the others as the seed chooses.
    pub fn each_member(members: Members<'_>, leader: &str) -> Vec<Self> {
        let pods = members.names();
        shuffled(members.ctx, vec![leader.to_owned()], &pods, pods.len()).into_iter().map(Self::Member).collect()
    }

    pub fn situation(&self) -> Situation {
        match self {
            Self::Member(pod) => Situation::PodDown(pod.clone()),
            Self::Quorum(_) => Situation::QuorumLost,
            Self::FromPeers(pod) => Situation::CutOffFromPeers(pod.clone()),
            Self::FromClients(pod) => Situation::CutOffFromClients(pod.clone()),
        }
    }

    /// Its fault, and the pods that have its role now. Members after the first step are lost in turn, by name.
    fn fault(&self, members: Members<'_>, is_first: bool) -> (Fault, Option<Vec<String>>) {
        let workload = name_of_store(members);
        let (target, pods) = match self {
            Self::Quorum(pods) => (Target::Majority(workload), Some(pods.clone())),
            Self::Member(pod) | Self::FromPeers(pod) if is_first => {
                (Target::Primary(workload), Some(vec![pod.clone()]))
            }
            Self::Member(pod) | Self::FromPeers(pod) | Self::FromClients(pod) => {
                (Target::Pod(format!("{}/{pod}", members.namespace())), None)
            }
        };
        let fault = match self {
            Self::Member(_) | Self::Quorum(_) => Fault::Hold,
            Self::FromPeers(_) => Fault::CutFromPeers,
            Self::FromClients(_) => Fault::CutFromClients,
        };
        (fault(target.into()), pods)
    }

    /// The members that are killed.
    fn killed(&self) -> &[String] {
        match self {
            Self::Member(pod) => std::slice::from_ref(pod),
            Self::Quorum(pods) => pods,
            Self::FromPeers(_) | Self::FromClients(_) => &[],
        }
    }
}

/// Adds other `pods` to `chosen` by the seed, until it has `count`.
fn shuffled(ctx: &ScenarioContext, mut chosen: Vec<String>, pods: &[String], count: usize) -> Vec<String> {
    while chosen.len() < count {
        let left: Vec<String> = pods.iter().filter(|pod| !chosen.contains(pod)).cloned().collect();
        let Some(next) = ctx.choose(&format!("victim {}", chosen.len()), &left, String::clone) else { break };
        chosen.push(next.clone());
    }
    chosen
}

/// The times of one loss, in microseconds since 1970.
#[derive(Debug, Clone)]
pub struct Window {
    pub loss: Loss,
    /// While the fault was proven to be in place.
    pub during: TimeWindow,
    /// When clients had to be served: during a loss that leaves them a quorum, and otherwise after it.
    pub served: TimeWindow,
    /// The longest unavailability that is allowed then.
    pub limit: Duration,
}

/// Runs the losses that `choose` gives for the leader's pod, with `further` clients beside the usual ones.
///
/// # Errors
/// As [`Experiment::run`].
pub async fn run(
    members: Members<'_>,
    voters: impl Voters,
    load: Load,
    further: Vec<Client<'_>>,
    choose: fn(Members<'_>, &str) -> Vec<Loss>,
) -> Result<(), Error> {
    let Some(stage) = Stage::start_series(members.ctx, 1, load, further).await? else { return Ok(()) };
    let losses = voters.leader(&stage).await?.map(|leader| choose(members, &leader)).unwrap_or_default();
    let step = |number: usize| {
        Step::new([losses[number].fault(members, number == 0).0]).recovering_within(voters.limits().steady)
    };
    let promise = voters.check(members.ctx, SURVIVORS_KEEP_RUNNING).promise;
    let experiment = Experiment::new(&promise, Situation::QuorumLost, (0..losses.len()).map(step));
    let mut observer = Consensus { members, voters, losses, survivors: Survivors::new(members, &[]), windows: vec![] };
    experiment.run_on(stage, &mut observer).await.map(drop)
}

struct Consensus<'a, V> {
    members: Members<'a>,
    voters: V,
    /// One for each step.
    losses: Vec<Loss>,
    survivors: Survivors<'a>,
    windows: Vec<Window>,
}

impl<V: Voters> Consensus<'_, V> {
    fn check_survivors(&self, loss: &Loss) {
        self.survivors.check(&self.voters.check(self.members.ctx, SURVIVORS_KEEP_RUNNING).when(loss.situation()));
    }
}

#[async_trait]
impl<V: Voters> Observer for Consensus<'_, V> {
    async fn before(&mut self, stage: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        let loss = &self.losses[step];
        self.survivors = Survivors::new(self.members, loss.killed());
        if matches!(loss, Loss::Quorum(_) | Loss::FromPeers(_)) {
            stage.ctx.note(format!("the next fault lasts {}", HumanDuration(self.survivors.liveness_timeout())));
        }
        terms.situation = loss.situation();
        terms.victims.extend(loss.fault(self.members, step == 0).1.map(|pods| (0, pods)));
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, step: usize) -> Result<bool, Error> {
        let Limits { resume, margin, successes, .. } = self.voters.limits();
        let loss = &self.losses[step];
        let patience = resume + margin;
        match loss {
            Loss::Member(_) => {
                stage.fleet.await_writers(successes, patience).await?;
                stage.fleet.await_application().await;
                self.check_survivors(loss);
            }
            Loss::Quorum(_) | Loss::FromPeers(_) => self.survivors.await_restart().await,
            Loss::FromClients(pod) => {
                let others =
                    stage.fleet.await_service_of(|client| client != pod && client != SERVICES, successes, patience);
                // The client that is pinned to it waits long for each response, while the others are served
                // within a second.
                tokio::join!(others, stage.fleet.await_publishes(pod, REFUSALS_NEEDED, patience)).0?;
            }
        }
        Ok(true)
    }

    async fn healed(&mut self, stage: &mut Stage<'_>, step: usize, times: Times) -> Result<bool, Error> {
        let Limits { resume, restore, margin, successes, .. } = self.voters.limits();
        let loss = self.losses[step].clone();
        let injected_us = times.injected_us;
        let was_without_quorum = matches!(loss, Loss::Quorum(_) | Loss::FromPeers(_));
        let (served, limit) = if was_without_quorum {
            stage.fleet.await_writers(successes, restore + margin).await?;
            // The first member that returns restores the quorum.
            (TimeWindow { from_us: times.first_healed_us, to_us: now_us() }, restore)
        } else {
            (TimeWindow { from_us: injected_us, to_us: times.observed_us }, resume)
        };
        let is_whole = self.voters.check_return(stage, &loss.situation()).await;
        let during = TimeWindow { from_us: times.effective_us, to_us: times.observed_us };
        self.windows.push(Window { loss, during, served, limit });
        Ok(is_whole)
    }

    async fn after(&mut self, _: &Stage<'_>, step: usize, has_recovered: bool) -> Result<bool, Error> {
        if matches!(self.losses[step], Loss::Quorum(_) | Loss::FromPeers(_)) {
            self.check_survivors(&self.losses[step]);
        }
        Ok(has_recovered)
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record) {
        self.voters.add_checks(ctx, &record.histories, &self.windows);
    }
}
