//! Reads streams back from their leaders, as digests.

use anyhow::{Context, Result};
use async_nats::jetstream::stream::Stream;
use futures::{StreamExt, TryStreamExt, stream};
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::streams::{self, Consumer, Message, StreamsDump};

use super::dataset::{CONSUMER, HEADER, connect};
use super::link::{is_missing, message_at};
use crate::dataset::bytes::Summary;
use crate::output;

/// Number of concurrent message requests.
const CONCURRENCY: usize = 16;

/// Prints every message of the streams, and the dataset's consumers. Missing streams are skipped.
pub async fn dump(streams: &[String]) -> Result<()> {
    let (_, js) = connect().await?;
    let mut dump = StreamsDump::default();
    for name in streams {
        match js.get_stream(name).await {
            Ok(stream) => {
                let read = read(&stream, usize::MAX).await;
                let read = read.with_context(|| format!("stream {name} cannot be read"))?;
                dump.streams.insert(name.clone(), read);
            }
            Err(error) if is_missing(&error.kind()) => {}
            Err(error) => return Err(error).with_context(|| format!("stream {name} does not answer")),
        }
    }
    output::json(&Snapshot::Streams(dump))
}

/// Reads the messages at a stream's first `at_most` sequence numbers, and the state of the dataset's consumers.
pub async fn read(stream: &Stream, at_most: usize) -> Result<streams::Stream> {
    let info = stream.cached_info();
    let sequences = (info.state.first_sequence.max(1)..=info.state.last_sequence).take(at_most);
    let messages = stream::iter(sequences).map(|at| message(stream, at)).buffered(CONCURRENCY);
    let found: Vec<Option<(u64, Message)>> = messages.try_collect().await?;
    let mut read = streams::Stream {
        replicas: info.config.num_replicas as u64,
        subjects: info.config.subjects.clone(),
        messages: found.into_iter().flatten().collect(),
        ..streams::Stream::default()
    };
    let mut consumers = stream.consumers();
    while let Some(info) = consumers.try_next().await.context("its consumers cannot be listed")? {
        if !info.name.starts_with(CONSUMER) {
            continue;
        }
        let config = &info.config;
        let config_summary = format!(
            "{:?} {:?} {:?} {:?} {}",
            config.durable_name, config.ack_policy, config.ack_wait, config.filter_subject, config.num_replicas
        );
        let consumer = Consumer {
            config: config_summary,
            acknowledged: info.ack_floor.stream_sequence,
            delivered: info.delivered.stream_sequence,
            pending_acks: info.num_ack_pending as u64,
        };
        read.consumers.insert(info.name, consumer);
    }
    Ok(read)
}

/// Reads one message as a digest. Returns `None` if there is no message at this sequence number.
async fn message(stream: &Stream, sequence: u64) -> Result<Option<(u64, Message)>> {
    let found = message_at(stream, sequence).await.with_context(|| format!("message {sequence} cannot be read"))?;
    let Some(found) = found else { return Ok(None) };
    let mut summary = Summary::default();
    let mut headers: Vec<(String, Vec<String>)> = found
        .headers
        .iter()
        .map(|(name, values)| (name.to_string(), values.iter().map(ToString::to_string).collect()))
        .collect();
    headers.sort();
    for (name, values) in &headers {
        summary.add(name.as_bytes());
        values.iter().for_each(|value| summary.add(value.as_bytes()));
    }
    summary.add(&found.payload);
    let in_dataset = found.headers.get(HEADER).is_some();
    // The subject of an application's message may be sensitive, such as a key of a key-value bucket. So it goes only
    // into the digest and is never printed.
    summary.add(found.subject.as_bytes());
    let subject = if in_dataset { found.subject.to_string() } else { String::new() };
    Ok(Some((sequence, Message { subject, digest: summary.finish(), in_dataset })))
}
