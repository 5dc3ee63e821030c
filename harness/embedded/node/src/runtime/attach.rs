//! Attaching to the standard input and output of a running container: `kubectl attach` and `kubectl run -i`.
//!
//! This module is used only for containers with `stdin` or `tty`. Output written before a client attaches is buffered
//! for the first client, which would otherwise miss the prompt.

use std::collections::VecDeque;
use std::os::fd::OwnedFd;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use crate::runtime::session::{ExecOutput, ExecSession};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use super::config::{Exit, Interaction};
use super::exec;

/// Output chunks buffered for slow or not yet attached clients; older ones are dropped.
const BUFFERED_CHUNKS: usize = 256;

/// The streams of one container.
pub struct Streams {
    interaction: Interaction,
    stdin: Mutex<Option<mpsc::Sender<Bytes>>>,
    /// Set for containers with a TTY.
    terminal: Option<Arc<OwnedFd>>,
    output: Mutex<Output>,
}

struct Output {
    /// Output written while no client was attached.
    backlog: VecDeque<ExecOutput>,
    listeners: broadcast::Sender<ExecOutput>,
}

impl Streams {
    pub fn new(interaction: Interaction, stdin: mpsc::Sender<Bytes>, terminal: Option<Arc<OwnedFd>>) -> Arc<Self> {
        let output = Output { backlog: VecDeque::new(), listeners: broadcast::Sender::new(BUFFERED_CHUNKS) };
        Arc::new(Self { interaction, stdin: Mutex::new(Some(stdin)), terminal, output: Mutex::new(output) })
    }

    /// Wraps an output stream so that attached clients also receive it.
    pub fn shown<R>(self: &Arc<Self>, inner: R, wrap: fn(Bytes) -> ExecOutput) -> TeeReader<R> {
        TeeReader { inner, wrap, streams: self.clone() }
    }

    fn publish(&self, piece: ExecOutput) {
        let mut output = self.output.lock();
        if let Err(broadcast::error::SendError(piece)) = output.listeners.send(piece) {
            if output.backlog.len() == BUFFERED_CHUNKS {
                output.backlog.pop_front();
            }
            output.backlog.push_back(piece);
        }
    }

    /// Attaches a client until the container exits or the client disconnects. The exit is reported after all output.
    pub fn attach(self: &Arc<Self>, with_stdin: bool, mut exit: watch::Receiver<Option<Exit>>) -> ExecSession {
        let (backlog, mut shown) = {
            let mut output = self.output.lock();
            (std::mem::take(&mut output.backlog), output.listeners.subscribe())
        };
        let (sender, output) = mpsc::channel(BUFFERED_CHUNKS);
        let (exited, ended) = oneshot::channel();
        tokio::spawn(async move {
            for piece in backlog {
                let _ = sender.send(piece).await;
            }
            let mut has_exited = false;
            loop {
                let piece = tokio::select! {
                    biased;
                    piece = shown.recv() => piece,
                    _ = exit.wait_for(Option::is_some), if !has_exited => {
                        has_exited = true;
                        continue;
                    }
                    () = std::future::ready(()), if has_exited => break,
                };
                match piece {
                    Ok(piece) => {
                        if sender.send(piece).await.is_err() {
                            return;
                        }
                    }
                    Err(broadcast::error::RecvError::Lagged(_)) => {}
                    Err(broadcast::error::RecvError::Closed) => break,
                }
            }
            // The real exit code is in the pod's status.
            let _ = exited.send(Ok(0));
        });
        let stdin = with_stdin.then(|| self.clone().feed());
        let resize = self.terminal.clone().map(exec::resizer);
        ExecSession { stdin, output, resize, exit: ended }
    }

    /// Forwards a client's input. With `stdinOnce`, the container's stdin closes when the client's does.
    fn feed(self: Arc<Self>) -> mpsc::Sender<Bytes> {
        let (sender, mut chunks) = mpsc::channel::<Bytes>(1);
        tokio::spawn(async move {
            while let Some(chunk) = chunks.recv().await {
                let stdin = self.stdin.lock().clone();
                let Some(stdin) = stdin else { return };
                if stdin.send(chunk).await.is_err() {
                    return;
                }
            }
            if self.interaction.stdin_once {
                self.stdin.lock().take();
            }
        });
        sender
    }
}

/// Output that is copied to attached clients on its way to the log.
pub struct TeeReader<R> {
    inner: R,
    wrap: fn(Bytes) -> ExecOutput,
    streams: Arc<Streams>,
}

impl<R: AsyncRead + Unpin> AsyncRead for TeeReader<R> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.inner).poll_read(cx, buffer);
        let new = &buffer.filled()[before..];
        if polled.is_ready() && !new.is_empty() {
            self.streams.publish((self.wrap)(Bytes::copy_from_slice(new)));
        }
        polled
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use tokio::io::AsyncReadExt;

    use super::*;

    fn text(piece: Option<ExecOutput>) -> String {
        match piece {
            Some(ExecOutput::Stdout(bytes) | ExecOutput::Stderr(bytes)) => String::from_utf8_lossy(&bytes).into_owned(),
            None => String::new(),
        }
    }

    #[tokio::test]
    async fn first_client_gets_buffered_output_and_closes_stdin() {
        let interaction = Interaction { stdin: true, stdin_once: true, tty: false };
        let (stdin, mut received) = mpsc::channel(1);
        let streams = Streams::new(interaction, stdin, None);
        let (ending, exit) = watch::channel(None);
        let mut copied = String::new();
        streams.shown(&b"prompt"[..], ExecOutput::Stdout).read_to_string(&mut copied).await.unwrap();
        assert_eq!(copied, "prompt");
        let mut session = streams.attach(true, exit);
        assert_eq!(text(session.output.recv().await), "prompt");
        session.stdin.as_ref().unwrap().send("hello".into()).await.unwrap();
        assert_eq!(received.recv().await.unwrap(), "hello");
        session.stdin.take();
        assert_eq!(received.recv().await, None);
        streams.shown(&b"bye"[..], ExecOutput::Stdout).read_to_string(&mut copied).await.unwrap();
        ending.send_replace(Some(Exit { code: 3, signal: None, oom_killed: false, at: SystemTime::now() }));
        assert_eq!(text(session.output.recv().await), "bye");
        assert_eq!(session.exit.await.unwrap().unwrap(), 0);
    }
}
