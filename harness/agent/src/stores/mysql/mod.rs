//! The client of MySQL and MariaDB, and its test dataset.

mod client;
mod dataset;
mod link;

use anyhow::Result;
use clap::Subcommand;

pub(super) use client::MysqlClient as Client;

#[derive(Subcommand)]
pub enum Command {
    /// Write the test dataset, replacing that of the previous cycle.
    Fill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset's tables.
    Dump {
        /// Include all others of the database.
        #[arg(long)]
        everything: bool,
    },
    /// Drop all tables and views of the database.
    Wipe,
    /// Check that a table can be created and accepts a row.
    Probe,
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Fill { cycle } => dataset::fill(cycle).await,
        Command::Dump { everything } => dataset::dump(everything).await,
        Command::Wipe => dataset::wipe().await,
        Command::Probe => dataset::probe().await,
    }
}
