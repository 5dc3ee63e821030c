//! What a scenario can read about the deployment and its cluster.

use crate::connections::Connections;
use crate::release::{Release, UnservedResource};
use futures::future::BoxFuture;
use gauntlet_checks::startup::symptoms::Symptoms;
use gauntlet_cluster::live::{LiveContext, Releases};
use gauntlet_cluster::startup::{Problem, WorkloadRef};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::Error;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::undeclared::UndeclaredPort;
use gauntlet_model::connections::Graph;
use gauntlet_model::contract::store::Store;
use gauntlet_stores::confirmed::{Confirmed, Unusable};
use serde_json::Value;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use tokio::sync::OnceCell;

/// The context of code that reads the contract, the releases and the cluster.
#[derive(Clone)]
pub struct DeploymentContext {
    pub(crate) live: LiveContext,
    /// Endpoints to which clients send no requests, because no controller has published an address for their host name.
    pub endpoints_without_address: Arc<[Endpoint]>,
    /// The release that is deployed when the plan begins.
    pub(crate) release: Arc<Release>,
    /// The release to upgrade to.
    pub(crate) next: Option<Arc<Release>>,
    /// Replaces `release` once set: either the next release after an upgrade, or the same release with the workloads
    /// that controllers created later.
    pub(crate) upgraded: Arc<OnceLock<Arc<Release>>>,
    pub(crate) connections: Arc<Connections>,
    /// The result of probing the stores that were inferred from the manifests. It is set once per cluster, by the first
    /// scenario that may use those stores.
    pub(crate) confirmed: Arc<OnceCell<Confirmed>>,
}

impl Deref for DeploymentContext {
    type Target = LiveContext;

    fn deref(&self) -> &LiveContext {
        &self.live
    }
}

/// The release with which a plan begins, and the one that has replaced it.
pub(crate) struct Succession {
    pub first: Arc<Release>,
    pub later: Arc<OnceLock<Arc<Release>>>,
}

impl Releases for Succession {
    fn applied(&self) -> &[Value] {
        &self.later.get().unwrap_or(&self.first).objects
    }

    fn deployed(&self) -> &[Value] {
        &self.later.get().unwrap_or(&self.first).deployed
    }

    fn rendered(&self) -> BoxFuture<'_, Result<&[Value], Error>> {
        Box::pin(async { Ok(&self.first.system.render().await?.objects[..]) })
    }

    fn later_workloads(&self) -> Option<Arc<[WorkloadRef]>> {
        Some(self.later.get()?.workloads_of_scenarios())
    }
}

impl DeploymentContext {
    /// The inferred stores that are left out of [`Self::overlay_contract`], because clients cannot use them on this
    /// cluster.
    pub fn unusable_stores(&self) -> &[(Store, Unusable)] {
        self.confirmed.get().map_or(&[], |confirmed| &confirmed.unusable)
    }

    /// Returns the graph of which workload calls which. It combines the calls that the workloads' configuration
    /// declares with those observed on this cluster during startup and in scenarios without a fault.
    pub fn connections(&self) -> Graph {
        self.connections.graph()
    }

    /// The calls that pods have tried since the previous scenario on this cluster ended, or else since they started.
    pub async fn recent_calls(&self) -> Result<Graph, Error> {
        self.connections.observed().await
    }

    /// The release that is deployed.
    pub fn deployed_release(&self) -> &Arc<Release> {
        self.upgraded.get().unwrap_or(&self.release)
    }

    /// The release to upgrade to.
    ///
    /// # Errors
    /// The scenario does not start from a previous release.
    pub fn next_release(&self) -> Result<&Arc<Release>, Error> {
        self.next.as_ref().ok_or_else(|| Error::harness("there is no release to upgrade to"))
    }

    /// Custom resources that were not deployed because their CRD is missing.
    pub fn left_out(&self) -> &[Value] {
        &self.release.system.left_out
    }

    /// Returns the workloads that must be up in the steady state. Jobs that are allowed to keep running after startup
    /// are excluded: they finish eventually, and a fault may terminate them.
    pub fn long_running_workloads(&self) -> Vec<WorkloadRef> {
        self.current_workloads().iter().filter(|workload| !workload.may_run_on).cloned().collect()
    }

    /// The directory of the contract. Paths in the contract and in documented commands are relative to this directory.
    pub fn contract_directory(&self) -> &Path {
        &self.release.system.directory
    }

    /// The file or directory of the overlay. If a mutant (a copy with a deliberate defect) is deployed instead, this is
    /// the mutant's path.
    pub fn manifests_path(&self) -> PathBuf {
        let system = &self.release.system;
        system.mutant.clone().unwrap_or_else(|| system.directory.join(&self.overlay_contract().overlay.path.value))
    }

    /// Ports that a Service or a probe uses, but that no container declares. Stubs answer on them, but the real
    /// programs may not, so checks of these ports are not evaluated.
    pub fn undeclared_ports(&self) -> &[UndeclaredPort] {
        &self.release.undeclared_ports
    }

    /// The custom resources for which no controller has created anything.
    pub fn unserved_resources(&self) -> &[UnservedResource] {
        &self.release.created.unserved
    }

    /// The custom resources whose status still reported work in progress, as `Kind namespace/name`.
    pub fn unfinished_resources(&self) -> &[String] {
        &self.release.created.unfinished
    }

    /// Returns the values that Gauntlet generated because the manifests lack them, such as the keys of a Secret, and
    /// that may have caused `problem`. See [`crate::generated::unless_generated`].
    pub fn generated_values(&self, problem: &Problem, snapshot: &Snapshot, symptoms: &Symptoms) -> Vec<String> {
        self.release.system.generated_values(problem, snapshot, symptoms)
    }
}
