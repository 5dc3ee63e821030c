//! Reads back what was written to Redis, from the owners of the slots.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use gauntlet_histories::history::{Dump, Observation, slot_of};
use redis::aio::ConnectionLike;
use redis::{FromRedisValue, Value};
use tokio::time::Instant;

use super::router::Router;
use crate::client::read_back::written_keys;
use crate::client::recorder::Recorder;

/// Number of keys per pipeline.
const BATCH: usize = 200;

/// Records the final value of every key that the history has a write for. Also records keys that have this client's
/// prefix, but that it never wrote. Retries until `timeout`.
///
/// # Errors
/// Some keys could not be read in time. The failure is also recorded in the history.
pub async fn dump(router: &Router, prefix: &str, recorder: &Recorder, timeout: Duration) -> Result<()> {
    let deadline = Instant::now() + timeout;
    match read_all(router, prefix, recorder, deadline).await {
        Ok(count) => recorder.observe(Observation::DumpComplete { dump: Dump::Values, count }),
        Err(error) => recorder.fail_dump(Dump::Values, format!("{error:#}")),
    }
}

async fn read_all(router: &Router, prefix: &str, recorder: &Recorder, deadline: Instant) -> Result<u64> {
    let written = written_keys(recorder)?;
    let mut remaining = written.clone();
    let mut count = 0;
    let mut last_error = String::from("no attempt was finished");
    while !remaining.is_empty() {
        ensure!(
            Instant::now() < deadline,
            "{} of {} keys could not be read back; last seen: {last_error}",
            remaining.len(),
            written.len()
        );
        if let Err(error) = read_remaining(router, recorder, &mut remaining, &mut count).await {
            last_error = format!("{error:#}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
    // Look for unexpected keys only under this instance's id. The history from before a restart of the client may be
    // gone, and the keys from that time would then look unexpected.
    let pattern = format!("{prefix}:{}:*", recorder.client());
    loop {
        match unexpected_keys(router, &pattern, &written).await {
            Ok(unexpected_keys) => {
                for (key, value) in unexpected_keys {
                    recorder.observe(Observation::Value { key, value, revision: None })?;
                    count += 1;
                }
                return Ok(count);
            }
            Err(error) => ensure!(Instant::now() < deadline, "the keys could not be listed; last seen: {error:#}"),
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Reads the remaining keys from their current owners. Keys that cannot be read remain for the next attempt.
async fn read_remaining(
    router: &Router,
    recorder: &Recorder,
    remaining: &mut BTreeSet<String>,
    count: &mut u64,
) -> Result<()> {
    router.refresh().await?;
    let mut by_owner: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut ownerless = None;
    for key in remaining.iter() {
        match router.owner(slot_of(key)) {
            Some(owner) => by_owner.entry(owner).or_default().push(key.clone()),
            None => ownerless = Some(slot_of(key)),
        }
    }
    let mut last_error = ownerless.map(|slot| anyhow::anyhow!("no node owns slot {slot}"));
    for (owner, keys) in by_owner {
        if let Err(error) = read_from(router, recorder, &owner, &keys, remaining, count).await {
            last_error = Some(error);
        }
    }
    last_error.map_or(Ok(()), Err)
}

async fn read_from(
    router: &Router,
    recorder: &Recorder,
    owner: &str,
    keys: &[String],
    remaining: &mut BTreeSet<String>,
    count: &mut u64,
) -> Result<()> {
    let mut connection = router.connect(owner).await?;
    let mut last_error = None;
    for batch in keys.chunks(BATCH) {
        let mut pipeline = redis::pipe();
        pipeline.ignore_errors();
        for key in batch {
            // A replica answers `MOVED`, so every value that is read comes from the key's owner.
            pipeline.cmd("GET").arg(key);
        }
        let values = connection
            .req_packed_commands(&pipeline, 0, batch.len())
            .await
            .with_context(|| format!("reading values from {owner} failed"))?;
        for (key, value) in batch.iter().zip(values) {
            match value.extract_error().and_then(|value| Ok(Option::<String>::from_redis_value(value)?)) {
                Ok(value) => {
                    recorder.observe(Observation::Value { key: key.clone(), value, revision: None })?;
                    remaining.remove(key);
                    *count += 1;
                }
                Err(error) => last_error = Some(error),
            }
        }
    }
    match last_error {
        None => Ok(()),
        Some(error) => Err(error).with_context(|| format!("reading some values from {owner} failed")),
    }
}

/// Returns the keys that match `pattern` but are not in `written`, with their values.
async fn unexpected_keys(
    router: &Router,
    pattern: &str,
    written: &BTreeSet<String>,
) -> Result<Vec<(String, Option<String>)>> {
    router.refresh().await?;
    let map = router.map();
    let mut unexpected_keys = Vec::new();
    for owner in map.shards().keys() {
        let mut connection = router.connect(owner).await?;
        let mut cursor = 0_u64;
        loop {
            let mut scan = redis::cmd("SCAN");
            scan.arg(cursor).arg("MATCH").arg(pattern).arg("COUNT").arg(1000);
            let (next, keys): (u64, Vec<String>) = scan
                .query_async(&mut connection)
                .await
                .with_context(|| format!("scanning the keys of {owner} failed"))?;
            for key in keys.into_iter().filter(|key| !written.contains(key)) {
                let value: Value = redis::cmd("GET").arg(&key).query_async(&mut connection).await?;
                unexpected_keys.push((key, Option::from_redis_value(value)?));
            }
            cursor = next;
            if cursor == 0 {
                break;
            }
        }
    }
    Ok(unexpected_keys)
}
