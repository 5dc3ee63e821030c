//! A stub for the Nexus Runtime, whose image is not public: `PROGRAM stub nexus-runtime`.
//!
//! The stub behaves as the Nexus deployment guide describes, and so depends on everything that the manifests give it:
//! its settings, its JWT secret, and a writable cache directory on a read-only root file system. The guide names no
//! data store, so a fault can only lose executions in flight and open WebSocket connections to `/panels`.
//!
//! | request, on 3000 and 3001 | does |
//! |---|---|
//! | `GET /execute/{handler}` | needs a token; runs the handler in one of the instances, from its module in the cache |
//! | `GET /metrics` | counts executions by their result |
//! | anything else | as the general listener: `/health` answers, and a WebSocket at `/panels` echoes |
//!
//! | environment | meaning (default) |
//! |---|---|
//! | `JWT_SECRET` | required: signs tokens (HS256) |
//! | `CACHE_DIR` | where compiled modules are kept (`/tmp`) |
//! | `MAX_INSTANCES` | how many executions run at a time; further ones wait (10) |
//! | `EXECUTION_MS` | how long an execution takes (50) |
//! | `DRAIN_MS` | as for the general listener |
//!
//! The guide names neither the paths that need a token nor the environment variables, so this crate defines its own.
//!
//! - `jwt`: verifies tokens, without any I/O
//! - `runtime`: executes handlers

mod jwt;
mod runtime;

use anyhow::Context;
use axum::Router;
use axum::extract::{Path, State};
use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::get;
use gauntlet_agent::settings;
use runtime::Runtime;
use std::num::NonZeroU16;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

/// The name of the stub in a contract.
pub const RUNTIME: &str = "nexus-runtime";

const PORTS: [u16; 2] = [3000, 3001];

/// Runs the runtime until TERM. The exit code is 1 if a setting is missing or invalid.
pub fn run_runtime() -> ExitCode {
    stub_support::serve(RUNTIME, &PORTS, |_| {
        let instances = settings::env("MAX_INSTANCES").unwrap_or_else(|| "10".to_owned());
        let instances: NonZeroU16 =
            instances.parse().with_context(|| format!("MAX_INSTANCES is {instances:?}, not a positive number"))?;
        let cache = settings::env("CACHE_DIR").unwrap_or_else(|| "/tmp".to_owned());
        let runtime = Runtime::new(cache.into(), instances, settings::millis("EXECUTION_MS", 50)?);
        let server = Arc::new(Server { secret: settings::required("JWT_SECRET")?, runtime });
        let own = Router::new().route("/execute/{handler}", get(execute)).route("/metrics", get(metrics));
        Ok(own.with_state(server))
    })
}

struct Server {
    secret: String,
    runtime: Runtime,
}

async fn execute(
    State(server): State<Arc<Server>>,
    Path(handler): Path<String>,
    headers: HeaderMap,
) -> Result<String, (StatusCode, String)> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let token = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let verified = token.map_or(Err("there is no bearer token"), |token| jwt::verify(token, &server.secret, now));
    verified.map_err(|why| (StatusCode::UNAUTHORIZED, why.to_owned()))?;
    server.runtime.execute(&handler).await.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, format!("{error:#}")))
}

async fn metrics(State(server): State<Arc<Server>>) -> String {
    let (succeeded, failed) = server.runtime.executions();
    format!(
        "# TYPE executions_total counter\n\
         executions_total{{result=\"succeeded\"}} {succeeded}\nexecutions_total{{result=\"failed\"}} {failed}\n"
    )
}
