//! Whether the replicas of a Redis Cluster copy their primaries. Without that it is not in its steady state, although its pods may be ready.

use super::live::Members;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::{Error, Finding, Situation, names};
use gauntlet_engine::ScenarioContext;
use std::time::Duration;

/// Whether they do, in every Redis Cluster that promises to survive the loss of a primary and can be asked. Where they do not, that
/// promise is recorded as broken.
///
/// # Errors
/// Such a store has no workload.
pub async fn check(ctx: &ScenarioContext) -> Result<bool, Error> {
    let deployment = ctx.deployment();
    let clusters = deployment.stores().filter(|store| matches!(store.kind, StoreKind::RedisCluster { .. }));
    let clusters: Vec<_> = clusters.filter(|store| !store.cli.is_empty()).collect();
    let mut all_do = true;
    for store in clusters {
        let Some(objective) = deployment.failover(&store.name.value) else { continue };
        if let Err(late) = replicas_in_sync(ctx, &Members::of(ctx, store)?).await {
            let check = ctx.check(names::REPLICAS_IN_SYNC, objective.promise.as_str()).when(Situation::NoFault);
            ctx.record(check.broken(late));
            all_do = false;
        }
    }
    Ok(all_do)
}

/// Waits until every replica copies its primary. One that does not has nothing to take over with, and pods count as ready all the
/// same where their probe only asks for an answer.
async fn replicas_in_sync(ctx: &ScenarioContext, members: &Members<'_>) -> Result<(), Finding> {
    /// Longer than a first copy of little data takes.
    const WITHIN: Duration = Duration::from_secs(30);
    let look = async || {
        let views = members.views(None).await;
        let nodes = views.first().map(|view| view.nodes.as_slice()).unwrap_or_default();
        let replicas = nodes.iter().filter(|node| !node.is_primary);
        let pods: Vec<String> = replicas.filter_map(|node| members.pod_of(node)).collect();
        for pod in pods {
            if let Some(why) = members.not_in_sync(&pod).await {
                return Err(why);
            }
        }
        Ok(())
    };
    let waited = ctx.poll_until("every replica to copy its primary", WITHIN, look).await;
    waited.map_err(|late| late.finding(None))
}
