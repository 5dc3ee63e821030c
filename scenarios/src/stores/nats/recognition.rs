//! Recognises NATS with JetStream in manifests, and finds its login.

use super::DEFAULT_SYNC_INTERVAL;
use crate::driver::recognition::{ServerSignature, voting};
use gauntlet_core::contract::candidate::Candidate;
use gauntlet_core::manifests::container::{ConfigValue, Container};
use gauntlet_core::manifests::settings::Settings;
use serde_json::json;

const SIGNS: ServerSignature =
    ServerSignature { programs: &["nats-server"], names: &["nats"], probes: &[], port: 4222 };

/// Without JetStream, NATS stores nothing.
pub fn recognise(server: &Container<'_>) -> Option<Candidate> {
    let mut candidate = voting(server, SIGNS.candidate(server)?);
    let settings = Settings::from_workload(server.manifests, server.workload);
    let servers = server.workload.replicas();
    let interval = settings.sync_interval().unwrap_or(DEFAULT_SYNC_INTERVAL);
    candidate.kind = json!({"nats-jetstream":
        {"servers": servers, "streamReplicas": servers.min(3), "streams": [], "syncInterval": interval}});
    if candidate.inferred.is_cache {
        candidate.obstacle = Some("it has no volume claim, so its streams are lost with its pods".to_owned());
    }
    if ["tls {", "tls:"].iter().any(|word| server.mentions(word)) {
        candidate.inferred.has_tls = true;
        candidate.doubt = Some("its settings have tls: add `clientTls`, then uncomment this entry".to_owned());
    }
    if login(server).iter().any(|(_, value)| value.is_some()) {
        candidate.doubt = Some("it requires a login, which a contract cannot name".to_owned());
    }
    (settings.is_jetstream() || server.mentions("jetstream")).then_some(candidate)
}

/// A user of one of several accounts may be that of the system account, which has no JetStream, and is not used.
pub fn login(server: &Container<'_>) -> Vec<(&'static str, Option<ConfigValue>)> {
    let option =
        |names: [&str; 2]| names.iter().find_map(|it| server.option(it)).filter(|_| !server.mentions("accounts"));
    vec![
        ("GAUNTLET_NATS_USER", option(["user", "username"])),
        ("GAUNTLET_NATS_PASSWORD", option(["pass", "password"])),
        ("GAUNTLET_NATS_TOKEN", option(["auth", "token"])),
    ]
}
