//! `nats pub`, `sub`, `request` and `reply`.

use std::io::Read;

use anyhow::{Context, Result};
use async_nats::{HeaderMap, HeaderName, HeaderValue, Message, Subscriber};
use clap::{Args, Subcommand};
use futures::StreamExt;

use super::api::{Api, accepted};
use crate::output;

#[derive(Subcommand)]
pub(super) enum MessageCommand {
    /// Publish a message.
    #[command(alias = "publish")]
    Pub {
        #[command(flatten)]
        message: Outgoing,
        /// Wait until a stream has stored it.
        #[arg(short = 'J', long)]
        jetstream: bool,
    },
    /// Send a request and print its answer.
    #[command(alias = "req")]
    Request(Outgoing),
    /// Print messages.
    #[command(alias = "subscribe")]
    Sub {
        #[command(flatten)]
        incoming: Incoming,
        /// Print only the bodies.
        #[arg(short, long)]
        raw: bool,
    },
    /// Answer requests.
    Reply {
        #[command(flatten)]
        incoming: Incoming,
        body: Option<String>,
        /// Reply with each request's own body.
        #[arg(long)]
        echo: bool,
    },
}

#[derive(Args)]
pub(super) struct Outgoing {
    subject: String,
    /// Defaults to standard input. `{{Count}}` is replaced by the message number.
    body: Option<String>,
    #[arg(long, default_value_t = 1)]
    count: u64,
    /// `NAME:VALUE`
    #[arg(short = 'H', long)]
    header: Vec<String>,
    /// Ignored: replies are always printed raw.
    #[arg(short, long)]
    raw: bool,
}

#[derive(Args)]
pub(super) struct Incoming {
    subject: String,
    /// Exit after this many messages.
    #[arg(long)]
    count: Option<usize>,
    #[arg(long)]
    queue: Option<String>,
}

impl MessageCommand {
    pub async fn run(self, api: &Api) -> Result<()> {
        match self {
            Self::Pub { message, jetstream: true } => {
                for body in message.bodies()? {
                    output::line(accepted(
                        &api.request(&message.subject, Some(message.headers()?), body).await?.payload,
                    )?)?;
                }
            }
            Self::Pub { message, jetstream: false } => {
                for body in message.bodies()? {
                    let sent =
                        api.client.publish_with_headers(message.subject.clone(), message.headers()?, body.into());
                    sent.await.context("the message could not be sent")?;
                }
            }
            Self::Request(message) => {
                for body in message.bodies()? {
                    print_body(&api.request(&message.subject, Some(message.headers()?), body).await?)?;
                }
            }
            Self::Sub { incoming, raw } => {
                let mut messages = incoming.subscribe(api).await?.enumerate();
                while let Some((index, message)) = messages.next().await {
                    if !raw {
                        output::line(format!("[#{}] Received on {:?}", index + 1, message.subject.as_str()))?;
                    }
                    print_body(&message)?;
                }
            }
            Self::Reply { incoming, body, echo } => {
                let mut requests = incoming.subscribe(api).await?;
                while let Some(Message { reply, payload, .. }) = requests.next().await {
                    let Some(reply) = reply else { continue };
                    let answer = if echo { payload } else { body.clone().unwrap_or_default().into() };
                    api.client.publish(reply, answer).await.context("the answer could not be sent")?;
                }
            }
        }
        api.client.flush().await.context("a message may not have been sent")
    }
}

impl Outgoing {
    fn bodies(&self) -> Result<impl Iterator<Item = Vec<u8>>> {
        let body = given_or_read(self.body.clone())?;
        Ok((1..=self.count).map(move |number| match std::str::from_utf8(&body) {
            Ok(text) => text.replace("{{Count}}", &number.to_string()).into_bytes(),
            Err(_) => body.clone(),
        }))
    }

    fn headers(&self) -> Result<HeaderMap> {
        let mut headers = HeaderMap::new();
        for header in &self.header {
            let (name, value) = header.split_once(':').with_context(|| format!("{header:?} is not NAME:VALUE"))?;
            headers.append(name.trim().parse::<HeaderName>()?, value.trim().parse::<HeaderValue>()?);
        }
        Ok(headers)
    }
}

impl Incoming {
    async fn subscribe(self, api: &Api) -> Result<futures::stream::Take<Subscriber>> {
        let subscriber = match self.queue {
            Some(queue) => api.client.queue_subscribe(self.subject, queue).await,
            None => api.client.subscribe(self.subject).await,
        };
        Ok(subscriber.context("the subscription failed")?.take(self.count.unwrap_or(usize::MAX)))
    }
}

/// Returns the argument if it was given. Otherwise reads standard input.
pub(super) fn given_or_read(argument: Option<String>) -> Result<Vec<u8>> {
    let Some(argument) = argument else {
        let mut read = Vec::new();
        std::io::stdin().read_to_end(&mut read).context("standard input could not be read")?;
        return Ok(read);
    };
    Ok(argument.into_bytes())
}

pub(super) fn print_body(message: &Message) -> Result<()> {
    output::line(String::from_utf8_lossy(&message.payload))
}
