//! `experiment.custom`: runs the experiments that a contract describes.

use crate::experiment::file::{self, Scope};
use crate::schedule::{Fault, Schedule, SetUp};
use gauntlet_cluster::host::programs::Tool;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Subject, findings, suggest};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_stores::driver::survey::may_be_replicated;

findings! {
    NoExperiments = "no-experiments" => "no contract or --schedule lists `experiments`";
    NoSubject { experiment: String } = "no-subject"
        => format!("no store of this overlay fits the `forEach` of the experiment {experiment}");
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
        entries.sort_by_key(|entry| {
            (!entry.set_ups().any(SetUp::is_used_up), entry.set_ups().any(|set_up| set_up == SetUp::Disposable))
        });
        any_of(entries.into_iter().flat_map(|entry| plans(deployment, entry)), NoExperiments)
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        deployment.entries::<Schedule>().any(|entry| entry.for_each.is_some()) && may_be_replicated(deployment, None)
    }

    fn cluster(&self, deployment: Deployment<'_>, has_previous: bool) -> ClusterNeed {
        let set_up = deployment.entries().flat_map(Schedule::set_ups).next();
        set_up
            .filter(|set_up| has_previous || *set_up != SetUp::PreviousRelease)
            .map_or(ClusterNeed::Shared, SetUp::cluster)
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::Kubectl]
    }

    fn may_upgrade(&self) -> bool {
        true
    }

    fn further_needs(&self, deployment: Deployment<'_>) -> Vec<gauntlet_core::Capability> {
        deployment.entries::<Schedule>().flat_map(Schedule::faults).filter_map(Fault::needs).collect()
    }
}

/// A file may have experiments for several kinds of stores. One that names its store must find it.
fn plans<'a>(deployment: Deployment<'a>, entry: &'a Schedule) -> Vec<Plan<'a>> {
    let mut plans = file::plans(deployment, entry, Scope { is_meant: &|_| true, check_input: check_services });
    if plans.is_empty() {
        let why = NoSubject { experiment: entry.name.value.clone() };
        let is_named = entry.for_each.as_ref().is_some_and(|subjects| subjects.store.name.is_some());
        plans.push(if is_named { Plan::untestable(why) } else { Plan::impossible(why) }.judges([&entry.promise]));
    }
    for plan in &mut plans {
        plan.subject.get_or_insert(Subject::entry(entry.name.as_str()));
    }
    plans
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
