//! `gauntlet audit`: tests whether the checks of a system detect its mutants. A mutant is an overlay with one
//! deliberate defect, and names the scenario and check that should detect it. That check must fail on the mutant, and
//! the scenario must pass on the unchanged (*healthy*) overlay.
//!
//! Each attempt is a separate `gauntlet run`, whose result is read from its events.
//!
//! - [`tries`]: plans the runs
//! - [`attempt`]: executes one run as a child process
//! - [`grade`]: grades the checks by a run's result

mod attempt;
mod grade;
mod tries;

use super::write;
use crate::cli::AuditArgs;
use crate::console::{print_json, print_line, print_progress};
use crate::deployment::revision;
use crate::interrupt;
use attempt::events_of;
use gauntlet_engine::directory::Directory;
use gauntlet_engine::{Scenario, listing, plan};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_manifests::digest;
use gauntlet_model::contract::OverlayContract;
use gauntlet_provider_embedded::clusters_at_once;
use gauntlet_recording::event::Record;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::shard::Inputs;
use gauntlet_report::audit::{AuditShard, Audited, exit_code, junit, matrix};
use gauntlet_report::{RunModel, json};
use gauntlet_scenarios::registry;
use gauntlet_systems::{self as systems, Found};
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::process::Command;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tries::{Effort, Target, Try};

/// # Errors
/// The system has no such mutants, this program cannot be started, or the results cannot be written.
pub async fn audit(arguments: &AuditArgs) -> Result<ExitCode, Error> {
    let found = systems::load(&arguments.system, &gauntlet_scenarios::registry::sections())?;
    let deployment = found.contract.for_overlay(None);
    let known_scenarios = registry::of_system(&found.directory)?;
    let scenario = |name: &str| known_scenarios.iter().copied().find(|scenario| scenario.info().name == name);
    let effort = |name: &str| scenario(name).and_then(|scenario| effort(scenario, deployment));
    let mut mutants = systems::mutants(&found.directory)?;
    mutants.retain(|mutant| is_chosen(&mutant.id(), &arguments.only));
    if mutants.is_empty() {
        return Err(Error::input(format!("{} has no such mutants", arguments.system)).hint(
            "a mutant is the overlay broken in one way: a kustomization in mutants/SCENARIO/NAME beside the contract",
        ));
    }
    // Scenarios without a mutant also run on the healthy deployment, since they can raise false alarms too.
    let mut scenarios = deployment.map(|deployment| applicable(&known_scenarios, deployment)).unwrap_or_default();
    scenarios.retain(|name| is_chosen(name, &arguments.only));
    let tries = tries::tries(&found.contract, &mutants, &scenarios, arguments.healthy, effort);
    let shard_inputs = arguments.shard.map(|_| shard_inputs(arguments, &found, &tries)).transpose()?;
    let tries = match arguments.shard {
        Some(shard) => shard.select(tries, |attempt| expected_duration(&known_scenarios, attempt)),
        None => tries,
    };
    let interrupted = interrupt::token()?;
    let mut audited_results = Vec::new();
    // Runs without faults get one cluster per processor. Runs with faults get fewer, since an overloaded machine could
    // miss the time limits of promises.
    for tries in tries.chunk_by(|attempt, next| attempt.effort == next.effort) {
        let has_faults = tries.first().is_some_and(|attempt| attempt.effort == Effort::Faults);
        let parallel = arguments.parallel.map_or_else(|| clusters_at_once(has_faults), usize::from);
        audited_results.extend(results(arguments, tries, parallel, &interrupted).await?);
    }
    print_line(matrix(&audited_results));
    let planned: usize = tries.iter().map(|attempt| attempt.scenarios.len()).sum();
    if audited_results.len() < planned {
        print_line(format!(
            "interrupted: {} of {planned} planned results are missing",
            planned - audited_results.len()
        ));
    }
    // A shard gets no runs if there are more shards than runs. Such a shard passes.
    let exit = if tries.is_empty() { ExitCode::Passed } else { exit_code(&audited_results) };
    let exit = if interrupted.is_cancelled() { ExitCode::Interrupted } else { exit };
    let missing_results: Vec<Audited> =
        tries.iter().flat_map(|attempt| results_of_interrupted(attempt, &audited_results)).collect();
    audited_results.extend(missing_results);
    let system = found.contract.name.value.clone();
    arguments.junit.write(|| junit(&system, &audited_results))?;
    print_json(|| json::audit(&system, &audited_results, exit));
    if let Some((shard, shard_inputs)) = arguments.shard.zip(shard_inputs) {
        save(&AuditShard { system, shard, inputs: shard_inputs, results: audited_results }, arguments)?;
    }
    Ok(exit)
}

/// How long a run usually takes.
fn expected_duration(known_scenarios: &[&dyn Scenario], attempt: &Try) -> Duration {
    let infos = known_scenarios.iter().map(|scenario| scenario.info());
    let attempted = infos.filter(|info| attempt.scenarios.iter().any(|name| name == info.name));
    let scenarios: Duration = attempted.map(|info| info.expected.0).sum();
    if attempt.effort == Effort::Manifests { scenarios } else { scenarios + plan::USUAL_START }
}

/// The inputs that must be equal in all shards, so that `gauntlet merge` can combine their results.
fn shard_inputs(arguments: &AuditArgs, found: &Found, tries: &[Try]) -> Result<Inputs, Error> {
    let short_hash = |text: String| digest::abbreviated(&digest::hash_bytes(text.as_bytes())).to_owned();
    let runs = tries
        .iter()
        .map(|attempt| format!("{} {:?} {:?}\n", attempt.overlay, attempt.scenarios, attempt.target.mutant_name()));
    let shard_inputs = [
        ("their system", found.contract.name.value.clone()),
        ("the system's directory", short_hash(listing::checksums(&found.directory)?)),
        ("their mutants", short_hash(listing::checksums(&found.directory.join("mutants"))?)),
        ("their runs", short_hash(runs.collect())),
        ("the version of Gauntlet", env!("CARGO_PKG_VERSION").to_owned()),
    ];
    let commit = revision::head(Path::new(&arguments.system)).map(|commit| ("their commit", commit.id));
    Ok(shard_inputs.into_iter().chain(commit).map(|(name, value)| (name.to_owned(), value)).collect())
}

/// Grades as `Unclear` the scenarios of an attempt that have no result because the audit was interrupted.
fn results_of_interrupted(attempt: &Try, finished: &[Audited]) -> Vec<Audited> {
    let mut results = grade::graded(attempt, &RunModel::default(), false, Duration::ZERO);
    results.retain(|result| finished.iter().all(|existing| existing.name() != result.name()));
    results
}

/// Writes the directory of a shard.
fn save(shard: &AuditShard, arguments: &AuditArgs) -> Result<(), Error> {
    let directory = Directory::create(&arguments.report, &super::run_id::unused(&arguments.report))?;
    write(&directory.junit(), junit(&shard.system, &shard.results))?;
    write(
        &directory.path().join(super::merge::AUDIT),
        serde_json::to_string_pretty(shard).map_err(|error| error.to_string()),
    )?;
    print_line(format!("shard {}: {}", shard.shard, directory.path().display()));
    Ok(())
}

fn is_chosen(id: &str, only: &[String]) -> bool {
    only.is_empty() || only.iter().any(|filter| id.contains(filter))
}

/// The names of the scenarios that apply to the deployment.
fn applicable(known: &[&dyn Scenario], deployment: OverlayContract<'_>) -> Vec<&'static str> {
    let applicable = known.iter().filter(|scenario| plan::applies(**scenario, deployment).is_ok());
    applicable.map(|scenario| scenario.info().name).collect()
}

/// The effort needed to run a scenario. `None` for an upgrade scenario: without a mutant, it would only upgrade the
/// deployment to itself.
fn effort(scenario: &dyn Scenario, deployment: Option<OverlayContract<'_>>) -> Option<Effort> {
    let info = scenario.info();
    if deployment.is_some() && info.cluster == ClusterNeed::PreviousRelease {
        None
    } else if info.disturbs_nothing {
        Some(Effort::Cluster)
    } else if deployment.is_some_and(|deployment| scenario.check_manifests(deployment, &[], &Ok(vec![])).is_some()) {
        Some(Effort::Manifests)
    } else {
        Some(Effort::Faults)
    }
}

/// Executes the runs, `parallel` at a time, and prints each result as soon as its run ends.
async fn results(
    arguments: &AuditArgs,
    tries: &[Try],
    parallel: usize,
    interrupted: &CancellationToken,
) -> Result<Vec<Audited>, Error> {
    let mut waiting = tries.iter();
    let mut running = JoinSet::new();
    let mut all = Vec::new();
    loop {
        while running.len() < parallel && !interrupted.is_cancelled() {
            let Some(next) = waiting.next() else { break };
            running.spawn(audited(command(arguments, next)?, next.clone(), interrupted.clone()));
        }
        let Some(ended) = running.join_next().await else { return Ok(all) };
        let audited = ended.map_err(|error| Error::harness(format!("an audit run ended unexpectedly: {error}")))??;
        audited.iter().for_each(|one| print_progress(one.log_entry(&arguments.report)));
        all.extend(audited);
    }
}

/// The `gauntlet run` command for an attempt.
fn command(arguments: &AuditArgs, attempt: &Try) -> Result<Command, Error> {
    let program = std::env::current_exe().with_context(|| "cannot find this program")?;
    let mut command = Command::new(program);
    command.args([
        "run",
        &arguments.system,
        "--overlay",
        &attempt.overlay,
        "--exact",
        "--only",
        &attempt.scenarios.join(","),
    ]);
    // A run that only skips its scenario is not an error here: the audit grades it as `Skipped`.
    command.arg("--allow-empty");
    // Several scenarios share one cluster.
    command.args(["--parallel", "1", "--events", "-", "--report"]).arg(&arguments.report);
    command.args(arguments.allow_run.then_some("--allow-run"));
    if let Target::Mutant { mutant, .. } = &attempt.target {
        command.args(["--mutant", &mutant.id()]);
    }
    let mut attempted = registry::all()
        .into_iter()
        .filter(|scenario| attempt.scenarios.iter().any(|name| name == scenario.info().name));
    if attempted.any(|scenario| scenario.info().cluster == ClusterNeed::PreviousRelease) {
        command.args(["--from", &attempt.overlay]);
    }
    Ok(command)
}

/// Executes one attempt, and grades each of its scenarios.
async fn audited(command: Command, attempt: Try, interrupted: CancellationToken) -> Result<Vec<Audited>, Error> {
    let started = Instant::now();
    let attempt_copy = attempt.clone();
    let is_decided = move |records: &[Record]| grade::is_decided(&attempt_copy, records);
    let output = events_of(command, is_decided, &interrupted).await?;
    Ok(grade::graded(&attempt, &RunModel::from_records(&output.records), output.is_ended_early, started.elapsed()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_scenario_gets_the_least_effort_that_it_needs() {
        let found = systems::load("cordum", &gauntlet_scenarios::registry::sections()).unwrap();
        for (name, expected) in [
            ("deployment.conformance", Some(Effort::Manifests)),
            ("deployment.manifests", Some(Effort::Manifests)),
            ("deployment.ready", Some(Effort::Cluster)),
            ("pod.kill", Some(Effort::Faults)),
            ("redis.failover", Some(Effort::Faults)),
            ("release.upgrade", None),
        ] {
            let scenario = registry::all().into_iter().find(|scenario| scenario.info().name == name);
            assert_eq!(effort(scenario.unwrap(), found.contract.for_overlay(None)), expected, "{name}");
        }
    }

    #[test]
    fn mutants_are_chosen_by_a_part_of_their_name() {
        let only = |filters: &[&str]| filters.iter().map(|filter| (*filter).to_owned()).collect::<Vec<String>>();
        for (filters, expected) in [(&[][..], true), (&["b/two"], true), (&["one", "a.b"], true), (&["one"], false)] {
            assert_eq!(is_chosen("a.b/two", &only(filters)), expected, "{filters:?}");
        }
    }
}
