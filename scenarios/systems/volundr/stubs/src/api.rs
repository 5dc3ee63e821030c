//! The stub for the API. It is stateless: each request for a session is stored as a row in the table `sessions`, and
//! any replica can complete it. The stub creates no pods for sessions; the overlays deploy two fixed ones instead.
//!
//! | request, on 8080, below `/api/v1/volundr` | does |
//! |---|---|
//! | `POST /sessions` | accepts a session once its row is committed |
//! | `GET /sessions/{id}` | reports its state |
//! | `GET /sessions/stream` | keeps a stream of server-sent events open, which has only heartbeats |
//! | anything else | as the general listener: `/health` and `/events/health` answer |
//!
//! `ANTHROPIC_API_KEY` is required and not used. `DATABASE_HOST`, `_PORT`, `_NAME`, `_USERNAME` and `_PASSWORD` name
//! the database. It also has the variables of [`gauntlet_agent::jobs`].

use axum::routing::get_service;
use gauntlet_agent::jobs::{self, Jobs, Pace, Tables, Worker};
use gauntlet_agent::{listener, settings};
use std::process::ExitCode;

/// The name of the stub in a contract.
pub const API: &str = "volundr-api";

const DATABASE: &str =
    "postgresql://{DATABASE_USERNAME}:{DATABASE_PASSWORD}@{DATABASE_HOST}:{DATABASE_PORT}/{DATABASE_NAME}";

const TABLES: Tables = Tables { jobs: "sessions", runs: "session_starts" };

const SESSIONS: &str = "/api/v1/volundr/sessions";

/// Runs the API until TERM. The exit code is 1 if a setting is missing or invalid.
pub fn run_api() -> ExitCode {
    stub_support::serve(API, &[8080], |shutdown| {
        settings::required("ANTHROPIC_API_KEY")?;
        tokio::spawn(Worker::from_env(Pace::default())?.run(Jobs::new(DATABASE, TABLES)?, shutdown));
        let general = listener::router();
        Ok(jobs::api(SESSIONS, Jobs::new(DATABASE, TABLES)?)
            .route(SESSIONS, get_service(general.clone()))
            .route(&format!("{SESSIONS}/stream"), get_service(general)))
    })
}
