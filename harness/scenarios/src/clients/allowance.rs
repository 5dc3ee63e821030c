//! Decides which share of the requests to a Service may fail. The limit comes from the contract, or else is a default.

use gauntlet_cluster::images::is_substitute;
use gauntlet_engine::DeploymentContext;
use gauntlet_findings::built_in_check;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Situation;
use gauntlet_model::contract::objective::Percent;
use gauntlet_model::proposal::services_of_stores;

/// The kind of server that answers the requests to an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Server {
    /// The deployment's own program. No request needs to fail when its pod is stopped, because the program can keep
    /// serving until Kubernetes no longer routes requests to the pod.
    Program,
    /// A store. Some failed requests are normal, because a store exits immediately on SIGTERM and relies on its clients
    /// to retry.
    Store,
    /// A stub that replaces the program, or an ingress controller in front of the Service. Occasional failures then do
    /// not show a defect of the deployment's program.
    Other,
}

impl Server {
    pub fn for_endpoint(ctx: &DeploymentContext, endpoint: &Endpoint) -> Self {
        let contract = ctx.overlay_contract();
        let rendered = Manifest::rendered(ctx.deployed_objects());
        if services_of_stores(ctx.deployed_objects()).contains(&(endpoint.namespace.clone(), endpoint.service.clone()))
        {
            return Self::Store;
        }
        let manifests = Manifests::new(&rendered);
        let workloads = manifests
            .workloads
            .iter()
            .filter(|workload| workload.is_serving() && workload.namespace == endpoint.namespace);
        let workloads_behind_service: Vec<&Workload<'_>> = workloads
            .filter(|workload| manifests.services(workload).any(|service| service.name() == endpoint.service))
            .collect();
        let mut containers = workloads_behind_service.iter().flat_map(|workload| workload.containers_and_sidecars());
        if contract.stores().any(|store| workloads_behind_service.iter().any(|workload| store.involves(workload.name)))
        {
            Self::Store
        } else if endpoint.is_outside()
            || containers.any(|container| is_substitute(container, &contract.contract.images))
        {
            Self::Other
        } else {
            Self::Program
        }
    }

    /// The share of requests that may fail during a planned disruption of a workload with several replicas.
    fn allowance(self) -> Percent {
        Percent(match self {
            Self::Program => 0.0,
            Self::Other => 1.0,
            Self::Store => 10.0,
        })
    }
}

/// Returns the share of requests to the endpoint that the contract allows to fail in this situation, if it sets one.
pub fn promised_errors(
    ctx: &DeploymentContext,
    endpoint: &Endpoint,
    situation: &Situation,
    is_planned: bool,
) -> Option<Percent> {
    let objective = ctx.overlay_contract().serving(endpoint)?;
    let rollout_limit = objective.rollout_limit(situation).map(|limit| limit.errors_at_most);
    rollout_limit.or(objective.planned.errors_at_most.filter(|_| is_planned))
}

/// Returns the share of requests that may fail during a planned disruption if the contract sets no limit. `endpoint` is
/// `None` if the client's host is not a known endpoint, as with a headless Service.
pub fn default_errors(ctx: &DeploymentContext, endpoint: Option<&Endpoint>) -> Percent {
    endpoint.map_or(Server::Other, |endpoint| Server::for_endpoint(ctx, endpoint)).allowance()
}

/// The id of the promise under which the endpoint's checks are reported in this situation.
pub fn promise<'a>(ctx: &'a DeploymentContext, endpoint: &Endpoint, situation: &Situation) -> &'a str {
    let objective = ctx.overlay_contract().serving(endpoint);
    let promise = objective.and_then(|objective| {
        objective.rollout_limit(situation).map(|limit| &limit.promise).or(objective.promise.as_ref())
    });
    promise.map_or(built_in_check::SERVES.id, |promise| promise.as_str())
}
