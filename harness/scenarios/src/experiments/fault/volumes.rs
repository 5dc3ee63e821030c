//! The volumes that a fault can fill.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::full_volume::VolumesFull;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Api;
use std::collections::BTreeMap;

/// One fault for each of the workloads that has volumes.
pub(super) async fn filled(ctx: &ScenarioContext, workloads: &[WorkloadRef]) -> Result<Vec<VolumesFull>, Error> {
    let mut faults = Vec::new();
    for workload in workloads {
        let volumes = provisioned(ctx, workload).await?;
        faults.extend((!volumes.is_empty()).then_some(VolumesFull { volumes }));
    }
    Ok(faults)
}

/// The names of a workload's dynamically provisioned volumes, by the names of their PVCs. All pods are included,
/// because in production the volumes of replicas fill up at the same time.
///
/// # Errors
/// A PVC cannot be read.
pub async fn provisioned(ctx: &ScenarioContext, workload: &WorkloadRef) -> Result<BTreeMap<String, String>, Error> {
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
