//! The test dataset for NATS: messages with headers in existing streams, and consumers that have acknowledged some of
//! them.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use async_nats::HeaderMap;
use async_nats::jetstream;
use async_nats::jetstream::consumer::{AckPolicy, Consumer, pull};
use async_nats::jetstream::stream::Stream;
use futures::StreamExt;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::dataset::bytes;
use crate::lifecycle;
use crate::output;
use crate::settings::env;
use crate::stores::credentials::prefixed;
use crate::stores::nats::link::{NatsSettings, ensure_stream, is_missing, stored};

/// The number of messages that each writing of the dataset adds to each stream.
const MESSAGES_PER_STREAM: usize = 30;

/// Number of messages delivered to a consumer. Some in the middle stay unacknowledged, so that the ack floor is below
/// the last acknowledged message.
const DELIVERED: usize = 10;

/// The header that marks the dataset's messages. Its value is the *cycle*: the number of the dataset's version.
pub const HEADER: &str = "Gauntlet-Kept";

/// Name prefix of the dataset's consumers.
pub const CONSUMER: &str = "gauntlet-kept";

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to retry the first connection. NetworkPolicies may not allow a new pod's traffic yet, and a server may be
/// briefly down.
const REACHED_WITHIN: Duration = Duration::from_secs(20);

/// How often to retry a fetch while a new consumer has no leader. There is no way to wait for the election itself.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

pub async fn connect() -> Result<(NatsSettings, jetstream::Context)> {
    let settings = NatsSettings::from_env(env)?;
    let never_cancelled = CancellationToken::new();
    let client =
        lifecycle::retry_until_reached("NATS", REACHED_WITHIN, &never_cancelled, || settings.connect("dataset"))
            .await?;
    Ok((settings, jetstream::ContextBuilder::new().timeout(REQUEST_TIMEOUT).ack_timeout(REQUEST_TIMEOUT).build(client)))
}

/// Publishes a cycle's messages to each stream, and has the stream's consumers fetch some.
pub async fn fill(streams: &[String], cycle: u32) -> Result<()> {
    let (_, js) = connect().await?;
    let mut written = Vec::new();
    for name in streams {
        let stream = js.get_stream(name).await.with_context(|| format!("stream {name} does not answer"))?;
        let subject = fill_stream(&js, &stream, cycle).await?;
        written.push(json!({"stream": name, "subject": subject, "messages": MESSAGES_PER_STREAM}));
    }
    output::json(&written)
}

/// Writes the dataset's messages and consumers to one stream. Returns the subject of the messages.
pub async fn fill_stream(js: &jetstream::Context, stream: &Stream, cycle: u32) -> Result<String> {
    let config = &stream.cached_info().config;
    let subject = concrete_subject(config.subjects.first().context("the stream has no subject")?);
    for number in 0..MESSAGES_PER_STREAM {
        publish(js, &config.name, &subject, cycle, number).await?;
    }
    consume(stream).await.with_context(|| format!("consumers of {}", config.name))?;
    Ok(subject)
}

/// Returns a subject that matches a stream's subject pattern. For example, `job.>` gives `job.gauntlet-kept`.
fn concrete_subject(pattern: &str) -> String {
    let tokens = pattern.split('.').map(|token| if matches!(token, "*" | ">") { "gauntlet-kept" } else { token });
    tokens.collect::<Vec<&str>>().join(".")
}

async fn publish(js: &jetstream::Context, stream: &str, subject: &str, cycle: u32, number: usize) -> Result<()> {
    let name = format!("{stream}/{cycle}/{number}");
    let mut headers = HeaderMap::new();
    headers.insert(HEADER, cycle.to_string());
    headers.insert(async_nats::header::NATS_MESSAGE_ID, format!("kept:{name}"));
    headers.append("Gauntlet-Twice", "one");
    headers.append("Gauntlet-Twice", name.as_str());
    let payload = bytes::generate(&name, if number == 0 { 0 } else { 512 });
    let sent = js.publish_with_headers(subject.to_owned(), headers, payload.into()).await;
    let acknowledged = sent.with_context(|| format!("publishing to {subject} failed"))?.await;
    let acknowledged = acknowledged.with_context(|| format!("a message to {subject} was not acknowledged"))?;
    let acknowledged = stored(acknowledged)?;
    ensure!(acknowledged.stream == stream, "{subject} went to stream {}, not {stream}", acknowledged.stream);
    Ok(())
}

/// Creates two consumers: one fetches messages and acknowledges most, the other fetches none. Both inherit the stream's
/// replica count.
async fn consume(stream: &Stream) -> Result<()> {
    let config = |name: &str| pull::Config {
        durable_name: Some(format!("{CONSUMER}-{name}")),
        ack_policy: AckPolicy::Explicit,
        ack_wait: Duration::from_secs(3600),
        ..pull::Config::default()
    };
    stream
        .get_or_create_consumer(&format!("{CONSUMER}-fresh"), config("fresh"))
        .await
        .context("the consumer cannot be created")?;
    let consumer = stream.get_or_create_consumer(&format!("{CONSUMER}-some"), config("some")).await?;
    let until = Instant::now() + REQUEST_TIMEOUT;
    let taken = loop {
        match take(&consumer).await {
            Err(error) if has_no_leader(&error) && Instant::now() < until => tokio::time::sleep(RETRY_INTERVAL).await,
            taken => break taken?,
        }
    };
    ensure!(taken == DELIVERED, "{taken} of {DELIVERED} messages were delivered");
    Ok(())
}

async fn take(consumer: &Consumer<pull::Config>) -> Result<usize> {
    let mut messages = consumer.fetch().max_messages(DELIVERED).expires(REQUEST_TIMEOUT).messages().await?;
    let mut taken = 0;
    while let Some(message) = messages.next().await {
        let message = message.map_err(|error| anyhow::anyhow!("fetching a message failed: {error}"))?;
        // Leave every fourth message unacknowledged.
        if taken % 4 != 2 {
            message.double_ack().await.map_err(|error| anyhow::anyhow!("a message cannot be acknowledged: {error}"))?;
        }
        taken += 1;
    }
    Ok(taken)
}

/// Whether a fetch failed because a new consumer has not elected its leader yet. The server then replies "no
/// responders", which the client library exposes only as the status 503 in its error message.
fn has_no_leader(error: &anyhow::Error) -> bool {
    error.to_string().contains("503")
}

/// Deletes streams. A missing stream is not an error.
pub async fn wipe(streams: &[String]) -> Result<()> {
    let (_, js) = connect().await?;
    for name in streams {
        match js.delete_stream(name).await {
            Ok(_) => {}
            Err(error) if is_missing(&error.kind()) => {}
            Err(error) => return Err(error).with_context(|| format!("stream {name} cannot be deleted")),
        }
    }
    output::line(format_args!("deleted {}", streams.join(", ")))
}

/// Checks that a replicated stream can be created, accepts a message, and can be deleted. Without JetStream, checks
/// only that a published message is delivered.
pub async fn probe() -> Result<()> {
    let (settings, js) = connect().await?;
    let name = "GAUNTLET_PROBE";
    let subject = prefixed("gauntlet.probe")?;
    if !js.client().server_info().jetstream {
        super::deliveries::probe(js.client(), subject).await?;
        return output::line(format_args!("a published message arrives"));
    }
    let created = ensure_stream(&js, settings.stream(name, &subject)).await;
    created.context("the stream cannot be created")?;
    let sent = js.publish(subject, "probe".into()).await.context("a message cannot be published")?;
    stored(sent.await.context("the message was not acknowledged")?)?;
    js.delete_stream(name).await.context("the stream cannot be deleted")?;
    output::line(format_args!("a stream with {} replicas accepts messages", settings.replicas))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_concrete_subject_has_no_wildcards() {
        assert_eq!(concrete_subject("job.>"), "job.gauntlet-kept");
        assert_eq!(concrete_subject("a.*.c"), "a.gauntlet-kept.c");
        assert_eq!(concrete_subject("plain"), "plain");
    }
}
