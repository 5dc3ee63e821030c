//! `redis.failover` for Redis with Sentinel: the primary's server is killed and kept down,
//! while all Sentinels keep running.

use super::Sentinel;
use super::live::Nodes;
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{Histories, Load};
use crate::driver::Members;
use crate::driver::checks::{NoMemberAnswered, ONE_PRIMARY, Primaries, REPLICA_TAKEOVER, REPLICAS_IN_SYNC, TakenOver};
use crate::experiment::Stage;
use crate::stores::failover::{Failover, Loss, MIN_SUCCESSES, Roles};
use gauntlet_core::contract::objective::Failover as Objective;
use gauntlet_core::contract::store::Store;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, Error, Situation, Subject, names};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use std::time::Duration;

/// Longer than the initial sync of a small dataset, and than Sentinel needs to turn a second primary into a replica.
const IN_SYNC_WITHIN: Duration = Duration::from_secs(60);

/// The time for the election and the promotion once the primary counts as down, if the contract sets no limit.
const PROMOTED_WITHIN: Duration = Duration::from_secs(30);

pub async fn run(ctx: &ScenarioContext, store: &Store, kind: &Sentinel, objective: &Objective) -> Result<(), Error> {
    let members = Members::new(ctx, store)?;
    let nodes = Nodes(members);
    let Some(primary) = await_primary(&nodes, &objective.promise).await else { return Ok(()) };
    let within = kind.down_after.map_or(objective.budget.at_most.0, |down_after| down_after + PROMOTED_WITHIN);
    let check = ctx.check(REPLICA_TAKEOVER, &objective.promise).about(Subject::pod(&primary));
    let failover = Failover {
        members,
        roles: Watched { nodes, primary: &primary, within },
        primary: &primary,
        loss: Loss::Server,
        load: Load::every_ms(50),
        check: check.when(Loss::Server.situation(&primary)),
        rejoins_within: objective.rejoin_within.0,
    };
    failover.run().await
}

/// Waits until there is one primary and all other servers are in sync, and records why if there is not.
async fn await_primary(nodes: &Nodes<'_>, promise: &str) -> Option<String> {
    let Members { ctx, store, .. } = nodes.0;
    let look = async || {
        let primary = nodes.primaries().await.and_then(|mut all| all.pop()).ok_or("no server is a primary")?;
        for pod in nodes.0.names() {
            if let Some(why) = nodes.not_in_sync(&pod).await.filter(|_| pod != primary) {
                return Err(why);
            }
        }
        Ok::<_, String>(primary)
    };
    let found = ctx.poll_until("one primary and its replicas", IN_SYNC_WITHIN, look).await;
    let check = ctx.check(ONE_PRIMARY, promise).about(Subject::store(&store.name.value)).when(Situation::NoFault);
    ctx.record(match &found {
        Ok(_) => check.held(AsExpected),
        Err(late) => match nodes.primaries().await {
            None => check.unknown(NoMemberAnswered),
            Some(members) if members.len() > 1 => check.broken(Primaries { members }),
            Some(_) => check.named(REPLICAS_IN_SYNC).broken(late.finding(None)),
        },
    });
    found.ok()
}

struct Watched<'a> {
    nodes: Nodes<'a>,
    /// The pod of the primary that is lost.
    primary: &'a str,
    within: Duration,
}

impl Roles for Watched<'_> {
    async fn check_takeover(&self, stage: &Stage<'_>, check: &Check, _: u64) -> Result<bool, Error> {
        let look = async || {
            let all = self.nodes.primaries().await.unwrap_or_default();
            all.into_iter().find(|pod| pod != self.primary).ok_or("Sentinel has promoted no replica")
        };
        let found = stage.ctx.poll_until("a replica to take over", self.within, look).await;
        let is_replaced = found.is_ok();
        stage.ctx.record(match found {
            Ok(by) => check.held(TakenOver { by }),
            Err(late) => check.broken(late.finding(None)),
        });
        if is_replaced {
            stage.fleet.await_service(MIN_SUCCESSES, self.within).await?;
        }
        Ok(is_replaced)
    }

    async fn is_replica(&self, pod: &str) -> Result<(), String> {
        self.nodes.not_in_sync(pod).await.map_or(Ok(()), Err)
    }

    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, check: &Check, window: TimeWindow) {
        let store = self.nodes.0.store;
        let client = store.name.as_str();
        let served = Served { client, groups: None, window, limit: self.within, metric: Some(names::FAILOVER_TIME) };
        checks::served(ctx, histories, check.named(SERVED_AFTER_FAULT).about(Subject::client(client)), served);
    }
}
