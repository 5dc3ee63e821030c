//! Servers that their manifests make replicas, and that answer as primaries. That is a warning, since the manifests may
//! be meant to make a copy.

use super::candidates;
use crate::driver::{self, Members, addresses};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Error, Finding, Subject, expectation, findings};
use gauntlet_engine::{Plan, ScenarioContext};
use k8s_openapi::api::core::v1::{Pod, Service};

findings! {
    NoReplica { store: String, primary: String } = "no-replica"
        => format!("{store} is set up from {primary}, but answers as a primary and gets none of its writes")
        => "{finding}";
}

/// The host that the manifests of a store's primary say to follow, if it leads only to pods outside of that store.
pub(super) fn stated_primary(ctx: &ScenarioContext, store: &Store, services: &[Service]) -> Option<String> {
    let host = candidates::followed_host(ctx, store)?;
    let is_meant = |pod: &Pod| addresses::leads_to(&host, pod, services);
    let is_own = Members::new(ctx, store).ok()?.pods().iter().any(|pod| is_meant(pod));
    (!is_own && ctx.view().snapshot().pods.iter().any(|pod| is_meant(pod))).then_some(host)
}

/// A warning for each such store of this protocol.
pub(super) fn plans<'a>(deployment: Deployment<'a>, protocol: &str) -> Vec<Plan<'a>> {
    let plan = |store: &'a Store| {
        let primary = store.inferred.as_ref()?.stated_primary.clone()?;
        Some(Plan::new(move |ctx| warn(ctx, store, primary)).about(Subject::store(&store.name.value)))
    };
    deployment.stores().filter(|store| driver::for_store(store).protocol() == protocol).filter_map(plan).collect()
}

async fn warn(ctx: &ScenarioContext, store: &Store, primary: String) -> Result<(), Error> {
    let finding = Finding::from(NoReplica { store: store.name.value.clone(), primary });
    ctx.record(super::replicas::check(Members::new(ctx, store)?, expectation::SERVES.id).warning(finding.clone()));
    ctx.inapplicable(finding);
    Ok(())
}
