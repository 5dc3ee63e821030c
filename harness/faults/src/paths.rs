//! Chooses the connections, called *paths*, that Gauntlet tries in order to prove a network fault. A path leads from a
//! pod on one side of the fault to a port on the other side. Each side is a list of *parties*, and a party is a pod, a
//! workload, a node or an address.

use gauntlet_cluster::agent_pod::{AGENT_LABEL, CLIENT};
use gauntlet_cluster::ready::{ip_of, node_of, phase_of};
use gauntlet_cluster::traffic::{Party, TrafficFault, identity};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::{count, milliseconds};
use gauntlet_findings::{Finding, findings};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::Serialize;
use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

findings! {
    pub PacketsDropped { dropped: u64, of: u64 } = "packets-dropped"
        => format!("packets dropped: {} of {}", count(*dropped), count(*of));
    pub ConnectionsDelayed { connections: Connections, us: u64, packets: u64 } = "connections-delayed"
        => format!(
            "{} take {} or more; packets delayed: {}",
            describe(connections),
            milliseconds(*us),
            count(*packets)
        );
    pub AnsweredAfterHealing { connections: Connections } = "answered-again"
        => format!("{} are answered again", describe(connections));
    pub NoAnswerBefore = "no-answer-before"
        => "no connection was answered before the fault, so there is nothing to compare";
    StillAnswered { connections: Connections, within_us: Option<u64> } = "still-answered"
        => format!("{} are still answered{}", describe(connections), within(*within_us));
    pub NothingDelayed { of: u64 } = "nothing-delayed" => format!("packets delayed: 0 of {}", count(*of));
}

/// The maximum number of source pods per node.
const MAX_SOURCES_PER_NODE: usize = 2;

/// The maximum number of target pods per node. Several are tried, because NetworkPolicies may block some of them.
const MAX_TARGETS_PER_NODE: usize = 8;

/// The discard port (RFC 863), which is almost always closed.
const DISCARD_PORT: u16 = 9;

/// A connection from a pod to a port of a target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Path {
    pub namespace: String,
    pub pod: String,
    pub to: Target,
    pub port: u16,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Target {
    Pod { namespace: String, name: String },
    Address(IpAddr),
}

impl Path {
    fn connections(&self) -> Connections {
        let from = format!("{}/{}", self.namespace, self.pod);
        let to = self.to.to_string();
        Connections { paths: 1, from, to, port: self.port }
    }

    /// Builds the finding that this path still responds despite the fault. For a fault that adds latency, `within` is
    /// the time limit within which the response came, although it should have taken longer.
    pub(crate) fn still_answered(&self, within: Option<Duration>) -> Finding {
        Finding::from(StillAnswered { connections: self.connections(), within_us: within.map(micros) })
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { namespace, pod, to, port } = self;
        write!(f, "{namespace}/{pod} to {to} port {port}")
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pod { namespace, name } => write!(f, "{namespace}/{name}"),
            Self::Address(address) => address.fmt(f),
        }
    }
}

/// Summarizes the paths that responded before the fault, for use in the message of a proof.
///
/// # Errors
/// There are no such paths, so nothing can be proven.
pub(crate) fn connections(paths: &[Path]) -> Result<Connections, Finding> {
    let first = paths.first().ok_or(Finding::from(NoAnswerBefore))?;
    Ok(Connections { paths: paths.len(), ..first.connections() })
}

/// The connections that the fault should disturb: from every pod on one side to every target on the other.
pub(crate) fn paths(snapshot: &Snapshot, fault: &TrafficFault) -> Vec<Path> {
    let mut all = one_way(snapshot, &fault.from, &fault.to, &fault.ports);
    if fault.both_ways {
        all.extend(one_way(snapshot, &fault.to, &fault.from, &fault.ports));
    }
    all
}

fn one_way(snapshot: &Snapshot, from: &[Party], to: &[Party], ports: &[u16]) -> Vec<Path> {
    let sources = sources(snapshot, from);
    let targets: Vec<(Target, u16)> = to.iter().flat_map(|party| targets(snapshot, party, ports)).collect();
    let from_source = |source: &Arc<Pod>| {
        let namespace = source.namespace().unwrap_or_default();
        let pod = source.name_any();
        let source_itself = Target::Pod { namespace: namespace.clone(), name: pod.clone() };
        let others = targets.iter().filter(move |(target, _)| *target != source_itself);
        others.map(move |(to, port)| Path {
            namespace: namespace.clone(),
            pod: pod.clone(),
            to: to.clone(),
            port: *port,
        })
    };
    sources.iter().flat_map(from_source).collect()
}

/// Chooses the pods from which connections are tried. If all parties are nodes, and Gauntlet's clients run there, only
/// those clients are chosen, because NetworkPolicies allow their traffic even where the deployment's own pods are
/// blocked.
fn sources(snapshot: &Snapshot, from: &[Party]) -> Vec<Arc<Pod>> {
    let all = || from.iter().flat_map(|party| pods(snapshot, party, MAX_SOURCES_PER_NODE));
    let clients: Vec<Arc<Pod>> = all().filter(|pod| is_client(pod)).collect();
    let are_nodes = from.iter().all(|party| matches!(party, Party::Node { .. }));
    if are_nodes && !clients.is_empty() { clients } else { all().collect() }
}

fn is_client(pod: &Pod) -> bool {
    pod.labels().get(AGENT_LABEL).is_some_and(|agent| agent == CLIENT)
}

pub(crate) fn runs(pod: &Pod) -> bool {
    phase_of(pod) == Some("Running")
}

/// The party's running pods that use the pod network. If the party is a node, `at_most` limits their number.
fn pods(snapshot: &Snapshot, party: &Party, at_most: usize) -> Vec<Arc<Pod>> {
    let on_network =
        |pod: &&Arc<Pod>| runs(pod) && pod.spec.as_ref().is_some_and(|spec| spec.host_network != Some(true));
    let all = snapshot.pods.iter().filter(on_network);
    match party {
        Party::Pod { .. } | Party::Workload { .. } => all.filter(|pod| party.names(&identity(pod))).cloned().collect(),
        Party::Node { name: node } => {
            let mut pods: Vec<Arc<Pod>> = all.filter(|pod| node_of(pod) == Some(node)).cloned().collect();
            pods.sort_by_key(|pod| (!is_client(pod), port_of(pod, &[]).is_none()));
            pods.truncate(at_most);
            pods
        }
        Party::Address { .. } => vec![],
    }
}

fn targets(snapshot: &Snapshot, party: &Party, ports: &[u16]) -> Vec<(Target, u16)> {
    if let Party::Address { address: text } = party {
        return text
            .parse()
            .ok()
            .zip(ports.first().copied())
            .map(|(ip, port)| (Target::Address(ip), port))
            .into_iter()
            .collect();
    }
    let target = |pod: Arc<Pod>| {
        let to = Target::Pod { namespace: pod.namespace().unwrap_or_default(), name: pod.name_any() };
        // A running pod refuses connections to a closed port, which also counts as a response.
        let closed = matches!(party, Party::Node { .. }).then_some(DISCARD_PORT);
        Some((to, port_of(&pod, ports).or(closed)?))
    };
    let mut pods = pods(snapshot, party, MAX_TARGETS_PER_NODE);
    if let Party::Node { name } = party
        && pods.is_empty()
    {
        // What runs there has `hostNetwork`, and answers at the node's own address.
        pods.extend(snapshot.pods.iter().find(|pod| runs(pod) && node_of(pod) == Some(name)).cloned());
    }
    pods.into_iter().filter_map(target).collect()
}

/// Chooses a TCP port of the pod. If `wanted` is not empty, the port is taken from `wanted`, and a port that the pod
/// declares is preferred.
fn port_of(pod: &Pod, wanted: &[u16]) -> Option<u16> {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let declared = containers.flat_map(|container| container.ports.iter().flatten());
    let tcp = declared.filter(|port| port.protocol.as_deref().unwrap_or("TCP") == "TCP");
    let mut numbers = tcp.filter_map(|port| u16::try_from(port.container_port).ok());
    match wanted.first() {
        None => numbers.next(),
        Some(first) => numbers.find(|number| wanted.contains(number)).or(Some(*first)),
    }
}

/// The target's current address.
pub(crate) fn address(snapshot: &Snapshot, target: &Target) -> Option<IpAddr> {
    match target {
        Target::Address(address) => Some(*address),
        Target::Pod { namespace, name } => {
            let party = Party::pod(namespace, name);
            let pod = snapshot.pods.iter().find(|pod| runs(pod) && party.names(&identity(pod)))?;
            ip_of(pod)
        }
    }
}

/// Attempted connections between pods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Connections {
    /// The number of paths, each from a pod to a port; at least one. The other fields describe the first.
    pub paths: usize,
    /// `NAMESPACE/POD`
    pub from: String,
    /// `NAMESPACE/POD`, or an address.
    pub to: String,
    pub port: u16,
}

/// Describes the connections as the subject of a sentence.
pub fn describe(connections: &Connections) -> String {
    let Connections { paths, from, to, port } = connections;
    match paths {
        1 => format!("connections from {from} to {to} port {port}"),
        _ => format!("connections on {paths} paths (such as {from} to {to} port {port})"),
    }
}

pub fn unanswered(connections: &Connections) -> String {
    format!("{} are no longer answered", describe(connections))
}

pub fn within(us: Option<u64>) -> String {
    us.map_or(String::new(), |us| format!(" within {}", milliseconds(us)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_cluster::traffic::Effect;
    use serde_json::json;

    fn pod(name: &str, node: &str, ports: &[u16]) -> Arc<Pod> {
        let ports: Vec<_> = ports.iter().map(|port| json!({"containerPort": port})).collect();
        let pod = json!({
            "metadata": {"namespace": "ns", "name": name},
            "spec": {"nodeName": node, "containers": [{"name": "c", "ports": ports}]},
            "status": {"phase": "Running", "podIP": "10.0.0.1"},
        });
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    fn snapshot() -> Snapshot {
        let pods = vec![pod("a", "n1", &[4222, 6222]), pod("b", "n2", &[4222, 6222]), pod("client", "n1", &[])];
        Snapshot { pods, ..Snapshot::default() }
    }

    fn texts(from: Party, to: Party, both_ways: bool, ports: &[u16]) -> Vec<String> {
        let fault = TrafficFault {
            from: vec![from],
            to: vec![to],
            both_ways,
            ports: ports.to_vec(),
            effect: Effect::Partition,
        };
        paths(&snapshot(), &fault).iter().map(Path::to_string).collect()
    }

    #[test]
    fn paths_cover_the_parties_of_the_fault() {
        let pod = |name: &str| Party::pod("ns", name);
        let node = Party::node;
        let ab = "ns/a to ns/b port 4222".to_owned();
        assert_eq!(texts(pod("a"), pod("b"), false, &[]).concat(), ab);
        assert_eq!(texts(pod("a"), pod("b"), true, &[]), [ab.clone(), "ns/b to ns/a port 4222".to_owned()]);
        assert_eq!(texts(pod("a"), pod("b"), false, &[6222]), ["ns/a to ns/b port 6222"]);
        assert_eq!(texts(pod("a"), pod("b"), false, &[99]), ["ns/a to ns/b port 99"]);
        // A pod without ports can be a source but not a target.
        assert_eq!(texts(pod("client"), pod("b"), true, &[]), ["ns/client to ns/b port 4222"]);
        assert_eq!(texts(node("n1"), node("n2"), false, &[]), [ab, "ns/client to ns/b port 4222".to_owned()]);
        let to_n1 = ["ns/b to ns/a port 4222", "ns/b to ns/client port 9"];
        assert_eq!(texts(node("n2"), node("n1"), false, &[]), to_n1);
        assert_eq!(texts(pod("a"), Party::address("192.0.2.1"), true, &[80]), ["ns/a to 192.0.2.1 port 80"]);
        assert!(texts(pod("a"), Party::address("192.0.2.0/24"), true, &[80]).is_empty());
        assert!(texts(pod("gone"), pod("b"), false, &[]).is_empty());
        assert!(texts(pod("a"), pod("a"), true, &[]).is_empty());
    }

    #[test]
    fn harness_clients_are_preferred_as_sources_for_nodes() {
        let mut client = (*pod("own", "n1", &[7070])).clone();
        client.labels_mut().insert(AGENT_LABEL.to_owned(), CLIENT.to_owned());
        let pods = vec![pod("a", "n1", &[80]), pod("b", "n2", &[80]), pod("c", "n3", &[80]), Arc::new(client)];
        let snapshot = Snapshot { pods, ..Snapshot::default() };
        let node = Party::node;
        let from = vec![node("n1"), node("n3")];
        let to = vec![node("n2")];
        let fault = TrafficFault { from, to, both_ways: false, ports: vec![], effect: Effect::Partition };
        let texts: Vec<String> = paths(&snapshot, &fault).iter().map(Path::to_string).collect();
        assert_eq!(texts, ["ns/own to ns/b port 80"]);
    }
}
