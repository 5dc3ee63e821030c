//! CPU and memory stress in the cgroup of a container.
//!
//! A [`stressor`] joins the container's cgroup, but none of its namespaces. So the container's limits apply to the
//! stressor, and the stressor needs nothing from the image.

pub mod stressor;

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::io::{self, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use embedded_processes::stress::{Stress, StressState};
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, Command};

use super::cgroup::Cgroups;
use super::config::ContainerConfig;
use super::usage;

/// The stressors of one container.
#[derive(Default)]
pub struct Stressors(HashMap<Stress, Stressor>);

impl Stressors {
    /// Starts or renews a stressor if `is_on` is set, and ends it otherwise. Returns the state that it had. A stressor
    /// that is not renewed regularly exits by itself.
    pub async fn set(
        &mut self,
        cgroups: &Cgroups,
        container: &ContainerConfig,
        stress: Stress,
        is_on: bool,
    ) -> io::Result<StressState> {
        match (self.0.entry(stress), is_on) {
            (Entry::Vacant(_), false) => Ok(StressState::Absent),
            (Entry::Vacant(entry), true) => {
                entry.insert(Stressor::start(cgroups, container, stress)?).renew(cgroups, container).await
            }
            (Entry::Occupied(mut entry), true) => entry.get_mut().renew(cgroups, container).await,
            (Entry::Occupied(entry), false) => {
                let mut stressor = entry.remove();
                let state = stressor.renew(cgroups, container).await;
                stressor.child.kill().await.and(state)
            }
        }
    }

    /// Kills all stressors, and waits until they have left the cgroup.
    pub async fn end(&mut self) {
        for (_, mut stressor) in self.0.drain() {
            // The stressor may have exited already.
            let _ = stressor.child.kill().await;
        }
    }
}

struct Stressor {
    child: Child,
    pid: u32,
    /// The CPU time of the cgroup before the stressor joined.
    cpu_before: Duration,
}

impl Stressor {
    fn start(cgroups: &Cgroups, container: &ContainerConfig, stress: Stress) -> io::Result<Self> {
        let cgroup = &container.cgroup;
        // Cap the stress at the container's limit: that is enough for an OOM kill, and spares the machine's memory.
        let stress = match (stress, container.limits.memory_bytes) {
            (Stress::Memory { bytes }, Some(limit)) => Stress::Memory { bytes: bytes.min(limit.unsigned_abs()) },
            _ => stress,
        };
        let cpu_before = cgroups.usage(cgroup).unwrap_or_default().cpu;
        let mut command = Command::new("/proc/self/exe");
        command.arg(stressor::ARGUMENT).arg(serde_json::to_string(&stress)?).env_clear().kill_on_drop(true);
        let child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let pid = child.id().ok_or(io::ErrorKind::NotFound)?;
        for mut members in cgroups.procs(cgroup) {
            members.write_all(pid.to_string().as_bytes())?;
        }
        Ok(Self { child, pid, cpu_before })
    }

    async fn renew(&mut self, cgroups: &Cgroups, container: &ContainerConfig) -> io::Result<StressState> {
        if let Some(status) = self.child.try_wait()? {
            let is_limited = container.limits.memory_bytes.is_some();
            if status.signal() == Some(nix::libc::SIGKILL) && is_limited && cgroups.was_oom_killed(&container.cgroup) {
                return Ok(StressState::OomKilled);
            }
            return Err(io::Error::other(match status.code() {
                Some(stressor::MACHINE_IS_FULL) => {
                    format!("this machine would have less than {} MiB of memory left", stressor::RESERVE_MIB)
                }
                _ => format!("the stressor has ended prematurely ({status})"),
            }));
        }
        if let Some(lease) = &mut self.child.stdin {
            // If the stressor has just exited, the next renewal reports why.
            let _ = lease.write_all(b".").await;
        }
        let stressor_usage = usage::of_process(&Path::new("/proc").join(self.pid.to_string())).unwrap_or_default();
        let cgroup_usage = cgroups.usage(&container.cgroup).unwrap_or_default();
        // Cap the stressor's usage at that of the cgroup, so that only usage charged to the container is reported.
        let cpu = stressor_usage.cpu.min(cgroup_usage.cpu.saturating_sub(self.cpu_before));
        Ok(StressState::Charged {
            cpu_ms: cpu.as_millis() as u64,
            bytes: stressor_usage.memory.min(cgroup_usage.memory),
        })
    }
}
