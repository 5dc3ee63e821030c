//! Sockets over which the runtime program sends file descriptors: a container's terminal or its seccomp listener.

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};

use super::exec::receive;

/// A Unix socket on which the runtime program sends one file descriptor to this process.
pub struct RuntimeSocket {
    listener: UnixListener,
    /// The socket's directory. It must stay open, because [`Self::path`] refers to its descriptor.
    directory: File,
    name: &'static str,
}

impl RuntimeSocket {
    /// Binds a socket in a directory that this process owns.
    pub fn bind(directory: &Path, name: &'static str) -> io::Result<Self> {
        let directory = File::open(directory)?;
        Ok(Self { listener: UnixListener::bind(short_path(&directory, name))?, directory, name })
    }

    /// The path at which the runtime program can reach the socket.
    pub fn path(&self) -> PathBuf {
        short_path(&self.directory, self.name)
    }

    /// The received descriptor. Call this after the runtime program has exited successfully.
    pub fn descriptor(self) -> io::Result<OwnedFd> {
        self.listener.set_nonblocking(true)?;
        let (stream, _) = self.listener.accept()?;
        let received = receive(&stream.into())?;
        fs::remove_file(self.path())?;
        let missing = || io::Error::other(format!("the runtime has sent nothing to the socket {:?}", self.name));
        received.and_then(|mut sent| sent.pop()).ok_or_else(missing)
    }
}

/// A short path to a socket in `directory`. Socket paths are limited in length, and the directory's path may be long.
fn short_path(directory: &File, name: &str) -> PathBuf {
    PathBuf::from(format!("/proc/{}/fd/{}/{name}", std::process::id(), directory.as_raw_fd()))
}

#[cfg(test)]
mod tests {
    use std::io::IoSlice;
    use std::os::unix::net::UnixStream;

    use nix::sys::socket::{ControlMessage, MsgFlags, sendmsg};

    use super::*;

    #[test]
    fn a_descriptor_arrives_however_long_the_path_of_the_directory_is() {
        let directory = tempfile::tempdir().unwrap();
        let deep = directory.path().join("d".repeat(100)).join("e".repeat(100));
        fs::create_dir_all(&deep).unwrap();
        let socket = RuntimeSocket::bind(&deep, "console").unwrap();
        let stream = UnixStream::connect(socket.path()).unwrap();
        let file = File::open("/dev/null").unwrap();
        let sent = [file.as_raw_fd()];
        let rights = [ControlMessage::ScmRights(&sent)];
        sendmsg::<()>(stream.as_raw_fd(), &[IoSlice::new(b"/dev/ptmx")], &rights, MsgFlags::empty(), None).unwrap();
        assert!(socket.descriptor().is_ok());
        assert!(!deep.join("console").exists());
    }
}
