//! `agent nats`: the commands of `nats` that jobs, hooks and tests of deployments use, with its names for commands, options and
//! environment variables. Embedded clusters have it in the image `natsio/nats-box`.
//!
//! - `context`: which servers are used, and with which credentials
//! - `messages`: `pub`, `sub`, `request`, `reply`
//! - `stream`, `consumer`, `kv`: the commands of these names
//! - `snapshot`, `restore`: backups
//! - `api`: requests to JetStream; `units`: durations and sizes as options have them
//!
//! # Where compatibility ends
//! Nothing is asked interactively, and what `nats` shows as a table is JSON or a list of names. Object stores, benchmarks and the
//! commands of the system account are absent.
//!
//! A backup is a folder with `backup.json` and `stream.tar.s2`. The first holds what the server answered to the request
//! for a snapshot (its `config` and `state`; everything else in it is passed over), the second the server's own archive,
//! byte for byte, so what one program wrote the other can send back. Tests and scenarios try this against real servers
//! (2.9), never against the real command, which they do not have.
//!
//! Not done: checking the archive on the server before it is sent (`jsck`), another window of chunks than the server's
//! default, taking up a transfer that broke off, restoring under another name, into another cluster or with other tags,
//! and archives within one file as the command made them before 2021. A restore sends `config` and `state` as they were
//! saved, with `--replicas` and `--config` as the only changes. Neither program keeps a checksum: what was damaged on
//! disk only the server may notice.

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

/// For whoever asks for what is absent.
pub(crate) const IS_A_PART: &str =
    "on an embedded cluster `nats` has only a part of its commands and options; `--cluster kind` runs the real one";

/// The two files of a backup.
const META: &str = "backup.json";
const DATA: &str = "stream.tar.s2";

#[derive(Args)]
#[command(version, bin_name = "nats")]
pub struct NatsArgs {
    #[command(flatten)]
    connection: context::Connection,
    /// The context that has what the options leave open; else NATS_CONTEXT, or the selected one.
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
    /// Print the time of a round trip to the server.
    Rtt,
}

#[derive(Subcommand)]
enum AccountCommand {
    /// Print what JetStream says of the account, as JSON.
    Info,
    /// Save every stream into a folder of its own within `folder`.
    Backup { folder: PathBuf },
    /// Make every stream that is saved within `folder`.
    Restore { folder: PathBuf },
}

#[derive(Subcommand)]
enum ServerCommand {
    /// Succeed if the server or its JetStream answers.
    Check {
        #[arg(default_value = "connection", value_parser = ["connection", "jetstream"])]
        what: String,
    },
}

/// What `backup.json` holds.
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
    let contexts = context::Contexts::of_user();
    match args.command {
        Command::Context(command) => command.run(&contexts, args.connection),
        Command::Absent(words) => bail!("there is no `nats {}`: {IS_A_PART}", words.first().map_or("", String::as_str)),
        Command::Connected(command) => {
            let connection = match args.no_context {
                true => args.connection.or(context::Connection::of_environment()),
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
                    api.ask("INFO", json!(null)).await?;
                }
                output::line(format!("OK {what}"))
            }
            Self::Rtt => {
                let sent = Instant::now();
                // The server answers that nobody listens.
                let _ = api.request(&api.client.new_inbox(), None, vec![]).await;
                output::line(format!("{:?}", sent.elapsed()))
            }
        }
    }
}

impl AccountCommand {
    async fn run(self, api: &Api) -> Result<()> {
        match self {
            Self::Info => return output::json(&api.ask("INFO", json!(null)).await?),
            Self::Backup { folder } => {
                for name in api.names("STREAM.NAMES", "streams").await? {
                    snapshot::save(&api.client, &name, &folder.join(&name), false, api.timeout).await?;
                }
            }
            Self::Restore { folder } => {
                for folder in saved_streams(&folder)? {
                    restore::make(&api.client, &restore::Request::of(folder), api.timeout).await?;
                }
            }
        }
        Ok(())
    }
}

fn saved_streams(folder: &Path) -> Result<Vec<PathBuf>> {
    let unreadable = || format!("{} could not be read", folder.display());
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).with_context(unreadable)? {
        let path = entry.with_context(unreadable)?.path();
        if path.join(META).is_file() {
            found.push(path);
        }
    }
    if found.is_empty() {
        bail!("{} holds no saved streams", folder.display());
    }
    found.sort();
    Ok(found)
}

/// A stream's configuration as the server wants it in a request.
fn typed(config: &Value) -> Result<jetstream::stream::Config> {
    serde_json::from_value(config.clone()).context("the saved configuration is not that of a stream")
}
