//! `deployment.ready`: checks that, without any fault, everything that was deployed is ready and stays ready, no
//! container restarts, and Services answer.
//!
//! If the deployment does not come up at all, this scenario runs first and reports the reasons.

use super::manifests::{InManifests, MANIFESTS_CONSISTENT};
use super::ports::{self, REQUESTS_PER_SECOND};
use super::{calls, empty_services, limits};
use crate::clients::probe_endpoints;
use crate::replication::check_replication;
use gauntlet_checks::findings::NoLongerReady;
use gauntlet_checks::kinds::{JOB_ENDS, MANIFESTS_ACCEPTED, STAYS_READY, WORKLOAD_STARTS};
use gauntlet_checks::restarts::{self, Restarted, Running};
use gauntlet_checks::startup::StartupCause;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::{self, is_ready, phase_of, port_of};
use gauntlet_cluster::running;
use gauntlet_cluster::startup::{
    Existing, Problem, WorkloadRef, late_policies, may_be_too_early, met_delays, problems, unmet_conditions, unready,
};
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::evidence::Evidence;
use gauntlet_engine::generated::unless_generated;
use gauntlet_engine::release::UnservedResource;
use gauntlet_engine::startup::{self, StartupDelays, not_started};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::words::human_duration;
use gauntlet_findings::{Error, Finding, Outcome, built_in_check, findings};
use gauntlet_manifests::admission::Answers;
use gauntlet_manifests::endpoint::{self, Endpoint, Members};
use gauntlet_manifests::pod_template::Place;
use gauntlet_manifests::undeclared::{NamedBy, UndeclaredPort, UndeclaredPorts};
use gauntlet_manifests::{Manifest, Manifests, selector};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckResult, Info, Subject};
use gauntlet_stores::driver::survey::may_be_replicated;
use gauntlet_stores::stores;
use k8s_openapi::api::core::v1::{Event, Pod, PodSpec, Probe};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

findings! {
    LivenessFails { messages: BTreeMap<String, String> } = "liveness-fails" => {
        let pods = messages.iter().map(|(pod, message)| format!("{pod}: {message}"));
        pods.collect::<Vec<String>>().join("; ")
    };
    pub JobRuns { job: String, us: u64 } = "job-runs"
        => format!("job {job} had not ended after {}", human_duration(*us));
    pub JobWithStub { job: String } = "job-with-stub" => format!(
            "the job {job} is still running and involves a stub: it may finish with the real program"
        );
    NothingCreated { resource: String, has_status: bool } = "nothing-created" => {
        let why =
            if *has_status { "see its status" } else { "it has no status either, so no operator seems to run" };
        format!("nothing was created for {resource}: {why}")
    };
    NotDone { resource: String } = "resource-not-done"
        => format!("the status of {resource} does not report readiness, so some of its objects may not exist yet");
    MissingObjects { objects: Vec<String> } = "missing-objects"
        => format!("its pods cannot start without {}", objects.join(", "));
}

/// The minimum time to watch the pods. It is long enough for a program that fails at startup to exit.
const MIN_WATCH_TIME: Duration = Duration::from_secs(15);

/// How long every container must have run when the watch ends, since some containers fail only after a while.
const MIN_CONTAINER_AGE: Duration = Duration::from_secs(60);

/// [`MIN_CONTAINER_AGE`] for a smoke test, which should take less than a minute.
const SMOKE_TEST_CONTAINER_AGE: Duration = Duration::from_secs(30);

/// The maximum time to watch the pods, even if a liveness probe has not run by then.
const MAX_WATCH_TIME: Duration = Duration::from_secs(60);

pub struct Ready;

impl Scenario for Ready {
    fn info(&self) -> Info {
        Info {
            name: startup::SCENARIO,
            summary: "injects no fault, and checks that workloads start and stay ready and that Services answer",
            deadline: HumanDuration::from_secs(240),
            is_smoke_test: true,
            needs_contract: false,
            disturbs_nothing: true,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let listening =
            deployment.workloads().filter(|workload| workload.kind.is_serving() && !workload.ports.is_empty());
        let promises = listening.map(|workload| &workload.promise);
        let promises = promises.chain(deployment.endpoints().map(|endpoint| &endpoint.promise)).flatten();
        let promises = promises.chain(deployment.default_resources().map(|defaults| defaults.promise));
        Ok(vec![Plan::inspection(run).judges(promises).judges(deployment.promises_of(&[
            built_in_check::ACCEPTED,
            built_in_check::REFERS,
            built_in_check::STARTS,
            built_in_check::STAYS_READY,
            built_in_check::NO_WARNING_EVENTS,
            built_in_check::HAS_MEMORY,
            built_in_check::ANSWERS,
        ]))])
    }

    /// Fails without a cluster if the manifests ask for fewer replicas than the contract promises.
    fn check_manifests(
        &self,
        deployment: OverlayContract<'_>,
        objects: &[Value],
        _: &Answers,
    ) -> Option<Vec<CheckResult>> {
        Some(gauntlet_checks::conformance::too_few_replicas(self.info().name, deployment, objects))
            .filter(|failed| !failed.is_empty())
    }
}

async fn run(planned: &InspectionContext) -> Result<(), Error> {
    let mut listed = planned.overlay_contract().contract.clone();
    listed.stores.retain(|store| !store.is_inferred());
    let ctx = &planned.with_contract(listed);
    ctx.without_fault();
    ctx.phase(Phase::Observe);
    // Check LimitRanges first, since the clients' pods may use up a quota.
    limits::check(ctx).await?;
    record_dependents(ctx);
    record_unserved_resources(ctx);
    if ctx.workloads.is_empty() {
        let has_cron_jobs = ctx.deployed_objects().iter().any(|object| object["kind"] == "CronJob");
        if !has_cron_jobs {
            return Err(Error::input("the overlay has no object that runs pods"));
        }
        check_cron_jobs(ctx).await;
        return Ok(());
    }
    let mut watched: Vec<Watched<'_>> = ctx.workloads.iter().map(Watched::new).collect();
    let from = ready::now();
    let age = if ctx.is_smoke_test { SMOKE_TEST_CONTAINER_AGE } else { MIN_CONTAINER_AGE };
    let watched_for = watch_time(&ctx.workloads, &ctx.view().snapshot(), from, age);
    let mut changes = ctx.view().changes();
    let until = Instant::now() + watched_for;
    let watch = async {
        loop {
            changes.mark_unchanged();
            let snapshot = ctx.view().snapshot();
            watched.iter_mut().for_each(|workload| workload.observe(&snapshot));
            // Once a workload has failed, the verdict is certain and the watch can end.
            let has_failed = ctx.workloads.iter().any(|workload| workload.has_failed(&snapshot));
            if has_failed || timeout_at(until, changes.changed()).await.is_err() {
                return has_failed;
            }
        }
    };
    let pods = pods_of_services(ctx.deployed_objects(), &ctx.endpoints, &ctx.view().snapshot());
    let further_ports = endpoint::further_ports(ctx.deployed_objects(), &ctx.endpoints);
    let promised = ports::promised(ctx.overlay_contract(), &ctx.view().snapshot());
    let probing =
        ctx.with_endpoints(ctx.endpoints.iter().cloned().chain(further_ports).chain(pods).chain(promised).collect());
    let (probed, replication, is_cut_short) =
        tokio::join!(probe_endpoints(&probing), check_members(planned, ctx), watch);
    let mut failed = failed_liveness(ctx, from).await?;
    if !is_cut_short && !failed.is_empty() {
        failed = failing_liveness(ctx, failed).await?;
        let snapshot = ctx.view().snapshot();
        watched.iter_mut().for_each(|workload| workload.observe(&snapshot));
    }
    ctx.phase(Phase::Judge);
    check_cron_jobs(ctx).await;
    check_running_jobs(ctx).await;
    record_undeclared_probes(ctx);
    check_admission(ctx);
    calls::check(ctx).await;
    for workload in watched {
        let watched = workload.workload;
        let pods = workload.disturbed(&failed);
        let Some(result) = workload.result(ctx, &failed) else { continue };
        // A watch that was cut short cannot make a check pass.
        if !is_cut_short || result.outcome != Outcome::Passed {
            let has_failed_probe = failed.keys().any(|(_, pod)| pods.contains(pod));
            let result = explain_crash(ctx, watched, result, has_failed_probe).await;
            ctx.record(ctx.unless_overloaded(result, &watched.namespace, &pods).await);
        }
    }
    if !is_cut_short {
        empty_services::check(ctx);
        confirm_start(ctx);
        ctx.confirm_unremarkable();
    }
    // The pod results count even if no client could send requests.
    probed.and(replication)
}

/// Checks that the members of each store (a database or message broker) are connected, and that the store's proxies
/// reach it. Stores that Gauntlet inferred from the manifests are first confirmed on the cluster, but only if some
/// store may have several members or a proxy.
async fn check_members(planned: &InspectionContext, listed: &InspectionContext) -> Result<(), Error> {
    let may_have_proxy = planned.overlay_contract().stores().any(|store| stores::may_have_proxy(planned, store));
    if !may_be_replicated(planned.overlay_contract(), None) && !may_have_proxy {
        return check_replication(listed).await;
    }
    let confirmed = planned.confirmed_model().await?;
    check_replication(&planned.with_contract(confirmed.as_ref().clone())).await
}

/// Reassesses a failure if the program has exited by itself: again and again, or with a value that Gauntlet generated.
/// Such a program may look ready before each crash. If a probe has failed, the kubelet may have ended it.
async fn explain_crash(
    ctx: &InspectionContext,
    workload: &WorkloadRef,
    result: CheckResult,
    has_failed_probe: bool,
) -> CheckResult {
    let snapshot = ctx.view().snapshot();
    // Exit codes from 128 up mean that a signal killed the program.
    let has_exited = |crash: &Problem| matches!(crash.cause, StartupCause::CrashLoop { exit_code: Some(..128), .. });
    let has_ended = result.finding.is::<Restarted>() || result.finding.is::<NoLongerReady>();
    let crash = workload.last_crash(&snapshot).filter(|crash| result.is_failed() && has_ended && has_exited(crash));
    let Some(crash) = crash else { return result };
    let evidence = Evidence::of_problem(ctx.access(), &snapshot, &ctx.redactor, &crash).await;
    let generated = ctx.generated_values(&crash, &snapshot, &evidence.symptoms);
    let is_looping = matches!(crash.cause, StartupCause::CrashLoop { restarts: 2.., .. }) && !has_failed_probe;
    if generated.is_empty() && !is_looping {
        return result;
    }
    let result = CheckResult { finding: not_started(crash, &evidence, StartupDelays::default()), ..result };
    if generated.is_empty() { result } else { unless_generated(result, generated) }
}

/// Records that the manifests were accepted and the workloads have started. This needs no test, because a scenario
/// begins only once both are true.
fn confirm_start(ctx: &InspectionContext) {
    let passed = |name, promise| ctx.check(name, promise).when(Situation::NoFault).passed(AsExpected);
    ctx.record(passed(MANIFESTS_ACCEPTED, built_in_check::ACCEPTED.id));
    if ctx.workloads.iter().any(WorkloadRef::is_serving) {
        ctx.record(passed(WORKLOAD_STARTS, built_in_check::STARTS.id));
    }
}

fn start_check(ctx: &InspectionContext) -> Check {
    ctx.check(WORKLOAD_STARTS, built_in_check::STARTS.id).when(Situation::NoFault)
}

/// Records a result for each custom resource that is unfinished, or for which nothing was created. The result is
/// inconclusive, since a part of the deployment has not run. If nothing was created but an operator has written the
/// resource's status, the check is skipped instead.
fn record_unserved_resources(ctx: &InspectionContext) {
    let check = |resource: &String| start_check(ctx).about(Subject::object(resource));
    for resource in ctx.unfinished_resources() {
        ctx.record(check(resource).inconclusive(NotDone { resource: resource.clone() }));
    }
    for UnservedResource { resource, has_status } in ctx.unserved_resources() {
        let check = check(resource);
        let why = Finding::from(NothingCreated { resource: resource.clone(), has_status: *has_status });
        ctx.record(if *has_status { check.skipped(why) } else { check.inconclusive(why) });
    }
}

/// Marks the start of each workload that depends on an absent operator as inconclusive. Such a workload may become
/// ready without the objects that the operator would create for it.
fn record_dependents(ctx: &InspectionContext) {
    for (workload, reason) in ctx.dependents() {
        ctx.record(start_check(ctx).about(Subject::workload(workload.name)).inconclusive(reason));
    }
}

/// Skips the startup check of each workload whose probes use a port that no container declares. A stub answers on such
/// a port, but the real program may not.
fn record_undeclared_probes(ctx: &InspectionContext) {
    let ports = ctx.undeclared_ports().iter().filter(|port| port.named_by == NamedBy::Probe);
    let ports: Vec<UndeclaredPort> = ports.cloned().collect();
    let workloads: BTreeSet<&str> = ports.iter().map(|port| port.workload.as_str()).collect();
    for workload in workloads {
        // Give each workload the same finding, with all ports, so that reports show the reason only once.
        let why = Finding::from(UndeclaredPorts { ports: ports.clone() });
        ctx.record(start_check(ctx).about(Subject::workload(workload)).skipped(why));
    }
}

/// Reports Services that no client can reach because of NetworkPolicies. Gauntlet's own clients would not notice this,
/// because the run adds policies that admit them.
fn check_admission(ctx: &InspectionContext) {
    // Include the objects that this run did not deploy, since a NetworkPolicy among them may admit clients.
    let manifests = Manifest::rendered(&[ctx.deployed_objects(), ctx.left_out()].concat());
    let check = ctx.check(MANIFESTS_CONSISTENT, built_in_check::ANSWERS.id).when(Situation::NoFault);
    for (service, finding) in gauntlet_model::lint::closed_services(&Manifests::new(&manifests)) {
        ctx.record(check.clone().about(Subject::client(service.name())).failed(finding));
    }
}

/// Checks the Jobs that the run did not wait for at startup. None of them may have failed since, or have been running
/// for too long.
async fn check_running_jobs(ctx: &InspectionContext) {
    /// Long enough for a Job to replace a failed pod.
    const WITHIN: Duration = Duration::from_secs(10);
    let snapshot = ctx.view().snapshot();
    let has_pods = |workload: &&WorkloadRef| workload.may_run_on || workload.pods(&snapshot).next().is_some();
    let jobs = ctx.workloads.iter().filter(|workload| !workload.is_serving()).filter(has_pods);
    let jobs: Vec<WorkloadRef> = jobs.cloned().collect();
    let settled = |snapshot: &Snapshot| settled(&jobs, snapshot, ready::now());
    let check = ctx.check(JOB_ENDS, built_in_check::STARTS.id).when(Situation::NoFault);
    let settled = ctx.view().until("jobs to run or to have ended", WITHIN, ctx.progress(), settled).await;
    if !matches!(settled, Ok(Settled::Healthy)) {
        let namespaces = jobs.iter().map(|job| job.namespace.clone()).collect();
        let snapshot = ctx.view().snapshot();
        let existing = Existing::read(ctx.access(), &namespaces).await;
        let mut found = problems(&jobs, &snapshot, &existing);
        match settled {
            // One job has failed, which ended the wait early. Report only the failed jobs: the others have not reached
            // their timeout.
            Ok(_) => found.retain(|problem| problem.workload.has_failed(&snapshot)),
            Err(_) => found.extend(unready(&jobs, &snapshot, &existing, &found, WITHIN)),
        }
        let policies = late_policies(ctx.cluster()).await;
        for problem in found {
            let delays = met_delays(ctx.cluster(), &problem, &snapshot, &policies).await;
            let late = StartupDelays { may_be_too_early: may_be_too_early(&problem, &snapshot, &policies), delays };
            let evidence = Evidence::of_problem(ctx.access(), &snapshot, &ctx.redactor, &problem).await;
            let check = check.clone().about(Subject::workload(&problem.workload.name));
            let generated = ctx.generated_values(&problem, &snapshot, &evidence.symptoms);
            let result = unless_generated(check.failed(not_started(problem, &evidence, late)), generated);
            ctx.record(evidence.explained(result));
        }
    }
    let snapshot = ctx.view().snapshot();
    let (undecided, others): (Vec<&WorkloadRef>, Vec<&WorkloadRef>) =
        jobs.iter().partition(|job| job.is_undecided(&snapshot));
    for job in undecided {
        let why = Finding::from(JobWithStub { job: job.name.clone() });
        ctx.record(check.clone().about(Subject::workload(&job.name)).skipped(why));
    }
    let within = ctx.overlay_contract().contract.steady_state.within.0;
    for job in others {
        let Some(age) = job.runs_for(&snapshot, ready::now()) else { continue };
        let check = check.clone().about(Subject::workload(&job.name));
        still_runs(&check, job, &snapshot, age, within).into_iter().for_each(|result| ctx.record(result));
    }
}

/// The state of jobs whose completion is not awaited.
#[derive(Debug, PartialEq, Eq)]
enum Settled {
    /// Every job is running or has succeeded.
    Healthy,
    /// A job has failed permanently.
    Failed,
}

/// The state of these jobs once it is certain; otherwise their unmet conditions.
fn settled(jobs: &[WorkloadRef], snapshot: &Snapshot, now: Timestamp) -> Result<Settled, NotYet> {
    match unmet_conditions(jobs, snapshot, now) {
        unmet if unmet.is_empty() => Ok(Settled::Healthy),
        _ if jobs.iter().any(|job| job.has_failed(snapshot)) => Ok(Settled::Failed),
        unmet => Err(NotYet(unmet.join("; "))),
    }
}

/// The result for a job that is still running at `age`. The check fails if the job's command never exits, or if the run
/// waits for this job and `age` has reached `within`. Otherwise the check is skipped.
fn still_runs(
    check: &Check,
    job: &WorkloadRef,
    snapshot: &Snapshot,
    age: Duration,
    within: Duration,
) -> Vec<CheckResult> {
    if (age < within || job.may_run_on) && job.endless_command(snapshot).is_none() {
        let runs = Finding::from(JobRuns { job: job.name.clone(), us: age.as_secs() * 1_000_000 });
        return vec![check.skipped(runs)];
    }
    let awaited = WorkloadRef { may_run_on: false, ..job.clone() };
    let found = unready(std::slice::from_ref(&awaited), snapshot, &Existing::default(), &[], age);
    found
        .into_iter()
        .map(|problem| check.failed(not_started(problem, &Evidence::default(), StartupDelays::default())))
        .collect()
}

/// Makes endpoints for the individual pods behind Services. A headless Service contributes a few of its pods. Any other
/// Service contributes all of its pods, up to a limit, unless it has only one.
fn pods_of_services(objects: &[Value], endpoints: &[Endpoint], snapshot: &Snapshot) -> Vec<Endpoint> {
    /// A few pods suffice: they are all alike, and clients of a headless Service can choose another pod.
    const MAX_HEADLESS_PODS: usize = 3;
    /// More pods than most Services have. In a larger Service, a single pod gets few of the requests.
    const MAX_OTHER_PODS: usize = 20;
    let headless = endpoint::headless(objects);
    let headless =
        headless.iter().flat_map(|members| pod_endpoints(members, snapshot).into_iter().take(MAX_HEADLESS_PODS));
    let others = endpoint::members(objects, endpoints);
    let others = others.iter().map(|members| pod_endpoints(members, snapshot)).filter(|pods| pods.len() > 1);
    headless.chain(others.flat_map(|pods| pods.into_iter().take(MAX_OTHER_PODS))).collect()
}

/// An endpoint for each ready pod of a Service.
fn pod_endpoints(members: &Members, snapshot: &Snapshot) -> Vec<Endpoint> {
    let is_member = |pod: &&Arc<Pod>| {
        pod.namespace().as_ref() == Some(&members.namespace) && selector::carries(pod.labels(), &members.labels)
    };
    let endpoint = |pod: &Arc<Pod>| {
        let address = pod.status.as_ref()?.pod_ip.clone()?;
        let port = port_of(pod, &members.port)?;
        Some(Endpoint {
            name: format!("{} ({})", members.service, pod.name_any()),
            service: members.service.clone(),
            namespace: members.namespace.clone(),
            url: format!("tcp://{address}:{port}"),
            address: Some(address),
            requests_per_second: Some(REQUESTS_PER_SECOND),
            labels: members.labels.clone(),
            replicas: 1,
            ..Endpoint::default()
        })
    };
    snapshot.pods.iter().filter(|pod| is_ready(pod)).filter(is_member).filter_map(endpoint).collect()
}

/// Checks that the objects that CronJobs refer to exist, since their pods may not start during the run.
async fn check_cron_jobs(ctx: &InspectionContext) {
    let job_template = |object: &Value| {
        let template = Place::CronJob.template(object)["spec"].clone();
        let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default").to_owned();
        let name = object["metadata"]["name"].as_str()?.to_owned();
        Some((namespace, name, serde_json::from_value::<PodSpec>(template).ok()?))
    };
    let cron_jobs = ctx.deployed_objects().iter().filter(|object| object["kind"] == "CronJob");
    let cron_jobs: Vec<(String, String, PodSpec)> = cron_jobs.filter_map(job_template).collect();
    let namespaces: BTreeSet<String> = cron_jobs.iter().map(|(namespace, ..)| namespace.clone()).collect();
    let existing = Existing::read(ctx.access(), &namespaces).await;
    for (namespace, name, spec) in cron_jobs {
        let missing = existing.missing(&namespace, &spec);
        let check = ctx.check(MANIFESTS_CONSISTENT, built_in_check::REFERS.id).when(Situation::NoFault);
        if missing.is_empty() {
            // If a kind could not be listed, its objects are unknown.
            if existing.is_complete() {
                ctx.record(check.about(Subject::workload(name)).passed(AsExpected));
            }
            continue;
        }
        let finding = Finding::from(MissingObjects { objects: missing });
        let findings = BTreeMap::from([(format!("CronJob {name}"), vec![finding])]);
        ctx.record(check.about(Subject::workload(name)).failed(InManifests { findings }));
    }
}

/// How long to watch: until every container has run for `min_age` and its liveness probe has run. Succeeded pods are
/// ignored.
fn watch_time(workloads: &[WorkloadRef], snapshot: &Snapshot, now: Timestamp, min_age: Duration) -> Duration {
    let pods = workloads.iter().flat_map(|workload| workload.pods(snapshot));
    let pods = pods.filter(|pod| phase_of(pod) != Some("Succeeded"));
    let times = pods.flat_map(|pod| {
        let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
        containers.map(|container| {
            let first_attempt_within = container.liveness_probe.as_ref().map(first_attempt_within).unwrap_or_default();
            let age = running::statuses(pod).iter().find(|status| status.name == container.name).and_then(|status| {
                let started = status.state.as_ref()?.running.as_ref()?.started_at.as_ref()?;
                Duration::try_from(now.duration_since(started.0)).ok()
            });
            first_attempt_within.max(min_age).saturating_sub(age.unwrap_or_default())
        })
    });
    times.max().unwrap_or_default().clamp(MIN_WATCH_TIME, MAX_WATCH_TIME)
}

/// The latest time after container start at which a probe's first attempt has finished.
fn first_attempt_within(probe: &Probe) -> Duration {
    let seconds = probe.initial_delay_seconds.unwrap_or(0)
        + probe.period_seconds.unwrap_or(10)
        + probe.timeout_seconds.unwrap_or(1);
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

/// When the last container of each pod was started, by namespace and pod.
type Since = BTreeMap<(String, String), Timestamp>;

fn running_since(workloads: &[WorkloadRef], snapshot: &Snapshot) -> Since {
    let pods = workloads.iter().flat_map(|workload| workload.pods(snapshot));
    let since = pods.filter_map(|pod| {
        let started = running::statuses(pod)
            .iter()
            .filter_map(|status| Some(status.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0));
        Some(((pod.namespace()?, pod.name_any()), started.max()?))
    });
    since.collect()
}

/// Messages of events about failed liveness probes, by namespace and pod.
type ProbeFailures = BTreeMap<(String, String), String>;

/// Waits for the `failed` liveness probes to run again, and returns those that fail again. The kubelet tolerates a
/// single failure, and so does this scenario.
async fn failing_liveness(ctx: &InspectionContext, failed: ProbeFailures) -> Result<ProbeFailures, Error> {
    let from = ready::now();
    let snapshot = ctx.view().snapshot();
    let has_failed = |pod: &&Arc<Pod>| failed.contains_key(&(pod.namespace().unwrap_or_default(), pod.name_any()));
    let specs = snapshot.pods.iter().filter(has_failed).filter_map(|pod| pod.spec.as_ref());
    let containers = specs.flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()));
    let within = containers.filter_map(|container| container.liveness_probe.as_ref()).map(decided_after).max();
    let again = async || {
        let mut again = failed_liveness(ctx, from).await?;
        again.retain(|pod, _| failed.contains_key(pod));
        Ok::<_, Error>(again)
    };
    let look = async || match again().await {
        Ok(again) if again.len() < failed.len() => Err("no further failure"),
        decided => Ok(decided),
    };
    match ctx.poll_until("further attempts of failed liveness probes", within.unwrap_or_default(), look).await {
        Ok(decided) => decided,
        Err(_) => again().await,
    }
}

/// How long to wait after a probe failure to see the next one. Events may be dropped, so this also waits for the
/// restart if that is due soon.
fn decided_after(probe: &Probe) -> Duration {
    let seconds = |value: Option<i32>, default| Duration::from_secs(value.unwrap_or(default).unsigned_abs().into());
    // Event timestamps are in whole seconds, so add one.
    let attempt = seconds(probe.period_seconds, 10) + seconds(probe.timeout_seconds, 1) + Duration::from_secs(1);
    let restart = attempt.saturating_mul(probe.failure_threshold.unwrap_or(3).unsigned_abs());
    restart.min(MAX_WATCH_TIME).max(attempt)
}

/// Finds the pods whose liveness probe has failed since `from`. A pod also counts if its running container is being
/// killed for an earlier failure.
async fn failed_liveness(ctx: &InspectionContext, from: Timestamp) -> Result<ProbeFailures, Error> {
    let since = running_since(&ctx.workloads, &ctx.view().snapshot());
    let namespaces: BTreeSet<&str> = ctx.workloads.iter().map(|workload| workload.namespace.as_str()).collect();
    let mut failed = BTreeMap::new();
    for namespace in namespaces {
        let events: Api<Event> = Api::namespaced(ctx.access().client.clone(), namespace);
        let events =
            events.list(&ListParams::default()).await.with_context(|| format!("cannot list events of {namespace}"))?;
        failed.extend(events.items.into_iter().filter_map(|event| {
            let pod = (namespace.to_owned(), event.involved_object.name.clone()?);
            let is_failed = is_failed_liveness(&event, from) || is_killed_for_liveness(&event, *since.get(&pod)?);
            is_failed.then(|| (pod, event.message.unwrap_or_default()))
        }));
    }
    Ok(failed)
}

/// When the event last occurred.
fn last(event: &Event) -> Option<Timestamp> {
    event.last_timestamp.as_ref().map(|time| time.0).or_else(|| event.event_time.as_ref().map(|time| time.0))
}

/// Whether the container started at `started` is being killed for a failed liveness probe. It may take a while to exit.
fn is_killed_for_liveness(event: &Event, started: Timestamp) -> bool {
    event.reason.as_deref() == Some("Killing")
        && event.message.as_deref().is_some_and(|message| message.contains("failed liveness probe"))
        && last(event).is_some_and(|last| last > started)
}

fn is_failed_liveness(event: &Event, from: Timestamp) -> bool {
    event.reason.as_deref() == Some("Unhealthy")
        && event.message.as_deref().is_some_and(|message| message.starts_with("Liveness probe failed"))
        && last(event).is_some_and(|last| last >= from)
}

/// What was observed of one workload's pods during the watch.
struct Watched<'a> {
    workload: &'a WorkloadRef,
    /// Each container as it was first seen.
    first: Running,
    /// Each container as it was last seen.
    last: Running,
    were_ready: BTreeSet<String>,
    /// Pods that lost their readiness without being deleted, each with its description for a finding.
    lost: BTreeMap<String, String>,
}

impl<'a> Watched<'a> {
    fn new(workload: &'a WorkloadRef) -> Self {
        let first = Running::new();
        let last = Running::new();
        Self { workload, first, last, were_ready: BTreeSet::new(), lost: BTreeMap::new() }
    }

    fn observe(&mut self, snapshot: &Snapshot) {
        self.last.clear();
        // Ignore terminating pods, which are expected to lose their readiness.
        let pods = self.workload.pods(snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none());
        for pod in pods {
            for (name, instance) in running::containers(pod) {
                self.first.entry(name.clone()).or_insert_with(|| instance.clone());
                self.last.insert(name, instance);
            }
            let name = pod.name_any();
            if is_ready(pod) {
                self.were_ready.insert(name);
            } else if self.were_ready.contains(&name) && self.workload.is_serving() {
                self.lost.insert(name, ready::named_with_end(pod));
            }
        }
        // Containers that are gone were deleted, by an autoscaler or a rollout, and did not restart.
        let last = &self.last;
        self.first.retain(|name, _| last.contains_key(name));
    }

    /// The pods that restarted, lost their readiness, or failed a liveness probe according to `failed`.
    fn disturbed(&self, failed: &ProbeFailures) -> BTreeSet<String> {
        let restarted = running::pods(&restarts::restarts(&self.first, &self.last)).into_iter();
        let was_ready = |(namespace, pod): &&(String, String)| {
            *namespace == self.workload.namespace && self.were_ready.contains(pod)
        };
        let failed = failed.keys().filter(was_ready).map(|(_, pod)| pod.clone());
        restarted.chain(failed).chain(self.lost.keys().cloned()).collect()
    }

    /// Whether the workload stayed ready, as a check result; `None` if none of its containers was seen. `failed` has
    /// the liveness probes that failed during the watch.
    fn result(self, ctx: &InspectionContext, failed: &ProbeFailures) -> Option<CheckResult> {
        if self.first.is_empty() {
            return None;
        }
        let check = ctx.check(STAYS_READY, built_in_check::STAYS_READY.id).when(Situation::NoFault);
        let check = check.about(Subject::workload(&self.workload.name));
        let restarted = restarts::restarts(&self.first, &self.last);
        let messages = failed
            .iter()
            .filter(|((namespace, pod), _)| *namespace == self.workload.namespace && self.were_ready.contains(pod));
        let messages: BTreeMap<String, String> =
            messages.map(|((_, pod), message)| (pod.clone(), message.clone())).collect();
        if restarted.is_empty() && !messages.is_empty() {
            return Some(check.failed(LivenessFails { messages }));
        }
        if restarted.is_empty() && !self.lost.is_empty() {
            return Some(check.failed(NoLongerReady { pods: self.lost.into_values().collect() }));
        }
        let at_ms = restarts::first_ms(&restarted, &self.last);
        let has_no_restarts = restarted.is_empty();
        let finding = Finding::from(Restarted { pods: self.first.into_keys().collect(), restarted });
        let result = if has_no_restarts { check.passed(finding) } else { check.failed(finding) };
        Some(at_ms.into_iter().fold(result, CheckResult::at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    fn snapshot(restarts: i32, ready: bool) -> Snapshot {
        let labels = json!({"pod-template-hash": "5d"});
        let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-5d", "uid": "u"});
        let status = json!({"name": "main", "image": "i", "imageID": "", "ready": ready, "restartCount": restarts,
            "containerID": format!("c{restarts}")});
        let condition = json!({"type": "Ready", "status": if ready { "True" } else { "False" }});
        let pod: Value = json!({
            "metadata": {"name": "web-5d-a", "namespace": "shop", "labels": labels, "ownerReferences": [owner]},
            "status": {"conditions": [condition], "containerStatuses": [status]}});
        Snapshot { pods: vec![Arc::new(serde_json::from_value(pod).unwrap())], ..Snapshot::default() }
    }

    #[test]
    fn it_is_watched_until_every_liveness_probe_was_tried() {
        for (probe, now, min_age, seconds) in [
            (json!(null), "2026-01-01T00:00:00Z", 0, 15),
            (json!(null), "2026-01-01T00:00:20Z", 60, 40),
            (json!({"initialDelaySeconds": 5, "periodSeconds": 10}), "2026-01-01T00:00:00Z", 0, 16),
            (json!({"initialDelaySeconds": 5, "periodSeconds": 10}), "2026-01-01T00:00:20Z", 0, 15),
            (json!({"periodSeconds": 90}), "2026-01-01T00:00:00Z", 0, 60),
        ] {
            let status = json!({"name": "main", "image": "i", "imageID": "", "ready": true, "restartCount": 0,
                "state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}});
            let pod = json!({"metadata": {"name": "web", "namespace": "shop"},
                "spec": {"containers": [{"name": "main", "livenessProbe": probe}]},
                "status": {"containerStatuses": [status]}});
            let snapshot =
                Snapshot { pods: vec![Arc::new(serde_json::from_value(pod).unwrap())], ..Snapshot::default() };
            let workload = WorkloadRef::new("Pod", "shop", "web");
            let time = watch_time(&[workload], &snapshot, now.parse().unwrap(), Duration::from_secs(min_age));
            assert_eq!(time, Duration::from_secs(seconds), "{probe} {now}");
        }
    }

    #[test]
    fn a_failed_liveness_probe_gets_at_least_one_more_attempt() {
        for (probe, seconds) in
            [(json!({}), 36), (json!({"failureThreshold": 30}), 60), (json!({"periodSeconds": 90}), 92)]
        {
            assert_eq!(decided_after(&serde_json::from_value(probe).unwrap()), Duration::from_secs(seconds));
        }
    }

    #[test]
    fn a_liveness_kill_counts_until_the_container_is_replaced() {
        for (reason, message, started, expected) in [
            ("Killing", "Container c failed liveness probe, will be restarted", "2026-01-01T00:00:00Z", true),
            ("Killing", "Container c failed liveness probe, will be restarted", "2026-01-01T00:00:09Z", false),
            ("Killing", "Stopping container c", "2026-01-01T00:00:00Z", false),
            ("Unhealthy", "Liveness probe failed: refused", "2026-01-01T00:00:00Z", false),
        ] {
            let event = json!({"metadata": {}, "involvedObject": {}, "reason": reason, "message": message,
                "lastTimestamp": "2026-01-01T00:00:05Z"});
            let event = serde_json::from_value(event).unwrap();
            assert_eq!(is_killed_for_liveness(&event, started.parse().unwrap()), expected, "{message} {started}");
        }
    }

    #[test]
    fn a_job_that_is_not_awaited_fails_only_if_its_command_never_exits() {
        let check = Check::new("deployment.ready", JOB_ENDS, built_in_check::STARTS.id);
        let work = json!(["sh", "-c", "until nc -z db 5432; do sleep 1; done"]);
        let endless = json!(["sh", "-c", "while true; do sleep 1; done"]);
        for (command, seconds, outcome) in [(&work, 192, Outcome::Skipped), (&endless, 60, Outcome::Failed)] {
            let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": "loop", "uid": "u"});
            let status = json!({"name": "main", "image": "i", "imageID": "", "ready": true, "restartCount": 0,
                "state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}});
            let pod = json!({"metadata": {"name": "loop-a", "namespace": "shop", "ownerReferences": [owner]},
                "spec": {"containers": [{"name": "main", "command": command}]},
                "status": {"conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [status]}});
            let job = json!({"metadata": {"name": "loop", "namespace": "shop"},
                "status": {"startTime": "2026-01-01T00:00:00Z"}});
            let snapshot = Snapshot {
                jobs: vec![Arc::new(serde_json::from_value(job).unwrap())],
                pods: vec![Arc::new(serde_json::from_value(pod).unwrap())],
                ..Snapshot::default()
            };
            let job = WorkloadRef::new("Job", "shop", "loop").without_end();
            let now = "2026-01-01T00:00:00Z".parse::<Timestamp>().unwrap() + Duration::from_secs(seconds);
            let age = job.runs_for(&snapshot, now).unwrap();
            let results = still_runs(&check, &job, &snapshot, age, Duration::from_secs(300));
            assert_eq!(
                results.iter().map(|result| result.outcome).collect::<Vec<_>>(),
                [outcome],
                "{command} {seconds}"
            );
            if outcome == Outcome::Skipped {
                let runs = Finding::from(JobRuns { job: "loop".to_owned(), us: 192_000_000 });
                assert_eq!(results[0].finding, runs);
            }
        }
    }

    #[test]
    fn a_permanently_failed_job_ends_the_wait() {
        let job = WorkloadRef::new("Job", "shop", "migrate").without_end();
        for (condition, expected) in [
            (Some("Failed"), Ok(Settled::Failed)),
            (Some("Complete"), Ok(Settled::Healthy)),
            // Another pod may take the place of the one that failed.
            (None, Err("job migrate not complete".to_owned())),
        ] {
            let conditions: Vec<Value> =
                condition.iter().map(|condition| json!({"type": condition, "status": "True"})).collect();
            let object =
                json!({"metadata": {"name": "migrate", "namespace": "shop"}, "status": {"conditions": conditions}});
            let jobs = vec![Arc::new(serde_json::from_value(object).unwrap())];
            let snapshot = Snapshot { jobs, ..Snapshot::default() };
            let found = settled(std::slice::from_ref(&job), &snapshot, ready::now());
            assert_eq!(found, expected.map_err(NotYet), "{condition:?}");
        }
    }

    #[test]
    fn a_restart_and_a_lost_readiness_are_noticed() {
        let workload = WorkloadRef::new("Deployment", "shop", "web");
        for (seen, restarted, lost) in [
            ([(0, true), (0, true)], 0, 0),
            ([(0, true), (1, true)], 1, 0),
            ([(0, true), (0, false)], 0, 1),
            ([(0, false), (0, true)], 0, 0),
        ] {
            let mut watched = Watched::new(&workload);
            seen.iter().for_each(|(restarts, ready)| watched.observe(&snapshot(*restarts, *ready)));
            let restarts = restarts::restarts(&watched.first, &watched.last);
            assert_eq!((restarts.len(), watched.lost.len()), (restarted, lost), "{seen:?}");
            let disturbed = watched.disturbed(&BTreeMap::new());
            assert_eq!(disturbed.contains("web-5d-a"), restarted + lost > 0, "{seen:?}");
        }
    }

    #[test]
    fn the_first_start_of_a_pod_that_was_added_is_no_restart() {
        let mut creating = snapshot(0, false);
        let status = Arc::make_mut(&mut creating.pods[0]).status.as_mut().unwrap();
        status.container_statuses.as_mut().unwrap()[0].container_id = None;
        for (later, expected) in [(vec![0], 0), (vec![0, 1], 1)] {
            let workload = WorkloadRef::new("Deployment", "shop", "web");
            let mut watched = Watched::new(&workload);
            watched.observe(&creating);
            later.iter().for_each(|restarts| watched.observe(&snapshot(*restarts, true)));
            assert_eq!(restarts::restarts(&watched.first, &watched.last).len(), expected, "{later:?}");
        }
    }

    #[test]
    fn fewer_replicas_than_promised_fail_before_a_cluster_starts() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let failed = |replicas: u32| {
            let template = json!({"metadata": {"labels": {"app": "gateway"}}, "spec": {"containers": [{}]}});
            let gateway = json!({
                "kind": "Deployment",
                "metadata": {"name": "cordum-api-gateway", "namespace": "cordum"},
                "spec": {"replicas": replicas, "template": template},
            });
            let results = Ready.check_manifests(contract.for_overlay(None).unwrap(), &[gateway], &Ok(vec![]));
            results.map(|results| (results[0].outcome, results[0].check.promise.to_string()))
        };
        assert_eq!(failed(1), Some((Outcome::Failed, "replicas".to_owned())));
        assert_eq!(failed(2), None);
    }
}
