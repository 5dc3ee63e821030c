//! Deploys an overlay on a new cluster, or its changes on a reused one, and waits for its steady state.

use crate::bus::Emitter;
use crate::connections::Connections;
use crate::controllers::{self, Controllers};
use crate::diagnostics;
use crate::failure::{self, Facts};
use crate::phase_run::PhaseRun;
use crate::phases;
use crate::release::{InProgress, Release};
use crate::removal;
use crate::replicas::Replicas;
use crate::reuse::{Reused, rollout};
use crate::shared::Shared;
use crate::spread::Spread;
use crate::startup::{self, HelmRun, Start, StartupFailure};
use futures::{FutureExt, TryFutureExt};
use gauntlet_cluster::apply::{self, ApiWarnings, NotApplied};
use gauntlet_cluster::chart::command::Step;
use gauntlet_cluster::diagnostics::{learn_secrets, namespaces_of};
use gauntlet_cluster::provider::{ClusterSpec, run_of};
use gauntlet_cluster::self_test::{self, Volume};
use gauntlet_cluster::startup::Search;
use gauntlet_cluster::topology::{self, Zones};
use gauntlet_cluster::view::View;
use gauntlet_cluster::{Access, Cluster, prerequisites};
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::Manifest;
use gauntlet_model::connections::Edge;
use gauntlet_recording::event::{Event, Stage};
use gauntlet_stores::confirmed::Confirmed;
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;

findings! {
    LaterObjects { objects: Vec<String> } = "later-objects"
        => format!("not applied, since an earlier part of the deployment did not start: {}", objects.join(", "));
    ApiWarning { warning: String, objects: Vec<String> } = "api-warning" => api_warning(warning, objects);
}

/// The time allowed for diagnostics after an interrupted start. Users interrupt a start that hangs, and need to know
/// why.
const COLLECTED_AFTER_INTERRUPT: Duration = Duration::from_secs(8);

/// A cluster with the system on it.
pub(crate) struct Deployed {
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<View>,
    /// The release, including what operators have created on this cluster.
    pub(crate) release: Arc<Release>,
    /// Whether a scenario has run on the cluster.
    pub used: bool,
    /// How many runs have used the cluster before this one.
    pub(crate) earlier_runs: u32,
    /// The highest position in the plan of any scenario that has disturbed the cluster.
    pub(crate) disturbed_by: Option<usize>,
    /// The name of a scenario that had an expected failure during a fault on this cluster. Even an expected failure may
    /// have damaged the deployment.
    pub(crate) damaged_by: Option<String>,
    /// The replica counts right after the deployment.
    pub(crate) replicas: Replicas,
    pub(crate) spread: Spread,
    pub(crate) connections: Arc<Connections>,
    /// The contract once its inferred stores are confirmed on this cluster.
    pub(crate) confirmed: Arc<OnceCell<Confirmed>>,
}

impl Deployed {
    /// Switches to `release`, which includes workloads that controllers have created since the deployment.
    pub(crate) fn adopt(&mut self, release: &Arc<Release>, emitter: &Emitter) {
        let connections = Connections::new(self.cluster.clone(), release, emitter.clone());
        connections.add(self.connections.graph().edges().to_vec());
        self.connections = Arc::new(connections);
        self.spread = Spread::new(&release.workloads, &self.view.snapshot());
        self.confirmed = Arc::default();
        self.release = release.clone();
    }
}

/// Deploys a system on a cluster of its own.
pub(crate) struct Deployer<'a> {
    pub shared: &'a Shared,
    /// The scenario to which the results belong if the deployment does not come up.
    pub scenario: &'a str,
    pub release: &'a Release,
    /// Whether this release will be upgraded to another one. If so, objects that operators create are not listed as
    /// deployed, so that the upgrade does not delete them.
    pub is_upgraded: bool,
    /// Group the nodes into zones of several nodes each.
    pub has_zones: bool,
    /// The user set the number of nodes.
    pub has_given_size: bool,
    pub run: &'a str,
    /// Directory for diagnostics if something fails after the cluster is up, relative to the run's directory.
    pub diagnostics: &'a Path,
}

/// A failed deployment.
pub(crate) struct Failed {
    pub cause: StartupFailure,
    /// The cluster, if it is retained.
    pub kept: Option<Arc<dyn Cluster>>,
    pub facts: Facts,
}

impl<T: Into<StartupFailure>> From<T> for Failed {
    fn from(cause: T) -> Self {
        Self { cause: cause.into(), kept: None, facts: Facts::default() }
    }
}

impl Deployer<'_> {
    /// Launches a cluster and deploys the system on it. If something fails after the cluster is up, diagnostics are
    /// collected and the cluster is deleted, unless it is retained.
    ///
    /// # Errors
    /// The first stage that failed, or the interruption.
    pub async fn deploy(&self, wanted: ClusterSpec) -> Result<Deployed, Failed> {
        let Shared { options, emitter, capacity, .. } = self.shared;
        let launch = capacity.launch().await;
        let keep = wanted.detached;
        // Do not cancel the launch from here, because only the provider knows what to clean up. The provider gets the
        // cancellation token in `wanted`.
        let detail = format!("{} {}", options.provider.name(), wanted.id);
        let launched = emitter.stage(Stage::Cluster, detail, options.provider.launch(wanted)).await?;
        drop(launch);
        self.set_up(Arc::from(launched), keep, None).await
    }

    /// Rolls out what has changed on the cluster of an earlier run.
    pub(crate) async fn update(&self, reused: &Reused) -> Result<Deployed, Failed> {
        let deployer = Deployer { run: run_of(reused.cluster.id()), ..*self };
        // Pass `true` to keep the cluster even if the update fails.
        let deployed = deployer.set_up(reused.cluster.clone(), true, Some(reused)).await?;
        deployed.connections.add(reused.calls.clone());
        Ok(Deployed { used: true, disturbed_by: Some(0), earlier_runs: reused.earlier_runs, ..deployed })
    }

    async fn set_up(&self, cluster: Arc<dyn Cluster>, keep: bool, reused: Option<&Reused>) -> Result<Deployed, Failed> {
        let Shared { options, emitter, interrupted, .. } = self.shared;
        emitter.emit(Event::ClusterReady {
            cluster: cluster.id().to_owned(),
            provider: options.provider.name().to_owned(),
            kubernetes: cluster.access().version().await.unwrap_or_else(|_| "unknown".to_owned()),
            nodes: cluster.workers().to_vec(),
            found: reused.map_or_else(|| cluster.found(), |reused| reused.found.clone()),
        });
        for text in cluster.remarks().await {
            emitter.note(text);
        }
        let view = Arc::new(View::watch(cluster.access()));
        // A cluster that the run no longer needs is deleted without diagnostics.
        let abandoned = self.shared.abandoned();
        let installed = tokio::select! {
            installed = self.install(cluster.as_ref(), &view, reused) => installed,
            () = interrupted.cancelled() => Err(StartupFailure::Error(Error::harness("interrupted"))),
            () = abandoned.cancelled() => {
                tear_down(emitter, cluster.as_ref()).await;
                return Err(Error::harness("the cluster is no longer needed").into());
            }
            ended = cluster.ended(emitter) => {
                // Emit the error before the teardown, which is slow.
                emitter.error(Stage::Cluster, &ended);
                tear_down(emitter, cluster.as_ref()).await;
                return Err(ended.into());
            }
        };
        let release = installed.as_ref().unwrap_or(self.release);
        let connections = Arc::new(Connections::new(cluster.clone(), release, emitter.clone()));
        let calls = interrupted.run_until_cancelled(connections.record(installed.is_err())).await.unwrap_or_default();
        let cause = match installed {
            Ok(release) => {
                let replicas = Replicas::new(&release.objects, &release.workloads, &view.snapshot());
                return Ok(Deployed {
                    damaged_by: None,
                    spread: Spread::new(&release.workloads, &view.snapshot()),
                    cluster,
                    view,
                    release: Arc::new(release),
                    used: false,
                    earlier_runs: 0,
                    disturbed_by: None,
                    confirmed: Arc::default(),
                    replicas,
                    connections,
                });
            }
            Err(cause) => cause,
        };
        let facts = self.diagnose(cluster.as_ref(), &view, calls).await;
        if !keep {
            tear_down(emitter, cluster.as_ref()).await;
        }
        Err(Failed { cause, kept: keep.then_some(cluster), facts })
    }

    /// Collects the diagnostics of a deployment that has not come up.
    async fn diagnose(&self, cluster: &dyn Cluster, view: &View, calls: Vec<Edge>) -> Facts {
        let Shared { collector, interrupted, .. } = self.shared;
        let mut bounds = collector.bounds();
        let after = view.snapshot().pods;
        if interrupted.is_cancelled() {
            bounds.within = bounds.within.min(COLLECTED_AFTER_INTERRUPT);
        }
        collector.collect(cluster, self.diagnostics, None, bounds).await;
        let events = async {
            let mut namespaces = self.release.namespaces();
            // If the namespaces cannot be listed, the collector has already reported that.
            namespaces.extend(namespaces_of(cluster.access(), self.run).await.unwrap_or_default());
            failure::events(cluster.access(), &namespaces, Timestamp::MIN).await
        };
        let events = interrupted.run_until_cancelled(events).await;
        Facts {
            before: vec![],
            after,
            events: events.unwrap_or_default(),
            calls,
            files: collector.files(self.diagnostics),
        }
    }

    /// Tests a new cluster, and creates the prerequisites.
    async fn prepare(&self, cluster: &dyn Cluster, view: &View) -> Result<(), Error> {
        let emitter = &self.shared.emitter;
        let system = &self.release.system;
        let deployment = system.known_deployment()?;
        let access = cluster.access();
        // Skip the self-test on a shared cluster. The pods that already run there show that the cluster works, and
        // Gauntlet must not create pods outside of the run's namespaces, or modify the nodes.
        if !access.is_shared {
            let test = self_test::run(cluster, view, Volume::needed_by(&self.release.objects), emitter);
            let test = test.map_err(|error| error.hint("nothing was deployed; `gauntlet doctor` checks this machine"));
            emitter.stage(Stage::SelfTest, "with a pod of Gauntlet", test).await?;
            // This follows the self-test, whose local volume may be bound to the control plane's hostname label.
            let zones = if self.has_zones { Zones::Shared } else { Zones::OfOneNode };
            topology::arrange(access, cluster.workers(), zones, &self.release.objects).await?;
        }
        let create = prerequisites::create(access, self.run, deployment, &system.directory);
        emitter.stage(Stage::Prerequisites, "namespaces, kinds, certificates, secrets", create).await
    }

    async fn install(
        &self,
        cluster: &dyn Cluster,
        view: &View,
        reused: Option<&Reused>,
    ) -> Result<Release, StartupFailure> {
        let system = &self.release.system;
        let access = cluster.access();
        if reused.is_none() {
            self.prepare(cluster, view).await?;
        }
        let namespaces = diagnostics::namespaces(system);
        // Register secrets with the redactor before the system can log them.
        learn_secrets(access, &self.shared.options.redactor, &namespaces).await.map_err(Error::harness)?;
        let start = Start {
            scenario: self.scenario,
            system,
            workloads: &self.release.workloads,
            namespaces: &namespaces,
            has_given_size: self.has_given_size,
            cluster,
            view,
            redactor: &self.shared.options.redactor,
        };
        let search = match controllers::are_expected(self.release) {
            true => Some(Search::new(access, self.run, reused.is_some()).await?),
            false => None,
        };
        let installed = match reused {
            Some(reused) => self.install_changes(reused, start).await,
            None => self.install_phases(start).await,
        };
        let release = match search {
            Some(search) => self.with_created(installed, search, start).await?,
            None => installed?,
        };
        learn_secrets(access, &self.shared.options.redactor, &release.namespaces()).await.map_err(Error::harness)?;
        Ok(release)
    }

    /// Applies the changes. All pods of a workload are replaced at once, so that old pods do not linger if new ones
    /// fail.
    async fn install_changes(
        &self,
        Reused { changes, .. }: &Reused,
        start: Start<'_>,
    ) -> Result<Release, StartupFailure> {
        let access = start.cluster.access();
        let emitter = &self.shared.emitter;
        start.view.complete().await;
        emitter.stage(Stage::Apply, "deleting old objects", removal::delete(start, &changes.deleted, emitter)).await?;
        self.apply(access, changes.applied.clone()).await?;
        emitter.stage(Stage::Apply, "deleting old pods", removal::restart(start, &changes.restarted, emitter)).await?;
        self.steady(start).await?;
        start.cluster.flush_dns_cache().await?;
        rollout::check_images(start)?;
        Ok(self.release.clone())
    }

    /// Applies objects and installs charts, phase by phase. A phase begins when the phases that it depends on have
    /// ended. Returns the release as it was installed.
    async fn install_phases(&self, start: Start<'_>) -> Result<Release, StartupFailure> {
        start.check_order_of_secrets()?;
        let installed = InProgress::new(self.release);
        let phases = phases::split(&self.release.objects, &start.system.inputs);
        let runs = PhaseRun::from_phases(&phases, self.release, start, self.run, &self.shared.emitter);
        let work = runs.iter().map(|phase| self.install_phase(phase, &installed).boxed()).collect();
        if let Err((failure, later)) = phases::advance(&phases, work).await {
            let objects: Vec<String> = later.iter().flat_map(|phase| &phase.objects).map(apply::name_of).collect();
            if !objects.is_empty() {
                self.shared.emitter.remark(LaterObjects { objects });
            }
            return Err(failure);
        }
        let release = installed.current();
        self.steady(Start { workloads: &release.workloads, ..start }).await?;
        Ok(release)
    }

    async fn install_phase(&self, phase: &PhaseRun<'_>, installed: &InProgress) -> Result<(), StartupFailure> {
        let release = self.release;
        let PhaseRun { start, run, progress, .. } = *phase;
        let access = start.cluster.access();
        let (chart_objects, others): (Vec<Value>, Vec<Value>) =
            phase.begin().await?.into_iter().partition(|object| release.chart_of(object).is_some());
        if !others.is_empty() {
            self.apply(access, others).await?;
        }
        let provider = self.shared.options.provider.as_ref();
        for &chart in &phase.charts {
            let helm = HelmRun { start, step: Step::Install, chart, provider, run, progress };
            let objects_of_chart =
                chart_objects.iter().filter(|object| release.is_of_chart(object, chart)).cloned().collect();
            let install = async {
                self.report(apply::dry_run_until_admitted(access, run, objects_of_chart).await?);
                helm.finish().await
            };
            let rendered = self.stage_with_checks(Stage::Apply, helm.command(), install).await?;
            installed.add_rendered(chart, rendered);
        }
        let release = installed.current();
        let names: Vec<String> = phase.awaited(&release).into_iter().map(|workload| workload.name).collect();
        if names.is_empty() {
            return phase.finish(&release).await;
        }
        self.stage_with_checks(Stage::SteadyState, format!("of {}", names.join(", ")), phase.finish(&release)).await
    }

    /// Waits until the workloads that controllers create are up, and returns the installed release with them added.
    async fn with_created(
        &self,
        installed: Result<Release, StartupFailure>,
        search: Search,
        start: Start<'_>,
    ) -> Result<Release, StartupFailure> {
        let release = installed.as_ref().unwrap_or(self.release);
        let controllers = Controllers {
            start,
            search: &search,
            applied: Manifest::rendered(&release.objects),
            resources: controllers::resources(release),
            awaits_ends: true,
            is_wanted: &|_| true,
        };
        // Listing the created objects adds their namespaces to the diagnostics.
        if installed.is_err()
            && let Err(error) = controllers.objects().await
        {
            self.shared.emitter.note(error.message);
        }
        let installed = installed?;
        let detail = "of what controllers create".to_owned();
        let emitter = &self.shared.emitter;
        let created = self.stage_with_checks(Stage::SteadyState, detail, controllers.finish(emitter)).await?;
        controllers.remarks(&created).into_iter().for_each(|remark| emitter.remark(remark));
        let mut release = Release { search: Some(Arc::new(search)), ..installed.with_created(created) };
        release.system.resolved_images.extend(start.cluster.late_images().await?);
        Ok(if self.is_upgraded { Release { deployed: installed.deployed, ..release } } else { release })
    }

    fn report(&self, warned: ApiWarnings) {
        for (warning, objects) in warned {
            self.shared.emitter.remark(ApiWarning { warning, objects });
        }
    }

    async fn apply(&self, access: &Access, objects: Vec<Value>) -> Result<(), StartupFailure> {
        let detail = format!("{} objects", objects.len());
        // An invalid object is a check result, not an error of this stage.
        let apply = async {
            match apply::apply_or_refusals(access, self.run, objects).await {
                Err(NotApplied::Refused { refusals, .. }) if refusals.iter().any(|refusal| refusal.is_invalid) => {
                    Ok(refusals)
                }
                Err(error) => Err(Error::from(error)),
                Ok(warned) => {
                    self.report(warned);
                    Ok(vec![])
                }
            }
        };
        let refusals = self.shared.emitter.stage(Stage::Apply, detail, apply).await?;
        if refusals.is_empty() {
            return Ok(());
        }
        Err(StartupFailure::Failed(vec![startup::not_accepted(self.scenario, refusals)]))
    }

    /// Waits for the steady state, as a stage.
    async fn steady(&self, start: Start<'_>) -> Result<(), StartupFailure> {
        let detail = format!("within {}", start.system.contract.steady_state.within);
        self.stage_with_checks(Stage::SteadyState, detail, start.finish(&self.shared.emitter)).await
    }

    /// Runs a stage. A deployment that does not come up is reported as a check result, not as an error of the stage.
    async fn stage_with_checks<T>(
        &self,
        stage: Stage,
        detail: String,
        work: impl Future<Output = Result<T, StartupFailure>>,
    ) -> Result<T, StartupFailure> {
        let finish = async {
            match work.await {
                Err(StartupFailure::Error(error)) => Err(error),
                finished => Ok(finished),
            }
        };
        self.shared.emitter.stage(stage, detail, Box::pin(finish)).await?
    }
}

/// Deletes a cluster and emits errors as events. Returns whether everything was removed.
pub(crate) async fn tear_down(emitter: &Emitter, cluster: &dyn Cluster) -> bool {
    emitter.stage(Stage::Cleanup, cluster.id().to_owned(), cluster.shutdown()).await.is_ok()
}

fn api_warning(warning: &str, objects: &[String]) -> String {
    let named = match objects {
        [first, _, _, _, ..] => format!("{first} and {} more objects", objects.len() - 1),
        few => few.join(", "),
    };
    // The warning comes first, since terminals shorten long lines.
    format!("API warning: {warning} ({named})")
}
