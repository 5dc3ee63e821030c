//! Finds addresses that lead to no Service or port, and calls that NetworkPolicies block. A finding is an error if the
//! call is certainly needed and certainly fails. Otherwise it is a warning, since the program may never use the
//! address.

use super::causes::Cause;
use super::creators::Wanted;
use super::pods::SET_BY_CONTROLLERS;
use super::startup::LOOKUP;
use super::{Creator, Lint, LintFinding, Problem};
use crate::connections::declared::{CallBlocked, Calls, NoPodName, NoService, NoServicePort};
use crate::connections::effect::{ConnectionEnd, Effect};
use crate::connections::policies::{End, has_plugin_policies};
use crate::connections::{Edge, Peer};
use crate::contract::network::Protocol;
use gauntlet_findings::built_in_check::{ANSWERS, REFERS};
use gauntlet_findings::finding::Finding;
use gauntlet_manifests::stores::{is_store, program};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list};
use serde_json::Value;
use std::collections::BTreeSet;

/// What makes it uncertain whether NetworkPolicies deny a call.
pub(super) struct Doubts<'a> {
    /// Whether a network plugin's own kind of policy is among the manifests.
    has_other_policies: bool,
    /// The namespaces with a policy that [tells the pods of one workload apart](tells_pods_apart).
    pub by_pod: BTreeSet<&'a str>,
    /// The namespaces with a rule that selects namespaces for something other than DNS.
    by_namespace: BTreeSet<&'a str>,
}

impl<'a> Doubts<'a> {
    pub fn new(manifests: &Manifests<'a>) -> Self {
        let policies = || manifests.by_kind("NetworkPolicy");
        let selects_namespaces = |policy: &&Manifest| {
            let spec = &policy.object["spec"];
            let rules = list(spec, "ingress").chain(list(spec, "egress")).filter(|rule| !may_be_for_dns(rule));
            let mut peers = rules.flat_map(|rule| list(rule, "from").chain(list(rule, "to")));
            peers.any(|peer| !peer["namespaceSelector"].is_null())
        };
        Self {
            has_other_policies: has_plugin_policies(manifests),
            by_pod: policies().filter(|policy| tells_pods_apart(policy)).map(Manifest::namespace).collect(),
            by_namespace: policies().filter(selects_namespaces).map(Manifest::namespace).collect(),
        }
    }
}

impl<'a> Lint<'a, '_> {
    /// Findings for the calls of all workloads that lead nowhere or are blocked.
    pub(super) fn calls(&self) -> Vec<LintFinding<'a>> {
        let calls = Calls::new(self.manifests);
        let graph = calls.graph();
        let mut found = Vec::new();
        for caller in &self.workloads {
            let peer = Peer::from_manifest(caller.manifest);
            let edges = graph.edges_from(&peer);
            let startup_edges = self.failing_at_start(&calls, caller);
            let is_not_needed_at_start =
                |edge: &&Edge| !startup_edges.iter().any(|other| (&other.to, other.port) == (&edge.to, edge.port));
            for edge in &startup_edges {
                let findings =
                    edge.obstacles.iter().filter_map(|obstacle| self.failed_call(caller, edge, obstacle, true));
                found.extend(findings.map(|mut finding| {
                    finding.problem.kind.message += "; its pods need that to start";
                    finding
                }));
            }
            for edge in edges.iter().filter(is_not_needed_at_start) {
                found.extend(edge.obstacles.iter().filter_map(|obstacle| {
                    let is_needed = match edge.to == Peer::dns() {
                        true => edges.iter().any(|edge| edge.setting.is_some()) || self.is_meant_as_client(caller),
                        false => self.is_among_members(caller, edge, obstacle),
                    };
                    self.failed_call(caller, edge, obstacle, is_needed)
                }));
            }
        }
        found
    }

    /// The calls and lookups that a pod needs to start, and that reach no pod.
    fn failing_at_start(&self, calls: &Calls<'a, '_>, caller: &Workload<'a>) -> Vec<Edge> {
        let mut found = Vec::new();
        let mut needs_dns = false;
        let has_wait_finding = !self.waits(caller).is_empty();
        let is_unreported_failure =
            |finding: &Finding| finding.is::<CallBlocked>() || (finding.is::<NoServicePort>() && !has_wait_finding);
        for call in self.calls_at_start(caller) {
            let edges = calls.edges(caller, &call);
            needs_dns |= !edges.is_empty();
            if call.port != Some(LOOKUP) && edges.iter().all(|edge| edge.obstacles.iter().any(is_unreported_failure)) {
                found.extend(edges);
            }
        }
        if needs_dns {
            found.extend(calls.blocked_dns(caller));
        }
        found
    }

    /// The finding for one obstacle of a call. It can be an error only if the call `is_needed`. Returns `None` if
    /// something outside the manifests may remove the obstacle.
    fn failed_call(
        &self,
        caller: &Workload<'a>,
        edge: &Edge,
        obstacle: &Finding,
        is_needed: bool,
    ) -> Option<LintFinding<'a>> {
        let mut problem = Problem::new(obstacle.values.get("call")?.as_str()?, obstacle.clone()).error_if(is_needed);
        let mut breaks = REFERS;
        if let Some(NoService { service, namespace, .. }) = obstacle.read() {
            if self.creator(Wanted::named("Service", &namespace, &service)).is_some() {
                return None;
            }
            let creator = self.is_of_other_release(caller, &service).then_some(Creator::Release);
            problem = problem.caused_by(Cause::Missing(format!("Service {service}"))).unless(creator);
        } else if let Some(CallBlocked { by, .. }) = obstacle.read() {
            if self.has_other_policies() {
                return None;
            }
            breaks = ANSWERS;
            let is_certain = is_needed && self.is_denial_certain(caller, &edge.to);
            problem = problem.error_if(is_certain).caused_by(self.denied(caller, &edge.to, edge.port, by));
        } else if obstacle.is::<NoPodName>() {
            let set = self
                .workloads
                .iter()
                .find(|workload| obstacle.values.get("set").is_some_and(|set| set == workload.name))?;
            let service = set.manifest.object["spec"]["serviceName"].as_str().unwrap_or(set.name);
            problem = problem.caused_by(Cause::Missing(format!("Service {service}")));
        } else if let Some(port) = edge.port {
            problem = problem.caused_by(Cause::Missing(format!("{} {port}", edge.to)));
        }
        Some(LintFinding { breaks, manifest: caller.manifest, problem })
    }

    /// The cause of a blocked call: the callee's ingress rules if they deny it, and otherwise the caller's egress
    /// rules. If the caller's policies have no egress rule at all, every call that they block shares one cause.
    pub(super) fn denied(&self, caller: &Workload<'a>, to: &Peer, port: Option<u16>, rules: String) -> Cause {
        let refuses = |callee: &Workload<'a>| {
            let ends = [caller, callee].map(End::from_workload);
            let effects = self.policies.explain(&ends[0], &ends[1], port.unwrap_or_default(), Protocol::Tcp);
            effects.iter().any(|effect| effect.end == ConnectionEnd::Destination && effect.effect == Effect::Denied)
        };
        if self.named(&to.namespace, &to.name).into_iter().filter(|workload| workload.kind == to.kind).any(refuses) {
            return Cause::Ingress { workload: to.name.clone(), port: port.map(u64::from) };
        }
        let has_rules = !self.egress_rules(caller).is_empty();
        Cause::Egress { rules, target: if has_rules { format!("{to} {port:?}") } else { String::new() } }
    }

    /// Whether the Service probably belongs to another release. A chart of a single program, such as an exporter, calls
    /// Services that are installed separately and have unrelated names.
    fn is_of_other_release(&self, caller: &Workload<'a>, service: &str) -> bool {
        let labels = &caller.manifest.object["metadata"]["labels"];
        let is_of_chart = labels["app.kubernetes.io/managed-by"] == "Helm" || labels["heritage"] == "Helm";
        let has_same_prefix = |manifest: &Manifest| manifest.name().split('-').next() == service.split('-').next();
        is_of_chart
            && self.workloads.iter().filter(|workload| workload.is_serving() && workload.kind != "Pod").count() == 1
            && !self.manifests.by_kind("Service").chain([caller.manifest]).any(has_same_prefix)
    }

    /// Whether the blocked call goes from one member of a store to another, addressed by pod name (`db-0.db`).
    fn is_among_members(&self, caller: &Workload<'a>, edge: &Edge, obstacle: &Finding) -> bool {
        let callee =
            self.named(&edge.to.namespace, &edge.to.name).into_iter().filter(|workload| workload.kind == edge.to.kind);
        let mut servers = callee.flat_map(Workload::containers).filter(|container| is_store(container));
        obstacle.read().is_some_and(|blocked: CallBlocked| blocked.call.starts_with(&format!("{}-0.", edge.to.name)))
            && servers
                .any(|server| caller.containers().any(|caller_container| program(caller_container) == program(server)))
    }

    fn egress_rules(&self, caller: &Workload<'a>) -> Vec<&'a Value> {
        self.manifests.policies(caller).into_iter().flat_map(|policy| list(&policy.object["spec"], "egress")).collect()
    }

    /// Whether an egress rule of the caller selects another workload's pods. The caller then needs DNS to find their
    /// Service.
    fn is_meant_as_client(&self, caller: &Workload<'a>) -> bool {
        let peers = self.egress_rules(caller).into_iter().flat_map(|rule| list(rule, "to"));
        let selectors = peers
            .map(|peer| &peer["podSelector"])
            .filter(|selector| selector.is_object() && !caller.is_selected(selector));
        let mut callees = selectors.flat_map(|selector| self.manifests.selected(caller.namespace, selector));
        callees.any(|callee| self.manifests.services(callee).next().is_some())
    }

    /// Whether a denial holds on every cluster, in every namespace and for every pod of the workload.
    pub(super) fn is_denial_certain(&self, caller: &Workload<'a>, to: &Peer) -> bool {
        let namespaces = [caller.namespace, to.namespace.as_str()];
        let is_among = |doubtful: &BTreeSet<&str>| namespaces.iter().any(|namespace| doubtful.contains(namespace));
        let creator = self.creator(Wanted::named("NetworkPolicy", caller.namespace, caller.name));
        // The denial is uncertain if something may create another policy. A role that merely permits this is ignored,
        // since most deployment tools have that permission.
        if is_among(&self.doubts.by_pod) || !matches!(creator, None | Some(Creator::Role { .. })) {
            return false;
        }
        if *to == Peer::dns() {
            return !self.egress_rules(caller).into_iter().any(may_be_for_dns);
        }
        caller.manifest.stated_namespace().is_some() || !is_among(&self.doubts.by_namespace)
    }

    /// Whether the manifests have a network plugin's own kind of policy, which may allow more traffic.
    pub(super) fn has_other_policies(&self) -> bool {
        self.doubts.has_other_policies
    }
}

/// Whether a policy selects by labels that differ among the pods of a StatefulSet, such as the pod's name or index.
fn tells_pods_apart(policy: &Manifest) -> bool {
    let text = policy.object["spec"].to_string();
    SET_BY_CONTROLLERS[..2].iter().any(|prefix| text.contains(prefix))
}

/// Whether an egress rule may allow DNS on a cluster whose DNS pods have unusual labels or an unusual namespace.
fn may_be_for_dns(rule: &Value) -> bool {
    let mut cross_namespace_peers = list(rule, "to").filter(|peer| !peer["namespaceSelector"].is_null());
    if list(rule, "ports").next().is_none() {
        return cross_namespace_peers
            .any(|peer| ["kube-system", "dns"].iter().any(|word| peer.to_string().contains(word)));
    }
    let is_of_dns = |port: &Value| port["protocol"] == "UDP" && (port["port"] == 53 || port["port"] == 5353);
    cross_namespace_peers.next().is_some() && list(rule, "ports").any(is_of_dns)
}

#[cfg(test)]
mod tests {
    use crate::fixtures::parsed;
    use crate::lint::check;
    use crate::lint::tests::{object, policy};

    fn workload(name: &str, container: &str) -> String {
        let volumes = "volumes: [{name: files, configMap: {name: files, optional: true}}]";
        let pod = format!(
            "metadata: {{labels: {{app: {name}}}}}, spec: {{{volumes}, containers: [{{name: c, {container}}}]}}"
        );
        object("StatefulSet", name, &format!("spec: {{serviceName: peers, template: {{{pod}}}}}"))
    }

    /// The codes of the findings about `web` and the Service `db`, which forwards port 80 to 8080.
    fn codes(web: &str, more: &str) -> String {
        let spec = "selector: {app: db}, ports: [{port: 80, targetPort: 8080}, {port: 9000}]";
        let db = object("Service", "db", &format!("spec: {{{spec}}}"));
        let peers = object("Service", "peers", &format!("spec: {{clusterIP: None, {spec}}}"));
        let text = [workload("web", web), workload("db", ""), db, peers].concat() + more;
        let manifests = parsed(&text);
        let found = check(&manifests, &[], |_| None).findings.into_iter();
        let own = found.filter(|finding| {
            matches!((finding.manifest.kind(), finding.manifest.name()), (_, "web") | ("Service", "db"))
        });
        own.map(|finding| finding.problem.kind.code).collect::<Vec<String>>().join(" ")
    }

    #[test]
    fn an_address_in_a_variable_must_lead_to_a_port_of_a_service() {
        for (variables, expected) in [
            ("A=db:80 B=http://db.shop/x C=db-0.peers:8080 D_HOST=db", ""),
            ("A=db:8080", "no-service-port"),
            ("A=https://db", "no-service-port"),
            ("DB_HOST=db DB_PORT=81", "no-service-port"),
            ("A=http://$(B):81 B=db", "no-service-port"),
            ("A=peers:80", "port-not-translated"),
            ("A=db-0.db:8080", "no-pod-name"),
            ("A_ADDR=baskets:80", "no-service"),
            ("A_HOST=shop-db", "no-service"),
            ("UPSTREAM=baskets:80", "no-service"),
            ("A=Host=db;Port=80;User=shop B=shop:word@tcp(db:9000)/shop C=host=localhost;port=81", ""),
            ("A=Host=db;Port=81", "no-service-port"),
            ("A=Host=shop-db;Port=80", "no-service"),
            ("A=host=localhost;port=81;url=http://baskets", "no-service"),
            ("LISTEN=host=web;port=8080 CACHE_BACKEND=lru:1000", ""),
            ("A=shop:word@tcp(orders:3306)/shop", "no-service"),
            ("LEADER_HOSTS=db-0,db-1", ""),
            ("LEADER_HOSTS=shop-0", "no-service"),
            ("LEADER_HOSTS=db-0:80", "no-service"),
            ("A=https://db B=$(A):9000", ""),
            ("A=db.default.svc", "no-service"),
            ("A=http://db-0.other", "no-service"),
            ("A=http://traces.monitoring.svc B=https://example.com C=http://localhost:1 D=s3://bucket", ""),
            ("A=db:7 USER=app:1000 CORS=http://front A_HOST=auto MAIL_ADDRESS=me@my-host", ""),
            ("TRACING_URL=http://traces TRACING_ENABLED=false MQ_URL=amqp://mq MQ=FALSE", ""),
        ] {
            let pairs = variables.split(' ').filter_map(|variable| variable.split_once('='));
            let env: Vec<String> = pairs.map(|(name, value)| format!("{{name: {name}, value: '{value}'}}")).collect();
            assert_eq!(codes(&format!("env: [{}]", env.join(", ")), ""), expected, "{variables}");
        }
    }

    #[test]
    fn arguments_and_mounted_files_have_addresses_too() {
        assert_eq!(codes("args: [--cart-addr, 'cart:80', '--listen=web:80']", ""), "no-service");
        for (line, expected) in [
            ("proxy_pass http://db:81;", "no-service-port"),
            ("url: http://cart:8080", "no-service"),
            ("proxy_pass http://upstream;", ""),
            ("# http://db:81", ""),
            ("set $to https://db.shop.svc; proxy_pass $to:9000;", ""),
            ("set $to https://db.shop.svc; proxy_pass $to:$port;", ""),
            ("set $to http://db.shop.svc; proxy_pass $to:81;", "no-service-port"),
            ("set $to https://db.shop.svc; proxy_pass $to;", "no-service-port"),
            ("TO=https://db.shop.svc; wget ${TO}:9000", ""),
            ("db_url=https://db.shop.svc db_port=9000", ""),
        ] {
            assert_eq!(codes("", &object("ConfigMap", "files", &format!("data: {{a: '{line}'}}"))), expected, "{line}");
        }
    }

    #[test]
    fn policies_must_allow_a_call_its_lookup_and_every_port_of_a_service() {
        for (app, rules, expected) in [
            ("db", "ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]", ""),
            ("db", "ingress: [{from: [{podSelector: {matchLabels: {app: db}}}]}]", "call-blocked"),
            ("db", "ingress: [{from: [{namespaceSelector: {matchLabels: {team: a}}}]}]", ""),
            ("db", "ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]", ""),
            ("db", "ingress: [{ports: [{port: 8080}]}]", "port-not-admitted"),
            ("web", "egress: [{ports: [{port: 8080}, {port: 53, protocol: UDP}]}]", ""),
            ("web", "egress: [{ports: [{port: 80}, {port: 53, protocol: UDP}]}]", "call-blocked"),
            ("web", "egress: [{ports: [{port: 8080}, {port: 53}]}]", "call-blocked"),
        ] {
            assert_eq!(codes("args: ['db:80']", &policy(app, rules)), expected, "{rules}");
        }
    }

    #[test]
    fn an_address_in_a_shared_file_may_be_meant_for_another_workload() {
        let shared = object("ConfigMap", "files", "data: {a: 'db:80'}")
            + &policy("db", "ingress: [{from: [{podSelector: {matchLabels: {app: api}}}]}]");
        assert_eq!(codes("", &shared), "call-blocked");
        assert_eq!(codes("", &(shared + &workload("api", ""))), "");
    }
}
