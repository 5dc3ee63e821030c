//! Tests of the bundled mutants. A mutant is a deployment with one deliberate defect. Each scenario, promise and check
//! must have a mutant, to prove that it can fail. Each expected failure in a contract must link to its entry in
//! `FINDINGS.md`.

use crate::{registry, systems};
use gauntlet_engine::{Scenario, plan};
use gauntlet_findings::built_in_check;
use gauntlet_model::Contract;
use gauntlet_model::contract::model::Promise;
use gauntlet_systems::Mutant;
use regex::Regex;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

fn bundled() -> Vec<(Contract, Vec<Mutant>)> {
    let names = systems::names().unwrap();
    assert!(!names.is_empty());
    let read = |name: &String| {
        let found = systems::load(name).unwrap_or_else(|error| panic!("{error}"));
        let mutants = systems::mutants(&found.directory).unwrap_or_else(|error| panic!("{error}"));
        (found.contract, mutants)
    };
    names.iter().map(read).collect()
}

/// The built-in scenarios, and the custom tests of this bundled system.
fn scenarios(contract: &Contract) -> Vec<&'static dyn Scenario> {
    registry::of_system(&systems::load(&contract.name).unwrap().directory).unwrap()
}

/// Whether a mutant for this promise would be pointless. That is the case if no scenario of this system judges the
/// promise, or if the contract already expects all of its checks to fail.
fn cannot_fail(contract: &Contract, promise: &Promise) -> bool {
    let id = promise.id.value.as_str();
    let mut expected_failures = contract.expected_failures.iter().filter(|entry| entry.overlays.is_empty());
    let mut deployments = contract.overlays.keys().filter_map(|overlay| contract.for_overlay(Some(overlay)));
    let mut has_judge =
        || deployments.any(|deployment| plan::judges(&scenarios(contract), deployment).contains_key(id));
    promise.checked_by_system.is_some()
        || (contract.absent_program(promise).is_some() && !has_judge())
        || expected_failures.any(|entry| entry.promise.value == id && entry.subject.is_none() && entry.check.is_none())
}

#[test]
fn every_scenario_has_a_mutant() {
    let bundled = bundled();
    let tried: BTreeSet<&str> =
        bundled.iter().flat_map(|(_, mutants)| mutants).map(|mutant| mutant.scenario.as_str()).collect();
    let infos: Vec<_> = bundled.iter().flat_map(|(contract, _)| scenarios(contract)).map(Scenario::info).collect();
    let known: BTreeSet<&str> = infos.iter().map(|info| info.name).collect();
    let built_in: BTreeSet<&str> = infos.iter().filter(|info| info.group.is_none()).map(|info| info.name).collect();
    let without: Vec<&&str> = built_in.difference(&tried).collect();
    assert!(without.is_empty(), "add a mutant below scenarios/systems/NAME/mutants/ for {without:?}");
    let unknown: Vec<&&str> = tried.difference(&known).collect();
    assert!(unknown.is_empty(), "there are mutants of scenarios that do not exist: {unknown:?}");
}

#[test]
fn every_promise_has_a_mutant() {
    let mut without = Vec::new();
    for (contract, mutants) in bundled() {
        let failed: BTreeSet<&str> =
            mutants.iter().filter_map(|mutant| mutant.promise.as_deref()).map(|id| contract.promise_of(id)).collect();
        let promises = contract.promises.iter().filter(|promise| !cannot_fail(&contract, promise));
        let open = promises.map(|promise| promise.id.value.as_str()).filter(|id| !failed.contains(id));
        without.extend(open.map(|id| format!("{}: {id}", contract.name.value)));
    }
    assert!(without.is_empty(), "name them in `gauntlet.test/breaks` of a mutant:\n{}", without.join("\n"));
}

/// Checks that never fail, and so need no mutant: controls (baselines without the fault, which pass or are
/// inconclusive), checks that only warn, and checks that report an untested subject or a faulty client.
const NEVER_FAILED: &[&str] = &[
    "client-works",
    "needs-no-spare-node",
    "pvc-used",
    "likely-calls",
    "stays-restricted",
    "store-closed",
    "stops-in-time",
    "nothing-changes",
    "intact-backup-restores",
    "tested",
];

/// The names that `check_kinds!` declares in the sources below a path.
fn declared_checks(path: &Path) -> Vec<String> {
    static DECLARATION: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"(?m)^    (?:pub )?[A-Z_]+ = "([a-z-]+)",\s+""#).unwrap());
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| declared_checks(&entry.unwrap().path())).collect(),
        Err(_) if path.extension().is_none_or(|extension| extension != "rs") => vec![],
        Err(_) => DECLARATION
            .captures_iter(&std::fs::read_to_string(path).unwrap())
            .map(|captures| captures[1].to_owned())
            .collect(),
    }
}

#[test]
fn every_check_has_a_mutant() {
    let bundled = bundled();
    let ids = bundled.iter().flat_map(|(_, mutants)| mutants).filter_map(|mutant| mutant.check.as_deref());
    let tried: BTreeSet<&str> = ids.filter_map(|id| Some(id.split_once('/')?.1)).collect();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let crates = "checks engine recording scenarios stores".split(' ');
    let checks: Vec<String> = crates.flat_map(|name| declared_checks(&root.join(name).join("src"))).collect();
    let without: BTreeSet<&str> = checks.iter().map(String::as_str).filter(|name| !tried.contains(name)).collect();
    let known: BTreeSet<&str> = NEVER_FAILED.iter().copied().collect();
    let wrong: Vec<&&str> = without.symmetric_difference(&known).collect();
    assert!(wrong.is_empty(), "name them in `gauntlet.test/check` of a mutant, or take them off the list: {wrong:?}");
}

#[test]
fn mutants_name_promises_checks_and_overlays_that_exist() {
    let mut wrong = Vec::new();
    for (contract, mutants) in bundled() {
        for mutant in mutants {
            let is_promise =
                |id: &String| contract.promise(id).is_some() || built_in_check::ALL.iter().any(|known| known.id == id);
            let is_of_scenario = |id: &String| id.split_once('/').is_some_and(|(of, _)| of == mutant.scenario);
            let is_right = mutant.promise.as_ref().is_none_or(is_promise)
                && mutant.check.as_ref().is_none_or(is_of_scenario)
                && mutant.overlay.as_ref().is_none_or(|overlay| contract.overlays.contains_key(overlay));
            if !is_right {
                wrong.push(format!("{}: {}", contract.name.value, mutant.id()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn every_expected_failure_links_to_its_finding() {
    let mut wrong = Vec::new();
    for name in systems::names().unwrap() {
        let found = systems::load(&name).unwrap_or_else(|error| panic!("{error}"));
        let findings = std::fs::read_to_string(found.directory.join("FINDINGS.md")).unwrap();
        for entry in &found.contract.expected_failures {
            let anchor = entry.link.as_deref().and_then(|link| link.strip_prefix("FINDINGS.md#"));
            if anchor.is_none_or(|anchor| !findings.contains(&format!("<a id=\"{anchor}\">"))) {
                wrong.push(format!("{name}: {}", entry.promise.value));
            }
        }
    }
    assert!(wrong.is_empty(), "`link` must name an anchor in FINDINGS.md:\n{}", wrong.join("\n"));
}

fn recordings() -> Vec<PathBuf> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/tests/recordings");
    std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).filter(|path| path.is_dir()).collect()
}

/// Experiments share many checks, so each check needs a recording from only one of the experiments.
#[test]
fn each_check_that_a_mutant_of_the_five_main_experiments_breaks_has_a_recording() {
    const MAIN: [&str; 5] = ["drain.quorum", "redis.failover", "nats.peer-loss", "network.matrix", "backup.redis"];
    let listed =
        recordings().into_iter().map(|directory| std::fs::read_to_string(directory.join("not-passed.txt")).unwrap());
    let listed: String = listed.collect();
    let is_recorded =
        |name: &str| listed.lines().any(|line| line.starts_with("Failed ") && line.contains(&format!("/{name} ")));
    let bundled = bundled();
    let ids = bundled.iter().flat_map(|(_, mutants)| mutants).filter_map(|mutant| mutant.check.as_deref());
    let of_main = ids.filter_map(|id| id.split_once('/')).filter(|(scenario, _)| MAIN.contains(scenario));
    let without: BTreeSet<&str> = of_main.map(|(_, name)| name).filter(|name| !is_recorded(name)).collect();
    assert!(without.is_empty(), "add a recording to scenarios/tests/recordings for {without:?}");
}

#[test]
fn recorded_runs_break_the_checks_that_they_list_and_no_others() {
    for directory in recordings() {
        let (inputs, histories) =
            gauntlet_engine::histories::saved_inputs(&directory, gauntlet_recording::migration::Format::Current)
                .unwrap()
                .unwrap();
        let judged = inputs.iter().map(|saved| saved.judge(&histories).unwrap());
        let results: Vec<_> = judged.flat_map(|checked| checked.results).collect();
        let others = results.iter().filter(|result| result.outcome != gauntlet_findings::Outcome::Passed);
        let found: BTreeSet<String> = others
            .map(|result| format!("{:?} {} {}", result.outcome, result.check.id, result.check.subject_name()))
            .collect();
        let file = directory.join("not-passed.txt");
        if std::env::var_os("GAUNTLET_BLESS").is_some() {
            std::fs::write(&file, found.iter().map(|line| format!("{line}\n")).collect::<String>()).unwrap();
        }
        let listed = std::fs::read_to_string(file).unwrap();
        assert!(!results.is_empty(), "{}", directory.display());
        assert_eq!(found, listed.lines().map(str::to_owned).collect(), "{}", directory.display());
    }
}
