//! Plans the runs of an audit from its mutants, before anything is started.

use gauntlet_model::Contract;
use gauntlet_recording::Check;
use gauntlet_systems::Mutant;
use std::collections::BTreeMap;

/// The resources that an attempt needs, quickest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effort {
    /// The manifests alone decide, without a cluster.
    Manifests,
    /// A cluster, but no faults.
    Cluster,
    /// A cluster with faults.
    Faults,
}

/// An attempt: one `gauntlet run` of an audit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Try {
    pub effort: Effort,
    pub overlay: String,
    /// Several scenarios share a cluster on the healthy deployment; each mutant has its own cluster.
    pub scenarios: Vec<String>,
    pub target: Target,
}

/// The deployment under test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    Healthy,
    Mutant {
        mutant: Mutant,
        /// The promise ids under which the expected check may fail. A built-in check and the contract's equivalent
        /// promise have different ids, so both are listed. If the list is empty, any promise is accepted.
        promises: Vec<String>,
    },
}

impl Target {
    /// `None` for the healthy deployment.
    pub fn mutant_name(&self) -> Option<&str> {
        let Self::Mutant { mutant, .. } = self else { return None };
        Some(&mutant.name)
    }

    /// Whether `check` is expected to detect this mutant. Always false for the healthy deployment.
    pub fn expects(&self, check: &Check) -> bool {
        let Self::Mutant { mutant, promises } = self else { return false };
        mutant.is_noticed_by(check) && (promises.is_empty() || promises.contains(&check.promise))
    }

    /// The id of the check or promise that must detect the mutant, or else the name of the scenario.
    pub fn expected(&self) -> &str {
        let Self::Mutant { mutant, .. } = self else { return "" };
        mutant.check.as_ref().or(mutant.promise.as_ref()).unwrap_or(&mutant.scenario)
    }
}

/// Plans the runs, quickest first: one per mutant, and `healthy_runs` runs without a mutant. The healthy runs cover the
/// mutants' scenarios on their base overlays, and `scenarios` on the default overlay.
///
/// `effort` returns `None` for an upgrade scenario. Such a scenario gets no healthy run, since upgrading a deployment
/// to itself changes nothing.
pub fn tries(
    contract: &Contract,
    mutants: &[Mutant],
    scenarios: &[&str],
    healthy_runs: u16,
    effort: impl Fn(&str) -> Option<Effort>,
) -> Vec<Try> {
    let default = contract.for_overlay(None).map_or("", |deployment| deployment.overlay_name);
    let overlay = |mutant: &Mutant| mutant.overlay.as_deref().unwrap_or(default).to_owned();
    let mut groups: BTreeMap<(Effort, String, Option<&str>), Vec<String>> = BTreeMap::new();
    let mutant_scenarios = mutants.iter().map(|mutant| (mutant.scenario.as_str(), overlay(mutant)));
    for (scenario, overlay) in mutant_scenarios.chain(scenarios.iter().map(|name| (*name, default.to_owned()))) {
        let Some(effort) = effort(scenario) else { continue };
        // Scenarios with faults are slow, so each gets its own cluster.
        let isolated_scenario = (effort == Effort::Faults).then_some(scenario);
        let group = groups.entry((effort, overlay, isolated_scenario)).or_default();
        if !group.iter().any(|name| name == scenario) {
            group.push(scenario.to_owned());
        }
    }
    let mut tries = Vec::new();
    for ((effort, overlay, _), scenarios) in groups {
        // Checks of manifests are deterministic, so one run is enough.
        let runs = if effort == Effort::Manifests { healthy_runs.min(1) } else { healthy_runs };
        let attempt = Try { effort, overlay, scenarios, target: Target::Healthy };
        tries.extend((0..runs).map(|_| attempt.clone()));
    }
    tries.extend(mutants.iter().map(|mutant| {
        let promises = mutant.promise.iter().flat_map(|id| [id.clone(), contract.promise_of(id).to_owned()]).collect();
        Try {
            effort: effort(&mutant.scenario).unwrap_or(Effort::Faults),
            overlay: overlay(mutant),
            scenarios: vec![mutant.scenario.clone()],
            target: Target::Mutant { mutant: mutant.clone(), promises },
        }
    }));
    tries.sort_by_key(|attempt| attempt.effort);
    tries
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use std::path::PathBuf;

    const SHOP: &str = "
name: shop
overlays: {production: {path: deploy, default: true}, staging: {path: staging}}
promises:
  - {id: updates, says: updates are not noticed, reference: README, builtInChecks: [kubernetes.rolling-restart]}
prerequisites: {namespaces: [shop]}
";

    pub fn mutant(scenario: &str, promise: Option<&str>, check: Option<&str>) -> Mutant {
        let [promise, check] = [promise, check].map(|id| id.map(str::to_owned));
        let scenario = scenario.to_owned();
        let name = "m".to_owned();
        Mutant { scenario, name, directory: PathBuf::new(), promise, check, overlay: None }
    }

    fn planned(mutants: &[Mutant], scenarios: &[&str], healthy: u16) -> Vec<(String, String)> {
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        let effort = |scenario: &str| match scenario.split_once('.').unwrap().0 {
            "manifests" => Some(Effort::Manifests),
            "looks" => Some(Effort::Cluster),
            "upgrade" => None,
            _ => Some(Effort::Faults),
        };
        let tried = |one: Try| {
            let mutant = if one.target == Target::Healthy { "" } else { " mutant" };
            (one.scenarios.join(","), format!("{}{mutant}", one.overlay))
        };
        tries(&contract, mutants, scenarios, healthy, effort).into_iter().map(tried).collect()
    }

    #[test]
    fn healthy_runs_share_a_cluster_unless_there_are_faults() {
        let mutant_for = |scenario| mutant(scenario, None, None);
        let staging = Mutant { overlay: Some("staging".to_owned()), ..mutant_for("looks.a") };
        let mutants = [
            mutant_for("fault.a"),
            mutant_for("fault.b"),
            mutant_for("looks.a"),
            mutant_for("looks.b"),
            mutant_for("looks.b"),
            staging,
        ];
        let expected = [
            ("looks.a,looks.b", "production"),
            ("looks.a", "staging"),
            ("looks.a", "production mutant"),
            ("looks.b", "production mutant"),
            ("looks.b", "production mutant"),
            ("looks.a", "staging mutant"),
            ("fault.a", "production"),
            ("fault.b", "production"),
            ("fault.a", "production mutant"),
            ("fault.b", "production mutant"),
        ];
        let expected: Vec<(String, String)> = expected.map(|(a, b)| (a.to_owned(), b.to_owned())).into();
        assert_eq!(planned(&mutants, &[], 1), expected);
    }

    #[test]
    fn scenarios_without_a_mutant_run_on_the_healthy_deployment_too() {
        let expected = [("fault.a", "production"), ("fault.b", "production"), ("fault.a", "production mutant")];
        let expected = expected.map(|(a, b)| (a.to_owned(), b.to_owned()));
        assert_eq!(planned(&[mutant("fault.a", None, None)], &["fault.a", "fault.b"], 1), expected);
    }

    #[test]
    fn only_nondeterministic_scenarios_repeat_on_the_healthy_deployment() {
        for (scenario, healthy, runs) in [
            ("manifests.a", 10, 1),
            ("looks.a", 10, 10),
            ("fault.a", 3, 3),
            ("upgrade.a", 10, 0),
            ("manifests.a", 0, 0),
        ] {
            assert_eq!(planned(&[mutant(scenario, None, None)], &[], healthy).len(), runs + 1, "{scenario}");
        }
    }

    #[test]
    fn a_mutant_expects_its_check_and_its_promise() {
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        let expects = |promise, check, result: &Check| {
            let one = tries(&contract, &[mutant("a.b", promise, check)], &[], 0, |_| None).remove(0);
            one.target.expects(result)
        };
        let result = Check::new("a.b", "c", "updates");
        for (promise, check, expected) in [
            (None, None, true),
            (Some("updates"), None, true),
            (Some("kubernetes.rolling-restart"), None, true),
            (Some("scaling"), None, false),
            (Some("updates"), Some("a.b/c"), true),
            (Some("updates"), Some("a.b/d"), false),
        ] {
            assert_eq!(expects(promise, check, &result), expected, "{promise:?} {check:?}");
        }
        assert!(!Target::Healthy.expects(&result));
    }
}
