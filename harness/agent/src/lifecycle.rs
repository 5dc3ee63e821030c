//! Beginning and end of a process: logging, cryptography, the TERM signal, and reaching what it depends on.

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

/// Logs go to standard error, so that standard output is free for records. `RUST_LOG` chooses how much, else `level`.
fn init_logging(level: &str) {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(level));
    // Already initialised where the harness runs an agent within its own process.
    let _ = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).with_ansi(false).try_init();
}

/// Chooses ring for every TLS connection of the process.
fn init_crypto() {
    // An error says that a provider was chosen before, which is as good.
    let _ = rustls::crypto::ring::default_provider().install_default();
}

/// Runs a program to its end, as pods do: with logs of `level`, and on one thread, since pods are many and small. An error goes
/// to standard error after the program's `name` and makes the exit code 1.
pub fn run_program(name: &str, level: &str, program: impl Future<Output = Result<ExitCode>>) -> ExitCode {
    init_logging(level);
    init_crypto();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let ended = runtime.context("the asynchronous runtime could not be started").and_then(|it| it.block_on(program));
    ended.unwrap_or_else(|error| {
        eprintln!("{name}: {error:#}");
        ExitCode::FAILURE
    })
}

/// Takes 4 MiB of memory until the process ends. Stand-ins need less by themselves than any real server, and would run within limits for
/// which the kernel kills that.
pub fn occupy_memory() {
    std::hint::black_box(vec![1_u8; 4 << 20].leak());
}

/// Prints what is wrong with a command line, or the help that it asked for. The exit code: 2, or 0 for help.
pub fn usage_error(error: &clap::Error) -> ExitCode {
    // Printing fails only where nobody reads.
    let _ = error.print();
    ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2))
}

/// A token that is cancelled by TERM or INT.
///
/// # Errors
/// Where the handlers cannot be installed.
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

/// A token that is cancelled `drain` after `shutdown`: the time in which a service goes on serving those who still route to
/// it.
pub fn drained(shutdown: &CancellationToken, drain: Duration) -> CancellationToken {
    let stop = CancellationToken::new();
    let (shutdown, stopping) = (shutdown.clone(), stop.clone());
    tokio::spawn(async move {
        shutdown.cancelled().await;
        tokio::time::sleep(drain).await;
        stopping.cancel();
    });
    stop
}

/// A token that is cancelled a second before that of [`drained`]: time enough to tell clients to close their connections.
pub fn leaving(shutdown: &CancellationToken, drain: Duration) -> CancellationToken {
    drained(shutdown, drain.saturating_sub(Duration::from_secs(1)))
}

/// When somebody has last connected.
#[derive(Clone)]
pub struct LastClient(Arc<watch::Sender<Instant>>);

impl Default for LastClient {
    fn default() -> Self {
        Self(Arc::new(watch::Sender::new(Instant::now())))
    }
}

impl LastClient {
    /// Somebody connects.
    pub fn arrived(&self) {
        self.0.send_replace(Instant::now());
    }
}

/// How long nobody has connected once no client is sent here any more.
const NOBODY_FOR: Duration = Duration::from_secs(1);

/// How much longer than it should a busy cluster may go on sending clients.
const AT_MOST_LATE: Duration = Duration::from_secs(6);

/// As [`drained`], and as long as clients still come; not where there is no time at all.
pub fn drained_of_clients(shutdown: &CancellationToken, drain: Duration, last: LastClient) -> CancellationToken {
    let (least, stop) = (drained(shutdown, drain), CancellationToken::new());
    let stopping = stop.clone();
    tokio::spawn(async move {
        least.cancelled().await;
        let until = Instant::now() + if drain.is_zero() { Duration::ZERO } else { AT_MOST_LATE };
        loop {
            let quiet_at = *last.0.borrow() + NOBODY_FOR;
            if quiet_at.min(until) <= Instant::now() {
                return stopping.cancel();
            }
            tokio::time::sleep_until(quiet_at.min(until)).await;
        }
    });
    stop
}

/// Between attempts to reach something: doubled each time, up to the latter.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// Tries until it works, the deadline passes or the process is told to end.
///
/// # Errors
/// `what`, how long it was tried, and the last error.
pub async fn reach<T, E, F>(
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
    let mut last = String::from("no attempt was finished");
    loop {
        let tried = tokio::select! {
            tried = tokio::time::timeout_at(until, attempt()) => tried,
            () = shutdown.cancelled() => bail!("told to end while reaching {what}; last seen: {last}"),
        };
        match tried {
            Ok(Ok(reached)) => return Ok(reached),
            Ok(Err(error)) => last = format!("{error:#}"),
            Err(_) => {}
        }
        if Instant::now() >= until {
            bail!("{what} could not be reached within {deadline:?}; last seen: {last}");
        }
        tracing::debug!(%last, "{what} is not reachable yet");
        tokio::time::sleep_until((Instant::now() + pause).min(until)).await;
        // Many wait for the same servers: those that come up late must not be kept busy with greetings.
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_service_goes_on_while_clients_still_come() {
        let second = Duration::from_secs(1);
        for (drain, clients_for, ends_after) in [(2, 0, 2), (2, 4, 5), (2, 20, 8), (0, 20, 0)] {
            let (shutdown, last, began) = (CancellationToken::new(), LastClient::default(), Instant::now());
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
    async fn reaching_in_vain_ends_at_the_deadline_with_the_last_error() {
        let shutdown = CancellationToken::new();
        let error = reach("redis", Duration::from_secs(3), &shutdown, || async { Err::<(), _>("refused") })
            .await
            .unwrap_err()
            .to_string();
        assert_eq!(error, "redis could not be reached within 3s; last seen: refused");
    }

    #[tokio::test(start_paused = true)]
    async fn reaching_succeeds_once_the_other_side_is_there() {
        let mut left = 3;
        let shutdown = CancellationToken::new();
        let reached = reach("redis", Duration::from_secs(3), &shutdown, || {
            left -= 1;
            let there = left == 0;
            async move { if there { Ok(7) } else { Err("refused") } }
        });
        assert_eq!(reached.await.unwrap(), 7);
    }
}
