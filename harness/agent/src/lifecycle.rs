//! Process startup and shutdown: logging, the TLS provider, SIGTERM handling, and waiting for dependencies.

use std::fmt::Display;
use std::future::Future;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing_subscriber::EnvFilter;

/// Logs to stderr, so that stdout has only the command's results. `RUST_LOG` overrides `level`.
fn init_logging(level: &str) {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(level));
    // This fails if logging is already initialised, as it is when the harness runs an agent in its own process.
    let _ = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).with_ansi(false).try_init();
}

/// Installs `ring` as the crypto provider for all TLS connections of the process.
fn init_crypto() {
    // An error means that a provider is already installed, which is fine.
    let _ = rustls::crypto::ring::default_provider().install_default();
}

/// Runs a pod's program to completion, logging at `level`. Uses one thread, since pods are many and small. An error is
/// printed to stderr after the program's `name`, and the exit code is 1.
pub fn run_program(name: &str, level: &str, program: impl Future<Output = Result<ExitCode>>) -> ExitCode {
    init_logging(level);
    init_crypto();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let ended =
        runtime.context("the asynchronous runtime could not be started").and_then(|runtime| runtime.block_on(program));
    ended.unwrap_or_else(|error| {
        eprintln!("{name}: {error:#}");
        ExitCode::FAILURE
    })
}

/// Holds 4 MiB of memory until the process exits. A stub needs less memory than any real server. Without this, it would
/// survive a memory limit under which the real server is OOM-killed.
pub fn occupy_memory() {
    std::hint::black_box(vec![1_u8; 4 << 20].leak());
}

/// Prints a usage error or the requested help. Returns exit code 2, or 0 for help.
pub fn usage_error(error: &clap::Error) -> ExitCode {
    // Printing fails only if the output is closed.
    let _ = error.print();
    ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2))
}

/// A token that is cancelled by TERM or INT.
///
/// # Errors
/// The signal handlers cannot be installed.
pub fn shutdown_on_signal() -> Result<CancellationToken> {
    let mut term = signal(SignalKind::terminate()).context("no handler could be installed for TERM")?;
    let mut int = signal(SignalKind::interrupt()).context("no handler could be installed for INT")?;
    let token = CancellationToken::new();
    let cancelled = token.clone();
    tokio::spawn(async move {
        tokio::select! {
            _ = term.recv() => tracing::info!("TERM received, finishing"),
            _ = int.recv() => tracing::info!("INT received, finishing"),
        }
        cancelled.cancel();
    });
    Ok(token)
}

/// Returns a token that is cancelled once the time `drain` has passed since `shutdown` was cancelled. During that time,
/// a service keeps serving the clients that are still routed to it.
pub fn drained(shutdown: &CancellationToken, drain: Duration) -> CancellationToken {
    let stop = CancellationToken::new();
    let shutdown = shutdown.clone();
    let stopping = stop.clone();
    tokio::spawn(async move {
        shutdown.cancelled().await;
        tokio::time::sleep(drain).await;
        stopping.cancel();
    });
    stop
}

/// A token that is cancelled one second before the token of [`drained`], which leaves time to send clients `Connection:
/// close`.
pub fn closing_token(shutdown: &CancellationToken, drain: Duration) -> CancellationToken {
    drained(shutdown, drain.saturating_sub(Duration::from_secs(1)))
}

/// The time of the most recent client connection.
#[derive(Clone)]
pub struct LastClient(Arc<watch::Sender<Instant>>);

impl Default for LastClient {
    fn default() -> Self {
        Self(Arc::new(watch::Sender::new(Instant::now())))
    }
}

impl LastClient {
    /// Records a new connection.
    pub fn arrived(&self) {
        self.0.send_replace(Instant::now());
    }
}

/// Time without a new connection after which the service counts as drained.
const QUIET_PERIOD: Duration = Duration::from_secs(1);

/// The drain time is extended by at most this much while clients keep connecting. A busy cluster can be slow to stop
/// routing to a terminating pod.
const MAX_EXTRA_DRAIN: Duration = Duration::from_secs(6);

/// Like [`drained`], but waits longer while clients keep connecting. If `drain` is zero, it does not wait at all.
pub fn drained_of_clients(shutdown: &CancellationToken, drain: Duration, last_client: LastClient) -> CancellationToken {
    let minimum_drain = drained(shutdown, drain);
    let stop = CancellationToken::new();
    let stopping = stop.clone();
    tokio::spawn(async move {
        minimum_drain.cancelled().await;
        let until = Instant::now() + if drain.is_zero() { Duration::ZERO } else { MAX_EXTRA_DRAIN };
        loop {
            let quiet_at = *last_client.0.borrow() + QUIET_PERIOD;
            if quiet_at.min(until) <= Instant::now() {
                return stopping.cancel();
            }
            tokio::time::sleep_until(quiet_at.min(until)).await;
        }
    });
    stop
}

/// Exponential backoff between connection attempts: the initial and the maximum delay.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// Retries `attempt` until it succeeds, the deadline passes or shutdown begins.
///
/// # Errors
/// The deadline passed or shutdown began. The message names `what` and the last error.
pub async fn retry_until_reached<T, E, F>(
    what: &str,
    deadline: Duration,
    shutdown: &CancellationToken,
    mut attempt: impl FnMut() -> F,
) -> Result<T>
where
    F: Future<Output = Result<T, E>>,
    E: Display,
{
    let mut pause = FIRST_PAUSE;
    let until = Instant::now() + deadline;
    let mut last_error = String::from("no attempt was finished");
    loop {
        let result = tokio::select! {
            result = tokio::time::timeout_at(until, attempt()) => result,
            () = shutdown.cancelled() => bail!("terminated while connecting to {what}; last seen: {last_error}"),
        };
        match result {
            Ok(Ok(reached)) => return Ok(reached),
            Ok(Err(error)) => last_error = format!("{error:#}"),
            Err(_) => {}
        }
        if Instant::now() >= until {
            bail!("{what} could not be reached within {deadline:?}; last seen: {last_error}");
        }
        tracing::debug!(%last_error, "{what} is not reachable yet");
        tokio::time::sleep_until((Instant::now() + pause).min(until)).await;
        // Back off: many clients wait for the same servers, and must not flood a server that is still starting with
        // handshakes.
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn drain_is_extended_while_clients_connect() {
        let second = Duration::from_secs(1);
        for (drain, clients_for, ends_after) in [(2, 0, 2), (2, 4, 5), (2, 20, 8), (0, 20, 0)] {
            let shutdown = CancellationToken::new();
            let last = LastClient::default();
            let began = Instant::now();
            let stop = drained_of_clients(&shutdown, second * drain, last.clone());
            shutdown.cancel();
            let clients = async {
                for _ in 0..clients_for * 10 {
                    last.arrived();
                    tokio::time::sleep(second / 10).await;
                }
                std::future::pending::<()>().await;
            };
            tokio::select! { () = stop.cancelled() => {}, () = clients => {} }
            assert_eq!(began.elapsed().as_secs_f64().round() as u32, ends_after, "{drain} {clients_for}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn reach_fails_at_the_deadline_with_the_last_error() {
        let shutdown = CancellationToken::new();
        let error =
            retry_until_reached("redis", Duration::from_secs(3), &shutdown, || async { Err::<(), _>("refused") })
                .await
                .unwrap_err()
                .to_string();
        assert_eq!(error, "redis could not be reached within 3s; last seen: refused");
    }

    #[tokio::test(start_paused = true)]
    async fn reach_succeeds_once_the_server_is_up() {
        let mut left = 3;
        let shutdown = CancellationToken::new();
        let reached = retry_until_reached("redis", Duration::from_secs(3), &shutdown, || {
            left -= 1;
            let there = left == 0;
            async move { if there { Ok(7) } else { Err("refused") } }
        });
        assert_eq!(reached.await.unwrap(), 7);
    }
}
