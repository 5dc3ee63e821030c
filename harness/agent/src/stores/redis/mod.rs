//! The client of a Redis or a Redis Cluster, and its test dataset.

mod attempt;
mod client;
mod cluster_view;
mod dataset;
mod dump;
mod keys;
pub mod link;
mod probe;
mod read_back;
mod router;
mod sentinel;

use crate::output;
use anyhow::Result;
use clap::Subcommand;
use gauntlet_core::dataset::keys::OWN;
use std::time::Duration;

pub(super) use client::RedisClient as Client;

#[derive(Subcommand)]
pub enum Command {
    /// Write keys of every type to every shard, and print the count per shard.
    Fill {
        /// Each cycle writes new values to the same keys, adds keys, and deletes some of the previous cycle's.
        #[arg(long)]
        cycle: u32,
    },
    /// Print the dataset's keys with type, digest of the value, expiry and owner.
    Dump {
        /// Also print the keys with this prefix.
        #[arg(long)]
        prefix: Vec<String>,
    },
    /// Check that every primary accepts a write, and print how the servers persist data.
    Probe {
        /// `host:port` of the servers among which the primaries must be.
        members: Vec<String>,
    },
    /// Print each node's view of the cluster, and the result of a write to each shard.
    ClusterView {
        /// Timeout of one query to one node, in milliseconds.
        #[arg(long, default_value_t = 2000)]
        timeout_ms: u64,
    },
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Fill { cycle } => dataset::fill(OWN.trim_end_matches(':'), cycle).await,
        Command::Dump { prefix } => dump::dump(&[vec![OWN.to_owned()], prefix].concat()).await,
        Command::Probe { members } => probe::probe(&members).await,
        Command::ClusterView { timeout_ms } => {
            output::json(&cluster_view::view(Duration::from_millis(timeout_ms)).await?)
        }
    }
}
