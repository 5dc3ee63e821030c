//! Gives the API server access to containers: logs, exec, attach and port-forwarding.

use std::net::SocketAddr;
use std::path::Path;

use crate::runtime::session::{ExecOptions, ExecOutput, ExecSession, LogOptions, LogStream};
use crate::runtime::written::WrittenFile;
use embedded_apimachinery::resource::PODS;
use embedded_apimachinery::{Object, Status, object};
use futures::StreamExt;
use serde_json::Value;
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};

use super::NodeAgent;
use super::launch;
use super::power::Phase;
use super::slot::{self, Slot, State};
use crate::port;
use crate::runtime::ContainerRuntime;

/// The number of output chunks buffered for a slow client.
const BACKLOG: usize = 16;

impl NodeAgent {
    /// Looks up a pod in the cache of API objects.
    pub(crate) fn pod(&self, namespace: &str, name: &str) -> Result<Object, Status> {
        self.machine.store.get(&PODS, namespace, name).ok_or_else(|| Status::not_found(&PODS, name))
    }

    pub async fn logs(&self, pod: &Value, options: LogOptions) -> Result<LogStream, Status> {
        self.check_reachable(pod, "containerLogs")?;
        let slot = self.slot(pod, &options.container)?;
        let run = run_number(pod, &slot, options.previous)?;
        let node = self.nodes.get(object::str_at(pod, "/spec/nodeName"));
        let node = node.ok_or_else(|| Status::internal("the pod's node is not here"))?;
        let path = launch::log_path(node, object::uid(pod), &slot.name, run);
        self.machine.runtime.logs(&path, &options).await.map_err(Status::internal)
    }

    pub async fn exec(&self, pod: &Value, options: ExecOptions) -> Result<ExecSession, Status> {
        self.check_reachable(pod, "exec")?;
        let slot = self.slot(pod, &options.container)?;
        let Some(running) = slot.running() else {
            return Err(Status::internal(format!("container {} is not running", slot.name)));
        };
        self.machine.runtime.exec(&running.id, &options).await.map_err(Status::internal)
    }

    /// Attaches to a running container's output, and to its stdin if it has one. Dropping the session leaves the
    /// container running. Fails if the container has exited.
    pub async fn attach(&self, pod: &Value, options: ExecOptions) -> Result<ExecSession, Status> {
        self.check_reachable(pod, "attach")?;
        let slot = self.slot(pod, &options.container)?;
        let Some(running) = slot.running() else { return Err(not_attachable(pod, &slot.name)) };
        let is_enabled =
            |pointer| slot::container(pod, &slot.name).is_some_and(|container| object::bool_at(container, pointer));
        if is_enabled("/stdin") || is_enabled("/tty") {
            let attached = self.machine.runtime.attach(&running.id, &options);
            return attached.map_err(|_| not_attachable(pod, &slot.name));
        }
        let new_lines =
            LogOptions { container: slot.name.clone(), follow: true, tail_lines: Some(0), ..LogOptions::default() };
        let log = self.logs(pod, new_lines).await?;
        // Report an error if the container has exited meanwhile, because the session would be empty.
        let has_ended = running.exit.borrow().is_some();
        if has_ended { Err(not_attachable(pod, &slot.name)) } else { Ok(session_from_log(log)) }
    }

    /// Lists the files in the writable layer and the writable volumes of a running container.
    pub async fn written(&self, namespace: &str, pod: &str, container: &str) -> Result<Vec<WrittenFile>, Status> {
        let pod = self.pod(namespace, pod)?;
        let slot = self.slot(&pod, container)?;
        let running =
            slot.running().ok_or_else(|| Status::internal(format!("container {container} is not running")))?;
        self.machine.runtime.written(&running.id).await.map_err(Status::internal)
    }

    /// A connection to `port` inside the pod's network namespace.
    pub async fn port_forward(&self, pod: &Value, port: u16) -> Result<TcpStream, Status> {
        self.check_reachable(pod, "portForward")?;
        let to = SocketAddr::from(([127, 0, 0, 1], port));
        let network = &self.machine.network;
        let connected = match object::bool_at(pod, "/spec/hostNetwork") {
            true => network.connect(object::str_at(pod, "/spec/nodeName"), to).await,
            false => network.connect_from(object::uid(pod), to).await,
        };
        let failed = |error| format!("failed to connect to localhost:{port} inside namespace: {error}");
        connected.map_err(|error| Status::internal(failed(error)))
    }

    /// Fails with a timeout error if the pod's node is not on and connected. The error has to be simulated: all nodes
    /// share one network with the API server, so requests reach even a disconnected node.
    fn check_reachable(&self, pod: &Value, endpoint: &str) -> Result<(), Status> {
        let node = self.nodes.get(object::str_at(pod, "/spec/nodeName"));
        let Some(node) = node.filter(|node| node.power.phase() != Phase::On) else { return Ok(()) };
        let namespace = object::namespace(pod);
        let name = object::name(pod);
        let at = SocketAddr::new(node.address, port::PORT);
        let text = format!("Get \"https://{at}/{endpoint}/{namespace}/{name}\": dial tcp {at}: i/o timeout");
        Err(Status::internal(text))
    }

    /// The state of the named container, or of the pod's first container if the name is empty.
    fn slot(&self, pod: &Value, container: &str) -> Result<Slot, Status> {
        let first = object::str_at(pod, "/spec/containers/0/name");
        let name = if container.is_empty() { first } else { container };
        let directory = self.directory(pod)?;
        let slot = directory.lock().get(name).cloned();
        slot.ok_or_else(|| Status::bad_request(waiting_message(pod, name, "ContainerCreating")))
    }
}

fn waiting_message(pod: &Value, container: &str, reason: &str) -> String {
    format!("container \"{container}\" in pod \"{}\" is waiting to start: {reason}", object::name(pod))
}

/// The kubelet's error for a container that is not running. kubectl then shows the container's log.
fn not_attachable(pod: &Value, container: &str) -> Status {
    let pod = format!("{}_{}", object::name(pod), object::namespace(pod));
    Status::internal(format!("unable to upgrade connection: container {container} not found in pod {pod}"))
}

/// Streams the output of a container without stdin, until it exits or the client disconnects.
fn session_from_log(mut log: LogStream) -> ExecSession {
    let (sender, output) = mpsc::channel(BACKLOG);
    let (ended, exit) = oneshot::channel();
    tokio::spawn(async move {
        loop {
            let chunk = tokio::select! {
                chunk = log.next() => chunk,
                () = sender.closed() => return,
            };
            let Some(Ok(chunk)) = chunk else { break };
            if sender.send(ExecOutput::Stdout(chunk)).await.is_err() {
                return;
            }
        }
        // The real exit code is in the pod's status.
        let _ = ended.send(Ok(0));
    });
    ExecSession { stdin: None, output, resize: None, exit }
}

/// Returns the number of the log file to read. Each start of a container has its own file, numbered from 0. This is the
/// file of the latest start, or of the one before if `previous` is set.
fn run_number(pod: &Value, slot: &Slot, previous: bool) -> Result<u32, Status> {
    if previous {
        let before = match &slot.state {
            // While a container waits for a restart, `previous` refers to the instance that has just exited.
            State::Waiting { .. } if slot.last.is_some() => Some(slot.restarts),
            _ => slot.restarts.checked_sub(1),
        };
        let name = &slot.name;
        let missing = || {
            Status::bad_request(format!(
                "previous terminated container \"{name}\" in pod \"{}\" not found",
                object::name(pod)
            ))
        };
        return before.filter(|_| slot.last.is_some()).ok_or_else(missing);
    }
    match &slot.state {
        State::Waiting { reason, .. } if slot.last.is_none() => {
            Err(Status::bad_request(waiting_message(pod, &slot.name, reason)))
        }
        _ => Ok(slot.restarts),
    }
}

/// The last lines of a log, for a termination message.
pub async fn log_tail(runtime: &dyn ContainerRuntime, path: &Path, lines: u64, bytes: usize) -> String {
    let options = LogOptions { tail_lines: Some(lines), ..LogOptions::default() };
    let Ok(mut stream) = runtime.logs(path, &options).await else { return String::new() };
    let mut text = Vec::new();
    while let Some(Ok(chunk)) = stream.next().await {
        text.extend_from_slice(&chunk);
    }
    String::from_utf8_lossy(&text[text.len().saturating_sub(bytes)..]).into_owned()
}
