//! The parts of a cluster, put together.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::{Api, Store, timestamp};
use embedded_apiserver::{ApiServer, Options, Pki, Server};
use embedded_controllers::platform;
use embedded_images::{Failure, service};
use embedded_network::address::{CONTROL_PLANE, KUBERNETES_SERVICE};
use embedded_network::outside::{HOSTS, Host};
use embedded_network::{ClusterNetwork, Delays};
use embedded_node::image::Catalogue;
use tokio::net::UnixListener;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::admin;
use crate::bootstrap;
use crate::config::Config;
use crate::control_plane::{Switch, Switches};
use crate::error::{Doing, Error, Result};
use crate::listeners;
use crate::network_faults::PodNetwork;
use crate::nodes::Nodes;
use crate::readiness;
use crate::state::{ClusterInfo, OutsideHost, write_whole};

/// The API server's port inside the cluster.
const API_PORT: u16 = 6443;

/// Names under which pods reach the API server.
const API_NAMES: [&str; 5] =
    ["localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local"];

const ADMINISTRATOR: &str = "kubernetes-admin";
const ADMINISTRATORS: &str = "system:masters";

/// A cluster whose parts run.
pub(crate) struct Cluster {
    info: ClusterInfo,
    tasks: JoinSet<(&'static str, Result<()>)>,
}

/// Starts everything. The API answers and the nodes accept pods when this returns.
pub(crate) async fn start(config: &Config, host_pid: i32, shutdown: CancellationToken) -> Result<Cluster> {
    let paths = config.paths();
    for directory in [paths.network(), paths.nodes(), paths.volumes()] {
        fs::create_dir_all(&directory).doing(|| format!("create {}", directory.display()))?;
    }
    let outside = listeners::bind(config.port);
    let outside = outside.map_err(|error| Error::Port { port: config.port, reason: error.to_string() })?;
    let port = outside.local_addr().doing(|| "read the API server's port")?.port();
    let network = make_network(config, &paths.network()).await?;
    let inside = network.listen(SocketAddr::from((CONTROL_PLANE, API_PORT))).await;
    let inside = inside.doing(|| "listen for pods' requests to the API server")?;
    let inside = inside.into_std().doing(|| "listen for pods' requests to the API server")?;

    let pki = Pki::generate(&config.id).doing(|| "create the cluster's certificates")?;
    let addresses = [Ipv4Addr::LOCALHOST, KUBERNETES_SERVICE, CONTROL_PLANE].map(IpAddr::V4);
    let tls = pki.server_config(&API_NAMES, &addresses).doing(|| "create the API server's certificate")?;
    let server_url = format!("https://127.0.0.1:{port}");
    write_kubeconfig(config, &pki, &server_url)?;

    let api = ApiServer::new(Arc::new(Store::default()), Options::default());
    bootstrap::run(api.as_ref(), API_PORT, config.metrics).doing(|| "create the cluster's first objects")?;
    let (catalogue, pulls) = catalogue(config)?;
    let nodes = Nodes::new(config, api.clone(), network.clone(), catalogue.clone())?;
    let kubelet = nodes.kubelet();

    let info = ClusterInfo {
        id: config.id.clone(),
        server: server_url,
        kubeconfig: paths.kubeconfig(),
        admin_socket: paths.admin_socket(),
        nodes: config.nodes.iter().map(|node| node.name.clone()).collect(),
        pid: host_pid,
        ready_at: timestamp::now(),
        enforces_limits: nodes.enforces_limits(),
        outside: HOSTS.iter().map(outside_host).collect(),
    };
    let socket = listen_to_user(config, &paths.admin_socket())?;
    let dyn_api: Arc<dyn Api> = api.clone();
    let faults = Arc::new(PodNetwork { api: dyn_api.clone(), network: network.clone() });
    let platform = platform::Config {
        ca_certificate: pki.ca_pem().to_owned(),
        volumes_root: paths.volumes(),
        node_grace: config.node_grace(),
        namespace_grace: Duration::from_secs(config.namespace_grace_seconds.into()),
        ..platform::Config::default()
    };

    let switches = Switches::default();
    let mut parts = Parts { tasks: JoinSet::new(), shutdown: shutdown.clone() };
    let sockets: Arc<[TcpListener]> = Arc::new([outside, inside]);
    parts.add_while_up(&switches.api, "API server", move |life| {
        let server = Arc::new(Server { api: api.clone(), kubelet: kubelet.clone(), shutdown: life.clone() });
        let (sockets, tls) = (sockets.clone(), tls.clone());
        async move {
            let serve = embedded_apiserver::serve(server, listeners::open(&sockets)?, tls);
            let refuse = async {
                life.cancelled().await;
                listeners::refuse(&sockets)
            };
            tokio::try_join!(serve, refuse).map(drop)
        }
    });
    parts.add("network", {
        let (api, shutdown) = (dyn_api.clone(), shutdown.clone());
        let delays = Delays {
            min_sync_period: Duration::from_secs(config.min_sync_period_seconds.into()),
            sync_latency: Duration::from_millis(config.sync_latency_milliseconds.into()),
            peer_delay: Duration::from_millis(config.peer_delay_milliseconds.into()),
            dns_cache: Duration::from_secs(config.dns_cache_seconds.into()),
            draw: config.draw(),
        };
        async move { network.run(api, delays, shutdown).await }
    });
    let api = dyn_api.clone();
    parts.add_while_up(&switches.api, "controllers", move |life| {
        always_ok(embedded_controllers::run(api.clone(), platform.clone(), life))
    });
    let ready = readiness::wait(dyn_api.clone(), info.nodes.len());
    parts.add_while_up(&switches.scheduler, "scheduler", move |life| {
        always_ok(embedded_scheduler::run(dyn_api.clone(), life))
    });
    let control_plane = nodes.control_plane_faults(switches);
    let admin = admin::serve(socket, info.clone(), nodes.faults(), faults, control_plane, catalogue, shutdown.clone());
    parts.add("admin socket", always_ok(admin));
    parts.add("pulls", pulls);
    parts.add("nodes", nodes.run(shutdown.clone()));
    let mut cluster = Cluster { info, tasks: parts.tasks };
    tokio::select! {
        () = ready => {}
        ended = cluster.run_until(shutdown) => ended?,
    }
    Ok(cluster)
}

impl Cluster {
    pub fn info(&self) -> &ClusterInfo {
        &self.info
    }

    /// Runs until `shutdown`, or until a part fails.
    pub async fn run_until(&mut self, shutdown: CancellationToken) -> Result<()> {
        loop {
            let ended = tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                Some(ended) = self.tasks.join_next() => ended,
            };
            let (part, result) = ended.doing(|| "run a part of the cluster")?;
            result?;
            if !shutdown.is_cancelled() {
                return Err(Error::failed(format!("run the {part}"), "it exited unexpectedly"));
            }
        }
    }
}

struct Parts {
    tasks: JoinSet<(&'static str, Result<()>)>,
    shutdown: CancellationToken,
}

impl Parts {
    fn add<E: ToString>(&mut self, name: &'static str, part: impl Future<Output = Result<(), E>> + Send + 'static) {
        self.tasks.spawn(async move { (name, part.await.doing(|| format!("run the {name}"))) });
    }

    /// Adds a part that runs only while a switch is on.
    fn add_while_up<E, F>(
        &mut self,
        switch: &Arc<Switch>,
        name: &'static str,
        start: impl Fn(CancellationToken) -> F + Send + 'static,
    ) where
        E: ToString + Send + 'static,
        F: Future<Output = Result<(), E>> + Send + 'static,
    {
        let (switch, shutdown) = (switch.clone(), self.shutdown.clone());
        self.add(name, async move { switch.run_while_up(shutdown, start).await });
    }
}

async fn always_ok(part: impl Future<Output = ()>) -> Result<()> {
    part.await;
    Ok(())
}

/// The images of the cluster, and the part that passes its requests for further ones to the user's process.
fn catalogue(config: &Config) -> Result<(Arc<Catalogue>, impl Future<Output = std::io::Result<()>> + use<>)> {
    let (sender, requests) = tokio::sync::mpsc::unbounded_channel();
    let service = config.pulls.is_some().then_some(sender);
    let catalogue = Arc::new(Catalogue::new(config.images.clone()).pulling(config.image_cache.clone(), service));
    for (name, image) in config.pulled.clone() {
        catalogue.answered((name, image.ok_or_else(|| Failure::Unavailable("it has no packaged program".to_owned()))));
    }
    let (socket, own) = (listen_to_user(config, &config.paths().pull_socket())?, catalogue.clone());
    let pulls = async move {
        service::ask(socket.accept().await?.0, requests, |answer| own.answered(answer)).await;
        Ok(())
    };
    Ok((catalogue, pulls))
}

/// Binds a socket. Any user who may read the cluster's files may also write to it.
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
    OutsideHost { name: host.name.to_owned(), address: host.address, tcp: host.tcp.to_vec(), udp: host.udp.to_vec() }
}

fn write_kubeconfig(config: &Config, pki: &Pki, server: &str) -> Result<()> {
    let administrator =
        pki.client(ADMINISTRATOR, &[ADMINISTRATORS]).doing(|| "create the administrator's certificate")?;
    let text = pki.kubeconfig(&config.id, server, ADMINISTRATOR, &administrator);
    write_whole(&config.paths().kubeconfig(), config.file_mode(), &text)
}
