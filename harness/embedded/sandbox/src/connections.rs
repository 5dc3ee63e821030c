//! Lets this process decide each `connect` of a program and its children, by its address (seccomp_unotify(2)).
//!
//! The decision comes after name resolution and redirects, so neither can lead a program elsewhere. It holds against
//! the input of a program, but not against a program that changes the address in its memory during the call.

use nix::errno::Errno;
use nix::libc::{self, c_int, seccomp_data, seccomp_notif, seccomp_notif_resp, sock_filter};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg};
use std::fs::File;
use std::io::{self, IoSliceMut};
use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::fs::FileExt;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::LazyLock;

nix::ioctl_readwrite!(receive_call, b'!', 0, seccomp_notif);
nix::ioctl_readwrite!(answer_call, b'!', 1, seccomp_notif_resp);

/// Whether this kernel can [`supervise`] a program. It cannot before Linux 5.7, in a container whose runtime
/// intercepts system calls itself, or if Yama keeps a process from reading the memory of its children.
pub fn can_supervise() -> bool {
    static CAN: LazyLock<bool> = LazyLock::new(|| {
        let mut command = Command::new("/bin/sh");
        let Ok(mut child) = command.args(["-c", "read _"]).stdin(std::process::Stdio::piped()).spawn() else {
            return false;
        };
        let reads_memory = File::open(format!("/proc/{}/mem", child.id())).is_ok();
        // Waiting closes the shell's input, which ends it.
        let _ = child.wait();
        // A filter applies only to the thread that installs it.
        reads_memory && std::thread::spawn(|| intercept().is_ok()).join().unwrap_or(false)
    });
    *CAN
}

/// Calls `is_allowed`, in a thread of its own, with each IP address that the next process of `command` or one of its
/// descendants connects to. A refused connection fails with `EACCES`.
///
/// # Errors
/// No socket or thread can be created.
#[allow(unsafe_code)]
pub fn supervise(command: &mut Command, is_allowed: impl Fn(SocketAddr) -> bool + Send + 'static) -> io::Result<()> {
    let (from_child, to_parent) = UnixStream::pair()?;
    let serve = move || {
        let Some(calls) = receive_descriptor(&from_child) else { return };
        while is_pending(&calls) {
            answer(&calls, &is_allowed);
        }
    };
    std::thread::Builder::new().name("connections".into()).spawn(serve)?;
    // SAFETY: between fork and exec the closure only makes system calls, and neither allocates nor locks.
    unsafe { command.pre_exec(move || send_descriptor(&to_parent, &intercept()?)) };
    Ok(())
}

/// Makes each `connect` of this thread and its descendants wait for an answer on the returned descriptor.
#[allow(unsafe_code)]
fn intercept() -> io::Result<OwnedFd> {
    let instruction =
        |code: u32, k: u32, skip_if_false: u8| sock_filter { code: code as u16, jt: 0, jf: skip_if_false, k };
    let mut filter = [
        // The number of the system call is the first word of `seccomp_data`.
        instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0),
        instruction(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, libc::SYS_connect as u32, 1),
        instruction(libc::BPF_RET | libc::BPF_K, libc::SECCOMP_RET_USER_NOTIF, 0),
        instruction(libc::BPF_RET | libc::BPF_K, libc::SECCOMP_RET_ALLOW, 0),
    ];
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    // The second flag has no effect here, except that kernels which cannot resume a call refuse it.
    let flags = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | libc::SECCOMP_FILTER_FLAG_TSYNC_ESRCH;
    nix::sys::prctl::set_no_new_privs()?;
    // SAFETY: the kernel only reads `program`, and returns a descriptor that nothing else owns.
    unsafe {
        let calls = libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &raw const program);
        Ok(OwnedFd::from_raw_fd(Errno::result(calls)? as RawFd))
    }
}

/// Sends a descriptor without allocating, which the `sendmsg` of `nix` does.
#[allow(unsafe_code)]
fn send_descriptor(socket: &UnixStream, descriptor: &OwnedFd) -> io::Result<()> {
    #[repr(C)]
    struct Rights(libc::cmsghdr, c_int);
    let mut byte = 0_u8;
    let mut data = libc::iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
    // SAFETY: zeroes are valid for both C structs, and all that the message points to outlives the call.
    let sent = unsafe {
        let mut rights = Rights(std::mem::zeroed(), descriptor.as_raw_fd());
        rights.0.cmsg_len = libc::CMSG_LEN(size_of::<c_int>() as u32) as _;
        rights.0.cmsg_level = libc::SOL_SOCKET;
        rights.0.cmsg_type = libc::SCM_RIGHTS;
        let mut message: libc::msghdr = std::mem::zeroed();
        message.msg_iov = &raw mut data;
        message.msg_iovlen = 1;
        message.msg_control = (&raw mut rights).cast();
        message.msg_controllen = size_of::<Rights>() as _;
        libc::sendmsg(socket.as_raw_fd(), &raw const message, libc::MSG_NOSIGNAL)
    };
    Ok(Errno::result(sent).map(drop)?)
}

/// `None` if the command was dropped without starting a process.
#[allow(unsafe_code)]
fn receive_descriptor(socket: &UnixStream) -> Option<OwnedFd> {
    let mut byte = [0];
    let mut data = [IoSliceMut::new(&mut byte)];
    let mut space = nix::cmsg_space!(RawFd);
    let control = loop {
        match recvmsg::<()>(socket.as_raw_fd(), &mut data, Some(&mut space), MsgFlags::MSG_CMSG_CLOEXEC) {
            Err(Errno::EINTR) => {}
            message => break message.ok()?.cmsgs().ok()?.next()?,
        }
    };
    let ControlMessageOwned::ScmRights(descriptors) = control else { return None };
    // SAFETY: the kernel has just created the descriptor for this process.
    descriptors.first().map(|descriptor| unsafe { OwnedFd::from_raw_fd(*descriptor) })
}

/// Waits for a call. Returns `false` once the last supervised process has ended.
fn is_pending(calls: &OwnedFd) -> bool {
    let mut polled = [PollFd::new(calls.as_fd(), PollFlags::POLLIN)];
    while poll(&mut polled, PollTimeout::NONE) == Err(Errno::EINTR) {}
    // The kernel reports an error if a signal arrives while it looks for a call. Receiving is harmless then.
    polled[0].revents().is_some_and(|events| events.intersects(PollFlags::POLLIN | PollFlags::POLLERR))
}

#[allow(unsafe_code)]
fn answer(calls: &OwnedFd, is_allowed: impl Fn(SocketAddr) -> bool) {
    // The kernel requires a zeroed struct.
    let data = seccomp_data { nr: 0, arch: 0, instruction_pointer: 0, args: [0; 6] };
    let mut call = seccomp_notif { id: 0, pid: 0, flags: 0, data };
    // SAFETY: the descriptor is open for as long as it is borrowed, and the kernel writes nothing but `call`.
    if unsafe { receive_call(calls.as_raw_fd(), &raw mut call) }.is_err() {
        // The caller was interrupted or killed.
        return;
    }
    let mut answer = seccomp_notif_resp { id: call.id, val: 0, error: 0, flags: 0 };
    if argument(&call).is_ok_and(|bytes| ip_address(&bytes).is_none_or(is_allowed)) {
        answer.flags = libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32;
    } else {
        answer.error = -libc::EACCES;
    }
    // SAFETY: as above; the kernel only reads `answer`. A caller that has gone needs none.
    let _ = unsafe { answer_call(calls.as_raw_fd(), &raw mut answer) };
}

/// The `sockaddr` of a call of `connect`, up to the end of an IPv6 address, and padded with zeroes.
fn argument(call: &seccomp_notif) -> io::Result<[u8; 24]> {
    let [_, pointer, length, ..] = call.data.args;
    let mut bytes = [0; 24];
    let length = bytes.len().min(length as u32 as usize);
    File::open(format!("/proc/{}/mem", call.pid))?.read_exact_at(&mut bytes[..length], pointer)?;
    Ok(bytes)
}

/// Decodes a `sockaddr`. `None` for other families than IPv4 and IPv6, such as a Unix socket.
fn ip_address(bytes: &[u8; 24]) -> Option<SocketAddr> {
    let address = match c_int::from(u16::from_ne_bytes([bytes[0], bytes[1]])) {
        libc::AF_INET => IpAddr::from(*bytes[4..].first_chunk::<4>()?),
        libc::AF_INET6 => IpAddr::from(*bytes.last_chunk::<16>()?),
        _ => return None,
    };
    Some(SocketAddr::new(address.to_canonical(), u16::from_be_bytes([bytes[2], bytes[3]])))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn a_descendant_connects_only_to_the_allowed_address_however_it_is_written() {
        assert!(can_supervise());
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [allowed, other] = listeners.each_ref().map(|listener| listener.local_addr().unwrap());
        for (host, port, expected) in [
            ("127.0.0.1", allowed.port(), true),
            ("localhost", allowed.port(), true),
            ("127.0.0.1", other.port(), false),
            ("::ffff:127.0.0.1", other.port(), false),
            ("2130706433", other.port(), false),
        ] {
            let mut command = Command::new("/bin/bash");
            command.args(["-c", &format!("(exec 3<>/dev/tcp/{host}/{port}) || exit 1")]);
            supervise(&mut command, move |address| address == allowed).unwrap();
            assert_eq!(command.output().unwrap().status.success(), expected, "{host} {port}");
        }
    }
}
