//! The client of JetStream, and its test dataset.

mod client;
mod consumer;
mod dataset;
mod dump;
pub mod link;
mod peers;

use anyhow::Result;
use clap::Subcommand;

pub(super) use client::NatsClient as Client;

#[derive(Subcommand)]
pub enum Command {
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
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Fill { stream, cycle } => dataset::fill(&stream, cycle).await,
        Command::Dump { stream } => dump::dump(&stream).await,
        Command::Wipe { stream } => dataset::wipe(&stream).await,
        Command::Probe => dataset::probe().await,
    }
}
