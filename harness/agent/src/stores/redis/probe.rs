//! Checks that every primary accepts a write.

use super::cluster_view::{fields, write};
use super::router::Router;
use crate::output;
use anyhow::{Context, Result, ensure};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(3);

/// Writes to every primary. If `members` is not empty, first checks that every primary is one of these servers.
/// Sentinels and cluster nodes may advertise any address, even that of a server outside the deployment.
pub async fn probe(members: &[String]) -> Result<()> {
    let router = Router::from_env(TIMEOUT)?;
    router.refresh().await?;
    let map = router.complete_map()?;
    let mut member_ids = Vec::new();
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

async fn run_id(router: &Router, node: &str) -> Result<String> {
    let text: String = redis::cmd("INFO").query_async(&mut router.inspect(node).await?).await?;
    Ok((*fields(&text).get("run_id").with_context(|| format!("{node} does not report its run_id"))?).to_owned())
}
