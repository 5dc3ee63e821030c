//! Every scenario as a test, from the same registry as the command line: it passes on the bundled systems, fails on
//! each mutant that it exists to catch, and is inconclusive when its fault is made ineffective.
//!
//! Without a filter and `--include-ignored` only the short ones of [`parts`] run. All parts are selected by
//! `--include-ignored parts::`. Every other test is a run of one scenario.

mod ineffective;
mod parts;

use gauntlet_cluster::{Provider, host};
use gauntlet_core::digest::Expected;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::{Consumer, Event, Record};
use gauntlet_core::matrix::probes::Reached;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::verdict::Reason;
use gauntlet_core::{Capability, Error, Observations, RunId, Seed, Verdict};
use gauntlet_engine::diagnostics::DiagnosticsOptions;
use gauntlet_engine::folder::Folder;
use gauntlet_engine::plan::Planned;
use gauntlet_engine::retained::Keep;
use gauntlet_engine::system::System;
use gauntlet_engine::{OnFailure, Schedule};
use gauntlet_engine::{Options, RerunCommand, Scenario, run};
use gauntlet_provider_embedded::{Embedded, clusters_at_once};
use gauntlet_report::text;
use gauntlet_systems::{self as systems, Mutant};
use libtest_mimic::{Arguments, Failed, Trial};
use parts::Part;
use scenarios::registry;
use scenarios::replacement::overlay_before;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, LazyLock, Mutex};
use tokio::sync::{Semaphore, SemaphorePermit, watch};
use tokio_util::sync::CancellationToken;

/// The fixed date of all tests, so that a contract's accepted failures do not expire.
const DAY: &str = "2026-01-01";

/// Scenarios that take several minutes each, and run only when they are asked for.
const LONG: [&str; 4] = ["nats.quorum-loss", "nats.partition", "autoscaler.scale-down", "release.migrate"];

/// Scenarios that need a capability but inject no fault, or only documented commands, which no cluster can make
/// ineffective.
const ONLY_LOOK: [&str; 4] = ["security.pods", "security.access", "volumes.promises", "procedures.printed"];

/// Scenarios whose faults need no capability: they only delete or change deployed objects.
const REPLACE_PODS: [&str; 4] = ["release.restart", "release.rollback", "release.migration", "pod.kill"];

fn main() -> std::process::ExitCode {
    // This program is also the cluster's server, and the agent and the stand-ins in its pods.
    gauntlet_provider_embedded::dispatch();
    if let Some(exit) = bundled_standins::dispatch() {
        return exit;
    }
    let _ = rustls::crypto::ring::default_provider().install_default();
    let mut arguments = Arguments::from_args();
    let asked_for_all = arguments.include_ignored || arguments.ignored;
    let is_filtered = arguments.filter.is_some();
    // Short parts of most systems mostly wait, so one more of them runs than there are processors.
    let further = if asked_for_all || is_filtered { 0 } else { 1 };
    let threads = *arguments.test_threads.get_or_insert_with(|| clusters_at_once(asked_for_all) + further);
    let unable = prepare(|system| asked_for_all || is_filtered || parts::has_short_part(system))
        .err()
        .map(|error| error.to_string());
    if let Some(reason) = &unable {
        eprintln!("SKIPPED: no scenario can run on this machine: {reason}");
        if std::env::var_os(live_test::REQUIRE_ALL).is_some() {
            return std::process::ExitCode::FAILURE;
        }
    }
    if unable.is_none() && !asked_for_all {
        eprintln!(
            "SKIPPED: long scenarios, mutants and ineffective faults take hours; add `-- --include-ignored` to run them"
        );
    }
    let capacity = Arc::new(Capacity {
        processors: Semaphore::new(clusters_at_once(true).min(threads)),
        threads: Semaphore::new(threads),
        threads_of_busy_part: threads.min(2),
        started: watch::Sender::new(0),
    });
    let mut selected = 0;
    let of_parts = parts::ALL.iter().map(|part| {
        let trial =
            part_trial(part, selected, capacity.clone()).with_ignored_flag(!part.is_short() || unable.is_some());
        selected += usize::from(!arguments.is_filtered_out(&trial) && !arguments.is_ignored(&trial));
        trial
    });
    let printed = BLOCKED_AS_PRINTED.map(|(system, blocked)| {
        let title = format!("{system}/printed::network.matrix::breaks_as_its_findings_say");
        Trial::test(title, move || printed_policies(system, blocked))
    });
    let of_scenarios = trials().into_iter().chain(printed).map(|trial| {
        let ignored = !runs_by_default(trial.name(), is_filtered);
        trial.with_ignored_flag(ignored || unable.is_some())
    });
    let runs = of_parts.chain(of_scenarios);
    let complete = Trial::test("every_system_has_a_part_and_parts_name_known_scenarios", parts_are_complete);
    libtest_mimic::run(&arguments, runs.chain([complete]).collect()).exit_code()
}

/// Whether a test of one scenario runs without `--include-ignored`: on a healthy system where a filter selects it, and on other
/// overlays what needs neither a cluster nor, without a filter, an API server.
fn runs_by_default(name: &str, is_filtered: bool) -> bool {
    let Some((system, name)) = name.strip_suffix("::passes").and_then(|name| name.split_once("::")) else {
        return false;
    };
    let Some(scenario) = scenario(name) else { return false };
    let is_quick = needs_no_cluster(scenario) && (is_filtered || name != "deployment.manifests");
    if system.contains('/') { is_quick } else { is_filtered && !LONG.contains(&name) }
}

fn scenario(name: &str) -> Option<&'static dyn Scenario> {
    registry::all().into_iter().find(|scenario| scenario.info().name == name)
}

/// All scenarios but those of the control plane, which `gauntlet audit` tests on kind clusters every night.
fn on_embedded_clusters() -> impl Iterator<Item = &'static dyn Scenario> {
    registry::all().into_iter().filter(|scenario| !scenario.info().needs.contains(&Capability::StopControlPlane))
}

/// A part's scenarios, in the order in which they run.
fn scenarios_of(part: &Part) -> Result<Vec<&'static dyn Scenario>, Failed> {
    let named = part.scenarios.iter().map(|name| scenario(name).ok_or_else(|| format!("there is no scenario {name}")));
    let mut all: Vec<&'static dyn Scenario> = named.collect::<Result<_, _>>()?;
    all.extend(registry::all().into_iter().filter(|scenario| part.is_short() && scenario.info().is_smoke_test));
    // `deployment.ready` waits until every container has run for some time. Read-only scenarios run first and use up
    // part of that time.
    all.sort_by_key(|scenario| match (scenario.info().disturbs_nothing, scenario.info().is_smoke_test) {
        (true, false) => 0,
        (_, true) => 1,
        (false, false) => 2,
    });
    Ok(all)
}

fn parts_are_complete() -> Result<(), Failed> {
    let mut systems = systems::names()?;
    for part in parts::ALL {
        scenarios_of(part)?;
        systems.retain(|system| system != part.system);
    }
    if systems.is_empty() {
        Ok(())
    } else {
        Err(format!("add parts of {systems:?} to scenarios/tests/parts/mod.rs").into())
    }
}

/// Limits which parts run at the same time.
struct Capacity {
    processors: Semaphore,
    threads: Semaphore,
    /// How many threads a part takes that needs a processor: those of two processors.
    threads_of_busy_part: usize,
    /// How many parts have started.
    started: watch::Sender<usize>,
}

impl Capacity {
    /// On two processors, a part that needs a processor runs alone: if they are slow, its failovers miss their deadlines
    /// beside any other cluster. Its short part has no failover, and runs beside the parts on the further threads.
    ///
    /// A part starts after the `earlier` parts that were selected before it. Otherwise shorter parts can overtake the
    /// longest one, and a thread stays unused while it waits.
    async fn reserve(&self, part: &Part, earlier: usize) -> Result<[SemaphorePermit<'_>; 2], Failed> {
        self.started.subscribe().wait_for(|started| *started >= earlier).await?;
        let (processors, threads) = if part.needs_a_processor() { (1, self.threads_of_busy_part) } else { (0, 1) };
        let permits =
            [self.processors.acquire_many(processors).await?, self.threads.acquire_many(threads.try_into()?).await?];
        self.started.send_modify(|started| *started += 1);
        Ok(permits)
    }
}

/// The test for a part, which waits until there is capacity for it.
fn part_trial(part: &'static Part, earlier: usize, capacity: Arc<Capacity>) -> Trial {
    Trial::test(format!("parts::{}::{}", part.system, part.name), move || {
        let _reserved = futures::executor::block_on(capacity.reserve(part, earlier))?;
        let overlay = systems::load(part.system, &scenarios::registry::sections())?
            .contract
            .deployment(part.overlay)
            .map(|it| it.overlay_name.to_owned());
        let (system, overlay) = (part.system.to_owned(), overlay.unwrap_or_default());
        let case = Case { system, overlay, mutant: None };
        let tried = scenarios_of(part)?;
        let results = results_of(case, &tried, Arc::new(Embedded::default()))?;
        let failed = results.iter().filter(|(_, (verdict, _))| !matches!(verdict, Verdict::Passed(_)));
        let failed =
            failed.map(|(name, (verdict, seen))| format!("{name} {}\n{}", verdict.word(), explained(verdict, seen)));
        let failed: Vec<String> = failed.collect();
        match (failed.is_empty(), results.len() == tried.len()) {
            (true, true) => Ok(()),
            (true, false) => Err(format!("{} of {} scenarios ran", results.len(), tried.len()).into()),
            (false, _) => Err(failed.join("\n").into()),
        }
    })
}

fn needs_no_cluster(scenario: &dyn Scenario) -> bool {
    // This is asked for hundreds of tests, and reading the contract takes most of a second.
    static CONTRACT: LazyLock<Option<gauntlet_core::Contract>> =
        LazyLock::new(|| Some(systems::load(parts::ALL[0].system, &registry::sections()).ok()?.contract));
    let deployment = CONTRACT.as_ref().and_then(|contract| contract.deployment(None));
    deployment.is_some_and(|deployment| scenario.check_manifests(deployment, &[], &Ok(vec![])).is_some())
}

/// Installs what the bundled systems that may be started need and this machine lacks, as `gauntlet run` does.
fn prepare(may_start: impl Fn(&str) -> bool) -> Result<(), Error> {
    let runtime = tokio::runtime::Runtime::new().with_context(|| "cannot start".to_owned())?;
    for system in systems::names()?.into_iter().filter(|system| may_start(system)) {
        let found = systems::load(&system, &scenarios::registry::sections())?;
        let overlay = found.contract.deployment(None).map(|deployment| deployment.overlay_name.to_owned());
        let system = System::new(found.contract, found.folder, overlay.unwrap_or_default(), None);
        let objects = &runtime.block_on(system.render())?.objects;
        runtime.block_on(host::ensure(&system.contract, objects, &host::programs::Tool::ALL, &[], false))?;
    }
    runtime.block_on(Embedded::default().check())
}

fn trials() -> Vec<Trial> {
    let mut trials = Vec::new();
    for system in systems::names().unwrap_or_default() {
        let Ok(found) = systems::load(&system, &scenarios::registry::sections()) else { continue };
        let mutants = systems::mutants(&found.folder).unwrap_or_else(|error| panic!("{error}"));
        let Some(deployment) = found.contract.deployment(None) else { continue };
        let healthy = Case { system: system.clone(), overlay: deployment.overlay_name.to_owned(), mutant: None };
        for overlay in found.contract.overlays.keys().filter(|name| *name != deployment.overlay_name) {
            for scenario in registry::all().into_iter().filter(|it| it.info().is_smoke_test) {
                let case = Case { overlay: overlay.clone(), ..healthy.clone() };
                let name = format!("{system}/{overlay}::{}::passes", scenario.info().name);
                trials.push(trial(name, scenario, case, Embedded::default(), "passed"));
            }
        }
        for scenario in on_embedded_clusters() {
            let name = scenario.info().name;
            let title = |what: &str| format!("{system}::{name}::{what}");
            let of_scenario = || mutants.iter().filter(|mutant| mutant.scenario == name);
            for mutant in of_scenario() {
                let overlay = mutant.overlay.clone().unwrap_or_else(|| healthy.overlay.clone());
                let case = Case { overlay, mutant: Some(mutant.clone()), ..healthy.clone() };
                let title = title(&format!("fails_on::{}", mutant.name));
                trials.push(trial(title, scenario, case, Embedded::default(), "failed"));
            }
            // Omit scenarios that do not apply to the system, unless it has mutants for them: then a skip is a failure.
            // Optional ones find out only on a cluster whether they apply.
            if (scenario.plan(deployment).is_err() || scenario.info().is_optional)
                && !of_scenario().any(|mutant| mutant.overlay.is_none())
            {
                continue;
            }
            trials.push(trial(title("passes"), scenario, healthy.clone(), Embedded::default(), "passed"));
            // Other scenarios get no ineffective-fault test if they need no capability or inject no fault.
            let replaces_pods = REPLACE_PODS.contains(&name);
            if replaces_pods || (!scenario.info().needs.is_empty() && !ONLY_LOOK.contains(&name)) {
                let title = title("is_inconclusive_when_the_fault_is_ineffective");
                let provider = match replaces_pods {
                    true => ineffective::Ineffective::where_pods_stay(),
                    false if scenario.info().needs.contains(&Capability::DrainNodes) => {
                        ineffective::Ineffective::without_workers()
                    }
                    false => ineffective::Ineffective::default(),
                };
                trials.push(trial(title, scenario, healthy.clone(), provider, "inconclusive"));
            }
            if name == "network.matrix" {
                let title = title("is_skipped_where_only_a_try_tells_that_the_fault_is_ineffective");
                let provider = ineffective::Ineffective::without(Capability::EnforcePolicies);
                trials.push(trial(title, scenario, healthy.clone(), provider, "skipped"));
            }
        }
    }
    trials
}

/// The connections, by source and port, that a system's policies block where they are as its document prints them:
/// findings 3 to 5 of Gorax, and 2 to 4 of KOSMOS.
const BLOCKED_AS_PRINTED: [(&str, &[(&str, u16)]); 2] = [
    ("gorax", &[("ingress-nginx", 8080), ("prometheus", 8080), ("prod-gorax-api", 53), ("prod-gorax-api", 5432)]),
    (
        "kosmos",
        &[("postgres", 53), ("dragonfly", 53), ("nats", 53), ("minio", 53), ("prometheus", 8000), ("traefik", 8000)],
    ),
];

/// The overlay `printed` blocks the expected connections, and no others.
fn printed_policies(system: &str, expected: &[(&str, u16)]) -> Result<(), Failed> {
    let case = Case { system: system.to_owned(), overlay: "printed".to_owned(), mutant: None };
    let matrix = scenario("network.matrix").ok_or("there is no scenario network.matrix")?;
    let results = results_of(case, &[matrix], Arc::new(Embedded::default()))?;
    let (verdict, observations) = results.into_values().next().ok_or("the run ended without a verdict")?;
    let mut blocked = BTreeSet::new();
    for result in observations.checks.iter().filter(|result| result.is_broken()) {
        if let Some(Reached { unexpected, .. }) = result.finding.read() {
            blocked.extend(unexpected.into_iter().map(|cell| (cell.from, cell.port)));
        }
    }
    match verdict.word() == "failed"
        && blocked == expected.iter().map(|(from, port)| ((*from).to_owned(), *port)).collect()
    {
        true => Ok(()),
        false => Err(format!("expected {expected:?}, got {blocked:?}\n{}", explained(&verdict, &observations)).into()),
    }
}

/// What is deployed in a test.
#[derive(Clone)]
struct Case {
    system: String,
    overlay: String,
    mutant: Option<Mutant>,
}

fn trial(
    title: String,
    scenario: &'static dyn Scenario,
    case: Case,
    provider: impl Provider + 'static,
    expected: &'static str,
) -> Trial {
    Trial::test(title, move || {
        let mutant = case.mutant.clone();
        let results = results_of(case, &[scenario], Arc::new(provider))?;
        let (verdict, observations) = results.into_values().next().ok_or("the run ended without a verdict")?;
        let mut broken = observations.checks.iter().filter(|result| result.is_broken());
        // A scenario that gives up before it stops or replaces anything is inconclusive too, and has not tried its proof.
        let stops = scenario.info().needs.iter().any(|it| [Capability::StopNode, Capability::StopApi].contains(it));
        if let Verdict::Inconclusive { reasons } = &verdict
            && (stops || REPLACE_PODS.contains(&scenario.info().name))
            && !reasons.iter().any(|reason| matches!(reason, Reason::Unproven { .. }))
        {
            return Err(
                format!("inconclusive, but not for lack of proof\n{}", explained(&verdict, &observations)).into()
            );
        }
        if verdict.word() == expected {
            return match mutant.is_none_or(|mutant| broken.any(|result| mutant.is_noticed_by(&result.check))) {
                true => Ok(()),
                false => Err(format!("it failed for another reason\n{}", explained(&verdict, &observations)).into()),
            };
        }
        Err(format!("expected {expected}, got {}\n{}", verdict.word(), explained(&verdict, &observations)).into())
    })
}

/// The reasons for a verdict, then every check, one per line.
fn explained(verdict: &Verdict, observations: &Observations) -> String {
    let reasons = text::verdict::reasons(verdict, observations).into_iter().map(|reason| format!("  {reason}"));
    let check = |result| format!("  {}: {} ({})", text::check::word(result), result.check.title(), result.finding);
    reasons.chain(["checks:".to_owned()]).chain(observations.checks.iter().map(check)).collect::<Vec<_>>().join("\n")
}

/// A scenario's verdict and observations.
type Judged = (Verdict, Observations);

/// Collects the results by scenario name.
struct ResultCollector(Arc<Mutex<BTreeMap<String, Judged>>>);

impl Consumer for ResultCollector {
    fn consume(&mut self, record: &Record) {
        if let Event::ScenarioFinished { scenario, verdict, observations, .. } = &record.event {
            let judged = (verdict.clone(), observations.clone());
            self.0.lock().expect("the lock is not poisoned").insert(scenario.clone(), judged);
        }
    }
}

/// One run of these scenarios.
fn results_of(
    case: Case,
    scenarios: &[&'static dyn Scenario],
    provider: Arc<dyn Provider>,
) -> Result<BTreeMap<String, Judged>, Failed> {
    let Case { system, overlay, mutant } = case;
    let mutant = mutant.map(|mutant| mutant.folder);
    let found = systems::load(&system, &scenarios::registry::sections())?;
    let id = run_id();
    let reports = Path::new(env!("CARGO_TARGET_TMPDIR")).join("reports");
    let folder = Folder::create(&reports, &id)?;
    eprintln!("report of {system}: {}", folder.path().display());
    let rerun = rerun_command(&system, &overlay, mutant.as_deref());
    let planned: Vec<Planned> =
        scenarios.iter().map(|scenario| Planned { scenario: *scenario, repetition: 1, kubernetes: None }).collect();
    let redactor = gauntlet_engine::redactor(&found.contract, &rerun, &planned);
    let heard = Arc::new(Mutex::new(BTreeMap::new()));
    let runtime = tokio::runtime::Runtime::new()?;
    let mut system = System::new(found.contract, found.folder, overlay, mutant).accepting(DAY, vec![]);
    if scenarios.iter().any(|scenario| scenario.info().cluster == ClusterNeed::PreviousRelease) {
        system.previous = Some(Arc::new(runtime.block_on(release_before(&system, scenarios))?));
    }
    // A run of only smoke tests behaves like `--smoke`. Other runs execute them in full.
    let is_smoke_test = scenarios.len() > 1 && scenarios.iter().all(|scenario| scenario.info().is_smoke_test);
    let options = Options {
        known_scenarios: registry::all(),
        confirm_stores: scenarios::stores::confirm,
        run: id,
        system,
        provider,
        validator: Arc::new(gauntlet_provider_embedded::ControlPlane::default()),
        expected_placement: None,
        scenarios: planned,
        seed: Seed(1),
        schedule: Schedule { parallel: 1, ..Schedule::default() },
        part_of: None,
        explain: scenarios::causes::explain,
        on_failure: OnFailure::Continue,
        workers: None,
        keep: Keep::Never,
        until_fail: false,
        is_smoke_test,
        allow_empty: false,
        folder,
        redactor,
        state_dir: gauntlet_provider_embedded::default_state_dir(),
        versions: BTreeMap::new(),
        diagnostics: DiagnosticsOptions::default(),
        rerun,
        expected: Expected::default(),
        baseline: None,
    };
    runtime.block_on(run(options, vec![Box::new(ResultCollector(heard.clone()))], CancellationToken::new()))?;
    let judged = std::mem::take(&mut *heard.lock().expect("the lock is not poisoned"));
    Ok(judged)
}

/// The previous release: a migration's source overlay, or else the unmutated overlay. Without a mutant, which is a change
/// itself, its pod templates are changed.
async fn release_before(system: &System, scenarios: &[&'static dyn Scenario]) -> Result<System, Error> {
    let deployment = system.deployment().ok_or_else(|| Error::harness("there is no such overlay"))?;
    let mut before = scenarios.iter().map(|scenario| overlay_before(scenario.info().name, deployment));
    if let Some(other) = before.find(|overlay| *overlay != system.overlay) {
        return Ok(system.at_overlay(other));
    }
    let healthy = system.at_overlay(&system.overlay);
    if system.mutant.is_some() {
        return Ok(healthy);
    }
    let rendered = healthy.render().await?;
    let mut objects = rendered.objects.clone();
    // The pod template of a Job is immutable.
    let workloads = objects.iter_mut().filter(|object| object["kind"] != "Job");
    for template in workloads.filter_map(|object| object.pointer_mut("/spec/template")) {
        template["metadata"]["annotations"]["release"] = "before".into();
    }
    Ok(healthy.with_objects(objects, rendered.by.clone()))
}

/// The command line that repeats the run.
fn rerun_command(system: &str, overlay: &str, mutant: Option<&Path>) -> RerunCommand {
    let last = |path: &Path| path.file_name().map_or(String::new(), |name| name.to_string_lossy().into_owned());
    let mutant = mutant.map(|path| format!(" --mutant {}/{}", path.parent().map_or(String::new(), last), last(path)));
    let command = format!("gauntlet run {system} --overlay {overlay}{}", mutant.unwrap_or_default());
    RerunCommand { command, ..RerunCommand::default() }
}

/// Unique among runs of this process and of others.
fn run_id() -> RunId {
    static COUNT: std::sync::atomic::AtomicU16 = std::sync::atomic::AtomicU16::new(0);
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let count = COUNT.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
    let process = u16::try_from(std::process::id() % 4096).unwrap_or(0);
    RunId::new(i64::try_from(now.as_secs()).unwrap_or(0), process.wrapping_mul(16).wrapping_add(count))
}
