//! One run from its contract to its last event.

use crate::bus::{Bus, Emitter};
use crate::diagnostics::{self, Collector};
use crate::folder::{Folder, RunRecord};
use crate::header::header;
use crate::listing;
use crate::plan::{self, Planned};
use crate::release::{Release, adapted};
use crate::rerun::RerunCommand;
use crate::retained::Keep;
use crate::setup::{Stages, System, elapsed_ms};
use crate::worker;
use gauntlet_chaos::Journal;
use gauntlet_cluster::host::release;
use gauntlet_cluster::{Provider, tokens};
use gauntlet_core::baseline::{Baseline, Measurement, Origin};
use gauntlet_core::contract::Deployment;
use gauntlet_core::digest::{self, Digest, Expected};
use gauntlet_core::event::{Consumer, Event, Stage};
use gauntlet_core::finding::PropertyDifference;
use gauntlet_core::manifests::placement::place_anywhere;
use gauntlet_core::run::judged_nothing;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::verdict::SkipReason;
use gauntlet_core::{Capability, CheckResult, Error, ExitCode, Metric, Redactor, RunId, Seed, Verdict, conformance};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio_util::sync::CancellationToken;

/// Everything a run needs to know.
pub struct Options {
    pub run: RunId,
    pub system: System,
    pub provider: Arc<dyn Provider>,
    pub scenarios: Vec<Planned>,
    pub seed: Seed,
    /// How many clusters at once.
    pub parallel: usize,
    /// Nodes for the system on each cluster.
    pub workers: Option<u8>,
    /// Clusters that stay when the run ends.
    pub keep: Keep,
    /// Nothing more is begun once something did not pass.
    pub until_fail: bool,
    /// Time is short: scenarios only do their most telling part.
    pub is_smoke_test: bool,
    /// A run in which every scenario was skipped ends as if it had passed.
    pub allow_empty: bool,
    pub folder: Folder,
    /// Takes out of everything that is told what must not be.
    pub redactor: Redactor,
    pub state_dir: PathBuf,
    pub versions: BTreeMap<String, String>,
    /// The command that was given.
    pub rerun: RerunCommand,
    /// What is expected to be deployed.
    pub expected: Expected,
    pub diagnostics: diagnostics::DiagnosticsOptions,
    /// What the figures are held against when everything is judged.
    pub baseline: Option<Baseline>,
}

/// What the workers of a run share.
pub(crate) struct Shared {
    pub options: Options,
    pub origin: Origin,
    pub release: Arc<Release>,
    /// What is deployed first where that is to be upgraded.
    pub previous: Option<Arc<Release>>,
    /// Its objects as the overlay has them, before they were adapted to the provider's clusters, with those that no cluster takes.
    pub rendered: Vec<Value>,
    /// Capabilities that its scenarios need.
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
    /// Nothing else is tried.
    given_up: Option<GivenUp>,
    left_something: bool,
}

/// Why no further scenario is tried.
pub(crate) enum GivenUp {
    /// The set-up does not work.
    Error(Error),
    /// The deployment does not come up.
    NotStarted,
    /// A cluster has ended by itself: whatever ended it would end another.
    ClusterEnded(Error),
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn next(&self) -> Option<Planned> {
        self.state().queue.pop_front()
    }

    /// The verdict of every scenario that is still to run, where nothing more is to be tried.
    pub fn why_not(&self) -> Option<Verdict> {
        if self.interrupted.is_cancelled() {
            return Some(Verdict::error("interrupted before it started"));
        }
        self.state().given_up.as_ref().map(|why| match why {
            GivenUp::Error(error) => Verdict::error(format!("the system could not be set up: {error}")),
            GivenUp::NotStarted => Verdict::Skipped { reason: SkipReason::NotStarted },
            GivenUp::ClusterEnded(error) => Verdict::error(format!("not tried any more: {error}")),
        })
    }

    /// Whether the run was to end when a scenario did not pass, and one did not.
    pub fn is_stopped(&self) -> bool {
        let open = |verdict: &Verdict| matches!(verdict, Verdict::Failed | Verdict::Inconclusive { .. });
        self.options.until_fail && self.state().verdicts.iter().any(open)
    }

    pub fn applies(&self, planned: &Planned) -> Result<(), String> {
        let is_for_it = !self.options.system.is_previous_implied || planned.scenario.migrates();
        if planned.scenario.info().cluster == ClusterNeed::PreviousRelease && !(self.previous.is_some() && is_for_it) {
            return Err("--from names no release to upgrade".to_owned());
        }
        self.options.system.deployment().map_or(Ok(()), |deployment| plan::applies(planned.scenario, deployment))
    }

    /// The results of a scenario that the manifests decide.
    pub fn check_manifests(&self, planned: &Planned) -> Option<Vec<CheckResult>> {
        planned.scenario.check_manifests(self.options.system.deployment()?, &self.rendered)
    }

    /// Ends trying. Whether nobody had done so before.
    pub fn give_up(&self, why: GivenUp) -> bool {
        let mut state = self.state();
        let is_first = state.given_up.is_none();
        state.given_up.get_or_insert(why);
        is_first
    }

    pub fn left_something(&self) {
        self.state().left_something = true;
    }

    /// Keeps a verdict, and metrics where it says that they can be relied on.
    pub fn judged(&self, scenario: &str, verdict: Verdict, metrics: &[Metric]) {
        let mut state = self.state();
        if matches!(verdict, Verdict::Passed(_) | Verdict::Failed) {
            state.measured.extend(self.origin.measurements(scenario, metrics));
        }
        state.verdicts.push(verdict);
    }

    /// Holds the figures against those of earlier runs. A regression that is to fail the run is like a broken promise.
    fn held_against(&self, baseline: &Baseline, exit: ExitCode) -> ExitCode {
        let comparison = baseline.against(&self.state().measured);
        let failed = comparison.has_failed() && matches!(exit, ExitCode::Passed | ExitCode::Inconclusive);
        self.emitter.emit(Event::BaselineCompared(comparison));
        if failed { ExitCode::Failed } else { exit }
    }

    fn exit(&self) -> ExitCode {
        let state = self.state();
        let open = state.left_something || is_in_vain(&state.verdicts, self.options.allow_empty);
        let exit = ExitCode::of(&state.verdicts, open, self.interrupted.is_cancelled());
        match (&state.given_up, exit) {
            (Some(GivenUp::Error(error)), ExitCode::Inconclusive) => error.exit_code(),
            _ => exit,
        }
    }
}

/// Whether a run judged nothing, and nobody said that it may.
fn is_in_vain(verdicts: &[Verdict], allow_empty: bool) -> bool {
    judged_nothing(verdicts) && !allow_empty
}

/// Runs to the end, whatever happens on the way. Cancelling `interrupted` ends it early, cleaned up and reported.
///
/// # Errors
/// The run could not even begin to be recorded.
pub async fn run(
    mut options: Options,
    consumers: Vec<Box<dyn Consumer>>,
    interrupted: CancellationToken,
) -> Result<ExitCode, Error> {
    let started = Instant::now();
    options.system = options.system.with_programs(options.provider.pulls_images());
    let record =
        RunRecord::create(&options.state_dir, &options.run, &options.provider.key(), options.keep == Keep::Always)?;
    let bus = Bus::start(&options.folder.events(), consumers, options.redactor.clone())?;
    let emitter = bus.emitter();
    let header = header(&options);
    let origin = Origin::of(&header);
    emitter.emit(Event::RunStarted(header));
    let exit = execute(options, origin, &emitter, record.journal.clone(), interrupted.clone()).await;
    if interrupted.is_cancelled() {
        emitter.emit(Event::Interrupted);
    }
    if let Err(trouble) = record.close() {
        emitter.emit(Event::Error { stage: Stage::Cleanup, message: trouble.message, hints: trouble.hints });
    }
    emitter.emit(Event::RunFinished { exit, took_ms: elapsed_ms(started) });
    let problems = bus.close();
    if problems.is_empty() {
        return Ok(exit);
    }
    Err(Error::harness(format!("the run ended ({exit:?}), but its reports are incomplete: {}", problems.join("; "))))
}

/// Tells what is deployed and what is not as expected. `None` where it could not be taken.
fn digest(
    emitter: &Emitter,
    listing: &Result<String, Error>,
    objects: &[Value],
    expected: &Expected,
) -> Option<Digest> {
    match listing {
        Ok(listing) => {
            let digest = Digest { system: digest::of_bytes(listing.as_bytes()), overlay: digest::of_objects(objects) };
            let differs = expected.differences(&digest);
            emitter.emit(Event::DeploymentDigest { digest: digest.clone(), differs });
            Some(digest)
        }
        Err(trouble) => {
            emitter.emit(Event::Note { scenario: None, text: format!("no digest of the system: {trouble}") });
            None
        }
    }
}

/// What the provider's clusters do not take of a deployment, by kind.
fn left_out(rendered: &[Value], adapted: &[Value]) -> Option<String> {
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
        (missing > 0).then(|| format!("{missing} {kind}"))
    });
    let missing: Vec<String> = missing.collect();
    (!missing.is_empty()).then(|| format!("left out, as they have no effect on this cluster: {}", missing.join(", ")))
}

/// What pods ask of nodes and the provider's clusters do not have, so that they run on any.
fn placed_anywhere(rendered: &[Value], adapted: &[Value]) -> Option<String> {
    let asked = |objects: &[Value]| -> BTreeSet<String> {
        objects.iter().flat_map(|object| place_anywhere(&mut object.clone())).collect()
    };
    let (all, kept) = (asked(rendered), asked(adapted));
    let missing: Vec<&str> = all.difference(&kept).map(String::as_str).collect();
    (!missing.is_empty()).then(|| format!("no node of this cluster has {}: pods run without it", missing.join(", ")))
}

/// Where a key of this run checks tokens, so that clients can have valid ones.
fn own_keys(objects: &[Value]) -> Option<String> {
    let changed = tokens::changed(objects, &tokens::own().ok()?.published());
    let places = (!changed.is_empty()).then(|| changed.join(", "))?;
    Some(format!(
        "tokens are checked with a key of this run, since only the issuer could sign others: it is in ConfigMap {places}, in place of the \
         address of the issuer's keys"
    ))
}

/// What scenarios would stumble over: workloads that the contract has and the overlay has not, or not so. `None` where they fit.
fn misfits(deployment: Deployment<'_>, rendered: &[Value]) -> Option<String> {
    let misfits = conformance::misfits(deployment, rendered).into_iter();
    let told = misfits.map(|(name, PropertyDifference { property, expected, found })| {
        format!("{name} ({property}: {found}, promised {expected})")
    });
    let told: Vec<String> = told.collect();
    (!told.is_empty()).then(|| format!("the overlay is not as the contract says: {}", told.join(", ")))
}

/// Runs the scenarios, with everything that is told of them between the first event and the last.
async fn execute(
    mut options: Options,
    origin: Origin,
    emitter: &Emitter,
    journal: Arc<Journal>,
    interrupted: CancellationToken,
) -> ExitCode {
    let stages = Stages { emitter };
    let listing = listing::of(&options.system.folder);
    let render = stages.stage(Stage::Render, options.system.overlay.clone(), options.system.render());
    let (objects, rendered, trouble) = match render.await {
        Ok(rendered) => {
            emitter.emit(Event::Note { scenario: None, text: rendered.by.to_string() });
            let images = release::others(&rendered.objects, &options.versions);
            let digest = digest(emitter, &listing, &rendered.objects, &options.expected);
            if !images.is_empty() {
                emitter.emit(Event::OtherReleases { images });
            }
            let objects = adapted(options.provider.as_ref(), rendered.objects.clone(), &options.system);
            let promised = options.system.deployment().filter(|_| options.system.has_own_contract());
            let misfits = promised.and_then(|it| misfits(it, &rendered.objects));
            let placed = placed_anywhere(&rendered.objects, &objects);
            let known = [
                left_out(&rendered.objects, &objects),
                placed,
                options.provider.shortage(&objects),
                misfits,
                own_keys(&objects),
            ];
            for text in known.into_iter().flatten() {
                emitter.emit(Event::Remark { text });
            }
            if let Some(digest) = digest {
                options.rerun.command = format!("{} {}", options.rerun.command, digest.option());
            }
            (objects, [rendered.objects.as_slice(), &options.system.left_out].concat(), None)
        }
        Err(trouble) => (vec![], vec![], Some(trouble)),
    };
    options.system = options.system.with_containers(&objects);
    options.redactor.learn(&objects);
    let (run, folder, bounds) = (options.run.to_string(), options.folder.path().to_owned(), options.diagnostics.bounds);
    let collector =
        Collector::new(emitter.clone(), options.redactor.clone(), options.system.clone(), run, folder, bounds);
    let collector = collector.with_versions(options.versions.clone());
    collector.system(&objects, listing.as_deref().unwrap_or_default());
    let deployment = options.system.deployment();
    let needs = deployment.map(|deployment| plan::needs(&options.scenarios, deployment)).unwrap_or_default();
    let workers = options.parallel.clamp(1, options.scenarios.len().max(1));
    let queue = options.scenarios.iter().copied().collect();
    let (previous, trouble) = match (&options.system.previous, trouble) {
        (Some(previous), None) => match Release::before(previous, options.provider.as_ref()).await {
            Ok(release) => (Some(Arc::new(release)), None),
            Err(error) => (None, Some(error)),
        },
        (_, trouble) => (None, trouble),
    };
    previous.iter().for_each(|release| options.redactor.learn(&release.objects));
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
        state: Mutex::new(State { queue, given_up: trouble.map(GivenUp::Error), ..State::default() }),
    });
    futures::future::join_all((1..=workers).map(|worker| worker::work(shared.clone(), worker))).await;
    let exit = shared.exit();
    shared.options.baseline.as_ref().map_or(exit, |baseline| shared.held_against(baseline, exit))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_run_that_judged_nothing_is_green_only_where_that_is_allowed() {
        let skipped = [Verdict::Skipped { reason: SkipReason::Stopped }];
        let code = |allow_empty| ExitCode::of(&skipped, is_in_vain(&skipped, allow_empty), false);
        assert_eq!([code(false), code(true)], [ExitCode::Inconclusive, ExitCode::Passed]);
    }

    #[test]
    fn nodes_that_a_cluster_lacks_are_named() {
        let rendered = [json!({"spec": {"containers": [], "nodeSelector": {"pool": "gpu"}}})];
        assert_eq!(placed_anywhere(&rendered, &rendered), None);
        let text = placed_anywhere(&rendered, &[json!({"spec": {"containers": []}})]).unwrap();
        assert_eq!(text, "no node of this cluster has pool=gpu: pods run without it");
    }

    #[test]
    fn what_a_cluster_does_not_take_is_named() {
        let objects = ["Service", "RuntimeClass", "Service", "RuntimeClass"].map(|kind| json!({"kind": kind}));
        assert_eq!(left_out(&objects, &objects), None);
        let text = left_out(&objects, &objects[..1]).unwrap();
        assert_eq!(text, "left out, as they have no effect on this cluster: 2 RuntimeClass, 1 Service");
    }
}
