//! `gauntlet run`: validates the input before anything is started, then hands over to the engine.

use super::providers::{self, CommandLineProvider, Details, PreparedRun};
use super::rerun::{redact, rerun_command, unsharded_command};
use super::{baseline, schedule};
use crate::cli::{DiagnosticsFor, KeepClusters, RunArgs};
use crate::console::print_line;
use crate::{console, deployment, interrupt};
use gauntlet_cluster::Kubernetes;
use gauntlet_cluster::diagnostics::Bounds;
use gauntlet_core::accepted::day;
use gauntlet_core::shard::Whole;
use gauntlet_core::{Error, ExitCode, Finding, Info, Seed, Selection, findings};
use gauntlet_engine::bus::now_ms;
use gauntlet_engine::diagnostics;
use gauntlet_engine::folder::Folder;
use gauntlet_engine::plan::{self, Planned};
use gauntlet_engine::retained::Keep;
use gauntlet_engine::system::System;
use gauntlet_engine::{OnFailure, Options, run as engine_run};
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::stream::Stream;
use gauntlet_report::terminal::{Style, Terminal};
use gauntlet_report::{Reporter, Reporters, junit, markdown, page};
use scenarios::registry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

findings! {
    LongScenarios { scenarios: Vec<String> } = "long-scenarios"
        => format!("not run by default, since it takes longer: --only {}", scenarios.join(","));
    MayReachOutside { scenarios: Vec<String> } = "may-reach-outside"
        => format!(
            "not run by default on an existing cluster, since the jobs that it starts may reach outside of \
             the run: --only {}",
            scenarios.join(",")
        );
}

/// Executes the run. With `--events`, an error is also written to the event stream.
///
/// # Errors
/// The input is invalid (detected before anything is started), or reports cannot be written.
pub async fn run(arguments: RunArgs, verbose: bool) -> Result<ExitCode, Error> {
    let streams = arguments.events.is_some();
    let ended = checked_run(arguments, verbose).await;
    if streams && let Err(error) = &ended {
        console::stream(error);
    }
    ended
}

async fn checked_run(mut arguments: RunArgs, verbose: bool) -> Result<ExitCode, Error> {
    let planned = planned(&arguments)?;
    if arguments.list {
        return list(&arguments, planned).await;
    }
    check_selection(&arguments, &planned)?;
    let details = Details {
        agent_image: arguments.agent_image.as_deref(),
        node_faults: arguments.allow_node_faults,
        kind: Some(&arguments.kind),
        host_access: arguments.allow_host_access,
        ideal: arguments.ideal,
        dns_ttl: arguments.dns_ttl,
        nodes: arguments.nodes,
        images: Some(&arguments.images),
        stand_ins: arguments.stand_ins,
        no_install: arguments.no_install,
    };
    let provider = providers::choose(&arguments.cluster, &details)?;
    let baseline = arguments.baseline.as_ref();
    let baseline =
        baseline.map(|file| baseline::read(file, arguments.level, arguments.fail_on_regression)).transpose()?;
    let summary = arguments.summary.clone().map(markdown::Writer::open).transpose().map_err(Error::input)?;
    let system = deployment::chosen(&arguments, provider.pulls_images()).await?;
    let (mut system, planned) = completed(system, planned, &arguments).await?;
    system = deployment::images::replaced(system, &arguments.image).await?;
    let of_all_shards: Vec<String> = planned.iter().map(Planned::name).collect();
    let planned = schedule::select_shard(arguments.shard, planned, &system);
    let schedule = schedule::schedule(&arguments, provider.as_ref(), &planned, &system)?;
    let accepted = deployment::accepted(&system.contract, &arguments.accept)?;
    deployment::check_disabled(&system.contract, &arguments.disable)?;
    let interrupted = interrupt::token()?;
    let prepared = PreparedRun { arguments: &arguments, system: &system, scenarios: &planned };
    let prepare = async {
        provider.prepare(prepared).await?;
        versions(&system, provider.as_ref()).await
    };
    let versions = tokio::select! {
        versions = prepare => versions?,
        () = interrupted.cancelled() => return Ok(ExitCode::Interrupted),
    };
    if arguments.stand_ins {
        system = deployment::images::with_stand_ins(system, &provider.supplies().await).await;
    }
    let id = super::new_run_id();
    let seed = arguments.seed.map_or_else(|| Seed::short(uuid::Uuid::new_v4().as_u64_pair().1), Seed);
    let system = system.accepting(&day(i64::try_from(now_ms() / 1000).unwrap_or(0)), accepted);
    let system = system.without(&arguments.disable);
    let has_contract = !system.contract.promises.is_empty();
    let folder = Folder::create(&arguments.report, &id)?;
    let reporters = Reporters::new(reporters(&arguments, &folder, summary, verbose));
    let rendered = system.charts().into_iter().flat_map(|chart| chart.objects.iter().chain(&chart.later_hooks));
    redact(&mut arguments.chart.set, rendered);
    let rerun = rerun_command(&arguments, has_contract.then_some(&*system.overlay));
    let part_of = arguments.shard.map(|shard| Whole {
        shard,
        scenarios: of_all_shards,
        command: unsharded_command(&arguments, &rerun),
        allow_empty: arguments.allow_empty,
        has_chart: !system.charts().is_empty(),
    });
    let redactor = gauntlet_engine::redactor(&system.contract, &rerun, &planned);
    console::redact_with(redactor.clone());
    // An existing cluster says its version, with a suffix of its vendor.
    let of_cluster = versions.get("kubernetes").and_then(|reported| Kubernetes::nearest(reported));
    let version = arguments.kind.versions()?.first().copied().or(of_cluster).unwrap_or_default();
    let validator = Arc::new(ControlPlane { version, no_install: arguments.no_install });
    let options = Options {
        known_scenarios: registry::all(),
        confirm_stores: scenarios::stores::confirm,
        run: id,
        rerun,
        baseline,
        expected: arguments.expect_digest.clone().unwrap_or_default(),
        versions,
        system,
        schedule,
        part_of,
        explain: scenarios::causes::explain,
        on_failure: on_failure(&arguments),
        provider,
        validator,
        expected_placement: arguments.expect_placement.clone(),
        scenarios: planned,
        seed,
        workers: arguments.nodes,
        keep: keep(&arguments),
        until_fail: arguments.until_fail,
        is_smoke_test: arguments.smoke,
        // `gauntlet merge` sees whether all shards together are empty.
        allow_empty: arguments.allow_empty || arguments.shard.is_some(),
        diagnostics: diagnostics::DiagnosticsOptions {
            all: arguments.diagnostics == DiagnosticsFor::All,
            bounds: Bounds::from_total_bytes(arguments.diagnostics_limit << 20),
        },
        folder,
        redactor,
        state_dir: gauntlet_provider_embedded::default_state_dir(),
    };
    engine_run(options, vec![Box::new(reporters)], interrupted).await
}

/// Prints the scenarios that apply to the deployment, or all that are selected if none is named.
async fn list(arguments: &RunArgs, mut planned: Vec<Planned>) -> Result<ExitCode, Error> {
    if !arguments.deployments.is_empty() || arguments.shard.is_some() {
        let mut system = deployment::chosen(arguments, false).await?;
        if arguments.shard.is_some() {
            (system, planned) = completed(system, planned, arguments).await?;
            planned = schedule::select_shard(arguments.shard, planned, &system);
        }
        planned
            .retain(|it| system.deployment().is_none_or(|deployment| plan::applies(it.scenario, deployment).is_ok()));
    }
    planned.iter().for_each(|planned| print_line(format!("{}: test", planned.name())));
    Ok(ExitCode::Passed)
}

/// The scenarios of the whole run, and the system with the release from which one of them migrates.
async fn completed(
    system: System,
    planned: Vec<Planned>,
    arguments: &RunArgs,
) -> Result<(System, Vec<Planned>), Error> {
    let (mut system, planned) = without_unasked(system, planned, arguments);
    // On a shared cluster, only the requested overlay is deployed.
    if planned.iter().any(|it| it.scenario.info().migrates)
        && !arguments.smoke
        && arguments.cluster.cluster != "kubeconfig"
    {
        system = deployment::with_migration(system, arguments.no_install).await?;
    }
    Ok((system, planned))
}

/// Refuses options that would have no effect on the selected scenarios.
fn check_selection(arguments: &RunArgs, planned: &[Planned]) -> Result<(), Error> {
    if arguments.exact && arguments.only.is_empty() && arguments.skip.is_empty() {
        return Err(Error::input("--exact requires --only or --skip"));
    }
    if arguments.from.is_some() && !planned.iter().any(Planned::starts_from_previous_release) {
        return Err(Error::input("--from has no effect: no selected scenario starts from a previous release")
            .hint("leave it out, or select release.upgrade"));
    }
    Ok(())
}

/// Without `--only`, leaves out the scenarios that must be asked for, and notes that in the reports:
/// long ones without a contract, optional ones that judge none of its promises, and on an existing cluster those that
/// may reach outside of the run.
fn without_unasked(mut system: System, mut planned: Vec<Planned>, arguments: &RunArgs) -> (System, Vec<Planned>) {
    let plans = |it: &Planned| system.deployment().and_then(|deployment| it.scenario.plan(deployment).ok());
    let mut leave_out = |is_meant: &dyn Fn(&Planned, Info) -> bool| {
        let left_out = planned.extract_if(.., |it| arguments.only.is_empty() && is_meant(it, it.scenario.info()));
        let names: BTreeSet<&str> =
            left_out.filter(|it| plans(it).is_some()).map(|it| it.scenario.info().name).collect();
        (!names.is_empty()).then(|| names.into_iter().map(str::to_owned).collect::<Vec<String>>())
    };
    let long = leave_out(&|it, info| {
        let is_unasked = || plans(it).iter().flatten().all(|plan| plan.promises.is_empty());
        match system.contract.promises.is_empty() {
            true => info.takes_long && (!info.is_optional || is_unasked()),
            false => info.is_optional && is_unasked(),
        }
    });
    let reaching = leave_out(&|_, info| info.may_reach_outside && arguments.cluster.cluster == "kubeconfig");
    system.remarks.extend(long.map(|scenarios| Finding::from(LongScenarios { scenarios })));
    system.remarks.extend(reaching.map(|scenarios| Finding::from(MayReachOutside { scenarios })));
    (system, planned)
}

/// Creates the run's reporters.
fn reporters(
    arguments: &RunArgs,
    folder: &Folder,
    summary: Option<markdown::Writer>,
    verbose: bool,
) -> Vec<Box<dyn Reporter>> {
    let streams = arguments.events.is_some();
    // Keys that are echoed during a pause would displace live lines.
    let live = console::is_watched() && !arguments.pause_on_failure;
    let style = Style { live, colour: console::wants_colour(), verbose };
    let terminal = Terminal::new(style, folder.path().to_owned(), streams);
    let mut reporters: Vec<Box<dyn Reporter>> = vec![
        Box::new(junit::Writer::new(folder.junit())),
        Box::new(page::Writer::new(folder.page())),
        Box::new(terminal),
    ];
    reporters.extend(summary.map(|writer| Box::new(writer) as Box<dyn Reporter>));
    if streams {
        reporters.push(Box::new(Stream::new(std::io::stdout())));
    }
    reporters
}

/// Default limit of repetitions with `--until-fail`.
const MAX_REPETITIONS: u32 = 1000;

fn on_failure(arguments: &RunArgs) -> OnFailure {
    match (arguments.fail_fast, arguments.pause_on_failure) {
        (true, _) => OnFailure::Stop,
        (_, true) => OnFailure::Pause,
        _ => OnFailure::Continue,
    }
}

fn keep(arguments: &RunArgs) -> Keep {
    match arguments.keep {
        None => Keep::Never,
        Some(KeepClusters::Failed) => Keep::Failed,
        Some(KeepClusters::All) => Keep::Always,
    }
}

pub fn planned(arguments: &RunArgs) -> Result<Vec<Planned>, Error> {
    let selection = Selection { filters: arguments.only.clone(), exact: arguments.exact, skip: arguments.skip.clone() };
    let repetitions = arguments.repeat.unwrap_or(if arguments.until_fail { MAX_REPETITIONS } else { 1 });
    let all = registry::all().into_iter().filter(|scenario| !arguments.smoke || scenario.info().is_smoke_test);
    Ok(plan::on_each(plan::plan(&all.collect::<Vec<_>>(), &selection, repetitions)?, &arguments.kind.versions()?))
}

/// Versions of the programs that affect the run, apart from the system itself.
async fn versions(system: &System, provider: &dyn CommandLineProvider) -> Result<BTreeMap<String, String>, Error> {
    let mut versions = provider.versions(&system.contract).await?;
    versions.insert("gauntlet".to_owned(), env!("CARGO_PKG_VERSION").to_owned());
    Ok(versions)
}
