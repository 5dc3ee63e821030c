//! Probes and hooks that use a port name that their container does not declare.

use super::Problem;
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS, STARTS};
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_manifests::workload::{PROBES, Workload};
use serde_json::Value;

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
            let Some((container, port)) = undeclared(container, port) else { continue };
            let about = format!("{container} {kind}");
            found.push((STARTS, Problem::new(about, MissingProbedPort { probe: kind.to_owned(), container, port })));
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
            let Some((container, port)) = undeclared(container, port) else { continue };
            let about = format!("{container} {kind}");
            found.push((breaks, Problem::new(about, MissingHookPort { hook: kind.to_owned(), container, port })));
        }
    }
    found
}

/// The names of the container and of the port, if `port` is a name that the container does not declare.
fn undeclared(container: &Value, port: Option<&str>) -> Option<(String, String)> {
    let name = port.filter(|name| name.parse::<u16>().is_err())?;
    let is_declared = list(container, "ports").any(|port| port["name"] == name);
    (!is_declared).then(|| (container["name"].as_str().unwrap_or_default().to_owned(), name.to_owned()))
}
