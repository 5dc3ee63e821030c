//! One program of the control plane as a process, which can be stopped and started again.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use embedded_network::netns::NetNs;
use embedded_sandbox::{Network, Sandbox};
use nix::sched::{CloneFlags, setns};
use nix::sys::signal::Signal;
use tokio::process::Command;
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::flags::ETCD_VARIABLES;
use super::root::Root;
use crate::error::{Doing, Error, Result};
use crate::state::{how_ended, last_words};

/// Where the programs run.
#[derive(Clone)]
pub(super) struct Environment {
    pub directory: PathBuf,
    pub isolation: Isolation,
    /// Receives an error for each program that exits unexpectedly.
    pub deaths: mpsc::UnboundedSender<Error>,
}

/// How the programs are isolated from the machine.
#[derive(Clone)]
pub(super) enum Isolation {
    /// Each program has its own [`Root`] directory, and runs in the cluster's network namespace.
    Namespaces(NetNs),
    /// The programs run in a sandbox, which needs no privileges. They can use only their directory, and connect only to
    /// the API server's port.
    Sandbox { port: u16 },
}

pub(super) struct Program {
    name: &'static str,
    path: PathBuf,
    flags: Vec<String>,
    environment: Environment,
    running: Mutex<Option<(CancellationToken, JoinHandle<()>)>>,
}

impl Program {
    pub fn new(name: &'static str, path: &Path, flags: Vec<String>, environment: &Environment) -> Self {
        Self { name, path: path.to_owned(), flags, environment: environment.clone(), running: Mutex::default() }
    }

    /// Starts the program unless it is running. The kernel kills it when the calling thread ends, so call this on a
    /// long-lived thread of the async runtime, and not in `spawn_blocking`.
    pub async fn start(&self) -> Result<()> {
        let mut running = self.running.lock().await;
        if running.is_some() {
            return Ok(());
        }
        let name = self.name;
        let log = self.environment.directory.join(format!("{}.log", self.name));
        let spawned = File::options().create(true).append(true).open(&log).and_then(|log| self.command(log)?.spawn());
        let mut child = spawned.doing(|| format!("start {name} from {}", self.path.display()))?;
        let stop = CancellationToken::new();
        let deaths = self.environment.deaths.clone();
        let stopped = stop.clone();
        let watch = tokio::spawn(async move {
            match stopped.run_until_cancelled(child.wait()).await {
                // Ignore a failed kill: the program may have exited at the same moment.
                None => drop(child.kill().await),
                Some(status) => {
                    let how = status.map_or_else(|error| format!("was lost: {error}"), how_ended);
                    // Without a receiver the cluster is ending anyway.
                    let _ = deaths.send(Error::Died { what: name.to_owned(), how, last_words: last_words(&log) });
                }
            }
        });
        *running = Some((stop, watch));
        Ok(())
    }

    /// Kills the program, and returns once it is gone.
    pub async fn stop(&self) {
        if let Some((stop, watch)) = self.running.lock().await.take() {
            stop.cancel();
            let _ = watch.await;
        }
    }

    #[allow(unsafe_code)]
    fn command(&self, log: File) -> std::io::Result<Command> {
        let mut command = match &self.environment.isolation {
            Isolation::Namespaces(network) => self.in_namespaces(network.clone())?,
            Isolation::Sandbox { port } => self.in_sandbox(*port)?,
        };
        // Clear the environment, so that the user's proxy variables and other settings have no effect.
        command.env_clear().envs(ETCD_VARIABLES);
        // Collecting garbage less often shortens the start.
        command.env("GOGC", "400");
        command.arg0(self.name).args(&self.flags).current_dir(&self.environment.directory).kill_on_drop(true);
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        // SAFETY: between fork and exec the closure makes one system call, and neither allocates nor locks.
        unsafe { command.pre_exec(|| Ok(nix::sys::prctl::set_pdeathsig(Signal::SIGKILL)?)) };
        Ok(command)
    }

    #[allow(unsafe_code)]
    fn in_namespaces(&self, network: NetNs) -> std::io::Result<Command> {
        let root = Root::new(&self.environment.directory, self.name, &self.path)?;
        let mut command = Command::new(&root.program);
        let enter = move || {
            setns(network.file(), CloneFlags::CLONE_NEWNET)?;
            Ok(root.enter()?)
        };
        // SAFETY: between fork and exec the closure only makes system calls, and neither allocates nor locks.
        unsafe { command.pre_exec(enter) };
        Ok(command)
    }

    fn in_sandbox(&self, port: u16) -> std::io::Result<Command> {
        let sandbox = Sandbox {
            executable: vec![self.path.clone()],
            writable: vec![self.environment.directory.clone()],
            network: Network::Port(port),
            ..Sandbox::default()
        };
        let mut command = Command::new(&self.path);
        sandbox.confine(command.as_std_mut())?;
        Ok(command)
    }
}
