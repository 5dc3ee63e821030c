//! The manifests of the node agents.

use crate::access::RUN_LABEL;
use crate::images::PROGRAM;
use crate::not_yet;
use crate::poll::NotYet;
use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Value, json};

pub const CONTAINER: &str = "agent";

const NAME: &str = "gauntlet-node-agent";

/// The duration of an agent's lease. If Gauntlet does not renew the lease in time, the agent heals all faults on its
/// node. The lease is long enough to survive a brief loss of contact, and short enough that faults end soon after
/// Gauntlet has died.
const LEASE_SECONDS: u32 = 30;

/// Returns the name of the namespace that holds only the node agents of this run.
pub fn namespace(run: &str) -> String {
    format!("gauntlet-nodes-{run}")
}

/// Whether a node agent runs in this pod.
pub fn is_agent(pod: &Pod) -> bool {
    pod.labels().get("app.kubernetes.io/name").is_some_and(|name| name == NAME)
}

/// Returns the manifests of the agents' namespace and of their DaemonSet, which tolerates all taints.
pub fn objects(run: &str, image: &str) -> Vec<Value> {
    let namespace = namespace(run);
    let labels = json!({"app.kubernetes.io/name": NAME, RUN_LABEL: run});
    let spec = json!({
        "hostPID": true,
        "automountServiceAccountToken": false,
        "tolerations": [{"operator": "Exists"}],
        "terminationGracePeriodSeconds": 30,
        "containers": [{
            "name": CONTAINER,
            "image": image,
            "imagePullPolicy": "IfNotPresent",
            "command": [
                PROGRAM,
                "agent",
                "node",
                "serve",
                format!("--run={run}"),
                format!("--lease-seconds={LEASE_SECONDS}"),
            ],
            // Needed to signal other pods' processes and to enter their network namespaces.
            "securityContext": {"privileged": true, "runAsUser": 0, "runAsGroup": 0},
            // The `PATH` has to include the directory of `nft`.
            "env": [{"name": "PATH", "value": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}],
            // Reserves CPU for the agent. On a busy node, other processes could otherwise starve it, and it would pause
            // a restarted container too late.
            "resources": {"requests": {"cpu": "100m", "memory": "32Mi"}},
            "volumeMounts": [{"name": "run", "mountPath": "/run/gauntlet"}],
        }],
        "volumes": [{"name": "run", "emptyDir": {}}],
    });
    vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": {
            "pod-security.kubernetes.io/enforce": "privileged"}}}),
        json!({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": NAME, "namespace": namespace},
        "spec": {
            "selector": {"matchLabels": {"app.kubernetes.io/name": NAME}},
            "template": {"metadata": {"labels": labels}, "spec": spec},
        }}),
    ]
}

/// Checks that every node has a ready agent.
///
/// # Errors
/// Not all agents are ready; the error says how many are.
pub fn all_run(set: &DaemonSet) -> Result<(), NotYet> {
    let status = set.status.clone().unwrap_or_default();
    let is_current = status.observed_generation == set.metadata.generation;
    let ready = status.number_ready;
    let wanted = status.desired_number_scheduled;
    if is_current && wanted > 0 && ready == wanted {
        return Ok(());
    }
    Err(not_yet!("{ready} of {wanted} run"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agents_run_on_every_node_in_their_own_namespace() {
        let objects = objects("r1", "agent:1");
        assert_eq!(objects[0]["metadata"]["name"], "gauntlet-nodes-r1");
        assert!(objects[1..].iter().all(|object| object["metadata"]["namespace"] == "gauntlet-nodes-r1"));
        let pod = &objects[1]["spec"]["template"]["spec"];
        assert_eq!(pod["tolerations"], json!([{"operator": "Exists"}]));
        assert_eq!(pod["containers"][0]["image"], "agent:1");
        // The container must have no probes, because they would keep renewing the lease after Gauntlet has died.
        assert!(pod["containers"][0].as_object().unwrap().keys().all(|key| !key.ends_with("Probe")));
    }

    #[test]
    fn every_node_must_have_a_ready_agent() {
        let set = |observed: i64, wanted: i32, ready: i32| -> DaemonSet {
            serde_json::from_value(json!({"metadata": {"generation": 2}, "spec": {"selector": {}, "template": {}},
                "status": {"observedGeneration": observed, "desiredNumberScheduled": wanted, "numberReady": ready,
                    "currentNumberScheduled": wanted, "numberMisscheduled": 0}}))
            .unwrap()
        };
        assert!(all_run(&set(2, 3, 3)).is_ok());
        assert_eq!(all_run(&set(2, 3, 2)), Err(not_yet!("2 of 3 run")));
        assert!(all_run(&set(1, 3, 3)).is_err());
        assert!(all_run(&set(2, 0, 0)).is_err());
    }
}
