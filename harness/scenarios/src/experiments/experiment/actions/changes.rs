//! The `apply`, `patch`, `scale` and `delete` actions. Each records how to revert its change.

use super::attempts::{ActionResult, Unmet, compare};
use super::objects::{Selection, description};
use crate::experiments::experiment::reversals::{Reversal, await_seen};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::schedule::{Action, Change, PatchType};
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::apply::{self, NotApplied};
use gauntlet_cluster::ownership;
use gauntlet_faults::victims;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use kube::ResourceExt;
use kube::api::{DeleteParams, DynamicObject, Patch, PatchParams};
use serde_json::json;
use std::time::Duration;

/// The message with which the API has refused a change, if it has.
type Refusal = Option<String>;

/// Changes each object in turn.
pub(super) async fn change(
    experiment: &RunningExperiment<'_>,
    action: &Action,
    change: &Change,
) -> Result<ActionResult, Error> {
    for written in action.objects() {
        let selection = Selection::new(experiment.ctx, written).await?;
        let what = description(&selection.object);
        let found = changeable(experiment, &selection).await?;
        let refusal = match action {
            Action::Apply(_) if found.is_empty() => create(experiment, &selection).await?,
            _ if found.is_empty() => return Ok(Err(Unmet(format!("there is no {what}")))),
            Action::Delete(_) => delete(experiment, &selection, &found).await?,
            _ => patch(experiment, &selection, &found, change.patch_type).await?,
        };
        let ending = match (refusal, &change.refused) {
            (None, None) if matches!(action, Action::Delete(_)) => {
                await_gone(experiment, &selection, &found, action.retry_limits().timeout).await
            }
            (None, None) => Ok(()),
            (None, Some(_)) => Err(Unmet(format!("the API has accepted the change of {what}"))),
            (Some(message), None) => Err(Unmet(format!("the API has refused the change: {message}"))),
            (Some(message), Some(expected)) => {
                compare(json!({"refused": expected}), &json!({"refused": message}), &experiment.ctx.redactor)
                    .map_err(|diff| Unmet(format!("the API has refused the change for another reason\n{diff}")))
            }
        };
        if ending.is_err() {
            return Ok(ending);
        }
    }
    Ok(Ok(()))
}

pub(super) async fn scale(
    experiment: &RunningExperiment<'_>,
    workload: &str,
    replicas: u16,
) -> Result<ActionResult, Error> {
    let workload = victims::workload(experiment.ctx, workload)?;
    if !["Deployment", "StatefulSet", "ReplicaSet", "ReplicationController"].contains(&workload.kind.as_str()) {
        return Err(Error::input(format!("cannot scale {}, which is a {}", workload.name, workload.kind)));
    }
    let metadata = json!({"name": workload.name, "namespace": workload.namespace});
    let resource = json!({"kind": workload.kind, "metadata": metadata, "spec": {"replicas": replicas}});
    let settings = Change { resource, file: None, patch_type: None, refused: None, timeout: None };
    change(experiment, &Action::Patch(settings.clone()), &settings).await
}

/// The selected objects. On a cluster that has other users, the objects must belong to this run.
async fn changeable(experiment: &RunningExperiment<'_>, selection: &Selection) -> Result<Vec<DynamicObject>, Error> {
    let ctx = experiment.ctx;
    let found = selection.list().await?;
    for object in &found {
        let what = format!("{} {}", selection.kind(), object.name_any());
        if !ownership::may_change(ctx.access(), &ctx.run, object)
            .await
            .with_context(|| format!("cannot read {what}"))?
        {
            return Err(Error::input(format!("{what} is not changed, since it does not belong to this run")));
        }
    }
    Ok(found)
}

async fn create(experiment: &RunningExperiment<'_>, selection: &Selection) -> Result<Refusal, Error> {
    let ctx = experiment.ctx;
    match apply::apply_or_refusals(ctx.access(), &ctx.run, vec![selection.object.clone()]).await {
        Ok(_) => experiment.reversals.add(&selection.api, selection.name().unwrap_or_default(), Reversal::Delete),
        Err(NotApplied::Refused { refusals, .. }) => return Ok(refusals.into_iter().next().map(|first| first.message)),
        Err(NotApplied::Error(error)) => return Err(error),
    }
    Ok(None)
}

async fn patch(
    experiment: &RunningExperiment<'_>,
    selection: &Selection,
    found: &[DynamicObject],
    patch_type: Option<PatchType>,
) -> Result<Refusal, Error> {
    let fields = &selection.object;
    let patch = if patch_type == Some(PatchType::Strategic) { Patch::Strategic(fields) } else { Patch::Merge(fields) };
    let parameters = PatchParams::default().validation_strict();
    for before in found {
        let after = match selection.api.patch(&before.name_any(), &parameters, &patch).await {
            Ok(after) => after,
            Err(error) => return refusal(&error),
        };
        experiment.reversals.add(&selection.api, &before.name_any(), Reversal::of_patch(before, &after));
        await_seen(experiment.ctx, &after).await;
    }
    Ok(None)
}

async fn delete(
    experiment: &RunningExperiment<'_>,
    selection: &Selection,
    found: &[DynamicObject],
) -> Result<Refusal, Error> {
    for before in found {
        match selection.api.delete(&before.name_any(), &DeleteParams::background()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => return refusal(&error),
            Ok(_) => {}
        }
        if let Some(reversal) = Reversal::of_deletion(selection.kind(), before) {
            experiment.reversals.add(&selection.api, &before.name_any(), reversal);
        }
    }
    Ok(None)
}

/// Waits until the deleted objects are gone. A replacement with the same name counts as a different object.
async fn await_gone(
    experiment: &RunningExperiment<'_>,
    selection: &Selection,
    deleted: &[DynamicObject],
    within: Duration,
) -> ActionResult {
    let are_gone = async || {
        let now = selection.list().await.map_err(|error| error.message)?;
        let left = now.iter().find(|object| deleted.iter().any(|before| before.uid() == object.uid()));
        left.map_or(Ok(()), |left| Err(format!("{} still exists", left.name_any())))
    };
    let what = format!("{} to be deleted", description(&selection.object));
    experiment.ctx.poll_until(&what, within, are_gone).await.map_err(|late| Unmet(late.to_string()))
}

fn refusal(error: &kube::Error) -> Result<Refusal, Error> {
    match error {
        kube::Error::Api(_) => Ok(Some(error_message(error))),
        _ => Err(Error::harness(format!("the API does not answer: {}", error_message(error)))),
    }
}
