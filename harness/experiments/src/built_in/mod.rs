//! The scenarios that are files in `scenarios/experiments`. A scenario is a name that users select, the files that it
//! runs, and the subjects for which it runs them.

mod list;

pub use list::{DRAIN_NODES, NODE_FREEZE, NODE_ISOLATION, NODE_LOSS, OF_MEMBERS, STORE_PARTITION, all};

use crate::driver::{self, placement, survey};
use crate::experiment::faults;
use crate::experiment::file::{self, Scope};
use crate::lasting_pods::has_lasting_pods;
use crate::schedule::{Fault, Feature, Schedule, Target};
use crate::stores::warnings;
use futures::future::BoxFuture;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::expectation::Expectation;
use gauntlet_core::{Capability, Finding, Info, findings, yaml};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use std::collections::BTreeMap;
use std::sync::OnceLock;

findings! {
    NoStore { store_type: &'static str } = "no-store" => format!("this overlay has no {store_type}");
}

/// The first line of every file.
const KEY: &str = "experiments:\n";

pub struct BuiltIn {
    info: Info,
    /// The texts of its files.
    files: &'static [&'static str],
    subjects: Subjects,
    entries: OnceLock<Vec<Schedule>>,
}

enum Subjects {
    /// The whole deployment. A promise that lists one of these expectations is held only once the scenario has run.
    Deployment { judges: &'static [Expectation] },
    /// The stores with these protocols. The `words` complete "this overlay has no".
    Stores { protocols: &'static [&'static str], words: &'static str },
}

impl BuiltIn {
    /// Its files as one, which `--schedule` can run.
    pub fn text(&self) -> String {
        let entries: Vec<&str> = self.files.iter().map(|file| file.strip_prefix(KEY).unwrap_or(file)).collect();
        KEY.to_owned() + &entries.join("\n")
    }

    /// # Panics
    /// A file has a mistake, which a test rules out.
    fn entries(&self) -> &[Schedule] {
        self.entries.get_or_init(|| {
            let file = yaml::parse::<BTreeMap<String, Vec<Schedule>>>(self.info.name, &self.text());
            file.expect("built-in experiments are valid").into_values().flatten().collect()
        })
    }

    fn faults(&self) -> impl Iterator<Item = &Fault> {
        self.entries().iter().flat_map(Schedule::faults)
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
            Subjects::Deployment { judges } => {
                has_lasting_pods(deployment)?;
                plans.iter_mut().for_each(|plan| plan.promises.clear());
                Ok(plans.into_iter().map(|plan| plan.judges(deployment.promises_of(judges))).collect())
            }
        }
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        let may_be_replicated = |protocol: &&str| survey::may_be_replicated(deployment, Some(protocol));
        !self.info.needs_contract && self.protocols().iter().any(may_be_replicated)
    }

    fn further_needs(&self, _: Deployment<'_>) -> Vec<Capability> {
        self.faults().filter_map(faults::needs).collect()
    }

    fn needs_second_node(&self, _: Deployment<'_>) -> bool {
        let names_node = |target: &Target| matches!(target, Target::Node(_));
        self.faults().any(|fault| matches!(fault, Fault::StopNodeOf(_)) || fault.targets().any(names_node))
    }

    fn leftover<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        let takes_node = self.faults().any(Fault::is_node_outage);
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
            let needs = Vec::from_iter(scenario.faults().next().and_then(faults::needs));
            assert_eq!(scenario.info.needs, needs, "{}", scenario.info.name);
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
