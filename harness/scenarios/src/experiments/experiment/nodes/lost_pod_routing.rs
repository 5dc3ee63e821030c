//! Checks that clients are no longer routed to a lost node's pods once the cluster has detected the loss. Until then
//! some requests must fail. Afterwards Services exclude these pods, unless they publish not-ready addresses.

use crate::clients::client::SERVICES;
use crate::clients::{Fleet, Histories, now_us};
use crate::experiments::placement::pods::{is_behind, node_of};
use gauntlet_checks::judge::FEW_REQUESTS_FAIL;
use gauntlet_checks::lost_pods::LostPodsAvoided;
use gauntlet_cluster::ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::built_in_check;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Situation;
use gauntlet_recording::Subject;
use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;
use std::time::Duration;

/// The shortest time in which a cluster detects a lost node. A Service whose objective allows it to be unavailable for
/// this long is not checked, because it may legitimately still be down.
const NOTICED_AFTER: Duration = Duration::from_secs(40);

/// Time for endpoint changes to reach other nodes and for in-flight requests to time out, in microseconds.
const PROPAGATION_US: u64 = 5_000_000;

/// How many responses to wait for from each Service after the loss is detected. This is about 15 s of traffic.
const ANSWERS: u64 = 300;

/// The timeout for those responses. A Service with all of its pods on the lost node does not respond until the node is
/// back.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// The clients' requests after the cluster detected the loss.
pub struct AfterNotice {
    /// The endpoints that had ready pods on other nodes.
    endpoints: Vec<Endpoint>,
    window: TimeWindow,
}

impl AfterNotice {
    /// Keeps the load running for a while, if there is a Service to which the check applies.
    pub async fn observe(ctx: &ScenarioContext, fleet: &Fleet<'_>, nodes: &[String]) -> Self {
        let from_us = now_us() + PROPAGATION_US;
        let mut endpoints = spread_endpoints(fleet.endpoints(), ctx.deployed_objects(), &ctx.view().snapshot(), nodes);
        // Leave out headless Services, because DNS may still return the lost pods.
        endpoints.retain(|endpoint| !endpoint.is_headless);
        if !endpoints.is_empty()
            && let Err(error) = fleet.progress_of(|name| name == SERVICES, ANSWERS, ANSWERS_WITHIN).await
        {
            ctx.note(format!("whether clients are still sent to lost pods is not checked: {error}"));
            endpoints.clear();
        }
        Self { endpoints, window: TimeWindow { from_us, to_us: now_us() } }
    }

    /// For each Service that had a ready pod throughout, checks that hardly any request failed.
    pub fn check(&self, ctx: &ScenarioContext, histories: &Histories, situation: &Situation) {
        let kept_a_pod =
            |endpoint| ctx.longest_without_pods(endpoint, self.window).is_some_and(|gap| gap.to_us == gap.from_us);
        for endpoint in self.endpoints.iter().filter(|endpoint| kept_a_pod(endpoint)) {
            let objective = ctx.overlay_contract().serving(endpoint);
            let may_be_unavailable = objective
                .and_then(|objective| objective.unavailable_at_most)
                .is_some_and(|limit| limit.0 >= NOTICED_AFTER);
            if may_be_unavailable {
                continue;
            }
            let promise = objective
                .and_then(|objective| objective.promise.as_ref())
                .map_or(built_in_check::SERVES.id, |promise| promise.as_str());
            let check =
                ctx.check(FEW_REQUESTS_FAIL, promise).when(situation.clone()).about(Subject::client(&endpoint.name));
            let rate = endpoint.requests_per_second;
            histories.check(ctx, LostPodsAvoided { check, client: SERVICES.to_owned(), window: self.window, rate });
        }
    }
}

/// The Services with pods on these nodes and ready ones elsewhere. Excludes headless Services, whose clients pick pods
/// from possibly cached DNS answers, and external endpoints, which have their own proxy.
fn spread_endpoints(endpoints: &[Endpoint], objects: &[Value], snapshot: &Snapshot, nodes: &[String]) -> Vec<Endpoint> {
    let is_lost = |pod: &Pod| node_of(pod).is_some_and(|node| nodes.contains(node));
    let is_headless = |endpoint: &Endpoint| {
        let mut services = objects.iter().filter(|object| object["kind"] == "Service");
        services.any(|service| {
            service["metadata"]["name"] == endpoint.service.as_str() && service["spec"]["clusterIP"] == "None"
        })
    };
    let is_spread = |endpoint: &&Endpoint| {
        let pods = || snapshot.pods.iter().filter(|pod| is_behind(endpoint, pod));
        let is_service = endpoint.address.is_none() && !endpoint.is_outside() && !is_headless(endpoint);
        is_service
            && endpoint.replicas > 1
            && pods().any(|pod| is_lost(pod))
            && pods().any(|pod| !is_lost(pod) && ready::is_ready(pod))
    };
    endpoints.iter().filter(is_spread).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn only_services_with_ready_pods_on_other_nodes_are_checked() {
        let pod = |(node, status): &(&str, &str)| -> Arc<Pod> {
            let pod = json!({
                "metadata": {"namespace": "shop", "name": node, "labels": {"app": "web"}},
                "spec": {"nodeName": node, "containers": []},
                "status": {"conditions": [{"type": "Ready", "status": status}]},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let service = |address: &str| {
            let metadata = json!({"name": "web", "namespace": "shop"});
            let spec = json!({"clusterIP": address});
            json!({"kind": "Service", "metadata": metadata, "spec": spec})
        };
        let of_service = Endpoint {
            name: "web".into(),
            service: "web".into(),
            namespace: "shop".into(),
            url: "http://web.shop.svc:80".into(),
            labels: [("app".to_owned(), "web".to_owned())].into(),
            replicas: 2,
            ..Endpoint::default()
        };
        let single = Endpoint { replicas: 1, ..of_service.clone() };
        let outside = Endpoint { url: "https://shop.example/".into(), ..of_service.clone() };
        let both = &[("n1", "False"), ("n2", "True")][..];
        for (endpoint, address, pods, expected) in [
            (&of_service, "10.0.0.1", both, true),
            (&of_service, "None", both, false),
            (&single, "10.0.0.1", both, false),
            (&outside, "10.0.0.1", both, false),
            (&of_service, "10.0.0.1", &[("n2", "True"), ("n3", "True")], false),
            (&of_service, "10.0.0.1", &[("n1", "False"), ("n2", "False")], false),
        ] {
            let snapshot = Snapshot { pods: pods.iter().map(pod).collect(), ..Snapshot::default() };
            let found =
                spread_endpoints(std::slice::from_ref(endpoint), &[service(address)], &snapshot, &["n1".to_owned()]);
            assert_eq!(!found.is_empty(), expected, "{} {address} {pods:?}", endpoint.url);
        }
    }
}
