//! The traits `Provider` and `Cluster`. A provider supplies clusters, which may have capabilities beyond the Kubernetes
//! API. Each provider is a separate crate, on which only the binary depends.
//!
//! - [`beyond_api`]: operations that the Kubernetes API does not offer

pub mod beyond_api;

use crate::access::Access;
use crate::images::AGENT_IMAGE;
use crate::progress::Progress;
use crate::traffic::{Activity, Diversion, OutsideHost};
use async_trait::async_trait;
use beyond_api::{ApiLifecycle, Containers, NodeLifecycle, PodLoad, Traffic, Volumes};
use gauntlet_checks::startup::Delay;
use gauntlet_findings::{Error, Finding};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_machine::programs::Kubernetes;
use gauntlet_manifests::resolved_image::ResolvedImages;
use gauntlet_model::contract::workload::Image;
use gauntlet_model::{Capability, Contract};
use gauntlet_recording::Seed;
use gauntlet_recording::coverage::ContainerFile;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tokio_util::sync::CancellationToken;

/// The specification of a cluster to launch.
#[derive(Debug, Clone)]
pub struct ClusterSpec {
    /// The cluster's id, which is unique on this machine. `cluster list` and `clean` identify the cluster by it.
    pub id: String,
    /// The id of the run, which is the value of [`RUN_LABEL`](crate::access::RUN_LABEL) on the objects that it creates.
    pub run: String,
    /// Namespaces that the run will create.
    pub namespaces: Vec<String>,
    /// The objects that will be deployed.
    pub objects: Vec<Value>,
    /// Prerequisites that are created before the system: CRDs and PVCs.
    pub beforehand: Vec<Value>,
    /// The capabilities that the scenarios need. A provider that checks the user's permissions checks them only for
    /// these capabilities.
    pub needs: BTreeSet<Capability>,
    /// The number of worker nodes for the system under test. This does not count the [reserved
    /// node](Cluster::reserved_node).
    pub workers: u8,
    /// Whether a scenario will fill volumes, which needs [`Capability::FillVolumes`].
    pub has_separate_volumes: bool,
    /// The version of Kubernetes, if the run tests several; `None` for the provider's default.
    pub kubernetes: Option<Kubernetes>,
    /// The contract's image entries, which say what runs in place of each image of the system.
    pub images: Vec<Image>,
    /// Whether the cluster outlives this process.
    pub detached: bool,
    /// Seeds the cluster's random behaviour, such as its delays.
    pub seed: Seed,
    /// Cancelled when the cluster is no longer needed.
    pub interrupted: CancellationToken,
}

impl ClusterSpec {
    /// Specifies an empty cluster with `workers` worker nodes, which is not tied to any deployment.
    pub fn bare(id: impl Into<String>, workers: u8) -> Self {
        let id = id.into();
        Self {
            run: id.clone(),
            id,
            namespaces: vec![],
            objects: vec![],
            beforehand: vec![],
            needs: BTreeSet::new(),
            workers,
            has_separate_volumes: false,
            kubernetes: None,
            images: vec![],
            detached: false,
            seed: Seed(0),
            interrupted: CancellationToken::new(),
        }
    }
}

/// Supplies clusters of one type.
#[async_trait]
pub trait Provider: Send + Sync {
    /// The name that selects this provider in `--cluster`.
    fn name(&self) -> &'static str;

    /// Identifies the provider in a run's record, so that cleanup uses the same provider. The key includes whatever
    /// distinguishes providers of one type, such as the kubeconfig context.
    fn key(&self) -> String {
        self.name().to_owned()
    }

    /// Whether nodes pull images themselves. Nodes that do not can also run programs installed on this machine.
    fn pulls_images(&self) -> bool {
        true
    }

    /// The program or image that runs for each image name in the manifests. Empty if the nodes pull images themselves.
    async fn resolved_images(&self) -> ResolvedImages {
        ResolvedImages::new()
    }

    /// Adapts the objects so that this provider's clusters can run them. `images` says what runs in place of each
    /// image.
    fn adapt(&self, objects: Vec<Value>, _images: &[Image]) -> Vec<Value> {
        objects
    }

    /// Returns a finding for each feature that the objects use, and that this provider's nodes accept but do not
    /// implement. Empty for providers with real nodes.
    fn remarks(&self, _objects: &[Value]) -> Vec<Finding> {
        Vec::new()
    }

    /// How many clusters a run may use at once. Without a `requested` number, the run uses fewer if this machine lacks
    /// the capacity.
    ///
    /// # Errors
    /// This provider cannot supply the requested number of clusters.
    fn parallelism(&self, requested: Option<usize>) -> Result<usize, Error> {
        Ok(requested.unwrap_or(1))
    }

    /// The versions of the programs that affect the result of a run, by name.
    ///
    /// # Errors
    /// A program does not report its version.
    async fn versions(&self, _system: &Contract) -> Result<BTreeMap<String, String>, Error> {
        Ok(BTreeMap::new())
    }

    /// Checks that this machine can run the provider's clusters. Nothing is started.
    ///
    /// # Errors
    /// The machine lacks something that the clusters need. The error says what, and how to get it.
    async fn check(&self) -> Result<(), Error>;

    /// Launches a cluster. A slow launch is aborted on interrupt and leaves nothing behind.
    ///
    /// # Errors
    /// The launch failed. The error says why, and what to do about it.
    async fn launch(&self, wanted: ClusterSpec) -> Result<Box<dyn Cluster>, Error>;

    /// Returns the settings that a cluster launched from `wanted` would have, and that cannot be changed while it runs.
    /// Each setting comes with the name that messages use for it.
    async fn fixed_settings(&self, _wanted: &ClusterSpec) -> Result<Vec<(&'static str, Value)>, Error> {
        Ok(vec![])
    }

    /// Updates the cluster `wanted.id`, which an earlier run has launched, so that its new containers use this run's
    /// [resolved images](Provider::resolved_images).
    ///
    /// # Errors
    /// The provider cannot do that, or the cluster does not answer.
    async fn renew_images(&self, _wanted: &ClusterSpec) -> Result<(), Error> {
        Err(Error::harness(format!("the provider {} cannot renew the images of a cluster", self.name())))
    }

    /// The ids of all existing clusters, including dead ones.
    fn ids(&self) -> Result<Vec<String>, Error>;

    /// Finds a running cluster by its id. Returns `None` if there is no such cluster.
    ///
    /// # Errors
    /// The cluster exists but cannot be reached.
    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error>;

    /// Restarts a control plane that a fault has stopped, so that [`Provider::find`] can reach the cluster's API. Does
    /// nothing if there is no such cluster.
    ///
    /// # Errors
    /// A node refuses, or the API does not come back.
    async fn restore_control_plane(&self, _id: &str) -> Result<(), Error> {
        Ok(())
    }

    /// Removes everything that exists of a cluster, even a partly launched one.
    ///
    /// # Errors
    /// Part of the cluster could not be removed.
    async fn discard(&self, id: &str) -> Result<(), Error>;
}

/// One running cluster. Operations that the Kubernetes API does not offer are grouped into the traits of
/// [`beyond_api`]. The methods that return those traits, such as [`Cluster::traffic`], fail if the cluster lacks the
/// capability.
#[async_trait]
pub trait Cluster: Send + Sync {
    fn id(&self) -> &str;
    fn access(&self) -> &Access;
    fn capabilities(&self) -> BTreeSet<Capability>;

    /// Why a capability is missing, if a specific reason is known.
    fn missing_reason(&self, _capability: Capability) -> Option<String> {
        None
    }

    /// The discovered features of an existing cluster, or the settings of an embedded one, by name.
    fn found(&self) -> BTreeMap<String, String> {
        BTreeMap::new()
    }

    /// Whether the cluster's nodes are simulated. If so, a missing image or an unschedulable pod says nothing about the
    /// deployment.
    fn is_simulated(&self) -> bool {
        false
    }

    /// Whether NetworkPolicies start to allow a new pod's traffic only some time after the pod has started. The option
    /// `--ideal` switches this delay off.
    fn admits_late(&self) -> bool {
        false
    }

    /// Returns the simulated delays that have affected a pod, such as a slow image pull or a cached DNS answer. The
    /// embedded cluster adds such delays to behave like a real cluster, unless `--ideal` is given.
    async fn met_delays(&self, _namespace: &str, _pod: &str) -> Vec<Delay> {
        vec![]
    }

    /// The external hosts that a pod has looked up, and that this cluster does not let it reach.
    async fn missed_hosts(&self, _namespace: &str, _pod: &str) -> Vec<String> {
        vec![]
    }

    /// Checks whether a container has failed to start because this cluster's nodes lack a feature of ordinary nodes,
    /// and if so returns an error that explains it. `spec` is the pod spec. `lines` are the container's last log lines
    /// and the kubelet's message.
    fn shortcoming(&self, _spec: &Value, _container: &Value, _lines: &[String]) -> Option<Error> {
        None
    }

    /// Returns the destinations that pods have tried to reach since the last call of [`Self::forget_activity`], or
    /// `None` if the cluster keeps no such record.
    async fn activity(&self) -> Result<Option<Activity>, Error> {
        Ok(None)
    }

    /// Clears the record that [`Self::activity`] returns.
    async fn forget_activity(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Like [`Provider::resolved_images`], for images that no manifest names, such as those of an operator's pods.
    async fn late_images(&self) -> Result<ResolvedImages, Error> {
        Ok(ResolvedImages::new())
    }

    /// The files in a running container's writable locations, as far as its node can report them.
    ///
    /// # Errors
    /// The container does not run, or the cluster does not answer.
    async fn files(&self, _namespace: &str, _pod: &str, _container: &str) -> Result<Vec<ContainerFile>, Error> {
        Ok(vec![])
    }

    /// Whether a container is killed at its memory limit.
    fn enforces_limits(&self) -> bool {
        true
    }

    /// Returns the time windows in which the cluster was too slow to update the forwarding rules of Services, that is,
    /// slower than its simulated delays intend. Empty if the cluster cannot tell.
    async fn late_service_rules(&self) -> Vec<TimeWindow> {
        vec![]
    }

    /// Clears the DNS cache of a simulated cluster. Does nothing on other clusters.
    async fn flush_dns_cache(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Flushes all volume data to disk, on clusters where stopping a node would lose unflushed data.
    async fn sync_disks(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Nodes that scenarios may disturb.
    fn workers(&self) -> &[String];

    /// The node that runs Gauntlet's own pods and that no scenario disturbs, where there is one.
    fn reserved_node(&self) -> Option<&str>;

    /// The image of the agent, which clients run.
    fn agent_image(&self) -> &str {
        AGENT_IMAGE
    }

    /// External hosts that the cluster's pods may be allowed to reach. Probes of these hosts never leave this machine.
    fn outside_hosts(&self) -> &[OutsideHost] {
        &[]
    }

    /// Diverts traffic for external hosts to a pod, replacing any earlier diversion. `None` ends the diversion.
    ///
    /// # Errors
    /// The cluster lacks [`Capability::DivertHosts`], or an address is in use.
    async fn divert(&self, _diversion: Option<Diversion>) -> Result<(), Error> {
        Err(unsupported(Capability::DivertHosts))
    }

    /// # Errors
    /// The cluster lacks [`Capability::CrashContainer`].
    fn containers(&self) -> Result<&dyn Containers, Error> {
        Err(unsupported(Capability::CrashContainer))
    }

    /// # Errors
    /// The cluster lacks [`Capability::ShapeNetwork`].
    fn traffic(&self) -> Result<&dyn Traffic, Error> {
        Err(unsupported(Capability::ShapeNetwork))
    }

    /// # Errors
    /// The cluster lacks [`Capability::FillVolumes`].
    fn volumes(&self) -> Result<&dyn Volumes, Error> {
        Err(unsupported(Capability::FillVolumes))
    }

    /// # Errors
    /// The cluster lacks [`Capability::LoadPods`].
    fn pod_load(&self) -> Result<&dyn PodLoad, Error> {
        Err(unsupported(Capability::LoadPods))
    }

    /// # Errors
    /// The cluster lacks [`Capability::StopNode`].
    fn node_lifecycle(&self) -> Result<&dyn NodeLifecycle, Error> {
        Err(unsupported(Capability::StopNode))
    }

    /// # Errors
    /// The cluster lacks [`Capability::StopApi`].
    fn api_lifecycle(&self) -> Result<&dyn ApiLifecycle, Error> {
        Err(unsupported(Capability::StopApi))
    }

    /// Waits until the cluster has exited or has been unresponsive for too long, and returns an error that says which.
    /// While the cluster is unresponsive, a warning goes to `progress` first. Never returns if the provider can detect
    /// neither condition.
    async fn ended(&self, _progress: &dyn Progress) -> Error {
        std::future::pending().await
    }

    /// Notes for users of the cluster, one sentence each.
    async fn remarks(&self) -> Vec<String> {
        vec![]
    }

    /// Diagnostics that are not available through the Kubernetes API.
    async fn diagnostics(&self) -> Diagnostics {
        Diagnostics::default()
    }

    /// The command with which the user can delete the cluster, if it is kept after the run.
    fn ended_by(&self) -> String {
        format!("gauntlet cluster down {}", self.id())
    }

    /// Shuts the cluster down, and removes everything that belongs to it.
    ///
    /// # Errors
    /// Part of the cluster could not be removed. The error says what is left, and how to remove it.
    async fn shutdown(&self) -> Result<(), Error>;
}

/// A cluster's own diagnostics.
#[derive(Debug, Default)]
pub struct Diagnostics {
    /// The log of the cluster's own processes.
    pub log: Option<String>,
    /// The cluster's packet forwarding rules; `None` if only its nodes know them.
    pub network_rules: Option<Result<String, Error>>,
}

pub(crate) fn unsupported(capability: Capability) -> Error {
    Error::harness(format!("this cluster does not support `{capability}`"))
}

/// Extracts the run's id from a cluster's id, which is the run's id followed by two numbers.
pub fn run_of(id: &str) -> &str {
    let run = id.rsplitn(3, '-').nth(2);
    run.unwrap_or(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_belongs_to_its_run() {
        assert_eq!(run_of("20260101-000000-abcd-1-2"), "20260101-000000-abcd");
        assert_eq!(run_of("gauntlet"), "gauntlet");
    }
}
