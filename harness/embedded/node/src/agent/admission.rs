//! Decides whether the node runs a pod that was bound to it, as a kubelet with default settings does.

use super::status::REJECTED;
use embedded_apimachinery::quantity::Quantity;
use embedded_apimachinery::selector::LabelSelector;
use embedded_apimachinery::{Object, object, pod_resources};
use serde_json::{Value, json};

/// The sysctls that a kubelet allows without `--allowed-unsafe-sysctls` (pkg/kubelet/sysctl).
const SAFE_SYSCTLS: [&str; 14] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_notsent_lowat",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_slow_start_after_idle",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];

/// The reason and the message with which the node rejects a pod; `None` if it admits the pod. `others` gives the
/// pods of the cluster.
pub fn rejection(pod: &Value, others: impl FnOnce() -> Vec<Object>) -> Option<(&'static str, String)> {
    if !["", "linux"].contains(&object::str_at(pod, "/spec/os/name")) {
        return Some(("PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS".to_owned()));
    }
    for sysctl in object::list_at(pod, "/spec/securityContext/sysctls") {
        let name = object::str_at(sysctl, "/name").replace('/', ".");
        if !SAFE_SYSCTLS.contains(&name.as_str()) {
            return Some(("SysctlForbidden", format!("forbidden sysctl: \"{name}\" not allowlisted")));
        }
    }
    // The scheduler avoids this, but not every pod passes the scheduler.
    if !is_admitted(pod) && host_ports(pod).next().is_some() && others().iter().any(|other| holds_port_of(other, pod)) {
        let why = "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports";
        return Some(("NodePorts", why.to_owned()));
    }
    None
}

/// As [`rejection`], for what the scheduler would have checked. It applies to a pod that has named its node itself.
pub fn misfit(pod: &Value, node: &Value, others: impl FnOnce() -> Vec<Object>) -> Option<(&'static str, String)> {
    if is_admitted(pod) || object::condition(pod, "PodScheduled").is_some() {
        return None;
    }
    if !LabelSelector::from_map(&pod["spec"]["nodeSelector"]).matches_object(node) || !has_affinity(pod, node) {
        let why = "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector";
        return Some(("NodeAffinity", why.to_owned()));
    }
    let mut neighbours = others();
    neighbours.retain(|other| runs_beside(other, pod));
    [("cpu", "OutOfcpu"), ("memory", "OutOfmemory")].into_iter().find_map(|(resource, reason)| {
        let used = neighbours.iter().filter_map(|other| pod_resources::request(other, resource));
        let needed = used.fold(pod_resources::request(pod, resource)?, Quantity::plus);
        let is_too_much = needed > Quantity::from_json(&node["status"]["allocatable"][resource])?;
        is_too_much.then(|| (reason, format!("Node didn't have enough resource: {resource}")))
    })
}

/// Whether the node meets one of the terms of the pod's required node affinity, if the pod has any.
fn has_affinity(pod: &Value, node: &Value) -> bool {
    const TERMS: &str = "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms";
    let fields = json!({"metadata": {"labels": {"metadata.name": node["metadata"]["name"]}}});
    let is_met = |term: &Value| {
        let on_labels = object::list_at(term, "/matchExpressions").iter().map(|expression| meets(node, expression));
        let on_fields = object::list_at(term, "/matchFields").iter().map(|expression| meets(&fields, expression));
        let results: Vec<bool> = on_labels.chain(on_fields).collect();
        // An empty term matches no node.
        !results.is_empty() && !results.contains(&false)
    };
    pod.pointer(TERMS).is_none() || object::list_at(pod, TERMS).iter().any(is_met)
}

/// Whether the labels of an object meet one expression of a node selector, which can also compare numbers.
fn meets(labelled: &Value, expression: &Value) -> bool {
    let number = |text: &Value| text.as_str()?.parse::<i64>().ok();
    let label = &labelled["metadata"]["labels"][object::str_at(expression, "/key")];
    let numbers = number(label).zip(number(&expression["values"][0]));
    match object::str_at(expression, "/operator") {
        "Gt" => numbers.is_some_and(|(found, bound)| found > bound),
        "Lt" => numbers.is_some_and(|(found, bound)| found < bound),
        _ => LabelSelector::from_object(Some(&json!({"matchExpressions": [expression]})))
            .is_some_and(|selector| selector.matches_object(labelled)),
    }
}

/// Whether `other` is another pod that runs on the node of `pod`.
fn runs_beside(other: &Value, pod: &Value) -> bool {
    other["spec"]["nodeName"] == pod["spec"]["nodeName"]
        && object::uid(other) != object::uid(pod)
        && is_admitted(other)
        // A rejected pod says so a moment before its phase is `Failed`.
        && !object::str_at(other, "/status/message").starts_with(REJECTED)
        && !object::pod_is_terminal(other)
}

fn is_admitted(pod: &Value) -> bool {
    pod["status"]["startTime"].is_string()
}

fn host_ports(pod: &Value) -> impl Iterator<Item = &Value> {
    let ports =
        object::list_at(pod, "/spec/containers").iter().flat_map(|container| object::list_at(container, "/ports"));
    ports.filter(|port| port["hostPort"].as_u64() > Some(0))
}

/// Whether `holder` runs on the node of `pod`, with a host port that `pod` asks for.
fn holds_port_of(holder: &Value, pod: &Value) -> bool {
    let is_everywhere = |port: &Value| ["", "0.0.0.0"].contains(&object::str_at(port, "/hostIP"));
    let collide = |held: &Value, wanted: &Value| {
        (&held["hostPort"], &held["protocol"]) == (&wanted["hostPort"], &wanted["protocol"])
            && (is_everywhere(held) || is_everywhere(wanted) || held["hostIP"] == wanted["hostIP"])
    };
    runs_beside(holder, pod) && host_ports(holder).any(|held| host_ports(pod).any(|wanted| collide(held, wanted)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_os_and_an_unsafe_sysctl_are_rejected() {
        let with_sysctl = |name: &str| json!({"securityContext": {"sysctls": [{"name": name, "value": "1"}]}});
        for (spec, expected) in [
            (json!({"os": {"name": "linux"}}), None),
            (json!({"os": {"name": "windows"}}), Some("PodOSNotSupported")),
            (with_sysctl("net/ipv4/tcp_syncookies"), None),
            (with_sysctl("net.core.somaxconn"), Some("SysctlForbidden")),
        ] {
            assert_eq!(rejection(&json!({"spec": spec}), Vec::new).map(|(reason, _)| reason), expected, "{spec}");
        }
    }

    #[test]
    fn a_pod_that_names_its_node_must_match_it_and_fit() {
        let node = json!({"metadata": {"labels": {"disk": "ssd"}}, "status": {"allocatable": {"cpu": "8"}}});
        for (disk, cpu, expected) in
            [("ssd", "8", None), ("hdd", "1", Some("NodeAffinity")), ("ssd", "9", Some("OutOfcpu"))]
        {
            let containers = json!([{"resources": {"requests": {"cpu": cpu}}}]);
            let pod = json!({"spec": {"nodeSelector": {"disk": disk}, "containers": containers}});
            assert_eq!(misfit(&pod, &node, Vec::new).map(|(reason, _)| reason), expected, "{pod}");
        }
    }

    #[test]
    fn a_pod_that_names_its_node_needs_one_term_of_its_affinity() {
        let node = json!({"metadata": {"name": "a", "labels": {"disk": "ssd", "cores": "8"}}});
        let term = |list: &str, key: &str, operator: &str, value: &str| {
            let expression = json!({"key": key, "operator": operator, "values": [value]});
            json!({list: [expression]})
        };
        let on_label = |key, operator, value| term("matchExpressions", key, operator, value);
        for (terms, fits) in [
            (vec![on_label("disk", "In", "hdd")], false),
            (vec![on_label("disk", "In", "hdd"), on_label("disk", "NotIn", "hdd")], true),
            (vec![on_label("cores", "Gt", "4")], true),
            (vec![on_label("cores", "Lt", "4")], false),
            (vec![term("matchFields", "metadata.name", "In", "a")], true),
            (vec![term("matchFields", "metadata.name", "In", "b")], false),
            (vec![json!({})], false),
        ] {
            let required = json!({"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}});
            let pod = json!({"spec": {"affinity": {"nodeAffinity": required}}});
            assert_eq!(misfit(&pod, &node, Vec::new).is_none(), fits, "{required}");
        }
    }

    #[test]
    fn a_rejected_pod_takes_no_room() {
        let node = json!({"status": {"allocatable": {"cpu": "8"}}});
        let spec = |cpu: &str| json!({"containers": [{"resources": {"requests": {"cpu": cpu}}}]});
        for (message, expected) in [(REJECTED, None), ("", Some("OutOfcpu"))] {
            let status = json!({"phase": "Pending", "startTime": "2026-01-01T00:00:00Z", "message": message});
            let other = json!({"metadata": {"uid": "other"}, "spec": spec("8"), "status": status});
            let found = misfit(&json!({"spec": spec("1")}), &node, || vec![other.into()]);
            assert_eq!(found.map(|(reason, _)| reason), expected);
        }
    }

    #[test]
    fn a_host_port_that_a_running_pod_of_the_node_holds_is_rejected() {
        let pod = |uid: &str, node: &str, protocol: &str| {
            let containers = json!([{"ports": [{"hostPort": 80, "protocol": protocol}]}]);
            json!({"metadata": {"uid": uid}, "spec": {"nodeName": node, "containers": containers}})
        };
        for (node, protocol, phase, expected) in [
            ("a", "TCP", "Running", true),
            ("b", "TCP", "Running", false),
            ("a", "UDP", "Running", false),
            ("a", "TCP", "Failed", false),
        ] {
            let mut holder = pod("1", node, protocol);
            holder["status"] = json!({"phase": phase, "startTime": "2026-01-01T00:00:00Z"});
            let rejected = rejection(&pod("2", "a", "TCP"), || vec![Object::new(holder)]);
            assert_eq!(rejected.is_some(), expected, "{node} {protocol} {phase}");
        }
    }
}
