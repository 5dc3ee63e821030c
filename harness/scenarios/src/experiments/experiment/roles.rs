//! Finds the pods that have a role at this moment.

use super::running::RunningExperiment;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::{Victim, members, pods, refers_to, store_of, workload};
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Seed;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use kube::ResourceExt;

/// The names of the pods that accept the writes of a workload's store.
///
/// # Errors
/// The store's members do not report a primary.
pub(super) async fn primaries(
    experiment: &RunningExperiment<'_>,
    workload: &WorkloadRef,
) -> Result<Vec<String>, NotYet> {
    let ctx = experiment.ctx;
    let store = store_of(ctx, workload);
    // If the store has no failover, its primary is always in the store's first workload.
    let is_fixed = |store: &Store| {
        replicated::election(ctx.overlay_contract(), store).is_none_or(|election| election == Election::None)
    };
    let mut eligible = members(ctx, workload);
    eligible.retain(|victim| store.is_none_or(|store| !is_fixed(store) || store.workload.value == victim.name));
    if let [only] = &eligible[..]
        && only.counts(&ctx.view().snapshot()).map_or(only.kind == "Pod", |(_, wanted)| wanted == 1)
    {
        return Ok(pods(ctx, only).iter().map(|victim| victim.pod.name_any()).collect());
    }
    let found = question(experiment, workload)?.status().await.primaries();
    if found.is_empty() { Err(not_yet!("no member of {} is a primary", workload.name)) } else { Ok(found) }
}

/// Prepares a status query to the store of a workload.
fn question<'a>(experiment: &'a RunningExperiment<'_>, workload: &WorkloadRef) -> Result<Question<'a>, NotYet> {
    let store = store_of(experiment.ctx, workload);
    let store = store.ok_or_else(|| not_yet!("{} runs no store that clients can use", workload.name))?;
    Ok(Question::new(Members::new(experiment.ctx, store)?).through(&experiment.fleet))
}

/// The Sentinels of a workload's store, each with its container.
async fn sentinels(experiment: &RunningExperiment<'_>, workload: &WorkloadRef) -> Result<Vec<Victim>, NotYet> {
    let status = question(experiment, workload)?.in_full().status().await;
    let workloads = experiment.ctx.current_workloads();
    let in_namespace = workloads.iter().filter(|other| other.namespace == workload.namespace);
    let with_container = |victim: Victim| {
        let sentinel = status.sentinels.iter().find(|sentinel| sentinel.pod == victim.pod.name_any())?;
        Some(Victim { container: Some(sentinel.container.clone()), ..victim })
    };
    Ok(in_namespace.flat_map(|other| pods(experiment.ctx, other)).filter_map(with_container).collect())
}

/// The search for the victims of one target.
pub(super) struct VictimSearch<'a> {
    pub experiment: &'a RunningExperiment<'a>,
    pub seed: Seed,
    /// For a `same-pod` target, the pods that the earlier fault has hit.
    pub earlier: Vec<Victim>,
    /// Whether the fault can hit a pod.
    pub is_free: &'a (dyn Fn(&Victim) -> bool + Sync),
}

impl VictimSearch<'_> {
    /// # Errors
    /// No pod has the role now.
    pub async fn find(&self, target: &Target) -> Result<Vec<Victim>, NotYet> {
        let ctx = self.experiment.ctx;
        let workload = target.workload().map(|name| workload(ctx, name)).transpose()?;
        let workloads = match (target, &workload) {
            (Target::Primary(_) | Target::Replica(_) | Target::Majority(_), Some(workload)) => members(ctx, workload),
            (_, Some(workload)) => vec![workload.clone()],
            (_, None) => ctx.current_workloads().to_vec(),
        };
        let mut candidates: Vec<Victim> = match (target, &workload) {
            (Target::MostSentinels(_), Some(workload)) => sentinels(self.experiment, workload).await?,
            _ => workloads.iter().flat_map(|workload| pods(ctx, workload)).collect(),
        };
        let majority = candidates.len().div_ceil(2);
        match (target, &workload) {
            (Target::Node(_), _) => return Ok(vec![]),
            (Target::SamePod(_), _) => candidates = successors(&self.earlier, candidates),
            (Target::Pod(name), _) => {
                candidates.retain(|candidate| refers_to(name, &candidate.workload.namespace, &candidate.pod.name_any()))
            }
            (Target::Primary(_) | Target::Replica(_), Some(workload)) => {
                let primaries = primaries(self.experiment, workload).await?;
                candidates.retain(|candidate| {
                    primaries.contains(&candidate.pod.name_any()) == matches!(target, Target::Primary(_))
                });
            }
            _ => {}
        }
        candidates.retain(|candidate| candidate.has_address() && (self.is_free)(candidate));
        let count = match target {
            Target::All(_) => candidates.len(),
            Target::Majority(_) | Target::MostSentinels(_) => majority,
            Target::SamePod(_) => self.earlier.len(),
            _ => 1,
        };
        choose(candidates, count.max(1), self.seed)
    }
}

/// Finds the successor of each earlier victim: the pod with the same name, or else a newer pod of the same workload.
fn successors(earlier: &[Victim], mut now: Vec<Victim>) -> Vec<Victim> {
    now.sort_by_key(|victim| std::cmp::Reverse(victim.pod.creation_timestamp()));
    let successor = |old: &Victim| {
        let is_same = |victim: &Victim| victim.workload == old.workload && victim.pod.name_any() == old.pod.name_any();
        let is_newer = |victim: &Victim| {
            victim.workload == old.workload && victim.pod.creation_timestamp() > old.pod.creation_timestamp()
        };
        let keeps_names = old.workload.kind == "StatefulSet";
        let index = now.iter().position(is_same).or_else(|| now.iter().position(is_newer).filter(|_| !keeps_names))?;
        Some(now.remove(index))
    };
    earlier.iter().filter_map(successor).collect()
}

/// Chooses `count` of the candidates by the seed, preferring ready pods.
fn choose(mut candidates: Vec<Victim>, count: usize, seed: Seed) -> Result<Vec<Victim>, NotYet> {
    if candidates.len() < count {
        return Err(not_yet!("{} of {count} such pods run and can be hit", candidates.len()));
    }
    let first = seed.within("victim", 0..=candidates.len() as u32 - 1);
    candidates.rotate_left(first as usize);
    candidates.sort_by_key(|candidate| !is_ready(&candidate.pod));
    candidates.truncate(count);
    Ok(candidates)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn the_same_pod_is_that_of_its_name_or_else_the_newest_replacement() {
        for (kind, now, expected) in [
            ("Deployment", [("a", 1), ("b", 5)], Some("a")),
            ("Deployment", [("b", 1), ("c", 5)], Some("c")),
            ("Deployment", [("b", 1), ("c", 1)], None),
            ("StatefulSet", [("b", 5), ("c", 6)], None),
        ] {
            let victim = |(name, second): (&str, u8)| {
                let pod =
                    json!({"metadata": {"name": name, "creationTimestamp": format!("2026-01-01T00:00:0{second}Z")}});
                Victim {
                    workload: WorkloadRef::new(kind, "shop", "web"),
                    pod: Arc::new(serde_json::from_value(pod).unwrap()),
                    container: None,
                }
            };
            let found = successors(&[victim(("a", 1))], now.map(victim).into());
            assert_eq!(found.first().map(|victim| victim.pod.name_any()).as_deref(), expected, "{kind} {now:?}");
        }
    }
}
