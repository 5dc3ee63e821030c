//! Stubs for the API and the workers of Gorax, whose images are not public: `PROGRAM stub gorax-api` and
//! `PROGRAM stub gorax-worker`.
//!
//! The stubs follow the request flow in the overview of Gorax's deployment guide. The API writes a row to the table
//! `workflow_executions` for each request or webhook. Workers execute these rows, as many at a time as
//! `worker-concurrency` in the ConfigMap says. The guide's SQL query for pending workflows works on that table.
//!
//! | stub | request | does |
//! |---|---|---|
//! | API, on 8080 | `POST /api/v1/executions`, `POST /webhooks` | accepts an execution once its row is committed |
//! | | `GET /api/v1/executions/{id}` | reports its status and its runs |
//! | both; workers on 8081 | `GET /metrics` | `workflow_queue_depth` |
//! | | anything else | as the general listener: the health endpoints answer |
//!
//! `DATABASE_URL`, `JWT_SECRET` and `ENCRYPTION_KEY` are required, but no token is checked and nothing is encrypted.
//! Workers also read the environment variables of [`gauntlet_agent::jobs`]. The guide names neither the API paths nor
//! the ConfigMap's mount path, so this crate defines its own.

use anyhow::{Context, Result};
use gauntlet_agent::jobs::{self, Jobs, Pace, Tables, Worker};
use gauntlet_agent::settings;
use std::io::ErrorKind;
use std::num::NonZeroUsize;
use std::path::Path;
use std::process::ExitCode;
use stub_support::queue_metrics;

/// The names of the stubs in a contract.
pub const API: &str = "gorax-api";
pub const WORKER: &str = "gorax-worker";

const TABLES: Tables = Tables { jobs: "workflow_executions", runs: "workflow_attempts" };

const QUEUE_DEPTH: &str = "workflow_queue_depth";

/// Where the ConfigMap is mounted.
const SETTINGS: &str = "/etc/gorax";

/// How long a workflow takes. It is short enough for the single worker of the development overlay to keep up with the
/// clients of `worker.loss`.
const WORKFLOW_MS: u64 = 80;

/// Runs the API until TERM. The exit code is 1 if a setting is missing or invalid.
pub fn run_api() -> ExitCode {
    stub_support::serve(API, &[8080], |_| {
        let executions = executions()?;
        let accepting = |path| jobs::api(path, executions.clone());
        Ok(accepting("/api/v1/executions").merge(accepting("/webhooks")).merge(queue_metrics(QUEUE_DEPTH, executions)))
    })
}

/// Runs a worker until TERM. The exit code is 1 if a setting is missing or invalid.
pub fn run_worker() -> ExitCode {
    stub_support::serve(WORKER, &[8081], |shutdown| {
        let executions = executions()?;
        let pace = Pace { concurrency: concurrency(Path::new(SETTINGS))?, job_ms: WORKFLOW_MS };
        tokio::spawn(Worker::from_env(pace)?.run(executions.clone(), shutdown));
        Ok(queue_metrics(QUEUE_DEPTH, executions))
    })
}

fn executions() -> Result<Jobs> {
    settings::required("JWT_SECRET")?;
    settings::required("ENCRYPTION_KEY")?;
    Jobs::new("DATABASE_URL", TABLES)
}

/// `worker-concurrency` in the mounted ConfigMap, or the guide's default.
fn concurrency(settings: &Path) -> Result<usize> {
    let file = settings.join("worker-concurrency");
    let text = match std::fs::read_to_string(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(10),
        read => read.with_context(|| format!("cannot read {}", file.display()))?,
    };
    let number = text.trim().parse().map(NonZeroUsize::get);
    number.with_context(|| format!("{} has {text:?}, not a positive number", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_concurrency_is_a_positive_number_from_the_config_map() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(concurrency(directory.path()).unwrap(), 10);
        for (text, expected) in [("3\n", Some(3)), ("0", None), ("many", None)] {
            std::fs::write(directory.path().join("worker-concurrency"), text).unwrap();
            assert_eq!(concurrency(directory.path()).ok(), expected, "{text}");
        }
    }
}
