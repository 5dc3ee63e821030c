//! Freezes containers with signals where cgroups are not available.
//!
//! Signals differ from a cgroup freeze in two ways: a parent can observe that its child has stopped, and another
//! process of the container can resume the child. Typical servers do neither.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// Timeout for stopping: a process that waits for disk I/O only stops once the I/O completes.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(1);

/// A container's mount namespace, which is unique to it and identifies its processes, including exec commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Container(PathBuf);

impl Container {
    /// The mount namespace of the container with this PID.
    pub fn from_pid(pid: i32) -> io::Result<Self> {
        fs::read_link(format!("/proc/{pid}/ns/mnt")).map(Self)
    }

    /// The name of the namespace.
    pub fn namespace(&self) -> &Path {
        &self.0
    }

    /// Sends SIGSTOP to every process; blocks until all have stopped.
    pub fn stop(&self) -> io::Result<()> {
        let start = Instant::now();
        let mut stopped = BTreeSet::new();
        loop {
            let members = self.members();
            // A process can fork before the signal stops it, so repeat until no new process appears.
            let newcomers: Vec<i32> = members.iter().copied().filter(|pid| stopped.insert(*pid)).collect();
            newcomers.iter().for_each(|pid| signal(*pid, Signal::SIGSTOP));
            if newcomers.is_empty() && members.iter().all(|pid| is_stopped(*pid)) {
                return Ok(());
            }
            if start.elapsed() > STOP_TIMEOUT {
                return Err(io::ErrorKind::TimedOut.into());
            }
            std::thread::sleep(POLL);
        }
    }

    /// Sends SIGCONT to every process.
    pub fn resume(&self) -> io::Result<()> {
        self.members().into_iter().for_each(|pid| signal(pid, Signal::SIGCONT));
        Ok(())
    }

    /// The PIDs of the container's processes.
    pub fn members(&self) -> BTreeSet<i32> {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
        pids.filter(|pid| Self::from_pid(*pid).is_ok_and(|other| other == *self)).collect()
    }
}

/// Sends a signal; a process that has exited is ignored.
fn signal(pid: i32, signal: Signal) {
    let _ = kill(Pid::from_raw(pid), signal);
}

/// Whether a process that was sent SIGSTOP is inactive: it has stopped or exited, or is blocked in the kernel and will
/// stop before returning.
fn is_stopped(pid: i32) -> bool {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The name, in parentheses, may contain anything.
    let state = stat.rsplit(')').next().and_then(|rest| rest.trim_start().chars().next());
    !matches!(state, Some('R' | 'S'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sigstop_stops_a_process_until_sigcont() {
        let mut child = std::process::Command::new("sleep").arg("100").spawn().unwrap();
        let pid = child.id().cast_signed();
        let until = |wanted: bool| {
            let start = Instant::now();
            while is_stopped(pid) != wanted {
                assert!(start.elapsed() < STOP_TIMEOUT, "still: {}", !wanted);
                std::thread::sleep(POLL);
            }
        };
        // Wait until `sleep` has started. While it is loaded from disk, it is blocked in the kernel, which `is_stopped`
        // counts as stopped.
        until(false);
        signal(pid, Signal::SIGSTOP);
        until(true);
        signal(pid, Signal::SIGCONT);
        until(false);
        child.kill().unwrap();
        child.wait().unwrap();
    }
}
