//! Members of a store that votes are lost or cut off, one loss after the other.
//! With a quorum, clients must be served again in time; without one, nothing may be acknowledged.
//! No other member may restart, and all must catch up afterwards.

mod survivors;

pub use survivors::LOST_QUORUM;

use crate::clients::{Histories, Load, now_us};
use crate::driver::Members;
use crate::driver::checks::SURVIVORS_KEEP_RUNNING;
use crate::experiment::{self, Clients, Experiment, Faults, Observed, Record, Stage};
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_cluster::traffic::Party;
use gauntlet_core::checks::REFUSALS_NEEDED;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Check, CheckKind, Error, Situation};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::time::Duration;
use survivors::Survivors;

/// What a kind of store knows of its voting members.
pub trait Voters: Send + Sync {
    fn limits(&self) -> Limits;

    /// A check under the promise of the limits.
    fn check(&self, ctx: &ScenarioContext, kind: CheckKind) -> Check;

    /// Checks that the members are one healthy cluster, and returns the pod of its leader.
    /// `None` if a result says that they are not.
    fn leader(&self, on: &Stage<'_>) -> impl Future<Output = Result<Option<String>, Error>> + Send;

    /// Checks that all members catch up and that the steady state returns, and returns whether both hold.
    fn check_return(&self, on: &Stage<'_>, situation: &Situation) -> impl Future<Output = bool> + Send;

    /// Checks the budgets of elections, and that nothing was acknowledged without a quorum.
    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, windows: &[Window]);
}

#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Clients are served again this long after a member was lost.
    pub resume: Duration,
    /// Clients are served again this long after the quorum is restored.
    pub restore: Duration,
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

pub struct Consensus<'a, V> {
    members: Members<'a>,
    voters: V,
    load: Load,
    /// The losses, given the leader's pod.
    choose: fn(Members<'_>, &str) -> Vec<Loss>,
    losses: Vec<Loss>,
    survivors: Survivors<'a>,
    windows: Vec<Window>,
}

impl<'a, V: Voters> Consensus<'a, V> {
    pub fn new(members: Members<'a>, voters: V, load: Load, choose: fn(Members<'_>, &str) -> Vec<Loss>) -> Self {
        Self { members, voters, load, choose, losses: vec![], survivors: Survivors::new(members, &[]), windows: vec![] }
    }

    fn check_survivors(&self, loss: &Loss) {
        self.survivors.check(&self.voters.check(self.members.ctx, SURVIVORS_KEEP_RUNNING).when(loss.situation()));
    }

    /// The system's running pods that are not members, and the clients' pods.
    fn non_members(&self, on: &Stage<'_>) -> Vec<Party> {
        let members = self.members.names();
        let own = on.fleet.pods().into_iter().map(|(_, pod, namespace)| (namespace, pod));
        let namespaces: Vec<&str> = on.ctx.deployment().workloads().map(|it| it.namespace.as_str()).collect();
        let is_running = |pod: &Pod| pod.status.as_ref().is_some_and(|it| it.phase.as_deref() == Some("Running"));
        let snapshot = on.ctx.view().snapshot();
        let of_system = snapshot.pods.iter().filter(|pod| is_running(pod)).filter_map(|pod| {
            let namespace = pod.namespace()?;
            let name = pod.name_any();
            let is_member = namespace == self.members.namespace() && members.contains(&name);
            (namespaces.contains(&namespace.as_str()) && !is_member).then_some((namespace, name))
        });
        own.chain(of_system).map(|(namespace, pod)| Party::pod(namespace, pod)).collect()
    }
}

impl<V: Voters> Experiment for Consensus<'_, V> {
    type Seen = ();

    fn clients(&self) -> Clients {
        Clients::OfData(self.load)
    }

    async fn prepare(&mut self, on: &Stage<'_>) -> Result<usize, Error> {
        let leader = self.voters.leader(on).await?;
        self.losses = leader.map(|leader| (self.choose)(self.members, &leader)).unwrap_or_default();
        Ok(self.losses.len())
    }

    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        let loss = &self.losses[step];
        self.survivors = Survivors::new(self.members, loss.killed());
        if matches!(loss, Loss::Quorum(_) | Loss::FromPeers(_)) {
            on.ctx.note(format!("the next fault lasts {}", HumanDuration(self.survivors.liveness_timeout())));
        }
        let party = |pod: &String| Party::pod(self.members.namespace(), pod);
        let cut = |pod, others| experiment::faults([CutTraffic::between(vec![party(pod)], others)]);
        Ok(match loss {
            Loss::FromPeers(pod) => cut(pod, self.members.names().iter().filter(|it| *it != pod).map(party).collect()),
            Loss::FromClients(pod) => cut(pod, self.non_members(on)),
            _ => experiment::faults(loss.killed().iter().map(|pod| self.members.hold(pod))),
        })
    }

    async fn observe(&mut self, on: &Stage<'_>, step: usize) -> Result<(), Error> {
        let Limits { resume, margin, successes, .. } = self.voters.limits();
        let loss = &self.losses[step];
        let patience = resume + margin;
        match loss {
            Loss::Member(_) => {
                on.fleet.await_service(successes, patience).await?;
                self.check_survivors(loss);
            }
            Loss::Quorum(_) | Loss::FromPeers(_) => self.survivors.await_restart().await,
            Loss::FromClients(pod) => {
                let others = on.fleet.await_service_of(|client| client != pod, successes, patience);
                // The client that is pinned to it waits long for each response, while the others are served
                // within a second.
                tokio::join!(others, on.fleet.await_publishes(pod, REFUSALS_NEEDED, patience)).0?;
            }
        }
        Ok(())
    }

    async fn recover(&mut self, on: &mut Stage<'_>, step: usize, observed: &Observed<()>) -> Result<bool, Error> {
        let Limits { resume, restore, margin, successes } = self.voters.limits();
        let loss = self.losses[step].clone();
        let injected_us = observed.injected_us;
        let was_without_quorum = matches!(loss, Loss::Quorum(_) | Loss::FromPeers(_));
        let (served, limit) = if was_without_quorum {
            on.fleet.await_service(successes, restore + margin).await?;
            // The first member that returns restores the quorum.
            (TimeWindow { from_us: observed.first_healed_us, to_us: now_us() }, restore)
        } else {
            (TimeWindow { from_us: injected_us, to_us: observed.observed_us }, resume)
        };
        let is_whole = self.voters.check_return(on, &loss.situation()).await;
        if was_without_quorum {
            self.check_survivors(&loss);
        }
        let during = TimeWindow { from_us: observed.effective_us, to_us: observed.observed_us };
        self.windows.push(Window { loss, during, served, limit });
        Ok(is_whole)
    }

    fn situation(&self, step: usize) -> Situation {
        self.losses[step].situation()
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record<()>) {
        self.voters.add_checks(ctx, &record.histories, &self.windows);
    }
}
