//! Handles requests to kill, crash, pause and stress containers, by passing them to the pod's worker or to the
//! container runtime.

use std::path::Path;
use std::time::Duration;

use embedded_apimachinery::object::{self, ObjectKey};
use embedded_apimachinery::resource::PODS;
use embedded_processes::stress::{Stress, StressState};
use embedded_processes::{ProcessAction, ProcessState};
use tokio::sync::oneshot;

use super::NodeAgent;
use super::message::Message;
use super::power::Phase;
use super::slot::Running;
use crate::runtime::standstill::Container;

impl NodeAgent {
    /// Kills a container's process and keeps it from being restarted. Returns when the process has exited.
    pub async fn crash(&self, namespace: &str, pod: &str, container: &str) -> Result<(), String> {
        let message = |done| Message::Crash { container: container.to_owned(), done };
        self.request(namespace, pod, message).await
    }

    /// Lets a crashed container restart: at once, or when its node is back. Does nothing if the pod no longer exists.
    pub async fn release(&self, namespace: &str, pod: &str, container: &str) {
        let Some(found) = self.machine.store.get(&PODS, namespace, pod) else { return };
        let Some(node) = self.nodes.get(object::str_at(&found, "/spec/nodeName")) else { return };
        let _switching = node.switching.lock().await;
        if let Some(directory) = node.saved_pods.lock().get(object::uid(&found))
            && let Some(slot) = directory.lock().get_mut(container)
        {
            slot.kept_down = false;
        }
        self.tell(namespace, pod, Message::Release { container: container.to_owned() });
    }

    /// Kills all containers of the pod if it has this uid, and starts none of them for `down_for`. Returns the number
    /// of containers that were killed.
    pub async fn kill(&self, namespace: &str, pod: &str, uid: &str, down_for: Duration) -> Result<usize, String> {
        self.request(namespace, pod, |done| Message::Kill { uid: uid.to_owned(), down_for, done }).await
    }

    /// Applies an action, such as a pause, to a process of a container. Returns the process's previous state.
    pub fn process(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        process: Option<&str>,
        action: ProcessAction,
    ) -> Result<ProcessState, String> {
        let Some(running) = self.processes_of(namespace, pod, container) else { return Ok(ProcessState::Missing) };
        let state = action.apply(Path::new("/proc"), running.members(), process)?;
        if action == ProcessAction::Pause && state != ProcessState::Missing {
            self.tell(namespace, pod, Message::Paused { container: container.to_owned() });
        }
        Ok(state)
    }

    /// Starts, renews or ends stress in a container. Returns the previous state of the stress.
    pub async fn stress(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        stress: Stress,
        is_on: bool,
    ) -> Result<StressState, String> {
        let Some(running) = self.current_run(namespace, pod, container) else { return Ok(StressState::Absent) };
        self.machine.runtime.stress(&running.id, stress, is_on).await.map_err(|error| error.to_string())
    }

    fn processes_of(&self, namespace: &str, pod: &str, container: &str) -> Option<Container> {
        Container::from_pid(self.current_run(namespace, pod, container)?.pid).ok()
    }

    fn current_run(&self, namespace: &str, pod: &str, container: &str) -> Option<Running> {
        let directory = self.pods.lock().get(&ObjectKey::new(namespace, pod))?.directory.clone();
        directory.lock().get(container)?.running().filter(|run| run.exit.borrow().is_none()).cloned()
    }

    /// Sends a message to the pod's worker, if it has one.
    fn tell(&self, namespace: &str, pod: &str, message: Message) {
        if let Some(entry) = self.pods.lock().get(&ObjectKey::new(namespace, pod)) {
            let _ = entry.inbox.send(message);
        }
    }

    /// Sends a message to the pod's worker and waits for the reply. Fails at once if the node is frozen.
    async fn request<T>(
        &self,
        namespace: &str,
        pod: &str,
        message: impl FnOnce(oneshot::Sender<Result<T, String>>) -> Message,
    ) -> Result<T, String> {
        let no_worker = || format!("no node runs pod {namespace}/{pod}");
        let is_frozen = |node: &String| self.nodes.get(node).is_some_and(|node| node.power.phase() == Phase::Frozen);
        let (done, answer) = oneshot::channel();
        let sent = {
            let pods = self.pods.lock();
            let entry = pods.get(&ObjectKey::new(namespace, pod)).ok_or_else(no_worker)?;
            if is_frozen(&entry.node) {
                return Err(format!("{}, which runs pod {namespace}/{pod}, is frozen", entry.node));
            }
            entry.inbox.send(message(done))
        };
        sent.map_err(|_| no_worker())?;
        answer.await.map_err(|_| no_worker())?
    }
}
