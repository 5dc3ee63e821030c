//! The checks of a release that is applied again.

use crate::backups::dataset::TestDataset;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::step_settings::REAPPLIED;
use crate::experiments::experiment::turn::Turn;
use crate::experiments::replacement::configuration::Configuration;
use crate::experiments::replacement::new_client::{ACCESS_KEPT, DATA_KEPT, check_access, connect, has_own_dataset};
use gauntlet_checks::input::{Dataset, Read};
use gauntlet_checks::judge::Persistence;
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_checks::releases::{ChangedTemplate, Changes, NOTHING_CHANGES};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::built_in_check::REAPPLIES;
use gauntlet_findings::{Error, findings};
use gauntlet_model::contract::store::Store;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::{Check, Subject};
use gauntlet_stores::driver;
use std::time::Duration;

/// How long a store may take until clients can read everything.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);

findings! {
    NoAccessBefore { message: String } = "no-access-before" => format!("no client could use it before: {message}");
}

pub async fn nothing_changes(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let before = Configuration::read(ctx).await?;
    moments.recovered().await?;
    let now = Configuration::read(ctx).await?;
    let changed_fields = |workload: &WorkloadRef| ChangedTemplate {
        kind: workload.kind.clone(),
        name: workload.name.clone(),
        fields: before.changed_template(&now, workload),
    };
    let templates = ctx.workloads.iter().map(changed_fields).filter(|template| !template.fields.is_empty()).collect();
    ctx.check_input(Changes { check: turn.check(NOTHING_CHANGES), secrets: before.changed_secrets(&now), templates });
    Ok(())
}

/// Checks that the release comes up. Unlike the steady-state check, this check says why a workload does not start.
pub async fn release_starts(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    moments.injected().await?;
    moments.require(ctx.check_release(ctx.deployed_release(), &turn.check(STEADY_STATE)).await?);
    Ok(())
}

/// Checks that the stores keep their data. This runs even if the system has not recovered, since a changed password may
/// be the reason why pods do not start.
pub async fn data_kept(ctx: &ScenarioContext, moments: Moments<'_>) -> Result<(), Stop> {
    let access = ctx.check(ACCESS_KEPT, REAPPLIES.id).when(REAPPLIED);
    let stores = fill(ctx, &access).await?;
    let before = Configuration::read(ctx).await?;
    moments.recovered().await?;
    let changed = before.changed_secrets(&Configuration::read(ctx).await?);
    for (store, data) in &stores {
        if let Some((client, data)) = check_access(ctx, &access, store, &changed).await?.zip(data.as_ref()) {
            let check = ctx.check(DATA_KEPT, driver::durability(store)).when(REAPPLIED);
            check_dataset(ctx, &check, store, &client, data).await;
        }
    }
    Ok(())
}

/// Checks that a store holds what was read `before`.
async fn check_dataset(
    ctx: &ScenarioContext,
    check: &Check,
    store: &Store,
    dataset: &TestDataset<'_>,
    before: &Snapshot,
) {
    let look = async || {
        let read = Read::new(before, dataset.dump().await);
        let is_same = read.compare().is_ok_and(|comparison| comparison.is_same());
        if is_same { Ok(read) } else { Err(read) }
    };
    let what = format!("{} to have everything", store.name.as_str());
    let settled = ctx.poll_until(&what, SETTLES_WITHIN, look).await;
    let read = settled.unwrap_or_else(|late| late.last_seen);
    let check = check.clone().about(Subject::store(store.name.as_str()));
    ctx.check_input(Dataset { check, read });
}

/// Connects a client to each store, and writes test data to the stores that keep data. Returns each store that accepted
/// the client, with its test data. The data is `None` for caches and message brokers.
async fn fill<'a>(ctx: &'a ScenarioContext, access: &Check) -> Result<Vec<(&'a Store, Option<Snapshot>)>, Error> {
    let all: Vec<&Store> = ctx.overlay_contract().stores().collect();
    let mut stores = Vec::new();
    for store in all {
        let driver = driver::for_store(store);
        let keeps_data =
            has_own_dataset(store) && driver.tolerance(ctx.overlay_contract(), store).persistence != Persistence::Never;
        match connect(ctx, store).await? {
            Ok(client) if keeps_data => {
                client.fill(1).await?;
                stores.push((store, Some(client.read().await?)));
            }
            Ok(_) => stores.push((store, None)),
            Err(message) => {
                let check = access.clone().about(Subject::store(&store.name.value));
                ctx.record(check.inconclusive(NoAccessBefore { message }));
            }
        }
    }
    Ok(stores)
}
