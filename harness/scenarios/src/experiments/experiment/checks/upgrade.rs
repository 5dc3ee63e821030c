//! The checks of an upgrade from the previous release.

use crate::clients::SERVED;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use crate::experiments::replacement::configuration::Configuration;
use crate::experiments::replacement::new_client::{ACCESS_KEPT, OldClientsRefused, check_access};
use crate::experiments::replacement::old_pods::answering;
use crate::experiments::replacement::{immutable, stale};
use gauntlet_checks::kinds::MANIFESTS_ACCEPTED;
use gauntlet_checks::releases::SERVED_BY_RELEASE;
use gauntlet_cluster::apply::{self, Refusal};
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::startup::NotAccepted;
use gauntlet_findings::Error;
use gauntlet_manifests::sync;
use gauntlet_model::Situation;
use gauntlet_recording::{Subject, check_kinds};
use serde_json::Value;
use std::collections::BTreeMap;

check_kinds! {
    SETTINGS_IN_EFFECT = "settings-in-effect", "pods run with the ConfigMaps and Secrets of the new release";
}

/// Prepares the next release, and returns whether the API would accept all of it.
pub async fn release_accepted(ctx: &ScenarioContext, promise: &str) -> Result<bool, Error> {
    let release = ctx.next_release()?;
    ctx.prepare_release(release).await?;
    let refusals = ctx.release_refusals(release).await?;
    let explained = |refusal: Refusal| {
        let message = immutable::explained(&refusal, ctx.deployed_objects(), &release.objects);
        (refusal.object, message.unwrap_or(refusal.message))
    };
    let messages: BTreeMap<String, String> = refusals.into_iter().map(explained).collect();
    if messages.is_empty() {
        return Ok(true);
    }
    ctx.without_fault();
    let check = ctx.check(MANIFESTS_ACCEPTED, promise).when(Situation::Upgraded);
    Ok(ctx.check_step(&check, Err(NotAccepted { messages }.into())))
}

pub async fn release_in_effect(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let release = ctx.next_release()?;
    let previous = ctx.deployed_objects();
    let configuration = Configuration::read(ctx).await?;
    let snapshot = ctx.view().snapshot();
    moments.healed().await?;
    let is_up = moments.may_recover();
    if is_up {
        turn.experiment.fleet.await_services(SERVED).await?;
    }
    moments.recovered().await?;
    let mut removed_workloads = workloads(previous);
    removed_workloads.retain(|workload| !workloads(&release.objects).contains(workload));
    ctx.check_input(answering(
        turn.check(SERVED_BY_RELEASE),
        &removed_workloads,
        &release.objects,
        &ctx.view().snapshot(),
    ));
    if !is_up {
        return Ok(check_immutable_fields(turn, previous).await?);
    }
    ctx.check_step(&turn.check(MANIFESTS_ACCEPTED), Ok(()));
    let now = Configuration::read(ctx).await?;
    check_stores(turn, &configuration.changed_secrets(&now)).await?;
    let pods = ctx.view().snapshot();
    let kept: Vec<&WorkloadRef> =
        release.workloads.iter().filter(|workload| stale::has_old_pod(workload, &snapshot, &pods)).collect();
    ctx.check_input(stale::kept_pods(turn.check(SETTINGS_IN_EFFECT), &kept, &configuration, &now));
    Ok(())
}

/// Checks the stores after an upgrade. Running clients keep their old credentials, so if any Secrets have `changed`, a
/// new client logs in to each store. If a store now refuses the client that was already running, the store's data is
/// reported as not tested.
async fn check_stores(turn: &Turn<'_>, changed: &[String]) -> Result<(), Error> {
    let ctx = turn.experiment.ctx;
    let stores: Vec<_> = ctx.overlay_contract().stores().filter(|_| !changed.is_empty()).collect();
    for store in stores {
        check_access(ctx, &turn.check(ACCESS_KEPT), store, changed).await?;
    }
    for result in ctx.results().into_iter().filter(|result| result.finding.is::<OldClientsRefused>()) {
        ctx.cannot_test(Subject::store(result.check.subject_name()), result.finding);
    }
    Ok(())
}

/// Reports which immutable fields keep a release from being rolled out. Helm's own error only repeats the API server's
/// message, which does not name the changed fields.
async fn check_immutable_fields(turn: &Turn<'_>, previous: &[Value]) -> Result<(), Error> {
    let ctx = turn.experiment.ctx;
    let release = ctx.next_release()?;
    let updated = release.objects.iter().filter(|object| !sync::is_hook(object));
    let updated: Vec<Value> = updated.cloned().collect();
    let refusals = apply::refusals(ctx.access(), &ctx.run, updated).await?;
    let explained =
        |refusal: &Refusal| Some((refusal.object.clone(), immutable::explained(refusal, previous, &release.objects)?));
    let messages: BTreeMap<String, String> = refusals.iter().filter_map(explained).collect();
    if !messages.is_empty() {
        ctx.check_step(&turn.check(MANIFESTS_ACCEPTED), Err(NotAccepted { messages }.into()));
    }
    Ok(())
}
