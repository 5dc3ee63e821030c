//! Recognises PostgreSQL in manifests, and finds its credentials.

use super::{POOLERS, patroni};
use crate::driver::proxies::runs_any;
use crate::driver::recognition::{self, ServerSignature, UNKNOWN_PRIMARY, no_password, setting};
use gauntlet_manifests::container::{ConfigValue, Container};
use gauntlet_manifests::settings::Settings;
use gauntlet_model::contract::candidate::{Candidate, Redundancy};
use serde_json::json;

pub(super) const SIGNS: ServerSignature = ServerSignature {
    programs: &["postgres", "postmaster"],
    names: &["postgres", "postgresql", "patroni", "spilo", "timescaledb"],
    probes: &["pg_isready"],
    port: 5432,
};

/// The variables that name the user, in the official image and in the Bitnami, Red Hat, Patroni and Spilo images.
const USERS: &[&str] =
    &["POSTGRES_USER", "POSTGRESQL_USERNAME", "POSTGRESQL_USER", "PATRONI_SUPERUSER_USERNAME", "PGUSER_SUPERUSER"];
const PASSWORDS: &[&str] =
    &["POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD", "PATRONI_SUPERUSER_PASSWORD", "PGPASSWORD_SUPERUSER", "PGPASSWORD"];
const DATABASES: &[&str] = &["POSTGRES_DB", "POSTGRES_DATABASE", "POSTGRESQL_DATABASE"];

pub fn recognise(server: &Container<'_>) -> Option<Candidate> {
    let Container { manifests, workload, spec } = *server;
    let mut candidate = SIGNS.candidate(server).filter(|_| !runs_any(spec, POOLERS))?;
    let user = setting(server, USERS, &mut candidate).unwrap_or_else(|| "postgres".to_owned());
    let database = setting(server, DATABASES, &mut candidate).unwrap_or_else(|| user.clone());
    candidate.kind = json!({"postgres": {"database": database, "user": user}});
    candidate.password = password(server);
    let method = server.variable(&["POSTGRES_HOST_AUTH_METHOD"]).and_then(|setting| setting.text);
    if candidate.password.is_none() && method.as_deref() != Some("trust") {
        candidate.doubt = Some(no_password(PASSWORDS[0]));
    }
    if workload.replicas() > 1 {
        let primary = patroni::endpoint(manifests, workload, spec, candidate.port)
            .filter(|_| patroni::elects_primary(workload, spec));
        candidate.obstacle = primary.is_none().then(|| UNKNOWN_PRIMARY.to_owned());
        candidate.inferred.is_named |= primary.is_some();
        candidate.endpoints = Vec::from_iter(primary);
        let may_lose = !Settings::from_workload(manifests, workload).has("synchronous.mode: true");
        candidate.redundancy = Some(managed_failover(may_lose));
    }
    Some(candidate)
}

/// The default failover objective, which allows longer than Patroni's default 30 s lease plus its next check.
pub(super) fn managed_failover(may_lose: bool) -> Redundancy {
    recognition::failover(json!({"atMost": "60s"}), may_lose.into(), "2m")
}

pub fn password(server: &Container<'_>) -> Option<ConfigValue> {
    server.variable(PASSWORDS)
}
