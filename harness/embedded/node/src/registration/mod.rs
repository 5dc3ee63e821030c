//! Node registration: the Node object, its conditions, and the Lease that it renews as a heartbeat.
//!
//! - [`object`]: pure functions that build the objects
//! - [`host`]: information about the host

mod host;
mod object;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{condition, condition_is_true, str_at, uid};
use embedded_apimachinery::resource::{LEASES, NODES};
use embedded_apimachinery::{Api, Object, Result, timestamp};
use serde_json::Value;
use tokio::time::{Instant, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

const LEASE_NAMESPACE: &str = "kube-node-lease";

/// The pause after a failed request.
const RETRY: Duration = Duration::from_millis(500);

/// Conditions are posted this often when nothing changes.
const STATUS_PERIOD: Duration = Duration::from_secs(300);

/// The node to register.
#[derive(Clone, Debug)]
pub struct NodeSpec {
    pub name: String,
    pub address: IpAddr,
    /// As in `10.244.1.0/24`.
    pub pod_cidr: String,
    /// Kubernetes quantities; the whole capacity is allocatable.
    pub cpu: String,
    pub memory: String,
    pub ephemeral_storage: String,
    pub pods: u16,
    /// Whether the node gets the control-plane label and taint, so that only pods with a toleration run on it.
    pub control_plane: bool,
    /// Whether the node gets a zone label with its own name.
    pub is_zone: bool,
    /// As in `runc://1.1.5`.
    pub container_runtime: String,
    /// The version of Kubernetes, as in `v1.34.3`.
    pub version: String,
    /// The image names for the node's `status.images`.
    pub images: Vec<String>,
    /// Heartbeat interval: a quarter of the lease duration. A real kubelet's is 10 s.
    pub heartbeat: Duration,
}

/// Registers the node, and sends its heartbeats until `shutdown` or until this future is dropped. The node then looks
/// like a machine that has stopped. Calling this again brings the node back.
pub async fn run(api: Arc<dyn Api>, spec: NodeSpec, shutdown: CancellationToken) {
    let mut ticks = tokio::time::interval(spec.heartbeat);
    let node = Registration { api, spec };
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut posted = None;
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            _ = ticks.tick() => {}
        }
        let result = match posted {
            None => node.register().await.map(|()| true),
            Some(at) => node.beat(at).await,
        };
        match result {
            Ok(true) => posted = Some(Instant::now()),
            Ok(false) => {}
            Err(status) => {
                tracing::warn!("node {}: {status}", node.spec.name);
                ticks.reset_after(RETRY);
            }
        }
    }
}

struct Registration {
    api: Arc<dyn Api>,
    spec: NodeSpec,
}

impl Registration {
    async fn register(&self) -> Result<()> {
        let node = match self.api.create(&NODES, &object::node(&self.spec)).await {
            Err(status) if status.is_conflict() => {
                self.api.modify(&NODES, "", self.node().await?, &|node| object::adopt(node, &self.spec)).await?
            }
            created => created?,
        };
        self.post_status(node.clone()).await?;
        self.renew(&node).await
    }

    /// Renews the Lease, and posts the node's status if that is due. Returns whether it posted the status.
    async fn beat(&self, posted: Instant) -> Result<bool> {
        let node = self.node().await?;
        self.renew(&node).await?;
        // Post the status periodically, and at once if the node was marked not ready.
        let is_due = !condition_is_true(&node, "Ready") || posted.elapsed() >= STATUS_PERIOD;
        if is_due {
            self.post_status(node).await?;
        }
        Ok(is_due)
    }

    async fn node(&self) -> Result<Object> {
        self.api.get(&NODES, "", &self.spec.name).await
    }

    async fn post_status(&self, node: Object) -> Result<()> {
        let fresh = object::status(&self.spec, &host::info());
        let now = timestamp::now();
        let post = |node: &mut Value| {
            let conditions = object::conditions(&now, |kind| {
                let before = condition(node, kind).filter(|before| str_at(before, "/status") == object::healthy(kind));
                before.map(|before| str_at(before, "/lastTransitionTime").to_owned())
            });
            let before = std::mem::replace(&mut node["status"], fresh.clone());
            // Extended resources, such as `example.com/gpu`, are advertised by others. A kubelet keeps them.
            for (name, amount) in
                before["capacity"].as_object().into_iter().flatten().filter(|(name, _)| name.contains('/'))
            {
                node["status"]["capacity"][name] = amount.clone();
                node["status"]["allocatable"][name] = amount.clone();
            }
            node["status"]["conditions"] = conditions.into();
        };
        self.api.modify(&NODES, "status", node, &post).await.map(drop)
    }

    async fn renew(&self, node: &Value) -> Result<()> {
        let fresh = object::lease(&self.spec, uid(node), &timestamp::now_micro());
        match self.api.get(&LEASES, LEASE_NAMESPACE, &self.spec.name).await {
            Ok(lease) => self.api.modify(&LEASES, "", lease, &|lease| lease["spec"] = fresh["spec"].clone()).await?,
            Err(status) if status.is_not_found() => self.api.create(&LEASES, &fresh).await?,
            Err(status) => return Err(status),
        };
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use embedded_apimachinery::{Store, object::list_at};

    fn spec() -> NodeSpec {
        NodeSpec {
            name: "node-1".into(),
            address: [10, 200, 0, 1].into(),
            pod_cidr: "10.244.1.0/24".into(),
            cpu: "8".into(),
            memory: "16Gi".into(),
            ephemeral_storage: "100Gi".into(),
            pods: 110,
            control_plane: false,
            is_zone: false,
            container_runtime: "runc://1".into(),
            version: "v1.34.3".into(),
            images: vec!["redis:*".into()],
            heartbeat: Duration::from_secs(10),
        }
    }

    /// Runs the registration for some seconds of test time.
    async fn registered_for(store: &Arc<Store>, spec: NodeSpec, seconds: u64) {
        let registration = run(store.clone(), spec, CancellationToken::new());
        let _ = tokio::time::timeout(Duration::from_secs(seconds), registration).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_appears_ready_with_a_lease_that_it_owns() {
        let store: Arc<Store> = Arc::default();
        registered_for(&store, spec(), 1).await;
        let node = Store::get(&store, &NODES, "", "node-1").unwrap();
        assert!(condition_is_true(&node, "Ready"));
        assert_eq!(node["status"]["allocatable"]["memory"], "16Gi");
        assert_eq!(node["spec"]["podCIDR"], "10.244.1.0/24");
        let lease = Store::get(&store, &LEASES, LEASE_NAMESPACE, "node-1").unwrap();
        assert_eq!(lease["metadata"]["ownerReferences"][0]["uid"], node["metadata"]["uid"]);
        assert_eq!(lease["spec"]["leaseDurationSeconds"], 40);
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_status_keeps_extended_resources() {
        let store: Arc<Store> = Arc::default();
        registered_for(&store, spec(), 1).await;
        store.edit(&NODES, "", "node-1", |node| node["status"]["capacity"]["example.com/gpu"] = "2".into());
        registered_for(&store, spec(), 1).await;
        let node = Store::get(&store, &NODES, "", "node-1").unwrap();
        assert_eq!(node["status"]["allocatable"]["example.com/gpu"], "2");
    }

    #[tokio::test(start_paused = true)]
    async fn leases_are_renewed_without_posting_the_status_each_time() {
        let store: Arc<Store> = Arc::default();
        registered_for(&store, spec(), 1).await;
        let before = Store::get(&store, &NODES, "", "node-1").unwrap();
        let mut leases = store.watch(&[LEASES]);
        leases.drain();
        registered_for(&store, spec(), 35).await;
        let renewals = leases.drain().len();
        assert_eq!(renewals, 4, "at once and after 10, 20 and 30 seconds");
        let after = Store::get(&store, &NODES, "", "node-1").unwrap();
        let transition = |node: &Value| condition(node, "Ready").unwrap()["lastTransitionTime"].clone();
        assert_eq!(transition(&before), transition(&after));
    }

    #[tokio::test(start_paused = true)]
    async fn node_marked_unknown_reports_ready_again() {
        let store: Arc<Store> = Arc::default();
        let give_up = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            store.edit(&NODES, "", "node-1", |node| node["status"]["conditions"][3]["status"] = "Unknown".into());
            assert!(!condition_is_true(&Store::get(&store, &NODES, "", "node-1").unwrap(), "Ready"));
        };
        tokio::join!(registered_for(&store, spec(), 11), give_up);
        assert!(condition_is_true(&Store::get(&store, &NODES, "", "node-1").unwrap(), "Ready"));
    }

    #[tokio::test(start_paused = true)]
    async fn control_planes_are_tainted_and_in_no_zone() {
        let store: Arc<Store> = Arc::default();
        registered_for(&store, NodeSpec { control_plane: true, is_zone: true, ..spec() }, 1).await;
        let node = Store::get(&store, &NODES, "", "node-1").unwrap();
        let taint = &list_at(&node, "/spec/taints")[0];
        assert_eq!((str_at(taint, "/key"), str_at(taint, "/effect")), (object::CONTROL_PLANE, "NoSchedule"));
        assert!(node["metadata"]["labels"]["topology.kubernetes.io/zone"].is_null());
    }

    #[tokio::test(start_paused = true)]
    async fn existing_node_keeps_fields_set_by_others() {
        let store: Arc<Store> = Arc::default();
        registered_for(&store, spec(), 1).await;
        store.edit(&NODES, "", "node-1", |node| {
            node["spec"]["unschedulable"] = true.into();
            node["metadata"]["labels"]["rack"] = "a".into();
        });
        registered_for(&store, spec(), 1).await;
        let node = Store::get(&store, &NODES, "", "node-1").unwrap();
        assert_eq!(node["spec"]["unschedulable"], true);
        assert_eq!(node["metadata"]["labels"]["rack"], "a");
    }
}
