//! `pause`: stops one process of a container (SIGSTOP), as a long garbage collection or a stalled disk does.
//!
//! The container's other processes keep running, and the kernel still accepts connections for the paused process. If a
//! liveness probe restarts the container meanwhile, the new process is not paused.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::pods::{ContainerId, PodDeleted, PodId, SHOWS_WITHIN, status_of};
use crate::target::Targets;
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::poll::{NotYet, Pace};
use gauntlet_cluster::provider::beyond_api::{ProcessAction, ProcessRequest, ProcessState};
use gauntlet_cluster::ready::is_running;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    ProcessStopped { process: String } = "process-stopped" => format!("the kernel shows {process} as stopped");
    ProcessRuns { process: String } = "process-runs" => format!("{process} runs again");
    ProcessEnded { process: String } = "process-ended" => format!("{process} has ended, and the container runs");
}

const PACE: Pace = Pace::Every(Duration::from_millis(100));

/// One process in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "PausedProcess")]
pub struct Pause {
    /// The pods.
    pub of: Targets,
    /// The name of the program or script. Defaults to the container's first process that is not a shell or an init
    /// program.
    pub process: Option<String>,
}

#[async_trait]
impl Kind for Pause {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).has(Effect::Silent).suspends().needs(Capability::CrashContainer)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of(site.containers().map(|id| PauseProcess::new(id, self.process.clone()))))
    }
}

/// Pauses one process until healed.
#[derive(Debug, Serialize, Deserialize)]
pub struct PauseProcess {
    #[serde(flatten)]
    id: ContainerId,
    process: Option<String>,
    #[serde(skip)]
    victim: OnceLock<PodId>,
    /// The proof, recorded during the injection, before a probe or another fault can end the process.
    #[serde(skip)]
    effect: OnceLock<Proven>,
}

impl PauseProcess {
    /// `process` names a program or script, and the oldest process with that name is paused. The default is the
    /// container's first process that is not a shell or an init program.
    pub fn new(id: ContainerId, process: Option<String>) -> Self {
        Self { id, process, victim: OnceLock::new(), effect: OnceLock::new() }
    }

    fn subject(&self) -> String {
        let ContainerId { namespace, pod, container } = &self.id;
        format!("{} of {namespace}/{pod} {container}", self.process.as_deref().unwrap_or("the first process"))
    }

    async fn request(&self, cluster: &dyn Cluster, action: ProcessAction) -> Result<ProcessState, Error> {
        let container = self.id.place();
        cluster.containers()?.process(ProcessRequest { container, process: self.process.clone(), action }).await
    }

    /// Sends SIGSTOP, and returns `Ok` if the kernel shows the process as stopped. The signal may take a moment to act,
    /// so the caller repeats this call until it succeeds.
    async fn pause(&self, ctx: &FaultContext) -> Result<Finding, NotYet> {
        let state = self.request(ctx.cluster.as_ref(), ProcessAction::Pause).await;
        match state? {
            ProcessState::Paused => Ok(ProcessStopped { process: self.subject() }.into()),
            ProcessState::Running | ProcessState::ReadClock { .. } => Err(not_yet!("it runs")),
            ProcessState::Missing => Err(not_yet!("there is no such process")),
        }
    }

    async fn is_over(&self, ctx: &FaultContext, pod: &PodId) -> Result<Finding, NotYet> {
        let Some(now) = pod.find(&ctx.view.snapshot()).cloned() else {
            return Ok(PodDeleted { pod: pod.name.clone() }.into());
        };
        if !status_of(&now, &self.id.container).is_some_and(is_running) {
            return Err(not_yet!("its container does not run"));
        }
        let process = self.subject();
        let state = self.request(ctx.cluster.as_ref(), ProcessAction::Look).await;
        match state? {
            ProcessState::Running | ProcessState::ReadClock { .. } => Ok(ProcessRuns { process }.into()),
            ProcessState::Missing if self.process.is_some() => Ok(ProcessEnded { process }.into()),
            ProcessState::Missing => Err(not_yet!("its container has just ended")),
            ProcessState::Paused => Err(not_yet!("it is still stopped")),
        }
    }
}

#[async_trait]
impl Disturbance for PauseProcess {
    fn description(&self) -> String {
        format!("pause {}", self.subject())
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        // Fail at once if this cluster gives no access to containers.
        ctx.cluster.containers()?;
        if let Some((pod, _)) = self.id.started(ctx).await {
            self.victim.get_or_init(|| pod);
        }
        let what = format!("{} to be stopped", self.subject());
        let paused = ctx.poll(PACE, &what, SHOWS_WITHIN, || self.pause(ctx)).await;
        self.effect.get_or_init(|| Ok(paused?));
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proven {
        recorded(&self.effect)?.clone()
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.request(cluster, ProcessAction::Resume).await.map(drop)
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let pod = recorded(&self.victim)?;
        let within = self.id.starts_within(&ctx.view.snapshot());
        Ok(ctx.poll(PACE, &format!("{} to run again", self.subject()), within, || self.is_over(ctx, pod)).await?)
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Paused)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.id.is_in(pod)
    }
}
