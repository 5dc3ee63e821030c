//! Intercepts the system calls with which containers flush data to disk, such as `fsync`, before they execute
//! (seccomp_unotify(2)).
//!
//! The kernel blocks the calling process until this module responds. The response always lets the call proceed.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::Arc;

use nix::errno::Errno;
use nix::libc::{self, c_long, seccomp_data, seccomp_notif, seccomp_notif_resp};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use serde_json::Value;

use super::config::SyncObserver;
use super::renames::{self, Name};
use super::socket::RuntimeSocket;
use super::spec;
use super::write_through::PendingOpens;

/// `SECCOMP_USER_NOTIF_FLAG_CONTINUE`: the kernel does what the process has asked for.
const CONTINUE: u32 = 1;

/// The flag `MS_SYNC`. Without this flag, `msync` does not wait until the data is on the disk.
const MS_SYNC: u64 = 4;

/// The interval at which to check whether a file that a container is opening with `O_SYNC` or `O_DSYNC` exists yet.
const POLL_INTERVAL_MS: u8 = 10;

nix::ioctl_readwrite!(receive_call, b'!', 0, seccomp_notif);
nix::ioctl_readwrite!(answer_call, b'!', 1, seccomp_notif_resp);

/// Enables sync notifications in a container's bundle. Returns the socket on which the runtime program will send the
/// seccomp listener's descriptor.
pub fn enable(bundle: &Path) -> io::Result<RuntimeSocket> {
    let socket = RuntimeSocket::bind(bundle, "syncs")?;
    let path = bundle.join("config.json");
    let mut config: Value = serde_json::from_slice(&fs::read(&path)?)?;
    spec::notify_syncs(&mut config, &socket.path());
    fs::write(path, config.to_string())?;
    Ok(socket)
}

/// What a system call syncs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Synced {
    Nothing,
    /// The file open on this descriptor.
    Opened(u64),
    /// A file that is being renamed, possibly over another file. Holds the old name and the new name.
    Renamed([Name; 2]),
    /// A file that is being opened with `O_SYNC` or `O_DSYNC`, so that every later write to it is synced.
    WrittenThrough(Name),
    Everything,
}

/// Reports a container's syncs to `observer` until its last process exits.
pub fn follow(calls: OwnedFd, observer: Arc<dyn SyncObserver>) -> io::Result<()> {
    let serve = move || {
        let mut pending_opens = PendingOpens::default();
        loop {
            let timeout = if pending_opens.is_empty() { PollTimeout::NONE } else { POLL_INTERVAL_MS.into() };
            let events = wait(&calls, timeout);
            answer_all(&calls, observer.as_ref(), &mut pending_opens);
            if events.is_none_or(|events| !events.is_empty() && !events.contains(PollFlags::POLLIN)) {
                return;
            }
        }
    };
    std::thread::Builder::new().name("syncs".into()).stack_size(256 << 10).spawn(serve).map(drop)
}

/// Answers all pending system calls. If several of them sync everything, such as `sync` and `syncfs`, the observer is
/// notified only once.
fn answer_all(calls: &OwnedFd, observer: &dyn SyncObserver, pending_opens: &mut PendingOpens) {
    let mut waiting = Vec::new();
    while wait(calls, PollTimeout::ZERO).is_some_and(|events| events.contains(PollFlags::POLLIN)) {
        // `receive` fails if the calling process has died meanwhile.
        waiting.extend(receive(calls).map(|call| (synced(c_long::from(call.data.nr), call.data.args), call)));
    }
    pending_opens.appeared().iter().for_each(|file| observer.written_through(file));
    let (full_syncs, others): (Vec<_>, Vec<_>) = waiting.into_iter().partition(|(what, _)| *what == Synced::Everything);
    for (what, call) in others {
        notify(what, call.pid, observer, pending_opens);
        resume_call(calls, call.id);
    }
    if !full_syncs.is_empty() {
        observer.all();
        full_syncs.iter().for_each(|(_, call)| resume_call(calls, call.id));
    }
}

/// Waits for a system call. Returns `POLLIN` if one is pending, no flags on timeout, and other flags once the container
/// has no processes left. `None` on error.
fn wait(calls: &OwnedFd, timeout: PollTimeout) -> Option<PollFlags> {
    loop {
        let mut polled = [PollFd::new(calls.as_fd(), PollFlags::POLLIN)];
        match poll(&mut polled, timeout) {
            Err(Errno::EINTR) => {}
            Err(_) => return None,
            Ok(_) => return polled[0].revents(),
        }
    }
}

#[allow(unsafe_code)]
fn receive(calls: &OwnedFd) -> Option<seccomp_notif> {
    // The kernel requires a zeroed struct.
    let data = seccomp_data { nr: 0, arch: 0, instruction_pointer: 0, args: [0; 6] };
    let mut call = seccomp_notif { id: 0, pid: 0, flags: 0, data };
    // SAFETY: the descriptor is open for as long as it is borrowed, and the kernel writes nothing but `call`.
    unsafe { receive_call(calls.as_raw_fd(), &raw mut call) }.ok()?;
    Some(call)
}

#[allow(unsafe_code)]
fn resume_call(calls: &OwnedFd, id: u64) {
    let mut answer = seccomp_notif_resp { id, val: 0, error: 0, flags: CONTINUE };
    // A process that has been killed needs no answer.
    // SAFETY: as above; the kernel only reads `answer`.
    let _ = unsafe { answer_call(calls.as_raw_fd(), &raw mut answer) };
}

/// What a system call syncs.
fn synced(number: c_long, arguments: [u64; 6]) -> Synced {
    let [first, second, third, fourth, fifth, _] = arguments;
    let non_replacing_flags = u64::from(libc::RENAME_NOREPLACE | libc::RENAME_EXCHANGE);
    match number {
        libc::SYS_fsync | libc::SYS_fdatasync => Synced::Opened(first),
        libc::SYS_msync if third & MS_SYNC == 0 => Synced::Nothing,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_rename => Synced::Renamed([Name::plain(first), Name::plain(second)]),
        libc::SYS_renameat => Synced::Renamed([Name::at(first, second), Name::at(third, fourth)]),
        libc::SYS_renameat2 if fifth & non_replacing_flags != 0 => Synced::Nothing,
        libc::SYS_renameat2 => Synced::Renamed([Name::at(first, second), Name::at(third, fourth)]),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_open => Synced::WrittenThrough(Name::plain(first)),
        libc::SYS_openat => Synced::WrittenThrough(Name::at(first, second)),
        _ => Synced::Everything,
    }
}

fn notify(what: Synced, process: u32, observer: &dyn SyncObserver, pending_opens: &mut PendingOpens) {
    let notified = match what {
        Synced::Nothing => Ok(()),
        Synced::WrittenThrough(name) => pending_opens.add(process, name),
        Synced::Everything => {
            observer.all();
            Ok(())
        }
        Synced::Renamed(names) => {
            renames::replacing(process, names).map(|file| file.iter().for_each(|file| observer.file(file)))
        }
        Synced::Opened(descriptor) => regular_file(process, descriptor).map(|file| match file {
            Some(file) => observer.file(&file),
            None => observer.directory(Path::new(&opened(process, descriptor))),
        }),
    };
    if let Err(error) = notified
        // Ignore errors that only mean that the process has exited, or that its descriptor is invalid.
        && error.kind() != io::ErrorKind::NotFound
        && error.raw_os_error() != Some(libc::ESRCH)
        && Path::new(&format!("/proc/{process}")).exists()
    {
        observer.unseen(format!("opening a file that a container syncs: {error}"));
    }
}

/// The `/proc` path of a process's descriptor. Like the kernel, this uses only the low 32 bits of `descriptor`.
fn opened(process: u32, descriptor: u64) -> String {
    format!("/proc/{process}/fd/{}", descriptor & u64::from(u32::MAX))
}

/// Opens a process's descriptor if it is a regular file: opening anything else may block or have side effects.
fn regular_file(process: u32, descriptor: u64) -> io::Result<Option<File>> {
    let path = opened(process, descriptor);
    if !fs::metadata(&path)?.is_file() {
        return Ok(None);
    }
    OpenOptions::new().read(true).custom_flags(libc::O_NONBLOCK).open(path).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_calls_are_classified_by_what_they_sync() {
        let renamed = Synced::Renamed([Name::at(1, 2), Name::at(3, 4)]);
        for (number, arguments, expected) in [
            (libc::SYS_fsync, [7, 0, 0, 0, 0, 0], Synced::Opened(7)),
            (libc::SYS_fdatasync, [7, 0, 0, 0, 0, 0], Synced::Opened(7)),
            (libc::SYS_msync, [1, 2, 4, 0, 0, 0], Synced::Everything),
            (libc::SYS_msync, [1, 2, 1, 0, 0, 0], Synced::Nothing),
            (libc::SYS_openat, [1, 2, 0, 0, 0, 0], Synced::WrittenThrough(Name::at(1, 2))),
            (libc::SYS_sync, [0; 6], Synced::Everything),
            (libc::SYS_syncfs, [7, 0, 0, 0, 0, 0], Synced::Everything),
            (libc::SYS_renameat, [1, 2, 3, 4, 0, 0], renamed),
            (libc::SYS_renameat2, [1, 2, 3, 4, 0, 0], renamed),
            (libc::SYS_renameat2, [1, 2, 3, 4, 1, 0], Synced::Nothing),
            (libc::SYS_renameat2, [1, 2, 3, 4, 2, 0], Synced::Nothing),
        ] {
            assert_eq!(synced(number, arguments), expected, "{number} {arguments:?}");
        }
    }
}
