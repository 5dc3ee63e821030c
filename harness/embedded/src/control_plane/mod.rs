//! Kubernetes' own control plane: etcd, kube-apiserver, kube-controller-manager and kube-scheduler, as child processes
//! in the cluster's network namespace. These processes cannot see the machine's files.
//!
//! - [`flags`]: their command lines; [`pki`]: their certificates; [`program`]: their processes; [`root`]: their files
//! - [`port`]: the API server's port on this machine; [`outage`]: stopping them for a while
//! - [`lone`]: an API server without a cluster

mod flags;
pub mod lone;
pub(crate) mod outage;
pub(crate) mod pki;
pub(crate) mod port;
mod program;
mod root;

use std::net::{SocketAddr, SocketAddrV4};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use embedded_apimachinery::client::Client;
use embedded_network::address::{CONTROL_PLANE, KUBERNETES_SERVICE};
use embedded_network::netns::NetNs;
use serde_json::Value;
use tokio::sync::mpsc;

use crate::audit_log::{POLICY, POLICY_FILE};
use crate::config::Config;
use crate::error::{Doing, Error, Result};
use crate::state::write_whole;
use pki::{ADMINISTRATORS, Pki};
use program::{Environment, Isolation, Program};

/// Where the API server listens inside the cluster.
pub(crate) const API: SocketAddr = SocketAddr::V4(SocketAddrV4::new(CONTROL_PLANE, 6443));

/// Names under which the API server is reached, besides its addresses inside the cluster.
const API_NAMES: [&str; 6] = [
    "127.0.0.1",
    "localhost",
    "kubernetes",
    "kubernetes.default",
    "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
];

/// The interval between checks whether a program has started. Neither a socket nor `/readyz` can be watched.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The API server begins to create its roles and priority classes a second after it has begun to serve. An
/// administrator needs neither.
const LATE_CHECKS: [&str; 2] =
    ["poststarthook/rbac/bootstrap-roles", "poststarthook/scheduling/bootstrap-system-priority-classes"];

/// The control plane of a cluster.
pub(crate) struct ControlPlane {
    pub pki: Pki,
    /// A client with administrator rights. It connects through the API server's port on this machine's loopback.
    pub client: Client,
    etcd: Program,
    api_server: Program,
    controller_manager: Program,
    scheduler: Program,
    directory: PathBuf,
}

impl ControlPlane {
    /// Prepares the control plane for the API server at the URL `server`. The receiver gets the error of a program that
    /// ends by itself.
    pub async fn new(config: &Config, network: NetNs, server: &str) -> Result<(Self, mpsc::UnboundedReceiver<Error>)> {
        let directory = config.paths().control_plane();
        let programs = &config.kubernetes;
        std::fs::DirBuilder::new()
            .mode(0o711)
            .create(&directory)
            .doing(|| format!("create {}", directory.display()))?;
        let addresses = [KUBERNETES_SERVICE, CONTROL_PLANE].map(|address| address.to_string());
        let pki = Pki::generate(&directory, &[&API_NAMES.map(str::to_owned)[..], &addresses].concat())?;
        for program in ["kube-controller-manager", "kube-scheduler"] {
            pki.write_kubeconfig(program, &format!("https://{API}"))?;
        }
        write_whole(&directory.join(POLICY_FILE), 0o600, POLICY)?;
        let (deaths, died) = mpsc::unbounded_channel();
        let environment =
            Environment { directory: directory.clone(), isolation: Isolation::Namespaces(network), deaths };
        let program = |name, path, flags| Program::new(name, path, flags, &environment);
        let controllers = flags::controller_manager(config.node_grace_seconds);
        let control_plane = Self {
            client: client(pki.kubeconfig(&config.id, server, "system:gauntlet:nodes", Some(ADMINISTRATORS))?).await?,
            etcd: program("etcd", &programs.etcd, flags::etcd()),
            api_server: program("kube-apiserver", &programs.api_server, flags::api_server(API)),
            controller_manager: program("kube-controller-manager", &programs.controller_manager, controllers),
            scheduler: program("kube-scheduler", &programs.scheduler, flags::scheduler()),
            pki,
            directory,
        };
        Ok((control_plane, died))
    }

    /// Starts etcd and the API server unless they run, and returns once an administrator can use the API. There is no
    /// timeout, so the caller must apply one.
    pub async fn start_api(&self) -> Result<()> {
        start_api(&self.etcd, &self.api_server, &self.directory).await?;
        await_ready(&self.client, &LATE_CHECKS).await;
        Ok(())
    }

    /// Starts the controller manager and the scheduler unless they run, once the API server is ready. There is no
    /// timeout.
    pub async fn start_controllers(&self) -> Result<()> {
        await_ready(&self.client, &[]).await;
        // If these started before the API server, they would pause for a second or more after their first failed
        // request.
        self.controller_manager.start().await?;
        self.scheduler.start().await
    }
}

async fn start_api(etcd: &Program, api_server: &Program, directory: &Path) -> Result<()> {
    etcd.start().await?;
    while !directory.join(flags::ETCD_SOCKET).exists() {
        tokio::time::sleep(CHECK_INTERVAL / 5).await;
    }
    api_server.start().await
}

async fn await_ready(client: &Client, excluded: &[&str]) {
    while !client.is_ready(excluded).await {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn client(kubeconfig: Value) -> Result<Client> {
    let what = || "create a client of the API server";
    // This fails if a crypto provider is already installed, which is harmless: all callers install the same one.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let kubeconfig = serde_json::from_value(kubeconfig).doing(what)?;
    let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default()).await.doing(what)?;
    config.proxy_url = None;
    let client = kube::Client::try_from(config).doing(what)?;
    Ok(Client::new(client, "kubelet"))
}
