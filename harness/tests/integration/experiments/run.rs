//! Runs scenarios through the engine, from the same registry as the command line.

use super::case::Case;
use super::judged::Judged;
use crate::support::machine;
use gauntlet_cluster::Provider;
use gauntlet_engine::directory::Directory;
use gauntlet_engine::plan::Planned;
use gauntlet_engine::retained::Keep;
use gauntlet_engine::system::System;
use gauntlet_engine::{Options, RerunCommand, Scenario, Schedule};
use gauntlet_manifests::digest::Expected;
use gauntlet_recording::event::{Consumer, Event, Record};
use gauntlet_recording::{RunId, Seed};
use gauntlet_scenarios::registry;
use live_test::Failed;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, mpsc};
use tokio_util::sync::CancellationToken;

/// Runs one scenario on a cluster of this provider.
pub fn run(case: &Case, scenario: &str, provider: impl Provider + 'static) -> Result<Judged, Failed> {
    let found = registry::all().into_iter().find(|known| known.info().name == scenario);
    let scenario = found.ok_or_else(|| format!("there is no scenario {scenario}"))?;
    let runtime = tokio::runtime::Runtime::new()?;
    let is_embedded = !provider.pulls_images();
    let system = runtime.block_on(Box::pin(case.modelled_system(is_embedded)))?;
    // Pods of an embedded cluster run programs from this machine, so only that case needs them installed.
    if is_embedded {
        runtime.block_on(Box::pin(machine::require_cluster(&system, scenario)))?;
    }
    let options = options(system, scenario, Arc::new(provider), case.rerun_command())?;
    let report = options.directory.path().to_owned();
    let (sender, receiver) = mpsc::channel();
    let collector = Box::new(Collector { report: report.clone(), sender });
    runtime.block_on(gauntlet_engine::run(options, vec![collector], CancellationToken::new()))?;
    receiver.try_recv().map_err(|_| format!("the scenario did not run: see {}", report.display()).into())
}

/// An event consumer that sends the result of each scenario to the test.
struct Collector {
    report: PathBuf,
    sender: mpsc::Sender<Judged>,
}

impl Consumer for Collector {
    fn consume(&mut self, record: &Record) {
        if let Event::ScenarioFinished { scenario, verdict, observations, .. } = &record.event {
            let judged = Judged {
                scenario: scenario.clone(),
                verdict: verdict.clone(),
                observations: observations.clone(),
                report: self.report.clone(),
            };
            self.sender.send(judged).expect("the test outlasts its run");
        }
    }
}

fn options(
    system: System,
    scenario: &'static dyn Scenario,
    provider: Arc<dyn Provider>,
    rerun: RerunCommand,
) -> Result<Options, Failed> {
    let id = run_id();
    let reports = Path::new(env!("CARGO_TARGET_TMPDIR")).join("reports");
    let directory = Directory::create(&reports, &id)?;
    let planned = vec![Planned::new(scenario)];
    let redactor = gauntlet_engine::redactor(&system.contract, &rerun, &planned);
    Ok(Options {
        known_scenarios: registry::all(),
        run: id,
        system,
        provider,
        validator: Arc::new(gauntlet_provider_embedded::ControlPlane::default()),
        expected_placement: None,
        scenarios: planned,
        seed: Seed(1),
        schedule: Schedule { parallel: 1, ..Schedule::default() },
        part_of: None,
        explain: gauntlet_scenarios::causes::explain,
        fail_fast: false,
        timeout: gauntlet_engine::Timeout::default(),
        workers: None,
        keep: Keep::Never,
        is_smoke_test: false,
        allow_empty: false,
        required: vec![],
        directory,
        redactor,
        state_dir: gauntlet_provider_embedded::default_state_dir(),
        versions: BTreeMap::new(),
        rerun,
        expected: Expected::default(),
    })
}

/// Returns a run id that differs from those of other runs, in this process and in other processes.
fn run_id() -> RunId {
    static COUNT: std::sync::atomic::AtomicU16 = std::sync::atomic::AtomicU16::new(0);
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let count = COUNT.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
    let process = u16::try_from(std::process::id() % 4096).unwrap_or(0);
    RunId::new(i64::try_from(now.as_secs()).unwrap_or(0), process.wrapping_mul(16).wrapping_add(count))
}
