//! Implements `hostPort`: a port of a node's address leads to a pod of that node.
//!
//! The rules have a table of their own, because they follow pods, and without the delays of Services.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::Store;
use embedded_apimachinery::object::{list_at, pod_is_terminal, str_at};
use embedded_apimachinery::resource::PODS;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use crate::address::NodeIndex;
use crate::conntrack::UdpFlows;
use crate::error::Result;
use crate::netns::NetNs;
use crate::nft::LoadedTable;
use crate::nft::table::Table;
use crate::services::frontends::{number_at, protocol};

/// After a failed load, the rules are retried after this time even if nothing changes.
const RETRY: Duration = Duration::from_secs(1);

/// All nodes share one loopback interface, whose addresses no pod can answer. Connections from there are left alone.
const HOOKS: &str = "\tchain dispatch {
\t\tip saddr != 127.0.0.0/8 dnat ip to ip daddr . meta l4proto . th dport map @ports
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
\t\tct status dnat snat to ip saddr . ip daddr map @hairpins
\t}
";

#[derive(Debug, PartialEq, Eq)]
struct Mapping {
    node: NodeIndex,
    protocol: &'static str,
    from: SocketAddrV4,
    to: SocketAddrV4,
}

/// Keeps the rules of `namespace` in sync with the pods, until `shutdown`.
pub(crate) async fn run(store: Arc<Store>, namespace: NetNs, shutdown: CancellationToken) {
    let mut watcher = store.watch(&[PODS]);
    let mut loaded = LoadedTable::new("load the rules of host ports with `nft`");
    let mut flows = UdpFlows::default();
    let mut retry = Duration::MAX;
    loop {
        let changed = async {
            loop {
                let change = watcher.next().await;
                if change.before.as_deref().map_or_else(Vec::new, mappings)
                    != change.after.as_deref().map_or_else(Vec::new, mappings)
                {
                    return;
                }
            }
        };
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = changed => {}
            () = tokio::time::sleep(retry) => {}
        }
        watcher.drain();
        let all: Vec<Mapping> = store.list(&PODS, None).iter().flat_map(|pod| mappings(pod)).collect();
        retry = Duration::MAX;
        if let Err(error) = load(&all, &namespace, &mut loaded, &mut flows).await {
            tracing::error!(%error, "host ports are not up to date");
            retry = RETRY;
        }
    }
}

async fn load(all: &[Mapping], namespace: &NetNs, loaded: &mut LoadedTable, flows: &mut UdpFlows) -> Result<()> {
    loaded.load(namespace, table(all)).await?;
    let udp = all.iter().filter(|mapping| mapping.protocol == "udp");
    flows.keep_to(namespace, udp.map(|mapping| (mapping.from, BTreeSet::from([mapping.to]))).collect()).await
}

/// The host ports of a pod that has an address of its own. With `hostNetwork`, the pod listens on them itself.
fn mappings(pod: &Value) -> Vec<Mapping> {
    let Ok(address) = str_at(pod, "/status/podIP").parse::<Ipv4Addr>() else { return Vec::new() };
    let Some(node) = NodeIndex::from_pod_address(address).filter(|_| !pod_is_terminal(pod)) else { return Vec::new() };
    let mapping = |port: &Value| {
        let host = match str_at(port, "/hostIP") {
            "" | "0.0.0.0" => node.address(),
            given => given.parse().ok()?,
        };
        let from = SocketAddrV4::new(host, number_at(port, "/hostPort").filter(|port| *port != 0)?);
        let to = SocketAddrV4::new(address, number_at(port, "/containerPort")?);
        Some(Mapping { node, protocol: protocol(port)?, from, to })
    };
    let ports = list_at(pod, "/spec/containers").iter().flat_map(|container| list_at(container, "/ports"));
    ports.filter_map(mapping).collect()
}

fn table(mappings: &[Mapping]) -> Table {
    let mut table = Table::new("host-ports", HOOKS.to_owned());
    let ports = mappings.iter().map(|Mapping { protocol, from, to, .. }| {
        (format!("{} . {protocol} . {}", from.ip(), from.port()), format!("{} . {}", to.ip(), to.port()))
    });
    table.map("ports", "ipv4_addr . inet_proto . inet_service : ipv4_addr . inet_service", ports);
    let hairpins =
        mappings.iter().map(|Mapping { node, to, .. }| (format!("{0} . {0}", to.ip()), node.address().to_string()));
    table.map("hairpins", "ipv4_addr . ipv4_addr : ipv4_addr", hairpins);
    table
}
