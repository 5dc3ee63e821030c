//! The kubelet's state for each container of a pod.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use chrono::{DateTime, Utc};
use embedded_apimachinery::object;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::watch;

use super::backoff::Backoff;
use super::restart::{AfterExit, RestartRules};
use crate::runtime::{Exit, User};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Runs to completion before the next container starts.
    Init,
    /// An init container that keeps running (`restartPolicy: Always`).
    Sidecar,
    Main,
    Ephemeral,
}

/// The state of one container of a pod, kept across its restarts. Each start of the container is a *run*.
#[derive(Clone, Debug)]
pub struct Slot {
    pub name: String,
    pub role: Role,
    pub rules: RestartRules,
    /// The specification with which the current or last run started, and to which it was resized.
    pub applied: Arc<Value>,
    pub restarts: u32,
    pub state: State,
    /// The termination of the previous run.
    pub last: Option<Terminated>,
    /// The container id of the current or last run; empty before the first.
    pub container_id: String,
    pub image_id: String,
    pub user: Option<User>,
    /// The signal that asks the current run to stop.
    pub stop_signal: i32,
    /// The readiness probe's result; without a probe, true as soon as the container has started.
    pub ready: bool,
    /// Whether the startup probe has succeeded; without one, whether the container runs.
    pub started: bool,
    pub backoff: Backoff,
    pub image_backoff: Backoff,
    /// Since when the container has been waiting for its image pull.
    pub pulls_since: Option<Instant>,
    /// Set while a fault keeps the container down.
    pub kept_down: bool,
    /// Set if a fault has killed or paused the current or last run. The container then restarts at once, and that
    /// restart does not increase its back-off.
    pub is_disturbed: bool,
    /// Set if the container must run again whatever its exit code: it was killed by a probe or for a new image, or the
    /// whole pod starts again.
    pub must_rerun: bool,
    /// Set while the `postStart` hook of the current run has not ended.
    pub is_in_post_start: bool,
}

#[derive(Clone, Debug)]
pub enum State {
    Waiting { reason: String, message: String },
    Running(Running),
    Terminated(Terminated),
}

#[derive(Clone, Debug)]
pub struct Running {
    /// The container's id in the runtime.
    pub id: String,
    pub pid: i32,
    pub since: DateTime<Utc>,
    pub exit: watch::Receiver<Option<Exit>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Terminated {
    pub exit_code: i32,
    pub reason: String,
    pub message: String,
    pub started_at: DateTime<Utc>,
    pub finished_at: DateTime<Utc>,
    pub container_id: String,
    pub at: Instant,
}

impl Slot {
    pub fn new(container: &Value, role: Role, has_init: bool) -> Self {
        let reason = if has_init { "PodInitializing" } else { "ContainerCreating" };
        Self {
            name: object::str_at(container, "/name").to_owned(),
            role,
            rules: RestartRules::from_container(container),
            applied: Arc::default(),
            restarts: 0,
            state: State::Waiting { reason: reason.into(), message: String::new() },
            last: None,
            container_id: String::new(),
            image_id: String::new(),
            user: None,
            stop_signal: nix::libc::SIGTERM,
            ready: false,
            started: false,
            backoff: Backoff::default(),
            image_backoff: Backoff::default(),
            pulls_since: None,
            kept_down: false,
            is_disturbed: false,
            must_rerun: false,
            is_in_post_start: false,
        }
    }

    pub fn running(&self) -> Option<&Running> {
        match &self.state {
            State::Running(running) => Some(running),
            _ => None,
        }
    }

    /// The termination of the latest run; `None` while the container runs.
    pub fn ended(&self) -> Option<&Terminated> {
        match &self.state {
            State::Terminated(terminated) => Some(terminated),
            State::Waiting { .. } => self.last.as_ref(),
            State::Running(_) => None,
        }
    }

    /// Whether the latest run exited with code 0.
    pub fn succeeded(&self) -> bool {
        self.ended().is_some_and(|ended| ended.exit_code == 0)
    }

    /// Records that a fault kills or pauses the container, so that it restarts without a back-off.
    pub fn disturb(&mut self) {
        self.is_disturbed = true;
        self.backoff.reset();
    }

    /// Puts the container into the waiting state with this reason and message.
    pub fn wait_for(&mut self, reason: &str, message: impl Into<String>) {
        if let State::Terminated(ended) = &self.state {
            self.last = Some(ended.clone());
        }
        self.state = State::Waiting { reason: reason.into(), message: message.into() };
    }

    /// Whether the containers after this one may start.
    pub fn unblocks_next(&self) -> bool {
        match self.role {
            Role::Init => !self.must_rerun && matches!(&self.state, State::Terminated(ended) if ended.exit_code == 0),
            Role::Sidecar => self.running().is_some() && self.started,
            Role::Main | Role::Ephemeral => true,
        }
    }

    /// Whether the container is to be started again after it has ended.
    pub fn restarts_after(&self, ended: &Terminated, pod_policy: &str) -> bool {
        let after = self.rules.after(ended.exit_code, pod_policy);
        match self.role {
            Role::Ephemeral => false,
            _ if self.must_rerun => true,
            Role::Init if ended.exit_code == 0 => false,
            _ => after != AfterExit::Stay,
        }
    }

    /// The slot as the pod's status shows it. A kubelet reports a container only after its `postStart` hook.
    pub fn reported(&self) -> Self {
        let mut slot = self.clone();
        if slot.is_in_post_start && slot.running().is_some() {
            slot.wait_for("ContainerCreating", "");
        }
        slot
    }
}

/// The slots of a pod, in the order in which they start.
pub fn pod_slots(pod: &Value) -> Vec<Slot> {
    let init = object::list_at(pod, "/spec/initContainers");
    let has_init = !init.is_empty();
    let role = |container: &Value| match object::str_at(container, "/restartPolicy") {
        "Always" => Role::Sidecar,
        _ => Role::Init,
    };
    let first = init.iter().map(|container| Slot::new(container, role(container), has_init));
    let main = object::list_at(pod, "/spec/containers").iter().map(|c| Slot::new(c, Role::Main, has_init));
    first.chain(main).collect()
}

/// Updates a pod's containers after a reboot of its node. Containers that were running become terminated, with the
/// reason `Unknown` and exit code 255 (containerd's `unknownExitCode`). All back-offs are reset.
pub fn after_reboot(slots: &mut [Slot], pod_policy: &str, now: DateTime<Utc>) {
    for slot in slots.iter_mut() {
        if let State::Running(run) = &slot.state {
            slot.state = State::Terminated(Terminated {
                exit_code: 255,
                reason: "Unknown".into(),
                message: String::new(),
                started_at: run.since,
                finished_at: now,
                container_id: slot.container_id.clone(),
                at: Instant::now(),
            });
        }
        (slot.ready, slot.started) = (false, false);
        slot.backoff.reset();
        slot.image_backoff.reset();
    }
    // If a main container is to run after the reboot, the init containers run again first (`computePodActions`,
    // pkg/kubelet/kuberuntime).
    let will_run = |slot: &Slot| slot.ended().is_none_or(|ended| slot.restarts_after(ended, pod_policy));
    if slots.iter().any(|slot| slot.role == Role::Main && will_run(slot)) {
        let is_completed_init = |slot: &&mut Slot| slot.role == Role::Init && slot.unblocks_next();
        slots.iter_mut().filter(is_completed_init).for_each(|slot| slot.must_rerun = true);
        let has_ended_main = |slot: &&mut Slot| slot.role == Role::Main && slot.ended().is_some() && will_run(slot);
        slots.iter_mut().filter(has_ended_main).for_each(|slot| slot.must_rerun = true);
    }
}

/// The specification of a container by name.
pub fn container<'a>(pod: &'a Value, name: &str) -> Option<&'a Value> {
    ["/spec/containers", "/spec/initContainers", "/spec/ephemeralContainers"]
        .into_iter()
        .find_map(|pointer| object::list_at(pod, pointer).iter().find(|c| object::str_at(c, "/name") == name))
}

/// A shared snapshot of the states of a pod's containers, by container name. Logs, exec, metrics and faults read it.
pub type Directory = Arc<Mutex<HashMap<String, Slot>>>;
