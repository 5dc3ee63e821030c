//! `gauntlet run`: validates the input before anything is started, then hands over to the engine.

use super::plan::{RunPlan, list};
use super::providers::{self, CommandLineProvider, PreparedRun};
use super::rerun::{rerun_command, search_options, unsharded_command};
use super::schedule;
use crate::cli::{ChartArgs, KeepClusters, RunArgs};
use crate::console::{print_json, print_line};
use crate::{console, deployment, interrupt};
use gauntlet_cluster::Kubernetes;
use gauntlet_cluster::notice::notice;
use gauntlet_engine::directory::Directory;
use gauntlet_engine::plan::USUAL_START;
use gauntlet_engine::retained::Keep;
use gauntlet_engine::system::System;
use gauntlet_engine::{Options, RerunCommand, Timeout, run as engine_run};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_recording::shard::Whole;
use gauntlet_recording::{Redactor, Seed};
use gauntlet_report::reporter::to_file;
use gauntlet_report::stream::Stream;
use gauntlet_report::terminal::{Style, Terminal};
use gauntlet_report::{Reporter, Reporters, RunModel, html, json, junit, markdown};
use gauntlet_scenarios::experiments::search::Settings;
use gauntlet_scenarios::registry;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Runs the selected scenarios, or a search if `search` is given. With `--events`, an error is also written to the
/// event stream.
///
/// # Errors
/// The input is invalid (detected before anything is started), or reports cannot be written.
pub async fn run(arguments: RunArgs, search: Option<Settings>, verbose: bool) -> Result<ExitCode, Error> {
    let streams_events = arguments.events.is_some();
    let ended = checked_run(arguments, search, verbose).await;
    if streams_events && let Err(error) = &ended {
        console::stream(error);
    }
    ended
}

async fn checked_run(mut arguments: RunArgs, search: Option<Settings>, verbose: bool) -> Result<ExitCode, Error> {
    let timeout = Timeout::new(arguments.timeout);
    ChartArgs::check_not_withheld(&arguments.from_set)?;
    let wanted_versions = arguments.kind.versions()?;
    arguments.chart.kube_version = wanted_versions.first().map(Kubernetes::to_string);
    if arguments.list {
        print_plan(&list(&arguments).await?, verbose);
        return Ok(ExitCode::Passed);
    }
    let provider = providers::choose(&arguments.cluster, Some(&arguments))?;
    let running_version = provider.running_version().await;
    if let Ok(Some(version)) = &running_version {
        arguments.chart.kube_version = Some(version.clone());
    } else if wanted_versions.is_empty() {
        Kubernetes::settle_default(arguments.no_install).await;
    }
    let summary = arguments.summary.clone().map(markdown::Writer::open).transpose().map_err(Error::input)?;
    let plan = timeout.limit(Box::pin(RunPlan::new(&arguments, search, provider.pulls_images()))).await?;
    plan.check_host_commands(&arguments)?;
    let programs_of_tests = plan.programs_of_tests();
    let RunPlan { mut system, scenarios: planned, of_all_shards, tests } = plan;
    let schedule = schedule::schedule(&arguments, provider.as_ref(), &planned, &system)?;
    let expected_failures = deployment::expected_failures(&system.contract, &arguments.expect_failure)?;
    let interrupted = interrupt::token()?;
    let prepared = PreparedRun { arguments: &arguments, system: &system, scenarios: &planned };
    let prepare = async {
        // The error of an unreachable cluster is delayed until here, so that invalid input is reported first.
        running_version?;
        provider.prepare(prepared).await?;
        gauntlet_cluster::host::ensure_for_tests(&programs_of_tests, arguments.no_install).await?;
        versions(&system, provider.as_ref()).await
    };
    let versions = tokio::select! {
        versions = timeout.limit(Box::pin(prepare)) => versions?,
        () = interrupted.cancelled() => {
            console::print_json_error(&Error::harness("interrupted before a cluster was started"));
            return Ok(ExitCode::Interrupted);
        }
    };
    if arguments.stubs {
        system = deployment::images::with_stubs(system, &provider.resolved_images().await).await;
    }
    let id = super::run_id::unused(&arguments.report);
    let seed = arguments.seed.map_or_else(|| Seed::short(uuid::Uuid::new_v4().as_u64_pair().1), Seed);
    let system = system.expecting_failures(expected_failures);
    let directory = Directory::create(&arguments.report, &id)?;
    let reporters = Reporters::new(reporters(&arguments, &directory, summary, verbose));
    let set = [&arguments.chart.set[..], &arguments.from_set].concat();
    let of_charts = with_charts(Redactor::default(), &system, &set);
    for argument in arguments.chart.set.iter_mut().chain(&mut arguments.from_set) {
        *argument = of_charts.set_argument(argument);
    }
    for url in &mut arguments.get {
        *url = of_charts.url(url);
    }
    let rerun = rerun_command(&arguments, system.overlay_option(), &tests);
    let rerun = RerunCommand { search: search.map(search_options), ..rerun };
    let part_of = arguments.shard.map(|shard| Whole {
        shard,
        scenarios: of_all_shards,
        command: unsharded_command(&arguments, &rerun),
        allow_empty: arguments.allow_empty,
        has_chart: !system.charts().is_empty(),
    });
    let redactor = with_charts(gauntlet_engine::redactor(&system.contract, &rerun, &planned), &system, &set);
    console::redact_with(redactor.clone());
    // An existing cluster reports its version with a vendor suffix, such as `v1.32.7-eks-4f2`.
    let cluster_version = versions.get("kubernetes").and_then(|reported| Kubernetes::nearest(reported));
    let version = wanted_versions.first().copied().or(cluster_version);
    let validator = Arc::new(ControlPlane { version, no_install: arguments.no_install });
    let options = Options {
        known_scenarios: registry::with_tests(&tests),
        run: id,
        rerun,
        expected: arguments.expect_digest.clone().unwrap_or_default(),
        versions,
        system,
        schedule,
        part_of,
        explain: gauntlet_scenarios::causes::explain,
        fail_fast: arguments.fail_fast,
        timeout,
        provider,
        validator,
        expected_placement: arguments.expect_placement.clone(),
        scenarios: planned,
        seed,
        workers: arguments.nodes,
        keep: keep(&arguments),
        is_smoke_test: arguments.smoke,
        // A single shard may be empty. `gauntlet merge` checks whether the whole run is empty.
        allow_empty: arguments.allow_empty || arguments.shard.is_some(),
        required: if arguments.allow_empty { vec![] } else { arguments.only.clone() },
        directory,
        redactor,
        state_dir: gauntlet_provider_embedded::default_state_dir(),
    };
    engine_run(options, vec![Box::new(reporters)], interrupted).await
}

fn print_plan(scenarios: &[(String, Duration)], verbose: bool) {
    scenarios.iter().for_each(|(name, _)| print_line(name));
    if verbose {
        scenarios.iter().for_each(|(name, time)| notice(format!("{:>7} for {name}", HumanDuration(*time).to_string())));
        let total = scenarios.iter().map(|(_, time)| *time).sum::<Duration>() + USUAL_START;
        notice(format!("about {} on one cluster, with its start", HumanDuration(total)));
    }
    print_json(|| serde_json::json!({"scenarios": Vec::from_iter(scenarios.iter().map(|(name, _)| name))}));
}

/// Teaches a redactor the objects of the charts of both releases, and the arguments of `--set` and `--from-set`.
fn with_charts(redactor: Redactor, system: &System, set: &[String]) -> Redactor {
    let charts = system.charts().into_iter().chain(system.previous.iter().flat_map(|previous| previous.charts()));
    redactor.learn(charts.flat_map(|chart| chart.objects.iter().chain(&chart.later_hooks)));
    redactor.learn_chart(&[], set);
    redactor
}

/// Creates the run's reporters.
fn reporters(
    arguments: &RunArgs,
    directory: &Directory,
    summary: Option<markdown::Writer>,
    verbose: bool,
) -> Vec<Box<dyn Reporter>> {
    let streams_events = arguments.events.is_some();
    let style = Style { live: console::is_watched(), colour: console::wants_colour(), verbose };
    let terminal = Terminal::new(style, directory.path().to_owned(), streams_events || console::is_json());
    let junit_file = |file: PathBuf| -> Box<dyn Reporter> {
        let path = directory.path().to_owned();
        Box::new(to_file(file, move |run| junit::render(run, &path)))
    };
    let path = directory.path().to_owned();
    let json_result = move |run: &RunModel| -> Result<(), String> {
        print_json(|| json::run(run, &path));
        Ok(())
    };
    let mut reporters: Vec<Box<dyn Reporter>> = vec![
        junit_file(directory.junit()),
        Box::new(to_file(directory.html_report(), html::render)),
        Box::new(terminal),
        Box::new(json_result),
    ];
    reporters.extend(arguments.junit.file.clone().map(junit_file));
    reporters.extend(summary.map(|writer| Box::new(writer) as Box<dyn Reporter>));
    if streams_events {
        reporters.push(Box::new(Stream::new(std::io::stdout())));
    }
    reporters
}

fn keep(arguments: &RunArgs) -> Keep {
    match arguments.keep {
        None if arguments.reuse => Keep::Reuse,
        None => Keep::Never,
        Some(KeepClusters::Failed) => Keep::Failed,
        Some(KeepClusters::All) => Keep::Always,
    }
}

/// Versions of the programs that affect the run, apart from the system itself.
async fn versions(system: &System, provider: &dyn CommandLineProvider) -> Result<BTreeMap<String, String>, Error> {
    let mut versions = provider.versions(&system.contract).await?;
    versions.insert("gauntlet".to_owned(), env!("CARGO_PKG_VERSION").to_owned());
    Ok(versions)
}
