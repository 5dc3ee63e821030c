//! Tracks which pods use exclusive volumes, which attach to one node at a time.
//!
//! Provisioned volumes behave like network disks: they follow their pods from node to node, and a `ReadWriteOnce`
//! volume is attached to only one node. The rules and messages are those of
//! k8s.io/kubernetes/pkg/controller/volume/attachdetach. In particular, a pod keeps its volume for as long as the Pod
//! object exists, whatever the state of its node.

use std::collections::HashMap;
use std::path::Path;
use std::time::{Duration, Instant};

use embedded_apimachinery::object::{self, list_at, str_at};
use embedded_apimachinery::{Object, Store};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::mpsc;

use super::host_path::HostPaths;
use super::pvc::persistent_volume;
use crate::agent::message::Message;

/// How long the volume of a deleted pod stays attached to an unready node, which may still be writing to it
/// (`maxWaitForUnmountDuration`).
const UNMOUNTED_WITHIN: Duration = Duration::from_secs(360);

/// Taint for a node that is shut down for good.
const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";

/// The attached volumes of all nodes.
#[derive(Default)]
pub struct AttachedVolumes(Mutex<State>);

#[derive(Default)]
struct State {
    /// The pods that use each volume, by the volume's name.
    users: HashMap<String, Vec<User>>,
    /// Pods that wait for a volume, by uid.
    waiting: HashMap<String, mpsc::UnboundedSender<Message>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct User {
    uid: String,
    pod: String,
    node: String,
    /// When the pod was deleted from the API.
    gone: Option<Instant>,
}

impl User {
    /// Returns the time from which other nodes may take over this pod's volume. Returns `None` if the Pod object still
    /// exists, or if its node is ready and will release the volume itself.
    fn free_from(&self, host: NodeState) -> Option<Instant> {
        match host {
            NodeState::Ready => None,
            NodeState::Unready => self.gone.map(|gone| gone + UNMOUNTED_WITHIN),
            NodeState::OutOfService => self.gone,
        }
    }
}

/// The state of a node, which decides when the volumes of its deleted pods are free.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::agent) enum NodeState {
    /// The node is ready, and unmounts the volumes itself.
    Ready,
    /// The node's state is unknown.
    Unready,
    /// Nothing runs on the node any more: it was deleted, or declared out of service.
    OutOfService,
}

impl NodeState {
    /// `node` is `None` for a node that was deleted.
    pub(in crate::agent) fn from_node(node: Option<&Value>) -> Self {
        let has_out_of_service_taint =
            |node: &Value| list_at(node, "/spec/taints").iter().any(|taint| taint["key"] == OUT_OF_SERVICE);
        match node {
            Some(node) if object::condition_is_true(node, "Ready") => Self::Ready,
            Some(node) if !has_out_of_service_taint(node) => Self::Unready,
            _ => Self::OutOfService,
        }
    }
}

/// A volume that is limited to one node or one pod.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::agent) struct Exclusive {
    volume: String,
    /// Whether it is limited to one pod (`ReadWriteOncePod`).
    to_one_pod: bool,
}

/// The error for a volume that another node or pod is using.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::agent) struct InUse {
    /// The message of the event to record, unless it was already reported.
    pub event_message: Option<String>,
    /// The time at which to retry, unless a message wakes the pod earlier.
    pub until: Option<Instant>,
}

impl AttachedVolumes {
    /// Attaches all of these volumes or none, so that no two pods wait for each other. A pod that has to wait gets a
    /// message on `wake` when a volume may have become free. `host` returns the state of the node with this name.
    pub(in crate::agent) fn attach(
        &self,
        pod: &Value,
        wanted: &[Exclusive],
        host: impl Fn(&str) -> NodeState,
        now: Instant,
        wake: &mpsc::UnboundedSender<Message>,
    ) -> Result<(), InUse> {
        let [uid, name, node] = [object::uid(pod), object::name(pod), str_at(pod, "/spec/nodeName")].map(str::to_owned);
        let user = User { uid, pod: name, node, gone: None };
        let mut state = self.0.lock();
        for Exclusive { volume, to_one_pod } in wanted {
            let users = state.users.get(volume).map(Vec::as_slice).unwrap_or_default();
            let blocking_users = blocking_users(users, &user, *to_one_pod, &host, now);
            if !blocking_users.is_empty() {
                let text = multi_attach_message(volume, &blocking_users);
                let free_from = blocking_users.iter().filter_map(|other| other.free_from(host(&other.node)));
                let until = free_from.filter(|time| *time > now).min();
                let is_new = state.waiting.insert(user.uid, wake.clone()).is_none();
                return Err(InUse { event_message: is_new.then_some(text), until });
            }
        }
        state.waiting.remove(&user.uid);
        for Exclusive { volume, .. } in wanted {
            let users = state.users.entry(volume.clone()).or_default();
            users.retain(|other| other.node == user.node && other.uid != user.uid);
            users.push(user.clone());
        }
        Ok(())
    }

    /// Releases the volumes of a pod whose containers have terminated or will never start.
    pub(in crate::agent) fn release(&self, pod_uid: &str) {
        let mut state = self.0.lock();
        state.waiting.remove(pod_uid);
        state.users.retain(|_, users| {
            users.retain(|user| user.uid != pod_uid);
            !users.is_empty()
        });
        state.wake();
    }

    /// Marks pods as deleted from the API, by uid. Their nodes may still hold their volumes.
    pub(in crate::agent) fn note_gone(&self, is_gone: impl Fn(&str) -> bool) {
        let mut state = self.0.lock();
        let mut is_new = false;
        for user in state.users.values_mut().flatten().filter(|user| user.gone.is_none() && is_gone(&user.uid)) {
            user.gone = Some(Instant::now());
            is_new = true;
        }
        if is_new {
            state.wake();
        }
    }

    /// Wakes the pods that wait for a volume. Call this when a node's state has changed, which may have freed its
    /// volumes.
    pub(in crate::agent) fn wake_waiting_pods(&self) {
        self.0.lock().wake();
    }
}

impl State {
    fn wake(&self) {
        for waiting in self.waiting.values() {
            // A pod on a powered-off node gets no message, and retries when the node is back.
            let _ = waiting.send(Message::Sources);
        }
    }
}

/// The users that block `user` from attaching a volume.
fn blocking_users<'a>(
    users: &'a [User],
    user: &User,
    to_one_pod: bool,
    host: impl Fn(&str) -> NodeState,
    now: Instant,
) -> Vec<&'a User> {
    let blocks = |other: &&User| {
        let is_free = || other.free_from(host(&other.node)).is_some_and(|free| free <= now);
        other.uid != user.uid && if other.node == user.node { to_one_pod } else { !is_free() }
    };
    users.iter().filter(blocks).collect()
}

/// The message of the Multi-Attach event for a volume that these users hold.
fn multi_attach_message(volume: &str, users: &[&User]) -> String {
    let pods: Vec<&str> = users.iter().filter(|user| user.gone.is_none()).map(|user| user.pod.as_str()).collect();
    let why = match pods.as_slice() {
        [] => "Volume is already exclusively attached to one node and can't be attached to another".to_owned(),
        pods => format!("Volume is already used by pod(s) {}", pods.join(", ")),
    };
    format!("Multi-Attach error for volume \"{volume}\" {why}")
}

/// The exclusive volumes of a pod. Only provisioned volumes count: any other `hostPath` is a separate directory on each
/// node.
pub(in crate::agent) fn exclusive(store: &Store, pod: &Value, host_paths: &HostPaths) -> Vec<Exclusive> {
    let volumes = list_at(pod, "/spec/volumes").iter().filter_map(|source| persistent_volume(store, pod, source)?.ok());
    let is_disk = |volume: &Object| host_paths.is_provisioned(Path::new(str_at(volume, "/spec/hostPath/path")));
    let exclusive = |volume: Object| {
        let to_one_pod = is_to_one_pod(list_at(&volume, "/spec/accessModes"))?;
        Some(Exclusive { volume: object::name(&volume).to_owned(), to_one_pod })
    };
    volumes.filter(is_disk).filter_map(exclusive).collect()
}

/// Returns `Some(true)` if these access modes limit a volume to one pod, `Some(false)` if they limit it to one node,
/// and `None` if several nodes can share it.
pub(super) fn is_to_one_pod(modes: &[Value]) -> Option<bool> {
    let has = |wanted: &str| modes.iter().any(|mode| mode == wanted);
    let is_shareable = modes.is_empty() || has("ReadWriteMany") || has("ReadOnlyMany");
    (!is_shareable).then(|| has("ReadWriteOncePod"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(name: &str, node: &str) -> Value {
        json!({"metadata": {"name": name, "uid": name}, "spec": {"nodeName": node}})
    }

    fn volume(name: &str) -> Exclusive {
        Exclusive { volume: name.into(), to_one_pod: false }
    }

    #[test]
    fn a_volume_is_kept_by_pods_that_the_api_knows() {
        for (node, to_one_pod, host, is_free) in [
            ("n1", false, NodeState::Ready, true),
            ("n1", true, NodeState::Ready, false),
            // The requesting node itself may not be marked ready yet.
            ("n1", true, NodeState::Unready, false),
            ("n2", false, NodeState::Ready, false),
            ("n2", false, NodeState::Unready, false),
            ("n2", false, NodeState::OutOfService, false),
            ("n2", true, NodeState::Unready, false),
        ] {
            let attached = AttachedVolumes::default();
            let (wake, _woken) = mpsc::unbounded_channel();
            let wanted = [Exclusive { volume: "v".into(), to_one_pod }];
            let later = Instant::now() + 2 * UNMOUNTED_WITHIN;
            attached.attach(&pod("a", "n1"), &wanted, |_| host, later, &wake).unwrap();
            let second = attached.attach(&pod("b", node), &wanted, |_| host, later, &wake);
            assert_eq!(second.is_ok(), is_free, "{node}, to one pod: {to_one_pod}, {host:?}");
        }
    }

    #[test]
    fn the_volume_of_a_pod_that_is_gone_is_free_when_its_node_has_certainly_lost_it() {
        let gone = Instant::now();
        for (host, expected) in [
            (NodeState::Ready, None),
            (NodeState::Unready, Some(gone + Duration::from_secs(360))),
            (NodeState::OutOfService, Some(gone)),
        ] {
            let user = User { uid: "a".into(), pod: "a".into(), node: "n1".into(), gone: Some(gone) };
            assert_eq!(user.free_from(host), expected, "{host:?}");
            assert_eq!(User { gone: None, ..user }.free_from(host), None, "{host:?}, and the pod is there");
        }
    }

    #[test]
    fn waiting_for_the_volume_of_a_deleted_pod_gives_a_retry_time() {
        let attached = AttachedVolumes::default();
        let (wake, mut woken) = mpsc::unbounded_channel();
        let now = Instant::now();
        let wanted = [volume("v")];
        let ask = |at| attached.attach(&pod("b", "n2"), &wanted, |_| NodeState::Unready, at, &wake);
        attached.attach(&pod("a", "n1"), &wanted, |_| NodeState::Ready, now, &wake).unwrap();
        assert_eq!(ask(now).unwrap_err().until, None);
        attached.note_gone(|uid| uid == "other");
        assert!(woken.try_recv().is_err());
        attached.note_gone(|uid| uid == "a");
        assert!(woken.try_recv().is_ok());
        let until = ask(now).unwrap_err().until.unwrap();
        assert!(until >= now + UNMOUNTED_WITHIN);
        ask(until).unwrap();
    }

    #[test]
    fn a_node_has_lost_its_volumes_when_it_is_deleted_or_declared_out_of_service() {
        let node = |ready: &str, taint: &str| {
            json!({"spec": {"taints": [{"key": taint, "effect": "NoExecute"}]},
                "status": {"conditions": [{"type": "Ready", "status": ready}]}})
        };
        for (node, expected) in [
            (None, NodeState::OutOfService),
            (Some(node("Unknown", OUT_OF_SERVICE)), NodeState::OutOfService),
            (Some(node("Unknown", "node.kubernetes.io/unreachable")), NodeState::Unready),
            (Some(node("True", OUT_OF_SERVICE)), NodeState::Ready),
        ] {
            assert_eq!(NodeState::from_node(node.as_ref()), expected, "{node:?}");
        }
    }

    #[test]
    fn a_waiting_pod_holds_no_volume_and_is_woken_on_release() {
        let attached = AttachedVolumes::default();
        let (wake, mut woken) = mpsc::unbounded_channel();
        let ready = |_: &str| NodeState::Ready;
        let now = Instant::now();
        attached.attach(&pod("a", "n1"), &[volume("v")], ready, now, &wake).unwrap();
        let both = [volume("w"), volume("v")];
        let refused = attached.attach(&pod("b", "n2"), &both, ready, now, &wake).unwrap_err();
        let text = "Multi-Attach error for volume \"v\" Volume is already used by pod(s) a";
        assert_eq!(refused.event_message.as_deref(), Some(text));
        let again = attached.attach(&pod("b", "n2"), &both, ready, now, &wake);
        assert_eq!(again, Err(InUse { event_message: None, until: None }), "the event is reported once");
        attached.attach(&pod("c", "n3"), &[volume("w")], ready, now, &wake).unwrap();
        attached.release("c");
        assert!(woken.try_recv().is_ok());
        attached.release("a");
        assert!(woken.try_recv().is_ok());
        attached.attach(&pod("b", "n2"), &both, ready, now, &wake).unwrap();
        attached.wake_waiting_pods();
        assert!(woken.try_recv().is_err(), "no pod waits any more");
    }

    #[test]
    fn access_modes_determine_exclusivity() {
        for (modes, expected) in [
            (json!([]), None),
            (json!(["ReadWriteOnce"]), Some(false)),
            (json!(["ReadWriteOncePod"]), Some(true)),
            (json!(["ReadWriteOnce", "ReadWriteMany"]), None),
            (json!(["ReadWriteOnce", "ReadOnlyMany"]), None),
        ] {
            assert_eq!(is_to_one_pod(list_at(&json!({"modes": modes}), "/modes")), expected, "{modes}");
        }
    }
}
