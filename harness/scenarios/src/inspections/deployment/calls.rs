//! Reports calls between workloads that fail although the pods are ready.
//!
//! The check fails in two cases. In the first, a workload cannot reach an address that its own settings name. In the
//! second, a NetworkPolicy would block a call to an external host in production, and the call succeeds in the test only
//! because a pod stands in for that host.
//!
//! Other failed calls are warnings, since a program may attempt calls that it does not need, and a policy may deny them
//! on purpose.

use super::manifests::{InManifests, MANIFESTS_CONSISTENT};
use gauntlet_cluster::connections::NotResolved;
use gauntlet_engine::ResultContext;
use gauntlet_findings::{Finding, built_in_check};
use gauntlet_manifests::{Manifest, Manifests, list, replacement};
use gauntlet_model::Situation;
use gauntlet_model::connections::declared::CallBlocked;
use gauntlet_model::connections::{Graph, Peer, failed};
use std::collections::BTreeMap;

pub(super) async fn check(ctx: &ResultContext) {
    let check = ctx.check(MANIFESTS_CONSISTENT, built_in_check::ANSWERS.id).when(Situation::NoFault);
    let calls = match ctx.recent_calls().await {
        Ok(calls) => calls,
        Err(error) => return ctx.record(check.skipped(error)),
    };
    let mut findings = blocked_outside(&calls, &Manifests::new(&Manifest::rendered(ctx.deployed_objects())));
    let all = Manifest::rendered(&[ctx.deployed_objects(), ctx.left_out()].concat());
    for (caller, failure) in failed::declared_calls(&Manifests::new(&all), &calls) {
        findings.entry(caller.to_string()).or_default().push(failure);
    }
    if !findings.is_empty() {
        return ctx.record(check.failed(InManifests { findings }));
    }
    let mut findings: BTreeMap<String, Vec<Finding>> = BTreeMap::new();
    // Ignore names that do not resolve: they may belong to another deployment, or come from a generated Secret.
    for (caller, obstacle) in calls.obstacles().filter(|(_, obstacle)| !obstacle.is::<NotResolved>()) {
        findings.entry(caller.to_string()).or_default().push(obstacle.clone());
    }
    if !findings.is_empty() {
        ctx.record(check.warning(InManifests { findings }));
    }
}

/// The calls to external hosts that a NetworkPolicy would block in production, grouped by caller. They succeeded here
/// only because a pod replaces the host. Jobs are ignored, since they may call that pod on purpose to fill it with
/// data.
fn blocked_outside(calls: &Graph, manifests: &Manifests<'_>) -> BTreeMap<String, Vec<Finding>> {
    let workload =
        |peer: &Peer| manifests.workloads.iter().find(|workload| Peer::from_manifest(workload.manifest) == *peer);
    let mut blocked: BTreeMap<String, Vec<Finding>> = BTreeMap::new();
    for edge in calls.edges().iter().filter(|edge| edge.obstacles.is_empty()) {
        let Some(caller) = workload(&edge.from).filter(|caller| caller.is_serving()) else { continue };
        let Some(service) = workload(&edge.to).and_then(|callee| replacement::service_of(manifests, callee)) else {
            continue;
        };
        if let Some(by) =
            replacement::denial(manifests, caller, &Vec::from_iter(list(&service.object["spec"], "ports")))
        {
            let call = format!("the replacement of {}", replacement::hosts(&service.object).join(", "));
            let by = format!("{by} at every address outside of the cluster");
            blocked.entry(edge.from.to_string()).or_default().push(CallBlocked { call, by }.into());
        }
    }
    blocked
}
