//! Containers under an OCI runtime (`runc`, or `crun` where that is what the host has and can start).
//!
//! - [`api`]: the runtime interface that the kubelet uses; [`session`]: its logs and commands
//! - [`config`]: a container's configuration, fully resolved by the kubelet
//! - [`runc`]: implements that interface with `runc` or `crun`; every process of a cluster is a child of the cluster's
//!   server
//! - `spec`: the OCI runtime specification of a container, a pure function of its configuration
//! - `overlay`: a root file system from an image's layers; `rootfs`: a root file system with the host's programs
//! - `pod_memory`: the IPC namespace and `/dev/shm` of a pod
//! - `locked_flags`: the mount flags, such as `nosuid`, that bind mounts must keep
//! - `exec`: commands inside a container; `attach`: attaching to the container itself; `console`: terminals of commands
//! - `log`: container logs, in files with timestamps
//! - `cgroup`: limits, where the host lets us set them; `stress`: CPU and memory stress within them
//! - [`usage`]: resource usage of containers; [`written`]: their files
//! - `standstill`: freezing containers with signals, where cgroups are not writable
//! - `syncs`: observing calls such as `fsync`, to simulate power loss; `renames`: files that are renamed over others
//! - `socket`: receiving file descriptors from the runtime program
//! - `child`: handles and exit status of child processes

pub mod api;
mod attach;
mod cgroup;
mod child;
pub mod config;
mod console;
mod exec;
mod image_volumes;
mod locked_flags;
mod log;
mod overlay;
mod pod_memory;
mod renames;
mod rootfs;
pub mod runc;
pub mod session;
mod socket;
mod spec;
pub(crate) mod standstill;
mod stress;
mod syncs;
pub mod usage;
mod write_through;
pub mod written;

pub use api::{ContainerRuntime, RuntimeError, Started};

pub use config::{
    Capabilities, ContainerConfig, Exit, Interaction, Limits, Mount, MountKind, Processes, Root, SyncObserver, User,
};
pub use overlay::{mount_root as mount_layers, try_layers};
pub use rootfs::is_everywhere;
pub use runc::Runc;
pub use usage::Usage;

/// Runs this process as a launcher or a stressor if it was started as one; returns otherwise.
pub fn dispatch() {
    exec::dispatch();
    stress::stressor::dispatch();
}
