//! Reverts what the actions of a test have done to objects, the last change first.

use futures::FutureExt;
use gauntlet_cluster::access::{error_message, unless_missing};
use gauntlet_cluster::not_yet;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, DynamicObject, ObjectMeta, Patch, PatchParams, PostParams};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::time::Duration;

/// An object that a test has created gets this long to disappear, with all that it owns.
const GONE_WITHIN: Duration = Duration::from_secs(120);

/// Objects of these kinds cannot be recreated with their old state.
const UNIQUE_KINDS: [&str; 3] = ["Job", "Namespace", "PersistentVolumeClaim"];

/// What reverts one change.
pub(super) enum Reversal {
    Delete,
    /// Restores the patched fields to the values that they had before the first patch.
    Restore {
        changed: Value,
        before: Value,
    },
    Create(Box<DynamicObject>),
}

impl Reversal {
    /// The reversal of a patch. `after` is the API's response to the patch, so fields that the API has filled in are
    /// restored too.
    pub fn of_patch(before: &DynamicObject, after: &DynamicObject) -> Self {
        let before = writable(before);
        let mut changed = json!({});
        note_changes(&mut changed, &before, &writable(after));
        Self::Restore { changed, before }
    }

    /// The reversal of a deletion. `None` if a controller recreates the object, or if it cannot be recreated.
    pub fn of_deletion(kind: &str, before: &DynamicObject) -> Option<Self> {
        let ObjectMeta { name, namespace, labels, annotations, .. } = before.metadata.clone();
        let metadata = ObjectMeta { name, namespace, labels, annotations, ..ObjectMeta::default() };
        let is_replaceable = before.owner_references().is_empty() && !UNIQUE_KINDS.contains(&kind);
        is_replaceable.then(|| Self::Create(Box::new(DynamicObject { metadata, ..before.clone() })))
    }
}

/// The object without the fields that only the API server and controllers write.
fn writable(object: &DynamicObject) -> Value {
    let ObjectMeta { labels, annotations, finalizers, owner_references, .. } = object.metadata.clone();
    let mut fields = object.data.clone();
    fields["metadata"] =
        json!(ObjectMeta { labels, annotations, finalizers, owner_references, ..ObjectMeta::default() });
    fields["status"] = Value::Null;
    fields
}

/// Adds to `changed` the keys at which two values differ.
fn note_changes(changed: &mut Value, one: &Value, other: &Value) {
    let keys = [one, other].into_iter().filter_map(Value::as_object).flat_map(|fields| fields.keys());
    for key in keys.filter(|key| one.get(key) != other.get(key)) {
        note_changes(&mut changed[key], &one[key], &other[key]);
    }
}

/// The object's values at the keys of the patch. A list is taken whole.
fn earlier_values(patch: &Value, object: &Value) -> Value {
    match (patch, object) {
        (Value::Object(keys), Value::Object(_)) => {
            keys.iter().map(|(key, value)| (key.clone(), earlier_values(value, &object[key]))).collect()
        }
        _ => object.clone(),
    }
}

#[derive(Default)]
pub(super) struct Reversals(Mutex<Vec<(Api<DynamicObject>, String, Reversal)>>);

impl Reversals {
    /// Records how to revert a change of the named object. All patches of one object are reverted together, so that no
    /// intermediate version is rolled out again.
    pub fn add(&self, api: &Api<DynamicObject>, name: &str, reversal: Reversal) {
        let mut all = self.0.lock();
        let mut latest_first = all.iter_mut().rev();
        let last = latest_first.find(|(other, named, _)| other.resource_url() == api.resource_url() && named == name);
        match (last, reversal) {
            (Some((.., Reversal::Delete)), Reversal::Restore { .. }) => {}
            (Some((.., Reversal::Restore { changed, .. })), Reversal::Restore { changed: further, .. }) => {
                note_changes(changed, &Value::Null, &further);
            }
            (_, reversal) => all.push((api.clone(), name.to_owned(), reversal)),
        }
    }

    /// # Errors
    /// The API refuses a reversal, or an object does not disappear.
    pub async fn apply(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let all = std::mem::take(&mut *self.0.lock());
        for (api, name, reversal) in all.into_iter().rev() {
            let reverted = revert(ctx, &api, &name, reversal).boxed().await;
            reverted.map_err(|error| error.doing(format!("cannot revert what the test has done to {name}")))?;
        }
        Ok(())
    }
}

async fn revert(ctx: &ScenarioContext, api: &Api<DynamicObject>, name: &str, reversal: Reversal) -> Result<(), Error> {
    let message = |error: kube::Error| Error::harness(error_message(&error));
    match reversal {
        Reversal::Restore { changed, before } => {
            let patch = Patch::Merge(earlier_values(&changed, &before));
            match api.patch(name, &PatchParams::default(), &patch).await {
                Ok(restored) => await_seen(ctx, &restored).await,
                failed => unless_missing(failed).map_err(message)?,
            }
        }
        Reversal::Create(object) => match api.create(&PostParams::default(), &object).await {
            Ok(created) => await_seen(ctx, &created).await,
            Err(kube::Error::Api(status)) if status.code == 409 => {}
            Err(error) => return Err(message(error)),
        },
        Reversal::Delete => {
            unless_missing(api.delete(name, &DeleteParams::foreground()).await).map_err(message)?;
            let is_gone = async || match api.get_opt(name).await.map_err(message)? {
                Some(_) => Err(Error::harness("it still exists")),
                None => Ok(()),
            };
            let gone = ctx
                .poll_until(&format!("{name}, which the test has created, to be deleted"), GONE_WITHIN, is_gone)
                .await;
            gone.map_err(|late| late.last_seen)?;
        }
    }
    Ok(())
}

/// Waits until the watch cache has this version of a workload. A wait for its pods would otherwise check the previous
/// version.
pub(super) async fn await_seen(ctx: &ScenarioContext, changed: &DynamicObject) {
    let kind = changed.types.as_ref().map_or("", |types| &types.kind);
    if !["Deployment", "StatefulSet", "DaemonSet"].contains(&kind) {
        return;
    }
    let is_seen = |snapshot: &gauntlet_cluster::view::Snapshot| {
        let deployments = snapshot.deployments.iter().map(|workload| &workload.metadata);
        let stateful_sets = snapshot.stateful_sets.iter().map(|workload| &workload.metadata);
        let daemon_sets = snapshot.daemon_sets.iter().map(|workload| &workload.metadata);
        let mut all = deployments.chain(stateful_sets).chain(daemon_sets);
        let is_current =
            |seen: &ObjectMeta| seen.uid == changed.metadata.uid && seen.generation >= changed.metadata.generation;
        all.any(is_current).then_some(()).ok_or_else(|| not_yet!("the watch has not delivered it"))
    };
    // Ignore a timeout: something else may have deleted the workload, which the next step then sees.
    ctx.view().wait_for("the change to be seen", Duration::from_secs(10), ctx.progress(), is_seen).await.ok();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reversal_sets_only_what_has_changed() {
        let before = json!({"spec": {"replicas": 2, "ports": [1, 2]}, "data": {"a": "1"}});
        for (key, after, expected) in [
            ("spec", json!({"replicas": 5, "ports": [1, 2]}), json!({"replicas": 2})),
            ("spec", json!({"replicas": 2, "ports": [3], "alias": "a"}), json!({"ports": [1, 2], "alias": null})),
            ("data", json!({"b": "2"}), json!({"a": "1", "b": null})),
            ("data", Value::Null, json!({"a": "1"})),
            ("extra", json!({"b": 1}), Value::Null),
        ] {
            let mut object = before.clone();
            object[key] = after;
            let mut changed = json!({});
            note_changes(&mut changed, &before, &object);
            assert_eq!(earlier_values(&changed, &before), json!({key: expected}), "{object}");
        }
    }
}
