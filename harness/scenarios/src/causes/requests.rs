//! Explains why requests to a Service failed while its pods were replaced or lost.

use super::fields::{container_field, spec_field};
use super::suspects::{FailedCheck, pods_of};
use gauntlet_checks::direct_requests::FailedWhileTerminating;
use gauntlet_checks::findings::FailedRequests;
use gauntlet_checks::judge::{FEW_REQUESTS_FAIL, UNAVAILABILITY};
use gauntlet_checks::kinds::ALWAYS_A_POD;
use gauntlet_cluster::ready::node_of;
use gauntlet_findings::findings;
use gauntlet_manifests::field::Field;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, hook, list, target_port};
use gauntlet_model::Situation;
use gauntlet_recording::cause::Cause;
use serde_json::Value;
use std::collections::BTreeSet;

/// The shortest pause that outlasts the routing of new connections to a terminating pod, in seconds.
const SUFFICIENT_PAUSE: u64 = 2;

findings! {
    StopsAllPods { workload: String, replicas: u64 } = "stops-all-pods"
        => format!("the strategy of {workload} lets a rollout stop all {replicas} pods before a new one is ready");
    AllOnOneNode { workload: String, node: String } = "all-on-one-node"
        => format!("all pods of {workload} were on {node}");
    PublishesUnreadyPods { service: String } = "publishes-unready-pods"
        => format!("the Service {service} also sends requests to pods that are not ready");
    NoPauseBeforeStop { container: String, workload: String } = "no-pause-before-stop"
        => format!(
            "the container {container} of {workload} has no preStop hook, so it gets its stop signal while its \
             Service still sends it requests; delay the signal with `lifecycle: {{preStop: {{sleep: {{seconds: 5}}}}}}`"
        );
    HookWithoutPause { container: String, workload: String } = "hook-without-pause"
        => format!(
            "the preStop hook of the container {container} of {workload} may end, or stop the server, while its \
             Service still sends it requests; let the hook begin with a sleep of 5 s"
        );
}

/// Explains why a Service had no pod for a time: either the update strategy lets a rollout stop all pods, or all pods
/// ran on the node that a fault hit.
pub(super) fn without_pods(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let check = &failed_check.result.check;
    if ![ALWAYS_A_POD, UNAVAILABILITY, FEW_REQUESTS_FAIL].into_iter().any(|kind| check.is(kind)) {
        return vec![];
    }
    let is_rollout = matches!(check.situation, Some(Situation::Restarted | Situation::Upgraded));
    let cause_for = |server: &Workload<'_>| {
        let workload = format!("{} {}", server.kind, server.name);
        let replicas = server.replicas();
        if is_rollout {
            let stops_all = server.rollout_limits(replicas)?.unavailable >= replicas;
            return stops_all.then(|| {
                Cause::guess(StopsAllPods { workload, replicas }, spec_field(server.manifest, &["strategy"]))
            });
        }
        let nodes = pods_of(server, &failed_check.failure.facts.before).filter_map(node_of).cloned();
        let [node] = <[String; 1]>::try_from(Vec::from_iter(nodes.collect::<BTreeSet<String>>())).ok()?;
        let mut fault_words =
            failed_check.failure.observations.faults.iter().flat_map(|fault| fault.description.split([' ', ',']));
        let key = ["affinity", "nodeSelector", "topologySpreadConstraints"]
            .into_iter()
            .find(|key| !server.spec()[*key].is_null());
        let field =
            Field::new(server.manifest, format!("template.spec.{}", key.unwrap_or("topologySpreadConstraints")));
        fault_words.any(|word| word == node).then(|| Cause::new(AllOnOneNode { workload, node: node.clone() }, field))
    };
    failed_check.workloads.iter().filter_map(cause_for).collect()
}

/// Suggests `publishNotReadyAddresses` as the cause of failed requests, since it keeps lost and starting pods among the
/// Service's endpoints.
pub(super) fn to_unready_pods(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let publishes = |service: &&Manifest| service.object["spec"]["publishNotReadyAddresses"] == true;
    let service = failed_check.service.filter(publishes).filter(|_| failed_check.result.check.is(FEW_REQUESTS_FAIL));
    let cause = |service: &Manifest| {
        let finding = PublishesUnreadyPods { service: service.name().to_owned() };
        Cause::guess(finding, spec_field(service, &["publishNotReadyAddresses"]))
    };
    service.map(cause).into_iter().collect()
}

/// Explains requests that failed just as pods began to terminate.
pub(super) fn to_terminating_pods(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let result = failed_check.result;
    let finding = &failed_check.result.finding;
    let is_planned = result.check.situation.as_ref().is_some_and(Situation::is_planned);
    let in_bursts = finding.read::<FailedRequests>().is_some_and(|requests| requests.in_short_bursts);
    if !is_planned || !(in_bursts || finding.is::<FailedWhileTerminating>()) {
        return vec![];
    }
    failed_check.workloads.iter().filter_map(|server| early_stop(server, failed_check.service)).collect()
}

/// Suggests that the container behind `service` stops too early, unless it is known to pause before it stops.
fn early_stop(server: &Workload<'_>, service: Option<&Manifest>) -> Option<Cause> {
    let serving = serving_container(server, service)?;
    let container = serving["name"].as_str()?.to_owned();
    let workload = format!("{} {}", server.kind, server.name);
    let field = container_field(server, serving, "lifecycle.preStop");
    let pre_stop = &serving["lifecycle"]["preStop"];
    if pre_stop.is_null() {
        return Some(Cause::guess(NoPauseBeforeStop { container, workload }, field));
    }
    let pauses = if pre_stop["sleep"].is_object() {
        pre_stop["sleep"]["seconds"].as_u64().is_none_or(|seconds| seconds >= SUFFICIENT_PAUSE)
    } else {
        hook::sleep(pre_stop).is_some_and(|sleep| sleep.seconds >= SUFFICIENT_PAUSE)
    };
    (!pauses).then(|| Cause::guess(HookWithoutPause { container, workload }, field))
}

/// The container that lists a target port of the Service, or else the first that lists any port, or else the first.
fn serving_container<'a>(server: &Workload<'a>, service: Option<&Manifest>) -> Option<&'a Value> {
    let with_port = |target: &Value| {
        let is_target = |port: &Value| port["name"] == *target || port["containerPort"] == *target;
        server.containers_and_sidecars().find(|container| list(container, "ports").any(is_target))
    };
    let mut targets = service.into_iter().flat_map(|service| list(&service.object["spec"], "ports")).map(target_port);
    targets
        .find_map(with_port)
        .or_else(|| server.containers().find(|container| container["ports"].is_array()))
        .or_else(|| server.containers().next())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_hook_is_asked_of_the_serving_container_only_if_that_has_none() {
        let command = |script: &str| json!({"exec": {"command": ["sh", "-c", script]}});
        for (pre_stop, expected) in [
            (Value::Null, Some("container web of Deployment shop has no preStop hook")),
            (json!({"sleep": {"seconds": 5}}), None),
            (command("sleep 10; nginx -s quit"), None),
            (json!({"sleep": {"seconds": 1}}), Some("may end, or stop the server")),
            (command("nginx -s quit"), Some("may end, or stop the server")),
        ] {
            let exporter = json!({"name": "exporter", "ports": [{"containerPort": 9100}]});
            let web = json!({"name": "web", "ports": [{"containerPort": 80}], "lifecycle": {"preStop": pre_stop}});
            let manifests = Manifest::rendered(&[
                json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"},
                    "spec": {"template": {"spec": {"containers": [exporter, web]}}}}),
                json!({"apiVersion": "v1", "kind": "Service", "spec": {"ports": [{"port": 80}]}}),
            ]);
            let cause = early_stop(&Workload::from_manifest(&manifests[0]).unwrap(), Some(&manifests[1]));
            let message = cause.and_then(|cause| cause.finding).map(|finding| finding.message);
            assert_eq!(message.is_some(), expected.is_some(), "{pre_stop}: {message:?}");
            assert!(message.unwrap_or_default().contains(expected.unwrap_or_default()), "{pre_stop}");
        }
    }
}
