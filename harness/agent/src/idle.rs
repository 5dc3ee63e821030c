//! `agent idle`: keeps a container running until SIGTERM, so that the harness can exec other agent commands in it. It
//! can also accept TCP connections, to serve as the target of a network probe.
//!
//! The command also exits after a timeout: an ephemeral container cannot be removed from a pod, and the run that added
//! it may have died.

use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use tokio::net::TcpListener;

use crate::lifecycle;

#[derive(Args)]
pub struct IdleArgs {
    /// TCP ports on which connections are accepted, and closed at once.
    #[arg(long, value_delimiter = ',')]
    listen: Vec<u16>,
    /// Exit after this many seconds.
    #[arg(long, default_value_t = 600)]
    seconds: u64,
}

/// Waits for SIGTERM or the timeout.
///
/// # Errors
/// A port cannot be listened on.
pub async fn run(args: IdleArgs) -> Result<()> {
    let shutdown = lifecycle::shutdown_on_signal()?;
    for port in args.listen {
        let listener =
            TcpListener::bind(("0.0.0.0", port)).await.with_context(|| format!("cannot listen on {port}"))?;
        tokio::spawn(async move {
            loop {
                if let Err(error) = listener.accept().await {
                    tracing::warn!(%error, port, "a connection could not be accepted");
                    tokio::task::yield_now().await;
                }
            }
        });
    }
    tokio::select! {
        () = shutdown.cancelled() => {}
        () = tokio::time::sleep(Duration::from_secs(args.seconds)) => {}
    }
    Ok(())
}
