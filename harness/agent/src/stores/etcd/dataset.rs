//! The test dataset for etcd: keys written once or several times, and some that are deleted again.

use gauntlet_recording::dataset::Snapshot;
use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_recording::dataset::revisions::{OWN, RevisedKey, RevisionsDump};
use tokio_util::sync::CancellationToken;

use crate::dataset::bytes;
use crate::stores::etcd::link::{EtcdLink, KeyValue};
use crate::{lifecycle, output};

const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// How long to retry the first connection. NetworkPolicies may not allow a new pod's traffic yet, and restored members
/// need time to elect a leader.
const REACHED_WITHIN: Duration = Duration::from_secs(30);

/// The number of keys of each kind: written once, written several times, and deleted by the next cycle.
const KEYS: u32 = 60;

/// The key that [`probe`] writes and deletes again.
const PROBE: &str = "gauntlet-probe";

pub async fn connect() -> Result<EtcdLink> {
    let client = EtcdLink::from_env(ANSWERS_WITHIN)?;
    lifecycle::retry_until_reached("etcd", REACHED_WITHIN, &CancellationToken::new(), || client.list(PROBE)).await?;
    Ok(client)
}

/// Writes the dataset, replacing the previous version. `cycle` is the number of the new version, and determines its
/// values.
pub async fn fill(cycle: u32) -> Result<()> {
    let client = connect().await?;
    client.delete(&format!("{OWN}of-cycle-")).await.context("keys of the previous cycle cannot be deleted")?;
    for number in 0..KEYS {
        for (key, writes) in [
            (format!("{OWN}once/{number}"), 1),
            (format!("{OWN}often/{number}"), 1 + number % 3),
            (format!("{OWN}of-cycle-{cycle}/{number}"), 1),
        ] {
            for write in 0..writes {
                let value = bytes::generate(&format!("{key}/{cycle}/{write}"), 300);
                client.put_any(&key, &value).await.context("the test dataset cannot be written")?;
            }
        }
    }
    Ok(())
}

/// Prints the dataset's keys with their value digests and revisions.
pub async fn dump() -> Result<()> {
    let keys = connect().await?.list(OWN).await?.into_iter().map(described);
    output::json(&Snapshot::Revisions(RevisionsDump { keys: keys.collect() }))
}

fn described(pair: KeyValue) -> (String, RevisedKey) {
    let KeyValue { key, value, created, modified, version } = pair;
    (key, RevisedKey { digest: bytes::digest([value]), created, modified, version })
}

/// Deletes all keys, including those outside the dataset.
pub async fn wipe() -> Result<()> {
    connect().await?.delete_everything().await.context("the keys cannot be deleted")
}

/// Checks that a key can be written and deleted.
pub async fn probe() -> Result<()> {
    let client = connect().await?;
    client.put_any(PROBE, b"probe").await?;
    client.delete(PROBE).await?;
    output::line("a new key can be written")
}
