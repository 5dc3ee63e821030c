//! Schedules a container's probes. The startup probe runs alone until it has passed, and then the readiness and
//! liveness probes run concurrently.
//!
//! In Kubernetes, the first attempt comes at an arbitrary moment between `initialDelaySeconds` and one period later,
//! because the probe's timer starts before the container does. Here, startup and readiness probes make several attempts
//! within that window and count only a successful one, so that pods become ready early.

use std::time::Duration;

use embedded_apimachinery::object::int_at;
use serde_json::Value;
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::{Instant, MissedTickBehavior};

use super::attempt::{Dialer, Outcome};
use super::check::{ProbeTarget, check};
use super::tracker::{Changed, Kind, Tracker};
use crate::runtime::ContainerRuntime;

/// A probe result for the pod worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Report {
    /// The startup probe has passed, or there is none.
    Started,
    Ready(bool),
    /// An attempt has failed with this text of an `Unhealthy` event.
    Unhealthy(String),
    /// An attempt has succeeded with this text of a `ProbeWarning` event.
    Warning(String),
    /// The container must be killed: its liveness or startup probe reached the failure threshold. This is the last
    /// report.
    Dead(Kind),
}

/// Probes a container that has just started, until it is reported `Dead` or this future is dropped. `container` is the
/// container's entry in the pod's spec. A container without probes is reported `Started` and `Ready` at once, and this
/// returns.
pub async fn run(
    container: &Value,
    target: &ProbeTarget,
    network: &dyn Dialer,
    runtime: &dyn ContainerRuntime,
    reports: &UnboundedSender<Report>,
) {
    let worker = |kind, probe| Worker { kind, probe, target, network, runtime, reports };
    if let Some(probe) = container.get("startupProbe")
        && !worker(Kind::Startup, probe).until_passed().await
    {
        return;
    }
    let report = |report| drop(reports.send(report));
    report(Report::Started);
    let readiness = container.get("readinessProbe").map(|probe| worker(Kind::Readiness, probe));
    if readiness.is_none() {
        report(Report::Ready(true));
    }
    let liveness = container.get("livenessProbe").map(|probe| worker(Kind::Liveness, probe));
    match (readiness, liveness) {
        (Some(readiness), Some(liveness)) => tokio::select! {
            () = readiness.readiness() => {}
            () = liveness.until_dead() => {}
        },
        (Some(readiness), None) => readiness.readiness().await,
        (None, Some(liveness)) => liveness.until_dead().await,
        (None, None) => {}
    }
}

/// Runs one probe of a container, from one start of the container until it exits.
struct Worker<'a> {
    kind: Kind,
    probe: &'a Value,
    target: &'a ProbeTarget,
    network: &'a dyn Dialer,
    runtime: &'a dyn ContainerRuntime,
    reports: &'a UnboundedSender<Report>,
}

impl Worker<'_> {
    /// Runs the startup probe until it passes or fails, and returns whether it passed. A failure is reported as `Dead`.
    async fn until_passed(self) -> bool {
        let passed = self.follow(|changed| Some(changed == Changed::Passing)).await;
        if !passed {
            let _ = self.reports.send(Report::Dead(self.kind));
        }
        passed
    }

    async fn until_dead(self) {
        self.follow(|changed| (changed == Changed::Failing).then_some(())).await;
        let _ = self.reports.send(Report::Dead(self.kind));
    }

    /// Runs until it is dropped.
    async fn readiness(self) {
        self.follow(|changed| {
            let _ = self.reports.send(Report::Ready(changed == Changed::Passing));
            None::<()>
        })
        .await;
    }

    /// Probes periodically, and calls `decide` whenever the probe's state changes. Returns once `decide` returns a
    /// value.
    async fn follow<T>(&self, mut decide: impl FnMut(Changed) -> Option<T>) -> T {
        let mut tracker = Tracker::new(self.kind, self.probe);
        if self.await_first_success().await
            && let Some(decided) = tracker.record(&Outcome::Success).and_then(&mut decide)
        {
            return decided;
        }
        let period = period(self.probe);
        let first = self.window_opens() + if self.kind == Kind::Liveness { Duration::ZERO } else { period };
        let next = if tracker.has_counted() { Instant::now() + period } else { first };
        let mut ticks = tokio::time::interval_at(next.max(Instant::now()), period);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let outcome = self.attempt().await;
            if let Some(message) = message(self.kind, &outcome) {
                let _ = self.reports.send(Report::Unhealthy(message));
            }
            if let Some(decided) = tracker.record(&outcome).and_then(&mut decide) {
                return decided;
            }
        }
    }

    /// Probes repeatedly during the first period, and returns whether an attempt succeeded. These early failures are
    /// not counted. Returns `false` at once for a liveness probe, or if `successThreshold` is above 1.
    async fn await_first_success(&self) -> bool {
        let success_threshold = int_at(self.probe, "/successThreshold").unwrap_or(1);
        if self.kind == Kind::Liveness || success_threshold > 1 {
            return false;
        }
        for after in early_attempts(period(self.probe)) {
            tokio::time::sleep_until(self.window_opens() + after).await;
            if matches!(self.attempt().await, Outcome::Success | Outcome::Warning(_)) {
                return true;
            }
        }
        false
    }

    /// The earliest time at which Kubernetes might make the first attempt. A liveness probe without
    /// `initialDelaySeconds` waits for a whole period, because an earlier attempt could only cause a restart.
    fn window_opens(&self) -> Instant {
        let delay = seconds(self.probe, "/initialDelaySeconds");
        let default_delay = if self.kind == Kind::Liveness { period(self.probe) } else { Duration::ZERO };
        self.target.started_at + delay.unwrap_or(default_delay)
    }

    async fn attempt(&self) -> Outcome {
        let outcome = check(self.probe, self.target, self.network, self.runtime).await;
        if let Outcome::Warning(text) = &outcome {
            let _ = self.reports.send(Report::Warning(format!("{} probe warning: {text}", self.kind)));
        }
        outcome
    }
}

/// The times of the early attempts within the first period: after 1 s, 2 s, 4 s and so on. There is no attempt at the
/// very start, because Kubernetes rarely probes then, and a server may answer wrongly before it has contacted its
/// peers.
fn early_attempts(period: Duration) -> impl Iterator<Item = Duration> {
    std::iter::successors(Some(Duration::from_secs(1)), |after| Some(*after * 2)).take_while(move |at| *at < period)
}

/// The event's message for an attempt that did not succeed.
fn message(kind: Kind, outcome: &Outcome) -> Option<String> {
    match outcome {
        Outcome::Success | Outcome::Warning(_) => None,
        Outcome::Failure(why) => Some(format!("{kind} probe failed: {why}")),
        Outcome::Errored(why) => Some(format!("{kind} probe errored and resulted in unknown state: {why}")),
    }
}

fn period(probe: &Value) -> Duration {
    seconds(probe, "/periodSeconds").unwrap_or(Duration::from_secs(10))
}

/// A positive number of seconds.
fn seconds(probe: &Value, pointer: &str) -> Option<Duration> {
    let seconds = int_at(probe, pointer).and_then(|seconds| u64::try_from(seconds).ok());
    seconds.filter(|seconds| *seconds > 0).map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Loopback, Scripted};
    use super::*;
    use serde_json::json;
    use tokio::sync::mpsc;

    /// Runs the probes for at most `until` milliseconds. Returns their reports, each with its time in milliseconds.
    async fn reports(container: Value, exit_codes: &[i32], until: u64) -> Vec<(u64, Report)> {
        let runtime = Scripted::new(exit_codes);
        let target = ProbeTarget::new([127, 0, 0, 1].into(), "c", &container);
        let (sender, mut receiver) = mpsc::unbounded_channel();
        let started_at = Instant::now();
        let probing = async {
            let probing = run(&container, &target, &Loopback, &runtime, &sender);
            let _ = tokio::time::timeout(Duration::from_millis(until), probing).await;
            drop(sender);
        };
        let collecting = async {
            let mut seen = Vec::new();
            while let Some(report) = receiver.recv().await {
                // Unhealthy attempts are events, tested below.
                if !matches!(report, Report::Unhealthy(_)) {
                    seen.push((u64::try_from(started_at.elapsed().as_millis()).unwrap(), report));
                }
            }
            seen
        };
        tokio::join!(probing, collecting).1
    }

    fn exec(extra: Value) -> Value {
        let mut probe = json!({"exec": {"command": ["x"]}, "periodSeconds": 1, "timeoutSeconds": 1});
        probe.as_object_mut().unwrap().extend(extra.as_object().unwrap().clone());
        probe
    }

    #[tokio::test(start_paused = true)]
    async fn containers_without_probes_are_ready_at_once() {
        assert_eq!(reports(json!({}), &[], 10).await, [(0, Report::Started), (0, Report::Ready(true))]);
    }

    #[tokio::test(start_paused = true)]
    async fn readiness_follows_the_probe() {
        let container = json!({"readinessProbe": exec(json!({"failureThreshold": 1, "periodSeconds": 5}))});
        assert_eq!(
            reports(container, &[1, 0, 0, 1], 13_000).await,
            [(0, Report::Started), (2000, Report::Ready(true)), (12_000, Report::Ready(false))]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn other_probes_wait_for_the_startup_probe() {
        let liveness = exec(json!({"initialDelaySeconds": 1, "failureThreshold": 1}));
        let container = json!({"startupProbe": exec(json!({"initialDelaySeconds": 2})), "livenessProbe": liveness});
        assert_eq!(
            reports(container, &[0, 1], 9000).await,
            [(3000, Report::Started), (3000, Report::Ready(true)), (3000, Report::Dead(Kind::Liveness))]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn failed_startup_probe_kills_the_container() {
        let container = json!({"startupProbe": exec(json!({"failureThreshold": 2}))});
        assert_eq!(reports(container, &[1, 1], 9000).await, [(2000, Report::Dead(Kind::Startup))]);
    }

    #[tokio::test(start_paused = true)]
    async fn several_successes_come_at_the_probes_own_pace() {
        let container = json!({"readinessProbe": exec(json!({"successThreshold": 2}))});
        assert_eq!(reports(container, &[0, 0], 2500).await, [(0, Report::Started), (2000, Report::Ready(true))]);
    }

    #[test]
    fn early_attempts_grow_sparse_within_the_period() {
        let seconds: Vec<u64> = early_attempts(Duration::from_secs(5)).map(|after| after.as_secs()).collect();
        assert_eq!(seconds, [1, 2, 4]);
    }

    #[test]
    fn failure_messages_match_kubernetes() {
        let failure = Outcome::Failure("HTTP probe failed with statuscode: 503".into());
        assert_eq!(
            message(Kind::Liveness, &failure).unwrap(),
            "Liveness probe failed: HTTP probe failed with statuscode: 503"
        );
        assert_eq!(message(Kind::Readiness, &Outcome::Success), None);
    }
}
