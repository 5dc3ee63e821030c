//! The default provider, `embedded`: Kubernetes' own control plane with Gauntlet's nodes and network.
//!
//! - [`cluster`]: a running cluster and its node-level operations
//! - [`control_plane`]: the Kubernetes binaries; [`extensions`]: webhooks that an embedded cluster cannot serve
//! - [`ids`]: user and group ids that pods need
//! - [`pulls`]: pulls the real images of a deployment; [`images`]: the local programs that run as its stubs
//! - [`nearest`]: local programs that replace a server with the same protocol, such as Redis for Dragonfly
//! - [`silence`]: detects a hung cluster server; [`shortcomings`]: failures caused by limits of embedded nodes
//! - [`room`]: the capacity that nodes advertise; [`ignored`]: settings that have no effect on embedded nodes
//!
//! Only the `gauntlet` binary and tests depend on this crate. So a change to the embedded Kubernetes does not rebuild
//! the other crates.

mod cluster;
mod control_plane;
mod extensions;
mod ids;
mod ignored;
mod images;
mod nearest;
mod pulls;
mod room;
mod shortcomings;
mod silence;

use async_trait::async_trait;
use cluster::Running;
use gauntlet_cluster::host::{packages, programs};
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::{Access, Cluster, Provider};
use gauntlet_embedded::{ClusterInfo, ClusterStatus, Config};
use gauntlet_findings::{Error, Finding};
use gauntlet_manifests::placement::place_anywhere;
use gauntlet_manifests::resolved_image::ResolvedImages;
use gauntlet_model::Contract;
use gauntlet_model::contract::workload::Image;
use gauntlet_recording::Seed;
use pulls::Pulled;
use room::Amounts;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Mutex;

pub use control_plane::ControlPlane;
pub use gauntlet_embedded::AllowedHost;
pub use gauntlet_embedded::images::{Mirror, Policy, Settings};
/// A program that launches embedded clusters must call `dispatch` at the very start of `main`.
pub use gauntlet_embedded::{default_state_dir, dispatch};
pub use pulls::RequiredImages;

/// Timeout for a new cluster's API to respond. It takes a few seconds, or longer on a loaded machine.
const READY_WITHIN: Duration = Duration::from_secs(120);

/// Timeout for stopping a cluster. Its pods are killed without a grace period.
const ENDED_WITHIN: Duration = Duration::from_secs(60);

/// Maximum number of concurrent clusters. More would only contend for the disk.
const MAX_CLUSTERS: usize = 8;

/// The number of CPUs that one cluster uses while its data stores, such as databases, are under load. With fewer CPUs
/// per cluster, a run would not finish sooner, and the system under test would miss its time limits.
const CPUS_PER_BUSY_CLUSTER: usize = 2;

/// The number of clusters that can share one CPU if their scenarios spend most of their time waiting.
const WAITING_CLUSTERS_PER_CPU: usize = 4;

/// How many clusters this machine can run concurrently. `with_stores` says whether the system has data stores to put
/// under load. If it has none, the test clients only probe Services, which needs less CPU.
pub fn clusters_at_once(with_stores: bool) -> usize {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    (processors / if with_stores { CPUS_PER_BUSY_CLUSTER } else { 1 }).clamp(1, MAX_CLUSTERS)
}

/// Minimum interval between updates of Service rules: kube-proxy's default `minSyncPeriod`.
const MIN_SYNC_PERIOD_SECONDS: u32 = 1;

/// Maximum delay between a pod change and the update of the Service rules by an idle kube-proxy. Measured on Kubernetes
/// 1.34 with nftables: 30 changes took between 36 and 131 ms, with a median of 66 ms.
const SYNC_LATENCY_MILLISECONDS: u32 = 130;

/// Maximum delay until NetworkPolicies admit a newly started pod, as measured with kube-router.
const PEER_DELAY_MILLISECONDS: u32 = 1200;

/// Maximum image pull time. From a local registry, containerd 1.6 took 0.9 to 1.3 s for a compressed image of 5 MB and
/// 3.2 to 4.1 s for one of 30 MB. Larger images and remote registries take longer, which is not simulated.
const IMAGE_PULL_MILLISECONDS: u32 = 4000;

/// Maximum delay from a pod's binding until the kubelet starts it. On Kubernetes 1.34 with containerd, containers with
/// a cached image wrote their first line after 0.5 s on an idle node, and after up to 1.1 s on a busy one.
const POD_START_MILLISECONDS: u32 = 1000;

/// The range of the DNS cache TTL for cluster names. The minimum is the default of CoreDNS's `kubernetes` plugin, and
/// the maximum is the TTL that kubeadm configures.
const DNS_CACHE_SECONDS: RangeInclusive<u32> = 5..=30;

/// The name of the node that is reserved for Gauntlet's own pods, and is not among the workers.
const RESERVED_NODE: &str = "control-plane";

/// The provider that creates embedded Kubernetes clusters.
#[derive(Clone)]
pub struct Embedded {
    pub state_dir: PathBuf,
    pub control_plane: ControlPlane,
    /// Whether pods may access this machine's files and devices.
    pub host_access: bool,
    /// Turns off the simulated delays: Services, NetworkPolicies and DNS reflect pod changes immediately, and every
    /// node already has every image.
    pub ideal: bool,
    /// How many seconds DNS caches an answer. If set, this overrides the TTL that is derived from the run's seed.
    pub dns_ttl: Option<u32>,
    /// Hosts outside of the cluster that pods may reach.
    pub allowed_hosts: Vec<AllowedHost>,
    /// The pulled images. Until [`Embedded::pull`] sets this, clusters run only stubs and programs that are installed
    /// on this machine.
    pub pulled: Pulls,
}

/// The pulled images, shared by a provider and its clones.
#[derive(Clone, Default)]
pub struct Pulls(Arc<OnceLock<Pulled>>);

impl Default for Embedded {
    fn default() -> Self {
        let (control_plane, host_access, ideal, dns_ttl, allowed_hosts, pulled) = Default::default();
        Self {
            state_dir: gauntlet_embedded::default_state_dir(),
            control_plane,
            host_access,
            ideal,
            dns_ttl,
            allowed_hosts,
            pulled,
        }
    }
}

#[async_trait]
impl Provider for Embedded {
    fn name(&self) -> &'static str {
        "embedded"
    }

    fn pulls_images(&self) -> bool {
        false
    }

    fn adapt(&self, objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
        let mut objects = extensions::served(objects, images);
        objects.iter_mut().filter(|object| object["kind"] == "StorageClass").for_each(use_embedded_provisioner);
        // All nodes are alike, so any of them may run a pod.
        objects.iter_mut().for_each(|object| drop(place_anywhere(object)));
        gauntlet_cluster::images::listening(objects, images)
    }

    fn remarks(&self, objects: &[Value]) -> Vec<Finding> {
        let shortage = room::shortage(Amounts::requested(objects), Amounts::detect());
        shortage.into_iter().chain(ignored::remark(objects)).chain(self.nodes().remark()).collect()
    }

    fn parallelism(&self, requested: Option<usize>) -> Result<usize, Error> {
        Ok(requested.unwrap_or_else(|| (clusters_at_once(false) * WAITING_CLUSTERS_PER_CPU).min(MAX_CLUSTERS)))
    }

    async fn versions(&self, system: &Contract) -> Result<BTreeMap<String, String>, Error> {
        let mut versions = programs::versions(system).await;
        // If real images were pulled, report only the versions of the cluster's own programs. The list of resolved
        // images already says which other programs run.
        if self.pulled.0.get().is_some_and(|pulled| !pulled.real().is_empty()) {
            versions.retain(|name, _| programs::CLUSTER.iter().any(|program| program.name == name));
        }
        Ok(versions)
    }

    async fn resolved_images(&self) -> ResolvedImages {
        match self.pulled.0.get() {
            Some(pulled) => pulled.resolved_images().await,
            None => ResolvedImages::new(),
        }
    }

    async fn check(&self) -> Result<(), Error> {
        let config = Config { state_dir: self.state_dir.clone(), ..Config::new("check", 1) };
        gauntlet_embedded::preflight::check(&config).map_err(convert_error)
    }

    async fn launch(&self, spec: ClusterSpec) -> Result<Box<dyn Cluster>, Error> {
        let config = self.config(&spec).await?;
        let dns_cache_seconds = Some(config.dns_cache_seconds);
        let handle = gauntlet_embedded::launch(config, READY_WITHIN).await.map_err(convert_error)?;
        let info = handle.info().clone();
        let access = match Access::from_kubeconfig(&info.kubeconfig).await {
            Ok(access) => access,
            Err(failure) => {
                self.discard(&spec.id).await?;
                return Err(failure);
            }
        };
        let handle = Mutex::new(Some(handle));
        Ok(Box::new(Running { handle, dns_cache_seconds, ..self.running(info, access) }))
    }

    async fn fixed_settings(&self, spec: &ClusterSpec) -> Result<Vec<(&'static str, Value)>, Error> {
        let config = self.config(spec).await?;
        let program = startable(std::env::current_exe())?;
        let modified_at = program.metadata().and_then(|metadata| metadata.modified());
        let modified_at =
            modified_at.map_err(|error| Error::harness(format!("cannot read {}: {error}", program.display())))?;
        let options = json!([self.host_access, self.ideal, self.dns_ttl, self.allowed_hosts, config.pulls.is_some()]);
        Ok(vec![
            ("the program gauntlet", json!(format!("{program:?} {modified_at:?}"))),
            ("the version of Kubernetes", json!(config.kubernetes)),
            ("the number or size of nodes", json!(config.nodes)),
            ("an option of the cluster", options),
            ("a stub or a tool", json!([config.images, config.programs])),
            ("a user id above 65535", json!(config.wanted_ids().split_off(&(ids::USUAL + 1)))),
        ])
    }

    async fn renew_images(&self, spec: &ClusterSpec) -> Result<(), Error> {
        let config = self.config(spec).await?;
        gauntlet_embedded::images::start_service(&config).map_err(convert_error)?;
        let admin = gauntlet_embedded::admin::Client::new(config.paths().admin_socket());
        cluster::with_timeout("cannot renew the images".to_owned(), admin.set_images(config.pulled)).await
    }

    fn ids(&self) -> Result<Vec<String>, Error> {
        Ok(self.list()?.into_iter().map(|cluster| cluster.id).collect())
    }

    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error> {
        let clusters = gauntlet_embedded::list(&self.state_dir).map_err(convert_error)?;
        let found = clusters.into_iter().find(|cluster| cluster.id == id).map(|cluster| cluster.status);
        match found {
            Some(ClusterStatus::Running(Some(info))) => {
                let access = Access::from_kubeconfig(&info.kubeconfig).await?;
                Ok(Some(Box::new(self.running(info, access))))
            }
            Some(ClusterStatus::Running(None)) => {
                Err(Error::harness(format!("cluster {id} is still starting")).hint("try again in a moment"))
            }
            Some(ClusterStatus::Hidden) => {
                Err(Error::input(format!("cluster {id} belongs to another user"))
                    .hint("run it as that user, or as root"))
            }
            Some(ClusterStatus::Dead) | None => Ok(None),
        }
    }

    async fn discard(&self, id: &str) -> Result<(), Error> {
        match gauntlet_embedded::stop(&self.state_dir, id, ENDED_WITHIN).await {
            Ok(()) | Err(gauntlet_embedded::Error::Unknown { .. }) => Ok(()),
            Err(error) => Err(convert_error(error)),
        }
    }
}

/// Provisioners that embedded clusters support by name: manually created volumes and node-local volumes.
const KNOWN_PROVISIONERS: [&str; 2] = ["kubernetes.io/no-provisioner", gauntlet_embedded::LOCAL_PROVISIONER];

/// Replaces a StorageClass's unknown provisioner with the embedded cluster's own.
fn use_embedded_provisioner(class: &mut Value) {
    if !KNOWN_PROVISIONERS.iter().any(|known| class["provisioner"] == *known) {
        class["provisioner"] = gauntlet_embedded::PROVISIONER.into();
        class.as_object_mut().map(|class| class.remove("parameters"));
        // The cluster has a class of this name already, and the binding mode of a class cannot change.
        if class["metadata"]["name"] == "standard" {
            class["volumeBindingMode"] = "Immediate".into();
        }
    }
}

/// A cluster as `gauntlet cluster list` shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    pub id: String,
    /// `running`, `starting`, `dead` or `unknown`.
    pub state: &'static str,
    /// Set while the cluster is running.
    pub kubeconfig: Option<PathBuf>,
    /// Further information for the user, if the state is `dead` or `unknown`.
    pub note: Option<String>,
}

impl Embedded {
    /// Pulls images into the cache. Clusters that are launched later pull any further images with the same settings.
    /// [`Provider::resolved_images`] returns the result of the first call; later calls do not change that result.
    ///
    /// # Errors
    /// The cache cannot be used. Invalid input: an archive is damaged or unsafe.
    pub async fn pull(&self, spec: RequiredImages, settings: Settings) -> Result<(), Error> {
        let pulled = Pulled::pull(spec, settings, &self.state_dir, self.host_access).await?;
        self.pulled.0.get_or_init(|| pulled);
        Ok(())
    }

    /// Removes the cached images that are not in use. Returns the number of bytes freed, and the number of bytes still
    /// cached.
    ///
    /// # Errors
    /// A layer cannot be removed.
    pub fn clean_images(&self) -> Result<(u64, u64), Error> {
        gauntlet_embedded::images::clean(&self.state_dir).map_err(convert_error)
    }

    /// All clusters on this machine.
    ///
    /// # Errors
    /// The state directory cannot be read.
    pub fn list(&self) -> Result<Vec<Listed>, Error> {
        let clusters = gauntlet_embedded::list(&self.state_dir).map_err(convert_error)?;
        let listed = clusters.into_iter().map(|cluster| {
            let (state, kubeconfig, note) = match cluster.status {
                ClusterStatus::Running(Some(info)) => ("running", Some(info.kubeconfig.clone()), None),
                ClusterStatus::Running(None) => ("starting", None, None),
                ClusterStatus::Hidden => ("unknown", None, Some("it belongs to another user".to_owned())),
                ClusterStatus::Dead => {
                    let note = format!("see {}; remove it with `gauntlet cluster down`", cluster.log.display());
                    ("dead", None, Some(note))
                }
            };
            Listed { id: cluster.id, state, kubeconfig, note }
        });
        Ok(listed.collect())
    }

    /// Removes what dead clusters left behind, continuing after errors. Returns the ids of the cleaned clusters, and
    /// the errors.
    pub fn clean_dead(&self) -> (Vec<String>, Vec<Error>) {
        let (cleaned, errors) = gauntlet_embedded::clean_dead(&self.state_dir);
        (cleaned, errors.into_iter().map(convert_error).collect())
    }

    async fn config(&self, spec: &ClusterSpec) -> Result<Config, Error> {
        let program = startable(std::env::current_exe())?;
        let mut config = Config::new(&spec.id, spec.workers).with_control_plane();
        let capacity = room::capacity(Amounts::requested(&spec.objects));
        config.nodes.iter_mut().for_each(|node| node.capacity.clone_from(&capacity));
        config.state_dir.clone_from(&self.state_dir);
        config.detached = spec.detached;
        config.kubernetes = self.control_plane.programs(spec.kubernetes).await?;
        let tools = gauntlet_machine::programs::releases::tools().map(|release| release.programs).concat();
        config.programs = tools.iter().filter_map(|name| Some(((*name).to_owned(), programs::find(name)?))).collect();
        // Programs under /usr need not be listed, because containers already see the host's /usr. The exception is the
        // MinIO client `mc`, which containers need at a fixed path.
        config.programs.retain(|name, path| !path.starts_with("/usr") || name == "mc");
        config.host_access = self.host_access;
        if !self.ideal {
            config.min_sync_period_seconds = MIN_SYNC_PERIOD_SECONDS;
            config.sync_latency_milliseconds = SYNC_LATENCY_MILLISECONDS;
            config.peer_delay_milliseconds = PEER_DELAY_MILLISECONDS;
            config.image_pull_milliseconds = IMAGE_PULL_MILLISECONDS;
            config.pod_start_milliseconds = POD_START_MILLISECONDS;
            config.seed = spec.seed.0;
        }
        config.dns_cache_seconds = self.dns_cache_seconds(spec.seed);
        config.zones = true;
        config.separate_volumes = spec.has_separate_volumes;
        config.images = images::recipes(&spec.images, &program);
        if let Some(pulled) = self.pulled.0.get() {
            (config.pulled, config.pulls) = (pulled.for_cluster(&spec.images), pulled.settings.clone());
        }
        // A cluster without a deployment may later be asked to run any image.
        config.needs_layers = spec.objects.is_empty() || config.pulled.values().any(Option::is_some);
        config.allowed_hosts.clone_from(&self.allowed_hosts);
        gauntlet_embedded::preflight::check(&config).map_err(convert_error)?;
        ids::configure(&mut config, &spec.objects)?;
        Ok(config)
    }

    fn dns_cache_seconds(&self, seed: Seed) -> u32 {
        self.dns_ttl.unwrap_or_else(|| if self.ideal { 0 } else { seed.within("DNS cache", DNS_CACHE_SECONDS) })
    }

    fn nodes(&self) -> shortcomings::Nodes {
        shortcomings::Nodes { open_files: gauntlet_embedded::open_files_limit(), has_host_access: self.host_access }
    }

    fn running(&self, info: ClusterInfo, access: Access) -> Running {
        let workers = info.nodes.iter().filter(|node| *node != RESERVED_NODE).cloned().collect();
        let state_dir = self.state_dir.clone();
        Running {
            info,
            access,
            workers,
            handle: Mutex::new(None),
            state_dir,
            nodes: self.nodes(),
            is_ideal: self.ideal,
            dns_cache_seconds: None,
        }
    }
}

/// Converts an error of the embedded cluster to a Gauntlet error, with the suggested fix as a hint. Errors that the
/// user must fix, such as a missing program, are classified as invalid input.
fn convert_error(error: gauntlet_embedded::Error) -> Error {
    let remedy = match &error {
        gauntlet_embedded::Error::MissingProgram { package, .. } => Some(packages::install_command(&[package])),
        error => error.remedy(),
    };
    let message = error.to_string();
    let converted = match error {
        gauntlet_embedded::Error::NoUserNamespace { .. }
        | gauntlet_embedded::Error::UserNamespaceForbidden { .. }
        | gauntlet_embedded::Error::MissingProgram { .. }
        | gauntlet_embedded::Error::StateDir { .. }
        | gauntlet_embedded::Error::InvalidConfig { .. }
        | gauntlet_embedded::Error::Unknown { .. }
        | gauntlet_embedded::Error::Running { .. } => Error::input(message),
        _ => Error::harness(message),
    };
    remedy.into_iter().fold(converted, Error::hint)
}

/// The path of the running Gauntlet binary, if the file still exists. A cluster runs this binary as its server process
/// and in its pods.
fn startable(program: std::io::Result<PathBuf>) -> Result<PathBuf, Error> {
    let program = program.map_err(|error| Error::harness(format!("cannot find this program: {error}")))?;
    if program.exists() {
        return Ok(program);
    }
    Err(Error::harness(format!("this program was replaced or removed during the run: {}", program.display()))
        .hint("run it again; to build or upgrade Gauntlet during a run, start the run from a copy"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_program_is_invalid_input_with_a_hint() {
        let error = convert_error(gauntlet_embedded::Error::MissingProgram {
            program: "nft".into(),
            package: "nftables".into(),
        });
        assert_eq!(error.exit_code(), gauntlet_findings::ExitCode::BadInput);
        assert_eq!(error.hints, [packages::install_command(&["nftables"])]);
    }

    #[test]
    fn a_program_that_the_harness_finds_is_found_by_the_cluster() {
        assert_eq!(gauntlet_cluster::host::programs::search_path(), gauntlet_embedded::search_path());
    }

    #[test]
    fn a_program_that_was_replaced_is_named_as_the_cause() {
        assert!(startable(std::env::current_exe()).is_ok());
        let error = startable(Ok(PathBuf::from("/usr/bin/gauntlet (deleted)"))).unwrap_err();
        assert!(error.message.contains("replaced or removed during the run"), "{error}");
    }

    #[test]
    fn the_seed_decides_the_dns_ttl_unless_one_is_given() {
        for (ideal, dns_ttl, expected) in
            [(false, None, 5..=30), (true, None, 0..=0), (false, Some(7), 7..=7), (true, Some(30), 30..=30)]
        {
            let provider = Embedded { ideal, dns_ttl, ..Embedded::default() };
            let drawn = || (0..500).map(|seed| provider.dns_cache_seconds(Seed(seed)));
            assert!(drawn().eq(drawn()));
            assert_eq!(drawn().collect::<std::collections::BTreeSet<_>>(), expected.collect());
        }
    }

    #[test]
    fn only_unknown_provisioners_are_replaced() {
        for (provisioner, expected) in [
            ("rancher.io/local-path", "rancher.io/local-path"),
            ("kubernetes.io/no-provisioner", "kubernetes.io/no-provisioner"),
            ("ebs.csi.aws.com", gauntlet_embedded::PROVISIONER),
        ] {
            let mut class = json!({"kind": "StorageClass", "provisioner": provisioner});
            use_embedded_provisioner(&mut class);
            assert_eq!(class["provisioner"], expected);
        }
    }
}
