//! The time in which the steps of a test change the deployment. It counts as a fault, so that the judge knows why
//! pods stop. The test makes the changes and reverts them; the journal has none of them, since they may have secrets.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_core::{Error, Proof, findings};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

findings! {
    StepsTaken = "steps-taken" => "the steps of the test have run";
    PatchesReverted = "patches-reverted" => "what `apply`, `patch`, `scale` and `delete` had changed is reverted";
}

/// Its proofs are asked for only after the last step, and after the API has accepted each reversal.
#[derive(Debug, Serialize, Deserialize)]
pub struct TestChanges {}

#[async_trait]
impl Fault for TestChanges {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(Self {})
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proof {
        Proof::Shown(StepsTaken.into())
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(PatchesReverted.into())
    }
}

#[async_trait]
impl Disturbance for TestChanges {
    fn name() -> &'static str {
        "test-changes"
    }

    fn description(&self) -> String {
        "the changes of the test".to_owned()
    }

    /// The deployment is removed after such a test, also one that was cut short.
    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }
}
