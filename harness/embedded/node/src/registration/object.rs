//! Builds a Node and its Lease. The messages are those of the real kubelet.

use embedded_apimachinery::object::{label, map_at_mut, set_annotation, set_label};
use serde_json::{Value, json};

use super::NodeSpec;
use super::host::HostInfo;

pub const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";

const ZONE: &str = "topology.kubernetes.io/zone";

/// The annotation by which a node announces that it may add a seccomp filter to containers that did not request one.
/// The node uses the filter to observe calls such as `fsync`.
const OWN_FILTER: &str = "gauntlet.dev/filters-system-calls";

/// Type, status, reason and message of a healthy node's conditions.
const CONDITIONS: [(&str, &str, &str, &str); 4] = [
    ("MemoryPressure", "False", "KubeletHasSufficientMemory", "kubelet has sufficient memory available"),
    ("DiskPressure", "False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
    ("PIDPressure", "False", "KubeletHasSufficientPID", "kubelet has sufficient PID available"),
    ("Ready", "True", "KubeletReady", "kubelet is posting ready status"),
];

/// The Node to create, without its status.
pub fn node(spec: &NodeSpec) -> Value {
    let mut node = json!({
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": spec.name},
        "spec": {"podCIDR": spec.pod_cidr, "podCIDRs": [spec.pod_cidr]},
    });
    if spec.control_plane {
        node["spec"]["taints"] = json!([{"key": CONTROL_PLANE, "effect": "NoSchedule"}]);
    }
    adopt(&mut node, spec);
    node
}

/// Sets the kubelet's fields on a Node and leaves the rest unchanged.
pub fn adopt(node: &mut Value, spec: &NodeSpec) {
    let arch = architecture();
    for (label, value) in [
        ("beta.kubernetes.io/arch", arch),
        ("beta.kubernetes.io/os", "linux"),
        ("kubernetes.io/arch", arch),
        ("kubernetes.io/hostname", &spec.name),
        ("kubernetes.io/os", "linux"),
    ] {
        set_label(node, label, value);
    }
    if spec.control_plane {
        set_label(node, CONTROL_PLANE, "");
    }
    // An existing zone label takes precedence. The scheduler would count the zone of a control plane node as an empty
    // one in every topology spread, although no pod can go there.
    if spec.is_zone && !spec.control_plane && label(node, ZONE).is_none() {
        set_label(node, "topology.kubernetes.io/region", "embedded");
        set_label(node, ZONE, &spec.name);
    }
    set_annotation(node, "volumes.kubernetes.io/controller-managed-attach-detach", "true");
    set_annotation(node, OWN_FILTER, "true");
    let fields = map_at_mut(node, &["spec"]);
    fields.entry("podCIDR").or_insert_with(|| spec.pod_cidr.clone().into());
    fields.entry("podCIDRs").or_insert_with(|| json!([spec.pod_cidr]));
}

/// The Node's status without its conditions.
pub fn status(spec: &NodeSpec, host: &HostInfo) -> Value {
    let resources = json!({
        "cpu": spec.cpu,
        "ephemeral-storage": spec.ephemeral_storage,
        "memory": spec.memory,
        "pods": spec.pods.to_string(),
    });
    let image = |name: &String| json!({"names": [name], "sizeBytes": 0});
    json!({
        "capacity": resources,
        "allocatable": resources,
        "conditions": [],
        "addresses": [
            {"type": "InternalIP", "address": spec.address.to_string()},
            {"type": "Hostname", "address": spec.name},
        ],
        "daemonEndpoints": {"kubeletEndpoint": {"Port": crate::port::PORT}},
        "nodeInfo": {
            "machineID": host.machine_id,
            "systemUUID": host.machine_id,
            "bootID": host.boot_id,
            "kernelVersion": host.kernel,
            "osImage": host.os_image,
            "containerRuntimeVersion": spec.container_runtime,
            "kubeletVersion": spec.version,
            "kubeProxyVersion": "",
            "operatingSystem": "linux",
            "architecture": architecture(),
        },
        "images": spec.images.iter().map(image).collect::<Vec<_>>(),
        "runtimeHandlers": [{"name": "", "features": {"recursiveReadOnlyMounts": false, "userNamespaces": false}}],
        // From Kubernetes 1.36, the scheduler places a pod that needs such a feature only on a node that declares it.
        "declaredFeatures": ["RestartAllContainersOnContainerExits"],
        "features": {"supplementalGroupsPolicy": false},
    })
}

/// The conditions of a healthy node. `since` returns a condition's last transition time; the default is `now`.
pub fn conditions(now: &str, since: impl Fn(&str) -> Option<String>) -> Vec<Value> {
    let condition = |(kind, status, reason, message): (&str, &str, &str, &str)| {
        json!({
            "type": kind, "status": status,
            "lastHeartbeatTime": now,
            "lastTransitionTime": since(kind).unwrap_or_else(|| now.to_owned()),
            "reason": reason, "message": message,
        })
    };
    CONDITIONS.into_iter().map(condition).collect()
}

/// A condition's status on a healthy node.
pub fn healthy(kind: &str) -> &'static str {
    CONDITIONS.iter().find(|(name, ..)| *name == kind).map_or("True", |(_, status, ..)| status)
}

pub fn lease(spec: &NodeSpec, uid: &str, now: &str) -> Value {
    let node = &spec.name;
    let duration = (spec.heartbeat * 4).as_secs().max(1);
    json!({
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {
            "name": node,
            "namespace": super::LEASE_NAMESPACE,
            "ownerReferences": [{"apiVersion": "v1", "kind": "Node", "name": node, "uid": uid}],
        },
        "spec": {"holderIdentity": node, "leaseDurationSeconds": duration, "renewTime": now},
    })
}

/// The CPU architecture, as Go names it.
fn architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_keep_the_time_since_when_they_hold() {
        let conditions = conditions("now", |kind| (kind == "Ready").then(|| "then".to_owned()));
        let transition = |n: usize| conditions[n]["lastTransitionTime"].clone();
        assert_eq!((transition(0), transition(3)), (json!("now"), json!("then")));
        assert_eq!(conditions[3]["lastHeartbeatTime"], "now");
    }
}
