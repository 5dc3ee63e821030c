//! `release.restart`: all workloads are restarted, as in a release. Quorums that the contract promises during
//! rollouts must stay ready.

use super::termination::GONE_WITHIN;
use super::{batches, keeping_quorums, termination};
use crate::clients::Client;
use crate::eviction::spare_node;
use crate::experiment::victims::name_of;
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::lasting_pods::has_lasting_pods;
use crate::schedule::{Action, Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use kube::ResourceExt;

pub struct ReleaseRestart;

impl Scenario for ReleaseRestart {
    fn info(&self) -> Info {
        Info {
            name: "release.restart",
            summary: "all workloads are restarted: the restart completes, Services with several replicas answer",
            needs_contract: false,
            expected: HumanDuration::from_secs(40),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        has_lasting_pods(deployment)?;
        let quorums = deployment.quorums().filter(|quorum| quorum.during_rollouts).map(|quorum| &quorum.promise);
        let rollouts = deployment.endpoints().flat_map(|endpoint| &endpoint.rollouts).map(|rollouts| &rollouts.promise);
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(quorums.chain(rollouts)).judges(deployment.promises_of(&[
            expectation::RESTARTS,
            expectation::SERVES,
            expectation::STOPS,
        ]))])
    }
}

impl ReleaseRestart {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let snapshot = ctx.view().snapshot();
        let serving = ctx.workloads.iter().filter(|workload| workload.is_serving()).cloned();
        let (workloads, others): (Vec<WorkloadRef>, Vec<WorkloadRef>) =
            serving.partition(|workload| rolls(workload, &snapshot));
        for other in others {
            ctx.note(format!("{} {} is not restarted: nothing replaces its pods by itself", other.kind, other.name));
        }
        if workloads.is_empty() {
            return Err(Error::harness("no workload restarts by itself"));
        }
        let restarted: Vec<String> = workloads.iter().map(|workload| workload.name.clone()).collect();
        // By default a Deployment surges by a quarter. Other kinds replace one pod at a time.
        let starts =
            |it: &WorkloadRef| if it.kind == "Deployment" { it.pods(&snapshot).count().div_ceil(4) } else { 1 };
        let groups = in_order(ctx, workloads, &snapshot).map(|group| batches::split(ctx, group, starts)).concat();
        let restart = |group: Vec<WorkloadRef>| Step::new([restart_of(ctx, &group)]).meanwhile(Action::AwaitSteady);
        let experiment =
            Experiment::new(expectation::RESTARTS.id, Situation::Restarted, groups.into_iter().map(restart));
        termination::observed(ctx, Box::pin(keeping_quorums(ctx, &restarted, experiment.run(ctx, &mut OldPods))))
            .await?;
        spare_node::check_rollouts(ctx, &snapshot);
        Ok(())
    }
}

pub(super) fn restart_of(ctx: &ScenarioContext, workloads: &[WorkloadRef]) -> Fault {
    Fault::Restart(workloads.iter().map(|workload| Target::One(name_of(ctx, workload))).collect())
}

/// Lets the old pods of a step end, so that the next one excuses nothing of theirs.
struct OldPods;

#[async_trait]
impl Observer for OldPods {
    async fn before(&mut self, stage: &Stage<'_>, step: usize, _: &mut Terms) -> Result<bool, Error> {
        let ctx = stage.ctx;
        let are_gone = |snapshot: &Snapshot| {
            let mut pods = ctx.workloads.iter().flat_map(|workload| workload.pods(snapshot));
            let terminating = pods.find(|pod| pod.metadata.deletion_timestamp.is_some());
            terminating.map_or(Ok(()), |pod| Err(format!("{} is terminating", pod.name_any())))
        };
        if step > 0
            && let Err(late) = ctx.view().wait_for("old pods to end", GONE_WITHIN, ctx.progress(), are_gone).await
        {
            ctx.note(late.to_string());
        }
        Ok(true)
    }
}

/// Those that are restarted first, and those afterwards. The restart of a store excuses the real requests of its
/// callers, and would hide what their own rollout costs.
fn in_order(ctx: &ScenarioContext, workloads: Vec<WorkloadRef>, snapshot: &Snapshot) -> [Vec<WorkloadRef>; 2] {
    let deployment = ctx.deployment();
    let has_real_requests = !Client::for_application(deployment).is_empty()
        || deployment.endpoints().any(|it| it.url.as_ref().is_some_and(|url| url.starts_with("http")));
    let may_be_down = |workload: &WorkloadRef| {
        let object = snapshot
            .deployments
            .iter()
            .find(|it| it.namespace().as_ref() == Some(&workload.namespace) && it.name_any() == workload.name);
        workload.kind == "StatefulSet"
            || object.and_then(|it| it.spec.as_ref()?.strategy.as_ref()?.type_.as_deref()) == Some("Recreate")
            || deployment.stores().any(|store| store.involves(&workload.name))
    };
    let (later, first) = workloads.into_iter().partition(|workload| has_real_requests && may_be_down(workload));
    [first, later]
}

/// Whether the workload's controller replaces its pods automatically.
pub(crate) fn rolls(workload: &WorkloadRef, snapshot: &Snapshot) -> bool {
    let is_it = |namespace: Option<String>, name: String| {
        namespace.as_ref() == Some(&workload.namespace) && name == workload.name
    };
    match workload.kind.as_str() {
        // A paused Deployment does not complete its restart, which is a finding.
        "Deployment" => true,
        "StatefulSet" => {
            let object = snapshot.stateful_sets.iter().find(|it| is_it(it.namespace(), it.name_any()));
            let strategy = object.and_then(|it| it.spec.as_ref()?.update_strategy.as_ref()?.type_.clone());
            object.is_some() && strategy.as_deref() != Some("OnDelete")
        }
        "DaemonSet" => {
            let object = snapshot.daemon_sets.iter().find(|it| is_it(it.namespace(), it.name_any()));
            let strategy = object.and_then(|it| it.spec.as_ref()?.update_strategy.as_ref()?.type_.clone());
            object.is_some() && strategy.as_deref() != Some("OnDelete")
        }
        _ => false,
    }
}
