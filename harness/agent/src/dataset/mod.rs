//! `agent dataset`: writes test datasets for backup scenarios, and reads them back.
//!
//! - [`redis`]: keys of every type on every shard; [`redis_read`]: reading them back
//! - [`nats`]: messages and consumers in streams; [`nats_read`]: reading them back
//! - [`postgres`]: rows in tables of two schemas; [`postgres_read`]: digests of these and all other tables
//! - [`etcd`]: keys with several revisions
//! - [`notes`]: marker files that pods write for each other
//! - [`files`]: folder listings; [`cut`]: damaging files; [`room`]: volume capacity
//! - [`bytes`]: deterministic content derived from names

mod bytes;
mod cut;
mod etcd;
mod files;
mod nats;
mod nats_read;
mod notes;
mod postgres;
mod postgres_read;
mod redis;
mod redis_read;
mod room;

use anyhow::Result;
use clap::Subcommand;
use gauntlet_core::dataset::damage::Damage;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Subcommand)]
pub enum DatasetCommand {
    /// Write keys of every type to every shard that the environment names, and print the count per shard.
    RedisFill {
        /// Prefix of all keys.
        #[arg(long)]
        prefix: String,
        /// Each cycle writes new values to the same keys, adds keys, and deletes some of the previous cycle's.
        #[arg(long)]
        cycle: u32,
    },
    /// Print every key below the prefixes with type, digest of its value, expiry and owner.
    RedisDump {
        #[arg(long, required = true)]
        prefix: Vec<String>,
    },
    /// Publish messages to each stream, and have consumers fetch and acknowledge some.
    NatsFill {
        #[arg(long, required = true)]
        stream: Vec<String>,
        #[arg(long)]
        cycle: u32,
    },
    /// Print every message of the streams, and the dataset's consumers.
    NatsDump {
        #[arg(long, required = true)]
        stream: Vec<String>,
    },
    /// Delete streams.
    NatsWipe {
        #[arg(long, required = true)]
        stream: Vec<String>,
    },
    /// Check that a replicated stream can be created and accepts a message.
    NatsProbe,
    /// Write rows of many types to PostgreSQL tables, replacing those of the previous cycle.
    PostgresFill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset's tables and sequences.
    PostgresDump {
        /// Include all other tables and sequences.
        #[arg(long)]
        everything: bool,
    },
    /// Drop all tables, views and sequences of a database.
    PostgresWipe,
    /// Check that a table can be created and accepts a row.
    PostgresProbe,
    /// Print the PostgreSQL server's current time, once the write-ahead log up to that time is archived.
    PostgresMoment {
        #[arg(long)]
        within_seconds: u64,
    },
    /// Write keys to etcd, replacing those of the previous cycle.
    EtcdFill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print the dataset's keys with their value digests and revisions.
    EtcdDump,
    /// Delete all keys of an etcd.
    EtcdWipe,
    /// Check that a key can be written and deleted.
    EtcdProbe,
    /// List a folder recursively, with sizes.
    Files { folder: PathBuf },
    /// Damage the file at PATH below ROOT, or the largest file if PATH is a folder.
    Cut {
        root: PathBuf,
        path: PathBuf,
        /// The kind of damage: truncate to `half`, truncate to `empty`, or change the `last-byte`.
        #[arg(long, default_value_t)]
        damage: Damage,
    },
    /// Repair a damaged file.
    Mend { root: PathBuf, path: PathBuf },
    /// Print the size and digest of the file that `cut` would damage.
    Digest { root: PathBuf, path: PathBuf },
    /// Print how many bytes fit into a volume.
    Measure {
        folder: PathBuf,
        /// Maximum number of bytes to write.
        #[arg(long)]
        at_most: u64,
    },
    /// Write a text to a file of a volume.
    WriteNote { folder: PathBuf, name: String, text: String },
    /// Print the text of a file of a volume.
    ReadNote { folder: PathBuf, name: String },
    /// Wait for SIGTERM, then list a folder recursively, with sizes.
    Watch { folder: PathBuf },
}

/// Runs one command.
///
/// # Errors
/// An operation on the store or the folder failed.
pub async fn run(command: DatasetCommand) -> Result<()> {
    match command {
        DatasetCommand::RedisFill { prefix, cycle } => redis::fill(&prefix, cycle).await,
        DatasetCommand::RedisDump { prefix } => redis_read::dump(&prefix).await,
        DatasetCommand::NatsFill { stream, cycle } => nats::fill(&stream, cycle).await,
        DatasetCommand::NatsDump { stream } => nats_read::dump(&stream).await,
        DatasetCommand::NatsWipe { stream } => nats::wipe(&stream).await,
        DatasetCommand::NatsProbe => nats::probe().await,
        DatasetCommand::PostgresFill { cycle } => postgres::fill(cycle).await,
        DatasetCommand::PostgresDump { everything } => postgres_read::dump(everything).await,
        DatasetCommand::PostgresWipe => postgres::wipe().await,
        DatasetCommand::PostgresProbe => postgres::probe().await,
        DatasetCommand::PostgresMoment { within_seconds } => {
            postgres::moment(Duration::from_secs(within_seconds)).await
        }
        DatasetCommand::EtcdFill { cycle } => etcd::fill(cycle).await,
        DatasetCommand::EtcdDump => etcd::dump().await,
        DatasetCommand::EtcdWipe => etcd::wipe().await,
        DatasetCommand::EtcdProbe => etcd::probe().await,
        DatasetCommand::Files { folder } => files::list(&folder),
        DatasetCommand::Cut { root, path, damage } => cut::cut(&root, &path, damage),
        DatasetCommand::Mend { root, path } => cut::mend(&root, &path),
        DatasetCommand::Digest { root, path } => cut::digest(&root, &path),
        DatasetCommand::Measure { folder, at_most } => room::measure(&folder, at_most),
        DatasetCommand::WriteNote { folder, name, text } => notes::write(&folder, &name, &text),
        DatasetCommand::ReadNote { folder, name } => notes::print(&folder, &name),
        DatasetCommand::Watch { folder } => room::watch(&folder).await,
    }
}
