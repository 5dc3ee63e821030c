//! Pauses the processes of a container and skews their clocks, for embedded nodes and for the node agents of other
//! clusters.
//!
//! The node sends the signals, because a container's first process cannot be stopped from inside its own PID namespace.

mod choice;
mod clock;
pub mod stress;

use choice::{Process, application, candidates};
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

/// Serializes actions. A clock skew stops and resumes processes, which would undo a pause that begins meanwhile.
static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());

/// What to do with a process. Each action is idempotent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProcessAction {
    Pause,
    Resume,
    /// Only reports the state.
    Look,
    /// Shifts the wall clock of the container's first process and of its descendants.
    SkewClock {
        offset_ms: i64,
    },
    /// Removes all traces of a skew.
    RestoreClock,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProcessState {
    Running,
    Paused,
    /// A process has read its skewed clock since the last request. `read_ms` is the time that it got, and `true_ms` is
    /// the real time of this report. Both are in milliseconds since 1970.
    ReadClock {
        process: String,
        read_ms: i64,
        true_ms: i64,
    },
    /// There is no such process, container or pod.
    Missing,
}

/// An action on one process of a container. `C` is the type that identifies the container.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessRequest<C> {
    pub container: C,
    /// The name of the process's program or script; `None` selects the oldest process that is not a shell or an init
    /// program.
    pub process: Option<String>,
    pub action: ProcessAction,
}

impl ProcessAction {
    /// The action that undoes this one, or this action itself if there is nothing to undo.
    pub fn undo(self) -> Self {
        match self {
            Self::Pause => Self::Resume,
            Self::SkewClock { .. } => Self::RestoreClock,
            other => other,
        }
    }

    /// Applies the action to the process called `name` among the `pids` of a container, and returns the state that the
    /// process had before. Actions on clocks ignore `name`.
    ///
    /// # Errors
    /// The signal cannot be sent, or the clock of a process cannot be patched.
    pub fn apply(
        self,
        proc: &Path,
        pids: impl IntoIterator<Item = i32>,
        name: Option<&str>,
    ) -> Result<ProcessState, String> {
        let _guard = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
        let all: Vec<Process> = pids.into_iter().filter_map(|pid| read(proc, pid)).collect();
        let state = match self {
            Self::SkewClock { offset_ms } => clock::skew(proc, &application(all), offset_ms),
            Self::RestoreClock => clock::restore(proc, &all),
            Self::Pause | Self::Resume | Self::Look => return self.apply_to_one(&candidates(all, name)),
        };
        state.map_err(|error| error.to_string())
    }

    fn apply_to_one(self, found: &[Process]) -> Result<ProcessState, String> {
        let Some(chosen) = found.first() else { return Ok(ProcessState::Missing) };
        match self {
            Self::Pause => signal(chosen, Signal::SIGSTOP)?,
            // Resume all matches: the paused process is no longer the best match if a better one has started since.
            Self::Resume => found.iter().try_for_each(|process| signal(process, Signal::SIGCONT))?,
            _ => {}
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
