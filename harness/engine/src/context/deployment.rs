//! What a scenario can read about the deployment and its cluster.

use crate::confirmed::{Confirmed, Unusable};
use crate::connections::Connections;
use crate::release::{Release, UnservedResource};
use gauntlet_checks::startup::symptoms::Symptoms;
use gauntlet_cluster::poll::{TimedOut, poll_until};
use gauntlet_cluster::startup::{Problem, WorkloadRef};
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{Access, Cluster, Progress};
use gauntlet_findings::Error;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::undeclared::UndeclaredPort;
use gauntlet_manifests::workload::Workload;
use gauntlet_model::Contract;
use gauntlet_model::connections::Graph;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use serde_json::Value;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::OnceCell;

/// The context of code that reads the contract, the releases and the cluster.
#[derive(Clone)]
pub struct DeploymentContext {
    pub(crate) contract: Arc<Contract>,
    pub(crate) overlay: String,
    /// All workloads of the deployment, including those that the manifests do not create directly.
    pub workloads: Arc<[WorkloadRef]>,
    /// The deployment's Services, as clients reach them.
    pub endpoints: Arc<[Endpoint]>,
    /// Endpoints to which clients send no requests, because no controller has published an address for their host name.
    pub endpoints_without_address: Arc<[Endpoint]>,
    /// The release that is deployed when the plan begins.
    pub(crate) release: Arc<Release>,
    /// The release to upgrade to.
    pub(crate) next: Option<Arc<Release>>,
    /// Replaces `release` once set: either the next release after an upgrade, or the same release with the workloads
    /// that controllers created later.
    pub(crate) upgraded: Arc<OnceLock<Arc<Release>>>,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) view: Arc<View>,
    pub(crate) progress: Arc<dyn Progress>,
    pub(crate) connections: Arc<Connections>,
    /// The result of probing the stores that were inferred from the manifests. It is set once per cluster, by the first
    /// scenario that may use those stores.
    pub(crate) confirmed: Arc<OnceCell<Confirmed>>,
}

impl DeploymentContext {
    /// The contract, resolved for the run's overlay.
    pub fn overlay_contract(&self) -> OverlayContract<'_> {
        let overlay = self.contract.overlays.get_key_value(&self.overlay);
        // The run was planned with this overlay, so the contract must contain it.
        let (overlay_name, overlay) = overlay.expect("the overlay of the run is in its contract");
        OverlayContract { contract: &self.contract, overlay_name, overlay }
    }

    /// Whether the contract marks the promise as unconfirmed. The results of such a promise do not affect the verdict.
    pub fn is_unconfirmed(&self, promise: &str) -> bool {
        self.contract.is_unconfirmed(promise)
    }

    /// The inferred stores that are left out of [`Self::overlay_contract`], because clients cannot use them on this
    /// cluster.
    pub fn unusable_stores(&self) -> &[(Store, Unusable)] {
        self.confirmed.get().map_or(&[], |confirmed| &confirmed.unusable)
    }

    /// The cluster, for operations that the Kubernetes API does not offer.
    pub fn cluster(&self) -> &dyn Cluster {
        self.cluster.as_ref()
    }

    /// The client of the Kubernetes API.
    pub fn access(&self) -> &Access {
        self.cluster.access()
    }

    /// The watch cache of the cluster's objects.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// The receiver of progress reports during waits.
    pub fn progress(&self) -> &dyn Progress {
        self.progress.as_ref()
    }

    /// Polls every half second for a condition that cannot be watched, and reports the current state as progress. Use
    /// [`View::until`] for conditions that can be watched.
    ///
    /// # Errors
    /// `within` elapsed; the error has the last observed state.
    pub async fn poll_until<T, E, F>(
        &self,
        what: &str,
        within: Duration,
        look: impl FnMut() -> F + Send,
    ) -> Result<T, TimedOut<E>>
    where
        E: Display + Send,
        F: Future<Output = Result<T, E>> + Send,
    {
        poll_until(self.progress(), what, within, look).await
    }

    /// Returns the graph of which workload calls which. It combines the calls that the workloads' configuration
    /// declares with those observed on this cluster during startup and in scenarios without a fault.
    pub fn connections(&self) -> Graph {
        self.connections.graph()
    }

    /// The calls that pods have tried since the previous scenario on this cluster ended, or else since they started.
    ///
    /// # Errors
    /// The cluster does not answer.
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

    /// The objects of the running deployment as they were applied, plus the objects that operators created for them.
    pub fn deployed_objects(&self) -> &[Value] {
        &self.deployed_release().deployed
    }

    /// Whether an operator created this workload, as opposed to the manifests.
    pub fn is_created(&self, workload: &Workload<'_>) -> bool {
        !self.deployed_release().objects.contains(&workload.manifest.object)
    }

    /// The deployed objects as rendered from the manifests, before stubs replace images and arguments.
    ///
    /// # Errors
    /// The manifests do not render.
    pub async fn rendered_objects(&self) -> Result<&[Value], Error> {
        Ok(&self.release.system.render().await?.objects)
    }

    /// Custom resources that were not deployed because their CRD is missing.
    pub fn left_out(&self) -> &[Value] {
        &self.release.system.left_out
    }

    /// Returns the workloads of the release that is deployed now. Unlike [`Self::workloads`], the result reflects an
    /// upgrade during the current plan.
    pub fn current_workloads(&self) -> Arc<[WorkloadRef]> {
        self.upgraded.get().map_or_else(|| self.workloads.clone(), |release| release.workloads_of_scenarios())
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
