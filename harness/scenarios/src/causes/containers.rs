//! Why containers do not start or keep running: a missing object, their memory limit, a file that they cannot write, or
//! a probe.

use super::fields::{container_field, mount_of, outlasts_pod, with_value};
use super::suspects::FailedCheck;
use gauntlet_cluster::ready::{is_running, statuses, was_oom_killed};
use gauntlet_core::cause::Cause;
use gauntlet_core::findings;
use gauntlet_core::manifests::field::Field;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::startup::{NotStarted, StartupCause};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;
use serde_json::Value;

findings! {
    OverMemoryLimit { container: String, limit: String } = "over-memory-limit"
        => format!("the container {container} was killed at its memory limit of {limit}");
    ReadOnlyRoot { container: String, line: String } = "read-only-root"
        => format!("the root file system of the container {container} is read-only, and it wrote: {line}");
    VolumeNotWritable { container: String, volume: String, line: String } = "volume-not-writable"
        => format!(
            "the pods have no fsGroup that gives the container {container} its volume {volume}, and it wrote: {line}"
        );
    ProbeFails { container: String, probe: String, has_killed: bool, answer: String } = "probe-fails" => {
        let effect = if *has_killed { "has killed it" } else { "keeps it from being ready" };
        format!("the {probe} probe of the container {container} {effect}: {answer}")
    };
}

/// One container of a pod.
struct Running<'a> {
    workload: &'a Workload<'a>,
    spec: &'a Value,
    pod: &'a Pod,
    status: &'a ContainerStatus,
}

/// Applies `rule` to each container of the workloads, and keeps the cause from the first pod that shows one.
fn for_each_container(failed_check: &FailedCheck<'_>, rule: impl Fn(Running<'_>) -> Option<Cause>) -> Vec<Cause> {
    let mut causes = Vec::new();
    for workload in failed_check.workloads.iter().filter(|_| failed_check.is_of_pods()) {
        for spec in workload.all_containers() {
            let mut pods = failed_check
                .pods(workload)
                .filter_map(|pod| Some((pod, statuses(pod).find(|status| spec["name"] == status.name)?)));
            causes.extend(pods.find_map(|(pod, status)| rule(Running { workload, spec, pod, status })));
        }
    }
    causes
}

/// Finds the field that refers to an object or an image that does not exist.
pub(super) fn missing_object(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let name = match failed_check.result.finding.read::<NotStarted>().map(|not_started| not_started.cause) {
        Some(StartupCause::MissingObject { object }) => object.rsplit([' ', '/']).next().unwrap_or_default().to_owned(),
        Some(StartupCause::Image { image, .. }) => image,
        _ => return vec![],
    };
    failed_check
        .workloads
        .iter()
        .filter_map(|workload| with_value(workload.manifest, &|value| value == name))
        .map(Cause::at)
        .collect()
}

pub(super) fn out_of_memory(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    for_each_container(failed_check, |Running { workload, spec, pod, status }| {
        let field = container_field(workload, spec, "resources.limits.memory");
        let limit = field.value.clone().filter(|_| was_oom_killed(pod, &status.name))?;
        Some(Cause::new(OverMemoryLimit { container: status.name.clone(), limit }, field))
    })
}

/// Finds a container that failed after logging an error about a write that its security context forbids.
pub(super) fn unwritable(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    for_each_container(failed_check, |Running { workload, spec, pod, status }| {
        let logs =
            failed_check.logs_of(pod, &status.name).into_iter().filter(|_| !status.ready || status.restart_count > 0);
        // Each line begins with a timestamp.
        let mut lines = logs
            .flat_map(|log| log.excerpt.lines().rev())
            .map(|line| line.split_once(' ').map_or(line, |(_, text)| text));
        lines.find_map(|line| {
            let container = status.name.clone();
            let lower = line.to_lowercase();
            let mut paths = line.split([' ', '\'', '"', ':', '`']).filter(|word| word.starts_with('/'));
            let mount = paths.find_map(|path| mount_of(spec, path));
            if lower.contains("read-only file system")
                && mount.is_none()
                && spec["securityContext"]["readOnlyRootFilesystem"] == true
            {
                let field = container_field(workload, spec, "securityContext.readOnlyRootFilesystem");
                return Some(Cause::new(ReadOnlyRoot { container, line: line.to_owned() }, field));
            }
            let is_denied =
                lower.contains("permission denied") && workload.spec()["securityContext"]["fsGroup"].is_null();
            let volume =
                mount.filter(|mount| is_denied && outlasts_pod(workload, &mount["name"]))?["name"].as_str()?.to_owned();
            let field = Field::new(workload.manifest, "template.spec.securityContext");
            Some(Cause::guess(VolumeNotWritable { container, volume, line: line.to_owned() }, field))
        })
    })
}

/// Finds a probe that has killed its container, or that fails while the container runs. A crashing container's probes
/// are ignored, since they fail as a consequence.
pub(super) fn probes(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    for_each_container(failed_check, |Running { workload, spec, pod, status }| {
        let event_object = format!("Pod/{}", pod.name_any());
        let last_event_starting_with = |start: &str| {
            let mut events = failed_check.failure.facts.events.iter().filter(|event| event.about == event_object);
            events.rfind(|event| event.message.to_lowercase().starts_with(start)).map(|event| event.message.as_str())
        };
        let is_stuck = !status.ready && status.restart_count == 0 && is_running(status);
        ["liveness", "startup", "readiness"].into_iter().find_map(|probe| {
            let container = status.name.clone();
            let key = format!("{probe}Probe");
            let has_killed = last_event_starting_with(&format!("container {container} failed {probe} probe")).is_some();
            let is_cause = !spec[&key].is_null() && (has_killed || (is_stuck && probe != "liveness"));
            let failure = last_event_starting_with(&format!("{probe} probe ")).filter(|_| is_cause)?;
            let answer = failure.split_once(": ").map_or(failure, |(_, answer)| answer).trim().to_owned();
            let finding = ProbeFails { container, probe: probe.to_owned(), has_killed, answer };
            Some(Cause::new(finding, container_field(workload, spec, &key)))
        })
    })
}
