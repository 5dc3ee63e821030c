//! NetworkPolicies that admit nobody: their peers have labels that no pod has, or they have no rule at all.

use super::creators::Wanted;
use super::policies::{admits, is_specific, namespace_of};
use super::selectors::{is_misspelt, nearly_selects};
use super::{Lint, Pods, Problem};
use gauntlet_findings::built_in_check::{ANSWERS, BuiltInCheck};
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, entries, is_tcp, list, target_port};
use serde_json::Value;

findings! {
    AdmitsNobody { workload: String, port: Option<u64>, peers: Vec<String> } = "admits-nobody" => format!(
        "it allows no ingress to {}{workload}: no pod matches {}",
        port.map(|port| format!("port {port} of ")).unwrap_or_default(),
        peers.join(" or ")
    );
    Isolated { client: String } = "service-isolated"
        => format!("{client} sends traffic to it, but the NetworkPolicies of its pods deny all ingress");
}

/// Reports a policy whose peers match no pod. This is a warning, since other manifests may define the peers. It is an
/// error if the peers' labels are a misspelling of labels in these manifests.
pub(super) fn admits_nobody(lint: &Lint<'_, '_>, policy: &Manifest) -> Vec<(BuiltInCheck, Problem)> {
    if lint.has_other_policies() {
        return vec![];
    }
    let spec = &policy.object["spec"];
    let selected = lint.selected(policy.namespace(), &spec["podSelector"]);
    let dead_rules = list(spec, "ingress").filter(|rule| matches_no_pod(lint, policy.namespace(), rule));
    let problems = dead_rules.filter_map(|rule| {
        let closed: Vec<Problem> = selected.iter().filter_map(|pods| closed_by(lint, rule, pods)).collect();
        // For a namespace-wide rule, such as one for monitoring, warn only if all selected pods are unreachable. If
        // only some are unreachable, the real cause is that those pods lack a rule of their own.
        let is_cause = is_specific(&spec["podSelector"]) || closed.len() == selected.len();
        closed.into_iter().find(|problem| is_cause || !problem.is_warning)
    });
    problems.map(|problem| (ANSWERS, problem)).collect()
}

/// Reports a Service whose pods are isolated by policies without any ingress rule. This is only a warning, since the
/// platform often supplies the policy that admits the ingress controller.
pub(super) fn isolated(lint: &Lint<'_, '_>, service: &Manifest) -> Vec<(BuiltInCheck, Problem)> {
    let pods = lint.behind(service);
    let is_isolated = pods.iter().all(|pods| lint.ingress_rules(pods).is_some_and(|rules| rules.is_empty()));
    if pods.is_empty() || !is_isolated || lint.has_other_policies() {
        return vec![];
    }
    let problem = lint.forwarder(service, None).map(|client| Problem::warning("", Isolated { client }));
    Vec::from_iter(problem.map(|problem| (ANSWERS, problem)))
}

/// Reports a port of the pods that stays closed because `rule` admits nobody. If other rules do admit clients, only the
/// pods' first port or a misspelt peer is reported: a rule for a further port is usually for an optional client.
fn closed_by<'a>(lint: &Lint<'a, '_>, rule: &Value, pods: &Pods<'a>) -> Option<Problem> {
    let mut working_rules = lint.ingress_rules(pods)?;
    working_rules.retain(|other| !matches_no_pod(lint, pods.namespace, other));
    let ports = served_ports(lint, pods);
    let is_closed = |port: &u64| {
        admits(rule, pods, *port, "TCP") && !working_rules.iter().any(|other| admits(other, pods, *port, "TCP"))
    };
    let port = ports.iter().copied().find(is_closed);
    let is_typo = list(rule, "from").any(|peer| has_typing_error(lint, peer));
    let matters = port.is_some_and(|port| is_typo || ports.first() == Some(&port));
    (matters || working_rules.is_empty()).then(|| {
        let peers: Vec<String> = list(rule, "from").map(describe_peer).collect();
        let workload = format!("{} {}", pods.manifest.kind(), pods.manifest.name());
        let problem = Problem::new(peers.join(" "), AdmitsNobody { workload, port, peers });
        problem.error_if(is_typo && matters).caused_by(pods.closed_port(port))
    })
}

/// The pods' TCP ports: first the target ports of their Services, then the ports that their containers declare.
fn served_ports<'a>(lint: &Lint<'a, '_>, pods: &Pods<'a>) -> Vec<u64> {
    let service_ports = lint.service_ports(pods).into_iter().filter(|port| is_tcp(port));
    let declared = pods.declared_ports().filter(|port| is_tcp(port)).map(|port| &port["containerPort"]);
    service_ports.map(target_port).chain(declared).filter_map(|port| pods.port(port)).collect()
}

/// Whether an ingress rule lists peers, and all of them are absent.
fn matches_no_pod(lint: &Lint<'_, '_>, namespace: &str, rule: &Value) -> bool {
    list(rule, "from").next().is_some() && list(rule, "from").all(|peer| is_absent_peer(lint, namespace, peer))
}

/// Whether a peer selects pods that do not exist: its namespace is in these manifests but has no such pods, or its
/// namespace is a misspelling of one in these manifests.
fn is_absent_peer(lint: &Lint<'_, '_>, policy_namespace: &str, peer: &Value) -> bool {
    let selector = &peer["podSelector"];
    let Some(namespace) = namespace_of(peer, policy_namespace) else { return false };
    if !lint.pods.has_namespace(namespace) {
        return lint.pods.namespaces().any(|known| is_misspelt(namespace, known));
    }
    // An opt-in label such as `db-client: "true"` is meant for clients that are deployed later.
    let is_opt_in_label =
        selector["matchLabels"].as_object().is_some_and(|labels| labels.values().any(|value| value == "true"));
    let may_be_created_later = || {
        is_opt_in_label
            || lint.is_of_operators(selector)
            || lint.is_set_by_pods(namespace, selector)
            || lint.creator(Wanted::selected(namespace, selector)).is_some()
    };
    is_specific(selector)
        && lint.selected(namespace, selector).is_empty()
        && (has_typing_error(lint, peer) || !may_be_created_later())
}

fn has_typing_error(lint: &Lint<'_, '_>, peer: &Value) -> bool {
    entries(&peer["podSelector"]["matchLabels"]).any(|(key, value)| lint.pods.has_label_like(key, value))
        && lint.pods.iter().any(|pods| nearly_selects(&peer["podSelector"], &pods.labels))
}

fn describe_peer(peer: &Value) -> String {
    let parts = [&peer["podSelector"], &peer["namespaceSelector"]].into_iter().flat_map(|selector| {
        let labels = selector["matchLabels"].as_object().into_iter().flatten();
        let labels = labels.map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default()));
        labels.chain(list(selector, "matchExpressions").map(Value::to_string))
    });
    parts.collect::<Vec<String>>().join(",")
}
