//! Object ownership on a shared cluster: Gauntlet owns only objects that carry a run label, and the
//! [volumes](crate::retained_volumes) that were provisioned for its PVCs.

use crate::access::{Access, RUN_LABEL, WithApiContext, error_message, run_of};
use crate::retained_volumes;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_recording::Seed;
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Preconditions};
use kube::discovery::verbs;
use kube::runtime::conditions::is_deleted;
use kube::runtime::wait::await_condition;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// Returns a namespace name that is unique to the run, such as `gauntlet-4f78-network-matrix` if `what` is
/// `network-matrix`. A name that would be too long is truncated and ends with a hash.
pub fn name(run: &str, what: &str) -> String {
    let name = format!("gauntlet-{}-{what}", short(run));
    if name.len() <= MAX_NAME_LENGTH {
        return name;
    }
    let digest = format!("{:08x}", Seed(0).derive(&name).0 & 0xffff_ffff);
    let kept: String = name.chars().take(MAX_NAME_LENGTH - digest.len() - 1).collect();
    format!("{}-{digest}", kept.trim_end_matches('-'))
}

/// The random part of a run's id, which distinguishes it from concurrent runs.
pub fn short(run: &str) -> &str {
    run.rsplit('-').next().unwrap_or(run)
}

/// The maximum length of a namespace name (RFC 1123).
const MAX_NAME_LENGTH: usize = 63;

/// The ids of the runs that have objects on the cluster, taken from the run labels of namespaces.
pub async fn runs(access: &Access) -> Result<BTreeSet<String>, Error> {
    let api: Api<Namespace> = Api::all(access.client.clone());
    let found = api.list(&ListParams::default().labels(RUN_LABEL)).await.with_context(|| "cannot list namespaces")?;
    Ok(found.items.iter().filter_map(run_of).map(str::to_owned).collect())
}

/// Checks that none of the namespaces exists yet. An existing namespace belongs to another user, or was left by a run
/// that died.
///
/// # Errors
/// Some of the namespaces exist. The error lists them, and its hints say what to do.
pub async fn check_free(access: &Access, namespaces: &BTreeSet<String>) -> Result<(), Error> {
    let api: Api<Namespace> = Api::all(access.client.clone());
    let mut taken = Vec::new();
    let mut hints = BTreeSet::new();
    for name in namespaces {
        let found = api.get_opt(name).await.with_context(|| format!("cannot get namespace {name}"))?;
        match found.as_ref().map(run_of) {
            None => {}
            Some(Some(run)) => {
                taken.push(format!("{name} (left by run {run})"));
                hints.insert("remove what dead runs left with `gauntlet clean --cluster kubeconfig --context NAME`");
            }
            Some(None) => {
                taken.push(format!("{name} (not created by Gauntlet)"));
                hints.insert("use another cluster, or remove the namespace yourself if it is unused");
            }
        }
    }
    if taken.is_empty() {
        return Ok(());
    }
    let error = Error::input(format!("these namespaces exist on the cluster already: {}", taken.join(", ")));
    Err(hints.into_iter().fold(error, Error::hint))
}

/// Whether the run may change an existing object. On a shared cluster, the object must have this run's label or be in
/// one of this run's namespaces. The label of another run is not enough, because that run may still use the object.
///
/// # Errors
/// The object's namespace cannot be read.
pub async fn may_change(access: &Access, run: &str, found: &DynamicObject) -> Result<bool, kube::Error> {
    if !access.is_shared || run_of(found) == Some(run) {
        return Ok(true);
    }
    match found.namespace() {
        Some(namespace) => is_owned_by_run(access, run, &namespace).await,
        None => Ok(false),
    }
}

/// Whether a namespace is this run's.
///
/// # Errors
/// The namespace cannot be read.
pub async fn is_owned_by_run(access: &Access, run: &str, namespace: &str) -> Result<bool, kube::Error> {
    let api: Api<Namespace> = Api::all(access.client.clone());
    Ok(api.get_opt(namespace).await?.is_some_and(|namespace| run_of(&namespace) == Some(run)))
}

/// The namespaces of the objects.
pub fn namespaces(objects: &[Value]) -> BTreeSet<String> {
    objects.iter().filter_map(|object| object["metadata"]["namespace"].as_str()).map(str::to_owned).collect()
}

/// Deletes everything that belongs to the runs whose ids `is_chosen` accepts. Namespaces are deleted first, and the
/// function waits until they and their retained volumes are gone. Continues after errors. Returns the names of the
/// deleted objects, and the errors.
pub async fn remove(
    access: &Access,
    is_chosen: impl Fn(&str) -> bool + Sync,
    deadline: Duration,
) -> (Vec<String>, Vec<Error>) {
    let mut removed = Vec::new();
    let mut errors = Vec::new();
    let until = tokio::time::Instant::now() + deadline;
    let api: Api<Namespace> = Api::all(access.client.clone());
    match api.list(&ListParams::default().labels(RUN_LABEL)).await {
        Err(error) => errors.push(Error::harness(format!("cannot list namespaces: {}", error_message(&error)))),
        Ok(found) => {
            let chosen = found.items.into_iter().filter(|found| run_of(found).is_some_and(&is_chosen));
            for result in remove_namespaces(access, chosen.collect(), until).await {
                match result {
                    Ok(object) => removed.push(object),
                    Err(cause) => errors.push(cause),
                }
            }
        }
    }
    match remove_other_objects(access, &is_chosen).await {
        Ok(rest) => removed.extend(rest),
        Err(cause) => errors.push(cause),
    }
    (removed, errors)
}

/// Deletes the namespaces and their retained volumes. Returns, for each of these objects, its name or the reason why it
/// was not deleted.
async fn remove_namespaces(
    access: &Access,
    namespaces: Vec<Namespace>,
    until: tokio::time::Instant,
) -> Vec<Result<String, Error>> {
    let api: Api<Namespace> = Api::all(access.client.clone());
    let volumes = retained_volumes::stop_retaining(access, &namespaces).await;
    let gone =
        futures::future::join_all(namespaces.into_iter().map(|namespace| remove_namespace(&api, namespace, until)))
            .await;
    let mut results: Vec<_> = gone.into_iter().map(|name| name.map(|name| format!("namespace {name}"))).collect();
    for volume in volumes {
        let gone = async {
            let volume = volume?;
            retained_volumes::await_deleted(access, &volume, until).await?;
            Ok(format!("PersistentVolume {}", volume.name_any()))
        };
        results.push(gone.await);
    }
    results
}

async fn remove_namespace(
    api: &Api<Namespace>,
    namespace: Namespace,
    until: tokio::time::Instant,
) -> Result<String, Error> {
    let name = namespace.name_any();
    let uid = namespace.uid().unwrap_or_default();
    let doing = || format!("cannot remove namespace {name}");
    match api.delete(&name, &delete_params_for_uid(&uid)).await {
        // The namespace may already be terminating.
        Err(kube::Error::Api(status)) if status.code == 404 || status.code == 409 => {}
        other => drop(other.with_context(doing)?),
    }
    match tokio::time::timeout_at(until, await_condition(api.clone(), &name, is_deleted(&uid))).await {
        Ok(gone) => gone.with_context(doing).map(|_| name.clone()),
        Err(_) => Err(Error::harness(format!("namespace {name} was not deleted by the deadline"))
            .hint(format!("see what blocks its deletion: kubectl get namespace {name} -o yaml"))),
    }
}

/// Delete parameters with a UID precondition, so that a replacement of the same name is not deleted.
fn delete_params_for_uid(uid: &str) -> DeleteParams {
    let uid = (!uid.is_empty()).then(|| uid.to_owned());
    DeleteParams { preconditions: Some(Preconditions { uid, resource_version: None }), ..DeleteParams::default() }
}

/// Deletes labelled objects outside the run's namespaces. Kinds that the user may not list are skipped. The run cannot
/// have created objects of such a kind, because it starts only if it may list every kind that it creates.
async fn remove_other_objects(access: &Access, is_chosen: impl Fn(&str) -> bool) -> Result<Vec<String>, Error> {
    let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
    let mut removed = Vec::new();
    for group in kinds.groups() {
        for (resource, capabilities) in group.recommended_resources() {
            let usable = [verbs::LIST, verbs::DELETE].iter().all(|verb| capabilities.supports_operation(verb));
            if !usable || resource.kind == "Namespace" {
                continue;
            }
            let api: Api<DynamicObject> = Api::all_with(access.client.clone(), &resource);
            let found = match api.list(&ListParams::default().labels(RUN_LABEL)).await {
                Err(kube::Error::Api(status)) if [403, 404, 405].contains(&status.code) => continue,
                found => found.with_api_context(|| format!("cannot list Gauntlet's {}", resource.plural))?,
            };
            for object in found.items.into_iter().filter(|found| run_of(found).is_some_and(&is_chosen)) {
                let name = object.name_any();
                let api = access.dynamic(&resource, object.namespace().as_deref());
                match api.delete(&name, &delete_params_for_uid(&object.uid().unwrap_or_default())).await {
                    Ok(_) => removed.push(format!("{} {name}", resource.kind)),
                    Err(kube::Error::Api(status)) if status.code == 404 => {}
                    Err(error) => return Err(error).with_api_context(|| format!("cannot remove {name}")),
                }
            }
        }
    }
    Ok(removed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_per_run_and_within_the_length_limit() {
        let run = "20260101-000000-4f78";
        assert_eq!(name(run, "network-matrix"), "gauntlet-4f78-network-matrix");
        assert_ne!(name(run, "a"), name("20260101-000000-a3b1", "a"));
        let long = |last: &str| name(run, &format!("{}-{last}", "x".repeat(60)));
        assert_eq!(long("1").len(), MAX_NAME_LENGTH);
        assert_ne!(long("1"), long("2"), "what is truncated still counts");
        let at_a_dash = name(run, &format!("{}-{}", "x".repeat(39), "y".repeat(30)));
        assert!(at_a_dash.len() <= MAX_NAME_LENGTH && !at_a_dash.contains("--"), "{at_a_dash}");
    }
}
