//! Reads back every message of a stream, from its leader.

use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use async_nats::jetstream::context::GetStreamError;
use async_nats::jetstream::stream::Stream;
use futures::{StreamExt, stream};
use gauntlet_histories::history::{Dump, Observation};
use tokio::time::Instant;

use super::NatsClient;
use crate::client::recorder::Recorder;
use crate::stores::nats::STALE_ANSWERS;
use crate::stores::nats::link::{is_missing, message_at};

/// Number of concurrent message requests.
const CONCURRENCY: usize = 16;

/// Retry interval.
const PAUSE: Duration = Duration::from_millis(200);

/// Reads the stream from its first sequence to its last. `timeout` applies to each request, so a long stream may take
/// longer and one lost response does not discard progress.
///
/// A server that has just restarted may report a last sequence below that of the last acknowledged message. In that
/// case the request is repeated for up to [`STALE_ANSWERS`]. A stream that is still not found after `timeout` counts as
/// empty.
///
/// # Errors
/// The stream could not be read completely. The failure is also recorded in the history.
pub async fn dump(client: &NatsClient, name: &str, recorder: &Recorder, timeout: Duration) -> Result<()> {
    let dump = Dump::Stream { stream: name.into() };
    match read_all(client, name, recorder, timeout).await {
        Ok(count) => recorder.observe(Observation::DumpComplete { dump, count }),
        Err(last) => {
            let error = format!("stream {name} could not be read within {timeout:?}; last seen: {last:#}");
            recorder.fail_dump(dump, error)
        }
    }
}

/// Retries `attempt` until it succeeds, or returns its last error after `timeout`.
async fn retry_until_timeout<T, F: Future<Output = Result<T>>>(
    timeout: Duration,
    attempt: impl Fn() -> F,
) -> Result<T> {
    let deadline = Instant::now() + timeout;
    let mut last = anyhow!("no attempt was finished");
    while let Ok(ended) = tokio::time::timeout_at(deadline, attempt()).await {
        match ended {
            Ok(answer) => return Ok(answer),
            Err(error) => last = error,
        }
        if Instant::now() >= deadline {
            break;
        }
        tokio::time::sleep(PAUSE).await;
    }
    Err(last)
}

/// Gets the stream. Fails if its last sequence is below `expected`.
async fn open(client: &NatsClient, name: &str, expected: u64) -> Result<Stream> {
    let js = client.jetstream().await?;
    let stream = js.get_stream(name).await.with_context(|| format!("stream {name} does not answer"))?;
    let last = stream.cached_info().state.last_sequence;
    ensure!(last >= expected, "its last sequence is {last}, but {expected} was acknowledged");
    Ok(stream)
}

async fn read_all(client: &NatsClient, name: &str, recorder: &Recorder, timeout: Duration) -> Result<u64> {
    let acknowledged = recorder.history()?.last_acknowledged(name);
    let may_be_stale_until = Instant::now() + STALE_ANSWERS;
    let expected = || if Instant::now() < may_be_stale_until { acknowledged } else { 0 };
    let stream = &match retry_until_timeout(timeout, || open(client, name, expected())).await {
        Err(error) if error.downcast_ref().is_some_and(|error: &GetStreamError| is_missing(&error.kind())) => {
            return Ok(0);
        }
        opened => opened?,
    };
    let state = &stream.cached_info().state;
    // For an empty stream this range is empty, since its last sequence is below its first.
    let sequences = stream::iter(state.first_sequence..=state.last_sequence);
    let gaps = &Gaps::new(state.first_sequence, state.last_sequence, state.messages);
    let read_or_retry = move |sequence: u64| async move {
        let message = read(stream, sequence).await?;
        ensure!(message.is_some() || gaps.is_confirmed(Instant::now()), "message {sequence} was not found");
        Ok(message)
    };
    let mut messages =
        sequences.map(|sequence| retry_until_timeout(timeout, move || read_or_retry(sequence))).buffered(CONCURRENCY);
    let clients = clients(recorder)?;
    let is_foreign = |msg_id: &str| msg_id.split_once(':').is_some_and(|(client, _)| !clients.contains(client));
    let mut count = 0;
    while let Some(message) = messages.next().await {
        if let Some((sequence, msg_id)) = message?
            && !is_foreign(&msg_id)
        {
            recorder.observe(Observation::Message { stream: name.into(), sequence, msg_id })?;
            count += 1;
        }
    }
    Ok(count)
}

/// Decides whether to believe a server that finds no message at a sequence number. A server that has just restarted may
/// answer from its old state.
struct Gaps {
    /// Whether the stream's own state reports gaps, by having fewer messages than sequence numbers.
    is_reported: bool,
    first_seen: OnceLock<Instant>,
}

impl Gaps {
    fn new(first_sequence: u64, last_sequence: u64, messages: u64) -> Self {
        let sequences = (last_sequence + 1).saturating_sub(first_sequence);
        Self { is_reported: messages < sequences, first_seen: OnceLock::new() }
    }

    /// Whether a message that was not found at `now` counts as missing. It does if the stream itself reports gaps, or
    /// if [`STALE_ANSWERS`] has passed since the first time that a message was not found.
    fn is_confirmed(&self, now: Instant) -> bool {
        self.is_reported || now >= *self.first_seen.get_or_init(|| now) + STALE_ANSWERS
    }
}

/// Returns the ids of the clients that appear in the history. Messages from any other client, such as an earlier
/// instance whose history is gone, are ignored. Otherwise they would look like messages that nobody published.
fn clients(recorder: &Recorder) -> Result<BTreeSet<String>> {
    let history = recorder.history()?;
    let known = history.attempts.into_iter().map(|attempt| attempt.client);
    Ok(known.chain([recorder.client().to_owned()]).collect())
}

/// The sequence and id of a message, or `None` if there is none at this sequence.
async fn read(stream: &Stream, sequence: u64) -> Result<Option<(u64, String)>> {
    let found = message_at(stream, sequence).await.with_context(|| format!("message {sequence} could not be read"))?;
    let Some(message) = found else { return Ok(None) };
    let id = message.headers.get(async_nats::header::NATS_MESSAGE_ID).map(ToString::to_string);
    Ok(Some((message.sequence, id.unwrap_or_else(|| format!("without id at {sequence}")))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[test]
    fn a_missing_message_is_requested_again_unless_the_stream_reports_gaps() {
        let now = Instant::now();
        assert!(Gaps::new(1, 10, 9).is_confirmed(now));
        let complete = Gaps::new(1, 10, 10);
        assert!(!complete.is_confirmed(now));
        assert!(!complete.is_confirmed(now + STALE_ANSWERS / 2));
        assert!(complete.is_confirmed(now + STALE_ANSWERS));
    }

    #[tokio::test]
    async fn a_request_is_repeated_until_it_is_answered_or_its_time_is_over() {
        let attempts = Cell::new(0);
        let second = || {
            attempts.set(attempts.get() + 1);
            std::future::ready(if attempts.get() == 2 { Ok("message") } else { Err(anyhow!("timed out")) })
        };
        assert_eq!(retry_until_timeout(Duration::from_secs(60), second).await.unwrap(), "message");
        assert_eq!(retry_until_timeout(Duration::ZERO, second).await.unwrap_err().to_string(), "timed out");
    }
}
