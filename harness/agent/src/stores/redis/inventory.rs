//! Lists the application's data in Redis. The keys of each database are grouped by common prefix into *key spaces*,
//! whose sizes are summed over all shards.

use std::collections::{BTreeMap, HashMap};

use anyhow::{Context, Result};
use gauntlet_recording::inventory::key_space::{KeySpaces, is_of_gauntlet};
use gauntlet_recording::inventory::{Inventory, Kind, Retention};
use redis::aio::MultiplexedConnection;
use redis::{FromRedisValue, Value};

use super::dataset::admitted_router;

/// Keys per `SCAN`. Each page blocks the server for a few milliseconds.
const PAGE: usize = 2000;

/// Each entry has a type of collection, the command that returns its length, and parts of the names of the commands
/// that remove its elements. For example, `lpop` matches both `LPOP` and `BLPOP`.
const COLLECTIONS: [(&str, &str, &[&str]); 5] = [
    ("list", "LLEN", &["lpop", "rpop", "lmove", "lmpop", "lrem", "ltrim"]),
    ("set", "SCARD", &["spop", "srem", "smove"]),
    ("zset", "ZCARD", &["zpop", "zmpop", "zrem"]),
    ("hash", "HLEN", &["hdel"]),
    ("stream", "XLEN", &["xdel", "xtrim"]),
];

pub async fn read() -> Result<Inventory> {
    let router = admitted_router().await?;
    let map = router.complete_map()?;
    let mut databases: BTreeMap<u32, KeySpaces> = BTreeMap::new();
    let mut inventory = Inventory::default();
    for owner in map.shards().into_keys() {
        let mut info_connection = router.inspect(owner).await?;
        // If the user may not run `INFO`, assume that only the first database is used.
        let server = Server(redis::cmd("INFO").arg("all").query_async(&mut info_connection).await.unwrap_or_default());
        inventory.extensions = modules(&mut info_connection).await;
        let mut connection = router.connect(owner).await?;
        for Keyspace { number, has_expiries } in server.databases() {
            if number > 0 {
                redis::cmd("SELECT").arg(number).exec_async(&mut connection).await?;
            }
            let scan = Scan { server: &server, pattern: format!("{}*", router.prefix()), has_expiries };
            let counted = scan.count(&mut connection, databases.entry(number).or_default()).await;
            counted.with_context(|| format!("the keys of {owner} cannot be read"))?;
        }
    }
    for (number, spaces) in databases {
        spaces.add_to(&mut inventory, &format!("db{number}"));
    }
    Ok(inventory)
}

/// The paths of the loaded modules. Empty before Redis 7, or if the user may not list modules.
async fn modules(connection: &mut MultiplexedConnection) -> Vec<String> {
    let listed: Vec<HashMap<String, Value>> =
        redis::cmd("MODULE").arg("LIST").query_async(connection).await.unwrap_or_default();
    let paths = listed.into_iter().filter_map(|mut module| String::from_redis_value(module.remove("path")?).ok());
    paths.filter(|path| path.contains('/')).collect()
}

/// A database of a server.
struct Keyspace {
    number: u32,
    /// Whether some of its keys expire.
    has_expiries: bool,
}

/// A server's answer to `INFO`.
struct Server(String);

impl Server {
    fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.lines().filter_map(|line| line.trim_end().split_once(':'))
    }

    fn field(&self, wanted: &str) -> Option<&str> {
        self.fields().find(|(name, _)| *name == wanted).map(|(_, value)| value)
    }

    /// The databases with keys, in ascending order.
    fn databases(&self) -> Vec<Keyspace> {
        let database = |(name, value): (&str, &str)| {
            Some(Keyspace {
                number: name.strip_prefix("db")?.parse().ok()?,
                has_expiries: !value.contains("expires=0,"),
            })
        };
        if self.0.is_empty() {
            vec![Keyspace { number: 0, has_expiries: true }]
        } else {
            self.fields().filter_map(database).collect()
        }
    }

    /// Whether the server evicts keys without a TTL when its memory is full.
    fn is_cache(&self) -> bool {
        self.field("maxmemory_policy").is_some_and(|policy| policy.starts_with("allkeys"))
            && self.field("maxmemory") != Some("0")
    }

    /// Whether any client has run a command whose name contains one of these substrings.
    fn has_run(&self, parts: &[&str]) -> bool {
        let mut commands = self.fields().filter_map(|(name, _)| name.strip_prefix("cmdstat_"));
        commands.any(|command| parts.iter().any(|part| command.contains(part)))
    }
}

/// One pass through the keys of a database on one server.
struct Scan<'a> {
    server: &'a Server,
    pattern: String,
    has_expiries: bool,
}

impl Scan<'_> {
    async fn count(&self, connection: &mut MultiplexedConnection, spaces: &mut KeySpaces) -> Result<()> {
        let mut cursor = 0_u64;
        loop {
            let mut scan = redis::cmd("SCAN");
            scan.arg(cursor).arg("MATCH").arg(&self.pattern).arg("COUNT").arg(PAGE);
            let (next, keys): (u64, Vec<Value>) = scan.query_async(connection).await?;
            let names =
                keys.into_iter().filter_map(|key| if let Value::BulkString(name) = key { Some(name) } else { None });
            let names: Vec<Vec<u8>> = names.filter(|name| !is_of_gauntlet(&String::from_utf8_lossy(name))).collect();
            self.count_page(connection, &names, spaces).await?;
            cursor = next;
            if cursor == 0 {
                return Ok(());
            }
        }
    }

    async fn count_page(
        &self,
        connection: &mut MultiplexedConnection,
        keys: &[Vec<u8>],
        spaces: &mut KeySpaces,
    ) -> Result<()> {
        let types: Vec<String> = ask(connection, keys.iter().map(|key| ("TYPE", key))).await?;
        let ttls: Vec<i64> =
            ask(connection, keys.iter().filter(|_| self.has_expiries).map(|key| ("PTTL", key))).await?;
        let collection = |name: &str| COLLECTIONS.iter().position(|(known, ..)| *known == name);
        let collections: Vec<Option<usize>> = types.iter().map(|name| collection(name)).collect();
        let commands = keys.iter().zip(&collections).filter_map(|(key, index)| Some((COLLECTIONS[(*index)?].1, key)));
        let mut lengths = ask::<u64>(connection, commands).await?.into_iter();
        let is_consumed = COLLECTIONS.map(|(.., removals)| self.server.has_run(removals));
        let is_cache = self.server.is_cache();
        let copies = self.server.field("connected_slaves").and_then(|replicas| replicas.parse::<u64>().ok());
        for (index, key) in keys.iter().enumerate() {
            let length = collections[index].and_then(|_| lengths.next());
            let kind = match (ttls.get(index), length) {
                // The key was deleted or has expired since the scan.
                _ if types[index] == "none" => continue,
                (Some(ttl), _) if *ttl != -1 => Kind::ExpiringKeys,
                (_, Some(_)) => Kind::Collections,
                (_, None) => Kind::Keys,
            };
            let item = spaces.item(&String::from_utf8_lossy(key), kind);
            item.size += length.filter(|_| kind == Kind::Collections).unwrap_or(1);
            item.copies = copies.map(|replicas| replicas + 1);
            if is_cache {
                item.retention = Retention::Cache;
            } else if collections[index].is_some_and(|index| is_consumed[index]) {
                item.retention = item.retention.max(Retention::MaybeConsumed);
            }
        }
        Ok(())
    }
}

/// Sends each command with its key in one pipeline.
async fn ask<T: FromRedisValue>(
    connection: &mut MultiplexedConnection,
    commands: impl Iterator<Item = (&str, &Vec<u8>)>,
) -> Result<Vec<T>> {
    let mut pipeline = redis::pipe();
    for (command, key) in commands {
        pipeline.cmd(command).arg(key.as_slice());
    }
    if pipeline.is_empty() { Ok(vec![]) } else { Ok(pipeline.query_async(connection).await?) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_limit_with_a_policy_for_all_keys_makes_a_cache() {
        for (limit, policy, expected) in
            [(9, "allkeys-lru", true), (0, "allkeys-lru", false), (9, "volatile-lru", false)]
        {
            let server = Server(format!("maxmemory:{limit}\r\nmaxmemory_policy:{policy}\r\n"));
            assert_eq!(server.is_cache(), expected, "{limit} {policy}");
        }
    }
}
