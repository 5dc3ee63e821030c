//! Handles SIGINT (Ctrl-C), SIGTERM and SIGHUP.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use std::io::Write;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// A token that is cancelled by the first SIGINT, SIGTERM or SIGHUP. Later signals are ignored, so that cleanup
/// continues: Tokio keeps its handlers for as long as the process lives.
///
/// # Errors
/// The signals cannot be caught.
pub fn token() -> Result<CancellationToken, Error> {
    let doing = || "cannot catch signals";
    let mut interrupt = signal(SignalKind::interrupt()).with_context(doing)?;
    let mut terminate = signal(SignalKind::terminate()).with_context(doing)?;
    let mut hang_up = signal(SignalKind::hangup()).with_context(doing)?;
    let token = CancellationToken::new();
    let cancelled = token.clone();
    tokio::spawn(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hang_up.recv() => {}
        }
        // The terminal may be closed.
        let _ = writeln!(std::io::stderr(), "interrupted: cleaning up");
        cancelled.cancel();
    });
    Ok(token)
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::sys::signal::{Signal, raise};
    use std::time::Duration;

    #[tokio::test]
    async fn sighup_cancels_the_token() {
        let token = token().unwrap();
        raise(Signal::SIGHUP).unwrap();
        assert!(tokio::time::timeout(Duration::from_secs(10), token.cancelled()).await.is_ok());
    }
}
