//! Single writes: whether every primary accepts one, and whether it still has one later.

use super::cluster_view::{fields, key_within, write};
use super::link::{RedisSettings, Timeouts};
use super::router::{Range, Router};
use crate::output;
use crate::settings::env;
use anyhow::{Context, Result, ensure};
use gauntlet_histories::history::SLOTS;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(3);

/// Longer than any scenario, in seconds.
const MARK_LIVES: u32 = 86_400;

/// If there are `members`, nothing is written unless every primary is one of them:
/// Sentinels and cluster nodes may name any address.
pub async fn probe(members: &[String]) -> Result<()> {
    let router = router().await?;
    let map = router.map();
    let mut own = Vec::new();
    ensure!(map.covered() >= usize::from(SLOTS), "{} of {SLOTS} slots have an owner", map.covered());
    for member in members {
        own.push(run_id(&router, member).await?);
    }
    let primaries: Vec<&str> = map.shards().into_keys().collect();
    for primary in &primaries {
        ensure!(
            own.is_empty() || own.contains(&run_id(&router, primary).await?),
            "the primary {primary} is none of its pods"
        );
    }
    for range in &map.ranges {
        write(&router, range).await?;
    }
    output::line("every primary accepts a write")
}

/// Writes the value to every shard.
pub async fn mark(value: &str) -> Result<()> {
    let router = router().await?;
    for range in &router.map().ranges {
        let mut set = redis::cmd("SET");
        set.arg(key_of_mark(&router, range)?).arg(value).arg("EX").arg(MARK_LIVES);
        set.exec_async(&mut router.connect(&range.owner).await?).await?;
    }
    Ok(())
}

/// Prints whether every shard has the value of [`mark`].
pub async fn has_mark(value: &str) -> Result<()> {
    let router = router().await?;
    let mut is_everywhere = true;
    for range in &router.map().ranges {
        let mut connection = router.connect(&range.owner).await?;
        let key = key_of_mark(&router, range)?;
        let found: Option<String> = redis::cmd("GET").arg(key).query_async(&mut connection).await?;
        is_everywhere &= found.as_deref() == Some(value);
    }
    output::json(&is_everywhere)
}

fn key_of_mark(router: &Router, range: &Range) -> Result<String> {
    key_within(&format!("{}gauntlet-mark:", router.prefix()), range).context("no key was found for a shard")
}

async fn router() -> Result<Router> {
    let router = Router::new(RedisSettings::from_env(env)?, Timeouts { connect: TIMEOUT, response: TIMEOUT });
    router.refresh().await?;
    Ok(router)
}

async fn run_id(router: &Router, node: &str) -> Result<String> {
    let text: String = redis::cmd("INFO").query_async(&mut router.inspect(node).await?).await?;
    Ok((*fields(&text).get("run_id").with_context(|| format!("{node} does not report its run_id"))?).to_owned())
}
