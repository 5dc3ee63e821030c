//! The client of a Redis or a Redis Cluster, and its test dataset.

mod attempt;
mod client;
mod cluster_view;
mod dataset;
mod describe;
mod dump;
mod inventory;
mod keys;
pub mod link;
mod probe;
mod read_back;
mod rights;
mod router;
mod sentinel;

use crate::output;
use crate::stores::credentials::prefixed;
use anyhow::Result;
use clap::Subcommand;
use gauntlet_recording::dataset::keys::OWN;

pub(super) use client::RedisClient as Client;
pub(super) use rights::CredentialsTrial;

#[derive(Subcommand)]
pub enum Command {
    /// Print what the application has in the store, with sizes and without values.
    Inventory(super::InventoryArgs),
    /// Write keys of every type to every shard, and print the count per shard.
    #[command(alias = "seed")]
    Fill {
        /// Each cycle writes new values to the same keys, adds keys, and deletes some of the previous cycle's.
        #[arg(long)]
        cycle: u32,
    },
    /// Print the dataset's keys with type, digest of the value, expiry and owner.
    #[command(alias = "contents")]
    Dump {
        /// Also print the keys with this prefix.
        #[arg(long)]
        prefix: Vec<String>,
    },
    /// Delete all keys of every shard.
    Wipe,
    /// Print the role, the peers and the settings of the server or Sentinel at `host:port`.
    Describe { address: String },
    /// Check that every primary accepts a write.
    Probe {
        /// `host:port` of the servers among which the primaries must be.
        members: Vec<String>,
    },
    /// Print the state of each node of the cluster, and how many slots accept a write.
    ClusterView,
}

pub(super) async fn run(command: Command) -> Result<()> {
    match command {
        Command::Inventory(_) => output::json(&inventory::read().await?),
        Command::Fill { cycle } => dataset::fill(&prefixed(OWN.trim_end_matches(':'))?, cycle).await,
        // The leading `*` matches any key prefix, since the dataset may have been written with credentials that require
        // another prefix than the current ones.
        Command::Dump { prefix } => dump::dump(&[vec![format!("*{OWN}")], prefix].concat()).await,
        Command::Wipe => dataset::wipe().await,
        Command::Describe { address } => output::json(&super::closed::or_closed(describe::describe(&address).await)?),
        Command::Probe { members } => probe::probe(&members).await,
        Command::ClusterView => output::json(&cluster_view::view().await?),
    }
}
