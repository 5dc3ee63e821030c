//! The configuration and file paths of an embedded cluster.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use embedded_apimachinery::delays::DelaySampler;
use embedded_images::{Image, Settings};
use embedded_network::NodeIndex;
use embedded_network::egress::AllowedHost;
use embedded_node::image::ImageSpec;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::error::{Error, STATE_DIR_VARIABLE};

/// The cgroup that holds one cgroup per cluster, in every hierarchy.
pub(crate) const CGROUP_PARENT: &str = "gauntlet";

const DEFAULT_STATE_DIR: &str = "/var/lib/gauntlet";

/// The state directory of a non-root user is this prefix followed by the uid. It is not in the user's home, because
/// clusters cannot access the home directory.
const STATE_DIR_OF_USER: &str = "/var/tmp/gauntlet-";

/// The minimum of [`Config::node_grace_seconds`]. With less, a busy machine would mark healthy nodes as lost.
const SHORTEST_NODE_GRACE: u32 = 4;

/// How often a kubelet renews its lease.
const HEARTBEAT: Duration = Duration::from_secs(10);

/// The maximum length of a cluster id. Ids become part of socket paths, which the kernel limits in length.
const ID_LIMIT: usize = 40;

/// An embedded cluster to be started.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Unique on the machine: lower-case letters, digits and dashes.
    pub id: String,
    /// The directory of all clusters' state; this one's is `clusters/<id>` below it.
    pub state_dir: PathBuf,
    pub nodes: Vec<NodeConfig>,
    /// Whether the cluster outlives the process that launched it.
    pub detached: bool,
    /// The executables of the control plane.
    pub kubernetes: Programs,
    /// The paths of programs that recipes need and that are not installed below `/usr`, by name. A *recipe* runs a
    /// program of this machine in place of a container image.
    pub programs: BTreeMap<String, PathBuf>,
    /// The number of seconds without a heartbeat after which a node counts as lost. If set, nodes send five heartbeats
    /// within that time. `None` keeps Kubernetes' default.
    pub node_grace_seconds: Option<u32>,
    /// The rules of Services change at most once in this many seconds, as with kube-proxy's `minSyncPeriod`. Meanwhile
    /// connections are sent to pods that have just gone. With 0 there is no minimum.
    pub min_sync_period_seconds: u32,
    /// The longest time from a change of endpoints until the rules of Services follow, once the minimum sync period has
    /// passed.
    pub sync_latency_milliseconds: u32,
    /// The longest delay from a pod's start until NetworkPolicies that allow traffic from the pod take effect for it.
    /// Until then, its connections to pods that a policy protects are refused. Real clusters have this delay because
    /// every node has to learn the pod's address. With 0, the traffic is allowed before the pod starts.
    pub peer_delay_milliseconds: u32,
    /// The longest duration of a simulated image pull. On each node, the first container that needs an image waits for
    /// such a pull. With 0, all images are already on all nodes.
    pub image_pull_milliseconds: u32,
    /// The longest time that a node takes to begin starting a new pod. Each node has its own delay. With 0 all begin at
    /// once.
    pub pod_start_milliseconds: u32,
    /// How long DNS caches answers, including NXDOMAIN. With 0, nothing is cached.
    pub dns_cache_seconds: u32,
    /// The seed of randomized delays.
    pub seed: u64,
    /// Whether `hostPath` volumes and privileged containers reach the machine's own files, devices and processes.
    /// Otherwise nodes have disks of their own, and privileges end at the container.
    pub host_access: bool,
    /// Whether each persistent volume is a file system of its own, so that a fault can fill it up. Such a volume is
    /// kept in memory, and therefore memory limits are not applied to pods with PVCs.
    pub separate_volumes: bool,
    /// Whether the cluster refuses to start on a machine where image layers cannot be mounted. Containers that run from
    /// recipes need no layers.
    pub needs_layers: bool,
    /// Whether each node gets a zone label with a value of its own. Pods that must be spread over zones can be
    /// scheduled only on nodes with such a label.
    pub zones: bool,
    /// Whether the cluster runs in a user namespace, for an ordinary user. Set by the launcher.
    pub rootless: bool,
    /// User and group ids that pods need. Rootless clusters have ids above 65535 only if they are listed here, and can
    /// have at most 150 such ids.
    pub ids: Vec<u32>,
    /// Additional image recipes, which take precedence over the built-in ones.
    pub images: Vec<ImageSpec>,
    /// The images that are already in the cache, by the name that pods use for them. They take precedence over recipes.
    /// A value of `None` means that the image's recipe runs instead.
    pub pulled: BTreeMap<String, Option<Image>>,
    /// The settings for pulling images on demand. If `None`, an image that is not in `pulled` can only run from a
    /// recipe.
    pub pulls: Option<Settings>,
    /// The directory of the image cache. Set by the launcher.
    pub image_cache: PathBuf,
    /// Hosts outside of the cluster that pods may reach.
    pub allowed_hosts: Vec<AllowedHost>,
}

/// One node.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    pub name: String,
    /// Whether the node has the taint `node-role.kubernetes.io/control-plane:NoSchedule`.
    pub control_plane: bool,
    pub capacity: Capacity,
}

/// A node's advertised capacity, as Kubernetes quantities.
///
/// Nodes share the machine, so this is only what the scheduler assumes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Capacity {
    pub cpu: String,
    pub memory: String,
    pub ephemeral_storage: String,
    pub pods: u16,
}

impl Default for Capacity {
    fn default() -> Self {
        Self { cpu: "8".into(), memory: "16Gi".into(), ephemeral_storage: "100Gi".into(), pods: 110 }
    }
}

impl Config {
    /// Configures a cluster of `workers` untainted nodes, named `node-1` and so on, which ends when its launcher exits.
    /// Set `kubernetes` before launching it.
    pub fn new(id: impl Into<String>, workers: u8) -> Self {
        let worker =
            |n: u8| NodeConfig { name: format!("node-{n}"), control_plane: false, capacity: Capacity::default() };
        Self {
            id: id.into(),
            state_dir: default_state_dir(),
            nodes: (1..=workers).map(worker).collect(),
            ..Self::default()
        }
    }

    /// The maximum duration of an image pull.
    pub(crate) fn image_pull(&self) -> Duration {
        Duration::from_millis(self.image_pull_milliseconds.into())
    }

    /// How long the slowest node waits before it begins to start a new pod.
    pub(crate) fn pod_start(&self) -> Duration {
        Duration::from_millis(self.pod_start_milliseconds.into())
    }

    /// The seeded source of random delays.
    pub(crate) fn draw(&self) -> DelaySampler {
        DelaySampler { seed: self.seed }
    }

    /// The interval of node heartbeats.
    pub(crate) fn heartbeat(&self) -> Duration {
        self.node_grace_seconds.map_or(HEARTBEAT, |seconds| Duration::from_secs(seconds.into()) / 5)
    }

    /// Adds a tainted node for pods that must not be disturbed.
    pub fn with_control_plane(mut self) -> Self {
        let name = "control-plane".to_owned();
        self.nodes.push(NodeConfig { name, control_plane: true, capacity: Capacity::default() });
        self
    }

    /// Maps each node's name to its index, from which the node's addresses are derived.
    pub(crate) fn node_indices(&self) -> HashMap<String, NodeIndex> {
        self.nodes.iter().map(|node| node.name.clone()).zip((1..).map_while(NodeIndex::new)).collect()
    }

    /// The mode of the files that the launching user reads. In a rootless cluster that user does not own them, so they
    /// are world-readable. The state directory keeps other users out.
    pub(crate) fn file_mode(&self) -> u32 {
        if self.rootless { 0o644 } else { 0o600 }
    }

    /// All user and group ids that the cluster's containers need, including the ids that their images specify.
    pub fn wanted_ids(&self) -> BTreeSet<u32> {
        let pulled_users = self.pulled.values().flatten().flat_map(|image| &image.config.user);
        let users = self.images.iter().map(|image| &image.user).chain(pulled_users);
        let image_ids = users.flat_map(|user| user.split(':')).filter_map(|id| id.parse().ok());
        self.ids.iter().copied().chain(image_ids).collect()
    }

    /// Replaces the path `original` in all recipes with `reachable`, a copy that the cluster can read.
    pub(crate) fn use_program(&mut self, original: &Path, reachable: &Path) {
        let files = self.images.iter_mut().flat_map(|image| &mut image.files);
        files.filter(|file| file.host == original).for_each(|file| file.host = reachable.to_owned());
    }

    /// The files of this cluster.
    pub fn paths(&self) -> Paths {
        Paths::new(&self.state_dir, &self.id)
    }

    /// Validates the configuration.
    pub fn check(&self) -> Result<(), Error> {
        let invalid = |what: String| Err(Error::InvalidConfig { what });
        check_id(&self.id)?;
        if self.nodes.is_empty() || self.nodes.len() > usize::from(NodeIndex::MAX) {
            return invalid(format!("{} nodes wanted, 1 to {} are possible", self.nodes.len(), NodeIndex::MAX));
        }
        if let Some(seconds) = self.node_grace_seconds.filter(|seconds| *seconds < SHORTEST_NODE_GRACE) {
            return invalid(format!("nodes count as lost after {seconds} s, which is too soon"));
        }
        for (n, node) in self.nodes.iter().enumerate() {
            if !is_name(&node.name) {
                return invalid(format!("node name {:?} is not made of a-z, 0-9 and -", node.name));
            }
            if self.nodes[..n].iter().any(|other| other.name == node.name) {
                return invalid(format!("two nodes are named {:?}", node.name));
            }
        }
        Ok(())
    }
}

/// Refuses an id that is not a valid name for a cluster's directory.
pub(crate) fn check_id(id: &str) -> Result<(), Error> {
    if is_name(id) && id.len() <= ID_LIMIT {
        return Ok(());
    }
    let what = format!("cluster id {id:?} is not made of 1 to {ID_LIMIT} of a-z, 0-9 and -");
    Err(Error::InvalidConfig { what })
}

fn is_name(text: &str) -> bool {
    let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !text.is_empty() && text.chars().all(inner) && !text.starts_with('-') && !text.ends_with('-')
}

/// `GAUNTLET_STATE_DIR`, or `/var/lib/gauntlet`; `/var/tmp/gauntlet-UID` for an ordinary user.
pub fn default_state_dir() -> PathBuf {
    let user = nix::unistd::geteuid();
    let default =
        || if user.is_root() { DEFAULT_STATE_DIR.into() } else { format!("{STATE_DIR_OF_USER}{user}").into() };
    // An empty value cannot be made absolute, so it is treated as unset.
    std::env::var_os(STATE_DIR_VARIABLE).and_then(|path| std::path::absolute(path).ok()).unwrap_or_else(default)
}

/// The paths of a cluster's files.
#[derive(Clone, Debug)]
pub struct Paths {
    directory: PathBuf,
    cgroup: String,
}

impl Paths {
    pub fn new(requested_dir: &Path, id: &str) -> Self {
        // Mount tables show paths without symlinks. A directory that does not exist yet has no cluster mounts.
        let state_dir = fs::canonicalize(requested_dir).or_else(|_| std::path::absolute(requested_dir));
        let state_dir = state_dir.unwrap_or_else(|_| requested_dir.to_owned());
        let directory = clusters_in(&state_dir).join(id);
        let digest = Sha256::digest(directory.as_os_str().as_encoded_bytes());
        let cgroup = format!("{CGROUP_PARENT}/{id}-{:02x}{:02x}{:02x}", digest[0], digest[1], digest[2]);
        Self { directory, cgroup }
    }

    /// Everything of the cluster is below this.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The parent of all cgroups of this cluster; it has the same path in every hierarchy. Clusters with the same id in
    /// different state directories get different cgroups.
    pub fn cgroup(&self) -> &str {
        &self.cgroup
    }

    /// The lock file, held with `flock` while the cluster lives.
    pub fn lock(&self) -> PathBuf {
        self.directory.join("lock")
    }

    /// The administrator's kubeconfig.
    pub fn kubeconfig(&self) -> PathBuf {
        self.directory.join("kubeconfig")
    }

    /// [`crate::ClusterInfo`] as JSON, written when the cluster is ready.
    pub fn info(&self) -> PathBuf {
        self.directory.join("cluster.json")
    }

    /// The socket for node-level faults.
    pub fn admin_socket(&self) -> PathBuf {
        self.directory.join("admin.sock")
    }

    /// The socket to which the process that pulls images connects.
    pub fn pull_socket(&self) -> PathBuf {
        self.directory.join("pull.sock")
    }

    /// The server's log.
    pub fn log(&self) -> PathBuf {
        self.directory.join("server.log")
    }

    /// The certificates, data and logs of the control plane.
    pub fn control_plane(&self) -> PathBuf {
        self.directory.join("control-plane")
    }

    /// Network namespaces.
    pub fn network(&self) -> PathBuf {
        self.directory.join("network")
    }

    /// Pods, their containers and their ephemeral volumes.
    pub fn nodes(&self) -> PathBuf {
        self.directory.join("nodes")
    }

    /// The contents of `hostPath` volumes: one directory per node.
    pub fn disks(&self) -> PathBuf {
        self.directory.join("disks")
    }

    /// Persistent volumes.
    pub fn volumes(&self) -> PathBuf {
        self.directory.join("volumes")
    }
}

/// The directory that holds one directory per cluster.
pub(crate) fn clusters_in(state_dir: &Path) -> PathBuf {
    state_dir.join("clusters")
}

/// The programs of one version of Kubernetes on this machine.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Programs {
    /// As in `1.34.3`.
    pub version: String,
    pub etcd: PathBuf,
    pub api_server: PathBuf,
    pub controller_manager: PathBuf,
    pub scheduler: PathBuf,
}

impl Programs {
    /// The 34 of `1.34.3`.
    pub(crate) fn minor(&self) -> u32 {
        self.version.split('.').nth(1).and_then(|minor| minor.parse().ok()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impossible_clusters_are_refused_with_the_reason() {
        let with = |change: fn(&mut Config)| {
            let mut config = Config::new("a", 2);
            change(&mut config);
            config.check().map_err(|error| error.to_string()).err().unwrap_or_default()
        };
        assert_eq!(with(|_| {}), "");
        assert!(with(|c| c.id = "../a".into()).contains("cluster id \"../a\""));
        assert!(with(|c| c.id = "a".repeat(41)).contains("cluster id"));
        assert!(with(|c| c.node_grace_seconds = Some(1)).contains("after 1 s"));
        assert!(with(|c| c.nodes.clear()).contains("0 nodes wanted"));
        assert!(with(|c| c.nodes[1].name = "node-1".into()).contains("two nodes are named \"node-1\""));
        assert!(with(|c| c.nodes[1].name = "a/b".into()).contains("node name \"a/b\""));
    }

    #[test]
    fn one_directory_by_two_names_is_one_cluster() {
        let directory = tempfile::tempdir().unwrap();
        let link = directory.path().join("link");
        std::os::unix::fs::symlink(directory.path(), &link).unwrap();
        let real = Paths::new(directory.path(), "a");
        let linked = Paths::new(&link, "a");
        assert_eq!(real.cgroup(), linked.cgroup());
        assert_eq!(real.directory(), linked.directory());
    }

    #[test]
    fn configurations_survive_their_way_to_the_server() {
        let config = Config::new("a", 2).with_control_plane();
        let text = serde_json::to_string(&config).unwrap();
        let read: Config = serde_json::from_str(&text).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), text);
        assert!(read.nodes[2].control_plane);
    }
}
