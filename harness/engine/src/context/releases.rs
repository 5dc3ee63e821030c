//! Rolls releases out and back, and records the outcome.

use super::ScenarioContext;
use crate::phase_run::PhaseRun;
use crate::release::{InProgress, Release};
use crate::startup::{HelmRun, StartupFailure};
use crate::system::difference::Difference;
use crate::{diagnostics, phases, updates};
use futures::FutureExt;
use gauntlet_checks::step::StepResult;
use gauntlet_cluster::apply::{self, Refusal, name_of};
use gauntlet_cluster::chart::Package;
use gauntlet_cluster::chart::command::{Ended, Step};
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::startup::workloads;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{not_yet, prerequisites};
use gauntlet_faults::kind::PreparedRelease;
use gauntlet_findings::Error;
use gauntlet_manifests::sync;
use gauntlet_recording::{Check, CheckResult};
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// How long the garbage collector may take to start deleting the pods of a pruned workload.
const PRUNED_WITHIN: Duration = Duration::from_secs(60);

impl ScenarioContext {
    /// A copy of the context with the contract and overlay of the release that was deployed first.
    #[must_use]
    pub fn before_release(&self) -> Self {
        let mut ctx = self.clone();
        ctx.deployed_mut().live.contract = self.release.system.contract.clone();
        ctx.deployed_mut().live.overlay = self.release.system.overlay.clone();
        ctx
    }

    /// Treats the next release as the deployed one for the rest of the scenario. Call this once the release is applied.
    ///
    /// # Errors
    /// The scenario does not start from a previous release.
    pub fn adopt_next_release(&self) -> Result<(), Error> {
        let next = self.next_release()?;
        self.upgraded.get_or_init(|| Arc::new(next.over(&self.release)));
        Ok(())
    }

    /// What the upgrade changes; `None` if the scenario does not start from a previous release.
    pub fn difference_of_releases(&self) -> Option<Difference> {
        Some(Difference::between(&self.release.system, &self.next_release().ok()?.system))
    }

    /// Creates the release's missing prerequisites.
    pub async fn prepare_release(&self, release: &Release) -> Result<(), Error> {
        let system = &release.system;
        prerequisites::complete(self.access(), &self.run, system.known_deployment()?, &system.directory).await?;
        let namespaces = diagnostics::namespaces(system);
        learn_secrets(self.access(), &self.redactor, &namespaces).await.map_err(Error::harness)
    }

    /// The objects of a release that the API would refuse. Objects of charts are not checked, because a Helm hook may
    /// first delete an object that cannot be updated. Argo CD hooks that are recreated on each sync are not checked
    /// either, because they are never updated in place.
    pub async fn release_refusals(&self, release: &Release) -> Result<Vec<Refusal>, Error> {
        let mut updated = self.without_charts(release, &release.objects);
        updated.retain(|object| !(sync::is_created_anew(object) && phases::is_synced(object, &release.system.inputs)));
        let forced = Vec::from_iter(
            updated.iter().filter(|object| updates::is_forced(object, &release.system.inputs)).map(name_of),
        );
        let rejects_update =
            |refusal: &Refusal| ["immutable", "Forbidden: updates"].iter().any(|part| refusal.message.contains(part));
        let mut refusals = apply::refusals(self.access(), &self.run, updated).await?;
        refusals.retain(|refusal| !(forced.contains(&refusal.object) && rejects_update(refusal)));
        Ok(refusals)
    }

    /// The objects that Gauntlet applies itself rather than through Helm. The CRDs in the `crds/` directory of an
    /// installed chart are left out too, because Helm does not update them after the installation.
    fn without_charts(&self, release: &Release, objects: &[Value]) -> Vec<Value> {
        let installed = release.charts().into_iter().filter(|chart| self.is_installed(chart));
        let definitions: Vec<String> = installed.flat_map(|chart| &chart.definitions).map(name_of).collect();
        let is_applied =
            |object: &&Value| release.chart_of(object).is_none() && !definitions.contains(&name_of(object));
        objects.iter().filter(is_applied).cloned().collect()
    }

    fn is_installed(&self, chart: &Package) -> bool {
        self.deployed_release()
            .charts()
            .iter()
            .any(|deployed| (&deployed.name, deployed.namespace()) == (&chart.name, chart.namespace()))
    }

    /// Says how to roll out `release` phase by phase. `release` may be the one that is already deployed.
    /// Charts go through `helm upgrade`; other objects are applied together with the objects in `extra_objects`.
    /// [`Self::check_release`] records the outcome.
    pub fn upgrade_to(&self, release: &Arc<Release>, extra_objects: Vec<Value>) -> PreparedRelease {
        self.rollout(release, Step::Upgrade, extra_objects)
    }

    /// As [`Self::upgrade_to`], but with `helm rollback`, to undo one upgrade and return to the deployed
    /// release.
    pub fn helm_rollback(&self) -> PreparedRelease {
        self.rollout(self.deployed_release(), Step::Rollback, vec![])
    }

    fn rollout(&self, release: &Arc<Release>, step: Step, extra_objects: Vec<Value>) -> PreparedRelease {
        let parts = (self.clone(), release.clone(), extra_objects);
        let roll_out = move || {
            let (ctx, release, extra_objects) = parts.clone();
            let work = async move {
                let ended = match step {
                    Step::Rollback => ctx.roll_back_charts(&release).await,
                    _ => ctx.roll_out_phases(&release, extra_objects).await,
                };
                let has_succeeded = ended.is_ok();
                *ctx.rolled_out.lock() = Some(ended);
                has_succeeded
            };
            work.boxed()
        };
        PreparedRelease { apply: Box::new(roll_out), workloads: release.workloads.to_vec() }
    }

    async fn roll_out_phases(&self, release: &Release, extra_objects: Vec<Value>) -> Result<Release, StartupFailure> {
        let namespaces = diagnostics::namespaces(&release.system);
        let start = self.start(release, &namespaces);
        let rolled_out = InProgress::new(release);
        let mut phases = phases::split(&release.objects, &release.system.inputs);
        // Add the extra objects to the first phase that has objects, because that phase creates the namespaces.
        let first = phases.iter().position(|phase| !phase.objects.is_empty()).unwrap_or(0);
        phases[first].objects.extend(extra_objects);
        let runs = PhaseRun::from_phases(&phases, release, start, &self.run, self.progress());
        let work = runs.iter().map(|phase| self.roll_out_phase(release, phase, &rolled_out).boxed()).collect();
        phases::advance(&phases, work).await.map_err(|(failure, _)| failure)?;
        self.prune(release).await?;
        Ok(rolled_out.current())
    }

    async fn roll_out_phase(
        &self,
        release: &Release,
        phase: &PhaseRun<'_>,
        rolled_out: &InProgress,
    ) -> Result<(), StartupFailure> {
        let objects = self.without_charts(release, &phase.begin().await?);
        if !objects.is_empty() {
            phase.make_way(&objects).await?;
            apply::apply(self.access(), &self.run, objects).await?;
        }
        for chart in &phase.charts {
            let step = if self.is_installed(chart) { Step::Upgrade } else { Step::Install };
            rolled_out.add_rendered(chart, self.helm(release, step, chart).await?);
        }
        phase.finish(&rolled_out.current()).await
    }

    /// Deletes the objects that the Flux or Argo CD applications of the `next` release no longer contain.
    async fn prune(&self, next: &Release) -> Result<(), Error> {
        let before = self.deployed_release();
        let mut pruned = self.without_charts(before, &before.objects);
        pruned.retain(|object| updates::is_pruned(object, &before.system.inputs, &next.system.inputs));
        if pruned.is_empty() {
            return Ok(());
        }
        self.note(format!("pruning {}", Vec::from_iter(pruned.iter().map(name_of)).join(", ")));
        pruned.iter_mut().for_each(|object| apply::label(object, &self.run));
        apply::delete(self.access(), &pruned).await?;
        let old = workloads(&pruned);
        let are_terminating = |snapshot: &Snapshot| {
            let with_pods = old
                .iter()
                .find(|workload| workload.pods(snapshot).any(|pod| pod.metadata.deletion_timestamp.is_none()));
            with_pods.map_or(Ok(()), |workload| Err(not_yet!("{} still has pods", workload.name)))
        };
        self.view().until("the end of pruned pods", PRUNED_WITHIN, self.progress(), are_terminating).await
    }

    async fn roll_back_charts(&self, release: &Release) -> Result<Release, StartupFailure> {
        for chart in release.charts() {
            self.helm(release, Step::Rollback, chart).await?;
        }
        Ok(release.clone())
    }

    /// Runs `helm test` or `helm uninstall` for a deployed chart, and records the result.
    ///
    /// # Errors
    /// The cluster or the harness prevents the command from succeeding.
    pub async fn check_helm(&self, step: Step, chart: &Package) -> Result<(), Error> {
        self.faults.is_disturbed.store(true, Ordering::Relaxed);
        self.faults.is_uninstalled.fetch_or(matches!(step, Step::Uninstall), Ordering::Relaxed);
        match self.helm(self.deployed_release(), step, chart).await {
            Ok(_) => {}
            Err(StartupFailure::Error(error)) => return Err(error),
            Err(StartupFailure::Failed(results)) => {
                results.into_iter().for_each(|result| self.record_failed_step(result))
            }
        }
        Ok(())
    }

    /// Records why a Helm command or a rollout did not succeed. A failed result is also saved as a check input, so that
    /// `gauntlet check` can reproduce it.
    fn record_failed_step(&self, result: CheckResult) {
        if result.is_failed() {
            self.judge(&Default::default(), &StepResult::new(result.check.clone(), Some(result.finding.clone())));
        }
        self.record(result);
    }

    pub(crate) fn is_uninstalled(&self) -> bool {
        self.faults.is_uninstalled.load(Ordering::Relaxed)
    }

    /// Runs a Helm command, and records its success. The result has the objects that Helm rendered.
    async fn helm(&self, release: &Release, step: Step, chart: &Package) -> Result<Ended, StartupFailure> {
        let namespaces = diagnostics::namespaces(&release.system);
        let start = self.start(release, &namespaces);
        let provider = self.provider.as_ref();
        let helm = HelmRun { start, step, chart, provider, run: &self.run, progress: self.progress() };
        self.note(helm.command());
        let rendered = helm.finish().boxed().await?;
        self.check_step(&helm.check(), Ok(()));
        Ok(rendered)
    }

    /// Waits until a release that was rolled out is up, and records whether it is, or why it will not be.
    ///
    /// # Errors
    /// The cluster or the harness prevents the release from coming up.
    pub async fn check_release(&self, release: &Release, check: &Check) -> Result<bool, Error> {
        let namespaces = diagnostics::namespaces(&release.system);
        let rolled_out = self.rolled_out.lock().take();
        let started = match rolled_out.transpose() {
            Ok(rendered) => self.start(rendered.as_ref().unwrap_or(release), &namespaces).finish(self.progress()).await,
            Err(failed) => Err(failed),
        };
        match started {
            Ok(()) => Ok(self.check_step(check, Ok(()))),
            Err(StartupFailure::Error(error)) => Err(error),
            Err(StartupFailure::Failed(results)) => {
                for result in results {
                    let check =
                        Check { promise: check.promise.clone(), situation: check.situation.clone(), ..result.check };
                    self.record_failed_step(CheckResult { check, ..result });
                }
                Ok(false)
            }
        }
    }
}
