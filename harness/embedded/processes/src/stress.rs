//! Requests to put CPU or memory stress on a container's cgroup, and the node's answers about the effect.

use serde::{Deserialize, Serialize};

/// The resource of a container that a stressor uses up. A stressor is a process that the node starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stress {
    Cpu { workers: u32 },
    Memory { bytes: u64 },
}

/// Starts, renews or ends stress in a container. The stress ends by itself unless the request is repeated. `C` is the
/// type that identifies the container.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StressRequest<C> {
    pub container: C,
    pub stress: Stress,
    pub is_on: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StressState {
    /// There is no stressor, or no such container runs.
    Absent,
    /// The stressor runs, and the kernel has charged this much of its CPU time and memory to the container's cgroup.
    Charged { cpu_ms: u64, bytes: u64 },
    /// The container has exceeded its memory limit.
    OomKilled,
}
