//! Pauses container processes and skews their clocks. Both faults are persisted, so that they are healed even if the
//! agent dies.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result};
use embedded_processes::{ProcessAction, ProcessRequest, ProcessState};
use gauntlet_recording::node_agent::{Container, Response};

use super::crash::container_processes;

pub struct Pauses {
    /// The active faults: the container, the process name, and the action that heals the fault.
    paused: BTreeSet<(Container, Option<String>, ProcessAction)>,
    /// The file in which `paused` is persisted.
    file: PathBuf,
}

impl Pauses {
    /// Loads the faults that an earlier instance of the agent has left in `file`, if any.
    pub fn new(file: PathBuf) -> Self {
        let persisted = std::fs::read(&file).ok().and_then(|text| serde_json::from_slice(&text).ok());
        Self { paused: persisted.unwrap_or_default(), file }
    }

    /// Applies the requested action to a container's processes, and responds with the state that they had before. A
    /// crashed container (`is_kept_down`) counts as having no process.
    ///
    /// # Errors
    /// The signal cannot be sent, or the pause cannot be persisted.
    pub fn handle(&mut self, proc: &Path, is_kept_down: bool, request: ProcessRequest<Container>) -> Result<Response> {
        let ProcessRequest { container, process, action } = request;
        let key = (container.clone(), process.clone(), action.undo());
        let heals = matches!(action, ProcessAction::Resume | ProcessAction::RestoreClock);
        if heals && !self.paused.contains(&key) {
            return Ok(Response::NotInEffect);
        }
        // `undo()` returns a different action only for an action that injects a fault. Persist such a fault before it
        // takes effect.
        if action != action.undo() && self.paused.insert(key.clone()) {
            self.persist()?;
        }
        let found = if is_kept_down { vec![] } else { container_processes(proc, &container) };
        let state = action.apply(proc, found.iter().map(|one| one.pid), process.as_deref()).map_err(Error::msg)?;
        if heals && self.paused.remove(&key) {
            self.persist()?;
        }
        if matches!(state, ProcessState::ReadClock { .. }) {
            return Ok(Response::Text(serde_json::to_string(&state)?));
        }
        let count = |wanted| usize::from(state == wanted);
        Ok(Response::Processes { running: count(ProcessState::Running), still: count(ProcessState::Paused) })
    }

    /// Heals all pauses and skews, and returns their number.
    pub fn resume_all(&mut self, proc: &Path) -> usize {
        let count = self.paused.len();
        for (container, process, action) in self.paused.clone() {
            let request = ProcessRequest { container, process, action };
            // `false`: signal the processes even if their container is crashed.
            if let Err(error) = self.handle(proc, false, request) {
                tracing::error!(error = format!("{error:#}"), "a process may still be paused, or have a skewed clock");
            }
        }
        count
    }

    fn persist(&self) -> Result<()> {
        let text = serde_json::to_vec(&self.paused).context("cannot serialize the paused processes")?;
        std::fs::write(&self.file, text).with_context(|| format!("cannot write {}", self.file.display()))
    }
}
