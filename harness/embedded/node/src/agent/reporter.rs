//! Writes a pod's status, and at last deletes its object. This has a task of its own, as in a kubelet, so that a slow
//! or absent API server delays no container. A state that has waited for a second is skipped if there is a newer one.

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

/// How long a state may wait for its turn. A kubelet looks at its containers once a second.
const STALE_AFTER: Duration = Duration::from_secs(1);

/// Reports the status of one pod. Updates that are pending when this is dropped are still written, unless the node
/// loses power.
pub(super) struct Reporter {
    changes: mpsc::UnboundedSender<(Instant, Wanted)>,
}

#[derive(Default)]
struct Wanted {
    state: Option<(Vec<Slot>, PodFacts)>,
    is_deleted: bool,
}

impl Wanted {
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
        self.send(Wanted { state: Some((slots, facts)), is_deleted: false });
    }

    /// Deletes the object, after its last status is written.
    pub fn delete(&self) {
        self.send(Wanted { state: None, is_deleted: true });
    }

    fn send(&self, change: Wanted) {
        // The task has ended if the object is gone.
        let _ = self.changes.send((Instant::now(), change));
    }
}

async fn run(node: &Node, mut pod: Object, mut pending: mpsc::UnboundedReceiver<(Instant, Wanted)>) {
    let mut wanted = Wanted::default();
    while let Some((mut since, change)) = pending.recv().await {
        wanted = wanted.followed_by(change);
        loop {
            while since.elapsed() >= STALE_AFTER
                && let Ok((at, change)) = pending.try_recv()
            {
                (since, wanted) = (at, wanted.followed_by(change));
            }
            match write(node, &mut pod, &wanted).await {
                Ok(()) => break,
                Err(status) if status.is_not_found() => return,
                Err(status) => tracing::warn!("status of pod {}: {status}", object::name(&pod)),
            }
            tokio::time::sleep(RETRY).await;
        }
    }
}

/// `pod` is the last state that this task has seen, which may be newer than that in the store.
async fn write(node: &Node, pod: &mut Object, wanted: &Wanted) -> Result<()> {
    let api = &node.machine.api;
    let name = object::name(pod);
    let cached = node.machine.store.get(&PODS, object::namespace(pod), name);
    let cached = cached.filter(|cached| object::uid(cached) == object::uid(pod));
    let cached = cached.ok_or_else(|| Status::not_found(&PODS, name))?;
    *pod = std::cmp::max_by_key(pod.clone(), cached, |pod| object::resource_version(pod));
    if let Some((slots, facts)) = &wanted.state {
        let render = |pod: &mut Value| pod["status"] = status::render(pod, slots, facts);
        let written = api.modify(&PODS, "status", pod.clone(), &render).await;
        // A status that is refused must not keep the object forever.
        if !wanted.is_deleted {
            *pod = written?;
        }
    }
    if wanted.is_deleted { api.delete(&PODS, pod).await } else { Ok(()) }
}
