//! Writes a pod's status to the API server, and deletes the Pod object once a deleted pod has terminated. As in a
//! kubelet, a separate task does this, so that a slow or unavailable API server does not delay containers. A status
//! that has been queued for a second is skipped if a newer one is queued too.

use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::resource::PODS;
use embedded_apimachinery::{Result, Status};
use serde_json::Value;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::context::Node;
use super::slot::Slot;
use super::status::{self, PodFacts};

/// The pause after a failed request.
const RETRY: Duration = Duration::from_secs(1);

/// A queued state that is older than this is replaced by the next one. A kubelet checks its containers once a second,
/// so it would miss such states too.
const STALE_AFTER: Duration = Duration::from_secs(1);

/// Reports the status of one pod. Updates that are pending when this is dropped are still written, unless the node
/// loses power.
pub(super) struct Reporter {
    changes: mpsc::UnboundedSender<(Instant, Update)>,
}

/// What to write to the API server: a status, the deletion of the pod, or both.
#[derive(Default)]
struct Update {
    state: Option<(Vec<Slot>, PodFacts)>,
    is_deleted: bool,
}

impl Update {
    fn followed_by(self, next: Self) -> Self {
        Self { state: next.state.or(self.state), is_deleted: self.is_deleted || next.is_deleted }
    }
}

impl Reporter {
    pub fn start(node: Arc<Node>, pod: Object) -> Self {
        let (changes, pending) = mpsc::unbounded_channel();
        tokio::spawn(async move { node.power.drive_connected(run(&node, pod, pending)).await });
        Self { changes }
    }

    pub fn report(&self, slots: Vec<Slot>, facts: PodFacts) {
        self.send(Update { state: Some((slots, facts)), is_deleted: false });
    }

    /// Deletes the object, after its last status is written.
    pub fn delete(&self) {
        self.send(Update { state: None, is_deleted: true });
    }

    fn send(&self, change: Update) {
        // Sending fails if the task has ended, for example because the Pod object is gone.
        let _ = self.changes.send((Instant::now(), change));
    }
}

async fn run(node: &Node, mut pod: Object, mut pending: mpsc::UnboundedReceiver<(Instant, Update)>) {
    let mut update = Update::default();
    while let Some((mut since, change)) = pending.recv().await {
        update = update.followed_by(change);
        loop {
            while since.elapsed() >= STALE_AFTER
                && let Ok((at, change)) = pending.try_recv()
            {
                (since, update) = (at, update.followed_by(change));
            }
            match write(node, &mut pod, &update).await {
                Ok(()) => break,
                Err(status) if status.is_not_found() => return,
                Err(status) => tracing::warn!("status of pod {}: {status}", object::name(&pod)),
            }
            tokio::time::sleep(RETRY).await;
        }
    }
}

/// Writes one update. `pod` is the last version that this task has seen, which may be newer than the cached one.
async fn write(node: &Node, pod: &mut Object, update: &Update) -> Result<()> {
    let api = &node.machine.api;
    let name = object::name(pod);
    let cached = node.machine.store.get(&PODS, object::namespace(pod), name);
    let cached = cached.filter(|cached| object::uid(cached) == object::uid(pod));
    let cached = cached.ok_or_else(|| Status::not_found(&PODS, name))?;
    *pod = std::cmp::max_by_key(pod.clone(), cached, |pod| object::resource_version(pod));
    if let Some((slots, facts)) = &update.state {
        let render = |pod: &mut Value| pod["status"] = status::render(pod, slots, facts);
        let written = api.modify(&PODS, "status", pod.clone(), &render).await;
        // Ignore a failed status update if the pod is to be deleted, or the error would block the deletion forever.
        if !update.is_deleted {
            *pod = written?;
        }
    }
    if update.is_deleted { api.delete(&PODS, pod).await } else { Ok(()) }
}
