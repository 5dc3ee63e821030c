//! The supervisor, which is the process between the launcher and the server. It locks the cluster's directory, starts
//! the server as the first process of a PID namespace, stops the server on request, and cleans up however the server
//! has ended.
//!
//! The supervisor does little, so that it is unlikely to fail. If it is killed, the server's standard input closes, and
//! the server exits.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, ExitStatus, Stdio};
use std::time::Duration;

use nix::sched::{CloneFlags, unshare};
use tokio::sync::oneshot;

use crate::config::{Config, Paths};
use crate::error::{Doing, Error, Result};
use crate::id_map::Ids;
use crate::protocol::{INSIDE, Report, SUBCOMMAND};
use crate::state::{Claim, how_ended, last_words};
use crate::termination::termination_signal;
use crate::{cgroups, preflight, sweep, user_namespace};

/// How long the server may take to exit before it is killed. It has nothing to save, since its data is deleted with the
/// cluster.
const GRACE: Duration = Duration::from_secs(5);

/// Runs a cluster to its end. Call this first, while the process still has only one thread.
pub(crate) fn main() -> ExitCode {
    match supervise() {
        Ok(()) => {
            Report::Ended.send();
            ExitCode::SUCCESS
        }
        Err(error) => {
            Report::Failed(error).send();
            ExitCode::FAILURE
        }
    }
}

fn supervise() -> Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line).doing(|| "read the cluster's configuration from standard input")?;
    let mut config: Config =
        serde_json::from_str(&line).map_err(|error| Error::InvalidConfig { what: error.to_string() })?;
    preflight::check(&config)?;
    let paths = config.paths();
    let _claim = Claim::take(&config.id, &paths, config.file_mode())?;
    let ended = match remove_leftovers(&config, &paths) {
        Ok(()) => isolate(&mut config, &paths).and_then(|program| run(&config, &paths, &program)),
        Err(error) => Err(error),
    };
    // The log can be removed now: an error already holds its last lines.
    let mut leftovers = sweep::sweep(&paths);
    let is_unattended = config.detached && ended.is_err() && paths.info().exists();
    leftovers.extend(if is_unattended { keep_only_log(&paths) } else { sweep::remove_directory(&paths) });
    match (ended, leftovers.is_empty()) {
        (ended, true) => ended,
        (Ok(()), false) => Err(Error::Leftovers { id: config.id, what: leftovers }),
        (Err(error), false) => {
            Report::Failed(error).send();
            Err(Error::Leftovers { id: config.id, what: leftovers })
        }
    }
}

/// Removes all files of a failed detached cluster except its lock and its log. No launcher is there to receive the
/// error, so the cluster stays listed as dead, with its log, until the user cleans it up.
fn keep_only_log(paths: &Paths) -> Vec<String> {
    sweep::remove_all_but(paths, &[paths.lock(), paths.log()])
}

/// Removes what a dead cluster of the same name has left.
fn remove_leftovers(config: &Config, paths: &Paths) -> Result<()> {
    let mut leftovers = sweep::sweep(paths);
    leftovers.extend(sweep::empty_directory(paths));
    if leftovers.is_empty() { Ok(()) } else { Err(Error::Leftovers { id: config.id.clone(), what: leftovers }) }
}

/// Enters a user namespace if one is needed; returns the path by which this program can be started afterwards.
fn isolate(config: &mut Config, paths: &Paths) -> Result<PathBuf> {
    cgroups::enable_controllers();
    if user_namespace::is_wanted(config.host_access) {
        return user_namespace::enter(config, paths);
    }
    if let Ids::Mapped(maps) = preflight::ids(config) {
        user_namespace::become_root(&maps)?;
    }
    std::env::current_exe().doing(|| "find this program")
}

fn run(config: &Config, paths: &Paths, program: &Path) -> Result<()> {
    let mut server = spawn_server(program, paths, config.file_mode())?;
    let mut lifeline = server.stdin.take();
    if let Some(input) = &mut lifeline {
        let mut line = serde_json::to_string(config).doing(|| "write the cluster's configuration")?;
        line.push('\n');
        // Ignore a write error: if the server has exited at once, its exit status says why.
        let _ = input.write_all(line.as_bytes());
    }
    let (exited, exit) = oneshot::channel();
    let pid = nix::unistd::Pid::from_raw(server.id().cast_signed());
    thread("wait", move || drop(exited.send(server.wait())))?;
    let (closed, launcher_gone) = oneshot::channel();
    thread("lifeline", move || {
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        let _ = closed.send(());
    })?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.doing(|| "start the supervisor")?.block_on(async move {
        let mut exit = exit;
        tokio::select! {
            status = &mut exit => return exit_result(status, paths),
            () = termination_signal() => {}
            _ = launcher_gone, if !config.detached => {}
        }
        drop(lifeline);
        if let Ok(status) = tokio::time::timeout(GRACE, &mut exit).await {
            return exit_result(status, paths);
        }
        // Everything in the server's PID namespace dies with it.
        let _ = nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGKILL);
        exit.await.doing(|| "wait for the cluster's server")?.doing(|| "wait for the cluster's server")?;
        Ok(())
    })
}

/// Starts the server as the first process of a new PID namespace.
fn spawn_server(program: &Path, paths: &Paths, log_mode: u32) -> Result<Child> {
    let log = OpenOptions::new().create(true).append(true).mode(log_mode).open(paths.log());
    let log = log.doing(|| format!("create {}", paths.log().display()))?;
    let mut server = Command::new(program);
    server.args([SUBCOMMAND, INSIDE]).stdin(Stdio::piped()).stdout(Stdio::inherit()).stderr(log);
    let spawn = move || {
        unshare(CloneFlags::CLONE_NEWPID).doing(|| "create a PID namespace")?;
        server.spawn().doing(|| "start the cluster's server")
    };
    // Use a separate thread, because a thread that has unshared its PID namespace cannot start further threads.
    let spawned = std::thread::spawn(spawn).join();
    spawned.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

type Exit = Result<io::Result<ExitStatus>, oneshot::error::RecvError>;

fn exit_result(exit: Exit, paths: &Paths) -> Result<()> {
    let status = exit.doing(|| "wait for the cluster's server")?.doing(|| "wait for the cluster's server")?;
    if status.success() {
        return Ok(());
    }
    Err(Error::server_died(how_ended(status), last_words(&paths.log())))
}

fn thread(name: &str, work: impl FnOnce() + Send + 'static) -> Result<()> {
    let started = std::thread::Builder::new().name(name.into()).stack_size(128 << 10).spawn(work);
    started.map(drop).doing(|| "start a thread")
}
