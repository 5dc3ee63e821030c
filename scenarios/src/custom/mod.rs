//! `experiment.custom`: runs the experiments that a contract describes.

use crate::driver;
use crate::experiment::faults;
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::schedule::{Condition, Fault, Schedule, Target, without_namespace};
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::verdict::MissingCapability;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, findings, suggest};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};

findings! {
    NoExperiments = "no-experiments" => "the contract lists no `experiments`";
    NothingToUpgrade = "nothing-to-upgrade" => "the experiment has an `upgrade`, and --from names no previous release";
    RolesUnknown { workload: String } = "roles-unknown"
        => format!("no driver can ask {workload} for its primary: list it under `stores`, or name a `pod`");
    FaultNotSupported { lack: MissingCapability } = "fault-not-supported" => {
        let why = lack.message.as_ref().map_or(String::new(), |why| format!(": {why}"));
        format!("a fault needs `{}`, which this cluster lacks{why}", lack.capability)
    };
}

pub struct CustomExperiments;

impl Scenario for CustomExperiments {
    fn info(&self) -> Info {
        Info {
            name: "experiment.custom",
            summary: "the contract's own experiments: their checks hold, and pods and clients recover after each step",
            deadline: HumanDuration::from_secs(3600),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Schedule>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let mut entries: Vec<&Schedule> = deployment.entries().collect();
        // The others are about the release that the upgrade brings.
        entries.sort_by_key(|entry| !upgrades(entry));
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
        if has_previous && deployment.entries().any(upgrades) {
            ClusterNeed::PreviousRelease
        } else if deployment.entries().flat_map(all_faults).any(|fault| matches!(fault, Fault::FillVolumesOf(_))) {
            ClusterNeed::SeparateVolumes
        } else {
            ClusterNeed::Shared
        }
    }

    fn may_upgrade(&self) -> bool {
        true
    }

    fn further_needs(&self, deployment: Deployment<'_>) -> Vec<gauntlet_core::Capability> {
        deployment.entries::<Schedule>().flat_map(all_faults).filter_map(faults::needs).collect()
    }
}

fn all_faults(entry: &Schedule) -> impl Iterator<Item = &Fault> {
    entry.steps.iter().flat_map(|step| &step.faults).map(|timed| &timed.fault)
}

fn upgrades(entry: &Schedule) -> bool {
    all_faults(entry).any(|fault| matches!(fault, Fault::Upgrade))
}

/// A workload with several pods whose primary the schedule needs, and that cannot be asked for it.
fn without_roles<'a>(deployment: Deployment<'_>, entry: &'a Schedule) -> Option<&'a str> {
    let targets = all_faults(entry).flat_map(Fault::targets);
    let roles = targets.filter(|target| matches!(target, Target::Primary(_) | Target::Replica(_)));
    let conditions = entry.steps.iter().flat_map(|step| &step.faults).flat_map(|timed| timed.conditions());
    let awaited = conditions.filter(|it| matches!(it, Condition::NewPrimary(_))).filter_map(Condition::workload);
    roles.filter_map(Target::workload).chain(awaited).map(without_namespace).find(|name| {
        let mut stores = deployment.stores().filter(|store| store.workload.value == *name);
        let is_replicated = deployment.workload(name).is_some_and(|workload| deployment.replicas(workload) > 1);
        is_replicated
            && !stores.any(|it| driver::for_store(it).votes() || driver::for_store(it).leadership(it).is_some())
    })
}

async fn run(ctx: &ScenarioContext, entry: &Schedule) -> Result<(), Error> {
    let capabilities = ctx.cluster().capabilities();
    if let Some(capability) = all_faults(entry).filter_map(faults::needs).find(|it| !capabilities.contains(it)) {
        ctx.inapplicable(FaultNotSupported {
            lack: MissingCapability { capability, message: ctx.cluster().missing_reason(capability) },
        });
        return Ok(());
    }
    if upgrades(entry) && ctx.next_release().is_err() {
        ctx.inapplicable(NothingToUpgrade);
        return Ok(());
    }
    check_services(ctx)?;
    let mut steps = StepNames(&entry.name);
    Experiment::new(&entry.promise, steps.situation(0), entry.steps.clone()).run(ctx, &mut steps).await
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
