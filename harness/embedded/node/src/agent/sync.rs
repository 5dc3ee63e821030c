//! Reconciles a pod with its specification: network, volumes, init containers in their order, then the others.

use std::time::{Duration, Instant};

use embedded_apimachinery::object;
use embedded_apimachinery::resource::{CLUSTER_TRUST_BUNDLES, NODES};
use serde_json::Value;

use super::backoff;
use super::env;
use super::fields::NodeFacts;
use super::hooks;
use super::images;
use super::launch::{self, NotStarted, Sandbox};
use super::message::Message;
use super::network::Attachment;
use super::power::Phase;
use super::references::References;
use super::slot::{self, Role, Running, Slot, State};
use super::storage;
use super::volumes;
use super::volumes::attached::{self, InUse, NodeState};
use super::volumes::payload::Sources;
use super::worker::{Next, Worker};
use crate::probe::{self, ProbeTarget};

/// How long to wait before retrying a container that could not be started. The most common cause, a missing ConfigMap
/// or Secret, also wakes the pod when that object is created.
const RETRY: Duration = Duration::from_secs(10);

/// The wait after the first failure to mount volumes or to join the network. It doubles after each further failure, at
/// most `DOUBLINGS` times, to about two minutes (`durationBeforeRetry`, pkg/util/goroutinemap/exponentialbackoff).
const FIRST_RETRY: Duration = Duration::from_millis(500);
const DOUBLINGS: u32 = 8;

/// How long a terminated pod stays visible as Succeeded or Failed before its object is deleted. Some controllers wait
/// for that phase before they replace a pod. A real kubelet has this delay because its volume manager polls for
/// unmounts at this interval.
const FINAL_STATUS_VISIBLE: Duration = Duration::from_millis(100);

impl Worker {
    /// Syncs the pod once: starts and terminates containers as needed.
    pub(super) async fn sync(&mut self) -> Next {
        if self.settled.is_some() {
            return self.settle();
        }
        if self.removed || object::is_deleting(&self.pod) || self.failure_reason.is_some() {
            return self.end().await;
        }
        if let Some(until) = self.killed_until.filter(|until| *until > Instant::now()) {
            return Next::At(until);
        }
        let deadline = self.deadline();
        if deadline.is_some_and(|deadline| deadline <= Instant::now()) {
            let text = "Pod was active on the node longer than the specified deadline";
            self.failure_reason = Some(("DeadlineExceeded".into(), text.into()));
            self.node.recorder.normal(&self.pod, "DeadlineExceeded", text);
            return self.end().await;
        }
        if let Err(next) = self.make_sandbox().await {
            return next;
        }
        self.restart_all_if_asked().await;
        self.apply_changes().await;
        let is_connected = self.node.power.phase() == Phase::On;
        if is_connected && self.renew_credentials().await {
            self.refresh_volumes();
        }
        let renewals = [self.tokens.due_at(), self.certificates.due_at()].into_iter().flatten();
        let mut wake = deadline.into_iter().chain(renewals.filter(|_| is_connected)).min();
        let mut wake_by = |time: Instant| wake = Some(wake.map_or(time, |wake: Instant| wake.min(time)));
        for name in self.due() {
            if !self.node.power.phase().runs() {
                return Next::Wait;
            }
            if let Some(time) = self.image_pull_end(&name) {
                // Later containers must wait too: a kubelet pulls images and starts containers in order.
                wake_by(time);
                break;
            }
            if let Some(time) = self.bring_up(&name).await {
                wake_by(time);
            }
            if self.removed || object::is_deleting(&self.pod) {
                // The pod was deleted during a `postStart` hook.
                return self.end().await;
            }
        }
        if super::status::phase(&self.pod, &self.slots, &self.facts()).is_final() {
            return self.end().await;
        }
        match wake {
            Some(time) => Next::At(time),
            None => Next::Wait,
        }
    }

    async fn end(&mut self) -> Next {
        self.terminate().await;
        // Termination did not finish if the node lost power during it.
        if self.settled.is_some() { self.settle() } else { Next::Wait }
    }

    /// Finishes a pod that has terminated. If the pod is being deleted, this leaves its final status visible for a
    /// moment, and then deletes the Pod object.
    pub(super) fn settle(&mut self) -> Next {
        if self.removed {
            self.remove_files();
            return Next::Finished;
        }
        if !object::is_deleting(&self.pod) {
            return Next::Wait;
        }
        let shown_until = self.settled.map(|settled| settled + FINAL_STATUS_VISIBLE);
        if let Some(until) = shown_until.filter(|until| *until > Instant::now()) {
            return Next::At(until);
        }
        self.remove_object()
    }

    fn deadline(&self) -> Option<Instant> {
        let seconds = object::int_at(&self.pod, "/spec/activeDeadlineSeconds")?;
        let ends = self.started_at + chrono::Duration::seconds(seconds);
        let left = (ends - chrono::Utc::now()).to_std().unwrap_or(Duration::ZERO);
        Some(Instant::now() + left)
    }

    /// Sets up the pod's network and volumes, once.
    async fn make_sandbox(&mut self) -> Result<(), Next> {
        if self.sandbox.is_some() {
            return Ok(());
        }
        if self.node.power.phase() == Phase::Disconnected {
            // Starting a pod needs objects from the API.
            self.needs_catch_up = true;
            return Err(Next::Wait);
        }
        if Instant::now() < self.due_at {
            return Err(Next::At(self.due_at));
        }
        let uid = object::uid(&self.pod).to_owned();
        References::from_pod(&self.pod).await_cached(&self.node.machine, object::namespace(&self.pod)).await;
        if volumes::has_unbound_pvc(self.node.machine.store.as_ref(), &self.pod) {
            self.publish();
            // A change of the PVC triggers another sync.
            return Err(Next::Wait);
        }
        if let Err(until) = self.attach_volumes() {
            self.publish();
            // If the volume is released before that time, the release triggers another sync.
            return Err(until.map_or(Next::Wait, Next::At));
        }
        self.renew_credentials().await;
        if let Some(again) = images::poll_volume_downloads(&self.node, &self.pod) {
            self.publish();
            return Err(Next::At(again));
        }
        let mut volumes = self.node.volumes_of(&self.pod);
        let facts = NodeFacts { host_ip: self.node.address, pod_ip: None, allocatable: self.node.allocatable.clone() };
        if let Err(failure) = with_sources(self, &facts, |sources| volumes.mount_all(sources)) {
            for error in volumes.unmount_all() {
                tracing::warn!("volumes of pod {}: {error}", object::name(&self.pod));
            }
            self.node.recorder.warning(&self.pod, "FailedMount", failure.message);
            self.publish();
            return Err(self.retry_sandbox());
        }
        if std::mem::take(&mut self.rebooted) {
            let text = "Pod sandbox changed, it will be killed and re-created.";
            self.node.recorder.normal(&self.pod, "SandboxChanged", text);
        }
        match self.attach(&uid).await {
            Ok(attachment) => {
                let facts = NodeFacts { pod_ip: Some(attachment.address), ..facts };
                let storage = storage::watch(&self.node, &self.pod, &self.outbox);
                self.address = Some(attachment.address);
                self.sandbox = Some(Sandbox { attachment, volumes, facts, _storage: storage });
                self.publish();
                Ok(())
            }
            Err(error) => {
                let text = format!("Failed to create pod sandbox: {error}");
                self.node.recorder.warning(&self.pod, "FailedCreatePodSandBox", text);
                Err(self.retry_sandbox())
            }
        }
    }

    /// Requests the tokens and certificates that are due. Returns whether volumes may have to be rewritten.
    async fn renew_credentials(&mut self) -> bool {
        let machine = &self.node.machine;
        let has_new_tokens = self.tokens.renew(machine.api.as_ref(), &self.pod).await;
        self.certificates.renew(machine.api.as_ref(), &machine.store, &self.pod).await || has_new_tokens
    }

    /// Attaches those of the pod's volumes that only one node or pod can use at a time. If one is in use elsewhere, the
    /// error holds the time to retry, if that is known.
    fn attach_volumes(&self) -> Result<(), Option<Instant>> {
        let machine = &self.node.machine;
        let store = machine.store.as_ref();
        let wanted = attached::exclusive(store, &self.pod, &machine.host_paths);
        let host = |name: &str| NodeState::from_node(store.get(&NODES, "", name).as_deref());
        let attached = machine.attached.attach(&self.pod, &wanted, host, Instant::now(), &self.outbox);
        attached.map_err(|InUse { event_message, until }| {
            if let Some(text) = event_message {
                self.node.recorder.warning(&self.pod, "FailedAttachVolume", text);
            }
            until
        })
    }

    fn retry_sandbox(&mut self) -> Next {
        let wait = FIRST_RETRY * 2_u32.pow(self.sandbox_failures.min(DOUBLINGS));
        self.sandbox_failures += 1;
        Next::At(Instant::now() + wait)
    }

    async fn attach(&self, uid: &str) -> Result<Attachment, String> {
        let network = &self.node.machine.network;
        if object::bool_at(&self.pod, "/spec/hostNetwork") {
            return Ok(Attachment { netns: network.host_namespace(&self.node.name)?, address: self.node.address });
        }
        network.attach(uid, &self.node.name).await
    }

    pub(super) fn refresh_volumes(&mut self) {
        let Some(mut sandbox) = self.sandbox.take() else { return };
        let facts = sandbox.facts.clone();
        if let Err(failure) = with_sources(self, &facts, |sources| sandbox.volumes.refresh(sources)) {
            self.node.recorder.warning(&self.pod, "FailedMount", failure.message);
        }
        self.sandbox = Some(sandbox);
    }

    /// The containers that may run now, in start order. While an init container is incomplete, the list stops after
    /// that container. Ephemeral containers are always included.
    fn due(&self) -> Vec<String> {
        let mut due = Vec::new();
        for slot in self.slots.iter().filter(|slot| matches!(slot.role, Role::Init | Role::Sidecar)) {
            due.push(slot.name.clone());
            if !(slot.unblocks_next() || slot.role == Role::Sidecar && self.main_has_run()) {
                let ephemeral = self.slots.iter().filter(|slot| slot.role == Role::Ephemeral);
                return due.into_iter().chain(ephemeral.map(|slot| slot.name.clone())).collect();
            }
        }
        let rest = self.slots.iter().filter(|slot| matches!(slot.role, Role::Main | Role::Ephemeral));
        due.into_iter().chain(rest.map(|slot| slot.name.clone())).collect()
    }

    fn main_has_run(&self) -> bool {
        let has_run = |slot: &Slot| slot.running().is_some() || (slot.ended().is_some() && !slot.must_rerun);
        self.slots.iter().any(|slot| slot.role == Role::Main && has_run(slot))
    }

    /// Returns the time at which the simulated image pull for a container's first start finishes, or `None` if the
    /// container need not wait for one.
    fn image_pull_end(&mut self, name: &str) -> Option<Instant> {
        let container = slot::container(&self.pod, name)?;
        let slot = self.slots.iter_mut().find(|slot| slot.name == name)?;
        let is_new = slot.container_id.is_empty() && !slot.kept_down;
        if is_new { images::simulated_pull_end(&self.node, &self.pod, container, slot, Instant::now()) } else { None }
    }

    /// Starts a container that should be running but is not. If the container has to wait, returns the time at which to
    /// try again.
    async fn bring_up(&mut self, name: &str) -> Option<Instant> {
        let pod = self.pod.clone();
        let index = self.slots.iter().position(|slot| slot.name == name)?;
        let container = slot::container(&pod, name)?;
        let slot = &mut self.slots[index];
        if slot.running().is_some() || slot.kept_down {
            return None;
        }
        let now = Instant::now();
        if let Some(ended) = slot.ended().cloned() {
            if !slot.restarts_after(&ended, object::str_at(&pod, "/spec/restartPolicy")) {
                return None;
            }
            if let Some((remaining, wait)) = slot.backoff.remaining(ended.at, now) {
                self.report_crash_loop(index, &pod, wait);
                return Some(now + remaining);
            }
        }
        if let Some(remaining) = slot.image_backoff.pending(now) {
            if let State::Waiting { reason, message } = slot.state.clone()
                && reason == "ErrImagePull"
            {
                images::back_off(&self.node, &pod, container, slot, &message);
                self.publish();
            }
            return Some(now + remaining);
        }
        if let Some(again) = images::poll_download(&self.node, &pod, container, slot, now) {
            if slot.must_rerun {
                self.publish();
            }
            return Some(again);
        }
        match self.start(index, &pod, container).await {
            // The runtime refused to start the container. That counts as an immediate exit, so sync again at once.
            Ok(()) if self.slots[index].running().is_none() => Some(Instant::now()),
            // The messages that arrived during the hook were taken without a sync.
            Ok(()) if container.pointer("/lifecycle/postStart").is_some() => Some(Instant::now()),
            Ok(()) => None,
            Err(failure) => Some(self.note_failure(index, &pod, failure)),
        }
    }

    fn report_crash_loop(&mut self, index: usize, pod: &Value, wait: Duration) {
        let slot = &mut self.slots[index];
        if matches!(&slot.state, State::Waiting { reason, .. } if reason == "CrashLoopBackOff") {
            return;
        }
        let pod_id = format!("{}_{}({})", object::name(pod), object::namespace(pod), object::uid(pod));
        let name = slot.name.clone();
        let text = format!("Back-off restarting failed container {name} in pod {pod_id}");
        self.node.event("Warning", pod, &name, "BackOff", text);
        let wait = backoff::text(wait);
        slot.wait_for("CrashLoopBackOff", format!("back-off {wait} restarting failed container={name} pod={pod_id}"));
        self.publish();
    }

    async fn start(&mut self, index: usize, pod: &Value, container: &Value) -> Result<(), NotStarted> {
        let target = self.target_process(container)?;
        let slot = &mut self.slots[index];
        let Some(sandbox) = &self.sandbox else { return Ok(()) };
        let address = sandbox.attachment.address;
        let image = images::pull(&self.node, pod, container, slot)?;
        let previous = slot.ended().cloned();
        let runs_before = slot.restarts;
        if !slot.container_id.is_empty() {
            slot.restarts += 1;
        }
        let started = launch::start(&self.node, pod, container, &image, sandbox, target, slot).await;
        if let Err(failure) = started {
            slot.restarts = runs_before;
            return Err(failure);
        }
        slot.must_rerun = false;
        slot.image_backoff.reset();
        let was_disturbed = std::mem::take(&mut slot.is_disturbed);
        if let Some(ended) = previous.filter(|_| !was_disturbed) {
            slot.backoff.advance(ended.at, Instant::now());
        }
        if let Some(running) = slot.running() {
            let id = running.id.clone();
            self.freeze_with_node(&id).await;
            let target = ProbeTarget::new(address, id, container);
            self.watch_exit(index);
            if hooks::post_start(self, index, container, &target).await {
                self.probe(index, container, target);
            }
        }
        self.publish();
        Ok(())
    }

    /// The process whose PID namespace an ephemeral container joins.
    fn target_process(&self, container: &Value) -> Result<Option<i32>, NotStarted> {
        let name = object::str_at(container, "/targetContainerName");
        if name.is_empty() {
            return Ok(None);
        }
        let running = self.slots.iter().find(|slot| slot.name == name).and_then(Slot::running);
        let missing = || NotStarted {
            reason: "CreateContainerConfigError",
            message: format!("unable to find target container {name}"),
        };
        running.map(|running| Some(running.pid)).ok_or_else(missing)
    }

    /// Tells the worker when a container that has just started exits.
    fn watch_exit(&self, index: usize) {
        let slot = &self.slots[index];
        let Some(Running { id, mut exit, .. }) = slot.running().cloned() else { return };
        let outbox = self.outbox.clone();
        let exited = Message::Exited { container: slot.name.clone(), id };
        tokio::spawn(async move {
            let _ = exit.wait_for(Option::is_some).await;
            let _ = outbox.send(exited);
        });
    }

    /// Runs the probes of a container whose `postStart` hook has ended.
    fn probe(&mut self, index: usize, container: &Value, target: ProbeTarget) {
        let slot = &mut self.slots[index];
        let name = slot.name.clone();
        let id = target.container_id.clone();
        slot.started = container.get("startupProbe").is_none();
        slot.ready = slot.started && container.get("readinessProbe").is_none();
        if ["startupProbe", "readinessProbe", "livenessProbe"].iter().all(|kind| container.get(*kind).is_none()) {
            return;
        }
        let container = env::with_expanded_probes(container);
        let outbox = self.outbox.clone();
        let node = self.node.clone();
        let machine = self.node.machine.clone();
        tracing::debug!("probing container {name} of pod {}", object::name(&self.pod));
        let probing = tokio::spawn(async move {
            let (sender, mut reports) = tokio::sync::mpsc::unbounded_channel();
            let dialer = hooks::NodeDialer(&node);
            let forward = async {
                while let Some(report) = reports.recv().await {
                    let _ = outbox.send(Message::Probed { container: name.clone(), id: id.clone(), report });
                }
            };
            let run = async {
                probe::run(&container, &target, &dialer, machine.runtime.as_ref(), &sender).await;
                drop(sender);
            };
            node.power.drive(async { tokio::join!(run, forward) }).await;
        });
        if let Some(before) = self.probes.insert(self.slots[index].name.clone(), probing.abort_handle()) {
            before.abort();
        }
    }

    /// Reports why a container did not start. Returns when to retry.
    fn note_failure(&mut self, index: usize, pod: &Value, failure: NotStarted) -> Instant {
        let slot = &mut self.slots[index];
        let name = slot.name.clone();
        let is_reported = matches!(&slot.state, State::Waiting { message, .. } if *message == failure.message);
        if !is_reported && !failure.reason.starts_with("ErrImage") {
            self.node.event("Warning", pod, &name, "Failed", format!("Error: {}", failure.message));
        }
        let slot = &mut self.slots[index];
        slot.wait_for(failure.reason, failure.message);
        let backs_off = failure.reason == "ErrImagePull";
        self.publish();
        // Sync again at once, so that the status shows the back-off right after the error.
        if backs_off { Instant::now() } else { Instant::now() + RETRY }
    }
}

/// Calls `action` with the sources of the pod's volumes.
fn with_sources<T>(worker: &Worker, facts: &NodeFacts, action: impl FnOnce(&Sources<'_>) -> T) -> T {
    let pod = worker.pod.as_ref();
    let store = worker.node.machine.store.as_ref();
    let token = |audience: &str, seconds: i64| worker.tokens.get(audience, seconds);
    let certificate = |source: &Value| worker.certificates.get(source);
    let layers = |image: &str| images::volume_layers(&worker.node, pod, image);
    let trust_bundles = &store.list(&CLUSTER_TRUST_BUNDLES, None);
    action(&Sources { pod, facts, store, token: &token, certificate: &certificate, layers: &layers, trust_bundles })
}
