//! Builds the nftables table for a set of frontends (Service ports).
//!
//! A verdict map sends each new connection for a ClusterIP and port, or for a node port, to the chain of its Service.
//! That chain picks an endpoint at random, or by the client's address if the Service has session affinity. A pod that
//! reaches itself through a Service gets its node's address as the source, so that the reply passes these rules again.
//!
//! Other packets for the Service range are handled as kube-proxy does. They are refused if the address belongs to a
//! Service, which means that the port has no endpoints or is not a port of that Service. Otherwise they are dropped.
//!
//! Outdated rules may still route to a deleted pod. The client then gets an ICMP error at once.

use std::net::Ipv4Addr;

use super::frontends::Frontend;
use crate::address::{NODE_CIDR, NodeIndex, POD_CIDR, SERVICE_CIDR};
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
        f.cluster_ips.iter().map(move |ip| (format!("{ip} . {} . {}", f.protocol, f.port), verdict.clone()))
    });
    table.map("cluster-ports", "ipv4_addr . inet_proto . inet_service : verdict", cluster_ports);
    let node_ports =
        open.iter().filter_map(|(f, verdict)| Some((format!("{} . {}", f.protocol, f.node_port?), verdict.clone())));
    table.map("node-ports", "inet_proto . inet_service : verdict", node_ports);
    let cluster_ips = frontends.iter().flat_map(|f| &f.cluster_ips).map(Ipv4Addr::to_string);
    table.set("cluster-ips", "ipv4_addr", cluster_ips);
    let hairpins = open.iter().flat_map(|(f, _)| &f.backends).filter_map(|backend| {
        let ip = backend.address;
        Some((format!("{ip} . {ip}"), NodeIndex::from_pod_address(ip)?.address().to_string()))
    });
    table.map("hairpins", "ipv4_addr . ipv4_addr : ipv4_addr", hairpins);
    table
}

/// Adds the chain that picks an endpoint, and returns its name. The name contains the Service's first ClusterIP, which
/// is unique.
fn add_chain(table: &mut Table, frontend: &Frontend) -> String {
    let address = frontend.cluster_ips.first().copied().unwrap_or(Ipv4Addr::UNSPECIFIED);
    let count = frontend.backends.len();
    let choice = if frontend.sticky { "jhash ip saddr" } else { "numgen random" };
    let targets = frontend.backends.iter().enumerate().map(|(n, b)| format!("{n} : {} . {}", b.address, b.port));
    let targets: Vec<String> = targets.collect();
    let mut comment = frontend.name.clone();
    comment.truncate(COMMENT_LIMIT);
    let rule = format!(
        "meta l4proto {} dnat ip to {choice} mod {count} map {{ {} }} comment \"{comment}\"",
        frontend.protocol,
        targets.join(", "),
    );
    table.chain(&format!("svc-{address}-{}-{}", frontend.protocol, frontend.port), vec![rule])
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
    use crate::services::frontends::Backend;

    fn frontend(backends: &[(u8, u16)]) -> Frontend {
        let backend = |(host, port): &(u8, u16)| Backend { address: Ipv4Addr::new(10, 244, 2, *host), port: *port };
        Frontend {
            name: "ns/web:80".into(),
            cluster_ips: vec![Ipv4Addr::new(10, 96, 0, 20)],
            protocol: "tcp",
            port: 80,
            node_port: Some(30080),
            sticky: false,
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

    #[test]
    fn sticky_services_choose_by_the_clients_address() {
        let text = table(&[Frontend { sticky: true, ..frontend(&[(2, 80), (3, 80)]) }]).render();
        assert!(text.contains("dnat ip to jhash ip saddr mod 2 map"), "{text}");
    }
}
