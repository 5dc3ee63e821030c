//! What a fault does and to what, in the imperative.

use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::fault::{Defect, Effect, FaultDescription, Outage, Party, TrafficFault};

/// As in `kill shop/db-0 redis and keep it down`.
pub fn fault(description: &FaultDescription) -> String {
    use FaultDescription as D;
    match description {
        D::HoldContainer { namespace, pod, container } => {
            format!("kill {namespace}/{pod} {container} and keep it down")
        }
        D::NodeOutage { nodes, outage } => {
            let verb = match outage {
                Outage::Stop => "stop",
                Outage::Freeze => "freeze",
                Outage::Disconnect => "disconnect",
            };
            format!("{verb} {}", nodes.join(" and "))
        }
        D::ApiOutage { pods } if pods.is_empty() => "stop the API server".to_owned(),
        D::ApiOutage { pods } => format!("force-delete {} and stop the API server", pods.join(", ")),
        D::ControlPlaneOutage { nodes } => format!("kill etcd and the control plane on {}", nodes.join(" and ")),
        D::LoseControlPlaneData => "kill the whole control plane and delete the data of its etcd".to_owned(),
        D::ShapeNode { node, effect } => disturb(&format!("the egress traffic of {node}"), *effect),
        D::Cordon { node } => format!("cordon {node}"),
        D::Traffic(TrafficFault { from, to, both_ways, ports, effect }) => {
            let (from, to) = (parties(from), parties(to));
            let ends = if *both_ways { format!("between {from} and {to}") } else { format!("from {from} to {to}") };
            disturb(&format!("the traffic {ends}{}", on_ports(ports)), *effect)
        }
        D::LoseVolumes { namespace, stateful_set } => format!("delete the volumes of {namespace}/{stateful_set}"),
        D::Wipe { store } => format!("delete everything in {store}"),
        D::Policy { namespace, policy } => format!("deny traffic with NetworkPolicy {namespace}/{policy}"),
        D::SmallVolume { namespace, job } => format!("let {namespace}/{job} write to a volume that is too small"),
        D::CutFile { namespace, claim, path, damage } => {
            let place = format!("{path} on {namespace}/{claim}");
            match damage {
                Damage::Half => format!("cut {place} in half"),
                Damage::Empty => format!("empty {place}"),
                Damage::LastByte => format!("change the last byte of {place}"),
            }
        }
        D::RollingRestart { workloads } => format!("restart {}", workloads.join(", ")),
        D::KillPods { pods } => format!("force-delete {}", pods.join(", ")),
        D::FailingRelease { deployments, defect } => {
            let what = match defect {
                Defect::Image => "whose image cannot be pulled",
                Defect::Program => "without a program",
                Defect::Settings => "without its settings",
                Defect::Unnoticed => "that starts but is faulty",
            };
            format!("roll out a release of {} {what}", deployments.join(", "))
        }
        D::InterruptedMigration { workload } => format!("kill the migration by {workload} when half done"),
        D::FailingMigration { workload } => format!("roll out a migration by {workload} that fails when half done"),
        D::Mistake { object_kind, namespace, name } => {
            format!("give fields of {object_kind} {namespace}/{name} wrong values")
        }
        D::Upgrade { workloads } => format!("roll out the release of {}", workloads.join(", ")),
        D::Commands { headings } => format!("run the documented commands of {}", headings.join(", ")),
        D::LoadPods { workload, percent } => {
            format!("simulate that pods of {workload} use {percent} % of their CPU requests")
        }
        D::Recorded(text) => text.clone(),
    }
}

fn disturb(traffic: &str, effect: Effect) -> String {
    match effect {
        Effect::Cut => format!("cut {traffic}"),
        Effect::Loss { percent } => format!("drop {percent} % of {traffic}"),
        Effect::Rate { kilobytes_per_second } => format!("limit {traffic} to {kilobytes_per_second} kB/s"),
        Effect::Delay { ms, jitter_ms: 0 } => format!("delay {traffic} by {ms} ms"),
        Effect::Delay { ms, jitter_ms } => format!("delay {traffic} by {ms} ± {jitter_ms} ms"),
    }
}

fn parties(parties: &[Party]) -> String {
    parties.iter().map(Party::to_string).collect::<Vec<_>>().join(", ")
}

fn on_ports(ports: &[u16]) -> String {
    match ports {
        [] => String::new(),
        [port] => format!(" on port {port}"),
        _ => format!(" on ports {}", ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn recorded_faults_read_as_what_they_do() {
        for (recorded, expected) in [
            (
                json!({"kind": "hold-container", "namespace": "n", "pod": "db-0", "container": "redis"}),
                "kill n/db-0 redis and keep it down",
            ),
            (json!({"kind": "node-outage", "nodes": ["a", "b"], "outage": "freeze"}), "freeze a and b"),
            (json!({"kind": "api-outage", "pods": []}), "stop the API server"),
            (json!({"kind": "api-outage", "pods": ["a"]}), "force-delete a and stop the API server"),
            (json!({"kind": "kill-pods", "pods": ["a", "b"]}), "force-delete a, b"),
            (
                json!({"kind": "shape-node", "node": "a", "effect": {"kind": "delay", "ms": 50, "jitter_ms": 5}}),
                "delay the egress traffic of a by 50 ± 5 ms",
            ),
            (
                json!({"kind": "traffic", "from": [{"kind": "pod", "namespace": "n", "name": "a"}],
                    "to": [{"kind": "node", "name": "b"}], "both_ways": true, "ports": [80, 81],
                    "effect": {"kind": "cut"}}),
                "cut the traffic between n/a and node b on ports 80, 81",
            ),
            (
                json!({"kind": "traffic", "from": [{"kind": "node", "name": "a"}],
                    "to": [{"kind": "address", "address": "10.0.0.0/8"}], "both_ways": false, "ports": [],
                    "effect": {"kind": "loss", "percent": 5}}),
                "drop 5 % of the traffic from node a to 10.0.0.0/8",
            ),
            (
                json!({"kind": "cut-file", "namespace": "n", "claim": "c", "path": "dump", "damage": "last-byte"}),
                "change the last byte of dump on n/c",
            ),
            (
                json!({"kind": "failing-release", "deployments": ["web"], "defect": "settings"}),
                "roll out a release of web without its settings",
            ),
            (
                json!({"kind": "mistake", "object_kind": "Service", "namespace": "n", "name": "web"}),
                "give fields of Service n/web wrong values",
            ),
            (json!("delete without notice a"), "delete without notice a"),
        ] {
            let description: FaultDescription = serde_json::from_value(recorded.clone()).unwrap();
            assert_eq!(fault(&description), expected);
            assert_eq!(serde_json::to_value(&description).unwrap(), recorded);
        }
    }
}
