//! The client of MySQL and MariaDB, and its test dataset.

mod client;
mod contents;
mod dataset;
mod inventory;
mod link;
mod rights;
mod role;

use anyhow::Result;

use crate::output;

pub(super) use super::DataCommand as Command;
pub(super) use client::MysqlClient as Client;
pub(super) use rights::CredentialsTrial;

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Inventory(args) => output::json(&inventory::read(args).await?),
        Command::Fill { cycle } => dataset::fill(cycle).await,
        Command::Dump => dataset::dump().await,
        Command::Seed { cycle } => contents::seed(cycle).await,
        Command::Contents => contents::print().await,
        Command::Wipe => dataset::wipe().await,
        Command::Describe { address } => output::json(&super::closed::or_closed(role::describe(&address).await)?),
        Command::Probe => dataset::probe().await,
    }
}
