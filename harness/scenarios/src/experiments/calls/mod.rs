//! Finds which workloads of the running deployment call which others.
//!
//! - `edges`: extracts dependencies from the connection graph, and groups those that can be disrupted together
//! - `probes`: how long the probes of pods tolerate a failure, and which containers they have killed

pub mod edges;
pub mod probes;

use edges::Dependency;
use gauntlet_cluster::images::is_substitute;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kinds::calls::declared_ports;
use gauntlet_findings::built_in_check::{BOUNDS_REQUESTS, BuiltInCheck, HAS_ONE_PRIMARY, SURVIVES_DEPENDENCIES};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::connections::{Edge, Peer};
use gauntlet_model::contract::OverlayContract;

findings! {
    pub NoDependencies = "no-dependencies" => "no workload that runs its real program is known to call another one";
}

/// Checks that the deployment has workloads that could depend on each other.
///
/// # Errors
/// The deployment has fewer than two workloads.
pub fn may_have_dependencies(deployment: OverlayContract<'_>, built_in_check: &str) -> Result<(), Finding> {
    let has_two = deployment.workloads().filter(|workload| workload.kind.is_serving()).count() > 1;
    // A promised check is always attempted, because an operator may create further workloads.
    if has_two || is_promised(deployment, built_in_check) || deployment.contract.origin.has_operators {
        Ok(())
    } else {
        Err(NoDependencies.into())
    }
}

/// The ids of the promises of the contract's `records`. Faults on calls and on volumes test these promises.
pub fn of_records(deployment: OverlayContract<'_>) -> Vec<&str> {
    deployment.records().map(|records| deployment.contract.promise_of(records.promise())).collect()
}

/// Whether the contract asks for the built-in check `id`. It does if it has `records`, or if one of its promises has
/// this id or lists this check.
pub fn is_promised(deployment: OverlayContract<'_>, id: &str) -> bool {
    !deployment.promises_with_id(id).is_empty() || !of_records(deployment).is_empty()
}

/// Whether clients send requests that the user has chosen.
pub fn has_real_requests(ctx: &ScenarioContext) -> bool {
    let deployment = ctx.overlay_contract();
    let is_chosen = ctx.endpoints.iter().any(|endpoint| endpoint.is_from_contract && endpoint.url.starts_with("http"));
    is_chosen || deployment.records().next().is_some() || deployment.pipelines().next().is_some()
}

/// The dependencies that the workloads' settings declare or that pods have used so far. If the caller is a stub, only
/// calls that were observed can count.
pub async fn find(ctx: &ScenarioContext) -> Result<Vec<Dependency>, Error> {
    let mut graph = ctx.connections();
    graph.add(ctx.recent_calls().await?.edges().to_vec());
    let all = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&all);
    // A stub's reaction to a fault says nothing about the real program, so a stub's calls are tested only if the user
    // selected the scenario or the contract asks for it.
    let is_promised = |built_in_check: BuiltInCheck| is_promised(ctx.overlay_contract(), built_in_check.id);
    let is_requested =
        ctx.is_selected || [SURVIVES_DEPENDENCIES, BOUNDS_REQUESTS, HAS_ONE_PRIMARY].into_iter().any(is_promised);
    let is_testable = |edge: &&Edge| {
        let callers = manifests.workloads.iter().filter(|workload| Peer::from_manifest(workload.manifest) == edge.from);
        let mut containers = callers.flat_map(|caller| caller.containers());
        (edge.is_observed && is_requested)
            || !containers.any(|container| is_substitute(container, &ctx.overlay_contract().contract.images))
    };
    let found = edges::dependencies(graph.edges().iter().filter(is_testable), &ctx.workloads);
    Ok(found
        .into_iter()
        .filter(|dependency| !dependency.ports.is_empty() || !declared_ports(ctx, &dependency.callee).is_empty())
        .collect())
}
