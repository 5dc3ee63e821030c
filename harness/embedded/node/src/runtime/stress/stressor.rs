//! The stressor: a process that uses CPU time or memory. The node keeps it alive by regularly writing a byte to its
//! standard input.

use std::os::fd::AsFd;
use std::process::exit;
use std::{fs, hint, io, thread};

use embedded_processes::stress::Stress;
use nix::poll::{PollFd, PollFlags, poll};

/// The hidden argument that makes a program a stressor. The stress follows it as JSON.
pub const ARGUMENT: &str = "embedded-stressor";

/// The exit code of a stressor that stops because the machine is low on memory.
pub const MACHINE_IS_FULL: i32 = 3;

/// How much of the machine's memory the stressor leaves available.
pub const RESERVE_MIB: u64 = 512;

/// The stressor exits after this time without a byte on its standard input.
const LEASE_MS: u16 = 15_000;

const CHUNK: u64 = 8 << 20;

/// Runs this process as a stressor if it was started as one; returns otherwise.
pub fn dispatch() {
    let mut arguments = std::env::args_os().skip(1);
    if arguments.next().is_none_or(|argument| argument != ARGUMENT) {
        return;
    }
    let stress = arguments.next().and_then(|text| serde_json::from_slice(text.as_encoded_bytes()).ok());
    // The node sends the first byte once it has moved this process into the container's cgroup.
    if is_renewed() && stress.is_some_and(|stress| start(stress).is_ok()) {
        while is_renewed() {}
    }
    exit(1);
}

fn is_renewed() -> bool {
    let stdin = io::stdin();
    poll(&mut [PollFd::new(stdin.as_fd(), PollFlags::POLLIN)], LEASE_MS) == Ok(1)
        && nix::unistd::read(&stdin, &mut [0; 64]).is_ok_and(|count| count > 0)
}

fn start(stress: Stress) -> io::Result<()> {
    match stress {
        Stress::Cpu { workers } => (0..workers).try_for_each(|_| thread::Builder::new().spawn(spin).map(drop)),
        Stress::Memory { bytes } => {
            // Make the kernel kill this process first, whether the container or the whole machine runs out of memory.
            fs::write("/proc/self/oom_score_adj", "1000")?;
            thread::Builder::new().spawn(move || fill(bytes)).map(drop)
        }
    }
}

fn spin() {
    loop {
        hint::black_box(());
    }
}

fn fill(bytes: u64) {
    for taken in (0..bytes).step_by(CHUNK as usize) {
        if available_mib().is_none_or(|available| available < RESERVE_MIB + ((bytes - taken) >> 20)) {
            exit(MACHINE_IS_FULL);
        }
        hint::black_box(vec![1_u8; CHUNK.min(bytes - taken) as usize].leak());
    }
}

fn available_mib() -> Option<u64> {
    let text = fs::read_to_string("/proc/meminfo").ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    Some(line.split_whitespace().next()?.parse::<u64>().ok()? / 1024)
}
