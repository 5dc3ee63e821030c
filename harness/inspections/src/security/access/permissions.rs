//! Checks an account's permissions: derives access reviews from a contract and judges the API's answers.
//!
//! Any of many roles and bindings may grant a permission, so the API server is queried for the effective permissions.

use super::section::AccountAccess;
use gauntlet_core::check::{Check, CheckResult};
use gauntlet_core::property::{ABSENT, Compared, PropertyDifference};
use std::collections::{BTreeMap, BTreeSet};

const VERBS: [&str; 8] = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];

/// Namespaced resources that over-privileged accounts most often have access to.
const NAMESPACED: [&str; 20] = [
    "configmaps",
    "cronjobs.batch",
    "daemonsets.apps",
    "deployments.apps",
    "deployments.apps/scale",
    "ingresses.networking.k8s.io",
    "jobs.batch",
    "networkpolicies.networking.k8s.io",
    "persistentvolumeclaims",
    "pods",
    "pods/exec",
    "pods/log",
    "pods/portforward",
    "rolebindings.rbac.authorization.k8s.io",
    "roles.rbac.authorization.k8s.io",
    "secrets",
    "serviceaccounts",
    "serviceaccounts/token",
    "services",
    "statefulsets.apps",
];

/// Cluster-scoped resources that over-privileged accounts most often have access to. StorageClasses and ClusterRoles
/// are omitted: some distributions let all accounts read them.
const CLUSTER_SCOPED: [&str; 7] = [
    "clusterrolebindings.rbac.authorization.k8s.io",
    "customresourcedefinitions.apiextensions.k8s.io",
    "namespaces",
    "nodes",
    "nodes/proxy",
    "persistentvolumes",
    "validatingwebhookconfigurations.admissionregistration.k8s.io",
];

/// Privilege escalations that have their own verbs.
const ESCALATIONS: [(&str, &str); 5] = [
    ("bind", "clusterroles.rbac.authorization.k8s.io"),
    ("escalate", "clusterroles.rbac.authorization.k8s.io"),
    ("impersonate", "groups"),
    ("impersonate", "serviceaccounts"),
    ("impersonate", "users"),
];

/// An API action that an account may or may not be allowed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Request {
    /// As [`Permission::resources`](super::section::Permission::resources).
    pub resource: String,
    /// Empty for all namespaces, and for cluster-scoped resources.
    pub namespace: String,
    pub verb: String,
}

impl Request {
    pub fn new(verb: &str, resource: &str, namespace: &str) -> Self {
        let [verb, resource, namespace] = [verb, resource, namespace].map(str::to_owned);
        Self { resource, namespace, verb }
    }

    /// Group, resource and subresource, as the API has them.
    pub fn parts(&self) -> (&str, &str, &str) {
        let (kind, subresource) = self.resource.split_once('/').unwrap_or((&self.resource, ""));
        let (resource, group) = kind.split_once('.').unwrap_or((kind, ""));
        (group, resource, subresource)
    }

    /// The resource and namespace, for display.
    fn place(&self) -> String {
        let place = match self.namespace.as_str() {
            "" if NAMESPACED.contains(&self.resource.as_str()) => " in all namespaces".to_owned(),
            "" => String::new(),
            namespace => format!(" in {namespace}"),
        };
        format!("{}{place}", self.resource)
    }
}

/// A request, and whether the contract says that it is allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessProbe {
    pub request: Request,
    pub is_promised: bool,
}

/// The API server's answer to an [`AccessProbe`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessResult {
    pub probe: AccessProbe,
    pub is_allowed: bool,
}

/// Every promised request, and a long list of requests that must otherwise be denied: in the account's namespace, in
/// each of `others`, and cluster-wide.
pub fn access_probes(access: &AccountAccess, others: &[&str]) -> Vec<AccessProbe> {
    let mut requests = promised(access);
    let places = others.iter().copied().chain([access.namespace.as_str(), ""]);
    for namespace in places {
        let of_cluster = CLUSTER_SCOPED.iter().filter(|_| namespace.is_empty());
        for resource in NAMESPACED.iter().chain(of_cluster) {
            requests.extend(VERBS.iter().map(|verb| Request::new(verb, resource, namespace)));
        }
    }
    requests.extend(ESCALATIONS.iter().map(|(verb, resource)| Request::new(verb, resource, "")));
    let probe = |request| AccessProbe { is_promised: is_promised(access, &request), request };
    requests.into_iter().map(probe).collect()
}

fn promised(access: &AccountAccess) -> BTreeSet<Request> {
    let mut requests = BTreeSet::new();
    for permission in &access.may {
        for (verb, resource) in
            permission.verbs.iter().flat_map(|verb| permission.resources.iter().map(move |it| (verb, it)))
        {
            requests.insert(Request::new(verb.as_str(), resource.as_str(), access.namespace.as_str()));
        }
    }
    requests
}

fn is_promised(access: &AccountAccess, request: &Request) -> bool {
    access.may.iter().any(|permission| {
        request.namespace == access.namespace.value
            && permission.verbs.iter().any(|verb| verb.value == "*" || verb.value == request.verb)
            && permission.resources.iter().any(|resource| resource.value == "*" || resource.value == request.resource)
    })
}

/// The promised and the allowed verbs for one resource.
#[derive(Default)]
struct Verbs<'a> {
    promised: Vec<&'a str>,
    allowed: Vec<&'a str>,
}

/// Whether the account has exactly the promised permissions. A cluster-wide excess is not reported again for each
/// namespace.
pub fn judge(check: &Check, answers: &[AccessResult]) -> CheckResult {
    let mut verbs: BTreeMap<(&str, &str), (String, Verbs<'_>)> = BTreeMap::new();
    for AccessResult { probe: AccessProbe { request, is_promised }, is_allowed } in answers {
        let key = (request.resource.as_str(), request.namespace.as_str());
        let (_, verbs) = verbs.entry(key).or_insert_with(|| (request.place(), Verbs::default()));
        verbs.promised.extend(is_promised.then_some(request.verb.as_str()));
        verbs.allowed.extend(is_allowed.then_some(request.verb.as_str()));
    }
    let everywhere = |resource: &str, verb: &str| {
        let verbs = verbs.get(&(resource, "")).map(|(_, verbs)| verbs);
        verbs.is_some_and(|verbs| verbs.allowed.contains(&verb))
    };
    let is_reported = |(resource, namespace): &(&str, &str), verbs: &Verbs<'_>| {
        let lacks = verbs.promised.iter().any(|verb| !verbs.allowed.contains(verb));
        let mut excess = verbs.allowed.iter().filter(|verb| !verbs.promised.contains(verb));
        lacks || excess.any(|verb| namespace.is_empty() || !everywhere(resource, verb))
    };
    let reported = verbs.iter().filter(|(key, (_, verbs))| is_reported(key, verbs));
    let differences: Vec<PropertyDifference> = reported
        .map(|(_, (place, verbs))| PropertyDifference {
            property: place.clone(),
            expected: list(&verbs.promised),
            found: list(&verbs.allowed),
        })
        .collect();
    let resources: BTreeSet<&str> = verbs.keys().map(|(resource, _)| *resource).collect();
    let properties = resources.into_iter().map(str::to_owned).collect();
    Compared { properties, differences }.result(check)
}

fn list(verbs: &[&str]) -> String {
    if verbs.is_empty() { ABSENT.to_owned() } else { verbs.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;
    use gauntlet_core::yaml;

    fn access(may: &str) -> AccountAccess {
        let text = format!("{{account: clerk, namespace: shop, promise: p, may: {may}}}");
        yaml::parse("access", &text).unwrap()
    }

    /// The differences reported for an account, given its promise and a predicate on verb, resource and namespace.
    fn reported(may: &str, is_allowed: impl Fn(&str, &str, &str) -> bool) -> Vec<String> {
        let answer = |probe: AccessProbe| {
            let Request { verb, resource, namespace, .. } = &probe.request;
            AccessResult { is_allowed: is_allowed(verb, resource, namespace), probe }
        };
        let answers: Vec<AccessResult> = access_probes(&access(may), &["bank"]).into_iter().map(answer).collect();
        let result = judge(&Check::new("s", "permissions", "p"), &answers);
        let Some(Compared { differences, .. }) = result.finding.read() else { panic!("{result:?}") };
        assert_eq!(result.outcome == Outcome::Held, differences.is_empty());
        let line = |it: &PropertyDifference| format!("{}: {}, promised {}", it.property, it.found, it.expected);
        differences.iter().map(line).collect()
    }

    const READS: &str = "[{verbs: [get, list], resources: [secrets]}]";

    #[test]
    fn permissions_must_match_the_promise_exactly() {
        let reads = |verb: &str, resource: &str, namespace: &str| {
            ["get", "list"].contains(&verb) && (resource, namespace) == ("secrets", "shop")
        };
        assert_eq!(reported(READS, reads), [""; 0]);
        assert_eq!(reported("[]", |_, _, _| false), [""; 0]);
        assert_eq!(reported("[]", reads), ["secrets in shop: get, list, promised nothing"]);
        assert_eq!(reported(READS, |_, _, _| false), ["secrets in shop: nothing, promised get, list"]);
    }

    #[test]
    fn excess_in_other_namespaces_is_found_and_cluster_wide_excess_is_reported_once() {
        let in_bank = |verb: &str, resource: &str, namespace: &str| {
            (verb, resource, namespace) == ("create", "pods/exec", "bank")
        };
        assert_eq!(reported("[]", in_bank), ["pods/exec in bank: create, promised nothing"]);
        let in_all = |verb: &str, resource: &str, _: &str| (verb, resource) == ("delete", "pods");
        assert_eq!(reported("[]", in_all), ["pods in all namespaces: delete, promised nothing"]);
        let nodes = |verb: &str, resource: &str, _: &str| (verb, resource) == ("get", "nodes/proxy");
        assert_eq!(reported("[]", nodes), ["nodes/proxy: get, promised nothing"]);
    }

    #[test]
    fn a_promise_may_be_about_all_verbs_and_resources() {
        let owner = "[{verbs: ['*'], resources: ['*']}]";
        assert_eq!(reported(owner, |_, _, namespace| namespace == "shop"), [""; 0]);
    }

    #[test]
    fn a_resource_has_a_group_and_a_subresource() {
        assert_eq!(Request::new("patch", "deployments.apps/scale", "shop").parts(), ("apps", "deployments", "scale"));
    }
}
