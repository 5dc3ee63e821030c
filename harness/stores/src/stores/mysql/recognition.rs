//! Recognises MySQL and MariaDB in manifests, and finds their credentials.

use crate::driver::recognition::{ServerSignature, UNKNOWN_PRIMARY, no_password, setting};
use gauntlet_manifests::container::{ConfigValue, Container};
use gauntlet_model::contract::candidate::Candidate;
use serde_json::json;

pub(super) const SIGNS: ServerSignature = ServerSignature {
    programs: &["mysqld", "mariadbd"],
    names: &["mysql", "mariadb", "percona"],
    probes: &["mysqladmin", "mariadb-admin"],
    port: 3306,
};

pub fn recognise(server: &Container<'_>) -> Option<Candidate> {
    let mut candidate = SIGNS.candidate(server)?;
    let database = setting(server, &["MARIADB_DATABASE", "MYSQL_DATABASE"], &mut candidate);
    // The MySQL and MariaDB images grant this user access only to the database that they create at first start.
    let user = setting(server, &["MARIADB_USER", "MYSQL_USER"], &mut candidate);
    let user = user.filter(|user| database.is_some() && password(server, user).is_some());
    let user = user.as_deref().unwrap_or("root");
    candidate.kind = json!({"mysql": {"database": database.as_deref().unwrap_or("mysql"), "user": user}});
    candidate.password = password(server, user);
    if database.is_none() {
        candidate.doubt = Some("the manifests name no database: put the application's into `kind`".to_owned());
    } else if candidate.password.is_none() {
        candidate.doubt = Some(no_password("MYSQL_ROOT_PASSWORD"));
    }
    if server.workload.replicas() > 1 {
        candidate.obstacle = Some(UNKNOWN_PRIMARY.to_owned());
    }
    Some(candidate)
}

pub fn password(server: &Container<'_>, user: &str) -> Option<ConfigValue> {
    match user {
        "root" => server.variable(&["MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"]),
        _ => server.variable(&["MARIADB_PASSWORD", "MYSQL_PASSWORD"]),
    }
}
