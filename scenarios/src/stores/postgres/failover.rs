//! `postgres.failover` and `postgres.node-failover`: the primary of a replicated PostgreSQL is killed and kept down,
//! alone or with its node. A replica must take over in time, nothing acknowledged may be lost,
//! there must never be two primaries, and the old one must come back as a replica.

use super::Postgres;
use super::roles::{self, State};
use super::servers::{Answers, Servers};
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{Histories, Load};
use crate::driver::checks::{NoFailover, NoMemberAnswered, ONE_PRIMARY, Primaries, REPLICA_TAKEOVER, TakenOver};
use crate::driver::{self, Members, survey, tolerance};
use crate::experiment::Stage;
use crate::stores::detached;
use crate::stores::failover::{Failover, Loss, MIN_SUCCESSES, Roles};
use crate::stores::replicas::{self, IN_SYNC_WITHIN};
use crate::stores::unmanaged;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_core::checks::input::Allowance;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::words::plural;
use gauntlet_core::{
    Capability, Check, Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings, names,
};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::checkers::TimeWindow;
use std::time::Duration;

check_kinds! {
    COMMITS_CONFIRMED = "commits-confirmed",
        "a replica of {subject} confirms each commit before it is acknowledged to clients",
        "losing the primary of {subject} may lose acknowledged writes: {finding}";
}

findings! {
    Confirmations { replicas: u32, are_awaited: bool } = "confirmations" => match (replicas, are_awaited) {
        (0, _) => "no replica confirms what is committed".to_owned(),
        (_, false) => "the primary waits for no replica".to_owned(),
        _ => format!("by {}", plural(*replicas as usize, "replica")),
    };
}

/// The default if no time is promised. By default, Patroni gives a primary a 30 s lease and checks every 10 s.
const TAKEN_OVER_WITHIN: Duration = Duration::from_secs(60);

pub struct PostgresFailover {
    name: &'static str,
    summary: &'static str,
    needs: &'static [Capability],
    loss: Loss,
}

pub const SERVER: PostgresFailover = PostgresFailover {
    name: "postgres.failover",
    summary: "the primary of a database is killed and kept down: a replica takes over in time with all \
              that was committed",
    needs: &[HoldContainer::NEEDS],
    loss: Loss::Server,
};

pub const NODE: PostgresFailover = PostgresFailover {
    name: "postgres.node-failover",
    summary: "the node of a database's primary is stopped: a replica takes over in time with all that was committed",
    needs: &[NodeOutage::NEEDS],
    loss: Loss::Node,
};

/// The requirements for a store that loses its primary.
struct Terms<'a> {
    store: &'a Store,
    promise: &'a str,
    /// The time until clients can write again.
    within: Duration,
    /// The time for the old primary to rejoin as a replica once it can start.
    rejoins_within: Duration,
    /// The allowed loss of acknowledged writes; `None` if unspecified.
    allowance: Option<Allowance>,
}

/// The databases with several servers.
fn replicated(deployment: Deployment<'_>) -> impl Iterator<Item = &Store> {
    deployment.stores().filter(move |store| driver::is::<Postgres>(store) && tolerance::members(deployment, store) > 1)
}

/// The failover requirements of each database. They are the contract's, or default ones if a manager was seen.
fn terms(deployment: Deployment<'_>) -> Vec<Terms<'_>> {
    let terms = replicated(deployment).filter_map(|store| {
        match deployment.failover(&store.name.value).filter(|objective| !objective.is_inferred) {
            Some(objective) => Some(Terms {
                store,
                promise: objective.promise.as_str(),
                within: objective.budget.at_most.0,
                rejoins_within: objective.rejoin_within.0,
                allowance: Some(Allowance {
                    plain_percent: objective.plain_loss_percent,
                    replicated: objective.replicated_loss,
                }),
            }),
            None if deployment.failover(&store.name.value).is_some() => Some(Terms {
                store,
                promise: expectation::SERVES.id,
                within: TAKEN_OVER_WITHIN,
                rejoins_within: deployment.contract.steady_state.within.0,
                allowance: None,
            }),
            None => None,
        }
    });
    terms.collect()
}

impl Scenario for PostgresFailover {
    fn info(&self) -> Info {
        // `postgres.failover` alone covers most of what the two find.
        let takes_long = self.loss == Loss::Node;
        Info {
            name: self.name,
            summary: self.summary,
            needs: self.needs,
            needs_contract: false,
            takes_long,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = terms(deployment).into_iter().map(|terms| {
            let subject = Subject::store(&terms.store.name.value);
            let promise = terms.promise;
            Plan::new(move |ctx| run(ctx, terms, self.loss)).about(subject).judges([promise])
        });
        let is_unmanaged = |store: &&Store| self.loss == Loss::Server && deployment.failover(&store.name).is_none();
        let returns = replicated(deployment).filter(is_unmanaged).map(|store| {
            let run = move |ctx| async move { unmanaged::run(&Servers(Members::new(ctx, store)?)).await };
            Plan::new(run).about(Subject::store(&store.name.value)).judges([driver::durability(store)])
        });
        any_of(
            plans.chain(returns).chain(detached::plans(deployment, "postgres")),
            NoFailover { store_type: "PostgreSQL" },
        )
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        survey::may_be_replicated(deployment, Some("postgres"))
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        self.loss == Loss::Node
    }
}

async fn run(ctx: &ScenarioContext, terms: Terms<'_>, loss: Loss) -> Result<(), Error> {
    let members = Members::new(ctx, terms.store)?;
    let servers = Servers(members);
    let answers = Answers::default();
    let Some((primary, _)) = replicas::prove(&servers, &replicas::check(members, terms.promise)).await else {
        return Ok(());
    };
    if terms.allowance.is_some_and(|allowance| allowance.plain_percent == 0.0) {
        check_confirmations(ctx, &servers, &terms, &primary).await;
    }
    let failover = Failover {
        members,
        roles: Watched { terms: &terms, servers, primary: &primary, answers: &answers },
        primary: &primary,
        loss,
        load: Load::every_ms(20),
        check: ctx.check(REPLICA_TAKEOVER, terms.promise).about(Subject::pod(&primary)).when(loss.situation(&primary)),
        rejoins_within: terms.rejoins_within,
    };
    tokio::select! {
        ended = failover.run() => ended,
        never = servers.watch(&answers) => match never {},
    }
}

/// If no loss is allowed, commits must be confirmed by a synchronous replica: otherwise the last writes survive the
/// primary only by luck.
async fn check_confirmations(ctx: &ScenarioContext, members: &Servers<'_>, terms: &Terms<'_>, primary: &str) {
    let look = async || match members.state(primary).await {
        Ok(state) if state.is_confirmed() => Ok(state),
        Ok(_) => Err("commits do not wait for a synchronous replica".to_owned()),
        Err(why) => Err(why),
    };
    let state = match ctx.poll_until("a replica to confirm commits", IN_SYNC_WITHIN, look).await {
        Ok(state) => Ok(state),
        Err(late) => {
            ctx.note(late.to_string());
            members.state(primary).await
        }
    };
    let subject = Subject::store(&terms.store.name.value);
    let check = ctx.check(COMMITS_CONFIRMED, terms.promise).about(subject).when(Situation::NoFault);
    let finding = |state: &State| Finding::from(Confirmations { replicas: state.confirming, are_awaited: state.waits });
    ctx.record(match state {
        Ok(state) if state.is_confirmed() => check.held(finding(&state)),
        Ok(state) => check.broken(finding(&state)),
        Err(why) => check.unknown(Finding::quote(why)),
    });
}

/// The servers, each of which is asked for its role throughout the experiment.
struct Watched<'a> {
    terms: &'a Terms<'a>,
    servers: Servers<'a>,
    /// The pod of the primary that is lost.
    primary: &'a str,
    answers: &'a Answers,
}

impl Roles for Watched<'_> {
    async fn check_takeover(&self, stage: &Stage<'_>, check: &Check, began_us: u64) -> Result<bool, Error> {
        let within = self.terms.within;
        let look = async || {
            let successor = self.answers.read(|seen| roles::successor(seen, self.primary, began_us));
            successor.ok_or("no other server accepts writes")
        };
        let found = stage.ctx.poll_until("a replica to take over", within * 2, look).await;
        let is_replaced = found.is_ok();
        let deadline_ms = began_us / 1000 + u64::try_from(within.as_millis()).unwrap_or(u64::MAX);
        stage.ctx.record(match found {
            Ok((by, at_us)) => match Duration::from_micros(at_us.saturating_sub(began_us)) {
                took if took > within => check.broken(Finding::took(took, Some(within))).at(deadline_ms),
                _ => check.held(TakenOver { by }),
            },
            Err(late) => check.broken(late.finding(Some(within))).at(deadline_ms),
        });
        stage.fleet.await_writers(MIN_SUCCESSES, within).await?;
        Ok(is_replaced)
    }

    async fn is_replica(&self, pod: &str) -> Result<(), String> {
        match self.servers.state(pod).await? {
            state if state.is_streaming => Ok(()),
            state if state.is_primary => Err("it is a primary".to_owned()),
            _ => Err("it is not replicating".to_owned()),
        }
    }

    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, check: &Check, window: TimeWindow) {
        let Terms { store, within, .. } = *self.terms;
        let client = store.name.as_str();
        self.check_one_primary(ctx, check);
        let served = Served { client, groups: None, window, limit: within, metric: Some(names::FAILOVER_TIME) };
        checks::served(ctx, histories, check.named(SERVED_AFTER_FAULT).about(Subject::client(client)), served);
    }
}

impl Watched<'_> {
    /// Checks for split brain: two primaries accept different writes, and one's will be discarded.
    fn check_one_primary(&self, ctx: &ScenarioContext, check: &Check) {
        let check = check.named(ONE_PRIMARY).about(Subject::store(&self.terms.store.name.value));
        let members = self.answers.read(roles::concurrent_primaries);
        let is_seen = self.answers.read(|seen| seen.iter().any(|seen| seen.state.is_primary));
        ctx.record(match is_seen {
            _ if !members.is_empty() => check.broken(Primaries { members }),
            true => check.held(AsExpected),
            false => check.unknown(NoMemberAnswered),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Contract;

    /// A contract with a PostgreSQL of so many servers.
    fn contract(replicas: u32, promises: &str, objectives: &str) -> Contract {
        let text = format!(
            "{{name: shop, title: A shop, document: none, overlays: {{all: {{path: deploy, default: true}}}}, \
             promises: [{promises}], prerequisites: {{namespaces: [shop]}}, steadyState: {{within: 5m}}, \
             workloads: [{{name: db, kind: StatefulSet, namespace: shop, labels: {{app: db}}, replicas: {replicas}, \
             ports: [{{name: sql, port: 5432}}]}}], objectives: {{{objectives}}}, \
             stores: [{{name: db, kind: {{postgres: {{database: a, user: a}}}}, workload: db, port: 5432, \
             endpoints: ['db.shop.svc:5432']}}]}}"
        );
        crate::registry::parse("system.yaml", &text).unwrap_or_else(|problems| panic!("{problems}"))
    }

    #[test]
    fn failover_is_required_if_promised_or_recognised() {
        let promise = "{id: ha, says: It goes on, reference: README}";
        let objective = "failover: [{store: db, budget: {atMost: 40s}, plainLossPercent: 0, replicatedLoss: 0, \
                         rejoinWithin: 2m, promise: ha}]";
        for (replicas, objectives, is_inferred, expected) in [
            (3, objective, false, Some(("ha", 40, true))),
            (3, "", false, None),
            (3, objective, true, Some((expectation::SERVES.id, 60, false))),
            (1, objective, false, None),
        ] {
            let mut contract = contract(replicas, promise, objectives);
            contract.objectives.failover.iter_mut().for_each(|it| it.is_inferred = is_inferred);
            let terms = terms(contract.deployment(None).unwrap()).pop();
            let found = terms.map(|terms| (terms.promise, terms.within.as_secs(), terms.allowance.is_some()));
            assert_eq!(found, expected, "{replicas} servers, {objectives}");
            assert_eq!(SERVER.plan(contract.deployment(None).unwrap()).is_ok(), replicas > 1);
        }
    }
}
