//! Fills some PersistentVolumes completely until healed.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_findings::words::count;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

findings! {
    /// The bytes that can still be written to each PVC's volume.
    RoomOnVolumes { bytes: BTreeMap<String, u64> } = "room-on-volumes" => {
        let rooms = bytes.iter().map(|(pvc, bytes)| format!("{pvc} has room for {} bytes", count(*bytes)));
        rooms.collect::<Vec<_>>().join(", ")
    };
}

/// A volume counts as full if it has fewer free bytes than this. The limit is not zero, because a program may delete a
/// small file after the volume was filled.
const FULL_BELOW: u64 = 1 << 20;

/// Fills volumes. This type is both the fault and its [`Disturbance`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VolumesFull {
    /// The name of each volume, keyed by the name of its PVC.
    pub volumes: BTreeMap<String, String>,
}

impl VolumesFull {
    pub const NEEDS: Capability = Capability::FillVolumes;

    async fn set(&self, cluster: &dyn Cluster, is_full: bool) -> Result<(), Error> {
        for volume in self.volumes.values() {
            cluster.volumes()?.fill(volume, is_full).await?;
        }
        Ok(())
    }

    async fn check_free_space(&self, cluster: &dyn Cluster, is_full: bool) -> Result<Finding, Finding> {
        let mut bytes = BTreeMap::new();
        for (pvc, volume) in &self.volumes {
            bytes.insert(pvc.clone(), cluster.volumes()?.room(volume).await?);
        }
        let is_shown = bytes.values().all(|room| (*room < FULL_BELOW) == is_full);
        if is_shown { Ok(RoomOnVolumes { bytes }.into()) } else { Err(RoomOnVolumes { bytes }.into()) }
    }
}

#[async_trait]
impl Fault for VolumesFull {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(self.clone())
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        self.set(fault_context.cluster.as_ref(), true).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.check_free_space(fault_context.cluster.as_ref(), true).await.map_or_else(Proof::Missing, Proof::Shown)
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.check_free_space(fault_context.cluster.as_ref(), false).await.map_or_else(Proof::Missing, Proof::Shown)
    }
}

#[async_trait]
impl Disturbance for VolumesFull {
    fn name() -> &'static str {
        "full-volumes"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        pvcs_of(pod).iter().any(|pvc| self.volumes.contains_key(pvc)).then_some(Impact::Impaired)
    }

    fn description(&self) -> String {
        format!("fill the volumes of {}", self.volumes.keys().cloned().collect::<Vec<_>>().join(", "))
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.set(cluster, false).await
    }
}
