//! Runs the documented backup while every server of the store is down. It must not report success or leave a file
//! that looks like a backup, as `pg_dump | gzip` without `pipefail` does.

use super::damaged::{BackupsRestored, INCOMPLETE_BACKUP_REPORTED};
use super::faulty::checks;
use super::faulty::trial::attempt;
use super::take::{self, Target};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::ready::pods_of;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::{Control, Error, Proof, Situation};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;
use std::sync::Arc;

/// Call it after a backup was restored, which is the control. Returns whether the scenario can go on: no
/// incomplete backup was left, and the system is steady again.
///
/// # Errors
/// A harness error.
pub async fn back_up_without_servers(ctx: &ScenarioContext, target: Target<'_>) -> Result<bool, Error> {
    let workload = ctx.deployment().workload(&target.store.workload.value);
    let workload = workload.ok_or_else(|| Error::harness("the store has no workload"))?;
    let servers = pods_of(workload, &ctx.view().snapshot());
    let job = format!("gauntlet-{}-outage", ctx.slug());
    if !ctx.cluster().capabilities().contains(&HoldContainer::NEEDS) {
        ctx.note("no backup is tried while the servers are down: this cluster cannot keep containers down");
        return Ok(true);
    }
    if mounts_data(&take::job(ctx, target, &job).await?, &servers, &target.backup.claim) {
        ctx.note("no backup is tried while the servers are down: the job mounts their volume, and may not need them");
        return Ok(true);
    }
    let hold =
        |pod: &Arc<Pod>| HoldContainer::new(&workload.namespace.value, pod.name_any(), workload.main_container());
    let situation = Situation::PodDown(workload.name.value.clone());
    let check = target.check(ctx, INCOMPLETE_BACKUP_REPORTED).when(situation.clone());
    let observe = async {
        let (ended, entries) = attempt(ctx, target, &job).await?;
        let left = checks::named_like_backups(&target.patterns(), &entries);
        let result = checks::incomplete(&check, ended.as_ref(), Ok(left), target.backup.within.0);
        let is_refused = !result.is_broken();
        ctx.record(result);
        Ok(is_refused)
    };
    let control = Control::from(Proof::Shown(BackupsRestored.into()));
    let observed = ctx.with_faults(servers.iter().map(hold).collect(), &control, observe).await?;
    let steady = ctx.check(STEADY_STATE, target.promise()).when(situation);
    let within = ctx.deployment().contract.steady_state.within.0;
    Ok(observed == Some(true) && ctx.check_steady_state(&steady, within).await)
}

/// Whether the Job mounts a claim of a server, other than the claim for backups.
fn mounts_data(job: &Value, servers: &[Arc<Pod>], backups: &str) -> bool {
    let volumes = servers.iter().flat_map(|pod| &pod.spec).flat_map(|spec| spec.volumes.iter().flatten());
    let mut claims = volumes.flat_map(|volume| &volume.persistent_volume_claim).map(|it| it.claim_name.as_str());
    let mounted = || job["spec"]["template"]["spec"]["volumes"].as_array().into_iter().flatten();
    claims.any(|claim| claim != backups && mounted().any(|it| it["persistentVolumeClaim"]["claimName"] == claim))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_job_with_the_data_volume_can_work_without_a_server() {
        let volume = |claim: &str| json!({"name": claim, "persistentVolumeClaim": {"claimName": claim}});
        let server = json!({"spec": {"containers": [], "volumes": [volume("data"), volume("backups")]}});
        let servers = [Arc::new(serde_json::from_value(server).unwrap())];
        for (claim, expected) in [("data", true), ("backups", false), ("scratch", false)] {
            let job = json!({"spec": {"template": {"spec": {"volumes": [volume(claim)]}}}});
            assert_eq!(mounts_data(&job, &servers, "backups"), expected, "{claim}");
        }
    }
}
