//! PDBs, Services and policies that select no pods. This is an error if some workload evidently needs the object.
//! Otherwise the object is probably a leftover, for example of a disabled component.

use super::causes::Cause;
use super::{Creator, Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS};
use gauntlet_findings::findings;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, entries, list, target_port};
use serde_json::Value;
use std::collections::BTreeMap;

findings! {
    SelectsNone { effect: Option<String> } = "selects-none" => match effect {
        Some(effect) => format!("it selects no pods, while {effect}"),
        None => "it selects no pods".to_owned(),
    };
}

impl<'a> Lint<'a, '_> {
    /// Reports an object whose selector matches no pods of the manifests. `None` if the selector uses a role label that
    /// Patroni sets at run time.
    pub(super) fn selects_none(&self, from: &Manifest, selector: &Value) -> Option<(BuiltInCheck, Problem)> {
        let namespace = from.namespace();
        if self.is_of_role(namespace, selector) {
            return None;
        }
        let is_set_later = self.is_of_operators(selector) || self.is_set_by_pods(namespace, selector);
        let creator = is_set_later.then_some(Creator::Labels).or_else(|| self.creator_of_pods(from, selector));
        let effect = match from.kind() {
            _ if creator.is_some() => None,
            "Service" => self.without_service(from, selector),
            "NetworkPolicy" => self.without_policy(from, selector),
            _ => self.without_pdb(from, selector),
        };
        let is_error = effect.is_some() || creator.is_some();
        let problem = Problem::new("", SelectsNone { effect }).error_if(is_error);
        Some((REFERS, problem.caused_by(Cause::Missing(selector.to_string())).unless(creator)))
    }

    /// The running workloads in the namespace of `from`. If there are none, the workloads that `selector` matches in
    /// other namespaces.
    fn nearby_workloads(&self, from: &Manifest, selector: &Value) -> Vec<&Workload<'a>> {
        let in_namespace: Vec<_> = self.running().filter(|workload| workload.namespace == from.namespace()).collect();
        if in_namespace.is_empty() {
            self.running().filter(|workload| workload.is_selected(selector)).collect()
        } else {
            in_namespace
        }
    }

    /// Returns the specs of the objects of `kind` whose selector, which is at `spec[key]`, matches the workload.
    fn selecting(&self, kind: &str, key: &str, workload: &Workload<'a>) -> Vec<&'a Value> {
        let selecting = self.manifests.selecting(kind, workload.namespace, [&workload.labels()]).into_iter();
        selecting.map(|manifest| &manifest.object["spec"]).filter(|spec| spec[key].is_object()).collect()
    }

    /// Describes the harm of a PDB that selects no pods, by naming a replicated workload that has no PDB. Returns
    /// `None` if there is no such workload.
    fn without_pdb(&self, pdb: &Manifest, selector: &Value) -> Option<String> {
        let lacks = |workload: &&Workload<'a>| {
            (workload.replicas() > 1 || workload.scaled_from.is_some())
                && self.selecting("PodDisruptionBudget", "selector", workload).is_empty()
        };
        let lacking = self.nearby_workloads(pdb, selector).into_iter().filter(lacks);
        let workload = lacking.min_by_key(|workload| !is_intended_target(pdb, selector, workload))?;
        Some(format!("the replicas of {} {} have no PDB", workload.kind, workload.name))
    }

    /// Describes the harm of a Service that selects no pods. Returns `None` if nothing evidently needs the Service.
    fn without_service(&self, service: &Manifest, selector: &Value) -> Option<String> {
        let spec = &service.object["spec"];
        if let Some(client) = self.client(service, None) {
            return Some(format!("{client} uses it"));
        }
        let lacks = |workload: &&Workload<'a>| {
            let has_port = list(spec, "ports").any(|port| declares(workload, target_port(port)));
            workload.is_serving()
                && (is_intended_target(service, selector, workload)
                    || (has_port && self.manifests.services(workload).next().is_none()))
        };
        if let Some(workload) = self.nearby_workloads(service, selector).into_iter().find(lacks) {
            return Some(format!("{} {} is left without this Service", workload.kind, workload.name));
        }
        let is_exposed = spec["type"] == "LoadBalancer" || spec["type"] == "NodePort";
        is_exposed.then(|| "it is exposed to clients outside of the cluster".to_owned())
    }

    /// Describes the harm of a NetworkPolicy that selects no pods. Returns `None` if no workload evidently needs its
    /// rules.
    fn without_policy(&self, policy: &Manifest, selector: &Value) -> Option<String> {
        let ports = || list(&policy.object["spec"], "ingress").flat_map(|rule| list(rule, "ports"));
        let lacks = |workload: &&Workload<'a>| {
            let has_matching_port = ports().next().is_none() || ports().any(|port| declares(workload, &port["port"]));
            let has_no_policy = self.selecting("NetworkPolicy", "podSelector", workload).is_empty();
            is_intended_target(policy, selector, workload)
                || (workload.is_serving() && has_matching_port && has_no_policy)
        };
        let workload = self.nearby_workloads(policy, selector).into_iter().find(lacks)?;
        Some(format!("{} {} is not covered by its rules", workload.kind, workload.name))
    }
}

fn declares(workload: &Workload<'_>, port: &Value) -> bool {
    workload.listed_ports().iter().any(|(name, number)| *port == *name || *port == *number)
}

/// Whether `from` was probably written for this workload, judging by their names or by a typing error in the selector.
fn is_intended_target(from: &Manifest, selector: &Value, workload: &Workload<'_>) -> bool {
    from.name() == workload.name
        || (from.kind() == "Service" && workload.manifest.object["spec"]["serviceName"] == from.name())
        || nearly_selects(selector, &workload.labels())
}

/// Whether a selector would match these labels but for a typing error in one key or value.
pub(super) fn nearly_selects(selector: &Value, labels: &BTreeMap<&str, &str>) -> bool {
    let wanted = entries(&selector["matchLabels"]);
    let unmet: Vec<(&str, &str)> = wanted.filter(|(key, value)| labels.get(key) != Some(value)).collect();
    let [(key, value)] = unmet[..] else { return false };
    labels.iter().any(|(own_key, own_value)| is_misspelt(&format!("{key}={value}"), &format!("{own_key}={own_value}")))
}

/// Whether two names differ by one typo. Pairs such as `v1` and `v2`, or `zone-a` and `zone-b`, do not count, because
/// they differ on purpose.
pub(super) fn is_misspelt(name: &str, meant: &str) -> bool {
    let words = |text: &str| {
        let words = text.split(|letter: char| !letter.is_alphabetic());
        words.filter(|word| word.len() > 1).collect::<Vec<&str>>().join("-")
    };
    // One edit leaves all but two characters alike at the two ends. That is much cheaper to rule out than the distance.
    let differs_in_one_place = || {
        let start = name.bytes().zip(meant.bytes()).take_while(|(one, other)| one == other).count();
        let end = name.bytes().rev().zip(meant.bytes().rev()).take_while(|(one, other)| one == other).count();
        start + end + 2 >= name.len().max(meant.len())
    };
    let may_be_close =
        (name.len().abs_diff(meant.len()) <= 1 && differs_in_one_place()) || !name.is_ascii() || !meant.is_ascii();
    may_be_close && strsim::osa_distance(name, meant) == 1 && words(name) != words(meant)
}
