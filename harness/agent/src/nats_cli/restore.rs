//! Restores a stream from a backup. The archive is sent in chunks, each acknowledged before the next.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use async_nats::{Client, RequestError, RequestErrorKind};
use serde_json::{Value, json};

use super::{DATA, META, Meta, refusal, typed};
use crate::output;

/// Bytes per chunk.
const CHUNK: usize = 128 * 1024;

const RESEND_AFTER: Duration = Duration::from_millis(50);

/// The backup to restore, and overrides of its configuration.
pub struct Request {
    pub directory: PathBuf,
    /// The expected name of the saved stream. The server cannot restore under another name.
    pub stream: Option<String>,
    pub replicas: Option<usize>,
    pub config: Option<PathBuf>,
}

impl Request {
    /// A request without overrides.
    pub fn new(directory: PathBuf) -> Self {
        Self { directory, stream: None, replicas: None, config: None }
    }
}

/// Restores the stream, which must not exist.
///
/// # Errors
/// The directory holds no backup, the stream exists, or the server returns an error or does not respond within
/// `timeout`.
pub async fn restore_stream(client: &Client, request: &Request, timeout: Duration) -> Result<()> {
    let Meta { mut config, state } = read_meta(&request.directory)?;
    let name = config["name"].as_str().context("the saved configuration has no name")?.to_owned();
    if let Some(wanted) = &request.stream {
        ensure!(*wanted == name, "{} holds stream {name}, not {wanted}", request.directory.display());
    }
    if let Some(path) = &request.config {
        config = read_json(path)?;
        ensure!(config["name"] == name.as_str(), "{} does not configure stream {name}", path.display());
    }
    if let Some(replicas) = request.replicas {
        config["num_replicas"] = json!(replicas);
    }
    typed(&config)?;
    let restore_request = json!({"config": config, "state": state}).to_string();
    let answer =
        request_checked(client, &format!("$JS.API.STREAM.RESTORE.{name}"), restore_request.into(), timeout).await?;
    let answer: Value = serde_json::from_slice(&answer).context("the server's answer is not JSON")?;
    let deliver_subject =
        answer["deliver_subject"].as_str().context("the server's response has no `deliver_subject`")?;
    let bytes = send(client, deliver_subject, &request.directory.join(DATA), timeout).await?;
    // The final, empty chunk makes the server create the stream, which takes longer than storing a chunk.
    let created = request_checked(client, deliver_subject, Vec::new(), timeout * 6).await?;
    let created: Value = serde_json::from_slice(&created).context("the server's final response is not JSON")?;
    let messages = &created["state"]["messages"];
    output::line(format_args!("restored stream {name}: {messages} messages from {bytes} bytes"))
}

async fn send(client: &Client, deliver_subject: &str, path: &Path, timeout: Duration) -> Result<usize> {
    let unreadable = || format!("{} could not be read", path.display());
    let mut file = File::open(path).with_context(unreadable)?;
    let mut bytes = 0;
    loop {
        let mut chunk = Vec::with_capacity(CHUNK);
        file.by_ref().take(CHUNK as u64).read_to_end(&mut chunk).with_context(unreadable)?;
        if chunk.is_empty() {
            return Ok(bytes);
        }
        bytes += chunk.len();
        send_chunk(client, deliver_subject, &chunk, timeout)
            .await
            .with_context(|| format!("the upload failed at {bytes} bytes"))?;
    }
}

/// Sends one chunk, and sends it again until the `timeout` while the reply is "no responders". That reply means that
/// the chunk was not delivered. This happens in a cluster if the server that the client is connected to has not yet
/// learned of the subscription to `deliver_subject`.
async fn send_chunk(client: &Client, deliver_subject: &str, chunk: &[u8], timeout: Duration) -> Result<()> {
    let until = Instant::now() + timeout;
    loop {
        let Err(error) = request_checked(client, deliver_subject, chunk.to_vec(), timeout).await else { return Ok(()) };
        let kind = error.downcast_ref::<RequestError>().map(RequestError::kind);
        if kind != Some(RequestErrorKind::NoResponders) || Instant::now() >= until {
            return Err(error);
        }
        tokio::time::sleep(RESEND_AFTER).await;
    }
}

async fn request_checked(client: &Client, subject: &str, payload: Vec<u8>, timeout: Duration) -> Result<Vec<u8>> {
    let request = async_nats::Request::new().payload(payload.into()).timeout(Some(timeout));
    let answer = client.send_request(subject.to_owned(), request).await.context("the server does not answer")?;
    match refusal(&answer.payload) {
        Some(reason) => bail!("the stream cannot be restored: {reason}"),
        None => Ok(answer.payload.to_vec()),
    }
}

fn read_meta(directory: &Path) -> Result<Meta> {
    let path = directory.join(META);
    serde_json::from_value(read_json(&path)?)
        .with_context(|| format!("{} is not valid backup metadata", path.display()))
}

fn read_json(path: &Path) -> Result<Value> {
    let text = std::fs::read(path).with_context(|| format!("{} could not be read", path.display()))?;
    serde_json::from_slice(&text).with_context(|| format!("{} is not JSON", path.display()))
}
