//! `deployment.conformance`: the manifests are compared with everything that the contract says of them.
//! It needs no cluster.

use super::manifests::already_decided;
use super::store_settings;
use gauntlet_engine::{Plan, Scenario};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::admission::Answers;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::{CheckResult, Info};
use gauntlet_stores::driver;
use serde_json::Value;

findings! {
    NothingToCompare = "nothing-to-compare"
        => "the contract has no promise that can be checked from the manifests alone";
}

pub struct Conformance;

impl Scenario for Conformance {
    fn info(&self) -> Info {
        Info {
            name: "deployment.conformance",
            summary: "checks that replicas, resources, security, PDBs, quotas and monitoring match the contract",
            deadline: HumanDuration::from_secs(60),
            is_smoke_test: true,
            expected: HumanDuration::from_secs(1),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        // Find out which promises the scenario can check, by comparing the contract with an empty list of objects.
        // Every entry that can be checked still gives a result, and that result names the entry's promise.
        let compared = gauntlet_checks::conformance::check(self.info().name, deployment, &[], &Ok(vec![]));
        let settings =
            deployment.listed_stores().flat_map(|store| driver::for_store(store).settings(deployment, store));
        if compared.is_empty() && settings.filter_map(|setting| setting.promise).next().is_none() {
            return Err(NothingToCompare.into());
        }
        let contexts = deployment.workloads().filter_map(|workload| deployment.security_of(workload));
        let contexts = contexts.chain(deployment.security_of_unlisted()).flat_map(|context| &context.promise);
        let with_replica_counts =
            deployment.workloads().filter(|workload| workload.replicas_in.contains_key(deployment.overlay_name));
        let plan = Plan::inspection(already_decided).judges(compared.iter().map(|result| &result.check.promise));
        Ok(vec![plan.judges(contexts).judges(with_replica_counts.flat_map(|workload| &workload.replicas_promise))])
    }

    fn asks_api_server(&self, deployment: OverlayContract<'_>, objects: &[Value]) -> bool {
        gauntlet_checks::conformance::depends_on_defaults(deployment, objects)
    }

    fn check_manifests(
        &self,
        deployment: OverlayContract<'_>,
        objects: &[Value],
        answers: &Answers,
    ) -> Option<Vec<CheckResult>> {
        let name = self.info().name;
        let compared = gauntlet_checks::conformance::check(name, deployment, objects, answers);
        Some([compared, store_settings::check(name, deployment, objects)].concat())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;
    use gauntlet_checks::expected_failure::counted;
    use gauntlet_findings::{Error, Outcome};
    use gauntlet_manifests::yaml;
    use std::collections::BTreeMap;

    /// A row of `variants.yaml`: the expected outcome, the object to change, and the changes by their paths.
    type Variant = (String, String, BTreeMap<String, Value>);

    /// Applies one change to `object`. The comment at the top of `variants.yaml` describes the syntax.
    fn change(object: &mut Value, original: &Value, path: &str, value: &Value) {
        let pointer =
            |path: &str| format!("/{path}").replace("/C/", "/P/containers/0/").replace("/P/", "/spec/template/spec/");
        let copied = value.as_str().and_then(|text| original.pointer(&pointer(text.strip_prefix('=')?)));
        let path = pointer(path);
        let (parent, key) = path.rsplit_once('/').unwrap();
        match (object.pointer_mut(parent).expect(&path), copied.unwrap_or(value).clone()) {
            (Value::Array(items), Value::Null) => drop(items.remove(key.parse().unwrap())),
            (Value::Array(items), value) => items.insert(key.parse().unwrap(), value),
            (Value::Object(fields), Value::Null) => drop(fields.remove(&key.replace("~1", "/")).expect(&path)),
            (parent, value) => parent[key.replace("~1", "/")] = value,
        }
    }

    #[test]
    fn variants_are_judged_by_their_meaning() {
        let table: BTreeMap<String, Vec<Variant>> =
            yaml::parse("variants.yaml", include_str!("../../../../../scenarios/tests/variants.yaml")).unwrap();
        for (of, variants) in table {
            let (system, overlay) = of.split_once('/').unwrap();
            let system = systems::load(system).unwrap();
            let deployment = system.contract.for_overlay(Some(overlay)).unwrap();
            let text = std::fs::read_to_string(system.directory.join(format!("rendered/{overlay}.yaml"))).unwrap();
            let rendered = yaml::parse_all(&of, &text).unwrap();
            let expected_failures = deployment.expected_failures();
            for (expected, object, changes) in variants {
                let (kind, name) = object.trim_start_matches('+').split_once('/').unwrap();
                let at = rendered
                    .iter()
                    .position(|object| object["kind"] == kind && object["metadata"]["name"] == name)
                    .unwrap();
                let mut objects = rendered.clone();
                objects.extend(object.starts_with('+').then(|| rendered[at].clone()));
                changes.iter().for_each(|(path, value)| change(&mut objects[at], &rendered[at], path, value));
                let results = Conformance.check_manifests(deployment, &objects, &Err(Error::harness("none"))).unwrap();
                let mut results: Vec<_> =
                    results.into_iter().map(|result| counted(&expected_failures, result)).collect();
                results.retain(|result| result.outcome != Outcome::Passed);
                let has = |outcome| results.iter().any(|result| result.outcome == outcome);
                let found = if has(Outcome::Failed) {
                    "broken"
                } else if has(Outcome::Inconclusive) {
                    "default"
                } else {
                    "right"
                };
                assert_eq!(found, expected, "{of} {object} {changes:?}: {results:#?}");
                assert_eq!(
                    Conformance.asks_api_server(deployment, &objects),
                    has(Outcome::Inconclusive),
                    "{changes:?}"
                );
            }
        }
    }
}
