//! The pod worker: one task per pod, which handles the pod's events and reconciles its containers with its spec.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chrono::{DateTime, Utc};
use embedded_apimachinery::delays::{Delay, DelayKind};
use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::pvcs::pvc_names;
use embedded_apimachinery::resource::{NODES, PODS};
use embedded_apimachinery::timestamp;
use tokio::sync::{mpsc, oneshot};
use tokio::task::AbortHandle;

use super::admission;
use super::certificates::Certificates;
use super::context::Node;
use super::launch::{self, Sandbox};
use super::message::Message;
use super::power::Phase;
use super::reporter::Reporter;
use super::slot::{self, Directory, Slot, State, Terminated};
use super::status::{self, PodFacts};
use super::storage;
use super::tokens::Tokens;
use crate::probe::Report;
use crate::runtime::Exit;

pub struct Worker {
    pub(super) node: Arc<Node>,
    pub(super) pod: Object,
    pub(super) slots: Vec<Slot>,
    pub(super) sandbox: Option<Sandbox>,
    /// The pod's address, which it keeps after termination.
    pub(super) address: Option<IpAddr>,
    pub(super) tokens: Tokens,
    pub(super) certificates: Certificates,
    pub(super) reporter: Reporter,
    /// The earliest time at which the sandbox is created, after the node's simulated start delay.
    pub(super) due_at: Instant,
    /// Failed attempts to create the sandbox.
    pub(super) sandbox_failures: u32,
    pub(super) inbox: mpsc::UnboundedReceiver<Message>,
    /// Sends to this worker's own `inbox`. Background tasks such as probes get clones.
    pub(super) outbox: mpsc::UnboundedSender<Message>,
    pub(super) probes: HashMap<String, AbortHandle>,
    pub(super) started_at: DateTime<Utc>,
    /// `status.reason` and `status.message`, once the pod is evicted or has exceeded its deadline.
    pub(super) failure_reason: Option<(String, String)>,
    /// Whether a restart rule is killing all containers.
    pub(super) is_restarting_all: bool,
    /// Pending replies to requests to crash a container.
    pub(super) crash_replies: Vec<(String, oneshot::Sender<Result<(), String>>)>,
    /// No container starts before this time, because a fault has killed the pod and is about to delete it.
    pub(super) killed_until: Option<Instant>,
    /// The time at which the pod's containers, network and volumes were all torn down. The Pod object may still exist.
    pub(super) settled: Option<Instant>,
    /// Whether the Pod object no longer exists in the API, or the cluster is shutting down.
    pub(super) removed: bool,
    /// A status update is pending, because the node was frozen or disconnected.
    status_pending: bool,
    /// Updates from the API server may have been missed while the node was disconnected.
    pub(super) needs_catch_up: bool,
    /// Whether the last published status reported the pod as ready.
    reported_ready: bool,
    /// Set if the pod was on this node before a reboot. It is cleared when the `SandboxChanged` event is recorded.
    pub(super) rebooted: bool,
    /// The snapshot of `slots` that other tasks read.
    pub(super) directory: Directory,
}

/// What to do after a sync of the pod.
pub(super) enum Next {
    Wait,
    /// Sync again at this time at the latest.
    At(Instant),
    Finished,
}

/// Returns the simulated delay before the node starts this pod, and records it. Delays that were recorded earlier under
/// the pod's name are forgotten.
fn start_delay(node: &Node, pod: &Object) -> Duration {
    let namespace = object::namespace(pod);
    let name = object::name(pod);
    let recorded_delays = &node.machine.pulls.met;
    let delay = node.machine.speeds.start_delay(&node.name);
    recorded_delays.forget(namespace, name);
    if !delay.is_zero() {
        recorded_delays.note(namespace, name, Delay::new(DelayKind::PodStart, name, delay));
    }
    delay
}

impl Worker {
    /// `directory` holds the pod's state from before the node was powered off; it is empty for a new pod.
    pub fn new(
        node: Arc<Node>,
        pod: Object,
        inbox: mpsc::UnboundedReceiver<Message>,
        outbox: mpsc::UnboundedSender<Message>,
        directory: Directory,
    ) -> Self {
        let started = timestamp::parse(object::str_at(&pod, "/status/startTime"));
        let mut slots = slot::pod_slots(&pod);
        let mut saved_slots = std::mem::take(&mut *directory.lock());
        let rebooted = !saved_slots.is_empty();
        if rebooted {
            slots.iter_mut().for_each(|slot| {
                if let Some(saved_slots) = saved_slots.remove(&slot.name) {
                    *slot = saved_slots
                }
            });
            // The rest are ephemeral containers, which were added later.
            slots.extend(saved_slots.into_values());
            slot::after_reboot(&mut slots, object::str_at(&pod, "/spec/restartPolicy"), Utc::now());
        }
        Self {
            due_at: Instant::now() + start_delay(&node, &pod),
            address: object::str_at(&pod, "/status/podIP").parse().ok(),
            tokens: Tokens::default(),
            certificates: Certificates::default(),
            reporter: Reporter::start(node.clone(), pod.clone()),
            node,
            slots,
            pod,
            sandbox: None,
            sandbox_failures: 0,
            inbox,
            outbox,
            probes: HashMap::new(),
            started_at: started.unwrap_or_else(Utc::now),
            failure_reason: None,
            is_restarting_all: false,
            crash_replies: Vec::new(),
            killed_until: None,
            settled: None,
            removed: false,
            status_pending: false,
            needs_catch_up: false,
            reported_ready: false,
            rebooted,
            directory,
        }
    }

    /// Runs the pod until it is deleted or its node is powered off.
    pub async fn run(mut self) {
        // A pod that was already terminal when this process first saw it keeps its status.
        let ended_before = object::pod_is_terminal(&self.pod);
        self.status_pending = !ended_before;
        if self.node.power.phase() == Phase::Disconnected {
            // A disconnected kubelet has not received this pod yet.
            self.needs_catch_up = true;
            self.node.power.connected().await;
        }
        let others = || self.node.machine.store.list(&PODS, None);
        let node = self.node.machine.store.get(&NODES, "", &self.node.name);
        let misfit = || admission::misfit(&self.pod, node.as_deref()?, others);
        if let Some((reason, why)) = admission::rejection(&self.pod, others).or_else(misfit).filter(|_| !ended_before) {
            self.node.recorder.warning(&self.pod, reason, why.clone());
            self.failure_reason = Some((reason.into(), format!("{}{why}", status::REJECTED)));
        }
        loop {
            if !self.node.power.awake().await {
                return self.lose_power().await;
            }
            if self.needs_catch_up && self.node.power.phase() == Phase::On {
                self.catch_up().await;
            }
            if self.status_pending {
                self.publish();
            }
            let wake = match if ended_before { self.settle() } else { self.sync().await } {
                Next::Finished => return,
                Next::Wait => None,
                Next::At(time) => Some(time),
            };
            let time = async {
                match wake {
                    Some(time) => tokio::time::sleep_until(time.into()).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                message = self.inbox.recv() => {
                    let Some(message) = message else { return };
                    self.take(message).await;
                    while let Ok(message) = self.inbox.try_recv() {
                        self.take(message).await;
                    }
                }
                () = time => {}
                () = self.node.power.interrupted() => {}
                () = self.node.power.connected(), if self.needs_catch_up || self.status_pending => {}
            }
        }
    }

    /// Catches up on changes to the pod that were missed while the node was disconnected.
    async fn catch_up(&mut self) {
        self.needs_catch_up = false;
        let current = self.node.machine.store.get(&PODS, object::namespace(&self.pod), object::name(&self.pod));
        let current = current.filter(|current| object::uid(current) == object::uid(&self.pod));
        self.take(current.map_or(Message::Removed, Message::Pod)).await;
        self.take(Message::Sources).await;
    }

    /// Handles one message. A disconnected node drops messages from the API server, and catches up later.
    pub(super) async fn take(&mut self, message: Message) {
        if message.is_from_api() && self.node.power.phase() == Phase::Disconnected {
            self.needs_catch_up = true;
            return;
        }
        match message {
            // After catching up, older changes may still be in the inbox.
            Message::Pod(pod) if object::resource_version(&pod) < object::resource_version(&self.pod) => {}
            Message::Pod(pod) => {
                let before = std::mem::replace(&mut self.pod, pod);
                self.add_ephemeral();
                // Volumes of the downward API show these fields.
                let shown = ["/metadata/labels", "/metadata/annotations", "/metadata/generation"];
                if shown.iter().any(|field| before.pointer(field) != self.pod.pointer(field)) {
                    self.refresh_volumes();
                }
                // Publish the status again if another client has changed the spec or marked the pod not ready, or may
                // have changed the condition of a readiness gate.
                let is_new_generation = object::generation(&before) != object::generation(&self.pod);
                let has_new_spec =
                    is_new_generation && !object::is_deleting(&self.pod) && !object::pod_is_terminal(&self.pod);
                if has_new_spec || !self.pod["spec"]["readinessGates"].is_null() || self.was_marked_not_ready() {
                    self.publish();
                }
            }
            Message::Removed => self.removed = true,
            Message::Sources => self.refresh_volumes(),
            Message::Exited { container, id } => self.note_exit(&container, &id).await,
            Message::Probed { container, id, report } => self.note_probe(&container, &id, report).await,
            Message::Evict(why) => self.evict(why),
            Message::Crash { container, done } => self.crash(container, done).await,
            Message::Release { container } => self.release(&container),
            Message::Paused { container } => self.note_pause(&container),
            Message::Kill { uid, down_for, done } => drop(done.send(self.kill(&uid, down_for).await)),
        }
    }

    /// Marks the pod as evicted; the next sync terminates it.
    fn evict(&mut self, why: String) {
        if self.failure_reason.is_none() && self.settled.is_none() && !object::is_deleting(&self.pod) {
            self.node.recorder.warning(&self.pod, storage::EVICTED, why.clone());
            self.failure_reason = Some((storage::EVICTED.into(), why));
        }
    }

    /// Whether another component has marked the pod not ready after this kubelet reported it ready.
    fn was_marked_not_ready(&self) -> bool {
        self.reported_ready && !object::pod_is_ready(&self.pod)
    }

    fn add_ephemeral(&mut self) {
        for container in object::list_at(&self.pod, "/spec/ephemeralContainers") {
            let name = object::str_at(container, "/name");
            if self.slots.iter().all(|slot| slot.name != name) {
                self.slots.push(Slot::new(container, slot::Role::Ephemeral, false));
            }
        }
    }

    /// The slot whose running container has this id.
    fn slot_of_run(&mut self, container: &str, id: &str) -> Option<&mut Slot> {
        self.slots.iter_mut().find(|s| s.name == container && s.running().is_some_and(|running| running.id == id))
    }

    pub(super) async fn note_exit(&mut self, container: &str, id: &str) {
        let Some(slot) = self.slot_of_run(container, id) else { return };
        let Some(running) = slot.running().cloned() else { return };
        let Some(exit) = running.exit.borrow().clone() else { return };
        let run = slot.restarts;
        (slot.ready, slot.started) = (false, false);
        let container_id = slot.container_id.clone();
        if let Some(probe) = self.probes.remove(container) {
            probe.abort();
        }
        let message = self.termination_message(container, run, &exit).await;
        let terminated = Terminated {
            exit_code: exit.code,
            reason: reason(&exit).into(),
            message,
            started_at: running.since,
            finished_at: exit.at.into(),
            container_id,
            at: Instant::now(),
        };
        if let Some(slot) = self.slots.iter_mut().find(|slot| slot.name == container) {
            slot.state = State::Terminated(terminated);
        }
        if let Err(error) = self.node.machine.runtime.remove(id).await {
            tracing::warn!("pod {}: {error}", object::name(&self.pod));
        }
        for (_, done) in self.crash_replies.extract_if(.., |(kept_down, _)| kept_down == container) {
            let _ = done.send(Ok(()));
        }
        // A kubelet replaces such a container within one sync, so no status shows the gap.
        if !self.is_being_replaced(container) {
            self.publish();
        }
    }

    /// The content of the container's termination message file, or else the log tail with `FallbackToLogsOnError`.
    async fn termination_message(&self, container: &str, run: u32, exit: &Exit) -> String {
        const LIMIT: u64 = 4096;
        const LOG_LINES: u64 = 80;
        const LOG_BYTES: usize = 2048;
        let uid = object::uid(&self.pod);
        let path = launch::termination_path(&self.node, uid, container, run);
        let text = tail(&path, LIMIT).unwrap_or_default();
        let policy = slot::container(&self.pod, container).map(|c| object::str_at(c, "/terminationMessagePolicy"));
        if text.is_empty() && exit.code != 0 && policy == Some("FallbackToLogsOnError") {
            let path = launch::log_path(&self.node, uid, container, run);
            return super::access::log_tail(self.node.machine.runtime.as_ref(), &path, LOG_LINES, LOG_BYTES).await;
        }
        String::from_utf8_lossy(&text).into_owned()
    }

    async fn note_probe(&mut self, container: &str, id: &str, report: Report) {
        let node = self.node.clone();
        let pod = self.pod.clone();
        let Some(slot) = self.slot_of_run(container, id) else { return };
        match report {
            Report::Started => slot.started = true,
            Report::Ready(ready) => {
                let was_ready = std::mem::replace(&mut slot.ready, ready);
                if ready && !was_ready && !pvc_names(&pod).is_empty() {
                    keep_written(&node).await;
                }
            }
            Report::Unhealthy(message) => {
                node.event("Warning", &pod, container, "Unhealthy", message);
                return;
            }
            Report::Warning(message) => {
                node.event("Warning", &pod, container, "ProbeWarning", message);
                return;
            }
            // A terminating pod is not restarted.
            Report::Dead(_) if object::is_deleting(&pod) => return,
            Report::Dead(kind) => {
                let probe = kind.to_string().to_lowercase();
                // With the policy `OnFailure`, the container restarts even if it exits with code 0.
                slot.must_rerun = slot.rules.policy(object::str_at(&pod, "/spec/restartPolicy")) != "Never";
                let consequence = if slot.must_rerun { ", will be restarted" } else { "" };
                let text = format!("Container {container} failed {probe} probe{consequence}");
                node.event("Normal", &pod, container, "Killing", text);
                let specified = slot::container(&pod, container);
                let grace = format!("/{probe}Probe/terminationGracePeriodSeconds");
                self.stop_container(container, specified.and_then(|container| object::int_at(container, &grace)));
                return;
            }
        }
        self.publish();
    }

    pub(super) fn facts(&self) -> PodFacts {
        PodFacts {
            host_ip: self.node.address,
            pod_ip: self.address,
            start_time: self.started_at,
            sandbox_ready: self.sandbox.is_some(),
            settled: self.settled.is_some(),
            is_restarting_all: self.is_restarting_all,
            failure_reason: self.failure_reason.clone(),
        }
    }

    /// Reports the status, and updates the snapshot for logs and exec.
    pub(super) fn publish(&mut self) {
        *self.directory.lock() = self.slots.iter().map(|slot| (slot.name.clone(), slot.clone())).collect();
        let reported: Vec<Slot> = self.slots.iter().map(Slot::reported).collect();
        let status = status::render(&self.pod, &reported, &self.facts());
        // A frozen or disconnected node reports nothing until it is back.
        self.status_pending = self.node.power.phase() != Phase::On;
        if !self.removed && !self.status_pending {
            self.reported_ready = object::pod_is_ready(&serde_json::json!({"status": status}));
            self.reporter.report(reported, self.facts());
        }
    }
}

/// Marks everything on the node's volumes as written to disk. This is called when a probe makes a container ready. In
/// production, the data that a pod writes at startup has long been on disk when a fault occurs. Here a fault can follow
/// within seconds, and must not lose that data.
async fn keep_written(node: &Arc<Node>) {
    let name = node.name.clone();
    node.machine.with_synced(move |synced| synced.keep_written(&name)).await;
}

/// Reads at most the last `limit` bytes of a file, since the container may have written any amount to it.
fn tail(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    let start = file.metadata()?.len().saturating_sub(limit);
    file.seek(SeekFrom::Start(start))?;
    let mut text = Vec::new();
    file.take(limit).read_to_end(&mut text)?;
    Ok(text)
}

fn reason(exit: &Exit) -> &'static str {
    match exit {
        Exit { oom_killed: true, .. } => "OOMKilled",
        Exit { code: 0, .. } => "Completed",
        Exit { .. } => "Error",
    }
}
