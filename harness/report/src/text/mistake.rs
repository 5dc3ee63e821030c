//! Text for mistakes in manifests. The subject of each sentence is the object with the mistake.

use gauntlet_core::lint::{Creator, LimitedUse, MistakeKind, Reference, WITHOUT_NAME};
use std::collections::BTreeMap;

/// The effect on routes whose credentials ingress-nginx cannot load.
const DENIED: &str = "ingress-nginx answers with 503";

fn supplies(creator: &Creator) -> String {
    match creator {
        Creator::Cluster { namespace } => format!("the cluster supplies that in {namespace}"),
        Creator::Role { role } => format!("a program with {role} supplies that"),
        Creator::Operator { resource } => format!("the operator of {resource} supplies that"),
        Creator::Labels => "an operator or the pods themselves set these labels".to_owned(),
    }
}

/// Describes a mistake in one sentence, without naming the object.
pub fn mistake(kind: &MistakeKind) -> String {
    match kind {
        MistakeKind::Refused { message } => message.clone(),
        MistakeKind::MissingName => WITHOUT_NAME.to_owned(),
        MistakeKind::OutsideFile { file } => {
            format!("it reads {file}, outside of its folder, so `kubectl apply -k` refuses it")
        }
        MistakeKind::Unchecked { mistake: kind, creator } => format!("{}, unless {}", mistake(kind), supplies(creator)),
        MistakeKind::MissingObject { reference, object, namespace } => {
            let place = namespace
                .as_ref()
                .map_or_else(|| "missing".to_owned(), |namespace| format!("in namespace {namespace}"));
            format!("{} {object}, which is {place}", refers(reference))
        }
        MistakeKind::MissingObjects { objects } => format!("its pods cannot start without {}", objects.join(", ")),
        MistakeKind::MissingPort { reference, service, port } => {
            format!("{} port {port} of Service {service}, which has no such port", refers(reference))
        }
        MistakeKind::MissingBackend => "it routes to a Service or port that does not exist".to_owned(),
        MistakeKind::MissingKey { object, key } => {
            format!("its pods use the key {key} of {object}, which has no such key")
        }
        MistakeKind::MissingFile { config_map, path } => {
            format!("its pods mount {path} of ConfigMap {config_map}, which has no such file")
        }
        MistakeKind::MissingKind { api_version, name } => {
            format!("it scales nothing: {api_version} has no kind {name}, which is in apps/v1")
        }
        MistakeKind::NoEndpoints { service } => {
            format!("it routes to Service {service}, which has neither a selector nor endpoints")
        }
        MistakeKind::SelectsNone => "it selects no pods".to_owned(),
        MistakeKind::MissingTargetPort { port } => format!("no container of its pods has a port named {port}"),
        MistakeKind::MissingAdmittedPort { port } => {
            format!("it allows ingress to port {port}, which no container of its pods exposes")
        }
        MistakeKind::MissingPeerPort { port } => {
            format!("it allows egress to port {port}, which no target container exposes")
        }
        MistakeKind::MissingProbedPort { probe, container, port } => {
            format!("the {probe} of container {container} uses port {port}, which the container does not expose")
        }
        MistakeKind::MissingHookPort { hook, container, port } => {
            format!("the {hook} hook of container {container} uses port {port}, which the container does not expose")
        }
        MistakeKind::ImageName { image } => format!("invalid image name {image:?}"),
        MistakeKind::UpdateStopsAll => "an update stops all of its pods at once, and its Service with them".to_owned(),
        MistakeKind::NoGracePeriod => {
            "terminationGracePeriodSeconds is 0: its pods are killed while their Service still sends them requests"
                .to_owned()
        }
        MistakeKind::NeverRuns { schedule } => format!("it never runs: no date matches the schedule {schedule}"),
        MistakeKind::LongHook { container, seconds, killed_after_seconds: time } => {
            format!(
                "the preStop hook of container {container} sleeps for {seconds} s, but its pods are killed after {time} s"
            )
        }
        MistakeKind::SharedClaim { claim } => format!(
            "its pods have to run on different nodes and share the volume {claim}, which is ReadWriteOnce: only one of them starts"
        ),
        MistakeKind::LimitedUse(limited) => format!("it adds no pods: {}", limited_use(*limited)),
        MistakeKind::TwoAutoscalers { other, workload } => {
            format!("{other} also scales {workload}, so the two autoscalers conflict")
        }
        MistakeKind::NoRequest { resource, container } => {
            format!("it scales on {resource} utilization, but container {container} has no {resource} request")
        }
        MistakeKind::UnknownTimeZone { zone, meant } => {
            format!("its cron trigger uses the unknown time zone {zone}: did you mean {meant}?")
        }
        MistakeKind::MinimumAboveMaximum { least, most } => {
            format!("KEDA refuses it: minReplicaCount {least} is above maxReplicaCount {most}")
        }
        MistakeKind::IdleNotBelowMinimum { idle, least } => {
            format!("KEDA refuses it: idleReplicaCount {idle} is not below minReplicaCount {least}")
        }
        MistakeKind::PortOfService { service, port, reached_on } => {
            format!("it allows port {port} of Service {service}, but the pods' target port is {reached_on}")
        }
        MistakeKind::AdmitsNobody { ports } => {
            format!("NetworkPolicies allow no ingress to its pods on port {}", ports.join(" or "))
        }
        MistakeKind::UncountedContainer { counted, container } => {
            format!("it restricts {counted}, which container {container} does not set: its pods are rejected")
        }
        MistakeKind::ExceededQuota { counted, allowed, wanted, job } => {
            let during = job.as_ref().map(|job| format!(" while the job {job} runs")).unwrap_or_default();
            format!("it limits {counted} to {allowed}, but its pods need {wanted}{during}")
        }
        MistakeKind::NoRoomForSurge { counted, allowed, wanted, deployment } => {
            format!("it limits {counted} to {allowed}, but a rolling update of {deployment} needs {wanted}")
        }
        MistakeKind::ExceededLimit { resource, allowed, container, limit } => {
            format!("it limits {resource} to {allowed}, but container {container} has a limit of {limit}")
        }
        MistakeKind::NoQuorum { workload, leaving, replicas, because } => {
            format!("it allows evicting {leaving} of {replicas} pods of {workload}, but {because}")
        }
        MistakeKind::NoEviction { pods } => {
            format!("it never lets any of its {pods} pods be evicted, which blocks node drains")
        }
        MistakeKind::NoEvictionAtMinimum { pods } => {
            format!(
                "it lets no pod be evicted once an autoscaler has scaled down to {pods}, which then blocks node drains"
            )
        }
        MistakeKind::TwoBudgets { workload, other } => {
            format!("it and {other} both select pods of {workload}, and pods with two budgets cannot be evicted")
        }
        MistakeKind::UncountedPods { workload } => format!(
            "it selects pods of {workload} too, which has no replicas to count: none is evicted unless minAvailable is a number"
        ),
        MistakeKind::RefusedPath { path, path_type } => {
            format!(
                "ingress-nginx refuses the pattern {path} with pathType {path_type}: it needs ImplementationSpecific"
            )
        }
        MistakeKind::TakenPath { address, ingress } => {
            format!("ingress-nginx refuses {address}, which Ingress {ingress} already defines")
        }
        MistakeKind::UnknownAuthType { auth_type } => {
            format!("{DENIED}: auth-type is {auth_type}, which is neither basic nor digest")
        }
        MistakeKind::NoAuthSecret { auth_type } => {
            format!("{DENIED}: auth-type is {auth_type}, and auth-secret names no Secret")
        }
        MistakeKind::MissingCredentials { secret } => {
            format!("{DENIED}: the Secret {secret} with its credentials is missing")
        }
        MistakeKind::CredentialsWithoutKey { secret } => {
            format!("{DENIED}: the Secret {secret} with its credentials has no key auth")
        }
        MistakeKind::MissingWorkload { workload } => format!("the manifests have no {workload}"),
        MistakeKind::MissingVariable { workload, variable } => {
            format!("no container of {workload} has a variable {variable}")
        }
        MistakeKind::VariableNotNumber { workload, variable, value } => {
            format!("{variable} of {workload} is {value:?}, which is not a number")
        }
    }
}

/// Why an autoscaler adds no pods.
pub fn limited_use(LimitedUse { percent, awaited_percent }: LimitedUse) -> String {
    format!("CPU limits cap utilization at {percent} % of requests, but it scales up only above {awaited_percent} %")
}

/// One line per object with mistakes.
pub fn by_object(mistakes: &BTreeMap<String, Vec<MistakeKind>>) -> Vec<String> {
    let describe = |kinds: &[MistakeKind]| kinds.iter().map(mistake).collect::<Vec<String>>().join("; ");
    mistakes.iter().map(|(object, kinds)| format!("{object}: {}", describe(kinds))).collect()
}

/// One line per route without a responding pod, sorted by URL: the mistake behind it, or the last observation.
pub fn silent_routes(mistakes: &BTreeMap<String, MistakeKind>, last_seen: &BTreeMap<String, String>) -> Vec<String> {
    let mut routes: BTreeMap<&str, String> = mistakes.iter().map(|(url, kind)| (url.as_str(), mistake(kind))).collect();
    routes.extend(last_seen.iter().map(|(url, seen)| (url.as_str(), seen.clone())));
    routes.into_iter().map(|(url, why)| format!("{url}: {why}")).collect()
}

fn refers(reference: &Reference) -> String {
    match reference {
        Reference::Pods => "its pods need".to_owned(),
        Reference::Token => "it is a token for".to_owned(),
        Reference::Binding => "it binds".to_owned(),
        Reference::Webhook => "it calls".to_owned(),
        Reference::Route => "it routes to".to_owned(),
        Reference::Scaling => "it scales".to_owned(),
        Reference::Trigger => "its triggers need".to_owned(),
        Reference::PodName(name) => format!("{name} resolves only through"),
        Reference::InitContainer(name) => format!("its init container {name} waits for"),
    }
}

#[cfg(test)]
#[path = "mistake_tests.rs"]
mod tests;
