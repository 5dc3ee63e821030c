//! The clients of NATS with and without JetStream, and the test dataset of JetStream.

mod client;
mod consumer;
mod contents;
mod dataset;
mod deliveries;
mod dump;
mod inventory;
pub mod link;
mod peers;
mod rights;
mod supply;

use std::time::Duration;

use anyhow::Result;
use clap::Subcommand;

use crate::output;

pub(super) use client::new as client;
pub(super) use rights::CredentialsTrial;

/// How long a server that has just restarted may still answer with its state from before the crash. It does so until it
/// gets a heartbeat from the current leaders, which send one every second (`hbInterval` in nats-server's
/// `server/raft.go`). An answer is trusted once it has stayed the same for longer than this.
const STALE_ANSWERS: Duration = Duration::from_secs(2);

#[derive(Subcommand)]
pub enum Command {
    /// Print what the application has in the store, with sizes and without values.
    Inventory(super::InventoryArgs),
    /// Publish messages to each stream, and have consumers fetch and acknowledge some.
    Fill {
        #[arg(long, required = true)]
        stream: Vec<String>,
        #[arg(long)]
        cycle: u32,
    },
    /// Print every message of the streams, and the dataset's consumers.
    Dump {
        #[arg(long, required = true)]
        stream: Vec<String>,
    },
    /// Delete streams.
    Wipe {
        #[arg(long, required = true)]
        stream: Vec<String>,
    },
    /// Check that a replicated stream can be created and accepts a message.
    Probe,
    /// Print what the server at `HOST:PORT` says of itself and its peers.
    Describe { address: String },
    /// Write the test dataset to a dedicated stream, and to every stream that nobody consumes.
    Seed {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of all streams on disk.
    Contents,
    /// Create the missing streams that were asked for since the last call, and print their names.
    Supply {
        /// Keep recording requests even if no stream was created.
        #[arg(long)]
        begin: bool,
    },
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Inventory(_) => output::json(&inventory::read().await?),
        Command::Fill { stream, cycle } => dataset::fill(&stream, cycle).await,
        Command::Dump { stream } => dump::dump(&stream).await,
        Command::Seed { cycle } => contents::seed(cycle).await,
        Command::Contents => contents::print().await,
        Command::Supply { begin } => supply::supply(begin).await,
        Command::Wipe { stream } => dataset::wipe(&stream).await,
        Command::Describe { address } => output::json(&super::closed::or_closed(peers::describe(&address).await)?),
        Command::Probe => dataset::probe().await,
    }
}
