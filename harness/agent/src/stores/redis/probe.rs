//! Checks that every primary accepts a write.

use super::cluster_view::{fields, write};
use super::link::{RedisSettings, Timeouts};
use super::router::Router;
use crate::output;
use crate::settings::env;
use anyhow::{Context, Result, ensure};
use gauntlet_histories::history::SLOTS;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(3);

/// Writes to every primary. If `members` is not empty, first checks that every primary is one of these servers.
/// Sentinels and cluster nodes may advertise any address, even that of a server outside the deployment.
pub async fn probe(members: &[String]) -> Result<()> {
    let router = router().await?;
    let map = router.map();
    let mut member_ids = Vec::new();
    ensure!(map.covered() >= usize::from(SLOTS), "{} of {SLOTS} slots have an owner", map.covered());
    for member in members {
        member_ids.push(run_id(&router, member).await?);
    }
    let primaries: Vec<&str> = map.shards().into_keys().collect();
    for primary in &primaries {
        ensure!(
            member_ids.is_empty() || member_ids.contains(&run_id(&router, primary).await?),
            "the primary {primary} is none of its pods"
        );
    }
    for range in &map.ranges {
        write(&router, range).await?;
    }
    output::line("every primary accepts a write")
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
