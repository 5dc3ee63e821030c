//! The provider `embedded`: clusters of the Kubernetes that Gauntlet brings along, the default.
//!
//! - [`cluster`]: a running one, with what only its nodes can do
//! - [`ids`]: user and group ids that its pods need
//! - [`images`]: what runs under the names of a system's images
//! - [`nearest`]: programs in place of others that speak the same protocol
//! - [`silence`]: notices that its server hangs
//! - [`room`]: how much its nodes claim to have
//!
//! Only the program and tests depend on this crate, so that a change of the embedded Kubernetes rebuilds nothing else.

mod cluster;
mod ids;
mod images;
mod nearest;
mod room;
mod silence;

use async_trait::async_trait;
use cluster::Running;
use gauntlet_cluster::host::programs;
use gauntlet_cluster::images::{containers, is_listener, pod_spec_path};
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::{Access, Cluster, Provider};
use gauntlet_core::contract::workload::Image;
use gauntlet_core::manifests::placement::place_anywhere;
use gauntlet_core::{Contract, Error};
use gauntlet_embedded::{ClusterInfo, ClusterStatus, Config};
use room::Amounts;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use tokio::sync::Mutex;

/// What Kubernetes' API knows without a cluster: which kinds live in namespaces, and what it says to objects that it would refuse.
pub use gauntlet_embedded::refusals;
/// Programs that launch such clusters call it first thing in `main`.
pub use gauntlet_embedded::{default_state_dir, dispatch};

/// How long a cluster may take until its API answers. It takes about a second; a loaded machine takes longer.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// How long a cluster may take to end: its pods are killed, not asked.
const ENDED_WITHIN: Duration = Duration::from_secs(60);

/// More clusters than this at once only wait for each other's disk.
const MOST_AT_ONCE: usize = 8;

/// Processors that a cluster keeps busy whose stores have clients. More clusters at once take as long together, and each is
/// slower than its promises allow for.
const BUSY_PROCESSORS: usize = 2;

/// How many clusters this machine can have at once. Where clients only ask Services, scenarios mostly wait.
pub fn clusters_at_once(with_stores: bool) -> usize {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    (processors / if with_stores { BUSY_PROCESSORS } else { 1 }).clamp(1, MOST_AT_ONCE)
}

/// Between two changes of the rules of Services: what kube-proxy has as `minSyncPeriod` where nobody chooses.
const MIN_SYNC_PERIOD_SECONDS: u32 = 1;

/// Until NetworkPolicies admit a pod that has started, at most: measured with kube-router.
const PEER_DELAY_MILLISECONDS: u32 = 1200;

/// An image of usual size takes from half a second to this, and most take less than two seconds. Whole systems are to start within a minute.
const IMAGE_PULL_MILLISECONDS: u32 = 4000;

/// From a pod's binding until its node begins with it, at most. On Kubernetes 1.34 with containerd, containers whose image was there wrote
/// their first line after 0.5 s on an idle node, and after up to 1.1 s on a busy one.
const POD_START_MILLISECONDS: u32 = 1000;

/// CoreDNS's default for the names of a cluster, which K3s and EKS leave as it is. Some clusters have 30 s, and recent ones of kubeadm none.
const DNS_CACHE_SECONDS: u32 = 5;

/// `namespaceDeletionGracePeriod` of Kubernetes' namespace controller.
const NAMESPACE_GRACE_SECONDS: u32 = 5;

/// The reserved node, as the embedded cluster names it.
const RESERVED_NODE: &str = "control-plane";

/// Clusters of the embedded Kubernetes.
#[derive(Debug, Clone)]
pub struct Embedded {
    pub state_dir: PathBuf,
    /// Pods may be given this machine's files and devices.
    pub host_access: bool,
    /// Whether Services, NetworkPolicies and DNS follow the pods at once, and all images are on all nodes.
    pub ideal: bool,
}

impl Default for Embedded {
    fn default() -> Self {
        Self { state_dir: gauntlet_embedded::default_state_dir(), host_access: false, ideal: false }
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

    fn adapt(&self, mut objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
        objects.retain(has_effect);
        objects.iter_mut().filter(|object| object["kind"] == "StorageClass").for_each(provision_here);
        // Nodes are all alike.
        objects.iter_mut().for_each(|object| drop(place_anywhere(object)));
        gauntlet_cluster::images::listening(objects, images).into_iter().map(on_pod_network).collect()
    }

    fn shortage(&self, objects: &[Value]) -> Option<String> {
        room::shortage(Amounts::requested(objects), Amounts::of_machine())
    }

    fn parallelism(&self, system: &Contract, requested: Option<usize>) -> Result<usize, Error> {
        Ok(requested.unwrap_or_else(|| clusters_at_once(!system.stores.is_empty())))
    }

    async fn versions(&self, system: &Contract) -> Result<BTreeMap<String, String>, Error> {
        Ok(programs::versions(system).await)
    }

    async fn check(&self) -> Result<(), Error> {
        let config = Config { state_dir: self.state_dir.clone(), ..Config::new("check", 1) };
        gauntlet_embedded::preflight::check(&config).map_err(trouble)
    }

    async fn launch(&self, wanted: ClusterSpec) -> Result<Box<dyn Cluster>, Error> {
        let program =
            std::env::current_exe().map_err(|error| Error::harness(format!("cannot find this program: {error}")))?;
        let mut config = Config::new(&wanted.id, wanted.workers).with_control_plane();
        let capacity = room::capacity(Amounts::requested(&wanted.objects));
        config.nodes.iter_mut().for_each(|node| node.capacity.clone_from(&capacity));
        config.state_dir.clone_from(&self.state_dir);
        config.detached = wanted.detached;
        // People use clusters that stay. A run would only wait for its own namespaces.
        config.namespace_grace_seconds = if wanted.detached { NAMESPACE_GRACE_SECONDS } else { 0 };
        config.port = wanted.port;
        config.host_access = self.host_access;
        if !self.ideal {
            config.min_sync_period_seconds = MIN_SYNC_PERIOD_SECONDS;
            config.peer_delay_milliseconds = PEER_DELAY_MILLISECONDS;
            config.image_pull_milliseconds = IMAGE_PULL_MILLISECONDS;
            config.pod_start_milliseconds = POD_START_MILLISECONDS;
            config.dns_cache_seconds = DNS_CACHE_SECONDS;
            config.seed = wanted.seed.0;
        }
        config.zones = true;
        config.metrics = true;
        config.images = images::recipes(&wanted.images, &program)?;
        gauntlet_embedded::preflight::check(&config).map_err(trouble)?;
        ids::give(&mut config, &wanted.objects)?;
        let handle = gauntlet_embedded::launch(config, READY_WITHIN).await.map_err(trouble)?;
        let info = handle.info().clone();
        let access = match Access::from_kubeconfig(&info.kubeconfig).await {
            Ok(access) => access,
            Err(trouble) => {
                self.discard(&wanted.id).await?;
                return Err(trouble);
            }
        };
        Ok(Box::new(Running { handle: Mutex::new(Some(handle)), ..self.running(info, access) }))
    }

    fn ids(&self) -> Result<Vec<String>, Error> {
        Ok(self.list()?.into_iter().map(|cluster| cluster.id).collect())
    }

    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error> {
        let clusters = gauntlet_embedded::list(&self.state_dir).map_err(trouble)?;
        let found = clusters.into_iter().find(|cluster| cluster.id == id).map(|cluster| cluster.status);
        match found {
            Some(ClusterStatus::Running(Some(info))) => {
                let access = Access::from_kubeconfig(&info.kubeconfig).await?;
                Ok(Some(Box::new(self.running(info, access))))
            }
            Some(ClusterStatus::Running(None)) => {
                Err(Error::harness(format!("cluster {id} is only starting")).hint("try again in a moment"))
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
            Err(error) => Err(trouble(error)),
        }
    }
}

/// API groups of Kubernetes whose objects embedded clusters store without effect. Deployments run without them: they extend the
/// API or tune its server.
const WITHOUT_EFFECT: [&str; 4] =
    ["admissionregistration.k8s.io", "apiregistration.k8s.io", "certificates.k8s.io", "flowcontrol.apiserver.k8s.io"];

/// Provisioners that embedded clusters know by their names: volumes that somebody makes by hand, and those that stay on their node.
const KNOWN_PROVISIONERS: [&str; 2] = ["kubernetes.io/no-provisioner", gauntlet_embedded::LOCAL_PROVISIONER];

/// Storage comes from whoever runs a cluster: here, from the embedded one.
fn provision_here(class: &mut Value) {
    if !KNOWN_PROVISIONERS.iter().any(|known| class["provisioner"] == *known) {
        class["provisioner"] = gauntlet_embedded::PROVISIONER.into();
        class.as_object_mut().map(|class| class.remove("parameters"));
    }
}

/// Nodes of an embedded cluster share one network, on which a DaemonSet's pods with `hostNetwork` would take each other's ports.
/// Stand-ins need none of it, so pods that are nothing else get addresses of their own.
fn on_pod_network(mut object: Value) -> Value {
    if !containers(&object).all(is_listener) {
        return object;
    }
    let spec = pod_spec_path(&object).and_then(|path| object.pointer_mut(path));
    if let Some(spec) = spec.filter(|spec| spec["hostNetwork"] == true) {
        spec["hostNetwork"] = false.into();
        for list in ["initContainers", "containers"] {
            let containers = spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
            let ports = containers.filter_map(|container| container.get_mut("ports")?.as_array_mut()).flatten();
            ports.filter_map(Value::as_object_mut).for_each(|port| drop(port.remove("hostPort")));
        }
    }
    object
}

fn has_effect(object: &Value) -> bool {
    let group = object["apiVersion"].as_str().and_then(|version| version.split_once('/')).map(|(group, _)| group);
    group.is_none_or(|group| !WITHOUT_EFFECT.contains(&group))
}

/// A cluster as `gauntlet cluster list` shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    pub id: String,
    pub state: String,
}

impl Embedded {
    /// All clusters on this machine.
    ///
    /// # Errors
    /// The state directory cannot be read.
    pub fn list(&self) -> Result<Vec<Listed>, Error> {
        let clusters = gauntlet_embedded::list(&self.state_dir).map_err(trouble)?;
        let state = |status: ClusterStatus| match status {
            ClusterStatus::Running(Some(info)) => format!("running  KUBECONFIG={}", info.kubeconfig.display()),
            ClusterStatus::Running(None) => "starting".to_owned(),
            ClusterStatus::Hidden => "unknown  it belongs to another user".to_owned(),
            ClusterStatus::Dead => "dead     remove what is left with `gauntlet clean`".to_owned(),
        };
        Ok(clusters.into_iter().map(|cluster| Listed { id: cluster.id, state: state(cluster.status) }).collect())
    }

    /// Removes what dead clusters left; goes on whatever fails. Their ids, and what could not be removed.
    pub fn clean_dead(&self) -> (Vec<String>, Vec<Error>) {
        let (cleaned, errors) = gauntlet_embedded::clean_dead(&self.state_dir);
        (cleaned, errors.into_iter().map(trouble).collect())
    }

    fn running(&self, info: ClusterInfo, access: Access) -> Running {
        let workers = info.nodes.iter().filter(|node| *node != RESERVED_NODE).cloned().collect();
        let outside = info.outside.iter().map(cluster::outside_host).collect();
        let state_dir = self.state_dir.clone();
        Running { info, access, workers, outside, handle: Mutex::new(None), state_dir, is_ideal: self.ideal }
    }
}

/// Its remedy becomes a hint; a machine that cannot run a cluster is bad input.
fn trouble(error: gauntlet_embedded::Error) -> Error {
    let remedy = error.remedy();
    let message = error.to_string();
    let trouble = match error {
        gauntlet_embedded::Error::NoUserNamespace { .. }
        | gauntlet_embedded::Error::UserNamespaceForbidden { .. }
        | gauntlet_embedded::Error::MissingProgram { .. }
        | gauntlet_embedded::Error::StateDir { .. }
        | gauntlet_embedded::Error::Port { .. }
        | gauntlet_embedded::Error::InvalidConfig { .. }
        | gauntlet_embedded::Error::Unknown { .. }
        | gauntlet_embedded::Error::Running { .. } => Error::input(message),
        _ => Error::harness(message),
    };
    remedy.into_iter().fold(trouble, Error::hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_cluster::images::PROGRAM;
    use serde_json::json;

    #[test]
    fn a_machine_that_cannot_run_a_cluster_is_told_what_to_do() {
        let trouble =
            trouble(gauntlet_embedded::Error::MissingProgram { program: "nft".into(), package: "nftables".into() });
        assert_eq!(trouble.exit_code(), gauntlet_core::ExitCode::BadInput);
        assert_eq!(trouble.hints, ["apt-get install nftables"]);
    }

    #[test]
    fn a_program_that_the_harness_finds_is_found_by_the_cluster() {
        assert_eq!(gauntlet_cluster::host::programs::search_path(), gauntlet_embedded::search_path());
    }

    #[test]
    fn an_extension_of_the_api_is_left_out_and_what_runs_beside_it_stays() {
        let object =
            |version: &str, kind: &str| json!({"apiVersion": version, "kind": kind, "metadata": {"name": "a"}});
        let (settings, policy) = (object("v1", "ConfigMap"), object("networking.k8s.io/v1", "NetworkPolicy"));
        let extension = object("apiregistration.k8s.io/v1", "APIService");
        let adapted = Embedded::default().adapt(vec![settings.clone(), extension, policy.clone()], &[]);
        assert_eq!(adapted, [settings, policy]);
    }

    #[test]
    fn volumes_that_stay_on_their_node_do_so_here_and_others_follow_their_pods() {
        for (provisioner, expected) in [
            ("rancher.io/local-path", "rancher.io/local-path"),
            ("kubernetes.io/no-provisioner", "kubernetes.io/no-provisioner"),
            ("ebs.csi.aws.com", gauntlet_embedded::PROVISIONER),
        ] {
            let mut class = json!({"kind": "StorageClass", "provisioner": provisioner});
            provision_here(&mut class);
            assert_eq!(class["provisioner"], expected);
        }
    }

    #[test]
    fn a_stand_in_leaves_the_network_of_the_nodes_and_a_real_program_stays() {
        let set = |command: Value| {
            let container = json!({"command": command, "ports": [{"containerPort": 9100, "hostPort": 9100}]});
            json!({"kind": "DaemonSet", "spec": {"template": {"spec": {"hostNetwork": true, "containers": [container]}}}})
        };
        let stand_in = on_pod_network(set(json!([PROGRAM, "agent", "listener", "9100"])));
        let spec = &stand_in["spec"]["template"]["spec"];
        assert_eq!(spec["hostNetwork"], false);
        assert_eq!(spec["containers"][0]["ports"], json!([{"containerPort": 9100}]));
        let real = set(json!(["redis-server"]));
        assert_eq!(on_pod_network(real.clone()), real);
    }
}
