//! `agent listener`: a generic stub, which stands in for a service whose image is not available and needs to know only
//! its ports. It answers every HTTP request, streams server-sent events to clients that ask for them, echoes WebSocket
//! messages, and reports `SERVING` for every gRPC health check. Clients may use TLS or plaintext.
//!
//! After SIGTERM, the stub keeps serving for `DRAIN_MS`, and longer while clients keep connecting. How the real program
//! shuts down is unknown, and the manifests must not be blamed for requests that fail because the stub exits early.
//!
//! If the contract says so, the stub also accepts or executes jobs ([`jobs`]), or migrates the database and exits
//! ([`migrations`]).

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result};
use axum::Router;
use axum::extract::Request;
use axum::response::IntoResponse;
use clap::Args;
use futures::future::try_join_all;
use futures::stream::{self, BoxStream, StreamExt};
use http::HeaderMap;
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic::{Request as GrpcRequest, Response, Status};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};

use crate::jobs::{self, Jobs, Pace, Tables, Worker};
use crate::lifecycle::LastClient;
use crate::tls_or_plain::TlsOrPlain;
use crate::{event_stream, http_server, lifecycle, migrations, settings, websocket};

/// The default body of a response. It begins with `#`, so that a Prometheus scrape sees a comment and no parse error.
const ANSWER: &str = "# a stub that only answers\n";

/// A request header that makes the stub delay its response by the given number of seconds, to simulate a long-running
/// operation.
pub const DELAY_HEADER: &str = "x-gauntlet-delay";

/// How long the stub keeps serving after SIGTERM, by default. Clusters take up to about a second to stop routing to a
/// terminating pod.
const DRAIN_MS: u64 = 2000;

const TABLES: Tables = Tables { jobs: "gauntlet_jobs", runs: "gauntlet_runs" };

#[derive(Args)]
pub struct ListenerArgs {
    /// Ports to listen on. With none, it only keeps running.
    ports: Vec<u16>,
    /// Exit immediately with code 0, like a completed Job or init container.
    #[arg(long)]
    ends: bool,
    /// Answer with the text of this file.
    #[arg(long, value_name = "FILE", conflicts_with = "accepts_jobs")]
    answers_with: Option<PathBuf>,
    /// Accept jobs into PostgreSQL: the variable that holds its URL, or a URL with `{NAME}` placeholders for variables.
    #[arg(long, value_name = "VARIABLE")]
    accepts_jobs: Option<String>,
    /// Execute jobs from PostgreSQL, specified as for --accepts-jobs.
    #[arg(long, value_name = "VARIABLE")]
    does_jobs: Option<String>,
    /// Migrate a PostgreSQL database, specified as for --accepts-jobs, and exit.
    #[arg(long, value_name = "VARIABLE", requires = "ends")]
    migrates: Option<String>,
}

/// Answers on the ports until TERM.
///
/// # Errors
/// A malformed setting, a port that is taken, or a migration that fails.
pub async fn run(args: ListenerArgs) -> Result<ExitCode> {
    if let Some(variable) = &args.migrates {
        return migrations::run(variable).await;
    }
    if args.ends {
        println!("a stub for a program that runs to completion: nothing to do");
        return Ok(ExitCode::SUCCESS);
    }
    let shutdown = lifecycle::shutdown_on_signal()?;
    if let Some(variable) = &args.does_jobs {
        tokio::spawn(Worker::from_env(Pace::default())?.run(Jobs::new(variable, TABLES)?, shutdown.clone()));
    }
    let router = match (&args.accepts_jobs, &args.answers_with) {
        (Some(variable), _) => router().merge(jobs::api("/api/v1/jobs", Jobs::new(variable, TABLES)?)),
        (None, Some(file)) => {
            let text = std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
            Router::new().fallback(move || std::future::ready(text.clone()))
        }
        (None, None) => router(),
    };
    tracing::info!(ports = ?args.ports, "a stub that only answers");
    serve_until(&shutdown, &args.ports, router).await.map(|()| ExitCode::SUCCESS)
}

/// Serves a stub's routes on the ports until `shutdown`, and then until clients have stopped connecting. Also used by
/// system-specific stubs.
///
/// # Errors
/// `DRAIN_MS` is malformed, or a port is taken.
pub async fn serve_until(shutdown: &CancellationToken, ports: &[u16], router: Router) -> Result<()> {
    lifecycle::occupy_memory();
    let last_client = LastClient::default();
    let drain = settings::millis("DRAIN_MS", DRAIN_MS)?;
    let stop = lifecycle::drained_of_clients(shutdown, drain, last_client.clone());
    let router = http_server::closing_connections(router, lifecycle::closing_token(shutdown, drain));
    if ports.is_empty() {
        stop.cancelled().await;
        return Ok(());
    }
    try_join_all(ports.iter().map(|port| serve(*port, router.clone(), &stop, &last_client))).await.map(drop)
}

async fn serve(port: u16, router: Router, stop: &CancellationToken, last_client: &LastClient) -> Result<()> {
    let listener = http_server::bind(SocketAddr::from(([0, 0, 0, 0], port))).await?;
    http_server::serve(TlsOrPlain::new(listener, last_client.clone())?, router, stop.clone()).await
}

/// The stub's routes.
pub fn router() -> Router {
    let answer = |request: Request| async move {
        if let Some(headers) = echo(request.headers()) {
            return Ok((headers, ANSWER).into_response());
        }
        let delay = request.headers().get(DELAY_HEADER).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
        if let Some(seconds) = delay {
            tokio::time::sleep(std::time::Duration::from_secs(seconds)).await;
        }
        event_stream::heartbeats(&request).or_else(|| websocket::echo(request)).ok_or(ANSWER)
    };
    Routes::new(HealthServer::new(Serving)).into_axum_router().fallback(answer)
}

/// A request header that lets a test see which headers a proxy forwarded. For example, if a request has
/// `x-gauntlet-echo: x-forwarded-for`, the response has an `x-gauntlet-echo` header for each value of `x-forwarded-for`
/// that the stub received.
const ECHO_HEADER: &str = "x-gauntlet-echo";

/// The response headers for a request with [`ECHO_HEADER`].
fn echo(request: &HeaderMap) -> Option<HeaderMap> {
    let name = request.get(ECHO_HEADER)?;
    let mut response = HeaderMap::new();
    for value in request.get_all(name.to_str().ok()?) {
        response.append(ECHO_HEADER, value.clone());
    }
    Some(response)
}

/// Reports every service as `SERVING`, since the real program's services are unknown.
struct Serving;

fn serving() -> HealthCheckResponse {
    HealthCheckResponse { status: ServingStatus::Serving.into() }
}

#[tonic::async_trait]
impl Health for Serving {
    type WatchStream = BoxStream<'static, Result<HealthCheckResponse, Status>>;

    async fn check(&self, _: GrpcRequest<HealthCheckRequest>) -> Result<Response<HealthCheckResponse>, Status> {
        Ok(Response::new(serving()))
    }

    async fn watch(&self, _: GrpcRequest<HealthCheckRequest>) -> Result<Response<Self::WatchStream>, Status> {
        Ok(Response::new(stream::iter([Ok(serving())]).chain(stream::pending()).boxed()))
    }
}
