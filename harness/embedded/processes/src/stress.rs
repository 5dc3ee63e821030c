//! Requests for stress in the cgroup of a container, and what a node observes of it.

use serde::{Deserialize, Serialize};

/// The resource of a container that a stressor uses up. A stressor is a process that the node starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stress {
    Cpu { workers: u32 },
    Memory { bytes: u64 },
}

/// Starts, renews or ends stress in a container, which is identified by a `C`. Stress that is not renewed ends.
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
    /// The usage that the kernel shows both for the stressor and for the container's cgroup.
    Charged { cpu_ms: u64, bytes: u64 },
    /// The container has exceeded its memory limit.
    OomKilled,
}
