//! `dns.outage`: names do not resolve, and a pod of each workload is replaced meanwhile.
//! Everything must recover by itself, and no store may be left with two primaries.

use crate::calls;
use crate::driver::Members;
use crate::driver::replicated::{self, Election, Question};
use crate::driver::watch::{self, IN_SYNC_WITHIN, expect};
use crate::experiment::faults::dns::owns_nodes;
use crate::experiment::victims::name_of;
use crate::experiment::{Experiment, Observer, Stage, Terms, Times};
use crate::schedule::{Fault, Step, Target, Targets};
use async_trait::async_trait;
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checks::status::{Condition, ONE_PRIMARY};
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::{HAS_ONE_PRIMARY, OUTLASTS_DNS};
use gauntlet_core::{Error, Finding, Info, Situation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const DNS_AWAY: Situation =
    Situation::unplanned("dns-away", "while names do not resolve", "after names did not resolve");

findings! {
    NoPodStarts = "no-pod-starts"
        => "not tested: pods that start while names do not resolve, since this cluster's DNS has other users";
    StartedAfterOutage { pods: String } = "started-after-outage"
        => format!("not tested whether these start while names do not resolve, since they started too late: {pods}");
}

/// How long names do not resolve once the new pods have started: longer than resolvers and clients commonly cache them.
const AWAY_FOR: Duration = Duration::from_secs(30);
const START_WITHIN: Duration = Duration::from_secs(60);

pub struct DnsOutage;

impl Scenario for DnsOutage {
    fn info(&self) -> Info {
        Info {
            name: "dns.outage",
            summary: "names do not resolve, also for new pods: everything recovers by itself, \
                      and no store has two primaries",
            needs: &[DisturbTraffic::NEEDS],
            needs_contract: false,
            is_optional: true,
            expected: HumanDuration::from_secs(80),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        crate::lasting_pods::has_lasting_pods(deployment)?;
        Ok(vec![Plan::new(run).judges(calls::promises(deployment, OUTLASTS_DNS))])
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    let mut observer = DnsAway::default();
    let targets = if owns_nodes(ctx) { observer.choose_victims(ctx).await? } else { vec![] };
    if !owns_nodes(ctx) {
        ctx.remark(NoPodStarts);
    }
    let kill = (!targets.is_empty()).then_some(Fault::Kill(Targets(targets)));
    let step = Step::new([Fault::DnsOutage].into_iter().chain(kill)).lasting(AWAY_FOR);
    Experiment::new(OUTLASTS_DNS.id, DNS_AWAY, [step]).run(ctx, &mut observer).await
}

#[derive(Default)]
struct DnsAway {
    /// The workloads that lose a pod, the names of those, and the uids of all pods before that.
    losing: Vec<WorkloadRef>,
    victims: Vec<String>,
    old: BTreeSet<String>,
    healed: Option<Instant>,
}

impl DnsAway {
    /// One pod of each workload. Of a store it is a replica, which may take itself for the first member.
    /// They are chosen beforehand, since a store's members may not be reached without DNS.
    async fn choose_victims(&mut self, ctx: &ScenarioContext) -> Result<Vec<Target>, Error> {
        let primaries = watch::primaries(ctx).await?;
        let snapshot = ctx.view().snapshot();
        let mut targets = Vec::new();
        self.old = snapshot.pods.iter().filter_map(|pod| pod.uid()).collect();
        // A pod without a controller is not replaced.
        for workload in ctx.workloads.iter().filter(|it| it.is_serving() && it.kind != "Pod") {
            let pods: BTreeSet<String> =
                workload.pods(&snapshot).filter(|pod| is_ready(pod)).map(|pod| pod.name_any()).collect();
            let (spared, others): (Vec<String>, Vec<String>) =
                pods.into_iter().partition(|pod| primaries.contains(pod));
            let Some(victim) = ctx.seed.choose(&workload.name, &others) else { continue };
            let role = if spared.is_empty() { Target::One } else { Target::Replica };
            targets.push(role(name_of(ctx, workload)));
            self.victims.push(victim.clone());
            self.losing.push(workload.clone());
        }
        Ok(targets)
    }

    /// Checks that each workload that lost a pod has a new one in which a container has begun to run.
    fn have_started(&self, snapshot: &Snapshot) -> Result<(), String> {
        let has_started = |pod: &Pod| {
            let lists = pod.status.iter().flat_map(|it| [&it.init_container_statuses, &it.container_statuses]);
            pod.uid().is_some_and(|uid| !self.old.contains(&uid))
                && lists.flatten().flatten().any(|it| it.container_id.is_some())
        };
        let waiting = self.losing.iter().filter(|workload| !workload.pods(snapshot).any(|pod| has_started(pod)));
        let waiting: Vec<&str> = waiting.map(|workload| workload.name.as_str()).collect();
        if waiting.is_empty() { Ok(()) } else { Err(waiting.join(", ")) }
    }
}

#[async_trait]
impl Observer for DnsAway {
    /// Pods and their roles may have changed during the control.
    async fn before(&mut self, stage: &Stage<'_>, _: usize, terms: &mut Terms) -> Result<bool, Error> {
        if owns_nodes(stage.ctx) {
            *self = Self::default();
            self.choose_victims(stage.ctx).await?;
        }
        terms.victims.insert(1, self.victims.clone());
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, _: usize) -> Result<bool, Error> {
        let started = stage
            .ctx
            .view()
            .wait_for("new pods to start", START_WITHIN, stage.ctx.progress(), |it| self.have_started(it));
        if let Err(late) = started.await {
            stage.ctx.remark(StartedAfterOutage { pods: late.last_seen });
        }
        Ok(true)
    }

    async fn healed(&mut self, _: &mut Stage<'_>, _: usize, _: Times) -> Result<bool, Error> {
        self.healed = Some(Instant::now());
        Ok(true)
    }

    /// A store that has not recovered has had its time already.
    async fn after(&mut self, stage: &Stage<'_>, _: usize, has_recovered: bool) -> Result<bool, Error> {
        let ctx = stage.ctx;
        let mut is_whole = has_recovered;
        for store in replicated::stores(ctx.deployment(), |election| election != Election::ByMembers) {
            let question = Question::new(Members::new(ctx, store)?);
            let check = question.check(ONE_PRIMARY, HAS_ONE_PRIMARY.id).when(DNS_AWAY);
            let spent = self.healed.filter(|_| !has_recovered).map(|healed| healed.elapsed()).unwrap_or_default();
            let within = IN_SYNC_WITHIN.saturating_sub(spent);
            is_whole &= question.judge(expect(check, Condition::OnePrimary { throughout: false }, within)).await;
        }
        Ok(is_whole)
    }
}
