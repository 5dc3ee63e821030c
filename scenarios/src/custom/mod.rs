//! `experiment.custom`: runs the experiments that a contract describes.

use crate::driver;
use crate::experiment::faults;
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::schedule::{Condition, Fault, Schedule, SetUp, Target, without_namespace};
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::verdict::MissingCapability;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, findings, suggest};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};

findings! {
    NoExperiments = "no-experiments" => "no contract or --schedule lists `experiments`";
    NothingToUpgrade = "nothing-to-upgrade" => "the experiment has an `upgrade`, and --from names no previous release";
    RolesUnknown { workload: String } = "roles-unknown"
        => format!("no driver can ask {workload} for its primary: list it under `stores`, or name a `pod`");
    FaultNotSupported { lack: MissingCapability } = "fault-not-supported" => {
        let why = lack.message.as_ref().map_or(String::new(), |why| format!(": {why}"));
        format!("a fault needs `{}`, which this cluster lacks{why}", lack.capability)
    };
}

pub const NAME: &str = "experiment.custom";

pub struct CustomExperiments;

impl Scenario for CustomExperiments {
    fn info(&self) -> Info {
        Info {
            name: NAME,
            summary: "the contract's own experiments: their checks hold, and pods and clients recover after each step",
            deadline: HumanDuration::from_secs(3600),
            needs_contract: false,
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Schedule>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let mut entries: Vec<&Schedule> = deployment.entries().collect();
        entries.sort_by_key(|entry| !entry.set_ups().any(SetUp::is_used_up));
        let plans = entries.into_iter().map(|entry| {
            let plan = match without_roles(deployment, entry) {
                Some(workload) => Plan::untestable(RolesUnknown { workload: workload.to_owned() }),
                None => Plan::new(move |ctx| run(ctx, entry)),
            };
            plan.about(Subject::entry(entry.name.as_str())).judges([&entry.promise])
        });
        any_of(plans, NoExperiments)
    }

    fn cluster(&self, deployment: Deployment<'_>, has_previous: bool) -> ClusterNeed {
        match deployment.entries().flat_map(Schedule::set_ups).next() {
            Some(SetUp::JustStarted) => ClusterNeed::JustStarted,
            Some(SetUp::SeparateVolumes) => ClusterNeed::SeparateVolumes,
            Some(SetUp::PreviousRelease) if has_previous => ClusterNeed::PreviousRelease,
            Some(SetUp::PreviousRelease) | None => ClusterNeed::Shared,
        }
    }

    fn may_upgrade(&self) -> bool {
        true
    }

    fn further_needs(&self, deployment: Deployment<'_>) -> Vec<gauntlet_core::Capability> {
        deployment.entries::<Schedule>().flat_map(Schedule::faults).filter_map(faults::needs).collect()
    }
}

/// A workload with several pods whose primary the schedule needs, and that cannot be asked for it.
fn without_roles<'a>(deployment: Deployment<'_>, entry: &'a Schedule) -> Option<&'a str> {
    let targets = entry.faults().flat_map(Fault::targets);
    let roles = targets.filter(|target| matches!(target, Target::Primary(_) | Target::Replica(_)));
    let conditions = entry.steps.iter().flat_map(|step| &step.faults).flat_map(|timed| timed.conditions());
    let awaited = conditions.filter(|it| matches!(it, Condition::NewPrimary(_))).filter_map(Condition::workload);
    roles.filter_map(Target::workload).chain(awaited).map(without_namespace).find(|name| {
        let mut stores = deployment.stores().filter(|store| store.runs_in(name));
        let is_replicated = deployment.workload(name).is_some_and(|workload| deployment.replicas(workload) > 1);
        is_replicated
            && !stores.any(|it| driver::for_store(it).votes() || driver::for_store(it).leadership(it).is_some())
    })
}

async fn run(ctx: &ScenarioContext, entry: &Schedule) -> Result<(), Error> {
    let capabilities = ctx.cluster().capabilities();
    if let Some(capability) = entry.faults().filter_map(faults::needs).find(|it| !capabilities.contains(it)) {
        ctx.inapplicable(FaultNotSupported {
            lack: MissingCapability { capability, message: ctx.cluster().missing_reason(capability) },
        });
        return Ok(());
    }
    if entry.set_ups().any(|it| it == SetUp::PreviousRelease) && ctx.next_release().is_err() {
        ctx.inapplicable(NothingToUpgrade);
        return Ok(());
    }
    check_services(ctx)?;
    if !entry.at_start {
        ctx.sync_set_up().await?;
    }
    let mut steps = StepNames(&entry.name);
    let experiment = Experiment::new(&entry.promise, steps.situation(0), entry.steps.clone());
    experiment.at_start(entry.at_start).run(ctx, &mut steps).await
}

/// Checks those of all experiments, so that a mistake in the last does not wait for the others.
fn check_services(ctx: &ScenarioContext) -> Result<(), Error> {
    let known = || ctx.endpoints.iter().map(|endpoint| endpoint.name.as_str());
    for entry in ctx.deployment().entries::<Schedule>() {
        let mut names = entry.steps.iter().flat_map(|step| &step.services).map(|limits| limits.name.as_str());
        if let Some(name) = names.find(|name| !known().any(|it| it == *name)) {
            let error = Error::input(format!("the experiment {}: clients request no Service {name}", entry.name.value));
            return Err(suggest::sentence(name, known()).into_iter().fold(error, Error::hint));
        }
    }
    Ok(())
}

/// Names the steps of the experiment with this name in its results.
struct StepNames<'a>(&'a str);

impl StepNames<'_> {
    fn situation(&self, step: usize) -> Situation {
        let place = format!("step {} of the experiment {}", step + 1, self.0);
        Situation::described("experiment-step", format!("during {place}"), format!("after {place}"))
    }
}

#[async_trait]
impl Observer for StepNames<'_> {
    async fn before(&mut self, _: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        terms.situation = self.situation(step);
        Ok(true)
    }
}
