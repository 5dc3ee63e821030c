//! `agent node`: the node agent. It performs operations on one node's pods that the Kubernetes API does not offer. Its
//! faults last only as long as a *lease*, which the harness renews by sending requests.
//!
//! - [`processes`]: maps processes to containers; [`crash`]: crashes containers and keeps them down; [`pause`]: pauses
//!   and clock skews
//! - [`traffic`]: network faults in pods; [`netns`]: enters their network namespaces
//!
//! The node agent runs privileged, since it must see and signal the node's processes. All faults are healed when no
//! request arrives within the lease, or on SIGTERM. If an instance dies, the next one heals its faults before serving
//! requests.

mod crash;
mod netns;
mod pause;
mod processes;
mod traffic;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use embedded_processes::ProcessRequest;
use gauntlet_recording::node_agent::{Container, Request, Response};
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};

use crate::lifecycle;
use crash::Crashes;
use pause::Pauses;
use traffic::Faults;

/// The interval between scans for new processes in crashed containers. It is shorter than a program's startup, so that
/// a restarted program is stopped before it serves requests.
const SCAN_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Subcommand)]
pub enum NodeCommand {
    /// Serve until SIGTERM.
    Serve(ServeArgs),
    /// Send a request to this node's agent and print the response.
    Ask {
        /// The request, as JSON.
        request: String,
        #[arg(long, default_value = SOCKET)]
        socket: PathBuf,
    },
}

#[derive(Args)]
pub struct ServeArgs {
    #[arg(long, default_value = SOCKET)]
    socket: PathBuf,
    /// File for state that must survive a restart of this program.
    #[arg(long, default_value = "/run/gauntlet/kept-down.json")]
    kept_down: PathBuf,
    /// Heal all faults after this many seconds without a request.
    #[arg(long, default_value_t = 30)]
    lease_seconds: u64,
    /// The run's id. At startup, only faults left by this run's agents are healed.
    #[arg(long)]
    run: String,
}

const SOCKET: &str = "/run/gauntlet/node.sock";

impl NodeCommand {
    pub fn serves(&self) -> bool {
        matches!(self, Self::Serve(_))
    }
}

/// # Errors
/// The agent cannot serve, or the request cannot be sent.
pub async fn run(command: NodeCommand) -> Result<()> {
    match command {
        NodeCommand::Serve(args) => serve(args).await,
        NodeCommand::Ask { request, socket } => send_request(&socket, &request).await,
    }
}

async fn send_request(socket: &Path, request: &str) -> Result<()> {
    let stream = UnixStream::connect(socket).await;
    let mut stream = stream.with_context(|| format!("no agent serves on {}", socket.display()))?;
    stream.write_all(format!("{request}\n").as_bytes()).await.context("the request could not be sent to the agent")?;
    let mut answer = String::new();
    BufReader::new(stream).read_line(&mut answer).await.context("the agent does not answer")?;
    if answer.is_empty() {
        bail!("the agent closed the connection before it answered");
    }
    print!("{answer}");
    Ok(())
}

async fn serve(args: ServeArgs) -> Result<()> {
    let shutdown = lifecycle::shutdown_on_signal()?;
    let node = Arc::new(Node::new(&args)?);
    node.heal_leftovers();
    // Remove a stale socket left by a crashed instance.
    let _ = std::fs::remove_file(&args.socket);
    let listener = UnixListener::bind(&args.socket);
    let listener = listener.with_context(|| format!("cannot listen on {}", args.socket.display()))?;
    let mut scan = tokio::time::interval(SCAN_INTERVAL);
    scan.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    tracing::info!(lease = args.lease_seconds, "serving");
    let served = loop {
        tokio::select! {
            () = shutdown.cancelled() => break Ok(()),
            _ = scan.tick() => node.scan(),
            accepted = listener.accept() => {
                let stream = match accepted {
                    Ok((stream, _)) => stream,
                    // Leave the loop instead of returning, so that all faults are healed below.
                    Err(error) => break Err(error).context("cannot accept connections"),
                };
                let node = node.clone();
                tokio::spawn(async move {
                    if let Err(error) = node.answer(stream).await {
                        tracing::warn!(error = format!("{error:#}"), "a request was not answered");
                    }
                });
            }
        }
    };
    node.heal_all("terminated");
    let _ = std::fs::remove_file(&args.socket);
    served
}

/// A request to the node agent, sent as one line of JSON. `Process` requests, such as a pause, have the same format as
/// on the nodes of an embedded cluster.
#[derive(Deserialize)]
#[serde(untagged)]
enum AgentRequest {
    Node(Request),
    Process(ProcessRequest<Container>),
}

/// The faults in effect on this node, and the lease.
struct Node {
    proc: PathBuf,
    crashes: Mutex<Crashes>,
    pauses: Mutex<Pauses>,
    faults: Mutex<Faults>,
    lease: Duration,
    /// When the lease was last renewed.
    renewed_at: Mutex<Instant>,
}

impl Node {
    fn new(args: &ServeArgs) -> Result<Self> {
        for file in [&args.socket, &args.kept_down] {
            let directory = file.parent().unwrap_or(Path::new("/"));
            std::fs::create_dir_all(directory).with_context(|| format!("cannot create {}", directory.display()))?;
        }
        Ok(Self {
            proc: PathBuf::from("/proc"),
            crashes: Mutex::new(Crashes::new(args.kept_down.clone())),
            pauses: Mutex::new(Pauses::new(args.kept_down.with_extension("paused"))),
            faults: Mutex::new(Faults::new(&args.run)?),
            lease: Duration::from_secs(args.lease_seconds),
            renewed_at: Mutex::new(Instant::now()),
        })
    }

    /// Heals faults left by an instance that died.
    fn heal_leftovers(&self) {
        self.crashes.lock().load_persisted(&self.proc);
        let left = self.faults.lock().remove_left(&self.proc);
        if let Err(error) = left {
            tracing::warn!(error = format!("{error:#}"), "network faults may still be in effect");
        }
        self.heal_all("left by an instance that died");
    }

    /// Stops the restarted processes of crashed containers, and heals all faults if the lease has expired.
    fn scan(&self) {
        self.crashes.lock().stop_new_processes(&self.proc);
        if self.renewed_at.lock().elapsed() > self.lease {
            self.heal_all("the lease has expired");
            *self.renewed_at.lock() = Instant::now();
        }
    }

    fn heal_all(&self, why: &str) {
        let released = self.crashes.lock().release_all(&self.proc);
        let removed = self.faults.lock().remove_all();
        let resumed = self.pauses.lock().resume_all(&self.proc);
        if released + removed + resumed > 0 {
            tracing::info!(why, released, removed, resumed, "all faults are healed");
        }
    }

    async fn answer(self: Arc<Self>, stream: UnixStream) -> Result<()> {
        let (reader, mut writer) = stream.into_split();
        let mut line = String::new();
        BufReader::new(reader).read_line(&mut line).await.context("the request could not be read")?;
        let answer = match serde_json::from_str::<AgentRequest>(&line) {
            Err(error) => Response::Failed(format!("the request cannot be parsed: {error}")),
            Ok(request) => {
                *self.renewed_at.lock() = Instant::now();
                // Handling a request may block, for example to run `nft` or to try a connection.
                let done = tokio::task::spawn_blocking(move || self.handle(request))
                    .await
                    .context("the request handler panicked")?;
                done.unwrap_or_else(|error| Response::Failed(format!("{error:#}")))
            }
        };
        let answer = serde_json::to_string(&answer).context("the answer cannot be written")?;
        writer.write_all(format!("{answer}\n").as_bytes()).await.context("the client has disconnected")
    }

    fn handle(&self, agent_request: AgentRequest) -> Result<Response> {
        let request = match agent_request {
            AgentRequest::Node(request) => request,
            AgentRequest::Process(request) => {
                let is_kept_down = self.crashes.lock().has(&request.container);
                return self.pauses.lock().handle(&self.proc, is_kept_down, request);
            }
        };
        match request {
            Request::Renew => {}
            Request::Crash(container) => self.crashes.lock().crash(&self.proc, container)?,
            Request::Release(container) => {
                let ran = self.crashes.lock().release(&self.proc, &container)?;
                return Ok(ran.map_or(Response::NotInEffect, |ran| Response::Released { ran_ms: millis(ran) }));
            }
            Request::Look(container) => return Ok(crash::processes(&self.proc, &container)),
            Request::Disturb { id, rules } => self.faults.lock().put(&self.proc, &id, rules)?,
            Request::Restore { id } => return self.faults.lock().remove(&id).map(heal_answer),
            Request::Count { id } => return self.faults.lock().count(&id),
            Request::Network => return netns::rules_and_routes(&self.proc).map(Response::Text),
            Request::Dial { pod, address, within_ms } => {
                let to: SocketAddr =
                    address.parse().with_context(|| format!("{address} is not an address with a port"))?;
                let network = netns::find_for_pod(&self.proc, &pod)?;
                return network.dial(to, Duration::from_millis(within_ms)).map(Response::Dialled);
            }
        }
        Ok(Response::Done)
    }
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

fn heal_answer(was_in_effect: bool) -> Response {
    if was_in_effect { Response::Done } else { Response::NotInEffect }
}
