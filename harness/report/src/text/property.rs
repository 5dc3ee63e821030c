//! Text for properties that are not as promised.

use super::words::list;
use gauntlet_core::finding::{PropertyDifference, PropertyValue};

/// `replicas: 2, promised 3`
pub fn difference(PropertyDifference { property, expected, found }: &PropertyDifference) -> String {
    format!("{property}: {}, promised {}", phrase(found), phrase(expected))
}

fn phrase(value: &PropertyValue) -> String {
    match value {
        PropertyValue::Literal(literal) => literal.clone(),
        PropertyValue::Present => "to exist".to_owned(),
        PropertyValue::Absent => "nothing".to_owned(),
        PropertyValue::Empty => "none".to_owned(),
        PropertyValue::InOverlay { overlay } => format!("in {overlay}"),
        PropertyValue::OnlyInOverlays { overlays } => format!("only in {}", list(overlays)),
        PropertyValue::PodsOf { workload } => format!("to select pods of {workload}"),
        PropertyValue::ServiceOf { workload, port } => format!("to select a Service of {workload} with port {port}"),
        PropertyValue::NotSelected => "no match".to_owned(),
        PropertyValue::UsedBy { kinds } => format!("to be used by some {}", kinds.join(" or ")),
        PropertyValue::Unused => "nothing uses it".to_owned(),
        PropertyValue::Listed => "to be listed".to_owned(),
        PropertyValue::NotListed => "referenced by a pod but not listed".to_owned(),
        PropertyValue::SecretReference => "a reference to a Secret".to_owned(),
        PropertyValue::PlainText => "in plain text".to_owned(),
        PropertyValue::AntiAffinity => "anti-affinity by node".to_owned(),
        PropertyValue::FitsOnNodes { count, cpu, memory } => {
            format!("to fit on {count} nodes with {cpu} CPUs and {memory}")
        }
        PropertyValue::Unschedulable { workloads } => format!("insufficient capacity for {}", workloads.join(", ")),
        PropertyValue::FitsOnDisk { size } => format!("at most {size}, the disk of a node"),
        PropertyValue::Allowed => "allowed".to_owned(),
        PropertyValue::NotAllowed => "not allowed".to_owned(),
        PropertyValue::ReadOnly => "read-only".to_owned(),
        PropertyValue::Writable => "writable".to_owned(),
        PropertyValue::Mounted { path: None } => "mounted".to_owned(),
        PropertyValue::Mounted { path: Some(path) } => format!("mounted at {path}"),
        PropertyValue::NotMounted => "not mounted".to_owned(),
        PropertyValue::NotRoot => "not root".to_owned(),
        PropertyValue::Without { capabilities } => format!("without {}", capabilities.join(", ")),
        PropertyValue::OfProcess { value, id, name } => format!("{} (process {id}, {name})", phrase(value)),
        PropertyValue::Served { status, pods } => response("served", *status, pods),
        PropertyValue::Refused { status, pods } => response("refused", *status, pods),
        PropertyValue::Trusted => "valid and signed by the authority that clients know".to_owned(),
        PropertyValue::NotTrusted { message, pods } => format!("{message} ({})", pods.join(", ")),
    }
}

fn response(verb: &str, status: Option<u16>, pods: &[String]) -> String {
    let status = status.map_or(String::new(), |status| format!(" with status {status}"));
    let pods = if pods.is_empty() { String::new() } else { format!(" by {}", pods.join(", ")) };
    format!("{verb}{status}{pods}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use PropertyValue::*;

    #[test]
    fn difference_has_the_observed_value_before_the_promised_one() {
        let names = |names: &[&str]| -> Vec<String> { names.iter().map(|name| (*name).to_owned()).collect() };
        let of_process = |value| OfProcess { value: Box::new(value), id: 7, name: "server".into() };
        let cases: Vec<(PropertyValue, PropertyValue, &str)> = vec![
            ("2".into(), "3".into(), "2, promised 3"),
            (Absent, Present, "nothing, promised to exist"),
            ("a, b".into(), Empty, "a, b, promised none"),
            (
                InOverlay { overlay: "production".into() },
                OnlyInOverlays { overlays: names(&["base", "local"]) },
                "in production, promised only in base and local",
            ),
            (NotSelected, PodsOf { workload: "web".into() }, "no match, promised to select pods of web"),
            (
                NotSelected,
                ServiceOf { workload: "web".into(), port: 80 },
                "no match, promised to select a Service of web with port 80",
            ),
            (
                Unused,
                UsedBy { kinds: names(&["pod", "Ingress"]) },
                "nothing uses it, promised to be used by some pod or Ingress",
            ),
            (NotListed, Listed, "referenced by a pod but not listed, promised to be listed"),
            (PlainText, SecretReference, "in plain text, promised a reference to a Secret"),
            (Absent, AntiAffinity, "nothing, promised anti-affinity by node"),
            (
                Unschedulable { workloads: names(&["db", "web"]) },
                FitsOnNodes { count: 3, cpu: "4".into(), memory: "8Gi".into() },
                "insufficient capacity for db, web, promised to fit on 3 nodes with 4 CPUs and 8Gi",
            ),
            ("2Ti".into(), FitsOnDisk { size: "1Ti".into() }, "2Ti, promised at most 1Ti, the disk of a node"),
            (of_process(Allowed), NotAllowed, "allowed (process 7, server), promised not allowed"),
            (of_process("root".into()), NotRoot, "root (process 7, server), promised not root"),
            ("KILL".into(), Without { capabilities: names(&["KILL", "BPF"]) }, "KILL, promised without KILL, BPF"),
            (Writable, ReadOnly, "writable, promised read-only"),
            (Mounted { path: Some("/token".into()) }, NotMounted, "mounted at /token, promised not mounted"),
            (NotMounted, Mounted { path: None }, "not mounted, promised mounted"),
            (
                Served { status: None, pods: names(&["a", "b"]) },
                PropertyValue::REFUSED,
                "served by a, b, promised refused",
            ),
            (
                Refused { status: Some(401), pods: names(&["a"]) },
                PropertyValue::SERVED,
                "refused with status 401 by a, promised served",
            ),
            (
                NotTrusted { message: "it has expired".into(), pods: names(&["a"]) },
                Trusted,
                "it has expired (a), promised valid and signed by the authority that clients know",
            ),
        ];
        for (found, expected, text) in cases {
            assert_eq!(difference(&PropertyDifference::new("p", expected, found)), format!("p: {text}"));
        }
    }
}
