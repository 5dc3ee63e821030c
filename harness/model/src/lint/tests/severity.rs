//! Tests that severity follows from the consequence, and that findings with the same cause are merged.

use super::{object, policy};
use crate::fixtures::parsed;
use crate::lint::{check, one_per_cause};

/// A Deployment with two replicas and the port `http`. `pod` and `container` are extra YAML fields for their specs.
fn workload(name: &str, pod: &str, container: &str) -> String {
    let main = format!("{{name: main, ports: [{{name: http, containerPort: 8080}}], {container}}}");
    let template = format!("{{metadata: {{labels: {{app: {name}}}}}, spec: {{containers: [{main}], {pod}}}}}");
    object("Deployment", name, &format!("spec: {{replicas: 2, template: {template}}}"))
}

fn service(app: &str, further_port: &str) -> String {
    object("Service", app, &format!("spec: {{selector: {{app: {app}}}, ports: [{{port: 8080}}, {further_port}]}}"))
}

fn pdb(app: &str) -> String {
    object("PodDisruptionBudget", app, &format!("spec: {{selector: {{matchLabels: {{app: {app}}}}}}}"))
}

fn ingress(service: &str, port: u16) -> String {
    let backend = format!("{{service: {{name: {service}, port: {{number: {port}}}}}}}");
    object("Ingress", "door", &format!("spec: {{defaultBackend: {backend}}}"))
}

fn binding(role: &str) -> String {
    let rest = format!("roleRef: {{kind: Role, name: {role}}}, subjects: [{{kind: ServiceAccount, name: default}}]");
    object("RoleBinding", role, &rest)
}

/// Lints these objects together with the workload `cart`, and asserts the codes of the findings. In `expected`, the
/// code of a warning ends in `?`.
#[track_caller]
fn assert_findings(objects: &[String], expected: &str) {
    let text = workload("cart", "", "") + &objects.concat();
    let manifests = parsed(&text);
    let found = one_per_cause(check(&manifests, &[], |_| None).findings);
    let codes =
        found.into_iter().map(|finding| finding.problem.kind.code + if finding.problem.is_warning { "?" } else { "" });
    assert_eq!(codes.collect::<Vec<String>>().join(" "), expected, "{text}");
}

#[test]
fn a_selector_without_pods_is_an_error_only_if_something_goes_without_it() {
    assert_findings(&[pdb("cart"), pdb("mail")], "selects-none?");
    assert_findings(&[pdb("mail")], "selects-none");
    assert_findings(&[service("cart", ""), service("mail", "")], "selects-none?");
    assert_findings(&[service("cart", ""), service("mail", ""), ingress("mail", 8080)], "selects-none");
    assert_findings(&[service("carts", "")], "selects-none");
    assert_findings(&[policy("cart", ""), policy("mail", "")], "selects-none?");
    assert_findings(&[policy("cart", ""), policy("cart2", "")], "selects-none?");
    assert_findings(&[policy("cart", ""), policy("crat", "")], "selects-none");
    assert_findings(&[policy("mail", "")], "selects-none");
}

#[test]
fn a_port_that_leads_nowhere_is_an_error_only_with_a_client() {
    let spare = || service("cart", "{port: 443, targetPort: https}");
    assert_findings(&[spare()], "missing-target-port?");
    assert_findings(&[spare(), ingress("cart", 8080)], "missing-target-port?");
    assert_findings(&[spare(), ingress("cart", 443)], "missing-target-port");
    assert_findings(&[spare(), workload("web", "", "args: ['https://cart']")], "missing-target-port");
    let rules = "ingress: [{ports: [{port: http}, {port: metrics}]}]";
    assert_findings(&[service("cart", ""), policy("cart", rules)], "missing-admitted-port?");
}

#[test]
fn a_reference_is_a_leftover_if_nothing_depends_on_it() {
    let scaler = |name: &str| {
        let spec = format!("spec: {{scaleTargetRef: {{kind: Deployment, name: {name}}}}}");
        object("HorizontalPodAutoscaler", name, &spec)
    };
    assert_findings(&[scaler("mail")], "missing-object?");
    assert_findings(&[scaler("carts")], "missing-object");
    assert_findings(&[binding("reader")], "missing-object?");
    assert_findings(&[binding("reader").replace("kind: Role,", "kind: ClusterRole,")], "");
    assert_findings(&[binding("reader"), object("Role", "viewer", "")], "missing-object");
    let name = "token, annotations: {kubernetes.io/service-account.name: gone}";
    let token = || object("Secret", name, "type: kubernetes.io/service-account-token");
    assert_findings(&[token()], "missing-object?");
    assert_findings(&[token(), workload("web", "", "envFrom: [{secretRef: {name: token}}]")], "missing-object");
    let volume = "volumes: [{name: files, configMap: {name: gone}}]";
    assert_findings(&[workload("web", volume, "")], "spare-volume?");
    assert_findings(&[workload("web", volume, "volumeMounts: [{name: files}]")], "missing-object");
    let off = workload("web", "serviceAccountName: gone", "").replace("replicas: 2", "replicas: 0");
    assert_findings(&[off], "missing-object?");
}

#[test]
fn a_blocked_call_is_an_error_if_the_pod_cannot_start_without_it() {
    for (script, expected) in [
        ("until nc -z -w 2 cart 8080; do sleep 1; done", "call-blocked"),
        ("until pg_isready -h $TO -U shop; do sleep 1; done", "call-blocked"),
        ("wget -qO- http://cart.shop.svc:8080/", "call-blocked"),
        ("set -e; curl http://cart:8080; echo done", "call-blocked"),
        ("curl http://cart:8080 || exit 1; echo done", "call-blocked"),
        ("for i in 1 2; do nc -z cart 8080 && exit 0; done; exit 1", "call-blocked"),
        ("curl http://cart:8080; echo done", "call-blocked?"),
        ("curl http://cart:8080 || true", "call-blocked?"),
        ("until curl http://cart:8080; do break; done", "call-blocked?"),
        ("echo http://cart:8080 > /etc/upstream", "call-blocked?"),
        ("until nslookup cart; do sleep 1; done", ""),
    ] {
        let first = format!("{{name: first, env: [{{name: TO, value: cart}}], command: [sh, -c, '{script}']}}");
        let web = workload("web", &format!("initContainers: [{first}]"), "");
        assert_findings(&[web.clone(), service("cart", ""), policy("cart", "")], expected);
        assert_findings(&[web, service("cart", ""), policy("cart", "ingress: [{}]")], "");
    }
}

#[test]
fn blocked_dns_is_an_error_if_names_are_used_and_no_cluster_would_answer() {
    let labelled = "{to: [{namespaceSelector: {matchLabels: {name: kube-system}}}]}";
    for (container, rule, expected) in [
        ("args: ['cart:8080']", "", "call-blocked"),
        ("args: ['cart:8080']", labelled, "call-blocked?"),
        ("args: ['cart:8080']", "{ports: [{port: 53, protocol: UDP}]}", ""),
        ("", "{to: [{podSelector: {matchLabels: {app: cart}}}]}", "call-blocked"),
        ("", "", "call-blocked?"),
    ] {
        let rules = format!("egress: [{{ports: [{{port: 8080}}]}}, {rule}]");
        assert_findings(&[workload("web", "", container), service("cart", ""), policy("web", &rules)], expected);
    }
}

#[test]
fn a_policy_admits_somebody() {
    for (peer, expected) in [
        ("podSelector: {matchLabels: {app: web}}", ""),
        ("podSelector: {matchLabels: {app: webs}}", "admits-nobody"),
        ("podSelector: {matchLabels: {app: mail}}", "admits-nobody?"),
        ("podSelector: {matchLabels: {cart-client: 'true'}}", ""),
        ("podSelector: {matchLabels: {app: mail}}, namespaceSelector: {}", ""),
        ("namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shops}}", "admits-nobody?"),
        ("ipBlock: {cidr: 10.0.0.0/8}", ""),
    ] {
        let with = |more: &str| policy("cart", &format!("ingress: [{{from: [{{{peer}}}]}}, {more}]"));
        assert_findings(&[workload("web", "", ""), with("")], expected);
        assert_findings(&[workload("web", "", ""), with("{}")], "");
    }
    assert_findings(&[service("cart", ""), policy("cart", ""), ingress("cart", 8080)], "service-isolated?");
}

#[test]
fn leader_election_needs_rights_on_leases() {
    let leases = "apiGroups: [coordination.k8s.io], resources: [leases]";
    let elects = "args: [--leader-elect]";
    for (container, rule, expected) in [
        (elects, format!("{leases}, verbs: [get, create, update]"), ""),
        (elects, format!("{leases}, verbs: [get, create]"), "no-right-on-leases"),
        (elects, format!("{leases}, verbs: ['*'], resourceNames: [a]"), "no-right-on-leases"),
        (elects, "apiGroups: [''], resources: [leases], verbs: ['*']".into(), "no-right-on-leases"),
        (elects, "apiGroups: [''], resources: [configmaps], verbs: ['*']".into(), "no-right-on-leases?"),
        ("env: [{name: ENABLE_LEADER_ELECTION, value: 'true'}]", String::new(), "no-right-on-leases"),
        ("args: [--leader-elect=false]", String::new(), ""),
        ("args: [--disable-leader-election]", String::new(), ""),
        ("args: [--leader-elect, --leader-elect-resource-lock=endpoints]", String::new(), ""),
        (
            "args: [-leader-elect, -leader-election-namespace, b]",
            format!("{leases}, verbs: ['*']"),
            "no-right-on-leases",
        ),
    ] {
        let role = object("Role", "own", &format!("rules: [{{{rule}}}]"));
        assert_findings(&[workload("web", "", container), role, binding("own")], expected);
    }
}

#[test]
fn one_cause_is_one_finding() {
    let needs = |name: &str, map: &str| workload(name, "", &format!("envFrom: [{{configMapRef: {{name: {map}}}}}]"));
    assert_findings(&[needs("web", "a"), needs("mail", "a")], "missing-object");
    assert_findings(&[needs("web", "a"), needs("mail", "b")], "missing-object missing-object");
    assert_findings(&[needs("web", "a"), needs("mail", "a").replace("shop", "b")], "missing-object missing-object");
    assert_findings(&[service("carts", ""), pdb("carts"), policy("carts", "")], "selects-none");
    let callers = workload("web", "", "args: ['cart:8080']") + &workload("mail", "", "args: ['cart:8080']");
    let typo = policy("cart", "ingress: [{from: [{podSelector: {matchLabels: {app: webs}}}]}]");
    assert_findings(&[callers, service("cart", ""), typo], "admits-nobody");
}
