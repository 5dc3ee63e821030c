//! The HTTP API that controls a running client, and the command `agent control`, which calls that API from inside the
//! client's pod.

use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use clap::{Args, ValueEnum};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::sessions::Sessions;
use crate::{http_client, http_server, output};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ControlCommand {
    /// Starts a session whose configuration is the first line of the input.
    Open,
    Start,
    Stop,
    Verify,
    Close,
    Status,
    History,
    Peers,
}

#[derive(Args)]
pub struct ControlArgs {
    /// The command to send to the client.
    word: ControlCommand,
    /// The name of the session.
    #[arg(long, default_value = "")]
    session: String,
    /// The address of the client's control API.
    #[arg(long, default_value = "127.0.0.1:7070")]
    addr: SocketAddr,
    /// Response timeout, in seconds.
    #[arg(long, default_value_t = 120)]
    timeout: u64,
}

/// Serves the control API until `shutdown`.
///
/// # Errors
/// The port is taken, or the listener breaks.
pub async fn serve(address: SocketAddr, sessions: Arc<Sessions>, shutdown: CancellationToken) -> Result<()> {
    let router = Router::new()
        .route("/start", post(start))
        .route("/stop", post(stop))
        .route("/verify", post(verify))
        .route("/close", post(close))
        .route("/status", get(status))
        .route("/history", get(history))
        .route("/peers", get(peers))
        .with_state(sessions);
    http_server::serve(http_server::bind(address).await?, router, shutdown).await
}

#[derive(Deserialize)]
struct SessionQuery {
    #[serde(default)]
    session: String,
}

/// Why a command has failed.
struct CommandError(anyhow::Error);

impl From<anyhow::Error> for CommandError {
    fn from(error: anyhow::Error) -> Self {
        Self(error)
    }
}

impl IntoResponse for CommandError {
    fn into_response(self) -> Response {
        (StatusCode::SERVICE_UNAVAILABLE, Json(json!({"error": format!("{:#}", self.0)}))).into_response()
    }
}

type Answer = Result<Json<Value>, CommandError>;

async fn start(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>, config: String) -> Answer {
    if !config.is_empty() {
        let config = serde_json::from_str(&config).context("the configuration of the session is not valid")?;
        sessions.open(&query.session, &config).await?;
    }
    sessions.get(&query.session)?.start().await?;
    status(sessions, query).await
}

async fn stop(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>) -> Answer {
    sessions.get(&query.session)?.stop().await;
    status(sessions, query).await
}

async fn verify(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>) -> Answer {
    sessions.get(&query.session)?.verify().await?;
    status(sessions, query).await
}

async fn close(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>) -> Result<(), CommandError> {
    Ok(sessions.close(&query.session).await?)
}

async fn status(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>) -> Answer {
    Ok(Json(sessions.get(&query.session)?.status()))
}

async fn history(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>) -> Result<Response, CommandError> {
    Ok(([("content-type", "application/jsonl")], sessions.get(&query.session)?.recorder.text()?).into_response())
}

async fn peers(sessions: State<Arc<Sessions>>, query: Query<SessionQuery>) -> Answer {
    Ok(Json(sessions.peers(&query.session).await?))
}

pub async fn send_command(args: ControlArgs) -> Result<ExitCode> {
    let (path, is_post) = match args.word {
        ControlCommand::Open | ControlCommand::Start => ("start", true),
        ControlCommand::Close => ("close", true),
        ControlCommand::Stop => ("stop", true),
        ControlCommand::Verify => ("verify", true),
        ControlCommand::Status => ("status", false),
        ControlCommand::History => ("history", false),
        ControlCommand::Peers => ("peers", false),
    };
    let client = http_client::plain(|builder| builder.timeout(Duration::from_secs(args.timeout)))?;
    let url = format!("http://{}/{path}?session={}", args.addr, args.session);
    let mut config = String::new();
    if args.word == ControlCommand::Open {
        std::io::stdin().read_line(&mut config).context("the configuration could not be read")?;
    }
    let request = if is_post { client.post(&url).body(config) } else { client.get(&url) };
    let answer = request.send().await.with_context(|| format!("no client answers at {}", args.addr))?;
    let is_success = answer.status().is_success();
    let body = answer.text().await.context("the client's response could not be read")?;
    output::line(body.trim_end())?;
    Ok(if is_success { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
