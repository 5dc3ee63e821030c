//! Handles faults in a pod's worker: killing containers, keeping them from restarting, and freezing or powering off the
//! node.

use std::time::{Duration, Instant};

use embedded_apimachinery::object;
use tokio::sync::oneshot;

use super::message::Message;
use super::power::Phase;
use super::slot::Slot;
use super::worker::Worker;

impl Worker {
    /// Kills a container, and keeps it from restarting until [`Self::release`] is called. Replies on `done` once the
    /// container has exited.
    pub(super) async fn crash(&mut self, container: String, done: oneshot::Sender<Result<(), String>>) {
        let Some(slot) = self.slots.iter_mut().find(|slot| slot.name == container) else {
            let _ = done.send(Err(format!("pod {} has no container {container}", object::name(&self.pod))));
            return;
        };
        slot.kept_down = true;
        slot.disturb();
        let Some(running) = slot.running() else {
            let _ = done.send(Ok(()));
            return;
        };
        match self.node.machine.runtime.signal(&running.id, nix::libc::SIGKILL).await {
            Ok(()) => self.crash_replies.push((container, done)),
            Err(error) => drop(done.send(Err(error.to_string()))),
        }
    }

    pub(super) fn release(&mut self, container: &str) {
        self.slots.iter_mut().filter(|slot| slot.name == container).for_each(|slot| slot.kept_down = false);
    }

    pub(super) fn note_pause(&mut self, container: &str) {
        self.slots.iter_mut().filter(|slot| slot.name == container).for_each(Slot::disturb);
    }

    /// Kills all containers at once, waits until they have exited, and returns how many there were.
    pub(super) async fn kill(&mut self, uid: &str, down_for: Duration) -> Result<usize, String> {
        if object::uid(&self.pod) != uid {
            return Err(format!("pod {} has been replaced", object::name(&self.pod)));
        }
        self.killed_until = Some(Instant::now() + down_for);
        self.slots.iter_mut().for_each(Slot::disturb);
        let mut victims: Vec<_> = self.slots.iter().filter_map(Slot::running).cloned().collect();
        for victim in &victims {
            let signalled = self.node.machine.runtime.signal(&victim.id, nix::libc::SIGKILL).await;
            signalled.map_err(|error| error.to_string())?;
        }
        for victim in &mut victims {
            let _ = victim.exit.wait_for(Option::is_some).await;
        }
        Ok(victims.len())
    }

    /// Freezes a container that has just started, if its node was frozen during the start.
    pub(super) async fn freeze_with_node(&self, id: &str) {
        if self.node.power.phase() != Phase::Frozen {
            return;
        }
        let runtime = &self.node.machine.runtime;
        self.node.frozen_containers.lock().insert(id.to_owned());
        // The node may be thawed during this call. The container is then thawed again below.
        let mut done = runtime.freeze(id).await;
        if self.node.power.phase() != Phase::Frozen {
            done = runtime.thaw(id).await;
        }
        if let Err(error) = done {
            tracing::warn!("pod {}: {error}", object::name(&self.pod));
        }
    }

    /// Handles a power loss: kills the pod's containers and keeps only its on-disk state. Its address stays allocated
    /// until the node is back, so that packets to it get no response.
    pub(super) async fn lose_power(mut self) {
        for (_, probe) in self.probes.drain() {
            probe.abort();
        }
        let runtime = &self.node.machine.runtime;
        for running in self.slots.iter().filter_map(Slot::running) {
            let mut exit = running.exit.clone();
            let done = async {
                runtime.signal(&running.id, nix::libc::SIGKILL).await?;
                let _ = exit.wait_for(Option::is_some).await;
                runtime.remove(&running.id).await
            };
            if let Err(error) = done.await {
                tracing::warn!("pod {}: {error}", object::name(&self.pod));
            }
        }
        runtime.release_pod(object::uid(&self.pod));
        if let Some(mut sandbox) = self.sandbox.take() {
            for error in sandbox.volumes.lose_power(&self.pod) {
                tracing::warn!("volumes of pod {}: {error}", object::name(&self.pod));
            }
        }
        // Handle the `Release` messages that are still in the inbox. Otherwise the crashed containers that they name
        // would not restart after the reboot.
        while let Ok(message) = self.inbox.try_recv() {
            if let Message::Release { container } = message {
                self.release(&container);
            }
        }
        *self.directory.lock() = self.slots.drain(..).map(|slot| (slot.name.clone(), slot)).collect();
        self.node.saved_pods.lock().insert(object::uid(&self.pod).to_owned(), self.directory);
    }
}
