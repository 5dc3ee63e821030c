//! Samples what a release has changed: settings, pods, and what a new client finds in the stores.

use super::{Cue, Moment};
use crate::clients::checks::LossNotJudged;
use crate::experiments::eviction::spare_node;
use crate::experiments::replacement::configuration::Configuration;
use crate::experiments::replacement::new_client::{connect, has_own_dataset};
use crate::experiments::replacement::{old_pods, stale};
use gauntlet_checks::experiment::recording::{Login, ReleaseChanges};
use gauntlet_checks::input::Read;
use gauntlet_checks::judge::Persistence;
use gauntlet_checks::releases::ChangedTemplate;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_stores::dataset::TestDataset;
use gauntlet_stores::driver::{self, Members};
use std::time::Duration;

/// How long a store may take until clients can read everything.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);

pub(super) async fn changes(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let mut removed = workloads(ctx.deployed_objects());
    let before = Configuration::read(ctx).await?;
    let old_pods = ctx.view().snapshot();
    if !cue.reach(Moment::Recovered).await {
        return Ok(());
    }
    let now = Configuration::read(ctx).await?;
    let pods = ctx.view().snapshot();
    let release = ctx.next_release().unwrap_or(ctx.deployed_release());
    let current = workloads(&release.objects);
    removed.retain(|workload| !current.contains(workload));
    let template = |workload: &WorkloadRef| ChangedTemplate {
        kind: workload.kind.clone(),
        name: workload.name.clone(),
        fields: before.changed_template(&now, workload),
    };
    let kept = release.workloads.iter().filter(|workload| stale::has_old_pod(workload, &old_pods, &pods));
    let changes = ReleaseChanges {
        secrets: before.changed_secrets(&now),
        templates: ctx.workloads.iter().map(template).filter(|template| !template.fields.is_empty()).collect(),
        kept: kept.filter_map(|workload| stale::kept_workload(workload, &before, &now)).collect(),
        answering: old_pods::answered_by(&removed, &release.objects, &pods),
    };
    cue.stage.observe(|observed| observed.changes = Some(changes));
    Ok(())
}

/// If a release has come up and has changed a Secret, lets a new client log in to each store.
pub(super) async fn logins(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let before = Configuration::read(ctx).await?;
    if !cue.reach(Moment::Recovered).await {
        return Ok(());
    }
    let changed = before.changed_secrets(&Configuration::read(ctx).await?);
    let mut logins = Vec::new();
    if !changed.is_empty() && cue.stage.read(|reader| reader.interval.observed.is_release_up) {
        for store in Vec::from_iter(ctx.overlay_contract().stores()) {
            logins.push(login(ctx, store, connect(ctx, store).await?.err(), &changed)?);
        }
    }
    cue.stage.observe(|observed| observed.logins = Some(logins));
    Ok(())
}

/// Writes test data to the stores that keep data, and reads it with a new client after the recovery. A user who asks
/// for that expects it of every store with a PVC, whatever its settings are.
pub(super) async fn datasets(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let mut logins = Vec::new();
    let mut filled = Vec::new();
    for store in Vec::from_iter(ctx.overlay_contract().stores()) {
        let persistence = driver::for_store(store).tolerance(ctx.overlay_contract(), store).persistence;
        let is_expected = !cue.stage.experiment.recorder.is_built_in && !store.is_cache();
        match connect(ctx, store).await? {
            Ok(client) if has_own_dataset(store) && (is_expected || persistence != Persistence::Never) => {
                client.fill(1).await?;
                filled.push((store, Some(client.read().await?)));
            }
            Ok(_) => filled.push((store, None)),
            Err(message) => logins.push(Login { was_refused_before: true, ..login(ctx, store, Some(message), &[])? }),
        }
    }
    let before = Configuration::read(ctx).await?;
    if !cue.reach(Moment::Recovered).await {
        return Ok(());
    }
    let changed = before.changed_secrets(&Configuration::read(ctx).await?);
    for (store, data) in &filled {
        let client = connect(ctx, store).await?;
        let mut login = login(ctx, store, client.as_ref().err().cloned(), &changed)?;
        match (&client, data) {
            (Ok(client), Some(data)) => login.read = Some(read_back(ctx, store, client, data).await),
            (Ok(_), None) if has_own_dataset(store) && !cue.stage.experiment.recorder.is_built_in => {
                let why = LossNotJudged { store: store.name.value.clone(), is_cache: true };
                ctx.record_gap(Subject::entry("`data-kept`"), why.into());
            }
            _ => {}
        }
        logins.push(login);
    }
    cue.stage.observe(|observed| observed.datasets = Some(logins));
    Ok(())
}

fn login(ctx: &ScenarioContext, store: &Store, refusal: Option<NotYet>, changed: &[String]) -> Result<Login, Error> {
    let members = Members::new(ctx, store)?;
    Ok(Login {
        store: store.name.value.clone(),
        namespace: members.namespace().to_owned(),
        pods: members.names().into_iter().collect(),
        refusal: refusal.map(|refusal| refusal.0),
        was_refused_before: false,
        changed: changed.to_vec(),
        read: None,
    })
}

/// Reads the store until it holds what was read `before`, or the time is up.
async fn read_back(ctx: &ScenarioContext, store: &Store, dataset: &TestDataset<'_>, before: &Snapshot) -> Read {
    let look = async || {
        let read = Read::new(before, dataset.dump().await.map_err(|why| why.to_string()));
        let is_same = read.compare().is_ok_and(|comparison| comparison.is_same());
        if is_same { Ok(read) } else { Err(read) }
    };
    let what = format!("{} to have everything", store.name.as_str());
    ctx.poll_until(&what, SETTLES_WITHIN, look).await.unwrap_or_else(|late| late.last_seen)
}

pub(super) async fn spare_node(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let before = ctx.view().snapshot();
    if cue.reach(Moment::Recovered).await {
        let found = spare_node::rollouts(ctx, &before);
        cue.stage.observe(|observed| observed.on_spare_node = Some(found));
    }
    Ok(())
}
