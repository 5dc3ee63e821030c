//! Pods that are killed.

use super::support::{DEADLINE, Outcome, await_ready, check, cluster_test, proven};
use gauntlet_cluster::own_pods;
use gauntlet_cluster::progress::Quiet;
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::kinds::kill::KillPods;
use gauntlet_faults::pods::PodId;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use serde_json::{Value, json};

const NAME: &str = "stubborn";

async fn without_grace(fault_context: &FaultContext) -> Outcome {
    let access = fault_context.cluster.access();
    own_pods::create(access, "test", objects(), own_pods::Namespaces::OfRun, DEADLINE, &Quiet).await?;
    await_ready(fault_context, NAME, 1).await?;
    let pods: Api<Pod> = Api::namespaced(access.client.clone(), NAME);
    let kill = KillPods::new(vec![PodId::from_pod(&pods.get(NAME).await?)]);
    drop(proven(fault_context, kill).await?);
    check(pods.get_opt(NAME).await?.is_none(), "the pod still exists")
}

/// A pod that would outlast the test if it were deleted gracefully.
fn objects() -> Vec<Value> {
    let container = json!({"name": "main", "image": "redis:7", "command": ["sh", "-c", "trap '' TERM; sleep 3600"]});
    let spec = json!({"terminationGracePeriodSeconds": 3600, "containers": [container]});
    vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAME}}),
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": NAME, "namespace": NAME}, "spec": spec}),
    ]
}

pub fn tests() -> Vec<live_test::Test> {
    vec![cluster_test(module_path!(), "a_killed_pod_gets_no_grace_period", without_grace)]
}
