//! Terminating containers: hooks, the stop signal of the image, and SIGKILL when the grace period is over.

use std::time::{Duration, Instant};

use embedded_apimachinery::object;
use embedded_apimachinery::timestamp;
use futures::future::join_all;

use super::context::Node;
use super::hooks;
use super::message::Message;
use super::power::Phase;
use super::slot::{self, Role, Slot};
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
        let slot = self.slots.iter().find(|slot| slot.name == name);
        let Some((running, signal)) = slot.and_then(|slot| Some((slot.running()?.clone(), slot.stop_signal))) else {
            return;
        };
        let pod_grace = || object::int_at(&self.pod, "/spec/terminationGracePeriodSeconds").unwrap_or(30);
        let grace = seconds(grace.unwrap_or_else(pod_grace));
        let node = self.node.clone();
        let runtime = self.node.machine.runtime.clone();
        let pre_stop = self.pre_stop(&[name.to_owned()]);
        let stop = async move {
            let mut exit = running.exit;
            let begun = Instant::now();
            let _ = tokio::time::timeout(grace, pre_stop).await;
            let _ = runtime.signal(&running.id, signal).await;
            let left = grace.saturating_sub(begun.elapsed()).max(MIN_GRACE.min(grace));
            if tokio::time::timeout(left, exit.wait_for(Option::is_some)).await.is_err() {
                let _ = runtime.signal(&running.id, nix::libc::SIGKILL).await;
            }
        };
        tokio::spawn(async move { node.power.drive(stop).await });
    }

    /// Terminates the whole pod. Stops the main containers first, then the sidecars in reverse order, and then tears
    /// down the network and the volumes. Returns without the teardown if the node loses power meanwhile.
    pub(super) async fn terminate(&mut self) {
        let begun = Instant::now();
        // Publish the status while all containers still run, so that conditions that others have added, such as
        // `DisruptionTarget`, are put in the kubelet's order.
        self.publish();
        let mains: Vec<String> = self.running(|slot| !matches!(slot.role, Role::Sidecar));
        self.stop_all(mains, begun).await;
        for sidecar in self.running(|slot| slot.role == Role::Sidecar).into_iter().rev() {
            self.stop_all(vec![sidecar], begun).await;
        }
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

    fn running(&self, wanted: impl Fn(&Slot) -> bool) -> Vec<String> {
        self.slots.iter().filter(|s| s.running().is_some() && wanted(s)).map(|slot| slot.name.clone()).collect()
    }

    /// Returns the time at which the grace period ends and containers get SIGKILL, for a termination that started at
    /// `begun`.
    fn kill_time(&self, begun: Instant) -> Instant {
        if self.removed {
            return begun;
        }
        let default_grace = match &self.failure_reason {
            Some((reason, _)) if reason == storage::EVICTED => storage::GRACE,
            _ => object::int_at(&self.pod, "/spec/terminationGracePeriodSeconds").unwrap_or(30),
        };
        let Some(requested_grace) = object::int_at(&self.pod, "/metadata/deletionGracePeriodSeconds") else {
            return begun + seconds(default_grace);
        };
        // The deadline counts from the delete request, which may have been repeated with a shorter period.
        let ends = object::deletion_timestamp(&self.pod).and_then(timestamp::parse);
        let left = ends.and_then(|ends| (ends - chrono::Utc::now()).to_std().ok()).unwrap_or(Duration::ZERO);
        (begun + seconds(requested_grace)).min(Instant::now() + left + Duration::from_secs(1))
    }

    /// Runs the `preStop` hooks of these containers, then sends their stop signals, and kills those that outlast the
    /// grace period.
    async fn stop_all(&mut self, names: Vec<String>, begun: Instant) {
        if names.is_empty() {
            return;
        }
        for name in &names {
            self.node.event("Normal", &self.pod, name, "Killing", format!("Stopping container {name}"));
        }
        let mut hooks = Box::pin(self.pre_stop(&names));
        let mut signalled = false;
        // Set once the hooks have finished. It extends a grace period that is shorter than `MIN_GRACE`.
        let mut earliest_kill = None;
        loop {
            let still_running: Vec<String> = names.iter().filter(|name| self.is_running(name)).cloned().collect();
            if still_running.is_empty() {
                return;
            }
            let deadline = self.kill_time(begun).max(earliest_kill.unwrap_or(begun));
            tokio::select! {
                () = &mut hooks, if !signalled => {
                    signalled = true;
                    earliest_kill =
                        Some((Instant::now() + MIN_GRACE).min(begun + MIN_GRACE.max(self.kill_time(begun) - begun)));
                    self.signal(&still_running, |slot| slot.stop_signal).await;
                }
                message = self.inbox.recv() => match message {
                    Some(message) => self.handle_while_stopping(message).await,
                    None => return,
                },
                () = self.node.power.interrupted() => {
                    if !self.node.power.awake().await {
                        return;
                    }
                }
                () = tokio::time::sleep_until(deadline.into()) => {
                    self.signal(&still_running, |_| nix::libc::SIGKILL).await;
                    self.await_exits(&still_running).await;
                    return;
                }
            }
        }
    }

    fn is_running(&self, name: &str) -> bool {
        self.slots.iter().any(|slot| slot.name == name && slot.running().is_some())
    }

    /// Handles a message as usual; a container that exits now is not restarted.
    async fn handle_while_stopping(&mut self, message: Message) {
        Box::pin(self.take(message)).await;
    }

    /// Waits for the exits of containers that were sent SIGKILL.
    async fn await_exits(&mut self, names: &[String]) {
        for name in names {
            let Some(running) = self.slots.iter().find(|slot| slot.name == *name).and_then(Slot::running).cloned()
            else {
                continue;
            };
            let mut exit = running.exit;
            let _ = exit.wait_for(Option::is_some).await;
            self.note_exit(name, &running.id).await;
        }
    }

    async fn signal(&self, names: &[String], signal: fn(&Slot) -> i32) {
        for slot in self.slots.iter().filter(|slot| names.contains(&slot.name)) {
            if let Some(running) = slot.running()
                && let Err(error) = self.node.machine.runtime.signal(&running.id, signal(slot)).await
            {
                tracing::warn!("pod {}: {error}", object::name(&self.pod));
            }
        }
    }

    /// Runs the `preStop` hooks of these containers concurrently.
    fn pre_stop(&self, names: &[String]) -> impl Future<Output = ()> + Send + 'static {
        let machine = self.node.machine.clone();
        let node = self.node.clone();
        let pod = self.pod.clone();
        let address = self.sandbox.as_ref().map(|sandbox| sandbox.attachment.address);
        let removed = self.removed;
        let running: Vec<(String, String)> = self
            .slots
            .iter()
            .filter(|slot| names.contains(&slot.name))
            .filter_map(|slot| Some((slot.name.clone(), slot.running()?.id.clone())))
            .collect();
        async move {
            let run = |(name, id): (String, String)| {
                let machine = machine.clone();
                let node = node.clone();
                let pod = pod.clone();
                async move {
                    let container = slot::container(&pod, &name)?;
                    let handler = container.pointer("/lifecycle/preStop").filter(|_| !removed)?;
                    let target = ProbeTarget::new(address?, id, container);
                    if let Err(why) = hooks::run(&machine, handler, &target).await {
                        node.event("Warning", &pod, &name, "FailedPreStopHook", format!("PreStopHook failed: {why}"));
                    }
                    Some(())
                }
            };
            join_all(running.into_iter().map(run)).await;
        }
    }

    async fn tear_down(&mut self) {
        let uid = object::uid(&self.pod).to_owned();
        if let Some(mut sandbox) = self.sandbox.take() {
            for error in sandbox.volumes.unmount_all() {
                tracing::warn!("volumes of pod {}: {error}", object::name(&self.pod));
            }
        }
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

fn seconds(count: i64) -> Duration {
    Duration::from_secs(u64::try_from(count).unwrap_or(0))
}
