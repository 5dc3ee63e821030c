//! Builds the nftables table for compiled policies.
//!
//! Packets between pods and nodes pass the `forward` hook. Packets for an address in the cluster's namespace (the API
//! server, DNS, an external host) pass `input`. Packets from those addresses pass `output`, where policies apply only
//! to the control plane's connections to pods.
//! The rules see the address of a Service's endpoint, not of the Service, because DNAT happens before these hooks.
//!
//! The rules evaluate every packet from the side that opened a connection, so a change of policies also affects
//! established connections. Replies always pass.
//!
//! Traffic of a pod that is missing from the `egress` and `ingress` verdict maps is dropped.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use super::model::Protocol;
use super::rules::{Allow, Chain, Direction, PortRange, Rules};
use crate::address::{CONTROL_PLANE, POD_CIDR};
use crate::faults::nft::pass_returning;
use crate::nft::table::Table;

/// The table that belongs to policies.
pub const TABLE: &str = "policies";

/// nft refuses longer comments.
const COMMENT_LIMIT: usize = 120;

/// The table for these rules.
pub fn table(rules: &Rules) -> Table {
    let mut table = Table::new(TABLE, hooks());
    let names: Vec<String> = rules.chains.iter().map(|chain| add_chain(&mut table, chain)).collect();
    table.set("always", "ipv4_addr . ipv4_addr", rules.always.iter().map(|(from, to)| format!("{from} . {to}")));
    // The verdict maps for packets from a pod and to a pod.
    for (name, restricted, open) in [("egress", &rules.egress, "goto arrive"), ("ingress", &rules.ingress, "accept")] {
        let verdict = |pod: &Ipv4Addr| match restricted.get(pod) {
            Some(place) => format!("goto {}", names[*place]),
            None => open.to_owned(),
        };
        table.map(name, "ipv4_addr : verdict", rules.known.iter().map(|pod| (pod.to_string(), verdict(pod))));
    }
    table
}

fn add_chain(table: &mut Table, chain: &Chain) -> String {
    let (direction, side, pass) = match chain.direction {
        Direction::Ingress => ("ingress", "saddr", "accept"),
        Direction::Egress => ("egress", "daddr", "goto arrive"),
    };
    let mut rules: Vec<String> = chain.allows.iter().flat_map(|allow| rules_for(table, allow, side, pass)).collect();
    rules.extend(chain.refuses.iter().flat_map(|refused| rules_for(table, refused, side, "reject")));
    rules.push("drop".to_owned());
    table.chain(direction, rules)
}

/// Renders `allow` as one nftables rule for each protocol. `side` is the address to match against the peers (`saddr` or
/// `daddr`), and `pass` is the verdict.
fn rules_for(table: &mut Table, allow: &Allow, side: &str, pass: &str) -> Vec<String> {
    let peers = allow.peers.as_ref().map_or_else(String::new, |peers| {
        let name = table.ranges("peers", peers.texts());
        format!("ip {side} @{name} ")
    });
    let mut comment = allow.policy.clone();
    comment.truncate(COMMENT_LIMIT);
    ports(allow).into_iter().map(|ports| format!("{peers}{ports}{pass} comment \"{comment}\"")).collect()
}

/// Returns one nftables match for each protocol, or a single empty match if all ports are allowed.
fn ports(allow: &Allow) -> Vec<String> {
    let Some(ranges) = &allow.ports else { return vec![String::new()] };
    let mut by_protocol: BTreeMap<Protocol, Vec<String>> = BTreeMap::new();
    for PortRange { protocol, first, last } in ranges {
        let ports = by_protocol.entry(*protocol).or_default();
        match (first, last) {
            (0, &u16::MAX) => {}
            (first, last) if first == last => ports.push(first.to_string()),
            (first, last) => ports.push(format!("{first}-{last}")),
        }
    }
    let matches = by_protocol.into_iter().map(|(protocol, ports)| match ports.is_empty() {
        true => format!("meta l4proto {} ", protocol.name()),
        false => format!("{} dport {{ {} }} ", protocol.name(), ports.join(", ")),
    });
    matches.collect()
}

fn hooks() -> String {
    format!(
        "\tchain arrive {{
\t\tip daddr != {POD_CIDR} accept
\t\tip daddr vmap @ingress
\t\tdrop
\t}}
\tchain judge {{
\t\tct state established ct direction reply accept
\t\tct state related accept
\t\tip saddr . ip daddr @always accept
\t\tip saddr != {POD_CIDR} goto arrive
\t\tip saddr vmap @egress
\t\tdrop
\t}}
\tchain forward {{
\t\ttype filter hook forward priority 10
\t\t{}
\t\tjump judge
\t}}
\tchain input {{
\t\ttype filter hook input priority 10
\t\tiif != \"lo\" jump judge
\t}}
\tchain output {{
\t\ttype filter hook output priority 10
\t\tip saddr {CONTROL_PLANE} ip daddr {POD_CIDR} jump judge
\t}}
",
        pass_returning()
    )
}
