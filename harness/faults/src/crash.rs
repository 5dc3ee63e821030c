//! Kills the process of a container (SIGKILL) and keeps it down until healed.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::PodId;
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::ready::{is_running, statuses};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use gauntlet_recording::interval::Impact;
use gauntlet_recording::proof::NotRecorded;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    ContainerKilled { container: String, is_successor_paused: bool } = "container-killed" => {
        let successor = if *is_successor_paused { ", and its replacement is paused" } else { "" };
        format!("{container} ended with exit code 137 (SIGKILL){successor}")
    };
    ContainerRuns { container: String, restarts: i32 } = "container-runs"
        => format!("{container} runs again (restart {restarts})");
    pub PodDeleted { pod: String } = "pod-deleted" => format!("{pod} has been deleted since the fault hit it");
    SuccessorState { container: String, is_paused: bool } = "successor-state" => match is_paused {
        true => format!("{container} was started again, but is paused"),
        false => format!("a replacement of {container} is running"),
    };
}

/// How long the node may take to notice that a process died or started.
const SHOWS_WITHIN: Duration = Duration::from_secs(30);

/// Kills a container and keeps it down until healed.
pub struct CrashContainer {
    namespace: String,
    pod: String,
    container: String,
    /// The pod, and the container's status before it was killed.
    victim: Option<(PodId, ContainerStatus)>,
}

impl CrashContainer {
    pub const NEEDS: Capability = Capability::CrashContainer;

    pub fn new(namespace: impl Into<String>, pod: impl Into<String>, container: impl Into<String>) -> Self {
        Self { namespace: namespace.into(), pod: pod.into(), container: container.into(), victim: None }
    }

    fn status(&self, snapshot: &Snapshot) -> Option<ContainerStatus> {
        status_of(snapshot.pod(&self.namespace, &self.pod)?, &self.container).cloned()
    }

    async fn is_paused(&self, fault_context: &FaultContext) -> Result<bool, Error> {
        fault_context.cluster.containers()?.is_paused(&self.namespace, &self.pod, &self.container).await
    }

    /// Whether the container that was started in place of the killed one is paused. `None` if no new container runs.
    /// Some clusters cannot prevent the restart, and keep the container down by pausing its replacement.
    async fn is_successor_paused(&self, fault_context: &FaultContext) -> Result<Option<bool>, Finding> {
        let (_, victim) = self.victim()?;
        let now = self.status(&fault_context.view.snapshot());
        if !now.is_some_and(|now| is_running(&now) && now.container_id != victim.container_id) {
            return Ok(None);
        }
        self.is_paused(fault_context).await.map(Some).map_err(Finding::from)
    }

    fn victim(&self) -> Result<&(PodId, ContainerStatus), Finding> {
        self.victim.as_ref().ok_or(Finding::from(NotRecorded))
    }

    /// Waits until `condition` returns `Ok`. Its arguments are the container's status before the kill and its current
    /// status. Returns `None` if the pod is deleted first.
    async fn await_status<T: Send>(
        &self,
        fault_context: &FaultContext,
        what: &str,
        within: Duration,
        condition: fn(&ContainerStatus, &ContainerStatus) -> Result<T, String>,
    ) -> Result<Option<T>, Finding> {
        let (pod, victim) = self.victim()?;
        let what = format!("{}/{} {} to {what}", self.namespace, self.pod, self.container);
        let result = fault_context.view.wait_for(&what, within, fault_context.progress.as_ref(), |snapshot| {
            if !pod.stays(snapshot) {
                return Ok(None);
            }
            condition(victim, &self.status(snapshot).ok_or("the pod has no such container")?).map(Some)
        });
        result.await.map_err(Finding::from)
    }

    async fn is_dead(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        if self.await_status(fault_context, "be dead", SHOWS_WITHIN, check_killed).await?.is_none() {
            return Ok(PodDeleted { pod: self.pod.clone() }.into());
        }
        let paused = self.is_successor_paused(fault_context).await?;
        if paused == Some(false) {
            return Err(SuccessorState { container: self.container.clone(), is_paused: false }.into());
        }
        Ok(ContainerKilled { container: self.container.clone(), is_successor_paused: paused.is_some() }.into())
    }

    async fn runs_again(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        let within = starts_within(self.status(&fault_context.view.snapshot()).as_ref());
        let Some(restarts) = self.await_status(fault_context, "run again", within, check_restarted).await? else {
            return Ok(PodDeleted { pod: self.pod.clone() }.into());
        };
        if self.is_successor_paused(fault_context).await? == Some(true) {
            return Err(SuccessorState { container: self.container.clone(), is_paused: true }.into());
        }
        Ok(ContainerRuns { container: self.container.clone(), restarts }.into())
    }
}

#[async_trait]
impl Fault for CrashContainer {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(ContainerCrashed {
            namespace: self.namespace.clone(),
            pod: self.pod.clone(),
            container: self.container.clone(),
        })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        self.victim = started(fault_context, &self.namespace, &self.pod, &self.container).await;
        fault_context.cluster.containers()?.crash(&self.namespace, &self.pod, &self.container).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.is_dead(fault_context).await.map_or_else(Proof::Missing, Proof::Shown)
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.runs_again(fault_context).await.map_or_else(Proof::Missing, Proof::Shown)
    }
}

/// The status of a container, an init container or a sidecar.
pub fn status_of<'a>(pod: &'a Pod, container: &str) -> Option<&'a ContainerStatus> {
    statuses(pod).find(|status| status.name == container)
}

/// How long a container may take to start, including the restart back-off that earlier faults may have caused.
pub(crate) fn starts_within(status: Option<&ContainerStatus>) -> Duration {
    SHOWS_WITHIN + back_off(status.map_or(0, |status| status.restart_count))
}

/// Waits until the container runs, since an earlier fault may have killed it. Returns its pod and its status, or `None`
/// if it does not start.
pub(crate) async fn started(
    fault_context: &FaultContext,
    namespace: &str,
    pod: &str,
    container: &str,
) -> Option<(PodId, ContainerStatus)> {
    let FaultContext { view, progress, .. } = fault_context;
    view.complete().await;
    let within = starts_within(view.snapshot().pod(namespace, pod).and_then(|pod| status_of(pod, container)));
    let runs = |snapshot: &Snapshot| {
        let pod = snapshot.pod(namespace, pod).ok_or("there is no such pod")?;
        let status = status_of(pod, container).filter(|status| is_running(status)).ok_or("it does not run")?;
        Ok((PodId::from_pod(pod), status.clone()))
    };
    view.wait_for(&format!("{namespace}/{pod} {container} to run"), within, progress.as_ref(), runs).await.ok()
}

/// Checks that the original container, the `victim`, was killed by SIGKILL. If a new container runs in its place, the
/// caller checks that the new container is paused.
fn check_killed(victim: &ContainerStatus, now: &ContainerStatus) -> Result<(), String> {
    let state = now.state.clone().unwrap_or_default();
    if state.running.is_some() && now.container_id == victim.container_id {
        return Err("it still runs".to_owned());
    }
    let last = now.last_state.clone().unwrap_or_default();
    let end = state.terminated.or(last.terminated).ok_or("it is not running, but has no terminated state")?;
    if end.container_id != victim.container_id {
        return Err("the terminated state belongs to an earlier container".to_owned());
    }
    match end.exit_code {
        137 => Ok(()),
        code => Err(format!("it exited with code {code}, not by SIGKILL")),
    }
}

/// The longest time for which a kubelet delays the next start of a container with this many restarts. The first restart
/// is immediate. The delay then starts at 10 s and doubles up to five minutes (Kubernetes documentation, Pod
/// Lifecycle).
fn back_off(restarts: i32) -> Duration {
    Duration::from_secs(match restarts {
        ..=0 => 0,
        1..=5 => 5 << restarts,
        _ => 300,
    })
}

/// Checks that a new container runs in place of the killed one, the `victim`. Returns the restart count.
fn check_restarted(victim: &ContainerStatus, now: &ContainerStatus) -> Result<i32, String> {
    if !is_running(now) {
        return Err("it does not run".to_owned());
    }
    if now.container_id == victim.container_id {
        return Err("it never stopped".to_owned());
    }
    Ok(now.restart_count)
}

/// The container's process is killed and kept from starting.
#[derive(Debug, Serialize, Deserialize)]
pub struct ContainerCrashed {
    pub namespace: String,
    pub pod: String,
    pub container: String,
}

#[async_trait]
impl Disturbance for ContainerCrashed {
    fn name() -> &'static str {
        "crash-container"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::KeptDown)
    }

    fn description(&self) -> String {
        format!("crash the container {} in the pod {}/{}", self.container, self.namespace, self.pod)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.containers()?.release(&self.namespace, &self.pod, &self.container).await
    }

    fn may_end(&self, pod: &Pod) -> bool {
        pod.namespace().as_ref() == Some(&self.namespace) && pod.name_any() == self.pod
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn status(id: &str, state: Value) -> ContainerStatus {
        serde_json::from_value(json!({"name": "redis", "image": "i", "imageID": "", "ready": false, "restartCount": 1,
            "containerID": id, "state": state}))
        .unwrap()
    }

    fn running() -> Value {
        json!({"running": {}})
    }

    fn ended(id: &str, code: i32) -> Value {
        json!({"terminated": {"exitCode": code, "containerID": id}})
    }

    /// A replacement is running, and the last terminated state has this id and exit code.
    fn replaced(id: &str, code: i32) -> ContainerStatus {
        let last = serde_json::from_value(ended(id, code)).unwrap();
        ContainerStatus { last_state: Some(last), ..status("b", running()) }
    }

    #[test]
    fn only_sigkill_of_the_original_container_counts() {
        let victim = status("a", running());
        for (now, effective) in [
            (status("a", ended("a", 137)), true),
            (status("a", running()), false),
            (status("b", running()), false),
            (status("a", ended("a", 0)), false),
            (status("b", ended("b", 137)), false),
            (replaced("a", 137), true),
            (replaced("a", 0), false),
            (replaced("0", 137), false),
            (status("a", json!({"waiting": {"reason": "x"}})), false),
        ] {
            assert_eq!(check_killed(&victim, &now).is_ok(), effective, "{now:?}");
        }
    }

    #[test]
    fn a_container_that_was_killed_before_gets_longer_to_return() {
        assert_eq!([0, 1, 2, 5, 6, 100].map(|restarts| back_off(restarts).as_secs()), [0, 10, 20, 160, 300, 300]);
    }

    #[test]
    fn only_a_new_running_container_counts_as_healed() {
        let victim = status("a", running());
        assert!(check_restarted(&victim, &status("b", running())).is_ok());
        assert_eq!(check_restarted(&victim, &status("a", running())), Err("it never stopped".to_owned()));
        assert!(check_restarted(&victim, &status("b", ended("b", 1))).is_err());
    }
}
