//! Translates a fault to nftables rules. Each fault has its own table, with the counters `seen` and `dropped`.

use crate::fault::{Counters, Effect, TrafficFault};
use serde_json::Value;

/// The declaration of the counters that the rules below use.
pub const COUNTERS: &str = "\tcounter seen {}\n\tcounter dropped {}\n";

/// The rules that drop the fault's packets. `addresses` is an nftables match that selects them, such as `ip saddr
/// 10.0.0.1`.
///
/// A delay drops nothing and has no rules here.
pub fn drops(fault: &TrafficFault, addresses: &str) -> Vec<String> {
    let share = match fault.effect {
        Effect::Partition => String::new(),
        Effect::Loss { percent } => format!("numgen random mod 100 < {percent} "),
        Effect::Refuse | Effect::Reset => return rejections(fault, addresses),
        Effect::Delay { .. } => return vec![],
    };
    let rule = |ports| format!("{addresses} {ports}counter name seen {share}counter name dropped drop");
    ports(fault).into_iter().map(rule).collect()
}

/// The rules that reset or refuse connections. An nftables `reject` resets only the sender of a packet. To reset both
/// ends, the rules let the client's data pass and reject the server's reply. The server's kernel then answers the
/// client's retransmission with a reset of its own.
fn rejections(fault: &TrafficFault, addresses: &str) -> Vec<String> {
    const RESET: &str = "reject with tcp reset";
    let ports = port_set(fault);
    let passing = if fault.both_ways { "syn | rst | psh | fin" } else { "syn | rst" };
    let mut rules = vec![(format!("tcp dport {ports} tcp flags & ({passing}) == 0"), RESET)];
    if fault.both_ways {
        rules.push((format!("tcp sport {ports} tcp flags & (syn | rst) == 0"), RESET));
    }
    if fault.effect == Effect::Refuse {
        rules.push((format!("tcp dport {ports} tcp flags & (syn | ack) == syn"), RESET));
        rules.push((format!("udp dport {ports}"), "reject"));
    }
    let rule = |(packets, answer)| format!("{addresses} {packets} counter name seen counter name dropped {answer}");
    rules.into_iter().map(rule).collect()
}

fn port_set(fault: &TrafficFault) -> String {
    format!("{{ {} }}", fault.ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", "))
}

/// The nftables matches for the fault's ports, each with a trailing space. With `both_ways`, source ports match too.
pub fn ports(fault: &TrafficFault) -> Vec<String> {
    if fault.ports.is_empty() {
        return vec![String::new()];
    }
    let ports = port_set(fault);
    let ends: &[&str] = if fault.both_ways { &["dport", "sport"] } else { &["dport"] };
    ends.iter().map(|end| format!("meta l4proto {{ tcp, udp, sctp }} th {end} {ports} ")).collect()
}

/// Reads the answer of `nft --json list counters`.
pub fn read_counters(answer: &Value) -> Counters {
    let count = |name: &str| {
        let counters = answer["nftables"].as_array().into_iter().flatten().filter_map(|entry| entry.get("counter"));
        counters.filter(|counter| counter["name"] == name).filter_map(|counter| counter["packets"].as_u64()).sum()
    };
    Counters { seen: count("seen"), dropped: count("dropped"), delayed: 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fault(both_ways: bool, ports: &[u16], effect: Effect) -> TrafficFault {
        TrafficFault { from: vec![], to: vec![], both_ways, ports: ports.to_vec(), effect }
    }

    #[test]
    fn each_effect_has_its_rules() {
        let l4 = "meta l4proto { tcp, udp, sctp }";
        for (fault, expected) in [
            (fault(true, &[], Effect::Partition), vec!["A counter name seen counter name dropped drop".to_owned()]),
            (
                fault(false, &[80, 81], Effect::Partition),
                vec![format!("A {l4} th dport {{ 80, 81 }} counter name seen counter name dropped drop")],
            ),
            (
                fault(true, &[80], Effect::Loss { percent: 5 }),
                ["dport", "sport"]
                    .map(|end| {
                        format!(
                            "A {l4} th {end} {{ 80 }} counter name seen numgen random mod 100 < 5 counter \
                             name dropped drop"
                        )
                    })
                    .to_vec(),
            ),
            (fault(false, &[], Effect::Delay { ms: 9 }), vec![]),
        ] {
            assert_eq!(drops(&fault, "A"), expected);
        }
    }

    #[test]
    fn counters_are_read_by_name() {
        let answer = serde_json::json!({"nftables": [
            {"metainfo": {}},
            {"counter": {"name": "seen", "packets": 7, "bytes": 1}},
            {"counter": {"name": "dropped", "packets": 3, "bytes": 1}},
        ]});
        assert_eq!(read_counters(&answer), Counters { seen: 7, dropped: 3, delayed: 0 });
    }
}
