//! The nftables table of a fault.

use std::fmt::Write;

use embedded_traffic::{Effect, TrafficFault, rules};

use super::Sides;
use super::delay::{PREFIX, device};
use crate::address::POD_CIDR;
use crate::address_set::Addresses;
use crate::nft::{replace_table, set};

/// The table that belongs to a fault.
pub fn table(name: &str) -> String {
    format!("fault-{name}")
}

/// The rule that accepts packets that come back from a delay fault's device. They were already filtered before their
/// delay.
pub(crate) fn pass_returning() -> String {
    format!("iifname \"{PREFIX}*\" accept")
}

/// Renders the whole table, which replaces an existing one when loaded. `detour` is set for a delay, and is the number
/// of its device.
pub(crate) fn render(name: &str, fault: &TrafficFault, sides: &Sides, detour: Option<u16>) -> String {
    let mut text = replace_table(&table(name));
    for (name, addresses) in [("from", &sides.from), ("to", &sides.to)] {
        set(&mut text, &format!("set {name}"), "ipv4_addr\n\t\tflags interval", addresses.texts());
    }
    text.push_str(rules::COUNTERS);
    if fault.effect == Effect::Partition {
        add_unanswered(&mut text);
    }
    text.push_str("\tchain judge {\n");
    add_rules(&mut text, fault, "ip saddr @from ip daddr @to", detour);
    if fault.both_ways {
        add_rules(&mut text, fault, "ip saddr @to ip daddr @from", detour);
    }
    text.push_str("\t}\n");
    // Priority -50 is after DNAT for Services, and before the policies accept the replies of established connections. A
    // delay uses `prerouting`, because its mark must be set before the packet is routed.
    let hooks: &[&str] = if detour.is_some() { &["prerouting"] } else { &["forward", "input", "output"] };
    for hook in hooks {
        let pass = if *hook == "output" { String::new() } else { format!("\t\t{}\n", pass_returning()) };
        let _ =
            writeln!(text, "\tchain {hook} {{\n\t\ttype filter hook {hook} priority -50\n{pass}\t\tjump judge\n\t}}");
    }
    if let Some(device) = detour.map(device::name) {
        let _ = writeln!(text, "\tchain returning {{\n\t\ttype filter hook prerouting priority -300");
        let _ = writeln!(text, "\t\tiifname \"{device}\" notrack\n\t}}");
    }
    text.push_str("}\n");
    text
}

/// Adds the set and the chains that keep a TCP connection attempt unanswered once a Service has routed it to a pod
/// behind a network partition, even if the Service later gets other endpoints.
///
/// On a real cluster, conntrack on the client's node sends retransmitted SYNs to the pod that was chosen first, for two
/// minutes (`nf_conntrack_tcp_timeout_syn_sent`). Here all nodes share one conntrack table, which keeps no entry for a
/// dropped packet, so the Service would choose an endpoint again for each retransmission. The set `unanswered`
/// therefore remembers such connections, and their packets are dropped before they reach the rules of Services.
fn add_unanswered(text: &mut String) {
    let key = "ipv4_addr . inet_service . ipv4_addr . inet_service";
    let _ = writeln!(text, "\tset unanswered {{\n\t\ttype {key}\n\t\tflags dynamic, timeout\n\t\ttimeout 2m\n\t}}");
    for hook in ["prerouting", "output"] {
        let _ = writeln!(text, "\tchain unanswered-{hook} {{\n\t\ttype filter hook {hook} priority -150");
        let connection = "ip saddr . tcp sport . ip daddr . tcp dport";
        let _ = writeln!(text, "\t\tct state new {connection} @unanswered drop\n\t}}");
    }
}

/// The rules that fill the set of [`add_unanswered`].
fn remember_unanswered(fault: &TrafficFault, parties: &str) -> Vec<String> {
    let connection = "ct original ip saddr . ct original proto-src . ct original ip daddr . ct original proto-dst";
    let is_opened = "meta l4proto tcp ct state new ct status dnat";
    let rule = |ports| format!("{is_opened} {parties} {ports}add @unanswered {{ {connection} }}");
    rules::ports(fault).into_iter().filter(|_| fault.effect == Effect::Partition).map(rule).collect()
}

/// Returns the nftables script that replaces the addresses in a fault's `from` and `to` sets, and keeps its counters.
pub fn update(name: &str, sides: &Sides) -> String {
    let table = table(name);
    let mut text = String::new();
    let mut replace = |set: &str, addresses: &Addresses| {
        let _ = writeln!(text, "flush set ip {table} {set}");
        if !addresses.is_empty() {
            let elements: Vec<String> = addresses.texts().collect();
            let _ = writeln!(text, "add element ip {table} {set} {{ {} }}", elements.join(", "));
        }
    };
    replace("from", &sides.from);
    replace("to", &sides.to);
    text
}

/// Returns the nftables script that removes a fault's table. The script also succeeds if the table does not exist.
pub fn remove(name: &str) -> String {
    let table = table(name);
    format!("table ip {table} {{\n}}\ndelete table ip {table}\n")
}

fn add_rules(text: &mut String, fault: &TrafficFault, parties: &str, detour: Option<u16>) {
    let rules = match detour.map(device::mark) {
        None => [remember_unanswered(fault, parties), rules::drops(fault, parties)].concat(),
        Some(mark) => {
            let pods = format!("ip saddr {POD_CIDR} ip daddr {POD_CIDR}");
            let rule = |ports| format!("{parties} {pods} {ports}counter name seen meta mark set {mark:#x}");
            rules::ports(fault).into_iter().map(rule).collect()
        }
    };
    for rule in rules {
        let _ = writeln!(text, "\t\t{rule}");
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    fn fault(both_ways: bool, ports: &[u16], effect: Effect) -> TrafficFault {
        TrafficFault { from: vec![], to: vec![], both_ways, ports: ports.to_vec(), effect }
    }

    #[test]
    fn each_direction_has_its_own_parties() {
        let text = render("x", &fault(true, &[], Effect::Partition), &Sides::default(), None);
        let rules: Vec<&str> = text.lines().map(str::trim).filter(|line| line.starts_with("ip saddr")).collect();
        let drops = |addresses| format!("{addresses} counter name seen counter name dropped drop");
        assert_eq!(rules, ["ip saddr @from ip daddr @to", "ip saddr @to ip daddr @from"].map(drops));
        assert!(text.contains("table ip fault-x {"), "{text}");
    }

    #[test]
    fn delayed_packets_are_marked_on_their_way_out_and_left_alone_on_their_way_back() {
        let fault = fault(false, &[80], Effect::Delay { ms: 9 });
        let text = render("x", &fault, &Sides::default(), Some(7));
        let pods = "ip saddr 10.244.0.0/16 ip daddr 10.244.0.0/16";
        let ports = "meta l4proto { tcp, udp, sctp } th dport { 80 }";
        for expected in [
            format!("ip saddr @from ip daddr @to {pods} {ports} counter name seen meta mark set 0x44000007"),
            "type filter hook prerouting priority -50\n\t\tiifname \"delay*\" accept\n\t\tjump judge".into(),
            "iifname \"delay7\" notrack".into(),
        ] {
            assert!(text.contains(&expected), "{expected} is not in {text}");
        }
        assert!(!text.contains("forward"), "{text}");
    }

    #[test]
    fn parties_are_replaced_without_the_counters() {
        let from = std::iter::once(Ipv4Addr::new(10, 244, 1, 2)).collect();
        let text = update("x", &Sides { from, to: Addresses::default() });
        let lines =
            ["flush set ip fault-x from", "add element ip fault-x from { 10.244.1.2 }", "flush set ip fault-x to"];
        assert_eq!(text.lines().collect::<Vec<_>>(), lines);
    }
}
