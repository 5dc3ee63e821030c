//! `skew-clock`: shifts the wall clock of a container's processes, including processes that start during the fault.
//!
//! The fault patches the vDSO, which is the code that the kernel maps into each process for reading the clock without a
//! system call. The proof is a shifted time that the application itself has read, so there is no proof for an
//! application that never reads the clock through the vDSO.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::followed::{Followed, PAUSE};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::pods::{ContainerId, SHOWS_WITHIN};
use crate::target::Targets;
use async_trait::async_trait;
use gauntlet_cluster::poll::{NotYet, Pace};
use gauntlet_cluster::provider::beyond_api::{ProcessAction, ProcessRequest, ProcessState};
use gauntlet_cluster::ready::is_running;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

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

/// The wall clock in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ClockSkew")]
pub struct SkewClock {
    /// The pods.
    pub of: Targets,
    /// A duration of at most `87600h`, which is ten years. With a minus sign, the clock is set back.
    pub offset: String,
}

impl SkewClock {
    fn offset_ms(&self) -> Result<i64, &'static str> {
        const LARGEST_MS: i64 = 87_600 * 3_600_000;
        let sign = if self.offset.starts_with('-') { -1 } else { 1 };
        let length = HumanDuration::parse(self.offset.strip_prefix(['-', '+']).unwrap_or(&self.offset));
        let ms = length.map(|length| length.0.as_millis() as i64).filter(|ms| (1..=LARGEST_MS).contains(ms));
        ms.map(|ms| sign * ms).ok_or("`offset` is a duration from 1ms to 87600h, such as 10m or -1h")
    }
}

#[async_trait]
impl Kind for SkewClock {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).needs(Capability::CrashContainer)
    }

    fn problem(&self) -> Option<&'static str> {
        self.offset_ms().err()
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let offset_ms = self.offset_ms().map_err(Error::harness)?;
        Ok(Injection::of(site.containers().map(|id| ShiftClock::new(id, offset_ms))))
    }
}

/// Shifts the wall clock that the processes of one container read, until healed.
#[derive(Debug, Serialize, Deserialize)]
pub struct ShiftClock {
    container: Followed,
    offset_ms: i64,
    #[serde(skip)]
    effect: OnceLock<Proven>,
}

impl ShiftClock {
    /// A negative offset sets the clock back.
    pub fn new(id: ContainerId, offset_ms: i64) -> Self {
        Self { container: Followed::new(id), offset_ms, effect: OnceLock::new() }
    }

    async fn skew(&self, cluster: &dyn Cluster, offset_ms: i64) -> Result<ProcessState, Error> {
        self.request(cluster, ProcessAction::SkewClock { offset_ms }).await
    }

    async fn request(&self, cluster: &dyn Cluster, action: ProcessAction) -> Result<ProcessState, Error> {
        cluster
            .containers()?
            .process(ProcessRequest { container: self.container.id.place(), process: None, action })
            .await
    }

    /// Shifts the clock, and returns the proof. Some programs exit as soon as they see the shifted time, before the
    /// time that they read can be collected. So a trial with a harmless offset first shows that the program reads the
    /// patched clock. After that, an exit counts as a proof too.
    async fn shift(&self, ctx: &FaultContext) -> Proven {
        let cluster = &ctx.cluster;
        let place = self.container.id.place();
        let read = async |offset_ms| {
            let state = self.skew(cluster.as_ref(), offset_ms).await;
            reading(state?, offset_ms)
        };
        let what = format!("a process of {place} to read the shifted time");
        ctx.poll(Pace::Every(PAUSE), &what, SHOWS_WITHIN, || read(TRIAL_OFFSET_MS)).await?;
        let status = || self.container.id.status(&ctx.view.snapshot());
        let container_id_before = status().and_then(|status| status.container_id);
        // Ignore the response to this first request, because it still contains a clock reading from the trial.
        self.skew(cluster.as_ref(), self.offset_ms).await?;
        let look = async || match status() {
            Some(now) if !is_running(&now) || now.container_id != container_id_before => {
                Ok(ExitedAfterSkew { container: place.to_string() }.into())
            }
            _ => read(self.offset_ms).await,
        };
        Ok(ctx.poll(Pace::Every(PAUSE), &what, SHOWS_WITHIN, look).await?)
    }
}

/// The proof that a process has read the time with this offset. The error describes what was observed instead.
fn reading(state: ProcessState, offset_ms: i64) -> Result<Finding, NotYet> {
    match state {
        ProcessState::ReadClock { process, read_ms, true_ms } => {
            let age_ms = true_ms + offset_ms - read_ms;
            let read = Finding::from(TimeRead { process, read_ms, true_ms });
            if (0..FOUND_WITHIN_MS).contains(&age_ms) { Ok(read) } else { Err(not_yet!("{read}")) }
        }
        ProcessState::Missing => Err(not_yet!("the container does not run")),
        ProcessState::Running | ProcessState::Paused => {
            Err(not_yet!("none has asked the vDSO for the time: the program is idle, or makes the system call itself"))
        }
    }
}

#[async_trait]
impl Disturbance for ShiftClock {
    fn description(&self) -> String {
        let offset = HumanDuration(Duration::from_millis(self.offset_ms.unsigned_abs()));
        format!(
            "set the clock of {} {} by {offset}",
            self.container.id.place(),
            if self.offset_ms < 0 { "back" } else { "forward" }
        )
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        // Fail at once if this cluster gives no access to containers.
        ctx.cluster.containers()?;
        let running = self.container.id.started(ctx).await;
        let effect = self.shift(ctx).await;
        if self.effect.get_or_init(|| effect).is_ok()
            && let Some((pod, _)) = running
        {
            let again = Arc::new(Self::new(self.container.id.clone(), self.offset_ms));
            self.container.repeat(ctx, pod, move |cluster| {
                let again = again.clone();
                async move {
                    // Ignore errors: another fault may have taken the node down for a while.
                    let _ = again.skew(cluster.as_ref(), again.offset_ms).await;
                    true
                }
            });
        }
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proven {
        recorded(&self.effect)?.clone()
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.container.end().await;
        self.skew(cluster, 0).await.map(drop)
    }

    /// Sets the offset to zero, and waits briefly for a process to read the true time. Only then is the patch removed
    /// from the clock.
    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let cluster = &ctx.cluster;
        let container = self.container.id.place().to_string();
        let what = format!("the true time in {container}");
        let look = async || match self.skew(cluster.as_ref(), 0).await? {
            ProcessState::Missing => Ok(None),
            state => reading(state, 0).map(Some),
        };
        let read = ctx.poll(Pace::Every(PAUSE), &what, READS_AGAIN_WITHIN, look).await;
        let restore = async || match self.request(cluster.as_ref(), ProcessAction::RestoreClock).await {
            Ok(ProcessState::Missing) => Ok(()),
            Ok(_) => Err(not_yet!("a process was still patched")),
            Err(error) => Err(error.into()),
        };
        ctx.poll(Pace::Every(PAUSE), &what, SHOWS_WITHIN, restore).await?;
        Ok(read.ok().flatten().unwrap_or_else(|| ClockRestored { container }.into()))
    }

    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.heal(cluster).await?;
        self.request(cluster, ProcessAction::RestoreClock).await.map(drop)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.container.id.is_in(pod)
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
