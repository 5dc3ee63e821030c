//! `crash` and `crash-sidecar`: kill the process of a container (SIGKILL), and keep it down until healed.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, Properties, Reach, Site, some, targets_in};
use crate::pods::{ContainerId, PodDeleted, PodId, SHOWS_WITHIN};
use crate::target::Targets;
use crate::victims::ready_workloads;
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::is_running;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    NoSuchContainer { container: String } = "no-such-container" => format!("no ready pod has a container {container}");
    ContainerKilled { container: String, is_successor_paused: bool } = "container-killed" => {
        let successor = if *is_successor_paused { ", and its replacement is paused" } else { "" };
        format!("{container} ended with exit code 137 (SIGKILL){successor}")
    };
    ContainerRuns { container: String, restarts: i32 } = "container-runs"
        => format!("{container} runs again (restart {restarts})");
    SuccessorState { container: String, is_paused: bool } = "successor-state" => match is_paused {
        true => format!("{container} was started again, but is paused"),
        false => format!("a replacement of {container} is running"),
    };
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Crash(pub Targets);

#[async_trait]
impl Kind for Crash {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).has(Effect::Down).suspends().needs(Capability::CrashContainer)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of(site.containers().map(CrashContainer::new)))
    }
}

/// One container in each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CrashedSidecar")]
pub struct CrashSidecar {
    /// The pods.
    pub of: Targets,
    /// The name of the container.
    pub container: String,
}

#[async_trait]
impl Kind for CrashSidecar {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).needs(Capability::CrashContainer)
    }

    /// The ready workloads whose pods have this container. A native sidecar counts.
    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        let snapshot = ctx.view().snapshot();
        let mut workloads = ready_workloads(ctx);
        workloads.retain(|workload| {
            let mut specs = workload.pods(&snapshot).flat_map(|pod| &pod.spec);
            specs.any(|spec| {
                let sidecars = spec.init_containers.iter().flatten().filter(|init| init.restart_policy.is_some());
                spec.containers.iter().chain(sidecars).any(|container| container.name == self.container)
            })
        });
        Ok(some(workloads, NoSuchContainer { container: self.container.clone() }))
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of(
            site.chosen.victims.iter().map(|victim| CrashContainer::new(victim.container_named(&self.container))),
        ))
    }
}

/// Kills a container and keeps it down until healed.
#[derive(Debug, Serialize, Deserialize)]
pub struct CrashContainer {
    #[serde(flatten)]
    id: ContainerId,
    /// The pod, and the container's status before it was killed.
    #[serde(skip)]
    victim: OnceLock<(PodId, ContainerStatus)>,
}

impl CrashContainer {
    pub fn new(id: ContainerId) -> Self {
        Self { id, victim: OnceLock::new() }
    }

    async fn is_paused(&self, ctx: &FaultContext) -> Result<bool, Error> {
        ctx.cluster.containers()?.is_paused(&self.id.namespace, &self.id.pod, &self.id.container).await
    }

    /// Whether the container that was started in place of the killed one is paused. `None` if no new container runs.
    /// Some clusters cannot prevent the restart, and keep the container down by pausing its replacement.
    async fn is_successor_paused(&self, ctx: &FaultContext) -> Result<Option<bool>, Finding> {
        let (_, victim) = recorded(&self.victim)?;
        let now = self.id.status(&ctx.view.snapshot());
        if !now.is_some_and(|now| is_running(&now) && now.container_id != victim.container_id) {
            return Ok(None);
        }
        self.is_paused(ctx).await.map(Some).map_err(Finding::from)
    }

    /// Waits until `condition` returns `Ok`. Its arguments are the container's status before the kill and its current
    /// status. Returns `None` if the pod is deleted first.
    async fn await_status<T: Send>(
        &self,
        ctx: &FaultContext,
        what: &str,
        within: Duration,
        condition: fn(&ContainerStatus, &ContainerStatus) -> Result<T, NotYet>,
    ) -> Result<Option<T>, Finding> {
        let (pod, victim) = recorded(&self.victim)?;
        let what = format!("{}/{} {} to {what}", self.id.namespace, self.id.pod, self.id.container);
        let result = ctx.watch(&what, within, |snapshot| {
            if !pod.stays(snapshot) {
                return Ok(None);
            }
            condition(victim, &self.id.status(snapshot).ok_or(not_yet!("the pod has no such container"))?).map(Some)
        });
        result.await.map_err(Finding::from)
    }
}

#[async_trait]
impl Disturbance for CrashContainer {
    fn description(&self) -> String {
        format!("crash the container {} in the pod {}/{}", self.id.container, self.id.namespace, self.id.pod)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        if let Some(victim) = self.id.started(ctx).await {
            self.victim.get_or_init(|| victim);
        }
        ctx.cluster.containers()?.crash(&self.id.namespace, &self.id.pod, &self.id.container).await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        if self.await_status(ctx, "be dead", SHOWS_WITHIN, check_killed).await?.is_none() {
            return Ok(PodDeleted { pod: self.id.pod.clone() }.into());
        }
        let paused = self.is_successor_paused(ctx).await?;
        if paused == Some(false) {
            return Err(SuccessorState { container: self.id.container.clone(), is_paused: false }.into());
        }
        Ok(ContainerKilled { container: self.id.container.clone(), is_successor_paused: paused.is_some() }.into())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.containers()?.release(&self.id.namespace, &self.id.pod, &self.id.container).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let within = self.id.starts_within(&ctx.view.snapshot());
        let Some(restarts) = self.await_status(ctx, "run again", within, check_restarted).await? else {
            return Ok(PodDeleted { pod: self.id.pod.clone() }.into());
        };
        if self.is_successor_paused(ctx).await? == Some(true) {
            return Err(SuccessorState { container: self.id.container.clone(), is_paused: true }.into());
        }
        Ok(ContainerRuns { container: self.id.container.clone(), restarts }.into())
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::KeptDown)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.id.is_in(pod)
    }
}

/// Checks that the original container, the `victim`, was killed by SIGKILL. If a new container runs in its place, the
/// caller checks that the new container is paused.
fn check_killed(victim: &ContainerStatus, now: &ContainerStatus) -> Result<(), NotYet> {
    let state = now.state.clone().unwrap_or_default();
    if state.running.is_some() && now.container_id == victim.container_id {
        return Err(not_yet!("it still runs"));
    }
    let last = now.last_state.clone().unwrap_or_default();
    let end = state.terminated.or(last.terminated).ok_or(not_yet!("it is not running, but has no terminated state"))?;
    if end.container_id != victim.container_id {
        return Err(not_yet!("the terminated state belongs to an earlier container"));
    }
    match end.exit_code {
        137 => Ok(()),
        code => Err(not_yet!("it exited with code {code}, not by SIGKILL")),
    }
}

/// Checks that a new container runs in place of the killed one, the `victim`. Returns the restart count.
fn check_restarted(victim: &ContainerStatus, now: &ContainerStatus) -> Result<i32, NotYet> {
    if !is_running(now) {
        return Err(not_yet!("it does not run"));
    }
    if now.container_id == victim.container_id {
        return Err(not_yet!("it never stopped"));
    }
    Ok(now.restart_count)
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
    fn only_a_new_running_container_counts_as_healed() {
        let victim = status("a", running());
        assert!(check_restarted(&victim, &status("b", running())).is_ok());
        assert_eq!(check_restarted(&victim, &status("a", running())), Err(not_yet!("it never stopped")));
        assert!(check_restarted(&victim, &status("b", ended("b", 1))).is_err());
    }
}
