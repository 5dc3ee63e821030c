//! The primary of a store is killed and kept down, alone or with its node. A replica must take over in time,
//! and the old primary must come back as a replica in sync.

use crate::clients::{Histories, Load, now_us};
use crate::driver::Members;
use crate::driver::checks::PRIMARY_REJOINS;
use crate::experiment::{self, Clients, Experiment, Faults, Observed, Record, Stage};
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, Error, Metric, Situation, findings, names};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use kube::ResourceExt;
use std::time::{Duration, Instant};

findings! {
    ProtectedNode { pod: String } = "protected-node" => format!("{pod} runs on a node that must not be disturbed");
}

/// Successes of every client that show that it is served again.
pub const MIN_SUCCESSES: u64 = 50;

/// What a kind of store knows of the roles of its members. `check` is that a replica takes over.
pub trait Roles: Send + Sync {
    /// Waits until clients are served by a new primary, and records `check`. Returns whether there is one,
    /// even if late. It runs while the old primary is still down, so that failures can be inspected.
    fn check_takeover(
        &self,
        on: &Stage<'_>,
        check: &Check,
        began_us: u64,
    ) -> impl Future<Output = Result<bool, Error>> + Send;

    /// Checks that the pod is a replica in sync.
    fn is_replica(&self, pod: &str) -> impl Future<Output = Result<(), String>> + Send;

    /// Checks that clients were served again within the budget of a failover.
    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, check: &Check, during: TimeWindow);
}

/// How the primary is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    Server,
    Node,
}

impl Loss {
    pub fn situation(self, primary: &str) -> Situation {
        match self {
            Self::Server => Situation::PodDown(primary.to_owned()),
            Self::Node => Situation::NodeLost,
        }
    }
}

pub struct Failover<'a, R> {
    pub members: Members<'a>,
    pub roles: R,
    /// The name of the primary's pod.
    pub primary: &'a str,
    pub loss: Loss,
    pub load: Load,
    /// That a replica takes over.
    pub check: Check,
    /// The time for the old primary to rejoin once it can start.
    pub rejoins_within: Duration,
    /// Set when the fault is about to be injected.
    pub began_us: u64,
}

impl<R: Roles> Experiment for Failover<'_, R> {
    /// Whether there is a new primary.
    type Seen = bool;

    fn clients(&self) -> Clients {
        Clients::OfData(self.load)
    }

    async fn faults(&mut self, on: &Stage<'_>, _: usize) -> Result<Faults, Error> {
        self.began_us = now_us();
        if self.loss == Loss::Server {
            return Ok(experiment::faults([self.members.hold(self.primary)]));
        }
        let pod = self.members.pods().into_iter().find(|pod| pod.name_any() == self.primary);
        let node = pod.and_then(|pod| pod.spec.as_ref()?.node_name.clone());
        let node = node.filter(|node| on.ctx.cluster().workers().contains(node));
        if node.is_none() {
            on.ctx.inapplicable(ProtectedNode { pod: self.primary.to_owned() });
        }
        Ok(experiment::faults(node.map(NodeOutage::stop)))
    }

    async fn observe(&mut self, on: &Stage<'_>, _: usize) -> Result<bool, Error> {
        self.roles.check_takeover(on, &self.check, self.began_us).await
    }

    async fn recover(&mut self, on: &mut Stage<'_>, _: usize, observed: &Observed<bool>) -> Result<bool, Error> {
        // Without a new primary there is none to replicate from.
        if observed.seen {
            self.check_rejoins(on.ctx).await;
        }
        let check = Check { subject: None, ..self.check.clone() }.when(self.loss.situation(self.primary));
        Ok(on.ctx.check_steady_state(&check, self.rejoins_within).await)
    }

    fn situation(&self, _: usize) -> Situation {
        self.loss.situation(self.primary)
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record<bool>) {
        self.roles.add_checks(ctx, &record.histories, &self.check, record.during);
    }
}

impl<R: Roles> Failover<'_, R> {
    async fn check_rejoins(&self, ctx: &ScenarioContext) {
        let started = Instant::now();
        let within = self.rejoins_within;
        let what = format!("{} to be a replica in sync", self.primary);
        let rejoined = ctx.poll_until(&what, within, || self.roles.is_replica(self.primary)).await;
        let check = self.check.named(PRIMARY_REJOINS);
        ctx.record(match rejoined {
            Ok(()) => {
                let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
    }
}
