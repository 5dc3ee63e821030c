//! Clients that use a system from within the cluster and record a history.
//!
//! A client is started with `agent client pipeline|records|services|STORE`. Servers and credentials come from the same
//! environment variables that the system's services use (`REDIS_URL`, `PGHOST`, `NATS_URL`, …; see [`crate::stores`]).
//! A client has *sessions*, each with a configuration ([`Config`]) and a history. `GAUNTLET_CLIENT_CONFIG` configures
//! the unnamed session. Each operation is written to the history file before it is sent.
//!
//! The harness controls a session over HTTP on port 7070 ([`control`]), and selects it with `?session=NAME`. The
//! requests are `POST /start` (opens the session if the body is a configuration, and responds once the system is
//! reachable), `POST /stop`, `POST /verify` (reads the final state back), `POST /close`, `GET /status`, `GET /history`
//! (JSON lines), `GET /peers` (for stores whose members elect a leader). `agent control COMMAND` sends the same
//! requests from inside the pod. SIGTERM stops the client and exits with 0.

mod api;
pub(crate) mod changed_keys;
pub(crate) mod config;
pub(crate) mod connection;
mod control;
mod dns_query;
mod excerpt;
mod lookups;
mod pipeline;
pub(crate) mod read_back;
pub(crate) mod recorder;
mod records;
mod runner;
mod services;
mod sessions;
mod store_clients;
mod streams;
pub(crate) mod wrong_answer;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use async_trait::async_trait;
use clap::Args;
use serde_json::Value;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

pub use config::Config;
pub use control::{ControlArgs, send_command};

use crate::lifecycle;
use crate::settings::env;
use recorder::Recorder;
use sessions::Sessions;

/// The workers of a running client. A worker returns an error only if it can no longer write to the history.
pub(crate) type Workers = JoinSet<Result<()>>;

/// A client that generates load on one subject: a store, a job pipeline, an API that stores records, or a set of
/// Services.
#[async_trait]
pub(crate) trait Client: Send + Sync {
    /// Waits up to `timeout` for the system, then starts workers that run until `running` is cancelled.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers>;

    /// Reads the final state of the system and records it in the history. If that fails, the failure is recorded as
    /// `Observation::DumpFailed`.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()>;

    /// Describes how a user's own client program misbehaved, if it did. The history of such a program is unreliable and
    /// must not be checked.
    fn defect(&self) -> Option<String> {
        None
    }

    /// Asks a store that elects leaders, such as etcd or NATS, for the status of its members.
    async fn peers(&self) -> Result<Value> {
        bail!("this client uses no store with voting peers")
    }
}

/// The kinds of clients that do not test a store. A store's client is named after its protocol.
pub(crate) const OTHER_KINDS: &[&str] = &["pipeline", "records", "services"];

#[derive(Args)]
pub struct ClientArgs {
    /// `pipeline`, `records`, `services`, or the protocol of a store.
    #[arg(index = 1)]
    kind: String,
    /// For `records`: a program that writes and reads them, in place of an HTTP API.
    #[arg(index = 2, last = true)]
    program: Vec<String>,
}

/// Runs a client until TERM.
///
/// # Errors
/// Bad configuration, a port that is taken, or a history that cannot be written.
pub(crate) async fn run(args: ClientArgs, store_client: fn(&str, &Config) -> Result<Arc<dyn Client>>) -> Result<()> {
    let config = env("GAUNTLET_CLIENT_CONFIG").map(|text| serde_json::from_str::<Config>(&text)).transpose();
    let config = config.context("GAUNTLET_CLIENT_CONFIG is not a valid client configuration")?;
    let earlier = records::EarlierRecords::default();
    let sessions = Arc::new(Sessions::new(Box::new(move |config| match args.kind.as_str() {
        "pipeline" => Ok(Arc::new(pipeline::PipelineClient::new(config)?)),
        "records" => Ok(Arc::new(records::RecordsClient::new(config, earlier.clone(), &args.program)?)),
        "services" => Ok(Arc::new(services::ServicesClient::new(config)?)),
        store => store_client(store, config),
    })));
    let shutdown = lifecycle::shutdown_on_signal()?;
    if let Some(config) = &config {
        sessions.open("", config).await?;
    }
    let served = control::serve(config.unwrap_or_default().control, sessions.clone(), shutdown).await;
    for runner in sessions.runners() {
        runner.stop().await;
    }
    served
}
