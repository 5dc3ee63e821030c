//! Starts a command inside a container through the launcher, waits for it, and kills it.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use rustix::process::{Signal, pidfd_send_signal};
use rustix::thread::CapabilitySet;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;
use tokio::sync::oneshot;

use super::launcher::{Descriptors, Launcher, Reply, Request};
use crate::runtime::child::{handle_of, reap};
use crate::runtime::config::ContainerConfig;
use crate::runtime::spec;

/// Where a command is to run.
pub struct ExecTarget {
    pub launcher: Arc<Launcher>,
    /// The container's first process, as a process file descriptor.
    pub handle: Arc<OwnedFd>,
    /// The PID of that process.
    pub pid: i32,
    pub config: Arc<ContainerConfig>,
    /// The `cgroup.procs` files of the container's cgroups.
    pub cgroups: Vec<File>,
}

impl ExecTarget {
    fn request(&self, command: &[String], terminal: bool) -> Request {
        let config = &self.config;
        let mut env = config.env.clone();
        if terminal && env.iter().all(|(name, _)| name != "TERM") {
            env.push(("TERM".into(), "xterm".into()));
        }
        Request {
            command: command.to_vec(),
            env,
            working_dir: config.working_dir.clone(),
            uid: config.user.uid,
            gid: config.user.gid,
            groups: config.user.additional_gids.clone(),
            capabilities: capability_set(&spec::capabilities(config)).bits(),
            no_new_privileges: config.no_new_privileges && !config.privileged,
            terminal,
        }
    }
}

/// A running command. It is killed on drop.
pub struct Process {
    handle: OwnedFd,
    exit: oneshot::Receiver<i32>,
}

impl Process {
    /// `pid` must be a child of this process that nothing else waits for.
    fn from_pid(pid: i32) -> io::Result<Self> {
        let handle = handle_of(pid)?;
        let (exited, exit) = oneshot::channel();
        let wait = move || {
            // The receiver may have been dropped.
            let _ = exited.send(reap(pid).0);
        };
        std::thread::Builder::new().name(format!("wait-{pid}")).stack_size(128 << 10).spawn(wait)?;
        Ok(Self { handle, exit })
    }

    /// Waits for the exit code, in shell convention.
    pub async fn wait(&mut self) -> io::Result<i32> {
        (&mut self.exit).await.map_err(io::Error::other)
    }

    pub fn kill(&self) {
        // The process may have exited already.
        let _ = pidfd_send_signal(&self.handle, Signal::KILL);
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Starts a command. Errors use the wording of OCI runtimes.
pub async fn spawn(
    target: ExecTarget,
    command: &[String],
    stdio: [OwnedFd; 3],
    terminal: bool,
) -> Result<Process, String> {
    let Some(program) = command.first() else {
        return Err(exec_error("exec: no command was given"));
    };
    let request = target.request(command, terminal);
    // Start the command in a separate task, which completes even if the caller is cancelled. Its result is then
    // dropped, which kills the command.
    let started = tokio::spawn(start(target, request, stdio)).await.map_err(io::Error::other).flatten();
    started.map_err(|error| explain(program, &error))
}

async fn start(target: ExecTarget, request: Request, stdio: [OwnedFd; 3]) -> io::Result<Process> {
    let send = move || {
        let descriptors = Descriptors { stdio, container: &target.handle, cgroups: &target.cgroups };
        target.launcher.send(&request, &descriptors)
    };
    let answer = tokio::task::spawn_blocking(send).await.map_err(io::Error::other)??;
    let mut text = Vec::new();
    pipe::Receiver::from_owned_fd(answer)?.read_to_end(&mut text).await?;
    let mut process = None;
    let mut failed = None;
    for line in serde_json::Deserializer::from_slice(&text).into_iter::<Reply>() {
        match line? {
            Reply::Started(pid) => process = Some(Process::from_pid(pid)?),
            Reply::Failed(errno) => failed = Some(io::Error::from_raw_os_error(errno)),
        }
    }
    match (process, failed) {
        (_, Some(error)) => Err(error),
        (Some(process), None) => Ok(process),
        (None, None) => Err(io::Error::other("the exec launcher process has exited")),
    }
}

fn capability_set(names: &[String]) -> CapabilitySet {
    names.iter().filter_map(|name| CapabilitySet::from_name(name.strip_prefix("CAP_")?)).collect()
}

fn exec_error(why: &str) -> String {
    format!("OCI runtime exec failed: exec failed: unable to start container process: {why}: unknown")
}

fn explain(program: &str, error: &io::Error) -> String {
    let why = match error.kind() {
        io::ErrorKind::NotFound if !program.contains('/') => "executable file not found in $PATH".to_owned(),
        io::ErrorKind::NotFound => format!("stat {program}: no such file or directory"),
        io::ErrorKind::PermissionDenied => "permission denied".to_owned(),
        _ => error.to_string(),
    };
    exec_error(&format!("exec: {program:?}: {why}"))
}
