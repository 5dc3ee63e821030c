//! Reads keys back from the owners of their slots, as digests.

use gauntlet_recording::dataset::Snapshot;
use std::collections::BTreeMap;

use anyhow::{Context, Result};
use gauntlet_recording::dataset::keys::{Key, KeysDump};
use redis::aio::MultiplexedConnection;
use redis::{Cmd, FromRedisValue, Value};

use super::dataset::TIMEOUT;
use super::router::Router;
use crate::dataset::bytes::Summary;
use crate::output;

/// Number of keys per pipeline.
const BATCH: usize = 200;

/// Prints the type, digest and expiry of every key that begins with one of the prefixes.
pub async fn dump(prefixes: &[String]) -> Result<()> {
    let router = Router::from_env(TIMEOUT)?;
    router.refresh().await?;
    let map = router.complete_map()?;
    let mut dump = KeysDump { taken_ms: now_ms(), keys: BTreeMap::new() };
    for owner in map.shards().keys() {
        let mut connection = router.connect(owner).await?;
        for prefix in prefixes {
            let keys =
                scan(&mut connection, prefix).await.with_context(|| format!("scanning the keys of {owner} failed"))?;
            for batch in keys.chunks(BATCH) {
                let read = read(&mut connection, owner, batch).await;
                dump.keys.extend(read.with_context(|| format!("reading values from {owner} failed"))?);
            }
        }
    }
    output::json(&Snapshot::Keys(dump))
}

fn now_ms() -> u64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

async fn scan(connection: &mut MultiplexedConnection, prefix: &str) -> Result<Vec<String>> {
    let mut cursor = 0_u64;
    let mut found = Vec::new();
    loop {
        let mut scan = redis::cmd("SCAN");
        scan.arg(cursor).arg("MATCH").arg(format!("{prefix}*")).arg("COUNT").arg(1000);
        let (next, keys): (u64, Vec<String>) = scan.query_async(connection).await?;
        found.extend(keys);
        cursor = next;
        if cursor == 0 {
            // SCAN may return a key more than once.
            found.sort();
            found.dedup();
            return Ok(found);
        }
    }
}

/// Reads a batch of keys. The types are queried first and then the values. A key that expires or is deleted in between
/// is omitted.
async fn read(connection: &mut MultiplexedConnection, owner: &str, keys: &[String]) -> Result<Vec<(String, Key)>> {
    // Before Redis 7, a server reports only a key's remaining TTL, not the time at which it expires.
    let is_absolute = redis::cmd("PEXPIRETIME").arg(keys.first()).exec_async(connection).await.is_ok();
    let expiry = if is_absolute { "PEXPIRETIME" } else { "PTTL" };
    let counted_from = if is_absolute { 0 } else { now_ms() };
    let mut type_and_expiry = redis::pipe();
    for key in keys {
        type_and_expiry.cmd("TYPE").arg(key).cmd(expiry).arg(key);
    }
    let type_and_expiry: Vec<Value> = type_and_expiry.query_async(connection).await?;
    let mut existing = Vec::new();
    let mut reads = redis::pipe();
    for (key, type_and_expiry) in keys.iter().zip(type_and_expiry.chunks(2)) {
        let kind = String::from_redis_value(type_and_expiry[0].clone())?;
        let expires = i64::from_redis_value(type_and_expiry[1].clone())?;
        if let Some(read_commands) = read_commands(&kind, key) {
            existing.push((key, kind, expires, read_commands.len()));
            for question in read_commands {
                reads.add_command(question);
            }
        }
    }
    if existing.is_empty() {
        return Ok(vec![]);
    }
    let mut answers = reads.query_async::<Vec<Value>>(connection).await?.into_iter();
    let mut read = Vec::new();
    for (key, kind, expires, count) in existing {
        let digest = digest(&kind, answers.by_ref().take(count));
        let expires_ms = u64::try_from(expires).ok().map(|ms| counted_from + ms);
        if let Some(digest) = digest {
            read.push((key.clone(), Key { shard: owner.to_owned(), kind, digest, expires_ms }));
        }
    }
    Ok(read)
}

/// The commands that read a key's whole value. `None` if the key no longer exists.
fn read_commands(kind: &str, key: &str) -> Option<Vec<Cmd>> {
    let ask = |words: &[&str]| Cmd::new().arg(words).to_owned();
    match kind {
        "string" => Some(vec![ask(&["GET", key])]),
        "hash" => Some(vec![ask(&["HGETALL", key])]),
        "list" => Some(vec![ask(&["LRANGE", key, "0", "-1"])]),
        "set" => Some(vec![ask(&["SMEMBERS", key])]),
        "zset" => Some(vec![ask(&["ZRANGE", key, "0", "-1", "WITHSCORES"])]),
        "stream" => Some(vec![
            ask(&["XRANGE", key, "-", "+"]),
            ask(&["XINFO", "GROUPS", key]),
            ask(&["XPENDING", key, "readers"]),
        ]),
        _ => None,
    }
}

/// Returns the digest of the replies that read one key, or `None` if the key no longer exists.
fn digest(kind: &str, answers: impl Iterator<Item = Value>) -> Option<String> {
    let mut summary = Summary::default();
    let mut gone = false;
    for answer in answers {
        gone |= matches!(answer, Value::Nil);
        let mut parts = flat(answer);
        match kind {
            "set" => parts.sort(),
            "stream" => parts = without_counts(parts),
            "hash" => {
                let mut pairs: Vec<Vec<Vec<u8>>> = parts.chunks(2).map(<[Vec<u8>]>::to_vec).collect();
                pairs.sort();
                parts = pairs.concat();
            }
            _ => {}
        }
        parts.iter().for_each(|part| summary.add(part));
    }
    (!gone).then(|| summary.finish())
}

/// Removes `entries-read` and `lag` from `XINFO GROUPS` output. Redis propagates an `XREADGROUP` to replicas and to the
/// append-only file as `XCLAIM`, which omits these counters, so the counters differ after a failover or restart.
fn without_counts(parts: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
    let mut kept = Vec::new();
    let mut parts = parts.into_iter();
    while let Some(part) = parts.next() {
        if [&b"entries-read"[..], b"lag"].contains(&part.as_slice()) {
            parts.next();
        } else {
            kept.push(part);
        }
    }
    kept
}

/// Flattens a nested reply into its elements.
fn flat(value: Value) -> Vec<Vec<u8>> {
    match value {
        Value::BulkString(bytes) => vec![bytes],
        Value::SimpleString(text) => vec![text.into_bytes()],
        Value::Int(number) => vec![number.to_string().into_bytes()],
        Value::Array(values) | Value::Set(values) => values.into_iter().flat_map(flat).collect(),
        Value::Map(pairs) => pairs.into_iter().flat_map(|(key, value)| [flat(key), flat(value)].concat()).collect(),
        other => vec![format!("{other:?}").into_bytes()],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(words: &[&str]) -> Value {
        Value::Array(words.iter().map(|word| Value::BulkString(word.as_bytes().to_vec())).collect())
    }

    #[test]
    fn order_counts_only_where_the_type_has_one() {
        let digest = |kind: &str, words_: &[&str]| digest(kind, [words(words_)].into_iter());
        assert_eq!(digest("set", &["a", "b"]), digest("set", &["b", "a"]));
        assert_eq!(digest("hash", &["f", "1", "g", "2"]), digest("hash", &["g", "2", "f", "1"]));
        assert_ne!(digest("hash", &["f", "1", "g", "2"]), digest("hash", &["f", "2", "g", "1"]));
        assert_ne!(digest("list", &["a", "b"]), digest("list", &["b", "a"]));
    }

    #[test]
    fn stream_digest_ignores_server_local_counters() {
        let digest = |words_: &[&str]| digest("stream", [words(words_)].into_iter());
        let group = ["name", "readers", "pending", "1", "entries-read", "1", "lag", "3"];
        assert_eq!(digest(&group), digest(&["name", "readers", "pending", "1", "entries-read", "0", "lag", ""]));
        assert_ne!(digest(&group), digest(&["name", "readers", "pending", "2", "entries-read", "1", "lag", "3"]));
    }

    #[test]
    fn a_key_that_is_gone_has_no_digest() {
        assert_eq!(digest("string", [Value::Nil].into_iter()), None);
        assert!(read_commands("none", "k").is_none());
    }
}
