//! Rolls a Deployment back to the pod template of its previous revision. The template is taken from the old ReplicaSets
//! that the Deployment retains, so a rollback is possible exactly when `kubectl rollout undo` would work.

use gauntlet_cluster::access::{Access, error_message};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding, findings};
use k8s_openapi::api::apps::v1::{Deployment, ReplicaSet};
use kube::ResourceExt;
use kube::api::{Api, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

findings! {
    NoRollback { is_paused: bool } = "no-rollback"
        => if *is_paused { "it is paused" } else { "no rollout history found" };
}

/// The annotation with the revision that a ReplicaSet was created or last used for.
const REVISION: &str = "deployment.kubernetes.io/revision";

/// The label that distinguishes the pods of different ReplicaSets. It is not one of the Deployment's own labels.
const HASH: &str = "pod-template-hash";

/// Rolls a Deployment back. Returns a finding if a rollback is not possible.
pub async fn roll_back(access: &Access, namespace: &str, name: &str) -> Result<Option<Finding>, Error> {
    let request_error =
        |error: &kube::Error| Error::harness(format!("cannot roll back {namespace}/{name}: {}", error_message(error)));
    let api: Api<Deployment> = Api::namespaced(access.client.clone(), namespace);
    let deployment = api.get(name).await.map_err(|error| request_error(&error))?;
    let sets: Api<ReplicaSet> = Api::namespaced(access.client.clone(), namespace);
    let sets = sets.list(&ListParams::default()).await.map_err(|error| request_error(&error))?;
    let template = match template_before(&deployment, &sets.items) {
        Ok(template) => template,
        Err(why) => return Ok(Some(why)),
    };
    let patch = json!([{"op": "replace", "path": "/spec/template", "value": template}]);
    let patch = serde_json::from_value(patch).with_context(|| "cannot build the rollback patch")?;
    api.patch(name, &PatchParams::default(), &Patch::Json::<()>(patch)).await.map_err(|error| request_error(&error))?;
    Ok(None)
}

/// The ReplicaSets of a Deployment, the latest revision first.
fn revisions<'a>(deployment: &Deployment, sets: impl IntoIterator<Item = &'a ReplicaSet>) -> Vec<&'a ReplicaSet> {
    let revision = |set: &ReplicaSet| set.annotations().get(REVISION).and_then(|number| number.parse::<i64>().ok());
    let uid = deployment.uid();
    let is_owned = |set: &&ReplicaSet| set.owner_references().iter().any(|owner| Some(&owner.uid) == uid.as_ref());
    let mut sets: Vec<&ReplicaSet> = sets.into_iter().filter(is_owned).filter(|set| revision(set).is_some()).collect();
    sets.sort_by_key(|set| std::cmp::Reverse(revision(set)));
    sets
}

/// The pod template of the previous revision, or why a rollback is not possible.
fn template_before(deployment: &Deployment, sets: &[ReplicaSet]) -> Result<Value, Finding> {
    if deployment.spec.as_ref().is_some_and(|spec| spec.paused == Some(true)) {
        return Err(NoRollback { is_paused: true }.into());
    }
    let before = revisions(deployment, sets).get(1).and_then(|set| set.spec.as_ref()?.template.clone());
    let mut template = json!(before.ok_or(Finding::from(NoRollback { is_paused: false }))?);
    if let Some(labels) = template["metadata"]["labels"].as_object_mut() {
        labels.remove(HASH);
    }
    Ok(template)
}

/// Whether the Deployment is within its `revisionHistoryLimit`. Its controller deletes older revisions once a rollout
/// is complete.
pub fn is_trimmed<'a>(deployment: &Deployment, sets: impl IntoIterator<Item = &'a ReplicaSet>) -> bool {
    let limit = deployment.spec.as_ref().and_then(|spec| spec.revision_history_limit).unwrap_or(10);
    let old = revisions(deployment, sets).len().saturating_sub(1);
    old <= usize::try_from(limit).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deployment(spec: Value) -> Deployment {
        let mut deployment = json!({"metadata": {"name": "web", "uid": "u"}, "spec": {"selector": {}, "template": {}}});
        deployment["spec"].as_object_mut().unwrap().extend(spec.as_object().unwrap().clone());
        serde_json::from_value(deployment).unwrap()
    }

    fn set(revision: &str, owner: &str) -> ReplicaSet {
        let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": owner});
        let labels = json!({"app": "web", HASH: revision});
        let container = json!({"name": "web", "image": format!("web:{revision}")});
        let set = json!({
            "metadata": {"annotations": {REVISION: revision}, "ownerReferences": [owner]},
            "spec": {"selector": {}, "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}},
        });
        serde_json::from_value(set).unwrap()
    }

    #[test]
    fn the_template_is_that_of_the_second_latest_revision() {
        let sets = [set("9", "u"), set("11", "u"), set("10", "u"), set("12", "other")];
        let template = template_before(&deployment(json!({})), &sets).unwrap();
        assert_eq!(template["spec"]["containers"][0]["image"], "web:10");
        assert_eq!(template["metadata"]["labels"], json!({"app": "web"}));
    }

    #[test]
    fn without_an_older_revision_there_is_nothing_to_go_back_to() {
        let sets = [set("2", "u"), set("1", "other")];
        assert_eq!(template_before(&deployment(json!({})), &sets), Err(NoRollback { is_paused: false }.into()));
        let sets = [set("2", "u"), set("1", "u")];
        assert_eq!(
            template_before(&deployment(json!({"paused": true})), &sets),
            Err(NoRollback { is_paused: true }.into())
        );
    }

    #[test]
    fn a_history_is_trimmed_once_it_has_as_many_old_revisions_as_it_may() {
        let sets = [set("2", "u"), set("1", "u")];
        for (limit, expected) in
            [(json!({}), true), (json!({"revisionHistoryLimit": 1}), true), (json!({"revisionHistoryLimit": 0}), false)]
        {
            assert_eq!(is_trimmed(&deployment(limit.clone()), &sets), expected, "{limit}");
        }
    }
}
