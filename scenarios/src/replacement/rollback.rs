//! `release.rollback`: bad releases are rolled out and rolled back in turn: three whose pods do not start, one that
//! starts, and one whose database migration fails halfway. Quorums that the contract promises during rollouts
//! must stay ready.

use super::database_migration::release_name;
use super::{SERVED, SERVED_WITHIN, keeping_quorums};
use crate::experiment::{self, Experiment, Faults, Observed, Stage};
use gauntlet_chaos::database_migration::{DatabaseMigration, FailingMigration};
use gauntlet_chaos::release::{Defect, FailingRelease, Release};
use gauntlet_chaos::rollout_history;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::WorkloadKind;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use k8s_openapi::api::apps::v1;
use kube::ResourceExt;
use std::sync::Arc;

/// A release was rolled out that does not start, or is bad for another reason.
const RELEASE_FAILED: Situation =
    Situation::planned("release-failed", "while bad releases are rolled out", "after the rollback of a bad release");

check_kinds! {
    ROLLBACK_POSSIBLE = "rollback-possible", "a bad release of {subject} can be rolled back";
}

findings! {
    NoDeployment = "no-deployment" => "it has no Deployment";
    NoRollingDeployment = "no-rolling-deployment" => "no Deployment keeps old pods while a release starts";
}

pub struct ReleaseRollback;

impl Scenario for ReleaseRollback {
    fn info(&self) -> Info {
        Info {
            name: "release.rollback",
            summary: "a release does not start: the old pods go on serving, \
                      and a rollback restores everything without loss",
            deadline: HumanDuration::from_secs(1800),
            needs_contract: false,
            takes_long: true,
            expected: HumanDuration::from_secs(90),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        deployment.workloads().find(|workload| workload.kind == WorkloadKind::Deployment).ok_or(NoDeployment)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(deployment.promises_of(&[expectation::ROLLS_BACK]))])
    }
}

impl ReleaseRollback {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let snapshot = ctx.view().snapshot();
        let is_of_system = |deployment: &v1::Deployment| {
            let namespace = deployment.namespace().unwrap_or_default();
            let name = deployment.name_any();
            // An operator would undo the release by itself.
            deployment.owner_references().is_empty()
                && ctx.workloads.contains(&WorkloadRef::new("Deployment", namespace, name))
        };
        let deployments = snapshot.deployments.iter().filter(|deployment| is_of_system(deployment));
        let (released, others): (Vec<_>, Vec<_>) = deployments.partition(|deployment| keeps_old_pods(deployment));
        for other in others {
            ctx.note(format!("Deployment {} is left as it is: a release of it stops its only pod", other.name_any()));
        }
        if released.is_empty() {
            ctx.inapplicable(NoRollingDeployment);
            return Ok(());
        }
        let names: Vec<String> = released.iter().map(|deployment| deployment.name_any()).collect();
        let releases = BadReleases { released: released.into_iter().cloned().collect(), changed: vec![] };
        keeping_quorums(ctx, &names, experiment::run(ctx, releases)).await
    }
}

/// A step for each defect, and a last one for migrations that fail halfway. To undo those, a Deployment is rolled back,
/// and a Job is deleted.
struct BadReleases {
    released: Vec<Arc<v1::Deployment>>,
    /// The namespaces and names of the Deployments that the current step changes.
    changed: Vec<(String, String)>,
}

impl Experiment for BadReleases {
    type Seen = ();

    async fn prepare(&mut self, _: &Stage<'_>) -> Result<usize, Error> {
        Ok(Defect::ALL.len() + 1)
    }

    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        let Some(&defect) = Defect::ALL.get(step) else { return Ok(self.failing_migrations(on.ctx)) };
        let releases: Vec<Release> =
            self.released.iter().filter_map(|it| Release::from_deployment(it, defect)).collect();
        if defect == Defect::Image && is_refused(on.ctx, &releases).await? {
            return Ok(vec![]);
        }
        self.changed = releases.iter().map(|it| (it.namespace.clone(), it.deployment.clone())).collect();
        Ok(experiment::faults([FailingRelease::new(defect, releases)]))
    }

    async fn observe(&mut self, on: &Stage<'_>, _: usize) -> Result<(), Error> {
        // The release fails at once: with fewer answers, one failed request would be more than a percent.
        on.fleet.await_service(2 * SERVED, SERVED_WITHIN).await?;
        roll_back(on.ctx, &self.changed).await
    }

    async fn recover(&mut self, on: &mut Stage<'_>, _: usize, _: &Observed<()>) -> Result<bool, Error> {
        Ok(on.check_steady_state(expectation::ROLLS_BACK.id, RELEASE_FAILED).await)
    }

    fn situation(&self, _: usize) -> Situation {
        RELEASE_FAILED
    }
}

impl BadReleases {
    fn failing_migrations(&mut self, ctx: &ScenarioContext) -> Faults {
        let is_released = |(namespace, name): (&str, &str)| {
            self.released.iter().any(|it| it.name_any() == name && it.namespace().as_deref() == Some(namespace))
        };
        let mut faults = FailingMigration::all(ctx.deployed_objects(), &ctx.run, &release_name(ctx));
        faults.retain(|fault| deployment_of(fault.migration()).is_none_or(is_released));
        let changed = faults.iter().filter_map(|fault| deployment_of(fault.migration()));
        self.changed = changed.map(|(namespace, name)| (namespace.to_owned(), name.to_owned())).collect();
        experiment::faults(faults)
    }
}

/// The namespace and name of the Deployment whose init container migrates.
fn deployment_of(migration: &DatabaseMigration) -> Option<(&str, &str)> {
    match migration {
        DatabaseMigration::InitContainer { namespace, deployment, .. } => Some((namespace, deployment)),
        DatabaseMigration::Job { .. } => None,
    }
}

/// Whether admission refuses one of the releases, so that it cannot be rolled out. Notes the reason.
async fn is_refused(ctx: &ScenarioContext, releases: &[Release]) -> Result<bool, Error> {
    for release in releases {
        if let Some(message) = release.refusal(ctx.access()).await? {
            ctx.note(format!("no release with a bad image is tried, since the API refuses it: {message}"));
            return Ok(true);
        }
    }
    Ok(false)
}

/// Rolls back the Deployments with these namespaces and names as an operator would, and checks that each allows it.
async fn roll_back(ctx: &ScenarioContext, deployments: &[(String, String)]) -> Result<(), Error> {
    for (namespace, name) in deployments {
        let check = ctx.check(ROLLBACK_POSSIBLE, expectation::ROLLS_BACK.id);
        let check = check.about(Subject::workload(name));
        ctx.record(match rollout_history::roll_back(ctx.access(), namespace, name).await? {
            None => check.held(AsExpected),
            Some(why) => check.broken(why),
        });
    }
    Ok(())
}

/// Whether the previous release's pods are expected to keep serving. A single replica with `Recreate` is exempt, since
/// two pods usually cannot share its volume; so is a Deployment owned by an operator, which would revert it.
fn keeps_old_pods(deployment: &v1::Deployment) -> bool {
    let Some(spec) = &deployment.spec else { return false };
    let recreates = spec.strategy.as_ref().is_some_and(|strategy| strategy.type_.as_deref() == Some("Recreate"));
    let replicas = spec.replicas.unwrap_or(1);
    let is_rolled = spec.paused != Some(true) && deployment.owner_references().is_empty();
    is_rolled && replicas > 0 && (replicas > 1 || !recreates)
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
            // Several replicas exist so that one stays available.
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
