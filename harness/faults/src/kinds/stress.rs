//! `stress-cpu` and `stress-memory`: use CPU time or memory in the cgroup of a container, so that its limits apply.
//!
//! If the container restarts, the stress is applied to the new container too. The exception is an OOM kill, which ends
//! the stress, just as it would free the memory of a real leak.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::followed::{Followed, PAUSE};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::pods::{ContainerId, SHOWS_WITHIN};
use crate::target::Targets;
use async_trait::async_trait;
use gauntlet_cluster::poll::{NotYet, Pace};
use gauntlet_cluster::provider::beyond_api::{Stress, StressRequest, StressState};
use gauntlet_cluster::running::containers_and_sidecars;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::quantity;
use gauntlet_model::Capability;
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, OnceLock};

findings! {
    CpuCharged { container: String, ms: u64 } = "cpu-charged"
        => format!("the cgroup of {container} is charged {ms} ms of CPU time for the stressor");
    MemoryCharged { container: String, bytes: u64 } = "memory-charged"
        => format!("the cgroup of {container} is charged {} MiB for the stressor", bytes >> 20);
    pub LimitExceeded { container: String } = "limit-exceeded"
        => format!("{container} has exceeded its memory limit, and was OOM-killed");
    StressorExited { container: String } = "stressor-exited"
        => format!("no stressor runs in the cgroup of {container}");
}

/// The CPU time that proves the stress: more than a stressor needs just to start.
const PROVEN_CPU_MS: u64 = 100;

/// The share of the requested memory that proves the stress. The kernel's memory counters lag a little.
const PROVEN_MEMORY_PERCENT: u64 = 95;

/// Busy threads in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CpuStress")]
pub struct StressCpu {
    /// The pods.
    pub of: Targets,
    /// The number of threads, from 1 to 64.
    pub workers: u32,
}

impl StressCpu {
    fn stress(&self) -> Result<Stress, &'static str> {
        let workers = self.workers;
        if (1..=64).contains(&workers) { Ok(Stress::Cpu { workers }) } else { Err("`workers` is from 1 to 64") }
    }
}

#[async_trait]
impl Kind for StressCpu {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).needs(Capability::StressContainer)
    }

    fn problem(&self) -> Option<&'static str> {
        self.stress().err()
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let stress = self.stress().map_err(Error::harness)?;
        Ok(Injection::of(site.containers().map(|id| StressContainer::new(id, stress))))
    }
}

/// Memory that is taken in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MemoryStress")]
pub struct StressMemory {
    /// The pods.
    pub of: Targets,
    /// A quantity of at least `1Mi`. With the container's limit or more, an OOM kill is expected.
    pub size: String,
}

impl StressMemory {
    fn stress(&self) -> Result<Stress, &'static str> {
        let bytes = quantity::parse(&self.size).map(|bytes| bytes as u64).filter(|bytes| *bytes >= 1 << 20);
        bytes.map(|bytes| Stress::Memory { bytes }).ok_or("`size` is a quantity of at least 1Mi, such as 200Mi")
    }
}

#[async_trait]
impl Kind for StressMemory {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).needs(Capability::StressContainer)
    }

    fn problem(&self) -> Option<&'static str> {
        self.stress().err()
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let stress = self.stress().map_err(Error::harness)?;
        Ok(Injection::of(site.containers().map(|id| StressContainer::new(id, stress))))
    }
}

/// Runs a stressor in the cgroup of one container until healed.
#[derive(Debug, Serialize, Deserialize)]
pub struct StressContainer {
    container: Followed,
    stress: Stress,
    #[serde(skip)]
    effect: OnceLock<Proven>,
}

impl StressContainer {
    pub fn new(id: ContainerId, stress: Stress) -> Self {
        Self { container: Followed::new(id), stress, effect: OnceLock::new() }
    }

    async fn request(&self, cluster: &dyn Cluster, is_on: bool) -> Result<StressState, Error> {
        cluster
            .containers()?
            .stress(StressRequest { container: self.container.id.place(), stress: self.stress, is_on })
            .await
    }

    /// The container's memory limit in bytes.
    fn memory_limit(&self, pod: &Pod) -> Option<f64> {
        let name = self.container.id.place().container;
        let container = containers_and_sidecars(pod.spec.as_ref()?).find(|container| container.name == name)?;
        quantity::parse(&container.resources.as_ref()?.limits.as_ref()?.get("memory")?.0)
    }
}

/// The proof that the stress took effect. The error describes what was observed instead.
fn effect(stress: Stress, state: StressState, container: String) -> Result<Finding, NotYet> {
    match (stress, state) {
        (_, StressState::Absent) => Err(not_yet!("the container does not run")),
        (_, StressState::OomKilled) => Ok(LimitExceeded { container }.into()),
        (Stress::Cpu { .. }, StressState::Charged { cpu_ms: ms, .. }) => {
            let charged = Finding::from(CpuCharged { container, ms });
            if ms >= PROVEN_CPU_MS { Ok(charged) } else { Err(not_yet!("{charged}")) }
        }
        (Stress::Memory { bytes: wanted }, StressState::Charged { bytes, .. }) => {
            let charged = Finding::from(MemoryCharged { container, bytes });
            if bytes >= wanted / 100 * PROVEN_MEMORY_PERCENT { Ok(charged) } else { Err(not_yet!("{charged}")) }
        }
    }
}

#[async_trait]
impl Disturbance for StressContainer {
    fn description(&self) -> String {
        match self.stress {
            Stress::Cpu { workers } => {
                format!("stress the CPU of {} with {}", self.container.id.place(), plural(workers as usize, "worker"))
            }
            Stress::Memory { bytes } => {
                format!("take {} MiB of the memory of {}", bytes >> 20, self.container.id.place())
            }
        }
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let running = self.container.id.started(ctx).await;
        let container = self.container.id.place().to_string();
        let stress = async || match self.request(ctx.cluster.as_ref(), true).await {
            Ok(state) => effect(self.stress, state, container.clone()).map(Ok),
            Err(error) => Ok(Err(error)),
        };
        let effect =
            match ctx.poll(Pace::Every(PAUSE), &format!("the stress in {container}"), SHOWS_WITHIN, stress).await {
                Ok(finding) => Ok(finding?),
                Err(late) => Err(late.into()),
            };
        let has_ended = self.effect.get_or_init(|| effect).as_ref().is_ok_and(Finding::is::<LimitExceeded>);
        if let Some((pod, _)) = running
            && !has_ended
        {
            let again = Arc::new(Self::new(self.container.id.clone(), self.stress));
            self.container.repeat(ctx, pod, move |cluster| {
                let again = again.clone();
                // Ignore errors here. If the stressor has failed, healing the fault reports that.
                async move { !matches!(again.request(cluster.as_ref(), true).await, Ok(StressState::OomKilled)) }
            });
        }
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proven {
        recorded(&self.effect)?.clone()
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.container.end().await;
        self.request(cluster, false).await.map(drop)
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let container = self.container.id.place().to_string();
        match self.request(ctx.cluster.as_ref(), false).await {
            Ok(StressState::Absent) => Ok(StressorExited { container }.into()),
            Ok(_) => Err(Error::harness(format!("a stressor still ran in {container}")).into()),
            Err(error) => Err(error.into()),
        }
    }

    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        // A stress expires unless it is renewed regularly, and nothing renews an abandoned one. If it has expired, the
        // first attempt to heal it fails with an error that it ended early. So ignore that attempt's result, and heal
        // again.
        let _ = self.heal(cluster).await;
        self.heal(cluster).await
    }

    /// Only a stress that reaches the memory limit has an impact. The application must cope with any lesser stress, so
    /// no outage is tolerated for it.
    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.exceeds_memory_limit(pod).then_some(Impact::Killed)
    }

    fn exceeds_memory_limit(&self, pod: &Pod) -> bool {
        let Stress::Memory { bytes } = self.stress else { return false };
        self.may_end(pod) && self.memory_limit(pod).is_some_and(|limit| bytes as f64 >= limit)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.container.id.is_in(pod)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const CPU: Stress = Stress::Cpu { workers: 1 };
    const MEMORY: Stress = Stress::Memory { bytes: 64 << 20 };

    #[test]
    fn only_usage_of_the_stressed_resource_or_an_oom_kill_proves_stress() {
        for (stress, state, is_proven) in [
            (CPU, StressState::Charged { cpu_ms: 100, bytes: 0 }, true),
            (CPU, StressState::Charged { cpu_ms: 20, bytes: 64 << 20 }, false),
            (MEMORY, StressState::Charged { cpu_ms: 0, bytes: 63 << 20 }, true),
            (MEMORY, StressState::Charged { cpu_ms: 100, bytes: 32 << 20 }, false),
            (MEMORY, StressState::OomKilled, true),
            (MEMORY, StressState::Absent, false),
        ] {
            assert_eq!(effect(stress, state, "c".into()).is_ok(), is_proven, "{stress:?} {state:?}");
        }
    }

    #[test]
    fn only_a_size_of_at_least_the_limit_counts_as_a_kill() {
        for (stress, name, limits, expected) in [
            (MEMORY, "web", json!({"memory": "64Mi"}), Some(Impact::Killed)),
            (MEMORY, "web", json!({"memory": "65Mi"}), None),
            (MEMORY, "web", json!({}), None),
            (MEMORY, "other", json!({"memory": "64Mi"}), None),
            (CPU, "web", json!({"memory": "64Mi"}), None),
        ] {
            let containers = json!([{"name": "c", "resources": {"limits": limits}}]);
            let pod = json!({"metadata": {"namespace": "shop", "name": name}, "spec": {"containers": containers}});
            let fault = StressContainer::new(ContainerId::new("shop", "web", "c"), stress);
            assert_eq!(fault.impact(&serde_json::from_value(pod).unwrap()), expected, "{name} {limits}");
        }
    }
}
