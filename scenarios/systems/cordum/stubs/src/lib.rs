//! Stubs for the six services of Cordum, whose images are not public. Each runs as `PROGRAM stub SERVICE`. The stubs
//! really process jobs through NATS and Redis, so a fault can lose an acknowledged job and Gauntlet can detect the
//! loss. They have the ports and metrics that Cordum's deployment guide names. `scenarios/systems/cordum/system.yaml`
//! says which image each stub replaces.
//!
//! Systems that have no stub crate of their own use the general listener (`gauntlet_agent::listener`).
//!
//! | service | ports | does |
//! |---|---|---|
//! | `gateway` | 8080 gRPC health, 8081 HTTP `/health` `/api/v1/*`, 9092 `/metrics` | checks the API key, asks the safety kernel, answers 202 once JetStream acknowledged the job |
//! | `scheduler` | 9090 `/metrics` `/health` | takes jobs from a durable consumer, asks the safety kernel, runs and ends each once; one leader reconciles |
//! | `safety-kernel` | 50051 gRPC health and `cordum.safety.v1.SafetyKernel/Evaluate` | applies `safety.yaml` |
//! | `workflow-engine` | 9093 HTTP `/health` `/metrics` | counts finished jobs |
//! | `context-engine` | 50070 gRPC health | stays connected to Redis |
//! | `dashboard` | 8080 HTTP `/`, `/api/*` proxied to the gateway | shows a page |
//!
//! | environment | used by | meaning (default) |
//! |---|---|---|
//! | `API_KEY` | gateway, dashboard | required; without it the process exits immediately with code 1 |
//! | `NATS_URL`, `NATS_TLS_CA`, `_CERT`, `_KEY` | gateway, scheduler, workflow engine, safety kernel | servers, comma-separated (`nats://nats:4222`); PEM files |
//! | `NATS_JS_REPLICAS` | gateway, scheduler, workflow engine | replicas of `CORDUM_JOBS` (`job.>`) and `CORDUM_SYS` (`sys.>`) (1) |
//! | `REDIS_URL`, `REDIS_CLUSTER_ADDRESSES`, `REDIS_PASSWORD`, `REDIS_TLS_CA`, `_CERT`, `_KEY` | all but dashboard | one server (`redis://redis:6379`), or a cluster |
//! | `SAFETY_KERNEL_ADDR` | gateway, scheduler | `host:port` (`cordum-safety-kernel:50051`) |
//! | `GATEWAY_URL` | dashboard | (`http://cordum-api-gateway:8081`) |
//! | `SAFETY_FILE` | safety kernel | its policy (`/etc/cordum/safety.yaml`) |
//! | `JOB_DURATION_MS` | scheduler | how long the work of a job takes (20) |
//! | `ANSWER_DELAY_MS` | gateway | how much longer each answer of its API takes (0) |
//! | `CONFIG_REFRESH_MS` | gateway | how often it looks whether its configuration is still cached in Redis (5000) |
//! | `STARTUP_DEADLINE_MS` | all | how long to try to reach dependencies before exiting with code 1 (60000) |
//! | `STARTUP_DELAY_MS` | all | delay before startup (0) |
//! | `DRAIN_MS` | all | how long to go on serving after TERM (2000), and up to 6 s more while clients still connect |
//! | `HTTP_ADDR`, `METRICS_ADDR`, `GRPC_ADDR` | all | listen elsewhere than on the documented ports |
//!
//! The scheduler reads `pools.yaml` and `timeouts.yaml` in `/etc/cordum`. For these files and the policy, a missing
//! file means defaults, and a malformed one exit code 1.
//!
//! Ports open once all dependencies are reached. `/health` serves as both readiness and liveness probe: it responds as
//! long as the process runs, its body gives the state of every dependency, and its status is 503 only when one has been
//! down for longer than a minute, so that a failover does not restart its clients. On SIGTERM a service keeps
//! serving for `DRAIN_MS`, for clients that are still routed to it, then finishes the work in flight. None of them
//! writes to a file system.

mod common;
mod config;
mod config_cache;
mod context;
mod dashboard;
mod gateway;
mod gateway_api;
mod grpc;
mod health;
mod jobs;
mod leader;
mod metrics;
mod safety;
mod scheduler;
mod worker;
mod workflow;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, ValueEnum};
use gauntlet_agent::{lifecycle, settings};

use common::Common;

/// The services of Cordum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Service {
    Gateway,
    Scheduler,
    SafetyKernel,
    WorkflowEngine,
    ContextEngine,
    Dashboard,
}

/// Stand in for one service of Cordum, configured by the environment.
#[derive(Parser)]
#[command(name = "stub")]
struct Cli {
    service: Service,
}

/// Runs `stub ARGS…` until TERM. Errors go to standard error; the exit code is 0 after TERM,
/// 2 for a bad command line, 1 for everything else.
pub fn dispatch(args: impl IntoIterator<Item = OsString>) -> ExitCode {
    let args = std::iter::once(OsString::from("stub")).chain(args);
    match Cli::try_parse_from(args) {
        Ok(cli) => {
            lifecycle::run_program("stub", "info", async move { run(cli.service).await.map(|()| ExitCode::SUCCESS) })
        }
        Err(error) => lifecycle::usage_error(&error),
    }
}

/// Runs the service until TERM.
///
/// # Errors
/// A setting that is missing or malformed, a dependency that could not be reached in time, a port that is taken.
async fn run(service: Service) -> Result<()> {
    let common = Common::from_process()?;
    let delay = tokio::time::sleep(settings::millis("STARTUP_DELAY_MS", 0)?);
    if common.shutdown.run_until_cancelled(delay).await.is_none() {
        return Ok(());
    }
    match service {
        Service::Gateway => gateway::run(&common).await,
        Service::Scheduler => scheduler::run(&common).await,
        Service::SafetyKernel => safety::run(&common).await,
        Service::WorkflowEngine => workflow::run(&common).await,
        Service::ContextEngine => context::run(&common).await,
        Service::Dashboard => dashboard::run(&common).await,
    }
}
