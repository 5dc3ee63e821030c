//! `etcd.member-loss`: the etcd leader is killed and held down, and the other members must resume service in time. Then
//! enough members are stopped to lose quorum: no write may be acknowledged and no linearizable read answered. Members
//! that return must catch up, and no acknowledged write may be lost.

use super::Etcd;
use super::answers::{CatchUp, EtcdStatus};
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{Histories, Load, now_us};
use crate::driver::checks::{MEMBERS_AGREE, MEMBERS_CATCH_UP, NoStore, NoWorkload};
use crate::driver::{self, Members, survey, tolerance};
use crate::experiment::Stage;
use crate::stores::consensus::{self, Limits, Loss, Voters, Window};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::checks::load::{READS_NEED_QUORUM, WRITES_NEED_QUORUM};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::words::plural;
use gauntlet_core::{Check, CheckKind, Error, Finding, Info, Metric, Situation, Subject, expectation, findings, names};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::history::OperationGroup;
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
const MIN_SUCCESSES: u64 = 50;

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
struct Terms<'a> {
    store: &'a Store,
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

impl<'a> Terms<'a> {
    fn new(deployment: Deployment<'a>, store: &'a Store) -> Result<Self, Finding> {
        let name = &store.name.value;
        deployment.workload(&store.workload.value).ok_or_else(|| NoWorkload { store: name.clone() })?;
        let members = tolerance::members(deployment, store);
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
            summary: "the leader of an etcd is lost, then its quorum: writes go on, or none is acknowledged, \
                      and nothing is lost",
            needs: &[HoldContainer::NEEDS],
            needs_contract: false,
            expected: HumanDuration::from_secs(90),
            ..Info::USUAL
        }
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        survey::may_be_replicated(deployment, Some("etcd"))
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = driver::each::<Etcd>(deployment).map(|(store, _)| {
            let plan = match Terms::new(deployment, store) {
                Ok(terms) => Plan::new(move |ctx| run(ctx, terms)),
                Err(why) if why.is::<TooFewEndpoints>() => Plan::untestable(why),
                Err(why) => Plan::impossible(why),
            };
            let objective = deployment.consensus(&store.name.value).map(|objective| &objective.promise);
            plan.about(Subject::store(&store.name.value)).judges(driver::promises(store)).judges(objective)
        });
        any_of(plans, NoStore { store_type: "etcd" })
    }
}

async fn run(ctx: &ScenarioContext, terms: Terms<'_>) -> Result<(), Error> {
    let losses = |members: Members<'_>, leader: &str| vec![Loss::Member(leader.to_owned()), Loss::quorum(members)];
    consensus::run(Members::new(ctx, terms.store)?, terms, Load::every_ms(20), vec![], losses).await
}

impl Terms<'_> {
    async fn query_status(&self, stage: &Stage<'_>) -> Result<EtcdStatus, String> {
        EtcdStatus::parse(&stage.fleet.query_client(self.name(), "peers").await?)
    }
}

impl Voters for Terms<'_> {
    fn limits(&self) -> Limits {
        let resume = self.resumes_within;
        let restore = self.restored_within;
        Limits {
            resume,
            restore,
            steady: self.whole_within,
            margin: resume.max(RESUMES_WITHIN),
            successes: MIN_SUCCESSES,
        }
    }

    fn check(&self, ctx: &ScenarioContext, kind: CheckKind) -> Check {
        ctx.check(kind, self.promise).about(Subject::store(self.name()))
    }

    /// Split members would serve clients too, each with different data.
    async fn leader(&self, stage: &Stage<'_>) -> Result<Option<String>, Error> {
        let look = async || self.query_status(stage).await?.leader(self.members);
        let agreed = stage.ctx.poll_until("all members to follow one leader", AGREE_WITHIN, look).await;
        let check = self.check(stage.ctx, MEMBERS_AGREE).when(Situation::NoFault);
        stage.ctx.record(match &agreed {
            Ok(_) => check.held(AsExpected),
            Err(late) => check.broken(late.finding(None)),
        });
        Ok(agreed.ok())
    }

    async fn check_return(&self, stage: &Stage<'_>, situation: &Situation) -> bool {
        let ctx = stage.ctx;
        let started = Instant::now();
        let within = self.whole_within;
        let catch_up = CatchUp::default();
        let look = async || catch_up.check(&self.query_status(stage).await?, self.members);
        let caught_up = ctx.poll_until("all members to catch up", within, look).await;
        let check = self.check(ctx, MEMBERS_CATCH_UP).when(situation.clone());
        let is_whole = caught_up.is_ok();
        ctx.record(match caught_up {
            Ok(()) => {
                let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
        is_whole
    }

    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, windows: &[Window]) {
        let client = self.name();
        for window in windows {
            let check = |id| ctx.check(id, self.promise).about(Subject::client(client)).when(window.loss.situation());
            let metric = Some(names::LONGEST_UNAVAILABILITY);
            let served = Served { client, groups: None, window: window.served, limit: window.limit, metric };
            checks::served(ctx, histories, check(SERVED_AFTER_FAULT), served);
            if matches!(window.loss, Loss::Quorum(_)) {
                let writes = OperationGroup::writes("etcd");
                let reads = OperationGroup::reads("etcd");
                checks::needs_quorum(ctx, histories, client, check(WRITES_NEED_QUORUM), (window.during, writes));
                checks::needs_quorum(ctx, histories, client, check(READS_NEED_QUORUM), (window.during, reads));
            }
        }
    }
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
        crate::registry::parse("system.yaml", &text).unwrap_or_else(|problems| panic!("{problems}"))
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
            let deployment = contract.deployment(None).unwrap();
            let found = driver::each::<Etcd>(deployment).find_map(|(store, _)| Terms::new(deployment, store).ok());
            assert_eq!(found.map(|it| (it.resumes_within.as_secs(), it.promise)), expected, "{kind} {members:?}");
        }
    }
}
