//! Pauses and resumes one process of a container, for embedded nodes and for the node agents of other clusters.
//!
//! The signals come from the node: within its PID namespace, a container's first process cannot be stopped.

mod choice;

use choice::{Process, candidates};
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// What to do with a process. Each action is idempotent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProcessAction {
    Pause,
    Resume,
    Look,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProcessState {
    Running,
    Paused,
    /// There is no such process, container or pod.
    Missing,
}

/// An action on one process of a container, which is identified by a `C`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessRequest<C> {
    pub container: C,
    /// The name of its program or script; `None` for the first process that is no shell or init program.
    pub process: Option<String>,
    pub action: ProcessAction,
}

impl ProcessAction {
    /// Acts on the process of that name among the `pids` of a container, and returns the state that it had before.
    ///
    /// # Errors
    /// The signal cannot be sent.
    pub fn apply(
        self,
        proc: &Path,
        pids: impl IntoIterator<Item = i32>,
        name: Option<&str>,
    ) -> Result<ProcessState, String> {
        let found = candidates(pids.into_iter().filter_map(|pid| read(proc, pid)).collect(), name);
        let Some(chosen) = found.first() else { return Ok(ProcessState::Missing) };
        match self {
            Self::Pause => signal(chosen, Signal::SIGSTOP)?,
            // A better match may have started since the pause.
            Self::Resume => found.iter().try_for_each(|process| signal(process, Signal::SIGCONT))?,
            Self::Look => {}
        }
        Ok(if chosen.is_stopped { ProcessState::Paused } else { ProcessState::Running })
    }
}

fn read(proc: &Path, pid: i32) -> Option<Process> {
    let text = |file: &str| {
        let bytes = std::fs::read(proc.join(pid.to_string()).join(file)).ok()?;
        Some(String::from_utf8_lossy(&bytes).into_owned())
    };
    Process::from_files(&text("stat")?, &text("cmdline")?)
}

fn signal(process: &Process, signal: Signal) -> Result<(), String> {
    match kill(Pid::from_raw(process.pid), signal) {
        Ok(()) | Err(Errno::ESRCH) => Ok(()),
        Err(error) => Err(format!("cannot send {signal} to process {}: {error}", process.pid)),
    }
}
