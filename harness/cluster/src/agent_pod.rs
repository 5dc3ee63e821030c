//! Building blocks for harness pods, which run the agent. They meet the `restricted` Pod Security Standard wherever
//! their task allows it.

use serde_json::{Value, json};

/// The label on every pod that runs the agent. Its value is the pod's role, such as [`CLIENT`]. Gauntlet's
/// NetworkPolicies select this label to allow the traffic of clients.
pub const AGENT_LABEL: &str = "gauntlet.test/agent";

/// The value of [`AGENT_LABEL`] on client pods.
pub const CLIENT: &str = "client";

/// The user id of the agent's image. Pod specs state it too, because admission controllers see only the spec, not the
/// image.
const USER: u32 = 65532;

/// An agent container that runs as its pod's user.
pub fn container(name: &str, image: &str) -> Value {
    json!({
        "name": name,
        "image": image,
        // The image may exist only on the nodes, not in a registry.
        "imagePullPolicy": "IfNotPresent",
        "securityContext": {
            "allowPrivilegeEscalation": false,
            "readOnlyRootFilesystem": true,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        },
    })
}

/// An agent container for another workload's pod, which may run as any user.
pub fn guest_container(name: &str, image: &str) -> Value {
    let mut container = container(name, image);
    for (field, value) in [("runAsNonRoot", json!(true)), ("runAsUser", json!(USER)), ("runAsGroup", json!(USER))] {
        container["securityContext"][field] = value;
    }
    container
}

/// The `securityContext` of a harness pod.
pub fn security() -> Value {
    json!({
        "runAsNonRoot": true,
        "runAsUser": USER,
        "runAsGroup": USER,
        "fsGroup": USER,
        "seccompProfile": {"type": "RuntimeDefault"},
    })
}

/// The entry of `securityContext.sysctls` that lets a non-root user listen on these ports; `None` if no port is below
/// 1024. containerd before 2.0 reserves such ports for root. Every Pod Security level allows this sysctl.
pub fn sysctl_for(ports: impl IntoIterator<Item = u16>) -> Option<Value> {
    let is_needed = ports.into_iter().any(|port| port < 1024);
    is_needed.then(|| json!({"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}))
}

/// The `affinity` that pins a pod to this node. It matches the node's name, since the hostname label may differ.
pub fn on_node(node: &str) -> Value {
    let term = json!({"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]});
    json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}})
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The controls of the `restricted` Pod Security Standard that a pod violates, by container.
    ///
    /// Covers the controls of `restricted` and those of `baseline` that harness pods could violate. Volume types are
    /// not checked.
    fn unrestricted(spec: &Value) -> Vec<String> {
        let mut lacking = Vec::new();
        for path in ["hostNetwork", "hostPID", "hostIPC"] {
            if spec[path] == true {
                lacking.push(format!("the pod has {path}"));
            }
        }
        let lists = ["initContainers", "containers", "ephemeralContainers"];
        for container in lists.iter().filter_map(|list| spec[*list].as_array()).flatten() {
            let own = &container["securityContext"];
            let of_pod = &spec["securityContext"];
            let either = |field: &str| if own[field].is_null() { &of_pod[field] } else { &own[field] };
            let seccomp = &either("seccompProfile")["type"];
            for (is_met, what) in [
                (own["allowPrivilegeEscalation"] == false, "allowPrivilegeEscalation: false"),
                (own["capabilities"] == json!({"drop": ["ALL"]}), "no capabilities"),
                (*either("runAsNonRoot") == true && *either("runAsUser") != 0, "runAsNonRoot"),
                (*seccomp == "RuntimeDefault" || *seccomp == "Localhost", "a seccompProfile"),
            ] {
                if !is_met {
                    lacking.push(format!("{} lacks {what}", container["name"].as_str().unwrap_or_default()));
                }
            }
        }
        lacking
    }

    #[test]
    fn harness_pods_and_guest_containers_are_restricted() {
        let harness_pod = json!({"securityContext": security(), "containers": [container("a", "i")]});
        assert_eq!(unrestricted(&harness_pod), [""; 0]);
        let theirs = json!({
            "securityContext": {"runAsUser": 0},
            "containers": [],
            "ephemeralContainers": [guest_container("a", "i")],
        });
        assert_eq!(unrestricted(&theirs), [""; 0]);
    }

    #[test]
    fn violations_of_restricted_are_detected() {
        let privileges = json!({"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true});
        let spec = json!({"hostPID": true, "securityContext": {"runAsNonRoot": true, "runAsUser": 65532},
            "containers": [{"name": "a", "securityContext": privileges}]});
        assert_eq!(unrestricted(&spec), ["the pod has hostPID", "a lacks no capabilities", "a lacks a seccompProfile"]);
        let as_root = json!({"securityContext": {"runAsUser": 0}, "containers": [container("a", "i")]});
        assert_eq!(unrestricted(&as_root), ["a lacks runAsNonRoot"]);
    }
}
