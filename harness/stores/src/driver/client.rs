//! The configuration of a store's test client. The client runs in the agent, which is the program in Gauntlet's own
//! pods.

use gauntlet_model::contract::store::Store;
use gauntlet_recording::Seed;
use serde_json::Value;

/// The name of the durable JetStream consumer that reads the clients' test stream.
pub const CONSUMER: &str = "gauntlet";

/// Describes how one client connects to a store.
pub struct Connection<'a> {
    pub store: &'a Store,
    /// `host:port` of the members that the client may use; at least one.
    pub endpoints: Vec<&'a str>,
    /// Whether the endpoint is that of a proxy, which chooses the server for the client.
    pub is_proxied: bool,
    /// The name of the client's session, unique on the cluster.
    pub session: String,
    /// The name of the client's fleet, which is the set of clients that a scenario runs together.
    pub fleet: &'a str,
    /// The fleet's name as an identifier in upper case, for its stream or table.
    pub identifier: String,
    /// Whether the client also consumes the messages that it publishes.
    pub consumes: bool,
    pub seed: Seed,
}

impl Connection<'_> {
    /// The subject to which a client of NATS publishes. No two streams may share a subject.
    pub fn subject(&self) -> String {
        match self.is_proxied {
            true => format!("gauntlet.{}.{}", self.fleet, self.identifier.to_lowercase()),
            false => format!("gauntlet.{}.data", self.fleet),
        }
    }

    /// The host and port of the first endpoint.
    pub fn host_and_port(&self) -> (String, String) {
        let first = self.endpoints.first().and_then(|endpoint| endpoint.rsplit_once(':'));
        first.map(|(host, port)| (host.to_owned(), port.to_owned())).unwrap_or_default()
    }
}

/// The configuration of a client.
#[derive(Default)]
pub struct ClientSpec {
    /// Environment variables with their values, the same for every session.
    pub variables: Vec<(&'static str, String)>,
    /// The name of the environment variable that is set to the store's password.
    pub password: Option<&'static str>,
    /// The prefix of the variables `_TLS_CA`, `_TLS_CERT` and `_TLS_KEY`, which name the files of
    /// the store's `clientTls`.
    pub tls: Option<&'static str>,
    /// The store-specific settings, which go under `store` in the client's configuration.
    pub settings: Option<Value>,
}
