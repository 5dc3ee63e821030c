//! A placeholder fault for the period in which the steps of a user's test change the deployment. Recording this period
//! as a fault tells the checks why pods stop during it. The test itself makes and reverts the changes. They are not
//! written to the fault journal, since they may contain secrets.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_findings::{Error, findings};
use gauntlet_recording::Proof;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

findings! {
    StepsTaken = "steps-taken" => "the steps of the test have run";
    PatchesReverted = "patches-reverted" => "what `apply`, `patch`, `scale` and `delete` had changed is reverted";
}

/// The changes of a test, as a fault. Its proofs always succeed, because the caller asks for them only after the last
/// step has run and after the API server has accepted the reversal of each change.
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

    /// There is nothing to heal: the deployment is removed after such a test, even if the test was interrupted.
    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }
}
