//! Runs only an API server and its etcd, to check whether Kubernetes accepts objects. The server needs no root and no
//! namespaces, and listens on loopback for one administrator. A sandbox keeps it from other files and ports.
//!
//! A second instance of this program, the *owner*, starts both processes in a temporary directory. When its standard
//! input closes, it stops them and removes the directory, so nothing is left behind even if the launcher is killed.

use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpSocket;
use tokio::process::{Child, Command};
use tokio::sync::mpsc;

use super::pki::{ADMINISTRATORS, Pki};
use super::program::{Environment, Isolation, Program};
use super::{await_ready, client, flags, start_api};
use crate::config::Programs;
use crate::error::{Doing, Error, Result};
use crate::protocol::{LONE, SUBCOMMAND};
use crate::state::write_whole;
use crate::termination::termination_signal;

/// A running API server. It ends when this is dropped.
pub struct LoneApiServer {
    pub kubeconfig: PathBuf,
    owner: Child,
}

impl LoneApiServer {
    /// Starts the API server, and returns once it is ready. The program must call [`crate::dispatch`] first thing in
    /// `main`.
    ///
    /// # Errors
    /// etcd or the API server does not start, or is not ready by the deadline. If one of them has exited, the error
    /// quotes the end of its log.
    pub async fn start(programs: &Programs, deadline: Duration) -> Result<Self> {
        let what = || "start an API server";
        let mut command = Command::new(std::env::current_exe().doing(what)?);
        command.args([SUBCOMMAND, LONE]).arg(&programs.etcd).arg(&programs.api_server);
        let mut owner = command.stdin(Stdio::piped()).stdout(Stdio::piped()).process_group(0).spawn().doing(what)?;
        let mut lines = BufReader::new(owner.stdout.take().ok_or("it has no output").doing(what)?).lines();
        let line = tokio::time::timeout(deadline, lines.next_line()).await;
        let line = line.map_err(|_| Error::NotReady { seconds: deadline.as_secs(), last_words: Vec::new() })?;
        let line = line.doing(what)?.ok_or("its process exited").doing(what)?;
        Ok(Self { kubeconfig: serde_json::from_str::<Result<PathBuf>>(&line).doing(what)??, owner })
    }

    /// Stops the API server, and waits until nothing of it is left.
    pub async fn stop(mut self) {
        // `wait` closes the owner's standard input, which makes the owner clean up and exit. An error means that the
        // owner is already gone.
        let _ = self.owner.wait().await;
    }
}

/// Runs this process as the owner. The arguments are the paths of etcd and the API server.
pub(crate) fn main(mut arguments: impl Iterator<Item = String>) -> ExitCode {
    let [etcd, api_server] = [(); 2].map(|()| PathBuf::from(arguments.next().unwrap_or_default()));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().doing(|| "start a runtime");
    let served = runtime.and_then(|runtime| {
        let served = runtime.block_on(serve(&etcd, &api_server));
        // A thread may still be reading standard input.
        runtime.shutdown_background();
        served
    });
    served.map_or_else(|error| answer(Err(error)), |()| ExitCode::SUCCESS)
}

/// Writes the line that the launcher waits for: the path of the kubeconfig, or an error. A failed write is ignored,
/// because the launcher may be gone.
fn answer(kubeconfig: Result<PathBuf>) -> ExitCode {
    use std::io::Write;
    let _ = writeln!(std::io::stdout(), "{}", serde_json::json!(kubeconfig));
    if kubeconfig.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

async fn serve(etcd: &Path, api_server: &Path) -> Result<()> {
    let directory =
        tempfile::Builder::new().prefix("gauntlet-api-").permissions(PermissionsExt::from_mode(0o700)).tempdir();
    let directory = directory.doing(|| "create a temporary directory")?;
    let (_reserved, at) = reserve_port().doing(|| "find a free port")?;
    let pki = Pki::generate(directory.path(), &[at.ip().to_string()])?;
    let kubeconfig = pki.kubeconfig("lone", &format!("https://{at}"), "kubernetes-admin", Some(ADMINISTRATORS))?;
    let path = directory.path().join("kubeconfig");
    write_whole(&path, 0o600, &kubeconfig.to_string())?;
    let (deaths, mut died) = mpsc::unbounded_channel();
    let environment = Environment {
        directory: directory.path().to_owned(),
        isolation: Isolation::Sandbox { port: at.port() },
        deaths,
    };
    let etcd = Program::new("etcd", etcd, flags::etcd(), &environment);
    let api_server = Program::new("kube-apiserver", api_server, flags::lone_api_server(at), &environment);
    let run = async {
        let client = client(kubeconfig).await?;
        start_api(&etcd, &api_server, directory.path()).await?;
        await_ready(&client, &[]).await;
        answer(Ok(path));
        std::future::pending().await
    };
    let mut lifeline = tokio::io::stdin();
    let mut sink = tokio::io::sink();
    let ended = tokio::select! {
        failed = run => failed,
        Some(error) = died.recv() => Err(error),
        _ = tokio::io::copy(&mut lifeline, &mut sink) => Ok(()),
        () = termination_signal() => Ok(()),
    };
    tokio::join!(api_server.stop(), etcd.stop());
    ended
}

/// Reserves a port for as long as the returned socket lives. `SO_REUSEPORT` lets the API server listen on it anyway.
fn reserve_port() -> std::io::Result<(TcpSocket, SocketAddr)> {
    let socket = TcpSocket::new_v4()?;
    socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
    socket.set_reuseport(true)?;
    socket.local_addr().map(|at| (socket, at))
}
