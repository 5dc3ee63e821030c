//! Calls that fail although the pods are ready. They are warnings: a program may try what it does not need.

use super::manifests::{InManifests, MANIFESTS_CONSISTENT};
use gauntlet_cluster::connections::NotResolved;
use gauntlet_core::{Finding, Situation, expectation};
use gauntlet_engine::ScenarioContext;
use std::collections::BTreeMap;

pub(super) async fn check(ctx: &ScenarioContext) {
    let check = ctx.check(MANIFESTS_CONSISTENT, expectation::ANSWERS.id).when(Situation::NoFault);
    let calls = match ctx.recent_calls().await {
        Ok(calls) => calls,
        Err(error) => return ctx.record(check.not_judged(error)),
    };
    let mut mistakes: BTreeMap<String, Vec<Finding>> = BTreeMap::new();
    // A name may belong to another deployment, or come from a Secret that Gauntlet invented.
    for (caller, obstacle) in calls.obstacles().filter(|(_, obstacle)| !obstacle.is::<NotResolved>()) {
        mistakes.entry(caller.to_string()).or_default().push(obstacle.clone());
    }
    if !mistakes.is_empty() {
        ctx.record(check.warning(InManifests { mistakes }));
    }
}
