//! Lists all built-in scenarios. The command line and the tests get the scenarios, and their sections of the contract,
//! from here.

use crate::backups::{BackupJobs, OF_STORES};
use crate::experiments::built_in::{self, BuiltIn};
use crate::experiments::custom;
use crate::inspections::{deployment, ingress, monitoring, security};
use crate::network;
use gauntlet_engine::Scenario;
use gauntlet_findings::Error;
use gauntlet_findings::problem::Problems;
use gauntlet_model::Contract;
use gauntlet_model::contract::own_client::OwnClient;
use gauntlet_model::contract::section::Section;
use gauntlet_stores::credentials::section::StoreCredentials;
use gauntlet_stores::inventory::section::DataDeclaration;
use gauntlet_stores::stores;
use gauntlet_stores::volumes::section::VolumePromise;
use std::path::Path;

/// The scenarios that inspect the deployment without disturbing it.
const INSPECTIONS: &[&dyn Scenario] = &[
    &deployment::Conformance,
    &deployment::Manifests,
    &deployment::Ready,
    &security::SecurityPods,
    &ingress::IngressRoutes,
    &monitoring::MonitoringScrape,
    &network::NetworkMatrix,
];

/// The scenarios on which `--budget` is spent first: what happens to every deployment in each release, then the loss of
/// data, then rarer faults.
pub const MOST_TELLING: [&str; 12] = [
    "release.upgrade",
    "release.restart",
    "pod.kill",
    "redis.failover",
    "postgres.failover",
    "nats.peer-loss",
    "etcd.member-loss",
    "backup.jobs",
    "drain.nodes",
    "network.matrix",
    "dependency.outage",
    "node.loss",
];

/// All scenarios, in the order in which they can follow each other on one deployment.
pub fn all() -> Vec<&'static dyn Scenario> {
    let as_scenarios =
        |list: &'static [BuiltIn]| list.iter().map(|scenario| scenario as &dyn Scenario).collect::<Vec<_>>();
    let (before_backups, after_backups) = built_in::around_backups();
    [
        INSPECTIONS,
        &as_scenarios(before_backups),
        OF_STORES,
        &[&BackupJobs, &custom::NO_TESTS],
        &as_scenarios(after_backups),
    ]
    .concat()
}

/// Like [`all`], with a deployment's custom tests in place of their placeholder scenario.
pub fn with_tests(tests: &[&'static custom::Test]) -> Vec<&'static dyn Scenario> {
    let expand_placeholder = |scenario: &'static dyn Scenario| match scenario.info().name {
        custom::NAME if !tests.is_empty() => tests.iter().map(|test| *test as &dyn Scenario).collect(),
        _ => vec![scenario],
    };
    all().into_iter().flat_map(expand_placeholder).collect()
}

/// As [`with_tests`], for the system in this directory.
///
/// # Errors
/// One of its tests cannot be read.
pub fn of_system(directory: &Path) -> Result<Vec<&'static dyn Scenario>, Error> {
    Ok(with_tests(&custom::files::find(&[directory.to_owned()])?))
}

/// The sections that a contract may have in addition to its core keys.
pub fn sections() -> Vec<Section> {
    let mut sections = vec![
        stores::SECTION,
        Section::new::<StoreCredentials>(),
        Section::new::<DataDeclaration>(),
        Section::new::<OwnClient>(),
        Section::new::<VolumePromise>(),
    ];
    for section in all().into_iter().filter_map(Scenario::section) {
        if sections.iter().all(|known| known.key != section.key) {
            sections.push(section);
        }
    }
    sections
}

/// Parses and checks a contract with all of its sections. `file` is its name in messages.
///
/// # Errors
/// The first syntax or schema error, or else every dangling reference and contradiction.
pub fn parse(file: &str, text: &str) -> Result<Contract, Problems> {
    Contract::parse_with(file, text, &sections())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;
    use gauntlet_engine::plan;
    use gauntlet_model::Capability;
    use gauntlet_recording::Selection;
    use gauntlet_recording::verdict::{MissingCapability, SkipReason};
    use std::collections::BTreeSet;

    #[test]
    fn a_run_needs_the_capabilities_of_its_applicable_scenarios() {
        use Capability::{
            CrashContainer, DrainNodes, EnterPods, LoadPods, RestoreData, ShapeNetwork, StopApi, StopNode,
        };
        for (system, filter, needs) in [
            ("cordum", "backup", &[RestoreData][..]),
            ("cordum", "drain", &[DrainNodes, CrashContainer]),
            ("nexus", "", &[StopNode, StopApi, ShapeNetwork, DrainNodes, EnterPods, LoadPods]),
        ] {
            let contract = systems::load(system).unwrap().contract;
            let selection = Selection { filters: vec![filter.to_owned()], ..Selection::default() };
            let planned = plan::plan(&all(), &selection, 1).unwrap();
            let found = plan::needs(&planned, contract.for_overlay(None).unwrap());
            assert_eq!(found, needs.iter().copied().collect(), "{system} {filter}");
        }
    }

    #[test]
    fn the_most_telling_scenarios_exist() {
        let names: Vec<&str> = all().iter().map(|scenario| scenario.info().name).collect();
        assert!(MOST_TELLING.iter().all(|name| names.contains(name)));
    }

    /// Every promise needs a scenario that checks it. If the promise was not checked, reports name that scenario to
    /// explain why.
    #[test]
    fn every_promise_of_a_bundled_system_has_a_judge() {
        let mut need_the_real_program = BTreeSet::new();
        for system in systems::names().unwrap() {
            let found = systems::load(&system).unwrap();
            let contract = &found.contract;
            let scenarios = of_system(&found.directory).unwrap();
            for deployment in contract.overlays.keys().filter_map(|overlay| contract.for_overlay(Some(overlay))) {
                let judges = plan::judges(&scenarios, deployment);
                for promise in deployment.promises() {
                    let elsewhere = promise.checked_by_system.as_deref().is_some_and(systems::is_known);
                    if elsewhere || judges.contains_key(promise.id.as_str()) {
                        continue;
                    }
                    let name = format!("{} of {system} {}", promise.id.value, deployment.overlay_name);
                    assert!(contract.absent_program(promise).is_some(), "nothing judges {name}");
                    need_the_real_program.insert(name);
                }
            }
        }
        let expected = ["cluster.backup of kosmos-control-plane etcd", "cluster.members of kosmos-control-plane etcd"];
        assert_eq!(need_the_real_program, expected.map(str::to_owned).into());
    }

    #[test]
    fn every_bundled_system_has_the_name_of_its_directory() {
        let names = systems::names().unwrap();
        assert!(!names.is_empty());
        for name in names {
            assert_eq!(systems::load(&name).unwrap().contract.name.value, name);
        }
    }

    #[test]
    fn a_scenario_that_does_not_apply_to_an_overlay_judges_nothing_there() {
        let contract = systems::load("cordum").unwrap().contract;
        let judges = plan::judges(&all(), contract.for_overlay(Some("helm")).unwrap());
        assert_eq!(
            judges["helm.persistence"].iter().filter(|name| name.contains("failover") || name.contains("peer")).count(),
            0
        );
        assert!(judges["helm.persistence"].contains("store.power-loss"));
    }

    #[test]
    fn every_store_of_a_kind_has_a_plan_and_one_that_cannot_be_tested_says_why() {
        let text = "
name: shop
overlays: {production: {path: deploy}}
promises: [{id: keeps, says: data is kept}]
workloads:
  - {name: db, kind: StatefulSet, namespace: shop, labels: {app: db}, replicas: 3, ports: [{name: sql, port: 1}]}
stores:
  - &db {name: orders, kind: {postgres: {database: a, user: a}}, workload: db, port: 1, endpoints: ['db:1'], promise: keeps}
  - {<<: *db, name: users}
  - {<<: *db, name: locks, kind: etcd}
  - {<<: *db, name: leases, kind: etcd, endpoints: ['a:1', 'b:1', 'c:1']}
";
        let contract = parse("system.yaml", text).unwrap();
        for (name, expected) in [
            ("postgres.restart", &[("orders", true), ("users", true)][..]),
            ("etcd.member-loss", &[("locks", false), ("leases", true), ("locks", false), ("leases", true)]),
        ] {
            let scenario = all().into_iter().find(|scenario| scenario.info().name == name).unwrap();
            let plans = scenario.plan(contract.for_overlay(None).unwrap()).unwrap();
            let subjects =
                plans.iter().map(|plan| (plan.subject.as_ref().unwrap().name().unwrap(), plan.obstacle().is_none()));
            assert_eq!(subjects.collect::<Vec<_>>(), expected, "{name}");
        }
    }

    #[test]
    fn durability_needs_a_power_loss_and_scaling_a_scale_down() {
        let contract = systems::load("cordum").unwrap().contract;
        let judges = plan::judges(&all(), contract.for_overlay(None).unwrap());
        for (promise, scenario) in [
            ("nats.durability", "store.power-loss"),
            ("redis.cluster", "store.power-loss"),
            ("scaling", "autoscaler.scale-down"),
        ] {
            assert!(judges[promise].contains(scenario), "{promise}: {:?}", judges[promise]);
        }
    }

    #[test]
    fn the_pace_of_an_autoscaler_is_not_judged_by_its_manifest_alone() {
        let contract = systems::load("kosmos").unwrap().contract;
        let judges = plan::judges(&all(), contract.for_overlay(None).unwrap());
        let expected = ["autoscaler.load", "autoscaler.scale-down", "deployment.conformance"];
        assert_eq!(judges["scaling.pace"], expected.map(str::to_owned).into());
    }

    #[test]
    fn on_one_node_scenarios_that_move_pods_are_skipped_and_every_promise_keeps_a_judge() {
        let contract = systems::load("kosmos").unwrap().contract;
        let deployment = contract.for_overlay(Some("staging")).unwrap();
        assert_eq!(deployment.overlay.nodes.map(std::num::NonZeroU8::get), Some(1));
        let skipped = |workers: usize| -> BTreeSet<&str> {
            let skipped =
                all().into_iter().filter(|scenario| plan::too_few_nodes(*scenario, deployment, workers).is_some());
            skipped.map(|scenario| scenario.info().name).collect()
        };
        let on_one = skipped(1);
        let moving =
            ["drain.nodes", "drain.quorum", "node.freeze", "node.isolation", "node.loss", "postgres.node-failover"];
        assert_eq!(on_one, BTreeSet::from(moving));
        assert!(skipped(2).is_empty());
        for (promise, judges) in plan::judges(&all(), deployment) {
            assert!(judges.iter().any(|judge| !on_one.contains(judge.as_str())), "nothing judges {promise}");
        }
    }

    #[test]
    fn a_scenario_is_skipped_with_everything_that_is_missing() {
        let contract = systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let scenario = all().into_iter().find(|scenario| scenario.info().name == "store.power-loss").unwrap();
        let lack = |of| (of == Capability::MakeVolumes).then(|| "not allowed".to_owned());
        let reason = |has: BTreeSet<Capability>| plan::skip_reason(scenario, deployment, &has, lack, "there");
        let missing = |capability, message| MissingCapability { capability, message };
        let capabilities = vec![
            missing(Capability::StopNode, None),
            missing(Capability::LoseUnsynced, None),
            missing(Capability::MakeVolumes, Some("not allowed".to_owned())),
        ];
        let expected = SkipReason::MissingCapabilities { provider: "there".to_owned(), capabilities };
        assert_eq!(reason([].into()), Some(expected));
        assert_eq!(reason(scenario.info().needs.iter().copied().collect()), None);
    }
}
