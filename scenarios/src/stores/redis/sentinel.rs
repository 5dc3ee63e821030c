//! `redis.failover` for Redis with Sentinel: the primary's server is killed and kept down,
//! while all Sentinels keep running.

use super::Sentinel;
use super::live::Nodes;
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{Histories, Load};
use crate::driver::Members;
use crate::driver::checks::{ONE_PRIMARY, REPLICA_TAKEOVER, TakenOver};
use crate::experiment::Stage;
use crate::stores::failover::{Failover, Loss, MIN_SUCCESSES, Roles};
use crate::stores::replicas;
use gauntlet_core::contract::objective::Failover as Objective;
use gauntlet_core::contract::store::Store;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, Error, Subject, names};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use std::time::Duration;

/// The time for the election and the promotion once the primary counts as down, if the contract sets no limit.
const PROMOTED_WITHIN: Duration = Duration::from_secs(30);

pub async fn run(ctx: &ScenarioContext, store: &Store, kind: &Sentinel, objective: &Objective) -> Result<(), Error> {
    let members = Members::new(ctx, store)?;
    let nodes = Nodes(members);
    let in_sync = replicas::check(members, &objective.promise);
    let Some(primary) = replicas::await_primary(&nodes, &in_sync).await else { return Ok(()) };
    ctx.record(in_sync.named(ONE_PRIMARY).held(AsExpected));
    let within = kind.down_after.map_or(objective.budget.at_most.0, |down_after| down_after + PROMOTED_WITHIN);
    let check = ctx.check(REPLICA_TAKEOVER, &objective.promise).about(Subject::pod(&primary));
    let failover = Failover {
        members,
        roles: Watched { nodes, primary: &primary, within },
        primary: &primary,
        loss: Loss::Server,
        load: Load::USUAL,
        check: check.when(Loss::Server.situation(&primary)),
        rejoins_within: objective.rejoin_within.0,
    };
    failover.run().await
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
            stage.fleet.await_writers(MIN_SUCCESSES, self.within).await?;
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
