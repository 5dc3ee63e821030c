//! Executes one run, from rendering the overlay to the last event.

use crate::bus::{Bus, Emitter};
use crate::diagnostics::{self, Collector};
use crate::folder::{Folder, RunRecord};
use crate::header::header;
use crate::listing;
use crate::plan::{self, Planned};
use crate::release::{Release, adapted};
use crate::rerun::RerunCommand;
use crate::retained::Keep;
use crate::scenario::Scenario;
use crate::setup::{Stages, System, elapsed_ms};
use crate::supplies;
use crate::worker;
use gauntlet_chaos::Journal;
use gauntlet_cluster::validation::Validator;
use gauntlet_cluster::{Kubernetes, Provider, tokens};
use gauntlet_core::baseline::{Baseline, Measurement, Origin};
use gauntlet_core::contract::Deployment;
use gauntlet_core::digest::{self, Digest, Expected};
use gauntlet_core::event::{Consumer, Event, Stage};
use gauntlet_core::manifests::placement::place_anywhere;
use gauntlet_core::property::PropertyDifference;
use gauntlet_core::run::judged_nothing;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::supply::{self, Supplies};
use gauntlet_core::verdict::SkipReason;
use gauntlet_core::words::by_kind;
use gauntlet_core::{
    Capability, CheckResult, Error, ExitCode, Finding, Metric, Redactor, RunId, Seed, Verdict, conformance, findings,
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio_util::sync::CancellationToken;

findings! {
    KindsOmitted { kinds: BTreeMap<String, usize> } = "kinds-omitted"
        => format!("omitted because nothing on this cluster serves them: {}", by_kind(kinds));
    ConstraintsRemoved { constraints: Vec<String> } = "constraints-removed"
        => format!("no node of this cluster has {}: pods run without it", constraints.join(", "));
    OwnTokenKey { config_maps: Vec<String> } = "own-token-key" => format!(
            "tokens are verified with a key generated for this run, since only the issuer can sign real ones: in \
             ConfigMap {} it replaces the URL of the issuer's keys",
            config_maps.join(", ")
        );
    Misfits { differences: Vec<(String, PropertyDifference)> } = "misfits" => {
        let each = differences.iter().map(|(name, one)| format!("{name} ({one})"));
        format!("the overlay does not match the contract: {}", each.collect::<Vec<String>>().join(", "))
    };
    NoPreviousRelease = "no-previous-release" => "--from names no release to upgrade";
}

/// The configuration of a run.
pub struct Options {
    pub run: RunId,
    pub system: System,
    pub provider: Arc<dyn Provider>,
    /// Validates objects without a cluster.
    pub validator: Arc<dyn Validator>,
    pub scenarios: Vec<Planned>,
    /// All scenarios, also those that are not selected: reports name the ones that a promise lacks.
    pub known_scenarios: Vec<&'static dyn Scenario>,
    pub seed: Seed,
    /// Number of clusters that run concurrently.
    pub parallel: usize,
    /// Number of worker nodes per cluster.
    pub workers: Option<u8>,
    /// Which clusters are retained after the run.
    pub keep: Keep,
    /// Start no further scenario after one has failed or was inconclusive.
    pub until_fail: bool,
    /// Smoke test: scenarios run only their most important part.
    pub is_smoke_test: bool,
    /// Exit successfully even if every scenario was skipped.
    pub allow_empty: bool,
    pub folder: Folder,
    /// Removes secrets from all output.
    pub redactor: Redactor,
    pub state_dir: PathBuf,
    pub versions: BTreeMap<String, String>,
    /// The command that started the run.
    pub rerun: RerunCommand,
    /// The expected digests of the deployment.
    pub expected: Expected,
    /// The placement of the run that is repeated, as [`gauntlet_core::placement::encode`] wrote it.
    pub expected_placement: Option<String>,
    pub diagnostics: diagnostics::DiagnosticsOptions,
    /// The baseline that metrics are compared with at the end of the run.
    pub baseline: Option<Baseline>,
}

/// State shared by the workers of a run.
pub(crate) struct Shared {
    pub options: Options,
    pub origin: Origin,
    pub release: Arc<Release>,
    /// The previous release, which upgrade scenarios deploy first.
    pub previous: Option<Arc<Release>>,
    /// The overlay's objects before they were adapted to the provider, including those that are never applied.
    pub rendered: Vec<Value>,
    /// Capabilities that the run's scenarios need.
    pub needs: BTreeSet<Capability>,
    pub emitter: Emitter,
    pub collector: Collector,
    pub journal: Arc<Journal>,
    pub interrupted: CancellationToken,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    queue: VecDeque<Planned>,
    verdicts: Vec<Verdict>,
    measured: Vec<Measurement>,
    /// If set, no further scenario runs.
    given_up: Option<GivenUp>,
    left_something: bool,
    /// The scenarios that have a verdict.
    judged: BTreeSet<String>,
    /// By scenario, as commands carry them.
    placements: BTreeMap<String, String>,
    /// Until it is reported.
    start_failure: Option<StartFailure>,
}

/// Why the deployment does not come up.
pub(crate) struct StartFailure {
    /// The scenario that it was started for.
    pub planned: Planned,
    pub checks: Vec<CheckResult>,
}

/// Why the remaining scenarios are not run.
pub(crate) enum GivenUp {
    /// Setup failed with an error.
    Error(Error),
    /// The deployment does not come up.
    NotStarted,
    /// A cluster terminated unexpectedly. The same cause would terminate the next one.
    ClusterEnded(Error),
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn next(&self) -> Option<Planned> {
        self.state().queue.pop_front()
    }

    /// The verdict for all remaining scenarios if the run was interrupted or aborted.
    pub fn why_not(&self) -> Option<Verdict> {
        if self.interrupted.is_cancelled() {
            return Some(Verdict::error("interrupted before it started"));
        }
        self.state().given_up.as_ref().map(|why| match why {
            GivenUp::Error(error) => Verdict::error(format!("the system could not be set up: {error}")),
            GivenUp::NotStarted => Verdict::Skipped { reason: SkipReason::NotStarted },
            GivenUp::ClusterEnded(error) => Verdict::error(format!("not run: {error}")),
        })
    }

    /// Whether `until_fail` is set and a scenario has failed or was inconclusive.
    pub fn is_stopped(&self) -> bool {
        let open = |verdict: &Verdict| matches!(verdict, Verdict::Failed | Verdict::Inconclusive { .. });
        self.options.until_fail && self.state().verdicts.iter().any(open)
    }

    pub fn applies(&self, planned: &Planned) -> Result<(), Finding> {
        let is_for_it = !self.options.system.is_previous_implied || planned.scenario.info().migrates;
        if planned.scenario.info().cluster == ClusterNeed::PreviousRelease && !(self.previous.is_some() && is_for_it) {
            return Err(NoPreviousRelease.into());
        }
        self.options.system.deployment().map_or(Ok(()), |deployment| plan::applies(planned.scenario, deployment))
    }

    /// The results of a scenario that only checks the manifests.
    pub async fn check_manifests(&self, planned: &Planned) -> Option<Vec<CheckResult>> {
        let refusals = match planned.scenario.info().asks_api_server {
            true => {
                let asked = self.options.validator.refusals(&self.rendered, planned.kubernetes);
                self.interrupted.run_until_cancelled(asked).await.unwrap_or_else(|| Err(Error::harness("interrupted")))
            }
            false => Ok(vec![]),
        };
        planned.scenario.check_manifests(self.options.system.deployment()?, &self.rendered, &refusals)
    }

    /// Queues the scenarios of the next version of Kubernetes, on which a deployment that did not start is tried again.
    fn begin(&self, scenarios: &[Planned]) {
        let mut state = self.state();
        state.queue = scenarios.iter().copied().collect();
        state.given_up.take_if(|why| matches!(why, GivenUp::NotStarted));
    }

    /// Keeps a scenario's placement for the command that repeats it.
    pub fn placed(&self, scenario: &str, placement: String) {
        self.state().placements.insert(scenario.to_owned(), placement);
    }

    pub fn placement(&self, scenario: &str) -> Option<String> {
        self.state().placements.get(scenario).cloned()
    }

    /// Aborts the run. The first reason counts.
    pub fn give_up(&self, why: GivenUp) {
        self.state().given_up.get_or_insert(why);
    }

    /// Aborts the run, and keeps the failure until it is reported. Other workers meet the same one.
    pub fn fail_start(&self, failure: StartFailure) {
        let mut state = self.state();
        if !matches!(state.given_up, Some(GivenUp::NotStarted)) {
            state.start_failure.get_or_insert(failure);
        }
        state.given_up.get_or_insert(GivenUp::NotStarted);
    }

    pub fn take_start_failure(&self) -> Option<StartFailure> {
        self.state().start_failure.take()
    }

    /// The name of the scenario's first repetition that has no verdict.
    pub fn unjudged_name(&self, scenario: &str, kubernetes: Option<Kubernetes>) -> String {
        let state = self.state();
        let mut names = (1..u32::MAX).map(|repetition| plan::name_of(scenario, kubernetes, repetition));
        names.find(|name| !state.judged.contains(name)).unwrap_or_else(|| scenario.to_owned())
    }

    pub fn left_something(&self) {
        self.state().left_something = true;
    }

    /// Records a verdict, and the metrics if the scenario passed or failed.
    pub fn judged(&self, scenario: &str, verdict: Verdict, metrics: &[Metric]) {
        let mut state = self.state();
        if matches!(verdict, Verdict::Passed(_) | Verdict::Failed) {
            state.measured.extend(self.origin.measurements(scenario, metrics));
        }
        state.judged.insert(scenario.to_owned());
        state.verdicts.push(verdict);
    }

    /// Compares the metrics with the baseline. A failing regression gives the same exit code as a broken promise.
    fn compare_with_baseline(&self, baseline: &Baseline, exit: ExitCode) -> ExitCode {
        let comparison = baseline.against(&self.state().measured);
        let failed = comparison.has_failed() && matches!(exit, ExitCode::Passed | ExitCode::Inconclusive);
        self.emitter.emit(Event::BaselineCompared(comparison));
        if failed { ExitCode::Failed } else { exit }
    }

    fn exit(&self) -> ExitCode {
        let state = self.state();
        let open = state.left_something || is_disallowed_empty_run(&state.verdicts, self.options.allow_empty);
        let exit = ExitCode::of(&state.verdicts, open, self.interrupted.is_cancelled());
        match (&state.given_up, exit) {
            (Some(GivenUp::Error(error)), ExitCode::Inconclusive) => error.exit_code(),
            _ => exit,
        }
    }
}

/// Whether the run judged nothing and `allow_empty` is not set.
fn is_disallowed_empty_run(verdicts: &[Verdict], allow_empty: bool) -> bool {
    judged_nothing(verdicts) && !allow_empty
}

/// Executes a run. Cancelling `interrupted` stops it early; it is still cleaned up and reported.
///
/// # Errors
/// Recording the run could not be started, or a report could not be written.
pub async fn run(
    mut options: Options,
    consumers: Vec<Box<dyn Consumer>>,
    interrupted: CancellationToken,
) -> Result<ExitCode, Error> {
    let started = Instant::now();
    options.system = options.system.with_programs(options.provider.pulls_images());
    let record =
        RunRecord::create(&options.state_dir, &options.run, &options.provider.key(), options.keep == Keep::Always)?;
    let journal = Arc::new(record.journal()?);
    let bus = Bus::start(&options.folder.events(), consumers, options.redactor.clone())?;
    let emitter = bus.emitter();
    let header = header(&options);
    let origin = header.origin();
    emitter.emit(Event::RunStarted(header));
    let exit = execute(options, origin, &emitter, journal, interrupted.clone()).await;
    if interrupted.is_cancelled() {
        emitter.emit(Event::Interrupted);
    }
    if let Err(error) = record.close() {
        emitter.emit(Event::Error { stage: Stage::Cleanup, message: error.message, hints: error.hints });
    }
    emitter.emit(Event::RunFinished { exit, took_ms: elapsed_ms(started) });
    let problems = bus.close();
    if problems.is_empty() {
        return Ok(exit);
    }
    Err(Error::harness(format!("the run ended ({exit:?}), but its reports are incomplete: {}", problems.join("; "))))
}

/// Computes and emits the deployment's digest and how it differs from the expected one. `None` if it cannot be
/// computed.
fn digest(
    emitter: &Emitter,
    listing: &Result<String, Error>,
    objects: &[Value],
    supplied: &Supplies,
    expected: &Expected,
) -> Option<Digest> {
    match listing {
        Ok(listing) => {
            let digest = Digest {
                system: digest::of_bytes(listing.as_bytes()),
                overlay: digest::of_objects(objects),
                images: supply::digest(supplied),
            };
            let differs = expected.differences(&digest);
            emitter.emit(Event::DeploymentDigest { digest: digest.clone(), differs });
            Some(digest)
        }
        Err(error) => {
            emitter.emit(Event::Note { scenario: None, text: format!("no digest of the system: {error}") });
            None
        }
    }
}

/// A remark that counts, by kind, the objects that the provider omits.
fn left_out(rendered: &[Value], adapted: &[Value]) -> Option<Finding> {
    let count = |objects: &[Value]| {
        let mut kinds: BTreeMap<String, usize> = BTreeMap::new();
        for object in objects {
            *kinds.entry(object["kind"].as_str().unwrap_or_default().to_owned()).or_default() += 1;
        }
        kinds
    };
    let taken = count(adapted);
    let missing = count(rendered).into_iter().filter_map(|(kind, all)| {
        let missing = all - taken.get(&kind).copied().unwrap_or(0);
        (missing > 0).then_some((kind, missing))
    });
    let kinds: BTreeMap<String, usize> = missing.collect();
    (!kinds.is_empty()).then_some(Finding::from(KindsOmitted { kinds }))
}

/// A remark that lists the node constraints that were removed because the provider's nodes cannot satisfy them.
fn placed_anywhere(rendered: &[Value], adapted: &[Value]) -> Option<Finding> {
    let asked = |objects: &[Value]| -> BTreeSet<String> {
        objects.iter().flat_map(|object| place_anywhere(&mut object.clone())).collect()
    };
    let (all, kept) = (asked(rendered), asked(adapted));
    let constraints: Vec<String> = all.difference(&kept).cloned().collect();
    (!constraints.is_empty()).then_some(Finding::from(ConstraintsRemoved { constraints }))
}

/// A remark that lists the ConfigMaps in which this run's key verifies tokens, so that clients can get valid ones.
fn own_keys(objects: &[Value]) -> Option<Finding> {
    let config_maps = tokens::changed(objects, &tokens::own().ok()?.published());
    (!config_maps.is_empty()).then_some(Finding::from(OwnTokenKey { config_maps }))
}

/// A remark that lists the contract's workloads that are missing from the overlay or differ in it. `None` if all match.
fn misfits(deployment: Deployment<'_>, rendered: &[Value]) -> Option<Finding> {
    let differences = conformance::misfits(deployment, rendered);
    (!differences.is_empty()).then_some(Finding::from(Misfits { differences }))
}

/// Runs the scenarios and emits all events between the run's first and last.
async fn execute(
    mut options: Options,
    origin: Origin,
    emitter: &Emitter,
    journal: Arc<Journal>,
    interrupted: CancellationToken,
) -> ExitCode {
    let stages = Stages { emitter };
    let (listing, supplied) = (listing::of(&options.system.folder), options.provider.supplies().await);
    let render = stages.stage(Stage::Render, options.system.overlay.clone(), options.system.render());
    let (objects, rendered, setup_error) = match render.await {
        Ok(rendered) => {
            emitter.emit(Event::Note { scenario: None, text: rendered.by.to_string() });
            let digest = digest(emitter, &listing, &rendered.objects, &supplied, &options.expected);
            let objects = adapted(options.provider.as_ref(), rendered.objects.clone(), &options.system);
            let promised = options.system.deployment().filter(|_| options.system.has_own_contract());
            let misfits = promised.and_then(|it| misfits(it, &rendered.objects));
            let placed = placed_anywhere(&rendered.objects, &objects);
            let known = [left_out(&rendered.objects, &objects), placed, misfits, own_keys(&objects)];
            for remark in known.into_iter().flatten().chain(options.provider.remarks(&objects)) {
                emitter.emit(Event::Remark { remark });
            }
            if let Some(digest) = digest {
                options.rerun.command = format!("{} {}", options.rerun.command, digest.option());
            }
            (objects, options.system.given.clone().unwrap_or_else(|| rendered.objects.clone()), None)
        }
        Err(setup_error) => (vec![], vec![], Some(setup_error)),
    };
    options.system = options.system.with_containers(&objects).with_namespaces(&objects);
    options.system.supplies = supplies::used(&supplied, &options.system, &objects);
    options.redactor.learn(objects.iter().chain(&options.system.left_out));
    let (run, folder, bounds) = (options.run.to_string(), options.folder.path().to_owned(), options.diagnostics.bounds);
    let collector =
        Collector::new(emitter.clone(), options.redactor.clone(), options.system.clone(), run, folder, bounds);
    let collector = collector.with_versions(options.versions.clone());
    collector.system(&objects, listing.as_deref().unwrap_or_default());
    let deployment = options.system.deployment();
    let needs = deployment.map(|deployment| plan::needs(&options.scenarios, deployment)).unwrap_or_default();
    let workers = options.parallel.clamp(1, options.scenarios.len().max(1));
    let (previous, setup_error) = match (&options.system.previous, setup_error) {
        (Some(previous), None) => match Release::before(previous, options.provider.as_ref(), &supplied).await {
            Ok(release) => (Some(Arc::new(release)), None),
            Err(error) => (None, Some(error)),
        },
        (_, setup_error) => (None, setup_error),
    };
    previous.iter().for_each(|release| options.redactor.learn(&release.objects));
    let systems = previous.iter().map(|release| &release.system).chain([&options.system]);
    let images: Supplies = systems.flat_map(|system| system.supplies.clone()).collect();
    if !images.is_empty() {
        emitter.emit(Event::Images { images });
    }
    let release = Release::new(options.system.clone(), objects);
    let release = Arc::new(if options.is_smoke_test { release.without_end_of_jobs() } else { release });
    let shared = Arc::new(Shared {
        options,
        origin,
        rendered,
        release,
        previous,
        needs,
        emitter: emitter.clone(),
        collector,
        journal,
        interrupted,
        state: Mutex::new(State { given_up: setup_error.map(GivenUp::Error), ..State::default() }),
    });
    for (round, scenarios) in shared.options.scenarios.chunk_by(|a, b| a.kubernetes == b.kubernetes).enumerate() {
        shared.begin(scenarios);
        // The number of a worker is part of the ids of its clusters.
        futures::future::join_all((1..=workers).map(|worker| worker::work(shared.clone(), round * workers + worker)))
            .await;
        worker::report_start_failure(&shared, None);
    }
    let exit = shared.exit();
    shared.options.baseline.as_ref().map_or(exit, |baseline| shared.compare_with_baseline(baseline, exit))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_run_that_judged_nothing_is_green_only_where_that_is_allowed() {
        let skipped = [Verdict::Skipped { reason: SkipReason::Stopped }];
        let code = |allow_empty| ExitCode::of(&skipped, is_disallowed_empty_run(&skipped, allow_empty), false);
        assert_eq!([code(false), code(true)], [ExitCode::Inconclusive, ExitCode::Passed]);
    }

    #[test]
    fn nodes_that_a_cluster_lacks_are_named() {
        let rendered = [json!({"spec": {"containers": [], "nodeSelector": {"pool": "gpu"}}})];
        assert_eq!(placed_anywhere(&rendered, &rendered), None);
        let remark = placed_anywhere(&rendered, &[json!({"spec": {"containers": []}})]).unwrap();
        assert_eq!(remark, Finding::from(ConstraintsRemoved { constraints: vec!["pool=gpu".into()] }));
    }

    #[test]
    fn omitted_objects_are_listed_by_kind() {
        let objects = ["Service", "RuntimeClass", "Service", "RuntimeClass"].map(|kind| json!({"kind": kind}));
        assert_eq!(left_out(&objects, &objects), None);
        let kinds = [("RuntimeClass".to_owned(), 2), ("Service".to_owned(), 1)].into();
        assert_eq!(left_out(&objects, &objects[..1]), Some(Finding::from(KindsOmitted { kinds })));
    }
}
