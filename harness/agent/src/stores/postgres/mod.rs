//! The client of PostgreSQL, and its test dataset.

mod client;
mod contents;
mod dataset;
mod describe;
mod dump;
mod inventory;
pub mod link;
mod rights;
mod tls;

use crate::output;
use anyhow::Result;
use clap::Subcommand;
use std::time::Duration;

pub(super) use client::PostgresClient as Client;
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
    /// Print digests of the dataset's tables and sequences.
    Dump,
    /// Drop all tables, views and sequences of the database.
    Wipe,
    /// Check that a table can be created and accepts a row.
    Probe,
    /// Print a unique id of the server at `HOST:PORT`.
    Describe { address: String },
    /// Write the test dataset to every database, each with its own cycle number, counting up from the given one.
    Seed {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset's tables in every database.
    Contents,
    /// Print the server's current time, once the write-ahead log up to that time is archived.
    Moment {
        #[arg(long)]
        within_seconds: u64,
    },
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Inventory(args) => output::json(&inventory::read(args).await?),
        Command::Fill { cycle } => dataset::fill(cycle).await,
        Command::Dump => dump::dump().await,
        Command::Seed { cycle } => contents::seed(cycle).await,
        Command::Contents => contents::print().await,
        Command::Wipe => dataset::wipe().await,
        Command::Describe { address } => output::json(&super::closed::or_closed(describe::describe(&address).await)?),
        Command::Probe => dataset::probe().await,
        Command::Moment { within_seconds } => dataset::moment(Duration::from_secs(within_seconds)).await,
    }
}
