//! Reading a container's log, and running a command in it.

use std::pin::Pin;

use bytes::Bytes;
use embedded_apimachinery::Result;
use tokio::sync::{mpsc, oneshot};

/// Options of the `log` subresource.
#[derive(Clone, Debug, Default)]
pub struct LogOptions {
    /// Empty when the pod has one container.
    pub container: String,
    pub follow: bool,
    pub previous: bool,
    pub timestamps: bool,
    pub tail_lines: Option<u64>,
    pub limit_bytes: Option<u64>,
    /// RFC 3339; lines before it are left out.
    pub since_time: Option<String>,
}

/// Options of the `exec` and `attach` subresources.
#[derive(Clone, Debug, Default)]
pub struct ExecOptions {
    pub container: String,
    pub command: Vec<String>,
    pub stdin: bool,
    pub stdout: bool,
    pub stderr: bool,
    pub tty: bool,
}

/// A running command. Dropping the session terminates it.
pub struct ExecSession {
    /// Dropping the sender closes standard input.
    pub stdin: Option<mpsc::Sender<Bytes>>,
    pub output: mpsc::Receiver<ExecOutput>,
    /// Columns and rows of the terminal.
    pub resize: Option<mpsc::Sender<(u16, u16)>>,
    /// The command's exit code, or the error that prevented it from running.
    pub exit: oneshot::Receiver<Result<i32>>,
}

#[derive(Clone, Debug)]
pub enum ExecOutput {
    Stdout(Bytes),
    Stderr(Bytes),
}

pub type LogStream = Pin<Box<dyn futures::Stream<Item = std::io::Result<Bytes>> + Send>>;
