//! Simulates high CPU usage in a workload that is scaled on CPU. The autoscaler must scale up to its maximum, and all
//! pods must become ready. This shows that quotas, nodes and placement rules leave room for that many pods.

use super::pace;
use crate::experiments::autoscaler::promised::check_of;
use crate::experiments::recorder::Recorder;
use gauntlet_checks::autoscalers::{MAXIMUM_STARTS, Maximum, READY_WITHIN, SCALES_OUT, STALLED_AFTER, ScaleUp};
use gauntlet_checks::experiment::Answer;
use gauntlet_checks::startup::StartupCause;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::{Existing, Problem, problems};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{not_yet, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::Autoscaler;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::Subject;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

findings! {
    UseIsLimited { limited: gauntlet_model::lint::LimitedUse } = "use-is-limited" => limited.to_string();
    SlowScaleUp { after_us: u64, pods: i32, most: i32 } = "slow-scale-up" => {
        let after = seconds(*after_us);
        format!(
            "its autoscaler scales up too slowly for the test's timeout: {pods} of {most} pods after {after}"
        )
    };
    NotScaledByLoad = "not-scaled-by-load"
        => "the autoscaler has no target for CPU utilization, or no room to add pods";
}

/// The timeout for reaching the maximum. By default, an autoscaler can at least double the number of pods every 15 s.
const SCALED_WITHIN: Duration = Duration::from_secs(300);

/// The autoscalers that the load can test. Every other autoscaler gets a result that says why not.
pub async fn testable(ctx: &ScenarioContext, targets: Vec<Autoscaler>) -> Vec<Autoscaler> {
    record_untested(ctx, &targets);
    for target in targets.iter().filter(|target| target.scale_up.is_null() && target.scale_down.is_null()) {
        ctx.note(format!("{} has no `spec.behavior`: it is tested with the default one", target.name));
    }
    let mut testable_targets = Vec::new();
    for target in targets {
        if let Some(limited) = target.unreachable {
            ctx.check_step(&check_of(ctx, &target, SCALES_OUT), Err(UseIsLimited { limited }.into()));
            continue;
        }
        if let Err(why) = target.is_measured(ctx).await {
            ctx.check_step(&check_of(ctx, &target, SCALES_OUT), Err(why));
            continue;
        }
        testable_targets.push(target);
    }
    testable_targets
}

/// Records a skipped check for each autoscaler that the contract promises but that is not among the `targets`.
/// Otherwise its promise could pass just because another autoscaler with the same promise was tested.
fn record_untested(ctx: &ScenarioContext, targets: &[Autoscaler]) {
    for scaler in ctx.overlay_contract().autoscalers() {
        let name = scaler.workload.name.as_str();
        if targets.iter().all(|target| target.scaled.name != name) {
            let check = ctx.check(SCALES_OUT, scaler.promise.as_str()).about(Subject::workload(name));
            ctx.record(check.skipped(NotScaledByLoad));
        }
    }
}

/// Waits until the autoscaler has scaled up and its maximum number of pods is ready, and returns what it has done.
pub async fn watch(ctx: &ScenarioContext, target: &Autoscaler, recorder: &Recorder<'_>, began_us: u64) -> Answer {
    let mut answer = Answer::default();
    let name = &target.scaled.name;
    let workload = target.workload();
    let loaded_at = Duration::from_micros(now_us() - began_us);
    let view = ctx.view();
    let progress = ctx.progress();
    let mut growth = Growth::new(target.scaled.replicas);
    let settled = |snapshot: &Snapshot| {
        let wanted = workload.counts(snapshot).map_or(0, |(_, wanted)| wanted);
        let is_over = wanted >= target.maximum || growth.has_stalled(wanted, Instant::now());
        if is_over { Ok(wanted) } else { Err(not_yet!("{wanted} of {}", target.maximum)) }
    };
    let what = format!("{} pods of {name}", target.maximum);
    let wanted = view.until(&what, SCALED_WITHIN, progress, settled).await.unwrap_or(growth.wanted);
    answer.input(ScaleUp { check: check_of(ctx, target, SCALES_OUT), before: target.scaled.replicas, wanted });
    if wanted <= target.scaled.replicas {
        return answer;
    }
    pace::since(ctx, recorder, target, began_us, loaded_at).into_iter().for_each(|pace| answer.input(pace));
    if wanted < target.maximum {
        let slow = Finding::from(SlowScaleUp { after_us: micros(SCALED_WITHIN), pods: wanted, most: target.maximum });
        answer.result(check_of(ctx, target, MAXIMUM_STARTS).inconclusive(slow));
    } else {
        answer.input(await_maximum(ctx, target).await);
    }
    answer
}

/// Waits until all pods that the autoscaler wants are ready.
async fn await_maximum(ctx: &ScenarioContext, target: &Autoscaler) -> Maximum {
    let workload = target.workload();
    let view = ctx.view();
    let mut last_seen = String::new();
    let mut unready = UnreadyPods::default();
    let is_ready = |snapshot: &Snapshot| match workload.shortfall(snapshot) {
        None => Ok(()),
        Some(shortfall) => {
            unready.observe(workload.pods(snapshot).map(AsRef::as_ref), Instant::now());
            last_seen.clone_from(&shortfall);
            Err(NotYet(shortfall))
        }
    };
    let what = format!("all pods of {} to be ready", target.scaled.name);
    let ready = view.until(&what, READY_WITHIN, ctx.progress(), is_ready).await;
    let check = check_of(ctx, target, MAXIMUM_STARTS);
    let problems = problems(std::slice::from_ref(&workload), &view.snapshot(), &Existing::default());
    Maximum {
        check,
        shortfall: ready.is_err().then_some(last_seen),
        lacks_only_room: is_only_room_lacking(&problems),
        quota: only_quota(&problems, unready.overdue(Instant::now())).cloned().map(Finding::from),
        is_simulated: ctx.cluster().is_simulated(),
    }
}

/// The time since which each unready pod has been unready, by pod name.
#[derive(Default)]
struct UnreadyPods(BTreeMap<String, Instant>);

impl UnreadyPods {
    fn observe<'a>(&mut self, pods: impl Iterator<Item = &'a Pod>, now: Instant) {
        let running = pods.filter(|pod| pod.metadata.deletion_timestamp.is_none() && !ready::is_finished(pod));
        let since = |pod: &Pod| (pod.name_any(), self.0.get(&pod.name_any()).copied().unwrap_or(now));
        self.0 = running.filter(|pod| !ready::is_ready(pod)).map(since).collect();
    }

    /// How many pods have been unready for too long. A pod that a quota admitted late in the wait has not had time to
    /// start, and does not count.
    fn overdue(&self, now: Instant) -> usize {
        self.0.values().filter(|since| now - **since > READY_WITHIN / 2).count()
    }
}

/// The refusal by a quota, if nothing else keeps the workload from its maximum. `overdue` counts the pods that the
/// quota admitted and that stay unready.
fn only_quota(problems: &[Problem], overdue: usize) -> Option<&StartupCause> {
    match problems {
        [only] if only.cause.is_quota() && overdue == 0 => Some(&only.cause),
        _ => None,
    }
}

/// Whether the only problems are pods pending on insufficient node resources. An unsatisfiable placement rule does not
/// count; only the scheduler's message distinguishes the two.
fn is_only_room_lacking(problems: &[Problem]) -> bool {
    let lacks_room = |problem: &Problem| {
        matches!(
            &problem.cause,
            StartupCause::NotScheduled { message } if message.contains("Insufficient ")
        )
    };
    !problems.is_empty() && problems.iter().all(lacks_room)
}

/// The desired replica count, and when it last grew.
struct Growth {
    wanted: i32,
    since: Instant,
}

impl Growth {
    fn new(wanted: i32) -> Self {
        Self { wanted, since: Instant::now() }
    }

    /// Whether no pod has been added for a while.
    fn has_stalled(&mut self, wanted: i32, now: Instant) -> bool {
        if wanted > self.wanted {
            *self = Self { wanted, since: now };
        }
        now - self.since > STALLED_AFTER
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_cluster::startup::WorkloadRef;

    fn problem(cause: StartupCause) -> Problem {
        Problem { workload: WorkloadRef::new("Deployment", "shop", "web"), pod: None, container: None, cause }
    }

    #[test]
    fn a_quota_is_the_cause_only_if_the_admitted_pods_became_ready() {
        let quota = || problem(StartupCause::PodsRefused { message: "exceeded quota: cpu".to_owned() });
        let pending = || problem(StartupCause::NotScheduled { message: "no node".to_owned() });
        for (problems, overdue, expected) in [
            (vec![quota()], 0, true),
            (vec![quota()], 1, false),
            (vec![quota(), pending()], 0, false),
            (vec![pending()], 0, false),
        ] {
            assert_eq!(only_quota(&problems, overdue).is_some(), expected, "{problems:?}, {overdue}");
        }
    }

    #[test]
    fn only_pods_that_stay_unready_are_overdue() {
        let pod = |is_ready: &str| -> Pod {
            let status = serde_json::json!({"phase": "Running", "conditions": [{"type": "Ready", "status": is_ready}]});
            serde_json::from_value(serde_json::json!({"metadata": {"name": "web"}, "status": status})).unwrap()
        };
        for (why, observations, expected) in [
            ("never ready", [(0, Some("False")), (50, Some("False"))], 1),
            ("ready in the end", [(0, Some("False")), (50, Some("True"))], 0),
            ("ready only at first", [(0, Some("True")), (10, Some("False"))], 1),
            ("unready for a moment", [(0, Some("True")), (50, Some("False"))], 0),
            ("admitted late", [(0, None), (50, Some("False"))], 0),
            ("deleted", [(0, Some("False")), (50, None)], 0),
        ] {
            let mut unready = UnreadyPods::default();
            let begun = Instant::now();
            for (second, is_ready) in observations {
                unready.observe(is_ready.map(pod).iter(), begun + Duration::from_secs(second));
            }
            assert_eq!(unready.overdue(begun + READY_WITHIN), expected, "{why}");
        }
    }

    #[test]
    fn only_insufficient_node_resources_are_inconclusive() {
        let waits = |message: &str| StartupCause::NotScheduled { message: message.to_owned() };
        let no_room = || waits("0/3 nodes are available: 3 Insufficient cpu.");
        for (causes, expected) in [
            (vec![], false),
            (vec![no_room(), no_room()], true),
            (vec![waits("0/3 nodes are available: 3 node(s) didn't match pod anti-affinity rules.")], false),
            (vec![no_room(), StartupCause::PodsRefused { message: "exceeded quota".to_owned() }], false),
            (vec![StartupCause::NotReady { after_us: 1, message: "Insufficient funds".to_owned() }], false),
        ] {
            let problems: Vec<Problem> = causes.into_iter().map(problem).collect();
            assert_eq!(is_only_room_lacking(&problems), expected, "{problems:?}");
        }
    }
}
