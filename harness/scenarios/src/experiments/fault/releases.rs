//! Faults that roll out a release: an upgrade, the same release again, a release with a defect, or a release whose
//! database migrations fail.

use super::injection::Injection;
use crate::clients::{inferred, pods};
use gauntlet_cluster::ready::find;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::database_migration::{DatabaseMigration, FailingMigration};
use gauntlet_faults::release::{Defect, FailingRelease, Release};
use gauntlet_faults::upgrade::Upgrade;
use gauntlet_findings::Error;
use k8s_openapi::api::apps::v1;
use kube::ResourceExt;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

/// How long old pods are awaited after a rollout: somewhat more than the default grace period.
pub const GONE_WITHIN: Duration = Duration::from_secs(40);

/// The rollout of the release under test over the previous one, after its prerequisites were created.
pub(super) async fn upgrade(ctx: &ScenarioContext) -> Result<Upgrade, Error> {
    let release = ctx.next_release()?;
    ctx.prepare_release(release).await?;
    let policies: Vec<Value> =
        release.objects.iter().filter(|object| object["kind"] == "NetworkPolicy").cloned().collect();
    // The new release's NetworkPolicies might block Gauntlet's clients, so the upgrade also applies policies that allow
    // their traffic.
    let targets = [ctx.endpoints.to_vec(), inferred::targets(ctx.overlay_contract(), &release.objects)].concat();
    Ok(ctx.upgrade_to(release, pods::policies_of_services(&targets, &policies)))
}

/// Waits until the previous step's terminating pods are gone. Called before a rolling restart, because errors during
/// the restart might otherwise be attributed to those pods, and be tolerated.
pub async fn await_old_pods(ctx: &ScenarioContext) {
    let are_gone = |snapshot: &Snapshot| {
        let mut pods = ctx.workloads.iter().flat_map(|workload| workload.pods(snapshot));
        let terminating = pods.find(|pod| pod.metadata.deletion_timestamp.is_some());
        terminating.map_or(Ok(()), |pod| Err(format!("{} is terminating", pod.name_any())))
    };
    if let Err(late) = ctx.view().wait_for("old pods to end", GONE_WITHIN, ctx.progress(), are_gone).await {
        ctx.note(late.to_string());
    }
}

pub(super) fn reapplied(ctx: &ScenarioContext) -> Upgrade {
    ctx.upgrade_to(ctx.deployed_release(), vec![])
}

pub(super) fn rolled_back(ctx: &ScenarioContext) -> Result<Upgrade, Error> {
    if ctx.deployed_release().charts().is_empty() {
        return Err(Error::input("`helm-rollback` needs a chart, and Helm has installed nothing of this deployment"));
    }
    Ok(ctx.helm_rollback())
}

fn deployment(ctx: &ScenarioContext, namespace: &str, name: &str) -> Option<Arc<v1::Deployment>> {
    let mut deployments = ctx.view().snapshot().deployments.into_iter();
    deployments.find(|deployment| deployment.name_any() == name && deployment.namespace().as_deref() == Some(namespace))
}

/// The releases with this defect, for the Deployments among the workloads.
pub fn with_defect(ctx: &ScenarioContext, workloads: &[WorkloadRef], defect: Defect) -> Vec<Release> {
    let deployments = workloads.iter().filter_map(|workload| deployment(ctx, &workload.namespace, &workload.name));
    deployments.filter_map(|deployment| Release::from_deployment(&deployment, defect)).collect()
}

pub(super) fn failing(ctx: &ScenarioContext, workloads: &[WorkloadRef], defect: Defect) -> Injection {
    let releases = with_defect(ctx, workloads, defect);
    let rolled_back = releases.iter().map(|release| (release.namespace.clone(), release.deployment.clone())).collect();
    Injection { rolled_back, ..Injection::of((!releases.is_empty()).then(|| FailingRelease::new(defect, releases))) }
}

pub(super) fn migrations(ctx: &ScenarioContext) -> Injection {
    let faults = failing_migrations(ctx);
    let deployments = faults.iter().filter_map(|fault| deployment_of(fault.migration()));
    let rolled_back = deployments.map(|(namespace, name)| (namespace.to_owned(), name.to_owned())).collect();
    Injection { rolled_back, ..Injection::of(faults) }
}

/// The failing migrations of Jobs, and of the Deployments that keep their old pods during a release.
pub fn failing_migrations(ctx: &ScenarioContext) -> Vec<FailingMigration> {
    let is_rolled = |(namespace, name): (&str, &str)| {
        deployment(ctx, namespace, name).is_some_and(|deployment| keeps_old_pods(&deployment))
    };
    let mut faults = FailingMigration::all(ctx.deployed_objects(), &ctx.run, &release_name(ctx));
    faults.retain(|fault| deployment_of(fault.migration()).is_none_or(is_rolled));
    faults
}

/// A release name that the database has not seen before, even if earlier scenarios and runs have used that database.
fn release_name(ctx: &ScenarioContext) -> String {
    format!("{}-{}", ctx.slug(), ctx.run.rsplit('-').next().unwrap_or_default())
}

/// The namespace and name of the Deployment whose init container migrates.
fn deployment_of(migration: &DatabaseMigration) -> Option<(&str, &str)> {
    match migration {
        DatabaseMigration::InitContainer { namespace, deployment, .. } => Some((namespace, deployment)),
        DatabaseMigration::Job { .. } => None,
    }
}

/// Whether the old pods are expected to keep serving while a new release starts. This is not expected of a single
/// replica with the `Recreate` strategy, since two pods usually cannot share its volume. A Deployment that an operator
/// owns is also excluded, since the operator would revert the release.
pub fn keeps_old_pods(deployment: &v1::Deployment) -> bool {
    let Some(spec) = &deployment.spec else { return false };
    let recreates = spec.strategy.as_ref().is_some_and(|strategy| strategy.type_.as_deref() == Some("Recreate"));
    let replicas = spec.replicas.unwrap_or(1);
    let is_rolled = spec.paused != Some(true) && deployment.owner_references().is_empty();
    is_rolled && replicas > 0 && (replicas > 1 || !recreates)
}

/// Whether the workload's controller replaces its pods automatically.
pub(crate) fn rolls(workload: &WorkloadRef, snapshot: &Snapshot) -> bool {
    match workload.kind.as_str() {
        // A paused Deployment is included on purpose: its restart never completes, and Gauntlet reports that.
        "Deployment" => true,
        "StatefulSet" => {
            let object = find(&snapshot.stateful_sets, (&workload.namespace, &workload.name));
            let strategy = object.and_then(|set| set.spec.as_ref()?.update_strategy.as_ref()?.type_.clone());
            object.is_some() && strategy.as_deref() != Some("OnDelete")
        }
        "DaemonSet" => {
            let object = find(&snapshot.daemon_sets, (&workload.namespace, &workload.name));
            let strategy = object.and_then(|set| set.spec.as_ref()?.update_strategy.as_ref()?.type_.clone());
            object.is_some() && strategy.as_deref() != Some("OnDelete")
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn single_replica_with_recreate_is_skipped() {
        for (replicas, strategy, paused, expected) in [
            (1, "RollingUpdate", false, true),
            (1, "Recreate", false, false),
            // With several replicas, one is expected to stay available, even with `Recreate`.
            (3, "Recreate", false, true),
            (3, "RollingUpdate", true, false),
            (0, "RollingUpdate", false, false),
        ] {
            let spec = json!({"replicas": replicas, "strategy": {"type": strategy}, "paused": paused, "selector": {},
                "template": {}});
            let deployment = serde_json::from_value(json!({"spec": spec})).unwrap();
            assert_eq!(keeps_old_pods(&deployment), expected, "{replicas} {strategy} {paused}");
        }
    }
}
