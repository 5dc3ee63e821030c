//! `release.rollback`: bad releases are rolled out and rolled back in turn: three whose pods do not start, one that
//! starts, and one whose database migration fails halfway. Quorums that the contract promises during rollouts
//! must stay ready.

use super::keeping_quorums;
use crate::clients::SERVED;
use crate::experiment::faults::releases::{self, deployment_of, keeps_old_pods};
use crate::experiment::victims::name_of;
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::schedule::{BadRelease, Fault, Step, Target, Targets};
use async_trait::async_trait;
use gauntlet_chaos::release::{Defect, Release};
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
        let released: Vec<WorkloadRef> = released
            .iter()
            .map(|it| WorkloadRef::new("Deployment", it.namespace().unwrap_or_default(), it.name_any()))
            .collect();
        let of: Targets = released.iter().map(|workload| Target::One(name_of(ctx, workload))).collect();
        let faults = Defect::ALL.map(|defect| Fault::BadRelease(BadRelease { of: of.clone(), defect }));
        let steps = faults.into_iter().chain([Fault::FailMigrations]).map(|fault| Step::new([fault]));
        let experiment = Experiment::new(expectation::ROLLS_BACK.id, RELEASE_FAILED, steps);
        keeping_quorums(ctx, &names, experiment.run(ctx, &mut BadReleases { released, changed: vec![] })).await
    }
}

/// A step for each defect, and a last one for migrations that fail halfway. To undo those, a Deployment is rolled back,
/// and a Job is deleted.
struct BadReleases {
    released: Vec<WorkloadRef>,
    /// The namespaces and names of the Deployments that the current step changes.
    changed: Vec<(String, String)>,
}

#[async_trait]
impl Observer for BadReleases {
    async fn before(&mut self, stage: &Stage<'_>, step: usize, _: &mut Terms) -> Result<bool, Error> {
        let Some(&defect) = Defect::ALL.get(step) else {
            let migrations = releases::failing_migrations(stage.ctx);
            let changed = migrations.iter().filter_map(|fault| deployment_of(fault.migration()));
            self.changed = changed.map(|(namespace, name)| (namespace.to_owned(), name.to_owned())).collect();
            return Ok(!migrations.is_empty());
        };
        let releases = releases::with_defect(stage.ctx, &self.released, defect);
        self.changed = releases.iter().map(|it| (it.namespace.clone(), it.deployment.clone())).collect();
        Ok(defect != Defect::Image || !is_refused(stage.ctx, &releases).await?)
    }

    async fn during(&mut self, stage: &Stage<'_>, _: usize) -> Result<bool, Error> {
        // The release fails at once: with fewer answers, one failed request would be more than a percent.
        stage.fleet.await_services(2 * SERVED).await?;
        roll_back(stage.ctx, &self.changed).await.map(|()| true)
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
