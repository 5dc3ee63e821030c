//! Stubs for the agents of KOSMOS, whose images are not public: `PROGRAM stub kosmos-zeus`, and
//! `PROGRAM stub kosmos-agent` for Athena, Hermes and Chronos.
//!
//! According to the KOSMOS deployment guide, Zeus is the API and uses PostgreSQL. The guide's NetworkPolicies let no
//! agent call another. So Zeus writes each task to the table `agent_tasks`, and the other agents execute tasks from
//! there. The guide does not say what an agent does with a task, nor which agents use Dragonfly, NATS or MinIO, so the
//! stubs use none of these three.
//!
//! | stub | request, on 8000 | does |
//! |---|---|---|
//! | Zeus | `POST /api/v1/tasks` | accepts a task once its row is committed |
//! | | `GET /api/v1/tasks/{id}` | reports its state and its runs |
//! | all | `GET /metrics` | `kosmos_tasks_pending` |
//! | | anything else | as the general listener: `/health` and `/ready` answer |
//!
//! `POSTGRES_HOST` and `POSTGRES_PASSWORD` are required. The agents also have the variables of
//! [`gauntlet_agent::jobs`].

use gauntlet_agent::jobs::{self, Jobs, Pace, Tables, Worker};
use std::process::ExitCode;
use stub_support::queue_metrics;

/// The names of the stubs in a contract.
pub const ZEUS: &str = "kosmos-zeus";
pub const AGENT: &str = "kosmos-agent";

/// The database URL. The user and the database name were chosen here, since the document names neither.
const DATABASE: &str = "postgresql://postgres:{POSTGRES_PASSWORD}@{POSTGRES_HOST}/postgres";

const TABLES: Tables = Tables { jobs: "agent_tasks", runs: "agent_runs" };

const PENDING: &str = "kosmos_tasks_pending";

const PORTS: [u16; 1] = [8000];

/// Runs Zeus until TERM. The exit code is 1 if a setting is missing.
pub fn run_zeus() -> ExitCode {
    stub_support::serve(ZEUS, &PORTS, |_| {
        let tasks = Jobs::new(DATABASE, TABLES)?;
        Ok(jobs::api("/api/v1/tasks", tasks.clone()).merge(queue_metrics(PENDING, tasks)))
    })
}

/// Runs an agent until TERM. The exit code is 1 if a setting is missing or invalid.
pub fn run_agent() -> ExitCode {
    stub_support::serve(AGENT, &PORTS, |shutdown| {
        let tasks = Jobs::new(DATABASE, TABLES)?;
        tokio::spawn(Worker::from_env(Pace::default())?.run(tasks.clone(), shutdown));
        Ok(queue_metrics(PENDING, tasks))
    })
}
