//! Whether the replicas of a Redis Cluster copy their primaries. Without that it is not in its steady state, although its pods may be ready.

use super::live::Members;
use super::topology::{Node, Topology};
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::finding::NotObserved;
use gauntlet_core::{Check, CheckResult, Error, Finding, Situation, names};
use gauntlet_engine::ScenarioContext;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Whether they do, in every Redis Cluster that promises to survive the loss of a primary and can be asked. Where they do not, that
/// promise is recorded as broken, and as unknown where nobody tells.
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
        let check = ctx.check(names::REPLICAS_IN_SYNC, objective.promise.as_str()).when(Situation::NoFault);
        if let Some(result) = out_of_sync(ctx, &check, &Members::of(ctx, store)?).await {
            ctx.record(result);
            all_do = false;
        }
    }
    Ok(all_do)
}

/// Waits until every replica copies its primary; a result where that is not seen. One that does not has nothing to take over with, and
/// pods count as ready all the same where their probe only asks for an answer.
async fn out_of_sync(ctx: &ScenarioContext, check: &Check, members: &Members<'_>) -> Option<CheckResult> {
    /// Longer than a first copy of little data takes.
    const WITHIN: Duration = Duration::from_secs(30);
    let hidden = Mutex::new(None);
    let look = async || {
        let pods = replicas(&members.views(None).await, |node| members.pod_of(node));
        *hidden.lock().unwrap_or_else(PoisonError::into_inner) = pods.as_ref().err().cloned();
        for pod in pods.map_err(|_| "it is not known which pods are replicas".to_owned())? {
            if let Some(why) = members.not_in_sync(&pod).await {
                return Err(why);
            }
        }
        Ok(())
    };
    let late = ctx.poll_until("every replica to copy its primary", WITHIN, look).await.err()?;
    Some(match hidden.into_inner().unwrap_or_else(PoisonError::into_inner) {
        Some(reason) => check.unknown(Finding::not_observed(reason)),
        None => check.broken(late.finding(None)),
    })
}

/// The pods that are replicas. Nodes without a pod may be left of pods that were replaced, so it is enough that some have one.
fn replicas(views: &[Topology], pod_of: impl Fn(&Node) -> Option<String>) -> Result<Vec<String>, NotObserved> {
    let view = views.first().ok_or(NotObserved::NoMemberAnswered)?;
    let replicas: Vec<&Node> = view.nodes.iter().filter(|node| !node.is_primary).collect();
    let pods: Vec<String> = replicas.iter().filter_map(|node| pod_of(node)).collect();
    if pods.is_empty() && !replicas.is_empty() {
        return Err(NotObserved::UnknownReplicas {
            addresses: replicas.iter().map(|node| node.address.clone()).collect(),
        });
    }
    Ok(pods)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_that_cannot_be_asked_are_not_taken_to_be_in_sync() {
        let nodes = "a 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-16383\nb 10.0.0.2:6379@16379 slave a 0 0 1 connected\n";
        let views = [Topology::parse(nodes).unwrap()];
        assert_eq!(replicas(&views, |node| Some(node.address.clone())), Ok(vec!["10.0.0.2".to_owned()]));
        assert_eq!(
            replicas(&views, |_| None),
            Err(NotObserved::UnknownReplicas { addresses: vec!["10.0.0.2".to_owned()] })
        );
        assert_eq!(replicas(&[], |_| None), Err(NotObserved::NoMemberAnswered));
    }
}
