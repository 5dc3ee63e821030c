//! Maps a store's peers to pods, and computes how long their liveness probes tolerate failure.

use super::checks;
use super::peers::{self, NatsStatus};
use super::{AT_WORK_WITHIN, JetStream, LOST_QUORUM};
use crate::certificate_names::{NAMES_COVERED, NamesNotCovered};
use crate::running::{Instance, Running};
use crate::workload::Fleet;
use gauntlet_cluster::ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::workload::Workload;
use gauntlet_core::{Error, Situation, Subject};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, Probe};
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::time::Duration;

/// How long to observe a server that has no liveness probe.
const WITHOUT_PROBE: Duration = Duration::from_secs(30);

/// How long the node may take to act on a probe's last failure.
const ACTS_WITHIN: Duration = Duration::from_secs(10);

/// The members of one store.
pub struct Members<'a> {
    pub workload: &'a Workload,
    /// Pod names by server name.
    pods: BTreeMap<String, String>,
}

impl<'a> Members<'a> {
    /// Queries every member until all have reported their names. Returns `None` and records a broken check if a
    /// member's certificate lacks the name that clients use; no fault is injected then.
    ///
    /// # Errors
    /// A member does not report its name, or the contract's endpoints are not the members.
    pub(super) async fn of(
        ctx: &'a ScenarioContext,
        jetstream: JetStream<'a>,
        fleet: &Fleet<'_>,
    ) -> Result<Option<Self>, Error> {
        let workload = ctx.deployment().workload(&jetstream.store.workload.value);
        let workload = workload.ok_or_else(|| Error::harness(format!("{} has no workload", jetstream.name())))?;
        let look = async || {
            let pods = ready::pods_of(workload, &ctx.view().snapshot());
            let live: Vec<String> = pods.iter().map(|pod| pod.name_any()).collect();
            let answer = checks::ask(jetstream, fleet).await?;
            let certificates = answer.not_covered();
            // Retrying cannot fix a certificate.
            if certificates.is_empty() { named(&answer, &live).map(Ok) } else { Ok(Err(certificates)) }
        };
        let pods = ctx.poll_until("every peer to report its name", AT_WORK_WITHIN, look).await;
        match pods.map_err(|late| Error::harness(late.to_string()))? {
            Ok(pods) => Ok(Some(Self { workload, pods })),
            Err(certificates) => {
                let check = ctx.check(NAMES_COVERED, jetstream.membership());
                let check = check.about(Subject::store(jetstream.name())).when(Situation::NoFault);
                ctx.record(check.broken(NamesNotCovered { certificates }));
                Ok(None)
            }
        }
    }

    /// The members of a store whose servers are named after their pods.
    pub(crate) fn of_pods(workload: &'a Workload, pods: impl IntoIterator<Item = String>) -> Self {
        Self { workload, pods: pods.into_iter().map(|pod| (pod.clone(), pod)).collect() }
    }

    /// The pods, in the order of their names.
    pub fn pods(&self) -> Vec<String> {
        let mut pods: Vec<String> = self.pods.values().cloned().collect();
        pods.sort();
        pods
    }

    /// The pod that leads a stream.
    ///
    /// # Errors
    /// No pod is the leader.
    pub fn leader_of(&self, answer: &NatsStatus, stream: &str) -> Result<String, Error> {
        let leader = answer.leader_of(stream).and_then(|server| self.pods.get(server)).cloned();
        leader.ok_or_else(|| Error::harness(format!("no pod is the leader of {stream}")))
    }

    /// The server in a pod.
    pub fn server_of(&self, pod: &str) -> Option<&str> {
        self.pods.iter().find(|(_, of)| *of == pod).map(|(server, _)| server.as_str())
    }

    pub fn namespace(&self) -> &str {
        &self.workload.namespace.value
    }

    pub fn container(&self) -> &str {
        self.workload.main_container()
    }

    /// The containers that run in `pods`.
    pub fn running(&self, pods: &[String], snapshot: &Snapshot) -> Running {
        let statuses = ready::pods_of(self.workload, snapshot).into_iter().filter_map(|pod| {
            let status = self.status(&pod)?;
            Some((pod.name_any(), Instance::of(&status)))
        });
        statuses.filter(|(pod, _)| pods.contains(pod)).collect()
    }

    fn status(&self, pod: &Pod) -> Option<ContainerStatus> {
        let statuses = pod.status.as_ref()?.container_statuses.as_ref()?;
        statuses.iter().find(|status| status.name == self.container()).cloned()
    }

    /// How long a server must be without quorum for a liveness probe that depends on quorum to kill it.
    pub fn patience(&self, snapshot: &Snapshot) -> Duration {
        let probes: Vec<Probe> = ready::pods_of(self.workload, snapshot)
            .iter()
            .filter_map(|pod| {
                let containers = &pod.spec.as_ref()?.containers;
                containers.iter().find(|container| container.name == self.container())?.liveness_probe.clone()
            })
            .collect();
        let longest = probes.iter().map(time_to_fail).max();
        longest.map_or(WITHOUT_PROBE, |patience| patience + LOST_QUORUM + ACTS_WITHIN)
    }
}

/// Each member's pod, by the name of its endpoint's host.
fn named(answer: &NatsStatus, live: &[String]) -> Result<BTreeMap<String, String>, String> {
    let mut pods = BTreeMap::new();
    for server in &answer.servers {
        let label = peers::label(server.host());
        let name = server.name.clone().ok_or_else(|| format!("{} does not report its name", server.endpoint))?;
        if !live.iter().any(|pod| pod == label) {
            return Err(format!("the endpoint {} matches no pod", server.endpoint));
        }
        pods.insert(name, label.to_owned());
    }
    if pods.len() < live.len() {
        return Err(format!("{} pods report {} distinct names", live.len(), pods.len()));
    }
    Ok(pods)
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

    fn answer(servers: &str) -> NatsStatus {
        NatsStatus::parse(&format!(r#"{{"servers": {servers}, "streams": []}}"#)).unwrap()
    }

    #[test]
    fn servers_are_the_pods_that_their_endpoints_name() {
        let two =
            r#"[{"endpoint": "tls://n-0.n.ns.svc:4222", "name": "zero"}, {"endpoint": "n-1.n:4222", "name": "one"}]"#;
        let pods = named(&answer(two), &["n-0".to_owned(), "n-1".to_owned()]).unwrap();
        assert_eq!(pods.get("zero").map(String::as_str), Some("n-0"));
        assert_eq!(pods.get("one").map(String::as_str), Some("n-1"));
        assert!(named(&answer(two), &["n-0".to_owned()]).is_err());
        let silent = r#"[{"endpoint": "tls://n-0.n:4222", "error": "dead"}]"#;
        assert!(named(&answer(silent), &["n-0".to_owned()]).unwrap_err().contains("does not report"));
        let one = r#"[{"endpoint": "tls://n-0.n:4222", "name": "zero"}]"#;
        assert!(named(&answer(one), &["n-0".to_owned(), "n-1".to_owned()]).is_err());
    }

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
