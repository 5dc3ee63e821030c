//! Builds the input with which the *judge* (`checks/src/judge/`) looks for lost data: what each client wrote,
//! which promise covers the writes, and how much loss the store is allowed.

use super::servers;
use crate::clients::checks::LossNotJudged;
use crate::clients::{Client, Fleet, Histories};
use gauntlet_checks::input::Allowance;
use gauntlet_checks::judge::{Completion, Data, JOBS_DONE, Persistence, StoreData, Tolerance, Writer};
use gauntlet_engine::{InspectionContext, ResultContext};
use gauntlet_findings::built_in_check;
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::interval::FaultInterval;
use gauntlet_recording::{Check, Subject};
use gauntlet_stores::driver::{self, tolerance};
use std::time::Duration;

/// The `kind` of the fault that drains a node.
const DRAIN: &str = "drain";

/// Builds the judge's input for each client that writes data. If a store's settings allow it to lose all its data under
/// these faults, also records a remark that its losses are not judged.
pub(super) fn writers(
    ctx: &ResultContext,
    fleet: &Fleet<'_>,
    histories: &Histories,
    faults: &[FaultInterval],
    situation: Option<&Situation>,
) -> Vec<Writer> {
    let contract = ctx.overlay_contract();
    let writer = |client: &Client<'_>| {
        let data = match *client {
            Client::Store(store) | Client::Pinned(store, _) | Client::Proxied(store, _) => {
                let driver = driver::for_store(store);
                let data = StoreData {
                    workload: servers::workload_of(contract, store),
                    members: servers::members_of(contract, store),
                    model: driver.model(),
                    tolerance: live_tolerance(fleet, store, faults),
                    confirms_by_replica: driver.confirms_by_replica(),
                    stream: client.identifier(&histories.stream),
                    consumer: client.consumer(contract),
                };
                if !faults.is_empty() && driver::has_data(store) && data.may_lose_all(faults) {
                    ctx.remark(LossNotJudged { store: store.name.value.clone(), is_cache: store.is_cache() });
                }
                Data::Store(Box::new(data))
            }
            Client::Jobs(_) => Data::Jobs,
            Client::Records(records) => Data::Records {
                has_list: records.list.is_some(),
                is_delayed: !records.visible_within.0.is_zero(),
                is_linearizable: records.linearizable,
            },
            Client::Own(user_client) => Data::Records {
                has_list: false,
                is_delayed: !user_client.visible_within.0.is_zero(),
                is_linearizable: false,
            },
            Client::Services => return None,
        };
        let check = ctx.check("data", promise_to_keep(contract, *client)).about(Subject::client(client.name()));
        Some(Writer { check: Check { situation: situation.cloned(), ..check }, client: client.name().to_owned(), data })
    };
    fleet.clients().iter().filter_map(writer).collect()
}

/// Whether the store's settings allow it to lose all recent writes under the faults since `started_us`.
pub fn may_lose_all(ctx: &InspectionContext, store: &Store, started_us: u64) -> bool {
    let contract = ctx.overlay_contract();
    let tolerance = driver::for_store(store).tolerance(contract, store);
    let faults = super::active_since(ctx.fault_intervals(), started_us);
    tolerance.may_lose_all_in(&faults, &servers::workload_of(contract, store), &servers::members_of(contract, store))
}

/// Whether the store is configured not to write its data to disk.
pub fn is_cache(contract: OverlayContract<'_>, store: &Store) -> bool {
    driver::for_store(store).tolerance(contract, store).persistence == Persistence::Never
}

/// The final states that the jobs of these clients must reach.
pub(super) fn completions(ctx: &ResultContext, clients: &[Client<'_>]) -> Vec<Completion> {
    let completion = |client: &Client<'_>| {
        let Client::Jobs(pipeline) = client else { return None };
        let promise = pipeline.promise.as_ref().map_or(built_in_check::SERVES.id, |promise| promise.as_str());
        Some(Completion {
            check: ctx.check(JOBS_DONE, promise).about(Subject::client(client.name())),
            client: client.name().to_owned(),
            done_state: pipeline.done_state.clone(),
            done_within: pipeline.done_within.0,
        })
    };
    clients.iter().filter_map(completion).collect()
}

/// Returns how much data the store may lose. This starts from the driver's tolerance, and adds the replication settings
/// that the running servers have reported. If a node was drained and the store replicates asynchronously, the
/// contract's limit on lost writes under `drain` may replace the usual limit.
fn live_tolerance(fleet: &Fleet<'_>, store: &Store, faults: &[FaultInterval]) -> Tolerance {
    let contract = fleet.ctx.overlay_contract();
    let mut tolerance = driver::for_store(store).tolerance(contract, store);
    if let Some((replicas, status)) = tolerance.replicas.as_mut().zip(fleet.surveyed(&store.name)) {
        replicas.acknowledges_alone_for = replicas.acknowledges_alone_for.or(status.settings.acknowledges_alone_for);
    }
    let is_asynchronous =
        tolerance.replicas.is_some_and(|replicas| replicas.acknowledges_alone_for != Some(Duration::ZERO));
    let may_lose = is_asynchronous
        && !store.is_cache()
        && tolerance.share.as_ref().is_none_or(|share| share.allowance != Allowance::NONE);
    if may_lose && faults.iter().any(|fault| fault.kind == DRAIN) {
        tolerance.share = tolerance::drain_share(contract).or(tolerance.share);
    }
    tolerance
}

/// The id of the promise that the client's acknowledged writes are kept.
fn promise_to_keep<'a>(contract: OverlayContract<'a>, client: Client<'a>) -> &'a str {
    match client {
        Client::Store(store) | Client::Pinned(store, _) | Client::Proxied(store, _) => driver::durability(store),
        Client::Jobs(pipeline) => {
            let promise_of_objective = contract.contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
            promise_of_objective
                .or(pipeline.promise.as_ref())
                .map_or(built_in_check::REPLACES.id, |promise| promise.as_str())
        }
        Client::Records(records) => records.promise(),
        Client::Own(_) => built_in_check::KEEPS_DATA.id,
        Client::Services => built_in_check::REPLACES.id,
    }
}

/// Returns the id of the promise that the client can work again after a fault.
pub fn promise_to_recover(contract: OverlayContract<'_>, client: Client<'_>) -> String {
    match client.store().map(|store| driver::for_store(store).tolerance(contract, store)) {
        Some(Tolerance { share: Some(share), .. }) => share.promise,
        Some(Tolerance { persistence: Persistence::Never, .. }) => built_in_check::REPLACES.id.to_owned(),
        _ => promise_to_keep(contract, client).to_owned(),
    }
}
