//! The placeholders that stand for pods.

use super::workloads;
use crate::experiments::experiment::roles;
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::schedule::{Step, WorkloadSet};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::dns_outage::owns_nodes;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::{self, Victim};
use gauntlet_findings::{Error, findings};
use gauntlet_stores::driver::watch;
use kube::ResourceExt;

findings! {
    NoReadyReplica = "no-ready-replica"
        => "not tested: a step with `replica`, since none of its workloads has a ready one";
    NoPodStarts = "no-pod-starts"
        => "not tested: pods that start during a DNS outage, since other workloads also use this cluster's DNS";
}

/// A turn for each pod of a workload and of the other workloads of its store: the primaries first, and then the rest in
/// an order that the seed chooses. A workload whose roles are not known has no primary.
pub async fn each(experiment: &RunningExperiment<'_>, step: &Step, name: &str) -> Result<Vec<Step>, Error> {
    let ctx = experiment.ctx;
    let workload = victims::workload(ctx, name)?;
    let primaries = roles::primaries(experiment, &workload).await.unwrap_or_default();
    let members = victims::members(ctx, &workload);
    let mut pods: Vec<(usize, Victim)> =
        members.iter().flat_map(|member| victims::pods(ctx, member)).enumerate().collect();
    if pods.is_empty() {
        return Err(Error::harness(format!("{name} has no pod")));
    }
    let rank = |index: &usize| ctx.seed.derive(&index.to_string()).0;
    pods.sort_by_key(|(index, victim)| (!primaries.contains(&victim.pod.name_any()), rank(index)));
    Ok(pods.iter().map(|(_, victim)| step.with_targets(|_| vec![victim.target()])).collect())
}

/// Chooses one pod of each workload of the set that has a controller. For a store, a replica is chosen, because a
/// restarted replica may wrongly assume that it is the first member of a new cluster. The pods are chosen before the
/// step begins, since the step's other faults may make a store's members unreachable.
pub async fn replicas(ctx: &ScenarioContext, step: &Step, set: WorkloadSet) -> Result<Vec<Step>, Error> {
    let primaries = watch::primaries(ctx).await?;
    let replica = |workload: &WorkloadRef| {
        let mut pods = victims::pods(ctx, workload);
        pods.retain(|victim| {
            workload.kind != "Pod" && is_ready(&victim.pod) && !primaries.contains(&victim.pod.name_any())
        });
        ctx.seed.choose(&workload.name, &pods).map(Victim::target)
    };
    let groups = workloads::groups(ctx, step, set).await?.unwrap_or_default();
    let mut turns: Vec<Vec<Target>> = groups.iter().map(|group| group.iter().filter_map(replica).collect()).collect();
    turns.retain(|targets| !targets.is_empty());
    if step.faults.iter().any(|timed| matches!(timed.fault, Fault::DnsOutage)) && !owns_nodes(ctx) {
        ctx.remark(NoPodStarts);
        turns.clear();
    }
    if !turns.is_empty() {
        return Ok(turns.iter().map(|targets| step.with_targets(|_| targets.clone())).collect());
    }
    let rest = step.with_faults_in_place(&[]);
    if rest.faults.is_empty() {
        ctx.remark(NoReadyReplica);
        return Ok(vec![]);
    }
    Ok(vec![rest])
}
