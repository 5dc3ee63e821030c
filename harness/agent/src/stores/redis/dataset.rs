//! The test dataset for Redis: keys of every type on every shard, with and without an expiry.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_histories::history::slot_of;
use redis::{Cmd, Pipeline, Value};

use super::router::Router;
use crate::dataset::bytes;
use crate::output;

/// Number of keys of each kind. Their names spread them over the shards.
const KEYS_PER_KIND: u32 = 45;

/// The TTL of the short-lived keys. It is shorter than any restore takes, so these keys must have expired after a
/// restore.
const BRIEF_MS: u64 = 15_000;

const LASTING_MS: u64 = 3_600_000;

/// The commands that create one key.
type KeyCommands = Vec<Cmd>;

pub const TIMEOUT: Duration = Duration::from_secs(5);

/// How long to retry the first connection. NetworkPolicies may not allow a new pod's traffic yet.
const ADMITTED_WITHIN: Duration = Duration::from_secs(30);

/// A router with a slot map. Retries for a while, since NetworkPolicies may not allow this pod's traffic yet.
pub async fn admitted_router() -> Result<Router> {
    let router = Router::from_env(TIMEOUT)?;
    let until = tokio::time::Instant::now() + ADMITTED_WITHIN;
    loop {
        match router.refresh().await {
            Err(_) if tokio::time::Instant::now() < until => tokio::time::sleep(Duration::from_millis(500)).await,
            refreshed => return refreshed.map(|()| router),
        }
    }
}

/// Writes the dataset. A *cycle* is one numbered version of it. Keys that only the previous cycle has are deleted. Then
/// waits up to four seconds on each shard for a replica to confirm the writes.
pub async fn fill(prefix: &str, cycle: u32) -> Result<()> {
    let router = admitted_router().await?;
    router.complete_map()?;
    let mut by_owner: BTreeMap<String, (u64, Pipeline)> = BTreeMap::new();
    for (key, commands) in keys(prefix, cycle) {
        let owner = router.owner(slot_of(&key)).with_context(|| format!("no node owns the slot of {key}"))?;
        let (count, pipeline) = by_owner.entry(owner).or_default();
        *count += u64::from(commands.len() > 1);
        for command in commands {
            pipeline.add_command(command);
        }
    }
    let mut written = BTreeMap::new();
    for (owner, (count, pipeline)) in by_owner {
        let mut connection = router.connect(&owner).await?;
        let _: Vec<Value> = pipeline
            .query_async(&mut connection)
            .await
            .with_context(|| format!("writing the keys to {owner} failed"))?;
        let mut wait = redis::cmd("WAIT");
        let replicas: u64 = wait.arg(1).arg(4000).query_async(&mut connection).await?;
        written.insert(owner, serde_json::json!({"keys": count, "replicas": replicas}));
    }
    output::json(&written)
}

/// Deletes all keys, including those outside the dataset.
pub async fn wipe() -> Result<()> {
    let router = admitted_router().await?;
    for owner in router.map().shards().into_keys() {
        let flushed = redis::cmd("FLUSHALL").exec_async(&mut router.connect(owner).await?).await;
        flushed.with_context(|| format!("{owner} does not flush"))?;
    }
    Ok(())
}

/// Lists every key of a cycle with the commands that create it. The first command always deletes the key. Keys that
/// only the previous cycle has are listed too, with no command but that deletion.
fn keys(prefix: &str, cycle: u32) -> Vec<(String, KeyCommands)> {
    let mut keys = Vec::new();
    for number in 0..KEYS_PER_KIND {
        for (kind, make) in KINDS {
            let key = format!("{prefix}:{kind}:{number}");
            let mut commands = vec![command("DEL", &key)];
            commands.extend(make(&key, cycle));
            keys.push((key, commands));
        }
        let fresh = format!("{prefix}:cycle-{cycle}:{number}");
        keys.push((fresh.clone(), [vec![command("DEL", &fresh)], string(&fresh, cycle)].concat()));
        let stale = format!("{prefix}:cycle-{}:{number}", cycle.saturating_sub(1));
        keys.push((stale.clone(), vec![command("DEL", &stale)]));
    }
    keys
}

/// Builds the commands for one key of a cycle.
type BuildKey = fn(&str, u32) -> KeyCommands;

const KINDS: [(&str, BuildKey); 8] = [
    ("string", string),
    ("hash", hash),
    ("list", list),
    ("set", set),
    ("zset", sorted_set),
    ("stream", stream),
    ("lasting", lasting),
    ("brief", brief),
];

fn command(name: &str, key: &str) -> Cmd {
    let mut command = redis::cmd(name);
    command.arg(key);
    command
}

fn value(key: &str, cycle: u32, part: u32) -> Vec<u8> {
    bytes::generate(&format!("{key}/{cycle}/{part}"), 64)
}

fn string(key: &str, cycle: u32) -> KeyCommands {
    let mut set = command("SET", key);
    set.arg(bytes::generate(&format!("{key}/{cycle}"), 512));
    vec![set]
}

fn hash(key: &str, cycle: u32) -> KeyCommands {
    let mut set = command("HSET", key);
    for field in 0..8 {
        set.arg(format!("field-{field}")).arg(value(key, cycle, field));
    }
    vec![set]
}

fn list(key: &str, cycle: u32) -> KeyCommands {
    let mut push = command("RPUSH", key);
    for index in 0..8 {
        push.arg(value(key, cycle, index));
    }
    vec![push]
}

fn set(key: &str, cycle: u32) -> KeyCommands {
    let mut add = command("SADD", key);
    for member in 0..8 {
        add.arg(value(key, cycle, member));
    }
    vec![add]
}

fn sorted_set(key: &str, cycle: u32) -> KeyCommands {
    let mut add = command("ZADD", key);
    for member in 0..8 {
        add.arg(f64::from(member) * 1.5 - 3.0).arg(value(key, cycle, member));
    }
    vec![add]
}

/// A stream with a consumer group that has read one of four entries and not acknowledged it.
fn stream(key: &str, cycle: u32) -> KeyCommands {
    let mut commands = Vec::new();
    for entry in 1..=4_u32 {
        let mut add = command("XADD", key);
        add.arg(format!("{cycle}-{entry}")).arg("data").arg(value(key, cycle, entry));
        commands.push(add);
    }
    let mut group = redis::cmd("XGROUP");
    group.arg("CREATE").arg(key).arg("readers").arg(0);
    let mut read = redis::cmd("XREADGROUP");
    read.arg("GROUP").arg("readers").arg("one").arg("COUNT").arg(1).arg("STREAMS").arg(key).arg(">");
    commands.extend([group, read]);
    commands
}

fn lasting(key: &str, cycle: u32) -> KeyCommands {
    expiring(hash(key, cycle), key, LASTING_MS)
}

fn brief(key: &str, cycle: u32) -> KeyCommands {
    expiring(string(key, cycle), key, BRIEF_MS)
}

fn expiring(mut commands: KeyCommands, key: &str, after_ms: u64) -> KeyCommands {
    let mut expire = command("PEXPIRE", key);
    expire.arg(after_ms);
    commands.push(expire);
    commands
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cycle_writes_every_kind_and_deletes_stale_keys() {
        let keys = keys("p", 2);
        for (kind, _) in KINDS {
            assert!(keys.iter().any(|(key, commands)| key == &format!("p:{kind}:0") && commands.len() > 1));
        }
        assert!(keys.iter().any(|(key, commands)| key == "p:cycle-2:0" && commands.len() == 2));
        assert!(keys.iter().any(|(key, commands)| key == "p:cycle-1:0" && commands.len() == 1));
    }

    #[test]
    fn values_differ_between_cycles() {
        let packed = |cycle| string("k", cycle)[0].get_packed_command();
        assert_ne!(packed(1), packed(2));
    }
}
