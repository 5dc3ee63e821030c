//! Leader election among schedulers: the leader holds a Redis lock that expires unless renewed, and fails jobs that
//! have timed out.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use stub_support::redis_link::Link;
use tokio_util::sync::CancellationToken;

use crate::jobs::{State, UNLOCK, now_ms};
use crate::worker::Worker;

const LOCK: &str = "cordum:scheduler:leader";
const LOCK_MS: u64 = 10_000;

/// KEYS: lock. ARGV: owner, milliseconds. Takes the lock if it is free, renews it if the caller owns it.
const LEAD: &str = "local owner = redis.call('GET', KEYS[1]) \
    if owner and owner ~= ARGV[1] then return 0 end \
    redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1";

/// The leader's reconcile interval and the job timeout.
#[derive(Clone, Copy)]
pub struct Pace {
    pub reconcile: Duration,
    pub running: Duration,
}

/// Competes for leadership until shutdown, then resigns immediately.
pub async fn run(mut link: Link, worker: Arc<Worker>, pace: Pace, instance: String, shutdown: CancellationToken) {
    let mut period = tokio::time::interval(pace.reconcile.min(Duration::from_millis(LOCK_MS / 3)));
    let mut leading = false;
    loop {
        tokio::select! {
            _ = period.tick() => {}
            () = shutdown.cancelled() => break,
        }
        let leads = lead(&mut link, &instance).await;
        if let Ok(leads) = leads
            && leads != leading
        {
            tracing::info!("this instance {}", if leads { "leads" } else { "no longer leads" });
            leading = leads;
        }
        let done = match leads {
            Ok(true) => reconcile(&worker, pace).await,
            Ok(false) => Ok(()),
            Err(error) => Err(error),
        };
        if let Err(error) = done {
            tracing::warn!("reconciliation is postponed: {error:#}");
        }
    }
    // Best effort: an unreleased lock expires.
    let _ = redis::cmd("EVAL").arg(UNLOCK).arg(1).arg(LOCK).arg(&instance).query_async::<()>(&mut link).await;
}

async fn lead(link: &mut Link, instance: &str) -> Result<bool> {
    let mut query = redis::cmd("EVAL");
    query.arg(LEAD).arg(1).arg(LOCK).arg(instance).arg(LOCK_MS);
    query.query_async(link).await.context("cannot acquire the leader lock")
}

async fn reconcile(worker: &Worker, pace: Pace) -> Result<()> {
    let before = now_ms().saturating_sub(pace.running.as_millis() as u64);
    for id in worker.jobs.running_since(before).await? {
        let ended = worker.end(&id, State::Failed).await.with_context(|| format!("job {id} ran too long"))?;
        if ended.by_us {
            tracing::warn!("job {id} ran too long and is marked as failed");
        }
    }
    Ok(())
}
