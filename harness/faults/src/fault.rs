//! The life cycle of a fault: it is injected, proven to have taken effect, healed, and proven to be healed.

use crate::disturbance::Disturbance;
use crate::journal::Journal;
use async_trait::async_trait;
use futures::FutureExt;
use futures::future::BoxFuture;
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{Cluster, Progress};
use gauntlet_findings::{Error, Finding};
use gauntlet_recording::Proof;
use gauntlet_recording::proof::NotRecorded;
use std::sync::Arc;
use std::time::Duration;

/// What a fault acts on and reports to.
#[derive(Clone)]
pub struct FaultContext {
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<View>,
    pub journal: Arc<Journal>,
    pub progress: Arc<dyn Progress>,
}

impl FaultContext {
    /// Waits until `condition` holds on the cluster, and returns `shown` as the proof. After a timeout, the proof is
    /// reported as missing.
    pub async fn prove(
        &self,
        what: &str,
        within: Duration,
        condition: impl FnMut(&Snapshot) -> Result<(), String> + Send,
        shown: Finding,
    ) -> Proof {
        match self.view.wait_for(what, within, self.progress.as_ref(), condition).await {
            Ok(()) => Proof::Shown(shown),
            Err(late) => Proof::Missing(late.into()),
        }
    }
}

/// One fault. Its proofs are based on the observed cluster state, never on the fault's parameters alone.
#[async_trait]
pub trait Fault: Send + Sync {
    /// The data that another process needs to heal the fault.
    fn disturbance(&self) -> Arc<dyn Disturbance>;

    /// Checks that the fault may be injected. For example, a node that someone else has cordoned must not be drained,
    /// because healing would uncordon it.
    ///
    /// # Errors
    /// The fault must not be injected; nothing was changed.
    async fn check(&self, _fault_context: &FaultContext) -> Result<(), Error> {
        Ok(())
    }

    /// Injects the fault, first recording the state that the proofs compare with.
    ///
    /// # Errors
    /// The fault could not be injected.
    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error>;

    /// Waits for proof that the fault took effect.
    async fn took_effect(&self, fault_context: &FaultContext) -> Proof;

    /// Waits for proof that the fault is healed.
    async fn is_healed(&self, fault_context: &FaultContext) -> Proof;
}

/// Journals the fault, injects it, then proves its effect. If injection fails, the fault is healed immediately.
///
/// # Errors
/// The fault could not be journalled or injected.
pub async fn inject<F: Fault>(fault_context: &FaultContext, fault: F) -> Result<Injected<F>, Error> {
    let mut injected = inject_unproven(fault_context, fault).await?;
    injected.prove_effect().await;
    Ok(injected)
}

/// Like [`inject`], but does not wait for the proof. The caller can do other work while [`Injected::prove_effect`]
/// runs.
///
/// # Errors
/// As [`inject`].
pub async fn inject_unproven<F: Fault>(fault_context: &FaultContext, mut fault: F) -> Result<Injected<F>, Error> {
    let id = begin(fault_context, &mut fault).await?;
    Ok(Injected { fault_context: fault_context.clone(), fault, id, effect: Proof::Missing(NotRecorded.into()) })
}

/// Checks, journals and injects the fault, and returns its id in the journal. This function is not generic, so that it
/// is compiled once instead of once per fault type.
fn begin<'a>(fault_context: &'a FaultContext, fault: &'a mut dyn Fault) -> BoxFuture<'a, Result<u64, Error>> {
    let work = async move {
        let disturbance = fault.disturbance();
        fault.check(fault_context).await.map_err(|error| error.doing(format!("cannot inject `{disturbance}`")))?;
        let id = fault_context.journal.begin(fault_context.cluster.id(), disturbance.as_ref())?;
        if let Err(error) = fault.act(fault_context).await {
            if disturbance.heal(fault_context.cluster.as_ref()).await.is_ok() {
                fault_context.journal.healed(id)?;
            }
            return Err(error.doing(format!("cannot inject `{disturbance}`")));
        }
        Ok(id)
    };
    work.boxed()
}

/// A fault that is in effect until it is healed. If this value is dropped without healing, the fault stays in the
/// journal, and the engine heals it at the end of the scenario.
#[must_use = "the fault stays until it is healed"]
pub struct Injected<F: Fault> {
    fault_context: FaultContext,
    fault: F,
    id: u64,
    effect: Proof,
}

impl<F: Fault> Injected<F> {
    /// The proof that the fault took effect.
    pub fn effect(&self) -> &Proof {
        &self.effect
    }

    /// Heals the fault and proves that it is healed.
    ///
    /// # Errors
    /// The fault could not be healed.
    pub async fn heal(self) -> Result<Proof, Error> {
        self.heal_unproven().await?;
        Ok(self.prove_healing().await)
    }

    /// Waits for the proof that the fault took effect.
    pub async fn prove_effect(&mut self) {
        self.effect = self.fault.took_effect(&self.fault_context).await;
    }

    /// Heals the fault without waiting for the proof. Use this while another fault is active, because that fault may
    /// hide the recovery.
    ///
    /// # Errors
    /// The fault could not be healed.
    pub async fn heal_unproven(&self) -> Result<(), Error> {
        self.fault.disturbance().heal(self.fault_context.cluster.as_ref()).await?;
        self.fault_context.journal.healed(self.id)
    }

    /// Waits for the proof that the fault is healed.
    pub async fn prove_healing(&self) -> Proof {
        self.fault.is_healed(&self.fault_context).await
    }
}

/// Lets an experiment keep faults of different types in one list.
#[async_trait]
impl Fault for Box<dyn Fault> {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        self.as_ref().disturbance()
    }

    async fn check(&self, fault_context: &FaultContext) -> Result<(), Error> {
        self.as_ref().check(fault_context).await
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        self.as_mut().act(fault_context).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.as_ref().took_effect(fault_context).await
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.as_ref().is_healed(fault_context).await
    }
}
