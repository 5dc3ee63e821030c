//! `deployment.conformance`: the manifests are compared with everything that the contract says of them. It needs no cluster.

use super::store_settings;
use crate::driver;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::lint::Refusals;
use gauntlet_core::{CheckResult, Error, Finding, Info, conformance, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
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
            deadline: HumanDuration::from_secs(60),
            is_smoke_test: true,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        // Without any object, each entry that can be compared is missing.
        let compared = conformance::check(self.info().name, deployment, &[]);
        let settings = deployment.stores().flat_map(|store| driver::of(store).settings(deployment, store));
        if compared.is_empty() && settings.filter_map(|setting| setting.promise).next().is_none() {
            return Err(NothingToCompare.into());
        }
        let contexts = deployment.workloads().flat_map(|workload| &workload.security);
        let contexts =
            contexts.filter_map(|name| deployment.contract.security.iter().find(|it| it.name.value == name.value));
        let contexts = contexts.chain(deployment.security_of_unlisted()).flat_map(|context| &context.promise);
        let sized =
            deployment.workloads().filter(|workload| workload.replicas_in.contains_key(deployment.overlay_name));
        let plan = Plan::new(|ctx| self.run(ctx)).judges(compared.iter().map(|result| &result.check.promise));
        Ok(vec![plan.judges(contexts).judges(sized.flat_map(|workload| &workload.replicas_promise))])
    }

    fn check_manifests(&self, deployment: Deployment<'_>, objects: &[Value], _: &Refusals) -> Option<Vec<CheckResult>> {
        let name = self.info().name;
        Some([conformance::check(name, deployment, objects), store_settings::check(name, deployment, objects)].concat())
    }
}

impl Conformance {
    async fn run(&self, _ctx: &ScenarioContext) -> Result<(), Error> {
        Err(Error::harness("this scenario is decided by the manifests alone"))
    }
}
