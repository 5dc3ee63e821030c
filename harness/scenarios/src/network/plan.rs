//! Plans the network matrix: every source, every destination with its ports, and what the contract expects of each cell
//! (one source, destination and port). The expectations depend on neither a cluster nor the policies under test.

use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::network::{Expected, Flow, Network, Protocol};
use gauntlet_model::contract::workload::WorkloadEntry;
use std::collections::{BTreeMap, BTreeSet};

/// Candidates for the *undocumented* port, which is a port on which no workload should listen. The matrix probes the
/// first candidate that no workload is known to use.
const UNDOCUMENTED: [u16; 4] = [4444, 5555, 54_321, 54_322];

/// The port on which harness pods accept connections.
pub const OWN_PORT: u16 = 7070;

const DNS_PORT: u16 = 53;
const API_PORT: u16 = 443;
/// The kubelet's port.
const NODE_PORT: u16 = 10_250;

/// The identity of a probe's source or destination pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProbeIdentity {
    /// The pods of a serving workload.
    Pods(String),
    /// The short-lived pods of a Job or CronJob, represented by a stub pod.
    Jobs(String),
    /// A pod without labels in a namespace of the system.
    Stranger(String),
    /// A pod without labels in a harness namespace.
    Foreign,
    /// A pod in a harness namespace with the labels of a workload.
    LookAlike(String),
    /// A pod with the namespace and labels of a peer in the contract or in a policy.
    Peer(String),
}

impl ProbeIdentity {
    /// The name of the workload, if this identity stands for a workload's pods.
    pub fn workload(&self) -> Option<&str> {
        if let Self::Pods(name) | Self::Jobs(name) = self { Some(name) } else { None }
    }

    /// Whether the contract lists this identity. If it does, the author wrote the network table with it in mind.
    fn is_listed(&self, deployment: OverlayContract<'_>) -> bool {
        let mut listed = deployment.listed_workloads();
        match self {
            Self::Pods(name) | Self::Jobs(name) => listed.any(|workload| workload.name.value == *name),
            Self::Stranger(namespace) => listed.any(|workload| workload.namespace.value == *namespace),
            Self::Foreign | Self::LookAlike(_) | Self::Peer(_) => true,
        }
    }
}

/// Ports and sources to probe in addition to the contract's.
#[derive(Debug, Clone, Default)]
pub struct Additions {
    /// TCP ports, by workload.
    pub ports: BTreeMap<String, BTreeSet<u16>>,
    /// The workloads for which a look-alike (a pod with their labels in another namespace) is added as a source.
    pub look_alikes: BTreeSet<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// The name in reports.
    pub name: String,
    /// The name in the contract's rows; `None` if no row refers to it.
    pub known_as: Option<String>,
    pub who: ProbeIdentity,
}

/// The kind of a destination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DestinationKind {
    /// Every pod of a workload, or a harness pod.
    Pods(ProbeIdentity),
    /// The Service in front of a workload.
    Service {
        workload: String,
        service: String,
    },
    Dns,
    ApiServer,
    /// A node other than the source's own (a pod can always reach its own node).
    Nodes,
    /// A host outside the cluster, by its index in the cluster's outside hosts.
    Outside(usize),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Destination {
    pub name: String,
    pub known_as: Option<String>,
    pub what: DestinationKind,
    pub ports: Vec<(u16, Protocol)>,
}

impl Destination {
    fn with_ports_of(&self, additions: &Additions) -> Self {
        let mut extended = self.clone();
        if let DestinationKind::Pods(ProbeIdentity::Pods(workload)) = &self.what {
            let ports = additions.ports.get(workload).into_iter().flatten().map(|port| (*port, Protocol::Tcp));
            extended.ports.extend(ports.filter(|port| !self.ports.contains(port)));
        }
        extended
    }
}

/// The details of a host outside the cluster that are needed for planning.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExternalHost {
    pub name: String,
    /// Whether its address is in a range of RFC 1918.
    pub is_private: bool,
    pub tcp: Vec<u16>,
}

/// One cell of the matrix. `source` and `destination` are indexes into the lists of the [`Plan`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Planned {
    pub source: usize,
    pub destination: usize,
    pub port: u16,
    pub protocol: Protocol,
    pub expected: Expected,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    pub sources: Vec<Source>,
    pub destinations: Vec<Destination>,
    pub cells: Vec<Planned>,
    /// A port on which nothing listens.
    pub undocumented: u16,
}

impl Plan {
    /// Plans the matrix of a deployment. `external_hosts` are the hosts outside the cluster that can be probed.
    pub fn new(
        deployment: OverlayContract<'_>,
        network: &Network,
        external_hosts: &[ExternalHost],
        additions: &Additions,
    ) -> Self {
        let undocumented = undocumented(deployment, additions);
        let sources = sources(deployment, network, additions);
        let documented = destinations(deployment, network, external_hosts, undocumented);
        let destinations: Vec<Destination> = documented.iter().map(|to| to.with_ports_of(additions)).collect();
        let mut cells = Vec::new();
        for (source, from) in sources.iter().enumerate() {
            for (destination, to) in destinations.iter().enumerate() {
                // A harness pod can always reach itself, regardless of policies.
                if matches!(
                    &to.what,
                    DestinationKind::Pods(who) if *who == from.who && !matches!(who, ProbeIdentity::Pods(_))
                ) {
                    continue;
                }
                let are_listed = from.who.is_listed(deployment)
                    && !matches!(&to.what, DestinationKind::Pods(who) if !who.is_listed(deployment));
                for (port, protocol) in to.ports.iter().copied() {
                    let from = from.known_as.as_deref();
                    let to = to.known_as.as_deref();
                    let expected = match are_listed && documented[destination].ports.contains(&(port, protocol)) {
                        true => network.expect(Flow { from, to, port, protocol }),
                        false => Expected::Open("the contract does not list it".to_owned()),
                    };
                    cells.push(Planned { source, destination, port, protocol, expected });
                }
            }
        }
        Self { sources, destinations, cells, undocumented }
    }

    /// The workloads that need a look-alike pod.
    pub fn look_alikes<'a>(&'a self) -> BTreeSet<&'a str> {
        let sources = self.sources.iter().map(|source| &source.who);
        let targets = self.destinations.iter().filter_map(|destination| match &destination.what {
            DestinationKind::Pods(who) => Some(who),
            _ => None,
        });
        let name = |who: &'a ProbeIdentity| match who {
            ProbeIdentity::LookAlike(name) => Some(name.as_str()),
            _ => None,
        };
        sources.chain(targets).filter_map(name).collect()
    }
}

/// A port that no workload is known to listen on.
fn undocumented(deployment: OverlayContract<'_>, additions: &Additions) -> u16 {
    let mut documented: BTreeSet<u16> =
        deployment.workloads().flat_map(|workload| workload.ports.iter().map(|port| port.port.value)).collect();
    documented.extend(additions.ports.values().flatten());
    UNDOCUMENTED.into_iter().find(|port| !documented.contains(port)).unwrap_or(UNDOCUMENTED[0])
}

/// The namespaces of the deployment's workloads.
fn namespaces<'a>(deployment: OverlayContract<'a>) -> BTreeSet<&'a str> {
    deployment.workloads().map(|workload| workload.namespace.value.as_str()).collect()
}

/// The workloads that get a look-alike as a source, because their labels grant access to a restricted destination.
fn worth_imitating_as_source<'a>(
    deployment: OverlayContract<'a>,
    network: &Network,
    additions: &Additions,
) -> Vec<&'a WorkloadEntry> {
    let rules = network.ingress.iter().filter(|rule| rule.to.iter().any(|to| network.restricts_ingress(&to.value)));
    let mut names: BTreeSet<&str> = rules.flat_map(|rule| &rule.from).map(|name| name.value.as_str()).collect();
    names.extend(additions.look_alikes.iter().map(String::as_str));
    deployment.workloads().filter(|workload| names.contains(workload.name.value.as_str())).collect()
}

/// The workloads that get a look-alike as a destination, because a source with restricted egress may reach them.
fn worth_imitating_as_destination<'a>(deployment: OverlayContract<'a>, network: &Network) -> Vec<&'a WorkloadEntry> {
    let rules = network.egress.iter().filter(|rule| rule.from.iter().any(|from| network.restricts_egress(&from.value)));
    let names: BTreeSet<&str> = rules.flat_map(|rule| &rule.to).map(|name| name.value.as_str()).collect();
    deployment.workloads().filter(|workload| names.contains(workload.name.value.as_str())).collect()
}

fn look_alike_name(workload: &WorkloadEntry) -> String {
    format!("a foreign pod labelled as {}", workload.name.value)
}

fn stranger_name(namespace: &str) -> String {
    format!("an unlabelled pod in {namespace}")
}

/// The peer that matches every pod of a namespace, including unlabelled ones.
fn namespace_wide_peer(network: &Network, namespace: &str) -> Option<String> {
    let peer = network.peers.iter().find(|peer| peer.labels.is_empty() && peer.namespace == namespace);
    peer.map(|peer| peer.name.value.clone())
}

const FOREIGN_NAME: &str = "a foreign pod";

fn sources(deployment: OverlayContract<'_>, network: &Network, additions: &Additions) -> Vec<Source> {
    let workload_sources = deployment.workloads().map(|workload| {
        let name = workload.name.value.clone();
        let who = if workload.kind.is_serving() {
            ProbeIdentity::Pods(name.clone())
        } else {
            ProbeIdentity::Jobs(name.clone())
        };
        Source { known_as: Some(name.clone()), name, who }
    });
    let unlisted_source = |name: String, who: ProbeIdentity| Source { name, known_as: None, who };
    let strangers = namespaces(deployment).into_iter().map(|namespace| Source {
        known_as: namespace_wide_peer(network, namespace),
        ..unlisted_source(stranger_name(namespace), ProbeIdentity::Stranger(namespace.to_owned()))
    });
    let foreign = std::iter::once(unlisted_source(FOREIGN_NAME.to_owned(), ProbeIdentity::Foreign));
    let look_alikes = worth_imitating_as_source(deployment, network, additions).into_iter().map(|workload| {
        unlisted_source(look_alike_name(workload), ProbeIdentity::LookAlike(workload.name.value.clone()))
    });
    let peers = network.peers.iter().map(|peer| {
        let name = peer.name.value.clone();
        Source { known_as: Some(name.clone()), who: ProbeIdentity::Peer(name.clone()), name }
    });
    workload_sources.chain(strangers).chain(foreign).chain(look_alikes).chain(peers).collect()
}

fn destinations(
    deployment: OverlayContract<'_>,
    network: &Network,
    external_hosts: &[ExternalHost],
    undocumented: u16,
) -> Vec<Destination> {
    let tcp = |port: u16| (port, Protocol::Tcp);
    let documented = |workload: &WorkloadEntry| {
        workload.ports.iter().map(|port| tcp(port.port.value)).collect::<Vec<(u16, Protocol)>>()
    };
    let mut all = Vec::new();
    for workload in deployment.workloads().filter(|workload| workload.kind.is_serving()) {
        let name = workload.name.value.clone();
        let known_as = Some(name.clone());
        let ports = documented(workload).into_iter().chain([tcp(undocumented)]).collect();
        let what = DestinationKind::Pods(ProbeIdentity::Pods(name.clone()));
        all.push(Destination { name: name.clone(), known_as: known_as.clone(), what, ports });
        if let Some(service) = workload.service.clone().filter(|_| !workload.ports.is_empty() && !workload.is_unlisted)
        {
            let what = DestinationKind::Service { workload: name, service: service.clone() };
            all.push(Destination { name: format!("service {service}"), known_as, what, ports: documented(workload) });
        }
    }
    let unlisted_destination = |name: String, who: ProbeIdentity, ports: Vec<(u16, Protocol)>| Destination {
        name,
        known_as: None,
        what: DestinationKind::Pods(who),
        ports,
    };
    for namespace in namespaces(deployment) {
        let stranger = unlisted_destination(
            stranger_name(namespace),
            ProbeIdentity::Stranger(namespace.to_owned()),
            vec![tcp(OWN_PORT)],
        );
        all.push(Destination { known_as: namespace_wide_peer(network, namespace), ..stranger });
    }
    all.push(unlisted_destination(FOREIGN_NAME.to_owned(), ProbeIdentity::Foreign, vec![tcp(OWN_PORT)]));
    for workload in worth_imitating_as_destination(deployment, network) {
        let who = ProbeIdentity::LookAlike(workload.name.value.clone());
        all.push(unlisted_destination(look_alike_name(workload), who, documented(workload)));
    }
    let named_destination = |name: &str, what: DestinationKind, ports: Vec<(u16, Protocol)>| Destination {
        name: name.to_owned(),
        known_as: Some(name.to_owned()),
        what,
        ports,
    };
    all.push(named_destination(
        "dns",
        DestinationKind::Dns,
        vec![(DNS_PORT, Protocol::Udp), (DNS_PORT, Protocol::Tcp)],
    ));
    all.push(named_destination("api-server", DestinationKind::ApiServer, vec![tcp(API_PORT)]));
    all.push(named_destination("nodes", DestinationKind::Nodes, vec![tcp(NODE_PORT)]));
    for (index, host) in external_hosts.iter().enumerate() {
        if host.is_private && !network.excludes_private_ranges {
            continue;
        }
        let ports = host.tcp.iter().copied().map(tcp).collect();
        all.push(named_destination(&host.name, DestinationKind::Outside(index), ports));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn beyond() -> Vec<ExternalHost> {
        vec![
            ExternalHost { name: "outside".into(), is_private: false, tcp: vec![80] },
            ExternalHost { name: "metadata".into(), is_private: false, tcp: vec![80] },
            ExternalHost { name: "private-10".into(), is_private: true, tcp: vec![80] },
        ]
    }

    fn plan() -> Plan {
        plan_of(&crate::systems::load("cordum").unwrap().contract)
    }

    fn plan_of(contract: &gauntlet_model::Contract) -> Plan {
        let network = contract.network.as_ref().unwrap();
        Plan::new(contract.for_overlay(None).unwrap(), network, &beyond(), &Additions::default())
    }

    fn expected(plan: &Plan, from: &str, to: &str, port: u16) -> String {
        let is_wanted_cell = |cell: &&Planned| {
            let source = &plan.sources[cell.source];
            let destination = &plan.destinations[cell.destination];
            source.name == from && destination.name == to && cell.port == port
        };
        plan.cells.iter().find(is_wanted_cell).map_or("no such cell".to_owned(), |cell| cell.expected.word().to_owned())
    }

    #[test]
    fn private_hosts_are_probed_only_where_the_contract_excludes_them() {
        assert_eq!(expected(&plan(), "cordum-api-gateway", "private-10", 80), "no such cell");
        let contract = crate::systems::load("nexus").unwrap().contract;
        let plan = plan_of(&contract);
        assert_eq!(["outside", "private-10"].map(|to| expected(&plan, "nexus-runtime", to, 80)), ["allowed", "denied"]);
    }

    #[test]
    fn the_contract_expects_nothing_of_workloads_and_ports_that_it_does_not_list() {
        let mut contract = crate::systems::load("cordum").unwrap().contract;
        contract.workloads.iter_mut().for_each(|workload| workload.is_unlisted = workload.name.value == "cordum-nats");
        let more = Additions { ports: [("cordum-redis".to_owned(), [7000].into())].into(), ..Additions::default() };
        let plan = Plan::new(contract.for_overlay(None).unwrap(), contract.network.as_ref().unwrap(), &[], &more);
        assert_eq!(expected(&plan, "cordum-nats", "cordum-redis", 6379), "left open");
        assert_eq!(expected(&plan, "a foreign pod", "cordum-redis", 7000), "left open");
        assert_eq!(expected(&plan, "a foreign pod", "cordum-redis", 6379), "denied");
    }

    #[test]
    fn the_bundled_matrix_matches_the_guide() {
        let plan = plan();
        for (from, to, port, says) in [
            ("cordum-api-gateway", "cordum-redis", 6379, "allowed"),
            ("cordum-api-gateway", "cordum-redis", 16379, "denied"),
            ("cordum-api-gateway", "service cordum-safety-kernel", 50051, "allowed"),
            ("cordum-workflow-engine", "cordum-safety-kernel", 50051, "denied"),
            ("cordum-dashboard", "cordum-api-gateway", 8081, "allowed"),
            ("cordum-dashboard", "cordum-redis", 6379, "denied"),
            ("cordum-context-engine", "cordum-redis", 6379, "allowed"),
            ("cordum-context-engine", "cordum-nats", 4222, "left open"),
            ("cordum-redis", "cordum-redis", 16379, "allowed"),
            ("cordum-redis", "cordum-redis", 9121, "denied"),
            ("cordum-nats", "cordum-redis", 6379, "denied"),
            ("cordum-redis-backup", "cordum-redis", 6379, "allowed"),
            ("an unlabelled pod in cordum", "cordum-redis", 6379, "denied"),
            ("an unlabelled pod in cordum", "cordum-redis", 4444, "denied"),
            ("an unlabelled pod in cordum", "cordum-api-gateway", 8081, "left open"),
            ("a foreign pod", "cordum-nats", 4222, "denied"),
            ("a foreign pod labelled as cordum-scheduler", "cordum-nats", 4222, "denied"),
            ("prometheus", "cordum-redis", 9121, "allowed"),
            ("prometheus", "cordum-redis", 6379, "denied"),
            ("ingress-controller", "cordum-dashboard", 8080, "allowed"),
            ("cordum-scheduler", "dns", 53, "allowed"),
            ("cordum-scheduler", "api-server", 443, "denied"),
            ("cordum-scheduler", "nodes", 10250, "denied"),
            ("cordum-scheduler", "metadata", 80, "denied"),
            ("cordum-scheduler", "a foreign pod labelled as cordum-redis", 6379, "denied"),
            ("cordum-context-engine", "outside", 80, "left open"),
        ] {
            assert_eq!(expected(&plan, from, to, port), says, "{from} to {to} {port}");
        }
    }

    #[test]
    fn an_unlabelled_pod_matches_a_namespace_wide_peer() {
        let mut contract = crate::systems::load("cordum").unwrap().contract;
        let network = contract.network.as_mut().unwrap();
        network.peers[0].namespace = "cordum".to_owned();
        network.peers[0].labels.clear();
        let peer_name = network.peers[0].name.value.clone();
        let plan = plan_of(&contract);
        let stranger = plan.sources.iter().find(|source| source.name == "an unlabelled pod in cordum").unwrap();
        assert_eq!(stranger.known_as, Some(peer_name));
    }

    #[test]
    fn every_source_probes_every_destination_but_itself() {
        let plan = plan();
        let ports: usize = plan.destinations.iter().map(|destination| destination.ports.len()).sum();
        let own: usize = plan
            .destinations
            .iter()
            .filter(|to| match &to.what {
                DestinationKind::Pods(who) => {
                    !matches!(who, ProbeIdentity::Pods(_)) && plan.sources.iter().any(|from| from.who == *who)
                }
                _ => false,
            })
            .map(|destination| destination.ports.len())
            .sum();
        assert_eq!(plan.cells.len(), plan.sources.len() * ports - own);
        assert_eq!(plan.look_alikes().len(), 11, "every workload with its own row can be imitated");
    }
}
