//! NetworkPolicies for pods or ports that do not exist, and Services that policies block.

use super::causes::Cause;
use super::creators::Wanted;
use super::{Creator, Lint, Pods, Problem, distinct};
use gauntlet_findings::built_in_check::{ANSWERS, BuiltInCheck, REFERS};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::selector::{selects, service_selects};
use gauntlet_manifests::{Manifest, list, protocol, rights, target_port};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    pub NoIngressAllowed { ports: Vec<String> } = "no-ingress-allowed"
        => format!("NetworkPolicies allow no ingress to its pods on port {}", ports.join(" or "));
    PortNotAdmitted { port: u64 } = "port-not-admitted"
        => format!("it exposes port {port}, but the NetworkPolicies of its pods allow no ingress to that port");
    MissingAdmittedPort { port: String } = "missing-admitted-port"
        => format!("it allows ingress to port {port}, which no container of its pods exposes");
    MissingPeerPort { port: String } = "missing-peer-port"
        => format!("it allows egress to port {port}, which no target container exposes");
    PortOfService { service: String, port: u64, reached_on: u64 } = "port-of-service"
        => format!("it allows port {port} of Service {service}, but the pods' target port is {reached_on}");
}

/// The prefixes of the port names of injected sidecars, such as Istio's. The manifests do not declare these ports.
const INJECTED_PORT_PREFIXES: [&str; 4] = ["dapr-", "http-envoy-", "istio-", "linkerd-"];

impl Pods<'_> {
    pub(super) fn declared_ports(&self) -> impl Iterator<Item = &Value> {
        let containers = list(self.spec, "containers").chain(list(self.spec, "initContainers"));
        containers.flat_map(|container| list(container, "ports"))
    }

    /// Returns the cause "these pods accept no ingress on `port`". Findings with the same cause are merged into one.
    pub(super) fn closed_port(&self, port: Option<u64>) -> Cause {
        Cause::Ingress { workload: self.manifest.name().to_owned(), port }
    }

    /// The number of a port that is given by number or by name.
    pub(super) fn port(&self, port: &Value) -> Option<u64> {
        let Some(name) = port.as_str() else { return port.as_u64() };
        let listed = self.declared_ports().find(|port| port["name"] == name);
        listed.map_or_else(|| name.parse().ok(), |port| port["containerPort"].as_u64())
    }
}

impl<'a> Lint<'a, '_> {
    pub(super) fn policy(&self, policy: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let namespace = policy.namespace();
        let selector = &policy.object["spec"]["podSelector"];
        let pods = self.selected(namespace, selector);
        if pods.is_empty() {
            // A policy that selects a whole namespace may be meant for pods that other applications deploy there.
            let is_for_future_pods =
                self.pods.is_empty() || (!is_specific(selector) && policy.stated_namespace().is_some());
            return self.selects_none(policy, selector).filter(|_| !is_for_future_pods).into_iter().collect();
        }
        let mut problems = self.ports_of_services(policy, &pods);
        problems.extend(self.unknown_ports(policy, &pods));
        problems.into_iter().map(|problem| (REFERS, problem)).collect()
    }

    /// The pods that a Service selects; none if it has no selector.
    pub(super) fn behind(&self, service: &Manifest) -> Vec<&Pods<'a>> {
        let selector = json!({"matchLabels": service.object["spec"]["selector"]});
        if is_specific(&selector) { self.selected(service.namespace(), &selector) } else { vec![] }
    }

    /// The ports of the Services in front of these pods.
    pub(super) fn service_ports(&self, pods: &Pods<'a>) -> Vec<&'a Value> {
        let services = self.manifests.selecting("Service", pods.namespace, [&pods.labels]);
        services.into_iter().flat_map(|service| list(&service.object["spec"], "ports")).collect()
    }

    /// Reports ingress rules that allow a Service's `port`, such as 80, instead of its `targetPort`, such as 3000.
    fn ports_of_services(&self, policy: &Manifest, pods: &[&Pods<'a>]) -> Vec<Problem> {
        let rules = list(&policy.object["spec"], "ingress").flat_map(|rule| list(rule, "ports"));
        let admitted: Vec<u64> = rules.filter_map(|port| port["port"].as_u64()).collect();
        if admitted.is_empty() {
            return vec![];
        }
        let containers = pods.iter().flat_map(|pods| list(pods.spec, "containers"));
        let declared = containers.flat_map(|container| list(container, "ports"));
        let declared: BTreeSet<u64> = declared.filter_map(|port| port["containerPort"].as_u64()).collect();
        let is_declared = |port: u64| declared.contains(&port);
        let services = self.manifests.selecting("Service", policy.namespace(), pods.iter().map(|pods| &pods.labels));
        let mistaken = services.into_iter().flat_map(|service| {
            list(&service.object["spec"], "ports").filter_map(|port| {
                let service_port = port["port"].as_u64().filter(|port| admitted.contains(port))?;
                let pod_port = pods.iter().find_map(|pods| pods.port(&port["targetPort"]))?;
                let is_error = service_port != pod_port && !is_declared(service_port);
                (is_error && is_declared(pod_port) && !admitted.contains(&pod_port)).then(|| {
                    let service = service.name().to_owned();
                    let about = format!("{service} {service_port}");
                    let problem =
                        Problem::new(about, PortOfService { service, port: service_port, reached_on: pod_port });
                    self.error_if_blocking(problem, pods, &[port])
                })
            })
        });
        mistaken.collect()
    }

    /// Makes `problem` an error if the policies block one of these Service `ports` on the pods, and a warning
    /// otherwise.
    fn error_if_blocking(&self, problem: Problem, pods: &[&Pods<'a>], ports: &[&Value]) -> Problem {
        let mut pairs = pods.iter().flat_map(|pods| ports.iter().map(move |port| (pods, port)));
        match pairs.find(|(pods, port)| self.blocks_port(pods, port)) {
            Some((pods, port)) => problem.caused_by(pods.closed_port(pods.port(target_port(port)))),
            None => problem.error_if(false),
        }
    }

    /// Reports port names in a policy that no container declares. Names in ingress rules are looked up in the pods that
    /// the policy selects, and names in egress rules in the rule's target pods.
    fn unknown_ports(&self, policy: &Manifest, pods: &[&Pods<'a>]) -> Vec<Problem> {
        let spec = &policy.object["spec"];
        let mut problems = Vec::new();
        if is_specific(&spec["podSelector"]) {
            let unknown = list(spec, "ingress").flat_map(|rule| unknown_names(rule, pods));
            let finding = |name: &str| Finding::from(MissingAdmittedPort { port: name.to_owned() });
            let creator = || self.creator_of_pods(policy, &spec["podSelector"]);
            let served = || pods.iter().flat_map(|pods| self.service_ports(pods)).collect::<Vec<&Value>>();
            let problem = |name: &str| self.error_if_blocking(Problem::new(name, finding(name)), pods, &served());
            problems.extend(unknown.map(|name| problem(name).unless(creator())));
        }
        for rule in list(spec, "egress") {
            let Some((peers, creator)) = self.peers(policy.namespace(), rule) else { continue };
            let finding = |name: &str| Finding::from(MissingPeerPort { port: name.to_owned() });
            let unknown = unknown_names(rule, &peers).into_iter();
            let problem = |name: &str| Problem::new(format!("egress {name}"), finding(name)).unless(creator.clone());
            let allows_none = unknown.len() == list(rule, "ports").count();
            problems.extend(unknown.map(|name| problem(name).error_if(allows_none)));
        }
        distinct(problems).collect()
    }

    /// Returns the pods that an egress rule selects as destinations, and the [`Creator`] that may add more such pods at
    /// run time. Returns `None` if the rule may be meant for pods that are not in the manifests.
    fn peers(&self, namespace: &str, rule: &Value) -> Option<(Vec<&Pods<'a>>, Option<Creator>)> {
        let mut peers = Vec::new();
        let mut creator = None;
        for peer in list(rule, "to") {
            let selector = &peer["podSelector"];
            let namespace = namespace_of(peer, namespace)?;
            let pods = self.selected(namespace, selector);
            if pods.is_empty() || !is_specific(selector) {
                return None;
            }
            peers.extend(pods);
            creator = creator.or_else(|| self.creator(Wanted::selected(namespace, selector)));
        }
        (!peers.is_empty()).then_some((peers, creator))
    }

    /// Reports a Service that NetworkPolicies block. Reports nothing if one of those policies has an error of its own,
    /// since that error is reported instead.
    pub(super) fn admission(&self, service: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let pods = self.behind(service);
        let Some(first) = pods.first().filter(|_| !self.has_other_policies()) else { return vec![] };
        let is_blocked = |port: &&Value| pods.iter().all(|workload| self.blocks_port(workload, port));
        let blocked: Vec<&Value> = list(&service.object["spec"], "ports").filter(is_blocked).collect();
        let policies = self.manifests.selecting("NetworkPolicy", service.namespace(), [&first.labels]);
        if blocked.is_empty() || policies.into_iter().any(|policy| self.has_error(policy)) {
            return vec![];
        }
        let cause = |port: &Value| first.closed_port(first.port(target_port(port)));
        if let Some(problem) = self.closed(service) {
            // A Service without clients, such as one for metrics, may be blocked on purpose if the pods are still
            // reachable through another Service.
            let has_effect = self.service_ports(first).iter().all(is_blocked) || self.client(service, None).is_some();
            return vec![(ANSWERS, problem.error_if(has_effect).caused_by(cause(blocked[0])))];
        }
        let port_problem = |port: &Value| {
            let problem = Problem::new(port["port"].to_string(), PortNotAdmitted { port: port["port"].as_u64()? });
            Some((ANSWERS, problem.error_if(self.forwarder(service, Some(port)).is_some()).caused_by(cause(port))))
        };
        blocked.into_iter().filter_map(port_problem).collect()
    }

    /// Whether [`Self::policy`] finds an error in a NetworkPolicy.
    fn has_error(&self, policy: &Manifest) -> bool {
        let id = |policy: &Manifest| (policy.namespace().to_owned(), policy.name().to_owned());
        let faulty = self.faulty_policies.get_or_init(|| {
            let policies = self.manifests.by_kind("NetworkPolicy");
            policies
                .filter(|policy| self.policy(policy).iter().any(|(_, problem)| problem.is_certain()))
                .map(id)
                .collect()
        });
        faulty.contains(&id(policy))
    }

    /// Reports a Service that is unreachable because policies allow ingress to its pods only on ports other than its
    /// target ports.
    pub(super) fn closed(&self, service: &Manifest) -> Option<Problem> {
        let namespace = service.namespace();
        let spec = &service.object["spec"];
        let selects_some = spec["selector"].as_object().is_some_and(|selector| !selector.is_empty());
        // A headless Service often exists only to give pods DNS names.
        if !selects_some || spec["clusterIP"] == "None" {
            return None;
        }
        let pods = self.selected(namespace, &json!({"matchLabels": spec["selector"]}));
        let ports: Vec<&Value> = list(spec, "ports").collect();
        let is_closed = |port: &&Value| pods.iter().all(|pods| self.blocks_port(pods, port));
        (!pods.is_empty() && !ports.is_empty() && ports.iter().all(is_closed)).then(|| {
            let ports = ports.iter().map(|port| port["port"].to_string());
            let problem = Problem::new("", NoIngressAllowed { ports: ports.collect() });
            problem.unless(self.creator(Wanted::named("NetworkPolicy", namespace, service.name())))
        })
    }

    /// Whether policies allow some ingress to the pods, but none to the target of this Service port. Pods without any
    /// ingress rule do not count as blocked, because a policy outside the manifests may allow their clients.
    fn blocks_port(&self, pods: &Pods<'a>, port: &Value) -> bool {
        self.ingress_rules(pods).is_some_and(|rules| !rules.is_empty()) && self.is_closed(pods, port, &|_| true)
    }

    /// Returns the ports of a Service on which the NetworkPolicies allow no traffic to any of its pods.
    pub(super) fn closed_ports(&self, service: &Manifest) -> Vec<u64> {
        let spec = &service.object["spec"];
        let pods = self.behind(service);
        let has_peers = |rule: &Value| self.has_peers(service.namespace(), rule);
        let is_closed =
            |port: &&Value| !pods.is_empty() && pods.iter().all(|pods| self.is_closed(pods, port, &has_peers));
        list(spec, "ports").filter(is_closed).filter_map(|port| port["port"].as_u64()).collect()
    }

    /// Whether an ingress rule may allow traffic from any source. This is false only if all of its `from` entries
    /// select pods in `namespace` that are not in the manifests and that nothing creates later.
    fn has_peers(&self, namespace: &str, rule: &Value) -> bool {
        let is_absent = |peer: &Value| {
            let selector = &peer["podSelector"];
            peer["namespaceSelector"].is_null()
                && is_specific(selector)
                && self.selected(namespace, selector).is_empty()
                && !self.is_of_operators(selector)
                && self.creator(Wanted::selected(namespace, selector)).is_none()
        };
        list(rule, "from").next().is_none() || !list(rule, "from").all(is_absent)
    }

    /// Whether policies isolate the pods, and none of their ingress rules allows traffic to the target of this Service
    /// port. Rules for which `is_effective` returns false are ignored.
    fn is_closed(&self, pods: &Pods<'a>, port: &Value, is_effective: &dyn Fn(&Value) -> bool) -> bool {
        let Some(rules) = self.ingress_rules(pods) else {
            return false;
        };
        let Some(number) = pods.port(target_port(port)) else {
            return false;
        };
        !rules.iter().any(|rule| is_effective(rule) && admits(rule, pods, number, protocol(port)))
    }

    /// The ingress rules for the pods; `None` if no policy isolates them.
    pub(super) fn ingress_rules(&self, pods: &Pods<'a>) -> Option<Vec<&Value>> {
        // Pods that stand in for an external host never count as isolated, since no policy would apply to the real
        // host.
        let mut replacements = self.manifests.replacements().iter();
        if replacements.any(|replacement| {
            replacement.namespace() == pods.namespace
                && service_selects(&replacement.object["spec"]["selector"], &pods.labels)
        }) {
            return None;
        }
        let isolates_pods = |policy: &&Manifest| {
            let spec = &policy.object["spec"];
            spec["policyTypes"].as_array().is_none_or(|types| types.iter().any(|policy_type| policy_type == "Ingress"))
        };
        let policies: Vec<&Manifest> = self.pods.policies(pods).into_iter().filter(isolates_pods).collect();
        let is_isolated = pods.spec["hostNetwork"] != true && !policies.is_empty();
        is_isolated.then(|| policies.iter().flat_map(|policy| list(&policy.object["spec"], "ingress")).collect())
    }

    /// Whether a selector may match once the pods have labelled themselves, as Vault's do with `vault-active: "true"`.
    /// This requires that the selector's other labels match some pods, and that a pod in the namespace has the
    /// permission to modify pods.
    pub(super) fn is_set_by_pods(&self, namespace: &str, selector: &Value) -> bool {
        const SWITCHES: [&str; 4] = ["true", "false", "yes", "no"];
        let mut reduced_selector = selector.clone();
        if let Some(labels) = reduced_selector["matchLabels"].as_object_mut() {
            let known = || self.pods.keys(namespace);
            // Drop the labels that pods may set later: unknown keys, and known keys with a value such as `true`. Keep a
            // key that is one typo away from a known key, so that a misspelt selector still matches nothing.
            labels.retain(|key, value| match known().map(|known| strsim::damerau_levenshtein(known, key)).min() {
                Some(0) => !SWITCHES.contains(&value.as_str().unwrap_or_default()),
                distance => distance == Some(1),
            });
        }
        is_specific(&reduced_selector)
            && !self.selected(namespace, &reduced_selector).is_empty()
            && self.pods.in_namespace(namespace).any(|pods| self.may_change_pods(pods))
    }

    /// Whether the manifests give the ServiceAccount of these pods the permission to patch or update pods.
    fn may_change_pods(&self, pods: &Pods<'_>) -> bool {
        let account = service_account(pods.spec);
        let bindings = self.manifests.bindings_of(&[account]).into_iter();
        let is_account = |subject: &Value| subject["kind"] == "ServiceAccount" && subject["name"] == account;
        let account_bindings = bindings.filter(|binding| list(&binding.object, "subjects").any(is_account));
        account_bindings.map(|binding| &binding.object["roleRef"]).any(|role_ref| {
            let [kind, name] = ["kind", "name"].map(|key| role_ref[key].as_str().unwrap_or_default());
            let roles = self.manifests.named(kind, name).filter(|_| ["Role", "ClusterRole"].contains(&kind));
            let mut rules = roles.flat_map(|role| rights::rules_for(&role.object, &["patch", "update"], &["pods"]));
            let is_built_in = ["edit", "admin", "cluster-admin"].iter().any(|name| role_ref["name"] == *name);
            is_built_in || rules.any(|rule| rights::covers(rule, "apiGroups", &[""]))
        })
    }

    /// Whether a selector matches database servers by the role label that Patroni sets at run time.
    pub(super) fn is_of_role(&self, namespace: &str, selector: &Value) -> bool {
        const ROLES: [&str; 4] = ["leader", "master", "primary", "replica"];
        let mut selector_without_role = selector.clone();
        let role = selector_without_role["matchLabels"].as_object_mut().and_then(|labels| labels.remove("role"));
        let is_role = role.as_ref().and_then(Value::as_str).is_some_and(|role| ROLES.contains(&role));
        let runs_patroni = |pods: &&Pods<'_>| {
            let spec = pods.spec.to_string();
            ["patroni", "spilo"].iter().any(|program| spec.contains(program))
        };
        is_role && self.selected(namespace, &selector_without_role).iter().any(runs_patroni)
    }

    /// Whether a selector uses a label that an operator probably sets. That is a well-known operator label, or a label
    /// with a prefix such as `strimzi.io/`, if no pod in the manifests has that label or prefix.
    pub(super) fn is_of_operators(&self, selector: &Value) -> bool {
        const COMMON: &str = "app.kubernetes.io";
        const OPERATOR_LABELS: [&str; 5] =
            ["app.kubernetes.io/managed-by", "cluster-name", "spark-app-selector", "spark-role", "spilo-role"];
        let known = || self.pods.all_keys.iter();
        let is_foreign = |key: &str| match key.split_once('/') {
            _ if OPERATOR_LABELS.contains(&key) => !known().any(|known| *known == key),
            Some((COMMON, _)) | None => false,
            Some((domain, _)) => !known().any(|known| known.split('/').next() == Some(domain)),
        };
        let labels = selector["matchLabels"].as_object().into_iter().flatten().map(|(key, _)| key.as_str());
        let expressions = list(selector, "matchExpressions").filter_map(|expression| expression["key"].as_str());
        labels.chain(expressions).any(is_foreign)
    }
}

/// The namespace in which a policy's peer selects pods; `None` if the peer does not select it by its name.
pub(super) fn namespace_of<'a>(peer: &'a Value, policy_namespace: &'a str) -> Option<&'a str> {
    match &peer["namespaceSelector"] {
        Value::Null => Some(policy_namespace),
        selector => selector["matchLabels"]["kubernetes.io/metadata.name"].as_str(),
    }
}

/// Whether a selector is non-empty. An empty one may also match pods that are not in the manifests.
pub(super) fn is_specific(selector: &Value) -> bool {
    !selects(selector, &BTreeMap::<&str, &str>::new())
}

/// Returns the port names in a rule that none of these pods declares.
fn unknown_names<'r>(rule: &'r Value, pods: &[&Pods<'_>]) -> Vec<&'r str> {
    let is_injected = |name: &str| INJECTED_PORT_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    let unknown = list(rule, "ports")
        .map(|port| &port["port"])
        .filter(|port| pods.iter().all(|workload| workload.port(port).is_none()));
    unknown.filter_map(Value::as_str).filter(|name| !is_injected(name)).collect()
}

/// Whether a rule allows any ingress to the pods on a port.
pub(super) fn admits(rule: &Value, pods: &Pods<'_>, number: u64, wanted_protocol: &str) -> bool {
    let ports: Vec<&Value> = list(rule, "ports").collect();
    let is_wanted_port = |port: &&Value| {
        let range = pods.port(&port["port"]).map(|first| first..=port["endPort"].as_u64().unwrap_or(first));
        protocol(port) == wanted_protocol
            && (port["port"].is_null() || range.is_some_and(|range| range.contains(&number)))
    };
    ports.is_empty() || ports.iter().any(is_wanted_port)
}

#[cfg(test)]
mod tests {
    use crate::fixtures::{object, workload};
    use crate::lint::closed_ports;
    use gauntlet_manifests::{Manifest, Manifests};
    use serde_json::json;

    #[test]
    fn a_port_is_closed_if_its_pods_are_isolated_and_no_rule_admits_it() {
        let labels = json!({"app": "web"});
        let ports = json!([{"port": 80, "targetPort": 8080}, {"port": 9000}]);
        for (spec, expected) in [
            (json!({"policyTypes": ["Egress"]}), &[][..]),
            (json!({"ingress": [{}]}), &[]),
            (json!({"ingress": [{"ports": [{"port": 8000, "endPort": 9000}]}]}), &[]),
            (json!({"ingress": [{"ports": [{"port": 8080}]}]}), &[9000]),
            (json!({"ingress": [{"ports": [{"port": 8080, "protocol": "UDP"}, {"port": 9000}]}]}), &[80]),
            (json!({"policyTypes": ["Ingress"]}), &[80, 9000]),
            (json!({"ingress": [{"from": [{"podSelector": {"matchLabels": labels}}]}]}), &[]),
            (json!({"ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "absent"}}}]}]}), &[80, 9000]),
        ] {
            let manifests = Manifest::rendered(&[
                workload("Deployment", "web", json!({"containers": [{"name": "web"}]})),
                object("Service", "web", json!({"selector": labels, "ports": ports})),
                object("NetworkPolicy", "web", spec.clone()),
            ]);
            let closed: Vec<u64> = closed_ports(&Manifests::new(&manifests)).iter().map(|(_, port)| *port).collect();
            assert_eq!(closed, expected, "{spec}");
        }
    }
}
