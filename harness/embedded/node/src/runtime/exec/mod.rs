//! Commands inside a running container.
//!
//! The OCI runtime's own `exec` takes 70 to 200 ms of CPU, too much for probes every second. So commands are children
//! of this process, forked from a launcher that holds no secrets.
//!
//! - [`launcher`]: that process, and how it enters a container
//! - [`command`]: one command, from request to exit
//!
//! This module handles a command's streams.

mod command;
mod launcher;

use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use crate::runtime::session::{ExecOptions, ExecOutput, ExecSession};
use bytes::{Bytes, BytesMut};
use embedded_apimachinery::Status;
use nix::fcntl::OFlag;
use nix::pty::Winsize;
use tokio::fs::File;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::pipe;
use tokio::sync::{mpsc, oneshot};

use super::console::terminal_in;
pub use command::ExecTarget;
use command::Process;
pub use launcher::{Launcher, dispatch, receive};

/// The number of chunks of a stream that are buffered for a slow reader.
const CHUNKS: usize = 32;

/// How long a command's output may stay open after it exits.
const DRAIN: Duration = Duration::from_secs(1);

/// Starts a command. A start failure is reported through the session's exit, as container runtimes do.
pub async fn start(target: ExecTarget, options: &ExecOptions) -> ExecSession {
    let (sender, output) = mpsc::channel(CHUNKS);
    let (exited, exit) = oneshot::channel();
    let mut session = ExecSession { stdin: None, output, resize: None, exit };
    let started = match options.tty {
        true => with_terminal(target, options, &sender, &mut session).await,
        false => with_pipes(target, options, &sender, &mut session).await,
    };
    match started {
        Ok((process, pumps)) => drop(tokio::spawn(supervise(process, exited, sender, pumps))),
        Err(message) => drop(exited.send(Err(Status::internal(message)))),
    }
    session
}

type Pumps = Vec<tokio::task::JoinHandle<()>>;
type Started = Result<(Process, Pumps), String>;

async fn with_pipes(
    target: ExecTarget,
    options: &ExecOptions,
    sender: &mpsc::Sender<ExecOutput>,
    session: &mut ExecSession,
) -> Started {
    let failed = |error: io::Error| format!("making pipes: {error}");
    let pipes = Pipes::make(options.stdin).map_err(failed)?;
    let process = command::spawn(target, &options.command, pipes.command_ends, false).await?;
    session.stdin = pipes.stdin.map(feed);
    let out = tokio::spawn(pump(pipes.stdout, sender.clone(), ExecOutput::Stdout));
    let err = tokio::spawn(pump(pipes.stderr, sender.clone(), ExecOutput::Stderr));
    Ok((process, vec![out, err]))
}

/// The streams of a command without a terminal.
struct Pipes {
    /// The command's ends: standard input, output and error.
    command_ends: [OwnedFd; 3],
    stdin: Option<pipe::Sender>,
    stdout: pipe::Receiver,
    stderr: pipe::Receiver,
}

impl Pipes {
    fn make(with_stdin: bool) -> io::Result<Self> {
        let pipe = || nix::unistd::pipe2(OFlag::O_CLOEXEC);
        let (out, their_out) = pipe()?;
        let (err, their_err) = pipe()?;
        let (their_in, stdin) = if with_stdin {
            let (read, write) = pipe()?;
            (read, Some(pipe::Sender::from_owned_fd(write)?))
        } else {
            (std::fs::File::open("/dev/null")?.into(), None)
        };
        let stdout = pipe::Receiver::from_owned_fd(out)?;
        let stderr = pipe::Receiver::from_owned_fd(err)?;
        Ok(Self { command_ends: [their_in, their_out, their_err], stdin, stdout, stderr })
    }
}

async fn with_terminal(
    target: ExecTarget,
    options: &ExecOptions,
    sender: &mpsc::Sender<ExecOutput>,
    session: &mut ExecSession,
) -> Started {
    let failed = |error: io::Error| format!("opening a terminal: {error}");
    let (master, slave) = terminal_in(target.pid).map_err(failed)?;
    let clone_file = |fd: &OwnedFd| fd.try_clone().map(|fd| File::from_std(fd.into())).map_err(failed);
    let clone_slave = || slave.try_clone().map_err(failed);
    let process =
        command::spawn(target, &options.command, [clone_slave()?, clone_slave()?, clone_slave()?], true).await?;
    // Close this copy of the slave: otherwise reading the master would never reach EOF.
    drop(slave);
    if options.stdin {
        session.stdin = Some(feed(clone_file(&master)?));
    }
    let out = tokio::spawn(pump(clone_file(&master)?, sender.clone(), ExecOutput::Stdout));
    session.resize = Some(resizer(Arc::new(master)));
    Ok((process, vec![out]))
}

/// Returns a channel that resizes the terminal to the columns and rows sent to it.
pub fn resizer(terminal: Arc<OwnedFd>) -> mpsc::Sender<(u16, u16)> {
    let (resize, mut sizes) = mpsc::channel::<(u16, u16)>(4);
    tokio::spawn(async move {
        while let Some((columns, rows)) = sizes.recv().await {
            set_size(&terminal, columns, rows);
        }
    });
    resize
}

nix::ioctl_write_ptr_bad!(set_window_size, nix::libc::TIOCSWINSZ, Winsize);

#[allow(unsafe_code)]
fn set_size(terminal: &OwnedFd, columns: u16, rows: u16) {
    use std::os::fd::AsRawFd;
    let size = Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 };
    // SAFETY: the descriptor is open for as long as it is borrowed, and the kernel only reads `size`.
    let _ = unsafe { set_window_size(terminal.as_raw_fd(), &size) };
}

/// Returns a channel whose chunks are written to `to`. The stream is closed when the sender is dropped.
pub fn feed(mut to: impl tokio::io::AsyncWrite + Send + Unpin + 'static) -> mpsc::Sender<Bytes> {
    let (sender, mut chunks) = mpsc::channel::<Bytes>(CHUNKS);
    tokio::spawn(async move {
        while let Some(chunk) = chunks.recv().await {
            if to.write_all(&chunk).await.is_err() || to.flush().await.is_err() {
                return;
            }
        }
    });
    sender
}

/// Copies until EOF or until the receiver is dropped. A terminal signals EOF with an error.
async fn pump(mut from: impl AsyncRead + Unpin, to: mpsc::Sender<ExecOutput>, wrap: impl Fn(Bytes) -> ExecOutput) {
    let mut buffer = BytesMut::with_capacity(8192);
    while let Ok(count @ 1..) = from.read_buf(&mut buffer).await {
        if to.send(wrap(buffer.split_to(count).freeze())).await.is_err() {
            return;
        }
        buffer.reserve(8192);
    }
}

/// Waits for the command and its output; kills the command if the client disconnects.
async fn supervise(
    mut process: Process,
    mut exited: oneshot::Sender<Result<i32, Status>>,
    listener: mpsc::Sender<ExecOutput>,
    pumps: Pumps,
) {
    let code = tokio::select! {
        code = process.wait() => code,
        // Dropping the process kills it.
        () = exited.closed() => return,
        () = listener.closed() => {
            process.kill();
            let _ = process.wait().await;
            return drop(exited.send(Err(Status::internal("the command was abandoned"))));
        }
    };
    drop(listener);
    // Deliver the output before the exit status, with a timeout: background processes may keep the output open forever.
    let drained = async {
        for pump in pumps {
            let _ = pump.await;
        }
    };
    let _ = tokio::time::timeout(DRAIN, drained).await;
    let _ = exited.send(code.map_err(Status::internal));
}
