//! `api.outage`: the API server is down for two minutes. Services must keep serving clients, jobs must keep
//! finishing, and controllers must catch up afterwards. It needs no contract.

use crate::clients::StatedLimits;
use crate::clients::{Load, checks};
use crate::experiment::victims::name_of;
use crate::experiment::{Experiment, Observer, Record, Stage, Terms};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_chaos::api_outage::ApiOutage;
use gauntlet_chaos::replace::PodId;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Situation, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use std::time::Duration;

/// The API server was unavailable.
const API_AWAY: Situation =
    Situation::unplanned("api-away", "while the API server is down", "after the API server was down");

findings! {
    NoPodDeleted = "no-pod-deleted" => format!("{NO_CATCH_UP}: no Deployment has several pods, so none was deleted");
    ReplacedBeforeOutage { workload: String } = "replaced-before-outage"
        => format!("{NO_CATCH_UP}: the deleted pod of {workload} was replaced before the API server went down");
}

/// Duration of the outage: a parameter of the fault, not a timeout. Liveness probes fail after 30 s by default, lenient
/// ones after 60 s, and leaders give up their lease after 15 s.
const AWAY_FOR: Duration = Duration::from_secs(120);

/// The share of jobs that may be late or fail: the deleted pod may have been working on some.
const INTERRUPTED_JOBS_PERCENT: u64 = 5;

pub struct ApiServerOutage;

impl Scenario for ApiServerOutage {
    fn info(&self) -> Info {
        Info {
            name: "api.outage",
            summary: "the API server is down for two minutes: Services with several replicas answer, \
                      and controllers catch up",
            needs: &[ApiOutage::NEEDS],
            needs_contract: false,
            takes_long: true,
            expected: HumanDuration::from_secs(180),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        crate::lasting_pods::has_lasting_pods(deployment)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx))])
    }
}

impl ApiServerOutage {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let candidates = replaceable(&ctx.workloads, &ctx.view().snapshot());
        let lost_pod_of = ctx.choose("lost", &candidates, |(it, _)| it.name.clone()).map(|(it, _)| it.clone());
        let fault = match &lost_pod_of {
            Some(workload) => Fault::ApiOutageAfterKill(Target::One(name_of(ctx, workload)).into()),
            None => Fault::ApiOutage,
        };
        let experiment = Experiment::new(expectation::REPLACES.id, API_AWAY, [Step::new([fault]).lasting(AWAY_FOR)]);
        experiment.with_load(Load::LIGHT).run(ctx, &mut ApiAway { lost_pod_of }).await
    }
}

struct ApiAway {
    /// The workload of the pod that is deleted right before the outage.
    lost_pod_of: Option<WorkloadRef>,
}

#[async_trait]
impl Observer for ApiAway {
    /// Each pipeline keeps accepting jobs.
    async fn before(&mut self, stage: &Stage<'_>, _: usize, terms: &mut Terms) -> Result<bool, Error> {
        let limit = |pipeline: &Pipeline| {
            let promise = pipeline.promise.as_ref().map_or(expectation::ANSWERS.id, |promise| promise.as_str());
            StatedLimits::unavailability(&pipeline.name, promise, pipeline.done_within.0.max(checks::SHORTEST_LIMIT))
        };
        terms.limits = stage.ctx.deployment().pipelines().map(limit).collect();
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, _: usize) -> Result<bool, Error> {
        // The view is frozen: it shows the state from just before the outage.
        if let Some(remark) = nothing_missed(self.lost_pod_of.as_ref(), &stage.ctx.view().snapshot()) {
            stage.ctx.remark(remark);
        }
        Ok(true)
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record) {
        checks::jobs_done(ctx, &record.histories, &API_AWAY, INTERRUPTED_JOBS_PERCENT);
    }
}

/// One ready pod of each Deployment that has several. Stores may need all their pods, and a single replica would leave
/// none.
fn replaceable(workloads: &[WorkloadRef], snapshot: &Snapshot) -> Vec<(WorkloadRef, PodId)> {
    let candidate = |workload: &WorkloadRef| {
        let ready = workload.pods(snapshot).filter(|pod| is_ready(pod));
        let mut pods: Vec<PodId> = ready.map(|pod| PodId::from_pod(pod)).collect();
        pods.sort();
        let has_others = workload.kind == "Deployment" && pods.len() > 1;
        pods.into_iter().next().filter(|_| has_others).map(|pod| (workload.clone(), pod))
    };
    workloads.iter().filter_map(candidate).collect()
}

/// Why controllers had nothing to catch up with, judging by the last state before the outage; `None` if a pod was
/// missing.
fn nothing_missed(lost_pod_of: Option<&WorkloadRef>, left: &Snapshot) -> Option<Finding> {
    let Some(workload) = lost_pod_of else {
        return Some(Finding::from(NoPodDeleted));
    };
    is_complete(workload, left).then(|| Finding::from(ReplacedBeforeOutage { workload: workload.name.clone() }))
}

/// Whether as many pods are ready as the workload asks for.
fn is_complete(workload: &WorkloadRef, snapshot: &Snapshot) -> bool {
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
            let found = replaceable(&[WorkloadRef::new("Deployment", "ns", "api")], &snapshot);
            assert_eq!(found.first().map(|(_, pod)| pod.name.as_str()), expected);
        }
    }

    #[test]
    fn controllers_are_judged_only_where_a_pod_was_missing() {
        let workload = WorkloadRef::new("Deployment", "ns", "api");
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
