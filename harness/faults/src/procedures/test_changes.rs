//! A placeholder fault for the period in which the steps of a user's test change the deployment. Recording this period
//! as a fault tells the checks why pods stop during it. The test itself makes and reverts the changes. They are not
//! written to the fault journal, since they may contain secrets.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use async_trait::async_trait;
use gauntlet_findings::{Error, findings};
use serde::{Deserialize, Serialize};

findings! {
    StepsTaken = "steps-taken" => "the steps of the test have run";
    PatchesReverted = "patches-reverted" => "what `apply`, `patch`, `scale` and `delete` had changed is reverted";
}

/// The changes of a test, as a fault. Its proofs always succeed, because the caller asks for them only after the last
/// step has run and after the API server has accepted the reversal of each change.
#[derive(Debug, Serialize, Deserialize)]
pub struct TestChanges {}

#[async_trait]
impl Disturbance for TestChanges {
    fn description(&self) -> String {
        "the changes of the test".to_owned()
    }

    async fn inject(&self, _: &FaultContext) -> Result<(), Error> {
        Ok(())
    }

    async fn took_effect(&self, _: &FaultContext) -> Proven {
        Ok(StepsTaken.into())
    }

    async fn is_healed(&self, _: &FaultContext) -> Proven {
        Ok(PatchesReverted.into())
    }
}
