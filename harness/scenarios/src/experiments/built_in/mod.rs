//! The built-in scenarios that are defined by YAML files in `scenarios/experiments`. Each scenario has a name by which
//! users select it, a list of files to run, and the subjects (such as stores) to run them for.

mod index;
mod promises;

use crate::experiments::certificate::section::Renewal;
use crate::experiments::drain::member_down::replicated_sets;
use crate::experiments::experiment::file;
use crate::experiments::placement::shards;
use crate::experiments::schedule::{Action, Feature, Placeholder, Schedule, SetUp, Step, WorkloadSet};
use crate::replication;
use futures::future::BoxFuture;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::section::Section;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Info;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_stores::driver::{self, survey};
use index::{INDEX, Listed};
use std::sync::LazyLock;

findings! {
    NoStore { store_type: &'static str } = "no-store" => format!("this overlay has no {store_type}");
}

static ALL: LazyLock<Vec<BuiltIn>> =
    LazyLock::new(|| INDEX.before_backups.iter().chain(&INDEX.after_backups).map(BuiltIn::new).collect());

pub fn all() -> &'static [BuiltIn] {
    &ALL
}

/// The scenarios that run before the backup scenarios on a shared deployment, and the scenarios that run after them.
pub fn around_backups() -> (&'static [BuiltIn], &'static [BuiltIn]) {
    all().split_at(INDEX.before_backups.len())
}

pub struct BuiltIn {
    listed: &'static Listed,
    /// The scenario's files joined into one, which `--schedule` can run.
    pub text: String,
    entries: Vec<Schedule>,
    needs: &'static [Capability],
}

impl BuiltIn {
    /// # Panics
    /// A file is invalid, which a test rules out.
    fn new(listed: &'static Listed) -> Self {
        let text = listed.files.iter().map(|file| index::text(file)).collect::<Vec<_>>().join("---\n");
        let entries = crate::experiments::schedule::parse(&listed.name, &text).expect("built-in experiments are valid");
        let entries: Vec<Schedule> = entries.into_iter().map(|entry| Schedule { is_built_in: true, ..entry }).collect();
        let first_fault_needs = entries.iter().flat_map(Schedule::faults).next().and_then(Fault::needs);
        let needs: Vec<Capability> = first_fault_needs.into_iter().chain(listed.also_needs.iter().copied()).collect();
        Self { listed, text, entries, needs: needs.leak() }
    }

    fn steps(&self) -> impl Iterator<Item = &Step> {
        self.entries.iter().flat_map(|entry| &entry.steps)
    }

    fn has(&self, placeholder: Placeholder) -> bool {
        self.steps().any(|step| step.placeholder().as_ref() == Some(&placeholder))
    }

    /// The faults after which pods may end up on other nodes of a shared cluster. After the loss of all stores or of a
    /// zone, pods return to their original nodes, so those faults are left out.
    fn moving_faults(&self) -> impl Iterator<Item = &Fault> {
        let pods_return_to_their_nodes =
            self.has(Placeholder::Workloads(WorkloadSet::DurableStores)) || self.has(Placeholder::BusiestZone);
        self.entries.iter().flat_map(Schedule::faults).filter(move |_| !pods_return_to_their_nodes)
    }

    fn follows_renewals(&self) -> bool {
        self.entries.iter().flat_map(Schedule::actions).any(|action| matches!(action.value, Action::RunRenewal))
    }

    fn protocols(&self) -> impl Iterator<Item = &str> {
        self.listed.stores.iter().flat_map(|stores| &stores.protocols).map(String::as_str)
    }

    /// Whether the scenario applies to this store. A scenario that needs a contract applies only to the stores that the
    /// contract lists.
    fn is_for(&self, store: &Store) -> bool {
        let is_left_out = self.listed.needs_contract && store.is_inferred();
        self.protocols().any(|protocol| protocol == driver::for_store(store).protocol()) && !is_left_out
    }
}

impl Scenario for BuiltIn {
    fn info(&self) -> Info {
        let listed = self.listed;
        let set_up = self.entries.iter().flat_map(Schedule::set_ups).next();
        let uninstalls = set_up == Some(SetUp::Disposable);
        Info {
            name: &listed.name,
            summary: &listed.summary,
            needs: self.needs,
            // A scenario that uninstalls the deployment runs last on its cluster, so it can use the shared one.
            cluster: set_up.filter(|_| !uninstalls).map_or(ClusterNeed::Shared, SetUp::cluster),
            spends_deployment: uninstalls,
            deadline: listed.deadline.unwrap_or(Info::USUAL.deadline),
            expected: listed.expected.unwrap_or(Info::USUAL.expected),
            needs_contract: listed.needs_contract,
            takes_long: listed.takes_long,
            is_optional: listed.optional,
            ..Info::USUAL
        }
    }

    /// If an experiment replaces a fixed primary, the plans also include warnings about servers that have no replica at
    /// all.
    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let applies_to = |store: &Store| self.is_for(store);
        let mut plans: Vec<Plan<'a>> =
            self.entries.iter().flat_map(|entry| file::plans(deployment, entry, &applies_to)).collect();
        if self.entries.iter().any(|entry| entry.features().contains(&Feature::FixedPrimary)) {
            plans.extend(deployment.stores().filter(|store| self.is_for(store)).flat_map(replication::plans));
        }
        if let Some(stores) = &self.listed.stores {
            return any_of(plans, NoStore { store_type: &stores.words });
        }
        let mut promises: Vec<&str> =
            self.listed.judges.iter().flat_map(|id| deployment.promises_with_id(id)).collect();
        for entry in &self.entries {
            promises.extend(promises::of(deployment, entry)?);
        }
        plans.iter_mut().for_each(|plan| plan.promises.clear());
        Ok(plans.into_iter().map(|plan| plan.judges(&promises)).collect())
    }

    fn awaits_answers(&self, deployment: OverlayContract<'_>) -> bool {
        let fills_volumes =
            self.entries.iter().flat_map(Schedule::set_ups).any(|set_up| set_up == SetUp::SeparateVolumes);
        let may_be_replicated = |protocol: &str| survey::may_be_replicated(deployment, Some(protocol));
        (!self.listed.needs_contract && self.protocols().any(may_be_replicated))
            || (self.has(Placeholder::MemberAndNode) && survey::may_be_replicated(deployment, None))
            || (fills_volumes && survey::may_appear(deployment))
    }

    fn section(&self) -> Option<Section> {
        self.follows_renewals().then(Section::new::<Renewal>)
    }

    fn tools(&self) -> &'static [Tool] {
        if self.follows_renewals() { &[Tool::Kubectl] } else { &[] }
    }

    fn further_needs(&self, deployment: OverlayContract<'_>) -> Vec<Capability> {
        let has_members = self.awaits_answers(deployment) || !replicated_sets(deployment).is_empty();
        let steps = self.steps().filter(|step| has_members || step.placeholder() != Some(Placeholder::MemberAndNode));
        steps.flat_map(|step| &step.faults).filter_map(|timed| timed.fault.needs()).collect()
    }

    fn needs_second_node(&self, _: OverlayContract<'_>) -> bool {
        let names_node = |target: &Target| matches!(target, Target::Node(_));
        self.moving_faults().any(|fault| matches!(fault, Fault::StopNodeOf(_)) || fault.targets().any(names_node))
    }

    fn leftover<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        let takes_node = self.moving_faults().any(Fault::is_node_outage);
        Box::pin(async move { if takes_node { shards::why_node_is_needed(ctx).await } else { None } })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::Contract;
    use gauntlet_recording::Redactor;

    #[test]
    fn every_file_is_valid_as_a_schedule_of_a_user_and_as_it_is_saved() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        for scenario in all() {
            let saved =
                scenario.entries.iter().map(|entry| crate::experiments::schedule::print(entry, &Redactor::default()));
            for text in saved.chain([scenario.text.clone()]) {
                let entries = crate::experiments::schedule::parse(&scenario.listed.name, &text).unwrap();
                let read = Contract::clone(&contract).with_entries(&scenario.listed.name, entries);
                assert!(read.is_ok(), "{}\n{text}", read.err().unwrap());
            }
        }
    }

    #[test]
    fn the_index_names_only_known_built_in_checks() {
        for id in all().iter().flat_map(|scenario| &scenario.listed.judges) {
            assert!(gauntlet_findings::built_in_check::ALL.iter().any(|known| known.id == id), "{id}");
        }
    }

    #[test]
    fn every_store_of_the_kind_gets_the_experiments_that_fit_it() {
        for (system, overlay, name, expected) in [
            ("cordum", "production", "redis.failover", 1),
            ("cordum", "base", "redis.failover", 0),
            ("cordum", "production", "postgres.failover", 0),
            ("ledger", "production", "postgres.failover", 1),
            ("ledger", "production", "etcd.member-loss", 0),
            ("kosmos-control-plane", "etcd", "etcd.member-loss", 2),
            ("pinboard", "sentinel", "redis.failover", 2),
        ] {
            let contract = crate::systems::load(system).unwrap().contract;
            let scenario = all().iter().find(|scenario| scenario.listed.name == name).unwrap();
            let plans = scenario.plan(contract.for_overlay(Some(overlay)).unwrap());
            assert_eq!(plans.map_or(0, |plans| plans.len()), expected, "{system} {name}");
        }
    }
}
