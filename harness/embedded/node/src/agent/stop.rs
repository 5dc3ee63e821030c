//! Terminating containers: hooks, the stop signal of the image, and SIGKILL when the grace period is over.
//!
//! Each container goes through these steps by itself, as in the kubelet's `killContainer`. One without a hook gets its
//! signal at once, whatever the hooks of the others do.

use std::time::{Duration, Instant};

use embedded_apimachinery::object;
use futures::future::join_all;
use tokio::sync::watch;

use super::context::Node;
use super::hooks;
use super::power::Phase;
use super::slot::{self, Role, Running, Slot};
use super::storage;
use super::worker::{Next, Worker};
use crate::probe::ProbeTarget;

/// The time that a kubelet leaves between the stop signal and SIGKILL, even if the `preStop` hook has used up the grace
/// period (`minimumGracePeriodInSeconds`, pkg/kubelet/kuberuntime).
const MIN_GRACE: Duration = Duration::from_secs(2);

impl Worker {
    /// Terminates one container, with its `preStop` hook, in the background; its exit is reported like any other.
    /// `grace` is in seconds, by default the pod's.
    pub(super) fn stop_container(&self, name: &str, grace: Option<i64>) {
        let Some(slot) = self.slots.iter().find(|slot| slot.name == name) else { return };
        let pod_grace = || object::int_at(&self.pod, "/spec/terminationGracePeriodSeconds").unwrap_or(30);
        let (_, deadline) = watch::channel(Instant::now() + seconds(grace.unwrap_or_else(pod_grace)));
        let Some(stop) = self.stop(slot, vec![], deadline) else { return };
        let node = self.node.clone();
        tokio::spawn(async move { node.power.drive(stop).await });
    }

    /// Terminates the whole pod, and then tears down the network and the volumes. Returns without the teardown if the
    /// node loses power meanwhile.
    pub(super) async fn terminate(&mut self) {
        // Publish the status while all containers still run, so that conditions that others have added, such as
        // `DisruptionTarget`, are put in the kubelet's order.
        self.publish();
        self.stop_all().await;
        for (_, probe) in self.probes.drain() {
            probe.abort();
        }
        if !self.node.power.awake().await {
            return;
        }
        self.publish();
        self.tear_down().await;
        self.settled = Some(Instant::now());
        self.publish();
    }

    pub(super) fn running(&self, wanted: impl Fn(&Slot) -> bool) -> Vec<String> {
        self.slots.iter().filter(|s| s.running().is_some() && wanted(s)).map(|slot| slot.name.clone()).collect()
    }

    /// The pod's grace period. A repeated delete request may shorten it.
    fn grace(&self) -> Duration {
        let default_grace = match &self.failure_reason {
            Some((reason, _)) if reason == storage::EVICTED => storage::GRACE,
            _ => object::int_at(&self.pod, "/spec/terminationGracePeriodSeconds").unwrap_or(30),
        };
        seconds(object::int_at(&self.pod, "/metadata/deletionGracePeriodSeconds").unwrap_or(default_grace))
    }

    /// Stops all containers. Their hooks begin at once. A sidecar gets its signal after the other containers and the
    /// sidecars that started later have ended. The containers of a pod whose object is gone are killed at once.
    async fn stop_all(&mut self) {
        let mut grace = self.grace();
        let (shorten, deadline) = watch::channel(Instant::now() + grace);
        let mut stops = Vec::new();
        for (index, slot) in self.slots.iter().enumerate().filter(|(_, slot)| slot.running().is_some()) {
            let ends_first = |(other_index, other): &(usize, &Slot)| {
                slot.role == Role::Sidecar
                    && (other.role == Role::Main || other.role == Role::Sidecar && *other_index > index)
            };
            let first =
                self.slots.iter().enumerate().filter(ends_first).filter_map(|(_, other)| other.running().cloned());
            stops.extend(self.stop(slot, first.collect(), deadline.clone()));
            self.node.event("Normal", &self.pod, &slot.name, "Killing", format!("Stopping container {}", slot.name));
        }
        let mut stops = std::pin::pin!(join_all(stops));
        while !self.removed {
            tokio::select! {
                _ = &mut stops => break,
                message = self.inbox.recv() => match message {
                    Some(message) => Box::pin(self.take(message)).await,
                    None => return,
                },
                () = self.node.power.interrupted() => {
                    if !self.node.power.awake().await {
                        return;
                    }
                }
            }
            if self.grace() < grace {
                grace = self.grace();
                shorten.send_modify(|deadline| *deadline = (*deadline).min(Instant::now() + grace));
            }
        }
        self.kill_now(&self.running(|_| true)).await;
    }

    /// The steps that stop one container: its `preStop` hook, waiting for the containers `first` to end, its stop
    /// signal, and SIGKILL. `None` if the container does not run.
    fn stop(
        &self,
        slot: &Slot,
        first: Vec<Running>,
        deadline: watch::Receiver<Instant>,
    ) -> Option<impl Future<Output = ()> + Send + use<>> {
        let Running { id, mut exit, .. } = slot.running()?.clone();
        let hook = self.pre_stop(&slot.name, &id);
        let signal = slot.stop_signal;
        let runtime = self.node.machine.runtime.clone();
        let steps = async move {
            let turn = async {
                hook.await;
                for mut other in first {
                    let _ = other.exit.wait_for(Option::is_some).await;
                }
            };
            tokio::select! {
                biased;
                () = reached(deadline.clone()) => {}
                () = turn => {}
            }
            let _ = runtime.signal(&id, signal).await;
            tokio::join!(reached(deadline), tokio::time::sleep(MIN_GRACE));
            let _ = runtime.signal(&id, nix::libc::SIGKILL).await;
        };
        Some(async move {
            tokio::select! {
                () = steps => {}
                () = async { drop(exit.wait_for(Option::is_some).await) } => {}
            }
        })
    }

    /// Sends SIGKILL to these containers, and waits for their exits.
    pub(super) async fn kill_now(&mut self, names: &[String]) {
        let named = self.slots.iter().filter(|slot| names.contains(&slot.name));
        let victims: Vec<(String, Running)> =
            named.filter_map(|slot| Some((slot.name.clone(), slot.running()?.clone()))).collect();
        for (_, running) in victims.iter().filter(|(_, running)| running.exit.borrow().is_none()) {
            if let Err(error) = self.node.machine.runtime.signal(&running.id, nix::libc::SIGKILL).await {
                tracing::warn!("pod {}: {error}", object::name(&self.pod));
            }
        }
        for (name, mut running) in victims {
            let _ = running.exit.wait_for(Option::is_some).await;
            self.note_exit(&name, &running.id).await;
        }
    }

    /// Runs the `preStop` hook of the container that has this name and id.
    fn pre_stop(&self, name: &str, id: &str) -> impl Future<Output = ()> + Send + use<> {
        let node = self.node.clone();
        let pod = self.pod.clone();
        let address = self.sandbox.as_ref().map(|sandbox| sandbox.attachment.address);
        let name = name.to_owned();
        let id = id.to_owned();
        async move {
            if let Some(container) = slot::container(&pod, &name)
                && let Some(handler) = container.pointer("/lifecycle/preStop")
                && let Some(address) = address
                && let Err(why) = hooks::run(&node, handler, &ProbeTarget::new(address, id, container)).await
            {
                node.event("Warning", &pod, &name, "FailedPreStopHook", format!("PreStopHook failed: {why}"));
            }
        }
    }

    async fn tear_down(&mut self) {
        let uid = object::uid(&self.pod).to_owned();
        if let Some(mut sandbox) = self.sandbox.take() {
            for error in sandbox.volumes.unmount_all() {
                tracing::warn!("volumes of pod {}: {error}", object::name(&self.pod));
            }
        }
        self.node.machine.runtime.release_pod(&uid);
        self.node.machine.attached.release(&uid);
        if let Err(error) = self.node.machine.network.detach(&uid).await {
            tracing::warn!("network of pod {}: {error}", object::name(&self.pod));
        }
    }

    /// Removes the pod's files and then its object, once the node is connected. This order ensures that a pod that is
    /// gone from the API has no files left on the node.
    pub(super) fn remove_object(&mut self) -> Next {
        if self.node.power.phase() == Phase::Disconnected {
            self.needs_catch_up = true;
            return Next::Wait;
        }
        self.remove_files();
        self.reporter.delete();
        Next::Finished
    }

    /// Removes the pod's own volumes, logs and termination messages.
    pub(super) fn remove_files(&self) {
        remove_files(&self.node, object::uid(&self.pod));
    }
}

pub(super) fn remove_files(node: &Node, pod_uid: &str) {
    let directory = node.directory_of(pod_uid);
    if let Err(error) = std::fs::remove_dir_all(&directory)
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!("removing {}: {error}", directory.display());
    }
}

/// Waits until a deadline that may still be moved.
async fn reached(mut deadline: watch::Receiver<Instant>) {
    loop {
        let time = *deadline.borrow_and_update();
        tokio::select! {
            biased;
            () = std::future::ready(()), if time <= Instant::now() => return,
            () = tokio::time::sleep_until(time.into()) => return,
            Ok(()) = deadline.changed() => {}
        }
    }
}

fn seconds(count: i64) -> Duration {
    Duration::from_secs(u64::try_from(count).unwrap_or(0))
}
