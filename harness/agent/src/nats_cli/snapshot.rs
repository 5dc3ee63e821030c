//! Saves a stream to a directory. The server sends the stream as a compressed archive, in chunks that are acknowledged
//! one by one.

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use async_nats::{Client, Subscriber};
use futures::StreamExt;
use serde_json::json;

use super::api::Api;
use super::{DATA, META, Meta, refusal};
use crate::output;

/// Bytes per chunk; the server allows 1 KiB to 1 MiB.
const CHUNK: usize = 128 * 1024;

/// The magic bytes of an S2 stream.
const MAGIC: &[u8] = b"\xff\x06\x00\x00S2sTwO";

/// Saves a stream into `directory`, creating the directory. Includes consumers unless `no_consumers` is set.
///
/// # Errors
/// The server returns an error or does not respond in time, or the files cannot be written.
pub(super) async fn save(api: &Api, stream: &str, directory: &Path, no_consumers: bool) -> Result<()> {
    let Api { ref client, timeout } = *api;
    std::fs::create_dir_all(directory).with_context(|| format!("{} could not be created", directory.display()))?;
    let inbox = client.new_inbox();
    let chunks = client.subscribe(inbox.clone()).await.context("subscribing to the snapshot's chunks failed")?;
    let request = json!({"deliver_subject": inbox, "no_consumers": no_consumers, "chunk_size": CHUNK});
    let subject = format!("$JS.API.STREAM.SNAPSHOT.{stream}");
    let response = tokio::select! {
        response = tokio::time::timeout(timeout, client.request(subject, request.to_string().into())) => response,
        Some(reason) = not_found_error(client, stream) => bail!("stream {stream} cannot be saved: {reason}"),
    };
    let answer = response
        .with_context(|| format!("JetStream gave no answer about stream {stream} within {timeout:?}"))?
        .with_context(|| format!("the snapshot request for stream {stream} failed"))?;
    if let Some(reason) = refusal(&answer.payload) {
        bail!("stream {stream} cannot be saved: {reason}");
    }
    let meta: Meta =
        serde_json::from_slice(&answer.payload).context("the snapshot response lacks the stream's config or state")?;
    let bytes = receive(client, chunks, &directory.join(DATA), timeout).await?;
    let path = directory.join(META);
    let text = serde_json::to_vec_pretty(&meta).context("not JSON")?;
    // Written last, so that its presence means that the backup is complete.
    std::fs::write(&path, text).with_context(|| format!("{} could not be written", path.display()))?;
    let messages = &meta.state["messages"];
    output::line(format_args!("saved stream {stream}: {messages} messages, {bytes} bytes compressed"))
}

/// The server's error message if the stream does not exist. This needs a separate request, since a cluster does not
/// answer a snapshot request for a missing stream.
async fn not_found_error(client: &Client, stream: &str) -> Option<String> {
    let answer = client.request(format!("$JS.API.STREAM.INFO.{stream}"), "".into()).await.ok()?;
    let parsed: serde_json::Value = serde_json::from_slice(&answer.payload).ok()?;
    refusal(&answer.payload).filter(|_| parsed["error"]["code"] == 404)
}

async fn receive(client: &Client, mut chunks: Subscriber, path: &Path, timeout: Duration) -> Result<usize> {
    let unwritable = || format!("{} could not be written", path.display());
    let mut file = File::create(path).with_context(unwritable)?;
    let mut bytes = 0;
    loop {
        let next = tokio::time::timeout(timeout, chunks.next()).await;
        let chunk = next
            .with_context(|| format!("the server sent nothing for {timeout:?} after {bytes} bytes"))?
            .context("the connection closed during the snapshot")?;
        if let Some(status) = chunk.status.filter(|status| status.as_u16() >= 400) {
            bail!(
                "the server aborted the snapshot after {bytes} bytes: {status} {}",
                chunk.description.unwrap_or_default()
            );
        }
        if chunk.payload.is_empty() {
            break;
        }
        if bytes == 0 {
            ensure!(chunk.payload.starts_with(MAGIC), "the snapshot is not an S2 archive");
        }
        file.write_all(&chunk.payload).with_context(unwritable)?;
        bytes += chunk.payload.len();
        if let Some(reply) = chunk.reply {
            client.publish(reply, "".into()).await.context("a chunk could not be acknowledged")?;
        }
    }
    ensure!(bytes > 0, "the server sent an empty snapshot");
    file.sync_all().with_context(unwritable)?;
    Ok(bytes)
}
