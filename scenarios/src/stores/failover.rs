//! The primary of a store is killed and kept down, alone or with its node. A replica must take over in time,
//! and the old primary must come back as a replica in sync.

use crate::clients::{Histories, Load, now_us};
use crate::driver::Members;
use crate::driver::checks::PRIMARY_REJOINS;
use crate::experiment::victims::name_of_store;
use crate::experiment::{Experiment, Observer, Record, Stage, Terms, Times};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, Error, Metric, Situation, findings, names};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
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
        stage: &Stage<'_>,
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
}

/// A failover under way.
struct Takeover<'a, R> {
    failover: Failover<'a, R>,
    began_us: u64,
    has_successor: bool,
}

#[async_trait]
impl<R: Roles> Observer for Takeover<'_, R> {
    async fn before(&mut self, _: &Stage<'_>, _: usize, terms: &mut Terms) -> Result<bool, Error> {
        terms.victims.insert(0, vec![self.failover.primary.to_owned()]);
        self.began_us = now_us();
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, _: usize) -> Result<bool, Error> {
        self.has_successor = self.failover.roles.check_takeover(stage, &self.failover.check, self.began_us).await?;
        if self.has_successor {
            stage.fleet.await_application().await;
        }
        Ok(true)
    }

    /// Without a new primary there is none to replicate from.
    async fn healed(&mut self, stage: &mut Stage<'_>, _: usize, _: Times) -> Result<bool, Error> {
        Ok(!self.has_successor || self.failover.check_rejoins(stage.ctx).await)
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record) {
        self.failover.roles.add_checks(ctx, &record.histories, &self.failover.check, record.during());
    }
}

impl<R: Roles> Failover<'_, R> {
    /// # Errors
    /// As [`Experiment::run`].
    pub async fn run(self) -> Result<(), Error> {
        let ctx = self.members.ctx;
        if self.loss == Loss::Node && !self.members.is_on_worker(self.primary) {
            ctx.inapplicable(ProtectedNode { pod: self.primary.to_owned() });
            return Ok(());
        }
        let primary = Target::Primary(name_of_store(self.members)).into();
        let fault = if self.loss == Loss::Node { Fault::StopNodeOf(primary) } else { Fault::Hold(primary) };
        let step = Step::new([fault]).recovering_within(self.rejoins_within);
        let experiment = Experiment::new(&self.check.promise, self.loss.situation(self.primary), [step]);
        let experiment = experiment.with_load(self.load);
        experiment.run(ctx, &mut Takeover { failover: self, began_us: 0, has_successor: false }).await
    }

    async fn check_rejoins(&self, ctx: &ScenarioContext) -> bool {
        let started = Instant::now();
        let within = self.rejoins_within;
        let what = format!("{} to be a replica in sync", self.primary);
        let rejoined = ctx.poll_until(&what, within, || self.roles.is_replica(self.primary)).await;
        let check = self.check.named(PRIMARY_REJOINS);
        ctx.record(match &rejoined {
            Ok(()) => {
                let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
        rejoined.is_ok()
    }
}
