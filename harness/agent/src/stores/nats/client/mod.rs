//! The NATS client: publishes messages with unique ids to a replicated stream.
//!
//! If the outcome of a publish is unknown, the message is sent again with the same `Nats-Msg-Id`, as a careful client
//! would do. Within its duplicate window, the stream must not store the message twice.

mod read_back;

use async_trait::async_trait;
use parking_lot::Mutex;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use async_nats::jetstream;
use async_nats::jetstream::context::PublishErrorKind;
use async_nats::jetstream::message::PublishMessage;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use tokio_util::sync::CancellationToken;

use super::consumer::ConsumerClient;
use super::deliveries::DeliveryClient;
use super::peers;
use crate::client::config::Config;
use crate::client::recorder::{Completion, Recorder};
use crate::client::{Client, Workers};
use crate::lifecycle;
use crate::settings::env;
use crate::stores::credentials::prefixed;
use crate::stores::nats::link::{NatsSettings, ensure_stream, stored};

/// The number of workers that publish. Each has one message in flight at a time.
const PUBLISHERS: u32 = 4;

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NatsConfig {
    /// The stream, created if missing, and the subject to publish to.
    pub stream: String,
    pub subject: String,
    /// A durable consumer, created if missing, that fetches and acknowledges every message. If unset, nothing is
    /// consumed.
    pub consumer: Option<String>,
    /// The servers in the order in which they are tried. Defaults to the order in `NATS_URL`.
    pub order: Vec<String>,
    /// The number of servers, set only for NATS without JetStream. The client then only checks that messages on
    /// `subject` are delivered, and ignores the settings for streams.
    pub core_servers: Option<usize>,
}

impl Default for NatsConfig {
    fn default() -> Self {
        Self {
            stream: "GAUNTLET".into(),
            subject: "gauntlet.data".into(),
            consumer: None,
            order: vec![],
            core_servers: None,
        }
    }
}

pub struct NatsClient {
    settings: NatsSettings,
    config: NatsConfig,
    pause: Duration,
    op_timeout: Duration,
    verify_timeout: Duration,
    jetstream: Mutex<Option<jetstream::Context>>,
}

/// Creates the client for JetStream, or for core NATS if `core_servers` is set. The servers come from the environment.
///
/// # Errors
/// The settings are invalid.
pub fn new(config: &Config) -> Result<Arc<dyn Client>> {
    let mut nats_config: NatsConfig = config.store()?;
    nats_config.subject = prefixed(&nats_config.subject)?;
    let mut settings = NatsSettings::from_env(env)?;
    if let Some(servers) = nats_config.core_servers {
        return Ok(Arc::new(DeliveryClient::new(settings, servers, nats_config.subject, config)));
    }
    settings.servers.sort_by_key(|server| nats_config.order.iter().position(|listed| listed == server));
    Ok(Arc::new(NatsClient {
        settings,
        config: nats_config,
        pause: config.pause(),
        op_timeout: config.op_timeout(),
        verify_timeout: config.verify_timeout(),
        jetstream: Mutex::new(None),
    }))
}

impl NatsClient {
    fn consumer_client(&self, js: jetstream::Context, recorder: Arc<Recorder>) -> Option<ConsumerClient> {
        let durable = self.config.consumer.clone()?;
        Some(ConsumerClient {
            recorder,
            js,
            stream: self.config.stream.clone(),
            durable,
            first_process: PUBLISHERS,
            pause: self.pause,
            op_timeout: self.op_timeout,
        })
    }

    /// The shared connection, opened on first use. It reconnects automatically.
    pub async fn jetstream(&self) -> Result<jetstream::Context> {
        let existing = self.jetstream.lock().clone();
        if let Some(js) = existing {
            return Ok(js);
        }
        let client = self.settings.connect("gauntlet").await?;
        let js = jetstream::ContextBuilder::new().timeout(self.op_timeout).ack_timeout(self.op_timeout).build(client);
        *self.jetstream.lock() = Some(js.clone());
        Ok(js)
    }

    /// Publishes one message at a time, until `running` is cancelled.
    async fn work(
        self: Arc<Self>,
        js: jetstream::Context,
        recorder: Arc<Recorder>,
        process: u32,
        running: CancellationToken,
    ) -> Result<()> {
        let mut number = 0_u64;
        let mut is_outcome_known = true;
        while !running.is_cancelled() {
            if is_outcome_known {
                number += 1;
            }
            let msg_id = format!("{}:{process}:{number}", recorder.client());
            let config = &self.config;
            let op = Operation::Publish {
                stream: config.stream.clone(),
                subject: config.subject.clone(),
                msg_id: msg_id.clone(),
            };
            let id = recorder.invoke(process, &OperationGroup::Stream(config.stream.clone()), op)?;
            let completion = self.publish(&js, &msg_id).await;
            is_outcome_known = completion.outcome != gauntlet_histories::history::Outcome::Unknown;
            recorder.complete(id, completion)?;
            tokio::time::sleep(self.pause).await;
        }
        Ok(())
    }

    async fn publish(&self, js: &jetstream::Context, msg_id: &str) -> Completion {
        let message = PublishMessage::build().payload(msg_id.to_owned().into()).message_id(msg_id);
        let acknowledged = async {
            let sent = js.send_publish(self.config.subject.clone(), message).await?;
            sent.await
        };
        // Add an outer timeout, because the library's ack timeout does not apply while the connection's send buffer is
        // full.
        match tokio::time::timeout(self.op_timeout * 2, acknowledged).await {
            Ok(Ok(ack)) => match stored(ack) {
                Ok(ack) => Completion::ok(Reply::Publish { sequence: ack.sequence, duplicate: ack.duplicate }),
                Err(error) => Completion::unknown(error.to_string()),
            },
            // "No responders": no stream matched the subject, so the message was not stored.
            Ok(Err(error)) if error.kind() == PublishErrorKind::StreamNotFound => Completion::failed(error.to_string()),
            Ok(Err(error)) => Completion::unknown(error.to_string()),
            Err(_) => Completion::unknown("sending the message timed out"),
        }
    }
}

#[async_trait]
impl Client for NatsClient {
    /// Waits until the stream exists, then starts the workers.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        let js = lifecycle::retry_until_reached("nats", timeout, &running, || async {
            let js = self.jetstream().await?;
            let stream = self.settings.stream(&self.config.stream, &self.config.subject);
            ensure_stream(&js, stream)
                .await
                .with_context(|| format!("stream {} could neither be found nor created", self.config.stream))?;
            Ok::<_, anyhow::Error>(js)
        })
        .await?;
        let mut workers = Workers::new();
        if let Some(consumer_client) = self.consumer_client(js.clone(), recorder.clone()) {
            lifecycle::retry_until_reached("the consumer", timeout, &running, || consumer_client.consumer()).await?;
            workers.spawn(consumer_client.run(running.clone()));
        }
        for process in 0..PUBLISHERS {
            workers.spawn(self.clone().work(js.clone(), recorder.clone(), process, running.clone()));
        }
        Ok(workers)
    }

    /// Drains the consumer, then reads the whole stream.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        if let Some(consumer_client) = self.consumer_client(self.jetstream().await?, recorder.clone()) {
            consumer_client.drain(self.verify_timeout).await?;
        }
        read_back::dump(self, &self.config.stream, recorder, self.verify_timeout).await
    }

    /// Returns the server name of each member, and the replicas of every stream and consumer as their leaders see them.
    async fn peers(&self) -> Result<serde_json::Value> {
        peers::query(&self.settings, &self.jetstream().await?).await
    }
}
