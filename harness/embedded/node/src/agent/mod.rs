//! The kubelet: watches pods, runs them as processes and reports their status.
//!
//! - [`worker`]: one task per pod; `sync`: starts it; `stop`: terminates it; `launch`: starts one container
//! - [`status`]: the pod's status, a pure function; `reporter`: writes it; [`slot`]: the state of each container
//! - [`pulls`]: how long image pulls take; [`speed`]: how quickly nodes start pods
//! - `env`, `env_file`, `fields`, `security`, `ids`, `mounts`, `pod_files`, [`volumes`], `tokens`, `images`:
//!   the parts of a container's configuration
//! - `storage`: limits of local storage, and the eviction of pods that exceed them
//! - `admission`: pods that a node rejects; `changes`: new images and resources of running containers
//! - `hooks`: lifecycle hooks; [`restart`]: what follows an exit; `backoff`: waits between restarts
//! - [`power`], `switch`: stopping, freezing and disconnecting nodes, and bringing them back
//! - `containers`: requests to kill, crash and pause containers; `faults`: how a pod's worker handles faults
//! - [`metrics`]: resource usage of pods and nodes; [`mod@load`]: simulated CPU load
//! - `references`: the objects that a pod uses; `access`: logs, commands and port-forwarding for the API server
//! - [`context`], [`network`]: the kubelet's dependencies
//! - `message`: the events that a worker handles

mod access;
mod admission;
mod backoff;
mod certificates;
mod changes;
mod containers;
pub mod context;
mod env;
mod env_file;
mod faults;
mod fields;
mod hooks;
mod ids;
mod images;
mod launch;
pub mod load;
mod message;
pub mod metrics;
mod mounts;
pub mod network;
mod pod_files;
pub mod power;
pub mod pulls;
mod references;
mod reporter;
pub mod restart;
mod security;
pub mod slot;
pub mod speed;
pub mod status;
mod stop;
mod storage;
mod switch;
mod sync;
mod tokens;
pub mod volumes;
mod worker;

use std::collections::HashMap;
use std::sync::Arc;

use embedded_apimachinery::Status;
use embedded_apimachinery::object::{self, Object, ObjectKey};
use embedded_apimachinery::resource::{
    CLUSTER_TRUST_BUNDLES, CONFIG_MAPS, NODES, PERSISTENT_VOLUME_CLAIMS, PODS, SECRETS,
};
use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use context::{Machine, Node};
use load::Load;
use message::Message;
use metrics::LatestMetrics;
use power::Phase;
use references::References;
use slot::Directory;
use worker::Worker;

/// The kubelets of all nodes of one cluster.
#[derive(Clone)]
pub struct NodeAgent {
    machine: Arc<Machine>,
    nodes: Arc<HashMap<String, Arc<Node>>>,
    pods: Arc<Mutex<HashMap<ObjectKey, Entry>>>,
    workers: TaskTracker,
    /// Simulated loads, by the ids that callers chose.
    loads: Arc<Mutex<HashMap<String, Load>>>,
    /// Triggers a measurement of resource usage before the next regular one.
    measure_now: Arc<Notify>,
    measured: Arc<Mutex<LatestMetrics>>,
}

/// A pod that has a worker.
struct Entry {
    uid: String,
    node: String,
    references: References,
    inbox: mpsc::UnboundedSender<Message>,
    directory: Directory,
}

impl NodeAgent {
    pub fn new(machine: Arc<Machine>, nodes: impl IntoIterator<Item = Node>) -> Self {
        let nodes = nodes.into_iter().map(|node| (node.name.clone(), Arc::new(node))).collect();
        Self {
            machine,
            nodes: Arc::new(nodes),
            pods: Arc::default(),
            workers: TaskTracker::new(),
            loads: Arc::default(),
            measure_now: Arc::default(),
            measured: Arc::default(),
        }
    }

    /// Runs pods until `shutdown`. Containers are not stopped then: they are terminated with this process's PID
    /// namespace, or by [`NodeAgent::stop`].
    pub async fn run(&self, shutdown: CancellationToken) {
        let follow = async {
            tokio::join!(
                self.follow_pods(),
                self.follow_sources(),
                self.follow_nodes(),
                self.measure(),
                self.write_back(),
            );
        };
        tokio::select! {
            () = shutdown.cancelled() => {}
            () = follow => {}
        }
    }

    /// Terminates every pod immediately and waits until all are cleaned up.
    pub async fn stop(&self) {
        for entry in self.pods.lock().values() {
            let _ = entry.inbox.send(Message::Removed);
        }
        self.workers.close();
        self.workers.wait().await;
    }

    /// Passes each change of a pod to the pod's worker. Never returns.
    async fn follow_pods(&self) {
        let mut watcher = self.machine.store.watch(&[PODS]);
        loop {
            let change = watcher.next().await;
            if let Some(pod) = change.after {
                self.deliver_to(&mut self.pods.lock(), pod);
            } else {
                let uid = object::uid(change.object());
                self.remove(&ObjectKey::from_object(change.object()), uid);
                self.machine.attached.note_gone(|gone| gone == uid);
            }
        }
    }

    /// Notifies pods when an object that their volumes or environments use has changed.
    async fn follow_sources(&self) {
        let mut watcher =
            self.machine.store.watch(&[CONFIG_MAPS, SECRETS, PERSISTENT_VOLUME_CLAIMS, CLUSTER_TRUST_BUNDLES]);
        loop {
            let change = watcher.next().await;
            let ObjectKey { namespace, name } = ObjectKey::from_object(change.object());
            let reference = (change.resource, name);
            let uses_object = |(key, entry): &(&ObjectKey, &Entry)| {
                // Any pod may select a trust bundle by its labels.
                reference.0 == CLUSTER_TRUST_BUNDLES
                    || (key.namespace == namespace && entry.references.contain(&reference))
            };
            for (_, entry) in self.pods.lock().iter().filter(uses_object) {
                let _ = entry.inbox.send(Message::Sources);
            }
        }
    }

    /// Wakes the pods that wait for a volume whenever a node is deleted, or changes while it is not ready. The volumes
    /// of a deleted or out-of-service node can be attached elsewhere.
    async fn follow_nodes(&self) {
        let mut watcher = self.machine.store.watch(&[NODES]);
        loop {
            if watcher.next().await.after.is_none_or(|node| !object::condition_is_true(&node, "Ready")) {
                self.machine.attached.wake_waiting_pods();
            }
        }
    }

    /// Sends a pod to its worker. Starts a worker if the pod is new, and first stops the worker of an earlier pod with
    /// the same name.
    fn deliver_to(&self, pods: &mut HashMap<ObjectKey, Entry>, pod: Object) {
        let Some(node) = self.nodes.get(object::str_at(&pod, "/spec/nodeName")) else { return };
        let key = ObjectKey::from_object(&pod);
        if let Some(entry) = pods.get_mut(&key) {
            if entry.uid == object::uid(&pod) {
                // After creation, only ephemeral containers can add references.
                if !object::list_at(&pod, "/spec/ephemeralContainers").is_empty() {
                    entry.references = References::from_pod(&pod);
                }
                let _ = entry.inbox.send(Message::Pod(pod));
                return;
            }
            let _ = entry.inbox.send(Message::Removed);
        }
        // A powered-off node starts no workers. `boot` starts them for all of its pods.
        if node.power.phase() == Phase::Off {
            return;
        }
        let (inbox, messages) = mpsc::unbounded_channel();
        let uid = object::uid(&pod).to_owned();
        let directory = node.saved_pods.lock().remove(&uid).unwrap_or_default();
        let entry = Entry {
            uid,
            node: node.name.clone(),
            references: References::from_pod(&pod),
            inbox: inbox.clone(),
            directory: directory.clone(),
        };
        pods.insert(key, entry);
        let worker = Worker::new(node.clone(), pod, messages, inbox, directory);
        self.workers.spawn(node.workers.track_future(worker.run()));
    }

    fn remove(&self, key: &ObjectKey, uid: &str) {
        let mut pods = self.pods.lock();
        if pods.get(key).is_some_and(|entry| entry.uid == uid)
            && let Some(entry) = pods.remove(key)
        {
            let _ = entry.inbox.send(Message::Removed);
        }
    }

    /// The state of a pod's containers.
    fn directory(&self, pod: &serde_json::Value) -> Result<Directory, Status> {
        let entry = self.pods.lock().get(&ObjectKey::from_object(pod)).map(|entry| entry.directory.clone());
        entry.ok_or_else(|| Status::not_found(&PODS, object::name(pod)))
    }
}
