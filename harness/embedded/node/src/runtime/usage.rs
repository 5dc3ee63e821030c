//! Resource usage of containers: from their cgroups, or from their processes if there are none.
//!
//! Unlike in Kubernetes, memory usage does not include the active page cache. Here pods share the host's programs, and
//! their cached pages would be charged to whichever container read them first. So only anonymous and shared memory
//! count.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::unistd::{SysconfVar, sysconf};

/// A container's CPU and memory usage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// CPU time since its start.
    pub cpu: Duration,
    /// Bytes of memory that belong to no file.
    pub memory: u64,
}

/// Reads usage from a cgroup's directories, one per hierarchy. `None` if the cgroup no longer exists.
pub fn read_cgroup(directories: impl Iterator<Item = PathBuf>) -> Option<Usage> {
    let directories: Vec<PathBuf> = directories.collect();
    let number = |file: &str| {
        let text = directories.iter().find_map(|directory| fs::read_to_string(directory.join(file)).ok())?;
        text.trim().parse::<u64>().ok()
    };
    let entry = |file: &str, key: &str| directories.iter().find_map(|directory| entry(&directory.join(file), key));
    let cpu = number("cpuacct.usage").map(Duration::from_nanos);
    let cpu = cpu.or_else(|| entry("cpu.stat", "usage_usec").map(Duration::from_micros))?;
    let either = |first: &str, second: &str| entry("memory.stat", first).or_else(|| entry("memory.stat", second));
    let memory = [either("total_rss", "anon"), either("total_shmem", "shmem")].into_iter().flatten().sum();
    Some(Usage { cpu, memory })
}

/// Reads the number for `key` from a file with lines such as `usage_usec 17`.
fn entry(file: &Path, key: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    text.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(' ')?.trim().parse().ok())
}

/// Sums the usage of all host processes by mount namespace. The CPU time of an exited process is included in that of
/// the parent that waited for it.
pub fn by_mount_namespace() -> HashMap<PathBuf, Usage> {
    let mut usage: HashMap<PathBuf, Usage> = HashMap::new();
    for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
        let process = entry.path();
        let Ok(namespace) = fs::read_link(process.join("ns/mnt")) else { continue };
        let Some(process_usage) = of_process(&process) else { continue };
        let sum = usage.entry(namespace).or_default();
        sum.cpu += process_usage.cpu;
        sum.memory += process_usage.memory;
    }
    usage
}

/// The usage of the process with this directory in `/proc`. `None` if it no longer exists.
pub fn of_process(directory: &Path) -> Option<Usage> {
    let unit = |variable| sysconf(variable).ok().flatten().and_then(|value| u64::try_from(value).ok()).unwrap_or(1);
    let read = |file: &str| fs::read_to_string(directory.join(file)).ok();
    let cpu = Duration::from_millis(time(&read("stat")?)? * 1000 / unit(SysconfVar::CLK_TCK));
    Some(Usage { cpu, memory: pages(&read("statm")?)? * unit(SysconfVar::PAGE_SIZE) })
}

/// Parses `/proc/PID/stat`, see proc(5): the CPU time of a process and its exited children, in ticks.
fn time(stat: &str) -> Option<u64> {
    // The name, in parentheses, may contain anything. What follows begins with the third field.
    let fields = stat.rsplit_once(')')?.1.split_whitespace();
    // Fields 14 to 17: user and kernel time of the process, then of its children.
    fields.skip(14 - 3).take(4).map(|field| field.parse::<u64>().ok()).sum()
}

/// Parses `/proc/PID/statm`: the resident pages that are not file-backed.
fn pages(statm: &str) -> Option<u64> {
    let mut fields = statm.split_whitespace().skip(1).map(|field| field.parse::<u64>().ok());
    let resident = fields.next()??;
    let shared = fields.next()??;
    Some(resident.saturating_sub(shared))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cgroup(files: &[(&str, &str)]) -> Option<Usage> {
        let directory = tempfile::tempdir().unwrap();
        files.iter().for_each(|(name, text)| fs::write(directory.path().join(name), text).unwrap());
        read_cgroup([directory.path().to_owned()].into_iter())
    }

    #[test]
    fn cgroup_v1_and_v2_report_the_same_usage() {
        let expected = Some(Usage { cpu: Duration::from_millis(1500), memory: 700 });
        let stat = "cache 300\nrss 1\nshmem 1\ntotal_rss 600\ntotal_shmem 100\n";
        assert_eq!(cgroup(&[("cpuacct.usage", "1500000000\n"), ("memory.stat", stat)]), expected);
        let stat = "anon 600\nfile 300\nshmem 100\n";
        assert_eq!(cgroup(&[("cpu.stat", "usage_usec 1500000\nuser_usec 1\n"), ("memory.stat", stat)]), expected);
        assert_eq!(cgroup(&[]), None);
    }

    #[test]
    fn the_time_of_a_process_includes_its_children() {
        let stat = "7 (a ) b) S 1 7 7 0 -1 0 0 0 0 0 100 20 3 4 20 0 1 0 5 4096 25 18446744073709551615";
        assert_eq!(time(stat), Some(127));
        assert_eq!(pages("900 50 20 1 0 60 0"), Some(30));
        let own = fs::read_link("/proc/self/ns/mnt").unwrap();
        assert!(by_mount_namespace()[&own].memory > 0);
    }
}
