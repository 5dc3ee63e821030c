//! Detects CPU overload of the machine that hosts the cluster. Under overload, a failure that consists only of probe
//! timeouts says nothing about the deployment.
//!
//! - [`late_rules`]: late updates of Service rules
//! - [`timeouts`]: whether pods were only late, or something else is wrong with them

mod late_rules;
mod timeouts;

pub(crate) use late_rules::LateRules;

use gauntlet_checks::grading::limits;
use gauntlet_checks::grading::pressure::{Reading, Readings};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::{Access, Cluster, ready};
use gauntlet_findings::finding::RELIEF;
use gauntlet_findings::words::list;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::CheckResult;
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::MissedTickBehavior;
use tokio_util::task::AbortOnDropHandle;

findings! {
    BusyProcessors {
        pods: Vec<String>,
        waited_percent: u32,
        stolen_percent: u32,
        runnable: u32,
        processors: u32,
    } = "busy-processors"
        => format!(
            "the machine was too busy for {} to answer probes in time: tasks waited for a processor {waited_percent} % \
             of the time, {runnable} were runnable on {processors}, and CPU steal was {stolen_percent} %; {RELIEF}",
            list(pods)
        );
}

const EVERY: Duration = Duration::from_secs(1);

/// Samples this machine's CPU pressure until dropped. Takes no samples unless the cluster has
/// [`Capability::MeasureProcessors`].
pub(crate) struct Processors {
    readings: Arc<Mutex<Readings>>,
    measuring: Option<AbortOnDropHandle<()>>,
    pub begun: Timestamp,
}

impl Processors {
    pub fn from_cluster(cluster: &dyn Cluster) -> Self {
        let readings: Arc<Mutex<Readings>> = Arc::default();
        let can_measure = cluster.capabilities().contains(&Capability::MeasureProcessors);
        let measuring = can_measure.then(|| AbortOnDropHandle::new(tokio::spawn(measure(readings.clone()))));
        Self { readings, measuring, begun: ready::now() }
    }

    pub fn readings(&self) -> MutexGuard<'_, Readings> {
        self.readings.lock()
    }

    /// Changes the outcome to inconclusive if the overload since sampling began explains that a workload did not start.
    pub fn unless_start_overloaded(&self, result: CheckResult) -> CheckResult {
        let readings = self.readings.lock();
        limits::unless_start_overloaded(result, &readings, self.begun.as_microsecond().unsigned_abs(), now_us())
    }

    pub fn unless_pods_starved(&self, result: CheckResult) -> CheckResult {
        limits::unless_pods_starved(result, &self.readings.lock(), now_us())
    }

    /// A finding that attributes these pods' unreadiness or restarts since `since` to CPU overload. `None` if anything
    /// other than timeouts is wrong, or the machine was not that busy.
    pub async fn why_late(
        &self,
        access: &Access,
        namespace: &str,
        pods: &[Arc<Pod>],
        since: Timestamp,
    ) -> Option<Finding> {
        self.measuring.as_ref()?;
        let api: Api<Event> = Api::namespaced(access.client.clone(), namespace);
        let events = match api.list(&ListParams::default()).await {
            Ok(events) => events.items,
            Err(error) => {
                tracing::debug!(%error, "events cannot be listed");
                return None;
            }
        };
        let readings = self.readings.lock();
        why_late(&events, pods, since, ready::now(), &readings)
    }
}

async fn measure(readings: Arc<Mutex<Readings>>) {
    // Reading `/proc` does not block on disk I/O.
    let read = |file: &str| std::fs::read_to_string(file).unwrap_or_default();
    let mut ticks = tokio::time::interval(EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        if let Some(reading) = Reading::parse(now_us(), &read("/proc/pressure/cpu"), &read("/proc/stat")) {
            readings.lock().add(reading);
        }
    }
}

fn why_late(
    events: &[Event],
    pods: &[Arc<Pod>],
    since: Timestamp,
    now: Timestamp,
    readings: &Readings,
) -> Option<Finding> {
    let late = timeouts::only_late(events, pods, since, now)?;
    let pressure =
        readings.during(late.from_us, late.to_us).filter(|pressure| pressure.explains_timeout(late.timeout))?;
    // The cast is safe, because the values are small and not negative.
    let rounded = |number: f64| number.round() as u32;
    Some(Finding::from(BusyProcessors {
        pods: pods.iter().map(|pod| pod.name_any()).collect(),
        waited_percent: rounded(pressure.waited_percent),
        stolen_percent: rounded(pressure.stolen_percent),
        runnable: rounded(pressure.runnable),
        processors: u32::try_from(pressure.processors).unwrap_or(u32::MAX),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    const TIMEOUT: &str = "Liveness probe failed: command timed out: \"ping\" timed out after 1s";

    fn event(kind: &str, reason: &str, message: &str) -> Value {
        json!({"metadata": {}, "type": kind, "reason": reason, "message": message,
            "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "web-0"},
            "firstTimestamp": "1970-01-01T00:00:20Z", "lastTimestamp": "1970-01-01T00:00:40Z"})
    }

    fn pod(state: &Value, last: &Value, restarts: i32) -> Arc<Pod> {
        let status = json!({"name": "main", "image": "i", "imageID": "", "ready": false, "restartCount": restarts,
            "state": state, "lastState": last});
        let pod = json!({"metadata": {"name": "web-0", "namespace": "shop"},
            "spec": {"containers": [{"name": "main", "livenessProbe": {"timeoutSeconds": 1}}]},
            "status": {"containerStatuses": [status]}});
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    /// Readings for one minute on two processors.
    fn readings(runnable: u64) -> Readings {
        let mut readings = Readings::default();
        for second in 0..=60 {
            let at_us = second * 1_000_000;
            let ticks = second * 200;
            readings.add(Reading { at_us, waited_us: at_us, ticks, stolen: 0, runnable, processors: 2 });
        }
        readings
    }

    #[test]
    fn only_probe_timeouts_under_overload_are_inconclusive() {
        let busy = 5;
        let overloaded = 21;
        let runs = json!({"running": {}});
        let none = json!({});
        let ended = |code: i32, reason: &str| {
            json!({
                "terminated": {"exitCode": code, "reason": reason, "finishedAt": "1970-01-01T00:00:41Z"},
            })
        };
        let late = event("Warning", "Unhealthy", TIMEOUT);
        let killed = event("Normal", "Killing", "Container main failed liveness probe, will be restarted");
        let refused =
            event("Warning", "Unhealthy", "Readiness probe failed: dial tcp 10.0.0.1:80: connect: connection refused");
        let answers_500 =
            event("Warning", "Unhealthy", "Liveness probe failed: HTTP probe failed with statuscode: 500");
        let silent = event("Warning", "Unhealthy", "Liveness probe failed: ");
        let missing = event("Warning", "FailedMount", "secret \"db\" not found");
        let creating = json!({"waiting": {"reason": "ContainerCreating"}});
        for (why, events, state, last, runnable, is_inconclusive) in [
            ("a probe timed out", vec![&late], &runs, &none, overloaded, true),
            ("the same on a machine with one cluster", vec![&late], &runs, &none, busy, false),
            ("restarted for it", vec![&late, &killed], &runs, &ended(137, "Error"), overloaded, true),
            ("a container still being created", vec![], &creating, &none, overloaded, true),
            ("a broken program that exits", vec![&late, &killed], &runs, &ended(1, "Error"), overloaded, false),
            ("ended, and by no probe", vec![&late], &runs, &ended(137, "Error"), overloaded, false),
            ("too little memory", vec![&late, &killed], &runs, &ended(137, "OOMKilled"), overloaded, false),
            ("a closed port", vec![&late, &refused], &runs, &none, overloaded, false),
            ("a probe that is answered with 500", vec![&late, &answers_500], &runs, &none, overloaded, false),
            ("a script that gave up by itself, too", vec![&late, &silent], &runs, &none, overloaded, true),
            ("only a script that says no", vec![&silent], &runs, &none, overloaded, false),
            ("a missing Secret", vec![&missing], &creating, &none, overloaded, false),
            ("nothing is known", vec![], &runs, &none, overloaded, false),
        ] {
            let events: Vec<Event> =
                events.into_iter().map(|event| serde_json::from_value(event.clone()).unwrap()).collect();
            let at = |second| Timestamp::from_second(second).unwrap();
            let found = why_late(&events, &[pod(state, last, 0)], at(10), at(60), &readings(runnable));
            assert_eq!(found.is_some(), is_inconclusive, "{why}: {found:?}");
        }
    }

    #[test]
    fn back_off_is_inconclusive_only_if_probes_caused_every_restart() {
        let events = [
            event("Warning", "Unhealthy", TIMEOUT),
            event("Normal", "Killing", "Container main failed liveness probe, will be restarted"),
            event("Warning", "BackOff", "Back-off restarting failed container main in pod web-0_shop"),
        ];
        let events = events.map(|event| serde_json::from_value::<Event>(event).unwrap());
        let killed = json!({"terminated": {"exitCode": 137, "finishedAt": "1970-01-01T00:00:41Z"}});
        let at = |second| Timestamp::from_second(second).unwrap();
        for (restarts, is_inconclusive) in [(1, true), (2, false)] {
            let pod = pod(&json!({"waiting": {"reason": "CrashLoopBackOff"}}), &killed, restarts);
            let found = why_late(&events, &[pod], at(10), at(60), &readings(21));
            assert_eq!(found.is_some(), is_inconclusive, "{restarts}: {found:?}");
        }
    }
}
