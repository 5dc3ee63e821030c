//! Writes a pod's status, and at last deletes its object. This has a task of its own, as in a kubelet, so that a slow
//! or absent API server delays no container. Of states that follow each other quickly only the last is written.

use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::resource::PODS;
use embedded_apimachinery::{Result, Status};
use serde_json::Value;
use tokio::sync::watch;

use super::context::Node;
use super::slot::Slot;
use super::status::{self, PodFacts};

/// The pause after a failed request.
const RETRY: Duration = Duration::from_secs(1);

/// Reports one pod. What is pending when it is dropped is still written, unless the node loses power.
pub(super) struct Reporter {
    wanted: watch::Sender<Wanted>,
}

#[derive(Clone, Default)]
struct Wanted {
    state: Option<(Vec<Slot>, PodFacts)>,
    is_deleted: bool,
}

impl Reporter {
    pub fn start(node: Arc<Node>, pod: Object) -> Self {
        let (wanted, changes) = watch::channel(Wanted::default());
        tokio::spawn(async move { node.power.drive_connected(run(&node, pod, changes)).await });
        Self { wanted }
    }

    pub fn report(&self, slots: Vec<Slot>, facts: PodFacts) {
        self.wanted.send_modify(|wanted| wanted.state = Some((slots, facts)));
    }

    /// Deletes the object, after its last status is written.
    pub fn delete(&self) {
        self.wanted.send_modify(|wanted| wanted.is_deleted = true);
    }
}

async fn run(node: &Node, mut pod: Object, mut changes: watch::Receiver<Wanted>) {
    while changes.changed().await.is_ok() {
        loop {
            let wanted = changes.borrow_and_update().clone();
            match write(node, &mut pod, wanted).await {
                Ok(()) => break,
                Err(status) if status.is_not_found() => return,
                Err(status) => tracing::warn!("status of pod {}: {status}", object::name(&pod)),
            }
            tokio::time::sleep(RETRY).await;
        }
    }
}

/// `pod` is the last state that this task has seen, which may be newer than that in the store.
async fn write(node: &Node, pod: &mut Object, wanted: Wanted) -> Result<()> {
    let (api, name) = (&node.machine.api, object::name(pod));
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
