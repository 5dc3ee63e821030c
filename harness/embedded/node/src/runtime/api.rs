//! The container runtime interface that the kubelet uses; kubelet tests use a fake without processes.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use crate::runtime::session::{ExecOptions, ExecSession, LogOptions, LogStream};
use async_trait::async_trait;
use embedded_processes::stress::{Stress, StressState};
use tokio::sync::watch;

use super::config::{ContainerConfig, Exit, Limits};
use super::usage::Usage;
use super::written::WrittenFile;

#[derive(Debug, thiserror::Error)]
pub enum RuntimeError {
    #[error("container {0} is not running")]
    NotRunning(String),
    /// The runtime refused to start the container, for example because its program does not exist or a mount failed.
    #[error("{message}")]
    CannotRun { message: String },
    #[error("{doing}: {source}")]
    Io { doing: String, source: std::io::Error },
}

impl RuntimeError {
    pub(crate) fn io(doing: impl Into<String>) -> impl FnOnce(std::io::Error) -> Self {
        move |source| Self::Io { doing: doing.into(), source }
    }
}

/// A container that runs.
#[derive(Clone, Debug)]
pub struct Started {
    /// The container's first process, in this process's PID namespace.
    pub pid: i32,
    /// `None` until the container has exited.
    pub exit: watch::Receiver<Option<Exit>>,
}

#[async_trait]
pub trait ContainerRuntime: Send + Sync {
    async fn start(&self, config: &ContainerConfig) -> Result<Started, RuntimeError>;

    /// Sends a signal to the container's first process. SIGKILL ends all of the container's processes. Succeeds if the
    /// container is gone.
    async fn signal(&self, id: &str, signal: i32) -> Result<(), RuntimeError>;

    /// The containers that have not been removed.
    fn ids(&self) -> Vec<String>;

    /// The container's writable layer: what it writes outside of volumes. `None` if it has none.
    fn files(&self, _id: &str) -> Option<PathBuf> {
        None
    }

    /// The files in the container's writable layer and in its writable volumes.
    async fn written(&self, id: &str) -> Result<Vec<WrittenFile>, RuntimeError> {
        Err(RuntimeError::NotRunning(id.to_owned()))
    }

    /// The resource usage of each running container, by id. Containers without data are omitted.
    async fn usage(&self) -> HashMap<String, Usage> {
        HashMap::new()
    }

    /// Starts, renews or ends stress in the container's cgroup. Returns the previous state of the stress.
    async fn stress(&self, id: &str, _stress: Stress, _is_on: bool) -> Result<StressState, RuntimeError> {
        Err(RuntimeError::NotRunning(id.to_owned()))
    }

    /// Freezes every process of the container. It can still be killed. A missing container is not an error.
    async fn freeze(&self, id: &str) -> Result<(), RuntimeError>;

    /// Resumes a frozen container. A container that is not frozen, or missing, is not an error.
    async fn thaw(&self, id: &str) -> Result<(), RuntimeError>;

    /// Changes the CPU and memory of a running container.
    async fn resize(&self, _id: &str, _limits: Limits) -> Result<(), RuntimeError> {
        Ok(())
    }

    /// Releases what the containers of the pod with this uid have shared.
    fn release_pod(&self, _pod: &str) {}

    /// Cleans up an exited container. Its log is kept.
    async fn remove(&self, id: &str) -> Result<(), RuntimeError>;

    /// Runs a command inside a running container, as its user and with its limits.
    async fn exec(&self, id: &str, options: &ExecOptions) -> Result<ExecSession, RuntimeError>;

    /// Attaches to a running container that has `stdin` enabled.
    fn attach(&self, id: &str, _options: &ExecOptions) -> Result<ExecSession, RuntimeError> {
        Err(RuntimeError::NotRunning(id.to_owned()))
    }

    /// Reads a container's log; with `follow`, streams it until the container exits.
    async fn logs(&self, path: &Path, options: &LogOptions) -> Result<LogStream, RuntimeError>;
}
