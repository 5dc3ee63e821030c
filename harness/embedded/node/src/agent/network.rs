//! The kubelet's interface to the pod network.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use async_trait::async_trait;
use tokio::net::TcpStream;

/// The network namespace and the IP address of a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment {
    /// The path at which the pod's network namespace can be opened.
    pub netns: PathBuf,
    pub address: IpAddr,
}

/// The pod network, as nodes use it. Errors are texts for an Event.
#[async_trait]
pub trait PodNetwork: Send + Sync {
    /// Gives a pod a network namespace and an address. A pod that is already attached keeps the ones that it has.
    async fn attach(&self, pod_uid: &str, node: &str) -> Result<Attachment, String>;

    /// The network namespace of a node, for pods with `hostNetwork`.
    fn host_namespace(&self, node: &str) -> Result<PathBuf, String>;

    /// Detaches a pod. Succeeds if it is not attached.
    async fn detach(&self, pod_uid: &str) -> Result<(), String>;

    /// Connects from a node's network namespace, for probes. There is no timeout, so the caller must apply one.
    async fn connect(&self, node: &str, to: SocketAddr) -> std::io::Result<TcpStream>;

    /// A connection from inside a pod's namespace, for port-forwarding.
    async fn connect_from(&self, pod_uid: &str, to: SocketAddr) -> std::io::Result<TcpStream>;
}
