//! `etcd.member-loss`: the etcd leader is killed and held down, and the other members must resume service in time. Then
//! enough members are stopped to lose quorum: no write may be acknowledged and no linearizable read answered. Members
//! that return must catch up, and no acknowledged write may be lost.

use super::answers::{CatchUp, EtcdStatus};
use crate::members::{MEMBERS_AGREE, MEMBERS_CATCH_UP, NoStore, NoWorkload, SURVIVORS_KEEP_RUNNING};
use crate::nats::members::Members;
use crate::nats::quorum_loss::{await_restart, victims};
use crate::running;
use crate::running::Restarted;
use crate::untested::{Tested, record_other_stores};
use crate::workload::checks::{self, SERVED_AGAIN, Served};
use crate::workload::{Client, Fleet, Histories, Load, now_us, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::ready;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::load::{READS_NEED_QUORUM, WRITES_NEED_QUORUM};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::contract::workload::Workload;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::history::OperationGroup;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::words::plural;
use gauntlet_core::{
    Check, CheckKind, Control, Error, Finding, Info, Metric, Situation, Subject, expectation, findings, names,
};
use gauntlet_engine::{Scenario, ScenarioContext};
use kube::ResourceExt;
use std::time::{Duration, Instant};

findings! {
    TooFewMembers { store: String, members: u32 } = "too-few-members"
        => format!("{store} with {} cannot survive the loss of one", plural(*members as usize, "member"));
    TooFewEndpoints { store: String, endpoints: usize, members: u32 } = "too-few-endpoints" => {
        let endpoints = plural(*endpoints, "endpoint");
        format!("the contract has {endpoints} of {store}, so not all {members} members can be queried")
    };
}

/// Successful operations per client that show that it is working.
const AT_WORK: u64 = 50;

/// Where a cluster has just started, its members find each other within seconds.
const AGREE_WITHIN: Duration = Duration::from_secs(60);

/// The slowest election: a member campaigns one to two election timeouts after the last heartbeat, by default 1 s
/// (etcd, `Tuning`).
const SLOWEST_ELECTION: Duration = Duration::from_secs(2);

/// The default if the contract promises no time: two elections, plus time for in-flight requests to finish.
const RESUMES_WITHIN: Duration = Duration::from_secs(10);

/// The default after a quorum loss, when members have to start first.
const RESTORED_WITHIN: Duration = Duration::from_secs(40);

/// An etcd that survives the loss of a member.
#[derive(Clone, Copy)]
struct Etcd<'a> {
    store: &'a Store,
    workload: &'a Workload,
    members: u32,
    /// Clients are served again this long after a member was lost.
    resumes_within: Duration,
    /// Clients are served again this long after quorum is restored.
    restored_within: Duration,
    /// All members are current this long after the last one may start.
    whole_within: Duration,
    /// The id of the promise that sets these limits.
    promise: &'a str,
}

impl<'a> Etcd<'a> {
    /// The first etcd that can be tested, or else why the first cannot.
    fn of(deployment: Deployment<'a>) -> Result<Self, Finding> {
        let stores = deployment.stores().filter(|store| store.kind == StoreKind::Etcd);
        let first = stores.map(|store| Self::of_store(deployment, store)).min_by_key(Result::is_err);
        first.unwrap_or(Err(NoStore { store_type: "etcd" }.into()))
    }

    fn of_store(deployment: Deployment<'a>, store: &'a Store) -> Result<Self, Finding> {
        let name = &store.name.value;
        let workload = deployment.workload(&store.workload.value);
        let workload = workload.ok_or_else(|| Finding::from(NoWorkload { store: name.clone() }))?;
        let members = deployment.replicas(workload);
        if members < 3 {
            return Err(TooFewMembers { store: name.clone(), members }.into());
        }
        let endpoints = store.endpoints.len();
        if endpoints < members as usize {
            return Err(TooFewEndpoints { store: name.clone(), endpoints, members }.into());
        }
        let objective = deployment.consensus(name);
        let promise = objective.map(|it| &it.promise).or(store.promise.as_ref());
        Ok(Self {
            store,
            workload,
            members,
            resumes_within: objective.map_or(RESUMES_WITHIN, |it| it.resume.for_election(SLOWEST_ELECTION)),
            restored_within: objective.map_or(RESTORED_WITHIN, |it| it.restore.for_election(SLOWEST_ELECTION)),
            whole_within: objective.map_or(deployment.contract.steady_state.within.0, |it| it.whole_within.0),
            promise: promise.map_or(expectation::SERVES.id, |promise| promise.as_str()),
        })
    }

    fn name(&self) -> &'a str {
        &self.store.name.value
    }
}

pub struct MemberLoss;

impl Scenario for MemberLoss {
    fn info(&self) -> Info {
        Info {
            name: "etcd.member-loss",
            summary: "the leader of an etcd is lost, then its quorum: writes go on, or none is acknowledged, and nothing is lost",
            needs: &[HoldContainer::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        Etcd::of(deployment).map(drop)
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let etcd = Etcd::of(ctx.deployment()).map_err(|_| Error::harness("no etcd that can lose a member"))?;
        record_other_stores(ctx, etcd.store, Tested::Failover);
        let (control, fleet) = start_load(ctx, Load::every_ms(20)).await?;
        let pods = ready::pods_of(etcd.workload, &ctx.view().snapshot());
        let members = Members::of_pods(etcd.workload, pods.iter().map(|pod| pod.name_any()));
        let loss = Loss { ctx, etcd, members, fleet, control };
        let Some(leader) = loss.check_agreement().await else { return loss.fleet.finish().await.map(drop) };
        let Some(without_leader) = loss.lose_leader(&leader).await? else { return Ok(()) };
        // A member that does not come back would be one more that is down.
        let (without_quorum, is_whole) = if loss.check_return(&without_leader.situation).await {
            let Some((window, is_whole)) = loss.lose_quorum().await? else { return Ok(()) };
            (Some(window), is_whole)
        } else {
            (None, false)
        };
        let histories = loss.fleet.finish_after_recovery(is_whole).await?;

        ctx.phase(Phase::Judge);
        judge(ctx, etcd, &histories, &without_leader, without_quorum.as_ref());
        Ok(())
    }
}

/// A window in which clients had to be served again, in microseconds since the Unix epoch.
struct Window {
    /// The situation that the window follows.
    situation: Situation,
    served: TimeWindow,
    within: Duration,
    /// The time without a quorum.
    unserved: Option<TimeWindow>,
}

/// Members that are lost, and the clients that see it.
struct Loss<'a> {
    ctx: &'a ScenarioContext,
    etcd: Etcd<'a>,
    members: Members<'a>,
    fleet: Fleet<'a>,
    /// The same clients without a fault.
    control: Control,
}

impl Loss<'_> {
    fn check(&self, name: CheckKind) -> Check {
        self.ctx.check(name, self.etcd.promise).about(Subject::store(self.etcd.name()))
    }

    async fn ask(&self) -> Result<EtcdStatus, String> {
        self.fleet.ask(self.etcd.name(), "peers").await.and_then(|text| EtcdStatus::parse(&text))
    }

    /// Checks that all members follow one leader, and returns its pod. Split members would serve clients too, each with
    /// different data.
    async fn check_agreement(&self) -> Option<String> {
        let look = async || self.ask().await?.leader(self.etcd.members);
        let agreed = self.ctx.poll_until("all members to follow one leader", AGREE_WITHIN, look).await;
        let check = self.check(MEMBERS_AGREE).when(Situation::NoFault);
        self.ctx.record(match &agreed {
            Ok(_) => check.held(AsExpected),
            Err(late) => check.broken(late.finding(None)),
        });
        agreed.ok()
    }

    fn fault(&self, pod: &str) -> HoldContainer {
        HoldContainer::new(self.members.namespace(), pod, self.members.container())
    }

    /// Keeps the leader down until clients are served without it. `None` where the fault had no effect.
    async fn lose_leader(&self, leader: &str) -> Result<Option<Window>, Error> {
        let within = self.etcd.resumes_within;
        let observe = async { self.fleet.await_service(AT_WORK, within * 2).await };
        let Some(observed) = self.ctx.with_fault(self.fault(leader), &self.control, observe).await? else {
            return Ok(None);
        };
        let served = TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us };
        Ok(Some(Window { situation: Situation::PodDown(leader.to_owned()), served, within, unserved: None }))
    }

    /// Holds down enough members to lose quorum, for longer than probes tolerate. Also returns whether all came back.
    /// `None` if the faults had no effect.
    async fn lose_quorum(&self) -> Result<Option<(Window, bool)>, Error> {
        let (ctx, within) = (self.ctx, self.etcd.restored_within);
        let victims = victims(ctx, &self.members.pods());
        let snapshot = ctx.view().snapshot();
        let others: Vec<String> = self.members.pods().into_iter().filter(|pod| !victims.contains(pod)).collect();
        let (hold, before) = (self.members.patience(&snapshot), self.members.running(&others, &snapshot));
        let observe = async {
            await_restart(ctx, &self.members, &victims, &before, hold).await;
            Ok(())
        };
        let faults = victims.iter().map(|pod| self.fault(pod)).collect();
        let Some(observed) = ctx.with_faults(faults, &self.control, observe).await? else { return Ok(None) };
        self.fleet.await_service(AT_WORK, within * 2).await?;
        let to_us = now_us();
        let is_whole = self.check_return(&Situation::QuorumLost).await;

        let now = self.members.running(&others, &ctx.view().snapshot());
        let restarted = running::restarts(&before, &now);
        let check = self.check(SURVIVORS_KEEP_RUNNING).when(Situation::QuorumLost);
        let (is_kept, finding) = (restarted.is_empty(), Finding::from(Restarted { pods: others, restarted }));
        ctx.record(if is_kept { check.held(finding) } else { check.broken(finding) });
        let window = Window {
            situation: Situation::QuorumLost,
            // One more than the survivors is a quorum.
            served: TimeWindow { from_us: observed.first_healed_us, to_us },
            within,
            unserved: Some(TimeWindow { from_us: observed.effective_us, to_us: observed.observed_us }),
        };
        Ok(Some((window, is_whole)))
    }

    /// Whether all members are one cluster again, and have caught up.
    async fn check_return(&self, situation: &Situation) -> bool {
        let (started, within) = (Instant::now(), self.etcd.whole_within);
        let catch_up = CatchUp::default();
        let look = async || catch_up.check(&self.ask().await?, self.etcd.members);
        let caught_up = self.ctx.poll_until("all members to catch up", within, look).await;
        let check = self.check(MEMBERS_CATCH_UP).when(situation.clone());
        let is_whole = caught_up.is_ok();
        self.ctx.record(match caught_up {
            Ok(()) => {
                let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
        self.ctx.check_steady_state(&Check { subject: None, ..check }, within).await && is_whole
    }
}

/// Checks everything that clients recorded.
fn judge(
    ctx: &ScenarioContext,
    etcd: Etcd<'_>,
    histories: &Histories,
    without_leader: &Window,
    without_quorum: Option<&Window>,
) {
    let name = etcd.name();
    let check =
        |id, window: &Window| ctx.check(id, etcd.promise).about(Subject::client(name)).when(window.situation.clone());
    for window in [Some(without_leader), without_quorum].into_iter().flatten() {
        let metric = Some(names::LONGEST_UNAVAILABILITY);
        let served = Served { client: name, groups: None, window: window.served, limit: window.within, metric };
        checks::served(ctx, histories, check(SERVED_AGAIN, window), served);
        let Some(unserved) = window.unserved else { continue };
        for (id, group) in
            [(WRITES_NEED_QUORUM, OperationGroup::etcd_writes()), (READS_NEED_QUORUM, OperationGroup::etcd_reads())]
        {
            checks::needs_quorum(ctx, histories, name, check(id, window), (unserved, group));
        }
    }
    // etcd acknowledges a write only once a majority has it on disk.
    let nothing = checks::Allowance { plain_percent: 0.0, replicated: 0 };
    checks::acknowledged_to(ctx, histories, Client::Etcd(etcd.store), nothing, expectation::KEEPS_DATA.id);
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Contract;

    fn contract(kind: &str, (replicas, endpoints): (u32, u32), objectives: &str) -> Contract {
        let endpoints: Vec<String> = (0..endpoints).map(|member| format!("'db-{member}.db.shop.svc:2379'")).collect();
        let endpoints = endpoints.join(", ");
        let text = format!(
            "{{name: shop, title: A shop, document: none, overlays: {{all: {{path: deploy, default: true}}}}, \
             promises: [{{id: ha, says: It goes on, reference: README}}], prerequisites: {{namespaces: [shop]}}, \
             workloads: [{{name: db, kind: StatefulSet, namespace: shop, labels: {{app: db}}, replicas: {replicas}, \
             ports: [{{name: client, port: 2379}}]}}], objectives: {{{objectives}}}, \
             stores: [{{name: db, kind: {kind}, workload: db, port: 2379, endpoints: [{endpoints}]}}]}}"
        );
        Contract::parse("system.yaml", &text).unwrap_or_else(|problems| panic!("{problems}"))
    }

    #[test]
    fn an_etcd_of_three_members_survives_a_loss_in_the_time_that_is_promised() {
        let objective = "consensus: [{store: db, resume: {elections: 1, plus: 1s, atMost: 9s}, \
            restore: {elections: 2, plus: 1s, atMost: 9s}, wholeWithin: 30s, forgottenAcksWithin: 0s, promise: ha}]";
        for (kind, members, objectives, expected) in [
            ("etcd", (3, 3), "", Some((10, expectation::SERVES.id))),
            ("etcd", (3, 3), objective, Some((3, "ha"))),
            ("etcd", (1, 1), "", None),
            // The leader of two of the members cannot be queried.
            ("etcd", (3, 1), "", None),
            ("{postgres: {database: a, user: a}}", (3, 3), "", None),
        ] {
            let contract = contract(kind, members, objectives);
            let found = Etcd::of(contract.deployment(None).unwrap()).ok();
            assert_eq!(found.map(|it| (it.resumes_within.as_secs(), it.promise)), expected, "{kind} {members:?}");
        }
    }
}
