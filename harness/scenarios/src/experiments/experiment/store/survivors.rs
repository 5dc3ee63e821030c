//! Checks that the members which no fault has hit keep running, even if their probes depend on a quorum.

use crate::clients::now_us;
use gauntlet_checks::restarts::{self, Running};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{ready, running};
use gauntlet_recording::Check;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::LOST_QUORUM;
use k8s_openapi::api::core::v1::Probe;
use kube::ResourceExt;
use std::time::Duration;

/// How long to observe a server that has no liveness probe.
const WITHOUT_PROBE: Duration = Duration::from_secs(30);

/// How long the node may take to act on a probe's last failure.
const ACTS_WITHIN: Duration = Duration::from_secs(10);

/// The containers of all members but the lost ones, as they were before a fault.
pub struct Survivors<'a> {
    members: Members<'a>,
    pods: Vec<String>,
    before: Running,
}

impl<'a> Survivors<'a> {
    pub fn new(members: Members<'a>, lost: &[String]) -> Self {
        let pods = members.names().into_iter().filter(|pod| !lost.contains(pod)).collect();
        let mut survivors = Self { members, pods, before: Running::default() };
        survivors.before = survivors.running(&members.ctx.view().snapshot());
        survivors
    }

    fn running(&self, snapshot: &Snapshot) -> Running {
        let pods = self.members.workloads().into_iter().flat_map(|workload| ready::pods_of(workload, snapshot));
        let instances = pods.filter_map(|pod| {
            let container = self.members.container(&pod.name_any());
            let status =
                pod.status.as_ref()?.container_statuses.as_ref()?.iter().find(|status| status.name == container)?;
            Some((pod.name_any(), running::instance(status)))
        });
        instances.filter(|(pod, _)| self.pods.contains(pod)).collect()
    }

    /// How long a server must be without quorum for a liveness probe that depends on quorum to kill it.
    pub fn liveness_timeout(&self) -> Duration {
        let pods = self.members.pods();
        let probes = pods.iter().filter_map(|pod| {
            let name = self.members.container(&pod.name_any());
            pod.spec.as_ref()?.containers.iter().find(|container| container.name == name)?.liveness_probe.as_ref()
        });
        probes.map(time_to_fail).max().map_or(WITHOUT_PROBE, |longest| longest + LOST_QUORUM + ACTS_WITHIN)
    }

    /// Waits until a survivor is restarted, which is a failure, or until no probe could still restart one.
    pub async fn await_restart(&self) {
        let ctx = self.members.ctx;
        let restarted = |snapshot: &Snapshot| {
            let restarts = restarts::restarts(&self.before, &self.running(snapshot));
            let pods: Vec<String> = restarts.into_iter().map(|restart| restart.pod).collect();
            if pods.is_empty() { Err("the survivors are still running".to_owned()) } else { Ok(pods) }
        };
        let what = "the liveness probes' failure threshold to pass";
        if let Ok(pods) = ctx.view().until(what, self.liveness_timeout(), ctx.progress(), restarted).await {
            ctx.suspect(format!("restarted, though no fault was injected there: {}", pods.join(", ")));
        }
    }

    /// Records whether the survivors still run in the same containers.
    pub fn check(&self, check: Check) {
        let ctx = self.members.ctx;
        let after = self.running(&ctx.view().snapshot());
        let input = restarts::Survivors { check, before: self.before.clone(), after, at_us: now_us() };
        ctx.check_input(input);
    }
}

/// The longest time from the start of a failure until the probe reaches its failure threshold.
fn time_to_fail(probe: &Probe) -> Duration {
    let seconds = |value: Option<i32>, default: u64| value.and_then(|v| u64::try_from(v).ok()).unwrap_or(default);
    let period = seconds(probe.period_seconds, 10);
    let failures = seconds(probe.failure_threshold, 3);
    // The fault may begin just after a probe.
    Duration::from_secs(period * (failures + 1) + seconds(probe.timeout_seconds, 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_to_fail_covers_the_failure_threshold_and_one_more_period() {
        let probe = |period, failures, timeout| Probe {
            period_seconds: period,
            failure_threshold: failures,
            timeout_seconds: timeout,
            ..Probe::default()
        };
        assert_eq!(time_to_fail(&probe(Some(10), Some(6), Some(3))), Duration::from_secs(73));
        assert_eq!(time_to_fail(&probe(None, None, None)), Duration::from_secs(41));
    }
}
