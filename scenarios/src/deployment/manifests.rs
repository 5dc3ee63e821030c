//! `deployment.manifests`: mistakes in the manifests that show without a cluster. It needs no contract.

use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::prerequisites::Claim;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::{self, Expectation, REFERS};
use gauntlet_core::inapplicable::Inapplicable;
use gauntlet_core::lint::MistakeKind;
use gauntlet_core::manifests::{Manifest, Manifests as Known};
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Check, CheckResult, Error, Finding, Info, Situation, lint, names};
use gauntlet_engine::{Scenario, ScenarioContext};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub struct Manifests;

impl Scenario for Manifests {
    fn info(&self) -> Info {
        Info {
            name: "deployment.manifests",
            summary: "referenced objects exist, and disruption budgets allow drains and protect quorums",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(60),
        }
    }

    fn applies(&self, _deployment: Deployment<'_>) -> Result<(), Inapplicable> {
        Ok(())
    }

    fn needs_contract(&self) -> bool {
        false
    }

    fn is_smoke_test(&self) -> bool {
        true
    }

    fn check_manifests(&self, deployment: Deployment<'_>, objects: &[Value]) -> Option<Vec<CheckResult>> {
        let mut manifests = Manifest::rendered(objects);
        manifests.extend(deployment.claims().map(claim));
        let known = Known::of(&manifests);
        let mistakes = lint::mistakes(&known);
        let result = |expected: Expectation| {
            let of_it = mistakes.iter().filter(|mistake| mistake.breaks == expected);
            let mut found: BTreeMap<String, Vec<MistakeKind>> = BTreeMap::new();
            for mistake in of_it {
                let object = format!("{} {}", mistake.manifest.kind(), mistake.manifest.name());
                found.entry(object).or_default().push(mistake.problem.kind.clone());
            }
            let promise = deployment.contract.promise_of(expected.id);
            let check = Check::new(self.info().name, names::MANIFESTS_CONSISTENT, promise).when(Situation::NoFault);
            match found.is_empty() {
                // Only a cluster can show that workloads start and nodes can be drained.
                true => (expected == REFERS).then(|| check.held(Finding::AsExpected)),
                false => Some(check.broken(Finding::InManifests { mistakes: found })),
            }
        };
        Some(expectation::ALL.iter().copied().filter_map(result).collect())
    }

    async fn run(&self, _ctx: &ScenarioContext) -> Result<(), Error> {
        Err(Error::harness("this scenario is decided by the manifests alone"))
    }
}

/// A claim that is created before anything is applied, since the contract says so.
fn claim(claim: &Claim) -> Manifest {
    let metadata = json!({"name": claim.name.value, "namespace": claim.namespace.value});
    let object = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata});
    Manifest { object, file: String::new() }
}
