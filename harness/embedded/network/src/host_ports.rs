//! Implements the ports of a node's address that lead elsewhere: a `hostPort` to a pod of that node, and, for clients
//! on the node itself, a node port to its Service.
//!
//! Packets from elsewhere pass the cluster's namespace, which has a table with all host ports. A node's packets
//! for its own address would never leave its namespace, so a node gets a table too once a pod uses its network.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{bool_at, list_at, pod_is_terminal, str_at};
use embedded_apimachinery::resource::{PODS, SERVICES};
use embedded_apimachinery::{Change, Store};
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use crate::address::{NodeIndex, ROUTER};
use crate::conntrack::UdpFlows;
use crate::error::Result;
use crate::netns::NetNs;
use crate::nft::LoadedTable;
use crate::nft::table::Table;
use crate::nodes::NodeNamespaces;
use crate::ports::{number_at, protocol};

/// After a failed load, the rules are retried after this time even if nothing changes.
const RETRY: Duration = Duration::from_secs(1);

const HOOKS: &str = "\tchain dispatch {
\t\tdnat ip to ip daddr . meta l4proto . th dport map @ports
\t}
\tchain prerouting {
\t\ttype nat hook prerouting priority -99
\t\tjump dispatch
\t}
\tchain output {
\t\ttype nat hook output priority -99
\t\tjump dispatch
\t}
\tchain postrouting {
\t\ttype nat hook postrouting priority 101
\t\tct status dnat snat to ip saddr . ip daddr map @sources
\t}
";

/// A port of a node, and where it leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Mapping {
    node: NodeIndex,
    protocol: &'static str,
    from: SocketAddrV4,
    to: SocketAddrV4,
}

/// What has been loaded into one namespace.
struct Loaded {
    table: LoadedTable,
    flows: UdpFlows,
}

impl Default for Loaded {
    fn default() -> Self {
        Self { table: LoadedTable::new("load the rules of host ports with `nft`"), flows: UdpFlows::default() }
    }
}

impl Loaded {
    async fn load(&mut self, namespace: &NetNs, mappings: &[Mapping]) -> Result<()> {
        self.table.load(namespace, table(mappings)).await?;
        let udp = mappings.iter().filter(|mapping| mapping.protocol == "udp");
        self.flows.keep_to(namespace, udp.map(|mapping| (mapping.from, BTreeSet::from([mapping.to]))).collect()).await
    }
}

/// Keeps the rules in sync with the pods and Services, until `shutdown`.
pub(crate) async fn run(store: Arc<Store>, cluster: &NetNs, nodes: &NodeNamespaces, shutdown: CancellationToken) {
    let mut watcher = store.watch(&[PODS, SERVICES]);
    let mut of_cluster = Loaded::default();
    let mut of_nodes = BTreeMap::new();
    let mut retry = Duration::MAX;
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = async { while !matters(&watcher.next().await) {} } => {}
            () = tokio::time::sleep(retry) => {}
        }
        watcher.drain();
        retry = Duration::MAX;
        if let Err(error) = update(&store, cluster, nodes, &mut of_cluster, &mut of_nodes).await {
            tracing::error!(%error, "host ports are not up to date");
            retry = RETRY;
        }
    }
}

fn matters(change: &Change) -> bool {
    let [before, after] = [&change.before, &change.after].map(|object| {
        let object = object.as_deref().unwrap_or(&Value::Null);
        (host_ports(object), node_ports(object), node_in_use(object))
    });
    before != after
}

async fn update(
    store: &Store,
    cluster: &NetNs,
    nodes: &NodeNamespaces,
    of_cluster: &mut Loaded,
    of_nodes: &mut BTreeMap<String, Loaded>,
) -> Result<()> {
    let pods = store.list(&PODS, None);
    let all: Vec<Mapping> = pods.iter().flat_map(|pod| host_ports(pod)).collect();
    let public: Vec<Mapping> = all.iter().copied().filter(|mapping| !mapping.from.ip().is_loopback()).collect();
    of_cluster.load(cluster, &public).await?;
    let ports: Vec<_> = store.list(&SERVICES, None).iter().flat_map(|service| node_ports(service)).collect();
    for name in pods.iter().filter_map(|pod| node_in_use(pod)) {
        of_nodes.entry(name.to_owned()).or_default();
    }
    for (name, loaded) in of_nodes {
        // A pod can name a node that does not exist.
        let Ok((node, namespace)) = nodes.get(name) else { continue };
        let to_service = |&(protocol, port): &(&'static str, u16)| {
            let [from, to] = [node.address(), ROUTER].map(|address| SocketAddrV4::new(address, port));
            Mapping { node, protocol, from, to }
        };
        let own = all.iter().copied().filter(|mapping| mapping.node == node);
        let mappings: Vec<Mapping> = own.chain(ports.iter().map(to_service)).collect();
        loaded.load(&namespace, &mappings).await?;
    }
    Ok(())
}

/// The node of a pod that has `hostNetwork` or host ports.
fn node_in_use(pod: &Value) -> Option<&str> {
    pod["spec"]["nodeName"].as_str().filter(|_| bool_at(pod, "/spec/hostNetwork") || !host_ports(pod).is_empty())
}

/// The protocols and numbers of a Service's node ports.
fn node_ports(service: &Value) -> Vec<(&'static str, u16)> {
    let port = |port: &Value| Some((protocol(port)?, number_at(port, "/nodePort").filter(|number| *number != 0)?));
    list_at(service, "/spec/ports").iter().filter_map(port).collect()
}

/// The host ports of a pod that has an address of its own. With `hostNetwork`, the pod listens on them itself.
fn host_ports(pod: &Value) -> Vec<Mapping> {
    let Ok(address) = str_at(pod, "/status/podIP").parse::<Ipv4Addr>() else { return Vec::new() };
    let Some(node) = NodeIndex::from_pod_address(address).filter(|_| !pod_is_terminal(pod)) else { return Vec::new() };
    let mut mappings = Vec::new();
    for port in list_at(pod, "/spec/containers").iter().flat_map(|container| list_at(container, "/ports")) {
        let (Some(protocol), Some(outer @ 1..), Some(inner)) =
            (protocol(port), number_at(port, "/hostPort"), number_at(port, "/containerPort"))
        else {
            continue;
        };
        let hosts = match str_at(port, "/hostIP") {
            "" | "0.0.0.0" => vec![node.address(), Ipv4Addr::LOCALHOST],
            given => Vec::from_iter(given.parse().ok()),
        };
        let to = SocketAddrV4::new(address, inner);
        mappings.extend(hosts.into_iter().map(|host| Mapping {
            node,
            protocol,
            from: SocketAddrV4::new(host, outer),
            to,
        }));
    }
    mappings
}

fn table(mappings: &[Mapping]) -> Table {
    let mut table = Table::new("host-ports", HOOKS.to_owned());
    let ports = mappings.iter().map(|Mapping { protocol, from, to, .. }| {
        (format!("{} . {protocol} . {}", from.ip(), from.port()), format!("{} . {}", to.ip(), to.port()))
    });
    table.map("ports", "ipv4_addr . inet_proto . inet_service : ipv4_addr . inet_service", ports);
    // A pod could answer neither to its own address nor to the node's loopback address.
    let sources = mappings.iter().flat_map(|Mapping { node, to, .. }| {
        [*to.ip(), Ipv4Addr::LOCALHOST].map(|source| (format!("{source} . {}", to.ip()), node.address().to_string()))
    });
    table.map("sources", "ipv4_addr . ipv4_addr : ipv4_addr", sources);
    table
}
