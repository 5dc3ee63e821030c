//! The client of etcd, and its test dataset.

mod client;
mod dataset;
mod inventory;
pub mod link;
mod rights;

use anyhow::Result;
use clap::Subcommand;

use crate::output;

pub(super) use client::EtcdClient as Client;
pub(super) use rights::CredentialsTrial;

#[derive(Subcommand)]
pub enum Command {
    /// Print what the application has in the store, with sizes and without values.
    Inventory(super::InventoryArgs),
    /// Write the test dataset, replacing that of the previous cycle.
    #[command(alias = "seed")]
    Fill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print the dataset's keys with their value digests and revisions.
    #[command(alias = "contents")]
    Dump,
    /// Delete all keys.
    Wipe,
    /// Check that a key can be written and deleted.
    Probe,
    /// Print what the server at `HOST:PORT` says of itself and its peers.
    Describe { address: String },
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Inventory(_) => output::json(&inventory::read().await?),
        Command::Fill { cycle } => dataset::fill(cycle).await,
        Command::Dump => dataset::dump().await,
        Command::Wipe => dataset::wipe().await,
        Command::Describe { address } => output::json(&super::closed::or_closed(link::describe(&address).await)?),
        Command::Probe => dataset::probe().await,
    }
}
