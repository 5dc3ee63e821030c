//! Starting a cluster in processes of its own, and ending it.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use embedded_node::programs::search_path;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::{Instant, timeout, timeout_at};

use crate::config::Config;
use crate::error::{Doing, Error, Result};
use crate::protocol::{Report, SUBCOMMAND};
use crate::state::{ClusterInfo, last_words};
use crate::{cgroups, images, inheritance, reach, rootless};

/// Starts a cluster and waits until its API answers and its nodes accept pods.
///
/// The program must call [`crate::dispatch`] first thing in `main`, because the cluster's server is a second instance
/// of the same executable. A cluster that is not ready within `deadline` is stopped.
pub async fn launch(config: Config, deadline: Duration) -> Result<Handle> {
    start(config, deadline).await.inspect_err(|_| cgroups::remove_shared())
}

async fn start(mut config: Config, deadline: Duration) -> Result<Handle> {
    config.check()?;
    let until = Instant::now() + deadline;
    config.state_dir = std::path::absolute(&config.state_dir).doing(|| "find the state directory")?;
    config.image_cache = images::directory(&config.state_dir, config.host_access)?;
    let mut command = if rootless::is_needed() {
        rootless::supervisor(&mut config)?
    } else {
        std::process::Command::new(std::env::current_exe().doing(|| "find this program")?)
    };
    inheritance::clear_environment(&mut command);
    reach::programs(&mut config)?;
    let search_path = std::env::join_paths(search_path()).doing(|| "read PATH")?;
    let mut supervisor = Command::from(command)
        .arg(SUBCOMMAND)
        .env("PATH", search_path)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        // The launcher handles Ctrl-C and then shuts the cluster down cleanly.
        .process_group(0)
        .spawn()
        .doing(|| "start the cluster's server")?;
    let (Some(mut lifeline), Some(output)) = (supervisor.stdin.take(), supervisor.stdout.take()) else {
        return Err(Error::failed("start the cluster's server", "it has no standard input or output"));
    };
    let mut line = serde_json::to_string(&config).doing(|| "write the cluster's configuration")?;
    line.push('\n');
    // Ignore a write error: if the supervisor has exited at once, its last report says why.
    let _ = lifeline.write_all(line.as_bytes()).await;
    let mut reports = BufReader::new(output).lines();
    match timeout_at(until, next_report(&mut reports)).await {
        Ok(Some(Report::Ready(info))) => {
            let handle = Handle { info, detached: config.detached, lifeline, reports, supervisor };
            match images::start_service(&config) {
                Ok(()) => Ok(handle),
                Err(error) => handle.stop(deadline).await.and(Err(error)),
            }
        }
        // The supervisor is still removing what the server has left.
        Ok(Some(Report::Failed(error))) => {
            let _ = timeout(deadline, supervisor.wait()).await;
            Err(error)
        }
        Ok(Some(Report::Ended) | None) => {
            let status = supervisor.wait().await.doing(|| "wait for the cluster's server")?;
            Err(Error::server_died(format!("exited before it was ready ({status})"), Vec::new()))
        }
        Err(_) => {
            let last_words = startup_log_tail(&config);
            drop(lifeline);
            if config.detached {
                signal_end(&supervisor);
            }
            // Whether or not the supervisor cleans up in time, the error to report is the missed deadline.
            let _ = timeout(deadline, supervisor.wait()).await;
            Err(Error::NotReady { seconds: deadline.as_secs(), last_words })
        }
    }
}

/// A cluster that this process launched. Dropping it stops the cluster without waiting, unless it is detached.
#[must_use = "the cluster ends when its handle is dropped"]
pub struct Handle {
    info: ClusterInfo,
    detached: bool,
    /// The supervisor's standard input. Closing it ends the cluster, unless the cluster is detached.
    lifeline: ChildStdin,
    reports: Lines<BufReader<ChildStdout>>,
    supervisor: Child,
}

impl Handle {
    pub fn info(&self) -> &ClusterInfo {
        &self.info
    }

    /// The path of the administrator's kubeconfig.
    pub fn kubeconfig(&self) -> &Path {
        &self.info.kubeconfig
    }

    /// The socket for node-level faults, see [`crate::admin::Client`].
    pub fn admin_socket(&self) -> &Path {
        &self.info.admin_socket
    }

    /// The PID of the supervisor, which is the server's parent process.
    pub fn supervisor(&self) -> Option<u32> {
        self.supervisor.id()
    }

    /// Ends the cluster and waits until nothing of it is left.
    pub async fn stop(self, deadline: Duration) -> Result<()> {
        let Self { detached, lifeline, reports, supervisor, .. } = self;
        drop(lifeline);
        if detached {
            signal_end(&supervisor);
        }
        finish(reports, supervisor, deadline).await
    }

    /// Waits until the cluster ends, and returns the reason if it failed. Returns `None` if no reason was reported.
    pub async fn failure(&mut self) -> Option<Error> {
        match next_report(&mut self.reports).await? {
            Report::Failed(error) => Some(error),
            Report::Ready(_) | Report::Ended => None,
        }
    }

    /// Waits until the cluster ends by itself, however that happens.
    pub async fn ended(mut self) -> Result<()> {
        let result = last_error(&mut self.reports).await;
        self.supervisor.wait().await.doing(|| "wait for the cluster's server")?;
        result
    }
}

async fn finish(mut reports: Lines<BufReader<ChildStdout>>, mut supervisor: Child, deadline: Duration) -> Result<()> {
    let ended = async {
        let result = last_error(&mut reports).await;
        supervisor.wait().await.doing(|| "wait for the cluster's server")?;
        cgroups::remove_shared();
        result
    };
    timeout(deadline, ended).await.unwrap_or(Err(Error::NotStopped { seconds: deadline.as_secs() }))
}

/// Sends SIGTERM to a supervisor. The supervisor of a detached cluster needs this, because it keeps running when its
/// standard input closes.
fn signal_end(supervisor: &Child) {
    if let Some(pid) = supervisor.id() {
        let pid = nix::unistd::Pid::from_raw(pid.cast_signed());
        // A supervisor that is gone has already stopped its cluster.
        let _ = nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGTERM);
    }
}

/// Reads the remaining reports, and succeeds if the supervisor reports `Ended`. Otherwise the error is the report of
/// leftovers if there is one, or else the first failure, which is the cause of later ones. Also fails if the supervisor
/// died without a final report.
async fn last_error(reports: &mut Lines<BufReader<ChildStdout>>) -> Result<()> {
    let mut failure = None;
    while let Some(report) = next_report(reports).await {
        match report {
            Report::Failed(error @ Error::Leftovers { .. }) => failure = Some(error),
            Report::Failed(error) => failure = failure.or(Some(error)),
            Report::Ended => return Ok(()),
            Report::Ready(_) => {}
        }
    }
    Err(failure.unwrap_or_else(|| Error::server_died("was killed together with its supervisor".into(), Vec::new())))
}

/// Returns the end of the server's log, and the end of the log of the control plane program that was started last.
fn startup_log_tail(config: &Config) -> Vec<String> {
    let logs = ["kube-controller-manager", "kube-apiserver", "etcd"]
        .map(|name| (name, config.paths().control_plane().join(format!("{name}.log"))));
    let last = logs.iter().find(|(_, log)| log.exists());
    let program_lines =
        last.into_iter().flat_map(|(name, log)| last_words(log).into_iter().map(move |line| format!("{name}: {line}")));
    last_words(&config.paths().log()).into_iter().chain(program_lines).collect()
}

/// Reads the next report, and skips lines that are not reports. Returns `None` at the end of the output.
async fn next_report(reports: &mut Lines<BufReader<ChildStdout>>) -> Option<Report> {
    loop {
        let line = reports.next_line().await.ok()??;
        if let Ok(report) = serde_json::from_str(&line) {
            return Some(report);
        }
    }
}
