//! Records the connections that pods open, in two nftables sets. A connection is added to `tried` before the rules of
//! Services and NetworkPolicies can reject it, and to `passed` if it gets past those rules.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::net::SocketAddr;

use embedded_traffic::activity::Attempt;
use serde_json::Value;

use crate::address::POD_CIDR;
use crate::error::Result;
use crate::netns::NetNs;
use crate::nft;

const TABLE: &str = "attempts";
const WHAT: &str = "record the connections of pods";
const UDP: u8 = 17;

/// The name of each set, and the priority of the chains that fill it. These chains run just before and just after the
/// rules that reject connections, which have priority 0 for Services and 10 for NetworkPolicies.
const SETS: [(&str, i8); 2] = [("tried", -1), ("passed", 11)];

/// Starts to record. When a set is full, further connections are not recorded, but their packets still pass.
pub(crate) async fn record(namespace: &NetNs) -> Result<()> {
    let mut text = nft::replace_table(TABLE);
    for (set, priority) in SETS {
        let _ = writeln!(
            text,
            "set {set} {{ type ipv4_addr . ipv4_addr . inet_proto . inet_service; flags dynamic; size 65535; }}"
        );
        for hook in ["forward", "input"] {
            let _ = writeln!(
                text,
                "chain {set}-{hook} {{ type filter hook {hook} priority {priority}; jump note-{set}; }}"
            );
        }
        // Record only the SYN packet of a TCP connection. Otherwise a late reply on a closed connection would be
        // recorded as a new connection in the opposite direction.
        let _ = writeln!(text, "chain note-{set} {{");
        for first in ["tcp flags & (syn | ack) == syn", "meta l4proto udp"] {
            let key = "ip saddr . ip daddr . meta l4proto . th dport";
            let _ = writeln!(text, "ct state new ip saddr {POD_CIDR} {first} add @{set} {{ {key} }}");
        }
        text.push_str("}\n");
    }
    nft::load(namespace, WHAT, text + "}\n").await
}

pub async fn forget(namespace: &NetNs) -> Result<()> {
    nft::load(namespace, WHAT, SETS.map(|(set, _)| format!("flush set ip {TABLE} {set}\n")).concat()).await
}

pub async fn read(namespace: &NetNs) -> Result<Vec<Attempt>> {
    let command = ["--numeric-protocol", "list", "table", "ip", TABLE].map(str::to_owned).to_vec();
    let table = nft::query_json(namespace, WHAT, command).await?;
    let [tried, passed] = SETS.map(|(set, _)| elements(&table, set));
    Ok(tried.into_iter().map(|attempt| Attempt { has_passed: passed.contains(&attempt), ..attempt }).collect())
}

fn elements(table: &Value, name: &str) -> BTreeSet<Attempt> {
    let sets = table["nftables"].as_array().into_iter().flatten().map(|object| &object["set"]);
    let attempt = |element: &Value| {
        let (from, to, protocol, port): (_, _, u8, _) = serde_json::from_value(element["concat"].clone()).ok()?;
        Some(Attempt { from, to: SocketAddr::new(to, port), is_udp: protocol == UDP, has_passed: false })
    };
    sets.filter(|set| set["name"] == name)
        .filter_map(|set| set["elem"].as_array())
        .flatten()
        .filter_map(attempt)
        .collect()
}
