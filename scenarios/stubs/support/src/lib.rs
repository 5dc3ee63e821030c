//! What only the stubs of the bundled systems need. The general listener and its job queue are part of the agent,
//! because any contract can use them.
//!
//! - [`serve`]: runs a stub that adds routes to the general listener
//! - [`queue_metrics`]: the length of a job queue, for Prometheus
//! - [`redis_link`]: a connection to Redis that reconnects and follows redirects, as that of an application does

pub mod redis_link;

use std::process::ExitCode;

use anyhow::Result;
use axum::Router;
use axum::extract::State;
use axum::routing::get;
use gauntlet_agent::jobs::Jobs;
use gauntlet_agent::{lifecycle, listener};
use tokio_util::sync::CancellationToken;

/// Runs a stub until TERM. It serves the routes that `start` returns, and answers any other request as the general
/// listener does. `start` gets a token that TERM cancels. The exit code is 1 if `start` fails or a port is taken.
pub fn serve(name: &str, ports: &[u16], start: impl FnOnce(CancellationToken) -> Result<Router>) -> ExitCode {
    lifecycle::run_program(name, "info", async {
        let shutdown = lifecycle::shutdown_on_signal()?;
        let router = listener::router().merge(start(shutdown.clone())?);
        listener::serve_until(&shutdown, ports, router).await.map(|()| ExitCode::SUCCESS)
    })
}

/// Serves `GET /metrics`, which reports the number of unclaimed jobs as a gauge. The gauge has no sample while the
/// database does not answer.
pub fn queue_metrics(gauge: &'static str, jobs: Jobs) -> Router {
    let text = async move |State(jobs): State<Jobs>| {
        let sample = pending(&jobs).await.map(|pending| format!("{gauge} {pending}\n"));
        format!("# TYPE {gauge} gauge\n{}", sample.unwrap_or_default())
    };
    Router::new().route("/metrics", get(text)).with_state(jobs)
}

/// How many jobs no worker has claimed yet. `None` if the database does not answer.
async fn pending(jobs: &Jobs) -> Option<u64> {
    let count = format!("SELECT count(*) FROM {} WHERE status = 'PENDING'", jobs.tables.jobs);
    jobs.query(&count).await.ok()?.first()?.get(0)?.parse().ok()
}
