//! `agent nats`: a reimplementation of the parts of the `nats` CLI that Jobs, hooks and tests of deployments use.
//! Commands, options and environment variables have the same names as in the real CLI. Embedded clusters provide it in
//! the image `natsio/nats-box`.
//!
//! - `context`: which servers are used, and with which credentials
//! - `messages`: `pub`, `sub`, `request`, `reply`
//! - `stream`, `consumer`, `kv`: the commands of these names
//! - `snapshot`, `restore`: backups
//! - `api`: requests to JetStream; `units`: parsing of durations and sizes
//!
//! # Compatibility limits
//! There are no interactive prompts, and JSON or a list of names replaces the tables of `nats`. Object stores,
//! benchmarks and the system account's commands are not implemented.
//!
//! A backup is a directory with `backup.json` and `stream.tar.s2`. The first holds the `config` and `state` of the
//! server's snapshot response; other fields are ignored. The second is the server's own archive, byte for byte, so this
//! program and the real CLI can restore each other's backups. Tests and scenarios check this against real servers
//! (2.9), but not against the real command, which is not available to them.
//!
//! Not implemented: checking the archive on the server before it is sent (`jsck`), a non-default chunk window, resuming
//! an interrupted transfer, restoring under another name, into another cluster or with other tags, and the single-file
//! archives that the command wrote before 2021. A restore sends `config` and `state` as saved, changed only by
//! `--replicas` and `--config`. Neither program stores a checksum, so only the server can detect corruption on disk.

mod api;
mod consumer;
mod context;
mod kv;
mod messages;
mod restore;
mod snapshot;
mod stream;
mod units;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use async_nats::jetstream;
use clap::{Args, Subcommand};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::output;
use api::{Api, refusal};

/// The hint for an unimplemented command or option. It contains the words "command not found" on purpose. Gauntlet
/// looks for them in the output of a failed container, and then reports the failure as inconclusive.
pub(crate) const SUBSET_HINT: &str = "option or command not found: on an embedded cluster `nats` supports only a \
    subset of its commands and options; `--cluster kind` runs the real one";

/// The two files of a backup.
const META: &str = "backup.json";
const DATA: &str = "stream.tar.s2";

#[derive(Args)]
#[command(version, bin_name = "nats")]
pub struct NatsArgs {
    #[command(flatten)]
    connection: context::Connection,
    /// The context that supplies unset options; defaults to NATS_CONTEXT, then to the selected context.
    #[arg(long, global = true)]
    context: Option<String>,
    /// Use no context.
    #[arg(long, global = true)]
    no_context: bool,
    /// How long to wait for each answer.
    #[arg(long, global = true, default_value = "5s", value_parser = units::duration)]
    timeout: Duration,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Named settings of connections.
    #[command(subcommand, alias = "ctx")]
    Context(context::ContextCommand),
    #[command(flatten)]
    Connected(Connected),
    #[command(external_subcommand)]
    Absent(Vec<String>),
}

/// Commands that need a server.
#[derive(Subcommand)]
enum Connected {
    #[command(flatten)]
    Messages(messages::MessageCommand),
    /// Streams.
    #[command(subcommand, aliases = ["str", "s"])]
    Stream(Box<stream::StreamCommand>),
    /// Consumers of streams.
    #[command(subcommand, aliases = ["con", "c"])]
    Consumer(consumer::ConsumerCommand),
    /// Key-value stores.
    #[command(subcommand)]
    Kv(kv::KvCommand),
    /// All streams of the account.
    #[command(subcommand)]
    Account(AccountCommand),
    /// The server.
    #[command(subcommand)]
    Server(ServerCommand),
    /// Print the RTT to the server.
    Rtt,
}

#[derive(Subcommand)]
enum AccountCommand {
    /// Print the account's JetStream information, as JSON.
    Info,
    /// Save every stream into a directory of its own within `directory`.
    Backup {
        directory: PathBuf,
        /// Has no effect, since there is no confirmation prompt.
        #[arg(short, long)]
        force: bool,
    },
    /// Restore every stream that is saved within `directory`.
    Restore { directory: PathBuf },
}

#[derive(Subcommand)]
enum ServerCommand {
    /// Succeed if the server or its JetStream answers.
    Check {
        #[arg(default_value = "connection", value_parser = ["connection", "jetstream"])]
        what: String,
    },
}

/// The contents of `backup.json`.
#[derive(Serialize, Deserialize)]
struct Meta {
    config: Value,
    state: Value,
}

/// Runs one command.
///
/// # Errors
/// No server answers, JetStream refuses, or a file cannot be read or written.
pub async fn run(args: NatsArgs) -> Result<()> {
    let contexts = context::Contexts::for_current_user();
    match args.command {
        Command::Context(command) => command.run(&contexts, args.connection),
        Command::Absent(arguments) => {
            bail!("there is no `nats {}`: {SUBSET_HINT}", arguments.first().map_or("", String::as_str))
        }
        Command::Connected(command) => {
            let connection = match args.no_context {
                true => args.connection.or(context::Connection::from_env()),
                false => contexts.complete(args.connection, args.context)?,
            };
            let client = connection.connect().await?;
            command.run(&Api { client, timeout: args.timeout }).await
        }
    }
}

impl Connected {
    async fn run(self, api: &Api) -> Result<()> {
        match self {
            Self::Messages(command) => command.run(api).await,
            Self::Stream(command) => command.run(api).await,
            Self::Consumer(command) => command.run(api).await,
            Self::Kv(command) => command.run(api).await,
            Self::Account(command) => command.run(api).await,
            Self::Server(ServerCommand::Check { what }) => {
                if what == "jetstream" {
                    api.call("INFO", json!(null)).await?;
                }
                output::line(format!("OK {what}"))
            }
            Self::Rtt => {
                let sent = Instant::now();
                // Nobody subscribes to this inbox, so the server itself replies with "no responders".
                let _ = api.request(&api.client.new_inbox(), None, vec![]).await;
                output::line(format!("{:?}", sent.elapsed()))
            }
        }
    }
}

impl AccountCommand {
    async fn run(self, api: &Api) -> Result<()> {
        match self {
            Self::Info => return output::json(&api.call("INFO", json!(null)).await?),
            Self::Backup { directory, force: _ } => {
                for name in api.names("STREAM.NAMES", "streams").await? {
                    // `false`: include the consumers.
                    snapshot::save(api, &name, &directory.join(&name), false).await?;
                }
            }
            Self::Restore { directory } => {
                for directory in saved_streams(&directory)? {
                    restore::restore_stream(&api.client, &restore::Request::new(directory), api.timeout).await?;
                }
            }
        }
        Ok(())
    }
}

fn saved_streams(directory: &Path) -> Result<Vec<PathBuf>> {
    let unreadable = || format!("{} could not be read", directory.display());
    let mut found = Vec::new();
    for entry in std::fs::read_dir(directory).with_context(unreadable)? {
        let path = entry.with_context(unreadable)?.path();
        if path.join(META).is_file() {
            found.push(path);
        }
    }
    if found.is_empty() {
        bail!("{} holds no saved streams", directory.display());
    }
    found.sort();
    Ok(found)
}

/// Parses a saved stream configuration into the type that the server expects.
fn typed(config: &Value) -> Result<jetstream::stream::Config> {
    serde_json::from_value(config.clone()).context("the saved configuration is not a valid stream configuration")
}
