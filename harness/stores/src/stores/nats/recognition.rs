//! Recognises NATS in manifests.

use super::DEFAULT_SYNC_INTERVAL;
use crate::driver::recognition::{ServerSignature, voting};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::settings::Settings;
use gauntlet_model::contract::candidate::Candidate;
use serde_json::json;

pub(super) const SIGNS: ServerSignature =
    ServerSignature { programs: &["nats-server"], names: &["nats"], probes: &[], port: 4222 };

/// Without JetStream, NATS stores nothing. A cluster without JetStream still has to deliver messages between its
/// servers.
pub fn recognise(server: &Container<'_>) -> Option<Candidate> {
    let mut candidate = voting(server, SIGNS.candidate(server)?);
    let settings = Settings::from_workload(server.manifests, server.workload);
    let servers = server.workload.replicas();
    let interval = settings.sync_interval().unwrap_or(DEFAULT_SYNC_INTERVAL);
    candidate.kind = json!({"nats-jetstream":
        {"servers": servers, "streamReplicas": servers.min(3), "streams": [], "syncInterval": interval}});
    if candidate.inferred.is_cache {
        candidate.obstacle = Some("it has no PVC, so its streams are lost with its pods".to_owned());
    }
    if ["tls {", "tls:"].iter().any(|word| server.mentions(word)) {
        candidate.doubt = Some("its settings have tls: add `clientTls`, then uncomment this entry".to_owned());
    }
    if ["user", "username", "auth", "token", "nkey", "operator"].iter().any(|name| server.option(name).is_some()) {
        candidate.doubt =
            Some("clients must log in: add an entry to `credentials`, then uncomment this entry".to_owned());
    }
    if settings.is_jetstream() || server.mentions("jetstream") {
        return Some(candidate);
    }
    // The JetStream settings may be in the image, or in a Secret that exists only on the cluster.
    candidate.obstacle = Some("the manifests do not show that it has JetStream".to_owned());
    (!candidate.inferred.is_cache || servers > 1 || server.mentions("routes")).then_some(candidate)
}
