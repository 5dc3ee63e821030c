//! Finds the pods that have a role at this moment.

use super::stage::Stage;
use crate::schedule::Target;
use gauntlet_cluster::ready::{is_finished, is_ready};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Error, Seed};
use gauntlet_engine::{DeploymentContext, ScenarioContext};
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

/// A pod that a fault hits.
#[derive(Debug, Clone)]
pub struct Victim {
    pub workload: WorkloadRef,
    pub pod: Arc<Pod>,
    /// The container that is meant, unless that is the main one.
    pub container: Option<String>,
}

impl Victim {
    pub fn node(&self) -> Option<&String> {
        self.pod.spec.as_ref()?.node_name.as_ref()
    }

    /// The target that names this pod.
    pub(super) fn target(&self) -> Target {
        Target::Pod(format!("{}/{}", self.workload.namespace, self.pod.name_any()))
    }

    fn has_address(&self) -> bool {
        !is_finished(&self.pod) && self.pod.status.as_ref().is_some_and(|status| status.pod_ip.is_some())
    }

    pub(super) fn is_running(&self) -> bool {
        let mut containers = self.pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
        containers.any(|container| container.state.as_ref().is_some_and(|state| state.running.is_some()))
    }
}

/// The name of a workload in a schedule. It has the namespace only if another one has a workload of that name.
pub fn name_in(ctx: &DeploymentContext, namespace: &str, name: &str) -> String {
    let is_ambiguous = ctx.workloads.iter().any(|other| other.name == name && other.namespace != namespace);
    if is_ambiguous { format!("{namespace}/{name}") } else { name.to_owned() }
}

/// As [`name_in`].
pub fn name_of(ctx: &ScenarioContext, workload: &WorkloadRef) -> String {
    name_in(ctx, &workload.namespace, &workload.name)
}

/// As [`name_in`], for the workload of a store.
pub fn name_of_store(members: Members<'_>) -> String {
    name_in(members.ctx, members.namespace(), &members.workload.name)
}

fn is_named(written: &str, namespace: &str, name: &str) -> bool {
    written == name || written.split_once('/') == Some((namespace, name))
}

/// The workload with this name; of several, a long-running one.
///
/// # Errors
/// The overlay has none.
pub fn workload(ctx: &ScenarioContext, name: &str) -> Result<WorkloadRef, Error> {
    let all = ctx.current_workloads();
    let deployed = all.iter().filter(|it| is_named(name, &it.namespace, &it.name));
    let listed =
        || ctx.deployment().workload(name).map(|it| WorkloadRef::new(it.kind.as_str(), it.namespace.as_str(), name));
    let found = deployed.min_by_key(|it| !it.is_serving()).cloned().or_else(listed);
    found.ok_or_else(|| Error::input(format!("this overlay has no workload {name}")))
}

/// The store whose data the workload's pods have.
pub fn store_of<'a>(ctx: &'a ScenarioContext, workload: &WorkloadRef) -> Option<&'a Store> {
    let deployment = ctx.deployment();
    deployment.workload(&workload.name).filter(|entry| entry.namespace.value == workload.namespace)?;
    deployment.stores().find(|store| store.runs_in(&workload.name))
}

/// The workload, and the others of its store.
pub(super) fn members(ctx: &ScenarioContext, workload: &WorkloadRef) -> Vec<WorkloadRef> {
    let entries = store_of(ctx, workload).into_iter().flat_map(|store| ctx.deployment().workloads_of(store));
    let others = entries.filter(|entry| entry.name.value != workload.name);
    let others = others.map(|it| WorkloadRef::new(it.kind.as_str(), it.namespace.as_str(), it.name.as_str()));
    std::iter::once(workload.clone()).chain(others).collect()
}

/// The pods of a workload that are not terminating. Names of replicas are random, so they are sorted by ordinal or
/// else by node.
pub(super) fn pods(ctx: &ScenarioContext, workload: &WorkloadRef) -> Vec<Victim> {
    let snapshot = ctx.view().snapshot();
    let mut pods: Vec<&Arc<Pod>> =
        workload.pods(&snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none()).collect();
    pods.sort_by_key(|pod| (pod.spec.as_ref().map(|spec| (&spec.hostname, &spec.node_name)), &pod.metadata.name));
    pods.into_iter().map(|pod| Victim { workload: workload.clone(), pod: pod.clone(), container: None }).collect()
}

/// The names of the pods that accept the writes of a workload's store.
///
/// # Errors
/// The members do not say.
pub(super) async fn primaries(stage: &Stage<'_>, workload: &WorkloadRef) -> Result<Vec<String>, String> {
    let ctx = stage.ctx;
    let store = store_of(ctx, workload);
    // Where nothing changes the roles, the primary stays in the store's first workload.
    let is_fixed = |it: &Store| replicated::election(ctx.deployment(), it).is_none_or(|by| by == Election::None);
    let mut eligible = members(ctx, workload);
    eligible.retain(|it| store.is_none_or(|store| !is_fixed(store) || store.workload.value == it.name));
    if let [only] = &eligible[..]
        && only.counts(&ctx.view().snapshot()).map_or(only.kind == "Pod", |(_, wanted)| wanted == 1)
    {
        return Ok(pods(ctx, only).iter().map(|it| it.pod.name_any()).collect());
    }
    let found = question(stage, workload)?.status().await.primaries();
    if found.is_empty() { Err(format!("no member of {} is a primary", workload.name)) } else { Ok(found) }
}

/// Asks the store of a workload.
fn question<'a>(stage: &'a Stage<'_>, workload: &WorkloadRef) -> Result<Question<'a>, String> {
    let store = store_of(stage.ctx, workload);
    let store = store.ok_or_else(|| format!("{} runs no store that clients can use", workload.name))?;
    Ok(Question::new(Members::new(stage.ctx, store).map_err(|error| error.message)?).through(&stage.fleet))
}

/// The Sentinels of a workload's store, each with its container.
async fn sentinels(stage: &Stage<'_>, workload: &WorkloadRef) -> Result<Vec<Victim>, String> {
    let status = question(stage, workload)?.in_full().status().await;
    let workloads = stage.ctx.current_workloads();
    let near = workloads.iter().filter(|other| other.namespace == workload.namespace);
    let with_container = |victim: Victim| {
        let sentinel = status.sentinels.iter().find(|sentinel| sentinel.pod == victim.pod.name_any())?;
        Some(Victim { container: Some(sentinel.container.clone()), ..victim })
    };
    Ok(near.flat_map(|other| pods(stage.ctx, other)).filter_map(with_container).collect())
}

/// The search for the victims of one target.
pub(super) struct Search<'a> {
    pub stage: &'a Stage<'a>,
    pub seed: Seed,
    /// The victims of the fault that a `same-pod` names.
    pub earlier: Vec<Victim>,
    /// Whether the fault can hit a pod.
    pub is_free: &'a (dyn Fn(&Victim) -> bool + Sync),
}

impl Search<'_> {
    /// # Errors
    /// No pod has the role now.
    pub async fn find(&self, target: &Target) -> Result<Vec<Victim>, String> {
        let ctx = self.stage.ctx;
        let workload = target.workload().map(|name| workload(ctx, name)).transpose().map_err(|error| error.message)?;
        let workloads = match (target, &workload) {
            (Target::Primary(_) | Target::Replica(_) | Target::Majority(_), Some(workload)) => members(ctx, workload),
            (_, Some(workload)) => vec![workload.clone()],
            (_, None) => ctx.current_workloads().to_vec(),
        };
        let mut candidates: Vec<Victim> = match (target, &workload) {
            (Target::MostSentinels(_), Some(workload)) => sentinels(self.stage, workload).await?,
            _ => workloads.iter().flat_map(|it| pods(ctx, it)).collect(),
        };
        let majority = candidates.len().div_ceil(2);
        match (target, &workload) {
            (Target::Node(_), _) => return Ok(vec![]),
            (Target::SamePod(_), _) => candidates = successors(&self.earlier, candidates),
            (Target::Pod(name), _) => {
                candidates.retain(|it| is_named(name, &it.workload.namespace, &it.pod.name_any()))
            }
            (Target::Primary(_) | Target::Replica(_), Some(workload)) => {
                let primaries = primaries(self.stage, workload).await?;
                candidates.retain(|it| primaries.contains(&it.pod.name_any()) == matches!(target, Target::Primary(_)));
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

/// For each earlier victim the pod of its name, or else one of its workload that was created later.
fn successors(earlier: &[Victim], mut now: Vec<Victim>) -> Vec<Victim> {
    now.sort_by_key(|it| std::cmp::Reverse(it.pod.creation_timestamp()));
    let successor = |old: &Victim| {
        let is_same = |it: &Victim| it.workload == old.workload && it.pod.name_any() == old.pod.name_any();
        let is_newer =
            |it: &Victim| it.workload == old.workload && it.pod.creation_timestamp() > old.pod.creation_timestamp();
        let keeps_names = old.workload.kind == "StatefulSet";
        let place = now.iter().position(is_same).or_else(|| now.iter().position(is_newer).filter(|_| !keeps_names))?;
        Some(now.remove(place))
    };
    earlier.iter().filter_map(successor).collect()
}

/// So many of the candidates by the seed, ready ones first.
fn choose(mut candidates: Vec<Victim>, count: usize, seed: Seed) -> Result<Vec<Victim>, String> {
    if candidates.len() < count {
        return Err(format!("{} of {count} such pods run and can be hit", candidates.len()));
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
            assert_eq!(found.first().map(|it| it.pod.name_any()).as_deref(), expected, "{kind} {now:?}");
        }
    }
}
