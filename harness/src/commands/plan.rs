//! Turns a command line into a plan: the system with its model, and the scenarios to run. `--list` prints this plan,
//! and a run executes it.

use super::schedule;
use crate::cli::RunArgs;
use crate::deployment;
use crate::deployment::selection::ApplicationsDeployed;
use gauntlet_cluster::notice::notice;
use gauntlet_engine::Scenario;
use gauntlet_engine::plan::{self, Planned};
use gauntlet_engine::system::System;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::{Info, Selection};
use gauntlet_scenarios::experiments::custom::Test;
use gauntlet_scenarios::experiments::search::{Search, Settings};
use gauntlet_scenarios::registry;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

findings! {
    LongScenarios { scenarios: Vec<String> } = "long-scenarios"
        => format!("not run by default, since it takes longer: --only {}", scenarios.join(","));
    TestsNotRun { tests: Vec<String> } = "tests-not-run"
        => format!("not run, since --smoke leaves out your own tests: --only {}", tests.join(","));
    MayReachOutside { scenarios: Vec<String> } = "may-reach-outside"
        => format!(
            "not run by default on an existing cluster, since the jobs that it starts may reach outside of \
             the run: --only {}",
            scenarios.join(",")
        );
}

pub struct RunPlan {
    pub system: System,
    /// The scenarios of this shard, including those that will be skipped.
    pub scenarios: Vec<Planned>,
    /// The names of the scenarios of the whole run.
    pub of_all_shards: Vec<String>,
    /// The user's tests, whether they are selected or not.
    pub tests: Vec<&'static Test>,
}

impl RunPlan {
    /// Loads the deployment and plans this shard's share of the [`selected`] scenarios. If `search` is given, plans a
    /// search instead. `pulls_images` says whether the cluster's nodes pull their own images.
    ///
    /// # Errors
    /// The input is invalid.
    pub async fn new(arguments: &RunArgs, search: Option<Settings>, pulls_images: bool) -> Result<Self, Error> {
        let mut system = deployment::chosen(arguments, pulls_images).await?;
        let tests = deployment::own_tests::load(&system, arguments).await?;
        let selected = search.map_or_else(|| selected(arguments, &tests), |settings| Ok(searches(settings)))?;
        if arguments.smoke && !tests.is_empty() {
            let names = tests.iter().map(|test| test.info().name.to_owned()).collect();
            system.remarks.push(TestsNotRun { tests: names }.into());
        }
        let (system, planned) = without_unasked(system, selected, arguments);
        let mut system = deployment::images::replaced(system, &arguments.image).await?;
        // A backup CronJob could write to a real bucket. Only an embedded cluster blocks that traffic, so suspend these
        // CronJobs on all other clusters.
        if arguments.cluster.cluster != "embedded" {
            gauntlet_scenarios::backups::suspend_schedules(&mut system).await?;
        }
        let of_all_shards = planned.iter().map(Planned::name).collect();
        let scenarios = schedule::select_shard(arguments.shard, planned, &system);
        Ok(Self { system, scenarios, of_all_shards, tests })
    }

    /// The user's tests that this shard runs.
    fn planned_tests(&self) -> impl Iterator<Item = &'static Test> {
        let is_planned = |test: &&Test| self.applying().any(|planned| planned.scenario.info().name == test.info().name);
        self.tests.iter().copied().filter(is_planned)
    }

    /// The programs that the planned tests need on this machine.
    pub fn programs_of_tests(&self) -> Vec<String> {
        let Some(deployment) = self.system.overlay_contract() else { return vec![] };
        self.planned_tests().flat_map(|test| test.programs(deployment)).collect()
    }

    /// # Errors
    /// One of the user's tests would run a command on this machine, and `--allow-run` is not set. The tests of bundled
    /// systems need no such permission.
    pub fn check_host_commands(&self, arguments: &RunArgs) -> Result<(), Error> {
        let Some(deployment) = self.system.overlay_contract().filter(|_| !arguments.allow_run) else { return Ok(()) };
        let not_bundled = self.planned_tests().filter(|test| !gauntlet_systems::is_bundled(Path::new(test.file())));
        let Some(location) = not_bundled.flat_map(|test| test.host_commands(deployment)).next() else {
            return Ok(());
        };
        Err(Error::input(format!("{location}: this step runs a command on this machine, with your permissions"))
            .hint("if you trust the tests, add --allow-run; otherwise leave this one out with --skip"))
    }

    /// The planned scenarios that apply to the deployment, and so will not be skipped.
    pub fn applying(&self) -> impl Iterator<Item = &Planned> {
        self.scenarios.iter().filter(|planned| planned.applies(&self.system).is_ok())
    }
}

/// The names of the scenarios that a run would start, each with its usual time. A scenario may still be skipped if the
/// cluster lacks a capability, or if earlier ones take more of the budget than usual.
///
/// # Errors
/// The input is invalid.
pub async fn list(arguments: &RunArgs) -> Result<Vec<(String, Duration)>, Error> {
    // `--list` creates no cluster provider, so plan as for an embedded cluster, whose nodes do not pull images.
    let plan = RunPlan::new(arguments, None, false).await?;
    plan.system
        .remarks
        .iter()
        .filter(|remark| remark.is::<ApplicationsDeployed>())
        .for_each(|remark| notice(remark.message.clone()));
    let mut timed: Vec<(&Planned, Duration)> =
        plan.scenarios.iter().filter_map(|planned| Some((planned, planned.expected(&plan.system)?))).collect();
    if let Some(budget) = arguments.budget {
        let order = schedule::by_value(&plan.scenarios, &plan.system);
        timed.sort_by_key(|(planned, _)| {
            let info = planned.scenario.info();
            (planned.repetition, !info.is_smoke_test, order.iter().position(|name| *name == info.name))
        });
        let mut spent = plan::USUAL_START;
        timed.retain(|(planned, time)| {
            let fits = spent + *time <= budget.0 || planned.scenario.info().is_smoke_test;
            spent += if fits { *time } else { Duration::ZERO };
            fits
        });
    }
    Ok(timed.into_iter().map(|(planned, time)| (planned.name(), time)).collect())
}

/// The built-in scenarios and the user's `tests` that the options select.
///
/// # Errors
/// A filter selects nothing, or an option has no effect on what is selected.
pub fn selected(arguments: &RunArgs, tests: &[&'static Test]) -> Result<Vec<Planned>, Error> {
    let selection = Selection { filters: arguments.only.clone(), exact: arguments.exact, skip: arguments.skip.clone() };
    let repetitions = arguments.repeat.unwrap_or(1);
    let all =
        registry::with_tests(tests).into_iter().filter(|scenario| !arguments.smoke || scenario.info().is_smoke_test);
    let mut planned = plan::plan(&all.collect::<Vec<_>>(), &selection, repetitions)?;
    if arguments.schedule.is_some() {
        // The file of `--schedule` may be a copy of a built-in experiment, with the same name. Keep only the user's
        // experiments: they belong to a `group`, and the built-in ones do not.
        planned.retain(|planned| planned.scenario.info().group.is_some());
    }
    check_selection(arguments, &planned)?;
    Ok(plan::on_each(planned, &arguments.kind.versions()?))
}

/// Plans one search for each shard. Each search counts as a repetition, and so gets its own seed.
fn searches(settings: Settings) -> Vec<Planned> {
    // Leaked because plans hold `'static` references to their scenarios.
    let search: &'static Search = Box::leak(Box::new(Search::new(settings)));
    let shards = settings.shard.map_or(1, |shard| shard.of);
    (1..).take(shards).map(|repetition| Planned { repetition, ..Planned::new(search) }).collect()
}

/// Refuses options that would have no effect on the selected scenarios.
fn check_selection(arguments: &RunArgs, planned: &[Planned]) -> Result<(), Error> {
    if arguments.exact && arguments.only.is_empty() && arguments.skip.is_empty() {
        return Err(Error::input("--exact requires --only or --skip"));
    }
    if arguments.schedule.is_some() && planned.is_empty() {
        return Err(Error::input("--schedule runs only the experiments in its file").hint("leave out --only"));
    }
    let is_skipped = |name: &str| arguments.skip.iter().any(|filter| name.contains(filter));
    let skips_upgrade = registry::all().iter().any(|known| known.may_upgrade() && is_skipped(known.info().name));
    if arguments.from.is_some() && !skips_upgrade && !planned.iter().any(|planned| planned.scenario.may_upgrade()) {
        return Err(Error::input("--from has no effect: no selected scenario starts from a previous release")
            .hint("leave it out, or select release.upgrade"));
    }
    Ok(())
}

/// Removes the opt-in scenarios from the plan unless `--only` is given, and adds a remark that names them. A scenario
/// is opt-in if it takes long and the contract has no promise for it to check. On an existing cluster, a scenario is
/// also opt-in if it may affect objects that the run did not create.
fn without_unasked(mut system: System, mut planned: Vec<Planned>, arguments: &RunArgs) -> (System, Vec<Planned>) {
    let plans =
        |planned: &Planned| system.overlay_contract().and_then(|deployment| planned.scenario.plan(deployment).ok());
    let mut leave_out = |is_opt_in: &dyn Fn(&Planned, Info) -> bool| {
        let left_out =
            planned.extract_if(.., |planned| arguments.only.is_empty() && is_opt_in(planned, planned.scenario.info()));
        let names: BTreeSet<&str> =
            left_out.filter(|planned| plans(planned).is_some()).map(|planned| planned.scenario.info().name).collect();
        (!names.is_empty()).then(|| names.into_iter().map(str::to_owned).collect::<Vec<String>>())
    };
    let long_running = leave_out(&|planned, info| {
        let is_promised = match info.is_optional {
            true => plans(planned).iter().flatten().any(|plan| !plan.promises.is_empty()),
            false => !system.contract.promises.is_empty(),
        };
        info.takes_long && !is_promised
    });
    let reaching_outside = leave_out(&|_, info| info.may_reach_outside && arguments.cluster.cluster == "kubeconfig");
    system.remarks.extend(long_running.map(|scenarios| Finding::from(LongScenarios { scenarios })));
    system.remarks.extend(reaching_outside.map(|scenarios| Finding::from(MayReachOutside { scenarios })));
    (system, planned)
}
