//! Writes and reads the test dataset in all streams of an account, for a backup that could cover any of them.

use anyhow::{Context, Result};
use async_nats::jetstream;
use async_nats::jetstream::stream::{Config, RetentionPolicy, StorageType, Stream};
use futures::TryStreamExt;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::streams::{OWN, StreamsDump};

use super::dataset::{CONSUMER, connect, fill_stream};
use super::dump;
use super::link::ensure_stream;
use crate::output;
use crate::stores::credentials::prefixed;

/// The maximum number of messages read from each stream, oldest first.
const MAX_MESSAGES: usize = 5000;

/// Lists the streams. Leaves out those that Gauntlet's load clients write to, and in-memory streams, which a server
/// cannot snapshot.
async fn streams(js: &jetstream::Context) -> Result<Vec<Stream>> {
    let names: Vec<String> = js.stream_names().try_collect().await.context("the streams cannot be listed")?;
    let mut streams = Vec::new();
    for name in names.iter().filter(|name| *name == OWN || !name.starts_with("GAUNTLET_")) {
        streams.push(js.get_stream(name).await.with_context(|| format!("stream {name} does not answer"))?);
    }
    streams.retain(|stream| stream.cached_info().config.storage == StorageType::File);
    Ok(streams)
}

/// Whether the dataset's messages and consumers can be added to a stream without being rejected or discarded. The
/// stream behind a key-value or object bucket, which has `allow_rollup` set, does not qualify.
fn can_hold_dataset(config: &Config) -> bool {
    let limits = [config.max_messages, config.max_messages_per_subject, config.max_consumers.into()];
    let is_special = config.sealed || config.no_ack || config.allow_rollup || config.subjects.is_empty();
    let has_low_limits =
        limits.iter().any(|limit| (1..1000).contains(limit)) || (1..1024).contains(&config.max_message_size);
    config.retention == RetentionPolicy::Limits && !is_special && !has_low_limits
}

/// Writes the dataset to its own stream, and to the application's streams that can hold it. Skips streams that the
/// application consumes, since the application could not parse the test messages.
pub async fn seed(cycle: u32) -> Result<()> {
    let (settings, js) = connect().await?;
    let dataset_stream = settings.stream(OWN, &prefixed("gauntlet-kept.own")?);
    ensure_stream(&js, dataset_stream).await.context("the stream cannot be created")?;
    for stream in streams(&js).await? {
        let consumers: Vec<String> = stream.consumer_names().try_collect().await?;
        if can_hold_dataset(&stream.cached_info().config) && consumers.iter().all(|name| name.starts_with(CONSUMER)) {
            fill_stream(&js, &stream, cycle).await?;
        }
    }
    Ok(())
}

/// Prints the contents of the streams. Replica counts are left out, because a backup may be restored to a single
/// server, which cannot keep them.
pub async fn print() -> Result<()> {
    let (_, js) = connect().await?;
    let mut all = StreamsDump::default();
    for stream in streams(&js).await? {
        let name = &stream.cached_info().config.name;
        let mut read = dump::read(&stream, MAX_MESSAGES).await.with_context(|| format!("{name} cannot be read"))?;
        read.replicas = 0;
        read.consumers.values_mut().for_each(|consumer| consumer.config.clear());
        all.streams.insert(name.clone(), read);
    }
    output::json(&Snapshot::Streams(all))
}
