//! Pauses one process of a container (SIGSTOP) until healed, as a long garbage collection or a stalled disk does.
//!
//! The container's other processes keep running, and the kernel still accepts connections for the paused process. If a
//! liveness probe restarts the container meanwhile, the new process is not paused.

use crate::crash::{PodDeleted, started, starts_within, status_of};
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::{PodId, SHOWS_WITHIN};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::provider::beyond_api::{ProcessAction, ProcessRequest, ProcessState};
use gauntlet_cluster::ready::is_running;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use gauntlet_recording::interval::Impact;
use gauntlet_recording::proof::NotRecorded;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    ProcessStopped { process: String } = "process-stopped" => format!("the kernel shows {process} as stopped");
    ProcessRuns { process: String } = "process-runs" => format!("{process} runs again");
    ProcessEnded { process: String } = "process-ended" => format!("{process} has ended, and the container runs");
}

const PACE: Pace = Pace::Every(Duration::from_millis(100));

/// Pauses one process until healed.
pub struct PauseProcess {
    target: ProcessPaused,
    pod: Option<PodId>,
    /// The proof, recorded during the injection, before a probe or another fault can end the process.
    effect: Proof,
}

impl PauseProcess {
    pub const NEEDS: Capability = Capability::CrashContainer;

    /// `process` names a program or script, and the oldest process with that name is paused. The default is the
    /// container's first process that is not a shell or an init program.
    pub fn new(namespace: String, pod: String, container: String, process: Option<String>) -> Self {
        let target = ProcessPaused { namespace, pod, container, process };
        Self { target, pod: None, effect: Proof::Missing(NotRecorded.into()) }
    }

    /// Sends SIGSTOP, and returns `Ok` if the kernel shows the process as stopped. The signal may take a moment to act,
    /// so the caller repeats this call until it succeeds.
    async fn pause(&self, fault_context: &FaultContext) -> Result<Finding, String> {
        let state = self.target.request(fault_context.cluster.as_ref(), ProcessAction::Pause).await;
        match state.map_err(|error| error.message)? {
            ProcessState::Paused => Ok(ProcessStopped { process: self.target.subject() }.into()),
            ProcessState::Running | ProcessState::ReadClock { .. } => Err("it runs".to_owned()),
            ProcessState::Missing => Err("there is no such process".to_owned()),
        }
    }

    async fn is_over(&self, fault_context: &FaultContext, pod: &PodId) -> Result<Finding, String> {
        let Some(now) = pod.find(&fault_context.view.snapshot()).cloned() else {
            return Ok(PodDeleted { pod: pod.name.clone() }.into());
        };
        if !status_of(&now, &self.target.container).is_some_and(is_running) {
            return Err("its container does not run".to_owned());
        }
        let process = self.target.subject();
        let state = self.target.request(fault_context.cluster.as_ref(), ProcessAction::Look).await;
        match state.map_err(|error| error.message)? {
            ProcessState::Running | ProcessState::ReadClock { .. } => Ok(ProcessRuns { process }.into()),
            ProcessState::Missing if self.target.process.is_some() => Ok(ProcessEnded { process }.into()),
            ProcessState::Missing => Err("its container has just ended".to_owned()),
            ProcessState::Paused => Err("it is still stopped".to_owned()),
        }
    }
}

#[async_trait]
impl Fault for PauseProcess {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(self.target.clone())
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        // Fail at once if this cluster gives no access to containers.
        fault_context.cluster.containers()?;
        let ProcessPaused { namespace, pod, container, .. } = &self.target;
        self.pod = started(fault_context, namespace, pod, container).await.map(|(pod, _)| pod);
        let what = format!("{} to be stopped", self.target.subject());
        let pause = || self.pause(fault_context);
        let paused = poll_with(PACE, fault_context.progress.as_ref(), &what, SHOWS_WITHIN, pause).await;
        self.effect = paused.map_or_else(|late| Proof::Missing(late.into()), Proof::Shown);
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proof {
        self.effect.clone()
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let Some(pod) = &self.pod else { return Proof::Missing(NotRecorded.into()) };
        let snapshot = fault_context.view.snapshot();
        let within = starts_within(pod.find(&snapshot).and_then(|pod| status_of(pod, &self.target.container)));
        let what = format!("{} to run again", self.target.subject());
        let look = || self.is_over(fault_context, pod);
        let over = poll_with(PACE, fault_context.progress.as_ref(), &what, within, look).await;
        over.map_or_else(|late| Proof::Missing(late.into()), Proof::Shown)
    }
}

/// One process of the container is stopped by SIGSTOP.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ProcessPaused {
    pub namespace: String,
    pub pod: String,
    pub container: String,
    pub process: Option<String>,
}

impl ProcessPaused {
    fn subject(&self) -> String {
        let Self { namespace, pod, container, process } = self;
        format!("{} of {namespace}/{pod} {container}", process.as_deref().unwrap_or("the first process"))
    }

    async fn request(&self, cluster: &dyn Cluster, action: ProcessAction) -> Result<ProcessState, Error> {
        let container = ContainerRef { namespace: &self.namespace, pod: &self.pod, container: &self.container };
        cluster.containers()?.process(ProcessRequest { container, process: self.process.clone(), action }).await
    }
}

#[async_trait]
impl Disturbance for ProcessPaused {
    fn name() -> &'static str {
        "pause-process"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Paused)
    }

    fn description(&self) -> String {
        format!("pause {}", self.subject())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.request(cluster, ProcessAction::Resume).await.map(drop)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        pod.namespace().as_ref() == Some(&self.namespace) && pod.name_any() == self.pod
    }
}
