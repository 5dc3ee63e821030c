//! Creates the cluster's network namespace, and attaches pods to it. In this module, "namespace" always means a Linux
//! network namespace.
//!
//! Each pod and each node has its own namespace, which a veth pair connects to the cluster's. The inner end is `eth0`,
//! with a `/32` address and a default route to [`POD_GATEWAY`]. The cluster's end has a `/32` route to that address.
//! MAC addresses are fixed and entered as permanent neighbours, so there is no ARP delay.

use std::collections::HashMap;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use embedded_apimachinery::Store;
use embedded_apimachinery::delays::MetDelays;
use embedded_traffic::diversion::Diversion;
use embedded_traffic::{Counters, TrafficFault};
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use crate::address::{
    CONTROL_PLANE, DNS_SERVER, GATEWAY_MAC, NODE_DNS_SERVER, NodeIndex, POD_GATEWAY, POD_NETWORK, POD_PREFIX, ROUTER,
    SERVICE_NETWORK, SERVICE_PREFIX, pod_mac,
};
use crate::delays::Delays;
use crate::diverted::{self, Diverted};
use crate::egress::{AllowedHost, Egress, HostAddress};
use crate::error::{Doing, Error, Result};
use crate::faults::Faults;
use crate::ipam::Pool;
use crate::netlink::{LOOPBACK, RouteSocket, VethEnd};
use crate::netns::NetNs;
use crate::nodes::NodeNamespaces;
use crate::policies::rules::Rules;
use crate::policies::{self, Coverage};
use crate::services::late::LateUpdates;
use crate::{attempts, dns, host_ports, nft, outside, services};

/// The name of the file that the cluster's namespace is mounted on.
const CLUSTER_FILE: &str = "cluster";

/// The base of the interface indices of veth pairs, which are computed from the pod's address. It is far above the
/// indices that the kernel assigns, which start at 1.
const FIRST_VETH_INDEX: u32 = 0x1_0000;

/// The offset from the index of a veth pair's outer end to the index of the end inside the pod. The kernel accepts a
/// requested index for one end only if the other end's index is requested too. The two indices differ, as they usually
/// do for paired interfaces.
const INSIDE_OFFSET: u32 = 0x1_0000;

/// A pod's network namespace and address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodAttachment {
    /// The path of the pod's network namespace. The path is valid only for processes in the same PID namespace as this
    /// one, and only until the pod is detached.
    pub netns: PathBuf,
    pub address: Ipv4Addr,
}

/// The network of one cluster. Cheap to clone.
#[derive(Clone)]
pub struct ClusterNetwork {
    shared: Arc<Shared>,
}

struct Shared {
    directory: PathBuf,
    namespace: NetNs,
    socket: Mutex<RouteSocket>,
    state: Mutex<State>,
    nodes: NodeNamespaces,
    coverage: Coverage,
    faults: Faults,
    met: MetDelays,
    late_updates: LateUpdates,
    dns_cache: dns::Cache,
    dns_misses: dns::Misses,
    egress: Egress,
    diverted: Diverted,
}

#[derive(Default)]
struct State {
    pools: HashMap<NodeIndex, Pool>,
    /// Pods by uid.
    pods: HashMap<String, (PodAttachment, NetNs)>,
}

impl ClusterNetwork {
    /// Creates the cluster's namespace and mounts it in `directory`, which must exist.
    pub async fn create(directory: &Path) -> Result<Self> {
        let path = directory.join(CLUSTER_FILE);
        let made = blocking(move || {
            let (namespace, socket) = NetNs::create(set_up_cluster)?;
            Ok((namespace.mount_at(&path)?, socket))
        });
        let (namespace, socket) = made.await?;
        let network = Self {
            shared: Arc::new(Shared {
                directory: directory.to_owned(),
                namespace,
                socket: Mutex::new(socket),
                state: Mutex::default(),
                nodes: NodeNamespaces::default(),
                coverage: Coverage::default(),
                faults: Faults::default(),
                met: MetDelays::default(),
                late_updates: LateUpdates::default(),
                dns_cache: dns::Cache::default(),
                dns_misses: dns::Misses::default(),
                egress: Egress::default(),
                diverted: Diverted::default(),
            }),
        };
        if let Err(error) = network.first_rules().await {
            // Report the first error. If this cleanup fails too, `sweep` removes the leftovers later.
            let _ = network.destroy().await;
            return Err(error);
        }
        Ok(network)
    }

    async fn first_rules(&self) -> Result<()> {
        let services = services::nft::table(&[]).render();
        nft::load(self.namespace(), services::WHAT, services).await?;
        attempts::record(self.namespace()).await?;
        // These empty rules deny the traffic of all pods until the NetworkPolicies have been compiled.
        let policies = policies::nft::table(&Rules::default()).render();
        nft::load(self.namespace(), policies::WHAT, policies).await
    }

    /// The cluster's namespace, which routes all traffic and has the addresses of the control plane.
    pub fn namespace(&self) -> &NetNs {
        &self.shared.namespace
    }

    /// Creates the namespace of a node, and registers its name for faults.
    pub async fn add_node(&self, name: &str, node: NodeIndex) -> Result<()> {
        self.shared.faults.add_node(name, node).await;
        let shared = self.shared.clone();
        let namespace = blocking(move || shared.add_namespace(node.address(), NODE_SYSCTLS)).await?;
        self.shared.nodes.add(name, node, namespace);
        Ok(())
    }

    /// The index of a node, and the namespace in which its kubelet and its pods with `hostNetwork` run.
    pub fn node(&self, name: &str) -> Result<(NodeIndex, NetNs)> {
        self.shared.nodes.get(name)
    }

    /// Creates the namespace of the pod with the uid `pod`, and gives it an unused address of its node. If the pod is
    /// already attached, returns the existing attachment.
    ///
    /// Waits until the rules for NetworkPolicies and faults include the pod, so [`ClusterNetwork::run`] must be
    /// running.
    pub async fn attach(&self, pod: &str, node: NodeIndex) -> Result<PodAttachment> {
        if let Some(attachment) = self.attachment(pod) {
            return Ok(attachment);
        }
        let address = {
            let mut state = self.shared.state.lock();
            let pool = state.pools.entry(node).or_insert_with(|| Pool::new(node));
            let full = || std::io::Error::other(format!("node {} has no free address", node.get()));
            pool.take().ok_or_else(full).doing(|| format!("attach pod {pod} to the network"))?
        };
        let shared = self.shared.clone();
        match blocking(move || shared.add_namespace(address, POD_SYSCTLS)).await {
            Ok(namespace) => {
                let attachment = PodAttachment { netns: namespace.path().to_owned(), address };
                self.shared.state.lock().pods.insert(pod.to_owned(), (attachment.clone(), namespace));
                if let Err(error) = self.shared.coverage.await_current().await {
                    // The first error is the one to report.
                    let _ = self.detach(pod).await;
                    return Err(error);
                }
                Ok(attachment)
            }
            Err(error) => {
                self.release(address);
                Err(error)
            }
        }
    }

    /// Detaches a pod from the network and releases its address. Succeeds if the pod is not attached.
    ///
    /// The pod's namespace and its veth pair vanish with its last process. Removing the pair here would only make
    /// every other change of the network wait for the kernel.
    pub async fn detach(&self, pod: &str) -> Result<()> {
        let Some((attachment, namespace)) = self.shared.state.lock().pods.remove(pod) else { return Ok(()) };
        drop(namespace);
        let address = attachment.address;
        self.shared.coverage.invalidate();
        let shared = self.shared.clone();
        let unrouted =
            blocking(move || shared.socket.lock().delete_link_route((address, 32), veth_index(address))).await;
        self.release(address);
        unrouted
    }

    /// Returns the namespace and address of the pod with this uid, or `None` if the pod is not attached.
    pub fn attachment(&self, pod: &str) -> Option<PodAttachment> {
        Some(self.shared.state.lock().pods.get(pod)?.0.clone())
    }

    /// Every pod's uid and address.
    pub(crate) fn attached(&self) -> Vec<(String, Ipv4Addr)> {
        self.shared.state.lock().pods.iter().map(|(uid, (attached, _))| (uid.clone(), attached.address)).collect()
    }

    /// Injects a fault under a name that the caller chooses. Replaces a fault of the same name.
    ///
    /// The pods that the fault names are resolved to addresses only while [`ClusterNetwork::run`] is running. If such a
    /// pod is recreated with another address, the fault applies to the new address.
    pub async fn disturb(&self, name: &str, fault: TrafficFault) -> Result<()> {
        self.shared.faults.put(self.namespace(), name, fault).await
    }

    /// Heals a fault. Succeeds if there is none of this name.
    pub async fn restore(&self, name: &str) -> Result<()> {
        self.shared.faults.remove(self.namespace(), name).await
    }

    /// The packet counters of a fault.
    pub async fn counters(&self, name: &str) -> Result<Counters> {
        self.shared.faults.counters(self.namespace(), name).await
    }

    /// The current nftables ruleset: Services, policies, faults.
    pub async fn rules(&self) -> Result<String> {
        nft::rules(self.namespace()).await
    }

    /// The propagation delays that have affected pods of the cluster.
    pub fn met_delays(&self) -> &MetDelays {
        &self.shared.met
    }

    /// Lets pods reach a port of a host outside of the cluster, for as long as this process runs.
    pub async fn allow_host(&self, allowed: &AllowedHost) -> Result<()> {
        let HostAddress { address, is_new } = self.shared.egress.allow(&allowed.host);
        if is_new {
            self.shared.socket.lock().add_address(LOOPBACK, address)?;
        }
        let listener = self.namespace().listen(SocketAddr::from((address, allowed.port))).await?;
        tokio::spawn(self.shared.egress.clone().relay(listener, allowed.clone()));
        Ok(())
    }

    /// Redirects connections for hosts outside of the cluster to a pod. Replaces an earlier diversion; `None` ends it.
    pub async fn divert(&self, diversion: Option<Diversion>) -> Result<()> {
        if let Some(diversion) = &diversion {
            for address in diverted::addresses(diversion)? {
                self.shared.socket.lock().add_address(LOOPBACK, address)?;
                for port in &diversion.ports {
                    self.shared.diverted.listen(self.namespace(), SocketAddr::from((address, *port))).await?;
                }
            }
        }
        self.shared.diverted.set(diversion);
        Ok(())
    }

    pub fn egress(&self) -> &Egress {
        &self.shared.egress
    }

    pub fn dns_misses(&self) -> &dns::Misses {
        &self.shared.dns_misses
    }

    /// Makes DNS forget its cached answers.
    pub fn flush_dns_cache(&self) {
        self.shared.dns_cache.flush();
    }

    /// The record of updates to the nftables rules for Services that were applied late.
    pub fn late_updates(&self) -> &LateUpdates {
        &self.shared.late_updates
    }

    /// Opens a connection from the cluster's namespace. There is no timeout.
    pub async fn connect(&self, to: SocketAddr) -> Result<TcpStream> {
        self.namespace().connect(to).await
    }

    /// Opens a connection from the namespace of the pod with this uid. There is no timeout.
    pub async fn connect_from(&self, pod: &str, to: SocketAddr) -> Result<TcpStream> {
        let namespace = self.shared.state.lock().pods.get(pod).map(|(_, namespace)| namespace.clone());
        let unknown = || std::io::Error::other("the pod is not attached to the network");
        namespace.ok_or_else(unknown).doing(|| format!("connect from pod {pod} to {to}"))?.connect(to).await
    }

    /// Keeps the rules of Services and policies up to date, answers DNS queries and serves the simulated external
    /// hosts, until `shutdown`. Returns early only when one of its sockets cannot be served.
    pub async fn run(&self, store: Arc<Store>, delays: Delays, shutdown: CancellationToken) -> Result<()> {
        let at = SocketAddr::from((DNS_SERVER, dns::server::PORT));
        let answers = dns::Answers {
            is_for_nodes: false,
            store: store.clone(),
            cache_time: delays.dns_cache,
            met: self.shared.met.clone(),
            cache: self.shared.dns_cache.clone(),
            egress: self.shared.egress.clone(),
            diverted: self.shared.diverted.clone(),
            misses: self.shared.dns_misses.clone(),
        };
        let of_nodes = SocketAddr::from((NODE_DNS_SERVER, dns::server::PORT));
        let node_dns = dns::serve(answers.for_nodes(), self.namespace(), of_nodes, shutdown.clone()).await?;
        let dns = dns::serve(answers, self.namespace(), at, shutdown.clone()).await?;
        let outside = outside::serve(self.namespace(), shutdown.clone()).await?;
        let services = services::run(
            store.clone(),
            self.namespace().clone(),
            delays,
            self.late_updates().clone(),
            shutdown.clone(),
        );
        let network = policies::Network {
            namespace: self.namespace(),
            attached: &|| self.attached(),
            coverage: &self.shared.coverage,
            faults: &self.shared.faults,
            met_delays: self.met_delays(),
        };
        let host_ports = host_ports::run(store.clone(), self.namespace(), &self.shared.nodes, shutdown.clone());
        let health = services::health::run(store.clone(), &self.shared.nodes, shutdown.clone());
        let policies = policies::run(store, network, delays, shutdown);
        let (served, served_nodes, ..) = tokio::join!(dns, node_dns, outside, services, health, host_ports, policies);
        served.and(served_nodes)
    }

    /// Releases every namespace of this cluster; continues after errors and returns them all.
    ///
    /// Interfaces, routes and rules are removed with the namespaces, once no process is left in them.
    pub async fn destroy(self) -> Vec<Error> {
        self.shared.state.lock().pods.clear();
        self.shared.nodes.clear();
        let directory = self.shared.directory.clone();
        blocking(move || Ok(crate::sweep::sweep(&directory))).await.unwrap_or_else(|error| vec![error])
    }

    fn release(&self, address: Ipv4Addr) {
        if let Some(node) = NodeIndex::from_pod_address(address)
            && let Some(pool) = self.shared.state.lock().pools.get_mut(&node)
        {
            pool.release(address);
        }
    }
}

impl Shared {
    /// Creates the namespace of a pod or a node, and connects it to the cluster's.
    fn add_namespace(&self, address: Ipv4Addr, settings: &[(&str, &str)]) -> Result<NetNs> {
        let index = veth_index(address);
        let cluster = self.namespace.file();
        let (namespace, ()) = NetNs::create(|| {
            sysctl(settings)?;
            allow_unprivileged_ping()?;
            let mut socket = RouteSocket::open()?;
            socket.set_up(LOOPBACK)?;
            let eth0 = index + INSIDE_OFFSET;
            let inside = VethEnd { name: "eth0", index: eth0, mac: pod_mac(address) };
            let outside = VethEnd { name: &veth_name(address), index, mac: GATEWAY_MAC };
            socket.add_veth(&inside, &outside, cluster.as_fd())?;
            socket.add_address(eth0, address)?;
            socket.add_neighbour(eth0, POD_GATEWAY, GATEWAY_MAC)?;
            socket.add_default_route(POD_GATEWAY, eth0)
        })?;
        let mut socket = self.socket.lock();
        socket.set_up(index)?;
        socket.add_neighbour(index, address, pod_mac(address))?;
        socket.add_link_route((address, 32), index, ROUTER)?;
        Ok(namespace)
    }
}

/// The routing table for packets to pods that are gone.
const GONE_PODS_TABLE: u32 = 1;

/// The kernel parameters of the cluster's namespace. `ip_forward` must come first, because writing it resets some of
/// the others.
const CLUSTER_SYSCTLS: &[(&str, &str)] = &[
    ("ipv4/ip_forward", "1"),
    // Services route packets back the way they came, which must not cause ICMP redirects.
    ("ipv4/conf/all/send_redirects", "0"),
    ("ipv4/conf/default/send_redirects", "0"),
    ("ipv4/conf/all/rp_filter", "0"),
    ("ipv4/conf/default/rp_filter", "0"),
    // The ICMP rate limits are meant for one machine, but this namespace answers for all nodes. A client that gets no
    // ICMP error for a deleted pod retries after a second instead of failing.
    ("ipv4/icmp_ratemask", "0"),
    ("ipv6/conf/default/disable_ipv6", "1"),
];

/// The kernel parameters of a pod's namespace. As with containerd, any user may bind any port. IPv6 is disabled only
/// for new interfaces, so the loopback interface keeps `::1`.
const POD_SYSCTLS: &[(&str, &str)] =
    &[("ipv4/ip_unprivileged_port_start", "0"), ("ipv6/conf/default/disable_ipv6", "1")];

/// The kernel parameters of a node's namespace. A host port of its loopback address leads to a pod.
const NODE_SYSCTLS: &[(&str, &str)] =
    &[("ipv4/conf/default/route_localnet", "1"), ("ipv6/conf/default/disable_ipv6", "1")];

/// Allows all groups to use ping. If the kernel refuses the full range of group ids, as it does in a user namespace
/// that maps only some of them, the first 65536 ids are allowed instead.
fn allow_unprivileged_ping() -> Result<()> {
    let up_to = |last: &str| sysctl(&[("ipv4/ping_group_range", &format!("0 {last}"))]);
    up_to("2147483647").or_else(|_| up_to("65535"))
}

/// Configures the calling thread's namespace as the cluster's namespace.
fn set_up_cluster() -> Result<RouteSocket> {
    sysctl(CLUSTER_SYSCTLS)?;
    let mut socket = RouteSocket::open()?;
    socket.set_up(LOOPBACK)?;
    for address in [CONTROL_PLANE, DNS_SERVER, NODE_DNS_SERVER, ROUTER]
        .into_iter()
        .chain(crate::outside::HOSTS.map(|host| host.address))
    {
        socket.add_address(LOOPBACK, address)?;
    }
    // Without a route, local packets to Services would be refused before they reach the rules that redirect them.
    socket.add_link_route((SERVICE_NETWORK, SERVICE_PREFIX), LOOPBACK, CONTROL_PLANE)?;
    // Each pod has a route of its own. This fallback route lets packets for deleted pods reach the rules, which reject
    // them.
    socket.route_passing((POD_NETWORK, POD_PREFIX), LOOPBACK, GONE_PODS_TABLE)?;
    Ok(socket)
}

/// Sets `net` kernel parameters of the calling thread's namespace. Skips parameters that the kernel lacks.
fn sysctl(settings: &[(&str, &str)]) -> Result<()> {
    for (name, value) in settings {
        let path = format!("/proc/sys/net/{name}");
        match fs::write(&path, value) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            written => written.doing(|| format!("write {value:?} to {path}"))?,
        }
    }
    Ok(())
}

fn veth_name(address: Ipv4Addr) -> String {
    match address.octets() {
        [_, _, 0, node] => format!("node{node}"),
        [_, _, node, host] => format!("pod{node}-{host}"),
    }
}

fn veth_index(pod: Ipv4Addr) -> u32 {
    let [_, _, node, host] = pod.octets();
    FIRST_VETH_INDEX + u32::from(u16::from_be_bytes([node, host]))
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(std::io::Error::other).doing(|| "finish network work")?
}
