//! State shared by all pod workers.

use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

use embedded_apimachinery::object;
use embedded_apimachinery::recorder::Recorder;
use embedded_apimachinery::resource::{
    CONFIG_MAPS, NODES, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS, SECRETS, SERVICES,
};
use embedded_apimachinery::{Api, GroupResource, Store};
use parking_lot::Mutex;
use serde_json::Value;
use tokio_util::task::TaskTracker;

use super::network::PodNetwork;
use super::power::Power;
use super::pulls::Pulls;
use super::slot::Directory;
use super::speed::Speeds;
use super::volumes::Volumes;
use super::volumes::attached::AttachedVolumes;
use super::volumes::host_path::HostPaths;
use super::volumes::synced::SyncedFiles;
use crate::image::Catalogue;
use crate::runtime::ContainerRuntime;

/// The resources that nodes read.
pub const WATCHED: [GroupResource; 7] =
    [PODS, NODES, CONFIG_MAPS, SECRETS, SERVICES, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES];

/// The machine that all nodes of the cluster share.
pub struct Machine {
    pub api: Arc<dyn Api>,
    /// Caches the objects of the resources in [`WATCHED`].
    pub store: Arc<Store>,
    pub runtime: Arc<dyn ContainerRuntime>,
    pub network: Arc<dyn PodNetwork>,
    pub catalogue: Arc<Catalogue>,
    /// The directory for the files of all pods: volumes, logs and termination messages.
    pub directory: PathBuf,
    pub host_paths: HostPaths,
    /// The data that persistent volumes keep when a node loses power.
    pub synced: Arc<SyncedFiles>,
    pub attached: AttachedVolumes,
    /// Whether persistent volumes are stored in memory. Data written to them would count against a container's memory
    /// limit, so pods with PVCs then get no memory limits.
    pub has_volumes_in_memory: bool,
    pub pulls: Pulls,
    pub speeds: Speeds,
}

impl Machine {
    /// Runs blocking work on the synced files.
    pub(super) async fn with_synced(&self, work: impl FnOnce(&SyncedFiles) + Send + 'static) {
        let synced = self.synced.clone();
        if let Err(error) = tokio::task::spawn_blocking(move || work(&synced)).await {
            tracing::error!("files of persistent volumes: {error}");
        }
    }
}

/// One node of the cluster.
pub struct Node {
    pub machine: Arc<Machine>,
    pub name: String,
    pub address: IpAddr,
    /// `status.allocatable`.
    pub allocatable: Value,
    pub recorder: Recorder,
    pub power: Power,
    /// Held while `power` is changed.
    pub(super) switching: tokio::sync::Mutex<()>,
    /// The workers of the node's pods.
    pub(super) workers: TaskTracker,
    /// The runtime ids of the containers that are frozen together with the node.
    pub(super) frozen_containers: Mutex<BTreeSet<String>>,
    /// The container states of the node's pods, by pod uid, saved while the node is powered off.
    pub(super) saved_pods: Mutex<HashMap<String, Directory>>,
}

impl Node {
    pub fn new(machine: Arc<Machine>, name: &str, address: IpAddr, allocatable: Value) -> Self {
        let recorder = Recorder::new(machine.api.clone(), "kubelet", name);
        Self {
            machine,
            name: name.into(),
            address,
            allocatable,
            recorder,
            power: Power::default(),
            switching: tokio::sync::Mutex::default(),
            workers: TaskTracker::new(),
            frozen_containers: Mutex::default(),
            saved_pods: Mutex::default(),
        }
    }

    /// Creates the [`Volumes`] of a pod on this node, without mounting any.
    pub fn volumes_of(&self, pod: &Value) -> Volumes {
        let machine = &self.machine;
        let uid = object::uid(pod);
        let directory = self.directory_of(uid).join("volumes");
        let mounts = machine.directory.join("mounts").join(uid);
        Volumes::new(&self.name, pod, machine.host_paths.clone(), machine.synced.clone(), directory, mounts)
    }

    /// Records an Event about a container. `kind` is `Normal` or `Warning`.
    pub fn event(&self, kind: &str, pod: &Value, container: &str, reason: &str, message: String) {
        let is_listed_in =
            |pointer: &str| object::list_at(pod, pointer).iter().any(|c| object::str_at(c, "/name") == container);
        let field = if is_listed_in("/spec/initContainers") {
            "initContainers"
        } else if is_listed_in("/spec/ephemeralContainers") {
            "ephemeralContainers"
        } else {
            "containers"
        };
        self.recorder.record(kind, pod, &format!("spec.{field}{{{container}}}"), reason, message);
    }

    /// The directory with a pod's volumes, logs and termination messages.
    pub fn directory_of(&self, pod_uid: &str) -> PathBuf {
        self.machine.directory.join(pod_uid)
    }
}
