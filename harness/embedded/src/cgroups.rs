//! The control groups of clusters: their controllers, their owner and their CPU weights.
//!
//! The container runtime creates the cgroups of pods below the cgroup of their cluster. [`crate::sweep`] removes all
//! cgroups of a cluster.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::chown;
use std::path::Path;

use crate::config::{CGROUP_PARENT, Paths};
use crate::error::{Doing, Result};
use crate::sweep::{cgroup_mounts, own_mounts};

/// The cgroup of all supervisor and server processes. It is a sibling of the cgroups that hold each cluster's pods,
/// because cgroup v2 lets a process move other processes only within a subtree that it owns and belongs to.
const SUPERVISORS: &str = "supervisors";

/// The CPU weight of [`SUPERVISORS`], as a multiple of the weight of one cluster's pods. A real control plane has its
/// own machines. If it had to wait behind busy pods here, endpoints and Service rules would be stale for seconds, and
/// requests to a healthy deployment would fail.
const SUPERVISORS_WEIGHT: usize = 8;

/// If Gauntlet itself runs in a container, the processes in that container's top cgroup are moved to this child group.
/// Docker in Docker uses the same name.
const CONTAINER_PROCESSES: &str = "init";

/// How often to try to empty the top group. Processes may fork while others are moved.
const MOVE_ATTEMPTS: usize = 100;

/// Enables the cgroup v2 controllers that resource limits need.
///
/// Only the machine's root group may have both processes and controllers for its children
/// (docs.kernel.org/admin-guide/cgroup-v2, "No Internal Process Constraint"). If Gauntlet runs in a container, the top
/// group that it sees is not the machine's root group, so this function moves the processes of that group into a child
/// group. They keep their limits, and are not moved back.
pub(crate) fn enable_controllers() {
    for top in cgroup_mounts(&own_mounts()) {
        let Ok(available) = fs::read_to_string(top.join("cgroup.controllers")) else { continue };
        let wanted = available.split_whitespace().filter(|name| ["cpu", "memory", "pids"].contains(name));
        // Enable all controllers in one write: the kernel accepts `cpu` alone even while the group has processes, and
        // that makes the groups below unusable.
        let change: String = wanted.map(|name| format!("+{name} ")).collect();
        for _ in 0..MOVE_ATTEMPTS {
            match fs::write(top.join("cgroup.subtree_control"), &change) {
                Err(error) if error.kind() == ErrorKind::ResourceBusy => move_processes_down(&top),
                _ => break,
            }
        }
        // The kernel refuses to enable `cpu` while there are real-time processes, so also try without it. If that fails
        // too, containers have no limits.
        let _ = fs::write(top.join("cgroup.subtree_control"), "+memory +pids");
    }
}

fn move_processes_down(top: &Path) {
    let below = top.join(CONTAINER_PROCESSES);
    // The group may exist already, and a process may have exited. Ignore such errors: if a process is left, the
    // caller's next attempt to enable the controllers fails.
    let _ = fs::create_dir(&below);
    for process in fs::read_to_string(top.join("cgroup.procs")).unwrap_or_default().lines() {
        let _ = fs::write(below.join("cgroup.procs"), process);
    }
}

/// Makes `owner` the user and group of this cluster's cgroup and of the parent cgroup that all clusters share. Also
/// moves this process into [`SUPERVISORS`].
pub(crate) fn delegate(paths: &Paths, owner: u32) -> Result<()> {
    with_retries(|| delegate_in_each_hierarchy(paths, owner))
}

/// Tries a step up to three times. A step can fail because another cluster ends at the same moment, and removes the
/// shared cgroups while they are still empty.
fn with_retries(step: impl Fn() -> Result<()>) -> Result<()> {
    step().or_else(|_| step()).or_else(|_| step())
}

fn delegate_in_each_hierarchy(paths: &Paths, owner: u32) -> Result<()> {
    let cpus = std::thread::available_parallelism().map_or(1, usize::from);
    for mount in cgroup_mounts(&own_mounts()) {
        let parent_group = mount.join(CGROUP_PARENT);
        let cluster = mount.join(paths.cgroup());
        match fs::create_dir_all(&cluster) {
            Ok(()) => {}
            // The cluster then runs without limits, as on any machine whose cgroups cannot be written.
            Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) => {
                continue;
            }
            Err(error) => return Err(error).doing(|| format!("create {}", cluster.display())),
        }
        let supervisors = parent_group.join(SUPERVISORS);
        if mount.join("cgroup.controllers").exists() {
            join(&supervisors)?;
            // The child groups get a `cpu.weight` file only once their parent enables the `cpu` controller.
            let _ = fs::write(parent_group.join("cgroup.subtree_control"), "+cpu");
        } else if mount.join("cpu.shares").exists() {
            // With cgroup v1, this group only provides a CPU weight, so the cluster can run even if joining fails.
            let _ = with_retries(|| join(&supervisors));
        }
        set_cpu_weight(&supervisors, SUPERVISORS_WEIGHT);
        // Scale the weight by the number of CPUs, as the kubelet does for `kubepods`. With the default weight, one busy
        // process outside of the clusters would get as much CPU time as all pods together.
        set_cpu_weight(&parent_group, cpus);
        for group in [&parent_group, &cluster] {
            chown_group(group, owner).doing(|| format!("give {} to the cluster", group.display()))?;
        }
    }
    Ok(())
}

/// Moves this process into a control group, which is created if necessary.
fn join(group: &Path) -> Result<()> {
    fs::create_dir_all(group).doing(|| format!("create {}", group.display()))?;
    fs::write(group.join("cgroup.procs"), "0").doing(|| format!("join {}", group.display()))
}

/// Gives a control group `times` the default weight.
fn set_cpu_weight(group: &Path, times: usize) {
    for (file, default, maximum) in [("cpu.shares", 1024, 262_144), ("cpu.weight", 100, 10_000)] {
        // Ignore errors: `cpu.shares` exists only in cgroup v1 and `cpu.weight` only in v2, and pods can run without a
        // weight.
        let _ = fs::write(group.join(file), (default * times).min(maximum).to_string());
    }
}

/// Delegates a control group as cgroups(7) describes: the files for its own limits stay with root.
fn chown_group(group: &Path, owner: u32) -> std::io::Result<()> {
    for file in ["", "cgroup.procs", "cgroup.threads", "cgroup.subtree_control", "tasks"] {
        match chown(group.join(file), Some(owner), Some(owner)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    // In cgroup v1 a new cpuset has no CPUs or memory nodes, and accepts no process until it has some.
    for file in ["cpuset.cpus", "cpuset.mems"] {
        let group_file = group.join(file);
        let parent_file = group.join("..").join(file);
        if fs::read_to_string(&group_file).is_ok_and(|value| value.trim().is_empty())
            && !group.join("cgroup.controllers").exists()
        {
            fs::write(group_file, fs::read(parent_file)?)?;
        }
    }
    Ok(())
}

/// Removes what [`delegate`] created for all clusters, once no cluster is left.
pub(crate) fn remove_shared() {
    for group in cgroup_mounts(&own_mounts()).into_iter().map(|mount| mount.join(CGROUP_PARENT)) {
        // Groups in use cannot be removed.
        let _ = fs::remove_dir(group.join(SUPERVISORS));
        let _ = fs::remove_dir(group);
    }
}
