//! Shifts the wall clock of running processes, and observes which time they read.
//!
//! - `vdso`: patches one process; `stub`: the code that it then runs
//!
//! This module keeps no state: the patch and the offset are in the memory of each patched process. A forked child
//! therefore inherits the skew, and `exec` drops it.

mod stub;
mod vdso;

use crate::choice::Process;
use crate::{ProcessState, read, signal};
use nix::sys::signal::Signal;
use std::fs;
use std::io::{Error, Result};
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};
use vdso::{Patch, Vdso};

/// How long to wait for a process to stop. Stopping takes CPU time, and a throttled container gets CPU time only every
/// 100 ms.
const STOPS_WITHIN: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(1);

/// Shifts the clocks of the processes by `offset_ms`. If one of the processes has read its shifted clock since the
/// previous call, the returned state has the time that it read. An offset of zero resets the clocks of processes that
/// are already patched, and leaves the other processes untouched.
pub fn skew(proc: &Path, processes: &[Process], offset_ms: i64) -> Result<ProcessState> {
    let patch = Patch::new()?;
    let mut state = ProcessState::Missing;
    each(proc, processes, |process, directory| {
        let vdso = match Vdso::open(&patch, directory) {
            Err(_) if offset_ms == 0 => return Ok(()),
            opened => opened?,
        };
        match vdso.is_patched()? {
            true => {}
            false if offset_ms == 0 => return Ok(()),
            false => while_stopped(proc, process, |instructions| vdso.install(instructions))?,
        }
        vdso.set_offset(offset_ms)?;
        match (vdso.take_reading()?.filter(|_| !process.is_wrapper()), &state) {
            (_, ProcessState::ReadClock { .. }) => {}
            (None, _) => state = ProcessState::Running,
            (Some(read_ms), _) => {
                state = ProcessState::ReadClock { process: process.name.clone(), read_ms, true_ms: now_ms() };
            }
        }
        Ok(())
    })?;
    Ok(state)
}

/// Restores the original vDSO functions of the processes. The state is `Missing` if none was patched.
pub fn restore(proc: &Path, processes: &[Process]) -> Result<ProcessState> {
    let mut state = ProcessState::Missing;
    // If no patch can be built on this machine, no process was patched either.
    let Ok(patch) = Patch::new() else { return Ok(state) };
    each(proc, processes, |process, directory| {
        let Ok(vdso) = Vdso::open(&patch, directory) else { return Ok(()) };
        if !vdso.is_patched()? {
            return Ok(());
        }
        state = ProcessState::Running;
        // Reset the offset first, so that the time is right even if the process cannot be stopped.
        vdso.set_offset(0)?;
        while_stopped(proc, process, |_| vdso.uninstall())
    })?;
    Ok(state)
}

/// Calls `act` with each process and its directory in `/proc`. Returns the first error, ignoring errors from processes
/// that have exited.
fn each(proc: &Path, processes: &[Process], mut act: impl FnMut(&Process, &Path) -> Result<()>) -> Result<()> {
    let mut outcome = Ok(());
    for process in processes {
        if let Err(error) = act(process, &proc.join(process.pid.to_string()))
            && read(proc, process.pid).is_some()
        {
            outcome = outcome.and(Err(Error::other(format!("{} is out of reach: {error}", process.name))));
        }
    }
    outcome
}

/// Stops the process, calls `work` with the address of each thread's next instruction, and resumes the process. A
/// process that was already paused stays paused.
fn while_stopped(proc: &Path, process: &Process, work: impl FnOnce(&[u64]) -> Result<()>) -> Result<()> {
    signal(process, Signal::SIGSTOP).map_err(Error::other)?;
    let begun = Instant::now();
    let outcome = loop {
        match instructions(proc, process.pid) {
            Some(instructions) => break work(&instructions),
            None if begun.elapsed() > STOPS_WITHIN => break Err(Error::other("it does not stop")),
            None => std::thread::sleep(POLL),
        }
    };
    if !process.is_stopped {
        signal(process, Signal::SIGCONT).map_err(Error::other)?;
    }
    outcome
}

/// Returns the address of each thread's next instruction, or `None` while a thread still runs. A thread that waits in a
/// system call counts as stopped, since it will stop before it returns to user space.
fn instructions(proc: &Path, pid: i32) -> Option<Vec<u64>> {
    read(proc, pid).filter(|process| process.is_stopped)?;
    let instruction = |thread: fs::DirEntry| {
        let text = fs::read_to_string(thread.path().join("syscall")).ok()?;
        u64::from_str_radix(text.trim().rsplit_once(" 0x")?.1, 16).ok()
    };
    fs::read_dir(proc.join(format!("{pid}/task"))).ok()?.flatten().map(instruction).collect()
}

fn now_ms() -> i64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as i64)
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests;
