//! `gauntlet`: conformance and chaos tests for Kubernetes deployments.
//!
//! - `cli`: the command line; `commands`: one module per subcommand
//! - `deployment`: what is deployed: a system with a contract, or manifests without one
//! - `console`: error output and logging
//! - `interrupt`: Ctrl-C
//!
//! The same executable also runs as the server of an embedded cluster, and inside pods as the agent or a stub.

mod cli;
mod commands;
mod console;
mod deployment;
mod interrupt;

use embedded_transfer::Proxies;
use gauntlet_cluster::notice::notice;
use gauntlet_findings::ExitCode;

fn main() -> std::process::ExitCode {
    gauntlet_provider_embedded::dispatch();
    if let Some(exit) = bundled_stubs::dispatch() {
        return exit;
    }
    match cli::parse().and_then(start) {
        Ok(exit) => std::process::ExitCode::from(exit.code()),
        Err(error) => {
            console::report(&error);
            std::process::ExitCode::from(error.exit_code().code())
        }
    }
}

/// Normalises the proxy variables. The Kubernetes client refuses unusual values, and some programs would send loopback
/// traffic to the proxy.
#[allow(unsafe_code)]
fn normalise_proxies() {
    let proxies = Proxies::from_environment();
    proxies.invalid().for_each(|name| notice(format!("warning: {name} is not the URL of a proxy, and is ignored")));
    for (name, value) in proxies.normalised() {
        // SAFETY: no other thread has been started yet.
        match value {
            Some(value) => unsafe { std::env::set_var(name, value) },
            None => unsafe { std::env::remove_var(name) },
        }
    }
}

fn start(cli: cli::Cli) -> Result<ExitCode, gauntlet_findings::Error> {
    normalise_proxies();
    console::init_logging(cli.verbose);
    // This fails only if rustls already has a crypto provider, which is fine.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .map_err(|error| gauntlet_findings::Error::harness(format!("cannot start: {error}")))?;
    let exit = runtime.block_on(commands::dispatch(cli));
    // A blocked thread (e.g. reading stdin) must not keep the program from exiting.
    runtime.shutdown_background();
    exit
}
