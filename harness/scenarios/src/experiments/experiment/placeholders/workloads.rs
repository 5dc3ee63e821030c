//! The placeholders that stand for workloads: which workloads they are, and which of them are hit together.

use super::{Turns, batches};
use crate::clients::Client;
use crate::experiments::autoscaler;
use crate::experiments::experiment::samplers::disks;
use crate::experiments::schedule::{Step, WorkloadSet};
use gauntlet_cluster::images::is_substitute;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::kind::{Reach, some};
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::{self, name_in, name_of, ready_workloads, store_of};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_stores::driver::replicated;
use kube::ResourceExt;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    NoApplication = "no-application" => "no workload runs its real program with records or jobs in flight";
    NoReplicatedDeployment = "no-replicated-deployment" => "no Deployment has several ready pods";
    NoPodDeleted = "no-pod-deleted" => "not tested whether controllers catch up once the API server is back: \
        no Deployment has several pods, so none was deleted";
    pub NoWorkersPromised = "no-workers-promised" => "the contract names no workers that process clients' jobs";
    NoFittingWorkload = "no-fitting-workload" => "no workload has the role and fits every fault of the step";
}

/// Workloads that are hit together.
type Group = Vec<WorkloadRef>;

/// A turn for each group of the set. `reapplies` says whether the experiment applies the release again.
pub async fn turns(ctx: &ScenarioContext, step: &Step, set: WorkloadSet, reapplies: bool) -> Result<Turns, Error> {
    let Some(fault) = step.faults_with_placeholder().next() else { return Ok(Ok(vec![step.clone()])) };
    let mut groups = match groups(ctx, step, set).await? {
        Ok(groups) => groups,
        // An API outage is tested even if no pod can be deleted before it.
        Err(_) if set == WorkloadSet::Replicated && fault.is_api_outage() => {
            ctx.remark(NoPodDeleted);
            return Ok(Ok(vec![step.with_faults_in_place(&[Fault::ApiOutage])]));
        }
        Err(why) => return Ok(Err(why)),
    };
    if roles(step).any(|role| matches!(role, Target::Each(_))) {
        groups = one_by_one(groups.concat());
    } else if set == WorkloadSet::All {
        groups = groups.into_iter().flat_map(|group| rounds(ctx, fault, group, reapplies)).collect();
    }
    let names = |group: &Group| group.iter().map(|workload| name_of(ctx, workload)).collect::<Vec<_>>();
    Ok(Ok(groups.iter().map(|group| step.with_workloads(&names(group))).collect()))
}

/// The workloads of the set that have the roles of the step's targets, or why there are none. No group is empty.
pub async fn groups(
    ctx: &ScenarioContext,
    step: &Step,
    set: WorkloadSet,
) -> Result<Result<Vec<Group>, Finding>, Error> {
    let found = match set {
        WorkloadSet::All => within_reach(ctx, step).await?.map(|all| vec![all]),
        WorkloadSet::Each => within_reach(ctx, step).await?.map(one_by_one),
        WorkloadSet::EachApplication => some(applications(ctx), NoApplication).map(one_by_one),
        WorkloadSet::Replicated => some(Vec::from_iter(replicated_one(ctx)), NoReplicatedDeployment).map(one_by_one),
        WorkloadSet::Workers => workers(ctx)?,
        WorkloadSet::DurableStores => match disks::workloads(ctx)? {
            Ok(names) => Ok(vec![named(ctx, &names)?]),
            Err(why) => Err(why),
        },
    };
    Ok(found.and_then(|mut groups| {
        let has_any = groups.iter().any(|group| !group.is_empty());
        for group in &mut groups {
            group.retain(|workload| roles(step).all(|role| has_role(ctx, workload, role)));
        }
        groups.retain(|group| !group.is_empty());
        if has_any && groups.is_empty() { Err(NoFittingWorkload.into()) } else { Ok(groups) }
    }))
}

fn one_by_one(workloads: Vec<WorkloadRef>) -> Vec<Group> {
    workloads.into_iter().map(|workload| vec![workload]).collect()
}

fn named(ctx: &ScenarioContext, names: &[String]) -> Result<Group, Error> {
    names.iter().map(|name| victims::workload(ctx, name)).collect()
}

/// The targets that have the step's placeholder.
fn roles(step: &Step) -> impl Iterator<Item = &Target> {
    step.faults_with_placeholder().filter_map(Fault::own_targets).flat_map(|targets| &targets.0)
}

/// Whether a workload has pods with this role. Some roles are looked for in all workloads of a store, so its first
/// workload stands for the others. A store whose primary cannot be found is recorded as not tested.
fn has_role(ctx: &ScenarioContext, workload: &WorkloadRef, role: &Target) -> bool {
    let store = store_of(ctx, workload);
    let is_first = store.is_none_or(|store| store.workload.value == workload.name);
    match role {
        Target::Majority(_) | Target::Each(_) => is_first,
        Target::Primary(_) => {
            let is_alone = victims::pods(ctx, workload).len() == 1 && victims::members(ctx, workload).len() == 1;
            let Some(store) = store.filter(|_| is_first) else { return false };
            let is_known = is_alone || replicated::observable(ctx.overlay_contract(), store).is_some();
            if !is_known {
                let why = victims::RolesUnknown { workload: workload.name.clone() };
                ctx.cannot_test(gauntlet_recording::Subject::store(&store.name.value), why);
            }
            is_known
        }
        _ => true,
    }
}

/// The workloads that every fault with the placeholder can hit.
async fn within_reach(ctx: &ScenarioContext, step: &Step) -> Result<Reach, Error> {
    let mut common: Option<Group> = None;
    // Finding a reach may record results, so the same fault is asked once.
    let mut asked = BTreeSet::new();
    let faults: Vec<&Fault> = step.faults_with_placeholder().collect();
    for fault in faults {
        if !asked.insert(json!(fault).to_string()) {
            continue;
        }
        let reach = fault.kind().reach(ctx).await?;
        let reached = match autoscaler::testable(ctx, fault.properties().effect, reach).await {
            Ok(reached) => reached,
            Err(why) => return Ok(Err(why)),
        };
        common.get_or_insert_with(|| reached.clone()).retain(|workload| reached.contains(workload));
    }
    let common = common.unwrap_or_default();
    Ok(if asked.len() > 1 { some(common, NoFittingWorkload) } else { Ok(common) })
}

/// Splits the workloads of `$all` where hitting them at once would test something else than was asked for.
fn rounds(ctx: &ScenarioContext, fault: &Fault, workloads: Group, reapplies: bool) -> Vec<Group> {
    let snapshot = ctx.view().snapshot();
    let role = fault.own_targets().and_then(|targets| targets.0.first());
    let rounds = match (fault, role) {
        // A new password works only if both client and server have it.
        (Fault::Restart(_), _) if reapplies => return vec![workloads],
        (Fault::Restart(_), _) => in_order(ctx, workloads, &snapshot).into(),
        (_, Some(Target::One(_))) if fault.pods().is_some() => one_of_each_store(ctx, workloads),
        _ => vec![workloads],
    };
    let pods_started = |workload: &WorkloadRef| {
        let pods = workload.pods(&snapshot).count();
        match (fault, role) {
            // By default a Deployment surges by a quarter. Other kinds replace one pod at a time.
            (Fault::Restart(_), _) if workload.kind == "Deployment" => pods.div_ceil(4),
            (Fault::Restart(_), _) => 1,
            _ if !matches!(fault, Fault::Kill(_) | Fault::Stop(_) | Fault::Crash(_)) => 0,
            (_, Some(Target::All(_))) => pods,
            (_, Some(Target::Majority(_))) => pods.div_ceil(2),
            _ => 1,
        }
    };
    rounds.into_iter().flat_map(|round| batches::split(ctx, round, pods_started)).collect()
}

/// A store loses one member at a time, however many workloads it has.
fn one_of_each_store(ctx: &ScenarioContext, workloads: Group) -> Vec<Group> {
    let mut rounds: BTreeMap<usize, Group> = BTreeMap::new();
    for workload in workloads {
        let index_in_store =
            store_of(ctx, &workload).and_then(|store| store.workloads().position(|name| name == workload.name));
        rounds.entry(index_in_store.unwrap_or(0)).or_default().push(workload);
    }
    rounds.into_values().collect()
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

/// The workloads whose real program may have records or jobs in flight. Stores are left out, since they have their own
/// experiments.
fn applications(ctx: &ScenarioContext) -> Group {
    let deployment = ctx.overlay_contract();
    let snapshot = ctx.view().snapshot();
    let does_work = |workload: &WorkloadRef| {
        let mut containers = workload.pods(&snapshot).flat_map(|pod| &pod.spec).flat_map(|spec| &spec.containers);
        !Client::for_application(deployment).is_empty()
            && workload.kind != "Pod"
            && deployment.stores().all(|store| !store.involves(&workload.name))
            && !containers.any(|container| is_substitute(&json!(container), &deployment.contract.images))
    };
    ready_workloads(ctx).into_iter().filter(does_work).collect()
}

/// One Deployment with several ready pods. Stores are not chosen, since they may need all of their pods.
fn replicated_one(ctx: &ScenarioContext) -> Option<WorkloadRef> {
    let snapshot = ctx.view().snapshot();
    let mut candidates = ready_workloads(ctx);
    candidates.retain(|workload| {
        workload.kind == "Deployment" && workload.pods(&snapshot).filter(|pod| is_ready(pod)).count() > 1
    });
    ctx.choose("lost", &candidates, |workload| workload.name.clone()).cloned()
}

/// The workers of each pipeline.
fn workers(ctx: &ScenarioContext) -> Result<Result<Vec<Group>, Finding>, Error> {
    let deployment = ctx.overlay_contract();
    let mut groups = Vec::new();
    for pipeline in deployment.pipelines() {
        let workers = pipeline.workers.iter().filter_map(|name| deployment.workload(name));
        let names: Vec<String> = workers.map(|worker| name_in(ctx, &worker.namespace, &worker.name)).collect();
        groups.push(named(ctx, &names)?);
    }
    Ok(if groups.iter().all(Vec::is_empty) { Err(NoWorkersPromised.into()) } else { Ok(groups) })
}
