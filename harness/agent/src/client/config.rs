//! The configuration of a client.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use gauntlet_manifests::certificate::ServerCertificate;
use gauntlet_model::contract::request::Request;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// A client's configuration. Every field has a default, and durations are in milliseconds.
#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The client's name in its history. A suffix is added to distinguish restarts.
    pub client: String,
    /// The directory for the history files. It must be writable.
    pub history_dir: PathBuf,
    /// The address of the control API.
    pub control: SocketAddr,
    /// How long a worker pauses between two operations.
    pub pause_ms: u64,
    /// How long one operation may take before its outcome is recorded as unknown.
    pub op_timeout_ms: u64,
    /// How long the client may take to reach the system when it starts.
    pub start_timeout_ms: u64,
    /// The timeout for reading the final state back. When a NATS stream is read, it applies to each request. When a
    /// NATS consumer is drained, it is the longest time in which the backlog may fail to shrink.
    pub verify_timeout_ms: u64,
    /// DNS names that are looked up while operations fail, to detect stale DNS answers.
    pub names: Vec<String>,
    /// The settings of a store's client, in the format of that kind of store.
    pub store: Map<String, Value>,
    /// The HTTP settings of the `pipeline` and `records` clients.
    pub api: ApiConfig,
    pub pipeline: PipelineConfig,
    pub records: Option<RecordsConfig>,
    pub services: Vec<ServiceConfig>,
}

/// A Service to send requests to continuously.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ServiceConfig {
    /// The name of this Service's operations in the history.
    pub name: String,
    /// `http://HOST:PORT/PATH`, with one of the schemes of [`SCHEMES`](gauntlet_model::contract::objective::SCHEMES).
    pub url: String,
    /// A guess at the protocol of a `tcp` URL: the same address with the scheme `http` or `dns`. If the server answers
    /// a request to this URL, the client uses it instead of `url`.
    pub suggested_url: Option<String>,
    /// The host's address. If unset, the name is resolved for each connection.
    pub address: Option<IpAddr>,
    /// The name and value of a header that HTTP requests carry, such as `Authorization`.
    pub header: Option<(String, String)>,
    /// The certificate that the server must present over TLS.
    pub certificate: ServerCertificate,
    /// The HTTP status that counts as success. If unset, any status counts as success, except as
    /// `fails_on_server_errors` says.
    pub expect: Option<u16>,
    /// Whether a 5xx status counts as a failure. Ignored if `expect` is set.
    pub fails_on_server_errors: bool,
    /// Overrides the pause between operations for this Service's workers.
    pub pause_ms: Option<u64>,
    /// Whether a worker that has had a success stops at its next failure. This is set if `url` has the IP address of a
    /// pod, because once that pod is gone, another pod may get its address.
    pub until_failure: bool,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PipelineConfig {
    pub submit: Request,
    pub status: Request,
    /// Terminal job states, case-insensitive.
    pub final_states: Vec<String>,
}

/// The settings that apply to all requests to an HTTP API. Most fields are documented under `records` in the contract.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ApiConfig {
    /// The IP addresses to use for these host names. Other names are resolved for each connection.
    pub addresses: BTreeMap<String, IpAddr>,
    /// Maps the name of each secret placeholder to the environment variable that holds its value.
    pub secrets: BTreeMap<String, String>,
    /// Maps the names of further placeholders directly to their values, which are also treated as secrets.
    pub tokens: BTreeMap<String, String>,
    pub headers: BTreeMap<String, String>,
    pub basic_auth: Option<String>,
    pub prepare: Vec<Request>,
}

/// An entry of the contract's `records`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecordsConfig {
    /// The name of these records' operations in the history.
    pub name: String,
    /// The request that writes a record. It is not used if a user's own program does the writes.
    #[serde(default)]
    pub write: Request,
    #[serde(default)]
    pub read: Request,
    pub update: Option<Request>,
    #[serde(default)]
    pub update_appends: bool,
    pub delete: Option<Request>,
    pub list: Option<Request>,
    pub visible_within_ms: u64,
    pub writes_per_second: u32,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            client: "client".into(),
            history_dir: "/history".into(),
            control: SocketAddr::from(([0, 0, 0, 0], 7070)),
            pause_ms: 20,
            op_timeout_ms: 1500,
            start_timeout_ms: 60_000,
            verify_timeout_ms: 60_000,
            names: vec![],
            store: Map::new(),
            api: ApiConfig::default(),
            pipeline: PipelineConfig::default(),
            records: None,
            services: vec![],
        }
    }
}

impl Default for PipelineConfig {
    fn default() -> Self {
        Self { submit: Request::default(), status: Request::default(), final_states: vec!["succeeded".into()] }
    }
}

impl Config {
    /// Parses the field `store` into the settings of one kind of store.
    ///
    /// # Errors
    /// The settings are not valid for this kind of store.
    pub fn store<T: DeserializeOwned>(&self) -> Result<T> {
        serde_json::from_value(self.store.clone().into()).context("`store` is not valid for this kind of store")
    }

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

/// Checks that the name of a client's table needs no quotes in SQL.
///
/// # Errors
/// The name is empty, or has other characters than lowercase letters, digits and `_`.
pub fn check_table_name(table: &str) -> Result<()> {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
    ensure!(!table.is_empty() && table.chars().all(is_plain), "store.table {table:?} must consist of a-z, 0-9 and _");
    Ok(())
}
