//! Tests properties of plans on all deployments in this repository: a contract never removes checks, a rerun command
//! plans the same scenario on the same input, and `--list` prints what a run would execute.

use super::plan::RunPlan;
use super::rerun::rerun_command;
use crate::cli::{Cli, Command, RunArgs};
use clap::Parser;
use gauntlet_engine::plan::Planned;
use gauntlet_findings::Error;
use gauntlet_manifests::endpoint::endpoints;
use gauntlet_manifests::{Manifest, Manifests, yaml};
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_model::proposal::{Source, propose};
use gauntlet_recording::{Seed, Subject};
use gauntlet_scenarios::registry;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Directories whose subdirectories each contain deployments or a contract.
const COLLECTIONS: [&str; 4] =
    ["docs/applications", "harness/tests/defects", "harness/tests/track-record", "scenarios/tests/deployments"];

fn children(directory: &Path) -> BTreeSet<PathBuf> {
    std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect()
}

fn directories(collection: &str) -> impl Iterator<Item = PathBuf> {
    children(&Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(collection))
        .into_iter()
        .filter(|directory| directory.is_dir())
}

/// The paths of all deployments in [`COLLECTIONS`]. Each is a manifest file, a chart or a kustomization.
fn deployments() -> impl Iterator<Item = PathBuf> {
    let is_deployment = |path: &PathBuf| {
        ["before", "after", "deploy"].iter().any(|name| path.file_stem().is_some_and(|stem| stem == *name))
    };
    COLLECTIONS.into_iter().flat_map(directories).flat_map(|directory| children(&directory)).filter(is_deployment)
}

fn command(path: &Path, options: &str) -> String {
    format!("gauntlet run {} {options}", shlex::try_quote(path.to_str().unwrap()).unwrap())
}

fn arguments(command: &str) -> RunArgs {
    // Gauntlet asks git which files of this checkout it ignores.
    live_test::programs::ensure("git").expect("git is needed");
    let command = Cli::try_parse_from(shlex::split(command).unwrap()).unwrap().command;
    command.grant().unwrap();
    match command {
        Command::Run(arguments) => *arguments,
        other => panic!("{other:?}"),
    }
}

async fn try_plan(command: &str) -> Result<RunPlan, Error> {
    let arguments = arguments(command);
    Box::pin(RunPlan::new(&arguments, None, arguments.cluster.cluster != "embedded")).await
}

async fn plan(command: &str) -> RunPlan {
    try_plan(command).await.unwrap_or_else(|error| panic!("{command}: {error}"))
}

/// Describes what a plan checks, as strings that can be compared: the scenarios that run, the subjects of all
/// selectable scenarios, and the stores, workloads, Ingresses and Services of the model.
fn planned_checks(plan: &RunPlan) -> BTreeSet<String> {
    let deployment = plan.system.overlay_contract().unwrap();
    // Some scenarios are planned only provisionally, because the running servers may turn out to have replicas, for
    // example. Leave these out, since a contract that lists the stores may rule them out in advance.
    let certain = plan.applying().filter(|planned| planned.scenario.plan(deployment).is_ok());
    let mut all: BTreeSet<String> = certain.map(Planned::name).collect();
    for scenario in registry::all() {
        for plan in scenario.plan(deployment).into_iter().flatten().filter(|plan| plan.obstacle().is_none()) {
            let subject = plan.subject.as_ref().and_then(Subject::name).unwrap_or("everything");
            // A contract may give a store any name, so identify the store by its workload.
            let subject = deployment.store(subject).map_or(subject, |store| &store.workload);
            all.insert(format!("{} of {subject}", scenario.info().name));
        }
    }
    all.extend(deployment.stores().map(|store| format!("data of {}", store.workload.value)));
    all.extend(deployment.workloads().map(|workload| format!("pods of {}", workload.name.value)));
    all.extend(deployment.ingresses().map(|ingress| format!("routes of {}", ingress.name.value)));
    all.extend(deployment.endpoints().filter_map(|endpoint| Some(format!("requests to {}", endpoint.service()?))));
    all
}

/// A deployment rendered to one file, in a directory to which the test can write contracts.
struct Sample {
    origin: PathBuf,
    directory: TempDir,
    objects: Vec<Value>,
}

impl Sample {
    fn new(origin: &Path, plan: &RunPlan) -> Self {
        let objects = plan.system.given.clone().unwrap();
        let directory = tempfile::tempdir().unwrap();
        let documents: Vec<String> = objects.iter().map(Value::to_string).collect();
        std::fs::write(directory.path().join("live.yaml"), documents.join("\n---\n")).unwrap();
        std::fs::write(directory.path().join("other.yaml"), "{apiVersion: v1, kind: Secret, metadata: {name: a}}")
            .unwrap();
        Self { origin: origin.to_owned(), directory, objects }
    }

    async fn all_files() -> Vec<Self> {
        let mut samples = Vec::new();
        for file in deployments().filter(|path| path.is_file()) {
            samples.push(Self::new(&file, &plan(&command(&file, "")).await));
        }
        assert!(samples.len() > 20, "only {} deployments were found", samples.len());
        samples
    }

    fn without_contract(&self) -> String {
        command(&self.directory.path().join("live.yaml"), "")
    }

    /// Writes `contract` with this sample as its overlay `live`, and returns the command that runs that overlay.
    /// Another overlay is the default, so the command needs `--overlay`.
    fn with_contract(&self, mut contract: Value) -> String {
        contract["overlays"] = json!({"live": {"path": "live.yaml"}, "other": {"path": "other.yaml", "default": true}});
        std::fs::write(self.directory.path().join(gauntlet_systems::CONTRACT), contract.to_string()).unwrap();
        command(self.directory.path(), "--overlay live")
    }

    /// Typical first contracts for this sample: the one that `gauntlet init` proposes, and several minimal ones.
    fn contracts(&self) -> Vec<Value> {
        let manifests = Manifest::rendered(&self.objects);
        let restrictor = LoadRestrictor::RootOnly;
        let source = Source { name: "a", overlay: "live", path: "a", values: &[], definitions: "a", restrictor };
        let proposed: Value = yaml::parse("a", &propose(source, &manifests, &registry::sections()).text).unwrap();
        let mut without_objectives = proposed.clone();
        without_objectives["objectives"] = json!({});
        let mut all = vec![proposed, without_objectives, json!({"promises": [{"id": "up", "says": "It is up"}]})];
        if let Some(workload) =
            Manifests::new(&manifests).workloads.iter().find(|workload| workload.initial_replicas() > 0)
        {
            let entry = json!({"name": workload.name, "kind": workload.kind,
                "namespace": workload.namespace, "labels": workload.labels()});
            all.push(json!({"workloads": [entry]}));
        }
        if let Some(endpoint) = endpoints(&self.objects).iter().find(|endpoint| !endpoint.is_outside()) {
            let url = format!("http://{}/{{value}}", endpoint.url.split('/').nth(2).unwrap());
            all.push(json!({"records": [{"name": endpoint.service, "write": {"put": url}, "read": {"get": url}}]}));
        }
        all
    }

    async fn assert_contracts_only_add(&self) {
        let without = planned_checks(&plan(&self.without_contract()).await);
        for contract in self.contracts() {
            let with = planned_checks(&plan(&self.with_contract(contract.clone())).await);
            let lost: Vec<&String> = without.difference(&with).collect();
            assert!(lost.is_empty(), "{} loses {lost:?} with {contract}", self.origin.display());
        }
    }

    async fn assert_reruns_are_the_same(&self) {
        for command in [self.without_contract(), self.with_contract(json!({})) + " --from other"] {
            let first = plan(&command).await;
            let rerun = rerun_command(&arguments(&command), first.system.overlay_option(), &first.tests);
            // Test only the first scenario and the upgrades. The rerun commands of all other scenarios differ from that
            // of the first only in the scenario's name.
            let upgrades = first.applying().filter(|planned| planned.starts_from_previous_release());
            for planned in first.applying().take(1).chain(upgrades) {
                let command = rerun.scenario(planned, Seed(7), None);
                let again = plan(&command).await;
                let case = format!("{}: {command}", self.origin.display());
                assert_eq!(again.applying().map(Planned::name).collect::<Vec<_>>(), [planned.name()], "{case}");
                assert_eq!(again.system.given, first.system.given, "{case}");
                assert_eq!(format!("{:?}", again.system.contract), format!("{:?}", first.system.contract), "{case}");
            }
        }
    }

    /// Asserts that `--list` prints exactly the scenarios that a run would execute, even if the run is sharded and uses
    /// another provider.
    async fn assert_list_is_the_plan(&self) {
        for command in [self.without_contract(), self.with_contract(json!({})) + " --from other"] {
            let mut runs = BTreeSet::new();
            for shard in ["1/2", "2/2"] {
                let RunPlan { system, scenarios, .. } =
                    plan(&format!("{command} --cluster kind --shard {shard}")).await;
                runs.extend(
                    scenarios.iter().filter(|scenario| scenario.expected(&system).is_some()).map(Planned::name),
                );
            }
            let listed = Box::pin(super::plan::list(&arguments(&command))).await.unwrap();
            assert_eq!(
                BTreeSet::from_iter(listed.into_iter().map(|(name, _)| name)),
                runs,
                "{}: {command}",
                self.origin.display()
            );
        }
    }
}

#[tokio::test]
async fn the_checks_with_a_contract_include_those_without_it() {
    for sample in Sample::all_files().await {
        sample.assert_contracts_only_add().await;
    }
}

#[tokio::test]
async fn a_rerun_command_plans_the_same_scenario_on_the_same_input() {
    for sample in Sample::all_files().await {
        sample.assert_reruns_are_the_same().await;
    }
}

#[tokio::test]
async fn the_list_is_the_plan() {
    for sample in Sample::all_files().await {
        sample.assert_list_is_the_plan().await;
    }
}

#[tokio::test]
#[ignore = "slow, and needs Helm and kustomize"]
async fn the_same_holds_for_charts_and_kustomizations() {
    let has_contract = |path: &Path| path.with_file_name(gauntlet_systems::CONTRACT).exists();
    for directory in deployments().filter(|path| path.is_dir() && !has_contract(path)) {
        let sample = match try_plan(&command(&directory, "")).await {
            Ok(plan) => Sample::new(&directory, &plan),
            // A `before` directory is defective on purpose, and its defect may be that it does not render.
            Err(_) if directory.ends_with("before") => continue,
            Err(error) => panic!("{}: {error}", directory.display()),
        };
        sample.assert_contracts_only_add().await;
        sample.assert_reruns_are_the_same().await;
        sample.assert_list_is_the_plan().await;
    }
}

#[tokio::test]
#[ignore = "slow, and needs Helm and kustomize"]
async fn the_contracts_in_this_repository_only_add() {
    let all = COLLECTIONS.into_iter().chain(["scenarios/systems"]).flat_map(directories);
    for directory in all.filter(|directory| directory.join(gauntlet_systems::CONTRACT).exists()) {
        let written = gauntlet_systems::load(directory.to_str().unwrap(), &registry::sections()).unwrap().contract;
        let text = std::fs::read_to_string(directory.join(gauntlet_systems::CONTRACT)).unwrap();
        for overlay in written.overlays.keys() {
            let with = plan(&command(&directory, &format!("--overlay {overlay}"))).await;
            let sample = Sample::new(&directory.join(overlay), &with);
            let mut lost = &planned_checks(&plan(&sample.without_contract()).await) - &planned_checks(&with);
            // If the contract has an entry under `backups`, `backup.jobs` is replaced by scenarios that run the backup
            // Job and also restore from it.
            if text.contains("\nbackups:") {
                lost.retain(|check| !check.starts_with("backup.jobs"));
            }
            // This contract says that there is no replica to fail over to. Without the contract, these scenarios are
            // planned, because only the running servers can show that there is no replica.
            if text.contains("replicasPerPrimary: 0") {
                lost.retain(|check| !check.starts_with("redis.failover") && !check.starts_with("store.partition"));
            }
            assert!(lost.is_empty(), "{} loses {lost:?}", sample.origin.display());
            sample.assert_contracts_only_add().await;
        }
    }
}
