//! Resets the limits, signals and variables that a process inherits, so that a cluster behaves the same when started
//! from a desktop's terminal, from cron and in a CI job. The cluster's containers inherit the reset values.
//!
//! The priority and the CPU affinity stay as the caller has set them. So do the hard limits, except for the limit on
//! open files.

use std::fs;
use std::process::Command;

use nix::libc;
use nix::sys::signal::{SigHandler, SigSet, Signal, signal};
use nix::sys::stat::{Mode, umask};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The open files limit to set, if the hard limit allows it. This is the kernel's default `fs.nr_open`. With a much
/// higher limit, programs that close every possible descriptor hang.
const OPEN_FILES: u64 = 1 << 20;

/// The kernel's default stack limit, in bytes. C programs also use this limit as the stack size of each new thread.
const STACK: u64 = 8 << 20;

/// Resources that containers of real nodes have without a limit.
const UNLIMITED: [Resource; 5] = [Resource::As, Resource::Cpu, Resource::Data, Resource::Fsize, Resource::Nproc];

/// The environment variables that a cluster inherits, besides `GAUNTLET_*`. Other variables can do harm: with systemd's
/// `NOTIFY_SOCKET`, `runc` waits for every container, and `TMPDIR` may name a directory that the cluster cannot enter.
const VARIABLES: [&str; 3] = ["PATH", "LD_LIBRARY_PATH", "RUST_BACKTRACE"];

/// Raises the limit on open files, unblocks all signals, and restores the default for SIGCHLD so that this process can
/// wait for its children. The process must have only one thread.
pub(crate) fn reset_for_launcher() {
    // Only a process with `CAP_SYS_RESOURCE` may raise its hard limit.
    if setrlimit(Resource::Nofile, Rlimit { current: Some(OPEN_FILES), maximum: Some(OPEN_FILES) }).is_err() {
        set_soft_limit(Resource::Nofile, Some(OPEN_FILES));
    }
    // This call fails only for an invalid argument.
    let _ = SigSet::empty().thread_set_mask();
    restore_default(Signal::SIGCHLD);
}

/// Resets the umask, limits, signals and open files of a cluster's process to those of a system service. The process
/// must have only one thread.
pub(crate) fn reset_for_cluster() {
    umask(Mode::from_bits_truncate(0o022));
    UNLIMITED.into_iter().for_each(|resource| set_soft_limit(resource, None));
    set_soft_limit(Resource::Stack, Some(STACK));
    set_soft_limit(Resource::Core, Some(0));
    // Skip the signals that Rust's runtime has set up itself. Child processes get the default actions for them.
    let is_inherited = |signal: &Signal| ![Signal::SIGPIPE, Signal::SIGSEGV, Signal::SIGBUS].contains(signal);
    Signal::iterator().filter(is_inherited).for_each(restore_default);
    give_up_oom_protection();
    close_inherited_files();
}

/// Makes `command` run in `/`, with only `GAUNTLET_*` and [`VARIABLES`] in its environment. It therefore uses the C
/// locale.
pub(crate) fn clear_environment(command: &mut Command) -> &mut Command {
    let is_kept = |name: &str| name.starts_with("GAUNTLET_") || VARIABLES.contains(&name);
    let kept = std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_kept));
    command.env_clear().envs(kept).current_dir("/")
}

/// How many files a process may open in a cluster that this process launches.
pub fn open_files_limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// Sets a soft limit as near to `wanted` as the hard limit allows. `None` is no limit.
fn set_soft_limit(resource: Resource, wanted: Option<u64>) {
    let maximum = getrlimit(resource).maximum;
    let current = wanted.into_iter().chain(maximum).min();
    // Every process may choose a soft limit within its hard one.
    let _ = setrlimit(resource, Rlimit { current, maximum });
}

#[allow(unsafe_code)]
fn restore_default(which: Signal) {
    // The call fails for SIGKILL and SIGSTOP, which always have their default.
    // SAFETY: no handler is installed, and the previous one is not called.
    let _ = unsafe { signal(which, SigHandler::SigDfl) };
}

/// Resets a negative OOM score, because containers inherit it and would hang at their memory limit instead of being
/// killed. A positive score, such as systemd gives to a user's terminal, is left alone, because a process in a user
/// namespace cannot lower it.
fn give_up_oom_protection() {
    const SCORE: &str = "/proc/self/oom_score_adj";
    if fs::read_to_string(SCORE).is_ok_and(|score| score.starts_with('-')) {
        // Every process may raise its score.
        let _ = fs::write(SCORE, "0");
    }
}

/// Closes all descriptors above stderr. A cluster that outlives its caller would otherwise hold the caller's locks and
/// pipes.
#[allow(unsafe_code)]
fn close_inherited_files() {
    // SAFETY: this runs before the program has opened anything, so no value owns one of these descriptors.
    unsafe { libc::syscall(libc::SYS_close_range, 3, u32::MAX, 0) };
}
