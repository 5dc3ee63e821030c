//! Checks that every primary accepts a write, and prints how the servers are set up.

use super::cluster_view::{fields, write};
use super::link::{RedisSettings, Timeouts};
use super::router::Router;
use crate::output;
use crate::settings::env;
use anyhow::{Context, Result, ensure};
use gauntlet_histories::history::SLOTS;
use serde_json::json;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(3);

/// If there are `members`, nothing is written unless every primary is one of them:
/// Sentinels and cluster nodes may name any address.
pub async fn probe(members: &[String]) -> Result<()> {
    let settings = RedisSettings::from_env(env)?;
    let router = Router::new(settings.clone(), Timeouts { connect: TIMEOUT, response: TIMEOUT });
    router.refresh().await?;
    let map = router.map();
    let mut own = Vec::new();
    ensure!(map.covered() >= usize::from(SLOTS), "{} of {SLOTS} slots have an owner", map.covered());
    for member in members {
        own.push(info(&router, member, "run_id").await?);
    }
    let primaries: Vec<&str> = map.shards().into_keys().collect();
    for primary in &primaries {
        ensure!(
            own.is_empty() || own.contains(&info(&router, primary, "run_id").await?),
            "the primary {primary} is none of its pods"
        );
    }
    let first = *primaries.first().context("it has no primary")?;
    let is_cluster = info(&router, first, "cluster_enabled").await? == "1";
    ensure!(is_cluster == settings.is_cluster(), "it is a node of a Redis Cluster, which its settings do not show");
    for range in &map.ranges {
        write(&router, range).await?;
    }
    let timeout_ms = match settings.sentinels.is_empty() {
        true => setting(&router, first, "cluster-node-timeout").await.and_then(|it| it.parse().ok()),
        false => router.watched().await?.iter().map(|it| it.down_after_ms).max(),
    };
    let is_synced = setting(&router, first, "appendfsync").await.as_deref() != Some("no");
    let append_only = info(&router, first, "aof_enabled").await? == "1" && is_synced;
    let saves = setting(&router, first, "save").await.is_some_and(|points| !points.is_empty());
    output::json(
        &json!({"primaries": primaries.len(), "members": members.len(), "append_only": append_only, "saves": saves,
        "timeout_ms": timeout_ms}),
    )
}

async fn info(router: &Router, node: &str, field: &str) -> Result<String> {
    let text: String = redis::cmd("INFO").query_async(&mut router.connect(node).await?).await?;
    Ok((*fields(&text).get(field).with_context(|| format!("{node} does not report its {field}"))?).to_owned())
}

/// `None` if the server does not tell: `CONFIG` is often disabled.
async fn setting(router: &Router, node: &str, name: &str) -> Option<String> {
    let mut connection = router.connect(node).await.ok()?;
    redis::cmd("CONFIG").arg("GET").arg(name).query_async::<Vec<String>>(&mut connection).await.ok()?.pop()
}
