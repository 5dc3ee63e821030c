//! `deployment.manifests`: mistakes in the manifests that show without a cluster. It needs no contract.

use gauntlet_core::admission::Answers;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::prerequisites::Claim;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::{self, ACCEPTED, Expectation, REFERS};
use gauntlet_core::finding::{AsExpected, by_name};
use gauntlet_core::manifests::Manifest;
use gauntlet_core::{Check, CheckResult, Error, Finding, Info, Situation, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_lint::{Findings, Mistake};
use serde_json::{Value, json};
use std::collections::BTreeMap;

check_kinds! {
    pub MANIFESTS_CONSISTENT = "manifests-consistent", "the manifests have no mistakes";
}

findings! {
    #[derive(serde::Deserialize)]
    pub InManifests { mistakes: BTreeMap<String, Vec<Finding>> } = "in-manifests"
        => by_name(mistakes)
        => "{finding}";
}

pub struct Manifests;

impl Scenario for Manifests {
    fn info(&self) -> Info {
        Info {
            name: "deployment.manifests",
            summary: "objects are valid, what they refer to exists, and budgets allow drains and protect quorums",
            deadline: HumanDuration::from_secs(60),
            needs_contract: false,
            is_smoke_test: true,
            expected: HumanDuration::from_secs(8),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, _: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        Ok(vec![Plan::new(|ctx| self.run(ctx))])
    }

    fn asks_api_server(&self, _: Deployment<'_>, _: &[Value]) -> bool {
        true
    }

    fn check_manifests(
        &self,
        deployment: Deployment<'_>,
        objects: &[Value],
        answers: &Answers,
    ) -> Option<Vec<CheckResult>> {
        let refusals = gauntlet_lint::refusals(answers);
        let mut manifests = Manifest::rendered(objects);
        manifests.extend(deployment.claims().map(claim));
        let Findings { mistakes, unchecked } =
            gauntlet_lint::check(&manifests, refusals.as_deref().unwrap_or_default(), crate::stores::needs);
        let (warnings, mistakes): (Vec<_>, Vec<_>) = mistakes.into_iter().partition(|it| it.problem.is_warning);
        let results = |expected: Expectation| {
            let promise = deployment.contract.promise_of(expected.id);
            let check = Check::new(self.info().name, MANIFESTS_CONSISTENT, promise).when(Situation::NoFault);
            let judged = match finding(&mistakes, expected) {
                // Only a cluster can show that workloads start and nodes can be drained.
                None => (expected == REFERS).then(|| check.held(AsExpected)),
                Some(finding) => Some(check.broken(finding)),
            };
            let unasked = refusals.as_ref().err().filter(|_| expected == ACCEPTED).map(|error| {
                let hints = error.hints.iter().map(|hint| format!("\nhint: {hint}")).collect::<String>();
                check.unknown(Finding::quote(format!("no API server could be asked: {error}{hints}")))
            });
            judged
                .into_iter()
                .chain(finding(&warnings, expected).map(|finding| check.warning(finding)))
                .chain(unasked)
                .chain(finding(&unchecked, expected).map(|finding| check.not_judged(finding)))
        };
        Some(expectation::ALL.iter().copied().flat_map(results).collect())
    }
}

impl Manifests {
    async fn run(&self, _ctx: &ScenarioContext) -> Result<(), Error> {
        Err(Error::harness("this scenario is decided by the manifests alone"))
    }
}

/// The mistakes against one expectation, by object; `None` if there are none.
fn finding(mistakes: &[Mistake<'_>], expected: Expectation) -> Option<Finding> {
    let mut found: BTreeMap<String, Vec<Finding>> = BTreeMap::new();
    for mistake in mistakes.iter().filter(|mistake| mistake.breaks == expected) {
        let object = format!("{} {}", mistake.manifest.kind(), mistake.manifest.name());
        found.entry(object).or_default().push(mistake.problem.kind.clone());
    }
    (!found.is_empty()).then_some(Finding::from(InManifests { mistakes: found }))
}

/// A claim that is created before anything is applied, since the contract says so.
fn claim(claim: &Claim) -> Manifest {
    let metadata = json!({"name": claim.name.value, "namespace": claim.namespace.value});
    let object = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata});
    Manifest { object, file: String::new() }
}
