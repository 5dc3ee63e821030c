//! Shifts the wall clock of a container's processes until healed, including processes that start during the fault.
//!
//! The fault patches the vDSO, which is the code that the kernel maps into each process for reading the clock without a
//! system call. The proof is a shifted time that the application itself has read, so there is no proof for an
//! application that never reads the clock through the vDSO.

use crate::crash::status_of;
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::followed::{Followed, PAUSE};
use crate::replace::SHOWS_WITHIN;
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::provider::beyond_api::{ProcessAction, ProcessRequest, ProcessState};
use gauntlet_cluster::ready::is_running;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use gauntlet_recording::proof::NotRecorded;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

findings! {
    pub TimeRead { process: String, read_ms: i64, true_ms: i64 } = "time-read"
        => format!("{process} has read the time {} at {}", time(*read_ms), time(*true_ms));
    ExitedAfterSkew { container: String } = "exited-after-skew"
        => format!("{container} was reading the time from the patched vDSO, and exited after that was shifted");
    ClockRestored { container: String } = "clock-restored"
        => format!("no process of {container} has a patched vDSO");
}

/// An offset too small to affect any program. It is applied first, to show that the program reads the patched clock.
const TRIAL_OFFSET_MS: i64 = 1;

/// A time that a process has read counts as a proof only if the process read it at most this many milliseconds ago.
const FOUND_WITHIN_MS: i64 = 5_000;

/// How long healing waits for a process to read the true time. The wait is short, because an idle process may never
/// read the clock again.
const READS_AGAIN_WITHIN: Duration = Duration::from_secs(5);

fn time(ms: i64) -> String {
    Timestamp::from_millisecond(ms).map_or_else(|_| format!("{ms} ms after 1970"), |time| time.to_string())
}

/// Skews the clock of one container until healed.
pub struct SkewClock {
    target: ClockSkewed,
    effect: Proof,
    injections: JoinSet<()>,
}

impl SkewClock {
    pub const NEEDS: Capability = Capability::CrashContainer;

    /// A negative offset sets the clock back.
    pub fn new(container: Followed, offset_ms: i64) -> Self {
        let target = ClockSkewed { container, offset_ms };
        Self { target, effect: Proof::Missing(NotRecorded.into()), injections: JoinSet::new() }
    }

    /// Shifts the clock, and returns the proof. Some programs exit as soon as they see the shifted time, before the
    /// time that they read can be collected. So a trial with a harmless offset first shows that the program reads the
    /// patched clock. After that, an exit counts as a proof too.
    async fn shift(&self, fault_context: &FaultContext) -> Result<Finding, Finding> {
        let FaultContext { cluster, progress, view, .. } = fault_context;
        let place = self.target.container.place();
        let read = async |offset_ms| {
            let state = self.target.skew(cluster.as_ref(), offset_ms).await;
            reading(state.map_err(|error| error.message)?, offset_ms)
        };
        let what = format!("a process of {place} to read the shifted time");
        poll_with(Pace::Every(PAUSE), progress.as_ref(), &what, SHOWS_WITHIN, || read(TRIAL_OFFSET_MS)).await?;
        let status = || status_of(view.snapshot().pod(place.namespace, place.pod)?, place.container).cloned();
        let container_id_before = status().and_then(|status| status.container_id);
        // Ignore the response to this first request, because it still contains a clock reading from the trial.
        self.target.skew(cluster.as_ref(), self.target.offset_ms).await?;
        let look = async || match status() {
            Some(now) if !is_running(&now) || now.container_id != container_id_before => {
                Ok(ExitedAfterSkew { container: place.to_string() }.into())
            }
            _ => read(self.target.offset_ms).await,
        };
        Ok(poll_with(Pace::Every(PAUSE), progress.as_ref(), &what, SHOWS_WITHIN, look).await?)
    }
}

/// The proof that a process has read the time with this offset. The error describes what was observed instead.
fn reading(state: ProcessState, offset_ms: i64) -> Result<Finding, String> {
    match state {
        ProcessState::ReadClock { process, read_ms, true_ms } => {
            let age_ms = true_ms + offset_ms - read_ms;
            let read = Finding::from(TimeRead { process, read_ms, true_ms });
            if (0..FOUND_WITHIN_MS).contains(&age_ms) { Ok(read) } else { Err(read.to_string()) }
        }
        ProcessState::Missing => Err("the container does not run".to_owned()),
        ProcessState::Running | ProcessState::Paused => {
            Err("none has asked the vDSO for the time: the program is idle, or makes the system call itself".to_owned())
        }
    }
}

#[async_trait]
impl Fault for SkewClock {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(self.target.clone())
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        // Fail at once if this cluster gives no access to containers.
        fault_context.cluster.containers()?;
        let target = self.target.clone();
        let running = target.container.started(fault_context).await;
        self.effect = self.shift(fault_context).await.map_or_else(Proof::Missing, Proof::Shown);
        let Some(pod) = running.filter(|_| self.effect.is_shown()) else { return Ok(()) };
        self.injections = self.target.container.repeat(fault_context, pod, move |cluster| {
            let target = target.clone();
            async move {
                // Ignore errors: another fault may have taken the node down for a while.
                let _ = target.skew(cluster.as_ref(), target.offset_ms).await;
                true
            }
        });
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proof {
        self.effect.clone()
    }

    /// Sets the offset to zero, and waits briefly for a process to read the true time. Only then is the patch removed
    /// from the clock.
    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let FaultContext { cluster, progress, .. } = fault_context;
        let container = self.target.container.place().to_string();
        let what = format!("the true time in {container}");
        let look = async || match self.target.skew(cluster.as_ref(), 0).await.map_err(|error| error.message)? {
            ProcessState::Missing => Ok(None),
            state => reading(state, 0).map(Some),
        };
        let read = poll_with(Pace::Every(PAUSE), progress.as_ref(), &what, READS_AGAIN_WITHIN, look).await;
        let restore = async || match self.target.request(cluster.as_ref(), ProcessAction::RestoreClock).await {
            Ok(ProcessState::Missing) => Ok(()),
            Ok(_) => Err("a process was still patched".to_owned()),
            Err(error) => Err(error.message),
        };
        match poll_with(Pace::Every(PAUSE), progress.as_ref(), &what, SHOWS_WITHIN, restore).await {
            Ok(()) => Proof::Shown(read.ok().flatten().unwrap_or_else(|| ClockRestored { container }.into())),
            Err(late) => Proof::Missing(late.into()),
        }
    }
}

/// The processes of the container read a wall clock that is ahead or behind.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ClockSkewed {
    pub container: Followed,
    pub offset_ms: i64,
}

impl ClockSkewed {
    async fn skew(&self, cluster: &dyn Cluster, offset_ms: i64) -> Result<ProcessState, Error> {
        self.request(cluster, ProcessAction::SkewClock { offset_ms }).await
    }

    async fn request(&self, cluster: &dyn Cluster, action: ProcessAction) -> Result<ProcessState, Error> {
        cluster.containers()?.process(ProcessRequest { container: self.container.place(), process: None, action }).await
    }
}

#[async_trait]
impl Disturbance for ClockSkewed {
    fn name() -> &'static str {
        "skew-clock"
    }

    fn description(&self) -> String {
        let offset = HumanDuration(Duration::from_millis(self.offset_ms.unsigned_abs()));
        format!(
            "set the clock of {} {} by {offset}",
            self.container.place(),
            if self.offset_ms < 0 { "back" } else { "forward" }
        )
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.container.end().await;
        self.skew(cluster, 0).await.map(drop)
    }

    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.heal(cluster).await?;
        self.request(cluster, ProcessAction::RestoreClock).await.map(drop)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.container.is_in(pod)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_recent_reading_with_the_offset_is_a_proof() {
        let read = |read_ms| ProcessState::ReadClock { process: "db".into(), read_ms, true_ms: 100_000 };
        for (state, offset_ms, is_proven) in [
            (read(39_900), -60_000, true),
            (read(99_900), -60_000, false),
            (read(99_900), 60_000, false),
            (read(99_900), 0, true),
            (read(39_900), 0, false),
            (ProcessState::Running, -60_000, false),
        ] {
            assert_eq!(reading(state.clone(), offset_ms).is_ok(), is_proven, "{state:?} {offset_ms}");
        }
    }
}
