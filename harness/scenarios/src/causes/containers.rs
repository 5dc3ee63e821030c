//! Why containers do not start or keep running: a missing object, their memory limit, a file that they cannot write, or
//! a probe.

use super::fields::{container_field, mount_of, outlasts_pod, references_to};
use super::suspects::FailedCheck;
use gauntlet_checks::startup::symptoms::final_error;
use gauntlet_checks::startup::{NotStarted, StartupCause};
use gauntlet_cluster::ready::{is_running, statuses, terminations, was_oom_killed};
use gauntlet_findings::findings;
use gauntlet_manifests::field::Field;
use gauntlet_manifests::workload::Workload;
use gauntlet_recording::cause::Cause;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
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

/// A program that has run for longer than this after an error has not died of it.
const DIES_WITHIN: SignedDuration = SignedDuration::from_secs(3);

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
    references_to(&failed_check.workloads, &name)
}

pub(super) fn out_of_memory(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    for_each_container(failed_check, |Running { workload, spec, pod, status }| {
        let field = container_field(workload, spec, "resources.limits.memory");
        let limit = field.value.clone().filter(|_| was_oom_killed(pod, &status.name))?;
        Some(Cause::new(OverMemoryLimit { container: status.name.clone(), limit }, field))
    })
}

/// Finds a container that has stopped at an error about a write that its security context forbids. That is the cause if
/// the container has exited at once, and a guess if it runs on without becoming ready.
pub(super) fn unwritable(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    for_each_container(failed_check, |Running { workload, spec, pod, status }| {
        if (status.ready && status.restart_count == 0) || was_oom_killed(pod, &status.name) {
            return None;
        }
        let log = *failed_check.logs_of(pod, &status.name).first()?;
        // Each line begins with a timestamp.
        let lines = log.excerpt.lines().map(|line| line.split_once(' ').unwrap_or((line, "")));
        let (times, lines): (Vec<&str>, Vec<String>) = lines.map(|(time, text)| (time, text.to_owned())).unzip();
        let at = final_error(&lines)?;
        let line = lines[at].clone();
        let written = times[at].parse::<Timestamp>().ok();
        let mut ends = terminations(pod, &status.name).filter_map(|end| end.finished_at.as_ref());
        let has_died = written.is_some_and(|at| ends.any(|end| end.0.duration_since(at).abs() <= DIES_WITHIN));
        if !has_died && !is_stuck(status) {
            return None;
        }
        let container = status.name.clone();
        let lower = line.to_lowercase();
        let mut paths = line.split([' ', '\'', '"', ':', '`']).filter(|word| word.starts_with('/'));
        let mount = paths.find_map(|path| mount_of(spec, path));
        if lower.contains("read-only file system")
            && mount.is_none()
            && spec["securityContext"]["readOnlyRootFilesystem"] == true
        {
            let field = container_field(workload, spec, "securityContext.readOnlyRootFilesystem");
            return Some(Cause { is_guess: !has_died, ..Cause::new(ReadOnlyRoot { container, line }, field) });
        }
        let is_denied = lower.contains("permission denied") && workload.spec()["securityContext"]["fsGroup"].is_null();
        let volume =
            mount.filter(|mount| is_denied && outlasts_pod(workload, &mount["name"]))?["name"].as_str()?.to_owned();
        let field = Field::new(workload.manifest, "template.spec.securityContext");
        Some(Cause::guess(VolumeNotWritable { container, volume, line }, field))
    })
}

/// Whether the container's first attempt runs, and is not ready.
fn is_stuck(status: &ContainerStatus) -> bool {
    !status.ready && status.restart_count == 0 && is_running(status)
}

/// Finds a probe that has killed its container, or that fails while the container runs. A crashing container's probes
/// are ignored, since they fail as a consequence.
pub(super) fn probes(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let failure = failed_check.result.finding.read::<NotStarted>();
    if failure.is_some_and(|failure| matches!(failure.cause, StartupCause::CrashLoop { .. })) {
        return vec![];
    }
    for_each_container(failed_check, |Running { workload, spec, pod, status }| {
        let event_object = format!("Pod/{}", pod.name_any());
        let last_event_starting_with = |start: &str| {
            let mut events = failed_check.failure.facts.events.iter().filter(|event| event.about == event_object);
            events.rfind(|event| event.message.to_lowercase().starts_with(start)).map(|event| event.message.as_str())
        };
        ["liveness", "startup", "readiness"].into_iter().find_map(|probe| {
            let container = status.name.clone();
            let key = format!("{probe}Probe");
            let has_killed = last_event_starting_with(&format!("container {container} failed {probe} probe")).is_some();
            let is_cause = !spec[&key].is_null() && (has_killed || (is_stuck(status) && probe != "liveness"));
            let failure = last_event_starting_with(&format!("{probe} probe ")).filter(|_| is_cause)?;
            let answer = failure.split_once(": ").map_or(failure, |(_, answer)| answer).trim().to_owned();
            let finding = ProbeFails { container, probe: probe.to_owned(), has_killed, answer };
            Some(Cause::new(finding, container_field(workload, spec, &key)))
        })
    })
}
