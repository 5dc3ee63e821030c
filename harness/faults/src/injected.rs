//! Injects a disturbance, and keeps its entry in the journal until it is healed.

use crate::Disturbance;
use crate::disturbance::FaultContext;
use gauntlet_findings::Error;
use gauntlet_recording::Proof;
use std::sync::Arc;

/// A fault that is in effect until it is healed. If this value is dropped without healing, the fault stays in the
/// journal, and the engine heals it at the end of the scenario.
#[must_use = "the fault stays until it is healed"]
pub struct Injected {
    ctx: FaultContext,
    disturbance: Arc<dyn Disturbance>,
    id: u64,
}

impl Injected {
    /// Writes the disturbance to the journal, and injects it. If that fails, it is healed at once.
    ///
    /// # Errors
    /// The disturbance could not be journalled or injected.
    pub async fn new(ctx: &FaultContext, disturbance: Arc<dyn Disturbance>) -> Result<Self, Error> {
        let doing = format!("cannot inject `{disturbance}`");
        disturbance.check(ctx).await.map_err(|error| error.doing(&doing))?;
        let id = ctx.journal.begin(ctx.cluster.id(), disturbance.as_ref())?;
        if let Err(error) = disturbance.inject(ctx).await {
            if disturbance.heal(ctx.cluster.as_ref()).await.is_ok() {
                ctx.journal.healed(id)?;
            }
            return Err(error.doing(doing));
        }
        Ok(Self { ctx: ctx.clone(), disturbance, id })
    }

    /// Waits for the proof that the fault took effect.
    pub async fn prove_effect(&self) -> Proof {
        self.disturbance.took_effect(&self.ctx).await.into()
    }

    /// Heals the fault. The proof is a step of its own, since another fault may hide the recovery.
    pub async fn heal(&self) -> Result<(), Error> {
        self.disturbance.heal(self.ctx.cluster.as_ref()).await?;
        self.ctx.journal.healed(self.id)
    }

    /// Waits for the proof that the fault is healed.
    pub async fn prove_healing(&self) -> Proof {
        self.disturbance.is_healed(&self.ctx).await.into()
    }
}
