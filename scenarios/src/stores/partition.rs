//! `store.partition`: a primary is cut off from its peers and not from its clients; then a primary is frozen and
//! resumes. The store must return to one primary, and lose no more than its settings allow.

use crate::driver::checks::{NoFailover, ONE_PRIMARY, Primaries};
use crate::driver::leadership::{self, Leadership, check_one_primary};
use crate::driver::survey::may_be_replicated;
use crate::driver::{Members, replication};
use crate::experiment::victims::name_of_store;
use crate::experiment::{Experiment, Observer, Stage, Terms, Times};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use futures::future::BoxFuture;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::HAS_ONE_PRIMARY;
use gauntlet_core::{Capability, Check, Error, Finding, Info, Situation, Subject, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use std::time::{Duration, Instant};

findings! {
    NotFrozen { store: String } = "not-frozen"
        => format!("not tested: a frozen primary of {store}, since its node cannot be frozen");
    NoSuccessor { primary: String, store: String } = "no-successor"
        => format!("no other member of {store} took over from {primary}, so the fault tested no change of the primary");
}

/// Longer than Sentinel, a Redis Cluster and Patroni take by default to replace a primary.
const REPLACED_WITHIN: Duration = Duration::from_secs(60);

/// How long the fault goes on once the old primary should have stopped accepting writes,
/// so that it shows if it has not.
const BEYOND_LIMIT: Duration = Duration::from_secs(5);

const CUT_OFF: usize = 0;
const FROZEN: usize = 1;

pub struct StorePartition;

impl Scenario for StorePartition {
    fn info(&self) -> Info {
        Info {
            name: "store.partition",
            summary: "a primary is cut off from its peers, then one is frozen: one primary remains, \
                      with no more losses than allowed",
            needs: &[CutTraffic::NEEDS],
            needs_contract: false,
            is_optional: true,
            expected: HumanDuration::from_secs(90),
            ..Info::USUAL
        }
    }

    fn further_needs(&self, _: Deployment<'_>) -> Vec<Capability> {
        vec![NodeOutage::NEEDS]
    }

    fn leftover<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        Box::pin(replication::why_node_is_needed(ctx))
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        ["redis", "postgres"].into_iter().any(|protocol| may_be_replicated(deployment, Some(protocol)))
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let managed = leadership::stores(deployment)
            .filter(|(it, _)| !it.is_inferred() || deployment.failover(&it.name).is_some());
        let plans = managed.map(|(store, leadership)| {
            let run = move |ctx| async move { run(Members::new(ctx, store)?, leadership).await };
            Plan::new(run).about(Subject::store(&store.name.value)).judges(deployment.promises_of(&[HAS_ONE_PRIMARY]))
        });
        any_of(plans, NoFailover { store_type: "Redis or PostgreSQL" })
    }
}

async fn run(members: Members<'_>, leadership: &dyn Leadership) -> Result<(), Error> {
    let mut observer = Partition { members, leadership, primaries: vec![], victim: String::new(), limit: None };
    let primary = || Target::Primary(name_of_store(members)).into();
    let steps = [Fault::CutFromPeers(primary()), Fault::FreezeNodeOf(primary())].map(|fault| Step::new([fault]));
    let experiment = Experiment::new(HAS_ONE_PRIMARY.id, observer.hit(FROZEN), steps);
    experiment.run(members.ctx, &mut observer).await
}

struct Partition<'a> {
    members: Members<'a>,
    leadership: &'a dyn Leadership,
    /// Those before the step, and the one that it hits.
    primaries: Vec<String>,
    victim: String,
    /// How long the victim may acknowledge writes that reach no replica.
    limit: Option<Duration>,
}

impl Partition<'_> {
    fn check(&self, situation: Situation) -> Check {
        self.members
            .ctx
            .check(ONE_PRIMARY, HAS_ONE_PRIMARY.id)
            .about(Subject::store(&self.members.store.name.value))
            .when(situation)
    }

    fn hit(&self, step: usize) -> Situation {
        let pod = &self.victim;
        match step {
            CUT_OFF => Situation::CutOffFromPeers(pod.clone()),
            _ => Situation::described(
                "primary-frozen",
                "while the primary is frozen".into(),
                "after the primary was frozen".into(),
            ),
        }
    }

    fn can_freeze(&self) -> bool {
        self.members.is_on_worker(&self.victim)
            && self.members.ctx.cluster().capabilities().contains(&NodeOutage::NEEDS)
    }

    /// Those without whose node the store can fail over, or else all. The first step may have put a majority of
    /// them on one node.
    async fn replaceable_primaries(&self) -> Result<Vec<String>, Error> {
        let stores = replication::placements(self.members.ctx).await?;
        let mut primaries = self.primaries.clone();
        primaries.retain(|pod| stores.iter().all(|store| store.can_fail_over(self.members.node_of(pod).as_slice())));
        Ok(if primaries.is_empty() { self.primaries.clone() } else { primaries })
    }

    /// Checks that each shard has one primary, and returns whether it has.
    async fn find_primaries(&mut self, situation: Situation) -> bool {
        let found = check_one_primary(self.members, self.leadership, &self.check(situation), Instant::now()).await;
        self.primaries = found.unwrap_or_default();
        !self.primaries.is_empty()
    }
}

#[async_trait]
impl Observer for Partition<'_> {
    async fn before(&mut self, stage: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        if step == CUT_OFF {
            self.find_primaries(Situation::NoFault).await;
        }
        let candidates = if step == FROZEN { self.replaceable_primaries().await? } else { self.primaries.clone() };
        let Some(victim) = stage.ctx.choose("victim", &candidates, String::clone) else { return Ok(false) };
        self.victim = victim.clone();
        if step == FROZEN && !self.can_freeze() {
            stage.ctx.remark(NotFrozen { store: self.members.store.name.value.clone() });
            return Ok(false);
        }
        self.limit = self.leadership.acknowledges_alone_for(self.members, &self.victim).await;
        terms.situation = self.hit(step);
        terms.victims.insert(0, vec![self.victim.clone()]);
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, step: usize) -> Result<bool, Error> {
        let limit_ends = tokio::time::Instant::now() + self.limit.filter(|_| step == CUT_OFF).unwrap_or_default();
        let look = async || {
            let now = self.leadership.primaries(self.members).await.concat();
            now.iter().any(|pod| !self.primaries.contains(pod)).then_some(()).ok_or("no other member is a primary")
        };
        if stage.ctx.poll_until("another member to take over", REPLACED_WITHIN, look).await.is_err() {
            stage
                .ctx
                .remark(NoSuccessor { primary: self.victim.clone(), store: self.members.store.name.value.clone() });
        }
        tokio::time::sleep_until(limit_ends.max(tokio::time::Instant::now()) + BEYOND_LIMIT).await;
        if step == CUT_OFF && self.limit.is_none() {
            let several = self.leadership.primaries(self.members).await.into_iter().find(|shard| shard.len() > 1);
            let hint = "let a primary refuse writes without a replica: `min-replicas-to-write` of Redis, \
                        synchronous commits of PostgreSQL";
            several.into_iter().for_each(|members| {
                stage.ctx.record(self.check(self.hit(step)).warning(Finding::from(Primaries { members }).hint(hint)))
            });
        }
        Ok(true)
    }

    async fn healed(&mut self, _: &mut Stage<'_>, step: usize, _: Times) -> Result<bool, Error> {
        Ok(self.find_primaries(self.hit(step)).await)
    }
}
