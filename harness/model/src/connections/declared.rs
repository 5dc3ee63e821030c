//! Derives the calls between workloads from the addresses in their settings. Also finds the *obstacles* to those calls:
//! anything in the manifests that blocks a call, such as a NetworkPolicy.

use super::mentions::{self, Mention};
use super::policies::{End, Policies, Subject};
use super::{Edge, Graph, Peer};
use crate::contract::network::Protocol;
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::address::{self, ServiceName};
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::selector::{LabelIndex, LabelSelector};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, grouped, is_tcp, list, replacement, target_port};
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    #[derive(Deserialize)]
    pub NoService { call: String, service: String, namespace: String } = "no-service"
        => format!("it calls {call}, but the manifests have no Service {service} in namespace {namespace}");
    pub NoServicePort { call: String, service: String, ports: Vec<String> } = "no-service-port"
        => format!("it calls {call}, but Service {service} has only port {}", ports.join(", "));
    NotTranslated { call: String, service: String, port: u16 } = "port-not-translated"
        => format!("it calls {call}, but Service {service} is headless and does not forward to its pods' port {port}");
    pub NoPodName { call: String, set: String } = "no-pod-name"
        => format!("it calls {call}, but that Service is not the serviceName of StatefulSet {set}");
    #[derive(Deserialize)]
    pub CallBlocked { call: String, by: String } = "call-blocked"
        => format!("it calls {call}, which is blocked by {by}");
}

/// Returns the workloads in the manifests, including bare Pods.
pub fn workloads<'a>(manifests: &Manifests<'a>) -> Vec<Workload<'a>> {
    manifests.all.iter().copied().filter_map(Workload::from_any).collect()
}

pub fn graph(manifests: &Manifests<'_>) -> Graph {
    Calls::new(manifests).graph()
}

/// Follows addresses to the workloads that answer them.
pub struct Calls<'a, 'm> {
    manifests: &'m Manifests<'a>,
    workloads: Vec<Workload<'a>>,
    /// The pod labels of `workloads`.
    pods: LabelIndex,
    /// The StatefulSets by name.
    sets: BTreeMap<&'a str, Vec<Workload<'a>>>,
    /// The workloads by the name of their ServiceAccount.
    accounts: BTreeMap<&'a str, Vec<Workload<'a>>>,
    policies: Policies,
}

impl<'a, 'm> Calls<'a, 'm> {
    pub fn new(manifests: &'m Manifests<'a>) -> Self {
        let policies = Policies::from_objects(manifests.all.iter().map(|manifest| &manifest.object));
        let workloads = workloads(manifests);
        let pods = LabelIndex::new(workloads.iter().map(|workload| (workload.namespace, workload.labels())));
        let sets = workloads.iter().filter(|workload| workload.kind == "StatefulSet");
        let sets = grouped(sets.map(|set| (set.name, *set)));
        let accounts = grouped(workloads.iter().map(|workload| (service_account(workload.spec()), *workload)));
        Self { manifests, workloads, pods, sets, accounts, policies }
    }

    pub fn graph(&self) -> Graph {
        let mut all = Vec::new();
        let mut shared_edges = Vec::new();
        for caller in &self.workloads {
            let mut uses_names = self.may_call_host_names(caller);
            for mention in mentions::in_workload(self.manifests, caller) {
                let edges = self.edges(caller, &mention);
                uses_names |= edges.iter().any(|edge| !mention.may_be_shared || edge.obstacles.is_empty());
                if mention.may_be_shared { shared_edges.extend(edges) } else { all.extend(edges) }
            }
            all.extend(self.blocked_dns(caller).filter(|_| uses_names));
            all.extend(self.blocked_api(caller));
        }
        // Several workloads may share a ConfigMap. If the NetworkPolicies allow some of them to call an address in that
        // ConfigMap, assume that the address is meant only for those workloads.
        let open = shared_edges.iter().filter(|edge| edge.obstacles.is_empty());
        let open: BTreeSet<_> = open.map(|edge| (&edge.setting, &edge.to, edge.port)).collect();
        let is_for_others = |edge: &Edge| {
            edge.obstacles.iter().any(Finding::is::<CallBlocked>)
                && open.contains(&(&edge.setting, &edge.to, edge.port))
        };
        all.extend(shared_edges.iter().filter(|edge| !is_for_others(edge)).cloned());
        // In this order each edge is added at the end.
        all.sort_by(|one, other| (&one.from, &one.to, one.port).cmp(&(&other.from, &other.to, other.port)));
        let mut graph = Graph::default();
        graph.add(all);
        graph
    }

    /// Returns the edges for one address in the caller's settings: one for each workload that may answer at that
    /// address.
    pub fn edges(&self, caller: &Workload<'a>, mention: &Mention) -> Vec<Edge> {
        let names = address::service_names(&mention.host, caller.namespace);
        let mut aliases = list(caller.spec(), "hostAliases").flat_map(|alias| list(alias, "hostnames"));
        let is_api = |name: &ServiceName<'_>| (name.service, name.namespace) == ("kubernetes", "default");
        if aliases.any(|alias| *alias == mention.host) || names.iter().any(is_api) {
            return vec![];
        }
        let named_service = names.iter().find_map(|name| Some((self.service(name, &mention.host)?, name.pod)));
        let external_host = named_service
            .map_or(Some(mention.host.as_str()), |(service, _)| service.object["spec"]["externalName"].as_str());
        let replacement_service = external_host.and_then(|host| replacement::service_for(self.manifests, host));
        let edges = match replacement_service.map(|service| (service, None)).or(named_service) {
            Some((service, pod)) => self.edges_through_service(caller, mention, service, pod),
            None if mention.is_certain && !self.is_pod_name(caller, mention) => {
                let missing =
                    names.iter().find(|name| self.is_expected_in_manifests(caller, name, &mention.host)).map(|name| {
                        let service = name.service.to_owned();
                        let namespace = name.namespace.to_owned();
                        NoService { call: call(mention), service, namespace }.into()
                    });
                vec![edge(caller, Peer::host(&mention.host), mention.port.filter(|_| missing.is_none()), missing)]
            }
            None => vec![],
        };
        edges.into_iter().map(|edge| Edge { setting: Some(mention.setting.clone()), ..edge }).collect()
    }

    fn service(&self, name: &ServiceName<'_>, host: &str) -> Option<&'a Manifest> {
        // A manifest without a namespace may be intended for the namespace in the host name.
        let is_in_namespace = |manifest: &Manifest| {
            manifest.namespace() == name.namespace
                || (manifest.stated_namespace().is_none() && address::is_qualified(host))
        };
        let is_pod_part_valid =
            name.pod.is_none_or(|pod| address::is_qualified(host) || self.stateful_set_of(pod).is_some());
        if !is_pod_part_valid {
            return None;
        }
        self.manifests.named("Service", name.service).find(|service| is_in_namespace(service))
    }

    /// The StatefulSet that a pod of this name belongs to, such as `db` for `db-0`.
    fn stateful_set_of(&self, pod: &str) -> Option<&Workload<'a>> {
        let (set, _) = pod.rsplit_once('-').filter(|(_, ordinal)| ordinal.parse::<u32>().is_ok())?;
        self.sets.get(set)?.first()
    }

    /// Whether a mentioned host is a pod name, and so needs no Service. A pod resolves its own host name, and the
    /// members of a StatefulSet are often listed by their pod names.
    fn is_pod_name(&self, caller: &Workload<'a>, mention: &Mention) -> bool {
        let Some(set) = self.stateful_set_of(&mention.host) else { return caller.spec()["hostname"] == mention.host };
        let is_callers_set = std::ptr::eq(set.manifest, caller.manifest);
        let is_list = mention.setting.to_lowercase().ends_with("hosts");
        match mention.port {
            Some(_) => is_callers_set && set.replicas() == 1,
            None => {
                is_list
                    || caller.containers().any(|callers_container| {
                        set.containers().any(|container| container["image"] == callers_container["image"])
                    })
            }
        }
    }

    /// Whether these manifests should define a Service for `name`. They need not if the host may belong to another
    /// deployment, or may be outside the cluster.
    fn is_expected_in_manifests(&self, caller: &Workload<'a>, name: &ServiceName<'_>, host: &str) -> bool {
        let is_deployed_namespace = !self.pods.in_namespace(name.namespace).is_empty();
        if address::is_qualified(host) {
            return is_deployed_namespace || self.manifests.named("Service", name.service).next().is_some();
        }
        is_deployed_namespace
            && caller.spec()["dnsConfig"]["searches"].is_null()
            && name.pod.is_none_or(|pod| self.stateful_set_of(pod).is_some())
    }

    /// The edges to the workloads behind a Service.
    fn edges_through_service(
        &self,
        caller: &Workload<'a>,
        mention: &Mention,
        service: &Manifest,
        pod: Option<&str>,
    ) -> Vec<Edge> {
        let spec = &service.object["spec"];
        let edge_to_service =
            |obstacle: Option<Finding>| vec![edge(caller, Peer::from_manifest(service), mention.port, obstacle)];
        let set = pod.and_then(|pod| self.stateful_set_of(pod));
        if let Some(set) = set.filter(|set| set.manifest.object["spec"]["serviceName"] != service.name()) {
            return edge_to_service(Some(NoPodName { call: call(mention), set: set.name.to_owned() }.into()));
        }
        let is_direct = spec["clusterIP"] == "None" || spec["type"] == "ExternalName" || pod.is_some();
        let ports: Vec<&Value> = list(spec, "ports")
            .filter(|service_port| mention.port.is_none_or(|port| service_port["port"] == port))
            .collect();
        if ports.is_empty() && !is_direct {
            let ports = list(spec, "ports").map(|port| port["port"].to_string()).collect();
            return edge_to_service(Some(
                NoServicePort { call: call(mention), service: service.name().to_owned(), ports }.into(),
            ));
        }
        let backends: Vec<&Workload<'a>> = match set {
            Some(set) => vec![set],
            None => {
                let selected =
                    self.pods.selected(service.namespace(), LabelSelector::from_service(&spec["selector"]).as_ref());
                selected.into_iter().map(|at| &self.workloads[at]).filter(|workload| workload.is_serving()).collect()
            }
        };
        if backends.is_empty() {
            return edge_to_service(None);
        }
        let edge_to_workload = |callee: &Workload<'a>| {
            let protocol = |port: &Value| if is_tcp(port) { Protocol::Tcp } else { Protocol::Udp };
            let mut targets: Vec<_> =
                ports.iter().filter_map(|port| Some((callee.port(target_port(port))?, protocol(port)))).collect();
            if let Some(called) =
                mention.port.filter(|port| is_direct && targets.iter().all(|(target, _)| target != port))
            {
                let is_served = self.manifests.ports(callee).iter().any(|(_, port)| *port == called);
                if let Some((port, _)) = targets.first()
                    && !is_served
                {
                    let obstacle =
                        NotTranslated { call: call(mention), service: service.name().to_owned(), port: *port };
                    return Some(edge(
                        caller,
                        Peer::from_manifest(callee.manifest),
                        mention.port,
                        Some(obstacle.into()),
                    ));
                }
                targets = vec![(called, Protocol::Tcp)];
            }
            // A workload often knows its own address without calling it.
            let is_self_reference =
                std::ptr::eq(caller.manifest, callee.manifest) && !(is_direct && caller.replicas() > 1);
            let obstacle = match replacement::hosts(&service.object).is_empty() {
                true => self.blocked(caller, &End::from_workload(callee), &targets, &call(mention)),
                false => self.blocked_outside(caller, mention, service, &ports),
            };
            let port = targets.first().filter(|_| targets.len() == 1).map(|(port, _)| *port);
            (!is_self_reference).then(|| edge(caller, Peer::from_manifest(callee.manifest), port, obstacle))
        };
        backends.into_iter().filter_map(edge_to_workload).collect()
    }

    /// For a Service that [stands in for an external host](replacement), returns the obstacle if NetworkPolicies deny
    /// calls to that host. A call that uses the Service's own name is not a call to the host, and gets no obstacle
    /// here.
    fn blocked_outside(
        &self,
        caller: &Workload<'a>,
        mention: &Mention,
        service: &Manifest,
        ports: &[&Value],
    ) -> Option<Finding> {
        let names = address::service_names(&mention.host, caller.namespace);
        let is_own_name =
            names.iter().any(|name| (name.service, name.namespace) == (service.name(), service.namespace()));
        let by = replacement::denial(self.manifests, caller, ports).filter(|_| !is_own_name)?;
        Some(CallBlocked { call: call(mention), by }.into())
    }

    /// Returns a `CallBlocked` obstacle if NetworkPolicies deny the call on every one of these ports.
    fn blocked(&self, caller: &Workload<'a>, to: &End, ports: &[(u16, Protocol)], call: &str) -> Option<Finding> {
        let denials = ports
            .iter()
            .map(|(port, protocol)| self.policies.denial(&End::from_workload(caller), to, *port, *protocol));
        let by = denials.collect::<Option<Vec<String>>>()?.pop()?;
        Some(CallBlocked { call: call.to_owned(), by }.into())
    }

    /// Whether one of the workload's egress rules allows more than fixed IP addresses. Such a workload may call host
    /// names even if its settings show none, because the names may be in Secrets or in its image.
    fn may_call_host_names(&self, caller: &Workload<'a>) -> bool {
        let selecting_policies = self.manifests.policies(caller).into_iter().map(|policy| &policy.object["spec"]);
        selecting_policies.flat_map(|spec| list(spec, "egress")).any(|rule| rule["to"][0]["ipBlock"].is_null())
    }

    /// The edge from a workload to the cluster's DNS, if NetworkPolicies block it.
    pub fn blocked_dns(&self, caller: &Workload<'a>) -> Option<Edge> {
        let dns = End { pod: Some(Subject::dns()), address: None };
        let obstacle = self.blocked(caller, &dns, &[(53, Protocol::Udp)], "DNS on UDP port 53 to resolve names")?;
        let bypasses_cluster_dns = ["None", "Default"].iter().any(|policy| caller.spec()["dnsPolicy"] == *policy);
        (!bypasses_cluster_dns).then(|| edge(caller, Peer::dns(), Some(53), Some(obstacle)))
    }

    /// The edge from a workload to the API server, if NetworkPolicies block it. A workload is assumed to call the API
    /// server if it is the only user of a ServiceAccount that has roles.
    fn blocked_api(&self, caller: &Workload<'a>) -> Option<Edge> {
        let account = Some(service_account(caller.spec())).filter(|name| *name != "default")?;
        let is_only_user = self.accounts.get(account).is_some_and(|users| users.len() == 1);
        let is_bound = !self.manifests.bindings_of(&[account]).is_empty();
        let calls = is_bound && is_only_user && caller.spec()["automountServiceAccountToken"] != false;
        let ports = [443, 6443, 8443].map(|port| (port, Protocol::Tcp));
        let call = format!("the API server (roles of ServiceAccount {account})");
        let obstacle = self.blocked(caller, &End::default(), &ports, &call).filter(|_| calls)?;
        Some(edge(caller, Peer::api_server(), None, Some(obstacle)))
    }
}

fn edge(caller: &Workload<'_>, to: Peer, port: Option<u16>, obstacle: Option<Finding>) -> Edge {
    Edge {
        from: Peer::from_manifest(caller.manifest),
        to,
        port,
        setting: None,
        is_observed: false,
        obstacles: Vec::from_iter(obstacle),
    }
}

fn call(Mention { host, port, setting, .. }: &Mention) -> String {
    format!("{host}{} ({setting})", port.map(|port| format!(":{port}")).unwrap_or_default())
}
