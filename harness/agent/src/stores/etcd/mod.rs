//! The client of etcd, and its test dataset.

mod client;
mod dataset;
mod inventory;
pub mod link;
mod rights;

use anyhow::Result;

use crate::output;

pub(super) use super::DataCommand as Command;
pub(super) use client::EtcdClient as Client;
pub(super) use rights::CredentialsTrial;

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Inventory(_) => output::json(&inventory::read().await?),
        Command::Fill { cycle } | Command::Seed { cycle } => dataset::fill(cycle).await,
        Command::Dump | Command::Contents => dataset::dump().await,
        Command::Wipe => dataset::wipe().await,
        Command::Describe { address } => output::json(&super::closed::or_closed(link::describe(&address).await)?),
        Command::Probe => dataset::probe().await,
    }
}
