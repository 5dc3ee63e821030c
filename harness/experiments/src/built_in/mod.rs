//! The scenarios that are files in `scenarios/experiments`. A scenario is a name that users select, the files that it
//! runs, and the subjects for which it runs them.

mod list;
mod promises;

pub use list::{LAST, LATER, all, first};

use crate::certificate::section::Renewal;
use crate::drain::member_down::replicated_sets;
use crate::experiment::faults;
use crate::experiment::file::{self, Scope};
use crate::schedule::{Fault, Feature, Placeholder, Schedule, Step, StepCheck, Target};
use futures::future::BoxFuture;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Capability, Finding, Info, findings, yaml};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_stores::driver::{self, placement, survey};
use gauntlet_stores::stores::warnings;
use std::collections::BTreeMap;
use std::sync::LazyLock;

findings! {
    NoStore { store_type: &'static str } = "no-store" => format!("this overlay has no {store_type}");
}

/// The first line of every file.
const KEY: &str = "experiments:\n";

/// The experiments of each scenario, by its name. A test rules out mistakes in the files.
static ENTRIES: LazyLock<BTreeMap<&str, Vec<Schedule>>> = LazyLock::new(|| {
    let parse = |scenario: &BuiltIn| {
        let file = yaml::parse::<BTreeMap<String, Vec<Schedule>>>(scenario.info.name, &scenario.text());
        (scenario.info.name, file.expect("built-in experiments are valid").into_values().flatten().collect())
    };
    all().into_iter().map(parse).collect()
});

pub struct BuiltIn {
    info: Info,
    /// The texts of its files.
    files: &'static [&'static str],
    subjects: Subjects,
}

enum Subjects {
    /// The whole deployment. The promises that the function names are held only once the scenario has run.
    Deployment(fn(Deployment<'_>) -> promises::Promises<'_>),
    /// The stores with these protocols. The `words` complete "this overlay has no".
    Stores { protocols: &'static [&'static str], words: &'static str },
}

impl BuiltIn {
    /// Its files as one, which `--schedule` can run.
    pub fn text(&self) -> String {
        let entries: Vec<&str> = self.files.iter().map(|file| file.strip_prefix(KEY).unwrap_or(file)).collect();
        KEY.to_owned() + &entries.join("\n")
    }

    fn entries(&self) -> &'static [Schedule] {
        &ENTRIES[self.info.name]
    }

    fn steps(&self) -> impl Iterator<Item = &Step> {
        self.entries().iter().flat_map(|entry| &entry.steps)
    }

    fn has(&self, placeholder: Placeholder) -> bool {
        self.steps().any(|step| step.placeholder().as_ref() == Some(&placeholder))
    }

    /// The faults after which pods are expected on other nodes of a shared cluster. After the loss of all stores or of
    /// a zone, they return to their own.
    fn moving_faults(&self) -> impl Iterator<Item = &Fault> {
        let is_total = self.has(Placeholder::DurableStores) || self.has(Placeholder::BusiestZone);
        self.entries().iter().flat_map(Schedule::faults).filter(move |_| !is_total)
    }

    fn follows_renewals(&self) -> bool {
        self.steps().any(|step| step.has(StepCheck::NewCertificateServed))
    }

    fn protocols(&self) -> &[&str] {
        if let Subjects::Stores { protocols, .. } = self.subjects { protocols } else { &[] }
    }

    /// A scenario that needs a contract is only for the stores that are listed there.
    fn is_for(&self, store: &Store) -> bool {
        let is_left_out = self.info.needs_contract && store.is_inferred();
        self.protocols().contains(&driver::for_store(store).protocol()) && !is_left_out
    }
}

impl Scenario for BuiltIn {
    fn info(&self) -> Info {
        self.info
    }

    /// The scenario that replaces a fixed primary also warns of servers that have no replica at all.
    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let is_meant = |store: &Store| self.is_for(store);
        let scope = Scope { is_meant: &is_meant, check_input: |_| Ok(()) };
        let mut plans: Vec<Plan<'a>> =
            self.entries().iter().flat_map(|entry| file::plans(deployment, entry, scope)).collect();
        if self.entries().iter().any(|entry| entry.features().contains(&Feature::FixedPrimary)) {
            plans.extend(deployment.stores().filter(|store| self.is_for(store)).flat_map(warnings::plans));
        }
        match self.subjects {
            Subjects::Stores { words, .. } => any_of(plans, NoStore { store_type: words }),
            Subjects::Deployment(promises) => {
                let promises = promises(deployment)?;
                plans.iter_mut().for_each(|plan| plan.promises.clear());
                Ok(plans.into_iter().map(|plan| plan.judges(&promises)).collect())
            }
        }
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        let may_be_replicated = |protocol: &&str| survey::may_be_replicated(deployment, Some(protocol));
        (!self.info.needs_contract && self.protocols().iter().any(may_be_replicated))
            || (self.has(Placeholder::MemberAndNode) && survey::may_be_replicated(deployment, None))
            || (self.has(Placeholder::EachWithVolumes) && survey::may_appear(deployment))
    }

    fn section(&self) -> Option<Section> {
        self.follows_renewals().then(Section::new::<Renewal>)
    }

    fn tools(&self) -> &'static [Tool] {
        if self.follows_renewals() { &[Tool::Kubectl] } else { &[] }
    }

    fn further_needs(&self, deployment: Deployment<'_>) -> Vec<Capability> {
        let has_members = self.awaits_answers(deployment) || !replicated_sets(deployment).is_empty();
        let taken = self.steps().filter(|step| has_members || step.placeholder() != Some(Placeholder::MemberAndNode));
        taken.flat_map(|step| &step.faults).filter_map(|timed| faults::needs(&timed.fault)).collect()
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        let names_node = |target: &Target| matches!(target, Target::Node(_));
        self.moving_faults().any(|fault| matches!(fault, Fault::StopNodeOf(_)) || fault.targets().any(names_node))
    }

    fn leftover<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        let takes_node = self.moving_faults().any(Fault::is_node_outage);
        Box::pin(async move { if takes_node { placement::why_node_is_needed(ctx).await } else { None } })
    }
}

#[cfg(test)]
mod tests {
    use super::list::{ETCD_MEMBER_LOSS, POSTGRES_FAILOVER, REDIS_FAILOVER};
    use super::*;
    use gauntlet_core::{Contract, Redactor};

    #[test]
    fn every_file_is_valid_as_a_schedule_of_a_user_and_as_it_is_saved() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        for scenario in all() {
            let saved = scenario.entries().iter().map(|entry| crate::schedule::print(entry, &Redactor::default()));
            for text in saved.chain([scenario.text()]) {
                let read = Contract::clone(&contract).with_entries::<Schedule>(scenario.info.name, &text);
                assert!(read.is_ok(), "{}\n{text}", read.err().unwrap());
            }
        }
    }

    #[test]
    fn a_scenario_is_skipped_without_what_its_first_fault_needs() {
        for scenario in all() {
            let needed = scenario.steps().next().and_then(|step| faults::needs(&step.faults[0].fault));
            assert!(needed.is_none_or(|needed| scenario.info.needs.contains(&needed)), "{}", scenario.info.name);
        }
    }

    #[test]
    fn every_store_of_the_kind_gets_the_experiments_that_fit_it() {
        for (system, overlay, scenario, expected) in [
            ("cordum", "production", &REDIS_FAILOVER, 1),
            ("cordum", "base", &REDIS_FAILOVER, 0),
            ("cordum", "production", &POSTGRES_FAILOVER, 0),
            ("ledger", "production", &POSTGRES_FAILOVER, 1),
            ("ledger", "production", &ETCD_MEMBER_LOSS, 0),
            ("kosmos-control-plane", "etcd", &ETCD_MEMBER_LOSS, 2),
            ("pinboard", "sentinel", &REDIS_FAILOVER, 2),
        ] {
            let contract = crate::systems::load(system).unwrap().contract;
            let plans = scenario.plan(contract.deployment(Some(overlay)).unwrap());
            assert_eq!(plans.map_or(0, |plans| plans.len()), expected, "{system} {}", scenario.info.name);
        }
    }
}
