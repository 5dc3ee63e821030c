//! What a server of PostgreSQL needs from its manifests.

use super::recognition::SIGNS;
use super::{POOLERS, patroni};
use crate::driver::proxies::runs_any;
use crate::driver::stated::{Stated, usual_directory};
use gauntlet_core::manifests::container::Container;
use gauntlet_lint::{Needs, Siblings};

pub fn needs(server: &Container<'_>) -> Option<Needs> {
    let port = SIGNS.served_port(server).filter(|_| !runs_any(server.spec, POOLERS))?;
    let stated = Stated::from_server(server);
    let replicates = patroni::elects_primary(server.workload, server.spec)
        || (stated.has("pg_basebackup|primary_conninfo") && stated.names_first_pod(server));
    let primary = stated.last(r#"pg_basebackup(?:.|\\\n)*?\s(?:-h|--host)[ =]["']?([\w.-]+)"#);
    let usual = usual_directory(server, "/var/lib/postgresql/data", &["/bitnami/postgresql/data"]);
    Some(Needs {
        program: "PostgreSQL",
        peer_ports: vec![port],
        siblings: if replicates { Siblings::Connected } else { Siblings::Unrelated },
        follows: primary.map(|host| (host.to_owned(), port)),
        shutdown: None,
        directory: stated.directory("PGDATA|data_directory|PATRONI_POSTGRESQL_DATA_DIR", usual),
    })
}
