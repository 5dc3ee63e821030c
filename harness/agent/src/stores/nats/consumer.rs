//! Consumes every message of a stream through a durable pull consumer, with explicit acknowledgements that the server
//! confirms.
//!
//! An acknowledgement is recorded after its message arrives and before it is sent, so the history contains every
//! delivery. An unconfirmed acknowledgement is not retried: the server redelivers the message.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use async_nats::client::RequestErrorKind;
use async_nats::jetstream;
use async_nats::jetstream::Message;
use async_nats::jetstream::consumer::{self, AckPolicy, PullConsumer, pull};
use futures::StreamExt;
use futures::future::join_all;
use gauntlet_histories::history::{Observation, Operation, OperationGroup, Reply};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::STALE_ANSWERS;
use crate::client::recorder::{Completion, Recorder};

/// Messages per fetch. They are acknowledged concurrently.
const BATCH_SIZE: usize = 32;

/// How long the server waits for messages before it ends an empty fetch.
const EXPIRES: Duration = Duration::from_millis(500);

/// How often to query the consumer's *ack floor*: the sequence number up to which all messages are acknowledged.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Time after which the server redelivers an unacknowledged message.
const ACK_WAIT: Duration = Duration::from_secs(10);

/// The client that fetches and acknowledges messages.
#[derive(Clone)]
pub struct ConsumerClient {
    pub recorder: Arc<Recorder>,
    pub js: jetstream::Context,
    pub stream: String,
    pub durable: String,
    /// The first of the worker numbers that this client uses in the history. The publishers have the lower numbers.
    pub first_process: u32,
    pub pause: Duration,
    pub op_timeout: Duration,
}

impl ConsumerClient {
    /// Gets or creates the consumer, with as many replicas as its stream.
    ///
    /// # Errors
    /// The consumer can neither be found nor created.
    pub async fn consumer(&self) -> Result<PullConsumer> {
        let config = pull::Config {
            durable_name: Some(self.durable.clone()),
            ack_policy: AckPolicy::Explicit,
            ack_wait: ACK_WAIT,
            ..pull::Config::default()
        };
        let unreachable = || format!("consumer {} of {} could neither be found nor created", self.durable, self.stream);
        let stream = self.js.get_stream_no_info(&self.stream).await.with_context(unreachable)?;
        stream.get_or_create_consumer(&self.durable, config).await.with_context(unreachable)
    }

    /// Consumes until stopped. Polls the ack floor concurrently, so that an unanswered query does not delay messages.
    pub async fn run(self, running: CancellationToken) -> Result<()> {
        tokio::try_join!(self.take(&running), self.poll_floors(&running)).map(drop)
    }

    async fn take(&self, running: &CancellationToken) -> Result<()> {
        let mut consumer = None;
        while !running.is_cancelled() {
            self.consume_batch(&mut consumer).await?;
            tokio::time::sleep(self.pause).await;
        }
        Ok(())
    }

    async fn poll_floors(&self, running: &CancellationToken) -> Result<()> {
        let mut cached_consumer = None;
        while !running.is_cancelled() {
            if cached_consumer.is_none() {
                cached_consumer = self.consumer().await.ok();
            }
            if let Some(consumer) = &cached_consumer {
                self.query_floor(consumer).await?;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Consumes until every message is delivered and acknowledged, or until the backlog has not shrunk for `timeout`.
    /// Then records the consumer's state.
    ///
    /// A server may report an empty backlog although the consumer has not yet reached the last message that was
    /// successfully published. Such a response may be stale, so it counts only once it has persisted for
    /// [`STALE_ANSWERS`].
    ///
    /// # Errors
    /// The history cannot be read or written. If the consumer does not report its state, nothing is recorded and no
    /// error is returned.
    pub async fn drain(&self, timeout: Duration) -> Result<()> {
        let mut backlog = Backlog::new(Instant::now());
        let acknowledged = self.recorder.history()?.last_acknowledged(&self.stream);
        let mut done_since = None;
        let mut consumer = None;
        loop {
            self.consume_batch(&mut consumer).await?;
            let info = match &consumer {
                Some(consumer) => PullConsumer::get_info(consumer).await.ok().filter(is_from_replica_group),
                None => None,
            };
            let remaining = info.as_ref().map(|info| info.num_pending + info.num_ack_pending as u64);
            let has_shrunk = remaining.is_some_and(|remaining| backlog.observe(remaining, Instant::now()));
            let is_stalled = backlog.is_stalled(timeout, Instant::now());
            let is_done = |info: &consumer::Info| info.num_pending == 0 && info.num_ack_pending == 0;
            done_since = info.as_ref().filter(|info| is_done(info)).map(|_| done_since.unwrap_or_else(Instant::now));
            let is_settled = |info: &consumer::Info| {
                let has_outlasted_stale_answers = done_since.is_some_and(|since| since.elapsed() > STALE_ANSWERS);
                has_outlasted_stale_answers || done_since.is_some() && info.delivered.stream_sequence >= acknowledged
            };
            if let Some(info) = info
                && (is_stalled || is_settled(&info))
            {
                return self.recorder.observe(Observation::Consumer {
                    stream: self.stream.clone(),
                    consumer: self.durable.clone(),
                    floor: info.ack_floor.stream_sequence,
                    undelivered: info.num_pending,
                    unacknowledged: info.num_ack_pending as u64,
                });
            }
            if is_stalled {
                return Ok(());
            }
            if !has_shrunk {
                tokio::time::sleep(self.pause).await;
            }
        }
    }

    /// Fetches and acknowledges one batch.
    async fn consume_batch(&self, cached_consumer: &mut Option<PullConsumer>) -> Result<()> {
        let stream = self.stream.clone();
        let durable = self.durable.clone();
        let op = Operation::Fetch { stream: stream.clone(), consumer: durable.clone() };
        let id = self.recorder.invoke(self.first_process, &self.group(), op)?;
        if cached_consumer.is_none() {
            // No fetch is sent if the consumer cannot be looked up.
            *cached_consumer = self.consumer().await.ok();
        }
        let Some(consumer) = cached_consumer else {
            return self.recorder.complete(id, Completion::failed("the consumer does not answer"));
        };
        let (messages, fetch_error) = self.fetch(consumer).await;
        let completion = match (messages.len(), fetch_error) {
            (0, fetch_error) => Completion::unknown(fetch_error.unwrap_or_else(|| "no message was delivered".into())),
            (count, _) => Completion::ok(Reply::Fetch { messages: count as u32 }),
        };
        self.recorder.complete(id, completion)?;
        let acks = messages.iter().zip(self.first_process + 1..).map(|(message, process)| self.ack(message, process));
        join_all(acks).await.into_iter().collect()
    }

    async fn fetch(&self, consumer: &PullConsumer) -> (Vec<Message>, Option<String>) {
        let mut messages = Vec::new();
        let mut batch = match consumer.batch().max_messages(BATCH_SIZE).expires(EXPIRES).messages().await {
            Ok(batch) => batch,
            Err(error) => return (messages, Some(error.to_string())),
        };
        loop {
            match tokio::time::timeout(EXPIRES + self.op_timeout, batch.next()).await {
                Ok(Some(Ok(message))) => messages.push(message),
                Ok(Some(Err(error))) => return (messages, Some(error.to_string())),
                Ok(None) => return (messages, None),
                Err(_) => return (messages, Some("no answer in time".into())),
            }
        }
    }

    /// Acknowledges a message. Sends the request itself, because the client library's `double_ack` treats "no
    /// responders" as a confirmation.
    async fn ack(&self, message: &Message, process: u32) -> Result<()> {
        let Some(reply) = message.reply.clone() else { return Ok(()) };
        let Ok(info) = message.info() else { return Ok(()) };
        let op = Operation::Ack {
            stream: self.stream.clone(),
            consumer: self.durable.clone(),
            sequence: info.stream_sequence,
            delivery: u64::try_from(info.delivered).unwrap_or(0),
        };
        let id = self.recorder.invoke(process, &self.group(), op)?;
        let client = self.js.client();
        let confirmed = client.request(reply, "+ACK".into());
        let completion = match tokio::time::timeout(self.op_timeout, confirmed).await {
            Ok(Ok(_)) => Completion::ok(Reply::Ack),
            Ok(Err(error)) if error.kind() == RequestErrorKind::NoResponders => Completion::failed(error.to_string()),
            Ok(Err(error)) => Completion::unknown(error.to_string()),
            Err(_) => Completion::unknown("not confirmed in time"),
        };
        self.recorder.complete(id, completion)
    }

    async fn query_floor(&self, consumer: &PullConsumer) -> Result<()> {
        let op = Operation::Floor { stream: self.stream.clone(), consumer: self.durable.clone() };
        // In the history, fetches use the worker number `first_process`, and acknowledgements the next `BATCH_SIZE`
        // numbers.
        let process = self.first_process + 1 + BATCH_SIZE as u32;
        let id = self.recorder.invoke(process, &OperationGroup::ConsumerFloor(self.stream.clone()), op)?;
        let completion = match consumer.get_info().await {
            Ok(info) if !is_from_replica_group(&info) => {
                Completion::unknown("reported by a server that does not know its peers yet")
            }
            Ok(info) => Completion::ok(Reply::Floor { floor: info.ack_floor.stream_sequence }),
            Err(error) => Completion::unknown(error.to_string()),
        };
        self.recorder.complete(id, completion)
    }

    /// Returns the group of the consumer's operations. It is separate from the group of publishes, which may succeed
    /// while the consumer fails.
    fn group(&self) -> OperationGroup {
        OperationGroup::Consumer(self.stream.clone())
    }
}

/// Tracks the smallest backlog that a consumer has had during a drain, to tell a slow consumer from a stalled one. The
/// drain must not give up on a slow consumer, because the checker reports all remaining messages as never delivered.
struct Backlog {
    smallest: u64,
    since: Instant,
}

impl Backlog {
    fn new(now: Instant) -> Self {
        Self { smallest: u64::MAX, since: now }
    }

    /// Returns whether the backlog is smaller than ever before.
    fn observe(&mut self, remaining: u64, now: Instant) -> bool {
        let has_shrunk = remaining < self.smallest;
        if has_shrunk {
            *self = Self { smallest: remaining, since: now };
        }
        has_shrunk
    }

    fn is_stalled(&self, timeout: Duration, now: Instant) -> bool {
        now >= self.since + timeout
    }
}

/// Whether the response comes from the leader of a replica group. A server that has just restarted briefly responds as
/// if it were standalone, with its state from before the crash (seen with nats-server 2.9.10).
fn is_from_replica_group(info: &consumer::Info) -> bool {
    let followers = info.cluster.as_ref().map(|cluster| cluster.replicas.len());
    followers.is_none_or(|followers| followers > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_times_out_only_when_its_backlog_stops_shrinking() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        // The backlog after 1, 40 and 80 seconds.
        for (left, is_stalled) in [([9, 8, 7], false), ([9, 8, 8], false), ([9, 9, 9], true), ([7, 9, 8], true)] {
            let mut backlog = Backlog::new(start);
            for (left, seconds) in left.into_iter().zip([1, 40, 80]) {
                backlog.observe(left, at(seconds));
            }
            assert_eq!(backlog.is_stalled(Duration::from_secs(60), at(80)), is_stalled, "{left:?}");
        }
        assert!(Backlog::new(start).is_stalled(Duration::from_secs(60), at(60)), "a consumer that never answers");
    }
}
