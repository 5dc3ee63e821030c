//! Builds the nftables table for a set of frontends (Service ports).
//!
//! A verdict map sends each new connection for a ClusterIP and port, or for a node port, to the chain of its Service.
//! That chain picks an endpoint at random, among those for the client's node. With session affinity, a set for each
//! endpoint remembers its clients. A pod that reaches itself through a Service gets its node's address as the source,
//! and a node the router's, so that the reply passes these rules again.
//!
//! Other packets for the Service range are handled as kube-proxy does. They are refused if the address belongs to a
//! Service, which means that the port has no endpoints or is not a port of that Service. Otherwise they are dropped.
//!
//! Outdated rules may still route to a deleted pod. The client then gets an ICMP error at once.

use std::net::{Ipv4Addr, SocketAddrV4};

use super::frontends::Frontend;
use crate::address::{NODE_CIDR, NodeIndex, POD_CIDR, ROUTER, SERVICE_CIDR};
use crate::nft::table::Table;

/// The name of the table for Services. Policies and faults have their own tables.
pub const TABLE: &str = "services";

/// nft refuses longer comments.
const COMMENT_LIMIT: usize = 120;

/// The table for these frontends.
pub fn table(frontends: &[Frontend]) -> Table {
    let mut table = Table::new(TABLE, hooks());
    let open = frontends.iter().filter(|frontend| !frontend.backends.is_empty());
    let open: Vec<(&Frontend, String)> =
        open.map(|frontend| (frontend, format!("goto {}", add_chain(&mut table, frontend)))).collect();
    let cluster_ports = open.iter().flat_map(|(f, verdict)| {
        f.addresses().map(move |ip| (format!("{ip} . {} . {}", f.protocol, f.port), verdict.clone()))
    });
    table.map("cluster-ports", "ipv4_addr . inet_proto . inet_service : verdict", cluster_ports);
    let node_ports =
        open.iter().filter_map(|(f, verdict)| Some((format!("{} . {}", f.protocol, f.node_port?), verdict.clone())));
    table.map("node-ports", "inet_proto . inet_service : verdict", node_ports);
    let cluster_ips = frontends.iter().flat_map(|f| &f.cluster_ips).map(Ipv4Addr::to_string);
    table.set("cluster-ips", "ipv4_addr", cluster_ips);
    let hairpins = open.iter().flat_map(|(f, _)| f.backends.iter().chain(&f.serving)).filter_map(|backend| {
        let ip = *backend.ip();
        let of_pod = NodeIndex::from_pod_address(ip).map(NodeIndex::address);
        let source = of_pod.or(NodeIndex::from_address(ip).map(|_| ROUTER))?;
        Some((format!("{ip} . {ip}"), source.to_string()))
    });
    table.map("hairpins", "ipv4_addr . ipv4_addr : ipv4_addr", hairpins);
    table
}

/// Adds the chain that picks an endpoint, and returns its name. The name contains the Service's first ClusterIP, which
/// is unique.
fn add_chain(table: &mut Table, frontend: &Frontend) -> String {
    let address = frontend.cluster_ips.first().copied().unwrap_or(Ipv4Addr::UNSPECIFIED);
    let name = format!("svc-{address}-{}-{}", frontend.protocol, frontend.port);
    let mut rules = Vec::new();
    let internal = frontend.by_node.iter().map(|(node, backends)| {
        (format!("ip saddr {{ {}, {} }} ip daddr {SERVICE_CIDR}", node.address(), node.pod_cidr()), backends)
    });
    let external = frontend.external.iter();
    let external = external
        .map(|(node, backends)| (format!("ip saddr != {} ip daddr {}", node.pod_cidr(), node.address()), backends));
    for (clients, backends) in internal.chain(external) {
        rules.extend(choice(table, &name, frontend, backends).iter().map(|rule| format!("{clients} {rule}")));
    }
    rules.extend(choice(table, &name, frontend, &frontend.backends));
    let mut comment = frontend.name.clone();
    comment.truncate(COMMENT_LIMIT);
    table.chain(&name, rules.iter().map(|rule| format!("{rule} comment \"{comment}\"")).collect())
}

/// The rules that send a connection to one of `backends`. Adds the sets that they need, with names that begin with
/// `prefix`.
fn choice(table: &mut Table, prefix: &str, frontend: &Frontend, backends: &[SocketAddrV4]) -> Vec<String> {
    if backends.is_empty() {
        return vec!["drop".to_owned()];
    }
    let protocol = frontend.protocol;
    let Some(seconds) = frontend.affinity else {
        let targets =
            backends.iter().enumerate().map(|(n, backend)| format!("{n} : {} . {}", backend.ip(), backend.port()));
        let count = backends.len();
        let targets = targets.collect::<Vec<String>>().join(", ");
        return vec![format!("meta l4proto {protocol} dnat ip to numgen random mod {count} map {{ {targets} }}")];
    };
    let mut returning = Vec::new();
    let mut new = Vec::new();
    for (n, backend) in backends.iter().enumerate() {
        let clients = format!("{prefix}-clients-{}-{}", backend.ip(), backend.port());
        table.set(clients.clone(), "ipv4_addr\n\t\tflags dynamic,timeout", []);
        let send =
            format!("update @{clients} {{ ip saddr timeout {seconds}s }} meta l4proto {protocol} dnat ip to {backend}");
        returning.push(format!("ip saddr @{clients} {send}"));
        new.push(format!("numgen random mod {} 0 {send}", backends.len() - n));
    }
    [returning, new].concat()
}

fn hooks() -> String {
    format!(
        "\tchain dispatch {{
\t\tip daddr . meta l4proto . th dport vmap @cluster-ports
\t\tip daddr {NODE_CIDR} meta l4proto . th dport vmap @node-ports
\t}}
\tchain prerouting {{
\t\ttype nat hook prerouting priority -100
\t\tjump dispatch
\t}}
\tchain output {{
\t\ttype nat hook output priority -100
\t\tjump dispatch
\t}}
\tchain postrouting {{
\t\ttype nat hook postrouting priority 100
\t\tct status dnat snat to ip saddr . ip daddr map @hairpins
\t}}
\tchain unserved {{
\t\tip daddr @cluster-ips reject
\t\tip daddr {SERVICE_CIDR} drop
\t}}
\tchain unserved-forward {{
\t\ttype filter hook forward priority 0
\t\toif \"lo\" ip daddr {POD_CIDR} reject with icmp type host-unreachable
\t\tct state new jump unserved
\t}}
\tchain unserved-output {{
\t\ttype filter hook output priority 0
\t\tip daddr @cluster-ips meta l4proto tcp ct state new reject with tcp reset
\t\tct state new jump unserved
\t}}
"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frontend(backends: &[(u8, u16)]) -> Frontend {
        let backend = |(host, port): &(u8, u16)| SocketAddrV4::new(Ipv4Addr::new(10, 244, 2, *host), *port);
        Frontend {
            name: "ns/web:80".into(),
            cluster_ips: vec![Ipv4Addr::new(10, 96, 0, 20)],
            external_ips: Vec::new(),
            protocol: "tcp",
            port: 80,
            node_port: Some(30080),
            affinity: None,
            by_node: [].into(),
            external: [].into(),
            serving: Vec::new(),
            backends: backends.iter().map(backend).collect(),
        }
    }

    #[test]
    fn a_service_leads_to_each_of_its_endpoints() {
        let text = table(&[frontend(&[(2, 8080), (3, 8080)])]).render();
        for line in [
            "elements = { 10.96.0.20 . tcp . 80 : goto svc-10.96.0.20-tcp-80-",
            "elements = { tcp . 30080 : goto svc-10.96.0.20-tcp-80-",
            "dnat ip to numgen random mod 2 map { 0 : 10.244.2.2 . 8080, 1 : 10.244.2.3 . 8080 } comment \"ns/web:80\"",
            "10.244.2.2 . 10.244.2.2 : 10.200.0.2",
        ] {
            assert!(text.contains(line), "{line} is not in\n{text}");
        }
    }

    #[test]
    fn a_service_without_endpoints_is_refused() {
        let text = table(&[frontend(&[])]).render();
        assert!(!text.contains("svc-"), "{text}");
        assert!(text.contains("elements = { 10.96.0.20 }"), "{text}");
    }
}
