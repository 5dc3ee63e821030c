//! The launcher: the process from which commands inside containers are forked.
//!
//! A process that is forked from the cluster's server gets a copy of the server's memory, which holds every Secret of
//! the cluster. So the server executes this program again, as a launcher that holds no secrets, and sends requests to
//! it:
//!
//! ```text
//! server ── request ──▶ launcher ── fork ──▶ attendant ── fork ──▶ entrant ── fork ──▶ command
//! ```
//! The *entrant* joins the container's namespaces and drops its privileges. It stays outside the container's PID
//! namespace, so the container's processes cannot see it. They see only its child, the command, which holds nothing
//! that they may not access. The *attendant* waits for the entrant to exit, which makes the command a child of the
//! server. Only then does the response pipe close.

use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut, Read, Seek, Write};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use nix::errno::Errno;
use nix::sched::{CloneFlags, setns};
use nix::sys::memfd::{MFdFlags, memfd_create};
use nix::sys::prctl::set_dumpable;
use nix::sys::socket::{
    AddressFamily, ControlMessage, ControlMessageOwned, MsgFlags, SockFlag, SockType, recvmsg, sendmsg, socketpair,
};
use nix::sys::stat::{SFlag, fstat};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{ForkResult, Gid, Uid, dup2_stdin, fchown, fork, setgroups, setresgid, setresuid, setsid};
use parking_lot::Mutex;
use rustix::thread::{
    CapabilitySet, CapabilitySets, remove_capability_from_bounding_set, set_capabilities, set_no_new_privs,
};
use serde::{Deserialize, Serialize};

/// The hidden argument that makes a program a launcher.
const ARGUMENT: &str = "embedded-launcher";

/// Upper bound on the file descriptors of a request: a host has up to 15 cgroup hierarchies.
const DESCRIPTORS: usize = 32;

/// A command and the restrictions that it runs under.
#[derive(Debug, Serialize, Deserialize)]
pub struct Request {
    pub command: Vec<String>,
    pub env: Vec<(String, String)>,
    pub working_dir: PathBuf,
    pub uid: u32,
    pub gid: u32,
    pub groups: Vec<u32>,
    /// The capability bounding set, as a bit mask.
    pub capabilities: u64,
    pub no_new_privileges: bool,
    /// Standard input is a terminal, and becomes the command's controlling one.
    pub terminal: bool,
}

/// The file descriptors that accompany a request.
pub struct Descriptors<'a> {
    pub stdio: [OwnedFd; 3],
    /// The container's first process.
    pub container: &'a OwnedFd,
    /// The `cgroup.procs` files of the container's cgroups.
    pub cgroups: &'a [File],
}

/// One line of the launcher's response to a request.
#[derive(Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The id of the command's process, as the server sees it.
    Started(i32),
    /// The command could not be started. Holds the `errno`.
    Failed(i32),
}

/// Runs this process as a launcher if it was started as one; returns otherwise. To be called before anything else.
pub fn dispatch() {
    if std::env::args_os().nth(1).is_some_and(|argument| argument == ARGUMENT) {
        // The server may have exited, so the error cannot be reported.
        let served = serve();
        std::process::exit(i32::from(served.is_err()));
    }
}

/// The server's handle to the launcher.
pub struct Launcher {
    socket: Mutex<OwnedFd>,
}

impl Launcher {
    pub fn start() -> io::Result<Self> {
        Ok(Self { socket: Mutex::new(start()?) })
    }

    /// Sends a request and returns a pipe from which the response is read until EOF. May block.
    pub fn send(&self, request: &Request, descriptors: &Descriptors<'_>) -> io::Result<OwnedFd> {
        let mut text = File::from(memfd_create(c"request", MFdFlags::MFD_CLOEXEC)?);
        serde_json::to_writer(&mut text, request)?;
        let (answer, answer_write) = nix::unistd::pipe2(nix::fcntl::OFlag::O_CLOEXEC)?;
        let first = [text.as_raw_fd(), answer_write.as_raw_fd(), descriptors.container.as_raw_fd()];
        let stdio = descriptors.stdio.iter().map(AsRawFd::as_raw_fd);
        let all: Vec<RawFd> =
            first.into_iter().chain(stdio).chain(descriptors.cgroups.iter().map(AsRawFd::as_raw_fd)).collect();
        let mut socket = self.socket.lock();
        match send(&socket, &all) {
            // The launcher was killed: start a new one.
            Err(Errno::EPIPE | Errno::ECONNRESET | Errno::ENOTCONN) => {
                *socket = start()?;
                send(&socket, &all)?;
            }
            sent => sent?,
        }
        Ok(answer)
    }
}

/// Starts a launcher, which exits when the returned socket is closed.
fn start() -> io::Result<OwnedFd> {
    let flags = SockFlag::SOCK_CLOEXEC;
    let (server_end, launcher_end) = socketpair(AddressFamily::Unix, SockType::SeqPacket, None, flags)?;
    // Use `/proc/self/exe`, because the file at this program's path may have been replaced since it was started.
    let mut command = tokio::process::Command::new("/proc/self/exe");
    command.arg(ARGUMENT).env_clear().stdin(launcher_end).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn()?;
    Ok(server_end)
}

fn send(socket: &OwnedFd, descriptors: &[RawFd]) -> nix::Result<()> {
    let rights = [ControlMessage::ScmRights(descriptors)];
    sendmsg::<()>(socket.as_raw_fd(), &[IoSlice::new(b"r")], &rights, MsgFlags::MSG_NOSIGNAL, None).map(drop)
}

/// Receives file descriptors over a socket; `None` once it is closed.
#[allow(unsafe_code)]
pub fn receive(socket: &OwnedFd) -> io::Result<Option<Vec<OwnedFd>>> {
    let mut space = nix::cmsg_space!([RawFd; DESCRIPTORS]);
    let mut byte = [0];
    let mut data = [IoSliceMut::new(&mut byte)];
    let message = recvmsg::<()>(socket.as_raw_fd(), &mut data, Some(&mut space), MsgFlags::MSG_CMSG_CLOEXEC)?;
    if message.bytes == 0 {
        return Ok(None);
    }
    let mut received = Vec::new();
    for part in message.cmsgs()? {
        if let ControlMessageOwned::ScmRights(descriptors) = part {
            // SAFETY: the kernel has just made these descriptors for this process, and nothing else knows of them.
            received.extend(descriptors.into_iter().map(|fd| unsafe { OwnedFd::from_raw_fd(fd) }));
        }
    }
    Ok(Some(received))
}

/// Serves requests until the server closes its end.
fn serve() -> io::Result<()> {
    let socket = io::stdin().as_fd().try_clone_to_owned()?;
    // The socket allows starting processes with the server's privileges: no command may inherit it.
    dup2_stdin(File::open("/dev/null")?)?;
    while let Some(descriptors) = receive(&socket)? {
        if let ForkResult::Child = fork_single()? {
            drop(socket);
            attend(descriptors);
            std::process::exit(0);
        }
        drop(descriptors);
        while matches!(waitpid(None, Some(WaitPidFlag::WNOHANG)), Ok(status) if status != WaitStatus::StillAlive) {}
    }
    Ok(())
}

/// Forks this process. Call this only in the launcher and its children, which have a single thread.
#[allow(unsafe_code)]
fn fork_single() -> nix::Result<ForkResult> {
    // SAFETY: with a single thread, no lock can be held by another one that the child lacks.
    unsafe { fork() }
}

/// Runs the attendant. The server reads the response until all copies of the pipe are closed. The attendant closes its
/// copy once the entrant has exited, and the command's copy is closed on exec.
fn attend(descriptors: Vec<OwnedFd>) {
    match fork_single() {
        Ok(ForkResult::Child) => {
            let mut descriptors = descriptors.into_iter();
            let Some(request) = descriptors.next() else { return };
            let Some(answer) = descriptors.next() else { return };
            let mut answer = File::from(answer);
            let error = match enter(File::from(request), descriptors) {
                Ok((request, stdio)) => match fork_single() {
                    Ok(ForkResult::Parent { child }) => return respond(&mut answer, &Reply::Started(child.as_raw())),
                    Ok(ForkResult::Child) => become_command(&request, stdio),
                    Err(errno) => errno.into(),
                },
                Err(error) => error,
            };
            respond(&mut answer, &Reply::Failed(error.raw_os_error().unwrap_or(nix::libc::EIO)));
        }
        Ok(ForkResult::Parent { child }) => drop(waitpid(child, None)),
        Err(_) => {}
    }
}

/// Writes one response line; pipe writes this short are atomic.
fn respond(answer: &mut File, line: &Reply) {
    if let Ok(mut text) = serde_json::to_vec(line) {
        text.push(b'\n');
        // The reader may be gone.
        let _ = answer.write_all(&text);
    }
}

/// Joins the container and applies the command's restrictions. Children forked afterwards are in the container's PID
/// namespace.
fn enter(mut text: File, mut descriptors: impl Iterator<Item = OwnedFd>) -> io::Result<(Request, [OwnedFd; 3])> {
    let mut next = || descriptors.next().ok_or(io::ErrorKind::InvalidInput);
    let container = next()?;
    let stdio = [next()?, next()?, next()?];
    text.rewind()?;
    let mut json = String::new();
    text.read_to_string(&mut json)?;
    let request: Request = serde_json::from_str(&json)?;
    for cgroup in descriptors {
        // Writing 0 to `cgroup.procs` moves the writing process into the cgroup.
        File::from(cgroup).write_all(b"0")?;
    }
    let namespaces = CloneFlags::CLONE_NEWNS
        | CloneFlags::CLONE_NEWNET
        | CloneFlags::CLONE_NEWIPC
        | CloneFlags::CLONE_NEWUTS
        | CloneFlags::CLONE_NEWPID;
    setns(container, namespaces)?;
    std::env::set_current_dir(&request.working_dir)?;
    for stream in stdio.iter().filter(|stream| request.terminal || is_pipe(stream)) {
        // Make the command's user the owner, so that the command can open paths such as `/dev/stdout`.
        fchown(stream, Some(Uid::from_raw(request.uid)), None)?;
    }
    give_up_privileges(&request)?;
    // Must follow the change of identity, which may make the process dumpable again.
    set_dumpable(false)?;
    Ok((request, stdio))
}

/// Whether `stream` is a pipe. Anything else may be a host device, whose owner must not be changed.
fn is_pipe(stream: &OwnedFd) -> bool {
    fstat(stream).is_ok_and(|found| SFlag::from_bits_truncate(found.st_mode) & SFlag::S_IFMT == SFlag::S_IFIFO)
}

fn give_up_privileges(request: &Request) -> io::Result<()> {
    let held = CapabilitySet::from_bits_truncate(request.capabilities);
    for capability in CapabilitySet::all().iter().filter(|one| !held.contains(*one)) {
        // Ignore errors: a kernel that does not know a capability does not grant it either.
        let _ = remove_capability_from_bounding_set(capability);
    }
    let groups: Vec<Gid> = request.groups.iter().copied().map(Gid::from_raw).collect();
    setgroups(&groups)?;
    let uid = Uid::from_raw(request.uid);
    let gid = Gid::from_raw(request.gid);
    setresgid(gid, gid, gid)?;
    if uid.is_root() {
        let none = CapabilitySet::empty();
        set_capabilities(None, CapabilitySets { effective: held, permitted: held, inheritable: none })?;
    } else {
        // Switching away from root clears all capabilities.
        setresuid(uid, uid, uid)?;
    }
    if request.no_new_privileges {
        set_no_new_privs(true)?;
    }
    Ok(())
}

/// Replaces this process with the command; returns only on failure.
fn become_command(request: &Request, [stdin, stdout, stderr]: [OwnedFd; 3]) -> io::Error {
    if let Err(errno) = setsid() {
        return errno.into();
    }
    if request.terminal
        && let Err(errno) = rustix::process::ioctl_tiocsctty(&stdin)
    {
        return errno.into();
    }
    let Some((program, arguments)) = request.command.split_first() else {
        return io::ErrorKind::InvalidInput.into();
    };
    let mut command = Command::new(program);
    command.args(arguments).stdin(stdin).stdout(stdout).stderr(stderr);
    command.env_clear().envs(request.env.iter().map(|(name, value)| (name, value)));
    command.exec()
}
