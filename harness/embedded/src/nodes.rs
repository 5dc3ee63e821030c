//! The cluster's nodes: kubelets over this machine's container runtime and the cluster's network.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use embedded_apimachinery::{Api, Store};
use embedded_network::{ClusterNetwork, NodeIndex};
use embedded_node::agent::NodeAgent;
use embedded_node::agent::context::{Machine, Node};
use embedded_node::agent::network::{Attachment, PodNetwork};
use embedded_node::agent::pulls::Pulls;
use embedded_node::agent::speed::Speeds;
use embedded_node::agent::volumes::attached::AttachedVolumes;
use embedded_node::agent::volumes::host_path::HostPaths;
use embedded_node::agent::volumes::synced::SyncedFiles;
use embedded_node::image::Catalogue;
use embedded_node::registration::{self, NodeSpec};
use embedded_node::runtime::Runc;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::admin::NodeFaults;
use crate::config::{Config, NodeConfig};
use crate::error::{Doing, Result};
use crate::power::Faults;

/// The nodes of a cluster. While [`Nodes::run`] is running, they are registered with the API server and run pods.
pub(crate) struct Nodes {
    agent: NodeAgent,
    api: Arc<dyn Api>,
    network: ClusterNetwork,
    indices: HashMap<String, NodeIndex>,
    specs: Vec<NodeSpec>,
    enforces_limits: bool,
    /// The directory of the persistent volumes, if each is a separate file system.
    volumes: Option<std::path::PathBuf>,
}

impl Nodes {
    pub fn new(
        config: &Config,
        api: Arc<dyn Api>,
        store: Arc<Store>,
        network: ClusterNetwork,
        catalogue: Arc<Catalogue>,
    ) -> Result<Self> {
        let paths = config.paths();
        let runtime = Runc::new(paths.nodes().join("runtime"), paths.cgroup()).doing(|| "use the container runtime")?;
        let container_runtime = runtime.version();
        let enforces_limits = runtime.enforces_limits();
        let indices = config.node_indices();
        let images = catalogue.names();
        let host_paths = if config.host_access {
            HostPaths::shared_with_machine(paths.volumes())
        } else {
            let names = config.nodes.iter().map(|node| node.name.as_str());
            let disks = HostPaths::per_node(paths.disks(), names, paths.volumes());
            disks.and_then(HostPaths::with_devices).doing(|| "create the nodes' disks")?
        };
        let machine = Arc::new(Machine {
            api: api.clone(),
            runtime: Arc::new(runtime),
            network: Arc::new(Network { cluster: network.clone(), indices: indices.clone() }),
            catalogue,
            store,
            directory: paths.nodes().join("pods"),
            host_paths,
            synced: Arc::new(SyncedFiles::new(paths.nodes().join("synced"))),
            attached: AttachedVolumes::default(),
            has_volumes_in_memory: config.separate_volumes,
            pulls: Pulls::new(config.image_pull(), config.draw(), network.met_delays().clone()),
            speeds: Speeds { longest: config.pod_start(), draw: config.draw() },
        });
        let nodes = config.nodes.iter().filter_map(|node| {
            let address = IpAddr::V4(indices.get(&node.name)?.address());
            Some(Node::new(machine.clone(), &node.name, address, allocatable(node)))
        });
        let agent = NodeAgent::new(machine.clone(), nodes);
        let specs = config
            .nodes
            .iter()
            .filter_map(|node| Some(spec(config, node, *indices.get(&node.name)?, &container_runtime, &images)))
            .collect();
        let volumes = config.separate_volumes.then(|| paths.volumes());
        Ok(Self { agent, api, network, indices, specs, enforces_limits, volumes })
    }

    /// Whether the resource limits of containers are enforced.
    pub fn enforces_limits(&self) -> bool {
        self.enforces_limits
    }

    pub fn agent(&self) -> &NodeAgent {
        &self.agent
    }

    pub fn faults(&self) -> Arc<dyn NodeFaults> {
        Arc::new(Faults {
            agent: self.agent.clone(),
            network: self.network.clone(),
            indices: self.indices.clone(),
            volumes: self.volumes.clone(),
        })
    }

    pub async fn run(self, shutdown: CancellationToken) -> Result<()> {
        let mut registrations = JoinSet::new();
        for spec in self.specs {
            registrations.spawn(keep_registered(self.agent.clone(), self.api.clone(), spec, shutdown.clone()));
        }
        self.agent.run(shutdown).await;
        Ok(())
    }
}

/// A node registers whenever it starts, and sends heartbeats only while it runs and is connected.
async fn keep_registered(agent: NodeAgent, api: Arc<dyn Api>, spec: NodeSpec, shutdown: CancellationToken) {
    let Ok(power) = agent.power(&spec.name) else { return };
    let register_after_each_boot = async {
        // Registration only returns when the cluster shuts down.
        while power.drive_connected(registration::run(api.clone(), spec.clone(), shutdown.clone())).await.is_none() {
            power.started().await;
        }
    };
    tokio::select! {
        () = shutdown.cancelled() => {}
        () = register_after_each_boot => {}
    }
}

fn allocatable(node: &NodeConfig) -> Value {
    let capacity = &node.capacity;
    json!({"cpu": capacity.cpu, "memory": capacity.memory, "ephemeral-storage": capacity.ephemeral_storage})
}

fn spec(config: &Config, node: &NodeConfig, index: NodeIndex, container_runtime: &str, images: &[String]) -> NodeSpec {
    NodeSpec {
        name: node.name.clone(),
        address: IpAddr::V4(index.address()),
        pod_cidr: index.pod_cidr(),
        cpu: node.capacity.cpu.clone(),
        memory: node.capacity.memory.clone(),
        ephemeral_storage: node.capacity.ephemeral_storage.clone(),
        pods: node.capacity.pods,
        control_plane: node.control_plane,
        is_zone: config.zones,
        container_runtime: container_runtime.to_owned(),
        version: format!("v{}", config.kubernetes.version),
        images: images.to_vec(),
        heartbeat: config.heartbeat(),
    }
}

/// The cluster's network as its nodes see it.
struct Network {
    cluster: ClusterNetwork,
    indices: HashMap<String, NodeIndex>,
}

#[async_trait]
impl PodNetwork for Network {
    async fn attach(&self, pod_uid: &str, node: &str) -> Result<Attachment, String> {
        let index = self.indices.get(node).ok_or_else(|| format!("there is no node {node}"))?;
        let attached = self.cluster.attach(pod_uid, *index).await.map_err(|error| error.to_string())?;
        let netns: PathBuf = attached.netns;
        Ok(Attachment { netns, address: IpAddr::V4(attached.address) })
    }

    fn host_namespace(&self, node: &str) -> Result<PathBuf, String> {
        let (_, namespace) = self.cluster.node(node).map_err(|error| error.to_string())?;
        Ok(namespace.path().to_owned())
    }

    async fn detach(&self, pod_uid: &str) -> Result<(), String> {
        self.cluster.detach(pod_uid).await.map_err(|error| error.to_string())
    }

    async fn connect(&self, node: &str, to: SocketAddr) -> std::io::Result<TcpStream> {
        let (_, namespace) = self.cluster.node(node).map_err(into_io)?;
        namespace.connect(to).await.map_err(into_io)
    }

    async fn connect_from(&self, pod_uid: &str, to: SocketAddr) -> std::io::Result<TcpStream> {
        self.cluster.connect_from(pod_uid, to).await.map_err(into_io)
    }
}

/// Unwraps the underlying OS error, because a failed probe reports the message of that error.
fn into_io(error: embedded_network::Error) -> std::io::Error {
    use std::error::Error;
    let source = error.source().and_then(|source| source.downcast_ref::<std::io::Error>());
    match source.and_then(std::io::Error::raw_os_error) {
        Some(code) => std::io::Error::from_raw_os_error(code),
        None => std::io::Error::other(error),
    }
}
