//! Starts the parts of a cluster and connects them: the control plane, the network, the nodes and the provisioner.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::client::Client;
use embedded_apimachinery::resource::{
    API_SERVICES, CLUSTER_TRUST_BUNDLES, ENDPOINT_SLICES, NAMESPACES, NETWORK_POLICIES, SERVICE_ACCOUNTS,
    STORAGE_CLASSES,
};
use embedded_apimachinery::{GroupResource, Store};
use embedded_images::service;
use embedded_network::address::CONTROL_PLANE;
use embedded_network::outside::{HOSTS, Host};
use embedded_network::{ClusterNetwork, Delays};
use embedded_node::agent::context::WATCHED;
use embedded_node::image::Catalogue;
use embedded_node::server;
use tokio::net::UnixListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::audit_log::AuditLog;
use crate::config::Config;
use crate::control_plane::ControlPlane;
use crate::control_plane::outage::Outage;
use crate::control_plane::pki::{ADMINISTRATORS, Pki};
use crate::control_plane::port::Port;
use crate::error::{Doing, Error, Result};
use crate::network_faults::PodNetwork;
use crate::nodes::Nodes;
use crate::state::{ClusterInfo, OutsideHost, write_whole};
use crate::{admin, bootstrap, head_start, load_balancers, provisioner, readiness};

/// The resources that the network, the provisioner and the readiness check watch, in addition to those that the nodes
/// watch.
const ALSO_WATCHED: [GroupResource; 6] =
    [ENDPOINT_SLICES, NETWORK_POLICIES, NAMESPACES, STORAGE_CLASSES, SERVICE_ACCOUNTS, API_SERVICES];

/// The cluster's long-running tasks, such as the nodes, the network and the provisioner, each with a name for errors.
#[derive(Default)]
pub(crate) struct Parts {
    tasks: JoinSet<(&'static str, Result<()>)>,
}

/// Starts everything. The API answers and the nodes accept pods when this returns.
pub(crate) async fn start(config: &Config, host_pid: i32, shutdown: CancellationToken) -> Result<(ClusterInfo, Parts)> {
    let paths = config.paths();
    for directory in [paths.network(), paths.nodes(), paths.volumes()] {
        fs::create_dir_all(&directory).doing(|| format!("create {}", directory.display()))?;
    }
    if config.needs_layers {
        let mounted = embedded_node::runtime::try_layers(&paths.nodes().join("layers"));
        mounted.map_err(|error| Error::NoLayers { path: config.state_dir.clone(), reason: error.to_string() })?;
    }
    let port = Port::bind().doing(|| "take a port for the API server")?;
    let server_url = format!("https://{}", port.address().doing(|| "read the API server's port")?);
    let network = make_network(config, &paths.network()).await?;
    port.open(network.namespace()).await.doing(|| "open the API server's port")?;
    let mut parts = Parts::default();
    let control_plane = start_control_plane(config, &network, &server_url, &mut parts).await?;
    let store = parts.watch(&control_plane.client, config.kubernetes.minor()).await?;
    parts.meanwhile(readiness::system_namespaces(&store)).await?;
    let (catalogue, pulls) = catalogue(config)?;
    let nodes =
        Nodes::new(config, Arc::new(control_plane.client.clone()), store.clone(), network.clone(), catalogue.clone())?;
    let info = ClusterInfo {
        id: config.id.clone(),
        server: server_url,
        kubeconfig: paths.kubeconfig(),
        admin_socket: paths.admin_socket(),
        nodes: config.nodes.iter().map(|node| node.name.clone()).collect(),
        pid: host_pid,
        enforces_limits: nodes.enforces_limits(),
        outside: HOSTS.iter().map(outside_host).collect(),
    };
    serve_nodes(config, &nodes, &network, &control_plane.pki, &mut parts).await?;
    let api_client = Arc::new(control_plane.client.named("gauntlet-embedded"));
    bootstrap::run(api_client.as_ref(), &control_plane.pki.bundle())
        .await
        .doing(|| "create the cluster's first objects")?;
    parts.add("load balancers", always_ok(load_balancers::run(api_client.clone(), store.clone())));
    parts.add(
        "provisioner",
        always_ok(provisioner::run(api_client, store.clone(), paths.volumes(), config.separate_volumes)),
    );
    parts.add("network", run_network(network.clone(), store.clone(), delays(config), shutdown.clone()));
    let outage = Arc::new(Outage {
        control_plane: control_plane.clone(),
        port,
        network: network.namespace().clone(),
        agent: nodes.agent().clone(),
        nodes: info.nodes.clone(),
        without_api: Default::default(),
    });
    let socket = listen_to_user(config, &paths.admin_socket())?;
    let faults =
        Arc::new(PodNetwork { store: store.clone(), network, audit_log: AuditLog::new(&paths.control_plane()) });
    let admin = admin::serve(socket, info.clone(), nodes.faults(), faults, outage, catalogue, shutdown.clone());
    parts.add("admin socket", always_ok(admin));
    parts.add("pulls", pulls);
    parts.add("nodes", nodes.run(shutdown));
    let client = control_plane.client.named("gauntlet-embedded");
    tokio::select! {
        started = parts.meanwhile(control_plane.start_controllers()) => started??,
        never = head_start::run(&client, &store) => match never {},
    }
    parts.meanwhile(readiness::wait(&store, info.nodes.len())).await?;
    Ok((info, parts))
}

/// Starts the API server, and writes the administrator's kubeconfig.
async fn start_control_plane(
    config: &Config,
    network: &ClusterNetwork,
    server: &str,
    parts: &mut Parts,
) -> Result<Arc<ControlPlane>> {
    let (control_plane, mut died) = ControlPlane::new(config, network.namespace().clone(), server).await?;
    parts.tasks.spawn(async move { ("control plane", died.recv().await.map_or(Ok(()), Err)) });
    let kubeconfig = control_plane.pki.kubeconfig(&config.id, server, "kubernetes-admin", Some(ADMINISTRATORS))?;
    write_whole(&config.paths().kubeconfig(), config.file_mode(), &format!("{kubeconfig:#}\n"))?;
    parts.meanwhile(control_plane.start_api()).await??;
    Ok(Arc::new(control_plane))
}

/// Starts the kubelet's HTTPS server. It serves logs and exec on the address of each node, and the metrics API on the
/// address of the control plane.
async fn serve_nodes(
    config: &Config,
    nodes: &Nodes,
    network: &ClusterNetwork,
    pki: &Pki,
    parts: &mut Parts,
) -> Result<()> {
    let mut places = vec![(CONTROL_PLANE, network.namespace().clone())];
    for node in &config.nodes {
        let (index, namespace) = network.node(&node.name).doing(|| "serve a node")?;
        places.push((index.address(), namespace));
    }
    let names = places.iter().map(|(address, _)| address.to_string()).chain([bootstrap::METRICS_HOST.to_owned()]);
    let tls = pki.for_api_server(&names.collect::<Vec<String>>())?;
    for (address, namespace) in places {
        let listener =
            namespace.listen((address, embedded_node::PORT).into()).await.doing(|| "listen for the API server")?;
        parts.add("server of a node", always_ok(server::serve(nodes.agent().clone(), listener, tls.clone())));
    }
    Ok(())
}

async fn run_network(
    network: ClusterNetwork,
    store: Arc<Store>,
    delays: Delays,
    shutdown: CancellationToken,
) -> embedded_network::Result<()> {
    network.run(store, delays, shutdown).await
}

fn delays(config: &Config) -> Delays {
    Delays {
        min_sync_period: Duration::from_secs(config.min_sync_period_seconds.into()),
        sync_latency: Duration::from_millis(config.sync_latency_milliseconds.into()),
        peer_delay: Duration::from_millis(config.peer_delay_milliseconds.into()),
        dns_cache: Duration::from_secs(config.dns_cache_seconds.into()),
        draw: config.draw(),
    }
}

impl Parts {
    /// Awaits `work`. Fails if a part of the cluster fails or exits first.
    pub async fn meanwhile<T>(&mut self, work: impl Future<Output = T>) -> Result<T> {
        let ended = tokio::select! {
            // Check `work` first: the parts also end during a normal shutdown, and that is not a failure.
            biased;
            done = work => return Ok(done),
            Some(ended) = self.tasks.join_next() => ended,
        };
        let (part, result) = ended.doing(|| "run a part of the cluster")?;
        result.and(Err(Error::failed(format!("run the {part}"), "it exited unexpectedly")))
    }

    fn add<E: ToString>(&mut self, name: &'static str, part: impl Future<Output = Result<(), E>> + Send + 'static) {
        self.tasks.spawn(async move { (name, part.await.doing(|| format!("run the {name}"))) });
    }

    /// Starts the watches, and returns their store once it has all objects.
    async fn watch(&mut self, client: &Client, minor_version: u32) -> Result<Arc<Store>> {
        let store = Arc::<Store>::default();
        let mut lists = Vec::new();
        for resource in
            WATCHED.into_iter().chain(ALSO_WATCHED).chain((minor_version >= 37).then_some(CLUSTER_TRUST_BUNDLES))
        {
            let (listed, list) = oneshot::channel();
            let client = client.clone();
            let store = store.clone();
            self.add("watches", always_ok(async move { client.reflect(resource, &store, listed).await }));
            lists.push(list);
        }
        self.meanwhile(futures::future::try_join_all(lists)).await?.doing(|| "list the cluster's objects")?;
        Ok(store)
    }
}

async fn always_ok(part: impl Future<Output = ()>) -> Result<()> {
    part.await;
    Ok(())
}

/// Returns the cluster's image catalogue, and a task that forwards requests for further images to the pull service,
/// which runs as the launching user.
fn catalogue(config: &Config) -> Result<(Arc<Catalogue>, impl Future<Output = std::io::Result<()>> + use<>)> {
    let (sender, mut requests) = tokio::sync::mpsc::unbounded_channel();
    let service = config.pulls.is_some().then_some(sender);
    let catalogue = Arc::new(
        Catalogue::new(config.images.clone())
            .with_programs(&config.programs)
            .pulling(config.image_cache.clone(), service),
    );
    catalogue.set(config.pulled.clone());
    let socket = listen_to_user(config, &config.paths().pull_socket())?;
    let shared = catalogue.clone();
    let pulls = async move {
        let mut service = socket.accept().await?.0;
        loop {
            // When a later run reuses the cluster, its pull service connects and replaces the current one, which then
            // exits.
            service = tokio::select! {
                () = service::forward_requests(service, &mut requests, |answer| shared.answered(answer)) => {
                    return Ok(());
                }
                next = socket.accept() => next?.0,
            };
        }
    };
    Ok((catalogue, pulls))
}

/// Binds a Unix socket to which the launching user can connect. Connecting needs write permission, so the socket is
/// writable for every user who may read the cluster's files.
fn listen_to_user(config: &Config, path: &Path) -> Result<UnixListener> {
    let mode = config.file_mode();
    let listener = UnixListener::bind(path);
    let opened = listener.and_then(|listener| {
        fs::set_permissions(path, fs::Permissions::from_mode(mode | (mode & 0o444) >> 1))?;
        Ok(listener)
    });
    opened.doing(|| format!("listen on {}", path.display()))
}

async fn make_network(config: &Config, directory: &Path) -> Result<ClusterNetwork> {
    let network = ClusterNetwork::create(directory).await.doing(|| "create the cluster's network")?;
    for (name, index) in config.node_indices() {
        network.add_node(&name, index).await.doing(|| "give a node its address")?;
    }
    for host in &config.allowed_hosts {
        network.allow_host(host).await.doing(|| format!("let pods reach {host}"))?;
    }
    Ok(network)
}

fn outside_host(host: &Host) -> OutsideHost {
    let address = host.address.into();
    OutsideHost { name: host.name.to_owned(), address, tcp: host.tcp.to_vec(), udp: host.udp.to_vec() }
}
