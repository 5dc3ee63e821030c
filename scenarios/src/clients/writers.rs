//! Clients of stores and pipelines that run beside the Services client. Their acknowledged writes must survive any pod
//! or node fault.

use super::checks::{self, Allowance};
use super::{Client, Fleet, Histories, Load, start_load, start_load_beside};
use crate::driver::{self, NO_LOSS};
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::micros;
use gauntlet_core::{Control, Error, expectation};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use std::sync::OnceLock;
use std::time::Duration;

/// Allowance for sync lag: the sync interval starts when the last sync has finished, and a busy disk takes longer.
/// Redis falls a second behind before it blocks its clients.
pub(crate) const SYNC_LAG: Duration = Duration::from_secs(1);

/// Clients of everything in the contract that keeps data.
pub struct Writers<'a> {
    ctx: &'a ScenarioContext,
    fleet: Fleet<'a>,
    /// Within this window, nodes lost their power.
    power_lost: Option<TimeWindow>,
    is_orderly: bool,
}

impl<'a> Writers<'a> {
    /// Starts the writers, first without a fault, and returns the control of all clients; `asked` is the control of the
    /// Services client. There are no writers if the contract has no stores, `asked` is not clean, or
    /// [`super::start_probes`] has set `others`: a Service has then failed without a fault, and may be that of a store.
    ///
    /// # Errors
    /// Clients could not be started or stopped, or made no progress.
    pub async fn start(
        ctx: &'a ScenarioContext,
        others: &OnceLock<ScenarioContext>,
        asked: Control,
    ) -> Result<(Control, Option<Self>), Error> {
        Self::start_with(ctx, others, asked, Load::every_ms(50)).await
    }

    /// Like [`Writers::start`], with another load.
    ///
    /// # Errors
    /// As [`Writers::start`].
    pub async fn start_with(
        ctx: &'a ScenarioContext,
        others: &OnceLock<ScenarioContext>,
        asked: Control,
        load: Load,
    ) -> Result<(Control, Option<Self>), Error> {
        if others.get().is_some() || !asked.is_clean() || Client::for_load(ctx.deployment(), &[], load).is_empty() {
            ctx.note("no client writes to a store, so this does not test whether data is kept");
            return Ok((asked, None));
        }
        let (control, fleet) = start_load_beside(ctx, load).await?;
        Ok((control, Some(Self { ctx, fleet, power_lost: None, is_orderly: false })))
    }

    /// Like [`Writers::start`], without a Services client. The control covers only the writers. They look up the
    /// members in DNS while they are not served.
    ///
    /// # Errors
    /// As [`Writers::start`].
    pub async fn alone(ctx: &'a ScenarioContext) -> Result<(Control, Self), Error> {
        let (control, fleet) = start_load(ctx, Load { looks_up: true, ..Load::every_ms(50) }).await?;
        Ok((control, Self { ctx, fleet, power_lost: None, is_orderly: false }))
    }

    /// Notes that nodes lost their power within this window, which may cost a store its unsynced writes.
    pub fn lost_power(&mut self, window: TimeWindow) {
        self.power_lost = Some(window);
    }

    /// Notes that every pod that ended got SIGTERM and its grace period.
    pub fn stopped_in_order(&mut self) {
        self.is_orderly = true;
    }

    /// The clients, for querying their progress.
    pub fn fleet(&self) -> &Fleet<'a> {
        &self.fleet
    }

    pub fn fleet_mut(&mut self) -> &mut Fleet<'a> {
        &mut self.fleet
    }

    /// Like [`Fleet::finish_after_recovery`]: the caller checks the data.
    ///
    /// # Errors
    /// As [`Writers::conclude`].
    pub async fn finish(self, is_steady: bool) -> Result<Histories, Error> {
        self.fleet.finish_after_recovery(is_steady).await
    }

    /// Stops the writers, if any, and checks them. `is_steady` says whether the pods are ready again; `None` means that
    /// there was no fault, and nothing is judged.
    ///
    /// # Errors
    /// A client does not answer, or a history could not be fetched.
    pub async fn conclude(writers: Option<Self>, is_steady: Option<bool>) -> Result<(), Error> {
        match (writers, is_steady) {
            (Some(writers), Some(is_steady)) => writers.judge(is_steady).await.map(drop),
            (Some(writers), None) => writers.fleet.finish().await.map(drop),
            (None, _) => Ok(()),
        }
    }

    /// Checks that the writers recover and that their data is intact. The length of their unavailability is not judged:
    /// a store without replicas has to wait for its pod or node.
    ///
    /// # Errors
    /// As [`Writers::conclude`].
    pub async fn judge(self, is_steady: bool) -> Result<Histories, Error> {
        let Self { ctx, fleet, power_lost, is_orderly } = self;
        let histories = fleet.finish_after_recovery(is_steady).await?;
        let deployment = ctx.deployment();
        for client in Client::all(deployment).into_iter().filter(|client| histories.get(client.name()).is_some()) {
            let saved = client.store().filter(|store| is_orderly && driver::for_store(store).saves_when_stopped());
            let saved = saved.map(|store| (NO_LOSS, driver::durability(store)));
            let Some((allowance, promise)) = allowed(deployment, client).or(saved) else {
                if let Some(store) = client.store() {
                    checks::loss_not_judged(ctx, store);
                }
                continue;
            };
            match power_lost.and_then(|window| unsynced(deployment, client, window)) {
                Some(excused) => checks::synced_data(ctx, &histories, client, (allowance, promise), vec![excused]),
                None => checks::acknowledged_to(ctx, &histories, client, allowance, promise),
            }
        }
        Ok(histories)
    }
}

/// How many of a client's acknowledged writes may be lost, and the promise that applies. `None` if the contract does
/// not say.
pub(crate) fn allowed<'a>(deployment: Deployment<'a>, client: Client<'a>) -> Option<(Allowance, &'a str)> {
    match client {
        Client::Store(store) | Client::Pinned(store, _) => driver::for_store(store).allowance(deployment, store),
        Client::Jobs(pipeline) => {
            Some((NO_LOSS, pipeline.promise.as_ref().map_or(expectation::REPLACES.id, |it| it.as_str())))
        }
        Client::Records(records) => Some((NO_LOSS, records.promise())),
        Client::Services(_) => None,
    }
}

/// The window whose writes a store may lose with the power of a node. `None` if its allowance is all.
fn unsynced(deployment: Deployment<'_>, client: Client<'_>, power_lost: TimeWindow) -> Option<TimeWindow> {
    let store = client.store()?;
    let synced_within = driver::for_store(store).unsynced_on_node_loss(deployment, store)?;
    Some(TimeWindow { from_us: power_lost.from_us.saturating_sub(micros(may_lose(synced_within))), ..power_lost })
}

/// How much a store may lose if it syncs within this time after acknowledging a write.
pub(crate) fn may_lose(synced_within: Duration) -> Duration {
    if synced_within.is_zero() { Duration::ZERO } else { synced_within + SYNC_LAG }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allowed_in(contract: &gauntlet_core::Contract) -> Vec<(String, f64, String)> {
        let deployment = contract.deployment(None).unwrap();
        let of_client = |client: Client<'_>| {
            let (allowance, promise) = allowed(deployment, client)?;
            Some((client.name().to_owned(), allowance.plain_percent, promise.to_owned()))
        };
        Client::all(deployment).into_iter().filter_map(of_client).collect()
    }

    fn owned(allowed: &[(&str, f64, &str)]) -> Vec<(String, f64, String)> {
        allowed.iter().map(|(name, percent, promise)| ((*name).to_owned(), *percent, (*promise).to_owned())).collect()
    }

    #[test]
    fn databases_may_lose_nothing_and_redis_what_the_contract_allows() {
        for (system, expected) in [
            (
                "cordum",
                &[
                    ("redis", 1.0, "redis.failover"),
                    ("nats", 0.0, "nats.durability"),
                    ("jobs", 0.0, "scheduler.locking"),
                ][..],
            ),
            ("gorax", &[("postgres", 0.0, "kubernetes.keeps-data"), ("workflows", 0.0, "workflows")]),
            (
                "volundr",
                &[
                    ("postgres", 0.0, "database.external"),
                    ("sessions", 0.0, "kubernetes.replaces-pods"),
                    ("messages", 0.0, "kubernetes.replaces-pods"),
                ],
            ),
            ("ledger", &[("postgres", 0.0, "failover")]),
            ("nexus", &[]),
        ] {
            let contract = crate::systems::load(system).unwrap().contract;
            assert_eq!(allowed_in(&contract), owned(expected), "{system}");
        }
    }

    #[test]
    fn redis_is_judged_only_where_the_contract_says_how_much_it_may_lose() {
        for (has_failover, has_drain, expected) in
            [(true, true, Some("redis.failover")), (false, true, Some("redis.quorum")), (false, false, None)]
        {
            let mut contract = crate::systems::load("cordum").unwrap().contract;
            let objectives = &mut contract.objectives;
            objectives.failover.retain(|_| has_failover);
            objectives.drain = objectives.drain.take().filter(|_| has_drain);
            let allowed = allowed_in(&contract);
            let redis = allowed.iter().find(|(name, ..)| name == "redis");
            assert_eq!(redis.map(|(_, _, promise)| promise.as_str()), expected);
        }
    }

    #[test]
    fn a_single_redis_without_an_objective_may_lose_only_unsynced_writes() {
        let power_lost = TimeWindow { from_us: 10_000_000, to_us: 11_000_000 };
        for (overlay, promise, excused_from_us) in [
            (Some("helm"), Some("helm.persistence"), Some(8_000_000)),
            (Some("base"), None, None),
            (Some("production"), Some("redis.failover"), None),
        ] {
            let contract = crate::systems::load("cordum").unwrap().contract;
            let deployment = contract.deployment(overlay).unwrap();
            let client = Client::Store(deployment.store("redis").unwrap());
            assert_eq!(allowed(deployment, client).map(|(_, promise)| promise), promise, "{overlay:?}");
            assert_eq!(unsynced(deployment, client, power_lost).map(|it| it.from_us), excused_from_us, "{overlay:?}");
        }
    }
}
