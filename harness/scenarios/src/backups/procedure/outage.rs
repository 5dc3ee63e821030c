//! Runs the backups of a store while all its servers are down. No Job may destroy the last good backup, or report
//! success. For example, `pg_dump | gzip` wrongly reports success unless `pipefail` is set.

use super::Backups;
use crate::backups::damaged::{BackupsRestored, INCOMPLETE_BACKUP_REPORTED};
use gauntlet_checks::backup_survival::{BACKUP_SURVIVES, Survival};
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_cluster::ready;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kinds::crash::CrashContainer;
use gauntlet_faults::pods::ContainerId;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::Store;
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::{Check, CheckResult, Control, Proof};
use gauntlet_stores::driver::Members;
use kube::ResourceExt;

/// Runs the backups while the servers are down. Call this after a successful restore, which proves that the backup
/// works without the fault. Returns whether the procedure can continue: no check has failed, and the system is steady
/// again.
///
/// # Errors
/// Gauntlet could not take a step.
pub async fn back_up_without_servers<'a>(ctx: &'a ScenarioContext, backups: &dyn Backups<'a>) -> Result<bool, Error> {
    if !ctx.cluster().capabilities().contains(&Capability::CrashContainer) {
        ctx.note("no backup is tried while the servers are down: this cluster cannot keep containers down");
        return Ok(true);
    }
    for store in backups.stores() {
        if !backups.needs_servers(store) {
            ctx.note(format!("no backup is tried while {} is down: no Job needs its servers", store.name.value));
        } else if !back_up_during_outage(ctx, backups, store).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn back_up_during_outage<'a>(
    ctx: &'a ScenarioContext,
    backups: &dyn Backups<'a>,
    store: &Store,
) -> Result<bool, Error> {
    let check = backups.check(store, INCOMPLETE_BACKUP_REPORTED).when(Situation::PodDown(store.workload.value.clone()));
    let before = backups.list().await?;
    let observe = async {
        let has_failed_safely = backups.take_without_servers(store, &check).await?;
        let survival = Survival { check: check.named(BACKUP_SURVIVES), before, after: backups.list().await? };
        let has_survived = !ctx.check_input(survival).results.iter().any(CheckResult::is_failed);
        Ok(has_failed_safely && has_survived)
    };
    let control = Control::from(Proof::Shown(BackupsRestored.into()));
    let observed = ctx.with_faults(crashes(&Members::new(ctx, store)?), &control, observe).await?;
    let steady = Check { subject: None, ..check.named(STEADY_STATE) };
    let within = ctx.overlay_contract().contract.steady_state.within.0;
    Ok(observed.is_some() && ctx.check_steady_state(&steady, within).await && observed == Some(true))
}

fn crashes(members: &Members<'_>) -> Vec<CrashContainer> {
    let names = members.pods().into_iter().filter(|pod| ready::is_ready(pod)).map(|pod| pod.name_any());
    names.map(|pod| CrashContainer::new(ContainerId::new(members.namespace(), &pod, members.container(&pod)))).collect()
}
