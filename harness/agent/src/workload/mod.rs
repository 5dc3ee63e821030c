//! Clients that use a system from within the cluster and record a history.
//!
//! `agent workload redis|postgres|etcd|nats|pipeline|services`. Servers and credentials come from the same environment
//! variables that the system's services use (`REDIS_URL`, `PGHOST`, `NATS_URL`, …; see [`crate::redis_link`] and
//! [`crate::nats_link`]). The configuration is JSON ([`Config`]) from `--config FILE` or `GAUNTLET_WORKLOAD`. Each
//! operation is written to the history file before it is sent. Stdout carries a best-effort copy, which may lag or
//! break.
//!
//! A workload is `idle`, `running`, `stopped`, `verifying` or `verified`. Control ([`control`]) is HTTP on port 7070:
//! `POST /start` (responds once the system is reachable), `POST /stop`, `POST /verify` (reads the final state back),
//! `GET /status`, `GET /history` (JSON lines), `GET /peers` (for stores with voting peers). `agent control COMMAND`
//! sends the same requests through exec. SIGTERM stops the workload, prints a summary and exits with 0.

mod config;
pub(crate) mod connection;
mod control;
mod etcd;
mod lookups;
mod nats;
mod nats_consumer;
mod nats_dump;
mod nats_peers;
mod pipeline;
mod postgres;
mod recorder;
mod redis;
mod redis_dump;
pub(crate) mod router;
mod runner;
mod services;
mod store_clients;
mod streams;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context, Result};
use clap::{Args, ValueEnum};

pub use config::Config;
pub use control::ControlArgs;

use crate::settings::env;
use crate::{lifecycle, output};
use recorder::Recorder;
use runner::{Runner, Workload};

/// The kind of workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Kind {
    Redis,
    Postgres,
    Etcd,
    Nats,
    Pipeline,
    Services,
}

#[derive(Args)]
pub struct WorkloadArgs {
    /// The kind of workload.
    kind: Kind,
    /// A JSON configuration file. Without it, GAUNTLET_WORKLOAD or the defaults are used.
    #[arg(long)]
    config: Option<PathBuf>,
}

/// Runs a workload until TERM.
///
/// # Errors
/// Bad configuration, a port that is taken, or a history that cannot be written.
pub async fn run(args: WorkloadArgs) -> Result<()> {
    let config = read_config(args.config)?;
    let recorder = Arc::new(Recorder::create(&config.history_dir, &config.client, config.stream)?);
    let workload = match args.kind {
        Kind::Redis => Workload::Redis(Arc::new(redis::RedisWorkload::new(&config)?)),
        Kind::Postgres => Workload::Postgres(Arc::new(postgres::PostgresWorkload::new(&config)?)),
        Kind::Etcd => Workload::Etcd(Arc::new(etcd::EtcdWorkload::new(&config)?)),
        Kind::Nats => Workload::Nats(Arc::new(nats::NatsWorkload::new(&config)?)),
        Kind::Pipeline => Workload::Pipeline(Arc::new(pipeline::PipelineWorkload::new(&config)?)),
        Kind::Services => Workload::Services(Arc::new(services::ServicesWorkload::new(&config)?)),
    };
    let shutdown = lifecycle::shutdown_on_signal()?;
    let runner = Arc::new(Runner::new(workload, recorder, &config));
    if config.autostart {
        let starting = runner.clone();
        tokio::spawn(async move {
            if let Err(error) = starting.start().await {
                tracing::error!("the workload did not start: {error:#}");
            }
        });
    }
    let served = control::serve(config.control, runner.clone(), shutdown).await;
    runner.stop().await;
    // Stdout may be closed. The history file is authoritative.
    if let Err(error) = output::line(serde_json::json!({"summary": runner.status()})) {
        tracing::warn!("{error:#}");
    }
    served
}

/// Sends one command to a workload and prints the response. The exit code is 0 if the command succeeded.
///
/// # Errors
/// The workload does not respond.
pub async fn send_command(args: ControlArgs) -> Result<ExitCode> {
    control::send_command(args).await
}

fn read_config(path: Option<PathBuf>) -> Result<Config> {
    let (text, origin) = match path {
        Some(path) => {
            let text =
                std::fs::read_to_string(&path).with_context(|| format!("{} could not be read", path.display()))?;
            (text, path.display().to_string())
        }
        None => (env("GAUNTLET_WORKLOAD").unwrap_or_else(|| "{}".into()), "GAUNTLET_WORKLOAD".into()),
    };
    serde_json::from_str(&text).with_context(|| format!("{origin} is not a valid workload configuration"))
}
