//! What a server of etcd needs from its manifests.

use super::recognition::SIGNS;
use crate::driver::stated::{Stated, port, usual_directory};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::workload::container_ports;
use gauntlet_model::lint::{Needs, Siblings};

pub fn needs(server: &Container<'_>) -> Option<Needs> {
    SIGNS.served_port(server)?;
    let stated = Stated::from_server(server);
    let listed = || container_ports(server.spec).map(|(_, port)| port).find(|port| *port == 2380);
    let peers = stated.last(r"(?i)listen.peer.urls[ =:]+\S+:(\d+)").and_then(port).or_else(listed);
    Some(Needs {
        program: "etcd",
        peer_ports: Vec::from_iter(peers),
        siblings: if peers.is_some() { Siblings::Voting } else { Siblings::Unrelated },
        former_directory: None,
        directory: stated
            .directory("data-dir|ETCD_DATA_DIR", usual_directory(server, "/default.etcd", &["/bitnami/etcd/data"])),
        ..Needs::default()
    })
}
