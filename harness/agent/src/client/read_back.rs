//! Reads back the keys that a client wrote, for stores that can list them all at once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_histories::history::{Dump, Observation, Operation};
use tokio::time::{Instant, sleep, timeout};

use super::recorder::Recorder;

const PAUSE: Duration = Duration::from_millis(200);

/// Values by key, each with the revision of its last write if the store has revisions.
pub type Values = BTreeMap<String, (String, Option<u64>)>;

/// Calls `read` until it succeeds. Then records the final state of each key that the client wrote or that `read` found.
///
/// # Errors
/// No read succeeded `within` the time limit. The failure is also recorded in the history.
pub async fn values<F: Future<Output = Result<Values>>>(
    recorder: &Recorder,
    within: Duration,
    read: impl Fn() -> F,
) -> Result<()> {
    let deadline = Instant::now() + within;
    let mut found = loop {
        match timeout(within, read()).await.context("there was no answer").flatten() {
            Ok(found) => break found,
            Err(why) if Instant::now() >= deadline => {
                let error = format!("the keys could not be read back; last seen: {why:#}");
                return recorder.fail_dump(Dump::Values, error);
            }
            Err(_) => sleep(PAUSE).await,
        }
    };
    let mut keys = written_keys(recorder)?;
    keys.extend(found.keys().cloned());
    let count = keys.len() as u64;
    for key in keys {
        let (value, revision) = found.remove(&key).unzip();
        recorder.observe(Observation::Value { key, value, revision: revision.flatten() })?;
    }
    recorder.observe(Observation::DumpComplete { dump: Dump::Values, count })
}

/// The keys that the history has a write for.
pub fn written_keys(recorder: &Recorder) -> Result<BTreeSet<String>> {
    let written = recorder.history()?.attempts.into_iter().filter_map(|attempt| match attempt.op {
        Operation::Write { key, .. } => Some(key),
        _ => None,
    });
    Ok(written.collect())
}
