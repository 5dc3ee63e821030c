//! The stand-in for the API. It is stateless: a request for a session is a row of `sessions`,
//! which any replica completes. It creates no pods; the overlays have two static sessions.
//!
//! | request, on 8080, below `/api/v1/volundr` | does |
//! |---|---|
//! | `POST /sessions` | accepts a session once its row is committed, and announces it |
//! | `GET /sessions/{id}` | reports its state |
//! | `GET /sessions/stream` | streams the sessions that this replica accepts; with `EVENTS_URL`, those of all replicas |
//! | `GET /events/health` | reports whether events get to streams |
//! | anything else | as the general listener: `/health` answers |
//!
//! `ANTHROPIC_API_KEY` is required and not used. `DATABASE_HOST`, `_PORT`, `_NAME`, `_USERNAME` and `_PASSWORD` name
//! the database, and `EVENTS_URL` a Redis as the pub/sub layer. It also has the variables of [`gauntlet_agent::jobs`].

use axum::Json;
use axum::routing::{get, get_service};
use gauntlet_agent::event_stream::Events;
use gauntlet_agent::jobs::{self, Jobs, Pace, Tables, Worker};
use gauntlet_agent::{lifecycle, listener, settings};
use serde_json::json;
use std::process::ExitCode;

/// The name of the stand-in in a contract.
pub const API: &str = "volundr-api";

const DATABASE: &str =
    "postgresql://{DATABASE_USERNAME}:{DATABASE_PASSWORD}@{DATABASE_HOST}:{DATABASE_PORT}/{DATABASE_NAME}";

const TABLES: Tables = Tables { jobs: "sessions", runs: "session_starts" };

const SESSIONS: &str = "/api/v1/volundr/sessions";

/// Runs the API until TERM. The exit code is 1 if a setting is missing or invalid.
pub fn run_api() -> ExitCode {
    lifecycle::run_program(API, "info", async {
        settings::required("ANTHROPIC_API_KEY")?;
        let events = Events::from_env("EVENTS_URL")?;
        let shutdown = lifecycle::shutdown_on_signal()?;
        tokio::spawn(Worker::from_env(Pace::default())?.run(Jobs::new(DATABASE, TABLES)?, shutdown.clone()));
        let general = listener::router_with(events.clone());
        let watched = events.clone();
        let health = move || std::future::ready(Json(json!({"delivering": watched.is_delivering()})));
        let router = jobs::api(SESSIONS, Jobs::new(DATABASE, TABLES)?, events)
            .route(SESSIONS, get_service(general.clone()))
            .route(&format!("{SESSIONS}/stream"), get_service(general.clone()))
            .route("/api/v1/volundr/events/health", get(health));
        listener::serve_until(&shutdown, &[8080], general.merge(router)).await.map(|()| ExitCode::SUCCESS)
    })
}
