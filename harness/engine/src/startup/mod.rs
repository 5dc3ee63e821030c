//! Waits until a deployment is up or certain to fail, and reports the causes as check results.

mod dependents;
mod helm;
mod logs;
mod part;

pub use helm::HELM_SUCCEEDS;
pub(crate) use helm::HelmRun;
pub(crate) use part::Part;

use crate::bus::Emitter;
use crate::evidence::Evidence;
use crate::generated::{mark_dependents_inconclusive, unless_generated};
use crate::image_failures::{self, Failing};
use crate::overload::Processors;
use crate::release::Release;
use crate::system::System;
use dependents::DependentsTimer;
use gauntlet_checks::kinds::{JOB_ENDS, MANIFESTS_ACCEPTED, WORKLOAD_STARTS};
use gauntlet_checks::startup::symptoms::{Symptom, Symptoms};
use gauntlet_checks::startup::{Delay, NotStarted, StartupCause};
use gauntlet_cluster::apply::Refusal;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::{
    AwaitedJobs, Existing, Problem, SCALED_WITHIN, Startup, WorkloadRef, awaited_driver, below_minimum, late_policies,
    may_be_too_early, met_delays, problems, retried_jobs, unmet_conditions, unready, unsupported_volume,
};
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{Access, Cluster, Progress, images, ready, runtime_error};
use gauntlet_findings::{Error, Finding, Outcome, built_in_check, findings};
use gauntlet_manifests::known_images::official_image_meant;
use gauntlet_manifests::resolved_image::ResolvedImage;
use gauntlet_manifests::{list, room};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::event::Stage;
use gauntlet_recording::{Check, CheckResult, Redactor, Subject};
use k8s_openapi::api::core::v1::Pod;
use logs::StartLogs;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

findings! {
    pub NotAccepted { messages: BTreeMap<String, String> } = "not-accepted"
        => gauntlet_findings::words::lines(messages)
        => "the API refused {finding}";
}

/// If the deployment does not come up, the failure is reported under this scenario, no matter which scenario needed the
/// deployment.
pub const SCENARIO: &str = "deployment.ready";

/// Interval between checks for startup problems.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// When a deployment is certain to fail, pods with failing probes are reported too, but only if the start has taken at
/// least this long. Before that, most programs are still starting.
const PROBED_FOR: Duration = Duration::from_secs(30);

/// Maximum number of failing workloads to report. Any further workloads are often just waiting for the reported ones.
const NAMED: usize = 8;

/// Why a deployment is not up.
pub enum StartupFailure {
    /// The deployment cannot come up.
    Failed(Vec<CheckResult>),
    /// The cluster or the harness is the cause.
    Error(Error),
}

impl From<Error> for StartupFailure {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

/// Checks, before a cluster is started, that a release has its images.
///
/// # Errors
/// An image does not exist, which fails a check of `scenario`. Or an image is not available, which is also emitted as
/// an error event.
pub(crate) fn check_images(scenario: &str, release: &Release, emitter: &Emitter) -> Result<(), StartupFailure> {
    let deployment = release.system.known_deployment()?;
    let missing = image_failures::missing(release).into_iter();
    let missing: Vec<CheckResult> = missing.map(|problem| foreseen(scenario, deployment, problem)).collect();
    if !missing.is_empty() {
        return Err(StartupFailure::Failed(missing));
    }
    let Some(error) = image_failures::unavailable(release) else { return Ok(()) };
    emitter.error(Stage::Cluster, &error);
    Err(error.into())
}

/// The start of a deployment on a cluster.
#[derive(Clone, Copy)]
pub(crate) struct Start<'a> {
    /// The scenario to which the results belong.
    pub scenario: &'a str,
    pub system: &'a System,
    /// All expected workloads, whether from the overlay or created by something else.
    pub workloads: &'a [WorkloadRef],
    pub namespaces: &'a BTreeSet<String>,
    /// Whether the user set the number of nodes. If so, a lack of capacity is blamed on the deployment, not on
    /// Gauntlet.
    pub has_given_size: bool,
    pub cluster: &'a dyn Cluster,
    pub view: &'a View,
    pub redactor: &'a Redactor,
}

impl Start<'_> {
    /// Waits for the steady state.
    ///
    /// # Errors
    /// The reason why the steady state is not reached.
    pub async fn finish(&self, progress: &dyn Progress) -> Result<(), StartupFailure> {
        self.finish_part(&Part::default(), progress).await
    }

    /// As [`Self::finish`], where the workloads are only a part of the deployment.
    pub async fn finish_part(&self, part: &Part, progress: &dyn Progress) -> Result<(), StartupFailure> {
        let deployment = self.system.known_deployment().map_err(StartupFailure::Error)?;
        let within = self.system.contract.steady_state.within.0;
        let mut jobs = AwaitedJobs::default();
        let begun = Instant::now();
        let processors = Processors::from_cluster(self.cluster);
        let condition = |snapshot: &Snapshot| {
            let mut unmet = match self.system.has_promises() {
                true => unmet_conditions(self.workloads, snapshot, ready::now()),
                false => jobs.unmet_conditions(Instant::now(), self.workloads, snapshot, ready::now()),
            };
            unmet.extend(part.unmet_conditions(snapshot));
            if begun.elapsed() < SCALED_WITHIN.min(within / 2) {
                unmet.extend(below_minimum(self.system.known_objects(), snapshot));
            }
            if unmet.is_empty() { Ok(()) } else { Err(NotYet(unmet.join("; "))) }
        };
        let timed_out = tokio::select! {
            waited = self.view.until("the steady state", within, progress, condition) => match waited {
                Ok(()) => return Ok(()),
                Err(error) => error,
            },
            certain = self.await_certainty(&part.beside, within, progress) => return Err(match certain {
                Ok(problems) => self.judge(deployment, jobs_first(problems), Some(begun.elapsed()), &processors).await,
                Err(error) => StartupFailure::Error(error),
            }),
        };
        Err(match self.explain(deployment, within, &processors).await {
            StartupFailure::Failed(results) if results.is_empty() => StartupFailure::Error(timed_out),
            not_up => not_up,
        })
    }

    /// Explains why the workloads are not up. The caller has already waited for them for up to `within`.
    pub async fn explain(
        &self,
        deployment: OverlayContract<'_>,
        within: Duration,
        processors: &Processors,
    ) -> StartupFailure {
        let snapshot = self.view.snapshot();
        let existing = Existing::read(self.access(), self.namespaces).await;
        let mut found = self.problems(&snapshot, &existing);
        found.extend(unready(self.workloads, &snapshot, &existing, &found, within));
        self.judge(deployment, jobs_first(found), None, processors).await
    }

    fn access(&self) -> &Access {
        self.cluster.access()
    }

    fn startup(&self, within: Duration) -> Startup {
        let is_unknown = |resolved: &ResolvedImage| !matches!(resolved, ResolvedImage::Packaged { because: None, .. });
        let startup = Startup::new(self.cluster.is_simulated(), within).with_objects(self.system.known_objects());
        startup.with_unknown_programs(self.system.resolved_images.values().any(is_unknown))
    }

    /// Waits for startup problems that will not resolve by themselves.
    ///
    /// # Errors
    /// The cluster lacks the driver of a volume.
    async fn await_certainty(
        &self,
        beside: &[WorkloadRef],
        within: Duration,
        progress: &dyn Progress,
    ) -> Result<Vec<Problem>, Error> {
        let mut startup = self.startup(within);
        let mut logs = StartLogs::default();
        let mut dependents_timer = DependentsTimer::default();
        let begun = Instant::now();
        self.view.complete().await;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let existing = Existing::read(self.access(), self.namespaces).await;
            let snapshot = self.view.snapshot();
            let beside = Vec::from_iter(beside.iter().filter(|workload| workload.exists(&snapshot)).cloned());
            let all = Start { workloads: &[self.workloads, &beside].concat(), ..*self };
            logs.read_progress(&all, &snapshot, &mut startup).await;
            let (awaited, present) = dependents_timer.judged(&all, all.problems(&snapshot, &existing)).await;
            let mut certain = startup.permanent_problems(Instant::now(), &awaited, &snapshot, &present);
            certain.retain(|problem| part::is_judged(problem, &beside, &present, &snapshot));
            self.tolerate_crashes(&mut startup, &mut certain, &snapshot).await;
            if certain.is_empty() {
                if self.cluster.is_simulated()
                    && let Some((workload, driver)) = awaited_driver(self.workloads, &snapshot, &existing)
                {
                    return Err(without_driver(workload, &driver));
                }
                if let Some((workload, why)) = unsupported_volume(self.workloads, &snapshot, &existing) {
                    return Err(limit(workload, why.to_owned(), USE_REAL_CLUSTER));
                }
                certain = startup.stalled_problems(Instant::now(), &awaited, &snapshot, &existing);
                certain
                    .extend(dependents_timer.given_up(self, &awaited, (&snapshot, &existing), begun.elapsed()).await);
                certain.retain(|problem| !beside.contains(&problem.workload));
            }
            if !certain.is_empty() {
                // Only a contract promises that jobs complete.
                let mut stalled = startup.stalled_jobs(Instant::now(), self.workloads, &snapshot);
                stalled.retain(|_| self.system.has_promises());
                certain.extend(unready(&stalled, &snapshot, &existing, &certain, begun.elapsed()));
                return Ok(certain);
            }
            logs.show_crashes(self, &snapshot, progress).await;
        }
    }

    /// Removes all crashes from `certain` if one container was affected by a delay of the cluster, such as a
    /// NetworkPolicy that took effect late. It may succeed at its next attempt, and the others may only need it.
    async fn tolerate_crashes(&self, startup: &mut Startup, certain: &mut Vec<Problem>, snapshot: &Snapshot) {
        let mut is_tolerated = false;
        for crash in certain.iter().filter(|problem| problem.is_crash()) {
            let Some(pod) = &crash.pod else { continue };
            let delays = self.cluster.met_delays(&crash.workload.namespace, pod).await;
            is_tolerated |= startup.is_tolerated(Instant::now(), crash, &delays)
                || may_be_too_early(crash, snapshot, &late_policies(self.cluster).await);
        }
        certain.retain(|problem| !(is_tolerated && problem.is_crash()));
    }

    fn problems(&self, snapshot: &Snapshot, existing: &Existing) -> Vec<Problem> {
        [problems(self.workloads, snapshot, existing), retried_jobs(self.workloads, snapshot)].concat()
    }

    /// Turns problems into check results. `ended_after` is the elapsed time if the wait ended before its timeout. In
    /// that case, the current problems of other workloads are reported too, as inconclusive, so that users can fix
    /// everything at once.
    async fn judge(
        &self,
        deployment: OverlayContract<'_>,
        mut problems: Vec<Problem>,
        ended_after: Option<Duration>,
        processors: &Processors,
    ) -> StartupFailure {
        let limit = |problem| limit_of_simulation(problem, self.has_given_size && self.fits_a_node(problem));
        if self.cluster.is_simulated()
            && let Some(error) = problems.iter().find_map(limit)
        {
            return StartupFailure::Error(error);
        }
        let others = match ended_after {
            Some(after) => self.others(&problems, after).await,
            None => vec![],
        };
        let policies = late_policies(self.cluster).await;
        let snapshot = self.view.snapshot();
        let all = problems.drain(..).map(|problem| (problem, Outcome::Failed));
        let all = all.chain(others.into_iter().map(|problem| (problem, Outcome::Inconclusive)));
        let (mut all, dependent_results) = self.set_dependents_aside(deployment, all.collect()).await;
        // The list is truncated below. Keep one workload that uses generated values in it, because the other workloads
        // may just be waiting for that workload.
        let has_generated =
            |problem: &Problem| !self.system.generated_values(problem, &snapshot, &Symptoms::default()).is_empty();
        if let Some(at) = all.iter().position(|(problem, _)| has_generated(problem)).filter(|at| *at >= NAMED) {
            all.swap(at, NAMED - 1);
        }
        all.truncate(NAMED);
        let mut evidence = Vec::new();
        let mut external_causes = Vec::new();
        for (problem, _) in &all {
            let shown = Evidence::of_problem(self.access(), &snapshot, self.redactor, problem).await;
            external_causes.push(self.why_inconclusive(problem, &snapshot, &shown).await);
            evidence.push(shown);
        }
        let isolated = self.isolated().await;
        if let Some((at, error)) =
            external_causes.iter().enumerate().find_map(|(at, external_cause)| Some((at, external_cause.clone()?)))
        {
            let creators = creators(&all, &snapshot, self.system.known_objects());
            let with_external_cause =
                all.iter().zip(&external_causes).filter(|(_, external_cause)| external_cause.is_some());
            let with_external_cause: Vec<WorkloadRef> =
                with_external_cause.map(|((problem, _), _)| problem.workload.clone()).collect();
            for (((problem, outcome), external_cause), shown) in all.iter_mut().zip(&external_causes).zip(&evidence) {
                let has_own_cause = has_invalid_pod_spec(problem, &snapshot)
                    || (!with_external_cause.contains(&problem.workload)
                        && (shown.symptoms.defect().is_some() || is_independent(problem, &isolated, &creators)));
                if external_cause.is_some() || !has_own_cause {
                    *outcome = Outcome::Inconclusive;
                }
            }
            if all.iter().all(|(_, outcome)| *outcome == Outcome::Inconclusive) {
                let names = all.iter().map(|(problem, _)| problem.workload.name.clone()).collect();
                return StartupFailure::Error(inconclusive_start(error, &all[at].0.workload, names));
            }
        }
        let mut results = Vec::new();
        let is_job_running = all.iter().any(|(problem, _)| {
            !problem.workload.is_serving() && matches!(problem.cause, StartupCause::NotReady { .. })
        });
        for (((problem, outcome), shown), external_cause) in all.into_iter().zip(evidence).zip(external_causes) {
            let mut late = StartupDelays::default();
            if shown.symptoms.defect().is_none() {
                late.delays = met_delays(self.cluster, &problem, &snapshot, &policies).await;
                late.may_be_too_early = may_be_too_early(&problem, &snapshot, &policies);
            }
            let overload = self.why_late(&problem, &snapshot, processors).await;
            let generated = self.system.generated_values(&problem, &snapshot, &shown.symptoms);
            let result = result(self.scenario, deployment, problem, outcome, &shown, late);
            let mut result = unless_generated(result, generated);
            if let Some(why) = external_cause.as_ref().and_then(|error| error.message.lines().next()) {
                result.finding = result.finding.hint(why);
            }
            results.push(match overload {
                Some(finding) => CheckResult { outcome: Outcome::Inconclusive, finding, ..result },
                // A table may be missing only because the Job that creates it is slow.
                None if is_job_running && shown.symptoms.symptom == Symptom::Schema => {
                    processors.unless_start_overloaded(result)
                }
                None => processors.unless_start_overloaded(shown.explained(result)),
            });
        }
        mark_dependents_inconclusive(&mut results, &isolated);
        results.extend(dependent_results);
        StartupFailure::Failed(results)
    }

    /// Why a container that crashes or does not become ready might work on a real cluster.
    async fn why_inconclusive(&self, problem: &Problem, snapshot: &Snapshot, evidence: &Evidence) -> Option<Error> {
        if evidence.symptoms.symptom == Symptom::OutOfMemory {
            return None;
        }
        let name = problem.pod.as_ref()?;
        if let Some(error) = runtime_error::of_node(problem.pod_in(snapshot)?) {
            return Some(error);
        }
        let pod = json!(problem.pod_in(snapshot)?);
        let pod = json!({"kind": "Pod", "spec": pod["spec"]});
        let message = match &problem.cause {
            StartupCause::CrashLoop { .. } | StartupCause::JobFailed { .. } => {
                evidence.killed_by_probe().and_then(|kill| kill.answer).map(|answer| self.redactor.text(&answer))
            }
            StartupCause::NotReady { message, .. } => Some(self.redactor.text(message)),
            _ => return None,
        };
        if let Some(error) = message.as_deref().and_then(runtime_error::of_sandbox) {
            return Some(error);
        }
        let symptoms = &evidence.symptoms;
        let lines: Vec<String> = evidence.log.iter().cloned().chain(message.clone()).collect();
        let relevant: Vec<String> = symptoms.relevant_lines().iter().cloned().chain(message).collect();
        let missed_hosts = self.cluster.missed_hosts(&problem.workload.namespace, name).await;
        let mut resolved_images = self.system.resolved_images.clone();
        if !self.system.contract.packaged_programs {
            // Add the images of pods that controllers created. If these images cannot be listed, failures of those pods
            // are judged without this information.
            resolved_images.extend(self.cluster.late_images().await.unwrap_or_default());
        }
        // Exit codes from 128 up mean that a signal killed the container.
        let exits =
            matches!(problem.cause, StartupCause::CrashLoop { exit_code: Some(1..128), .. }) && evidence.kill.is_none();
        let is_failing_container =
            |container: &&Value| problem.container.as_ref().is_none_or(|name| container["name"] == *name);
        images::containers(&pod).filter(is_failing_container).find_map(|container| {
            if let Some(error) = self.cluster.shortcoming(&pod["spec"], container, &relevant) {
                return Some(Error { message: error.message + &image_failures::quoted(&lines), ..error });
            }
            let resolved = resolved_images.get(container["image"].as_str()?)?;
            Failing {
                container,
                resolved,
                lines: &lines,
                relevant: &relevant,
                symptoms,
                missed_hosts: &missed_hosts,
                exits,
            }
            .why_inconclusive(self.system.known_objects())
        })
    }

    /// Whether each pod of the problem's workload would fit on an empty node.
    fn fits_a_node(&self, problem: &Problem) -> bool {
        let snapshot = self.view.snapshot();
        let nodes: Vec<Value> = snapshot.nodes.iter().map(|node| json!(**node)).collect();
        let mut pods = problem.workload.pods(&snapshot).map(|pod| json!(**pod));
        pods.all(|pod| nodes.iter().any(|node| !room::exceeds(&pod, node)))
    }

    /// The finding that makes a startup failure inconclusive: the pods are only slow because the machine was
    /// overloaded.
    async fn why_late(&self, problem: &Problem, snapshot: &Snapshot, processors: &Processors) -> Option<Finding> {
        let Problem { workload, cause, .. } = problem;
        // A container whose liveness probe times out is restarted, which looks like a crash.
        let may_be_late = matches!(cause, StartupCause::NotReady { .. } | StartupCause::CrashLoop { .. });
        if !may_be_late || !workload.is_serving() {
            return None;
        }
        let pods: Vec<Arc<Pod>> = workload.pods(snapshot).filter(|pod| !ready::is_ready(pod)).cloned().collect();
        processors.why_late(self.access(), &workload.namespace, &pods, processors.begun).await
    }

    /// The current startup problems of all other workloads.
    async fn others(&self, known: &[Problem], after: Duration) -> Vec<Problem> {
        let existing = Existing::read(self.access(), self.namespaces).await;
        let snapshot = self.view.snapshot();
        let mut others = self.problems(&snapshot, &existing);
        if after >= PROBED_FOR {
            let is_probed = |problem: &Problem| {
                let pod = problem.pod.as_ref();
                pod.is_some_and(|pod| existing.event_message("Pod", &problem.workload.namespace, pod).is_some())
            };
            let unready = unready(self.workloads, &snapshot, &existing, &others, after);
            others.extend(unready.into_iter().filter(|problem| !problem.workload.is_serving() || is_probed(problem)));
        }
        others.retain(|other| !known.iter().any(|known| known.workload == other.workload));
        others
    }
}

/// Whether the kubelet or the runtime refused to start the container because of its pod spec.
fn has_invalid_pod_spec(problem: &Problem, snapshot: &Snapshot) -> bool {
    let Some(pod) = problem.pod_in(snapshot) else { return false };
    let statuses = gauntlet_cluster::ready::statuses(pod);
    let mut reasons = statuses.filter_map(|status| status.state.as_ref()?.waiting.as_ref()?.reason.as_deref());
    let is_misconfigured = matches!(problem.cause, StartupCause::ContainerNotCreated { .. })
        && reasons.any(|reason| reason == "CreateContainerConfigError");
    is_misconfigured || runtime_error::has_mistake(pod)
}

/// Whether the problem is the workload's own, and cannot be a consequence of another workload failing to start. The
/// `isolated` workloads wait for no other workload. The `creators` are workloads that might create a missing object.
fn is_independent(problem: &Problem, isolated: &BTreeSet<String>, creators: &BTreeSet<WorkloadRef>) -> bool {
    match &problem.cause {
        StartupCause::MissingObject { .. } => creators.iter().all(|creator| *creator == problem.workload),
        // Another workload may be the provisioner of the pod's PVC.
        StartupCause::NotScheduled { message } => !message.to_lowercase().contains("volume"),
        StartupCause::CrashLoop { .. } => isolated.contains(&problem.workload.name),
        cause => cause.has_invalid_image_name(),
    }
}

/// The failing workloads that might create Kubernetes objects, because a role binding in `objects` names their
/// ServiceAccount.
fn creators(problems: &[(Problem, Outcome)], snapshot: &Snapshot, objects: &[Value]) -> BTreeSet<WorkloadRef> {
    let has_role = |problem: &&Problem| {
        let spec = problem.pod_in(snapshot).and_then(|pod| pod.spec.as_ref());
        let account = spec.and_then(|spec| spec.service_account_name.as_deref()).unwrap_or("default");
        objects.iter().flat_map(|object| list(object, "subjects")).any(|subject| subject["name"] == account)
    };
    problems.iter().map(|(problem, _)| problem).filter(has_role).map(|problem| problem.workload.clone()).collect()
}

/// The error for a workload whose failure has an external cause. The error also lists the other workloads with
/// problems.
fn inconclusive_start(external_cause: Error, workload: &WorkloadRef, mut with_problems: BTreeSet<String>) -> Error {
    with_problems.remove(&workload.name);
    let error = external_cause.doing(does_not_start(workload));
    if with_problems.is_empty() {
        return error;
    }
    error.hint(format!("these do not start either, and may depend on it: {}", Vec::from_iter(with_problems).join(", ")))
}

/// Sorts Jobs first: serving workloads often wait for them, and the number of reported workloads is limited.
fn jobs_first(mut problems: Vec<Problem>) -> Vec<Problem> {
    problems.sort_by_key(|problem| problem.workload.is_serving());
    problems
}

/// Returns an error if the problem is a limitation of the embedded cluster. If `should_fit` is true, a lack of capacity
/// is not such a limitation, and is blamed on the pods.
fn limit_of_simulation(problem: &Problem, should_fit: bool) -> Option<Error> {
    // Fragments of scheduler messages: problems that other node labels would fix, and problems that more nodes would
    // fix.
    const OTHER_NODES: [&str; 2] = ["node affinity", "missing required label"];
    const MORE_NODES: [&str; 5] = ["Insufficient", "Too many pods", "anti-affinity", "topology spread", "free ports"];
    let is_about_nodes = |message: &str| {
        let says = |any: &[&str]| any.iter().any(|words| message.contains(words));
        says(&OTHER_NODES) || (says(&MORE_NODES) && !should_fit)
    };
    let (message, hint) = match &problem.cause {
        cause if cause.has_invalid_image_name() => return None,
        StartupCause::Image { image, message, .. } => (
            match official_image_meant(image) {
                Some(official) => format!("this cluster cannot run the image {image}; did you mean {official}?"),
                None => format!("this cluster cannot run the image {image}: {message}"),
            },
            image_failures::WAYS_OUT[0],
        ),
        StartupCause::NotScheduled { message } if is_about_nodes(message) => (
            format!("the pod cannot be scheduled on this cluster: {message}"),
            "add nodes with --nodes, or use a cluster whose nodes meet the pod's requirements",
        ),
        _ => return None,
    };
    Some(limit(&problem.workload, message, hint))
}

const USE_REAL_CLUSTER: &str =
    "use a cluster that can run it: --cluster kind, or an existing one with --cluster kubeconfig";

/// The error for volumes of a CSI driver in the manifests, which cannot run on a simulated cluster's nodes.
fn without_driver(workload: &WorkloadRef, driver: &str) -> Error {
    let message = format!("this cluster lacks the CSI driver {driver}, which must provision a volume for its pods");
    limit(workload, message, USE_REAL_CLUSTER)
}

fn limit(workload: &WorkloadRef, message: String, hint: &str) -> Error {
    Error::harness(message).doing(does_not_start(workload)).hint(hint)
}

fn does_not_start(WorkloadRef { kind, namespace, name, .. }: &WorkloadRef) -> String {
    format!("{kind} {namespace}/{name} does not start")
}

/// Turns objects that the API server rejected as invalid into a check result of `scenario`.
pub(crate) fn not_accepted(scenario: &str, refusals: Vec<Refusal>) -> CheckResult {
    let check = Check::new(scenario, MANIFESTS_ACCEPTED, built_in_check::ACCEPTED.id).when(Situation::NoFault);
    let refusals = refusals.into_iter().filter(|refusal| refusal.is_invalid);
    check.failed(NotAccepted { messages: refusals.map(|refusal| (refusal.object, refusal.message)).collect() })
}

/// The failed result for a problem that is certain before any pod has run.
fn foreseen(scenario: &str, deployment: OverlayContract<'_>, problem: Problem) -> CheckResult {
    result(scenario, deployment, problem, Outcome::Failed, &Evidence::default(), StartupDelays::default())
}

fn result(
    scenario: &str,
    deployment: OverlayContract<'_>,
    problem: Problem,
    outcome: Outcome,
    evidence: &Evidence,
    late: StartupDelays,
) -> CheckResult {
    let WorkloadRef { kind, namespace, name, .. } = problem.workload.clone();
    let mut promised = deployment.workloads().filter(|workload| {
        (workload.kind.as_str(), &workload.namespace.value, &workload.name.value) == (&kind, &namespace, &name)
    });
    let promise = promised.next().and_then(|workload| workload.promise.as_ref());
    // If the contract's promise is unconfirmed, the general built-in check applies instead.
    let promise = promise.filter(|promise| !deployment.contract.is_unconfirmed(promise.as_str()));
    let promise = promise.map_or(built_in_check::STARTS.id, |promise| promise.as_str());
    let name_of_check = if kind == "Job" { JOB_ENDS } else { WORKLOAD_STARTS };
    let check = Check::new(scenario, name_of_check, promise);
    let check = check.about(Subject::workload(name)).when(Situation::NoFault);
    check.with_outcome(outcome, not_started(problem, evidence, late))
}

/// Delays caused by the cluster, such as a slow image pull or a stale DNS answer, that may explain why a pod has not
/// started.
#[derive(Default)]
pub struct StartupDelays {
    /// The container exited so early that NetworkPolicies may not have admitted its pod yet.
    pub may_be_too_early: bool,
    /// The delays that affected the pod.
    pub delays: Vec<Delay>,
}

/// The finding for a problem, with the container's last log lines and the cluster delays that affected its pod.
pub fn not_started(problem: Problem, evidence: &Evidence, late: StartupDelays) -> Finding {
    let StartupDelays { may_be_too_early, delays } = late;
    let Problem { pod, container, cause, .. } = problem;
    let cause = evidence.cause(cause);
    let log = evidence.log.clone();
    NotStarted { pod, container, cause, log, may_be_too_early, delays, generated: vec![] }.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::Contract;

    fn problem(name: &str, cause: StartupCause) -> Problem {
        let workload = WorkloadRef::new("Deployment", "cordum", name);
        Problem { workload, pod: None, container: None, cause }
    }

    #[test]
    fn a_startup_failure_breaks_the_workloads_promise_or_the_general_built_in_check() {
        let text = include_str!("../../../../scenarios/systems/cordum/system.yaml");
        let contract = Contract::parse("system.yaml", text).unwrap();
        let deployment = contract.for_overlay(None).unwrap();
        for (name, promise) in [("cordum-scheduler", "inventory"), ("unknown", built_in_check::STARTS.id)] {
            let problem = problem(name, StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) });
            let result = foreseen("redis.failover", deployment, problem);
            assert_eq!(result.check.promise, promise);
            let seen = gauntlet_recording::Observations { checks: vec![result], ..Default::default() };
            assert_eq!(seen.judge(), gauntlet_recording::Verdict::Failed);
        }
    }

    #[test]
    fn a_problem_is_independent_if_no_other_workload_can_have_caused_it() {
        let crash = || StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) };
        let missing = || StartupCause::MissingObject { object: "Secret a".into() };
        let unscheduled = |message: &str| StartupCause::NotScheduled { message: message.into() };
        let isolated = BTreeSet::from(["mailer".to_owned()]);
        for (name, cause, creator, expected) in [
            ("mailer", crash(), None, true),
            ("web", crash(), None, false),
            ("web", missing(), None, true),
            ("web", missing(), Some("web"), true),
            ("web", missing(), Some("operator"), false),
            ("web", unscheduled("3 Insufficient cpu"), None, true),
            ("web", unscheduled("pod has unbound immediate PersistentVolumeClaims"), None, false),
            ("web", StartupCause::PodsRefused { message: "failed calling webhook".into() }, None, false),
        ] {
            let creators = BTreeSet::from_iter(creator.map(|name| WorkloadRef::new("Deployment", "cordum", name)));
            let problem = problem(name, cause);
            assert_eq!(is_independent(&problem, &isolated, &creators), expected, "{name}: {:?}", problem.cause);
        }
    }

    #[test]
    fn jobs_are_reported_before_serving_workloads() {
        let crash = || StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) };
        let job = Problem { workload: WorkloadRef::new("Job", "cordum", "init"), ..problem("", crash()) };
        let named = jobs_first(vec![problem("gateway", crash()), problem("worker", crash()), job]);
        let names: Vec<&str> = named.iter().map(|problem| problem.workload.name.as_str()).collect();
        assert_eq!(names, ["init", "gateway", "worker"]);
    }

    #[test]
    fn a_driver_that_the_cluster_lacks_is_no_fault_of_the_deployment() {
        let error = without_driver(&WorkloadRef::new("StatefulSet", "shop", "db"), "csi.example.com");
        assert_eq!(error.exit_code(), gauntlet_findings::ExitCode::Inconclusive);
        assert!(error.message.contains("StatefulSet shop/db") && error.message.contains("csi.example.com"), "{error}");
        assert!(error.hints[0].contains("--cluster kind"), "{:?}", error.hints);
    }

    #[test]
    fn only_images_and_capacity_are_limits_of_a_simulated_cluster() {
        let image = |reason: &str| StartupCause::Image {
            image: "shop:1".into(),
            reason: reason.into(),
            message: "unknown".into(),
        };
        for (cause, is_limit) in [
            (image("ErrImagePull"), true),
            (image("ImagePullBackOff"), true),
            (image("InvalidImageName"), false),
            (StartupCause::NotScheduled { message: "Insufficient cpu".into() }, true),
            (StartupCause::MissingObject { object: "Secret a".into() }, false),
        ] {
            let error = limit_of_simulation(&problem("web", cause.clone()), false);
            assert_eq!(error.is_some(), is_limit, "{cause:?}");
            assert!(error.is_none_or(|error| error.message.contains("Deployment cordum/web")), "{cause:?}");
        }
    }

    #[test]
    fn unschedulable_pods_fail_unless_gauntlets_choice_of_nodes_is_the_cause() {
        for (message, should_fit, is_limit) in [
            ("3 Insufficient cpu", true, false),
            ("3 Insufficient cpu", false, true),
            ("3 node(s) didn't match pod affinity rules", false, false),
            ("3 node(s) didn't match pod anti-affinity rules", true, false),
            ("3 node(s) didn't match pod anti-affinity rules", false, true),
            ("3 node(s) didn't match pod topology spread constraints (missing required label)", true, true),
            ("3 node(s) didn't match Pod's node affinity/selector", true, true),
        ] {
            let problem = problem("web", StartupCause::NotScheduled { message: message.into() });
            assert_eq!(limit_of_simulation(&problem, should_fit).is_some(), is_limit, "{message}");
        }
    }
}
