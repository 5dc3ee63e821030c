//! The procedure that tests the backups of every kind of store. It runs the following steps twice, in two *rounds*:
//!
//! 1. New test data is written, and the inventory of each store is taken.
//! 2. The backup Jobs run, and the inventories are taken again.
//! 3. Only in the second round, the Jobs run once more while the store is down. They must fail, and must leave the
//!    backup in place.
//! 4. The backup is restored, and compared with the test data and the inventories.
//!
//! The trait [`Backups`] hides the difference between two kinds of backups. A backup that the contract documents is
//! restored into the store itself, with the contract's steps. Any other backup is restored into an empty server.

mod outage;

use crate::backups::comparison::{self, Restored};
use async_trait::async_trait;
use gauntlet_checks::backup_survival::Listing;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckKind};
use gauntlet_stores::inventory;

/// A round of the procedure. The second round detects a Job that works only once, or that returns its first dump again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Round {
    First,
    Second,
}

/// The backups of some stores, and a way to restore them. Each method records the results of its own checks. If a
/// method returns `false`, the procedure ends. An error means that Gauntlet could not take a step.
#[async_trait]
pub trait Backups<'a>: Send + Sync {
    /// The stores that may be backed up.
    fn stores(&self) -> Vec<&'a Store>;

    /// A check about one of these stores.
    fn check(&self, store: &Store, kind: CheckKind) -> Check;

    async fn write_test_data(&mut self, round: Round) -> Result<(), Error>;

    /// Runs the Jobs without a fault.
    async fn take(&mut self, round: Round) -> Result<bool, Error>;

    /// Whether a Job can back up the store only while its servers run.
    fn needs_servers(&self, store: &Store) -> bool;

    /// Runs the Jobs that need the store's servers. The caller has already stopped those servers, so `check` fails if
    /// any Job reports success.
    async fn take_without_servers(&self, store: &Store, check: &Check) -> Result<bool, Error>;

    /// Lists the files of the last backup that still exist.
    async fn list(&self) -> Result<Listing, Error>;

    /// Restores the last backup, and compares the test data. `None` if no backup could be restored.
    async fn restore(&mut self, round: Round) -> Result<Option<Vec<Restored<'a>>>, Error>;

    /// Runs the last checks of a round, after all data was restored. An example is the check that clients work again.
    async fn conclude(&mut self) -> Result<bool, Error>;
}

/// Returns whether both rounds have restored everything.
///
/// # Errors
/// Gauntlet could not take a step.
pub async fn run<'a>(ctx: &'a ScenarioContext, backups: &mut dyn Backups<'a>) -> Result<bool, Error> {
    Ok(run_round(ctx, backups, Round::First).await? && run_round(ctx, backups, Round::Second).await?)
}

async fn run_round<'a>(ctx: &'a ScenarioContext, backups: &mut dyn Backups<'a>, round: Round) -> Result<bool, Error> {
    ctx.phase(Phase::Control);
    backups.write_test_data(round).await?;
    let stores = backups.stores();
    let mut inventories = Vec::new();
    for store in &stores {
        inventories.push(vec![inventory::read_with_samples(ctx, store).await]);
    }
    if !backups.take(round).await? {
        return Ok(false);
    }
    for (store, store_inventories) in stores.iter().zip(&mut inventories) {
        store_inventories.push(inventory::read_with_samples(ctx, store).await);
    }
    if round == Round::Second && !outage::back_up_without_servers(ctx, backups).await? {
        return Ok(false);
    }
    let Some(restores) = backups.restore(round).await? else { return Ok(false) };
    let mut is_complete = true;
    for (store, store_inventories) in stores.iter().zip(inventories) {
        let Some(restored) = restores.iter().find(|restored| restored.store.name == store.name) else { continue };
        is_complete &= comparison::is_complete(ctx, store_inventories.into_iter().collect(), restored).await;
        is_complete &= restored.has_test_data;
    }
    Ok(is_complete && backups.conclude().await?)
}
