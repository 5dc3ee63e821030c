//! Turns connection attempts between IP addresses into edges between workloads in the call graph. A NetworkPolicy is
//! blamed only if no attempt succeeded and the policy's rules deny the connection. Does no I/O.

use embedded_traffic::activity::{Activity, Attempt};
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::selector::{carries, service_selects};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, bare_pods, list, target_port};
use gauntlet_model::connections::policies::{End, Policies, Subject};
use gauntlet_model::connections::{Edge, Graph, Peer};
use gauntlet_model::contract::network::Protocol;
use std::collections::BTreeMap;
use std::net::IpAddr;

findings! {
    Dropped { to: String, port: u16, protocol: Protocol, by: String } = "connection-dropped"
        => format!("its connections to {to} on port {port}/{protocol} were dropped by {by}");
    NoSuchPort { service: String, port: u16 } = "no-such-port"
        => format!("it called port {port} of Service {service}, which has no such port");
    pub NotResolved { name: String } = "name-not-resolved"
        => format!("it looked up the name {name}, which does not resolve");
    Denied { request: String, account: String } = "request-denied"
        => format!("the API server denied its request to {request}, as ServiceAccount {account}");
}

/// Kubernetes shortens a long workload name when it generates a pod's name. At least this many characters are kept.
const MIN_NAME_PREFIX_LENGTH: usize = 50;

/// The live objects of a cluster, with which IP addresses are mapped to workloads and Services.
pub(super) struct Live<'a> {
    objects: &'a [Manifest],
    /// The pods of the deployment, each with its workload.
    pods: BTreeMap<IpAddr, (Workload<'a>, Peer)>,
    policies: Policies,
}

impl<'a> Live<'a> {
    pub fn new(objects: &'a [Manifest], workloads: &[Workload<'_>]) -> Self {
        let pods = objects.iter().filter_map(Workload::from_pod).filter(|pod| pod.spec()["hostNetwork"] != true);
        let mut pods: Vec<Workload<'a>> = pods.collect();
        // A terminated pod still shows its address, which a running pod may have reused. Sort so that the running pod
        // wins.
        pods.sort_by_key(|pod| pod.manifest.object["status"]["phase"] == "Running");
        let pods = pods.into_iter().filter_map(|pod| {
            let address = pod.manifest.object["status"]["podIP"].as_str()?.parse().ok()?;
            let owner =
                workloads.iter().filter(|workload| owns(workload, &pod)).max_by_key(|workload| workload.name.len())?;
            Some((address, (pod, Peer::from_manifest(owner.manifest))))
        });
        Self {
            objects,
            pods: pods.collect(),
            policies: Policies::from_objects(objects.iter().map(|manifest| &manifest.object)),
        }
    }

    pub fn one_pod_of_each(&self) -> Vec<&'a Manifest> {
        let running = self.pods.values().filter(|(pod, _)| pod.manifest.object["status"]["phase"] == "Running");
        running.map(|(pod, owner)| (owner, pod.manifest)).collect::<BTreeMap<_, _>>().into_values().collect()
    }

    pub fn graph(&self, activity: &Activity) -> Graph {
        let mut graph = Graph::default();
        graph.add(activity.attempts.iter().filter_map(|attempt| self.attempt_edge(attempt)));
        for (from, name) in &activity.unresolved {
            graph.add(self.edge(*from, Peer::host(name), None, Some(NotResolved { name: name.clone() }.into())));
        }
        for (from, request) in &activity.denied {
            let account = self.pods.get(from).map(|(pod, _)| service_account(pod.spec()));
            let denied = Denied { request: request.clone(), account: account.unwrap_or("default").to_owned() };
            graph.add(self.edge(*from, Peer::api_server(), None, Some(denied.into())));
        }
        graph
    }

    fn edge(&self, from: IpAddr, to: Peer, port: Option<u16>, obstacle: Option<Finding>) -> Option<Edge> {
        let from = self.pods.get(&from)?.1.clone();
        Some(Edge { from, to, port, setting: None, is_observed: true, obstacles: Vec::from_iter(obstacle) })
    }

    fn attempt_edge(&self, attempt: &Attempt) -> Option<Edge> {
        let address = attempt.to.ip();
        let port = attempt.to.port();
        let address_text = address.to_string();
        if let Some((_, owner)) = self.pods.get(&address) {
            let obstacle = self.dropped(attempt, owner, &self.end(address), port);
            return self.edge(attempt.from, owner.clone(), Some(port), obstacle).filter(|_| address != attempt.from);
        }
        if let Some(service) = self.objects.iter().find(|manifest| manifest.object["spec"]["clusterIP"] == address_text)
        {
            return self.edge_through_service(service, attempt);
        }
        if self
            .objects
            .iter()
            .flat_map(|manifest| list(&manifest.object, "endpoints"))
            .any(|endpoint| endpoint["addresses"][0] == address_text)
        {
            let obstacle = self.dropped(attempt, &Peer::api_server(), &self.end(address), port);
            return self.edge(attempt.from, Peer::api_server(), None, obstacle);
        }
        // The address is unknown, and may belong to a pod that is gone. So report the attempt only if it is a DNS query
        // that a policy blocked.
        let dns = End { pod: Some(Subject::dns()), address: Some(address) };
        let obstacle = self.dropped(attempt, &Peer::dns(), &dns, port).filter(|_| port == 53)?;
        self.edge(attempt.from, Peer::dns(), Some(port), Some(obstacle))
    }

    /// The edge for an attempt to reach a Service's cluster IP. It ends at the workload behind the Service, if there is
    /// one, and otherwise at the Service.
    fn edge_through_service(&self, service: &Manifest, attempt: &Attempt) -> Option<Edge> {
        let spec = &service.object["spec"];
        let port = attempt.to.port();
        let peer = Peer::from_manifest(service);
        let Some(port_entry) = list(spec, "ports").find(|service_port| service_port["port"] == port) else {
            let obstacle = NoSuchPort { service: service.name().to_owned(), port };
            return self.edge(attempt.from, peer, Some(port), Some(obstacle.into()));
        };
        let backend = self.pods.iter().find_map(|(address, (pod, owner))| {
            let is_backend = pod.namespace == service.namespace() && service_selects(&spec["selector"], &pod.labels());
            pod.port(target_port(port_entry)).filter(|_| is_backend).map(|port| (*address, owner, port))
        });
        let Some((address, owner, port)) = backend else {
            let port = Some(port).filter(|_| peer != Peer::api_server());
            return self.edge(attempt.from, peer, port, None);
        };
        self.edge(attempt.from, owner.clone(), Some(port), self.dropped(attempt, owner, &self.end(address), port))
    }

    /// The end of a connection at this address, in the form that NetworkPolicies are evaluated against.
    fn end(&self, address: IpAddr) -> End {
        End {
            pod: self.pods.get(&address).map(|(pod, _)| Subject::from_pod(&pod.manifest.object)),
            address: Some(address),
        }
    }

    /// The finding for a failed attempt that the NetworkPolicies deny; `None` for any other attempt.
    fn dropped(&self, attempt: &Attempt, peer: &Peer, to: &End, port: u16) -> Option<Finding> {
        if attempt.has_passed {
            return None;
        }
        let protocol = if attempt.is_udp { Protocol::Udp } else { Protocol::Tcp };
        let by = self.policies.denial(&self.end(attempt.from), to, port, protocol)?;
        Some(Dropped { to: peer.to_string(), port, protocol, by }.into())
    }
}

/// Whether the pod belongs to the workload, judging by its namespace, name and labels.
fn owns(workload: &Workload<'_>, pod: &Workload<'_>) -> bool {
    workload.namespace == pod.namespace
        && (pod.name.starts_with(workload.name.get(..MIN_NAME_PREFIX_LENGTH).unwrap_or(workload.name))
            || bare_pods::group_of(&pod.manifest.object).is_some_and(|group| group == workload.name))
        && carries(&pod.labels(), &workload.labels())
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    const SHOP: &str = "
{kind: Pod, metadata: {name: web, labels: {app: web}}, status: {podIP: 10.0.0.1}}
---
{kind: Pod, metadata: {name: db, labels: {app: db}}, status: {podIP: 10.0.0.2}}
---
{kind: Service, metadata: {name: db}, spec: {clusterIP: 10.1.0.1, selector: {app: db}, ports: [{port: 80, targetPort: 8080}]}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: only}, spec: {ingress: [{ports: [{port: 8080}]}]}}";

    #[test]
    fn a_policy_is_named_only_if_it_denies_an_attempt_that_did_not_pass() {
        let objects = Manifest::rendered(&yaml::parse_all("shop.yaml", SHOP).unwrap());
        let live = Live::new(&objects, &Vec::from_iter(objects.iter().filter_map(Workload::from_pod)));
        for (to, has_passed, expected) in [
            ("10.0.0.2:81", false, "Pod db 81 connection-dropped"),
            ("10.0.0.2:81", true, "Pod db 81"),
            ("10.0.0.2:8080", false, "Pod db 8080"),
            ("10.1.0.1:80", true, "Pod db 8080"),
            ("10.1.0.1:81", false, "Service db 81 no-such-port"),
        ] {
            let attempt = Attempt { from: [10, 0, 0, 1].into(), to: to.parse().unwrap(), is_udp: false, has_passed };
            let edge = live.attempt_edge(&attempt).unwrap();
            let codes: String = edge.obstacles.iter().map(|obstacle| obstacle.code.as_str()).collect();
            assert_eq!(format!("{} {} {codes}", edge.to, edge.port.unwrap()).trim(), expected);
        }
    }
}
