//! `nats stream`.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use super::api::{Api, configuration, print_names};
use super::{restore, snapshot, units};
use crate::output;

#[derive(Subcommand)]
pub(super) enum StreamCommand {
    /// Create a stream.
    #[command(alias = "create")]
    Add(Settings),
    /// Change a stream.
    #[command(alias = "update")]
    Edit(Settings),
    /// Save a stream, with its consumers, into a directory.
    #[command(alias = "snapshot")]
    Backup {
        stream: String,
        directory: PathBuf,
        /// Without the consumers.
        #[arg(long)]
        no_consumers: bool,
    },
    /// Restore a stream from a directory: `restore DIRECTORY` or `restore STREAM DIRECTORY`.
    Restore {
        #[arg(required = true, num_args = 1..=2)]
        what: Vec<String>,
        /// Override the number of replicas.
        #[arg(long)]
        replicas: Option<usize>,
        /// Override the configuration with this JSON file.
        #[arg(long)]
        config: Option<PathBuf>,
    },
    /// List streams.
    #[command(aliases = ["list", "report"])]
    Ls {
        /// As JSON.
        #[arg(short, long)]
        json: bool,
        /// Print only names (the default).
        #[arg(short, long)]
        names: bool,
    },
    /// Print a stream's configuration and state as JSON.
    #[command(alias = "state")]
    Info {
        stream: String,
        /// Print JSON (the default).
        #[arg(short, long)]
        json: bool,
    },
    /// Print the message with this sequence.
    Get { stream: String, sequence: u64 },
    /// Remove all messages of a stream.
    Purge(Removal),
    /// Remove a stream and its messages.
    #[command(aliases = ["delete", "del"])]
    Rm(Removal),
}

#[derive(Args)]
pub(super) struct Removal {
    pub name: String,
    /// Required, since there is no confirmation prompt.
    #[arg(short, long)]
    pub force: bool,
}

/// Unset options keep their current value, or take the server's default.
#[derive(Args)]
#[command(allow_negative_numbers = true)]
pub(super) struct Settings {
    /// Defaults to the name in `--config`.
    name: Option<String>,
    /// A JSON file with the configuration.
    #[arg(long)]
    config: Option<PathBuf>,
    #[arg(long, value_delimiter = ',')]
    subjects: Option<Vec<String>>,
    #[arg(long)]
    description: Option<String>,
    #[arg(long, value_parser = ["file", "memory"])]
    storage: Option<String>,
    #[arg(long)]
    replicas: Option<u32>,
    #[arg(long, value_parser = ["limits", "interest", "work", "workq", "workqueue"])]
    retention: Option<String>,
    #[arg(long, value_parser = ["old", "new"])]
    discard: Option<String>,
    #[arg(long)]
    max_msgs: Option<i64>,
    #[arg(long)]
    max_msgs_per_subject: Option<i64>,
    #[arg(long)]
    max_consumers: Option<i64>,
    #[arg(long, value_parser = units::bytes)]
    max_bytes: Option<i64>,
    #[arg(long, value_parser = units::bytes)]
    max_msg_size: Option<i64>,
    #[arg(long, value_parser = units::nanoseconds)]
    max_age: Option<u64>,
    #[arg(long, value_parser = units::nanoseconds)]
    dupe_window: Option<u64>,
    #[arg(long)]
    allow_rollup: bool,
    #[arg(long)]
    allow_direct: bool,
    #[arg(long)]
    deny_delete: bool,
    #[arg(long)]
    deny_purge: bool,
    /// Ignored: these only suppress the real command's prompts.
    #[arg(
        long = "defaults",
        short = 'f',
        aliases = ["force", "ack", "json", "no-allow-rollup", "no-allow-direct", "no-deny-delete", "no-deny-purge"],
        action = clap::ArgAction::Count
    )]
    _answers: u8,
}

impl Settings {
    /// Applies these settings on top of `base`.
    fn applied_to(&self, base: Value) -> Result<Value> {
        let retention = self
            .retention
            .as_deref()
            .map(|retention| if retention.starts_with("work") { "workqueue" } else { retention });
        let options = json!({
            "name": self.name, "subjects": self.subjects, "description": self.description, "storage": self.storage,
            "num_replicas": self.replicas, "retention": retention, "discard": self.discard, "max_msgs": self.max_msgs,
            "max_msgs_per_subject": self.max_msgs_per_subject, "max_consumers": self.max_consumers,
            "max_bytes": self.max_bytes, "max_msg_size": self.max_msg_size, "max_age": self.max_age,
            "duplicate_window": self.dupe_window, "allow_rollup_hdrs": self.allow_rollup.then_some(true),
            "allow_direct": self.allow_direct.then_some(true), "deny_delete": self.deny_delete.then_some(true),
            "deny_purge": self.deny_purge.then_some(true),
        });
        configuration(base, self.config.as_deref(), options)
    }

    fn name(&self) -> Result<String> {
        match self.applied_to(json!({}))?["name"].as_str() {
            Some(name) => Ok(name.to_owned()),
            None => bail!("a stream name is required"),
        }
    }
}

impl StreamCommand {
    pub async fn run(self, api: &Api) -> Result<()> {
        let info = async |stream: &str| api.call(&format!("STREAM.INFO.{stream}"), json!(null)).await;
        match self {
            Self::Add(settings) => {
                let name = settings.name()?;
                let config = settings.applied_to(json!({}))?;
                output::json(&api.call(&format!("STREAM.CREATE.{name}"), config).await?)
            }
            Self::Edit(settings) => {
                let name = settings.name()?;
                let config = settings.applied_to(info(&name).await?["config"].take())?;
                output::json(&api.call(&format!("STREAM.UPDATE.{name}"), config).await?)
            }
            Self::Backup { stream, directory, no_consumers } => {
                snapshot::save(api, &stream, &directory, no_consumers).await
            }
            Self::Restore { what, replicas, config } => {
                let (stream, directory) = match &what[..] {
                    [stream, directory] => (Some(stream.clone()), directory),
                    [directory] => (None, directory),
                    _ => bail!("a directory to restore from is required"),
                };
                let request = restore::Request { stream, replicas, config, ..restore::Request::new(directory.into()) };
                restore::restore_stream(&api.client, &request, api.timeout).await
            }
            Self::Ls { json, names: _ } => print_names(&api.names("STREAM.NAMES", "streams").await?, json),
            Self::Info { stream, json: _ } => output::json(&info(&stream).await?),
            Self::Get { stream, sequence } => output::line(api.stored(&stream, json!({"seq": sequence})).await?.1),
            Self::Purge(Removal { name, force }) => api.remove(&format!("STREAM.PURGE.{name}"), force).await,
            Self::Rm(Removal { name, force }) => api.remove(&format!("STREAM.DELETE.{name}"), force).await,
        }
    }
}
