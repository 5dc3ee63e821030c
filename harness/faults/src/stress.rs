//! Uses CPU time or memory in the cgroup of a container until healed, so that the container's limits apply.
//!
//! If the container restarts, the stress is applied to the new container too. The exception is an OOM kill, which ends
//! the stress, just as it would free the memory of a real leak.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::followed::{Followed, PAUSE};
use crate::replace::SHOWS_WITHIN;
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::provider::beyond_api::{Stress, StressRequest, StressState};
use gauntlet_cluster::running::containers_and_sidecars;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::quantity;
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use gauntlet_recording::interval::Impact;
use gauntlet_recording::proof::NotRecorded;
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tokio::task::JoinSet;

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

/// Stresses one container until healed.
pub struct StressContainer {
    target: ContainerStressed,
    effect: Proof,
    injections: JoinSet<()>,
}

impl StressContainer {
    pub const NEEDS: Capability = Capability::StressContainer;

    pub fn new(container: Followed, stress: Stress) -> Self {
        let target = ContainerStressed { container, stress };
        Self { target, effect: Proof::Missing(NotRecorded.into()), injections: JoinSet::new() }
    }
}

/// The proof that the stress took effect. The error describes what was observed instead.
fn effect(stress: Stress, state: StressState, container: String) -> Result<Finding, String> {
    match (stress, state) {
        (_, StressState::Absent) => Err("the container does not run".to_owned()),
        (_, StressState::OomKilled) => Ok(LimitExceeded { container }.into()),
        (Stress::Cpu { .. }, StressState::Charged { cpu_ms: ms, .. }) => {
            let charged = Finding::from(CpuCharged { container, ms });
            if ms >= PROVEN_CPU_MS { Ok(charged) } else { Err(charged.to_string()) }
        }
        (Stress::Memory { bytes: wanted }, StressState::Charged { bytes, .. }) => {
            let charged = Finding::from(MemoryCharged { container, bytes });
            if bytes >= wanted / 100 * PROVEN_MEMORY_PERCENT { Ok(charged) } else { Err(charged.to_string()) }
        }
    }
}

#[async_trait]
impl Fault for StressContainer {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(self.target.clone())
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let target = self.target.clone();
        let running = target.container.started(fault_context).await;
        let stress = async || match target.request(fault_context.cluster.as_ref(), true).await {
            Ok(state) => effect(target.stress, state, target.container.place().to_string()).map(Ok),
            Err(error) => Ok(Err(error)),
        };
        let what = format!("the stress in {}", target.container.place());
        let polled = poll_with(Pace::Every(PAUSE), fault_context.progress.as_ref(), &what, SHOWS_WITHIN, stress).await;
        self.effect = match polled {
            Ok(finding) => Proof::Shown(finding?),
            Err(late) => Proof::Missing(late.into()),
        };
        let has_ended = matches!(&self.effect, Proof::Shown(finding) if finding.is::<LimitExceeded>());
        if let Some(pod) = running.filter(|_| !has_ended) {
            self.injections = self.target.container.repeat(fault_context, pod, move |cluster| {
                let target = target.clone();
                // Ignore errors here. If the stressor has failed, healing the fault reports that.
                async move { !matches!(target.request(cluster.as_ref(), true).await, Ok(StressState::OomKilled)) }
            });
        }
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proof {
        self.effect.clone()
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let container = self.target.container.place().to_string();
        match self.target.request(fault_context.cluster.as_ref(), false).await {
            Ok(StressState::Absent) => Proof::Shown(StressorExited { container }.into()),
            Ok(_) => Proof::Missing(Error::harness(format!("a stressor still ran in {container}")).into()),
            Err(error) => Proof::Missing(error.into()),
        }
    }
}

/// A stressor runs in the container's cgroup.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ContainerStressed {
    pub container: Followed,
    pub stress: Stress,
}

impl ContainerStressed {
    async fn request(&self, cluster: &dyn Cluster, is_on: bool) -> Result<StressState, Error> {
        cluster
            .containers()?
            .stress(StressRequest { container: self.container.place(), stress: self.stress, is_on })
            .await
    }

    /// The container's memory limit in bytes.
    fn memory_limit(&self, pod: &Pod) -> Option<f64> {
        let name = self.container.place().container;
        let container = containers_and_sidecars(pod.spec.as_ref()?).find(|container| container.name == name)?;
        quantity::parse(&container.resources.as_ref()?.limits.as_ref()?.get("memory")?.0)
    }
}

#[async_trait]
impl Disturbance for ContainerStressed {
    fn name() -> &'static str {
        "stress-container"
    }

    fn description(&self) -> String {
        match self.stress {
            Stress::Cpu { workers } => {
                format!("stress the CPU of {} with {}", self.container.place(), plural(workers as usize, "worker"))
            }
            Stress::Memory { bytes } => format!("take {} MiB of the memory of {}", bytes >> 20, self.container.place()),
        }
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.container.end().await;
        self.request(cluster, false).await.map(drop)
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
        self.container.is_in(pod)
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
            let fault = StressContainer::new(Followed::new("shop", "web", "c"), stress);
            assert_eq!(fault.target.impact(&serde_json::from_value(pod).unwrap()), expected, "{name} {limits}");
        }
    }
}
