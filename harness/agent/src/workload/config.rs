//! The configuration of a workload.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use gauntlet_core::manifests::certificate::ServerCertificate;
use serde::Deserialize;

/// Everything has a default; durations are in milliseconds.
#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The client's name in its history. A suffix is added to distinguish restarts.
    pub client: String,
    /// Where the history goes; must be writable.
    pub history_dir: PathBuf,
    /// Whether to copy the history to standard output.
    pub stream: bool,
    /// The address of the control API.
    pub control: SocketAddr,
    /// Whether to start without waiting for the `start` command.
    pub autostart: bool,
    /// How long a worker pauses between two operations.
    pub pause_ms: u64,
    /// How long one operation may take before its outcome is called unknown.
    pub op_timeout_ms: u64,
    /// How long reaching the system at the start may take.
    pub start_timeout_ms: u64,
    /// Timeout for reading the final state back. For a stream, it applies to each request; for its consumer, to the
    /// time without progress.
    pub verify_timeout_ms: u64,
    /// Names that are looked up while operations fail.
    pub names: Vec<String>,
    pub redis: RedisConfig,
    pub postgres: PostgresConfig,
    pub nats: NatsConfig,
    pub pipeline: PipelineConfig,
    pub services: Vec<ServiceConfig>,
}

/// A Service to send requests to continuously.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ServiceConfig {
    /// Names its operations in the history.
    pub name: String,
    /// `http://HOST:PORT/PATH`, with one of the schemes of [`SCHEMES`](gauntlet_core::contract::objective::SCHEMES).
    pub url: String,
    /// The host's address. If unset, the name is resolved for each connection.
    pub address: Option<IpAddr>,
    /// A header of requests over HTTP and its value, such as one with a token.
    pub header: Option<(String, String)>,
    /// The certificate that the server must present over TLS.
    pub certificate: ServerCertificate,
    /// The HTTP status that counts as success. If unset, every status does.
    pub expect: Option<u16>,
    /// If no status is expected, count 500 and above as failures.
    pub fails_on_server_errors: bool,
    /// Overrides the pause between operations for this Service's workers.
    pub pause_ms: Option<u64>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RedisConfig {
    /// Prefix of all keys.
    pub prefix: String,
    /// Workers per shard that write without `WAIT`.
    pub plain_workers: u32,
    /// Workers per shard that follow each write by `WAIT`.
    pub wait_workers: u32,
    /// The replica count and the timeout of `WAIT`.
    pub wait_replicas: u32,
    pub wait_ms: u64,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PostgresConfig {
    /// The table for inserted rows: created if missing, and dropped after it is read back. Lowercase letters, digits
    /// and `_`. Also the name prefix of the other tables.
    pub table: String,
    /// Concurrent inserts: one per worker, each on its own connection. Three more workers run all other operations.
    pub workers: u32,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NatsConfig {
    /// The stream, created if missing, and the subject to publish to.
    pub stream: String,
    pub subject: String,
    /// Concurrent publishes: one per worker.
    pub workers: u32,
    /// A durable consumer, created if missing, that fetches and acknowledges every message. If unset, nothing is
    /// consumed.
    pub consumer: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PipelineConfig {
    /// `POST` here submits a job.
    pub submit_url: String,
    /// `GET` here, with `{id}` replaced, returns the state of a job.
    pub status_url: String,
    /// The header that carries `API_KEY`.
    pub key_header: String,
    /// Terminal job states, case-insensitive.
    pub final_states: Vec<String>,
    pub topic: String,
    pub workers: u32,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            client: "client".into(),
            history_dir: "/history".into(),
            stream: true,
            control: SocketAddr::from(([0, 0, 0, 0], 7070)),
            autostart: false,
            pause_ms: 20,
            op_timeout_ms: 1500,
            start_timeout_ms: 60_000,
            verify_timeout_ms: 60_000,
            names: vec![],
            redis: RedisConfig::default(),
            postgres: PostgresConfig::default(),
            nats: NatsConfig::default(),
            pipeline: PipelineConfig::default(),
            services: vec![],
        }
    }
}

impl Default for RedisConfig {
    fn default() -> Self {
        Self { prefix: "gauntlet".into(), plain_workers: 1, wait_workers: 1, wait_replicas: 1, wait_ms: 500 }
    }
}

impl Default for PostgresConfig {
    fn default() -> Self {
        Self { table: "gauntlet".into(), workers: 2 }
    }
}

impl Default for NatsConfig {
    fn default() -> Self {
        Self { stream: "GAUNTLET".into(), subject: "gauntlet.data".into(), workers: 4, consumer: None }
    }
}

impl Default for PipelineConfig {
    fn default() -> Self {
        Self {
            submit_url: String::new(),
            status_url: String::new(),
            key_header: "x-api-key".into(),
            final_states: vec!["succeeded".into()],
            topic: "job.default".into(),
            workers: 2,
        }
    }
}

impl Config {
    pub fn pause(&self) -> Duration {
        Duration::from_millis(self.pause_ms)
    }

    pub fn op_timeout(&self) -> Duration {
        Duration::from_millis(self.op_timeout_ms)
    }

    pub fn start_timeout(&self) -> Duration {
        Duration::from_millis(self.start_timeout_ms)
    }

    pub fn verify_timeout(&self) -> Duration {
        Duration::from_millis(self.verify_timeout_ms)
    }
}
