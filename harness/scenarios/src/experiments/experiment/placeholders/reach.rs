//! The workloads that a fault can hit, which `$all` and `$each` stand for.

use crate::experiments::autoscaler::target::Target as Autoscaled;
use crate::experiments::autoscaler::{load, scale_down, thresholds};
use crate::experiments::fault::releases::{self, keeps_old_pods, rolls};
use crate::experiments::fault::victims::{self, refers_to, store_of};
use crate::experiments::fault::volumes;
use crate::experiments::schedule::{Fault, Target};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::member_files::pvcs_of;
use gauntlet_faults::release::Defect;
use gauntlet_findings::{Error, Finding, findings};
use kube::ResourceExt;

findings! {
    NoReadyWorkload = "no-ready-workload" => "no workload has long-running pods that are ready";
    NoSuchContainer { container: String } = "no-such-container" => format!("no ready pod has a container {container}");
    NoMinorityWithFiles = "no-minority-with-files" => "no StatefulSet with PVCs has three or more members";
    NothingRolls = "nothing-rolls" => "no workload replaces its pods by itself";
    NoRollingDeployment = "no-rolling-deployment" => "no Deployment keeps old pods while a release starts";
    ReleaseRefused { message: String } = "release-refused" => format!("the API refuses the bad release: {message}");
    pub NothingWrites = "nothing-writes" => "no client writes to a workload that has a PVC";
}

/// Workloads, or why there are none. The list may be empty if results already give the reason.
pub type Reach = Result<Vec<WorkloadRef>, Finding>;

/// The workloads that this fault can hit.
///
/// # Errors
/// The cluster does not answer.
pub async fn of(ctx: &ScenarioContext, fault: &Fault) -> Result<Reach, Error> {
    let autoscaled = |targets: Vec<Autoscaled>| targets.iter().map(Autoscaled::workload).collect();
    Ok(match fault {
        Fault::Restart(_) => some(rolling(ctx), NothingRolls),
        Fault::BadRelease(release) => released(ctx, release.defect).await?,
        Fault::FillVolumesOf(_) => some(with_written_volumes(ctx).await?, NothingWrites),
        Fault::CpuLoad(_) => load::testable(ctx).await.map(autoscaled),
        Fault::ModerateCpuLoad(_) => scale_down::testable(ctx).await.map(autoscaled),
        Fault::LoadBelowTarget(_) => Ok(autoscaled(thresholds::testable(ctx).await)),
        Fault::CrashSidecar(sidecar) => {
            some(with_container(ctx, &sidecar.container), NoSuchContainer { container: sidecar.container.clone() })
        }
        Fault::DamageFiles(_) => some(with_minority(ctx), NoMinorityWithFiles),
        Fault::Partition(sides) => {
            let is_other_side = |workload: &WorkloadRef| {
                let mut names = sides.from.0.iter().filter_map(Target::workload);
                names.any(|name| refers_to(name, &workload.namespace, &workload.name))
            };
            some(
                ready_workloads(ctx).into_iter().filter(|workload| !is_other_side(workload)).collect(),
                NoReadyWorkload,
            )
        }
        _ => some(ready_workloads(ctx), NoReadyWorkload),
    })
}

/// The workloads, or the reason if there are none.
pub fn some(workloads: Vec<WorkloadRef>, reason: impl Into<Finding>) -> Reach {
    if workloads.is_empty() { Err(reason.into()) } else { Ok(workloads) }
}

/// The long-running workloads that have a ready pod. Workloads with a single replica come last: while such a workload
/// is down, an outage of its callers is tolerated, which could hide their own failures.
pub fn ready_workloads(ctx: &ScenarioContext) -> Vec<WorkloadRef> {
    let snapshot = ctx.view().snapshot();
    let is_up = |workload: &&WorkloadRef| workload.is_serving() && workload.pods(&snapshot).any(|pod| is_ready(pod));
    let mut workloads: Vec<WorkloadRef> = ctx.workloads.iter().filter(is_up).cloned().collect();
    workloads.sort_by_key(|workload| workload.pods(&snapshot).count() == 1);
    workloads
}

/// The ready workloads whose pods have this container. A native sidecar counts.
fn with_container(ctx: &ScenarioContext, name: &str) -> Vec<WorkloadRef> {
    let snapshot = ctx.view().snapshot();
    let mut workloads = ready_workloads(ctx);
    workloads.retain(|workload| {
        let mut specs = workload.pods(&snapshot).flat_map(|pod| &pod.spec);
        specs.any(|spec| {
            let sidecars = spec.init_containers.iter().flatten().filter(|init| init.restart_policy.is_some());
            spec.containers.iter().chain(sidecars).any(|container| container.name == name)
        })
    });
    workloads
}

/// The StatefulSets with PVCs of which one member is a minority.
fn with_minority(ctx: &ScenarioContext) -> Vec<WorkloadRef> {
    let mut workloads = ready_workloads(ctx);
    workloads.retain(|workload| {
        let members: usize = victims::members(ctx, workload).iter().map(|peer| victims::pods(ctx, peer).len()).sum();
        let has_pvcs =
            victims::pods(ctx, workload).iter().all(|victim| !pvcs_of(&victim.pod, ctx.cluster(), &ctx.run).is_empty());
        workload.kind == "StatefulSet" && members >= 3 && has_pvcs
    });
    workloads
}

/// The workloads that replace their pods by themselves.
fn rolling(ctx: &ScenarioContext) -> Vec<WorkloadRef> {
    let snapshot = ctx.view().snapshot();
    let serving = ctx.workloads.iter().filter(|workload| workload.is_serving()).cloned();
    let (workloads, others): (Vec<_>, Vec<_>) = serving.partition(|workload| rolls(workload, &snapshot));
    for other in others {
        ctx.note(format!("{} {} is not restarted: nothing replaces its pods by itself", other.kind, other.name));
    }
    workloads
}

/// The Deployments that keep their old pods during a release. A Deployment that an operator owns is left out, since the
/// operator would undo the release.
async fn released(ctx: &ScenarioContext, defect: Defect) -> Result<Reach, Error> {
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
    if defect == Defect::Image {
        for release in releases::with_defect(ctx, &released, Defect::Image) {
            if let Some(message) = release.refusal(ctx.access()).await? {
                return Ok(Err(ReleaseRefused { message }.into()));
            }
        }
    }
    Ok(some(released, NoRollingDeployment))
}

/// The workloads of stores that have volumes. If the contract has `records`, every workload with a volume counts, since
/// any of them may hold the records.
async fn with_written_volumes(ctx: &ScenarioContext) -> Result<Vec<WorkloadRef>, Error> {
    let has_records = ctx.overlay_contract().records().next().is_some();
    let mut written = Vec::new();
    for workload in ctx.workloads.iter().filter(|workload| workload.is_serving()) {
        let is_written = has_records || store_of(ctx, workload).is_some_and(|store| !store.is_cache());
        if is_written && !volumes::provisioned(ctx, workload).await?.is_empty() {
            written.push(workload.clone());
        }
    }
    Ok(written)
}
