//! Checks that manifests conform to a contract: replicas, ports, resources, security and the policies around the
//! workloads. Uses only the rendered objects, so it needs no cluster. Other scenarios check runtime behaviour.
//!
//! - [`workload`]: workloads, their pods' security, and the Services and PVCs that belong to them
//! - [`quotas`]: whether quotas have room for the maximum of the autoscalers
//! - [`nodes`]: whether everything fits on the documented nodes
//! - [`access`]: ingresses and monitoring
//! - [`objects`]: the fields of individual objects
//! - [`effective`]: the settings that an object inherits or imports; [`matching`]: whether two values mean the same
//! - [`identity`]: which objects a contract entry refers to
//! - [`secrets`]: whether pods use the Secrets that the contract lists
//! - [`plain_text`]: whether secret values appear outside of Secrets
//! - [`rights`]: what service accounts may do

mod access;
mod effective;
pub mod identity;
mod matching;
mod nodes;
mod objects;
mod plain_text;
mod promql;
mod quotas;
mod rights;
mod secrets;
mod workload;

use gauntlet_manifests::admission::Answers;
use gauntlet_manifests::{Manifest, Manifests, quantity};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::Serving;
use gauntlet_model::contract::reference::Ref;
use gauntlet_recording::check::{Check, CheckKind, CheckResult, Subject};
use gauntlet_recording::property::{ABSENT, Compared, EXISTS, PropertyDifference, or_absent};
use serde_json::Value;
use std::fmt::Display;

/// Compares the objects with the contract. Returns one result for each contract entry that names a promise, recorded
/// under `scenario`. `answers` are an API server's responses to `objects`, which supply default values. They may be
/// empty if [`depends_on_defaults`] is false.
pub fn check(
    scenario: &str,
    deployment: OverlayContract<'_>,
    objects: &[Value],
    answers: &Answers,
) -> Vec<CheckResult> {
    let all = Manifest::rendered(objects);
    let manifests = Manifests::new(&all);
    let context = Context { scenario, deployment, manifests: &manifests };
    let mut results = workload::check(&context);
    results.extend(quotas::check(&context));
    results.extend(nodes::check(&context));
    results.extend(access::check(&context));
    results.extend(secrets::check(&context));
    results.extend(plain_text::check(&context));
    results.extend(objects::check(&context, &all, answers));
    results
}

/// Whether the comparison needs an API server's defaults. It does if an object differs from its contract entry only in
/// fields that the manifests omit, and that an API server may fill in.
pub fn depends_on_defaults(deployment: OverlayContract<'_>, objects: &[Value]) -> bool {
    let all = Manifest::rendered(objects);
    objects::depend_on_defaults(&Context { scenario: "", deployment, manifests: &Manifests::new(&all) })
}

/// Returns the differences between the manifests and the contract that would break scenarios, each with the name of its
/// object. These are missing Services that the contract's endpoints name, and workloads that are missing, are of
/// another kind or have too few replicas.
pub fn mismatches(deployment: OverlayContract<'_>, objects: &[Value]) -> Vec<(String, PropertyDifference)> {
    let all = Manifest::rendered(objects);
    let manifests = Manifests::new(&all);
    let mut differences = workload::mismatches(&Context { scenario: "", deployment, manifests: &manifests });
    let has_service = |name: &str| manifests.by_kind("Service").any(|service| service.name() == name);
    let services = deployment.endpoints().filter_map(Serving::service);
    differences.extend(services.filter(|name| !has_service(name)).flat_map(|name| {
        Comparison::missing("Service").differences.into_iter().map(|difference| (name.to_owned(), difference))
    }));
    differences
}

/// Returns a failed result, recorded under `scenario`, for each workload that has fewer replicas than promised.
pub fn too_few_replicas(scenario: &str, deployment: OverlayContract<'_>, objects: &[Value]) -> Vec<CheckResult> {
    let all = Manifest::rendered(objects);
    workload::too_few_replicas(&Context { scenario, deployment, manifests: &Manifests::new(&all) })
}

/// Checks that the API server has given a container the defaults from an `item` of a LimitRange. `resources` are the
/// resources, as the server returned them, of a container that had declared none itself.
pub fn admitted_resources(check: &Check, item: &Value, resources: &Value) -> CheckResult {
    let mut comparison = Comparison::default();
    for (defaults, field) in [("defaultRequest", "requests"), ("default", "limits")] {
        for (resource, expected) in item[defaults].as_object().into_iter().flatten() {
            comparison.quantity(format!("{field}.{resource}"), expected, &resources[field][resource]);
        }
    }
    comparison.result(check)
}

/// The contract and the manifests to compare.
struct Context<'a> {
    scenario: &'a str,
    deployment: OverlayContract<'a>,
    manifests: &'a Manifests<'a>,
}

impl<'a> Context<'a> {
    fn object(&self, kind: &str, namespace: &str, name: &str) -> Option<&'a Value> {
        self.manifests.find(kind, namespace, name).map(|manifest| &manifest.object)
    }

    /// Creates a check under `promise`. `None` if there is no promise, or if it does not apply to this overlay.
    fn check(&self, name: CheckKind, subject: Subject, promise: Option<&Ref>) -> Option<Check> {
        let promise = promise.filter(|promise| self.deployment.is_promised(promise))?;
        Some(Check::new(self.scenario, name, promise.as_str()).about(subject).when(Situation::NoFault))
    }

    /// Creates a check as [`Self::check`] does, and returns its result for the given comparison.
    fn result(
        &self,
        name: CheckKind,
        subject: Subject,
        promise: Option<&Ref>,
        compared: Comparison,
    ) -> Option<CheckResult> {
        Some(compared.result(&self.check(name, subject, promise)?))
    }
}

/// The compared properties of one object, and those that differ.
#[derive(Default)]
struct Comparison {
    properties: Vec<String>,
    differences: Vec<PropertyDifference>,
}

impl Comparison {
    fn result(self, check: &Check) -> CheckResult {
        let Self { properties, differences } = self;
        Compared { properties, differences }.result(check)
    }

    /// A comparison that reports a missing object.
    fn missing(what: impl Display) -> Self {
        let mut comparison = Self::default();
        comparison.expect(what, false, EXISTS, ABSENT);
        comparison
    }

    fn equal(&mut self, property: impl Display, expected: impl Display, found: Option<impl Display>) {
        let expected = expected.to_string();
        let found = found.map(|found| found.to_string());
        self.expect(property, found.as_ref() == Some(&expected), expected, or_absent(found));
    }

    /// Compares resource quantities: `1000m` equals `1`.
    fn quantity(&mut self, property: impl Display, expected: &Value, found: &Value) {
        let expected = expected.as_str().map_or_else(|| expected.to_string(), str::to_owned);
        let found = found.as_str();
        let is_same = found.is_some_and(|found| quantity::is_same(&expected, found));
        self.expect(property, is_same, expected, or_absent(found));
    }

    fn expect(&mut self, property: impl Display, holds: bool, expected: impl Into<String>, found: impl Into<String>) {
        let property = property.to_string();
        if !holds {
            self.differences.push(PropertyDifference::new(property.clone(), expected, found));
        }
        self.properties.push(property);
    }
}

#[cfg(test)]
mod tests;
