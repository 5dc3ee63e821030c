//! Crashes containers and keeps them down. A container's processes are killed. When the kubelet restarts the container,
//! its new processes are stopped with SIGSTOP until the container is *released*.
//!
//! Killing the container repeatedly would not work: CrashLoopBackOff delays restarts by up to five minutes, so the
//! container would stay down long after the fault has ended.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use gauntlet_recording::node_agent::{Container, Response};
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::processes::{self, Newcomers, Process};

pub struct Crashes {
    /// The crashed containers. Each value is an upper bound on how long the restarted container ran before it was
    /// stopped with SIGSTOP, or `None` if the container has not been restarted yet.
    kept_down: BTreeMap<Container, Option<Duration>>,
    newcomers: Newcomers,
    /// Time of the last scan for new processes.
    last_scan: Instant,
    /// The file that persists the list of crashed containers.
    file: PathBuf,
}

impl Crashes {
    pub fn new(file: PathBuf) -> Self {
        Self { kept_down: BTreeMap::new(), newcomers: Newcomers::default(), last_scan: Instant::now(), file }
    }

    /// Loads the list of containers that an earlier instance of the agent kept down, so that they can be released.
    pub fn load_persisted(&mut self, proc: &Path) {
        let persisted =
            std::fs::read(&self.file).ok().and_then(|text| serde_json::from_slice::<Vec<Container>>(&text).ok());
        self.kept_down.extend(persisted.into_iter().flatten().map(|container| (container, None)));
        self.stop_new_processes(proc);
    }

    /// # Errors
    /// The container has no process on this node, a process cannot be killed, or the crash cannot be persisted. The
    /// container is then not kept down.
    pub fn crash(&mut self, proc: &Path, container: Container) -> Result<()> {
        self.crash_with(proc, container, |victim| signal(victim, Signal::SIGKILL))
    }

    fn crash_with(&mut self, proc: &Path, container: Container, kill: impl Fn(&Process) -> Result<()>) -> Result<()> {
        if self.kept_down.contains_key(&container) {
            return Ok(());
        }
        self.newcomers.mark_known(proc);
        let victims = container_processes(proc, &container);
        if victims.is_empty() {
            bail!("no process of container {} of pod {} is on this node", container.container, container.pod);
        }
        self.last_scan = Instant::now();
        victims.iter().try_for_each(kill)?;
        self.kept_down.insert(container.clone(), None);
        let persisted = self.persist();
        if persisted.is_err() {
            self.kept_down.remove(&container);
        }
        persisted
    }

    pub fn has(&self, container: &Container) -> bool {
        self.kept_down.contains_key(container)
    }

    /// Sends SIGSTOP to new processes in crashed containers.
    pub fn stop_new_processes(&mut self, proc: &Path) {
        if self.kept_down.is_empty() {
            return;
        }
        // A process that this scan finds has started after the previous scan, which bounds how long it has run.
        let previous_scan = std::mem::replace(&mut self.last_scan, Instant::now());
        let found = self.newcomers.scan(proc);
        for process in found.into_iter().filter(|process| !process.is_stopped() && !process.is_dead()) {
            let Some(ran_for) = self.kept_down.get_mut(&process.container) else { continue };
            if let Err(error) = signal(&process, Signal::SIGSTOP) {
                tracing::error!(error = format!("{error:#}"), "a crashed container could not be stopped");
            }
            let at_most = previous_scan.elapsed();
            // Measure the running time only for the first process found, and for the container's main process. Other
            // processes are exec commands, such as probes, which cannot reach the stopped program.
            if ran_for.is_none() || processes::is_first_of_its_container(proc, process.pid) {
                *ran_for = (*ran_for).max(Some(at_most));
            }
            tracing::info!(
                pid = process.pid,
                container = process.container.container,
                ?at_most,
                "stopped with SIGSTOP"
            );
        }
    }

    /// Lets a crashed container run again. Returns an upper bound on how long the restarted container ran before it was
    /// stopped, or `None` if the container was not kept down.
    ///
    /// # Errors
    /// SIGCONT cannot be sent to a process. The container stays down.
    pub fn release(&mut self, proc: &Path, container: &Container) -> Result<Option<Duration>> {
        // Scan once more, so that the result includes a process that has been running since the last scan.
        self.stop_new_processes(proc);
        let Some(ran_for) = self.kept_down.get(container).copied() else { return Ok(None) };
        container_processes(proc, container).iter().try_for_each(|one| signal(one, Signal::SIGCONT))?;
        self.kept_down.remove(container);
        if self.kept_down.is_empty() {
            self.newcomers = Newcomers::default();
        }
        self.persist().map(|()| Some(ran_for.unwrap_or_default()))
    }

    /// Releases all containers and returns how many were kept down.
    pub fn release_all(&mut self, proc: &Path) -> usize {
        let kept_down: Vec<Container> = self.kept_down.keys().cloned().collect();
        for container in &kept_down {
            if let Err(error) = self.release(proc, container) {
                tracing::error!(error = format!("{error:#}"), "a container may still be stopped");
            }
        }
        kept_down.len()
    }

    fn persist(&self) -> Result<()> {
        let text = serde_json::to_vec(&self.kept_down.keys().collect::<Vec<_>>())
            .context("cannot serialize the crashed containers")?;
        std::fs::write(&self.file, text).with_context(|| format!("cannot write {}", self.file.display()))
    }
}

/// Counts a container's running and stopped processes.
pub fn processes(proc: &Path, container: &Container) -> Response {
    let (still, running): (Vec<Process>, Vec<Process>) =
        container_processes(proc, container).into_iter().partition(Process::is_stopped);
    Response::Processes { running: running.len(), still: still.len() }
}

/// The living processes of a container.
pub fn container_processes(proc: &Path, container: &Container) -> Vec<Process> {
    let all = processes::all(proc).into_iter();
    all.filter(|process| process.container == *container && !process.is_dead()).collect()
}

/// Sends a signal. A process that has already exited is not an error.
fn signal(process: &Process, signal: Signal) -> Result<()> {
    match kill(Pid::from_raw(process.pid), signal) {
        Ok(()) | Err(Errno::ESRCH) => Ok(()),
        Err(error) => Err(error).with_context(|| format!("cannot send {signal} to process {}", process.pid)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_container_is_kept_down_only_once_it_is_killed() {
        let proc = tempfile::tempdir().unwrap();
        let directory = proc.path().join("7");
        let file = proc.path().join("kept-down.json");
        std::fs::create_dir(&directory).unwrap();
        std::fs::write(directory.join("stat"), "7 (redis-server) S 1").unwrap();
        std::fs::write(directory.join("mountinfo"), "22 1 8:1 /kubelet/pods/u/containers/redis/0a /dev/x rw").unwrap();
        let container = Container { pod: "u".into(), container: "redis".into() };
        let mut crashes = Crashes::new(file.clone());
        for _ in 0..2 {
            let failed = crashes.crash_with(proc.path(), container.clone(), |_| Err(Errno::EPERM.into()));
            assert!(failed.is_err() && crashes.kept_down.is_empty() && !file.exists());
        }
        crashes.crash_with(proc.path(), container.clone(), |_| Ok(())).unwrap();
        assert!(crashes.kept_down.contains_key(&container) && file.exists());
    }
}
