//! A deployment while it runs: its model, its objects and its cluster. Stores and faults need nothing else of a run.

use crate::poll::{NotYet, TimedOut, poll_until};
use crate::progress::Progress;
use crate::ready::{is_ready, pod_problem};
use crate::startup::WorkloadRef;
use crate::view::{Snapshot, View};
use crate::{Access, Cluster, not_yet};
use futures::future::BoxFuture;
use gauntlet_findings::Error;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::workload::Workload;
use gauntlet_model::Contract;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::{Check, CheckKind, Redactor, Seed};
use serde_json::Value;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

/// The context of code that reads a running deployment, and starts Gauntlet's own pods beside it.
#[derive(Clone)]
pub struct LiveContext {
    pub contract: Arc<Contract>,
    pub overlay: String,
    /// All workloads of the deployment, including those that the manifests do not create directly.
    pub workloads: Arc<[WorkloadRef]>,
    /// The deployment's Services, as clients reach them.
    pub endpoints: Arc<[Endpoint]>,
    pub releases: Arc<dyn Releases>,
    /// Whether the contract describes the next release, while the previous one runs.
    pub has_next_release: bool,
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<View>,
    pub progress: Arc<dyn Progress>,
    /// The id of the run that created the cluster. All objects on the cluster are labelled with this id.
    pub run: String,
    /// The scenario's name, as in the ids of its checks.
    pub scenario: &'static str,
    /// The scenario's name in a form that is valid in object names. A suffix makes it unique for each run that reuses
    /// the cluster and for each subject of the scenario, as in `failover-r2-s3`.
    pub slug: String,
    /// The seed of all random choices.
    pub seed: Seed,
    /// Redacts what the scenario writes to files.
    pub redactor: Redactor,
}

/// The release that is deployed, which an upgrade replaces.
pub trait Releases: Send + Sync {
    /// The objects as they were applied.
    fn applied(&self) -> &[Value];

    /// The applied objects, and those that operators created for them.
    fn deployed(&self) -> &[Value];

    /// The objects of the first release, as its manifests render them.
    fn rendered(&self) -> BoxFuture<'_, Result<&[Value], Error>>;

    /// The workloads of the release that has replaced the first one, if there is one.
    fn later_workloads(&self) -> Option<Arc<[WorkloadRef]>>;
}

impl LiveContext {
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

    /// Waits until the pod with this name is ready.
    ///
    /// # Errors
    /// `within` elapsed; the error says why the pod is not ready.
    pub async fn wait_for_pod(&self, namespace: &str, name: &str, within: Duration) -> Result<(), Error> {
        let is_up = |snapshot: &Snapshot| -> Result<(), NotYet> {
            let pod = snapshot.pod(namespace, name).ok_or_else(|| not_yet!("it does not exist"))?;
            if is_ready(pod) { Ok(()) } else { Err(NotYet(pod_problem(pod).unwrap_or_default())) }
        };
        self.view().until(&format!("{name} to run"), within, self.progress(), is_up).await
    }

    /// Creates a check of this scenario. If `promise` is the id of a built-in check, and a promise of the contract
    /// lists that id under `builtInChecks`, the check counts for that promise instead.
    pub fn check(&self, kind: impl Into<CheckKind>, promise: &str) -> Check {
        Check::new(self.scenario, kind, self.contract.promise_of(promise))
    }

    /// The objects of the running deployment as they were applied, plus the objects that operators created for them.
    pub fn deployed_objects(&self) -> &[Value] {
        self.releases.deployed()
    }

    /// Whether an operator created this workload, as opposed to the manifests.
    pub fn is_created(&self, workload: &Workload<'_>) -> bool {
        !self.releases.applied().contains(&workload.manifest.object)
    }

    /// The deployed objects as rendered from the manifests, before stubs replace images and arguments.
    ///
    /// # Errors
    /// The manifests do not render.
    pub async fn rendered_objects(&self) -> Result<&[Value], Error> {
        self.releases.rendered().await
    }

    /// Returns the workloads of the release that is deployed now. Unlike [`Self::workloads`], the result reflects an
    /// upgrade during the current plan.
    pub fn current_workloads(&self) -> Arc<[WorkloadRef]> {
        self.releases.later_workloads().unwrap_or_else(|| self.workloads.clone())
    }
}
