//! The client of etcd, and its test dataset.

mod client;
mod dataset;
pub mod link;

use anyhow::Result;
use clap::Subcommand;

pub(super) use client::EtcdClient as Client;

#[derive(Subcommand)]
pub enum Command {
    /// Write the test dataset, replacing that of the previous cycle.
    Fill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print the dataset's keys with their value digests and revisions.
    Dump,
    /// Delete all keys.
    Wipe,
    /// Check that a key can be written and deleted.
    Probe,
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Fill { cycle } => dataset::fill(cycle).await,
        Command::Dump => dataset::dump().await,
        Command::Wipe => dataset::wipe().await,
        Command::Probe => dataset::probe().await,
    }
}
