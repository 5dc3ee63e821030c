//! The fully resolved configuration of a container. The runtime sees only this, and no Kubernetes objects.

use std::fmt::Debug;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

/// Everything the runtime needs to start a container.
#[derive(Clone, Debug)]
pub struct ContainerConfig {
    /// Unique within the cluster, and a directory name: `<pod uid>-<container>-<restart count>`.
    pub id: String,
    /// The uid of the pod. Its containers share an IPC namespace and `/dev/shm`.
    pub pod: String,
    /// Cgroup below the cluster's own: `<pod uid>/<container>`.
    pub cgroup: String,
    /// Program and arguments; the program is looked up in `PATH` of `env`.
    pub args: Vec<String>,
    /// The environment variables. If a name occurs several times, its last value is used.
    pub env: Vec<(String, String)>,
    pub working_dir: PathBuf,
    pub root: Root,
    pub user: User,
    pub hostname: String,
    /// The pod's network namespace.
    pub netns: PathBuf,
    pub processes: Processes,
    /// In order of mounting.
    pub mounts: Vec<Mount>,
    pub read_only_root: bool,
    pub no_new_privileges: bool,
    pub privileged: bool,
    /// Whether privileges may reach beyond the container: to the machine's devices, kernel settings and other files.
    pub host_access: bool,
    pub capabilities: Capabilities,
    /// Refuse system calls that no ordinary program makes (`seccompProfile: RuntimeDefault`).
    pub seccomp: bool,
    /// Kernel settings of the container's own namespaces.
    pub sysctls: Vec<(String, String)>,
    pub limits: Limits,
    pub interaction: Interaction,
    /// Where standard output and error go, one line each with its time.
    pub log_path: PathBuf,
    /// The observer to notify when the container calls `fsync` or a similar function.
    pub syncs: Option<Arc<dyn SyncObserver>>,
}

/// The source of a container's root file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Root {
    /// The programs that are installed on this machine. `volumes` are the volumes that the recipe's image declares.
    Machine { volumes: Vec<PathBuf> },
    /// The directories of an image's layers, the lowest first, and the volumes that the image declares.
    Layers { layers: Vec<PathBuf>, volumes: Vec<PathBuf> },
}

/// Observes *syncs*: the system calls with which containers flush data to disk, such as `fsync`. The container's
/// process is blocked until the observer's method returns. Commands that are started with exec in a running container
/// are not observed.
pub trait SyncObserver: Debug + Send + Sync {
    /// Called when a regular file is synced, or is about to be renamed over another file. File systems flush a file
    /// before such a rename.
    fn file(&self, file: &File);

    /// A regular file was opened with `O_SYNC` or `O_DSYNC`.
    fn written_through(&self, file: &std::fs::Metadata);

    /// Called when a process syncs anything other than a regular file, usually a directory. `path` is the descriptor's
    /// path in `/proc`.
    fn directory(&self, path: &Path);

    /// A call has synced a whole file system, or a memory-mapped file. Which files are affected is unknown.
    fn all(&self);

    /// Reports that a container's syncs cannot be observed.
    fn unseen(&self, why: String);
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct User {
    pub uid: u32,
    pub gid: u32,
    /// `fsGroup` and `supplementalGroups`.
    pub additional_gids: Vec<u32>,
}

/// Changes to the runtime's default set of capabilities, applied in this order: `ALL` in `add`, everything in `drop`,
/// and then the capabilities that `add` lists by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// Without the `CAP_` prefix, as in Kubernetes.
    pub add: Vec<String>,
    pub drop: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    pub memory_bytes: Option<i64>,
    pub cpu_milli: Option<i64>,
    pub cpu_request_milli: Option<i64>,
    /// The process limit for all containers of the pod together, threads included.
    pub pod_processes: Option<u32>,
}

/// A container's stdin and TTY settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Interaction {
    /// Stdin stays open for clients that attach.
    pub stdin: bool,
    /// Stdin closes when the first attached client closes it.
    pub stdin_once: bool,
    /// The container has a TTY.
    pub tty: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// The path inside the container. A missing mount point is created.
    pub target: PathBuf,
    pub kind: MountKind,
    pub read_only: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MountKind {
    /// A file or directory of the host.
    Bind {
        source: PathBuf,
    },
    Tmpfs {
        size_bytes: Option<u64>,
        mode: u32,
    },
}

/// A container's exit status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    /// Shell convention: 128 + n for signal n.
    pub code: i32,
    pub signal: Option<i32>,
    pub oom_killed: bool,
    pub at: SystemTime,
}

/// The PID namespace of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Processes {
    /// A namespace of the container's own.
    Own,
    /// The namespace of the container with this PID.
    Of(i32),
    /// The host's namespace.
    Host,
}
