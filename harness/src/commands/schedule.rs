//! Decides which of the planned scenarios a shard runs, how many run at once, and in which order.

use crate::cli::{KeepClusters, RunArgs};
use gauntlet_cluster::Provider;
use gauntlet_engine::plan::{Planned, without_repeats};
use gauntlet_engine::system::System;
use gauntlet_engine::{Schedule, budget, bus};
use gauntlet_findings::Error;
use gauntlet_recording::Verdict;
use gauntlet_recording::shard::Shard;
use gauntlet_report::RunModel;
use gauntlet_scenarios::registry;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// The number of recent reports in which to look for the last run of the same system and overlay.
const SEARCHED: usize = 5;

/// The scenarios of this shard, or all scenarios if the run is not sharded.
pub fn select_shard(shard: Option<Shard>, planned: Vec<Planned>, system: &System) -> Vec<Planned> {
    match shard {
        Some(shard) => shard.select(planned, |planned| planned.expected(system).unwrap_or_default()),
        None => planned,
    }
}

/// Decides the order and parallelism of the scenarios. Scenarios that failed in the last run come first, then the smoke
/// tests, and then the rest.
///
/// # Errors
/// The provider cannot supply as many clusters as are asked for.
pub fn schedule(
    arguments: &RunArgs,
    provider: &dyn Provider,
    planned: &[Planned],
    system: &System,
) -> Result<Schedule, Error> {
    // A cluster that is kept after its scenario goes on using the machine's resources. So `--keep` and `--reuse`
    // default to one cluster at a time.
    let is_serial = arguments.reuse || arguments.keep == Some(KeepClusters::All);
    let parallel = provider.parallelism(arguments.parallel.map(usize::from).or(is_serial.then_some(1)))?;
    let smoke_tests = planned.iter().map(|planned| planned.scenario.info()).filter(|info| info.is_smoke_test);
    let failed = if planned.len() > 1 { failed_last_time(&arguments.report, system) } else { BTreeSet::new() };
    let mut first = vec![failed, smoke_tests.map(|info| info.name.to_owned()).collect()];
    if arguments.budget.is_some() {
        first.extend(by_value(planned, system).into_iter().map(|name| [name.to_owned()].into()));
    }
    let until = arguments.budget.and_then(|budget| Instant::now().checked_add(budget.0));
    Ok(Schedule { parallel, adapts: arguments.parallel.is_none() && parallel > 1, first, until })
}

/// The names of the scenarios that apply, in the order in which a budget is spent on them.
pub fn by_value(planned: &[Planned], system: &System) -> Vec<&'static str> {
    let applying = without_repeats(planned).into_iter().filter(|planned| planned.applies(system).is_ok());
    budget::by_value(applying.map(|planned| planned.scenario.info().name).collect(), &registry::MOST_TELLING)
}

/// The scenarios that failed in the latest run of this overlay in `reports`. They only affect the order, so an
/// unreadable run counts as having no failures.
fn failed_last_time(reports: &Path, system: &System) -> BTreeSet<String> {
    let entries = std::fs::read_dir(reports).into_iter().flatten().flatten();
    let files: BTreeSet<PathBuf> =
        entries.map(|entry| entry.path().join("events.jsonl")).filter(|file| file.is_file()).collect();
    let mut runs = files
        .iter()
        .rev()
        .take(SEARCHED)
        .filter_map(|file| Some(RunModel::from_records(&bus::read_outline(file).ok()?)));
    let latest = runs.find(|run| {
        run.header.iter().any(|header| header.system == system.contract.name.value && header.overlay == system.overlay)
    });
    let failed = latest.into_iter().flat_map(|run| run.outcomes).filter(|outcome| outcome.verdict == Verdict::Failed);
    failed.filter_map(|outcome| outcome.scenario.split(['@', '#']).next().map(str::to_owned)).collect()
}
