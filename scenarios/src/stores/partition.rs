//! `store.partition`: a primary is cut off from its peers and not from its clients; then a primary is frozen and
//! resumes. The store must return to one primary, and lose no more than its settings allow.

use crate::clients::Load;
use crate::dependency::calls;
use crate::driver::Members;
use crate::driver::checks::{NoFailover, ONE_PRIMARY, Primaries};
use crate::driver::leadership::{self, Leadership, check_one_primary};
use crate::experiment::{self, Clients, Experiment, Faults, Observed, Stage};
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_cluster::traffic::Party;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::HAS_ONE_PRIMARY;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Check, Error, Finding, Info, Situation, Subject, findings};
use gauntlet_engine::{Plan, Scenario, any_of};
use kube::ResourceExt;
use std::time::Duration;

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
            // After other faults, most members may be on the node that is frozen.
            cluster: ClusterNeed::Own,
            needs_contract: false,
            takes_long: true,
            is_optional: true,
            expected: HumanDuration::from_secs(90),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = leadership::stores(deployment).map(|(store, leadership)| {
            let run = move |ctx| async move {
                let members = Members::new(ctx, store)?;
                let primaries = vec![];
                experiment::run(ctx, Partition { members, leadership, primaries, victim: String::new(), limit: None })
                    .await
            };
            Plan::new(run).about(Subject::store(&store.name.value)).judges(deployment.promises_of(&[HAS_ONE_PRIMARY]))
        });
        any_of(plans, NoFailover { store_type: "Redis or PostgreSQL" })
    }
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

    /// The other members, and what they call, such as the etcd that holds the lease of a primary.
    async fn peers(&self) -> Result<Vec<Party>, Error> {
        let Members { ctx, workload, .. } = self.members;
        let namespace = self.members.namespace();
        let members =
            self.members.names().into_iter().filter(|pod| *pod != self.victim).map(|pod| Party::pod(namespace, pod));
        let dependencies = calls::find(ctx).await?;
        let own =
            dependencies.iter().filter(|it| it.caller.name == workload.name.value && it.caller.namespace == namespace);
        Ok(members.chain(own.flat_map(|it| calls::parties(ctx, &it.callee))).collect())
    }

    fn freeze(&self) -> Option<NodeOutage> {
        let cluster = self.members.ctx.cluster();
        let pod = self.members.pods().into_iter().find(|pod| pod.name_any() == self.victim)?;
        let node = pod.spec.as_ref()?.node_name.clone().filter(|node| cluster.workers().contains(node))?;
        cluster.capabilities().contains(&NodeOutage::NEEDS).then(|| NodeOutage::freeze(node))
    }
}

impl Experiment for Partition<'_> {
    type Seen = ();

    fn clients(&self) -> Clients {
        Clients::OfData(Load::every_ms(50))
    }

    async fn prepare(&mut self, _: &Stage<'_>) -> Result<usize, Error> {
        let found = check_one_primary(self.members, self.leadership, &self.check(Situation::NoFault)).await;
        self.primaries = found.unwrap_or_default();
        Ok(if self.primaries.is_empty() { 0 } else { FROZEN + 1 })
    }

    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        self.victim = on.ctx.choose("victim", &self.primaries, String::clone).cloned().unwrap_or_default();
        self.limit = self.leadership.acknowledges_alone_for(self.members, &self.victim).await;
        if step == CUT_OFF {
            let victim = Party::pod(self.members.namespace(), &self.victim);
            return Ok(experiment::faults([CutTraffic::between(vec![victim], self.peers().await?)]));
        }
        let freeze = self.freeze();
        if freeze.is_none() {
            on.ctx.remark(NotFrozen { store: self.members.store.name.value.clone() });
        }
        Ok(experiment::faults(freeze))
    }

    fn situation(&self, step: usize) -> Situation {
        self.hit(step)
    }

    async fn observe(&mut self, on: &Stage<'_>, step: usize) -> Result<(), Error> {
        let limit_ends = tokio::time::Instant::now() + self.limit.filter(|_| step == CUT_OFF).unwrap_or_default();
        let look = async || {
            let now = self.leadership.primaries(self.members).await.concat();
            now.iter().any(|pod| !self.primaries.contains(pod)).then_some(()).ok_or("no other member is a primary")
        };
        if on.ctx.poll_until("another member to take over", REPLACED_WITHIN, look).await.is_err() {
            on.ctx.remark(NoSuccessor { primary: self.victim.clone(), store: self.members.store.name.value.clone() });
        }
        tokio::time::sleep_until(limit_ends.max(tokio::time::Instant::now()) + BEYOND_LIMIT).await;
        if step == CUT_OFF && self.limit.is_none() {
            let several = self.leadership.primaries(self.members).await.into_iter().find(|shard| shard.len() > 1);
            let hint = "let a primary refuse writes without a replica: `min-replicas-to-write` of Redis, \
                        synchronous commits of PostgreSQL";
            several.into_iter().for_each(|members| {
                on.ctx.record(self.check(self.hit(step)).warning(Finding::from(Primaries { members }).hint(hint)))
            });
        }
        Ok(())
    }

    async fn recover(&mut self, on: &mut Stage<'_>, step: usize, _: &Observed<()>) -> Result<bool, Error> {
        let situation = self.hit(step);
        let within = on.ctx.deployment().contract.steady_state.within.0;
        let found = check_one_primary(self.members, self.leadership, &self.check(situation.clone())).await;
        let Some(primaries) = found else { return Ok(false) };
        self.primaries = primaries;
        on.check_recovery(HAS_ONE_PRIMARY.id, &situation, within).await
    }
}
