//! The contexts of a scenario. Each one dereferences to the previous one in this list. A function should take the first
//! context that is sufficient.
//!
//! 1. [`DeploymentContext`] reads the releases, and as a `LiveContext` the contract and the cluster.
//! 2. [`ResultContext`] also records results and notes.
//! 3. [`InspectionContext`] also provides the observations of background checks.
//! 4. [`ScenarioContext`] also injects faults and rolls out releases.
//!
//! These modules add methods to [`ScenarioContext`]:
//! - `releases`: upgrades and rollbacks
//! - `late_workloads`: workloads that controllers create during a scenario
//! - `controls`: the fault-free read-back of data that scenarios share

pub(crate) mod controls;
mod deployment;
pub(crate) mod inspection;
mod late_workloads;
mod releases;
pub(crate) mod results;

pub use deployment::DeploymentContext;
pub(crate) use deployment::Succession;
pub use inspection::InspectionContext;
pub use results::ResultContext;

use crate::bus::Emitter;
use crate::release::Release;
use crate::startup::StartupFailure;
use gauntlet_cluster::Provider;
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_findings::Error;
use gauntlet_recording::event::Phase;
use gauntlet_recording::timeline::Action;
use parking_lot::Mutex;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The context of a scenario that may disturb the deployment.
#[derive(Clone)]
pub struct ScenarioContext {
    pub(crate) inspection: InspectionContext,
    pub(crate) fault_context: FaultContext,
    pub(crate) provider: Arc<dyn Provider>,
    /// The outcome of the last rollout, kept until it is checked.
    pub(crate) rolled_out: Arc<Mutex<Option<Result<Release, StartupFailure>>>>,
    /// Records which clients have passed their fault-free read-back in other scenarios. `None` if this scenario's
    /// cluster differs from the clusters of those scenarios.
    pub(crate) controls: Option<Arc<controls::Controls>>,
    /// Whether the command line sets the number of nodes.
    pub has_given_nodes: bool,
    /// Whether the user selected this scenario with `--only`. If not, the scenario may run in a short form.
    pub is_selected: bool,
    /// Whether `--only` has the scenario's full name, and not just a part of it. A scenario may affect anything outside
    /// of the cluster only if the user gave its full name.
    pub is_named: bool,
}

impl Deref for ScenarioContext {
    type Target = InspectionContext;

    fn deref(&self) -> &InspectionContext {
        &self.inspection
    }
}

impl ScenarioContext {
    /// Returns a copy of the context for the scenario's plan with the index `subject`. In the copy, the system counts
    /// as undisturbed and no faults have been injected.
    pub(crate) fn for_subject(&self, subject: usize) -> Self {
        let mut ctx = self.clone();
        let deployed = ctx.deployed_mut();
        deployed.release = self.deployed_release().clone();
        deployed.live.releases = Arc::new(Succession { first: deployed.release.clone(), later: self.upgraded.clone() });
        deployed.live.workloads = self.current_workloads();
        if subject > 0 {
            deployed.live.slug = format!("{}-s{}", self.slug, subject + 1);
        }
        ctx.inspection.faults.is_disturbed = Arc::default();
        ctx.inspection.faults.injected = Arc::default();
        ctx
    }

    /// A copy of the context that does not report these phases. Use it for concurrent faults, which have no common
    /// phase, or for a fault that needs no recovery. Faults are still injected, proven and healed.
    #[must_use]
    pub fn without_phases(&self, phases: &'static [Phase]) -> Self {
        let mut ctx = self.clone();
        ctx.inspection.reporting.omitted_phases = phases;
        ctx
    }

    /// A copy of the context that reports nothing, and whose results do not count.
    pub(crate) fn muted(mut self) -> Self {
        let reporting = &mut self.inspection.reporting;
        reporting.emitter = Emitter::muted();
        reporting.observations = Arc::default();
        reporting.is_muted = true;
        self
    }

    pub(crate) fn deployed_mut(&mut self) -> &mut DeploymentContext {
        &mut self.inspection.reporting.deployed
    }

    /// The context in which faults are injected.
    pub fn fault_context(&self) -> &FaultContext {
        &self.fault_context
    }

    /// Reports an action that changes the system but is not a fault. The system then counts as disturbed.
    pub fn action(&self, action: &Action) {
        self.faults.is_disturbed.store(true, Ordering::Relaxed);
        self.progress().acted(action);
    }

    /// Flushes to disk what the setup and earlier scenarios have written, so that a power loss in this scenario cannot
    /// lose those writes. The engine calls this before each plan of a scenario, unless the scenario needs a freshly
    /// started deployment.
    pub async fn sync_set_up(&self) -> Result<(), Error> {
        self.cluster().sync_disks().await
    }
}
