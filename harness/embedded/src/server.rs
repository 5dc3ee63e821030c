//! The cluster's server process. It is isolated from the host, and runs until its standard input closes.
//!
//! It is the first process of its PID namespace, and its mounts are in a namespace of its own: when it exits, cleanly
//! or not, the kernel kills every process of the cluster and removes every mount. So a clean shutdown is just an exit.

use std::fs;
use std::io;
use std::process::ExitCode;

use nix::errno::Errno;
use nix::libc;
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};
use tokio_util::sync::CancellationToken;
use tracing_subscriber::EnvFilter;

use crate::config::Config;
use crate::error::{Doing, Error, Result};
use crate::protocol::Report;
use crate::state::write_whole;
use crate::termination::termination_signal;
use crate::{compose, disk};

/// Runs the server to its end. Call this first, while the process still has only one thread.
pub(crate) fn main() -> ExitCode {
    let filter = EnvFilter::new("warn,kube_client=off,kube_runtime=off");
    let log = tracing_subscriber::fmt().with_writer(io::stderr).with_ansi(false).with_env_filter(filter);
    // Do not let the logger report its own failed writes: on a full disk, that report would panic.
    log.log_internal_errors(false).init();
    match isolate().and_then(serve) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!(%error, "the cluster cannot run");
            Report::Failed(error).send();
            ExitCode::FAILURE
        }
    }
}

/// Leaves the host's mounts and the user's keyring, and mounts a `/proc` for the new PID namespace. Returns this
/// process's id on the host.
fn isolate() -> Result<i32> {
    let self_link = fs::read_link("/proc/self").doing(|| "read /proc/self")?;
    let pid = self_link.to_string_lossy().parse().doing(|| "read /proc/self")?;
    unshare(CloneFlags::CLONE_NEWNS).doing(|| "create a mount namespace")?;
    // What the host mounts later still appears here; what is mounted here does not appear on the host.
    let none = None::<&str>;
    mount(none, "/", none, MsFlags::MS_SLAVE | MsFlags::MS_REC, none).doing(|| "detach from the host's mounts")?;
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
    mount(Some("proc"), "/proc", Some("proc"), flags, none).doing(|| "mount /proc")?;
    leave_session_keyring().doing(|| "create a session keyring")?;
    Ok(pid)
}

/// Replaces the user's session keyring, which containers would inherit, by an empty one.
#[allow(unsafe_code)]
fn leave_session_keyring() -> nix::Result<()> {
    let anonymous = std::ptr::null::<libc::c_char>();
    // SAFETY: this operation takes the name of a keyring or a null pointer, and writes to no memory.
    let joined = unsafe { libc::syscall(libc::SYS_keyctl, libc::KEYCTL_JOIN_SESSION_KEYRING, anonymous) };
    match Errno::result(joined) {
        // The kernel has no keyrings, or a seccomp filter denies them to this process and so to its containers.
        Ok(_) | Err(Errno::ENOSYS | Errno::EPERM) => Ok(()),
        Err(errno) => Err(errno),
    }
}

fn serve(host_pid: i32) -> Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line).doing(|| "read the cluster's configuration from standard input")?;
    let config: Config =
        serde_json::from_str(&line).map_err(|error| Error::InvalidConfig { what: error.to_string() })?;
    let shutdown = CancellationToken::new();
    let lifeline = shutdown.clone();
    let watch = move || {
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        lifeline.cancel();
    };
    std::thread::Builder::new().name("lifeline".into()).spawn(watch).doing(|| "start a thread")?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().doing(|| "start the server")?;
    let ended = runtime.block_on(async {
        let signals = shutdown.clone();
        tokio::spawn(async move {
            // The first process of a PID namespace ignores signals that have no handler, so install one.
            termination_signal().await;
            signals.cancel();
        });
        disk::unless_full(config.paths().directory(), run(&config, host_pid, shutdown)).await
    });
    // Remaining tasks have no state to save.
    runtime.shutdown_background();
    ended
}

async fn run(config: &Config, host_pid: i32, shutdown: CancellationToken) -> Result<()> {
    let (info, mut parts) = tokio::select! {
        biased;
        () = shutdown.cancelled() => return Ok(()),
        started = compose::start(config, host_pid, shutdown.clone()) => started?,
    };
    if shutdown.is_cancelled() {
        return Ok(());
    }
    let text = serde_json::to_string_pretty(&info).doing(|| "write the cluster's description")?;
    write_whole(&config.paths().info(), config.file_mode(), &text)?;
    Report::Ready(info).send();
    parts.meanwhile(shutdown.cancelled()).await
}
