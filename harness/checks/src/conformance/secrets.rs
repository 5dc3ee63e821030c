//! Checks that pods refer to the contract's Secrets by the listed names and keys. Their existence is not checked,
//! because Gauntlet creates them itself.

use super::{Comparison, Context};
use gauntlet_recording::check::{CheckResult, Subject};
use gauntlet_recording::check_kinds;
use std::collections::{BTreeMap, BTreeSet};

check_kinds! {
    SECRET = "secret", "the Secret {subject} is set up as promised", "{subject} is not deployed as promised: {finding}";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let deployment = context.deployment;
    let prerequisites = &context.deployment.contract.prerequisites;
    let mut listed: BTreeMap<(&str, &str), Listed<'_>> = BTreeMap::new();
    for secret in deployment.secrets() {
        let keys = secret.values.keys().map(String::as_str).collect();
        let listing = Listed { keys, is_required: !secret.optional };
        listed.insert((secret.namespace.as_str(), secret.name.as_str()), listing);
    }
    // Skip certificates with aliases. Gauntlet has added them itself for generated Secrets, so they are not part of
    // what the contract promises.
    for certificate in deployment.certificates().filter(|certificate| certificate.aliases.is_empty()) {
        let keys = certificate.keys.iter().map(|key| key.name()).collect();
        let listing = Listed { keys, is_required: true };
        listed.insert((certificate.namespace.as_str(), certificate.secret.as_str()), listing);
    }
    for sourced in &prerequisites.sourced {
        if let Some(listing) = listed.get_mut(&(sourced.namespace.as_str(), sourced.name.as_str())) {
            listing.keys.extend(sourced.values.keys().map(String::as_str));
        }
    }
    let promise = prerequisites.promise.as_ref();
    let results = listed.iter().filter_map(|((namespace, name), listing)| {
        context.result(SECRET, Subject::object(*name), promise, used(context, (namespace, name), listing))
    });
    results.collect()
}

/// A Secret as the contract lists it.
struct Listed<'a> {
    keys: BTreeSet<&'a str>,
    is_required: bool,
}

fn used(context: &Context<'_>, (namespace, name): (&str, &str), listing: &Listed<'_>) -> Comparison {
    let pods = context.manifests.workloads.iter().filter(|workload| workload.namespace == namespace);
    let uses = pods.flat_map(|workload| workload.secrets()).filter(|used| used.name == name);
    let referenced_keys: BTreeSet<Option<&str>> = uses.map(|used| used.key).collect();
    let by_ingress = context
        .manifests
        .by_kind("Ingress")
        .any(|ingress| gauntlet_manifests::list(&ingress.object["spec"], "tls").any(|tls| tls["secretName"] == name));
    let mut comparison = Comparison::default();
    let is_used = by_ingress || !referenced_keys.is_empty();
    comparison.expect("use", is_used, "to be used by some pod or Ingress", "nothing uses it");
    for key in referenced_keys.into_iter().flatten() {
        comparison.expect(
            format!("key {key}"),
            listing.keys.contains(key),
            "to be listed",
            "referenced by a pod but not listed",
        );
    }
    if listing.is_required {
        let pods = context.manifests.workloads.iter().filter(|workload| workload.namespace == namespace);
        let optional_users = pods.filter(|workload| workload.optional_secrets().any(|used| used.name == name));
        let optional_users: Vec<&str> = optional_users.map(|workload| workload.name).collect();
        comparison.expect("pods that start without it", optional_users.is_empty(), "none", optional_users.join(", "));
    }
    comparison
}
