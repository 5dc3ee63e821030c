//! A test network of two nodes, which reads its objects from an in-memory store instead of an API server.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use embedded_apimachinery::resource::{ENDPOINT_SLICES, NAMESPACES, NODES, PODS, SERVICES};
use embedded_apimachinery::{GroupResource, Store};
use embedded_network::{ClusterNetwork, Delays, NodeIndex, PodAttachment};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use crate::support::named_after;

/// A test of a new [`Cluster`], which must leave nothing behind when it is stopped.
pub fn network_test(body: impl AsyncFnOnce(&Cluster) + Send + 'static) -> live_test::Test {
    named_after(body, with_cluster)
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn with_cluster(body: impl AsyncFnOnce(&Cluster)) {
    let cluster = Cluster::start().await;
    body(&cluster).await;
    cluster.stop().await;
}

/// A cluster of two nodes with everything of the network running.
pub struct Cluster {
    directory: tempfile::TempDir,
    pub network: ClusterNetwork,
    pub store: Arc<Store>,
    shutdown: CancellationToken,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.shutdown.cancel();
    }
}

impl Cluster {
    pub async fn start() -> Self {
        Self::start_with(Delays::default()).await
    }

    pub async fn start_with(delays: Delays) -> Self {
        live_test::require_root();
        live_test::require_program("nft");
        let directory = tempfile::tempdir().unwrap();
        let network = ClusterNetwork::create(directory.path()).await.unwrap();
        for index in [1, 2] {
            network.add_node(&format!("node-{index}"), node(index)).await.unwrap();
        }
        let cluster =
            Self { directory, network, store: Arc::new(Store::default()), shutdown: CancellationToken::new() };
        cluster.make(&NAMESPACES, "", json!({"metadata": {"name": "ns"}}));
        for index in [1, 2] {
            let spec = json!({"podCIDR": node(index).pod_cidr()});
            cluster.make(&NODES, "", json!({"metadata": {"name": format!("node-{index}")}, "spec": spec}));
        }
        let network = cluster.network.clone();
        let store = cluster.store.clone();
        let shutdown = cluster.shutdown.clone();
        tokio::spawn(async move {
            let result = network.run(store, delays, shutdown.clone()).await;
            // The end of a test cancels the network's tasks.
            assert!(result.is_ok() || shutdown.is_cancelled(), "{result:?}");
        });
        cluster
    }

    pub fn make(&self, resource: &GroupResource, ns: &str, object: Value) {
        self.store.add(resource, ns, object);
    }

    /// Attaches a pod of namespace `ns` without labels, whose name is its uid.
    pub async fn attach(&self, uid: &str, on: NodeIndex) -> embedded_network::Result<PodAttachment> {
        self.attach_as(json!({"metadata": {"namespace": "ns", "name": uid, "uid": uid}}), on).await
    }

    /// Attaches a pod with the uid that its object has.
    pub async fn attach_as(&self, pod: Value, on: NodeIndex) -> embedded_network::Result<PodAttachment> {
        let uid = pod["metadata"]["uid"].as_str().unwrap().to_owned();
        self.store.put(&PODS, pod);
        self.network.attach(&uid, on).await
    }

    /// A Service at `address` with one TCP port 80 and one UDP port 53, both leading to the endpoints' port 53.
    pub fn serve(&self, name: &str, address: Ipv4Addr, endpoints: &[Ipv4Addr]) {
        let ports = json!([
            {"name": "tcp", "port": 80, "protocol": "TCP", "nodePort": 30060 + u16::from(address.octets()[3])},
            {"name": "udp", "port": 53, "protocol": "UDP"},
        ]);
        let spec = json!({"clusterIP": address, "ports": ports});
        self.make(&SERVICES, "ns", json!({"metadata": {"name": name}, "spec": spec}));
        let endpoints: Vec<Value> = endpoints.iter().map(|ip| json!({"addresses": [ip]})).collect();
        let slice = json!({
            "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
            "addressType": "IPv4", "endpoints": endpoints,
            "ports": [
                {"name": "tcp", "port": 53, "protocol": "TCP"},
                {"name": "udp", "port": 53, "protocol": "UDP"},
            ],
        });
        self.make(&ENDPOINT_SLICES, "ns", slice);
    }

    /// Connects from a node, as its kubelet and its pods with `hostNetwork` do.
    pub async fn connect_from_node(&self, node: NodeIndex, to: SocketAddr) -> embedded_network::Result<TcpStream> {
        self.network.node(&format!("node-{}", node.get()))?.1.connect(to).await
    }

    /// Connects to a pod from its own node.
    pub async fn probe(&self, to: SocketAddr) -> embedded_network::Result<TcpStream> {
        let IpAddr::V4(address) = to.ip() else { panic!("{to} is no pod") };
        self.connect_from_node(NodeIndex::from_pod_address(address).unwrap(), to).await
    }

    pub fn set_endpoints(&self, name: &str, endpoints: &[Ipv4Addr]) {
        let endpoints: Vec<Value> = endpoints.iter().map(|ip| json!({"addresses": [ip]})).collect();
        self.store.edit(&ENDPOINT_SLICES, "ns", name, |slice| slice["endpoints"] = json!(endpoints));
    }

    pub async fn stop(self) {
        self.shutdown.cancel();
        let errors = self.network.clone().destroy().await;
        assert!(errors.is_empty(), "{errors:?}");
        assert!(!self.directory.path().exists());
    }
}

pub fn node(index: u8) -> NodeIndex {
    NodeIndex::new(index).unwrap()
}
