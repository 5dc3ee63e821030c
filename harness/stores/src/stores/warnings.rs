//! Reports servers that look like a store with replicas, but do not replicate. This is a warning if the manifests may
//! be meant as a one-time copy or as shards of a cache. It is a failure if a server is both configured and named as a
//! replica.

use super::{candidates, redis};
use crate::clients::inferred;
use crate::driver::stated::Stated;
use crate::driver::{Members, addresses};
use gauntlet_core::checks::status::REPLICAS_IN_SYNC;
use gauntlet_core::contract::store::Store;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::{Error, Finding, Situation, Subject, built_in_check, findings};
use gauntlet_engine::{InspectionContext, Plan};
use k8s_openapi::api::core::v1::{Pod, Service};

findings! {
    NoReplica { store: String, primary: String } = "no-replica"
        => format!("{store} is configured as a replica of {primary}, but runs as a primary and replicates nothing")
        => "{finding}";
    LonePrimaries { store: String } = "lone-primaries"
        => format!("{store} has primaries without a replica, whose keys are unavailable while their pod is down");
}

/// Words that mark a workload's name as that of a replica.
const REPLICA_WORDS: [&str; 7] = ["replica", "slave", "standby", "follower", "secondary", "read", "readonly"];
/// The commands that end replication on purpose.
const PROMOTION: &str = r"(?i:(?:replicaof|slaveof) no one)|pg_promote|pg_ctl\b.*\bpromote";

/// The host from which the store's primary should replicate according to its manifests, if that host leads only to pods
/// outside the store.
pub(super) fn stated_primary(ctx: &InspectionContext, store: &Store, services: &[Service]) -> Option<String> {
    let host = candidates::followed_host(ctx, store)?;
    let is_host_pod = |pod: &Pod| addresses::leads_to(&host, pod, services);
    let leads_to_own_pod = Members::new(ctx, store).ok()?.pods().iter().any(|pod| is_host_pod(pod));
    (!leads_to_own_pod && ctx.view().snapshot().pods.iter().any(|pod| is_host_pod(pod))).then_some(host)
}

/// A plan for each finding about the store.
pub fn plans(store: &Store) -> Vec<Plan<'_>> {
    let name = || store.name.value.clone();
    let stated = store.inferred.as_ref().and_then(|inferred| inferred.stated_primary.clone());
    let detached = stated.map(|primary| Finding::from(NoReplica { store: name(), primary }));
    let lone = redis::has_lone_primaries(store).then(|| Finding::from(LonePrimaries { store: name() }));
    let plan = |finding| Plan::inspection(move |ctx| report(ctx, store, finding)).about(Subject::store(name()));
    detached.into_iter().chain(lone).map(plan).collect()
}

async fn report(ctx: &InspectionContext, store: &Store, finding: Finding) -> Result<(), Error> {
    let check = ctx.check(REPLICAS_IN_SYNC, built_in_check::SERVES.id).about(Subject::store(&store.name.value));
    let check = check.when(Situation::NoFault);
    let is_defect = finding.is::<NoReplica>() && must_replicate(ctx, store);
    ctx.record(if is_defect { check.failed(finding.clone()) } else { check.warning(finding.clone()) });
    ctx.inapplicable(finding);
    Ok(())
}

/// Whether the store is named as a replica, and neither a manager nor its own script may have promoted it.
fn must_replicate(ctx: &InspectionContext, store: &Store) -> bool {
    let primary = store.inferred.as_ref().and_then(|inferred| inferred.stated_primary.as_deref());
    let has_managers = |other: &Store| other.inferred.as_ref().is_some_and(|inferred| !inferred.managers.is_empty());
    let is_managed = ctx.overlay_contract().failover(&store.name.value).is_some()
        || ctx
            .overlay_contract()
            .stores()
            .any(|other| candidates::is_same_protocol(other, store) && has_managers(other));
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    let is_promoted =
        inferred::server(&manifests, store).is_some_and(|server| Stated::from_server(&server).has(PROMOTION));
    !is_managed && !is_promoted && primary.is_some_and(|host| is_named_as_replica(&store.workload.value, host))
}

/// Whether the workload's name contains a word such as `replica`. A word that also occurs in the primary's host name is
/// ignored, since it is part of the application's name.
fn is_named_as_replica(workload: &str, primary: &str) -> bool {
    let has = |name: &str, word: &str| name.split(['-', '.']).any(|part| part.trim_end_matches('s') == word);
    REPLICA_WORDS.into_iter().any(|word| has(workload, word) && !has(primary, word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_not_named_as_a_replica() {
        for (workload, primary, expected) in [
            ("cart-replica", "cart", true),
            ("redis-replicas", "redis-master.shop.svc", true),
            ("orders-standby", "orders-0.orders", true),
            ("orders-staging", "orders", false),
            ("orders-replicated", "orders", false),
            ("read-later-copy", "read-later", false),
        ] {
            assert_eq!(is_named_as_replica(workload, primary), expected, "{workload}");
        }
    }
}
