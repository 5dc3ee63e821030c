//! The client of MySQL and MariaDB, and its test dataset.

mod client;
mod contents;
mod dataset;
mod inventory;
mod link;
mod rights;
mod role;

use anyhow::Result;
use clap::Subcommand;

use crate::output;

pub(super) use client::MysqlClient as Client;
pub(super) use rights::CredentialsTrial;

#[derive(Subcommand)]
pub enum Command {
    /// Print what the application has in the store, with sizes and without values.
    Inventory(super::InventoryArgs),
    /// Write the test dataset, replacing that of the previous cycle.
    Fill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset's tables.
    Dump,
    /// Drop all tables and views of the database.
    Wipe,
    /// Check that a table can be created and accepts a row.
    Probe,
    /// Print what the server at `HOST:PORT` says of itself and its peers.
    Describe { address: String },
    /// Write the test dataset to every database, each with its own cycle number, counting up from the given one.
    Seed {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset's tables in every database.
    Contents,
}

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
