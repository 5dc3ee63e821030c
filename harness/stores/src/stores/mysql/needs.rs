//! What a server of MySQL or MariaDB needs from its manifests.

use super::recognition::SIGNS;
use crate::driver::stated::{Stated, usual_directory};
use gauntlet_manifests::container::Container;
use gauntlet_model::lint::{Needs, Siblings};

/// The port on which the members of a Galera cluster replicate.
const GALERA: u16 = 4567;

pub fn needs(server: &Container<'_>) -> Option<Needs> {
    let port = SIGNS.served_port(server)?;
    let stated = Stated::from_server(server);
    let is_galera = stated.has("gcomm://");
    Some(Needs {
        program: "MySQL",
        peer_ports: Vec::from_iter(match is_galera {
            true => stated.value("base_port").map_or(Some(GALERA), |port| port.parse().ok()),
            false => Some(port),
        }),
        siblings: if is_galera { Siblings::Voting } else { Siblings::Unrelated },
        former_directory: None,
        directory: stated.directory(
            "datadir",
            usual_directory(server, "/var/lib/mysql", &["/bitnami/mysql/data", "/bitnami/mariadb/data"]),
        ),
        ..Needs::default()
    })
}
