//! The check that containers keep running while the control plane is down. A Service may hide their restarts from its
//! clients, but each one loses the work in progress, and the back-off grows with the length of the outage.
//!
//! Workloads that hold a Lease are not judged: leader election requires a leader that cannot renew its Lease to stop.

use crate::driver::checks::SURVIVORS_KEEP_RUNNING;
use crate::running::{self, Instance, Restart, Restarted, Running};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::error::WithContext;
use gauntlet_core::{CheckResult, Error, Finding, Situation, Subject};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, ListParams};

/// The containers of each judged workload before a fault.
pub struct Restarts(Vec<(WorkloadRef, Running)>);

impl Restarts {
    /// Records the containers that run now.
    pub async fn from_now(ctx: &ScenarioContext) -> Result<Self, Error> {
        let leases = Api::<Lease>::all(ctx.access().client.clone()).list(&ListParams::default()).await;
        let leases = leases.with_context(|| "cannot list Leases".to_owned())?.items;
        let holders: Vec<String> = leases.into_iter().filter_map(|lease| lease.spec?.holder_identity).collect();
        let snapshot = ctx.view().snapshot();
        let mut judged = Vec::new();
        for workload in ctx.workloads.iter().filter(|workload| workload.is_serving()) {
            if workload.pods(&snapshot).any(|pod| holders.iter().any(|holder| is_identity_of(holder, &pod.name_any())))
            {
                ctx.note(format!("restarts of {} are not judged: it holds a Lease", workload.name));
            } else {
                judged.push((workload.clone(), containers(workload, &snapshot)));
            }
        }
        Ok(Self(judged))
    }

    /// Checks that none was restarted since. The kubelets must have reported since the API came back.
    pub async fn check(&mut self, ctx: &ScenarioContext, promise: &str, situation: &Situation) {
        let snapshot = ctx.view().snapshot();
        for (workload, before) in &mut self.0 {
            let now = containers(workload, &snapshot);
            let restarted = restarted(before, &now);
            let check = ctx.check(SURVIVORS_KEEP_RUNNING, promise).when(situation.clone());
            let check = check.about(Subject::workload(&workload.name));
            let at_ms = running::first_ms(&restarted, &now);
            let pods = running::pods(&restarted);
            let finding = Finding::from(Restarted { pods: before.keys().cloned().collect(), restarted });
            let result = if pods.is_empty() { check.held(finding) } else { check.broken(finding) };
            let result = at_ms.into_iter().fold(result, CheckResult::at);
            if !before.is_empty() {
                ctx.record(ctx.unless_overloaded(result, &workload.namespace, &pods).await);
            }
            *before = now;
        }
    }
}

/// The containers of a workload's pods, with init containers: sidecars are among them.
fn containers(workload: &WorkloadRef, snapshot: &Snapshot) -> Running {
    workload.pods(snapshot).flat_map(|pod| running::containers(pod).into_iter().chain(init_containers(pod))).collect()
}

fn init_containers(pod: &Pod) -> impl Iterator<Item = (String, Instance)> {
    let statuses = pod.status.iter().flat_map(|status| status.init_container_statuses.iter().flatten());
    statuses.map(|status| (format!("{}/{}", pod.name_any(), status.name), Instance::from_status(status)))
}

/// Pods that are gone did not restart: an autoscaler may have removed them.
fn restarted(before: &Running, now: &Running) -> Vec<Restart> {
    let has_restarted = |restart: &Restart| restart.now.is_some_and(|now| now > restart.before);
    running::restarts(before, now).into_iter().filter(has_restarted).collect()
}

/// Leader election identifies a candidate by its host name, which is that of its pod, often with a suffix: `_<uuid>` in
/// controller-runtime, `-external-cert-manager-controller` in cert-manager.
fn is_identity_of(holder: &str, pod: &str) -> bool {
    holder.strip_prefix(pod).is_some_and(|suffix| suffix.is_empty() || suffix.starts_with(['_', '-']))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    /// A pod of the StatefulSet `web`, with the restart counts of its container and of its sidecar.
    fn pod(name: &str, main: i32, sidecar: i32) -> Arc<Pod> {
        let status = |name: &str, restarts: i32| {
            json!([{"name": name, "image": "i", "imageID": "", "ready": true, "restartCount": restarts,
                "containerID": format!("{name}{restarts}")}])
        };
        let owner =
            json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web", "uid": "u", "controller": true});
        let pod = json!({
            "metadata": {"namespace": "shop", "name": name, "ownerReferences": [owner]},
            "status": {"containerStatuses": status("main", main), "initContainerStatuses": status("proxy", sidecar)},
        });
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    #[test]
    fn restarts_of_containers_and_sidecars_count_and_removed_or_added_pods_do_not() {
        let workload = WorkloadRef::new("StatefulSet", "shop", "web");
        let running = |pods| containers(&workload, &Snapshot { pods, ..Snapshot::default() });
        let before = running(vec![pod("web-0", 1, 0), pod("web-1", 0, 0)]);
        for (now, expected) in [
            (vec![pod("web-0", 1, 0), pod("web-1", 0, 0)], vec![]),
            (vec![pod("web-0", 1, 0), pod("web-1", 3, 0)], vec!["web-1"]),
            (vec![pod("web-0", 1, 1), pod("web-1", 0, 0)], vec!["web-0/proxy"]),
            (vec![pod("web-0", 1, 0), pod("web-2", 0, 0)], vec![]),
        ] {
            let found = restarted(&before, &running(now));
            assert_eq!(found.iter().map(|restart| restart.pod.as_str()).collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn a_lease_is_held_by_the_pod_whose_name_begins_the_identity() {
        for (holder, expected) in
            [("web-1", true), ("web-1_7d3f", true), ("web-1-external", true), ("web-10_7d3f", false), ("web", false)]
        {
            assert_eq!(is_identity_of(holder, "web-1"), expected, "{holder}");
        }
    }
}
