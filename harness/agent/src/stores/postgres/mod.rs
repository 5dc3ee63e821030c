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

use super::DataCommand;
use crate::output;
use anyhow::Result;
use clap::Subcommand;
use std::time::Duration;

pub(super) use client::PostgresClient as Client;
pub(super) use rights::CredentialsTrial;

#[derive(Subcommand)]
pub enum Command {
    #[command(flatten)]
    Data(DataCommand),
    /// Print the server's current time, once the write-ahead log up to that time is archived.
    Moment {
        #[arg(long)]
        within_seconds: u64,
    },
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Data(DataCommand::Inventory(args)) => output::json(&inventory::read(args).await?),
        Command::Data(DataCommand::Fill { cycle }) => dataset::fill(cycle).await,
        Command::Data(DataCommand::Dump) => dump::dump().await,
        Command::Data(DataCommand::Seed { cycle }) => contents::seed(cycle).await,
        Command::Data(DataCommand::Contents) => contents::print().await,
        Command::Data(DataCommand::Wipe) => dataset::wipe().await,
        Command::Data(DataCommand::Describe { address }) => {
            output::json(&super::closed::or_closed(describe::describe(&address).await)?)
        }
        Command::Data(DataCommand::Probe) => dataset::probe().await,
        Command::Moment { within_seconds } => dataset::moment(Duration::from_secs(within_seconds)).await,
    }
}
