//! A text summary of the collected objects, similar to `kubectl describe`.

use super::objects::Found;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// Summarizes nodes, workloads, pods, PDBs and PVCs, with details of unhealthy pods.
pub fn summary(found: &Found) -> String {
    let parts = [
        section("Nodes", found.by_kind("nodes").map(node)),
        section(
            "Workloads",
            ["deployments", "statefulsets", "daemonsets", "jobs"]
                .into_iter()
                .flat_map(|kind| found.by_kind(kind))
                .map(workload),
        ),
        section("Pods", found.by_kind("pods").map(pod)),
        section("PDBs", found.by_kind("poddisruptionbudgets").map(pdb)),
        section("PVCs", found.by_kind("persistentvolumeclaims").map(pvc)),
    ];
    parts.concat()
}

fn section(title: &str, lines: impl Iterator<Item = String>) -> String {
    let lines: Vec<String> = lines.collect();
    if lines.is_empty() { String::new() } else { format!("{title}\n{}\n", lines.concat()) }
}

/// `namespace/name`, or just the name of a cluster-scoped object.
fn name(object: &Value) -> String {
    let metadata = &object["metadata"];
    let name = metadata["name"].as_str().unwrap_or_default();
    metadata["namespace"].as_str().map_or(name.to_owned(), |namespace| format!("{namespace}/{name}"))
}

fn list<'a>(object: &'a Value, path: &str) -> impl Iterator<Item = &'a Value> {
    object.pointer(path).and_then(Value::as_array).into_iter().flatten()
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field].as_str().unwrap_or_default()
}

/// A line for each condition that is unhealthy. `is_healthy` gets the condition's type and status.
fn conditions(object: &Value, is_healthy: impl Fn(&str, &str) -> bool) -> String {
    let unhealthy = list(object, "/status/conditions").filter(|c| !is_healthy(text(c, "type"), text(c, "status")));
    let lines = unhealthy.map(|c| {
        let kind = text(c, "type");
        let status = text(c, "status");
        let reason = text(c, "reason");
        format!("    {kind} is {status} since {}: {reason} {}\n", text(c, "lastTransitionTime"), text(c, "message"))
    });
    lines.collect()
}

fn node(node: &Value) -> String {
    let taints = list(node, "/spec/taints").map(|taint| format!("{}:{}", text(taint, "key"), text(taint, "effect")));
    let taints: Vec<String> = taints.collect();
    let info = &node["status"]["nodeInfo"];
    let mut out = format!(
        "  {} kubelet {}, {}, {}",
        name(node),
        text(info, "kubeletVersion"),
        text(info, "containerRuntimeVersion"),
        text(info, "kernelVersion")
    );
    if node["spec"]["unschedulable"] == true {
        out.push_str(", cordoned");
    }
    if !taints.is_empty() {
        let _ = write!(out, ", taints {}", taints.join(" "));
    }
    let is_healthy = |kind: &str, status: &str| if kind == "Ready" { status == "True" } else { status == "False" };
    format!("{out}\n{}", conditions(node, is_healthy))
}

fn workload(workload: &Value) -> String {
    let status = &workload["status"];
    let number = |field: &str| status[field].as_u64().unwrap_or(0);
    let wanted = workload["spec"]["replicas"].as_u64().or(status["desiredNumberScheduled"].as_u64());
    let counts = match wanted {
        Some(wanted) => {
            let ready = number("readyReplicas").max(number("numberReady"));
            format!(
                "{wanted} wanted, {ready} ready, {} updated",
                number("updatedReplicas").max(number("updatedNumberScheduled"))
            )
        }
        None => format!("{} active, {} succeeded, {} failed", number("active"), number("succeeded"), number("failed")),
    };
    let is_healthy = |kind: &str, status: &str| (status == "True") != kind.contains("Fail");
    format!("  {}: {counts}\n{}", name(workload), conditions(workload, is_healthy))
}

fn pod(pod: &Value) -> String {
    let status = &pod["status"];
    let mut out = format!("  {} {} on {}", name(pod), text(status, "phase"), text(&pod["spec"], "nodeName"));
    let _ = write!(out, ", address {}", text(status, "podIP"));
    for field in ["reason", "message"] {
        if let Some(why) = status[field].as_str() {
            let _ = write!(out, ", {why}");
        }
    }
    if let Some(at) = pod["metadata"]["deletionTimestamp"].as_str() {
        let _ = write!(out, ", terminating since {at}");
    }
    out.push('\n');
    for statuses in ["/status/initContainerStatuses", "/status/containerStatuses", "/status/ephemeralContainerStatuses"]
    {
        out.extend(list(pod, statuses).map(container));
    }
    let is_healthy = |_: &str, status: &str| status == "True";
    if text(status, "phase") != "Succeeded" {
        out.push_str(&conditions(pod, is_healthy));
    }
    out
}

fn container(container: &Value) -> String {
    let ready = if container["ready"] == true { "ready" } else { "not ready" };
    let restarts = container["restartCount"].as_u64().unwrap_or(0);
    let mut out = format!("    {}: {ready}, {}", text(container, "name"), state(&container["state"]));
    if restarts > 0 {
        let _ = write!(out, ", {restarts} restarts, before: {}", state(&container["lastState"]));
    }
    format!("{out}, image {}\n", text(container, "imageID"))
}

fn state(state: &Value) -> String {
    let running = &state["running"];
    let waiting = &state["waiting"];
    let ended = &state["terminated"];
    if running.is_object() {
        format!("running since {}", text(running, "startedAt"))
    } else if waiting.is_object() {
        format!("waiting: {} {}", text(waiting, "reason"), text(waiting, "message")).trim_end().to_owned()
    } else if ended.is_object() {
        let reason = text(ended, "reason");
        let message = text(ended, "message");
        format!("ended {} at {}: {reason} {message}", ended["exitCode"], text(ended, "finishedAt"))
            .trim_end()
            .to_owned()
    } else {
        "never".to_owned()
    }
}

fn pdb(pdb: &Value) -> String {
    let number = |field: &str| pdb["status"][field].as_i64().unwrap_or(0);
    let healthy = number("currentHealthy");
    let wanted = number("desiredHealthy");
    let allowed = number("disruptionsAllowed");
    format!("  {}: {healthy} healthy of {wanted} at least, {allowed} disruptions allowed\n", name(pdb))
}

fn pvc(pvc: &Value) -> String {
    format!("  {} {} {}\n", name(pvc), text(&pvc["status"], "phase"), text(&pvc["spec"], "volumeName"))
}

/// Formats the Kubernetes events, one on each line, with the newest last.
pub fn events(found: &Found) -> String {
    let lines: BTreeSet<String> = found.by_kind("events").map(event).collect();
    String::from_iter(lines)
}

fn event(event: &Value) -> String {
    let at = [
        &event["lastTimestamp"],
        &event["series"]["lastObservedTime"],
        &event["eventTime"],
        &event["metadata"]["creationTimestamp"],
    ];
    let at = at.into_iter().find_map(Value::as_str).unwrap_or_default();
    let about = if event["involvedObject"].is_object() { &event["involvedObject"] } else { &event["regarding"] };
    let count = event["count"].as_u64().or(event["series"]["count"].as_u64()).filter(|count| *count > 1);
    let times = count.map_or(String::new(), |count| format!(" ({count} times)"));
    let message = event["message"].as_str().or(event["note"].as_str()).unwrap_or_default();
    let kind = text(about, "kind");
    let name = text(about, "name");
    format!("{at} {} {kind} {name} {}: {message}{times}\n", text(event, "type"), text(event, "reason"))
}

#[cfg(test)]
mod tests {
    use super::super::objects::Listed;
    use super::*;
    use serde_json::json;

    fn found(lists: &[(&str, Value)]) -> Found {
        let listed = lists.iter().map(|(plural, object)| Listed {
            place: "shop".to_owned(),
            plural: (*plural).to_owned(),
            objects: vec![object.clone()],
        });
        Found { listed: listed.collect() }
    }

    #[test]
    fn summary_details_only_unhealthy_state() {
        let node = json!({
            "metadata": {"name": "n1"},
            "spec": {"unschedulable": true, "taints": [{"key": "k", "effect": "NoSchedule"}]},
            "status": {
                "nodeInfo": {"kubeletVersion": "v1"},
                "conditions": [
                    {
                        "type": "Ready",
                        "status": "Unknown",
                        "reason": "NodeStatusUnknown",
                        "message": "silent",
                        "lastTransitionTime": "t",
                    },
                    {"type": "MemoryPressure", "status": "False"},
                ],
            },
        });
        let pod = json!({
            "metadata": {"namespace": "shop", "name": "db-0"},
            "spec": {"nodeName": "n1"},
            "status": {
                "phase": "Running",
                "podIP": "10.0.0.1",
                "containerStatuses": [{
                    "name": "db",
                    "ready": false,
                    "restartCount": 2,
                    "state": {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}},
                    "lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled", "finishedAt": "t1"}},
                }],
                "conditions": [
                    {"type": "Ready", "status": "False", "reason": "ContainersNotReady"},
                    {"type": "PodScheduled", "status": "True"},
                ],
            },
        });
        let out = summary(&found(&[("nodes", node), ("pods", pod)]));
        for expected in [
            "n1 kubelet v1",
            "cordoned, taints k:NoSchedule",
            "Ready is Unknown since t: NodeStatusUnknown silent",
            "shop/db-0 Running on n1, address 10.0.0.1",
            "db: not ready, waiting: CrashLoopBackOff back-off, 2 restarts, before: ended 137 at t1: OOMKilled",
            "Ready is False",
        ] {
            assert!(out.contains(expected), "{expected:?} is not in\n{out}");
        }
        assert!(!out.contains("MemoryPressure") && !out.contains("PodScheduled"), "{out}");
    }

    #[test]
    fn events_of_both_apis_are_sorted_together() {
        let old = json!({
            "lastTimestamp": "2026-01-01T00:00:02Z",
            "type": "Warning",
            "reason": "Killing",
            "message": "b",
            "count": 3,
            "involvedObject": {"kind": "Pod", "name": "db-0"},
        });
        let new = json!({"eventTime": "2026-01-01T00:00:01.5Z", "type": "Normal", "reason": "Scheduled", "note": "a",
            "regarding": {"kind": "Pod", "name": "db-0"}});
        let out = events(&found(&[("events", old), ("events", new)]));
        assert_eq!(
            out,
            "2026-01-01T00:00:01.5Z Normal Pod db-0 Scheduled: a\n\
             2026-01-01T00:00:02Z Warning Pod db-0 Killing: b (3 times)\n"
        );
    }
}
