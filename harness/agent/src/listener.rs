//! `agent listener`: the stand-in for any service of which only the ports are known. It answers every HTTP request, with
//! a stream of events where one is asked for, sends back what comes over a WebSocket, and its gRPC health service reports `SERVING` of
//! every service. All of that over TLS, too, where a client begins with it. On TERM it goes on serving for `DRAIN_MS`, and for as long as
//! clients still come: whether the real program does, too, nobody can tell, and its manifests are not to blame for what a stand-in does.
//!
//! Where the contract says so, it takes part in the work that clients hand in ([`jobs`]), or migrates the database before it ends
//! ([`migrations`]).

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Context, Result};
use axum::Router;
use axum::extract::Request;
use clap::Args;
use futures::future::try_join_all;
use futures::stream::{self, BoxStream, StreamExt};
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic::{Request as Asked, Response, Status};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};

use crate::jobs::{self, Jobs, Worker};
use crate::lifecycle::LastClient;
use crate::tls_or_plain::TlsOrPlain;
use crate::{event_stream, http_server, lifecycle, migrations, settings, websocket};

/// For Prometheus it is a comment, and no metrics.
const ANSWER: &str = "# a stand-in that only answers\n";

/// Clusters take up to a second or so until nobody sends to a pod any more that was told to end.
const DRAIN_MS: u64 = 2000;

#[derive(Args)]
pub struct ListenerArgs {
    /// The ports to answer on; without any it only stays.
    ports: Vec<u16>,
    /// Exit at once with code 0, as a job or an init container does that has done its work.
    #[arg(long)]
    ends: bool,
    /// Answer with the text of this file.
    #[arg(long, value_name = "FILE", conflicts_with = "accepts_jobs")]
    answers_with: Option<PathBuf>,
    /// Accept jobs for the PostgreSQL whose URL is in this variable, or of this URL with `{NAME}` for values of variables.
    #[arg(long, value_name = "VARIABLE")]
    accepts_jobs: Option<String>,
    /// Do the jobs of a PostgreSQL that is named in the same way.
    #[arg(long, value_name = "VARIABLE")]
    does_jobs: Option<String>,
    /// Migrate a PostgreSQL that is named in the same way, and exit.
    #[arg(long, value_name = "VARIABLE", requires = "ends")]
    migrates: Option<String>,
}

/// Answers on the ports until TERM.
///
/// # Errors
/// A malformed setting, a port that is taken, or a migration that fails.
pub async fn run(args: ListenerArgs) -> Result<()> {
    if let Some(variable) = &args.migrates {
        return migrations::run(variable).await;
    }
    if args.ends {
        println!("a stand-in for a program that ends: nothing to do");
        return Ok(());
    }
    lifecycle::occupy_memory();
    let (last, drain) = (LastClient::default(), settings::millis("DRAIN_MS", DRAIN_MS)?);
    let shutdown = lifecycle::shutdown_on_signal()?;
    let stop = lifecycle::drained_of_clients(&shutdown, drain, last.clone());
    let leaving = lifecycle::leaving(&shutdown, drain);
    if let Some(variable) = &args.does_jobs {
        tokio::spawn(Worker::from_env()?.run(Jobs::of(variable)?, shutdown));
    }
    let router = match (&args.accepts_jobs, &args.answers_with) {
        (Some(variable), _) => router().merge(jobs::api(Jobs::of(variable)?)),
        (None, Some(file)) => {
            let text = std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
            Router::new().fallback(move || std::future::ready(text.clone()))
        }
        (None, None) => router(),
    };
    let router = http_server::closing_connections(router, leaving);
    tracing::info!(ports = ?args.ports, "a stand-in that only answers");
    if args.ports.is_empty() {
        stop.cancelled().await;
        return Ok(());
    }
    try_join_all(args.ports.iter().map(|port| serve(*port, router.clone(), &stop, &last))).await.map(drop)
}

async fn serve(port: u16, router: Router, stop: &CancellationToken, last: &LastClient) -> Result<()> {
    let listener = http_server::bind(SocketAddr::from(([0, 0, 0, 0], port))).await?;
    http_server::serve(TlsOrPlain::new(listener, last.clone())?, router, stop.clone()).await
}

/// What it answers with.
pub fn router() -> Router {
    let answer =
        |request: Request| async { event_stream::stream(&request).or_else(|| websocket::echo(request)).ok_or(ANSWER) };
    Routes::new(HealthServer::new(Serving)).into_axum_router().fallback(answer)
}

/// Says of every service that it serves: which ones the real program has, nobody knows.
struct Serving;

fn serving() -> HealthCheckResponse {
    HealthCheckResponse { status: ServingStatus::Serving.into() }
}

#[tonic::async_trait]
impl Health for Serving {
    type WatchStream = BoxStream<'static, Result<HealthCheckResponse, Status>>;

    async fn check(&self, _: Asked<HealthCheckRequest>) -> Result<Response<HealthCheckResponse>, Status> {
        Ok(Response::new(serving()))
    }

    async fn watch(&self, _: Asked<HealthCheckRequest>) -> Result<Response<Self::WatchStream>, Status> {
        Ok(Response::new(stream::iter([Ok(serving())]).chain(stream::pending()).boxed()))
    }
}
