//! Warns of servers that look like a store with replicas, and have none. That is no failure, since the manifests may be
//! meant to make a copy, or shards of a cache.

use super::{candidates, redis};
use crate::driver::{Members, addresses};
use gauntlet_core::checks::status::REPLICAS_IN_SYNC;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Error, Finding, Situation, Subject, expectation, findings};
use gauntlet_engine::{InspectionContext, Plan};
use k8s_openapi::api::core::v1::{Pod, Service};

findings! {
    NoReplica { store: String, primary: String } = "no-replica"
        => format!("{store} is set up from {primary}, but answers as a primary and gets none of its writes")
        => "{finding}";
    LonePrimaries { store: String } = "lone-primaries"
        => format!("{store} has primaries without a replica, whose keys are away whenever their pod is");
}

/// The host that the manifests of a store's primary say to follow, if it leads only to pods outside of that store.
pub(super) fn stated_primary(ctx: &InspectionContext, store: &Store, services: &[Service]) -> Option<String> {
    let host = candidates::followed_host(ctx, store)?;
    let is_meant = |pod: &Pod| addresses::leads_to(&host, pod, services);
    let is_own = Members::new(ctx, store).ok()?.pods().iter().any(|pod| is_meant(pod));
    (!is_own && ctx.view().snapshot().pods.iter().any(|pod| is_meant(pod))).then_some(host)
}

/// A plan for each warning about the store.
pub fn plans(store: &Store) -> Vec<Plan<'_>> {
    let name = || store.name.value.clone();
    let stated = store.inferred.as_ref().and_then(|inferred| inferred.stated_primary.clone());
    let detached = stated.map(|primary| Finding::from(NoReplica { store: name(), primary }));
    let lone = redis::has_lone_primaries(store).then(|| Finding::from(LonePrimaries { store: name() }));
    let plan = |finding| Plan::inspection(move |ctx| warn(ctx, store, finding)).about(Subject::store(name()));
    detached.into_iter().chain(lone).map(plan).collect()
}

async fn warn(ctx: &InspectionContext, store: &Store, finding: Finding) -> Result<(), Error> {
    let check = ctx.check(REPLICAS_IN_SYNC, expectation::SERVES.id).about(Subject::store(&store.name.value));
    ctx.record(check.when(Situation::NoFault).warning(finding.clone()));
    ctx.inapplicable(finding);
    Ok(())
}
