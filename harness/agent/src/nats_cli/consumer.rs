//! `nats consumer`.

use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use super::api::{Api, configuration, print_names};
use super::messages::print_body;
use super::stream::Removal;
use super::units;
use crate::output;

#[derive(Subcommand)]
pub(super) enum ConsumerCommand {
    /// Create a durable consumer.
    #[command(alias = "create")]
    Add(Box<Settings>),
    /// List the consumers of a stream.
    #[command(aliases = ["list", "report"])]
    Ls {
        stream: String,
        /// As JSON.
        #[arg(short, long)]
        json: bool,
        /// Print only names (the default).
        #[arg(short, long)]
        names: bool,
    },
    /// Print a consumer's configuration and state as JSON.
    Info {
        stream: String,
        name: String,
        /// Print JSON (the default).
        #[arg(short, long)]
        json: bool,
    },
    /// Print the next messages of a pull consumer, and acknowledge them.
    Next {
        stream: String,
        name: String,
        #[arg(long, default_value_t = 1)]
        count: u64,
        /// Print only the bodies (the default).
        #[arg(short, long)]
        raw: bool,
    },
    /// Remove a consumer.
    #[command(aliases = ["delete", "del"])]
    Rm {
        stream: String,
        #[command(flatten)]
        removal: Removal,
    },
}

/// Unset options take the server's defaults, except that the ack policy defaults to `explicit`.
#[derive(Args)]
#[command(allow_negative_numbers = true)]
pub(super) struct Settings {
    stream: String,
    /// Defaults to the name in `--config`.
    name: Option<String>,
    /// A JSON file with the configuration.
    #[arg(long)]
    config: Option<PathBuf>,
    /// The subject to which messages are pushed.
    #[arg(long)]
    target: Option<String>,
    #[arg(long)]
    deliver_group: Option<String>,
    #[arg(long, value_parser = ["all", "new", "last"])]
    deliver: Option<String>,
    #[arg(long, value_parser = ["explicit", "all", "none"])]
    ack: Option<String>,
    #[arg(long, value_parser = ["instant", "original"])]
    replay: Option<String>,
    #[arg(long)]
    filter: Option<String>,
    #[arg(long)]
    max_deliver: Option<i64>,
    #[arg(long)]
    max_pending: Option<i64>,
    #[arg(long, value_parser = units::nanoseconds)]
    wait: Option<u64>,
    #[arg(long = "backoff", value_parser = ["none"])]
    _backoff: Option<String>,
    /// Ignored: these only suppress the real command's prompts.
    #[arg(long = "defaults", aliases = ["pull", "no-headers-only"], action = clap::ArgAction::Count)]
    _answers: u8,
}

impl Settings {
    fn configuration(&self) -> Result<Value> {
        let options = json!({
            "durable_name": self.name, "deliver_subject": self.target, "deliver_group": self.deliver_group,
            "deliver_policy": self.deliver, "ack_policy": self.ack, "replay_policy": self.replay,
            "filter_subject": self.filter, "max_deliver": self.max_deliver, "max_ack_pending": self.max_pending,
            "ack_wait": self.wait,
        });
        configuration(json!({"ack_policy": "explicit"}), self.config.as_deref(), options)
    }
}

impl ConsumerCommand {
    pub async fn run(self, api: &Api) -> Result<()> {
        match self {
            Self::Add(settings) => {
                let stream = &settings.stream;
                let config = settings.configuration()?;
                let name = config["durable_name"].as_str().context("a consumer name is required")?;
                let subject = format!("CONSUMER.DURABLE.CREATE.{stream}.{name}");
                output::json(&api.call(&subject, json!({"stream_name": stream, "config": config})).await?)
            }
            Self::Ls { stream, json, names: _ } => {
                print_names(&api.names(&format!("CONSUMER.NAMES.{stream}"), "consumers").await?, json)
            }
            Self::Info { stream, name, json: _ } => {
                output::json(&api.call(&format!("CONSUMER.INFO.{stream}.{name}"), json!(null)).await?)
            }
            Self::Next { stream, name, count, raw: _ } => {
                for _ in 0..count {
                    take_next(api, &stream, &name).await?;
                }
                Ok(())
            }
            Self::Rm { stream, removal: Removal { name, force } } => {
                api.remove(&format!("CONSUMER.DELETE.{stream}.{name}"), force).await
            }
        }
    }
}

/// Fetches the consumer's next message, prints it and acknowledges it. The request needs its own inbox. The message
/// arrives under the subject to which it was published, so on the client's shared inbox it could not be matched to this
/// request.
async fn take_next(api: &Api, stream: &str, consumer: &str) -> Result<()> {
    let request = async_nats::Request::new().inbox(api.client.new_inbox()).timeout(Some(api.timeout));
    let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}");
    let message = api.client.send_request(subject, request).await.context("no message was received")?;
    let Some(acknowledge) = &message.reply else {
        bail!("no message was received: {}", message.description.unwrap_or_default());
    };
    print_body(&message)?;
    api.request(acknowledge, None, vec![]).await.map(drop)
}
