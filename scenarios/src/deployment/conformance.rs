//! `deployment.conformance`: the manifests are compared with everything that the contract says of them. It needs no cluster.

use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::lint::Refusals;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{CheckResult, Error, Finding, Info, conformance, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use serde_json::Value;

findings! {
    NothingToCompare = "nothing-to-compare" => "the contract promises nothing that manifests alone show";
}

pub struct Conformance;

impl Scenario for Conformance {
    fn info(&self) -> Info {
        Info {
            name: "deployment.conformance",
            summary: "the manifests are what the contract says: replicas, resources, security, budgets, quotas, monitoring",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(60),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        // Without any object, each entry that can be compared is missing.
        let compared = conformance::check(self.info().name, deployment, &[]);
        let has_any = !compared.is_empty();
        has_any.then_some(()).ok_or(Finding::from(NothingToCompare))
    }

    fn is_smoke_test(&self) -> bool {
        true
    }

    fn check_manifests(&self, deployment: Deployment<'_>, objects: &[Value], _: &Refusals) -> Option<Vec<CheckResult>> {
        Some(conformance::check(self.info().name, deployment, objects))
    }

    async fn run(&self, _ctx: &ScenarioContext) -> Result<(), Error> {
        Err(Error::harness("this scenario is decided by the manifests alone"))
    }
}
