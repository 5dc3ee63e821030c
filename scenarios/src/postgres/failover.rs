//! `postgres.failover` and `postgres.node-failover`: the primary of a replicated PostgreSQL is killed and kept down, alone or with its
//! node. A replica must take over in time, nothing acknowledged may be lost, there must never be two primaries, and the old one must
//! come back as a replica.

use super::members::{Answers, Members};
use super::roles::{self, Disorder, State};
use crate::members::{NoFailover, NoMemberAnswered, PRIMARY_REJOINS, REPLICA_TAKEOVER, REPLICAS_IN_SYNC, TakenOver};
use crate::untested::{Tested, record_other_stores};
use crate::workload::checks::{self, Allowance, SERVED_AGAIN, Served};
use crate::workload::{Fleet, Load, now_us, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::words::{list, plural};
use gauntlet_core::{
    Capability, Check, Control, Error, Finding, Info, Metric, Situation, Subject, check_kinds, expectation, findings,
    names,
};
use gauntlet_engine::experiment::Observed;
use gauntlet_engine::{Scenario, ScenarioContext};
use std::time::{Duration, Instant};

check_kinds! {
    COMMITS_CONFIRMED = "commits-confirmed",
        "a replica of {subject} confirms each commit before it is acknowledged to clients",
        "losing the primary of {subject} may lose acknowledged writes: {finding}";
    ONE_PRIMARY = "one-primary", "{subject} has one primary at a time",
        "{subject} had several primaries, which accept different writes: {finding}";
}

findings! {
    Primaries { members: Vec<String> } = "primaries" => match &members[..] {
        [one] => format!("{one} alone"),
        all => format!("{} at the same time", list(all)),
    };
    Confirmations { replicas: u32, are_awaited: bool } = "confirmations" => match (replicas, are_awaited) {
        (0, _) => "no replica confirms what is committed".to_owned(),
        (_, false) => "the primary waits for no replica".to_owned(),
        _ => format!("by {}", plural(*replicas as usize, "replica")),
    };
    ProtectedNode { pod: String } = "protected-node" => format!("{pod} runs on a node that must not be disturbed");
}

/// Successes of every client that show that it is served again.
const AT_WORK: u64 = 50;

/// The default if no time is promised. By default, Patroni gives a primary a 30 s lease and checks every 10 s.
const TAKEN_OVER_WITHIN: Duration = Duration::from_secs(60);

/// Longer than the initial sync of a small database, and than Patroni needs to choose a synchronous standby.
const IN_SYNC_WITHIN: Duration = Duration::from_secs(60);

/// How the primary is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Loss {
    Server,
    Node,
}

pub struct Failover {
    name: &'static str,
    summary: &'static str,
    needs: &'static [Capability],
    loss: Loss,
}

pub static FAILOVER: Failover = Failover {
    name: "postgres.failover",
    summary: "the primary of a database is killed and kept down: a replica takes over in time with all that was committed",
    needs: &[HoldContainer::NEEDS],
    loss: Loss::Server,
};

pub static NODE_FAILOVER: Failover = Failover {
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

/// The failover requirements. A contract with promises must promise failover explicitly. Without a contract, a
/// replicated database is only a store if something manages its failover.
fn terms(deployment: Deployment<'_>) -> Option<Terms<'_>> {
    let has_replicas = |store: &&Store| {
        let workload = deployment.workload(&store.workload.value);
        let is_replicated = workload.is_some_and(|workload| deployment.replicas(workload) > 1);
        matches!(store.kind, StoreKind::Postgres { .. }) && is_replicated
    };
    deployment.stores().filter(has_replicas).find_map(|store| match deployment.failover(&store.name.value) {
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
        None if deployment.contract.promises.is_empty() => Some(Terms {
            store,
            promise: expectation::SERVES.id,
            within: TAKEN_OVER_WITHIN,
            rejoins_within: deployment.contract.steady_state.within.0,
            allowance: None,
        }),
        None => None,
    })
}

impl Scenario for Failover {
    fn info(&self) -> Info {
        Info {
            name: self.name,
            summary: self.summary,
            needs: self.needs,
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        let cause = Finding::from(NoFailover { store_type: "PostgreSQL" });
        terms(deployment).map(drop).ok_or(cause)
    }

    fn needs_contract(&self) -> bool {
        false
    }

    /// `postgres.failover` alone covers most of what the two find.
    fn takes_long(&self) -> bool {
        self.loss == Loss::Node
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        matches!(self.loss, Loss::Node)
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let terms = terms(ctx.deployment()).ok_or_else(|| Error::harness("no PostgreSQL with replicas"))?;
        record_other_stores(ctx, terms.store, Tested::Failover);
        let members = Members::of(ctx, terms.store)?;
        let Some(primary) = await_primary(ctx, &members, &terms).await else { return Ok(()) };
        if terms.allowance.is_some_and(|allowance| allowance.plain_percent == 0.0) {
            check_confirmations(ctx, &members, &terms, &primary).await;
        }
        let (control, fleet) = start_load(ctx, Load::every_ms(20)).await?;
        let situation = match self.loss {
            Loss::Server => Situation::PodDown(primary.clone()),
            Loss::Node => Situation::NodeLost,
        };
        let check = ctx.check(REPLICA_TAKEOVER, terms.promise).about(Subject::pod(&primary)).when(situation);
        let answers = Answers::default();
        let loss = PrimaryLoss { ctx, terms: &terms, members: &members, primary: &primary, check, answers: &answers };
        let observed = tokio::select! {
            observed = loss.run(self.loss, &control, &fleet) => observed?,
            never = members.watch(&answers) => match never {},
        };
        let histories = fleet.finish_after_recovery(observed.as_ref().is_some_and(|it| it.seen)).await?;
        let Some(observed) = observed else { return Ok(()) };

        loss.check_one_primary();
        let name = &terms.store.name.value;
        let served = Served {
            client: name,
            groups: None,
            window: TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us },
            limit: terms.within,
            metric: Some(names::FAILOVER_TIME),
        };
        let check = loss.check.named(SERVED_AGAIN).about(Subject::client(name));
        checks::served(ctx, &histories, check, served);
        match terms.allowance {
            Some(allowance) => checks::rows(ctx, &histories, terms.store, allowance, terms.promise),
            None => {
                ctx.note(format!("{name}: the allowed data loss on failover is not specified"));
                checks::transactions(ctx, &histories, terms.store, ctx.check("transactions", terms.promise), true);
            }
        }
        Ok(())
    }
}

/// Waits until there is one primary and every other server replicates from it. Failover needs a replica, and pods are
/// ready without replicating if their probes only check for a response.
async fn await_primary(ctx: &ScenarioContext, members: &Members<'_>, terms: &Terms<'_>) -> Option<String> {
    let look = async || roles::primary(&members.states().await);
    let late = match ctx.poll_until("one primary and its replicas", IN_SYNC_WITHIN, look).await {
        Ok(primary) => return Some(primary),
        Err(late) => late,
    };
    let subject = Subject::store(&terms.store.name.value);
    let check = |name| ctx.check(name, terms.promise).about(subject).when(Situation::NoFault);
    ctx.record(match &late.last_seen {
        Disorder::Primaries(pods) => check(ONE_PRIMARY).broken(Primaries { members: pods.clone() }),
        Disorder::Other(_) => check(REPLICAS_IN_SYNC).broken(late.finding(None)),
    });
    None
}

/// If no loss is allowed, commits must be confirmed by a synchronous replica: otherwise the last writes survive the
/// primary only by luck.
async fn check_confirmations(ctx: &ScenarioContext, members: &Members<'_>, terms: &Terms<'_>, primary: &str) {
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

/// The state of one primary loss experiment.
struct PrimaryLoss<'a> {
    ctx: &'a ScenarioContext,
    terms: &'a Terms<'a>,
    members: &'a Members<'a>,
    /// The name of the primary's pod.
    primary: &'a str,
    /// The check that a replica takes over.
    check: Check,
    answers: &'a Answers,
}

impl PrimaryLoss<'_> {
    /// Holds the primary down until another server serves clients, then heals it. `None` if the fault had no effect;
    /// `seen` is whether the steady state returned.
    async fn run(&self, loss: Loss, control: &Control, fleet: &Fleet<'_>) -> Result<Option<Observed<bool>>, Error> {
        let (ctx, began_us) = (self.ctx, now_us());
        let observe = async {
            let is_replaced = self.check_takeover(began_us).await;
            fleet.await_service(AT_WORK, self.terms.within).await?;
            Ok(is_replaced)
        };
        let observed = match loss {
            Loss::Server => {
                let namespace = &self.members.workload.namespace.value;
                let fault = HoldContainer::new(namespace, self.primary, self.members.container());
                ctx.with_fault(fault, control, observe).await?
            }
            Loss::Node => {
                let Some(node) = self.node() else {
                    ctx.inapplicable(ProtectedNode { pod: self.primary.to_owned() });
                    return Ok(None);
                };
                ctx.with_fault(NodeOutage::stop(node), control, observe).await?
            }
        };
        let Some(observed) = observed else { return Ok(None) };
        let is_steady = if observed.seen {
            self.check_return().await
        } else {
            // There is no new primary for it to replicate from.
            let check = Check { subject: None, ..self.check.clone() };
            ctx.check_steady_state(&check, self.terms.rejoins_within).await
        };
        Ok(Some(Observed { seen: is_steady, ..observed }))
    }

    /// The node that the primary runs on, if it may be stopped.
    fn node(&self) -> Option<String> {
        let pods = self.members.pods();
        let pod = pods.iter().find(|pod| pod.metadata.name.as_deref() == Some(self.primary))?;
        let node = pod.spec.as_ref()?.node_name.clone()?;
        self.ctx.cluster().workers().contains(&node).then_some(node)
    }

    /// Returns whether a replica took over, even if late. Runs while the old primary is still down, so that failures
    /// can be inspected.
    async fn check_takeover(&self, began_us: u64) -> bool {
        let within = self.terms.within;
        let look = async || {
            let successor = self.answers.read(|seen| roles::successor(seen, self.primary, began_us));
            successor.ok_or("no other server accepts writes")
        };
        let found = self.ctx.poll_until("a replica to take over", within * 2, look).await;
        let is_replaced = found.is_ok();
        let deadline_ms = began_us / 1000 + u64::try_from(within.as_millis()).unwrap_or(u64::MAX);
        self.ctx.record(match found {
            Ok((by, at_us)) => match Duration::from_micros(at_us.saturating_sub(began_us)) {
                took if took > within => self.check.broken(Finding::took(took, Some(within))).at(deadline_ms),
                _ => self.check.held(TakenOver { by }),
            },
            Err(late) => self.check.broken(late.finding(Some(within))).at(deadline_ms),
        });
        is_replaced
    }

    /// Checks that the old primary rejoins as a replica of the new one, and that the steady state returns.
    async fn check_return(&self) -> bool {
        let (started, within) = (Instant::now(), self.terms.rejoins_within);
        let look = async || match self.members.state(self.primary).await {
            Ok(state) if state.is_streaming => Ok(()),
            Ok(state) if state.is_primary => Err("it is a primary".to_owned()),
            Ok(_) => Err("it is not replicating".to_owned()),
            Err(why) => Err(why),
        };
        let what = format!("{} to be a replica in sync", self.primary);
        let rejoined = self.ctx.poll_until(&what, within, look).await;
        let check = self.check.named(PRIMARY_REJOINS);
        self.ctx.record(match rejoined {
            Ok(()) => {
                let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
        self.ctx.check_steady_state(&Check { subject: None, ..check }, within).await
    }

    /// Checks for split brain: two primaries accept different writes, and one's will be discarded.
    fn check_one_primary(&self) {
        let check = self.check.named(ONE_PRIMARY).about(Subject::store(&self.terms.store.name.value));
        let members = self.answers.read(roles::at_once);
        let is_seen = self.answers.read(|seen| seen.iter().any(|seen| seen.state.is_primary));
        self.ctx.record(match is_seen {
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
        Contract::parse("system.yaml", &text).unwrap_or_else(|problems| panic!("{problems}"))
    }

    #[test]
    fn failover_is_required_if_promised_or_without_a_contract() {
        let promise = "{id: ha, says: It goes on, reference: README}";
        let objective = "failover: [{store: db, budget: {atMost: 40s}, plainLossPercent: 0, replicatedLoss: 0, \
                         rejoinWithin: 2m, promise: ha}]";
        for (replicas, promises, objectives, expected) in [
            (3, promise, objective, Some(("ha", 40, true))),
            (3, promise, "", None),
            (3, "", "", Some((expectation::SERVES.id, 60, false))),
            (1, "", "", None),
            (1, promise, objective, None),
        ] {
            let contract = contract(replicas, promises, objectives);
            let terms = terms(contract.deployment(None).unwrap());
            let found = terms.map(|terms| (terms.promise, terms.within.as_secs(), terms.allowance.is_some()));
            assert_eq!(found, expected, "{replicas} servers, {promises}, {objectives}");
        }
    }
}
