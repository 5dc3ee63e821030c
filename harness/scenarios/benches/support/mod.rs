//! What the benchmarks share: their start, and calls of `kubectl`.

use std::path::Path;
use std::process::{Command, ExitCode};

pub type Result<T, E = Box<dyn std::error::Error>> = std::result::Result<T, E>;

pub fn main(bench: impl Future<Output = Result<()>>) -> ExitCode {
    // This program is the cluster's server and the agent inside it too.
    gauntlet_provider_embedded::dispatch();
    if let Some(exit) = bundled_standins::dispatch() {
        return exit;
    }
    let _ = rustls::crypto::ring::default_provider().install_default();
    match tokio::runtime::Runtime::new().map_err(Into::into).and_then(|runtime| runtime.block_on(bench)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// Runs `kubectl` with arguments that are separated by spaces.
pub fn kubectl(kubeconfig: &Path, arguments: &str) -> Result<()> {
    let program = gauntlet_cluster::host::programs::find("kubectl").unwrap_or_else(|| "kubectl".into());
    let ended = Command::new(program).arg("--kubeconfig").arg(kubeconfig).args(arguments.split(' ')).output()?;
    if ended.status.success() {
        return Ok(());
    }
    Err(format!("kubectl {arguments} failed: {}", String::from_utf8_lossy(&ended.stderr)).into())
}
