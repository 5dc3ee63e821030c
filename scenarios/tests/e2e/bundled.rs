//! Each scenario alone on each bundled system and on each of its mutants. Most tests that need a cluster are slow.

use crate::case::Case;
use crate::judged::Judged;
use crate::run::{needs_cluster, run_one};
use crate::{ineffective, manifests};
use gauntlet_engine::Scenario;
use gauntlet_provider_embedded::Embedded;
use gauntlet_systems::Mutant;
use live_test::{Failed, Trial};
use scenarios::registry;

/// Runs by default, since none of the five experiments on the small deployments deletes a pod by force.
const LOSES_DATA_WITH_ITS_POD: &str = "voting::postgres.restart::fails_on::database-in-an-empty-dir";

pub fn trials() -> Vec<Trial> {
    let mut trials = Vec::new();
    for system in gauntlet_systems::names().unwrap() {
        let healthy = Case::load(&system).unwrap_or_else(|error| panic!("{error}"));
        let mutants = gauntlet_systems::mutants(&healthy.found.folder).unwrap_or_else(|error| panic!("{error}"));
        trials.extend(other_overlays(&healthy));
        trials.extend(registry::all().into_iter().flat_map(|scenario| scenario_trials(&healthy, scenario, &mutants)));
    }
    let kill = trials.iter().position(|trial| trial.name() == LOSES_DATA_WITH_ITS_POD).expect("the mutant exists");
    // It is the longest of those that run by default.
    trials.swap(0, kill);
    trials
}

/// The smoke tests on every overlay but the default one.
fn other_overlays(healthy: &Case) -> Vec<Trial> {
    let mut trials = Vec::new();
    for overlay in healthy.found.contract.overlays.keys().filter(|name| *name != healthy.deployment().overlay_name) {
        let smoke_tests = registry::all().into_iter().filter(|scenario| scenario.info().is_smoke_test);
        trials.extend(smoke_tests.map(|scenario| passes(healthy.with_overlay(Some(overlay)), scenario)));
    }
    trials
}

fn scenario_trials(healthy: &Case, scenario: &'static dyn Scenario, mutants: &[Mutant]) -> Vec<Trial> {
    let own_mutants = || mutants.iter().filter(|mutant| mutant.scenario == scenario.info().name);
    let mut trials: Vec<Trial> = own_mutants().map(|mutant| fails_on(healthy, scenario, mutant.clone())).collect();
    // Optional scenarios find out only on a cluster whether they apply. Where there is a mutant, a skip is a failure.
    let applies = !scenario.info().is_optional && scenario.plan(healthy.deployment()).is_ok();
    if applies || own_mutants().any(|mutant| mutant.overlay.is_none()) {
        trials.push(passes(healthy.clone(), scenario));
        trials.extend(ineffective::trials(healthy, scenario).map(|trial| trial.with_ignored_flag(true)));
    }
    trials
}

fn passes(case: Case, scenario: &'static dyn Scenario) -> Trial {
    let overlay = case.overlay.as_ref().map(|overlay| format!("/{overlay}")).unwrap_or_default();
    let name = format!("{}{overlay}::{}::passes", case.system, scenario.info().name);
    let test = move || judge(&case, scenario)?.expect_pass();
    // `deployment.manifests` would start an API server for every overlay. The short parts run it.
    live_test::trial(name, test).with_ignored_flag(scenario.info().name != "deployment.conformance")
}

fn fails_on(healthy: &Case, scenario: &'static dyn Scenario, mutant: Mutant) -> Trial {
    let case = healthy.with_mutant(&mutant);
    let name = format!("{}::{}::fails_on::{}", case.system, mutant.scenario, mutant.name);
    let test = move || judge(&case, scenario)?.expect_detection(&mutant);
    let is_slow = needs_cluster(scenario) && name != LOSES_DATA_WITH_ITS_POD;
    live_test::trial(name, test).with_ignored_flag(is_slow)
}

fn judge(case: &Case, scenario: &'static dyn Scenario) -> Result<Judged, Failed> {
    if !needs_cluster(scenario)
        && let Some(judged) = manifests::judge(case, scenario)?
    {
        return Ok(judged);
    }
    run_one(case, scenario, Embedded::default())
}
