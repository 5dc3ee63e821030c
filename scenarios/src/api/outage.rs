//! `api.outage`: the API server is down for two minutes. Services must keep serving clients, jobs must keep
//! finishing, and controllers must catch up afterwards. It needs no contract.

use crate::workload::checks::UNAVAILABILITY;
use crate::workload::{Histories, Load, Writers, checks, now_us, start_asking};
use gauntlet_chaos::api_outage::ApiOutage;
use gauntlet_chaos::replace::PodId;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::Workload;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, expectation, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    NoPodDeleted = "no-pod-deleted" => format!("{NO_CATCH_UP}: no Deployment has several pods, so none was deleted");
    ReplacedBeforeOutage { workload: String } = "replaced-before-outage"
        => format!("{NO_CATCH_UP}: the deleted pod of {workload} was replaced before the API server went down");
}

/// Duration of the outage: a parameter of the fault, not a timeout. Liveness probes fail after 30 s by default, lenient
/// ones after 60 s, and leaders give up their lease after 15 s.
const AWAY_FOR: Duration = Duration::from_secs(120);

/// Responses from each Service that prove it is serving after the outage.
const SERVED: u64 = 50;

const SERVED_WITHIN: Duration = Duration::from_secs(30);

/// The share of jobs that may be late or fail: the deleted pod may have been working on some.
const INTERRUPTED_JOBS_PERCENT: u64 = 5;

pub struct ApiServerOutage;

impl Scenario for ApiServerOutage {
    fn info(&self) -> Info {
        Info {
            name: "api.outage",
            summary: "the API server is down for two minutes: Services with several replicas answer, and controllers catch up",
            needs: &[ApiOutage::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        crate::replacement::has_lasting_pods(deployment)
    }

    fn needs_contract(&self) -> bool {
        false
    }

    fn takes_long(&self) -> bool {
        true
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let others = OnceLock::new();
        let Some((ctx, control, fleet)) = start_asking(ctx, &others).await? else { return Ok(()) };
        let (control, writers) = Writers::start_with(ctx, &others, control, Load::LIGHT).await?;
        let candidates = replaceable(&ctx.workloads, &ctx.view().snapshot());
        let lost = ctx.choose("lost", &candidates, |(_, pod)| pod.name.clone()).cloned();
        let observe = async {
            // The view is frozen: it shows the state from just before the outage.
            let workload = lost.as_ref().map(|(workload, _)| workload);
            if let Some(remark) = nothing_missed(workload, &ctx.view().snapshot()) {
                ctx.remark(remark);
            }
            tokio::time::sleep(AWAY_FOR).await;
            Ok(())
        };
        let fault = ApiOutage::new(lost.iter().map(|(_, pod)| pod.clone()).collect());
        let Some(observed) = ctx.with_fault(fault, &control, observe).await? else {
            fleet.finish().await?;
            return Writers::conclude(writers, None).await;
        };
        let situation = Situation::ApiAway;
        let check = ctx.check(STEADY_STATE, expectation::REPLACES.id).when(situation.clone());
        let is_steady = ctx.check_steady_state(&check, ctx.deployment().contract.steady_state.within.0).await;
        fleet.await_service(SERVED, SERVED_WITHIN).await?;
        // Pod changes during the outage reach the API server only afterwards, and Services follow then.
        let window = TimeWindow { from_us: observed.injected_us, to_us: now_us() };
        let histories = fleet.finish_after_recovery(is_steady).await?;
        checks::services_served(ctx, &histories, &situation, window, checks::SHORTEST_LIMIT);
        if let Some(writers) = writers {
            check_jobs(ctx, &writers.judge(is_steady).await?, window);
        }
        Ok(())
    }
}

/// Checks that each pipeline kept accepting jobs during the window, and completed them in time.
fn check_jobs(ctx: &ScenarioContext, histories: &Histories, window: TimeWindow) {
    for pipeline in ctx.deployment().pipelines() {
        let (client, limit) = (pipeline.name.as_str(), pipeline.done_within.0.max(checks::SHORTEST_LIMIT));
        let promise = pipeline.promise.as_ref().map_or(expectation::ANSWERS.id, |promise| promise.as_str());
        let check = ctx.check(UNAVAILABILITY, promise).when(Situation::ApiAway).about(Subject::client(client));
        checks::served(ctx, histories, check, checks::Served { client, groups: None, window, limit, metric: None });
    }
    checks::jobs_done(ctx, histories, &Situation::ApiAway, INTERRUPTED_JOBS_PERCENT);
}

/// One ready pod of each Deployment that has several. Stores may need all their pods, and a single replica would leave
/// none.
pub(crate) fn replaceable(workloads: &[Workload], snapshot: &Snapshot) -> Vec<(Workload, PodId)> {
    let candidate = |workload: &Workload| {
        let ready = workload.pods(snapshot).filter(|pod| is_ready(pod));
        let mut pods: Vec<PodId> = ready.map(|pod| PodId::of(pod)).collect();
        pods.sort();
        let has_others = workload.kind == "Deployment" && pods.len() > 1;
        pods.into_iter().next().filter(|_| has_others).map(|pod| (workload.clone(), pod))
    };
    workloads.iter().filter_map(candidate).collect()
}

/// Why controllers had nothing to catch up with, judging by the last state before the outage; `None` if a pod was
/// missing.
fn nothing_missed(lost_pod_of: Option<&Workload>, left: &Snapshot) -> Option<Finding> {
    let Some(workload) = lost_pod_of else {
        return Some(Finding::from(NoPodDeleted));
    };
    is_complete(workload, left).then(|| Finding::from(ReplacedBeforeOutage { workload: workload.name.clone() }))
}

/// Whether as many pods are ready as the workload asks for.
fn is_complete(workload: &Workload, snapshot: &Snapshot) -> bool {
    let ready = workload.pods(snapshot).filter(|pod| is_ready(pod)).count();
    workload.counts(snapshot).is_some_and(|(_, wanted)| i32::try_from(ready).is_ok_and(|ready| ready >= wanted))
}

const NO_CATCH_UP: &str = "whether controllers catch up once the API server is back is not judged";

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::api::core::v1::Pod;
    use serde_json::json;
    use std::sync::Arc;

    fn pod(name: &str, is_ready: bool) -> Arc<Pod> {
        let ready = if is_ready { "True" } else { "False" };
        let owner =
            json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "api-1", "uid": "u", "controller": true});
        let pod = json!({
            "metadata": {"namespace": "ns", "name": name, "uid": name, "labels": {"pod-template-hash": "1"},
                "ownerReferences": [owner]},
            "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}]},
        });
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    #[test]
    fn a_pod_is_deleted_only_if_other_ready_pods_remain() {
        for (pods, expected) in [
            (vec![pod("b", true), pod("a", true)], Some("a")),
            (vec![pod("b", true), pod("a", false)], None),
            (vec![pod("a", true)], None),
            (vec![], None),
        ] {
            let snapshot = Snapshot { pods, ..Snapshot::default() };
            let found = replaceable(&[Workload::new("Deployment", "ns", "api")], &snapshot);
            assert_eq!(found.first().map(|(_, pod)| pod.name.as_str()), expected);
        }
    }

    #[test]
    fn controllers_are_judged_only_where_a_pod_was_missing() {
        let workload = Workload::new("Deployment", "ns", "api");
        let deployment = json!({
            "metadata": {"namespace": "ns", "name": "api"},
            "spec": {"replicas": 2, "selector": {}, "template": {}},
            "status": {"replicas": 2},
        });
        for (replacement, expected) in [
            (None, None),
            (Some(pod("b", false)), None),
            (Some(pod("b", true)), Some(Finding::from(ReplacedBeforeOutage { workload: "api".into() }))),
        ] {
            let pods = std::iter::once(pod("a", true)).chain(replacement).collect();
            let deployments = vec![Arc::new(serde_json::from_value(deployment.clone()).unwrap())];
            let left = Snapshot { pods, deployments, ..Snapshot::default() };
            assert_eq!(nothing_missed(Some(&workload), &left), expected);
        }
        assert!(nothing_missed(None, &Snapshot::default()).is_some());
    }
}
