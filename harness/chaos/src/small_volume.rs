//! The disturbance of a Job that writes to a volume that is too small. The scenario that builds the Job injects it.

/// A Job created by Gauntlet, whose pods mount a small volume in place of the template's claim.
#[derive(Debug, Serialize, Deserialize)]
pub struct SmallVolumeMounted {
    pub namespace: String,
    pub job: String,
}

#[async_trait]
impl Disturbance for SmallVolumeMounted {
    fn name() -> &'static str {
        "small-volume"
    }

    fn description(&self) -> String {
        format!("let {}/{} write to a volume that is too small", self.namespace, self.job)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        jobs::delete(cluster.access(), &self.namespace, &self.job).await
    }
}

use crate::disturbance::Disturbance;
use async_trait::async_trait;
use gauntlet_cluster::{Cluster, jobs};
use gauntlet_core::Error;
use serde::{Deserialize, Serialize};
