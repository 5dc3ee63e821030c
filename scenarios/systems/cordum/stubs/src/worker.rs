//! Processes one job, from its message to its terminal state.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::{self, AckKind};
use gauntlet_agent::stores::nats::link::stored;
use serde_json::json;

use crate::config::Pools;
use crate::jobs::{ENDED_SUBJECT, Ended, Job, Jobs, State};
use crate::metrics::Metrics;
use crate::safety::SafetyClient;

/// Redelivery delay of a job that could not be finished; it doubles each time, up to the maximum.
const RETRY_DELAY: Duration = Duration::from_secs(1);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(8);

pub struct Worker {
    pub jobs: Jobs,
    pub js: jetstream::Context,
    pub safety: SafetyClient,
    pub pools: Pools,
    pub metrics: Arc<Metrics>,
    /// How long the work of a job takes.
    pub work: Duration,
    /// TTL of a job's lock.
    pub lock_ms: u64,
}

impl Worker {
    /// Finishes the job and acknowledges its message, or requests redelivery. Every step is safe to repeat.
    pub async fn handle(&self, message: jetstream::Message) {
        let job: Job = match serde_json::from_slice(&message.payload) {
            Ok(job) => job,
            Err(error) => {
                tracing::error!("a message on {} is no job and is dropped: {error}", message.subject);
                acknowledge(&message, AckKind::Term).await;
                return;
            }
        };
        match self.bring_to_end(&job).await {
            Ok(()) => acknowledge(&message, AckKind::Ack).await,
            Err(error) => {
                tracing::warn!("job {} is handed back: {error:#}", job.id);
                acknowledge(&message, AckKind::Nak(Some(redelivery_delay(&message)))).await;
            }
        }
    }

    async fn bring_to_end(&self, job: &Job) -> Result<()> {
        ensure!(self.jobs.lock(&job.id, self.lock_ms).await?, "another scheduler has it");
        let ended = self.run(job).await;
        if ended.is_err() {
            self.give_back(&job.id).await;
        }
        if let Err(error) = self.jobs.unlock(&job.id).await {
            tracing::warn!("the lock of job {} stays until it expires: {error:#}", job.id);
        }
        ended
    }

    /// Logs that this instance gives up the job. This must happen while the job's lock is still held, or the log would
    /// show the next attempt as overlapping with this one.
    async fn give_back(&self, id: &str) {
        let noted = async {
            while let Err(error) = self.jobs.give_back(id).await {
                tracing::warn!("cannot record the release of job {id}, retrying: {error:#}");
                tokio::time::sleep(RETRY_DELAY).await;
            }
        };
        // Waiting longer is pointless, since the lock has expired by then.
        let _ = tokio::time::timeout(Duration::from_millis(self.lock_ms), noted).await;
    }

    async fn run(&self, job: &Job) -> Result<()> {
        let began = Instant::now();
        let decision = self.safety.evaluate(&job.topic).await?;
        let state = if !decision.allowed {
            State::Denied
        } else if State::is_terminal(&self.jobs.begin(&job.id).await?) {
            // The job finished earlier, but its message was not acknowledged. Only the event that announces its end may
            // still be missing. The state passed to `end` does not replace the stored one.
            State::Succeeded
        } else {
            let labels = [("pool", self.pools.pool(&job.topic)), ("type", &*job.topic)];
            self.metrics.count("cordum_jobs_dispatched_total", &labels);
            tokio::time::sleep(self.work).await;
            State::Succeeded
        };
        let ended = self.end(&job.id, state).await?;
        if ended.by_us {
            self.metrics.observe("cordum_jobs_duration_seconds", &[("state", &ended.state)], began.elapsed());
        }
        Ok(())
    }

    /// Ends the job, waits for a replica to confirm the state, and publishes it once.
    ///
    /// # Errors
    /// One of the three steps may have failed; retrying is safe.
    pub async fn end(&self, id: &str, state: State) -> Result<Ended> {
        let ended = self.jobs.end(id, state).await?;
        ensure!(ended.confirmed, "no replica has confirmed its terminal state yet");
        let body = serde_json::to_vec(&json!({"id": id, "state": ended.state})).context("not JSON")?;
        // The message id makes a second publish a duplicate, which JetStream drops.
        let message = PublishMessage::build().payload(body.into()).message_id(format!("{id}.ended"));
        let ack = self.js.send_publish(ENDED_SUBJECT, message).await.context("its end could not be published")?;
        stored(ack.await.context("JetStream did not acknowledge its end")?)?;
        self.jobs.unlist(id).await?;
        Ok(ended)
    }
}

fn redelivery_delay(message: &jetstream::Message) -> Duration {
    let delivered = message.info().map_or(1, |info| info.delivered);
    let doublings = u32::try_from(delivered - 1).unwrap_or(0).min(3);
    (RETRY_DELAY * 2_u32.pow(doublings)).min(MAX_RETRY_DELAY)
}

async fn acknowledge(message: &jetstream::Message, kind: AckKind) {
    // A lost acknowledgement causes a redelivery, which is safe.
    if let Err(error) = message.ack_with(kind).await {
        tracing::warn!("an acknowledgement could not be sent: {error}");
    }
}
