//! The scheduler: takes jobs from JetStream and ends each of them once. Replicas share one durable consumer; one of
//! them, the leader, also ends jobs that ran too long.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use async_nats::jetstream;
use async_nats::jetstream::consumer::{AckPolicy, PullConsumer, pull};
use async_nats::jetstream::context::ConsumerInfoErrorKind;
use futures::StreamExt;
use gauntlet_agent::settings::millis;
use tokio::sync::Semaphore;

use crate::common::{Common, JOBS};
use crate::config::{self, Pools, Timeouts};
use crate::jobs::Jobs;
use crate::leader;
use crate::safety::SafetyClient;
use crate::worker::Worker;

const CONSUMER: &str = "cordum-scheduler";

/// How many jobs one instance runs at a time.
const AT_ONCE: usize = 32;

/// How long a server may take to add the consumers of a stream that it has restored.
const CONSUMERS_RESTORED_WITHIN: Duration = Duration::from_secs(3);

/// Runs the scheduler until TERM, then finishes the jobs under way.
///
/// # Errors
/// Malformed configuration, Redis or NATS out of reach, or a port that is taken.
pub async fn run(common: &Common) -> Result<()> {
    let timeouts: Timeouts = config::read(Path::new("/etc/cordum/timeouts.yaml"))?;
    let pools: Pools = config::read(Path::new("/etc/cordum/pools.yaml"))?;
    let (redis, settings) = common.redis().await?;
    let js = common.jetstream("cordum-scheduler").await?;
    let (ends, _) = common.redis_as("redis for ends").await?;
    let jobs = Jobs::new(redis.clone(), ends, &common.instance, u32::from(settings.is_cluster()));
    let worker = Arc::new(Worker {
        jobs: jobs.clone(),
        js: js.clone(),
        safety: SafetyClient::from_env()?,
        pools,
        metrics: common.metrics.clone(),
        work: millis("JOB_DURATION_MS", 20)?,
        lock_ms: timeouts.dispatch_timeout_seconds * 1000,
    });
    tokio::spawn(leader::run(
        redis,
        worker.clone(),
        timeouts_of(&timeouts),
        common.instance.clone(),
        common.shutdown.clone(),
    ));
    let ack_wait = Duration::from_secs(timeouts.dispatch_timeout_seconds);
    let router = common.health.router().merge(common.metrics.router());
    let serving = common.serve(common.address("METRICS_ADDR", 9090)?, router);
    let (served, ()) = tokio::join!(serving, work(common, js, worker, ack_wait));
    served
}

fn timeouts_of(timeouts: &Timeouts) -> leader::Pace {
    leader::Pace {
        reconcile: Duration::from_secs(timeouts.reconciler_interval_seconds.max(1)),
        running: Duration::from_secs(timeouts.running_timeout_seconds),
    }
}

/// Consumes jobs until shutdown; retries after every error.
async fn work(common: &Common, js: jetstream::Context, worker: Arc<Worker>, ack_wait: Duration) {
    let slots = Arc::new(Semaphore::new(AT_ONCE));
    let mut is_first = true;
    while !common.shutdown.is_cancelled() {
        let attempt = async {
            if !std::mem::take(&mut is_first) {
                await_restore(&js).await?;
            }
            take(&js, &worker, &slots, ack_wait).await
        };
        let taken = tokio::select! {
            taken = attempt => taken,
            () = common.shutdown.cancelled() => break,
        };
        if let Err(error) = taken {
            tracing::warn!("cannot consume jobs, retrying: {error:#}");
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    // Wait until all slots are free, which means that no job is running. The semaphore is never closed.
    let _ = tokio::time::timeout(Duration::from_secs(5), slots.acquire_many(AT_ONCE as u32)).await;
}

/// If the consumer is missing, waits in case a restore of the stream is about to bring it back. If a client creates the
/// consumer during a restore, NATS 2.12 ends up with two Raft groups for it ("detected consumer remapping"), and the
/// consumer sometimes stops delivering.
async fn await_restore(js: &jetstream::Context) -> Result<()> {
    let stream = js.get_stream_no_info(JOBS.0).await.context("the stream of jobs is not there")?;
    let Err(error) = stream.consumer_info(CONSUMER).await else { return Ok(()) };
    ensure!(error.kind() == ConsumerInfoErrorKind::NotFound, "the consumer does not answer: {error}");
    // A stream answers only once its restore is over.
    js.get_stream(JOBS.0).await.context("the stream of jobs does not answer")?;
    tokio::time::sleep(CONSUMERS_RESTORED_WITHIN).await;
    Ok(())
}

async fn consumer(js: &jetstream::Context, ack_wait: Duration) -> Result<PullConsumer> {
    let config = pull::Config {
        durable_name: Some(CONSUMER.into()),
        filter_subject: JOBS.1.into(),
        ack_policy: AckPolicy::Explicit,
        ack_wait,
        max_ack_pending: 1000,
        ..pull::Config::default()
    };
    let stream = js.get_stream_no_info(JOBS.0).await.context("the stream of jobs is not there")?;
    stream.get_or_create_consumer(CONSUMER, config).await.context("cannot create the consumer")
}

async fn take(js: &jetstream::Context, worker: &Arc<Worker>, slots: &Arc<Semaphore>, ack_wait: Duration) -> Result<()> {
    let consumer = consumer(js, ack_wait).await?;
    let mut messages = consumer
        .stream()
        .max_messages_per_batch(AT_ONCE)
        .expires(Duration::from_secs(5))
        .heartbeat(Duration::from_secs(1))
        .messages()
        .await
        .context("cannot pull jobs")?;
    while let Some(message) = messages.next().await {
        let message = message.context("the stream of jobs broke off")?;
        let slot = slots.clone().acquire_owned().await.context("the scheduler is closing")?;
        let worker = worker.clone();
        tokio::spawn(async move {
            worker.handle(message).await;
            drop(slot);
        });
    }
    Ok(())
}
