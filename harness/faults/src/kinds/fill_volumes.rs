//! `fill-volumes-of`: fills the PersistentVolumes of workloads completely until healed.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Reach, Site, some, targets_in};
use crate::target::Targets;
use crate::victims::{store_of, without_namespace};
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::{count, list};
use gauntlet_findings::{Error, findings};
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::Api;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

findings! {
    pub NothingWrites = "nothing-writes" => "no client writes to a workload that has a PVC";
    /// The bytes that can still be written to each PVC's volume.
    RoomOnVolumes { bytes: BTreeMap<String, u64> } = "room-on-volumes" => {
        let rooms = bytes.iter().map(|(pvc, bytes)| format!("{pvc} has room for {} bytes", count(*bytes)));
        rooms.collect::<Vec<_>>().join(", ")
    };
}

/// A volume counts as full if it has fewer free bytes than this. The limit is not zero, because a program may delete a
/// small file after the volume was filled.
const FULL_BELOW: u64 = 1 << 20;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct FillVolumesOf(pub Targets);

#[async_trait]
impl Kind for FillVolumesOf {
    targets_in!(0);

    fn properties(&self) -> Properties {
        let names = self.0.0.iter().map(|target| without_namespace(target.name()).to_owned());
        let volumes = format!("the volumes of {}", list(&Vec::from_iter(names)));
        let situation = Situation::described(
            "volumes-full",
            format!("while {volumes} are full"),
            format!("after {volumes} were full"),
        );
        Properties::new(Hits::Workloads).has(Effect::VolumesFull).needs(Capability::FillVolumes).during(situation)
    }

    /// The workloads of stores that have volumes. If the contract has `records`, every workload with a volume counts,
    /// since any of them may hold the records.
    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        let has_records = ctx.overlay_contract().records().next().is_some();
        let mut written = Vec::new();
        for workload in ctx.workloads.iter().filter(|workload| workload.is_serving()) {
            let is_written = has_records || store_of(ctx, workload).is_some_and(|store| !store.is_cache());
            if is_written && !provisioned(ctx, workload).await?.is_empty() {
                written.push(workload.clone());
            }
        }
        Ok(some(written, NothingWrites))
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let mut parts = Vec::new();
        for workload in &site.chosen.workloads {
            parts.push(FillVolumes { volumes: provisioned(site.ctx, workload).await? });
        }
        parts.retain(|part| !part.volumes.is_empty());
        Ok(Injection::of(parts))
    }
}

/// The names of a workload's dynamically provisioned volumes, by the names of their PVCs. All pods are included,
/// because in production the volumes of replicas fill up at the same time.
async fn provisioned(ctx: &LiveContext, workload: &WorkloadRef) -> Result<BTreeMap<String, String>, Error> {
    let snapshot = ctx.view().snapshot();
    let pvcs: Vec<String> = workload.pods(&snapshot).flat_map(|pod| pvcs_of(pod)).collect();
    let api = Api::<PersistentVolumeClaim>::namespaced(ctx.access().client.clone(), &workload.namespace);
    let mut volumes = BTreeMap::new();
    for name in pvcs {
        let pvc = api.get(&name).await.with_context(|| format!("cannot read the PVC {name}"))?;
        // Provisioners name a volume `pvc-UID`. A volume from the manifests is just a directory on its node, and is
        // left out.
        let provisioned = format!("pvc-{}", pvc.metadata.uid.unwrap_or_default());
        volumes.extend(
            pvc.spec.and_then(|spec| spec.volume_name).filter(|name| *name == provisioned).map(|volume| (name, volume)),
        );
    }
    Ok(volumes)
}

/// Fills the volumes of one workload.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FillVolumes {
    /// The name of each volume, keyed by the name of its PVC.
    pub volumes: BTreeMap<String, String>,
}

impl FillVolumes {
    async fn set(&self, cluster: &dyn Cluster, is_full: bool) -> Result<(), Error> {
        for volume in self.volumes.values() {
            cluster.volumes()?.fill(volume, is_full).await?;
        }
        Ok(())
    }

    async fn check_free_space(&self, cluster: &dyn Cluster, is_full: bool) -> Proven {
        let mut bytes = BTreeMap::new();
        for (pvc, volume) in &self.volumes {
            bytes.insert(pvc.clone(), cluster.volumes()?.room(volume).await?);
        }
        let is_shown = bytes.values().all(|room| (*room < FULL_BELOW) == is_full);
        if is_shown { Ok(RoomOnVolumes { bytes }.into()) } else { Err(RoomOnVolumes { bytes }.into()) }
    }
}

#[async_trait]
impl Disturbance for FillVolumes {
    fn description(&self) -> String {
        format!("fill the volumes of {}", self.volumes.keys().cloned().collect::<Vec<_>>().join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        self.set(ctx.cluster.as_ref(), true).await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        self.check_free_space(ctx.cluster.as_ref(), true).await
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.set(cluster, false).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        self.check_free_space(ctx.cluster.as_ref(), false).await
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        pvcs_of(pod).iter().any(|pvc| self.volumes.contains_key(pvc)).then_some(Impact::Impaired)
    }
}
