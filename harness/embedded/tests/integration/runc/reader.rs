//! Simulates a program that reads the memory of other processes in its container.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::FileExt;

/// The argument that makes this program the reader; the next one is what it looks for.
pub const ARGUMENT: &str = "read-others";

/// The reader's exit code if it has not found the secret, and was denied access to the memory of [`ENOUGH`] processes.
pub const REFUSED: i32 = 42;

/// The reader stops once it has been denied access to the memory of this many processes.
const ENOUGH: usize = 5;

/// Runs this process as the reader if it was started as one; returns otherwise.
pub fn dispatch() {
    let mut arguments = std::env::args().skip(1);
    if arguments.next().as_deref() == Some(ARGUMENT) {
        let secret = arguments.next().expect("what to look for is the second argument");
        std::process::exit(if is_found(secret.as_bytes()) { 1 } else { REFUSED });
    }
}

fn is_found(secret: &[u8]) -> bool {
    let own = std::process::id();
    let mut refused = BTreeSet::new();
    while refused.len() < ENOUGH {
        let entries = fs::read_dir("/proc").expect("/proc is mounted").flatten();
        let processes = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
        for process in processes.filter(|process| *process != own) {
            match File::open(format!("/proc/{process}/mem")) {
                Ok(memory) if holds(process, &memory, secret) => return true,
                Err(error) if error.kind() == ErrorKind::PermissionDenied => drop(refused.insert(process)),
                // The process has called exec, or has exited.
                _ => {}
            }
        }
    }
    false
}

/// Whether the process's memory contains `secret`. The memory is copied before it is searched, because the process may
/// call exec at any moment.
fn holds(process: u32, memory: &File, secret: &[u8]) -> bool {
    let maps = fs::read_to_string(format!("/proc/{process}/maps")).unwrap_or_default();
    let writable = maps.lines().filter(|line| line.contains(" rw"));
    let mut copy = Vec::new();
    for (start, end) in writable.filter_map(|line| line.split_once(' ')?.0.split_once('-')) {
        let [start, end] = [start, end].map(|address| u64::from_str_radix(address, 16).unwrap_or(0));
        let mut part = vec![0; usize::try_from(end - start).unwrap_or(0)];
        let read = memory.read_at(&mut part, start).unwrap_or(0);
        copy.extend_from_slice(&part[..read]);
    }
    copy.windows(secret.len()).any(|window| window == secret)
}
