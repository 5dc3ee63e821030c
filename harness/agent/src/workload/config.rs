//! What a workload is told to do.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use gauntlet_core::manifests::certificate::ServerCertificate;
use serde::Deserialize;

/// Everything has a default; durations are in milliseconds.
#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Names this client in its history; a part that tells restarts apart is added.
    pub client: String,
    /// Where the history goes; must be writable.
    pub history_dir: PathBuf,
    /// Whether to copy the history to standard output.
    pub stream: bool,
    /// Where control listens.
    pub control: SocketAddr,
    /// Whether to start without being told.
    pub autostart: bool,
    /// How long a worker pauses between two operations.
    pub pause_ms: u64,
    /// How long one operation may take before its outcome is called unknown.
    pub op_timeout_ms: u64,
    /// How long reaching the system at the start may take.
    pub start_timeout_ms: u64,
    /// How long reading the final state back may take; of a stream, each request for it.
    pub verify_timeout_ms: u64,
    /// Names that are looked up while operations fail.
    pub names: Vec<String>,
    pub redis: RedisConfig,
    pub postgres: PostgresConfig,
    pub nats: NatsConfig,
    pub pipeline: PipelineConfig,
    pub services: Vec<ServiceConfig>,
}

/// A Service to ask again and again.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ServiceConfig {
    /// Names its operations in the history.
    pub name: String,
    /// `http://HOST:PORT/PATH`, with one of the schemes of [`SCHEMES`](gauntlet_core::contract::objective::SCHEMES).
    pub url: String,
    /// The address of the host. Without it, DNS is asked for each connection.
    pub address: Option<IpAddr>,
    /// A header of requests over HTTP and its value, such as one with a token.
    pub header: Option<(String, String)>,
    /// What it has to show where clients speak TLS.
    pub certificate: ServerCertificate,
    /// The HTTP status of a good answer. Without it every status is one.
    pub expect: Option<u16>,
    /// Without an expected status, those from 500 on are failures.
    pub fails_on_server_errors: bool,
    /// How long each of its workers pauses, where that differs from the others.
    pub pause_ms: Option<u64>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RedisConfig {
    /// All keys begin with it.
    pub prefix: String,
    /// Workers per shard that write plainly.
    pub plain_workers: u32,
    /// Workers per shard that follow each write by `WAIT`.
    pub wait_workers: u32,
    /// For how many replicas they wait, and for how long.
    pub wait_replicas: u32,
    pub wait_ms: u64,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PostgresConfig {
    /// The table that rows go to: made where it is missing, and dropped once it was read back. Small letters, digits and `_`. The names
    /// of those beside it begin with it.
    pub table: String,
    /// Insertions under way at a time: one per worker, each on a connection of its own. Three workers do everything else.
    pub workers: u32,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NatsConfig {
    /// The stream, made where it is missing, and the subject published to.
    pub stream: String,
    pub subject: String,
    /// Publishes under way at a time: one per worker.
    pub workers: u32,
    /// A durable consumer that takes and acknowledges every message, made where it is missing; without a name nobody
    /// consumes.
    pub consumer: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PipelineConfig {
    /// `POST` here hands in a job.
    pub submit_url: String,
    /// `GET` here, with `{id}` replaced, tells the state of a job.
    pub status_url: String,
    /// The header that carries `API_KEY`.
    pub key_header: String,
    /// States from which a job does not move on, in whatever case they are written.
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
