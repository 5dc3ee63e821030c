//! Distinguishes a node's failure to create a container from errors of the pod, such as a command that the image lacks.
//! Does no I/O.
//!
//! Kubernetes gives the same reason for all errors of the runtime, so only the message shows the cause. An unknown
//! error is blamed on the node, since no program of the deployment has run.

use gauntlet_findings::Error;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;

/// Parts of the messages of runc, crun and containerd, in lower case, that show a defect of the pod or its image. Such
/// a pod would fail on every node.
const POD_ERRORS: [&str; 21] = [
    // The command.
    "exec: \"",
    "executable file",
    "open executable",
    "no command specified",
    "argument list too long",
    // Variables, the working directory and the user.
    "environment variable",
    "chdir",
    "cwd must be",
    "unable to find user",
    "no users found",
    "no groups found",
    // A mount that conflicts with its mount point, such as a file mounted over a directory.
    "not a directory",
    "is a directory",
    "cannot be mounted because",
    "/dev/null: no such file",
    // A memory limit that is too low for any process to start.
    "oom-killed",
    "memory limit",
    // Sysctls that the kernel does not know or does not allow.
    "write sysctl",
    "write /proc/sys",
    "open /proc/sys",
    "separate kernel namespace",
];

/// The error of the node's runtime that keeps a container of this pod from running, if there is one.
pub fn of_node(pod: &Pod) -> Option<Error> {
    of_node_since(pod, Timestamp::MAX)
}

/// Like [`of_node`], but also reports a container that is running now, if the runtime failed to start it at or after
/// `since`.
pub fn of_node_since(pod: &Pod, since: Timestamp) -> Option<Error> {
    let (container, message) = refusals(pod, since).find(|(_, message)| !is_caused_by_pod(message))?;
    Some(error(&format!("the container {}/{container}", pod.name_any()), message))
}

/// Whether the runtime refuses a container of this pod because of a defect in the pod or its image.
pub fn has_mistake(pod: &Pod) -> bool {
    refusals(pod, Timestamp::MAX).any(|(_, message)| is_caused_by_pod(message))
}

/// Returns an error if the node has failed to create a pod's sandbox. `why` is the text that explains why the pod is
/// not ready. It must include the message of the pod's Event, because only Events report sandbox errors.
pub fn of_sandbox(why: &str) -> Option<Error> {
    let is_waiting = why.contains("ContainerCreating") && why.contains("Failed to create pod sandbox");
    (is_waiting && !is_caused_by_pod(why)).then(|| error("the pod's sandbox", why))
}

fn error(what: &str, message: &str) -> Error {
    // Drop the prefixes that the kubelet and containerd add to the OCI runtime's message.
    let reason = message.split_once("OCI runtime create failed: ").map_or(message, |(_, reason)| reason);
    Error::harness(format!("the node's runtime could not create {what}: {}", reason.trim_end_matches(": unknown")))
}

/// The containers that the runtime has refused, each with its message.
fn refusals(pod: &Pod, since: Timestamp) -> impl Iterator<Item = (&str, &str)> {
    crate::ready::statuses(pod).filter_map(move |status| Some((status.name.as_str(), refusal(status, since)?)))
}

/// The runtime's message, if it could not create or start the container. If the container runs again, the message
/// counts only if the failure was at or after `since`.
fn refusal(container: &ContainerStatus, since: Timestamp) -> Option<&str> {
    let state = container.state.as_ref()?;
    if let Some(waiting) = &state.waiting
        && matches!(waiting.reason.as_deref(), Some("CreateContainerError" | "RunContainerError"))
    {
        return waiting.message.as_deref();
    }
    let end = state.terminated.as_ref().or_else(|| container.last_state.as_ref()?.terminated.as_ref())?;
    let is_refusal = matches!(end.reason.as_deref(), Some("StartError" | "ContainerCannotRun"));
    let is_relevant = state.running.is_none() || end.finished_at.as_ref().is_some_and(|time| time.0 >= since);
    end.message.as_deref().filter(|_| is_refusal && is_relevant)
}

fn is_caused_by_pod(message: &str) -> bool {
    let message = message.to_lowercase();
    // No mount point or device can be created below a read-only volume.
    let lacks_mount_point = message.contains("read-only file system") && message.contains("during container init");
    (lacks_mount_point && !message.contains("cgroup")) || POD_ERRORS.iter().any(|words| message.contains(words))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn pod(state: Value, reason: &str, message: &str) -> Pod {
        let last = json!({"terminated": {"finishedAt": "2026-01-01T00:00:00Z", "reason": reason, "message": message}});
        let container = json!({"name": "web", "state": state, "lastState": last});
        serde_json::from_value(json!({"status": {"containerStatuses": [container]}})).unwrap()
    }

    #[test]
    fn a_refusal_is_the_nodes_unless_it_names_a_mistake_of_the_pod() {
        for (message, is_of_node) in [
            ("can't get final child's PID from pipe: EOF", true),
            ("cgroups in hybrid mode not supported, drop all controllers from cgroupv2", true),
            ("unable to apply cgroup configuration: mkdir /sys/fs/cgroup/a: read-only file system", true),
            ("error mounting \"proc\" to rootfs at \"/proc\": operation not permitted", true),
            ("stat /dev/null: no such file or directory", false),
            ("environment variable value can't contain null", false),
            ("exec: \"serve\": executable file not found in $PATH", false),
            ("exec: \"/app\": permission denied", false),
            ("executable file `/app` not found: No such file or directory", false),
            ("error mounting \"/a\" to rootfs at \"/etc/app.conf\": not a directory", false),
            ("error during container init: error mounting \"/a\": mkdir /settings/tls: read-only file system", false),
            ("container init was OOM-killed (memory limit too low?)", false),
        ] {
            let pod = pod(json!({"waiting": {"reason": "CrashLoopBackOff"}}), "StartError", message);
            assert_eq!(of_node(&pod).is_some(), is_of_node, "{message}");
        }
    }

    #[test]
    fn only_the_latest_attempt_counts_and_only_if_no_program_ran() {
        for (state, last_reason, is_of_node) in [
            (json!({"waiting": {"reason": "CreateContainerError", "message": "no space left"}}), "Error", true),
            (json!({"waiting": {"reason": "CreateContainerConfigError", "message": "no secret"}}), "Error", false),
            (json!({"waiting": {"reason": "CrashLoopBackOff"}}), "Error", false),
            (json!({"terminated": {"exitCode": 128, "reason": "Error"}}), "StartError", false),
            (json!({"running": {}}), "StartError", false),
        ] {
            assert_eq!(of_node(&pod(state.clone(), last_reason, "broken pipe")).is_some(), is_of_node, "{state}");
        }
    }

    #[test]
    fn a_refusal_that_is_over_counts_for_the_time_in_which_it_happened() {
        let pod = pod(json!({"running": {}}), "StartError", "broken pipe");
        assert!(of_node_since(&pod, "2025-12-31T23:59:00Z".parse().unwrap()).is_some());
        assert!(of_node_since(&pod, "2026-01-01T00:01:00Z".parse().unwrap()).is_none());
    }

    #[test]
    fn a_sandbox_that_failed_counts_only_while_the_pod_waits_for_it() {
        assert!(of_sandbox("a: web ContainerCreating (Failed to create pod sandbox: no address)").is_some());
        assert!(of_sandbox("a: web running, not ready (Failed to create pod sandbox: no address)").is_none());
    }
}
