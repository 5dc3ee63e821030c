//! A worker that tests whether a store keeps overwrites and deletes. It runs as part of a store's client. It creates
//! keys, later overwrites or deletes each key, and reads old keys.
//!
//! The worker reads only after a write has succeeded. This ensures that its reused connection leads to the primary, not
//! to a replica.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use gauntlet_histories::checkers::shared::unsettled;
use gauntlet_histories::history::{Observation, Operation, OperationGroup, Outcome, Reply, Step};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::recorder::{Completion, Recorder};

/// The prefix of this worker's keys. Keys and values contain only letters, digits, `-` and `:`. Backup checks ignore
/// these keys, since they change while a backup is taken.
pub const PREFIX: &str = "gauntlet:changed:";

/// The number that identifies this worker in the history. It is far above the numbers of the other workers.
const PROCESS: u32 = 1000;

/// A key is overwritten or deleted once this many newer keys exist.
const CHANGE_AFTER_KEYS: usize = 5;

const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// A connection to a store.
#[async_trait]
pub trait Keys: Send {
    /// Writes the step's value, or deletes or reads the key. The reply to a read is [`Reply::Values`].
    async fn apply(&mut self, key: &str, step: &Step) -> Completion;
}

/// Returns the SQL statement for a step. The table has its keys in the column that `column` names, and its values in a
/// column called `value`.
pub fn statement(table: &str, column: &str, key: &str, step: &Step) -> String {
    match (step, step.value()) {
        (Step::Read, _) => format!("SELECT value FROM {table} WHERE {column} = '{key}'"),
        (Step::Create { value }, _) => format!("INSERT INTO {table} ({column}, value) VALUES ('{key}', '{value}')"),
        (_, Some(value)) => format!("UPDATE {table} SET value = '{value}' WHERE {column} = '{key}'"),
        (_, None) => format!("DELETE FROM {table} WHERE {column} = '{key}'"),
    }
}

/// Returns the reply to record for a successful step. `values` is the result of a read, and is ignored for other steps.
pub fn reply(step: &Step, values: Vec<String>) -> Reply {
    if *step == Step::Read { Reply::Values { values } } else { Reply::Committed }
}

/// Runs the worker until it is cancelled, with a `pause` after each operation. The pause should be short enough for
/// this worker to complete operations about as often as the client's other workers. Scenarios wait for a number of
/// successes from each group of operations, so a slow worker would delay them.
pub async fn work(
    mut keys: impl Keys,
    store: &str,
    recorder: &Recorder,
    pause: Duration,
    running: CancellationToken,
) -> Result<()> {
    let group = OperationGroup::changes(store);
    let mut created = Vec::new();
    for number in (0_u64..).take_while(|_| !running.is_cancelled()) {
        for (key, step) in round(format!("{PREFIX}{}:{number}", recorder.client()), &created) {
            let id = recorder.invoke(PROCESS, &group, Operation::Shared { record: key.clone(), step: step.clone() })?;
            let completion = keys.apply(&key, &step).await;
            let is_ok = completion.outcome == Outcome::Ok;
            recorder.complete(id, completion)?;
            sleep(pause).await;
            if !is_ok || running.is_cancelled() {
                break;
            }
            created.extend(matches!(step, Step::Create { .. }).then_some(key));
        }
    }
    Ok(())
}

/// Returns the steps of one round: create the `new` key, change and read a recent key, and read an old key from the
/// middle of `created`.
fn round(new: String, created: &[String]) -> Vec<(String, Step)> {
    let mut steps = vec![(new.clone(), Step::Create { value: new })];
    if let Some(index) = created.len().checked_sub(CHANGE_AFTER_KEYS) {
        let key = &created[index];
        let change =
            if index.is_multiple_of(2) { Step::Overwrite { value: format!("{key}:new") } } else { Step::Delete };
        steps.extend([(key.clone(), change), (key.clone(), Step::Read), (created[index / 2].clone(), Step::Read)]);
    }
    steps
}

/// Records the final state of the keys. Gives up at the first key that cannot be read `within` the time limit.
pub async fn read_back(mut keys: impl Keys, recorder: &Recorder, within: Duration) -> Result<()> {
    for unsettled_key in unsettled(&recorder.history()?) {
        let deadline = Instant::now() + within;
        let values = loop {
            match keys.apply(&unsettled_key.record, &Step::Read).await.reply {
                Some(Reply::Values { values }) => break values,
                _ if Instant::now() >= deadline => return Ok(()),
                _ => sleep(RETRY_PAUSE).await,
            }
        };
        recorder.observe(Observation::Shared { record: unsettled_key.record, values })?;
    }
    Ok(())
}
