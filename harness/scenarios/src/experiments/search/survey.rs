//! Reads the [`SearchSpace`] of a search from the running deployment.

use super::space::{SearchSpace, Workload};
use crate::experiments::calls;
use gauntlet_cluster::ready::statuses;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kinds::restart::rolls;
use gauntlet_faults::victims::{name_in, name_of, store_of};
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use gauntlet_model::contract::store::Store;
use gauntlet_stores::driver;
use gauntlet_stores::driver::replicated::{self, Election};
use k8s_openapi::api::core::v1::{Pod, Probe};
use std::time::Duration;

/// # Errors
/// The cluster does not answer.
pub async fn space(ctx: &ScenarioContext) -> Result<SearchSpace, Error> {
    let snapshot = ctx.view().snapshot();
    let all = ctx.current_workloads();
    let running = all.iter().filter(|workload| workload.is_serving() && workload.pods(&snapshot).next().is_some());
    let mut space = SearchSpace {
        workloads: running.map(|serving| (name_of(ctx, serving), workload(ctx, serving, &snapshot))).collect(),
        capabilities: ctx.cluster().capabilities(),
        nodes: ctx.cluster().workers().len(),
        ..SearchSpace::default()
    };
    for dependency in calls::find(ctx).await? {
        let ends = [&dependency.caller, &dependency.callee].map(|workload| name_of(ctx, workload));
        if ends.iter().all(|name| space.workloads.contains_key(name)) {
            space.calls.insert(ends.into());
        }
    }
    // Trigger backups only if the cluster can redirect traffic for external hosts. Otherwise a backup might write to a
    // real bucket.
    if space.capabilities.contains(&Capability::DivertHosts) {
        let backups = crate::backups::active_backups(ctx).into_iter();
        space.backups = backups.map(|backup| name_in(ctx, &backup.namespace, &backup.name)).collect();
    }
    Ok(space)
}

fn workload(ctx: &ScenarioContext, workload: &WorkloadRef, snapshot: &Snapshot) -> Workload {
    let deployment = ctx.overlay_contract();
    let pods: Vec<&Pod> = workload.pods(snapshot).map(AsRef::as_ref).collect();
    let own_store = store_of(ctx, workload);
    let store = own_store.or_else(|| deployment.stores().find(|store| store.involves(&workload.name)));
    let members = own_store.map_or(0, |store| driver::tolerance::members(deployment, store) as usize);
    let can_elect = |store: &Store| match replicated::election(deployment, store) {
        Some(election) if election.is_failover() => deployment.failover(&store.name).is_some(),
        election => election == Some(Election::ByMembers),
    };
    let restarts = pods.iter().flat_map(|pod| statuses(pod)).map(|status| status.restart_count).max();
    Workload {
        pods: pods.len().max(members),
        store: store.map(|store| store.name.value.clone()),
        fails_over: members > 1 && own_store.is_some_and(can_elect),
        rolls: rolls(workload, snapshot),
        moves: workload.kind != "DaemonSet",
        restarts: restarts.and_then(|count| usize::try_from(count).ok()).unwrap_or(0),
        starts_in: pods.iter().filter_map(|pod| start_time(pod)).min().unwrap_or_default(),
        longest_timeout: pods.iter().flat_map(|pod| probes(pod)).map(timeout).max().unwrap_or_default(),
    }
}

fn start_time(pod: &Pod) -> Option<Duration> {
    let ready = pod.status.as_ref()?.conditions.as_ref()?.iter().find(|condition| condition.type_ == "Ready")?;
    let time = ready.last_transition_time.as_ref()?.0.duration_since(pod.metadata.creation_timestamp.as_ref()?.0);
    time.try_into().ok()
}

fn probes(pod: &Pod) -> impl Iterator<Item = &Probe> {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    containers.flat_map(|container| container.liveness_probe.iter().chain(&container.readiness_probe))
}

/// The time after which a probe gives up. The API server has already filled in the defaults.
fn timeout(probe: &Probe) -> Duration {
    let [period, failures, timeout] = [probe.period_seconds, probe.failure_threshold, probe.timeout_seconds]
        .map(|value| value.and_then(|value| u64::try_from(value).ok()).unwrap_or(0));
    Duration::from_secs(period.max(timeout) * failures + timeout)
}
