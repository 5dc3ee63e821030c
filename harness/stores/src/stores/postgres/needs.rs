//! What a server of PostgreSQL needs from its manifests.

use super::recognition::SIGNS;
use super::{POOLERS, patroni};
use crate::driver::proxies::runs_any;
use crate::driver::stated::{Stated, usual_directory};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::image::{short_name, without_tag};
use gauntlet_manifests::{Manifest, list};
use gauntlet_model::lint::{FormerDirectory, Needs, Siblings};
use serde_json::Value;

/// From this major release on, the official image keeps its data in `HOME/MAJOR/docker`.
const FIRST_VERSIONED: u32 = 18;
const HOME: &str = "/var/lib/postgresql";
/// The data directory of earlier releases.
const UNVERSIONED: &str = "/var/lib/postgresql/data";

pub fn needs(server: &Container<'_>) -> Option<Needs> {
    let port = SIGNS.served_port(server).filter(|_| !runs_any(server.spec, POOLERS))?;
    let stated = Stated::from_server(server);
    let replicates = patroni::elects_primary(server.workload, server.spec)
        || (stated.has("pg_basebackup|primary_conninfo") && stated.names_first_pod(server));
    let primary = stated.last(r#"pg_basebackup(?:.|\\\n)*?\s(?:-h|--host)[ =]["']?([\w.-]+)"#);
    let versioned = major_release(server.spec["image"].as_str().unwrap_or_default())
        .filter(|major| *major >= FIRST_VERSIONED)
        .map(|major| format!("{HOME}/{major}/docker"));
    let usual = usual_directory(server, versioned.as_deref().unwrap_or(UNVERSIONED), &["/bitnami/postgresql/data"]);
    let directory = stated.directory("PGDATA|data_directory|PATRONI_POSTGRESQL_DATA_DIR", usual);
    let is_versioned = versioned.is_some() && directory == versioned && !sets_directory_in_secret(server);
    let is_certain = server.spec["command"].is_null() && !has_unknown_variables(server);
    Some(Needs {
        program: "PostgreSQL",
        peer_ports: vec![port],
        siblings: if replicates { Siblings::Connected } else { Siblings::Unrelated },
        follows: primary.map(|host| (host.to_owned(), port)),
        shutdown: None,
        directory,
        former_directory: is_versioned.then_some(FormerDirectory { path: UNVERSIONED, mount: HOME, is_certain }),
    })
}

/// The major release of the official image, or of a well-known image that is built on it. `None` for other images, and
/// if only a digest says which release it is.
fn major_release(image: &str) -> Option<u32> {
    if !["postgres", "postgis/postgis", "pgvector/pgvector"].contains(&short_name(image)) {
        return None;
    }
    let (name, digest) = image.split_once('@').unwrap_or((image, ""));
    let tag = name[without_tag(name).len()..].trim_start_matches(':');
    let release = tag.split('-').find_map(|part| part.strip_prefix("pg")).unwrap_or(tag);
    if let Ok(major) = release.split(|letter: char| !letter.is_ascii_digit()).next()?.parse() {
        return Some(major);
    }
    let is_newest = ["", "latest", "trixie", "bookworm", "alpine"].contains(&tag);
    (is_newest && digest.is_empty()).then_some(FIRST_VERSIONED)
}

/// Whether `PGDATA` is set to a value that the settings do not show.
fn sets_directory_in_secret(server: &Container<'_>) -> bool {
    let is_named = |variable: &Value| variable["name"] == "PGDATA" && variable["valueFrom"].is_object();
    let has_key = |secret: &Manifest| ["data", "stringData"].iter().any(|key| secret.object[key]["PGDATA"].is_string());
    list(server.spec, "env").any(is_named) || variable_sources(server).flatten().any(has_key)
}

fn has_unknown_variables(server: &Container<'_>) -> bool {
    variable_sources(server).any(|source| source.is_none())
}

/// The ConfigMaps and Secrets under `envFrom`; `None` for each that is not among the manifests.
fn variable_sources<'a>(server: &Container<'a>) -> impl Iterator<Item = Option<&'a Manifest>> {
    list(server.spec, "envFrom").map(|source| {
        let (kind, key) =
            if source["secretRef"].is_object() { ("Secret", "secretRef") } else { ("ConfigMap", "configMapRef") };
        server.manifests.find(kind, server.workload.namespace, source[key]["name"].as_str()?)
    })
}
