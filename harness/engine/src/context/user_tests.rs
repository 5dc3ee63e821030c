//! Runs the contract's `tests`, each in a pod of its own, and judges them by their exit codes.

use super::ScenarioContext;
use futures::FutureExt;
use futures::future::{BoxFuture, try_join_all};
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL};
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{apply, ready};
use gauntlet_core::contract::user_test::{UserTest, When};
use gauntlet_core::duration::micros;
use gauntlet_core::error::WithContext;
use gauntlet_core::words::seconds;
use gauntlet_core::{Check, CheckResult, Error, Outcome, Situation, Subject, check_kinds, findings};
use k8s_openapi::api::core::v1::ContainerState;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;

check_kinds! {
    TEST_PASSES = "test-passes", "the test {subject} passes{during}";
}

findings! {
    /// `file` has the whole log, in the scenario's folder.
    #[derive(Clone, Serialize, Deserialize)]
    TestEnded { exit_code: Option<i32>, limit_us: u64, file: String, log: String } = "test-ended"
        => format!("{}; its log is in {file}\n{log}", ending(*exit_code, *limit_us)).trim_end().to_owned()
        => format!("the test {{subject}} fails{{during}}: {}", ending(*exit_code, *limit_us));
    TestPaused { test: String, us: u64 } = "test-paused"
        => format!("the test {test} did not run for {} of a fault, while its next pod started", seconds(*us));
}

fn ending(exit_code: Option<i32>, limit_us: u64) -> String {
    exit_code.map_or_else(
        || format!("it did not end within {}", seconds(limit_us)),
        |code| format!("it exited with code {code}"),
    )
}

const DURING_FAULT: Situation = Situation::unplanned("during-fault", "during the fault", "after the fault");
const AFTER_FAULT: Situation = Situation::unplanned("after-fault", "after the fault", "after the fault");

/// The image may have to be pulled.
const STARTS_WITHIN: Duration = Duration::from_secs(180);

/// A scenario has already waited for the recovery; a container may just have been started.
const STEADY_WITHIN: Duration = Duration::from_secs(15);

/// A longer time between two runs during a fault is reported.
const USUAL_PAUSE: Duration = Duration::from_secs(5);

/// How much of the end of a log is in the result.
const LOG_LINES: usize = 20;

const CONTAINER: &str = "test";

/// The state of the tests in one plan.
#[derive(Default)]
pub(crate) struct Testing {
    has_begun: AtomicBool,
    /// Tests run beside a fault, so that further faults start none.
    is_beside_fault: AtomicBool,
    runs: AtomicU32,
}

/// A test whose container has started.
pub struct Started<'a> {
    test: &'a UserTest,
    when: When,
    namespace: String,
    pod: String,
    /// The name of its log.
    file: String,
    objects: Vec<Value>,
}

impl ScenarioContext {
    fn tests(&self, when: When) -> impl Iterator<Item = &UserTest> {
        self.deployment().tests().filter(move |test| test.runs(when, self.info.name))
    }

    /// Runs the tests that come before the first fault, and starts those that run during this one. They need the API.
    pub fn begin_tests(&self, has_api: bool) -> BoxFuture<'_, Result<Vec<Started<'_>>, Error>> {
        let begin = async move {
            if !self.testing.has_begun.swap(true, Ordering::Relaxed) {
                for test in self.tests(When::Before) {
                    self.run_test(test, When::Before, Situation::NoFault).await?;
                }
            }
            let tests: Vec<&UserTest> = self.tests(When::During).filter(|_| self.judges_availability()).collect();
            if !has_api && !tests.is_empty() {
                self.note("no test runs during this fault, since no pod can be started without the API");
                return Ok(vec![]);
            }
            if tests.is_empty() || self.testing.is_beside_fault.swap(true, Ordering::Relaxed) {
                return Ok(vec![]);
            }
            try_join_all(tests.into_iter().map(|test| self.start_test(test, When::During))).await
        };
        begin.boxed()
    }

    /// Repeats each test until it fails or the fault `is_observed`. To be called once the fault is in effect.
    pub(crate) fn repeat_tests<'a>(
        &'a self,
        started: Vec<Started<'a>>,
        is_observed: &'a CancellationToken,
    ) -> BoxFuture<'a, Result<(), Error>> {
        let repeat = async move {
            let are_own = !started.is_empty();
            try_join_all(started.into_iter().map(|run| self.repeat_test(run, is_observed))).await?;
            self.testing.is_beside_fault.fetch_and(!are_own, Ordering::Relaxed);
            Ok(())
        };
        repeat.boxed()
    }

    async fn repeat_test<'a>(&'a self, mut run: Started<'a>, is_observed: &CancellationToken) -> Result<(), Error> {
        let mut has_met_fault = state(&self.view().snapshot(), &run).is_ok_and(|state| state.terminated.is_none());
        let mut has_paused = false;
        loop {
            let test = run.test;
            let (finished, ended) = self.finish_test(run, DURING_FAULT).await?;
            if !finished.has_passed() || (has_met_fault && is_observed.is_cancelled()) {
                self.check_input(finished);
                return Ok(());
            }
            (run, has_met_fault) = (self.start_test(test, When::During).await?, true);
            if ended.elapsed() > USUAL_PAUSE && !std::mem::replace(&mut has_paused, true) {
                self.remark(TestPaused { test: test.name.value.clone(), us: micros(ended.elapsed()) });
            }
        }
    }

    /// Removes tests that were started for a fault without an effect.
    ///
    /// # Errors
    /// The API refuses.
    pub async fn abandon_tests(&self, started: Vec<Started<'_>>) -> Result<(), Error> {
        self.testing.is_beside_fault.fetch_and(started.is_empty(), Ordering::Relaxed);
        apply::delete(self.access(), &started.into_iter().flat_map(|run| run.objects).collect::<Vec<_>>()).await
    }

    /// Runs the tests that come after the last fault, if there was one and the system has recovered.
    ///
    /// # Errors
    /// As [`Self::run_test`].
    pub async fn end_tests(&self) -> Result<(), Error> {
        let tests: Vec<&UserTest> = self.tests(When::After).collect();
        if tests.is_empty() || !self.testing.has_begun.load(Ordering::Relaxed) || self.is_uninstalled() {
            return Ok(());
        }
        let steady = self.steady_state(STEADY_WITHIN).await;
        for test in tests {
            match &steady {
                Ok(()) => self.run_test(test, When::After, AFTER_FAULT).await?,
                Err(error) => {
                    let check = self.check(TEST_PASSES, test.promise.as_str()).when(AFTER_FAULT);
                    self.record(check.about(Subject::entry(test.name.as_str())).not_judged(error.clone()));
                }
            }
        }
        Ok(())
    }

    /// Runs a test once, and records its result for this situation.
    ///
    /// # Errors
    /// Its container did not start, or its log cannot be saved.
    pub async fn run_test(&self, test: &UserTest, when: When, situation: Situation) -> Result<(), Error> {
        let run = self.start_test(test, when).await?;
        self.check_input(self.finish_test(run, situation).await?.0);
        Ok(())
    }

    async fn start_test<'a>(&self, test: &'a UserTest, when: When) -> Result<Started<'a>, Error> {
        let number = self.testing.runs.fetch_add(1, Ordering::Relaxed) + 1;
        let first = self.workloads.first().map_or("default", |workload| &workload.namespace);
        let namespace = test.namespace.as_deref().unwrap_or(first).to_owned();
        let pod = format!("gauntlet-{}-test-{number}", self.slug());
        let objects = objects(test, when, (&namespace, &pod), self.cluster().reserved_node());
        let file = format!("test-{}-{}-{number}-{}.log", test.name.value, self.subject + 1, when.as_str());
        let run = Started { test, when, namespace, pod, file, objects };
        let start = async {
            let objects = run.objects.clone();
            own_pods::create(self.access(), &self.run, objects, Namespaces::OfRun, STARTS_WITHIN, self.progress())
                .await?;
            let what = format!("the test {} to start", test.name.value);
            self.view().until(&what, STARTS_WITHIN, self.progress(), |snapshot| state(snapshot, &run)).await
        };
        start.await.map_err(|error| error.doing(format!("cannot start the test {}", test.name.value)))?;
        Ok(run)
    }

    /// Returns how and when it has ended.
    async fn finish_test(&self, run: Started<'_>, situation: Situation) -> Result<(FinishedTest, Instant), Error> {
        let Started { test, when, namespace, pod, file, objects } = &run;
        let ended = |snapshot: &Snapshot| Ok(state(snapshot, &run)?.terminated.ok_or("it runs")?.exit_code);
        let what = format!("the test {} to end ({} the fault)", test.name.value, when.as_str());
        let exit_code = self.view().wait_for(&what, test.within.0, self.progress(), ended).await.ok();
        let ended_at = Instant::now();
        let log = exec::logs(self.access(), ContainerRef { namespace, pod, container: CONTAINER }, false, None).await;
        let log = self.redactor.lines(&log.unwrap_or_else(|why| format!("the log cannot be read: {why}")));
        std::fs::write(self.folder.join(file), &log).with_context(|| format!("cannot write {file}"))?;
        apply::delete(self.access(), objects).await?;
        let finding = TestEnded { exit_code, limit_us: micros(test.within.0), file: file.clone(), log: tail(&log) };
        let check = self.check(TEST_PASSES, test.promise.as_str()).about(Subject::entry(test.name.as_str()));
        Ok((FinishedTest { check: check.when(situation), ended: finding }, ended_at))
    }
}

/// One run of a test of the contract.
#[derive(Serialize, Deserialize)]
pub(crate) struct FinishedTest {
    check: Check,
    ended: TestEnded,
}

impl FinishedTest {
    fn has_passed(&self) -> bool {
        self.ended.exit_code == Some(0)
    }

    pub(crate) fn check(&self) -> CheckResult {
        let outcome = if self.has_passed() { Outcome::Held } else { Outcome::Broken };
        self.check.with_outcome(outcome, self.ended.clone())
    }
}

/// The state of a test's container once it has started.
fn state(snapshot: &Snapshot, run: &Started<'_>) -> Result<ContainerState, String> {
    let pod = snapshot.pod(&run.namespace, &run.pod).ok_or("its pod does not exist")?;
    let mut statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    let state = statuses.find(|status| status.name == CONTAINER).and_then(|status| status.state.clone());
    state
        .filter(|it| it.running.is_some() || it.terminated.is_some())
        .ok_or_else(|| ready::pod_problem(pod).unwrap_or_default())
}

/// The last lines of a log, without their timestamps.
fn tail(log: &str) -> String {
    let lines: Vec<&str> = log.lines().map(|line| line.split_once("Z ").map_or(line, |(_, text)| text)).collect();
    lines[lines.len().saturating_sub(LOG_LINES)..].join("\n")
}

/// The pod of a test, and the ConfigMap with its files.
fn objects(test: &UserTest, when: When, (namespace, name): (&str, &str), node: Option<&str>) -> Vec<Value> {
    let mut container = test.container.clone();
    container["name"] = CONTAINER.into();
    for (list, entry) in [
        ("env", json!({"name": "GAUNTLET_WHEN", "value": when.as_str()})),
        ("volumeMounts", json!({"name": "tests", "mountPath": "/tests"})),
    ] {
        container[list] = container[list].as_array().into_iter().flatten().cloned().chain([entry]).collect();
    }
    let mut metadata = json!({"name": name, "namespace": namespace, "labels": test.labels});
    metadata["labels"][AGENT_LABEL] = "test".into();
    let mut spec = json!({
        "restartPolicy": "Never",
        "automountServiceAccountToken": false,
        "terminationGracePeriodSeconds": 1,
        "containers": [container],
        "volumes": [{"name": "tests", "configMap": {"name": name, "defaultMode": 0o555}}],
    });
    if let Some(node) = node {
        spec["affinity"] = agent_pod::on_node(node);
        spec["tolerations"] = json!([{"operator": "Exists", "effect": "NoSchedule"}]);
    }
    vec![
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": test.files}),
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pod_keeps_the_containers_own_variables_and_runs_on_the_reserved_node() {
        let text = "{name: smoke, promise: p, labels: {role: test}, container: {image: a, env: [{name: A, value: b}]}}";
        let test: UserTest = gauntlet_core::yaml::parse("test", text).unwrap();
        let pod = &objects(&test, When::After, ("shop", "t"), Some("reserved"))[1];
        let variables = json!([{"name": "A", "value": "b"}, {"name": "GAUNTLET_WHEN", "value": "after"}]);
        assert_eq!(pod["spec"]["containers"][0]["env"], variables);
        assert_eq!(pod["metadata"]["labels"]["role"], "test");
        assert_eq!(pod["spec"]["affinity"], agent_pod::on_node("reserved"));
    }
}
