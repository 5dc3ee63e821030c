//! Checks that records which the application acknowledged before a backup exist after the restore.

use crate::clients::{Client, Fleet, Load};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use std::time::Duration;

const RESTORED: Situation = Situation::unplanned("restored", "after the restore", "after the restore");

/// How many operations of each kind must succeed for each client. This is more than the minimum that the check of a
/// client's history needs.
const MIN_SUCCESSES: u64 = 30;
const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(120);

/// Starts the clients, lets them write records, and stops them. They read the records back when the fleet is finished.
/// `part` is a name that distinguishes these clients from the scenario's other clients. Returns `None` if the contract
/// has no records.
///
/// # Errors
/// The clients could not be started, or made no progress.
pub async fn write<'a>(ctx: &'a ScenarioContext, part: &str) -> Result<Option<Fleet<'a>>, Error> {
    let clients = Client::for_records(ctx.overlay_contract());
    if clients.is_empty() {
        return Ok(None);
    }
    let fleet = Fleet::writing(ctx, part, Load::LIGHT, clients).await?;
    fleet.enter(RESTORED, vec![]);
    fleet
        .await_progress(|_| true, MIN_SUCCESSES, MIN_SUCCESSES_WITHIN)
        .await?
        .map_err(|late| Error::harness(late.to_string()))?;
    fleet.stop().await.map(|()| Some(fleet))
}
