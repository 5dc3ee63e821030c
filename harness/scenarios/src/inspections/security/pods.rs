//! `security.pods`: an ephemeral container is added beside each container of a pod and inspects its processes. They
//! must run as the promised user with no more capabilities or privileges than promised, be unable to write to their
//! root file system, and have no Kubernetes API token. A second ephemeral container, with the inspected container's
//! user and privileges, attempts the forbidden actions, since the original image may have no program that can.
//!
//! Reading the manifests is not enough: they only request these settings, and a setting in one place may be overridden
//! in another.
//!
//! - `jobs`: the pod that is inspected for a Job or CronJob

mod jobs;

use futures::future::join_all;
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{not_yet, probe, ready};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::finding::NoReadyPod;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::workload::{Security, WorkloadEntry};
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::confinement::{self, Attempts, Confinement, Process};
use gauntlet_recording::event::Phase;
use gauntlet_recording::property::Compared;
use gauntlet_recording::{Check, CheckResult, Info, Subject, check_kinds};
use jobs::IdlePod;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, SecurityContext, Volume};
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

check_kinds! {
    CONFINEMENT = "confinement", "pods of {subject} have no more privileges than promised",
        "processes of {subject} do not run with the promised privileges: {finding}";
}

findings! {
    ImageWithoutSleep { container: String } = "image-without-sleep"
        => format!(
            "the image of container {container} has no `sleep`: set `runAsUser` and `runAsGroup`, so that it can be \
             inspected without `sleep`"
        );
    SharedProcesses { pod: String } = "shared-processes" => format!(
            "the containers of {pod} share a process namespace, so their processes cannot be distinguished"
        );
    HiddenContainers { errors: BTreeMap<String, String> } = "hidden-containers" => {
        let each = errors.iter().map(|(container, why)| format!("{container} cannot be inspected: {why}"));
        if errors.is_empty() {
            "its containers were not observed".to_owned()
        } else {
            each.collect::<Vec<_>>().join("; ")
        }
    };
    NoPodSecurityPromised = "no-pod-security-promised" => "the contract has no promise about pod security";
}

/// Ephemeral containers cannot be removed, so they exit by themselves after this many seconds. An inspection takes less
/// time than that.
const LIVES_FOR: u64 = 360;

/// How long a container may take to start. The limit is generous, because many containers start at the same time.
const RUNNING_WITHIN: Duration = Duration::from_secs(90);

/// On nodes with this annotation, a container may run under a seccomp filter even if it did not request one.
const NODE_FILTER_ANNOTATION: &str = "gauntlet.dev/filters-system-calls";

pub struct SecurityPods;

/// A workload and its security promise.
#[derive(Clone, Copy)]
struct Promised<'a> {
    workload: &'a WorkloadEntry,
    security: &'a Security,
    promise: &'a str,
}

fn promised(deployment: OverlayContract<'_>) -> Vec<Promised<'_>> {
    let promised = deployment.workloads().filter_map(|workload| {
        let security = deployment.security_of(workload)?;
        Some(Promised { workload, security, promise: security.promise.as_ref()?.as_str() })
    });
    promised.filter(|promised| confinement::is_restricted(promised.security)).collect()
}

impl Scenario for SecurityPods {
    fn info(&self) -> Info {
        Info {
            name: "security.pods",
            summary: "checks that containers run as the promised user and cannot gain more privileges",
            needs: &[Capability::EnterPods],
            deadline: HumanDuration::from_secs(540),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(15),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        if promised(deployment).is_empty() {
            return Err(NoPodSecurityPromised.into());
        }
        let contexts = deployment.workloads().filter_map(|workload| deployment.security_of(workload));
        Ok(vec![Plan::inspection(run).judges(contexts.flat_map(|context| &context.promise))])
    }
}

async fn run(ctx: &InspectionContext) -> Result<(), Error> {
    ctx.without_fault();
    ctx.phase(Phase::Observe);
    ctx.view().complete().await;
    let snapshot = ctx.view().snapshot();
    let mut inspections = Vec::new();
    for promised in promised(ctx.overlay_contract()) {
        inspections.push(inspect_workload(ctx, promised, &snapshot));
    }
    let results = join_all(inspections).await;
    ctx.phase(Phase::Judge);
    let mut removed = Ok(());
    for (result, cleanup) in results {
        ctx.record(result);
        removed = removed.and(cleanup);
    }
    removed
}

/// Inspects a workload. Returns the check's result, and the result of deleting the idle pod if one was created.
async fn inspect_workload(
    ctx: &InspectionContext,
    promised: Promised<'_>,
    snapshot: &Snapshot,
) -> (CheckResult, Result<(), Error>) {
    let check = ctx.check(CONFINEMENT, promised.promise);
    let check = check.about(Subject::workload(&promised.workload.name.value)).when(Situation::NoFault);
    if promised.workload.kind.is_serving() {
        let pod = choose(ctx, promised.workload, snapshot);
        return (inspect_pod(ctx, &check, promised, pod).await, Ok(()));
    }
    let Some(idle) = IdlePod::for_workload(ctx, promised.workload) else {
        return (check.inconclusive(NoReadyPod), Ok(()));
    };
    let result = match idle.start().await {
        Ok(Ok(pod)) => inspect_pod(ctx, &check, promised, Some(pod)).await,
        Ok(Err(lacking)) => check.skipped(lacking),
        Err(error) => check.inconclusive(Finding::quote(error.to_string())),
    };
    (result, idle.remove().await)
}

/// One of the workload's pods, which all have the same template.
fn choose(ctx: &InspectionContext, workload: &WorkloadEntry, snapshot: &Snapshot) -> Option<Arc<Pod>> {
    let mut pods = ready::pods_of(workload, snapshot);
    pods.retain(|pod| ready::is_ready(pod));
    pods.sort_by_key(|pod| pod.name_any());
    ctx.seed.choose(&format!("pod of {}", workload.name.value), &pods).cloned()
}

async fn inspect_pod(
    ctx: &InspectionContext,
    check: &Check,
    promised: Promised<'_>,
    pod: Option<Arc<Pod>>,
) -> CheckResult {
    let Some(pod) = pod else {
        return check.inconclusive(NoReadyPod);
    };
    let to_inspect = match to_inspect(&pod) {
        Ok(to_inspect) => to_inspect,
        Err(reason) => return check.inconclusive(reason),
    };
    let nodes_filter_calls =
        ctx.view().snapshot().nodes.iter().any(|node| node.annotations().contains_key(NODE_FILTER_ANNOTATION));
    let mut confinements = Vec::new();
    let mut uninspected = BTreeMap::new();
    let all_found =
        join_all(Vec::from_iter(to_inspect.iter().map(|inspected| inspect_container(ctx, inspected)))).await;
    for (InspectedContainer { container, token, .. }, found) in to_inspect.into_iter().zip(all_found) {
        match found {
            Ok(mut found) => {
                found.token = found.token.or(token);
                if let Some(Attempts { files: Err(why), .. }) = &found.attempts {
                    ctx.note(format!("only the mounts of {container} of {} are checked: {why}", pod.name_any()));
                }
                if nodes_filter_calls && !asks_for_filter(&pod, &container) {
                    found.processes.iter_mut().for_each(|process| process.filters_system_calls = false);
                }
                confinements.push((container, found));
            }
            Err(why) => {
                let container = format!("{container} of {}", pod.name_any());
                ctx.note(format!("{container} cannot be inspected: {why}"));
                uninspected.insert(container, why.to_string());
            }
        }
    }
    judge(check, confinement::compare(promised.security, &confinements), uninspected)
}

/// Any difference fails the check. It passes only if every container was inspected.
fn judge(check: &Check, compared: Compared, uninspected: BTreeMap<String, String>) -> CheckResult {
    if !compared.differences.is_empty() {
        return check.failed(compared);
    }
    if !uninspected.is_empty() || compared.properties.is_empty() {
        return check.inconclusive(HiddenContainers { errors: uninspected });
    }
    check.passed(compared)
}

/// A container to inspect.
#[derive(Debug)]
struct InspectedContainer {
    namespace: String,
    pod: String,
    container: String,
    /// The name of the inspecting ephemeral container.
    inspector: String,
    /// The path at which the container mounts a Kubernetes API token, if it mounts one.
    token: Option<String>,
    security: SecurityContext,
}

/// The running containers of a pod, including sidecars.
///
/// # Errors
/// The containers share a process namespace, so their processes cannot be distinguished.
fn to_inspect(pod: &Pod) -> Result<Vec<InspectedContainer>, Finding> {
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let shares = |spec: &k8s_openapi::api::core::v1::PodSpec| {
        spec.host_pid == Some(true) || spec.share_process_namespace == Some(true)
    };
    if pod.spec.as_ref().is_some_and(shares) {
        return Err(SharedProcesses { pod: name }.into());
    }
    let added = pod.spec.iter().flat_map(|spec| spec.ephemeral_containers.iter().flatten()).count();
    let statuses = pod
        .status
        .iter()
        .flat_map(|status| status.container_statuses.iter().chain(&status.init_container_statuses).flatten());
    let runs = |status: &&ContainerStatus| ready::is_running(status);
    let to_inspect = statuses.filter(runs).enumerate().map(|(index, status)| InspectedContainer {
        namespace: namespace.clone(),
        pod: name.clone(),
        container: status.name.clone(),
        inspector: format!("gauntlet-look-{}", added + index),
        token: token(pod, &status.name),
        security: security_of(pod, &status.name).cloned().unwrap_or_default(),
    });
    Ok(to_inspect.collect())
}

/// A container's own `securityContext`.
fn security_of<'a>(pod: &'a Pod, container: &str) -> Option<&'a SecurityContext> {
    let spec = pod.spec.as_ref()?;
    let mut containers = spec.containers.iter().chain(spec.init_containers.iter().flatten());
    containers.find(|spec| spec.name == container)?.security_context.as_ref()
}

/// A `securityContext` with the user of `process` and the privileges of its container. Returns `None` if that container
/// is privileged, because Gauntlet never adds a privileged container here.
fn same_privileges(container_level: &SecurityContext, process: &Process) -> Option<Value> {
    // Index 1 holds the effective id. It may differ from the manifests, since the image or the program can choose it.
    let user = *process.users.get(1)?;
    let group = *process.groups.get(1)?;
    (container_level.privileged != Some(true)).then(|| {
        json!({
            "runAsUser": user,
            "runAsGroup": group,
            "runAsNonRoot": user != 0,
            "allowPrivilegeEscalation": container_level.allow_privilege_escalation.unwrap_or(true),
            "capabilities": container_level.capabilities.clone().unwrap_or_default(),
            "readOnlyRootFilesystem": true,
            "seccompProfile": {"type": "RuntimeDefault"},
        })
    })
}

/// Whether a container has a seccomp profile, its own or its pod's.
fn asks_for_filter(pod: &Pod, container: &str) -> bool {
    let Some(spec) = &pod.spec else { return false };
    let container_level = security_of(pod, container).and_then(|context| context.seccomp_profile.as_ref());
    let pod_level = spec.security_context.as_ref().and_then(|context| context.seccomp_profile.as_ref());
    container_level.or(pod_level).is_some_and(|profile| profile.type_ != "Unconfined")
}

/// The mount path of a container's Kubernetes API token. Tokens for other audiences do not count.
fn token(pod: &Pod, container: &str) -> Option<String> {
    let spec = pod.spec.as_ref()?;
    let has_token = |volume: &&Volume| {
        let sources = volume.projected.iter().flat_map(|projected| projected.sources.iter().flatten());
        let mut tokens = sources.filter_map(|source| source.service_account_token.as_ref());
        tokens.any(|token| token.audience.as_deref().unwrap_or_default().is_empty())
    };
    let volumes: Vec<&str> =
        spec.volumes.iter().flatten().filter(has_token).map(|volume| volume.name.as_str()).collect();
    let containers = spec.containers.iter().chain(spec.init_containers.iter().flatten());
    let mut mounts =
        containers.filter(|spec| spec.name == container).flat_map(|spec| spec.volume_mounts.iter().flatten());
    mounts.find(|mount| volumes.contains(&mount.name.as_str())).map(|mount| mount.mount_path.clone())
}

async fn inspect_container(ctx: &InspectionContext, inspected: &InspectedContainer) -> Result<Confinement, Unanswered> {
    let InspectedContainer { namespace, pod, container, inspector, security, .. } = inspected;
    let reader = ContainerRef { namespace, pod, container: inspector };
    enter(ctx, reader, container, None).await?;
    let mut found = probe::confinement(ctx.access(), reader).await?;
    let Some(security) = found.processes.first().and_then(|first| same_privileges(security, first)) else {
        ctx.note(format!("nothing is attempted in {container} of {pod}, which is privileged"));
        return Ok(found);
    };
    let name = format!("{inspector}-attempts");
    let second = ContainerRef { namespace, pod, container: &name };
    enter(ctx, second, container, Some(security)).await?;
    found.attempts = Some(probe::attempts(ctx.access(), second).await?);
    Ok(found)
}

/// Adds an ephemeral container beside another one, and waits until it runs.
async fn enter(
    ctx: &InspectionContext,
    inspector: ContainerRef<'_>,
    container: &str,
    security: Option<Value>,
) -> Result<(), Error> {
    let access = ctx.access();
    let image = ctx.cluster().agent_image();
    probe::add_container_beside(access, inspector, container, image, LIVES_FOR, security).await?;
    let what = format!("{inspector} to run");
    ctx.view().until(&what, RUNNING_WITHIN, ctx.progress(), |snapshot| is_running(snapshot, inspector)).await
}

/// Checks that an ephemeral container is running.
///
/// # Errors
/// Why it is not running.
fn is_running(snapshot: &Snapshot, inspected: ContainerRef<'_>) -> Result<(), NotYet> {
    let status = snapshot.pod(inspected.namespace, inspected.pod).and_then(|pod| pod.status.as_ref());
    let mut added = status.iter().flat_map(|status| status.ephemeral_container_statuses.iter().flatten());
    let state = added.find(|status| status.name == inspected.container).and_then(|status| status.state.as_ref());
    match state {
        Some(state) if state.running.is_some() => Ok(()),
        Some(state) => {
            let waiting =
                state.waiting.as_ref().and_then(|waiting| waiting.message.clone().or_else(|| waiting.reason.clone()));
            let ended = state
                .terminated
                .as_ref()
                .and_then(|terminated| terminated.message.clone().or_else(|| terminated.reason.clone()));
            Err(NotYet(waiting.or(ended).unwrap_or_else(|| "it does not run".to_owned())))
        }
        None => Err(not_yet!("it has not been started")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;
    use gauntlet_recording::property::PropertyDifference;
    use serde_json::from_value;

    fn pod(spec: &Value) -> Pod {
        let running = json!({"running": {}});
        let status = |name: &str, state: &Value| {
            json!({
                "name": name,
                "state": state,
                "image": "i",
                "imageID": "",
                "ready": true,
                "restartCount": 0,
            })
        };
        let ended = json!({"terminated": {"exitCode": 0}});
        from_value(json!({
            "metadata": {"name": "web-0", "namespace": "shop"},
            "spec": spec,
            "status": {
                "containerStatuses": [status("web", &running)],
                "initContainerStatuses": [status("migrate", &ended), status("proxy", &running)],
            },
        }))
        .unwrap()
    }

    #[test]
    fn running_containers_and_sidecars_are_inspected() {
        let volume =
            |audience: Value| json!({"sources": [{"serviceAccountToken": {"path": "jwt", "audience": audience}}]});
        let mounts = |volume: &str| json!([{"name": volume, "mountPath": format!("/{volume}")}]);
        let spec = json!({
            "containers": [{"name": "web", "volumeMounts": mounts("vault")}],
            "initContainers": [{"name": "migrate"}, {"name": "proxy", "volumeMounts": mounts("api")}],
            "ephemeralContainers": [{"name": "debugger"}],
            "volumes": [
                {"name": "vault", "projected": volume(json!("vault"))},
                {"name": "api", "projected": volume(Value::Null)},
            ],
        });
        let to_inspect = to_inspect(&pod(&spec)).unwrap();
        let found: Vec<(&str, &str, Option<&str>)> = to_inspect
            .iter()
            .map(|inspected| (inspected.container.as_str(), inspected.inspector.as_str(), inspected.token.as_deref()))
            .collect();
        assert_eq!(found, [("web", "gauntlet-look-1", None), ("proxy", "gauntlet-look-2", Some("/api"))]);
    }

    #[test]
    fn seccomp_profile_comes_from_the_container_or_its_pod() {
        let context = |profile: &str| match profile {
            "" => json!({}),
            profile => json!({"seccompProfile": {"type": profile}}),
        };
        for (pod_level, container_level, expected) in [
            ("", "", false),
            ("RuntimeDefault", "", true),
            ("", "RuntimeDefault", true),
            ("RuntimeDefault", "Unconfined", false),
        ] {
            let containers = json!([{"name": "web", "securityContext": context(container_level)}]);
            let pod = pod(&json!({"containers": containers, "securityContext": context(pod_level)}));
            assert_eq!(asks_for_filter(&pod, "web"), expected, "{pod_level:?} {container_level:?}");
        }
    }

    #[test]
    fn attempts_have_the_user_of_the_process_and_the_privileges_of_its_container() {
        let result_with = |container_level: &Value, user: u32| {
            let process = Process { users: vec![user; 4], groups: vec![8; 4], ..Process::default() };
            same_privileges(&from_value(container_level.clone()).unwrap(), &process)
        };
        let capabilities = json!({"drop": ["ALL"], "add": ["NET_RAW"]});
        let strict = json!({"allowPrivilegeEscalation": false, "capabilities": capabilities});
        for (container_level, user, expected) in
            [(strict, 7, json!([7, 8, true, false, capabilities])), (json!({}), 0, json!([0, 8, false, true, {}]))]
        {
            let found = result_with(&container_level, user).unwrap();
            let fields = ["runAsUser", "runAsGroup", "runAsNonRoot", "allowPrivilegeEscalation", "capabilities"];
            assert_eq!(json!(fields.map(|field| found[field].clone())), expected, "{container_level}");
        }
        assert_eq!(result_with(&json!({"privileged": true}), 0), None);
    }

    #[test]
    fn shared_process_namespaces_are_not_judged() {
        for field in ["hostPID", "shareProcessNamespace"] {
            assert!(to_inspect(&pod(&json!({"containers": [], field: true}))).is_err(), "{field}");
        }
    }

    #[test]
    fn promise_holds_only_if_every_container_was_inspected() {
        let check = Check::new("security.pods", CONFINEMENT, "p");
        let seen = Compared { properties: vec!["user".to_owned()], differences: vec![] };
        let differs = Compared { differences: vec![PropertyDifference::new("user", "999", "0")], ..seen.clone() };
        let all = BTreeMap::new();
        let uninspected = BTreeMap::from([("proxy of web-0".to_owned(), "no answer".to_owned())]);
        for (compared, uninspected, outcome) in [
            (&seen, &all, Outcome::Passed),
            (&seen, &uninspected, Outcome::Inconclusive),
            (&differs, &uninspected, Outcome::Failed),
            (&Compared::default(), &all, Outcome::Inconclusive),
        ] {
            assert_eq!(
                judge(&check, compared.clone(), uninspected.clone()).outcome,
                outcome,
                "{compared:?} {uninspected:?}"
            );
        }
    }
}
