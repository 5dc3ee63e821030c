//! Describes the fault in which all data of a store is deleted. The scenario injects this fault itself, since deleting
//! the data needs a client of the store.

/// All data in a store is deleted through the store itself. There is nothing to heal: only a restore brings the
/// data back.
#[derive(Debug, Serialize, Deserialize)]
pub struct StoreWiped {
    pub store: String,
}

#[async_trait]
impl Disturbance for StoreWiped {
    fn name() -> &'static str {
        "wipe"
    }

    fn description(&self) -> String {
        format!("delete everything in {}", self.store)
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }
}

use crate::disturbance::Disturbance;
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_findings::Error;
use serde::{Deserialize, Serialize};
