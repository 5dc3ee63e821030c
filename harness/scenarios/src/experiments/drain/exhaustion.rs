//! Evicts pods until every PDB of the deployment allows no further disruption, and reports the PDBs for which that was
//! not possible.

use super::attempt;
use super::floor::Floor;
use crate::experiments::eviction::pdbs::selects;
use crate::experiments::recorder::Recorder;
use futures::future::try_join_all;
use gauntlet_checks::disruption;
use gauntlet_checks::pdbs::{IdlePdb, PDB_LIMITS_EVICTIONS, PdbAnswers};
use gauntlet_cluster::nodes::{self, Eviction};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::{is_ready, pods_of};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::built_in_check::{DRAINS, REFERS, SERVES};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Situation;
use gauntlet_model::contract::object::Pdb;
use gauntlet_model::contract::workload::WorkloadEntry;
use gauntlet_recording::{Check, Subject};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::ResourceExt;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Pods that are evicted one after the other, without waiting for any to come back.
struct Round<'a> {
    name: String,
    workloads: Vec<WorkloadRef>,
    /// The minimum number of ready pods, if the pods form a quorum. Evictions stop once the ready pods fall below it.
    /// Without a floor, the last pod of a replicated workload is evicted only in a dry run.
    floor: Option<&'a Floor<'a>>,
    pdbs: Vec<Arc<PodDisruptionBudget>>,
}

/// The API's answers to the eviction requests of one round.
#[derive(Default)]
struct Answers {
    granted: Vec<Arc<Pod>>,
    refused: Vec<Arc<Pod>>,
    /// A workload with several pods whose last pod could also be evicted, according to a dry run.
    unprotected: Option<String>,
    /// Why the round has ended early.
    obstacle: Option<String>,
}

/// Evicts pods until each PDB refuses. Each quorum gets its own round, because clients tolerate losing members of one
/// store, but not of all stores at once. The other PDBs share one round.
///
/// # Errors
/// The API gave neither a grant nor a refusal.
pub async fn exhaust_pdbs(ctx: &ScenarioContext, floors: &[Floor<'_>], recorder: &Recorder<'_>) -> Result<(), Error> {
    let mut promised: Vec<Pdb<'_>> = ctx.overlay_contract().pdbs().collect();
    let snapshot = ctx.view().snapshot();
    let mut unpromised = own_pdbs(ctx, &snapshot);
    unpromised.retain(|pdb| !promised.iter().any(|listed| selects_any(pdb, &pods_of(listed.workload, &snapshot))));
    let mut handled_floors = BTreeSet::new();
    for floor in floors {
        if !handled_floors.insert(floor.name()) {
            continue;
        }
        recorder.evicting(Situation::PodsEvicted(floor.name()));
        if let Some(index) = promised.iter().position(|pdb| pdb.workload.name.value == floor.name()) {
            exhaust_promised(ctx, promised.remove(index)).await?;
            continue;
        }
        let pdbs = unpromised.extract_if(.., |pdb| selects_any(pdb, &floor.pods(&snapshot))).collect();
        let workloads = floor.workloads.iter().copied().map(reference).collect();
        Round { name: floor.name(), workloads, floor: Some(floor), pdbs }.run(ctx).await?;
    }
    let of_promised: Vec<_> = promised.into_iter().map(|pdb| exhaust_promised(ctx, pdb)).collect();
    let of_others: Vec<_> = unpromised.into_iter().map(|pdb| exhaust_other(ctx, pdb)).collect();
    tokio::try_join!(try_join_all(of_promised), try_join_all(of_others)).map(drop)
}

async fn exhaust_promised(ctx: &ScenarioContext, pdb: Pdb<'_>) -> Result<(), Error> {
    ctx.check_input(attempt::exhaust(ctx, pdb).await?);
    Ok(())
}

async fn exhaust_other(ctx: &ScenarioContext, pdb: Arc<PodDisruptionBudget>) -> Result<(), Error> {
    let snapshot = ctx.view().snapshot();
    let count =
        |workload: &WorkloadRef| workload.pods(&snapshot).filter(|pod| selects(&pdb, pod) && is_evictable(pod)).count();
    let mut workloads = all_workloads(ctx);
    workloads.retain(|workload| count(workload) > 0);
    // Start with the smallest replicated workload: a PDB that covers several workloads is most likely to let all pods
    // of that one be evicted.
    workloads.sort_by_key(|workload| (count(workload) == 1, count(workload)));
    if workloads.is_empty() {
        record_idle(ctx, &pdb, &Manifest::rendered(ctx.rendered_objects().await?));
        return Ok(());
    }
    let name = workloads.iter().map(|workload| workload.name.as_str()).collect::<Vec<_>>().join(", ");
    Round { name, workloads, floor: None, pdbs: vec![pdb] }.run(ctx).await
}

/// Records a result for a PDB that selects no pods. Such a PDB is correct if its pods come later, from a Job or an
/// operator.
fn record_idle(ctx: &ScenarioContext, pdb: &PodDisruptionBudget, manifests: &[Manifest]) {
    let errors = gauntlet_model::lint::errors(&Manifests::new(manifests));
    let check = ctx.check(PDB_LIMITS_EVICTIONS, REFERS.id).about(Subject::object(pdb.name_any()));
    let is_error = errors.iter().any(|error| error.breaks == REFERS && declares(error.manifest, pdb));
    ctx.check_input(IdlePdb { check, is_error });
}

impl Round<'_> {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let answers = self.evict(ctx).await?;
        for pdb in &self.pdbs {
            let has_one_pod = pdb.status.as_ref().is_some_and(|status| status.expected_pods == Some(1));
            if has_one_pod && selects_any(pdb, &answers.granted) {
                ctx.note(format!("{}: the PDB let its only pod go, so no refusal is tested", pdb.name_any()));
                continue;
            }
            let check = ctx.check(PDB_LIMITS_EVICTIONS, SERVES.id).about(Subject::object(pdb.name_any()));
            ctx.check_input(answers.of(check, pdb));
        }
        if !answers.granted.is_empty() {
            let are_ready = |now: &Snapshot| {
                self.workloads.iter().find_map(|workload| workload.shortfall(now).map(NotYet)).map_or(Ok(()), Err)
            };
            let not_back = attempt::await_return(ctx, &self.name, &answers.granted, are_ready).await;
            let check = ctx.check("evictions", DRAINS.id).about(Subject::workload(&self.name));
            ctx.check_input(disruption::EvictedPods { check, not_back });
        }
        Ok(())
    }

    /// Evicts the round's pods in turn. A refusal does not end the round, since the next pod may have another PDB.
    async fn evict(&self, ctx: &ScenarioContext) -> Result<Answers, Error> {
        let mut answers = Answers::default();
        let queue = self.queue(&ctx.view().snapshot());
        let pods: Vec<Arc<Pod>> = queue.iter().map(|(_, pod)| pod.clone()).collect();
        answers.obstacle = attempt::await_count(ctx, &pods).await.err().map(|seen| seen.to_string());
        let snapshot = ctx.view().snapshot();
        for (workload, pod) in queue {
            if self.floor.is_some_and(|floor| answers.granted.len() > pods.len().saturating_sub(floor.needed as usize))
            {
                answers.obstacle = Some("the evictions that it had granted broke a quorum".to_owned());
            }
            if answers.obstacle.is_some() {
                break;
            }
            if self.pdbs.iter().any(|pdb| selects(pdb, &pod) && selects_any(pdb, &answers.refused)) {
                continue;
            }
            if self.floor.is_none() && answers.is_one_of_several_left(workload, &snapshot) {
                match nodes::evict_in_dry_run(ctx.access(), &workload.namespace, &pod.name_any()).await? {
                    Eviction::Granted => answers.unprotected = Some(workload.name.clone()),
                    Eviction::Refused { .. } => answers.refused.push(pod),
                    Eviction::Gone | Eviction::Busy { .. } => {
                        answers.obstacle = Some("the API gave no answer".to_owned())
                    }
                }
                break;
            }
            match attempt::evict(ctx, &pod, answers.granted.is_empty()).await?.map(|eviction| eviction.refused) {
                Some(None) => answers.granted.push(pod),
                Some(Some(_)) => answers.refused.push(pod),
                None => {}
            }
        }
        Ok(answers)
    }

    /// The order of the evictions: workload by workload, and within a workload in descending order of pod names, as a
    /// StatefulSet controller would take them down.
    fn queue(&self, snapshot: &Snapshot) -> Vec<(&WorkloadRef, Arc<Pod>)> {
        let is_in_round = |pod: &Pod| self.floor.is_some() || self.pdbs.iter().any(|pdb| selects(pdb, pod));
        let mut queue = Vec::new();
        for workload in &self.workloads {
            let mut pods: Vec<_> =
                workload.pods(snapshot).filter(|pod| is_evictable(pod) && is_in_round(pod)).collect();
            pods.sort_by_key(|pod| Reverse(pod.name_any()));
            queue.extend(pods.into_iter().map(|pod| (workload, pod.clone())));
        }
        queue
    }
}

impl Answers {
    fn is_one_of_several_left(&self, workload: &WorkloadRef, before: &Snapshot) -> bool {
        let ready = || workload.pods(before).filter(|pod| is_ready(pod));
        let left = ready().filter(|pod| self.granted.iter().all(|other| other.uid() != pod.uid()));
        ready().count() > 1 && left.count() == 1
    }

    fn of(&self, check: Check, pdb: &PodDisruptionBudget) -> PdbAnswers {
        let selected_names =
            |pods: &[Arc<Pod>]| pods.iter().filter(|pod| selects(pdb, pod)).map(|pod| pod.name_any()).collect();
        let Self { granted, refused, unprotected, obstacle } = self;
        PdbAnswers {
            check,
            granted: selected_names(granted),
            refused: selected_names(refused),
            unprotected: unprotected.clone(),
            obstacle: obstacle.clone(),
        }
    }
}

/// The PDBs of the manifests, and those that operators have made in the deployment's namespaces.
fn own_pdbs(ctx: &ScenarioContext, snapshot: &Snapshot) -> Vec<Arc<PodDisruptionBudget>> {
    let manifests = Manifest::rendered(ctx.deployed_objects());
    let is_own = |pdb: &&Arc<PodDisruptionBudget>| {
        let is_in_own_namespace =
            ctx.workloads.iter().any(|workload| pdb.namespace().as_ref() == Some(&workload.namespace));
        manifests.iter().any(|manifest| declares(manifest, pdb))
            || ctx.workloads.iter().any(|workload| workload.pods(snapshot).any(|pod| selects(pdb, pod)))
            || (is_in_own_namespace && !ctx.access().is_shared)
    };
    snapshot.pdbs.iter().filter(is_own).cloned().collect()
}

/// The deployment's workloads, plus the store pods that an operator runs without a workload.
fn all_workloads(ctx: &ScenarioContext) -> Vec<WorkloadRef> {
    let bare_pods = ctx
        .overlay_contract()
        .workloads()
        .map(reference)
        .filter(|workload| workload.kind == "Pod" && !ctx.workloads.contains(workload));
    ctx.workloads.iter().filter(|workload| workload.is_serving()).cloned().chain(bare_pods).collect()
}

fn reference(workload: &WorkloadEntry) -> WorkloadRef {
    WorkloadRef::new(workload.kind.as_str(), workload.namespace.as_str(), workload.name.as_str())
}

fn declares(manifest: &Manifest, pdb: &PodDisruptionBudget) -> bool {
    manifest.kind() == "PodDisruptionBudget"
        && manifest.name() == pdb.name_any()
        && pdb.namespace().as_deref() == Some(manifest.namespace())
}

fn selects_any(pdb: &PodDisruptionBudget, pods: &[Arc<Pod>]) -> bool {
    pods.iter().any(|pod| selects(pdb, pod))
}

/// Whether the pod counts for a PDB, would be evicted by a drain, and would then be replaced.
fn is_evictable(pod: &Pod) -> bool {
    is_ready(pod) && pod.owner_references().iter().any(|owner| owner.kind != "DaemonSet")
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;
    use serde_json::{from_value, json};

    #[test]
    fn a_pdb_holds_only_if_it_has_refused_one_of_its_own_pods() {
        let pdb = from_value(json!({"spec": {"selector": {"matchLabels": {"app": "web"}}}})).unwrap();
        let pods = |app: &str| vec![Arc::new(from_value(json!({"metadata": {"labels": {"app": app}}})).unwrap())];
        let check = Check::new("drain.quorum", PDB_LIMITS_EVICTIONS, SERVES.id);
        for (refused, unprotected, expected) in [
            (pods("web"), None, Outcome::Passed),
            (pods("db"), None, Outcome::Skipped),
            (vec![], None, Outcome::Skipped),
            (vec![], Some("web".to_owned()), Outcome::Warning),
        ] {
            let answers = Answers { granted: pods("web"), refused, unprotected, obstacle: None };
            assert_eq!(answers.of(check.clone(), &pdb).check().outcome, expected);
        }
    }
}
