//! What a server of Redis or Sentinel needs from its manifests.

use super::recognition::{SENTINEL, SERVER, is_sentinel};
use crate::driver::stated::{Stated, usual_directory};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::workload::container_ports;
use gauntlet_model::lint::{Needs, Siblings};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The offset of the cluster bus port from the client port, unless `cluster-port` is set.
const BUS_OFFSET: u16 = 10_000;

pub fn needs(server: &Container<'_>) -> Option<Needs> {
    if is_sentinel(server) {
        return Some(Needs {
            program: "Sentinel",
            peer_ports: vec![SENTINEL.served_port(server)?],
            siblings: Siblings::Voting,
            follows: address_after(&Stated::from_server(server), r"sentinel monitor \S+"),
            ..Needs::default()
        });
    }
    let port = SERVER.served_port(server)?;
    let stated = Stated::from_server(server);
    let is_on = |names| stated.value(names) == Some("yes");
    let is_cluster = is_on("cluster-enabled") || stated.value("REDIS_NODES|VALKEY_NODES").is_some();
    // A server with both a plain and a TLS port may use either for its peers.
    let tls_port = stated.value("tls-port").and_then(|port| port.parse::<u16>().ok());
    let port_for = |setting| {
        let is_listed = |tls_port: &u16| container_ports(server.spec).any(|(_, port)| port == *tls_port);
        tls_port.filter(is_listed).filter(|_| is_on(setting)).unwrap_or(port)
    };
    let bus = match stated.value("cluster-port") {
        None | Some("0") => port_for("tls-cluster").checked_add(BUS_OFFSET),
        Some(bus) => bus.parse().ok(),
    };
    let has_sentinel = Container::all(server.manifests, server.workload).any(|container| is_sentinel(&container));
    let timeout = stated.value("shutdown-timeout").and_then(|timeout| timeout.parse().ok());
    Some(Needs {
        program: "Redis",
        peer_ports: [port_for("tls-replication")].into_iter().chain(bus.filter(|_| is_cluster)).collect(),
        siblings: if is_cluster {
            Siblings::Voting
        } else if has_sentinel || (stated.has("replicaof|slaveof") && stated.names_first_pod(server)) {
            Siblings::Connected
        } else {
            Siblings::Unrelated
        },
        follows: address_after(&stated, "(?:replicaof|slaveof)"),
        shutdown: timeout.map(|seconds| (Duration::from_secs(seconds), "shutdown-timeout")),
        former_directory: None,
        directory: directory(server, &stated),
    })
}

/// The server's data directory. A relative `dir` is resolved against the working directory, so the result is `None` if
/// the start script runs `cd`.
fn directory(server: &Container<'_>, stated: &Stated) -> Option<String> {
    let dir = stated.directory("dir", ".").filter(|directory| directory.starts_with('/') || !server.starts(&["cd"]))?;
    let usual = usual_directory(server, "/data", &["/bitnami/redis/data", "/bitnami/valkey/data"]);
    let directory: PathBuf =
        Path::new(server.spec["workingDir"].as_str().unwrap_or(usual)).join(dir).components().collect();
    Some(directory.display().to_string())
}

fn address_after(stated: &Stated, directive: &str) -> Option<(String, u16)> {
    let (host, port) = stated.last(&format!(r"{directive} ([\w.-]+ \d+)"))?.split_once(' ')?;
    Some((host.to_owned(), port.parse().ok()?))
}
