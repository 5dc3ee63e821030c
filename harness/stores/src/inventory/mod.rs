//! Asks a store for its [`Inventory`]. The agent has an `inventory` command for every kind of store.
//!
//! - [`section`]: the contract's `data`, which lists data that may be lost or needs no backup

pub mod section;

use crate::clients::Client;
use crate::clients::tool::ToolPod;
use crate::driver;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::live::LiveContext;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::inventory::Inventory;
use std::time::Duration;

/// How long a store may take to accept a connection and count a few million rows or keys.
pub const READ_WITHIN: Duration = Duration::from_secs(90);

/// The agent's command for [`read_with_samples`].
pub const WITH_SAMPLES: [&str; 2] = ["inventory", "--samples"];

/// Reads the inventory from the pod of the store's client, with the credentials of that client.
///
/// # Errors
/// The pod does not start, the store does not answer `within` the time, or it refuses.
pub async fn read(ctx: &LiveContext, store: &Store, within: Duration) -> Result<Inventory, Unanswered> {
    ask(ctx, store, &["inventory"], within).await
}

/// As [`read`], but also samples the rows of each table. Sampling has to read every row.
pub async fn read_with_samples(ctx: &LiveContext, store: &Store) -> Result<Inventory, Unanswered> {
    ask(ctx, store, &WITH_SAMPLES, READ_WITHIN).await
}

async fn ask(ctx: &LiveContext, store: &Store, args: &[&str], within: Duration) -> Result<Inventory, Unanswered> {
    let pod = ToolPod::client(ctx, &Client::Store(store)).await?;
    parse(&pod.exec_read_only(&[&["store", driver::for_store(store).protocol()], args].concat(), within).await?)
}

/// Parses the output of the agent's `inventory`.
///
/// # Errors
/// The output is not a valid inventory.
pub fn parse(printed: &str) -> Result<Inventory, Unanswered> {
    serde_json::from_str(printed)
        .map_err(|error| Unanswered::Unexpected(format!("cannot parse the agent's output: {error}")))
}
