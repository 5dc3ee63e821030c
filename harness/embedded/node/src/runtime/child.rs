//! Child processes: handles to them, and their exit status.

use nix::errno::Errno;
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::Pid;
use std::os::fd::OwnedFd;

/// Opens a pidfd. `pid` must be a child that has not been reaped, so the PID cannot have been reused.
pub(super) fn handle_of(pid: i32) -> std::io::Result<OwnedFd> {
    let pid = rustix::process::Pid::from_raw(pid).ok_or(std::io::ErrorKind::InvalidInput)?;
    Ok(rustix::process::pidfd_open(pid, rustix::process::PidfdFlags::empty())?)
}

/// Blocks until the process exits. Returns the exit code in shell convention, and the signal if one killed it.
pub(super) fn reap(pid: i32) -> (i32, Option<i32>) {
    loop {
        return match waitpid(Pid::from_raw(pid), None) {
            Ok(WaitStatus::Exited(_, code)) => (code, None),
            Ok(WaitStatus::Signaled(_, signal, _)) => (128 + signal as i32, Some(signal as i32)),
            Ok(_) | Err(Errno::EINTR) => continue,
            // Reaped elsewhere: the exit status is lost.
            Err(_) => (255, None),
        };
    }
}
