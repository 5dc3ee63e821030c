//! Probes and hooks that use a port name that their container does not declare.

use super::Problem;
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS, STARTS};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_manifests::workload::{PROBES, Workload};

findings! {
    MissingProbedPort { probe: String, container: String, port: String } = "missing-probed-port"
        => format!("the {probe} of container {container} uses port {port}, which the container does not expose");
    MissingHookPort { hook: String, container: String, port: String } = "missing-hook-port"
        => format!("the {hook} hook of container {container} uses port {port}, which the container does not expose");
}

/// Probes that use a port name that their container does not declare: they always fail.
pub(super) fn probes(workload: &Workload<'_>) -> Vec<(BuiltInCheck, Problem)> {
    let mut found = Vec::new();
    for container in workload.all_containers() {
        for kind in PROBES {
            let probe = &container[kind];
            let port = probe["httpGet"]["port"].as_str().or_else(|| probe["tcpSocket"]["port"].as_str());
            let port = port.filter(|name| name.parse::<u16>().is_err());
            if let Some(name) = port.filter(|name| !list(container, "ports").any(|port| port["name"] == **name)) {
                let container_name = container["name"].as_str().unwrap_or_default();
                let probe = kind.to_owned();
                let container = container_name.to_owned();
                let port = name.to_owned();
                let finding = Finding::from(MissingProbedPort { probe, container, port });
                found.push((STARTS, Problem::new(format!("{container_name} {kind}"), finding)));
            }
        }
    }
    found
}

/// Hooks that use a port name that their container does not declare. If `postStart` fails, the container is killed.
pub(super) fn hook_ports(workload: &Workload<'_>) -> Vec<(BuiltInCheck, Problem)> {
    let mut found = Vec::new();
    for container in workload.all_containers() {
        for (kind, breaks) in [("postStart", STARTS), ("preStop", REFERS)] {
            let port = container["lifecycle"][kind]["httpGet"]["port"].as_str();
            let port = port.filter(|name| name.parse::<u16>().is_err());
            if let Some(name) = port.filter(|name| !list(container, "ports").any(|port| port["name"] == **name)) {
                let container_name = container["name"].as_str().unwrap_or_default();
                let hook = kind.to_owned();
                let container = container_name.to_owned();
                let port = name.to_owned();
                let finding = Finding::from(MissingHookPort { hook, container, port });
                found.push((breaks, Problem::new(format!("{container_name} {kind}"), finding)));
            }
        }
    }
    found
}
