//! The placeholders that stand for workloads.

use super::{Turns, batches};
use crate::autoscaler::{load, scale_down, thresholds};
use crate::fault::releases::{self, keeps_old_pods, rolls};
use crate::fault::victims::{name_in, name_of, store_of};
use crate::fault::volumes;
use crate::schedule::{Fault, Step};
use gauntlet_chaos::release::Defect;
use gauntlet_clients::Client;
use gauntlet_cluster::images::is_substitute;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::{Error, Finding, findings};
use gauntlet_engine::ScenarioContext;
use kube::ResourceExt;
use serde_json::json;
use std::collections::BTreeMap;

findings! {
    NoReadyWorkload = "no-ready-workload" => "no workload has long-running pods that are ready";
    NoApplication = "no-application" => "no workload runs its real program with records or jobs in flight";
    NothingRolls = "nothing-rolls" => "no workload replaces its pods by itself";
    NoRollingDeployment = "no-rolling-deployment" => "no Deployment keeps old pods while a release starts";
    ReleaseRefused { message: String } = "release-refused" => format!("the API refuses the bad release: {message}");
    NoReplicatedDeployment = "no-replicated-deployment" => "no Deployment has several ready pods";
    NoPodDeleted = "no-pod-deleted" => "not tested whether controllers catch up once the API server is back: \
        no Deployment has several pods, so none was deleted";
    pub NoWorkersPromised = "no-workers-promised" => "the contract names no workers that process clients' jobs";
    pub NothingWrites = "nothing-writes" => "no client writes to a workload that has a PVC";
}

/// A turn for each group of workloads that is not empty.
fn turns(
    ctx: &ScenarioContext,
    step: &Step,
    groups: Vec<Vec<WorkloadRef>>,
    reason_if_empty: impl Into<Finding>,
) -> Turns {
    let names = |group: &Vec<WorkloadRef>| group.iter().map(|workload| name_of(ctx, workload)).collect::<Vec<_>>();
    let groups = groups.iter().filter(|group| !group.is_empty());
    let turns: Vec<Step> = groups.map(|group| step.with_workloads(&names(group))).collect();
    if turns.is_empty() { Err(reason_if_empty.into()) } else { Ok(turns) }
}

/// The long-running workloads that have a ready pod. Workloads with a single replica come last: while such a workload
/// is down, an outage of its callers is tolerated, which could hide their own failures.
fn ready_workloads(ctx: &ScenarioContext) -> Vec<WorkloadRef> {
    let snapshot = ctx.view().snapshot();
    let is_up = |workload: &&WorkloadRef| workload.is_serving() && workload.pods(&snapshot).any(|pod| is_ready(pod));
    let mut workloads: Vec<WorkloadRef> = ctx.workloads.iter().filter(is_up).cloned().collect();
    workloads.sort_by_key(|workload| workload.pods(&snapshot).count() == 1);
    workloads
}

/// The turns for killing pods of all workloads. A store loses one member at a time, however many workloads it has.
pub fn serving(ctx: &ScenarioContext, step: &Step) -> Turns {
    let mut rounds: BTreeMap<usize, Vec<WorkloadRef>> = BTreeMap::new();
    for workload in ready_workloads(ctx) {
        let index_in_store =
            store_of(ctx, &workload).and_then(|store| store.workloads().position(|name| name == workload.name));
        rounds.entry(index_in_store.unwrap_or(0)).or_default().push(workload);
    }
    let groups = rounds.into_values().flat_map(|round| batches::split(ctx, round, |_| 1));
    turns(ctx, step, groups.collect(), NoReadyWorkload)
}

/// The workloads whose real program may have records or jobs in flight. Stores are left out, since they have their own
/// experiments.
pub fn applications(ctx: &ScenarioContext, step: &Step) -> Turns {
    let deployment = ctx.overlay_contract();
    let snapshot = ctx.view().snapshot();
    let does_work = |workload: &WorkloadRef| {
        let mut containers = workload.pods(&snapshot).flat_map(|pod| &pod.spec).flat_map(|spec| &spec.containers);
        !Client::for_application(deployment).is_empty()
            && workload.kind != "Pod"
            && deployment.stores().all(|store| !store.involves(&workload.name))
            && !containers.any(|container| is_substitute(&json!(container), &deployment.contract.images))
    };
    turns(
        ctx,
        step,
        ready_workloads(ctx).into_iter().filter(does_work).map(|workload| vec![workload]).collect(),
        NoApplication,
    )
}

/// The turns for rolling restarts. If the experiment `reapplies` the release, all workloads restart at once, since a
/// new password works only if both client and server have it.
pub fn rolling(ctx: &ScenarioContext, step: &Step, reapplies: bool) -> Turns {
    let snapshot = ctx.view().snapshot();
    let serving = ctx.workloads.iter().filter(|workload| workload.is_serving()).cloned();
    let (workloads, others): (Vec<_>, Vec<_>) = serving.partition(|workload| rolls(workload, &snapshot));
    for other in others {
        ctx.note(format!("{} {} is not restarted: nothing replaces its pods by itself", other.kind, other.name));
    }
    if reapplies {
        return turns(ctx, step, vec![workloads], NothingRolls);
    }
    // By default a Deployment surges by a quarter. Other kinds replace one pod at a time.
    let starts = |workload: &WorkloadRef| match workload.kind.as_str() {
        "Deployment" => workload.pods(&snapshot).count().div_ceil(4),
        _ => 1,
    };
    let groups = in_order(ctx, workloads, &snapshot).map(|group| batches::split(ctx, group, starts)).concat();
    turns(ctx, step, groups, NothingRolls)
}

/// Splits the workloads into those to restart first and those to restart afterwards. While a store restarts, an outage
/// of its callers is tolerated, which would hide the errors that their own rollout causes.
fn in_order(ctx: &ScenarioContext, workloads: Vec<WorkloadRef>, snapshot: &Snapshot) -> [Vec<WorkloadRef>; 2] {
    let deployment = ctx.overlay_contract();
    let has_real_requests = !Client::for_application(deployment).is_empty()
        || deployment.endpoints().any(|endpoint| endpoint.url.as_ref().is_some_and(|url| url.starts_with("http")));
    let may_be_down = |workload: &WorkloadRef| {
        let object = snapshot.deployments.iter().find(|deployment| {
            deployment.namespace().as_ref() == Some(&workload.namespace) && deployment.name_any() == workload.name
        });
        workload.kind == "StatefulSet"
            || object.and_then(|deployment| deployment.spec.as_ref()?.strategy.as_ref()?.type_.as_deref())
                == Some("Recreate")
            || deployment.stores().any(|store| store.involves(&workload.name))
    };
    let (later, first) = workloads.into_iter().partition(|workload| has_real_requests && may_be_down(workload));
    [first, later]
}

/// The Deployments that keep their old pods during a release. A Deployment that an operator owns is left out, since the
/// operator would undo the release.
pub async fn deployments(ctx: &ScenarioContext, step: &Step) -> Result<Turns, Error> {
    let mut released = Vec::new();
    for deployment in &ctx.view().snapshot().deployments {
        let workload =
            WorkloadRef::new("Deployment", deployment.namespace().unwrap_or_default(), deployment.name_any());
        if !ctx.workloads.contains(&workload) || !deployment.owner_references().is_empty() {
            continue;
        }
        if keeps_old_pods(deployment) {
            released.push(workload);
        } else {
            ctx.note(format!("Deployment {} is left as it is: a release of it stops its only pod", workload.name));
        }
    }
    if matches!(&step.faults[0].fault, Fault::BadRelease(release) if release.defect == Defect::Image) {
        for release in releases::with_defect(ctx, &released, Defect::Image) {
            if let Some(message) = release.refusal(ctx.access()).await? {
                return Ok(Err(ReleaseRefused { message }.into()));
            }
        }
    }
    Ok(turns(ctx, step, vec![released], NoRollingDeployment))
}

/// One Deployment with several ready pods. Stores are not chosen, since they may need all of their pods. An API outage
/// is tested even if there is no such Deployment.
pub fn replicated(ctx: &ScenarioContext, step: &Step) -> Turns {
    let snapshot = ctx.view().snapshot();
    let mut candidates = ready_workloads(ctx);
    candidates.retain(|workload| {
        workload.kind == "Deployment" && workload.pods(&snapshot).filter(|pod| is_ready(pod)).count() > 1
    });
    let chosen = ctx.choose("lost", &candidates, |workload| workload.name.clone());
    if chosen.is_none() && step.faults[0].fault.is_api_outage() {
        ctx.remark(NoPodDeleted);
        return Ok(vec![step.with_faults_in_place(&[Fault::ApiOutage])]);
    }
    turns(ctx, step, vec![Vec::from_iter(chosen.cloned())], NoReplicatedDeployment)
}

/// The workers of each pipeline in turn.
pub fn workers(ctx: &ScenarioContext, step: &Step) -> Turns {
    let deployment = ctx.overlay_contract();
    let names = |pipeline: &Pipeline| -> Vec<String> {
        let workers = pipeline.workers.iter().filter_map(|name| deployment.workload(name));
        workers.map(|worker| name_in(ctx, &worker.namespace, &worker.name)).collect()
    };
    let groups = deployment.pipelines().map(names).filter(|names| !names.is_empty());
    let turns: Vec<Step> = groups.map(|names| step.with_workloads(&names)).collect();
    if turns.is_empty() { Err(NoWorkersPromised.into()) } else { Ok(turns) }
}

/// One turn for each store workload that has volumes. If the contract has `records`, every workload with a volume gets
/// a turn, since any of them may hold the records.
pub async fn with_volumes(ctx: &ScenarioContext, step: &Step) -> Result<Turns, Error> {
    let has_records = ctx.overlay_contract().records().next().is_some();
    let mut groups = Vec::new();
    for workload in ctx.workloads.iter().filter(|workload| workload.is_serving()) {
        let is_written = has_records || store_of(ctx, workload).is_some_and(|store| !store.is_cache());
        if is_written && !volumes::provisioned(ctx, workload).await?.is_empty() {
            groups.push(vec![workload.clone()]);
        }
    }
    Ok(turns(ctx, step, groups, NothingWrites))
}

/// The workloads whose autoscalers can be tested with the load of the step. The others get a result that says why not.
pub async fn autoscaled(ctx: &ScenarioContext, step: &Step) -> Turns {
    let targets = match step.faults[0].fault {
        Fault::ModerateCpuLoad(_) => scale_down::testable(ctx).await?,
        Fault::LoadBelowTarget(_) => thresholds::testable(ctx).await,
        _ => load::testable(ctx).await?,
    };
    let names: Vec<String> = targets.iter().map(|target| name_of(ctx, &target.workload())).collect();
    Ok(Vec::from_iter((!names.is_empty()).then(|| step.with_workloads(&names))))
}
